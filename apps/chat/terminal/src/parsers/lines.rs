//! Reads the messages of an IRC log or a chat transcript, line by line.

use super::days::Days;
use super::decode::{restore_escaped, without_formatting};
use super::forms::{ParsedLine, UserMessage, classify_line, names_half_of_day};
use super::transcript::{TranscriptMessage, is_note, read_heading};
use super::twelve_hours::TwelveHours;
use outvote_chat::import::{LogDay, LogTime, Message};
use outvote_chat::view::UNKNOWN_KIND;
use outvote_chat::{MAX_TEXT_BYTES, is_name};
use std::collections::VecDeque;
use std::io::BufRead;

/// The maximum length of a line in bytes. It allows for the longest text, the longest nickname and
/// the punctuation around them.
pub const MAX_LINE_BYTES: usize = MAX_TEXT_BYTES + 256;
/// The maximum number of characters of a line that an error message quotes.
const SHOWN_MAX: usize = 100;
/// The cap on the count in a line such as "Last message repeated 3 times".
const REPEATS_MAX: u32 = 1_000;
/// The total bytes that "repeated" lines may add to one log. Without a limit, a short log could
/// exhaust memory.
const REPEATED_BYTES_MAX: usize = 64 << 20;

/// The reason why a line cannot be imported as a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ImportErrorKind {
    /// The line has an unknown format.
    #[error("its format is not recognised (an IRC log has lines like `[HH:MM] <nick> text`)")]
    Form,
    /// A line of a messenger's export belongs to no message.
    #[error("it is neither a message with a time and a sender, nor a part of one")]
    NoMessage,
    /// The timestamp in a messenger's export is not understood.
    #[error(
        "its date or time is not understood (if the phone uses another calendar, switch it to the Gregorian \
         calendar and export the chat again)"
    )]
    Timestamp,
    /// The sender's name is invalid.
    #[error("the sender's name must have 1 to 64 bytes and no control characters")]
    Nick,
    /// The message has no text.
    #[error("it has no text")]
    Empty,
    /// The message exceeds the maximum length.
    #[error("it is longer than a message may be (16 KiB)")]
    TooLong,
    /// The line repeats the previous message so often that the memory limit would be exceeded.
    #[error("it repeats the previous message too many times")]
    Repeated,
}

/// A line that cannot be imported, or a file that cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum ImportError {
    /// A line is not a valid message. Reading can continue with the next line.
    #[error("{file}, line {line}: {why}: {text}")]
    Line {
        /// The file's name.
        file: String,
        /// The line number, counting from 1.
        line: u64,
        /// The start of the line.
        text: String,
        /// The reason why the line was rejected.
        why: ImportErrorKind,
    },
    /// An I/O error prevents reading the rest of the file.
    #[error("{file}: cannot be read: {source}")]
    File {
        /// The file's name.
        file: String,
        /// The underlying I/O error.
        source: std::io::Error,
    },
}

/// Parses one line, given without its line ending, into the nickname and the text.
///
/// # Errors
/// Fails if the line is not a message, or if the chat would reject its nickname or text.
pub fn parse_line(line: &str) -> Result<(&str, &str), ImportErrorKind> {
    match classify_line(line)? {
        ParsedLine::Message(UserMessage { nick, text, .. }) => check(nick, text).map(|()| (nick, text)),
        _ => Err(ImportErrorKind::Form),
    }
}

/// Checks that the chat would accept this nickname and text.
fn check(nick: &str, text: &str) -> Result<(), ImportErrorKind> {
    match () {
        () if !is_name(nick) => Err(ImportErrorKind::Nick),
        () if text.is_empty() => Err(ImportErrorKind::Empty),
        () if text.len() > MAX_TEXT_BYTES => Err(ImportErrorKind::TooLong),
        () => Ok(()),
    }
}

/// A line that could not be parsed as a message.
struct UnparsedLine {
    line: u64,
    text: String,
    why: ImportErrorKind,
}

impl UnparsedLine {
    fn new(line: u64, text: &str, why: ImportErrorKind) -> Self {
        Self { line, text: text.chars().take(SHOWN_MAX).collect(), why }
    }
}

