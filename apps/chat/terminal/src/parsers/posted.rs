//! Deduplicates an import against the messages that are already in the room.

use super::decode::{restore_escaped, without_formatting};
use super::forms::without_signs;
use super::namesakes::without_tag;
use super::repeated_export::{Comparable, Differences, find_copies};
use outvote_chat::import::{LogDay, LogTime, Message, read_stamp};
use outvote_chat::view::VIA;
use outvote_chat::{MAX_NAME_BYTES, composed, is_name};
use outvote_text::escape;
use std::collections::BTreeMap;

/// The start of the suffix for an imported nickname that another user already has, as in `oak
/// (log)`.
const LOG_NAME: &str = " (log";

/// Stands for an erased text in the index. No text of a log has a control character in that form.
const ERASED: &str = "\0";

/// The best known time of a message that is already in the room.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageTime {
    /// The message was imported with this timestamp from its log.
    Log(LogTime),
    /// The message was written in this chat, and has its block's timestamp.
    Block(LogTime),
    /// The message was imported without a timestamp.
    Unknown,
}

impl MessageTime {
    /// Returns the only day on which a log can have the message, or `None` if any day is possible.
    pub(crate) const fn day(self) -> Option<LogDay> {
        match self {
            Self::Log(time) | Self::Block(time) => time.day,
            Self::Unknown => None,
        }
    }
}

type Fit = fn(MessageTime, LogTime) -> Option<u8>;

#[derive(Clone, Copy, Debug)]
struct Line {
    when: MessageTime,
    /// The number of imported messages up to and including this one.
    imported: usize,
    /// The number of the last log that matched this message. It prevents one log from matching the
    /// message twice.
    log: usize,
}

/// An index of a room's messages, for detecting duplicates in logs. Messages are matched by time,
/// nickname and text. If a log repeats a message, each repetition needs its own match.
#[derive(Debug, Default)]
pub struct Posted {
    lines: BTreeMap<(String, String), Vec<Line>>,
    log: usize,
    imported: usize,
    doubtful: u64,
}

impl Posted {
    /// Adds an existing message of the room. `is_import` is true if an import created the author's
    /// key. Early imports stored no timestamps, so such a message may lack its original time.
    pub fn add(&mut self, author: &str, text: &str, time_us: u64, is_import: bool) -> MessageTime {
        let (when, text) = match read_stamp(text) {
            Some((time, text)) => (MessageTime::Log(time), text),
            None if is_import => (MessageTime::Unknown, text),
            None => (MessageTime::Block(LogTime::of_agreed(time_us)), text),
        };
        self.push(key(author, text), when)
    }

    /// Adds an existing message whose content includes its `original_time`.
    pub fn add_imported(&mut self, author: &str, text: &str, said_us: u64) -> MessageTime {
        self.push(key(author, text), MessageTime::Log(LogTime::from_original_time(said_us)))
    }

    /// Adds an imported message whose text was erased. It matches one message with its sender and
    /// time that matches no other.
    pub fn add_erased(&mut self, author: &str, time: LogTime) -> MessageTime {
        self.push(erased_key(author), MessageTime::Log(time))
    }

    /// Notes that the room has imported messages at this point, which no log can match.
    pub(crate) const fn skip_imported(&mut self) {
        self.imported += 1;
    }

    fn push(&mut self, key: (String, String), when: MessageTime) -> MessageTime {
        self.imported += usize::from(matches!(when, MessageTime::Log(_)));
        self.lines.entry(key).or_default().push(Line { when, imported: self.imported, log: 0 });
        when
    }

    /// Returns the messages of one log that are not yet in the room. They are added to the index,
    /// so later logs are deduplicated against them too.
    pub fn new_of(&mut self, messages: Vec<Message>) -> Vec<Message> {
        self.new_of_log(messages, fit)
    }

    /// Like `new_of`, but for a log with a 12-hour clock. An earlier import may have misread its
    /// times as 24-hour times, so a difference of twelve hours still matches.
    pub fn new_of_twelve_hours(&mut self, messages: Vec<Message>) -> Vec<Message> {
        self.new_of_log(messages, fit_twelve_hour)
    }

    /// Returns the number of skipped messages that may be from another day than their match,
    /// because one of the two has no date. A log that is repeated or has only grown has none.
    #[must_use]
    pub const fn doubtful(&self) -> u64 {
        self.doubtful
    }

    fn new_of_log(&mut self, messages: Vec<Message>, fit: Fit) -> Vec<Message> {
        self.log += 1;
        let latest = self.imported;
        let mut new = Vec::new();
        let mut undated = 0;
        let mut reaches_latest = false;
        let mut has_gap = false;
        for message in messages {
            match self.match_or_add(&message, fit) {
                Some(Line { when: MessageTime::Log(time), imported, .. }) => {
                    undated += u64::from(time.day.is_none() || message.time.day.is_none());
                    reaches_latest |= imported == latest;
                    has_gap |= !new.is_empty();
                }
                Some(_) => {}
                None => new.push(message),
            }
        }
        // A log that has grown begins with the messages that the latest import has posted.
        if !new.is_empty() && (has_gap || !reaches_latest) {
            self.doubtful += undated;
        }
        new
    }

