//! Locates the working tree and lists the files that belong to it.

use crate::changes::Changes;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The top-level directories that hold the workspace's crates, apart from `xtask`.
pub(crate) const CRATE_DIRECTORIES: &[&str] = &["crates", "apps", "testing", "bench", "examples"];
/// The directories of a crate in which Cargo looks for Rust files.
const TARGET_DIRECTORIES: &[&str] = &["src", "tests", "examples", "benches"];

/// A checkout of the repository.
#[derive(Clone, Debug)]
pub struct Tree {
    root: PathBuf,
    /// If set, the steps run only the tests of the changed packages.
    changes: Option<Changes>,
}

impl Tree {
    /// A tree at `root`.
    #[must_use]
    pub fn at(root: impl Into<PathBuf>) -> Self {
        Self { root: root.into(), changes: None }
    }

    /// The same tree, in which only the changed packages are tested.
    #[must_use]
    pub fn with_changes(self, changes: Changes) -> Self {
        Self { changes: Some(changes), ..self }
    }

    pub(crate) fn changes(&self) -> Option<&Changes> {
        self.changes.as_ref()
    }

    /// Returns true if the steps should run this package's tests.
    pub(crate) fn is_tested(&self, package: &str) -> bool {
        self.changes().is_none_or(|changes| changes.packages.contains(package))
    }

    /// The checkout in which Cargo runs this program, or else the one in which it was built.
    #[must_use]
    pub fn own() -> Self {
        let manifest = std::env::var("CARGO_MANIFEST_DIR");
        let manifest = manifest.unwrap_or_else(|_| env!("CARGO_MANIFEST_DIR").to_owned());
        let manifest = Path::new(&manifest);
        Self::at(manifest.parent().unwrap_or(manifest))
    }

    /// Returns the root directory.
    #[must_use]
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// Resolves a path relative to the root.
    #[must_use]
    pub fn path(&self, relative: &str) -> PathBuf {
        self.root.join(relative)
    }

    /// Reads a file. Returns `None` if it is missing or is not UTF-8.
    #[must_use]
    pub fn read(&self, relative: &str) -> Option<String> {
        fs::read_to_string(self.path(relative)).ok()
    }

    /// Returns Cargo's target directory.
    #[must_use]
    pub fn target(&self) -> PathBuf {
        std::env::var_os("CARGO_TARGET_DIR").map_or_else(|| self.path("target"), PathBuf::from)
    }

    /// Every file that git tracks or would track, relative to the root and sorted. Outside of git,
    /// every file.
    #[must_use]
    pub fn files(&self) -> Vec<String> {
        let listed = Command::new("git")
            .args(["ls-files", "--cached", "--others", "--exclude-standard", "-z"])
            .current_dir(&self.root)
            .output();
        let mut files: Vec<String> = match listed {
            Ok(output) if output.status.success() => String::from_utf8_lossy(&output.stdout)
                .split('\0')
                .filter(|name| !name.is_empty() && self.path(name).is_file())
                .map(str::to_owned)
                .collect(),
            _ => {
                let mut found = Vec::new();
                walk(&self.root, &self.root, &mut found);
                found
            }
        };
        files.sort();
        files.dedup();
        files
    }

    /// The Rust files in the directory `part`, such as `src`, of every crate below one of the
    /// top-level directories `tops`. This includes nested crates such as `apps/chat/terminal`.
    #[must_use]
    pub fn rust_files(&self, tops: &[&str], part: &str) -> Vec<String> {
        self.files().into_iter().filter(|name| is_rust_in(name, tops, part)).collect()
    }
}

fn is_rust_in(name: &str, tops: &[&str], part: &str) -> bool {
    let mut parts = name.split('/');
    name.ends_with(".rs")
        && parts.next().is_some_and(|top| tops.contains(&top))
        && parts.skip(1).find(|directory| TARGET_DIRECTORIES.contains(directory)) == Some(part)
}

/// Adds the path of every file below `folder` to `found`, relative to `root`.
pub(crate) fn walk(root: &Path, folder: &Path, found: &mut Vec<String>) {
    let Ok(entries) = fs::read_dir(folder) else { return };
    for entry in entries.flatten() {
        let path = entry.path();
        let name = entry.file_name();
        if path.is_dir() {
            if name != "target" && name != ".git" && name != "node_modules" {
                walk(root, &path, found);
            }
        } else if let Ok(relative) = path.strip_prefix(root) {
            found.push(relative.to_string_lossy().replace('\\', "/"));
        }
    }
}
