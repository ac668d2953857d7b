//! WhatsApp's "Export chat" text file, from Android, an iPhone, or WhatsApp Web and Desktop.

mod dates;
pub(super) mod header;
pub(super) mod markers;

use super::lines::{ImportError, ImportErrorKind};
use super::messenger::messenger_messages;
use super::namesakes::tag_namesakes;
pub use dates::DateOrder;
use dates::sort_key;
use header::{Delimiter, Header};
use outvote::Digest;
use outvote_chat::composed;
use outvote_chat::import::{LogTime, Message};
use std::collections::{BTreeMap, BTreeSet};

/// How many characters of a line an error shows.
const SHOWN_MAX: usize = 100;
/// How many unreadable lines are kept as examples.
const EXAMPLES_MAX: usize = 10;

/// The contents of a WhatsApp export.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct WhatsAppChat {
    /// The messages, in the file's order.
    pub messages: Vec<Message>,
    /// The number of system notices, deleted messages and empty messages, which are left out.
    pub notices: u64,
    /// The number of lines that could not be read.
    pub unreadable: u64,
    /// The first few of those lines.
    pub examples: Vec<ImportError>,
    /// The lines that begin with a timestamp but were read as part of the preceding message.
    pub quoted_lines: Vec<u64>,
    /// The lines that were left out as notices only because their senders read like sentences.
    pub presumed_notices: Vec<u64>,
    /// The sender, such as "You", that stands for the person who made the export.
    pub exporter_alias: Option<&'static str>,
    /// The names that got a tag, because several senders have them.
    pub namesakes: BTreeSet<String>,
    /// The order in which the dates were read.
    pub date_order: Option<DateOrder>,
}

/// Why a WhatsApp export cannot be read.
#[derive(Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum WhatsAppError {
    /// The dates make sense in more than one order of day, month and year.
    AmbiguousDates {
        /// The number of the first line with such a date, from 1.
        line: u64,
        /// The date on that line.
        date: String,
    },
    /// The export has more messages than the caller allows.
    TooManyMessages,
}

/// A line that begins with a timestamp.
struct Entry<'t> {
    header: Header<'t>,
    /// The sender and the first line of the text. `None` for a system notice.
    sender_and_text: Option<(&'t str, &'t str)>,
    line: u64,
    /// The byte offset of the line.
    start: usize,
    /// The byte offset of the line's end.
    end: usize,
}

impl WhatsAppChat {
    /// Reads an export. `file` names it in errors, and `order` overrides the detected date order.
    ///
    /// # Errors
    /// Fails if the date order is ambiguous, or if there are more than `messages_max` messages.
    pub fn read(
        text: &str,
        file: &str,
        order: Option<DateOrder>,
        messages_max: usize,
    ) -> Result<Self, WhatsAppError> {
        let mut text = text.trim_start_matches('\u{feff}').to_owned();
        let inner_lines = timestamps_inside_messages(&text);
        if text.contains('\r') {
            text = text.replace("\r\n", "\n").replace('\r', "\n");
        }
        let mut chat = Self::default();
        let mut entries = chat.find_entries(&text, &inner_lines, messages_max)?;
        let has_brackets =
            entries.first().is_some_and(|entry| entry.header.layout.delimiter == Delimiter::Brackets);
        // An iPhone uses brackets too, but it marks its notices.
        let is_web = has_brackets && (markers::is_known_notice(&text) || !text.contains(markers::GENERATED));
        chat.mark_notices(&mut entries, is_web, &text);
        let order = order.map_or_else(|| detect_order(&entries), Ok)?;
        let entries = chat.without_timetables(entries, order, &text);
        chat.date_order = Some(order);
        let preamble = &text[..entries.first().map_or(text.len(), |entry| entry.start)];
        for (line, number) in preamble.lines().zip(1..).filter(|(line, _)| !line.trim().is_empty()) {
            if markers::is_known_notice(line) {
                chat.notices += 1;
            } else {
                chat.add_unreadable(file, number, line, ImportErrorKind::NoMessage);
            }
        }
        if chat.quoted_lines.len() > entries.len() {
            // Most lines are unlikely to be quotations, so two exports were probably concatenated.
            let line = chat.quoted_lines[0];
            chat.add_unreadable(
                file,
                line,
                "most timestamps differ in format from the first",
                ImportErrorKind::NoMessage,
            );
        }
        let group = group_name(&entries, &text);
        let mut senders = Vec::new();
        for (at, entry) in entries.iter().enumerate() {
            let end = entries.get(at + 1).map_or(text.len(), |next| next.start);
            let first_line = &text[entry.start..entry.end];
            let more = &text[entry.end..end];
            let Some(time) = entry.time(order) else {
                chat.add_unreadable(file, entry.line, first_line, ImportErrorKind::Timestamp);
                continue;
            };
            let Some((sender, start)) = entry.sender_and_text else {
                if more.trim().is_empty() {
                    chat.notices += 1;
                } else {
                    // A notice has a single line, so leaving this out would lose somebody's text.
                    chat.add_unreadable(file, entry.line, first_line, ImportErrorKind::NoMessage);
                }
                continue;
            };
            let name = markers::sender_name(sender);
            let body = markers::cleaned(&[start, more].concat());
            // An iPhone attributes notices to the group, or to the person whom they mention.
            let is_notice = entry.is_generated(&text)
                && (Some(sender) == group || body.contains(&name) && !body.contains(['\n', '/']));
            if is_notice || body.is_empty() || markers::is_deleted(&body) || markers::is_known_notice(&body) {
                chat.notices += 1;
                continue;
            }
            match messenger_messages(&name, &body, time, entry.line) {
                Ok(messages) => chat.messages.extend(messages),
                Err(reason) => chat.add_unreadable(file, entry.line, first_line, reason),
            }
            // The tilde of a stranger and the end of a long name are not part of the nick.
            senders.resize(
                chat.messages.len(),
                Some(Digest::of_canonical(&(sender.contains('~'), composed(&name)))),
            );
        }
        chat.namesakes = tag_namesakes(&mut chat.messages, &senders);
        // The words of other languages are also names, so they count only where they are expected.
        let mut aliases =
            markers::EXPORTER_ALIASES.into_iter().filter(|alias| is_web || has_brackets && *alias == "You");
        chat.exporter_alias =
            aliases.find(|alias| chat.messages.iter().any(|message| message.nick == *alias));
        Ok(chat)
    }

