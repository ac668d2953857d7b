//! File names that mean the same on every system.

use std::path::{MAIN_SEPARATOR, Path};

/// Returns true if Windows takes this file name for a device, as it does `con` and `NUL.txt`.
#[must_use]
pub fn is_reserved_name(name: &str) -> bool {
    let stem = name.split('.').next().unwrap_or(name).trim_end_matches(' ').to_ascii_uppercase();
    let port = stem.strip_prefix("COM").or_else(|| stem.strip_prefix("LPT"));
    matches!(&*stem, "CON" | "PRN" | "AUX" | "NUL" | "CONIN$" | "CONOUT$")
        || port.is_some_and(|number| matches!(number.parse(), Ok('0'..='9' | '¹' | '²' | '³')))
}

/// Returns true if joining `name` to a directory names an entry of that directory on this system,
/// and not a parent, a drive, a network share, a device or a hidden stream.
#[must_use]
pub fn is_plain_name(name: &str) -> bool {
    let is_special_on_windows =
        || name.contains(['\\', ':']) || name.ends_with(['.', ' ']) || is_reserved_name(name);
    !(matches!(name, "" | "." | "..")
        || name.contains(['/', '\0'])
        || cfg!(windows) && is_special_on_windows())
}

/// Writes a relative path with `/`, which every system reads. Returns `None` unless it is Unicode.
#[must_use]
pub fn with_slashes(path: &Path) -> Option<String> {
    Some(path.to_str()?.replace(MAIN_SEPARATOR, "/"))
}
