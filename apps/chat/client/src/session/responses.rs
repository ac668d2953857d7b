//! Sends unsigned queries to the chat, and converts its responses and error codes.

use crate::error::{Error, ErrorKind, Remedy};
use crate::notice::UPGRADING;
use outvote_chat_core::{ChatAnswer, ChatError, ChatOperation, ChatQuestion};
use outvote_sdk::client::untyped::{Outcome, QueryResponse};
use outvote_sdk::protocol::Sequence;
use outvote_sdk::{Answer, Client, PublicKey};

/// The error code with which an invitation-only chat rejects unregistered users.
pub(super) const INVITATION_NEEDED: &str = "invitation-needed";

/// Sends an unsigned query, and returns the response on which `f + 1` replicas agreed.
pub(crate) async fn query_unsigned(
    client: &Client,
    query: &ChatQuestion,
) -> Result<(ChatAnswer, Sequence), Error> {
    let QueryResponse { answer, sequence, .. } = client.query_stale(query.encode()).await?;
    match ChatAnswer::parse(&answer) {
        // An earlier rules version does not know this query.
        Err(ChatError::Refused { code, .. }) if code == "bad-operation" => Err(upgrade_required()),
        Err(ChatError::Refused { code, .. }) if code == INVITATION_NEEDED => Err(invitation_required()),
        _ => Ok((parse_answer(&answer)?, sequence)),
    }
}

/// Returns the chat's rules version. Version 1 is recognised by not understanding the query.
pub(super) async fn rules_version(client: &Client) -> Result<u16, Error> {
    Ok(version_in(&client.query_stale(ChatQuestion::Rules {}.encode()).await?))
}

/// Returns the rules version from the response to an unsigned `Rules` query.
pub(super) fn version_in(response: &QueryResponse) -> u16 {
    match ChatAnswer::parse(&response.answer) {
        Ok(ChatAnswer::Rules { version, .. }) => version,
        _ => 1,
    }
}

/// Returns the error for a request that has to wait for the newest rules version.
pub(super) fn upgrade_required() -> Error {
    Error::new(ErrorKind::Unsupported, format!("{UPGRADING}. Try again afterwards"))
}

/// Returns the error for an unregistered user of an invitation-only chat.
pub fn invitation_required() -> Error {
    let reason = "this chat is invitation-only. Ask one of its users for an invitation link";
    Error::rejected(INVITATION_NEEDED, reason).with_remedy(Remedy::JoinWithLink)
}

/// Restores the room names and people that blocks omit from an operation's result, using the
/// original operation.
pub(crate) fn complete_outcome(by: &PublicKey, operation: &[u8], outcome: &mut Outcome) {
    let Ok(operation) = ChatOperation::decode(operation) else { return };
    match outcome {
        Outcome::Committed(committed) => {
            for result in &mut committed.results {
                result.answer = operation.completed(by, &result.answer);
            }
        }
        Outcome::Rejected(error) => {
            let refusal = Answer::refused(&error.code, &error.reason);
            if let Answer::Refused { message, .. } = operation.completed(by, &refusal) {
                error.reason = message;
            }
        }
        Outcome::Pending => {}
    }
}

/// Decodes a response, and converts a refusal into an error.
pub(crate) fn parse_answer(answer: &Answer) -> Result<ChatAnswer, Error> {
    ChatAnswer::parse(answer).map_err(chat_error)
}

fn chat_error(error: ChatError) -> Error {
    match error {
        ChatError::Refused { code, message } => Error::rejected(&code, &message),
        foreign @ ChatError::Foreign(_) => Error::new(ErrorKind::UnexpectedResponse, foreign),
    }
}

/// Returns the error for a signed query to which the replicas never responded at the same block.
pub(super) fn too_busy() -> Error {
    Error::new(
        ErrorKind::Unavailable,
        "the replicas are too busy to agree on a response to this query. Try again",
    )
}

/// Returns the error for an unexpected response, whose type does not match the request.
pub fn unexpected_response() -> Error {
    Error::new(
        ErrorKind::UnexpectedResponse,
        "the replicas sent an unexpected response. They may run a newer version of Outvote, so try updating this program",
    )
}
