//! Converts the chat's rejections and other failures into the common HTTP error format.

use crate::answer::{ChatAnswer, ChatError};
use crate::question::ChatQuestion;
use axum::http::StatusCode;
use outvote_client::ClientError;
use outvote_node::{ApiError, NodeHandle};
use outvote_types::Sequence;

/// Runs a query against this replica's own state.
pub(crate) async fn ask(handle: &NodeHandle, question: &ChatQuestion) -> Result<ChatAnswer, ApiError> {
    ask_bytes(handle, question.encode()).await.map(|(_, answer)| answer)
}

/// Runs an already encoded query against this replica's state, and also returns the last executed
/// block's number.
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

/// The HTTP status and the hint for each of the chat's error codes.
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

/// The fallback for error codes that are not in `CODES`, such as those of a newer chat.
const OTHER: (&str, StatusCode, &str) =
    ("refused", StatusCode::BAD_REQUEST, "see the message; /openapi.json says what is served here");

/// A compile-time check that every error code has a hint.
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
        // This should not happen, because the same program both encodes and decodes the response.
        ChatError::Foreign(error) => ApiError::unavailable(error.to_string(), "run matching versions"),
    }
}

/// Converts an error of the internal client into an HTTP error.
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

/// Returns the error for a request that arrives after the replica's background tasks have stopped.
pub(crate) fn stopping() -> ApiError {
    ApiError::unavailable("this replica stops", "ask another replica")
}

/// Handles a request for an existing path with the wrong HTTP method.
pub(crate) async fn wrong_method() -> ApiError {
    let hint = "see /openapi.json for the routes";
    ApiError::new(StatusCode::METHOD_NOT_ALLOWED, "wrong-method", "this path takes another method", hint)
}

/// Returns the error for a response of the wrong kind. It cannot occur unless one process runs two
/// versions of the chat.
pub(crate) fn unexpected() -> ApiError {
    ApiError::unavailable("the chat answered another question", "run matching versions")
}
