//! Compiles test programs without optimisation, although they use optimised libraries.
//!
//! Cargo has one optimisation level for all targets of a package, and most tests take far longer
//! to optimise than to run. The checks therefore name xtask as Cargo's compiler wrapper. Cargo does
//! not record that wrapper, so the libraries remain those of `cargo run --release`.

use crate::tree::Tree;
use std::env::consts::EXE_EXTENSION;
use std::ffi::OsString;
use std::io::{self, Write as _};
use std::path::PathBuf;
use std::process::{Command, ExitCode};
use std::sync::OnceLock;
use std::{env, fs};

/// Tells xtask that Cargo has started it in place of the compiler. Its value is the user's own
/// wrapper, such as sccache, or empty.
const INNER_WRAPPER: &str = "XTASK_INNER_RUSTC_WRAPPER";
const WRAPPER: &str = "RUSTC_WRAPPER";
/// The test programs that spend their time computing in their own code, here or in a campaign.
const OPTIMISED_PROGRAMS: &[&str] =
    &["admission", "app", "crypto", "ledger", "promise_stories", "session", "storage"];
/// The packages in which that is true of all test programs.
const OPTIMISED_PACKAGES: &[&str] = &["outvote-protocol", "outvote-schedules", "outvote-sim"];
/// Level 0 would otherwise turn on the debug assertions, which the release profile leaves off.
const UNOPTIMISED: &[&str] = &["-Copt-level=0", "-Cdebug-assertions=off"];

/// Makes a Cargo command compile through this program.
pub(crate) fn wrap<'a>(tree: &Tree, cargo: &'a mut Command) -> Result<&'a mut Command, String> {
    static LINK: OnceLock<Result<PathBuf, String>> = OnceLock::new();
    let link = LINK.get_or_init(|| {
        let link = tree.root().join(tree.target()).join("xtask-compiler").with_extension(EXE_EXTENSION);
        // Building the tools replaces this program, so Cargo gets another name for it.
        let _ = fs::remove_file(&link);
        let linked = env::current_exe().and_then(|program| fs::hard_link(program, &link));
        linked.map_err(|error| format!("cannot create {}: {error}", link.display())).map(|()| link)
    });
    Ok(cargo.env(INNER_WRAPPER, env::var_os(WRAPPER).unwrap_or_default()).env(WRAPPER, link.clone()?))
}

/// Returns the options to add to a compiler's arguments.
#[must_use]
pub fn added_options(package: &str, target: &str, arguments: &[OsString]) -> &'static [&'static str] {
    let is_test = arguments.iter().any(|argument| argument == "--test");
    let is_optimised = OPTIMISED_PACKAGES.contains(&package) || OPTIMISED_PROGRAMS.contains(&target);
    if is_test && !is_optimised { UNOPTIMISED } else { &[] }
}

/// Runs the compiler if Cargo has started this process as its wrapper. Otherwise returns `None`.
#[must_use]
pub fn compile_for_cargo() -> Option<ExitCode> {
    let inner_wrapper = env::var_os(INNER_WRAPPER)?;
    let words = Some(inner_wrapper).filter(|path| !path.is_empty()).into_iter().chain(env::args_os().skip(1));
    let words: Vec<OsString> = words.collect();
    let (compiler, arguments) = words.split_first()?;
    let [package, target] =
        ["CARGO_PKG_NAME", "CARGO_CRATE_NAME"].map(|name| env::var(name).unwrap_or_default());
    let status =
        Command::new(compiler).args(arguments).args(added_options(&package, &target, arguments)).status();
    if let Err(error) = &status {
        let _ = writeln!(io::stderr(), "cannot start {}: {error}", compiler.display());
    }
    Some(if status.is_ok_and(|status| status.success()) { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
