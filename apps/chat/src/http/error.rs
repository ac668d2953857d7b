//! Refusals and failures in the shape that all HTTP errors have.

use crate::answer::{ChatAnswer, ChatError};
use crate::question::ChatQuestion;
use axum::http::StatusCode;
use outvote_client::ClientError;
use outvote_node::{ApiError, NodeHandle};
use outvote_types::Sequence;

/// Asks this replica's own state.
pub(crate) async fn ask(handle: &NodeHandle, question: &ChatQuestion) -> Result<ChatAnswer, ApiError> {
    ask_bytes(handle, question.encode()).await.map(|(_, answer)| answer)
}

/// The same for a question as somebody sent it, with how far the state had come.
pub(crate) async fn ask_bytes(
    handle: &NodeHandle,
    question: Vec<u8>,
) -> Result<(Sequence, ChatAnswer), ApiError> {
    let Some((sequence, answer)) = handle.query(question).await else {
        let hint = "ask another replica, or try again in a second";
        return Err(ApiError::unavailable("this replica repairs its state or stops", hint));
    };
    Ok((sequence, ChatAnswer::parse(&answer).map_err(from_chat)?))
}

/// The codes, and what a browser is told with them: the status and the cure.
const CODES: [(&str, StatusCode, &str); 26] = [
    ("invitation-needed", StatusCode::FORBIDDEN, super::door::WAY_IN),
    ("signature-missing", StatusCode::FORBIDDEN, "sign the question, and hand it to /api/v1/ask"),
    ("question-outdated", StatusCode::FORBIDDEN, "sign it again for the time that the message names"),
    ("not-allowed", StatusCode::FORBIDDEN, "ask an owner of the room"),
    ("muted", StatusCode::FORBIDDEN, "wait, or ask a moderator of the room"),
    ("banned", StatusCode::FORBIDDEN, "ask a moderator of the room"),
    ("revoked", StatusCode::GONE, "ask whoever sent the invitation for a new one"),
    ("last-owner", StatusCode::CONFLICT, "make somebody else an owner first"),
    ("not-gone", StatusCode::CONFLICT, "ask the room's owner"),
    ("room-is-sealed", StatusCode::CONFLICT, "open a room for more people"),
    ("no-such-message", StatusCode::NOT_FOUND, "ask for the room's entries"),
    ("no-such-file", StatusCode::NOT_FOUND, "ask for the message again: it may be gone"),
    ("too-many", StatusCode::TOO_MANY_REQUESTS, "send less, or wait until tomorrow"),
    (
        "no-such-room",
        StatusCode::NOT_FOUND,
        "see /api/v1/rooms for public rooms; what is for members takes a signed question to /api/v1/ask",
    ),
    (
        "not-registered",
        StatusCode::NOT_FOUND,
        "take a name first, by an invitation link or in a demonstration",
    ),
    (
        "not-a-member",
        StatusCode::FORBIDDEN,
        "ask the room's owner for an invitation; members name their key as `reader`",
    ),
    ("not-the-owner", StatusCode::FORBIDDEN, "ask the room's owner, whom /api/v1/rooms names"),
    ("room-exists", StatusCode::CONFLICT, "join the room, or take another name"),
    ("name-taken", StatusCode::CONFLICT, "take another name"),
    ("already-registered", StatusCode::CONFLICT, "go on under that name: another one needs another key"),
    ("text-too-long", StatusCode::BAD_REQUEST, "send it in parts"),
    ("text-empty", StatusCode::BAD_REQUEST, "say something"),
    ("bad-name", StatusCode::BAD_REQUEST, "take a name of 1 to 64 bytes of UTF-8 without control characters"),
    (
        "bad-operation",
        StatusCode::BAD_REQUEST,
        "run matching versions; /openapi.json says what is served here",
    ),
    ("range-too-large", StatusCode::BAD_REQUEST, "ask for a smaller page"),
    ("state-damaged", StatusCode::SERVICE_UNAVAILABLE, "ask another replica while this one repairs itself"),
];

/// What is told with a code of a newer chat.
const OTHER: (&str, StatusCode, &str) =
    ("refused", StatusCode::BAD_REQUEST, "see the message; /openapi.json says what is served here");

/// Each code has a cure: a new one does not compile without.
const _: () = {
    let mut at = 0;
    while at < CODES.len() {
        assert!(!CODES[at].2.is_empty(), "every code comes with a hint");
        at += 1;
    }
};

fn from_chat(error: ChatError) -> ApiError {
    match error {
        ChatError::Refused { code, message } => {
            let known = CODES.iter().find(|(known, ..)| *known == code);
            let (code, status, hint) = *known.unwrap_or(&OTHER);
            ApiError::new(status, code, message, hint)
        }
        // The replica in this process runs the very code that reads its answers here.
        ChatError::Foreign(error) => ApiError::unavailable(error.to_string(), "run matching versions"),
    }
}

/// What a failed client means to the asker.
pub(crate) fn from_client(error: &ClientError) -> ApiError {
    match error {
        ClientError::Submit(error) => ApiError::new(
            StatusCode::CONFLICT,
            "not-taken",
            error.to_string(),
            "see /api/v1/sessions for the next nonce",
        ),
        ClientError::Refused { reason, .. } => {
            ApiError::new(StatusCode::BAD_REQUEST, "refused", reason.clone(), "see `outvote traitor --help`")
        }
        other => ApiError::unavailable(other.to_string(), "try again, or ask another replica"),
    }
}

/// The tasks that do the work have ended.
pub(crate) fn stopping() -> ApiError {
    ApiError::unavailable("this replica stops", "ask another replica")
}

/// A path that is served under another method.
pub(crate) async fn wrong_method() -> ApiError {
    let hint = "see /openapi.json for the routes";
    ApiError::new(StatusCode::METHOD_NOT_ALLOWED, "wrong-method", "this path takes another method", hint)
}

/// An answer to another question: this process runs two versions of the chat at once, which does
/// not happen.
pub(crate) fn unexpected() -> ApiError {
    ApiError::unavailable("the chat answered another question", "run matching versions")
}
