//! Reads text files that an editor or mail program may have converted. Accepts byte order marks,
//! UTF-16 and any system's line endings. All files that people edit or exchange are read through
//! this module.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;

/// The size limit for a text file in a replica directory. The largest committee, with all its
/// addresses, needs a tenth of this.
pub const TEXT_BYTES_MAX: u64 = 1 << 20;
/// The byte order mark, which some editors put at the start of a file.
const BYTE_ORDER_MARK: char = '\u{feff}';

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
    decode(bounded(file, bytes_max)?)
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

/// Decodes UTF-8 or UTF-16 text. Removes any byte order mark and converts all line endings to line
/// feeds.
///
/// # Errors
/// Fails if the bytes are not valid text.
pub fn decode(bytes: Vec<u8>) -> Result<String, TextFileError> {
    let text = match bytes[..] {
        // Detect UTF-16 by its byte order mark or by a zero in the first two bytes. The UTF-8 files
        // that we read never start with NUL characters.
        [0xff, 0xfe, ..] | [1..=0xff, 0, ..] => utf16(&bytes, u16::from_le_bytes)?,
        [0xfe, 0xff, ..] | [0, 1..=0xff, ..] => utf16(&bytes, u16::from_be_bytes)?,
        _ => String::from_utf8(bytes).map_err(|error| {
            let good = error.as_bytes().get(..error.utf8_error().valid_up_to()).unwrap_or_default();
            not_text_after(&String::from_utf8_lossy(good))
        })?,
    };
    let text = text.strip_prefix(BYTE_ORDER_MARK).map(str::to_owned).unwrap_or(text);
    Ok(if text.contains('\r') { text.replace("\r\n", "\n").replace('\r', "\n") } else { text })
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<String, TextFileError> {
    let (pairs, rest) = bytes.as_chunks();
    let mut text = String::with_capacity(pairs.len());
    for character in char::decode_utf16(pairs.iter().map(|pair| unit(*pair))) {
        text.push(character.map_err(|_| not_text_after(&text))?);
    }
    if rest.is_empty() { Ok(text) } else { Err(not_text_after(&text)) }
}

fn not_text_after(good: &str) -> TextFileError {
    TextFileError::NotText { line: good.matches('\n').count() + 1 }
}
