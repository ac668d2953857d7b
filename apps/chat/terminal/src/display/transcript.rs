//! Formats messages as text.

use super::messages::{UNCONFIRMED, is_confirmed, replies_to_unconfirmed};
use super::names::quote_with_name;
use super::polls::{ShownItem, note_voters, poll_heading, result_lines};
use crate::parsers::{ANNOTATION_PREFIX, agreed_heading, log_heading};
use outvote::PublicKey;
use outvote::protocol::WallTime;
use outvote_chat::import::{LogTime, read_stamp};
use outvote_chat::terminal::{escape, escape_lines, escape_name};
use outvote_chat::view::{ChangeItem, Item, MessageItem, People};
use outvote_operator::unstable::console::note;
use outvote_util::clock::{DAY_US, SECOND_US, now_us};
use std::collections::BTreeMap;
use std::io::{IsTerminal as _, stdout};

/// One minute in microseconds.
const MINUTE_US: u64 = 60_000_000;

/// The maximum number of message excerpts that are kept for quoting in replies.
const QUOTES_MAX: usize = 1000;

/// Formats messages as text, with a heading for each new day. `chat import` can parse the result.
#[derive(Debug)]
pub(crate) struct Transcript {
    heading: Option<String>,
    /// True once the warning about dates in the future has been printed.
    is_explained: bool,
    /// True if a person reads the text at a terminal. Otherwise `chat import` may read it.
    is_for_terminal: bool,
    /// True if messages are shown with their numbers, which commands and replies refer to.
    is_numbered: bool,
    /// The known users, for distinguishing look-alike names at a terminal.
    people: People,
    /// An excerpt of each recent message, which a terminal shows with replies to it.
    quotes: BTreeMap<u64, String>,
}

impl Default for Transcript {
    fn default() -> Self {
        let is_for_terminal = stdout().is_terminal();
        Self {
            heading: None,
            is_explained: false,
            is_for_terminal,
            is_numbered: is_for_terminal,
            people: People::default(),
            quotes: BTreeMap::new(),
        }
    }
}

impl Transcript {
    /// Creates a transcript for an export, even if stdout is a terminal.
    pub(crate) fn for_a_file() -> Self {
        Self { is_for_terminal: false, is_numbered: true, ..Self::default() }
    }

    /// A transcript in which look-alikes of these people are tagged.
    pub(crate) fn with_people(people: People) -> Self {
        Self { people, ..Self::default() }
    }

    /// Records a name in advance, so that look-alike names are told apart from the first line on.
    pub(crate) fn record_name(&mut self, key: PublicKey, name: &str) {
        self.people.note(key, name);
    }

    /// Records the name in an item.
    pub(crate) fn record_author(&mut self, item: &Item) {
        match item {
            Item::Message(message) => self.people.note(message.key, &message.author),
            Item::Change(change) => self.people.note(change.person, &change.name),
        }
    }

    /// Returns the known users, so that their display names can be read or updated.
    pub(crate) const fn people(&mut self) -> &mut People {
        &mut self.people
    }

    /// Formats the next item, which is a message, a poll or a membership change.
    pub(crate) fn format_item(&mut self, ShownItem { item, poll }: &ShownItem) -> String {
        let Item::Message(message) = item else { return self.format_plain(item) };
        let Some(poll) = poll else { return self.format_plain(item) };
        note_voters(poll, &mut self.people);
        // The result lists the choices. A file repeats them, because an import skips the result.
        let text = if self.is_for_terminal { poll_heading(poll) } else { message.text.clone() };
        let mut text = self.format_plain(&Item::Message(Box::new(MessageItem { text, ..*message.clone() })));
        // A message's own lines are indented further, so they cannot pose as a result.
        for line in result_lines(poll, &self.people) {
            text.push_str(&format!("\n{ANNOTATION_PREFIX}{line}"));
        }
        text
    }

    fn format_plain(&mut self, item: &Item) -> String {
        self.record_author(item);
        // Names in files are not tagged, because `chat import` reads them.
        let named = self.is_for_terminal.then(|| self.people.name_in(item.clone()));
        match named.as_ref().unwrap_or(item) {
            Item::Message(message) => self.format_message(message),
            Item::Change(change) => {
                format!("{} ({})", clock(change.time_us), escape(&describe_change(change)))
            }
        }
    }

