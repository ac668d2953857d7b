//! Builds all test programs with one Cargo command and then runs them directly, so that programs
//! that mostly wait can share the CPU with others.

use crate::libtest::{self, Ignored};
use crate::process::{Finished, capture, cargo, command, output};
use crate::test_compiler;
use crate::tiers::SLOW_REASON;
use crate::tree::Tree;
use serde_json::Value;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Mutex, PoisonError, mpsc};
use std::thread;
use std::time::Instant;

/// The programs that take longest. They start first, so that none runs alone at the end.
const LONGEST: [&str; 4] = [
    "laboratory tests/networks/main.rs",
    "laboratory tests/laboratory/main.rs",
    "laboratory tests/nat_commands.rs",
    "cli tests/commands/main.rs",
];

/// A built test program.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Program {
    /// The crate's directory, in which its tests run.
    pub folder: PathBuf,
    /// The source file, relative to that directory, such as `tests/disks.rs`.
    pub source: String,
    /// The executable.
    pub path: PathBuf,
    /// The tests to run.
    pub tests: Tests,
}

/// Selects the tests of one program.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tests {
    /// The tests that are not ignored, and those that are ignored as slow.
    QuickAndSlow,
    /// Only the tests that are ignored as slow.
    Slow,
    /// The tests whose names contain one of these texts, ignored or not.
    Matching(&'static [&'static str]),
}

/// How many test programs run at once, and how many tests each of them runs at once.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Concurrency {
    pub(crate) programs: usize,
    pub(crate) threads: usize,
}

impl Program {
    /// Returns a display name, such as `cli tests/bench.rs`.
    #[must_use]
    pub fn name(&self) -> String {
        let folder = self.folder.file_name().unwrap_or_default().to_string_lossy();
        format!("{folder} {}", self.source)
    }

    /// Returns the name that `cargo test --test` takes, such as `bench`.
    #[must_use]
    pub fn target(&self) -> &str {
        let path = self.source.trim_end_matches(".rs").trim_end_matches("/main");
        path.rsplit('/').next().unwrap_or(path)
    }

    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = command(&self.folder, &self.path, arguments);
        // Cargo would set this variable too.
        command.env("CARGO_MANIFEST_DIR", &self.folder);
        command
    }

    /// Returns the arguments that select the program's tests, and the ignored tests that they omit.
    ///
    /// # Errors
    /// Fails if the program cannot list its tests.
    pub fn selection(&self) -> Result<(Vec<String>, Vec<Ignored>), String> {
        let option = match self.tests {
            Tests::QuickAndSlow => "--include-ignored",
            Tests::Slow => "--ignored",
            Tests::Matching(filters) => {
                let arguments = filters.iter().chain(&["--include-ignored"]);
                return Ok((arguments.map(|argument| (*argument).to_owned()).collect(), Vec::new()));
            }
        };
        let mut left_out = self.ignored()?;
        left_out.retain(|test| test.reason != SLOW_REASON);
        let mut arguments = vec![option.to_owned(), "--exact".to_owned()];
        arguments.extend(left_out.iter().map(|test| format!("--skip={}", test.name)));
        Ok((arguments, left_out))
    }

    /// Lists the ignored tests. libtest prints a test's reason only when it is asked to run it.
    fn ignored(&self) -> Result<Vec<Ignored>, String> {
        let problem = "cannot list the ignored tests";
        let listed = output(&mut self.command(&["--list", "--ignored", "--format=terse"]), problem)?;
        let names: Vec<&str> = listed.lines().filter_map(|line| line.strip_suffix(": test")).collect();
        if names.is_empty() {
            return Ok(Vec::new());
        }
        let ignored = libtest::ignored(&output(self.command(&["--exact"]).args(&names), problem)?);
        if ignored.len() == names.len() { Ok(ignored) } else { Err(format!("{problem} with their reasons")) }
    }

    fn run(self, threads: usize) -> ProgramRun {
        let start = Instant::now();
        let (output, left_out) = match self.selection() {
            Ok((arguments, left_out)) => {
                let mut tests = self.command(&[]);
                tests.args(arguments).env("RUST_TEST_THREADS", threads.to_string());
                // The option is unstable. This value names no crate of ours, so it changes nothing
                // for the compilers that some tests run.
                tests.args(["-Zunstable-options", "--report-time"]).env("RUSTC_BOOTSTRAP", "libtest");
                (capture(&mut tests), left_out)
            }
            Err(reason) => (Err(reason), Vec::new()),
        };
        ProgramRun { program: self, output, left_out, seconds: start.elapsed().as_secs_f64() }
    }
}

