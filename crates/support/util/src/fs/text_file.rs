//! Reads text files that an editor or mail program may have converted. Accepts UTF-8, UTF-16 with a
//! byte order mark, and any system's line endings. All files that people edit or exchange are read
//! through this module.

use encoding_rs::UTF_8;
use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;

/// The size limit for a text file in a replica directory. The largest committee, with all its
/// addresses, needs a tenth of this.
pub const TEXT_BYTES_MAX: u64 = 1 << 20;

/// An error in reading a text file.
#[derive(Debug, thiserror::Error)]
pub enum TextFileError {
    /// An I/O error.
    #[error("{0}")]
    System(#[from] io::Error),
    /// The file exceeds the size limit.
    #[error("it is longer than {bytes_max} bytes")]
    TooLong {
        /// The size limit in bytes.
        bytes_max: u64,
    },
    /// The file contains bytes that are not valid text.
    #[error("line {line} is not valid UTF-8")]
    NotText {
        /// The line number of the invalid bytes, starting at 1.
        line: usize,
    },
}

/// Reads a text file of at most `bytes_max` bytes.
///
/// # Errors
/// Fails if the file cannot be read, is too long, or is not valid text.
pub fn read(path: &Path, bytes_max: u64) -> Result<String, TextFileError> {
    read_open(File::open(path)?, bytes_max)
}

/// Like [`read`], for a file that is already open.
///
/// # Errors
/// See [`read`].
pub fn read_open(file: File, bytes_max: u64) -> Result<String, TextFileError> {
    decode(&bounded(file, bytes_max)?)
}

/// Reads a small text file that the program wrote itself, up to 1 MiB.
///
/// # Errors
/// As [`read`].
pub fn read_small(path: &Path) -> Result<String, TextFileError> {
    read(path, TEXT_BYTES_MAX)
}

/// Reads a binary file of at most `bytes_max` bytes.
///
/// # Errors
/// Fails if the file cannot be read or is longer.
pub fn read_bytes(path: &Path, bytes_max: u64) -> Result<Vec<u8>, TextFileError> {
    bounded(File::open(path)?, bytes_max)
}

fn bounded(file: File, bytes_max: u64) -> Result<Vec<u8>, TextFileError> {
    let mut bytes = Vec::new();
    // Read one byte beyond the limit to detect an oversized file without loading all of it.
    file.take(bytes_max + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > bytes_max { Err(TextFileError::TooLong { bytes_max }) } else { Ok(bytes) }
}

/// Decodes UTF-8, or the encoding that a byte order mark names. Removes that mark, and converts all
/// line endings to line feeds.
///
/// # Errors
/// Fails if the bytes are not valid text.
pub fn decode(bytes: &[u8]) -> Result<String, TextFileError> {
    // UTF-16 without a mark can pass for UTF-8, and would then cause a puzzling syntax error.
    if matches!(bytes, [1..=0xff, 0, ..] | [0, 1..=0xff, ..]) {
        return Err(TextFileError::NotText { line: 1 });
    }
    let (text, is_malformed) = decode_lossy(bytes);
    if is_malformed {
        let before = text.split(char::REPLACEMENT_CHARACTER).next().unwrap_or_default();
        return Err(TextFileError::NotText { line: before.matches('\n').count() + 1 });
    }
    Ok(text)
}

/// Like [`decode`], but replaces invalid bytes with U+FFFD. The flag is true if there were any.
#[must_use]
pub fn decode_lossy(bytes: &[u8]) -> (String, bool) {
    let (text, _, is_malformed) = UTF_8.decode(bytes);
    let text = if text.contains('\r') { text.replace("\r\n", "\n").replace('\r', "\n") } else { text.into() };
    (text, is_malformed)
}
