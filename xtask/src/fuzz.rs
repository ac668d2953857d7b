//! `cargo xtask fuzz`: runs each target of `testing/fuzzing` under a coverage-guided fuzzer, for a
//! given number of executions or minutes.

use crate::tree::Tree;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{self, BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

/// The tests that replay the corpus. They name each target.
const TESTS: &str = "testing/fuzzing/tests/corpus.rs";
/// The environment variable that tells the fuzzer binary which target to run.
const VARIABLE: &str = "OUTVOTE_FUZZ_TARGET";
/// The default number of executions for a decoder target.
const EXECUTIONS: u64 = 1_000_000;
/// Targets that do more than decode are slower, so their number of executions is divided by this.
const SLOWER: &[(&str, u64)] = &[
    ("text_files", 20),
    ("https", 20),
    ("join_tokens", 20),
    ("overlay_frames", 20),
    ("overlay_upgrade", 20),
    ("overlay_peers", 20),
    ("chat_import", 20),
    ("applications", 100),
    ("log", 50),
    ("state_rows", 20),
    ("state_file", 50),
    ("snapshots", 50),
    ("transfer", 200),
    ("tls", 50),
    ("http", 100),
    ("peer", 2_000),
];
/// How often a progress line is printed.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(20);

/// The command-line options.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Options {
    executions: Option<u64>,
    minutes: Option<u64>,
    only: Option<String>,
    replay: Option<(String, String)>,
}

/// The result of fuzzing one target.
#[derive(Clone, Debug, Default)]
struct Outcome {
    executions: u64,
    per_second: u64,
    new_inputs: u64,
    crash: Option<PathBuf>,
    is_good: bool,
}

/// Runs the command, and returns true if no target failed.
///
/// # Errors
/// Fails if writing the output fails or a program cannot be started.
pub(crate) fn run(tree: &Tree, arguments: &[&str], out: &mut impl Write) -> io::Result<bool> {
    let options = match read(arguments) {
        Ok(options) => options,
        Err(reason) => return writeln!(out, "{reason}").map(|()| false),
    };
    let tests = tree.read(TESTS).unwrap_or_default();
    let targets = targets(&tests);
    if let Some((target, file)) = &options.replay {
        return match prepare(tree, &[target], out)? {
            Ok(()) => replay(tree, target, file),
            Err(reason) => writeln!(out, "{reason}").map(|()| false),
        };
    }
    let is_chosen =
        |target: &&str| options.only.as_ref().is_none_or(|name| name == target || name == program_of(target));
    let chosen: Vec<&str> = targets.iter().copied().filter(is_chosen).collect();
    if chosen.is_empty() {
        return writeln!(out, "there is no such target; there are {}", targets.join(", ")).map(|()| false);
    }
    if let Err(reason) = prepare(tree, &chosen, out)? {
        return writeln!(out, "{reason}").map(|()| false);
    }
    let mut outcomes = BTreeMap::new();
    for target in chosen {
        let outcome = fuzz(tree, target, &options, out)?;
        outcomes.insert(target.to_owned(), outcome);
    }
    table(&outcomes, out)?;
    Ok(outcomes.values().all(|outcome| outcome.is_good))
}

fn read(arguments: &[&str]) -> Result<Options, String> {
    let mut options = Options::default();
    let mut words = arguments.iter();
    let usage = || {
        "cargo xtask fuzz [--executions N | --minutes M] [--only TARGET | --only decoders], or --replay TARGET FILE".to_owned()
    };
    while let Some(word) = words.next() {
        let value = words.next().ok_or_else(usage)?;
        match *word {
            "--executions" => options.executions = Some(value.parse().map_err(|_| usage())?),
            "--minutes" => options.minutes = Some(value.parse().map_err(|_| usage())?),
            "--only" => options.only = Some((*value).to_owned()),
            "--replay" => {
                let file = words.next().ok_or_else(usage)?;
                options.replay = Some(((*value).to_owned(), (*file).to_owned()));
            }
            _ => return Err(usage()),
        }
    }
    Ok(options)
}

