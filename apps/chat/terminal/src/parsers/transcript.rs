//! The transcript format that `outvote chat history` prints. A date header is followed by lines of
//! the form `HH:MM name: text`. Continuation lines are indented to align with the text, and a
//! message's annotations have a separate line.

use outvote_chat::import::{LogDay, LogTime};

/// A message of a transcript, whose text may continue on the following lines.
#[derive(Debug)]
pub(super) struct TranscriptMessage {
    pub(super) time: LogTime,
    pub(super) name: String,
    pub(super) text: String,
    /// The number of the message's first line, counting from 1.
    pub(super) line: u64,
    /// The number of spaces by which continuation lines are indented.
    indent: usize,
    /// The number of empty lines since the last line of text. They belong to the message only if
    /// more text follows.
    gaps: usize,
}

/// The suffixes of date headers: one for the chat's own timestamps, and one for imported
/// timestamps.
const AGREED: &str = " (UTC)";
const FROM_A_LOG: &str = ", from a log";

/// The prefix of the annotation line below a message, which shows its reply target and reactions.
/// Continuation lines are indented further, so message text cannot imitate it.
pub const ANNOTATION_PREFIX: &str = "  ~ ";

/// Formats the date header above a day's messages, such as `--- 2026-12-14 (UTC) ---`.
#[must_use]
pub fn agreed_heading(day: LogDay) -> String {
    format!("--- {day}{AGREED} ---")
}

/// Formats the date header above imported messages, such as `--- 2004-12-25, from a log ---`.
#[must_use]
pub fn log_heading(day: Option<LogDay>) -> String {
    let day = day.map_or_else(|| "day unknown".into(), |day| day.to_string());
    format!("--- {day}{FROM_A_LOG} ---")
}

/// Parses a date header. Returns `None` for any other line, and `Some(None)` if the header's date
/// is unknown.
pub(super) fn read_heading(line: &str) -> Option<Option<LogDay>> {
    let heading = line.strip_prefix("--- ")?.strip_suffix(" ---")?;
    let day = heading.strip_suffix(AGREED).or_else(|| heading.strip_suffix(FROM_A_LOG))?;
    Some(LogDay::named_in(day))
}

/// Returns true if the line is a system notice, such as `20:01 (ada joined)`.
pub(super) fn is_note(line: &str) -> bool {
    LogTime::read(without_number(line)).is_some_and(|(_, rest)| rest.starts_with(" (") && rest.ends_with(')'))
}

/// Strips the message number that the command-line client shows at the start of a line, as in `#12
/// 20:01 ada: hello`.
fn without_number(line: &str) -> &str {
    let number = line.strip_prefix('#').and_then(|line| line.split_once(' '));
    let number = number.filter(|(number, _)| number.bytes().all(|byte| byte.is_ascii_digit()));
    number.map_or(line, |(_, rest)| rest)
}

impl TranscriptMessage {
    /// Parses the first line of a message.
    pub(super) fn read(line: &str, number: u64) -> Option<Self> {
        let (time, rest) = LogTime::read(without_number(line))?;
        let (name, text) = rest.strip_prefix(' ')?.split_once(": ")?;
        let indent = line.chars().count() - text.chars().count();
        Some(Self { time, name: unescape(name), text: text.into(), line: number, indent, gaps: 0 })
    }

    /// Consumes `line` and returns true if it continues this message. Returns false otherwise.
    pub(super) fn try_continue(&mut self, line: &str) -> bool {
        if line.is_empty() {
            self.gaps += 1;
            return true;
        }
        if line.starts_with(ANNOTATION_PREFIX) {
            return true;
        }
        let blanks = line.bytes().take(self.indent).take_while(|byte| *byte == b' ').count();
        if blanks == 0 {
            return false;
        }
        self.text.extend(std::iter::repeat_n('\n', std::mem::take(&mut self.gaps) + 1));
        self.text.push_str(&line[blanks..]);
        true
    }
}

/// Restores the characters in a name that were escaped as `\u{..}` for the terminal.
fn unescape(name: &str) -> String {
    let mut plain = String::with_capacity(name.len());
    let mut rest = name;
    while let Some((before, after)) = rest.split_once("\\u{") {
        let character = after
            .split_once('}')
            .and_then(|(code, after)| Some((char::from_u32(u32::from_str_radix(code, 16).ok()?)?, after)));
        plain.push_str(before);
        match character {
            Some((character, after)) => {
                plain.push(character);
                rest = after;
            }
            None => {
                plain.push_str("\\u{");
                rest = after;
            }
        }
    }
    plain + rest
}
