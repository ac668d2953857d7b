//! Describes the outcomes of operations that earlier commands left pending.

use crate::error::CommandError;
use outvote::client::untyped::Outcome;
use outvote_chat::terminal::{escape, escape_name};
use outvote_chat::{ChatAnswer, ChatOperation, Content, Opens, PollTag};
use outvote_util::shell::shell_word;

/// How many characters of a message are quoted to identify it.
const QUOTED_CHARACTERS: usize = 40;

/// Describes the outcome of an operation from the outbox, in one line.
pub(crate) fn describe_outbox_outcome(operation: &[u8], outcome: Option<&Outcome>) -> String {
    let description = describe_operation(operation);
    match outcome {
        Some(Outcome::Committed(committed)) => {
            describe_sent(&description, committed.answer().and_then(|answer| ChatAnswer::parse(answer).ok()))
        }
        Some(Outcome::Rejected(error)) => {
            format!(
                "{description} was pending and has been rejected ({}): {}",
                error.code,
                escape(&error.reason)
            )
        }
        _ => format!(
            "{description} was processed earlier, but its result is no longer available. Check `outvote chat history`"
        ),
    }
}

/// Describes the outcome of an operation that was queued for encryption.
pub(crate) fn describe_queue_outcome(
    operation: &ChatOperation,
    outcome: Result<ChatAnswer, CommandError>,
) -> String {
    let description = describe_operation(&operation.encode());
    match outcome {
        Ok(answer) => describe_sent(&description, Some(answer)),
        Err(failure) if failure.rejection_reason().is_some() => {
            format!("{description} was pending and has been {}", escape(&failure.to_string()))
        }
        Err(failure) => {
            format!("{description} was pending and could not be sent: {}", escape(&failure.to_string()))
        }
    }
}

fn describe_sent(description: &str, answer: Option<ChatAnswer>) -> String {
    match answer {
        Some(ChatAnswer::Posted { room, index, .. }) => {
            format!(
                "{description} was pending and has now been sent: message {index} (its receipt: {})",
                receipt_command(&room, index)
            )
        }
        _ => format!("{description} was pending and has now been sent"),
    }
}

fn describe_operation(operation: &[u8]) -> String {
    match ChatOperation::decode(operation) {
        Ok(ChatOperation::PostContent { room, notify, content })
            if matches!(PollTag::of(&notify, &content), Some(PollTag::Vote { .. })) =>
        {
            format!("your vote in {}", escape_name(&room))
        }
        Ok(ChatOperation::Post { room, text }) => {
            format!("{} in {}", quote_start(&text), escape_name(&room))
        }
        Ok(
            ChatOperation::PostContent { room, content, .. } | ChatOperation::PostBlob { room, content, .. },
        ) => match Content::read(&content) {
            Some(Content::Text { text, .. }) => format!("{} in {}", quote_start(&text), escape_name(&room)),
            Some(Content::File(file)) => format!("{} in {}", escape(&file.name), escape_name(&room)),
            Some(Content::Blob(file)) => format!("{} in {}", escape(&file.name), escape_name(&room)),
            _ => format!("your message in {}", escape_name(&room)),
        },
        Ok(ChatOperation::Register { name }) => format!("the name {}", escape_name(&name)),
        Ok(ChatOperation::CreateRoom { room, .. }) => format!("the room {}", escape_name(&room)),
        Ok(ChatOperation::Join { room }) => format!("your request to join {}", escape_name(&room)),
        Ok(ChatOperation::Leave { room }) => format!("your request to leave {}", escape_name(&room)),
        Ok(ChatOperation::Invite { room, .. } | ChatOperation::Admit { room, .. }) => {
            format!("your invitation to {}", escape_name(&room))
        }
        Ok(ChatOperation::Remove { room, .. }) => {
            format!("your request to remove a member from {}", escape_name(&room))
        }
        Ok(ChatOperation::CreateTicket { opens: Opens::Room { room, .. }, .. }) => {
            format!("your invitation link to {}", escape_name(&room))
        }
        Ok(ChatOperation::RedeemTicket { .. }) => "your request to join with an invitation".into(),
        Ok(ChatOperation::Revoke { .. }) => "your request to revoke an invitation link".into(),
        Ok(ChatOperation::SetDevices { .. }) => "your change to your devices".into(),
        Ok(ChatOperation::SetProfile { .. }) => "your change to your profile".into(),
        Ok(ChatOperation::CertifyPoll { index, .. }) => format!("your request to certify poll {index}"),
        _ => "an earlier request".into(),
    }
}

/// Quotes the beginning of a text's first line.
fn quote_start(text: &str) -> String {
    let line = text.lines().next().unwrap_or_default();
    let shown: String = line.chars().take(QUOTED_CHARACTERS).collect();
    let rest = if shown.len() < text.len() { "..." } else { "" };
    format!("\"{}{rest}\"", escape(&shown))
}

/// Formats the command that fetches a message's receipt. That command also works in private rooms.
pub(crate) fn receipt_command(room: &str, index: u64) -> String {
    format!("`outvote chat show {} {index} --receipt FILE`", shell_word(room))
}
