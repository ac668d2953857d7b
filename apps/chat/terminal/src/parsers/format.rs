//! Recognising which program wrote a file, so that no parser is given another program's format.

use super::forms::classify_line;
use super::transcript::{TranscriptMessage, is_note, read_heading};
use super::whatsapp::header::{Delimiter, Header};
use super::whatsapp::markers::is_known_notice;

/// How many bytes at the start of a file [`Format::detect`] examines.
pub const DETECTION_BYTES: usize = 256 << 10;
/// How many lines of a text file are examined.
const DETECTION_LINES: usize = 200;

const SIGNAL: Format = Format::Unsupported("a Signal export");
const SLACK: Format = Format::Unsupported("a Slack export");
const DISCORD: Format = Format::Unsupported("a Discord export");
const ELEMENT: Format = Format::Unsupported("an Element (Matrix) export");

/// JSON keys that together identify a program. The first match counts.
const JSON_KEYS: [(&[&str], Format); 20] = [
    (&["time_us"], Format::OutvoteJson),
    (&["origin_server_ts"], ELEMENT),
    (&["room_name", "export_date"], ELEMENT),
    (&["guild", "channel"], DISCORD),
    (&["Timestamp", "Contents"], DISCORD),
    (&["channel_id", "author"], DISCORD),
    (&["ts"], SLACK),
    (&["team_id"], SLACK),
    (&["is_archived", "creator"], SLACK),
    (&["conversationId"], SIGNAL),
    (&["backupTimeMs"], SIGNAL),
    (&["chatItem"], SIGNAL),
    (&["sender", "body"], SIGNAL),
    (&["sender_name", "timestamp_ms"], Format::Unsupported("a Facebook Messenger or Instagram export")),
    (&["messages", "date"], Format::Telegram),
    (&["messages", "type", "id"], Format::Telegram),
    (&["personal_information"], Format::Telegram),
    (&["about", "list"], Format::Telegram),
    (&["chats", "list"], Format::Telegram),
    (&["left_chats"], Format::Telegram),
];
/// Text in an HTML file that identifies a program.
const HTML_MARKS: [(&str, Format); 6] = [
    ("page_wrap", Format::TelegramHtml),
    ("<title>exported data", Format::TelegramHtml),
    ("chatlog", DISCORD),
    ("mx_", ELEMENT),
    ("signal", SIGNAL),
    ("slack", SLACK),
];

/// The kind of a file that is to be imported.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Format {
    /// The log of an IRC client, or any text that is not recognised as something else.
    IrcLog,
    /// The text that `outvote chat history` prints.
    OutvoteText,
    /// The JSON that `outvote chat history` prints, or any JSON object that is not recognised.
    OutvoteJson,
    /// WhatsApp's text export.
    WhatsApp,
    /// The `chat.md` that WhatsApp Web exports beside `chat.txt`, which cannot be imported.
    WhatsAppMarkdown,
    /// Telegram's JSON export.
    Telegram,
    /// Telegram's HTML export, which cannot be imported.
    TelegramHtml,
    /// A ZIP archive.
    Zip,
    /// A gzip file.
    Gzip,
    /// A file that is not text.
    Binary,
    /// Another format that cannot be imported, with a description such as "a Slack export".
    Unsupported(&'static str),
}

impl Format {
    /// Recognises a file by its name and its first bytes.
    #[must_use]
    pub fn detect(file_name: &str, bytes: &[u8]) -> Self {
        let name = file_name.to_lowercase();
        let bytes = &bytes[..bytes.len().min(DETECTION_BYTES)];
        if bytes.starts_with(b"PK\x03\x04") {
            return Self::Zip;
        }
        if bytes.starts_with(&[0x1f, 0x8b]) {
            return Self::Gzip;
        }
        if name.starts_with("signal") && name.ends_with(".backup") {
            return Self::Unsupported("a Signal backup");
        }
        if name.contains(".db.crypt") {
            return Self::Unsupported("an encrypted WhatsApp backup");
        }
        // A crash can leave a few zero bytes in a log.
        if bytes.len() < 4 * bytes.iter().map(|byte| usize::from(*byte == 0)).sum::<usize>() {
            return Self::Binary;
        }
        let text = String::from_utf8_lossy(bytes);
        let text = text.trim_start();
        let is_array = text.strip_prefix('[').is_some_and(|rest| rest.trim_start().starts_with(['{', ']']));
        if is_array || text.starts_with('{') {
            let found = JSON_KEYS.iter().find(|(keys, _)| keys.iter().all(|key| has_key(text, key)));
            let unknown = if is_array { Self::Unsupported("a JSON list") } else { Self::OutvoteJson };
            return found.map_or(unknown, |(_, format)| *format);
        }
        let lower = text.to_ascii_lowercase();
        if lower.starts_with("<!doctype html") || lower.starts_with("<html") {
            let found = HTML_MARKS.iter().find(|(mark, _)| lower.contains(mark));
            return found.map_or(Self::Unsupported("a web page"), |(_, format)| *format);
        }
        let lines = text.split(['\n', '\r']).filter(|line| !line.trim().is_empty());
        Self::of_text(&name, &lines.take(DETECTION_LINES).collect::<Vec<_>>())
    }

