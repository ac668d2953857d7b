//! Opening the files of an import, within the limits on their size, and refusing other formats.

use crate::error::CommandError;
use crate::parsers::{DETECTION_BYTES, Format, decoded};
use encoding_rs::Encoding;
use std::borrow::Cow;
use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// The maximum total size of the files in one import, in bytes. They are held in memory.
const BYTES_MAX: u64 = 256 << 20;
/// The length of the longest byte order mark.
const BYTE_ORDER_MARK_MAX: u64 = 3;
/// The files that hold the messages in a folder from `chat export`, Telegram, WhatsApp or Signal.
const IN_FOLDER: [&str; 8] = [
    "messages.json",
    "result.json",
    "_chat.txt",
    "chat.txt",
    "messages.html",
    "export_results.html",
    "chat.md",
    "main.jsonl",
];
const SUPPORTED: &str = "Supported formats are WhatsApp's text export, Telegram's JSON export, IRC logs, and \
                         the output of `chat export` and `chat history`";

/// A file in a supported format.
pub(super) struct Source {
    pub(super) path: PathBuf,
    /// The path as it is shown in messages.
    pub(super) name: String,
    pub(super) format: Format,
    /// The contents, converted to UTF-8 if the encoding is known.
    pub(super) bytes: Vec<u8>,
    /// The encoding that the user has named, unless a byte order mark overrides it.
    encoding: Option<String>,
}

impl Source {
    /// Reads a file, a folder's message file, or standard input. `used` is the size of the files
    /// that this import has read already.
    pub(super) fn read(path: &Path, encoding: Option<&str>, used: u64) -> Result<Self, CommandError> {
        let path = if path.is_dir() { file_in(path)? } else { path.into() };
        let is_stdin = path == Path::new("-");
        let name = if is_stdin { "standard input".into() } else { path.display().to_string() };
        let cannot =
            |error: io::Error| CommandError::usage(format!("cannot read {name}: {error}. Check the path"));
        let (mut file, size): (Box<dyn Read>, u64) = if is_stdin {
            (Box::new(io::stdin()), 0)
        } else {
            let file = File::open(&path).map_err(cannot)?;
            let size = file.metadata().map_err(cannot)?.len();
            (Box::new(file), size)
        };
        let mut start = Vec::new();
        file.by_ref().take(BYTE_ORDER_MARK_MAX).read_to_end(&mut start).map_err(cannot)?;
        let has_mark = Encoding::for_bom(&start).is_some();
        let mut reader = decoded(start.as_slice().chain(file), encoding).map_err(|encoding| {
            CommandError::usage(format!(
                "the encoding `{encoding}` is unknown. Use a name like --encoding koi8-r"
            ))
        })?;
        let mut bytes = Vec::new();
        reader.by_ref().take(DETECTION_BYTES as u64).read_to_end(&mut bytes).map_err(cannot)?;
        let format = Format::detect(&path.file_name().unwrap_or_default().to_string_lossy(), &bytes);
        check_supported(format, &name, &bytes)?;
        let available = BYTES_MAX.saturating_sub(used);
        if size <= available {
            let rest = (available + 1).saturating_sub(bytes.len() as u64);
            bytes.reserve_exact(usize::try_from(if size > 0 { size } else { rest }).unwrap_or(0));
            reader.take(rest).read_to_end(&mut bytes).map_err(cannot)?;
        }
        if size.max(bytes.len() as u64) > available {
            return Err(CommandError::usage(format!(
                "{name} is too large: the files of one import are limited to {} MiB in total, and nothing was \
                 sent. Import fewer files at once, split the file, or export a shorter period or a single chat",
                BYTES_MAX >> 20
            )));
        }
        Ok(Self { path, name, format, bytes, encoding: encoding.filter(|_| !has_mark).map(String::from) })
    }

