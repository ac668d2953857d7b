//! A copy of the crate in which a line can be edited without touching the checkout.

use super::guide::Edit;
use crate::process::{cargo_path, command};
use crate::tree::Tree;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The copy, and the build directory that all commands share, so that dependencies compile once.
pub(super) struct CrateCopy {
    source: PathBuf,
    build: PathBuf,
}

impl CrateCopy {
    /// Copies the files of `folder` to the target directory, replacing any earlier copy.
    pub(super) fn create(tree: &Tree, folder: &str) -> Result<Self, String> {
        let base = tree.root().join(tree.target()).join("tiny-bft");
        let copy = Self { source: base.join("source"), build: base.join("build") };
        if copy.source.exists() {
            fs::remove_dir_all(&copy.source).map_err(|error| cannot_write(&copy.source, &error))?;
        }
        for path in tree.files() {
            let Ok(relative) = Path::new(&path).strip_prefix(folder) else { continue };
            let bytes = fs::read(tree.path(&path)).map_err(|error| format!("cannot read {path}: {error}"))?;
            // Unlike `fs::copy`, writing always sets a new modification time, so Cargo cannot reuse
            // a program that was built with an edit.
            write(&copy.source.join(relative), &bytes)?;
        }
        Ok(copy)
    }

    /// Returns a command that runs Cargo in the copy.
    pub(super) fn cargo(&self, arguments: &[&str]) -> Command {
        let mut cargo = command(&self.source, cargo_path(), arguments);
        // Without capturing, a failed test's story would go to the standard error.
        cargo.env("CARGO_TARGET_DIR", &self.build).env_remove("RUST_TEST_NOCAPTURE");
        // Cargo turns incremental compilation off in CI, but each exercise changes only one line.
        cargo.env("CARGO_INCREMENTAL", "1");
        cargo
    }

    /// Makes the edit, calls `action`, and restores the file.
    pub(super) fn with_edit<T>(
        &self,
        edit: &Edit<'_>,
        action: impl FnOnce() -> Result<T, String>,
    ) -> Result<T, String> {
        let path = self.source.join(edit.path);
        let original = fs::read_to_string(&path)
            .map_err(|error| format!("cannot read {}: {error}; name a file of the crate", edit.path))?;
        write(&path, edit.apply(&original)?.as_bytes())?;
        let outcome = action();
        write(&path, original.as_bytes())?;
        outcome
    }
}

fn write(path: &Path, bytes: &[u8]) -> Result<(), String> {
    let created = path.parent().map_or(Ok(()), fs::create_dir_all);
    created.and_then(|()| fs::write(path, bytes)).map_err(|error| cannot_write(path, &error))
}

fn cannot_write(path: &Path, error: &std::io::Error) -> String {
    format!(
        "cannot write {}: {error}; check the target directory's permissions and free space",
        path.display()
    )
}
