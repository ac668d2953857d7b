//! Parses the `cargo xtask` command line and runs the chosen command.

use crate::acme;
use crate::bugs::{self, Selection};
use crate::changes::Changes;
use crate::command_tests::{ROOM_SEEDS, files, reports, rooms};
use crate::crates;
use crate::fuzz;
use crate::history;
use crate::instructions;
use crate::nat;
use crate::nightly::{self, growth, peers, torture};
use crate::package;
use crate::platforms;
use crate::proof;
use crate::runner::{CargoTest, Steps, list, print, run};
use crate::schedules;
use crate::tree::Tree;
use crate::upgrade;
use crate::workspace_hack;
use std::io::{self, Write};
use std::process::ExitCode;
use std::time::Instant;

const HELP: &str = "cargo xtask check              run the checks of CI
cargo xtask check --quick [COMMIT]
                               before a commit: run the early checks, Clippy, the README's tests, and the other
                               tests of what changed since COMMIT (default: the upstream branch, or else HEAD)
cargo xtask check --all        before a release: also run the injected bugs and the longest tests; needs root
cargo xtask check --early      run only the checks that take seconds
cargo xtask check --only STEP  run only this step, or several that are separated by commas
cargo xtask check --skip STEP  run the checks of CI except these
cargo xtask check --beside MARKER OUTPUT
                               run what CI needs besides --early and `cargo test`, and share the machine with
                               `cargo test` until the file MARKER is removed; read its tests' times from OUTPUT
cargo xtask check --list       list the steps
cargo xtask crates [DIR]       build every published crate, and test the project in DIR (default: examples/tutorial)
                               outside the checkout, against the packages and against a git URL
cargo xtask package            build archives, Debian packages and container images in target/artifacts:
                               [--target TRIPLE] [--program FILE] [--profile NAME] [--check] [--help]
cargo xtask platforms [PART]   type-check for other systems (windows, macos, android, ios), and run the Windows
                               build under Wine (scenarios, tests); Wine needs root
cargo xtask bugs               enable each injected bug in turn, and show which test detects it
cargo xtask bugs --quick       try only the bugs that are detected within seconds
cargo xtask bugs --only BUG    try one bug
cargo xtask proof [BUG]        show, step by step, how each bug in testing/proof/epoch.model breaks safety
cargo xtask torture            run real replicas under every fault that this host can inject:
                               [--mode federated] [--minutes M] [--replicas N] [--only ROW] [--seed S] [--list]
cargo xtask bench peers        compare Outvote with other systems, and update docs/performance.md:
                               [--goals] [--systems] [--latency] [--ladder] [--reads] [--all | --only SYSTEM,...]
                               [--results FILE] [--shares PERCENT,...] [--rounds N] [--seconds S] [--warm-up S]
                               [--quick] [--tools DIR] [--output text|json]
cargo xtask bench growth       measure the effect of cluster size, payload, batch size, clients, history and
                               catching up, and update docs/performance.md:
                               [--quick] [--only SERIES,...] [--seconds S] [--operations N] [--missed S] [--rate N]
cargo xtask bench history      measure the time of `chat show` and the memory of `chat history` in long rooms:
                               [--messages N] [--port PORT] [--program PATH]
cargo xtask bench instructions count the instructions of four fixed loads, and fail on a rise of 1 %: [--record]
cargo xtask schedules          test random thread interleavings: [--count N] [--seed S] [--only TEST]
cargo xtask rooms [SEEDS]      test encrypted rooms against lying replicas, and again with each rule disabled
cargo xtask nat [TEST]         run replicas behind simulated home routers; needs root
cargo xtask acme               test certificate orders against Pebble, which is built with Go
cargo xtask files              test files of 100 MiB and whole chat logs, and time push notifications
cargo xtask reports            run each benchmark briefly, and check that its report is complete
cargo xtask upgrade            build the last release, and upgrade clusters of it under load and with crashes
cargo xtask workspace-hack     update crates/support/workspace-hack after a change of dependencies
cargo xtask fuzz               run every fuzz target: [--executions N | --minutes M] [--only TARGET]";

