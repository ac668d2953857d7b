//! Installs the other systems from ordinary packages into the target directory, without changing
//! the rest of the host.

use crate::error::PeerError;
use crate::processes::last_log_line;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// etcd's server, in a supported release. Linux distributions ship older ones.
const ETCD_MODULE: &str = "go.etcd.io/etcd/server/v3";
const ETCD_VERSION: &str = "v3.7.5";
/// CometBFT's command, in a supported release.
const COMETBFT: &str = "github.com/cometbft/cometbft/cmd/cometbft";
const COMETBFT_VERSION: &str = "0.40.1";

/// Builds and locates the other systems' programs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tools {
    /// The directory of the built programs, inside the target directory.
    pub folder: PathBuf,
    /// The folder `bench/peer-drivers`.
    pub sources: PathBuf,
}

/// Runs a command to completion. If it fails, the error has its last output.
fn done(command: &mut Command) -> Result<(), String> {
    let name = command.get_program().to_string_lossy().into_owned();
    let output = command.stdin(Stdio::null()).output().map_err(|error| format!("{name}: {error}"))?;
    let words =
        String::from_utf8_lossy(&output.stderr).into_owned() + &String::from_utf8_lossy(&output.stdout);
    if output.status.success() { Ok(()) } else { Err(format!("{name}: {}", last_log_line(&words))) }
}

/// The first line that a program prints.
fn first_line(program: &Path, argument: &str) -> String {
    let output = Command::new(program).arg(argument).stdin(Stdio::null()).output();
    let words = output.map(|output| String::from_utf8_lossy(&output.stdout).into_owned()).unwrap_or_default();
    words.lines().next().unwrap_or_default().trim().to_owned()
}

/// Builds etcd through an empty module, because `go install` refuses modules with `replace`
/// directives.
fn build_etcd(folder: &Path) -> Result<(), String> {
    let module =
        std::fs::create_dir_all(folder).and_then(|()| std::fs::write(folder.join("go.mod"), "module peer\n"));
    module.map_err(|error| format!("{}: {error}", folder.display()))?;
    done(Command::new("go").args(["get", &format!("{ETCD_MODULE}@{ETCD_VERSION}")]).current_dir(folder))?;
    done(Command::new("go").args(["build", "-o", "etcd", ETCD_MODULE]).current_dir(folder))
}

/// Builds a Cargo workspace with its lock file, and returns the directory of its binaries.
fn build_workspace(sources: &Path, target: &Path) -> Result<PathBuf, String> {
    let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    done(
        Command::new(cargo)
            .args(["build", "--quiet", "--release", "--locked", "--workspace", "--manifest-path"])
            .arg(sources.join("Cargo.toml"))
            .arg("--target-dir")
            .arg(target),
    )?;
    Ok(target.join("release"))
}

/// The version of a package in the lock file of a workspace.
fn version_in(sources: &Path, package: &str) -> String {
    let lock = std::fs::read_to_string(sources.join("Cargo.lock")).unwrap_or_default();
    locked_version(&lock, package).unwrap_or_else(|| "unknown".to_owned())
}

/// A program and its version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Program {
    /// The path of the executable.
    pub path: PathBuf,
    /// The version.
    pub version: String,
}

impl Tools {
    /// Builds etcd through the Go module proxy, if necessary.
    ///
    /// # Errors
    /// Fails if Go is missing or the build fails.
    pub fn etcd(&self) -> Result<Program, PeerError> {
        let folder = self.folder.join(format!("etcd-{ETCD_VERSION}"));
        let path = folder.join("etcd");
        if !path.is_file() {
            build_etcd(&folder).map_err(|reason| PeerError::Missing {
                program: "etcd",
                why: format!("{reason}; it takes Go, which builds {ETCD_MODULE}"),
            })?;
        }
        let version = first_line(&path, "--version").replace("etcd Version: ", "");
        Ok(Program { path, version })
    }

    /// Builds CometBFT through the Go module proxy, if necessary.
    ///
    /// # Errors
    /// Fails if Go is missing or the build fails.
    pub fn cometbft(&self) -> Result<Program, PeerError> {
        let bin = self.folder.join(format!("cometbft-v{COMETBFT_VERSION}"));
        let path = bin.join("cometbft");
        if !path.is_file() {
            let command = format!("{COMETBFT}@v{COMETBFT_VERSION}");
            let built = done(Command::new("go").args(["install", &command]).env("GOBIN", &bin));
            built.map_err(|reason| PeerError::Missing {
                program: "CometBFT",
                why: format!("{reason}; it takes Go, which `go install {command}` needs"),
            })?;
        }
        // The program reports an older version than its module has, so do not ask it.
        Ok(Program { path, version: COMETBFT_VERSION.to_owned() })
    }

    /// Builds the programs of `bench/peer-drivers`, and returns their directory.
    ///
    /// # Errors
    /// Fails if the build fails.
    pub fn own(&self) -> Result<PathBuf, PeerError> {
        let built = build_workspace(&self.sources, &self.folder.join("build"));
        built.map_err(|why| PeerError::Missing { program: "the load program", why })
    }

    /// Builds the commonware store, which is a separate workspace inside `bench/peer-drivers`.
    ///
    /// # Errors
    /// Fails if the build fails.
    pub fn commonware(&self) -> Result<Program, PeerError> {
        let sources = self.sources.join("commonware");
        let built = build_workspace(&sources, &self.folder.join("build-commonware"));
        let built = built.map_err(|why| PeerError::Missing { program: "commonware", why })?;
        let version = version_in(&sources, "commonware-consensus");
        Ok(Program { path: built.join("outvote-peer-commonware"), version })
    }

    /// The version of a package that the programs of `bench/peer-drivers` were built with.
    #[must_use]
    pub fn version_of(&self, package: &str) -> String {
        version_in(&self.sources, package)
    }
}

/// The version of a package in the text of a `Cargo.lock`.
#[must_use]
pub fn locked_version(lock: &str, package: &str) -> Option<String> {
    let name = format!("name = \"{package}\"");
    let mut lines = lock.lines().skip_while(|line| *line != name);
    let version = lines.nth(1)?.strip_prefix("version = \"")?.strip_suffix('"')?;
    Some(version.to_owned())
}
