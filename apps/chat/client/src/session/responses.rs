//! Sends unsigned queries to the chat, and converts its responses and error codes.

use outvote::{Answered, Client, Outcome};
use outvote_chat::{ChatAnswer, ChatError, ChatOperation, ChatQuestion};
use outvote_command::connection::refused;
use outvote_command::failure::Failure;
use outvote_types::{Answer, PublicKey, Sequence};

/// The error code with which an invitation-only chat rejects unregistered users.
pub(crate) const INVITATION_NEEDED: &str = "invitation-needed";

/// Sends an unsigned query, and returns the response on which `f + 1` replicas agreed.
pub(crate) async fn ask(client: &Client, question: &ChatQuestion) -> Result<(ChatAnswer, Sequence), Failure> {
    let Answered { answer, sequence, .. } = client.query(question.encode()).await?;
    match ChatAnswer::parse(&answer) {
        // A replica that cannot decode this program's query must be running an older version.
        Err(ChatError::Refused { code, .. }) if code == "bad-operation" => Err(not_yet()),
        Err(ChatError::Refused { code, .. }) if code == INVITATION_NEEDED => Err(not_invited()),
        _ => Ok((parse(&answer)?, sequence)),
    }
}

/// Returns the error for a feature that the chat's current rules version does not support.
pub(crate) fn not_yet() -> Failure {
    Failure::rejected(
        "not yet: a machine of this chat runs an older version, or has only just started. This works by itself once all of them know it",
    )
}

/// Returns the error for an unregistered user of an invitation-only chat.
pub(crate) fn not_invited() -> Failure {
    let way_in = "this chat is for the invited. Ask somebody in it for a link (`outvote chat invite lobby` makes one), and \
                  say `outvote chat join LINK --as NAME`. A machine's owner says `outvote chat register NAME` in its home";
    refused(INVITATION_NEEDED, way_in)
}

/// Restores the room names and people that blocks omit from an operation's result, using the
/// original operation.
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

/// Returns the error for an unexpected response, whose type does not match the request.
pub(crate) fn misfit() -> Failure {
    Failure::failed(
        "the cluster answered something else than was asked: does it run a newer chat? Update this program",
    )
}
