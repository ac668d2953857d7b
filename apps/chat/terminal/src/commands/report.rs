//! `outvote chat report`: reports a message to its room's owners and moderators.
//!
//! The report is an ordinary direct message to each of them. Nobody else sees it, and the replicas
//! need no special rule for it.

use super::messages::MessageArgs;
use super::text;
use crate::context::CommandContext;
use crate::display::shown_messages;
use crate::error::CommandError;
use crate::output::CommandOutput;
use clap::Args;
use outvote::protocol::{Blob, BoundedVec};
use outvote_chat::sealed::MessageSecret;
use outvote_chat::terminal::{escape, escape_name};
use outvote_chat::view::Timeline;
use outvote_chat::{
    ChatAnswer, ChatOperation, ChatQuestion, Content, EntryView, PersonName, ReadMark, Reported,
};
use outvote_chat_client::e2ee::Device;
use outvote_chat_client::internal::poll_text;
use outvote_chat_client::session::{Reader, unexpected_response};
use serde_json::json;

/// How many characters of the reported text the report quotes.
const QUOTED: usize = 200;

/// Reports a message to the owners and moderators of its room.
///
/// They receive the report as a direct message from you.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat report lobby 12 'sells watches'")]
pub(crate) struct Report {
    #[command(flatten)]
    about: MessageArgs,
    /// Your reason for reporting the message.
    text: Option<String>,
}

impl Report {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let MessageArgs { room: typed, message: index } = self.about;
        let reason = self.text.as_deref().map(text::read).transpose()?;
        let reader = context.reader().await?;
        let room = context.resolve_room(&typed).await?;
        let mut timeline = Timeline::default();
        let entry = reader.message(&room, index).await?;
        let mut stored = reader.stored_entry(&room, index).await?;
        // G93: after a change of the room key, only the edit has the message's text.
        let is_emptied = Content::as_text(&entry.content).is_empty();
        let edit = if is_emptied { reader.proving_entry(&room, &stored, &entry).await? } else { None };
        timeline.take(entry);
        if let Some((stored_edit, edit)) = edit.filter(|(edit, _)| edit.index != index) {
            timeline.take(edit);
            stored = stored_edit;
        }
        let Some(message) = shown_messages(&timeline, &room, 1).pop() else {
            return Err(unexpected_response().into());
        };
        let mut moderators = moderators(context, &room).await?;
        // A report never reaches the person whom it is about.
        moderators.retain(|person| person.key != message.key);
        if moderators.is_empty() {
            return Err(CommandError::usage(format!(
                "there is nobody to report this to: {} has no owner or moderator other than you and the message's \
                 author",
                escape_name(&typed)
            )));
        }
        let described = message.describe();
        let quote: String = poll_text(&described).unwrap_or(&described).chars().take(QUOTED).collect();
        let author = escape_name(&message.author);
        let secret = reader.secret(&room, &stored);
        let mut text =
            format!("reports message {index} of {}, by {author}: \"{quote}\"", escape_name(&typed));
        if let Some(reason) = reason {
            text.push_str(&format!("\n{reason}"));
        }
        let about = Reported { room, index };
        let content = secret.map_or_else(|| about.content(&text), |secret| secret.report(&about, &text));
        for person in &moderators {
            let room = context.open_direct(person.key).await?;
            let content = Blob::new(content.clone()).ok_or_else(|| {
                CommandError::usage(
                    "the report is too long. Shorten the \
                    reason",
                )
            })?;
            let notify = BoundedVec::truncated(vec![person.key]);
            context.execute(&ChatOperation::PostContent { room, notify, content }).await?;
        }
        let names: Vec<_> = moderators.iter().map(|person| escape_name(&person.name)).collect();
        let text = format!("your report was sent to {} as a direct message", names.join(" and "));
        Ok(CommandOutput::new(json!({"told": moderators}), text))
    }
}

/// Decrypts the reported message with the secret in the report, checks its author's signature, and
/// describes the result. No room key is needed. Returns `None` if the report has no secret or the
/// message is unavailable.
pub(super) async fn proof(reader: &Reader, report: &EntryView) -> Option<String> {
    let about = Reported::read(&report.content)?;
    let secret = MessageSecret::in_report(&report.content)?;
    let mut stored =
        reader.stored_entry(&about.room, about.index).await.ok().filter(|stored| !stored.hidden)?;
    let device = Device::of(reader)?;
    device.sync_rooms().await.ok()?;
    reader.verified_names().correct_entry(&mut stored);
    let mut content = device.decrypt_with_secret(&stored, &secret).await.ok()?;
    let mut is_edited = false;
    if content.is_none() {
        // G93: an edit encrypts the message again, so an honest report's secret no longer fits.
        let proving = reader.proving_entry(&about.room, &stored, &stored).await.ok()?;
        is_edited = proving.as_ref().is_none_or(|(entry, _)| entry.index != about.index);
        if let Some((edit, _)) = proving.filter(|_| is_edited) {
            content = device.decrypt_with_secret(&edit, &secret).await.ok()?;
        }
    }
    Some(match content {
        Some(content) => {
            format!(
                "proven: {} wrote \"{}\"",
                escape_name(&stored.author),
                escape(&Content::as_text(&content))
            )
        }
        None if is_edited => "cannot be checked: the author has edited the reported message".into(),
        None => "not proven: the report's evidence does not match the reported message".into(),
    })
}

/// Returns the owners and moderators of a room, excluding the current user.
async fn moderators(context: &CommandContext, room: &str) -> Result<Vec<PersonName>, CommandError> {
    let reader = context.reader().await?;
    let me = context.person().await?;
    let mark = ReadMark { room: room.into(), next: u64::MAX };
    let (ChatAnswer::Summary { summary }, _) = reader.query(&ChatQuestion::Summary { mark }).await? else {
        return Err(unexpected_response().into());
    };
    let mut moderators: Vec<PersonName> = summary.moderators.into_iter().chain(summary.owners).collect();
    moderators.retain(|person| person.key != me);
    // A report reveals the message, so the replicas must not be able to name an outsider.
    if context.is_encrypted(room) {
        let members = Device::for_session(context).await?.verified_members(room).await?;
        moderators.retain(|person| members.iter().any(|entry| entry.person == person.key));
    }
    Ok(moderators)
}