    /// Returns the contents as text, with U+FFFD in place of any invalid bytes.
    pub(super) fn text(&self) -> Cow<'_, str> {
        String::from_utf8_lossy(&self.bytes)
    }

    /// Returns the error for the first line with bytes that are invalid in the file's encoding.
    pub(super) fn encoding_error(&self) -> Option<CommandError> {
        let valid_bytes = match str::from_utf8(&self.bytes) {
            Err(error) => error.valid_up_to(),
            // The conversion from a named encoding has replaced such bytes already.
            Ok(text) => self.encoding.as_ref().and_then(|_| text.find(char::REPLACEMENT_CHARACTER))?,
        };
        let before = String::from_utf8_lossy(&self.bytes[..valid_bytes]);
        let line = 1 + before.matches(['\n', '\r']).count() - before.matches("\r\n").count();
        Some(CommandError::usage(format!(
            "{}, line {line}: the text is not valid {}, so nothing was sent. If the whole file has another encoding, \
             name it, such as --encoding windows-1252 for Western Europe or --encoding koi8-r for Russian. That \
             option applies to every line of every file, and garbles text in any other encoding, so check the result \
             with --dry-run. To import only the messages that are valid, pass --skip-unreadable",
            self.name,
            self.encoding.as_deref().unwrap_or("UTF-8")
        )))
    }
}

/// The file that holds the messages of an exported folder.
fn file_in(folder: &Path) -> Result<PathBuf, CommandError> {
    let name = folder.display();
    if let Some(file) = IN_FOLDER.iter().map(|file| folder.join(file)).find(|file| file.is_file()) {
        return Ok(file);
    }
    if folder.join("channels.json").is_file() {
        return Err(unsupported(&name.to_string(), "a Slack export"));
    }
    // Android names the file after the chat, in the phone's language.
    let is_whatsapp = |path: &PathBuf| {
        path.extension().is_some_and(|extension| extension == "txt")
            && path.file_name().is_some_and(|name| name.to_string_lossy().contains("WhatsApp"))
    };
    let files = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    match <[PathBuf; 1]>::try_from(files.filter(is_whatsapp).take(2).collect::<Vec<_>>()) {
        Ok([file]) => Ok(file),
        Err(_) => Err(CommandError::usage(format!(
            "{name} is a directory that contains no known export. Pass the files in it instead, for example \
             {name}/*.log"
        ))),
    }
}

fn check_supported(format: Format, name: &str, start: &[u8]) -> Result<(), CommandError> {
    let problem = match format {
        Format::Unsupported(kind) => return Err(unsupported(name, kind)),
        Format::Zip => format!(
            "is a compressed ZIP archive{}. Unpack it with `unzip` and import the folder",
            origin_of_archive(name, start)
        ),
        Format::Gzip => "is compressed. Unpack it with `gunzip` first".into(),
        Format::TelegramHtml => {
            "is Telegram's HTML export, which cannot be imported. Export the chat again in \
                                 Telegram Desktop and choose the format \"Machine-readable JSON\""
                .into()
        }
        Format::WhatsAppMarkdown => {
            "is the Markdown version of a WhatsApp export. Import chat.txt from the same export instead"
                .into()
        }
        Format::Binary => "is not a text file. If it is UTF-16 without a byte order mark, pass --encoding \
                           utf-16le"
            .into(),
        _ => return Ok(()),
    };
    Err(CommandError::usage(format!("{name} {problem}. Nothing was sent")))
}

/// Guesses which program created a ZIP archive. This works because ZIP stores file names
/// uncompressed.
fn origin_of_archive(name: &str, start: &[u8]) -> &'static str {
    let names = format!("{name} {}", String::from_utf8_lossy(start));
    let has = |marks: &[&str]| marks.iter().any(|mark| names.contains(mark));
    match () {
        () if has(&["WhatsApp", "chat.txt"]) => ", apparently from WhatsApp",
        () if has(&["Slack", "channels.json"]) => ", apparently from Slack, whose exports are not supported",
        () => "",
    }
}

fn unsupported(name: &str, kind: &str) -> CommandError {
    CommandError::usage(format!(
        "{name} looks like {kind}, which cannot be imported. Nothing was sent. {SUPPORTED}"
    ))
}
