//! Builds third-party tools at pinned versions, and caches them.

use crate::process::{cargo, run_with};
use crate::tree::Tree;
use std::path::PathBuf;

/// The cache directory, relative to the target directory.
const FOLDER: &str = "tools";

/// Returns the path of a tool, and installs it first if necessary.
pub(crate) fn tool(tree: &Tree, name: &str, version: &str) -> Result<PathBuf, String> {
    let folder = tree.target().join(FOLDER).join(format!("{name}-{version}"));
    let tool = folder.join("bin").join(name);
    if tool.is_file() {
        return Ok(tool);
    }
    let root = folder.to_string_lossy().into_owned();
    // Such a tool runs for seconds, so it is not worth minutes of an optimising compiler.
    let arguments =
        ["install", "--quiet", "--locked", "--debug", "--version", version, "--root", &root, name];
    let finished = run_with(tree.root(), &cargo(), &arguments, &[("CARGO_PROFILE_DEV_DEBUG", "false")])
        .map_err(|error| format!("cargo install cannot be started: {error}"))?;
    if finished.success && tool.is_file() {
        Ok(tool)
    } else {
        Err(format!("{name} {version} cannot be installed from crates.io:\n{}", finished.tail()))
    }
}
