//! `outvote chat send`: sends one message, optionally attaching a file and saving a receipt.

use super::show::secret_hint;
use super::{file, messages, text};
use crate::context::CommandContext;
use crate::error::CommandError;
use crate::old_receipts::OldReceipts;
use crate::output::CommandOutput;
use crate::pending::receipt_command;
use clap::Args;
use outvote_chat::ChatAnswer;
use outvote_chat::terminal::escape_name;
use outvote_chat_client::rooms::Intent;
use outvote_chat_client::session::{Sent, unexpected_response};
use outvote_operator::unstable::commands::unless_stopped;
use outvote_operator::unstable::console::{note, replace_file};
use serde_json::json;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::time::timeout;

/// How long a stopped command waits for the replicas to free its upload's storage.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(3);
/// The notes that explain what Ctrl-C did not cancel.
const STILL_QUEUED: &str = "the replicas may already have the message, so it cannot be cancelled. If it is still \
                            pending, your next command sends it. `outvote chat delete` removes it afterwards";
const STILL_PENDING: &str =
    "the unfinished uploads are still pending, and `outvote chat send` continues them";

/// Sends a message, file or picture to a room.
///
/// Write @NAME in the text to notify somebody. Without arguments, the command retries earlier
/// messages that the replicas have not confirmed yet, and continues interrupted uploads.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat send lobby 'good morning' --receipt morning.json\n         \
    outvote chat send @ben 'our cat' --file cat.jpg\n         \
    make 2>&1 | tail | outvote chat send builds -")]
pub(crate) struct Send {
    /// The room, or @NAME to send a direct message to that person.
    room: Option<String>,
    /// The message, in quotes. It may begin with a dash. Pass `-` to read it from standard input.
    text: Option<String>,
    /// Any further words, which are collected only to report that the text needs quotes.
    #[arg(hide = true)]
    more: Vec<String>,
    /// Attaches a file or picture of up to 100 MiB. Metadata such as the location is removed from
    /// JPEG, PNG, WebP and GIF pictures, and from most MP4, QuickTime, WebM and Matroska videos.
    /// Any other photo or video is refused, because it may contain a location.
    #[arg(long, value_name = "PATH")]
    file: Option<PathBuf>,
    /// Attaches a file unchanged, including metadata such as the place where a photo was taken.
    #[arg(long, value_name = "PATH", conflicts_with = "file")]
    original: Option<PathBuf>,
    /// Saves the message's receipt in this file. A receipt proves offline that the replicas
    /// committed the message.
    #[arg(long, value_name = "FILE")]
    receipt: Option<PathBuf>,
}

impl Send {
    /// Returns `None` unless the command sends a text. An upload outlasts any early response.
    pub(super) fn intent(&self) -> Option<Intent> {
        let text = self.text.clone().filter(|_| self.file.is_none() && self.original.is_none())?;
        Some(Intent::Post { room: self.room.clone()?, text })
    }

