//! Converts the chat's rejections and other failures into the common HTTP error format.

use axum::http::StatusCode;
use outvote::NodeHandle;
use outvote::replica::ApiError;
use outvote_chat_core::{ChatAnswer, ChatError, ChatQuestion};
pub(crate) use outvote_operator::unstable::web::errors::{from_client, stopping, wrong_method};
use outvote_sdk::protocol::Sequence;

/// Runs a query against this replica's own state.
pub(crate) async fn ask(handle: &NodeHandle, query: &ChatQuestion) -> Result<ChatAnswer, ApiError> {
    ask_bytes(handle, query.encode()).await.map(|(_, answer)| answer)
}

/// Runs an already encoded query against this replica's state, and also returns the last executed
/// block's number.
pub(crate) async fn ask_bytes(
    handle: &NodeHandle,
    query: Vec<u8>,
) -> Result<(Sequence, ChatAnswer), ApiError> {
    let Some((sequence, answer)) = handle.query(query).await else {
        let hint = "try another replica, or try again in a second";
        return Err(ApiError::unavailable("this replica is repairing its state or shutting down", hint));
    };
    Ok((sequence, ChatAnswer::parse(&answer).map_err(from_chat)?))
}

/// The HTTP status and the hint for each of the chat's error codes.
const CODES: [(&str, StatusCode, &str); 27] = [
    ("invitation-needed", StatusCode::FORBIDDEN, super::authorization::ACCESS_HINT),
    ("signature-missing", StatusCode::FORBIDDEN, "sign the query and send it to /api/v1/ask"),
    (
        "question-outdated",
        StatusCode::FORBIDDEN,
        "sign the query again with the time given in the error message",
    ),
    ("not-allowed", StatusCode::FORBIDDEN, "ask an owner of the room"),
    ("muted", StatusCode::FORBIDDEN, "wait, or ask a moderator of the room"),
    ("banned", StatusCode::FORBIDDEN, "ask a moderator of the room"),
    ("revoked", StatusCode::GONE, "ask the person who invited you for a new link"),
    ("last-owner", StatusCode::CONFLICT, "make another member an owner first"),
    ("not-gone", StatusCode::CONFLICT, "ask the room's owner"),
    ("room-is-sealed", StatusCode::CONFLICT, "create a room if you need more people"),
    ("no-such-message", StatusCode::NOT_FOUND, "fetch the room's entries to find valid indexes"),
    ("no-such-file", StatusCode::NOT_FOUND, "fetch the message again, because it may have been deleted"),
    ("no-such-blob", StatusCode::NOT_FOUND, "fetch the message again, because it may have been deleted"),
    ("too-many", StatusCode::TOO_MANY_REQUESTS, "send less, or wait until tomorrow"),
    (
        "no-such-room",
        StatusCode::NOT_FOUND,
        "/api/v1/rooms lists the public rooms; for a private room, send a signed query to /api/v1/ask",
    ),
    (
        "not-registered",
        StatusCode::NOT_FOUND,
        "register a name first; outside a demo, this requires an invitation link",
    ),
    (
        "not-a-member",
        StatusCode::FORBIDDEN,
        "ask the room's owner for an invitation; if you are a member, pass your key as `reader`",
    ),
    ("not-the-owner", StatusCode::FORBIDDEN, "ask the room's owner, who is listed in /api/v1/rooms"),
    ("room-exists", StatusCode::CONFLICT, "join the room, or choose another name"),
    ("name-taken", StatusCode::CONFLICT, "choose another name"),
    (
        "already-registered",
        StatusCode::CONFLICT,
        "keep the registered name, or use a new key to register another",
    ),
    ("text-too-long", StatusCode::BAD_REQUEST, "split the text into several messages"),
    ("text-empty", StatusCode::BAD_REQUEST, "add some text to the message"),
    (
        "bad-name",
        StatusCode::BAD_REQUEST,
        "choose a name of 1 to 64 bytes of UTF-8 without control characters",
    ),
    (
        "bad-operation",
        StatusCode::BAD_REQUEST,
        "use a client of the same version as this replica; /openapi.json describes its API",
    ),
    ("range-too-large", StatusCode::BAD_REQUEST, "request a smaller page"),
    (
        "state-damaged",
        StatusCode::SERVICE_UNAVAILABLE,
        "use another replica while this one repairs its state",
    ),
];

/// The fallback for error codes that are not in `CODES`, such as those of a newer chat.
const OTHER: (&str, StatusCode, &str) =
    ("refused", StatusCode::BAD_REQUEST, "see the error message; /openapi.json describes this replica's API");

/// A compile-time check that every error code has a hint.
const _: () = {
    let mut at = 0;
    while at < CODES.len() {
        assert!(!CODES[at].2.is_empty(), "every error code must have a hint");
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
        ChatError::Foreign(_) => unexpected(),
    }
}

/// Returns the error for a room that does not exist or that the caller may not read.
pub(super) fn no_such_room() -> ApiError {
    let message = "this room does not exist, or you may not read it".into();
    from_chat(ChatError::Refused { code: "no-such-room".into(), message })
}

/// Returns the error for a response of the wrong kind. It cannot occur unless one process runs two
/// versions of the chat.
pub(crate) fn unexpected() -> ApiError {
    ApiError::unavailable(
        "the chat returned an unexpected kind of response",
        "run the same version everywhere",
    )
}
