//! Installs the Z3 solver from its official PyPI package, and runs it.

use super::term::{Term, read};
use crate::process::run;
use crate::tree::Tree;
use std::path::PathBuf;

/// The pinned version.
const VERSION: &str = "5.5.0.0";

pub(crate) struct Z3 {
    folder: PathBuf,
}

impl Z3 {
    /// Installs Z3 in the target directory, unless it is already there.
    pub(crate) fn install(tree: &Tree) -> Result<Self, String> {
        let z3 = Self { folder: tree.target().join("tools").join(format!("z3-{VERSION}")) };
        if z3.program().is_file() {
            return Ok(z3);
        }
        let (package, folder) = (format!("z3-solver=={VERSION}"), z3.folder.to_string_lossy());
        let arguments = [
            "-m",
            "pip",
            "install",
            "--quiet",
            "--only-binary",
            ":all:",
            "--no-deps",
            "-t",
            &folder,
            &package,
        ];
        match run(tree.root(), "python3", &arguments) {
            Ok(finished) if finished.success => Ok(z3),
            Ok(finished) => Err(format!("pip cannot install {package}:\n{}", finished.tail())),
            Err(error) => Err(format!("Z3 is installed with python3 and pip, which are missing: {error}")),
        }
    }

    fn program(&self) -> PathBuf {
        self.folder.join("bin").join("z3")
    }

    /// Runs a script and returns Z3's answers. The script is kept as `last.smt2` for debugging.
    pub(crate) fn ask(&self, script: &str) -> Result<Vec<Term>, String> {
        let file = self.folder.join("last.smt2");
        std::fs::write(&file, script).map_err(|error| format!("{}: {error}", file.display()))?;
        let finished = run(&self.folder, &self.program().to_string_lossy(), &["last.smt2"])
            .map_err(|error| format!("Z3 cannot be started: {error}"))?;
        if !finished.success {
            let first = finished.stdout.lines().find(|line| line.contains("error"));
            return Err(format!("Z3 refuses {}: {}", file.display(), first.unwrap_or(&finished.stderr)));
        }
        Ok(read(&finished.stdout)?.into_iter().map(|(_, term)| term).collect())
    }
}