/// An iterator over the messages of one log. An invalid line yields an error, and iteration then
/// continues with the next line.
pub struct LogLines<R> {
    reader: R,
    file: String,
    line: u64,
    is_over: bool,
    days: Days,
    twelve_hours: TwelveHours,
    /// When reading the output of `outvote chat history`, the current message, whose text may
    /// continue on the next line.
    entry: Option<TranscriptMessage>,
    is_transcript: bool,
    previous_message: Option<Message>,
    repeated_bytes: usize,
    ready: VecDeque<Result<Message, UnparsedLine>>,
    events: u64,
}

impl<R: BufRead> LogLines<R> {
    /// Creates an iterator over `reader`, which must yield UTF-8. `file` is the name used in
    /// errors, and `day` is the date of the first line unless the log itself gives one.
    pub fn new(reader: R, file: impl Into<String>, day: Option<LogDay>) -> Self {
        let mut days = Days::default();
        days.begin(day);
        let mut twelve_hours = TwelveHours::default();
        twelve_hours.begin_day(day);
        Self {
            reader,
            file: file.into(),
            line: 0,
            is_over: false,
            days,
            twelve_hours,
            entry: None,
            is_transcript: false,
            previous_message: None,
            repeated_bytes: 0,
            ready: VecDeque::new(),
            events: 0,
        }
    }

    /// Declares that the first line is from after noon, in case the log uses a 12-hour clock.
    #[must_use]
    pub fn beginning_after_noon(mut self) -> Self {
        self.twelve_hours.begin_after_noon();
        self
    }

    /// Returns the 12-hour interpretation of the timestamps read so far. The iterator itself always
    /// assumes a 24-hour clock.
    #[must_use]
    pub const fn twelve_hours(&self) -> &TwelveHours {
        &self.twelve_hours
    }

    /// Returns the file name that is used in errors.
    #[must_use]
    pub fn file(&self) -> &str {
        &self.file
    }

    /// Returns the number of non-message lines so far, such as joins, parts, notices and date
    /// headers.
    #[must_use]
    pub const fn events(&self) -> u64 {
        self.events
    }

    /// Reads the next line without its line ending, or returns `None` at the end of the file. An
    /// overlong line is truncated just beyond the limit.
    fn take_line(&mut self) -> std::io::Result<Option<Vec<u8>>> {
        let mut line = Vec::new();
        loop {
            let buffer = self.reader.fill_buf()?;
            if buffer.is_empty() {
                return Ok((!line.is_empty()).then_some(line));
            }
            let end = buffer.iter().position(|byte| matches!(byte, b'\n' | b'\r'));
            let piece = &buffer[..end.unwrap_or(buffer.len())];
            line.extend_from_slice(&piece[..piece.len().min(MAX_LINE_BYTES + 1 - line.len())]);
            let used = piece.len();
            let is_return = end.is_some_and(|end| buffer[end] == b'\r');
            self.reader.consume(used + usize::from(end.is_some()));
            if end.is_some() {
                // A line can end with LF, CR LF or CR alone.
                if is_return && self.reader.fill_buf()?.first() == Some(&b'\n') {
                    self.reader.consume(1);
                }
                return Ok(Some(line));
            }
        }
    }

    /// Parses one line, and queues the resulting messages or errors in `ready`.
    fn read(&mut self, bytes: &[u8]) {
        // An overlong line may have been cut inside a character. In a log that was joined from
        // several files, any line can start with a byte order mark.
        let line = String::from_utf8_lossy(bytes).trim_start_matches('\u{feff}').to_owned();
        if bytes.len() > MAX_LINE_BYTES {
            return self.ready.push_back(Err(UnparsedLine::new(self.line, &line, ImportErrorKind::TooLong)));
        }
        if let Some(day) = read_heading(&line) {
            self.end_entry();
            self.is_transcript = true;
            self.twelve_hours.rule_out();
            self.events += 1;
            self.days.begin(day);
        } else if self.is_transcript {
            self.read_transcript(&line);
        } else if !line.trim().is_empty() {
            self.read_log(&without_formatting(line));
        }
    }

