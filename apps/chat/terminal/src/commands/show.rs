//! `outvote chat show`: prints the details of one message.

use super::messages::MessageArgs;
use super::report;
use crate::context::CommandContext;
use crate::display::{DisplayedMessage, ShownItem, name_for_stdout, note_voters, result_lines};
use crate::error::CommandError;
use crate::old_receipts::OldReceipts;
use crate::output::CommandOutput;
use crate::pending::receipt_command;
use clap::Args;
use outvote::PublicKey;
use outvote_chat::import::LogTime;
use outvote_chat::sealed::MessageSecret;
use outvote_chat::terminal::{escape_lines, escape_name};
use outvote_chat::view::{Item, People, Timeline};
use outvote_chat::{ChatAnswer, ChatQuestion, EntryView};
use outvote_chat_client::session::{Reader, unexpected_response};
use outvote_operator::unstable::console::replace_file;
use std::collections::BTreeMap;
use std::path::PathBuf;

/// The indentation of a text's continuation lines.
const INDENT: usize = 2;
const NO_RECEIPT_AFTER_MIGRATION: &str = "this message is from before the chat moved to this cluster, so these replicas have no \
    receipt for it. A receipt that was saved earlier can still be verified with the old committee file";
const NO_RECEIPT_AFTER_EDIT: &str = "this message has no receipt, because it was edited and the edit was \
    deleted. To read the message, leave out --receipt";
const RECEIPT_FORGOTTEN: &str = "this message is too old for a receipt, because the replicas no longer store \
    its block. A receipt that was saved earlier is still valid. To read the message, leave out --receipt";

/// Shows the details of a message: its text, its reactions and its receipt.
///
/// Also shows the message that it replies to, and the people whom it mentions.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat show lobby 12")]
pub(crate) struct Show {
    #[command(flatten)]
    target: MessageArgs,
    /// Saves the message's receipt in this file. A receipt proves offline that the replicas
    /// committed the message, or its latest edit. In an encrypted room, this also prints the secret
    /// that decrypts the message in the receipt.
    #[arg(long, value_name = "FILE")]
    receipt: Option<PathBuf>,
}

impl Show {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let MessageArgs { room: typed, message: index } = self.target;
        let reader = context.reader().await?;
        let room = context.resolve_room(&typed).await?;
        let entry = reader.message(&room, index).await?;
        let stored = reader.stored_entry(&room, index).await?;
        let (stored, proving) = match reader.proving_entry(&room, &stored, &entry).await? {
            Some(proving) => proving,
            None if self.receipt.is_some() => return Err(CommandError::failed(NO_RECEIPT_AFTER_EDIT)),
            None => (stored, entry.clone()),
        };
        let secret = reader.secret(&room, &stored).filter(|_| self.receipt.is_some());
        let receipt = match (reader.block(stored.sequence), &self.receipt) {
            (Some(block), Some(file)) => {
                let payloads = reader.receipt_payloads(&room, &stored, &proving).await?;
                let receipt = OldReceipts::new(&reader, &room)
                    .fetch(stored.index, block, stored.position, payloads)
                    .await?;
                let receipt = receipt.ok_or_else(|| CommandError::failed(RECEIPT_FORGOTTEN))?;
                replace_file(file, receipt.to_json().as_bytes())?;
                format!("its receipt is in {}{}", file.display(), secret_hint(secret))
            }
            (Some(_), None) => format!("its receipt: {}", receipt_command(&typed, index)),
            (None, Some(_)) => return Err(CommandError::failed(NO_RECEIPT_AFTER_MIGRATION)),
            (None, None) => NO_RECEIPT_AFTER_MIGRATION.into(),
        };
        let proof = report::proof(&reader, &entry).await;
        let (timeline, mut names) = timeline_of(&reader, &room, entry).await?;
        let item =
            ShownItem::load(&reader, &room, timeline.item(index).ok_or_else(unexpected_response)?).await;
        let mut people = context.people_for_messages(&reader).await;
        item.poll.iter().for_each(|poll| note_voters(poll, &mut people));
        let result = item.poll.as_ref().map(|poll| result_lines(poll, &people)).unwrap_or_default();
        let message = DisplayedMessage::with_details(&room, item, &people).ok_or_else(unexpected_response)?;
        for key in &message.notify {
            if !names.contains_key(key)
                && let (ChatAnswer::Identity { identity }, _) =
                    reader.query(&ChatQuestion::Identity { key: *key }).await?
            {
                names.insert(*key, identity.name);
            }
        }
        let mut details =
            format_details(&message, people, &names, quote_parent(&reader, &room, &message).await);
        details.extend(result.iter().map(|line| format!("\n{line}")));
        details.extend(proof.map(|proof| format!("\n{proof}")));
        let mut value = serde_json::to_value(&message).map_err(CommandError::failed)?;
        if let Some(secret) = secret {
            value["secret"] = hex::encode(secret.0).into();
        }
        Ok(CommandOutput::new(value, format!("{details}\n{receipt}")))
    }
}