    /// Removes the sender from each notice that contains a colon, and therefore looks like a
    /// message. WhatsApp Web puts a dash before its notices, but Android does not mark them.
    fn mark_notices(&mut self, entries: &mut [Entry<'_>], is_web: bool, text: &str) {
        // The only text of each sender, or `None` for a sender who has written more than one line.
        let mut only_texts = BTreeMap::new();
        for entry in entries.iter() {
            let Some((sender, start)) = entry.sender_and_text else { continue };
            let line = (!entry.is_continued(text)).then_some(start);
            let only = only_texts.entry(sender).or_insert(line);
            *only = line.filter(|_| *only == line);
        }
        for entry in entries {
            let Some((sender, _)) = entry.sender_and_text else { continue };
            let is_android = entry.header.layout.delimiter == Delimiter::Dash;
            let has_dash = sender.strip_prefix('-').is_some_and(|rest| rest.starts_with(char::is_whitespace));
            let has_one_text = only_texts.get(sender).is_some_and(Option::is_some);
            let is_presumed = has_one_text
                && markers::is_like_sentence(sender, |name| only_texts.contains_key(name))
                || markers::name_before_verb(sender)
                    .is_some_and(|name| has_one_text || name == "You" || only_texts.contains_key(name));
            if is_web && has_dash || is_android && markers::is_start_of_notice(sender) {
                entry.sender_and_text = None;
            } else if is_android && is_presumed {
                entry.sender_and_text = None;
                self.presumed_notices.push(entry.line);
            }
        }
    }

    /// Finds the lines whose timestamps have the same layout as the first one. Other timestamps
    /// were pasted or typed into a message.
    fn find_entries<'t>(
        &mut self,
        text: &'t str,
        inner_lines: &BTreeSet<u64>,
        most: usize,
    ) -> Result<Vec<Entry<'t>>, WhatsAppError> {
        let mut entries = Vec::<Entry<'t>>::new();
        let mut offset = 0;
        for (content, line) in text.split('\n').zip(1..) {
            let start = offset;
            let end = offset + content.len();
            offset = end + 1;
            let Some(header) = Header::parse(content) else { continue };
            let fits = entries.first().is_none_or(|Entry { header: first, .. }| {
                let has_same_layout =
                    (header.has_comma, header.has_period) == (first.has_comma, first.has_period);
                let is_message = header.hour.is_some() && header.sender_and_text().is_some();
                let is_pasted = first.layout.delimiter != Delimiter::Dash && inner_lines.contains(&line);
                header.layout == first.layout && (has_same_layout || is_message) && !is_pasted
            });
            if fits {
                entries.push(Entry { header, sender_and_text: header.sender_and_text(), line, start, end });
            } else {
                self.quoted_lines.push(line);
            }
            if entries.len().max(self.quoted_lines.len()) > most {
                return Err(WhatsAppError::TooManyMessages);
            }
        }
        Ok(entries)
    }

    /// A line such as `20.12.26, 09:00 - Departure` looks like a system notice. It is part of the
    /// preceding message if more text follows it, or if its date and hour do not lie between those
    /// of the surrounding messages.
    fn without_timetables<'t>(
        &mut self,
        entries: Vec<Entry<'t>>,
        order: DateOrder,
        text: &str,
    ) -> Vec<Entry<'t>> {
        let hour = |entry: &Entry<'_>| order.day(&entry.header).map(|day| (sort_key(day), entry.header.hour));
        let mut kept = Vec::new();
        let mut notices = Vec::new();
        let mut previous = None;
        for entry in entries {
            if entry.sender_and_text.is_none() {
                if previous.is_some() && entry.is_continued(text) {
                    self.quoted_lines.push(entry.line);
                } else {
                    notices.push(entry);
                }
                continue;
            }
            let next = hour(&entry);
            for notice in notices.drain(..) {
                if previous.is_none() || previous > next || (previous..=next).contains(&hour(&notice)) {
                    kept.push(notice);
                } else {
                    self.quoted_lines.push(notice.line);
                }
            }
            previous = next;
            kept.push(entry);
        }
        kept.extend(notices);
        self.quoted_lines.sort_unstable();
        kept
    }

    fn add_unreadable(&mut self, file: &str, line: u64, text: &str, why: ImportErrorKind) {
        self.unreadable += 1;
        if self.examples.len() < EXAMPLES_MAX {
            let text = text.chars().take(SHOWN_MAX).collect();
            self.examples.push(ImportError::Line { file: file.into(), line, text, why });
        }
    }
}