    /// Like `new_of`, but for a messenger's export, which may show messages with other senders'
    /// names, times or texts than an earlier export did.
    pub fn new_of_export(&mut self, messages: Vec<Message>) -> (Vec<Message>, Differences) {
        if self.lines.is_empty() {
            return (self.new_of(messages), Differences::default());
        }
        self.log += 1;
        let mut room = Vec::new();
        let mut lines = Vec::new();
        for (key, same_key) in &mut self.lines {
            for line in same_key {
                if let MessageTime::Log(time) = line.when {
                    room.push(Comparable::new(key, time));
                    lines.push(line);
                }
            }
        }
        let keys: Vec<_> = messages.iter().map(|message| key(&message.nick, &message.text)).collect();
        let export: Vec<_> =
            keys.iter().zip(&messages).map(|(key, message)| Comparable::new(key, message.time)).collect();
        let (copies, differences) = find_copies(&export, &room);
        for copy in copies.iter().flatten() {
            lines[*copy].log = self.log;
        }
        let others = messages.into_iter().zip(copies).filter(|(_, copy)| copy.is_none());
        let others = others.map(|(message, _)| message);
        (others.filter(|message| self.match_or_add(message, fit).is_none()).collect(), differences)
    }

    fn match_or_add(&mut self, message: &Message, fit: Fit) -> Option<Line> {
        let time = message.time;
        let key = key(&message.nick, &message.text);
        let found = self
            .take_match(&key, time, fit)
            .or_else(|| self.take_match(&(key.0.clone(), ERASED.into()), time, fit));
        if found.is_none() {
            self.imported += 1;
            let line = Line { when: MessageTime::Log(time), imported: self.imported, log: self.log };
            self.lines.entry(key).or_default().push(line);
        }
        found
    }

    /// Matches a line of the current log to the closest unused message with this key.
    fn take_match(&mut self, key: &(String, String), time: LogTime, fit: Fit) -> Option<Line> {
        let log = self.log;
        let free = self.lines.get_mut(key)?.iter_mut().filter(|line| line.log < log);
        let (_, line) =
            free.filter_map(|line| Some((fit(line.when, time)?, line))).max_by_key(|(fit, _)| *fit)?;
        line.log = log;
        Some(*line)
    }
}

/// Scores how well an existing message's time matches a log's timestamp. Higher is better, and
/// `None` means no match. An import skips parts of the room, so the days of a match must agree.
fn fit(when: MessageTime, time: LogTime) -> Option<u8> {
    match when {
        MessageTime::Log(sent_at) if sent_at == time => Some(3),
        MessageTime::Log(sent_at) => sent_at.agrees(time).then_some(2),
        // A message written in this chat can only match a log line that has a date.
        MessageTime::Block(sent_at) => (time.day.is_some() && sent_at.agrees(time)).then_some(1),
        MessageTime::Unknown => Some(0),
    }
}

/// Like `fit`, but also accepts an imported message whose time differs by twelve hours.
fn fit_twelve_hour(when: MessageTime, time: LogTime) -> Option<u8> {
    let other_half = LogTime { hour: (time.hour + 12) % 24, ..time };
    fit(when, time)
        .or_else(|| matches!(when, MessageTime::Log(sent_at) if sent_at.agrees(other_half)).then_some(0))
}

/// Normalises a sender and a text for comparison, by removing the changes that editors, terminals
/// and earlier imports make.
fn key(name: &str, text: &str) -> (String, String) {
    let text = without_formatting(restore_escaped(text).into_owned());
    let text: Vec<_> = text.lines().map(|line| escape(line.trim_end())).collect();
    (
        composed(without_signs(without_tag(nick_of(without_importer(name))))),
        without_annotations(text.join("\n").trim_end()).into(),
    )
}

fn erased_key(name: &str) -> (String, String) {
    (key(name, "").0, ERASED.into())
}

/// Strips the annotations that `chat history` appends to a text: ` (to message 3)`, ` (edited)`,
/// and reactions such as ` [+1 2]`.
fn without_annotations(text: &str) -> &str {
    let is_number = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let answer = || {
        let (before, number) = text.strip_suffix(')')?.rsplit_once(" (to message ")?;
        is_number(number).then_some(before)
    };
    let reaction = || {
        let (before, sign) = text.strip_suffix(']')?.rsplit_once(" [")?;
        is_number(sign.split_once(' ')?.1).then_some(before)
    };
    match text.strip_suffix(" (edited)").or_else(answer).or_else(reaction) {
        Some(before) => without_annotations(before),
        None => text,
    }
}

/// Returns an alternative name for an imported user whose nickname is taken: `oak (log)`, then `oak
/// (log 2)` and so on.
#[must_use]
pub fn log_name(nick: &str, attempt: u32) -> String {
    let nick = nick_of(nick);
    let ending = if attempt < 2 { format!("{LOG_NAME})") } else { format!("{LOG_NAME} {attempt})") };
    let bytes_max = MAX_NAME_BYTES - ending.len();
    let end = (0..=nick.len().min(bytes_max)).rev().find(|end| nick.is_char_boundary(*end)).unwrap_or(0);
    nick[..end].to_string() + &ending
}

/// Returns `oak` for `oak (via ada)`, and any other name unchanged.
#[must_use]
pub fn without_importer(name: &str) -> &str {
    let parts = name.strip_suffix(')').and_then(|name| name.split_once(VIA));
    parts.map(|(nick, _)| nick).filter(|nick| is_name(nick)).unwrap_or(name)
}

/// Returns `oak` for `oak (log)` or `oak (log 2)`, and any other name unchanged.
fn nick_of(name: &str) -> &str {
    let parts = name.strip_suffix(')').and_then(|name| name.rsplit_once(LOG_NAME));
    parts
        .filter(|(_, number)| number.trim_start().bytes().all(|byte| byte.is_ascii_digit()))
        .map_or(name, |(nick, _)| nick)
}