/// Returns a timeline of one message with its edits and reactions, and the names of their authors.
pub(super) async fn timeline_of(
    reader: &Reader,
    room: &str,
    message: EntryView,
) -> Result<(Timeline, BTreeMap<PublicKey, String>), CommandError> {
    let index = message.index;
    let mut names = BTreeMap::from([(message.key, message.author.clone())]);
    let mut timeline = Timeline::default();
    timeline.take(message);
    for update in reader.updates_of(room, index).await? {
        names.insert(update.key, update.author.clone());
        timeline.take(update);
    }
    Ok((timeline, names))
}

/// Formats the hint on how to decrypt a receipt's message. It is empty if the message is not
/// encrypted.
pub(super) fn secret_hint(secret: Option<MessageSecret>) -> String {
    let details = |secret: MessageSecret| {
        format!(
            "; `outvote receipt verify` shows its text with --secret {}\nwarning: anybody who has this secret and \
             the receipt can read this message, though no other. Share the secret only to reveal the text",
            hex::encode(secret.0)
        )
    };
    secret.map(details).unwrap_or_default()
}

/// Returns a quote of the message that `message` replies to, if it is available.
async fn quote_parent(reader: &Reader, room: &str, message: &DisplayedMessage) -> Option<String> {
    let index = message.reply?;
    let mut timeline = Timeline::default();
    timeline.take(reader.entry(room, index).await.ok()?);
    match ShownItem::load(reader, room, timeline.item(index)?).await.item {
        Item::Message(answered) => Some(answered.quoted()),
        Item::Change(_) => None,
    }
}

fn format_details(
    message: &DisplayedMessage,
    mut people: People,
    names: &BTreeMap<PublicKey, String>,
    answered: Option<String>,
) -> String {
    names.iter().for_each(|(key, name)| people.note(*key, name));
    let names_of = |keys: &[PublicKey]| {
        let names = keys.iter().filter_map(|key| Some(name_for_stdout(&people, key, names.get(key)?)));
        names.collect::<Vec<_>>().join(", ")
    };
    let text = |text: &str| escape_lines(text, INDENT);
    let time = LogTime::of_agreed(message.time_us);
    let mut lines = vec![
        format!(
            "#{} by {}, {time} UTC",
            message.index,
            name_for_stdout(&people, &message.key, &message.author)
        ),
        format!("  {}", text(&message.text_with_file_name())),
    ];
    lines.extend(
        message.nick.as_ref().map(|nick| format!("imported, originally written by {}", escape_name(nick))),
    );
    lines.extend(message.written_us.map(|time_us| format!("written {} UTC", LogTime::of_agreed(time_us))));
    lines.extend(answered.map(|answered| format!("in reply to {answered}")));
    lines.extend(message.first_text.as_ref().map(|first| format!("original text: {}", text(first))));
    let reactions = message.reactions.iter();
    lines.extend(reactions.map(|one| format!("{} by {}", text(&one.symbol), names_of(&one.keys))));
    if !message.notify.is_empty() {
        lines.push(format!("mentions {}", names_of(&message.notify)));
    }
    if let Some(file) = &message.file {
        let media = escape_name(&file.media);
        lines.push(format!("{} bytes, {media}. Download it with `outvote chat fetch`", file.size));
    }
    lines.join("\n")
}
