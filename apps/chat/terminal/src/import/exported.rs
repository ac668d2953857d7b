//! Messages as `--output json` prints them, and as `chat export` and the page write them.

use outvote_chat::import::{LogTime, LoggedFile, Message, read_stamp};
use outvote_chat::view::file_name;
use outvote_chat::{Attachment, Content, MAX_FILE_BYTES, MAX_TEXT_BYTES, Nick, is_name};
use outvote_types::{Digest, WallTime};
use serde::Deserialize;
use std::fs::File;
use std::io::Read as _;
use std::path::Path;
use std::sync::Arc;

/// Characters of a media type that are taken at most.
const MEDIA_CHARACTERS: usize = 120;

/// One value of such a file: of `chat history`, or of `chat tail`.
#[derive(Deserialize)]
#[serde(untagged)]
pub(super) enum Export {
    Room { messages: Vec<Exported> },
    Message(Box<Exported>),
}

/// A message.
#[derive(Deserialize)]
pub(super) struct Exported {
    author: String,
    /// Who said it where its author brought it from.
    #[serde(default)]
    nick: Option<String>,
    text: String,
    time_us: u64,
    #[serde(default)]
    pub(super) deleted: bool,
    /// When it was said elsewhere.
    #[serde(default)]
    said_us: Option<u64>,
    #[serde(default)]
    file: Option<ExportedFile>,
    /// What the page has instead of these two, in hexadecimal.
    #[serde(default)]
    content: String,
}

#[derive(Deserialize)]
struct ExportedFile {
    file: String,
    size: u32,
    name: String,
    media: String,
    width: u16,
    height: u16,
}

impl Export {
    pub(super) fn messages(self) -> Vec<Exported> {
        match self {
            Self::Room { messages } => messages,
            Self::Message(message) => vec![*message],
        }
    }
}

impl Exported {
    /// The message, if the chat takes it. Its file may lie in this folder, under its digest.
    pub(super) fn read(&self, files: &Path, line: u64) -> Option<Message> {
        let bytes = hex::decode(&self.content).unwrap_or_default();
        let (content, nick) = (Content::read(&bytes), Nick::read(&bytes).map(|nick| nick.0));
        let nick = nick.or_else(|| self.nick.clone()).unwrap_or_else(|| self.author.clone());
        let (said, of_page) = match content {
            Some(Content::Text { said, .. }) => (said, None),
            Some(Content::File(file)) => (file.said, Some(Attachment { text: self.text.clone(), ..file })),
            _ => (None, None),
        };
        let about = self.file.as_ref().and_then(|file| self.attachment(file)).or(of_page);
        let text = match &about {
            Some(about) => format!("[file {}] {}", about.name, self.text).trim_end().into(),
            None => self.text.clone(),
        };
        let said = self.said_us.map(WallTime).or(said);
        let (time, text) = match (said, read_stamp(&text)) {
            (Some(said), _) => (LogTime::of_said(said.0), text),
            (None, Some((time, text))) => (time, text.into()),
            (None, None) => (LogTime::of_agreed(self.time_us), text),
        };
        let is_taken = is_name(&nick) && (1..=MAX_TEXT_BYTES).contains(&text.len());
        let file = about.and_then(|about| kept(files, about)).map(Arc::new);
        is_taken.then_some(Message { nick, text, time, line, file })
    }

    fn attachment(&self, file: &ExportedFile) -> Option<Attachment> {
        let ExportedFile { size, width, height, .. } = *file;
        let media = file.media.chars().take(MEDIA_CHARACTERS).collect();
        let (name, text) = (file_name(&file.name, ""), self.text.clone());
        let file = Digest::from_hex(&file.file)?;
        Some(Attachment { file, size, name, media, width, height, text, reply: None, said: None })
    }
}

/// The file, if it lies there whole.
fn kept(files: &Path, about: Attachment) -> Option<LoggedFile> {
    let mut bytes = Vec::new();
    let file = File::open(files.join(about.file.to_hex())).ok()?;
    file.take(u64::from(MAX_FILE_BYTES) + 1).read_to_end(&mut bytes).ok()?;
    let is_whole = bytes.len() == about.size as usize && Digest::of(&bytes) == about.file;
    is_whole.then_some(LoggedFile { about, bytes })
}