impl Entry<'_> {
    fn time(&self, order: DateOrder) -> Option<LogTime> {
        let Header { hour, minute, second, .. } = self.header;
        Some(LogTime { day: Some(order.day(&self.header)?), hour: hour?, minute, second })
    }

    /// Returns true if the next line that is not empty has no timestamp.
    fn is_continued(&self, text: &str) -> bool {
        let next = text[self.end..].lines().find(|line| !line.trim().is_empty());
        next.is_some_and(|line| Header::parse(line).is_none())
    }

    /// Returns true if an iPhone wrote the text and it is not an attachment. Attachments have the
    /// mark before the timestamp as well.
    fn is_generated(&self, text: &str) -> bool {
        self.header.layout.delimiter != Delimiter::Dash
            && !text[self.start..].starts_with(markers::GENERATED)
            && self.sender_and_text.is_some_and(|(_, body)| body.starts_with(markers::GENERATED))
    }
}

/// An iPhone ends each message with CR LF, and the lines within a message with LF. Returns the
/// numbers of the lines that begin with a timestamp although they are within a message.
fn timestamps_inside_messages(text: &str) -> BTreeSet<u64> {
    // A file, or its end, may have only LF, which then says nothing about where messages end.
    let end = if text.ends_with('\n') || !text.contains("\r\n") {
        text.rfind("\r\n").unwrap_or(0)
    } else {
        text.len()
    };
    let lines = text[..end].split("\r\n").flat_map(|message| message.split(['\n', '\r']).enumerate());
    let inner = lines.zip(1..).filter(|((at, line), _)| *at > 0 && Header::parse(line).is_some());
    inner.map(|(_, number)| number).collect()
}

fn detect_order(entries: &[Entry<'_>]) -> Result<DateOrder, WhatsAppError> {
    let headers: Vec<_> = entries.iter().map(|entry| &entry.header).collect();
    DateOrder::detect(&headers).map_err(|at| {
        let Entry { header, line, .. } = &entries[at];
        let date = header.date.map(|number| format!("{number:02}"));
        WhatsAppError::AmbiguousDates {
            line: *line,
            date: date.join(&header.layout.date_separator.to_string()),
        }
    })
}

/// Infers the group's name. It is the sender of the first line, provided that WhatsApp generated
/// all of that sender's lines.
fn group_name<'t>(entries: &[Entry<'t>], text: &str) -> Option<&'t str> {
    let sender = |entry: &Entry<'t>| entry.sender_and_text.map(|(sender, _)| sender);
    let first = sender(entries.first()?)?;
    let mut lines = entries.iter().filter(|entry| sender(entry) == Some(first));
    lines.all(|entry| entry.is_generated(text)).then_some(first)
}
