//! Commands for replies, reactions, edits, deletions and direct messages.

use super::show::timeline_of;
use super::text;
use crate::context::CommandContext;
use crate::display::{DisplayedMessage, ShownItem, Transcript, latest_items};
use crate::error::CommandError;
use crate::output::CommandOutput;
use clap::Args;
use outvote::protocol::BoundedVec;
use outvote_chat::terminal::escape_name;
use outvote_chat::view::{EDITABLE_US, Item, MAX_SYMBOL_BYTES};
use outvote_chat::{ChatAnswer, ChatOperation, Content, EntryView, PollContent};
use outvote_chat_client::e2ee::Device;
use outvote_operator::unstable::console::note;
use serde_json::json;
use std::time::Duration;
use tokio::time::timeout;

/// How many earlier messages `chat direct` shows.
const DIRECT_SHOWN: u64 = 20;

/// The arguments that select a message in a room.
#[derive(Debug, Args)]
pub(super) struct MessageArgs {
    /// The room, or @NAME for your direct messages with that person.
    pub(super) room: String,
    /// The message's number, as shown by `outvote chat history`.
    #[arg(value_parser = number)]
    pub(super) message: u64,
}

/// Parses a message number, written as `#12` or `12`.
fn number(text: &str) -> Result<u64, String> {
    let number = text.strip_prefix('#').unwrap_or(text).parse();
    number.map_err(|_| "expected a message number, as shown by `outvote chat history ROOM`".into())
}

/// Validates a reaction, which must be short and contain no white space.
fn sign(text: &str) -> Result<String, String> {
    let is_sign = (1..=MAX_SYMBOL_BYTES).contains(&text.len()) && !text.contains(char::is_whitespace);
    let sign = is_sign.then(|| text.into());
    sign.ok_or_else(|| {
        "a reaction must be one emoji or one short word. For longer text, use `outvote chat reply`".into()
    })
}

/// Replies to a message.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat reply lobby 12 'so do I'")]
pub(crate) struct Reply {
    #[command(flatten)]
    to: MessageArgs,
    /// The text of your reply.
    text: String,
}

/// Adds a reaction to a message, or removes your reaction.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat react lobby 12 👍")]
pub(crate) struct React {
    #[command(flatten)]
    to: MessageArgs,
    /// The reaction: an emoji or a short word.
    #[arg(value_parser = sign)]
    sign: String,
    /// Removes the reaction instead of adding it.
    #[arg(long)]
    off: bool,
}

/// Edits one of your messages, up to a day after you sent it.
///
/// The earlier text is erased, but this cannot erase copies that other people have already made.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat edit lobby 12 'good evening'")]
pub(crate) struct Edit {
    #[command(flatten)]
    old: MessageArgs,
    /// The new text.
    text: String,
}

/// Deletes one of your messages, or anybody's message in a room that you moderate.
///
/// This cannot delete copies that other people have already made.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat delete lobby 12")]
pub(crate) struct Delete {
    #[command(flatten)]
    old: MessageArgs,
}

/// Sends a direct message to somebody, or shows your recent direct messages with them.
///
/// The conversation is created if it does not exist yet. You can keep notes by sending direct
/// messages to yourself.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: outvote chat direct ben 'lunch?'\nIn other commands, refer to this conversation as \
    @ben."
)]
pub(crate) struct Direct {
    /// The other person's name.
    #[arg(value_name = "NAME")]
    person: String,
    /// The message to send. Omit it to show the latest messages.
    text: Option<String>,
}

/// The timeout for looking up a referenced message. After the timeout, the
/// message is sent without that information.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(6);

/// Posts `content` in a room and returns the chat's response.
pub(super) async fn post(
    context: &CommandContext,
    room: &str,
    content: &Content,
) -> Result<ChatAnswer, CommandError> {
    Ok(context.execute(&context.compose(room.into(), content).await?).await?.0)
}

/// Fetches the message that a reply, reaction, edit or deletion refers to. Returns `None` if the
/// replicas are unreachable, so that the operation can still be queued.
async fn subject(
    context: &CommandContext,
    room: &str,
    index: u64,
) -> Result<Option<EntryView>, CommandError> {
    let lookup = async { Ok::<_, CommandError>(context.reader().await?.message(room, index).await?) };
    match timeout(LOOKUP_TIMEOUT, lookup).await {
        Ok(Ok(message)) => Ok(Some(message)),
        Ok(Err(failure)) if failure.is_rejection() || failure.is_usage_error() => Err(failure),
        _ => Ok(None),
    }
}

impl Reply {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let MessageArgs { room: typed, message } = self.to;
        let room = context.resolve_room(&typed).await?;
        let text = text::read(&self.text)?;
        let answered = subject(context, &room, message).await?;
        let content = Content::Text { text, reply: Some(message), original_time: None };
        let answer = post(context, &room, &content).await?;
        let recipient = answered.map(|answered| format!(" to {}", escape_name(&answered.author)));
        let recipient = recipient.unwrap_or_default();
        CommandOutput::of(&answer, format!("sent: your reply{recipient} in {}", escape_name(&typed)))
    }
}

