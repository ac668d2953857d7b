//! Decodes a PEM file into text for rustls's reader.

use outvote_util::fs::text_file;

/// A section that does not start its line. rustls would silently skip it, and a chain would then
/// lack a certificate.
#[derive(Debug, thiserror::Error)]
#[error(
    "line {line} has text or spaces before -----BEGIN. Give each BEGIN and END marker a line of its own, \
     without indentation"
)]
pub struct MisplacedSection {
    line: usize,
}

/// Returns the text of a PEM file.
///
/// # Errors
/// Fails if a section does not start its line, unless it was commented out with `#`.
pub fn text(bytes: &[u8]) -> Result<String, MisplacedSection> {
    // Comments may use any legacy encoding, and each of several joined files may bring a byte order
    // mark.
    let text = text_file::decode_lossy(bytes).0.replace('\u{feff}', "");
    let is_misplaced = |line: &str| {
        !line.trim_start().starts_with('#') && line.rfind("-----BEGIN ").is_some_and(|at| at > 0)
    };
    let misplaced = text.lines().position(is_misplaced);
    misplaced.map_or(Ok(text), |index| Err(MisplacedSection { line: index + 1 }))
}
