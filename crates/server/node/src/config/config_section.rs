//! Rewrites one section of `config.toml`, and keeps the owner's other settings and comments.

use super::settings::Settings;
use crate::process::NodeError;
use crate::text_file::read_of_home;
use outvote_util::fs::atomic_file;
use outvote_util::os;
use std::fs;
use std::path::Path;
use toml::Table;

/// Replaces the section `[name]` with the TOML keys in `body`, or removes it if `body` is `None`.
/// A file that already has these values is not written, so it may be read-only.
///
/// # Errors
/// Fails if the file cannot be read or written, or if the result would be invalid.
pub fn replace(path: &Path, name: &str, body: Option<&str>) -> Result<(), NodeError> {
    let old = read_of_home(path, |source| NodeError::Read { path: path.into(), source })?;
    let mut new = without_section(&old, name);
    let rest = new.parse::<Table>().ok();
    if let Some(body) = body {
        new.push_str(&format!("\n[{name}]\n{body}"));
    }
    let Ok(mut values) = old.parse::<Table>() else {
        // This reports the line of the syntax error.
        return Settings::parse(&old, path).map(drop);
    };
    if new.parse::<Table>().is_ok_and(|new| new == values) {
        return Ok(());
    }
    values.remove(name);
    if rest != Some(values) {
        let message = format!(
            "cannot update the `{name}` settings, because they are not in a plain [{name}] section. Remove \
             them from the file, and run the command again"
        );
        return Err(NodeError::Config { path: path.into(), line: 0, message });
    }
    Settings::parse(&new, path)?;
    // Follow a symbolic link, so that the file stays where the owner keeps it.
    let written = fs::canonicalize(path).and_then(|target| {
        let mode = os::mode(&fs::metadata(&target)?).unwrap_or_default() & 0o777;
        atomic_file::replace(&target, new.as_bytes(), mode)
    });
    written.map_err(|source| NodeError::Write { path: path.into(), source })
}

/// Removes the header and the keys of a section. Comments stay, because they may be about the next
/// section.
fn without_section(text: &str, name: &str) -> String {
    let mut is_inside = false;
    let mut kept = String::new();
    for line in text.lines() {
        let code = line.trim();
        if let Some(header) = code.strip_prefix('[') {
            is_inside = header.split(']').next().is_some_and(|header| header.trim() == name);
        }
        if !is_inside || code.is_empty() || code.starts_with('#') {
            kept.push_str(line);
            kept.push('\n');
        }
    }
    format!("{}\n", kept.trim_end())
}
