//! Parsing all files of an import before anything is sent.

use super::capped::{MESSAGES_MAX, too_many_messages};
use super::parsed::{EXAMPLES_MAX, Parsed, SkippedFile};
use super::source::Source;
use super::{exported, telegram, whatsapp};
use crate::error::CommandError;
use crate::parsers::{ClockTurn, DateOrder, Format, LogLines};
use clap::{Args, ValueEnum};
use outvote::Digest;
use outvote_chat::import::{LogDay, LogTime, Message};
use outvote_chat::terminal::escape;
use outvote_operator::unstable::console::note;
use outvote_util::clock::now_us;
use std::collections::BTreeMap;
use std::io::BufRead;
use std::path::PathBuf;

/// A file is not a log if this many lines at its start are unreadable.
const UNREADABLE_START_MAX: u64 = 1000;
/// How far a message's time may be ahead of this computer's clock. Logs have no time zone.
const AHEAD_MAX_US: u64 = 24 * 3600 * 1_000_000;

// The options that say how files are interpreted.
#[derive(Debug, Args)]
pub(super) struct Reading {
    /// The day of the first line, for a single IRC log whose lines and file name have no date.
    #[arg(long, value_name = "YYYY-MM-DD")]
    pub(super) date: Option<LogDay>,
    /// The order of day, month and year in a WhatsApp export: dmy, mdy or ymd. It is detected
    /// unless the dates are ambiguous.
    #[arg(long, value_name = "ORDER")]
    pub(super) date_order: Option<DateOrder>,
    /// The name of the person who made a WhatsApp export, if the export calls that person "You".
    #[arg(long, value_name = "NAME")]
    pub(super) me: Option<String>,
    /// The name or id of the chat to import from the export of a whole Telegram account.
    #[arg(long, value_name = "NAME|ID")]
    chat: Option<String>,
    /// The encoding to use instead of UTF-8, such as windows-1252. It applies to every line of
    /// every file without a byte order mark, so check the result with --dry-run.
    #[arg(long, value_name = "NAME")]
    encoding: Option<String>,
    /// The clock of IRC logs whose times have neither AM nor PM. It is usually detected.
    #[arg(long)]
    clock: Option<Clock>,
}

/// The clock of logs whose times have neither AM nor PM.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Clock {
    /// A 12-hour clock, and the first line is from before noon.
    Am,
    /// A 12-hour clock, and the first line is from after noon.
    Pm,
    /// A 24-hour clock.
    #[value(name = "24")]
    TwentyFour,
}

/// The contents of all files.
#[derive(Default)]
pub(super) struct Logs {
    /// The messages of each file.
    pub(super) messages: Vec<Vec<Message>>,
    /// The name of each file.
    pub(super) names: Vec<String>,
    /// The positions of the files that have a 12-hour clock.
    pub(super) twelve_hours: Vec<usize>,
    /// The positions of the files that a messenger wrote.
    pub(super) messenger_exports: Vec<usize>,
    /// The file and the time of the first message that is dated in the future.
    pub(super) future_date: Option<(String, LogTime)>,
    /// See [`Parsed::events`].
    pub(super) events: u64,
    /// See [`Parsed::unreadable`].
    pub(super) unreadable: u64,
    /// See [`Parsed::skipped_files`].
    pub(super) skipped_files: Vec<SkippedFile>,
    /// See [`Parsed::file_paths`].
    pub(super) file_paths: BTreeMap<Digest, PathBuf>,
}