    pub(super) async fn run(mut self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let Some(typed) = self.room.take() else { return send_pending(context).await };
        let text = self.text()?;
        context.device_key()?;
        let room = context.resolve_room_for_sending(&typed).await?;
        let result = match self.original.as_ref().or(self.file.as_ref()) {
            Some(path) => {
                let (attachment, source) = file::prepare(path, text, self.original.is_some())?;
                // Stopping drops the upload, which cancels it and tells the user.
                let sending = async {
                    Ok(context.send_file(&room, attachment, source, context.transfer_progress()).await)
                };
                let finished = unless_stopped(Box::pin(sending)).await;
                if finished.is_err() {
                    // If the replicas are unreachable, the next upload frees the storage.
                    let _ = timeout(RELEASE_TIMEOUT, context.release_cancelled_uploads()).await;
                }
                finished?
            }
            None => {
                let operation = context.compose_text(room.clone(), text).await;
                let sending = unless_stopped(async { Ok(context.send(&operation).await) });
                sending.await.inspect_err(|_| note(STILL_QUEUED))?
            }
        };
        let result = result.map_err(CommandError::from);
        if let Err(failure) = &result
            && let Some(file) = &self.receipt
            && failure.is_pending()
        {
            note(&format!(
                "no receipt was saved to {}, because the message is still pending. The command that sends it later \
                 will show how to get the receipt",
                file.display()
            ));
        }
        let Sent { answer, sequence: block, payload, .. } = result?;
        let ChatAnswer::Posted { index, sequence, position, .. } = &answer else {
            return Err(unexpected_response().into());
        };
        // Show a direct message room as the typed `@NAME` instead of its internal name.
        let shown = escape_name(if typed.starts_with('@') { &typed } else { &room });
        let mut summary = format!("sent: message {index} of {shown} (block {sequence})");
        let mut secret = None;
        if let Some(file) = &self.receipt {
            let reader = context.reader().await?;
            let kept =
                match OldReceipts::new(&reader, &room).fetch(*index, block, *position, vec![payload]).await {
                    Ok(Some(receipt)) => {
                        replace_file(file, receipt.to_json().as_bytes()).map_err(CommandError::from)
                    }
                    Ok(None) => Err(CommandError::failed("the replicas no longer store its block")),
                    Err(error) => Err(error.into()),
                };
            // Make clear that the message was sent, or the user would send it a second time.
            kept.map_err(|reason| {
                CommandError::failed(format!(
                    "the message was sent, but its receipt could not be saved: {reason}. Get the receipt with {}",
                    receipt_command(&typed, *index)
                ))
            })?;
            if context.is_encrypted(&room) {
                secret = reader.secret(&room, &reader.stored_entry(&room, *index).await?);
            }
            summary.push_str(&format!("; the receipt is in {}{}", file.display(), secret_hint(secret)));
        }
        messages::warn_if_no_key(context, &room).await;
        let mut output = CommandOutput::of(&answer, summary)?;
        if let Some(secret) = secret {
            output.value["secret"] = hex::encode(secret.0).into();
        }
        Ok(output)
    }

    /// Returns the message text, which may be empty if a file is attached.
    fn text(&mut self) -> Result<String, CommandError> {
        match (self.text.take(), self.more.is_empty()) {
            (Some(text), true) => text::read(&text),
            (None, _) if self.file.is_some() || self.original.is_some() => Ok(String::new()),
            (None, _) => Err(CommandError::usage(
                "the message text is missing. Put it in quotes after the room name, or pass `-` to read it from \
                 standard input",
            )),
            (Some(_), false) => Err(CommandError::usage(
                "the text is more than one word, so it needs quotes: outvote chat send ROOM 'your message'",
            )),
        }
    }
}

/// Sends all pending requests and reports their outcomes.
async fn send_pending(context: &CommandContext) -> Result<CommandOutput, CommandError> {
    let outcomes: Arc<Mutex<Vec<(bool, String)>>> = Arc::default();
    let collected = Arc::clone(&outcomes);
    let progress = context.transfer_progress();
    context.listen(Arc::new(move |is_rejected, text| {
        collected.lock().unwrap_or_else(PoisonError::into_inner).push((is_rejected, text));
    }));
    let pushed = match context.with_deadline(context.send_queued()).await {
        Ok(()) => {
            let resuming = unless_stopped(async { Ok(context.resume_uploads(progress).await) });
            resuming.await.inspect_err(|_| note(STILL_PENDING))?.map_err(CommandError::from)
        }
        Err(error) => Err(error.into()),
    };
    let outcomes = std::mem::take(&mut *outcomes.lock().unwrap_or_else(PoisonError::into_inner));
    let (rejected, lines): (Vec<bool>, Vec<String>) = outcomes.into_iter().unzip();
    if lines.is_empty() && pushed.is_ok() {
        return Err(CommandError::usage(
            "there are no pending messages. To send a new one, give the room and the text: outvote chat send ROOM \
             'TEXT'",
        ));
    }
    let text = lines.join("\n");
    let refusal = || CommandError::rejected("some pending requests were rejected and will not be sent again");
    let failure = pushed.err().or_else(|| rejected.contains(&true).then(refusal));
    Ok(CommandOutput { failure, ..CommandOutput::new(json!({"sent": lines}), text) })
}
