//! Compiles the `outvote` program for one target. Linux programs are linked statically.

use super::{Release, Target, output_of};
use crate::process::cargo;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

/// By default, `getrandom` finds its system call with `dlsym`. That fails in a static program,
/// which would then need `/dev/urandom`.
const STATIC_FLAGS: &str = r#"['-Ctarget-feature=+crt-static', '--cfg=getrandom_backend="linux_getrandom"']"#;

/// Returns the sources from which to build the target's standard library, or `None` if that library
/// is installed. Fails if neither is available.
pub(super) fn standard_library(release: &Release<'_>, target: Target) -> io::Result<Option<PathBuf>> {
    let triple = target.triple();
    let directory = output_of(Command::new("rustc").args(["--print", "target-libdir", "--target", &triple]))?;
    if Path::new(directory.trim()).is_dir() {
        return Ok(None);
    }
    match &release.options.rust_src {
        // The sources alone do not give the start-up objects that a Windows program needs.
        _ if target.is_windows() => Err(io::Error::other(format!(
            "Rust's standard library for {triple} is not installed. Run `rustup target add {triple}`"
        ))),
        Some(sources) if sources.join("std/Cargo.toml").is_file() => std::path::absolute(sources).map(Some),
        _ => Err(io::Error::other(format!(
            "Rust's standard library for {triple} is not installed. Run `rustup target add {triple}`. \
             Without rustup, install the rust-src package of your Rust version, and pass its directory \
             lib/rustlib/src/rust/library with --rust-src. To skip this target, choose another with --target"
        ))),
    }
}

/// Builds the program, and returns its path.
pub(super) fn program(release: &Release<'_>, target: Target) -> io::Result<PathBuf> {
    let options = &release.options;
    let triple = target.triple();
    let mut command = cargo(release.tree, &["rustc", "--locked", "--package", "outvote-cli"]);
    command.args(["--bin", "outvote", "--no-default-features"]);
    command.args(["--features", &options.features, "--profile", &options.profile, "--target", &triple]);
    command.args(options.config.iter().flat_map(|setting| ["--config", setting]));
    if let Some(sources) = standard_library(release, target)? {
        // Cargo has no stable way to build the standard library, or to say where its sources are.
        command.arg("-Zbuild-std").env("RUSTC_BOOTSTRAP", "1").env("__CARGO_TESTS_ONLY_SRC_ROOT", sources);
    }
    if target.is_linux() {
        link_statically(release, target, &mut command)?;
    }
    if !command.status()?.success() {
        return Err(io::Error::other(format!("the build for {triple} failed. See Cargo's messages above")));
    }
    let directory = if options.profile == "dev" { "debug" } else { &options.profile };
    let name = if target.is_windows() { "outvote.exe" } else { "outvote" };
    let program = release.tree.target().join(triple).join(directory).join(name);
    if target.is_linux() {
        Target::of_program(&program)?;
    }
    Ok(program)
}

fn link_statically(release: &Release<'_>, target: Target, command: &mut Command) -> io::Result<()> {
    let triple = target.triple();
    let compiler = target.gnu_tool("gcc");
    // Unlike RUSTFLAGS, this setting adds to the flags in .cargo/config.toml.
    command.args(["--config", &format!("target.{triple}.rustflags={STATIC_FLAGS}")]);
    command.args(["--config", &format!("target.{triple}.linker='{compiler}'")]);
    let object = release.work.join(format!("static-nss-{triple}.o"));
    let source = release.tree.path("packaging/static-nss.c");
    output_of(
        Command::new(compiler)
            .args(["-c", "-O2", "-fPIE", "-Wall", "-Werror", "-o"])
            .arg(&object)
            .arg(source),
    )?;
    command.args(["--", &format!("-Clink-arg={}", object.display())]);
    Ok(())
}