impl Logs {
    /// Reads all files. A file without a single readable message ends the import, and so does one
    /// with invalid bytes unless `skips_unreadable` is set.
    pub(super) fn read(
        paths: &[PathBuf],
        options: &Reading,
        skips_unreadable: bool,
    ) -> Result<Self, CommandError> {
        let mut logs = Self::default();
        let mut bytes = 0;
        let mut attached_bytes = 0;
        let mut count = 0;
        let mut shown = 0;
        for path in paths {
            let source = Source::read(path, options.encoding.as_deref(), bytes)?;
            bytes += source.bytes.len() as u64;
            let parsed = match source.format {
                Format::Telegram => telegram::read(&source, options.chat.as_deref())?,
                Format::OutvoteJson => exported::read(&source, &mut attached_bytes)?,
                _ => read_text(&source, options, skips_unreadable)?,
            };
            let name = source.name;
            count += parsed.messages.len();
            if count > MESSAGES_MAX {
                return Err(CommandError::usage(format!("{name}: {}", too_many_messages())));
            }
            let examples: Vec<_> = parsed.examples.iter().map(|example| escape(example)).collect();
            if parsed.messages.is_empty() && parsed.unreadable > 0 {
                return Err(CommandError::failed(format!(
                    "no message could be read in {name}, and nothing was sent:\n{}",
                    examples.join("\n")
                )));
            }
            if parsed.messages.is_empty() && parsed.events == 0 {
                note(&format!("{name} is empty"));
            }
            for example in examples.iter().take(EXAMPLES_MAX - shown) {
                note(&format!("cannot read {example}"));
                shown += 1;
            }
            if let Some(time) = first_future_time(&parsed.messages) {
                logs.future_date.get_or_insert((name.clone(), time));
            }
            logs.messenger_exports.extend(parsed.is_messenger_export.then_some(logs.messages.len()));
            logs.twelve_hours.extend(parsed.has_twelve_hours.then_some(logs.messages.len()));
            logs.events += parsed.events;
            logs.unreadable += parsed.unreadable;
            logs.skipped_files.extend(parsed.skipped_files);
            logs.file_paths.extend(parsed.file_paths);
            logs.messages.push(parsed.messages);
            logs.names.push(name);
        }
        if logs.events == 0 && logs.messages.iter().all(Vec::is_empty) {
            return Err(CommandError::failed(
                "there is nothing to import. Check that this is the right file",
            ));
        }
        Ok(logs)
    }
}

fn first_future_time(messages: &[Message]) -> Option<LogTime> {
    let limit_us = now_us().saturating_add(AHEAD_MAX_US);
    messages
        .iter()
        .map(|message| message.time)
        .find(|time| time.as_wall().is_some_and(|time| time.0 > limit_us))
}

/// Reads a file that is not JSON. Such a file may have lines in several encodings.
fn read_text(source: &Source, options: &Reading, skips_unreadable: bool) -> Result<Parsed, CommandError> {
    let has_invalid_bytes = match source.encoding_error() {
        Some(error) if !skips_unreadable => return Err(error),
        error => error.is_some(),
    };
    let mut parsed = match source.format {
        Format::WhatsApp => whatsapp::read(source, options)?,
        _ => read_log(source, options),
    };
    // The caller must see that a log was not read to its end because of this limit.
    if has_invalid_bytes && parsed.messages.len() <= MESSAGES_MAX {
        parsed.skip_undecodable(&source.name);
    }
    Ok(parsed)
}

/// Reads an IRC log, or the text that `chat history` prints.
fn read_log(source: &Source, options: &Reading) -> Parsed {
    let day = options.date.or_else(|| LogDay::of_file_name(source.path.file_name()?.to_str()?));
    let lines = LogLines::new(&source.bytes[..], &source.name, day);
    let mut lines = if options.clock == Some(Clock::Pm) { lines.beginning_after_noon() } else { lines };
    let mut parsed = Parsed::default();
    for item in lines.by_ref() {
        match item {
            Ok(message) => parsed.messages.push(message),
            Err(error) => parsed.add_unreadable(|| error.to_string()),
        }
        let is_no_log = parsed.messages.is_empty() && parsed.unreadable >= UNREADABLE_START_MAX;
        if is_no_log || parsed.messages.len() > MESSAGES_MAX {
            return parsed;
        }
    }
    parsed.events = lines.events();
    parsed.has_twelve_hours = has_twelve_hours(&lines, options.clock);
    if parsed.has_twelve_hours {
        lines.twelve_hours().apply(&mut parsed.messages);
    }
    parsed
}

/// Decides whether a log has a 12-hour clock, and reports any guess.
fn has_twelve_hours<R: BufRead>(lines: &LogLines<R>, clock: Option<Clock>) -> bool {
    let file = lines.file();
    let dial = lines.twelve_hours();
    match (clock, dial.turn()) {
        (Some(Clock::TwentyFour), _) | (None, None) => false,
        (Some(_), _) if dial.is_possible() => true,
        (Some(_), _) => {
            note(&format!("{file}: its times can only be from a 24-hour clock, so --clock is ignored"));
            false
        }
        (None, Some(ClockTurn { line, is_evident: true })) => {
            note(&format!(
                "{file}: this log uses a 12-hour clock, which wraps around at line {line}. The first line is \
                 assumed to be before noon. Pass --clock pm if it is after noon, or --clock 24 if the log uses a \
                 24-hour clock"
            ));
            true
        }
        (None, Some(ClockTurn { line, .. })) => {
            note(&format!(
                "{file}: the time goes backwards at line {line}, so the date is unknown from there on. If the log \
                 uses a 12-hour clock, pass --clock am or --clock pm for its first line"
            ));
            false
        }
    }
}