/// Runs the command that `arguments` name.
pub fn main_with(arguments: &[String]) -> ExitCode {
    let words: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let outcome = match words.as_slice() {
        ["check"] => check(Steps::Ci, None),
        ["check", "--quick", commit @ ..] if commit.len() < 2 => check_changes(commit.first().copied()),
        ["check", "--all"] => check(Steps::All, None),
        ["check", "--early"] => check(Steps::Early, None),
        ["check", "--only", names] => check(Steps::Only(names), None),
        ["check", "--skip", names] => check(Steps::Except(names), None),
        ["check", "--beside", marker, output] => {
            check(Steps::Remaining, Some(CargoTest { marker: marker.as_ref(), output: output.as_ref() }))
        }
        ["crates", project @ ..] if project.len() < 2 => {
            let project = project.first().unwrap_or(&"examples/tutorial");
            crates::verify(&Tree::own(), project, &mut io::stdout().lock()).map(|()| true)
        }
        ["package", arguments @ ..] => package::run(&Tree::own(), arguments),
        ["platforms", parts @ ..] => platforms::run(&Tree::own(), parts, &mut io::stdout().lock()),
        ["bugs"] => inject_bugs(Selection::All, &mut io::stdout().lock()),
        ["bugs", "--quick"] => inject_bugs(Selection::Quick, &mut io::stdout().lock()),
        ["bugs", "--only", bug] => inject_bugs(Selection::One(bug), &mut io::stdout().lock()),
        ["check", "--list"] => list(&mut io::stdout().lock()).map(|()| true),
        ["proof", only @ ..] if only.len() < 2 => {
            proof::counterexamples(&Tree::own(), only.first().copied(), &mut io::stdout().lock())
                .map(|()| true)
        }
        ["bench", "peers", arguments @ ..] => peers(&Tree::own(), arguments),
        ["bench", "growth", arguments @ ..] => growth(&Tree::own(), arguments),
        ["bench", "history", arguments @ ..] => history::measure(&Tree::own(), arguments),
        ["bench", "instructions"] => instructions::compare(&Tree::own()),
        ["bench", "instructions", "--record"] => instructions::record(&Tree::own()),
        ["torture", arguments @ ..] => torture(&Tree::own(), arguments),
        ["schedules", rest @ ..] => schedules::run(&Tree::own(), rest, &mut io::stdout().lock()),
        ["rooms"] => rooms(&Tree::own(), ROOM_SEEDS),
        ["rooms", seeds] if seeds.parse::<u64>().is_ok() => rooms(&Tree::own(), seeds),
        ["nat"] => nat::run(&Tree::own(), ""),
        ["nat", prefix] => nat::run(&Tree::own(), prefix),
        ["acme"] => acme::run(&Tree::own()),
        ["files"] => files(&Tree::own()),
        ["reports"] => reports(&Tree::own()),
        ["upgrade"] => upgrade::run(&Tree::own()),
        ["workspace-hack"] => workspace_hack::generate(&Tree::own()).map(|()| true).map_err(io::Error::other),
        ["fuzz", rest @ ..] => fuzz::run(&Tree::own(), rest, &mut io::stdout().lock()),
        [] | ["help" | "--help" | "-h"] => help(&mut io::stdout().lock()).map(|()| true),
        other => match nightly::ALL.iter().find(|command| other.first() == Some(&command.name)) {
            Some(command) => nightly::run(&Tree::own(), command, &other[1..]),
            None => writeln!(io::stderr(), "unknown command: {}\n\n{HELP}", other.join(" ")).map(|()| false),
        },
    };
    match outcome {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        // The reader of the output, such as `head`, has exited.
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => ExitCode::FAILURE,
        Err(error) => {
            // If stderr is closed, the exit code still reports the failure.
            let _ = writeln!(io::stderr(), "cargo xtask {}: {error}", words.join(" "));
            ExitCode::FAILURE
        }
    }
}

fn check(selection: Steps<'_>, beside: Option<CargoTest<'_>>) -> io::Result<bool> {
    run(&Tree::own(), selection, beside, &mut io::stdout().lock())
}

fn check_changes(commit: Option<&str>) -> io::Result<bool> {
    let changes = Changes::since(&Tree::own(), commit).map_err(io::Error::other)?;
    let mut out = io::stdout().lock();
    let names: Vec<&str> = changes.packages.iter().map(String::as_str).collect();
    writeln!(
        out,
        "Changed packages: {}",
        if names.is_empty() { "none".to_owned() } else { names.join(", ") }
    )?;
    run(&Tree::own().with_changes(changes), Steps::Quick, None, &mut out)
}

fn help(out: &mut impl Write) -> io::Result<()> {
    writeln!(out, "{HELP}")?;
    nightly::ALL
        .iter()
        .try_for_each(|command| writeln!(out, "cargo xtask {:<18} {}", command.name, command.about))
}

fn inject_bugs(selection: Selection<'_>, out: &mut impl Write) -> io::Result<bool> {
    let start = Instant::now();
    let report = bugs::run(&Tree::own(), selection, out)?;
    print(out, "bugs", &report, start.elapsed().as_secs_f64())?;
    Ok(report.is_good())
}
