//! Long-running test commands that are not part of the CI checks. Each builds the program and runs
//! it for the requested time.

use crate::process::cargo_command;
use crate::tree::Tree;
use std::io;
use std::path::PathBuf;
use std::process::Command;

/// A nightly command: its name, what it does, and the arguments of the `outvote` program that do
/// it.
pub(crate) struct Nightly {
    pub(crate) name: &'static str,
    pub(crate) about: &'static str,
    pub(crate) arguments: &'static [&'static str],
}

/// All of them. What follows the name on the command line is handed on.
pub(crate) const ALL: &[Nightly] = &[
    Nightly {
        name: "sim",
        about: "simulator campaigns: --minutes M [--replicas N] [--beyond-bound | --liars-beyond]; a run of eight hours or more must cover every pair of faults",
        arguments: &["sim"],
    },
    Nightly {
        name: "twins",
        about: "Twins tests, in which two replicas share one key: [--minutes M] [--from I --count C] [--sample] [--replicas N]",
        arguments: &["twins"],
    },
    Nightly {
        name: "mutate",
        about: "correctly signed messages with one field changed: [--minutes M] [--count C] [--replicas N]",
        arguments: &["mutate"],
    },
];

/// From so many minutes on, or so many seeds, each message must have met each state of a replica
/// and each fault: evidence is rare, and after 60,000 seeds it had not met each yet.
const JUDGED_FROM: [(&str, f64); 2] = [("--minutes", 480.0), ("--seeds", 1_000_000.0)];
/// With these not everything happens, or it is asked for already.
const NOT_JUDGED: [&str; 3] = ["--beyond-bound", "--liars-beyond", "--require-coverage"];

/// Whether a campaign of the simulator with these arguments is to fail if some pair never met.
#[must_use]
pub fn judges_coverage(arguments: &[&str]) -> bool {
    let value = |option: &str| -> Option<f64> {
        let mut words = arguments.iter().skip_while(|word| word.split('=').next() != Some(option));
        let joined = words.next()?.split_once('=').map(|(_, value)| value);
        joined.or_else(|| words.next().copied())?.parse().ok()
    };
    let reaches = |(option, least): &(&str, f64)| value(option).is_some_and(|given| given >= *least);
    JUDGED_FROM.iter().any(reaches) && !arguments.iter().any(|word| NOT_JUDGED.contains(word))
}

/// Builds all programs together, as the tests are built: with one set of features nothing of others
/// is built anew. Answers whether that went well, and where they are.
///
/// # Errors
/// When cargo cannot be started.
pub(crate) fn build(tree: &Tree) -> io::Result<Option<PathBuf>> {
    let arguments = ["build", "--quiet", "--release", "--workspace", "--bins"];
    let is_built = cargo_command().args(arguments).current_dir(tree.root()).status()?.success();
    Ok(is_built.then(|| tree.target().join("release")))
}

/// Builds the laboratory as people install it. That profile has a folder of its own.
///
/// # Errors
/// When cargo cannot be started.
pub(crate) fn build_program(tree: &Tree) -> io::Result<Option<PathBuf>> {
    // Not quietly: it takes minutes.
    let arguments = ["build", "--profile", "dist", "--package", "outvote-laboratory"];
    let is_built = cargo_command().args(arguments).current_dir(tree.root()).status()?.success();
    let program = format!("outvote-laboratory{}", std::env::consts::EXE_SUFFIX);
    Ok(is_built.then(|| tree.target().join("dist").join(program)))
}

/// Builds the program and runs the command; whether it found nothing wrong.
pub(crate) fn run(tree: &Tree, nightly: &Nightly, more: &[&str]) -> io::Result<bool> {
    let Some(program) = build_program(tree)? else { return Ok(false) };
    let judged = (nightly.name == "sim" && judges_coverage(more)).then_some("--require-coverage");
    let arguments = nightly.arguments.iter().chain(more).copied().chain(judged);
    let status = Command::new(program).args(arguments).current_dir(tree.root()).status()?;
    Ok(status.success())
}
