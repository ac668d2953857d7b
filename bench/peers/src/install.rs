//! Installs the other systems from ordinary packages into the target directory, without changing
//! the rest of the host.

use crate::error::PeerError;
use crate::processes::last_log_line;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// etcd's server, of a line that its makers support. Distributions ship older ones.
const ETCD_MODULE: &str = "go.etcd.io/etcd/server/v3";
const ETCD_VERSION: &str = "v3.7.5";
/// CometBFT's command, of the line that its makers support.
const COMETBFT: &str = "github.com/cometbft/cometbft/cmd/cometbft";
const COMETBFT_VERSION: &str = "0.38.27";

/// Where programs are kept, and where those of `bench/peer-drivers` are built from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tools {
    /// Below the target folder.
    pub folder: PathBuf,
    /// The folder `bench/peer-drivers`.
    pub sources: PathBuf,
}

/// Runs a command to its end; its last words if it fails.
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

/// `go install` refuses a module that replaces others, so an empty module requires it.
fn build_etcd(folder: &Path) -> Result<(), String> {
    let module =
        std::fs::create_dir_all(folder).and_then(|()| std::fs::write(folder.join("go.mod"), "module peer\n"));
    module.map_err(|error| format!("{}: {error}", folder.display()))?;
    done(Command::new("go").args(["get", &format!("{ETCD_MODULE}@{ETCD_VERSION}")]).current_dir(folder))?;
    done(Command::new("go").args(["build", "-o", "etcd", ETCD_MODULE]).current_dir(folder))
}

/// Builds a workspace as its lock file says; answers where its programs are.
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
    /// Where it is.
    pub path: PathBuf,
    /// Which one it is.
    pub version: String,
}

impl Tools {
    /// etcd, through the Go module proxy.
    ///
    /// # Errors
    /// When there is no Go, or it cannot build it.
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

    /// CometBFT, through the Go module proxy.
    ///
    /// # Errors
    /// When there is no Go, or it cannot build it.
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
        // Its own word for it lags behind its module's.
        Ok(Program { path, version: COMETBFT_VERSION.to_owned() })
    }

    /// The programs of `bench/peer-drivers`, by Cargo.
    ///
    /// # Errors
    /// When they cannot be built.
    pub fn own(&self) -> Result<PathBuf, PeerError> {
        let built = build_workspace(&self.sources, &self.folder.join("build"));
        built.map_err(|why| PeerError::Missing { program: "the load program", why })
    }

    /// Builds the commonware store, which is a separate workspace inside `bench/peer-drivers`.
    ///
    /// # Errors
    /// When it cannot be built.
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