    /// Formats the next message, escaping anything that could move the cursor.
    fn format_message(&mut self, message: &MessageItem) -> String {
        if is_in_future(message.time_us) && !std::mem::replace(&mut self.is_explained, true) {
            // Warn on stderr, so that the transcript's format stays unchanged.
            note("some messages are dated in the future. Run `outvote status` to see why");
        }
        // An imported message gets a separate heading, and shows the time from its original log.
        let body = self.message_text(message);
        let (heading, time, text) = match (message.said_us, read_stamp(&body)) {
            (Some(said_us), _) => {
                let time = LogTime::of_agreed(said_us);
                (log_heading(time.day), time, &*body)
            }
            (None, Some((time, text))) => (log_heading(time.day), time, text),
            (None, None) => (day_line(day(message.time_us)), LogTime::of_agreed(message.time_us), &*body),
        };
        // Escape `: ` in names. Otherwise a name could pose as a shorter name followed by that
        // user's message.
        let author = escape_name(&message.speaker()).replace(": ", "\\u{3a} ");
        let has_number = self.is_numbered && is_confirmed(message);
        let number = if has_number { format!("#{} ", message.index) } else { String::new() };
        let head = format!("{number}{:02}:{:02} {author}: ", time.hour, time.minute);
        let indent = head.chars().count();
        let mut text = head + &escape_lines(text, indent);
        let remarks = if replies_to_unconfirmed(message) {
            "(to a waiting message)".into()
        } else {
            message.annotations()
        };
        let written = written_remark(message);
        if self.is_for_terminal {
            text.extend(written.map(|written| format!(" {written}")));
        } else if written.is_some() || !remarks.is_empty() {
            let remarks = format!("{} {remarks}", written.unwrap_or_default());
            // Put remarks on their own line. After the text, they would be imported as part of the
            // message.
            text.push_str(&format!("\n{ANNOTATION_PREFIX}{}", escape(remarks.trim())));
        }
        if !is_confirmed(message) {
            text.push_str(&if self.is_for_terminal {
                format!(" {UNCONFIRMED}")
            } else {
                format!("\n{ANNOTATION_PREFIX}{UNCONFIRMED}")
            });
        }
        if self.heading.as_ref() == Some(&heading) {
            return text;
        }
        format!("{}\n{text}", self.heading.insert(heading))
    }

    /// Returns a message's text. At a terminal, a reply also quotes the message that it answers.
    fn message_text(&mut self, message: &MessageItem) -> String {
        if !self.is_for_terminal {
            let alone =
                MessageItem { reply: None, is_edited: false, reactions: Vec::new(), ..message.clone() };
            return alone.describe();
        }
        let answered = message.reply.and_then(|index| self.quotes.get(&index));
        let body = match answered {
            Some(quote) => {
                let alone = MessageItem { reply: None, ..message.clone() };
                format!("{} (to {quote})", alone.describe())
            }
            None => message.describe(),
        };
        self.quotes.insert(message.index, quote_with_name(message));
        while self.quotes.len() > QUOTES_MAX {
            self.quotes.pop_first();
        }
        body
    }
}

/// U5: says when a message was written, in UTC, if it was confirmed much later.
pub(crate) fn written_remark(message: &MessageItem) -> Option<String> {
    let time = LogTime { second: None, ..LogTime::of_agreed(message.written_us?) };
    Some(format!("(written {time})"))
}

/// Describes a membership change in a sentence.
pub(crate) fn describe_change(change: &ChangeItem) -> String {
    let description = change.change.describe(&change.name, WallTime(change.until_us));
    if change.person == change.key { description } else { format!("{description} (by {})", change.author) }
}

/// Returns the number of UTC days since the Unix epoch.
pub(crate) fn day(time_us: u64) -> u64 {
    time_us / DAY_US
}

/// Formats the heading for a day, such as `--- 2026-12-19 (UTC) ---`.
pub(crate) fn day_line(day: u64) -> String {
    LogTime::of_agreed(day.saturating_mul(DAY_US)).day.map_or_else(String::new, agreed_heading)
}

/// Formats the UTC time of day as `HH:MM`.
pub(crate) fn clock(time_us: u64) -> String {
    let minutes = time_us % DAY_US / MINUTE_US;
    format!("{:02}:{:02}", minutes / 60, minutes % 60)
}

/// Returns true if a timestamp is more than a minute in the future, so that some clock was wrong.
pub(crate) fn is_in_future(time_us: u64) -> bool {
    time_us > now_us().saturating_add(60 * SECOND_US)
}
