//! Rewrites one section of `config.toml`, and keeps the owner's other settings and comments.

use super::settings::Settings;
use crate::process::NodeError;
use crate::text_file::read_of_home;
use outvote_util::fs::atomic_file;
use outvote_util::os;
use serde::Serialize;
use std::fs;
use std::path::Path;
use toml::Table;
use toml_edit::{Decor, DocumentMut, Item, RawString};

/// Replaces the section `[name]`, or removes it if `section` is `None`. A file that already has
/// these values is not written, so it may be read-only.
///
/// # Errors
/// Fails if the file cannot be read or written, or if the result would be invalid.
pub(super) fn replace(path: &Path, name: &str, section: Option<&impl Serialize>) -> Result<(), NodeError> {
    let old = read_of_home(path, |source| NodeError::Read { path: path.into(), source })?;
    let Ok(mut document) = old.parse::<DocumentMut>() else {
        // This reports the line of the syntax error.
        return Settings::parse(&old, path).map(drop);
    };
    remove_section(&mut document, name);
    let mut new = format!("{}\n", document.to_string().trim_end());
    if let Some(section) = section {
        let keys = toml::to_string(section).map_err(|error| NodeError::Config {
            path: path.into(),
            line: 0,
            message: format!("cannot save the `{name}` settings: {error}"),
        })?;
        new.push_str(&format!("\n[{name}]\n{keys}"));
    }
    if new.parse::<Table>().ok() == old.parse::<Table>().ok() {
        return Ok(());
    }
    Settings::parse(&new, path)?;
    // Follow a symbolic link, so that the file stays where the owner keeps it.
    let written = fs::canonicalize(path).and_then(|target| {
        let mode = os::mode(&fs::metadata(&target)?).unwrap_or_default() & 0o777;
        atomic_file::replace(&target, new.as_bytes(), mode)
    });
    written.map_err(|source| NodeError::Write { path: path.into(), source })
}

/// Removes a section. The comments above its header and its keys stay, because they may be about
/// another section.
fn remove_section(document: &mut DocumentMut, name: &str) {
    let Some(Item::Table(section)) = document.remove(name) else { return };
    let of_keys = section.iter().filter_map(|(key, _)| Some(text_before(section.key(key)?.leaf_decor())));
    let comments: String = std::iter::once(text_before(section.decor())).chain(of_keys).collect();
    if comments.trim().is_empty() {
        return;
    }
    let tables = document.iter_mut().filter_map(|(_, item)| item.as_table_mut());
    let later = tables.filter(|table| table.position() > section.position());
    if let Some(next) = later.min_by_key(|table| table.position()) {
        let text = comments + text_before(next.decor());
        next.decor_mut().set_prefix(text);
    } else {
        let text = comments + document.trailing().as_str().unwrap_or_default();
        document.set_trailing(text);
    }
}

fn text_before(decor: &Decor) -> &str {
    decor.prefix().and_then(RawString::as_str).unwrap_or_default()
}
