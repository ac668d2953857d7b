//! What stands in a room already, so that no import says it again.

use super::decode::without_formatting;
use super::forms::without_signs;
use super::lines::Message;
use super::log_time::LogTime;
use super::stamp::read_stamp;
use crate::names::composed;
use crate::terminal::{escape, restore_escaped};
use std::collections::BTreeMap;

/// What is added to a name that somebody else has.
const LOG_NAME: &str = " (log";

/// What stands between a nick and who brought its line in, as in `oak (via ada)`.
pub(crate) const VIA: &str = " (via ";

/// When a message of the room was said, as far as that is known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum When {
    /// By the log that it came from.
    Log(LogTime),
    /// By the agreed time: it was said here.
    Here(LogTime),
    /// It was imported without its time.
    Unknown,
}

#[derive(Debug)]
struct Line {
    when: When,
    /// The log that has this line, too: the number of the last one that does.
    log: usize,
}

/// The messages of a room, to be compared with logs. A message is known by its time, nick and text,
/// and by how often a log has it.
#[derive(Debug, Default)]
pub struct Posted {
    lines: BTreeMap<(String, String), Vec<Line>>,
    log: usize,
}

impl Posted {
    /// Adds a message of the room. `is_import` says that its author's key was made by an import,
    /// which once kept no times.
    pub fn add(&mut self, author: &str, text: &str, time_us: u64, is_import: bool) {
        let (when, text) = match read_stamp(text) {
            Some((time, text)) => (When::Log(time), text),
            None if is_import => (When::Unknown, text),
            None => (When::Here(LogTime::of_agreed(time_us)), text),
        };
        self.push(author, text, when);
    }

    /// Adds a message that brought its time along.
    pub fn add_said(&mut self, author: &str, text: &str, said_us: u64) {
        self.push(author, text, When::Log(LogTime::of_said(said_us)));
    }

    fn push(&mut self, author: &str, text: &str, when: When) {
        self.lines.entry(key(author, text)).or_default().push(Line { when, log: 0 });
    }

    /// The messages of one log that do not stand in the room yet. They count as standing there for
    /// the next log.
    pub fn new_of(&mut self, messages: Vec<Message>) -> Vec<Message> {
        self.log += 1;
        messages.into_iter().filter(|message| !self.has(message, fit)).collect()
    }

    /// The same for a log whose clock has twelve hours. An earlier import may have taken its times
    /// as they are written.
    pub fn new_of_twelve_hours(&mut self, messages: Vec<Message>) -> Vec<Message> {
        self.log += 1;
        messages.into_iter().filter(|message| !self.has(message, fit_on_dial)).collect()
    }

    fn has(&mut self, message: &Message, fit: fn(When, LogTime) -> Option<u8>) -> bool {
        let (log, time) = (self.log, message.time);
        let lines = self.lines.entry(key(&message.nick, &message.text)).or_default();
        // Each line of the room stands for one of the log: the one that fits best.
        let free = lines.iter_mut().filter(|line| line.log < log);
        let best = free.filter_map(|line| Some((fit(line.when, time)?, line))).max_by_key(|(fit, _)| *fit);
        match best {
            Some((_, line)) => {
                line.log = log;
                true
            }
            None => {
                lines.push(Line { when: When::Log(time), log });
                false
            }
        }
    }
}

/// How well a line of the room fits a time of a log; `None` where it is another one.
fn fit(when: When, time: LogTime) -> Option<u8> {
    match when {
        When::Log(said) if said == time => Some(3),
        When::Log(said) => said.agrees(time).then_some(2),
        // Only a log that tells the day can be one of this room.
        When::Here(said) => (time.day.is_some() && said.agrees(time)).then_some(1),
        When::Unknown => Some(0),
    }
}

/// The same, where the line of the room may have the other half of the day.
fn fit_on_dial(when: When, time: LogTime) -> Option<u8> {
    let other_half = LogTime { hour: (time.hour + 12) % 24, ..time };
    fit(when, time).or_else(|| matches!(when, When::Log(said) if said.agrees(other_half)).then_some(0))
}

/// Person and text, without what editors, terminals and earlier imports change.
fn key(name: &str, text: &str) -> (String, String) {
    let text = without_formatting(restore_escaped(text).into_owned());
    let text: Vec<_> = text.lines().map(|line| escape(line.trim_end())).collect();
    (
        composed(without_signs(nick_of(without_importer(name)))),
        without_remarks(text.join("\n").trim_end()).into(),
    )
}

/// A text without what `chat history` says about it: ` (to message 3)`, ` (edited)`, and the signs
/// below it, as in ` [+1 2]`.
fn without_remarks(text: &str) -> &str {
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
        Some(before) => without_remarks(before),
        None => text,
    }
}

/// A name for somebody of a log whose nick is taken: `oak (log)`, then `oak (log 2)` and so on.
#[must_use]
pub fn log_name(nick: &str, attempt: u32) -> String {
    let nick = nick_of(nick);
    let ending = if attempt < 2 { format!("{LOG_NAME})") } else { format!("{LOG_NAME} {attempt})") };
    let bytes_max = crate::names::MAX_NAME_BYTES - ending.len();
    let end = (0..=nick.len().min(bytes_max)).rev().find(|end| nick.is_char_boundary(*end)).unwrap_or(0);
    nick[..end].to_string() + &ending
}

/// The nick in `oak (via ada)`; any other name as it is.
#[must_use]
pub fn without_importer(name: &str) -> &str {
    let parts = name.strip_suffix(')').and_then(|name| name.split_once(VIA));
    parts.map(|(nick, _)| nick).filter(|nick| crate::names::is_name(nick)).unwrap_or(name)
}

/// The nick in such a name; any other name as it is.
fn nick_of(name: &str) -> &str {
    let parts = name.strip_suffix(')').and_then(|name| name.rsplit_once(LOG_NAME));
    parts
        .filter(|(_, number)| number.trim_start().bytes().all(|byte| byte.is_ascii_digit()))
        .map_or(name, |(nick, _)| nick)
}