    fn read_transcript(&mut self, line: &str) {
        if self.entry.as_mut().is_some_and(|entry| entry.try_continue(line)) {
            return;
        }
        self.end_entry();
        match TranscriptMessage::read(line, self.line) {
            Some(entry) => self.entry = Some(entry),
            None if line.is_empty() => {}
            None if is_note(line) => self.events += 1,
            None => self.ready.push_back(Err(UnparsedLine::new(self.line, line, ImportErrorKind::Form))),
        }
    }

    /// Finishes the current multi-line message of a transcript, and queues it.
    fn end_entry(&mut self) {
        match self.entry.take() {
            // Skip the placeholders for deleted and unreadable messages.
            Some(TranscriptMessage { text, .. })
                if text == "(deleted)" || text.starts_with("(deleted by ") || text == UNKNOWN_KIND =>
            {
                self.events += 1
            }
            Some(TranscriptMessage { time, name, text, line, .. }) => {
                self.push_message(time, &name, restore_escaped(&text).into_owned(), line);
            }
            None => {}
        }
    }

    fn read_log(&mut self, line: &str) {
        match classify_line(line) {
            Ok(ParsedLine::Message(UserMessage { time, nick, text, is_action })) => {
                if names_half_of_day(line) {
                    self.twelve_hours.rule_out();
                }
                self.twelve_hours.take(time, self.line);
                let text = if is_action { format!("* {nick} {text}") } else { text.into() };
                self.push_message(time, nick, text, self.line);
            }
            Ok(ParsedLine::Repeated(times)) => self.repeat_previous(times.min(REPEATS_MAX) as usize, line),
            Ok(ParsedLine::Day(day)) => {
                self.events += 1;
                self.days.begin(day);
                self.twelve_hours.begin_day(day);
            }
            Ok(ParsedLine::Event) => self.events += 1,
            // A log that was copied from a web page may contain non-breaking spaces.
            Err(ImportErrorKind::Form) if line.contains('\u{a0}') => {
                self.read_log(&line.replace('\u{a0}', " "))
            }
            Err(reason) => self.ready.push_back(Err(UnparsedLine::new(self.line, line, reason))),
        }
    }

    /// Queues `times` copies of the previous message.
    fn repeat_previous(&mut self, times: usize, text: &str) {
        let Some(previous_message) = &self.previous_message else { return };
        let again = Message { line: self.line, ..previous_message.clone() };
        self.repeated_bytes += times * (size_of::<Message>() + again.nick.len() + again.text.len());
        if self.repeated_bytes > REPEATED_BYTES_MAX {
            self.ready.push_back(Err(UnparsedLine::new(self.line, text, ImportErrorKind::Repeated)));
        } else {
            self.ready.extend((0..times).map(|_| Ok(again.clone())));
        }
    }

    fn push_message(&mut self, time: LogTime, nick: &str, text: String, line: u64) {
        // A transcript has a header for every date, so a backward jump in time does not imply a new
        // day.
        let time = if self.is_transcript { self.days.now(time) } else { self.days.date(time) };
        let message = match check(nick, &text) {
            Ok(()) => Ok(Message { nick: nick.into(), text, time, line, file: None }),
            Err(reason) => Err(UnparsedLine::new(line, &format!("<{nick}> {text}"), reason)),
        };
        self.previous_message = message.as_ref().ok().cloned();
        self.ready.push_back(message);
    }
}

impl<R: BufRead> Iterator for LogLines<R> {
    type Item = Result<Message, ImportError>;

    fn next(&mut self) -> Option<Self::Item> {
        loop {
            if let Some(item) = self.ready.pop_front() {
                let file = || self.file.clone();
                return Some(item.map_err(|UnparsedLine { line, text, why }| ImportError::Line {
                    file: file(),
                    line,
                    text,
                    why,
                }));
            }
            if self.is_over {
                return None;
            }
            match self.take_line() {
                Ok(Some(bytes)) => {
                    self.line += 1;
                    self.read(&bytes);
                }
                Ok(None) => {
                    self.is_over = true;
                    self.end_entry();
                }
                Err(source) => {
                    self.is_over = true;
                    return Some(Err(ImportError::File { file: self.file.clone(), source }));
                }
            }
        }
    }
}
