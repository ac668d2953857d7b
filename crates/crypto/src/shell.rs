//! Shell quoting. Users copy commands from error messages into a shell, so the paths in those
//! commands must be quoted where necessary.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt as _;

/// The characters, besides letters and digits, that have no special meaning in any shell.
const PLAIN: &[u8] = b"/._-+:,@%=";

/// Quotes `word`, if necessary, so that a shell reads it as a single literal argument.
#[must_use]
pub fn shell_word(word: impl AsRef<OsStr>) -> String {
    let word = word.as_ref();
    let is_plain = |byte: &u8| byte.is_ascii_alphanumeric() || PLAIN.contains(byte);
    match word.to_str().filter(|text| !text.contains(char::is_control)) {
        Some(text) if !text.is_empty() && text.as_bytes().iter().all(is_plain) => text.to_owned(),
        Some(text) => format!("'{}'", text.replace('\'', r"'\''")),
        // Use octal escapes for invalid UTF-8 and for control characters, which would not survive
        // being printed to a terminal.
        None => {
            let bytes = word.as_bytes().iter().map(|byte| match byte {
                byte if is_plain(byte) => char::from(*byte).to_string(),
                byte => format!("\\{byte:03o}"),
            });
            format!("$'{}'", bytes.collect::<String>())
        }
    }
}