/// Finds each `try_out("TARGET")` in the tests.
fn targets(tests: &str) -> Vec<&str> {
    tests.lines().filter_map(|line| line.trim().strip_prefix("try_out(\"")?.strip_suffix("\");")).collect()
}

/// Returns the fuzzer binary for a target. Decoders have their own, which links nothing else.
fn program_of(target: &str) -> &'static str {
    if execution_divisor(target) == 1 { "decoders" } else { "any" }
}

/// Returns the divisor for the target's number of executions.
fn execution_divisor(target: &str) -> u64 {
    SLOWER.iter().find(|(name, _)| *name == target).map_or(1, |(_, by)| *by)
}

/// Checks for a nightly compiler, installs cargo-fuzz if necessary, and builds the fuzzer binaries.
fn prepare(tree: &Tree, targets: &[&str], out: &mut impl Write) -> io::Result<Result<(), String>> {
    let toolchains = Command::new("rustup").args(["toolchain", "list"]).output()?;
    if !String::from_utf8_lossy(&toolchains.stdout).contains("nightly") {
        return Ok(Err("a fuzzer needs a nightly compiler: `rustup toolchain install nightly`".to_owned()));
    }
    if !nightly(tree, &["fuzz", "--version"]).stderr(Stdio::null()).stdout(Stdio::null()).status()?.success()
    {
        writeln!(out, "installing cargo-fuzz")?;
        if !nightly(tree, &["install", "--locked", "cargo-fuzz"]).status()?.success() {
            return Ok(Err("cargo-fuzz cannot be installed: `cargo install --locked cargo-fuzz`".to_owned()));
        }
    }
    // The fuzzer has its own workspace, but must test the dependencies that the program ships.
    fs::copy(tree.path("Cargo.lock"), tree.path("testing/fuzz/Cargo.lock"))?;
    let features = targets.iter().any(|name| name.starts_with("overlay_")).then_some("--features=overlay");
    for program in targets.iter().map(|name| program_of(name)).collect::<BTreeSet<_>>() {
        writeln!(out, "building the fuzzer's program `{program}`")?;
        out.flush()?;
        // Our code has nothing unsafe for a sanitizer to check, and runs five times faster without
        // one.
        if !nightly(tree, &["fuzz", "build", "--fuzz-dir", "testing/fuzz", "--sanitizer", "none", program])
            .args(features)
            .status()?
            .success()
        {
            return Ok(Err(format!("the fuzzer's program `{program}` does not build")));
        }
    }
    Ok(Ok(()))
}

fn nightly(tree: &Tree, arguments: &[&str]) -> Command {
    let mut command = Command::new("cargo");
    command.arg("+nightly").args(arguments).current_dir(tree.root()).stdin(Stdio::null());
    // These variables would select the stable toolchain and the target directory of this process.
    command.env_remove("RUSTUP_TOOLCHAIN").env_remove("CARGO").env_remove("CARGO_TARGET_DIR");
    command
}

/// Locates the built fuzzer binary, without knowing the host's target triple.
fn program(tree: &Tree, target: &str) -> io::Result<PathBuf> {
    let folders = fs::read_dir(tree.path("testing/fuzz/target"))?;
    let name = format!("release/{}", program_of(target));
    let mut found = folders.flatten().map(|entry| entry.path().join(&name)).filter(|path| path.is_file());
    found.next().ok_or_else(|| io::Error::new(io::ErrorKind::NotFound, "the fuzzer's program was not built"))
}

fn replay(tree: &Tree, target: &str, file: &str) -> io::Result<bool> {
    let file = fs::canonicalize(file)?;
    Ok(Command::new(program(tree, target)?).arg(file).env(VARIABLE, target).status()?.success())
}

