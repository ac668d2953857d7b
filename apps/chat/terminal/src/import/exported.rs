//! Reads the JSON that `chat history`, `chat tail`, `chat export` and the web app write.

use super::capped::{Capped, MESSAGES_MAX};
use super::parsed::{Parsed, SkipReason, SkippedFile};
use super::source::Source;
use crate::error::CommandError;
use outvote::Digest;
use outvote::protocol::WallTime;
use outvote_chat::import::{LogTime, LoggedFile, Message, read_stamp};
use outvote_chat::view::file_name;
use outvote_chat::{Attachment, Content, MAX_BLOB_FILE_BYTES, MAX_FILE_BYTES, MAX_TEXT_BYTES, Nick, is_name};
use serde::Deserialize;
use serde::de::IgnoredAny;
use std::ffi::OsStr;
use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Media types are cut to this many characters.
const MEDIA_CHARACTERS: usize = 120;
/// The maximum total size of one import's small attachments, in bytes. They are held in memory.
const ATTACHED_BYTES_MAX: usize = 512 << 20;
/// The folder beside `messages.json` that holds the attachments.
const FILES: &str = "files";

/// Distinguishes the output of `chat history` from that of `chat tail`, which has one message per
/// line.
#[derive(Deserialize)]
struct Outline {
    messages: Option<IgnoredAny>,
}

#[derive(Deserialize)]
struct Room {
    messages: Capped<Exported>,
}

/// Reads a file. A truncated file is refused, because nobody would notice what is missing.
/// `attached_bytes` counts the attachments of the whole import.
pub(super) fn read(source: &Source, attached_bytes: &mut usize) -> Result<Parsed, CommandError> {
    let name = &source.name;
    let files = source.path.with_file_name(FILES);
    let invalid = |error: serde_json::Error| {
        CommandError::failed(format!(
            "cannot read {name} as the JSON of `chat export` or `chat history`: {error}; nothing was sent"
        ))
    };
    let values = || serde_json::Deserializer::from_slice(&source.bytes);
    let outline = values().into_iter::<Outline>().next().transpose().map_err(invalid)?;
    let rooms: Box<dyn Iterator<Item = serde_json::Result<Room>>> = match outline {
        Some(Outline { messages: Some(_) }) => Box::new(values().into_iter()),
        _ => Box::new(values().into_iter().map(|one| Ok(Room { messages: Capped(vec![one?]) }))),
    };
    let mut parsed = Parsed::default();
    let mut number = 0;
    for room in rooms {
        let Room { messages } = room.map_err(invalid)?;
        for exported in messages.0 {
            number += 1;
            match exported.read(number) {
                _ if exported.deleted => parsed.events += 1,
                Some((mut message, attachment)) => {
                    if let Some(about) = attachment {
                        let path = files.join(exported.file_name().unwrap_or(about.file.to_hex().as_ref()));
                        match load_attachment(&path, about) {
                            Ok(file) => {
                                *attached_bytes += file.bytes.len();
                                parsed.file_paths.insert(file.about.file, path);
                                message.file = Some(Arc::new(file));
                            }
                            Err(skipped) => parsed.skipped_files.push(skipped),
                        }
                    }
                    parsed.messages.push(message);
                }
                None => parsed
                    .add_unreadable(|| format!("{name}, message {number}: its name or text is not valid")),
            }
            if *attached_bytes > ATTACHED_BYTES_MAX {
                return Err(CommandError::usage(format!(
                    "the attachments of up to 1 MiB in one import are limited to {} MiB in total, and nothing was sent. Split {name}, or move \
                     some files out of {} to import only their names",
                    ATTACHED_BYTES_MAX >> 20,
                    files.display()
                )));
            }
        }
        if parsed.messages.len() > MESSAGES_MAX {
            break;
        }
    }
    Ok(parsed)
}

