//! Shows a few decoded messages in a dry run. No program can tell whether text was decoded with the
//! right encoding, but its reader can.

use super::logs::Logs;
use outvote_chat::import::Message;
use outvote_chat::terminal::escape;
use outvote_operator::unstable::console::note;

/// How many messages of each file are shown.
const SAMPLES_MAX: usize = 5;
/// How many characters of a message's text are shown.
const SHOWN_CHARACTERS: usize = 80;

/// Prints samples from each file that has non-ASCII letters.
pub(super) fn note_all(logs: &Logs) {
    for (name, messages) in logs.names.iter().zip(&logs.messages) {
        let lines: Vec<String> = samples(messages).map(excerpt).collect();
        if !lines.is_empty() {
            note(&format!(
                "{name}: check that these letters were decoded correctly:\n  {}",
                lines.join("\n  ")
            ));
        }
    }
}

/// Returns the position, in characters, of the first letter that depends on the encoding.
fn first_letter(text: &str) -> Option<usize> {
    // Most texts are ASCII, which is much faster to check.
    if text.is_ascii() {
        None
    } else {
        text.chars().position(|sign| !sign.is_ascii() && sign.is_alphabetic())
    }
}

/// Chooses messages from the first to the last, because a log's encoding may change over the years.
fn samples(messages: &[Message]) -> impl Iterator<Item = &Message> {
    let has_letter =
        |message: &&Message| first_letter(&message.text).or(first_letter(&message.nick)).is_some();
    let all: Vec<&Message> = messages.iter().filter(has_letter).collect();
    let count = all.len().min(SAMPLES_MAX);
    (0..count).map(move |sample| all[sample * (all.len() - 1) / (count - 1).max(1)])
}

/// Returns the sender, and the part of the text around its first non-ASCII letter.
fn excerpt(Message { nick, text, .. }: &Message) -> String {
    let start = first_letter(text).unwrap_or(0).saturating_sub(SHOWN_CHARACTERS / 2);
    let shown: String = text.chars().skip(start).take(SHOWN_CHARACTERS).collect();
    escape(&format!("<{nick}> {}", shown.replace('\n', " "))).into_owned()
}
