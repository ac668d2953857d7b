//! Stubs for the testing and benchmark commands in a build without the `laboratory` feature. They
//! delegate to the `outvote-laboratory` executable.

use crate::commands::advise::Measurements;
use crate::failure::Failure;
use crate::output::{Output, confirm, line, note};
use clap::{Args, CommandFactory as _};
use outvote_operator::process::replace_with;
use outvote_types::Quorum;
use outvote_util::shell::shell_word;
use serde_json::Value;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// The executable that includes all commands.
const PROGRAM: &str = "outvote-laboratory";
/// Instructions for installing a build that includes these commands.
const INSTALL: &str = "run `cargo install --locked --features overlay --path crates/cli --features laboratory` \
     in a clone of the Outvote repository";

/// The build time, which is shown before the first use.
const BUILD_TIME: &str = "The first build takes 3 to 7 minutes on two cores";

/// The unparsed arguments of a delegated command.
#[derive(Debug, Args)]
#[command(disable_help_flag = true)]
pub(crate) struct DelegatedCommand {
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    words: Vec<OsString>,
}

#[cfg(feature = "demo")]
pub(crate) type Attack = DelegatedCommand;
pub(crate) type Bench = DelegatedCommand;
pub(crate) type GrowthCommand = DelegatedCommand;
pub(crate) type Mutate = DelegatedCommand;
pub(crate) type Sim = DelegatedCommand;
pub(crate) type Twins = DelegatedCommand;

impl DelegatedCommand {
    /// Replaces this process with `outvote-laboratory`, passing the same arguments. Returns only on
    /// failure, or after printing the short help.
    pub(crate) fn run(self, _: Output) -> Result<(), Failure> {
        let is_help = self.words.iter().any(|word| word == "--help" || word == "-h");
        let sibling_executable = sibling_executable()?;
        let mut program = match (is_help, sibling_executable.is_file()) {
            (true, true) => Command::new(sibling_executable),
            (true, false) => return line(&short_help()),
            (false, _) => program(sibling_executable)?,
        };
        let error = replace_with(program.args(std::env::args_os().skip(1)));
        Err(Failure::failed(format!(
            "cannot start {PROGRAM}: {error}. To include its commands in this program, {INSTALL}"
        )))
    }
}

/// Runs the measurements for `outvote advise` if `outvote-laboratory` is already built. They take
/// half a minute and do not justify a build of several minutes.
pub(crate) fn figures(quorum: Quorum, ops_per_s: u32) -> Result<Vec<Measurements>, String> {
    let sibling_executable = sibling_executable().map_err(|failure| failure.to_string())?;
    if !sibling_executable.is_file() {
        return Err(format!(
            "the benchmark tools are not built. To build them and measure, run `cargo run --release -p \
             {PROGRAM} --features workspace-hack -- advise` in a clone of the Outvote repository"
        ));
    }
    let trust = if quorum.f() == 0 { "friends" } else { "nobody" };
    let mut command = Command::new(sibling_executable);
    command.args(["advise", "--output", "json", "--trust", trust]);
    command.args(["--replicas", &quorum.n().to_string(), "--ops-per-s", &ops_per_s.to_string()]);
    let done = command.stderr(Stdio::inherit()).output().map_err(|error| error.to_string())?;
    let result: Value = serde_json::from_slice(&done.stdout)
        .map_err(|_| format!("{PROGRAM} did not print a valid result"))?;
    match result["not_measured"].as_str() {
        Some(reason) => Err(reason.into()),
        None => serde_json::from_value(result["measured"].clone()).map_err(|error| error.to_string()),
    }
}

/// Returns the help that is available without `outvote-laboratory`. Asking for help never starts a
/// build.
fn short_help() -> String {
    let parser = crate::Arguments::command();
    let asked = std::env::args_os().find_map(|word| parser.find_subcommand(word));
    let name = asked.map_or("sim", clap::Command::get_name);
    let about = asked.and_then(clap::Command::get_about).map(ToString::to_string).unwrap_or_default();
    format!(
        "{about}\n\nThis command is part of {PROGRAM}, which is not built yet. {BUILD_TIME}.\n\
         In a clone of the repository, `outvote {name}` offers to build it. This help then lists all \
         options.\nTo install it, {INSTALL}.\n\n\
         Example: outvote {name}"
    )
}

fn sibling_executable() -> Result<PathBuf, Failure> {
    Ok(std::env::current_exe()
        .map_err(Failure::failed)?
        .with_file_name(PROGRAM)
        .with_extension(std::env::consts::EXE_EXTENSION))
}

/// Returns true if `cargo run` started this program from its own sources. `CARGO` alone does not
/// show that, because an installed program inherits it from any project's tests or build script.
fn is_under_cargo_run() -> bool {
    std::env::var_os("CARGO").is_some()
        && std::env::var_os("CARGO_MANIFEST_DIR").is_some_and(|package| package == env!("CARGO_MANIFEST_DIR"))
}

/// Returns the command that starts `outvote-laboratory`. Under `cargo run` it is rebuilt first, so
/// that it matches its sources. Otherwise Cargo starts only if the user agrees on a terminal.
fn program(sibling_executable: PathBuf) -> Result<Command, Failure> {
    let is_built = sibling_executable.is_file();
    if is_built && !is_under_cargo_run() {
        return Ok(Command::new(sibling_executable));
    }
    let manifest = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../testing/laboratory/Cargo.toml");
    let manifest = manifest.canonicalize().map_err(|_| {
        Failure::failed(format!(
            "this program was built without the testing and benchmark commands. To install them, {INSTALL}"
        ))
    })?;
    let mut command = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    // `cargo run` describes this package in these variables. The build script of `ring` watches
    // them, so passing them on would rebuild the engine.
    for name in std::env::vars_os().filter_map(|(name, _)| name.into_string().ok()) {
        if name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_") || name == "OUT_DIR" {
            command.env_remove(name);
        }
    }
    command.arg("run").arg("--manifest-path").arg(&manifest);
    // This feature lets Cargo reuse the engine that it built for this program.
    command.args(["--features", "workspace-hack"]);
    if !cfg!(debug_assertions) {
        command.arg("--release");
    }
    command.args(is_built.then_some("--quiet")).arg("--");
    if is_built {
        return Ok(command);
    }
    note(&format!("this command is part of {PROGRAM}, which is not built yet. {BUILD_TIME}"));
    match confirm(&format!("Build it now from {}?", manifest.display())) {
        Some(true) => Ok(command),
        Some(false) => Err(Failure::failed("cancelled: nothing was built")),
        None if is_under_cargo_run() => Ok(command),
        None => {
            command.args(std::env::args_os().skip(1));
            let words: Vec<_> = command.get_args().map(shell_word).collect();
            Err(Failure::failed(format!(
                "nothing was built, because there is no terminal on which to ask. To build and run the \
                 command, run `cargo {}`",
                words.join(" ")
            )))
        }
    }
}
