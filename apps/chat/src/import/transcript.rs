//! What `outvote chat history` prints: `HH:MM name: text` below a line that names the day, and each
//! further line of a text below the first. Remarks about a message have a line of their own.

use super::log_time::{LogDay, LogTime};

/// A message, whose text may go on in the next lines.
#[derive(Debug)]
pub(super) struct TranscriptMessage {
    pub(super) time: LogTime,
    pub(super) name: String,
    pub(super) text: String,
    /// The line where it begins, from 1.
    pub(super) line: u64,
    /// Blanks before each further line.
    indent: usize,
    /// Empty lines since the last one; those behind the end of the text are none of its.
    gaps: usize,
}

/// Marks the days of agreed times, and of times that a log had.
const AGREED: &str = " (UTC)";
const FROM_A_LOG: &str = ", from a log";

/// Begins the line below a message that says what it answers, and which signs it got. The lines of
/// a text are indented further, so none passes for it.
pub const REMARKS_MARK: &str = "  ~ ";

/// The line above the messages of a day, such as `--- 2026-12-14 (UTC) ---`.
#[must_use]
pub fn agreed_heading(day: LogDay) -> String {
    format!("--- {day}{AGREED} ---")
}

/// The line above messages that were said elsewhere, such as `--- 2004-12-25, from a log ---`.
#[must_use]
pub fn log_heading(day: Option<LogDay>) -> String {
    let day = day.map_or_else(|| "day unknown".into(), |day| day.to_string());
    format!("--- {day}{FROM_A_LOG} ---")
}

/// The day of such a line, if it is one.
pub(super) fn read_heading(line: &str) -> Option<Option<LogDay>> {
    let heading = line.strip_prefix("--- ")?.strip_suffix(" ---")?;
    let day = heading.strip_suffix(AGREED).or_else(|| heading.strip_suffix(FROM_A_LOG))?;
    Some(LogDay::named_in(day))
}

/// Whether a line tells what changed for somebody, as `20:01 (ada joined)` does.
pub(super) fn is_note(line: &str) -> bool {
    LogTime::read(without_number(line)).is_some_and(|(_, rest)| rest.starts_with(" (") && rest.ends_with(')'))
}

/// A line without the number that a terminal shows before a message, as in `#12 20:01 ada: hello`.
fn without_number(line: &str) -> &str {
    let number = line.strip_prefix('#').and_then(|line| line.split_once(' '));
    let number = number.filter(|(number, _)| number.bytes().all(|byte| byte.is_ascii_digit()));
    number.map_or(line, |(_, rest)| rest)
}

impl TranscriptMessage {
    /// The first line of a message.
    pub(super) fn read(line: &str, number: u64) -> Option<Self> {
        let (time, rest) = LogTime::read(without_number(line))?;
        let (name, text) = rest.strip_prefix(' ')?.split_once(": ")?;
        let indent = line.chars().count() - text.chars().count();
        Some(Self { time, name: unescape(name), text: text.into(), line: number, indent, gaps: 0 })
    }

    /// Takes a further line, if it is one.
    pub(super) fn goes_on(&mut self, line: &str) -> bool {
        if line.is_empty() {
            self.gaps += 1;
            return true;
        }
        if line.starts_with(REMARKS_MARK) {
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

/// A name as it is, with the characters that a terminal shows as `\u{..}`.
fn unescape(name: &str) -> String {
    let (mut plain, mut rest) = (String::with_capacity(name.len()), name);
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
