//! One log, line by line.

use super::days::Days;
use super::decode::{text_of, without_formatting};
use super::forms::{Form, Said, form_of, names_half_of_day};
use super::log_time::{LogDay, LogTime};
use super::transcript::{TranscriptMessage, is_note, read_heading};
use super::twelve_hours::TwelveHours;
use crate::content::Attachment;
use crate::names::is_name;
use crate::operation::MAX_TEXT_BYTES;
use crate::terminal::restore_escaped;
use crate::view::UNKNOWN_KIND;
use std::collections::VecDeque;
use std::io::BufRead;
use std::sync::Arc;

/// Bytes of one line at most: the longest text, the longest nick and the signs around them.
pub const MAX_LINE_BYTES: usize = MAX_TEXT_BYTES + 256;
/// Characters of a line that an error shows at most.
const SHOWN_MAX: usize = 100;
/// A line such as "Last message repeated 3 times" counts so many at most.
const REPEATS_MAX: u32 = 1_000;
/// Bytes that all such lines of a log may add: else a short log could take all memory.
const REPEATED_BYTES_MAX: usize = 64 << 20;

/// A message of a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Message {
    /// Who said it.
    pub nick: String,
    /// What was said, or done: `* rose waves`.
    pub text: String,
    /// When, by the log.
    pub time: LogTime,
    /// Where it stands in its file, from 1.
    pub line: u64,
    /// The file that it brings, if that was kept beside the log.
    pub file: Option<Arc<LoggedFile>>,
}

/// A file that somebody sent, as it was kept beside a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LoggedFile {
    /// What its message says of it.
    pub about: Attachment,
    /// The file itself.
    pub bytes: Vec<u8>,
}

/// Why a line is no message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Why {
    /// Another form.
    #[error("its format is not recognised (an IRC log has lines like `[HH:MM] <nick> text`)")]
    Form,
    /// No name.
    #[error("the sender's name must have 1 to 64 bytes and no control characters")]
    Nick,
    /// Nothing was said.
    #[error("it has no text")]
    Empty,
    /// Too long.
    #[error("it is longer than a message may be (16 KiB)")]
    TooLong,
    /// Said again too often.
    #[error("it repeats the previous message too many times")]
    Repeated,
}

/// A line that cannot be brought in, or a file that cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum ImportError {
    /// This line is no message; the next one may be.
    #[error("{file}, line {line}: {why}: {text}")]
    Line {
        /// In which file.
        file: String,
        /// Which, from 1.
        line: u64,
        /// How it begins.
        text: String,
        /// What is wrong.
        why: Why,
    },
    /// The file cannot be read any further.
    #[error("{file}: cannot be read: {source}")]
    File {
        /// Which.
        file: String,
        /// Why.
        source: std::io::Error,
    },
}

/// The nick and the text of one line, without its end.
///
/// # Errors
/// When the chat would not take it.
pub fn parse_line(line: &str) -> Result<(&str, &str), Why> {
    match form_of(line)? {
        Form::Said(Said { nick, text, .. }) => check(nick, text).map(|()| (nick, text)),
        _ => Err(Why::Form),
    }
}

/// Whether the chat takes this.
fn check(nick: &str, text: &str) -> Result<(), Why> {
    match () {
        () if !is_name(nick) => Err(Why::Nick),
        () if text.is_empty() => Err(Why::Empty),
        () if text.len() > MAX_TEXT_BYTES => Err(Why::TooLong),
        () => Ok(()),
    }
}

/// A line that is no message.
struct Unread {
    line: u64,
    text: String,
    why: Why,
}

impl Unread {
    fn new(line: u64, text: &str, why: Why) -> Self {
        Self { line, text: text.chars().take(SHOWN_MAX).collect(), why }
    }
}

/// The messages of one log. A line that is none is an error in its place, and reading goes on
/// behind it.
pub struct LogLines<R> {
    reader: R,
    file: String,
    line: u64,
    is_over: bool,
    days: Days,
    twelve_hours: TwelveHours,
    /// The last message of a transcript of ours: its text may go on.
    entry: Option<TranscriptMessage>,
    is_transcript: bool,
    said: Option<Message>,
    repeated_bytes: usize,
    ready: VecDeque<Result<Message, Unread>>,
    events: u64,
    guessed: Option<u64>,
}

