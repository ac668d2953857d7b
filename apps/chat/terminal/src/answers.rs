//! Asking the chat, and reading what it answers.

use outvote::{Answered, Client, Outcome};
use outvote_chat::{ChatAnswer, ChatError, ChatOperation, ChatQuestion};
use outvote_command::connection::refused;
use outvote_command::failure::Failure;
use outvote_types::{Answer, PublicKey, Sequence};

/// The code with which strangers are refused.
pub(crate) const INVITATION_NEEDED: &str = "invitation-needed";

/// Asks a question without a signature; `f + 1` replicas gave the answer alike.
pub(crate) async fn ask(client: &Client, question: &ChatQuestion) -> Result<(ChatAnswer, Sequence), Failure> {
    let Answered { answer, sequence, .. } = client.query(question.encode()).await?;
    match ChatAnswer::parse(&answer) {
        // Only who knows fewer questions takes one of this program for none.
        Err(ChatError::Refused { code, .. }) if code == "bad-operation" => Err(not_yet()),
        Err(ChatError::Refused { code, .. }) if code == INVITATION_NEEDED => Err(not_invited()),
        _ => Ok((parse(&answer)?, sequence)),
    }
}

/// The failure for what the rules of this chat do not know yet.
pub(crate) fn not_yet() -> Failure {
    Failure::rejected(
        "not yet: a machine of this chat runs an older version, or has only just started. This works by itself once all of them know it",
    )
}

/// The failure for somebody who is not in a chat that takes an invitation.
pub(crate) fn not_invited() -> Failure {
    let way_in = "this chat is for the invited. Ask somebody in it for a link (`outvote chat invite lobby` makes one), and \
                  say `outvote chat join LINK --as NAME`. A machine's owner says `outvote chat register NAME` in its home";
    refused(INVITATION_NEEDED, way_in)
}

/// Puts back the rooms and people that blocks leave out of what came of an operation.
pub(crate) fn complete(by: &PublicKey, operation: &[u8], outcome: &mut Outcome) {
    let Ok(operation) = ChatOperation::decode(operation) else { return };
    match outcome {
        Outcome::Committed(committed) => {
            for result in &mut committed.results {
                result.answer = operation.completed(by, &result.answer);
            }
        }
        Outcome::Rejected(why) => {
            let refusal = Answer::refused(&why.code, &why.reason);
            if let Answer::Refused { message, .. } = operation.completed(by, &refusal) {
                why.reason = message;
            }
        }
        Outcome::Pending => {}
    }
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