/// The output and duration of one test program.
pub(crate) struct ProgramRun {
    pub(crate) program: Program,
    pub(crate) output: Result<Finished, String>,
    /// The ignored tests that did not run.
    pub(crate) left_out: Vec<Ignored>,
    pub(crate) seconds: f64,
}

/// Returns the number of processor cores.
pub(crate) fn cores() -> usize {
    thread::available_parallelism().map_or(1, usize::from)
}

/// Builds the test programs that these arguments of `cargo test` select, with the binaries that
/// they start.
pub(crate) fn build(tree: &Tree, selection: &[impl AsRef<OsStr>]) -> Result<Vec<Program>, String> {
    run_build(cargo(tree, &["test", "--release", "--no-run"]).args(selection))
}

/// Builds all test programs of the selected packages, most of them without optimisation, with the
/// binaries and the named examples that they start.
pub(crate) fn build_unoptimised(
    tree: &Tree,
    packages: &[String],
    examples: &[&str],
) -> Result<Vec<Program>, String> {
    let mut build = cargo(tree, &["build", "--release", "--tests"]);
    build.args(packages).args(examples.iter().map(|name| format!("--example={name}")));
    run_build(test_compiler::wrap(tree, &mut build)?)
}

fn run_build(build: &mut Command) -> Result<Vec<Program>, String> {
    let finished = capture(build.args(["--message-format", "json-render-diagnostics"]))?;
    if !finished.success {
        return Err(format!("the tests cannot be built\n{}", finished.stderr));
    }
    Ok(programs_in(&finished.stdout))
}

/// Extracts the test programs from Cargo's JSON output.
#[must_use]
pub fn programs_in(messages: &str) -> Vec<Program> {
    let read = |line: &str| {
        let message: Value = serde_json::from_str(line).ok()?;
        let is_test = message.get("profile")?.get("test")?.as_bool()?;
        let path = message.get("executable")?.as_str().filter(|_| is_test)?;
        let folder = Path::new(message.get("manifest_path")?.as_str()?).parent()?;
        let source = Path::new(message.get("target")?.get("src_path")?.as_str()?);
        let source = source.strip_prefix(folder).unwrap_or(source).to_string_lossy().into_owned();
        Some(Program { folder: folder.into(), source, path: path.into(), tests: Tests::QuickAndSlow })
    };
    messages.lines().filter_map(read).collect()
}

/// Sorts the longest programs to the front.
pub fn sort_longest_first(programs: &mut [Program]) {
    let rank = |program: &Program| LONGEST.iter().position(|name| *name == program.name());
    programs.sort_by_key(|program| rank(program).unwrap_or(LONGEST.len()));
}

/// Runs the programs, and passes each result to the callback.
pub(crate) fn run_programs(
    mut programs: Vec<Program>,
    concurrency: Concurrency,
    on_finished: impl FnMut(ProgramRun),
) {
    sort_longest_first(&mut programs);
    let waiting = Mutex::new(programs.into_iter());
    let next = || waiting.lock().unwrap_or_else(PoisonError::into_inner).next();
    let (done, all) = mpsc::channel();
    thread::scope(|scope| {
        for _ in 0..concurrency.programs {
            let done = done.clone();
            let next = &next;
            scope.spawn(move || {
                while let Some(program) = next() {
                    // The receiver outlives all workers.
                    let _ = done.send(program.run(concurrency.threads));
                }
            });
        }
        drop(done);
        all.iter().for_each(on_finished);
    });
}
