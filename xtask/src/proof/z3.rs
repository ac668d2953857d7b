//! Installs the Z3 solver from its official PyPI package, and runs it.

use super::term::{Term, read};
use crate::process::{capture, command};
use crate::tools::python_tool;
use crate::tree::Tree;
use std::path::PathBuf;

/// The pinned version.
const PACKAGE: &str = "z3-solver==5.5.0.0";

pub(crate) struct Z3 {
    folder: PathBuf,
}

impl Z3 {
    /// Installs Z3 in the target directory, unless it is already there.
    pub(crate) fn install(tree: &Tree) -> Result<Self, String> {
        python_tool(tree, "z3", &[PACKAGE]).map(|folder| Self { folder })
    }

    fn program(&self) -> PathBuf {
        self.folder.join("bin").join("z3")
    }

    /// Runs a script and returns Z3's answers. The script is kept as `last.smt2` for debugging.
    pub(crate) fn ask(&self, script: &str) -> Result<Vec<Term>, String> {
        let file = self.folder.join("last.smt2");
        std::fs::write(&file, script).map_err(|error| format!("{}: {error}", file.display()))?;
        let finished = capture(&mut command(&self.folder, self.program(), &["last.smt2"]))?;
        if !finished.success {
            let first = finished.stdout.lines().find(|line| line.contains("error"));
            return Err(format!("Z3 refuses {}: {}", file.display(), first.unwrap_or(&finished.stderr)));
        }
        Ok(read(&finished.stdout)?.into_iter().map(|(_, term)| term).collect())
    }
}