/// One message in an export.
#[derive(Deserialize)]
struct Exported {
    author: String,
    /// The original sender, if the message was itself imported.
    #[serde(default)]
    nick: Option<String>,
    text: String,
    time_us: u64,
    #[serde(default)]
    deleted: bool,
    /// The original time, if the message was itself imported.
    #[serde(default)]
    said_us: Option<u64>,
    #[serde(default)]
    file: Option<ExportedFile>,
    /// The encoded content in hexadecimal, which the web app exports instead of `said_us` and
    /// `file`.
    #[serde(default)]
    content: String,
}

#[derive(Deserialize)]
struct ExportedFile {
    file: String,
    /// The file's place in the export. Exports of earlier releases name a file by its digest.
    #[serde(default)]
    path: Option<PathBuf>,
    size: u32,
    name: String,
    media: String,
    width: u16,
    height: u16,
}

impl Exported {
    /// Converts the message, if it is valid, and returns it with its attachment's description.
    fn read(&self, line: u64) -> Option<(Message, Option<Attachment>)> {
        let bytes = hex::decode(&self.content).unwrap_or_default();
        let content = Content::read(&bytes);
        let nick = Nick::read(&bytes).map(|nick| nick.0);
        let nick = nick.or_else(|| self.nick.clone()).unwrap_or_else(|| self.author.clone());
        let (original_time, of_page) = match content {
            Some(Content::Text { original_time, .. }) => (original_time, None),
            Some(Content::File(file)) => {
                (file.original_time, Some(Attachment { text: self.text.clone(), ..file }))
            }
            Some(Content::Blob(file)) => (file.original_time, None),
            _ => (None, None),
        };
        let about = self.file.as_ref().map(|file| self.attachment(file)).or(of_page);
        let text = match &about {
            Some(about) => format!("[file {}] {}", about.name, self.text).trim_end().into(),
            None => self.text.clone(),
        };
        let original_time = self.said_us.map(WallTime).or(original_time);
        let (time, text) = match (original_time, read_stamp(&text)) {
            (Some(time), _) => (LogTime::from_original_time(time.0), text),
            (None, Some((time, text))) => (time, text.into()),
            (None, None) => (LogTime::of_agreed(self.time_us), text),
        };
        let is_taken = is_name(&nick) && (1..=MAX_TEXT_BYTES).contains(&text.len());
        is_taken.then_some((Message { nick, text, time, line, file: None }, about))
    }

    /// Returns only the last part of the attachment's path, which must not lead out of the export.
    fn file_name(&self) -> Option<&OsStr> {
        self.file.as_ref()?.path.as_ref()?.file_name()
    }

    fn attachment(&self, file: &ExportedFile) -> Attachment {
        let ExportedFile { size, width, height, .. } = *file;
        let media = file.media.chars().take(MEDIA_CHARACTERS).collect();
        let name = file_name(&file.name, "");
        let text = self.text.clone();
        // The web app identifies a blob by its ID. No file has the digest zero.
        let file = Digest::from_hex(&file.file).unwrap_or(Digest::ZERO);
        Attachment { file, size, name, media, width, height, text, reply: None, original_time: None }
    }
}

/// Loads an attachment. A large one is only checked, and is read again when it is sent.
fn load_attachment(path: &Path, about: Attachment) -> Result<LoggedFile, SkippedFile> {
    let mut bytes = Vec::new();
    let reason = match File::open(path) {
        Err(_) => SkipReason::Unreadable,
        Ok(_) if about.size > MAX_BLOB_FILE_BYTES => SkipReason::Size,
        Ok(file) => match file.take(u64::from(about.size) + 1).read_to_end(&mut bytes) {
            Err(_) => SkipReason::Unreadable,
            Ok(size) if size != about.size as usize || Digest::of(&bytes) != about.file => {
                SkipReason::Damaged
            }
            Ok(_) if about.size > MAX_FILE_BYTES => return Ok(LoggedFile { about, bytes: Vec::new() }),
            Ok(_) => return Ok(LoggedFile { about, bytes }),
        },
    };
    Err(SkippedFile { name: about.name, path: path.to_string_lossy().into(), reason })
}