fn fuzz(tree: &Tree, target: &str, options: &Options, out: &mut impl Write) -> io::Result<Outcome> {
    let folder = |kind: &str| tree.path(&format!("testing/fuzz/{kind}/{target}"));
    let found = folder("found");
    let kept = folder("corpus");
    let artifacts = folder("artifacts");
    fs::create_dir_all(&found)?;
    fs::create_dir_all(&artifacts)?;
    let limit = match (options.minutes, options.executions) {
        (Some(minutes), _) => format!("-max_total_time={}", minutes * 60),
        (None, executions) => {
            format!("-runs={}", executions.unwrap_or(EXECUTIONS).div_ceil(execution_divisor(target)))
        }
    };
    let mut child = Command::new(program(tree, target)?)
        .args([&found, &kept])
        .arg(format!("-artifact_prefix={}/", artifacts.display()))
        .args([&*limit, "-max_len=8192", "-timeout=60", "-rss_limit_mb=4096", "-print_final_stats=1"])
        .env(VARIABLE, target)
        .current_dir(tree.root())
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()?;
    let mut outcome = Outcome::default();
    let mut recent_lines = Vec::new();
    if let Some(stderr) = child.stderr.take() {
        read_progress(stderr, target, &mut outcome, &mut recent_lines, out)?;
    }
    // A run with no executions proves nothing, so it counts as a failure.
    outcome.is_good = child.wait()?.success() && outcome.crash.is_none() && outcome.executions > 0;
    if !outcome.is_good {
        writeln!(out, "{}", recent_lines.join("\n"))?;
        let file = outcome.crash.clone().unwrap_or_default();
        writeln!(out, "replay it: cargo xtask fuzz --replay {target} {}", shown(tree, &file))?;
    }
    Ok(outcome)
}

fn shown(tree: &Tree, file: &Path) -> String {
    file.strip_prefix(tree.root()).unwrap_or(file).display().to_string()
}

/// The number of output lines shown for a target that fails.
const SHOWN_LINES: usize = 40;

fn read_progress(
    stderr: impl io::Read,
    target: &str,
    outcome: &mut Outcome,
    recent_lines: &mut Vec<String>,
    out: &mut impl Write,
) -> io::Result<()> {
    let mut last = Instant::now();
    for line in BufReader::new(stderr).split(b'\n') {
        let line = String::from_utf8_lossy(&line?).into_owned();
        let number = |name: &str| line.strip_prefix(name).and_then(|rest| rest.trim().parse::<u64>().ok());
        if let Some(count) = number("stat::number_of_executed_units:") {
            outcome.executions = count;
        } else if let Some(count) = number("stat::average_exec_per_sec:") {
            outcome.per_second = count;
        } else if let Some(count) = number("stat::new_units_added:") {
            outcome.new_inputs = count;
        } else if let Some((_, path)) = line.split_once("Test unit written to ") {
            outcome.crash = Some(PathBuf::from(path.trim()));
        }
        if line.starts_with('#') && last.elapsed() >= PROGRESS_INTERVAL {
            last = Instant::now();
            writeln!(out, "{target:<15} {line}")?;
            out.flush()?;
        }
        recent_lines.push(line);
        if recent_lines.len() > SHOWN_LINES {
            recent_lines.remove(0);
        }
    }
    Ok(())
}

fn table(outcomes: &BTreeMap<String, Outcome>, out: &mut impl Write) -> io::Result<()> {
    writeln!(out, "\n{:<15} {:>12} {:>9} {:>10}  found", "target", "executions", "exec/s", "new inputs")?;
    for (name, outcome) in outcomes {
        let found = match (&outcome.crash, outcome.is_good) {
            (Some(file), _) => file.display().to_string(),
            (None, true) => "nothing".to_owned(),
            (None, false) => "it ended badly".to_owned(),
        };
        let Outcome { executions, per_second, new_inputs, .. } = outcome;
        writeln!(out, "{name:<15} {executions:>12} {per_second:>9} {new_inputs:>10}  {found}")?;
    }
    out.flush()
}
