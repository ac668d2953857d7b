//! The files of an import: logs, and what `chat history` and `chat tail` print, as text or JSON.

use super::exported::Export;
use clap::ValueEnum;
use outvote_chat::import::{ClockTurn, ImportError, LogDay, LogLines, Message, decoded};
use outvote_chat::terminal::escape;
use outvote_command::failure::Failure;
use outvote_command::output::note;
use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, BufRead, Read};
use std::path::{Path, PathBuf};

/// Lines that could not be read and are shown at most.
const UNREAD_SHOWN: usize = 10;

/// How compressed files begin, and what unpacks them.
const PACKED: [(&[u8], &str); 2] = [(&[0x1f, 0x8b], "gunzip"), (b"PK\x03\x04", "unzip")];
/// What `chat export` and the page write for programs.
const MESSAGES: &str = "messages.json";
/// The folder beside it with the files that were sent.
const FILES: &str = "files";

/// The clock of logs whose times say neither AM nor PM.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Clock {
    /// It has 12 hours, and the first line is from before noon.
    Am,
    /// It has 12 hours, and the first line is from after noon.
    Pm,
    /// It has 24 hours.
    #[value(name = "24")]
    TwentyFour,
}

/// What the files hold.
#[derive(Default)]
pub(super) struct Logs {
    /// The messages of each file.
    pub(super) messages: Vec<Vec<Message>>,
    /// Which of the files have a 12-hour clock.
    pub(super) twelve_hours: Vec<usize>,
    /// Lines that no person said.
    pub(super) events: u64,
    /// Lines that could not be read.
    pub(super) unread: u64,
}

impl Logs {
    /// Reads all files, before anything is sent. One of which no line can be read ends the import.
    /// `date` is the day of the first line, for logs that name none; `encoding` is needed where it
    /// is neither UTF-8 nor UTF-16.
    pub(super) fn read(
        paths: &[PathBuf],
        date: Option<LogDay>,
        encoding: Option<&str>,
        clock: Option<Clock>,
    ) -> Result<Self, Failure> {
        let mut logs = Self::default();
        let mut shown = 0;
        for path in paths {
            let exported = path.join(MESSAGES);
            let path = if exported.is_file() { &exported } else { path };
            let name = path.display().to_string();
            if path.is_dir() {
                return Err(Failure::usage(format!(
                    "{name} is a folder: name its files, as in {name}/*.log"
                )));
            }
            let cannot =
                |error: io::Error| Failure::usage(format!("cannot read {name}: {error}: check the path"));
            let file: Box<dyn Read> = if path == Path::new("-") {
                Box::new(io::stdin())
            } else {
                Box::new(File::open(path).map_err(cannot)?)
            };
            let mut reader = decoded(file, encoding).map_err(|encoding| {
                Failure::usage(format!(
                    "no encoding is called `{encoding}`: say --encoding koi8-r, for example"
                ))
            })?;
            let beginning = reader.fill_buf().map_err(cannot)?.trim_ascii_start();
            if let Some((_, program)) = PACKED.iter().find(|(mark, _)| beginning.starts_with(mark)) {
                return Err(Failure::usage(format!(
                    "{name} is compressed: unpack it first, as with `{program}`"
                )));
            }
            let is_json = beginning.starts_with(b"{");
            let day = date.or_else(|| LogDay::of_file_name(path.file_name().and_then(OsStr::to_str)?));
            let (events, unread) = (logs.events, logs.unread);
            let (messages, problems) = if is_json {
                logs.read_export(reader, &name, &path.with_file_name(FILES))?
            } else {
                logs.read_log(LogLines::new(reader, &name, day), clock)?
            };
            if messages.is_empty() && logs.unread > unread {
                return Err(Failure::failed(format!(
                    "no message could be read in {name}, and nothing was sent:\n{}",
                    problems.join("\n")
                )));
            }
            if messages.is_empty() && logs.events == events {
                note(&format!("{name} is empty"));
            }
            for problem in problems.iter().take(UNREAD_SHOWN - shown) {
                note(&format!("skipped: {problem}"));
                shown += 1;
            }
            logs.messages.push(messages);
        }
        if logs.events == 0 && logs.messages.iter().all(Vec::is_empty) {
            return Err(Failure::failed("there is nothing to import: is it the right file?"));
        }
        Ok(logs)
    }