impl<R: BufRead> LogLines<R> {
    /// Reads `reader`; `file` names it in errors. `day` is when the first line was said, where no
    /// line tells it.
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
            said: None,
            repeated_bytes: 0,
            ready: VecDeque::new(),
            events: 0,
            guessed: None,
        }
    }

    /// If the log's clock has twelve hours, its first line is from after noon.
    #[must_use]
    pub fn beginning_after_noon(mut self) -> Self {
        self.twelve_hours.begin_after_noon();
        self
    }

    /// What the times so far are if the log's clock has twelve hours. Messages come with those of
    /// a 24-hour clock.
    #[must_use]
    pub const fn twelve_hours(&self) -> &TwelveHours {
        &self.twelve_hours
    }

    /// The file's name.
    #[must_use]
    pub fn file(&self) -> &str {
        &self.file
    }

    /// Lines so far that no person said: who came and went, notices, days.
    #[must_use]
    pub const fn events(&self) -> u64 {
        self.events
    }

    /// The first line so far that is no UTF-8 and was taken for Windows-1252.
    #[must_use]
    pub const fn first_guessed(&self) -> Option<u64> {
        self.guessed
    }

    /// The next line's bytes without its end; `None` at the end of the file. What exceeds the bound
    /// is not kept.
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
            let (used, is_return) = (piece.len(), end.is_some_and(|end| buffer[end] == b'\r'));
            self.reader.consume(used + usize::from(end.is_some()));
            if end.is_some() {
                // Ends of lines are LF, CR LF, or CR alone.
                if is_return && self.reader.fill_buf()?.first() == Some(&b'\n') {
                    self.reader.consume(1);
                }
                return Ok(Some(line));
            }
        }
    }

    /// Puts what a line says into `ready`.
    fn read(&mut self, bytes: &[u8]) {
        let (line, is_guess) = text_of(bytes);
        if bytes.len() > MAX_LINE_BYTES {
            return self.ready.push_back(Err(Unread::new(self.line, &line, Why::TooLong)));
        }
        if is_guess {
            self.guessed.get_or_insert(self.line);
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
        if self.entry.as_mut().is_some_and(|entry| entry.goes_on(line)) {
            return;
        }
        self.end_entry();
        match TranscriptMessage::read(line, self.line) {
            Some(entry) => self.entry = Some(entry),
            None if line.is_empty() => {}
            None if is_note(line) => self.events += 1,
            None => self.ready.push_back(Err(Unread::new(self.line, line, Why::Form))),
        }
    }

    /// No further line belongs to the last message of a transcript.
    fn end_entry(&mut self) {
        match self.entry.take() {
            // The place of a message that was taken away, or that could not be read.
            Some(TranscriptMessage { text, .. })
                if text == "(deleted)" || text.starts_with("(deleted by ") || text == UNKNOWN_KIND =>
            {
                self.events += 1
            }
            Some(TranscriptMessage { time, name, text, line, .. }) => {
                self.say(time, &name, restore_escaped(&text).into_owned(), line);
            }
            None => {}
        }
    }

    fn read_log(&mut self, line: &str) {
        match form_of(line) {
            Ok(Form::Said(Said { time, nick, text, is_action })) => {
                if names_half_of_day(line) {
                    self.twelve_hours.rule_out();
                }
                self.twelve_hours.take(time, self.line);
                let text = if is_action { format!("* {nick} {text}") } else { text.into() };
                self.say(time, nick, text, self.line);
            }
            Ok(Form::Repeated(times)) => self.say_again(times.min(REPEATS_MAX) as usize, line),
            Ok(Form::Day(day)) => {
                self.events += 1;
                self.days.begin(day);
                self.twelve_hours.begin_day(day);
            }
            Ok(Form::Event) => self.events += 1,
            // Copied from a page: its blanks do not break.
            Err(Why::Form) if line.contains('\u{a0}') => self.read_log(&line.replace('\u{a0}', " ")),
            Err(why) => self.ready.push_back(Err(Unread::new(self.line, line, why))),
        }
    }

    /// The last message, so often again.
    fn say_again(&mut self, times: usize, text: &str) {
        let Some(said) = &self.said else { return };
        let again = Message { line: self.line, ..said.clone() };
        self.repeated_bytes += times * (size_of::<Message>() + again.nick.len() + again.text.len());
        if self.repeated_bytes > REPEATED_BYTES_MAX {
            self.ready.push_back(Err(Unread::new(self.line, text, Why::Repeated)));
        } else {
            self.ready.extend((0..times).map(|_| Ok(again.clone())));
        }
    }

    fn say(&mut self, time: LogTime, nick: &str, text: String, line: u64) {
        // A transcript names each day, also where the next line is older.
        let time = if self.is_transcript { self.days.now(time) } else { self.days.date(time) };
        let message = match check(nick, &text) {
            Ok(()) => Ok(Message { nick: nick.into(), text, time, line, file: None }),
            Err(why) => Err(Unread::new(line, &format!("<{nick}> {text}"), why)),
        };
        self.said = message.as_ref().ok().cloned();
        self.ready.push_back(message);
    }
}

impl<R: BufRead> Iterator for LogLines<R> {
    type Item = Result<Message, ImportError>;

    fn next(&mut self) -> Option<Self::Item> {
        loop {
            if let Some(item) = self.ready.pop_front() {
                let file = || self.file.clone();
                return Some(item.map_err(|Unread { line, text, why }| ImportError::Line {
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
