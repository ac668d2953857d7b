//! Reads text files, whatever an editor or a mail program made of them: with a byte order mark, in
//! UTF-16, with the line ends of another system. Everything here that people write or send is read
//! by this.

use crate::process::NodeError;
use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;

/// Bytes of a home's text file at most. The largest committee with all its addresses takes a tenth
/// of it.
pub(crate) const TEXT_BYTES_MAX: u64 = 1 << 20;
/// What some editors begin a text with.
const BYTE_ORDER_MARK: char = '\u{feff}';

/// Why a file gives no text.
#[derive(Debug, thiserror::Error)]
pub enum Unread {
    /// The system's refusal.
    #[error("{0}")]
    System(#[from] io::Error),
    /// There is more than was asked for.
    #[error("it is longer than {bytes_max} bytes")]
    TooLong {
        /// The bound.
        bytes_max: u64,
    },
    /// There are bytes that no text has.
    #[error("line {line} is not text (UTF-8)")]
    NotText {
        /// In which line, from 1.
        line: usize,
    },
}

/// The text of a file of at most this many bytes.
///
/// # Errors
/// When the file cannot be read, is longer, or is no text.
pub fn read(path: &Path, bytes_max: u64) -> Result<String, Unread> {
    read_open(File::open(path)?, bytes_max)
}

/// As [`read`], for a file that is open.
///
/// # Errors
/// As [`read`].
pub fn read_open(file: File, bytes_max: u64) -> Result<String, Unread> {
    decode(bounded(file, bytes_max)?)
}

/// Reads a small text file that the program wrote itself, up to 1 MiB.
///
/// # Errors
/// As [`read`].
pub fn read_small(path: &Path) -> Result<String, Unread> {
    read(path, TEXT_BYTES_MAX)
}

/// Reads a binary file of at most `bytes_max` bytes.
///
/// # Errors
/// Fails if the file cannot be read or is longer.
pub fn read_bytes(path: &Path, bytes_max: u64) -> Result<Vec<u8>, Unread> {
    bounded(File::open(path)?, bytes_max)
}

fn bounded(file: File, bytes_max: u64) -> Result<Vec<u8>, Unread> {
    let mut bytes = Vec::new();
    // One byte more than the bound tells that there is more; nothing longer is ever held.
    file.take(bytes_max + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > bytes_max { Err(Unread::TooLong { bytes_max }) } else { Ok(bytes) }
}

/// The text in these bytes: UTF-8, or UTF-16 where they are that. A byte order mark is no part of
/// it, and each line ends with a line feed.
///
/// # Errors
/// When there are bytes that no text has.
pub fn decode(bytes: Vec<u8>) -> Result<String, Unread> {
    let text = match bytes[..] {
        // With its mark, or without: no text here begins with a character whose code is 0.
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

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<String, Unread> {
    let (pairs, rest) = bytes.as_chunks();
    let mut text = String::with_capacity(pairs.len());
    for character in char::decode_utf16(pairs.iter().map(|pair| unit(*pair))) {
        text.push(character.map_err(|_| not_text_after(&text))?);
    }
    if rest.is_empty() { Ok(text) } else { Err(not_text_after(&text)) }
}

fn not_text_after(good: &str) -> Unread {
    Unread::NotText { line: good.matches('\n').count() + 1 }
}

/// The text of a file of a home; `refused` words the system's refusal.
pub(crate) fn read_of_home(
    path: &Path,
    refused: impl FnOnce(io::Error) -> NodeError,
) -> Result<String, NodeError> {
    read(path, TEXT_BYTES_MAX).map_err(|error| match error {
        Unread::System(source) => refused(source),
        Unread::TooLong { bytes_max } => NodeError::TooLong { path: path.into(), bytes_max },
        Unread::NotText { line } => NodeError::NotText { path: path.into(), line },
    })
}
