//! Shell quoting. Users copy commands from error messages into a shell, so the paths in those
//! commands must be quoted where necessary.

use std::ffi::OsStr;

/// The characters, besides letters and digits, that have no special meaning in any Unix shell.
const PLAIN: &[u8] = b"/._-+:,@%=";

/// Quotes `word`, if necessary, so that a shell reads it as a single literal argument. On Windows,
/// that shell is PowerShell.
#[must_use]
pub fn shell_word(word: impl AsRef<OsStr>) -> String {
    if cfg!(windows) { powershell_word(&word.as_ref().to_string_lossy()) } else { unix_word(word.as_ref()) }
}

/// Returns the command that sets an environment variable for the following commands.
#[must_use]
pub fn set_variable(name: &str, value: impl AsRef<OsStr>) -> String {
    if cfg!(windows) {
        format!("$env:{name} = {}", powershell_string(&value.as_ref().to_string_lossy()))
    } else {
        format!("export {name}={}", shell_word(value))
    }
}

fn powershell_word(word: &str) -> String {
    let is_plain =
        word.chars().all(|character| character.is_ascii_alphanumeric() || r"/\._-+:=".contains(character));
    // PowerShell splits an argument such as `-a.txt` in two.
    let is_split = word.starts_with('-') && word.contains(['.', ':']);
    if is_plain && !is_split && !word.is_empty() { word.into() } else { powershell_string(word) }
}

/// PowerShell also treats the typographic quotation marks as quotes.
fn powershell_string(text: &str) -> String {
    let has_control = text.contains(char::is_control);
    let escaped = text.chars().map(|character| match character {
        _ if character.is_control() => format!("$([char]{})", u32::from(character)),
        '"' | '$' | '`' | '\u{201c}'..='\u{201e}' if has_control => format!("`{character}"),
        '\'' | '\u{2018}'..='\u{201b}' if !has_control => format!("{character}{character}"),
        _ => character.into(),
    });
    let quote = if has_control { '"' } else { '\'' };
    format!("{quote}{}{quote}", escaped.collect::<String>())
}

fn unix_word(word: &OsStr) -> String {
    let is_plain = |byte: &u8| byte.is_ascii_alphanumeric() || PLAIN.contains(byte);
    match word.to_str().filter(|text| !text.contains(char::is_control)) {
        Some(text) if !text.is_empty() && text.as_bytes().iter().all(is_plain) => text.to_owned(),
        Some(text) => format!("'{}'", text.replace('\'', r"'\''")),
        // Use octal escapes for invalid UTF-8 and for control characters, which would not survive
        // being printed to a terminal.
        None => {
            let bytes = word.as_encoded_bytes().iter().map(|byte| match byte {
                byte if is_plain(byte) => char::from(*byte).to_string(),
                byte => format!("\\{byte:03o}"),
            });
            format!("$'{}'", bytes.collect::<String>())
        }
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn words_are_quoted_for_powershell() {
        for (word, quoted) in [
            (r"C:\Users\ada", r"C:\Users\ada"),
            ("", "''"),
            ("@a,b", "'@a,b'"),
            ("-a.txt", "'-a.txt'"),
            ("Ada's $home’s", "'Ada''s $home’’s'"),
            ("$a\n\"", "\"`$a$([char]10)`\"\""),
        ] {
            assert_eq!(super::powershell_word(word), quoted);
        }
    }
}