    fn of_text(name: &str, lines: &[&str]) -> Self {
        let first = lines.first().map(|line| line.replace('"', "")).unwrap_or_default();
        let is_second = |start: &str| lines.get(1).is_some_and(|line| line.starts_with(start));
        if first.starts_with("# WhatsApp Chat Export") {
            return Self::WhatsAppMarkdown;
        }
        if is_known_notice(&first) {
            return Self::WhatsApp;
        }
        if first.starts_with("=====") && is_second("Guild:")
            || first.starts_with("AuthorID,Author,Date,")
            || first.starts_with("ID,Timestamp,Contents")
        {
            return DISCORD;
        }
        if first.starts_with("Conversation: ") && is_second("From: ") {
            return SIGNAL;
        }
        if name.contains(" - chat export - ") || is_element_line(&first) {
            return ELEMENT;
        }
        // The first line that some parser understands decides. A title may stand above it.
        for line in lines {
            if read_heading(line).is_some() {
                return Self::OutvoteText;
            }
            let is_irc = classify_line(line).is_ok();
            match Header::parse(line) {
                Some(header) if !is_irc_body(&header) && (header.hour.is_some() || !is_irc) => {
                    return Self::of_header(name, &header, lines);
                }
                _ if is_irc => break,
                _ => {}
            }
        }
        let has_heading = lines.iter().any(|line| read_heading(line).is_some());
        if has_heading || is_transcript_excerpt(lines) { Self::OutvoteText } else { Self::IrcLog }
    }

    /// Several programs write timestamps that resemble WhatsApp's.
    fn of_header(name: &str, first: &Header<'_>, lines: &[&str]) -> Self {
        if name.contains("whatsapp") || name == "_chat.txt" {
            return Self::WhatsApp;
        }
        if first.layout.delimiter == Delimiter::Dash && first.second.is_some() {
            return ELEMENT;
        }
        let is_iso = first.layout.date_separator == '-' && first.date[0] > 31;
        let has_mark = lines.iter().any(|line| line.contains('\u{200e}'));
        if first.layout.delimiter != Delimiter::Brackets || !is_iso || has_mark {
            return Self::WhatsApp;
        }
        let headers: Vec<_> = lines.iter().filter_map(|line| Header::parse(line)).collect();
        let senders = || headers.iter().filter_map(Header::sender_and_text).map(|(sender, _)| sender);
        let is_markdown = name.rsplit('.').next() == Some("md");
        if is_markdown || first.has_comma && first.second.is_none() || senders().any(|sender| sender == "Me")
        {
            return SIGNAL;
        }
        // IRC nicks contain no spaces.
        let is_whatsapp = first.has_comma || senders().any(|sender| sender.contains(' '));
        if is_whatsapp && !headers.iter().any(is_irc_body) { Self::WhatsApp } else { Self::IrcLog }
    }
}

/// Returns true for the output of `chat history` without a date header, as `tail` or `grep` leave
/// it. It may come from a private room, so it must not be taken for a public IRC log.
fn is_transcript_excerpt(lines: &[&str]) -> bool {
    let is_message = |line: &str| {
        TranscriptMessage::read(line, 0)
            .is_some_and(|message| !message.name.starts_with(['<', '*', '-', '=', ' ']))
    };
    lines.iter().any(|line| is_message(line))
        && lines.iter().all(|line| line.starts_with(' ') || is_note(line) || is_message(line))
}

fn is_irc_body(header: &Header<'_>) -> bool {
    header.rest.starts_with(['<', '*', '-', '=', '\t'])
}

/// Returns true for `Mon, Dec 14, 2026, 20:01:07 - rose: hello`.
fn is_element_line(line: &str) -> bool {
    let Some((stamp, _)) = line.split_once(" - ") else { return false };
    let weekday = stamp.split_once(", ").map_or("", |(weekday, _)| weekday.trim_end_matches('.'));
    (2..=4).contains(&weekday.chars().count())
        && weekday.chars().all(char::is_alphabetic)
        && stamp.matches(':').count() == 2
}

/// Inside a JSON string the quotation marks would be escaped, so only keys match.
fn has_key(json: &str, key: &str) -> bool {
    let quoted = format!("\"{key}\"");
    json.match_indices(&quoted).any(|(at, _)| json[at + quoted.len()..].trim_start().starts_with(':'))
}