    /// The messages of a log, and the first lines that could not be read.
    fn read_log<R: BufRead>(
        &mut self,
        lines: LogLines<R>,
        clock: Option<Clock>,
    ) -> Result<(Vec<Message>, Vec<String>), Failure> {
        let mut lines = if clock == Some(Clock::Pm) { lines.beginning_after_noon() } else { lines };
        let (mut messages, mut problems) = (Vec::new(), Vec::new());
        for item in lines.by_ref() {
            match item {
                Ok(message) => messages.push(message),
                Err(error @ ImportError::File { .. }) => return Err(Failure::failed(error)),
                Err(error @ ImportError::Line { .. }) => {
                    self.unread += 1;
                    if problems.len() < UNREAD_SHOWN {
                        problems.push(escape(&error.to_string()).into_owned());
                    }
                }
            }
        }
        self.events += lines.events();
        if has_twelve_hours(&lines, clock) {
            lines.twelve_hours().apply(&mut messages);
            self.twelve_hours.push(self.messages.len());
        }
        if let Some(line) = lines.first_guessed() {
            let example =
                messages.iter().find(|message| message.line >= line).map_or("", |message| &*message.text);
            note(&format!(
                "{}: line {line} and maybe others are not UTF-8 and are read as Windows-1252: `{}`. If that looks wrong, name the \
                 encoding, as in --encoding koi8-r",
                lines.file(),
                escape(example)
            ));
        }
        Ok((messages, problems))
    }

    /// The messages of an export in JSON. One that is cut off is no export: what is missing would
    /// go unnoticed.
    fn read_export(
        &mut self,
        reader: impl BufRead,
        name: &str,
        files: &Path,
    ) -> Result<(Vec<Message>, Vec<String>), Failure> {
        let mut messages = Vec::new();
        for value in serde_json::Deserializer::from_reader(reader).into_iter::<Export>() {
            let value = value.map_err(|error| {
                Failure::failed(format!(
                    "{name} is not what `chat history --output json` prints: {error}; nothing was sent"
                ))
            })?;
            for message in value.messages() {
                let line = messages.len() as u64 + 1;
                match message.read(files, line) {
                    _ if message.deleted => self.events += 1,
                    Some(message) => messages.push(message),
                    None => self.unread += 1,
                }
            }
        }
        Ok((messages, Vec::new()))
    }
}

/// Whether a log that was read has a 12-hour clock. Says what had to be guessed.
fn has_twelve_hours<R: BufRead>(lines: &LogLines<R>, clock: Option<Clock>) -> bool {
    let (file, dial) = (lines.file(), lines.twelve_hours());
    match (clock, dial.turn()) {
        (Some(Clock::TwentyFour), _) | (None, None) => false,
        (Some(_), _) if dial.is_possible() => true,
        (Some(_), _) => {
            note(&format!(
                "{file}: its times tell the half of the day themselves, so --clock is not used for it"
            ));
            false
        }
        (None, Some(ClockTurn { line, is_evident: true })) => {
            note(&format!(
                "{file}: its clock has 12 hours, and goes round at line {line}. The first line is taken to be from before \
                 noon: say --clock pm if it is from after noon, or --clock 24 if the clock has 24 hours"
            ));
            true
        }
        (None, Some(ClockTurn { line, .. })) => {
            note(&format!(
                "{file}: the time falls back at line {line}, so the day is not known from there on. If its clock has 12 hours, \
                 say --clock am or --clock pm: the half of the day of its first line"
            ));
            false
        }
    }
}