impl React {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let MessageArgs { room, message: index } = self.to;
        let room = context.resolve_room(&room).await?;
        subject(context, &room, index).await?;
        let content = Content::Reaction { index, symbol: self.sign, is_on: !self.off };
        let answer = post(context, &room, &content).await?;
        let action = if self.off { "removed your reaction from" } else { "added your reaction to" };
        CommandOutput::of(&answer, format!("sent: {action} message {index}"))
    }
}

impl Edit {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let MessageArgs { room, message: index } = self.old;
        let room = context.resolve_room(&room).await?;
        let text = text::read(&self.text)?;
        // Clients ignore edits of somebody else's message, so sending one would have no effect.
        let old = subject(context, &room, index).await?;
        if let Some(entry) = &old
            && entry.key != context.person().await?
        {
            let author = escape_name(&entry.author).into_owned();
            return Err(CommandError::usage(format!(
                "message {index} was written by {author}, and only its author can edit it"
            )));
        }
        // G78: replicas cannot reject an encrypted edit of a poll, but clients ignore it.
        if old.as_ref().is_some_and(|entry| PollContent::read(&entry.notify, &entry.content).is_some()) {
            let reason = "a poll cannot be edited: delete it and open a new one";
            return Err(CommandError::with_code("poll-is-final", reason));
        }
        // G16: clients also ignore a late edit.
        if let Some(entry) = &old
            && context.cluster_now_us().await > entry.time_us.saturating_add(EDITABLE_US)
        {
            return Err(CommandError::usage(format!(
                "message {index} is more than a day old, so it can no longer be edited. Reply to it, or delete it"
            )));
        }
        if let Some(entry) = &old
            && has_text(context, &room, entry, &text).await
        {
            let value = json!({"kind": "unchanged", "room": room, "index": index});
            return Ok(CommandOutput::new(value, format!("message {index} already has this text")));
        }
        let mut edit = context.compose(room, &Content::Edit { index, text }).await?;
        if let ChatOperation::PostContent { notify, .. } = &mut edit
            && let Some(old) = old
        {
            // Do not notify people whom the original message already notified.
            *notify = BoundedVec::truncated(
                notify.iter().filter(|key| !old.notify.contains(key)).copied().collect(),
            );
        }
        let (answer, _) = context.execute(&edit).await?;
        if let Err(error) = context.finish_edits().await {
            let error = CommandError::from(error);
            let message =
                format!("message {index} is edited, but its earlier text is not erased yet: {error}");
            return Err(error.with_message(message));
        }
        CommandOutput::of(&answer, format!("sent: edited message {index}"))
    }
}

/// Returns true if a message is known to have this text now, after its edits.
async fn has_text(context: &CommandContext, room: &str, message: &EntryView, text: &str) -> bool {
    let current = async {
        let (timeline, _) = timeline_of(&context.reader().await.ok()?, room, message.clone()).await.ok()?;
        timeline.item(message.index)
    };
    matches!(timeout(LOOKUP_TIMEOUT, current).await, Ok(Some(Item::Message(current))) if current.text == text)
}

impl Delete {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let MessageArgs { room, message: index } = self.old;
        let room = context.resolve_room(&room).await?;
        let entry = subject(context, &room, index).await.ok().flatten();
        let answer = context.delete_message(&room, index, entry.as_ref()).await?;
        CommandOutput::of(&answer, format!("message {index} is deleted"))
    }
}

/// Prints a note if the other person in a direct message room has no encryption key yet. That is so
/// for a user who has not opened the chat since it got encryption, or whom an import has created.
pub(super) async fn warn_if_no_key(context: &CommandContext, room: &str) {
    if let Ok(device) = Device::for_session(context).await
        && let Some(name) = device.member_without_key(room).await
    {
        note(&format!(
            "{} has no encryption key yet. They can read this message after they have opened the chat, and you have \
             opened it again",
            escape_name(&name)
        ));
    }
}

impl Direct {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let text = self.text.as_deref().map(text::read).transpose()?;
        let person = context.resolve_recipient(&self.person).await?;
        if let Some(text) = text {
            let room = context.direct_room_for_sending(person).await?;
            let answer = post(context, &room, &Content::text(text)).await?;
            warn_if_no_key(context, &room).await;
            return CommandOutput::of(
                &answer,
                format!("sent: direct message to {}", escape_name(&self.person)),
            );
        }
        let room = context.open_direct(person).await?;
        let reader = context.reader().await?;
        let timeline = reader.latest_messages(&room, None, DIRECT_SHOWN).await?.0;
        let mut transcript = Transcript::with_people(context.people_for_messages(&reader).await);
        let mut lines = Vec::new();
        let mut messages = Vec::new();
        for item in latest_items(&timeline, DIRECT_SHOWN) {
            if matches!(item, Item::Message(_)) {
                let item = ShownItem::load(&reader, &room, item).await;
                lines.push(transcript.format_item(&item));
                messages.extend(DisplayedMessage::with_details(&room, item, transcript.people()));
            }
        }
        let summary = if messages.is_empty() {
            format!("no messages yet. Send one with `outvote chat direct {} TEXT`", self.person)
        } else {
            lines.join("\n")
        };
        Ok(CommandOutput::new(json!({"room": room, "messages": messages}), summary))
    }
}
