//! Searches every byte of a directory, as somebody with the disk could.

use std::fs;
use std::io::{BufRead as _, ErrorKind};
use std::path::{Path, PathBuf};

/// Returns the files below `path` that contain `text` or cannot be read. The log splits its records
/// between sectors, so a test should store the text twice in a row.
#[must_use]
pub fn files_containing(path: &Path, text: &str) -> Vec<PathBuf> {
    if let Ok(entries) = fs::read_dir(path) {
        return entries.flatten().flat_map(|entry| files_containing(&entry.path(), text)).collect();
    }
    let is_found = match fs::read(path) {
        Ok(bytes) => contains_bytes(&bytes, text.as_bytes()),
        // A running replica may have deleted the file just now.
        Err(error) => error.kind() != ErrorKind::NotFound,
    };
    is_found.then(|| path.into()).into_iter().collect()
}

/// Returns true if `needle` occurs in `haystack`. It leaves the scanning to the standard library's
/// compiled code, because iterators over megabytes are slow in an unoptimised test.
#[must_use]
pub fn contains_bytes(mut haystack: &[u8], needle: &[u8]) -> bool {
    let Some((first, rest)) = needle.split_first() else { return true };
    if rest.is_empty() {
        return haystack.contains(first);
    }
    while haystack.skip_until(*first).is_ok_and(|skipped| skipped > 0) {
        if haystack.starts_with(rest) {
            return true;
        }
    }
    false
}
