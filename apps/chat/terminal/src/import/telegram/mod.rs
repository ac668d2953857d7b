//! The `result.json` that Telegram Desktop writes for one chat or for a whole account.

mod entry;
mod repair;
mod rich;

use super::capped::Capped;
use super::parsed::{EXAMPLES_MAX, Parsed};
use super::report::note_namesakes;
use super::source::Source;
use crate::error::CommandError;
use crate::output::counted;
use crate::parsers::{messenger_messages, tag_namesakes};
use entry::Entry;
use outvote_chat::terminal::escape_name;
use outvote_operator::unstable::console::note;
use serde::Deserialize;
use std::collections::BTreeSet;

/// How many chats an error lists.
const CHATS_SHOWN: usize = 30;

/// The export of one chat has `messages`, and the export of an account has lists of chats.
#[derive(Deserialize)]
struct Export {
    name: Option<String>,
    id: Option<i64>,
    messages: Option<Capped<Entry>>,
    chats: Option<ChatList>,
    left_chats: Option<ChatList>,
}

#[derive(Deserialize)]
struct ChatList {
    list: Capped<Chat>,
}

#[derive(Deserialize)]
struct Chat {
    /// Missing for "Saved Messages" and for chats with deleted accounts.
    name: Option<String>,
    id: Option<i64>,
    messages: Capped<Entry>,
}

/// Reads the export. `wanted` is the name or id of a chat in the export of a whole account.
pub(super) fn read(source: &Source, wanted: Option<&str>) -> Result<Parsed, CommandError> {
    let file = &source.name;
    let Export { name, id, messages, chats, left_chats } = serde_json::from_slice(&repair::repaired(&source.bytes)).map_err(|error| {
        CommandError::failed(format!(
            "cannot read {file} as a Telegram export: {error}. If the export was interrupted, repeat it; nothing \
             was sent"
        ))
    })?;
    let single = messages.map(|messages| Chat { name, id, messages });
    let all =
        single.into_iter().chain([chats, left_chats].into_iter().flatten().flat_map(|chats| chats.list.0));
    let chat = choose(all.filter(|chat| !chat.messages.0.is_empty()).collect(), wanted, file)?;
    note(&format!("{file}: a Telegram export of {}", chat.description()));
    let mut parsed = Parsed { is_messenger_export: true, ..Parsed::default() };
    let mut with_media = 0;
    let mut ignored = BTreeSet::new();
    let mut accounts = Vec::new();
    for (entry, number) in chat.messages.0.into_iter().zip(1..) {
        match entry {
            Entry::Message { sender, account, text, time, has_media, unknown_field } => {
                ignored.extend(unknown_field);
                with_media += u64::from(has_media);
                match messenger_messages(&sender, &text, time, number) {
                    Ok(messages) => parsed.messages.extend(messages),
                    Err(reason) => parsed.add_unreadable(|| format!("{file}, message {number}: {reason}")),
                }
                accounts.resize(parsed.messages.len(), account);
            }
            Entry::Service => parsed.events += 1,
            Entry::Unreadable(reason) => {
                parsed.add_unreadable(|| format!("{file}, message {number}: {reason}"))
            }
        }
    }
    note_namesakes(file, &tag_namesakes(&mut parsed.messages, &accounts));
    if with_media > 0 {
        note(&format!(
            "{file}: photos and files are not imported; a placeholder such as [photo] replaces them in {}",
            counted(with_media, "message")
        ));
    }
    if !ignored.is_empty() {
        let fields: Vec<_> = ignored.iter().take(EXAMPLES_MAX).map(|field| escape_name(field)).collect();
        note(&format!("{file}: some messages have fields that are not imported: {}", fields.join(", ")));
    }
    Ok(parsed)
}

impl Chat {
    fn description(&self) -> String {
        let name = self.name.as_deref().map_or_else(|| "a chat without a name".into(), escape_name);
        let id = self.id.map(|id| format!("id {id}, ")).unwrap_or_default();
        format!("{name} ({id}{})", counted(self.messages.0.len() as u64, "message"))
    }
}

/// Selects the one chat to import. Different conversations have different readers, so they are
/// never merged into one room.
fn choose(mut chats: Vec<Chat>, wanted: Option<&str>, file: &str) -> Result<Chat, CommandError> {
    let is_wanted = |chat: &Chat| {
        wanted.is_none_or(|wanted| {
            chat.name.as_deref() == Some(wanted) || chat.id.is_some_and(|id| id.to_string() == wanted)
        })
    };
    let matching: Vec<usize> = (0..chats.len()).filter(|at| is_wanted(&chats[*at])).collect();
    let problem = match (&matching[..], wanted) {
        ([only], _) => return Ok(chats.swap_remove(*only)),
        _ if chats.is_empty() => {
            return Err(CommandError::failed(format!("the Telegram export {file} contains no messages")));
        }
        ([], Some(wanted)) => format!("has no chat called {}", escape_name(wanted)),
        _ => format!("contains {} chats", matching.len()),
    };
    if !matching.is_empty() {
        chats.retain(is_wanted);
    }
    chats.sort_by_key(|chat| std::cmp::Reverse(chat.messages.0.len()));
    let list: Vec<String> = chats.iter().take(CHATS_SHOWN).map(Chat::description).collect();
    Err(CommandError::usage(format!(
        "the Telegram export {file} {problem}, and nothing was sent. Choose one with --chat NAME or --chat ID. The \
         largest are:\n  {}",
        list.join("\n  ")
    )))
}
