//! Asking the chat, and reading what it answers.

use outvote::{Answered, Client};
use outvote_chat::{ChatAnswer, ChatError, ChatQuestion};
use outvote_command::connection::refused;
use outvote_command::failure::Failure;
use outvote_types::{Answer, Sequence};

/// Asks a question; `f + 1` replicas gave the answer alike.
pub(crate) async fn ask(client: &Client, question: &ChatQuestion) -> Result<(ChatAnswer, Sequence), Failure> {
    let Answered { answer, sequence, .. } = client.query(question.encode()).await?;
    match ChatAnswer::parse(&answer) {
        // Only who knows fewer questions takes one of this program for none.
        Err(ChatError::Refused { code, .. }) if code == "bad-operation" => Err(not_yet()),
        _ => Ok((parse(&answer)?, sequence)),
    }
}

/// The failure for what the rules of this chat do not know yet.
pub(crate) fn not_yet() -> Failure {
    Failure::rejected(
        "not yet: a machine of this chat runs an older version, or has only just started. This works by itself once all of them know it",
    )
}

pub(crate) fn parse(answer: &Answer) -> Result<ChatAnswer, Failure> {
    ChatAnswer::parse(answer).map_err(|error| match error {
        ChatError::Refused { code, message } => refused(&code, &message),
        foreign @ ChatError::Foreign(_) => Failure::failed(foreign),
    })
}

/// The failure for an answer to another question than the one that was asked.
pub(crate) fn misfit() -> Failure {
    Failure::failed(
        "the cluster answered something else than was asked: does it run a newer chat? Update this program",
    )
}
