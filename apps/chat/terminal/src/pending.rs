//! Describes the outcomes of operations that earlier commands left pending.

use crate::error::CommandError;
use outvote::Outcome;
use outvote_chat::terminal::{escape, escape_name};
use outvote_chat::{ChatAnswer, ChatOperation, Content, Opens};
use outvote_crypto::shell::shell_word;

/// How many characters of a message are quoted to identify it.
const BEGINNING: usize = 40;

/// Describes the outcome of an operation from the outbox, in one line.
pub(crate) fn describe_outbox_outcome(operation: &[u8], outcome: Option<&Outcome>) -> String {
    let what = what(operation);
    match outcome {
        Some(Outcome::Committed(committed)) => {
            sent(&what, committed.answer().and_then(|answer| ChatAnswer::parse(answer).ok()))
        }
        Some(Outcome::Rejected(why)) => {
            format!("{what} had waited and was rejected ({}): {}", why.code, escape(&why.reason))
        }
        _ => format!(
            "{what} was dealt with earlier, and too few replicas still say how: see `outvote chat history`"
        ),
    }
}

/// Describes the outcome of an operation that was queued for encryption.
pub(crate) fn describe_queue_outcome(
    operation: &ChatOperation,
    outcome: Result<ChatAnswer, CommandError>,
) -> String {
    let what = what(&operation.encode());
    match outcome {
        Ok(answer) => sent(&what, Some(answer)),
        Err(failure) if failure.rejection_reason().is_some() => {
            format!("{what} had waited and was {}", escape(&failure.to_string()))
        }
        Err(failure) => format!("{what} had waited and is not sent: {}", escape(&failure.to_string())),
    }
}

fn sent(what: &str, answer: Option<ChatAnswer>) -> String {
    match answer {
        Some(ChatAnswer::Posted { room, index, .. }) => {
            format!(
                "{what} had waited and is sent now: message {index} (its receipt: {})",
                receipt_command(&room, index)
            )
        }
        _ => format!("{what} had waited and is sent now"),
    }
}

fn what(operation: &[u8]) -> String {
    match ChatOperation::decode(operation) {
        Ok(ChatOperation::Post { room, text }) => {
            format!("{} in {}", beginning(&text), escape_name(&room))
        }
        Ok(ChatOperation::PostContent { room, content, .. }) => match Content::read(&content) {
            Some(Content::Text { text, .. }) => format!("{} in {}", beginning(&text), escape_name(&room)),
            Some(Content::File(file)) => format!("{} in {}", escape(&file.name), escape_name(&room)),
            _ => format!("what you wrote in {}", escape_name(&room)),
        },
        Ok(ChatOperation::Register { name }) => format!("the name {}", escape_name(&name)),
        Ok(ChatOperation::CreateRoom { room, .. }) => format!("the room {}", escape_name(&room)),
        Ok(ChatOperation::Join { room }) => format!("your joining {}", escape_name(&room)),
        Ok(ChatOperation::Leave { room }) => format!("your leaving {}", escape_name(&room)),
        Ok(ChatOperation::Invite { room, .. } | ChatOperation::Admit { room, .. }) => {
            format!("your invitation to {}", escape_name(&room))
        }
        Ok(ChatOperation::Remove { room, .. }) => {
            format!("your removing somebody from {}", escape_name(&room))
        }
        Ok(ChatOperation::CreateTicket { opens: Opens::Room { room, .. }, .. }) => {
            format!("your invitation link to {}", escape_name(&room))
        }
        Ok(ChatOperation::RedeemTicket { .. }) => "your coming in by an invitation".into(),
        Ok(ChatOperation::Revoke { .. }) => "the end of an invitation link".into(),
        Ok(ChatOperation::SetDevices { .. }) => "the change of your devices".into(),
        _ => "something that you did".into(),
    }
}

/// Quotes the beginning of a text's first line.
fn beginning(text: &str) -> String {
    let line = text.lines().next().unwrap_or_default();
    let shown: String = line.chars().take(BEGINNING).collect();
    let rest = if shown.len() < text.len() { "..." } else { "" };
    format!("\"{}{rest}\"", escape(&shown))
}

/// Formats the command that fetches a message's receipt. That command also works in private rooms.
pub(crate) fn receipt_command(room: &str, index: u64) -> String {
    format!("`outvote chat show {} {index} --receipt FILE`", shell_word(room))
}
