//! Resets the demo to an empty chat. The replicas get new keys, so that the loss of their old votes
//! is harmless. A reset can be announced in advance, and anybody can cancel it until it happens.

use super::ask::bytes;
use super::error::{ask, ask_bytes, unexpected};
use axum::extract::State;
use axum::http::StatusCode;
use outvote::replica::ApiError;
use outvote::unstable::demo::{DemoReset, demo_directory};
use outvote::{NodeHandle, Route};
use outvote_chat_core::{ChatAnswer, ChatQuestion, LOBBY, ReadMark};
use outvote_operator::unstable::web::extract::{Json, NoParameters};
use outvote_operator::unstable::web::schema::{flag, object, up_to};
use serde::Deserialize;
use serde_json::{Value, json};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The special read position in the signed query that authorises a reset. It is beyond any real
/// index, so an owner's ordinary query for the lobby cannot be replayed to reset the chat.
const RESET_INDEX: u64 = (1 << 53) - 1;
/// The maximum delay between announcing and performing a reset, in seconds.
const WAIT_MAX_S: u64 = 60;

/// A reset request: the owner's signed query, and the delay before the reset.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ResetRequest {
    question: Option<String>,
    #[serde(default)]
    wait_s: u64,
}

pub(crate) fn about() -> Route {
    let answer = object(&[("starts_over", flag())]);
    let mut request = object(&[("question", super::ask::query_schema()), ("wait_s", up_to(WAIT_MAX_S))]);
    request["required"] = json!([]);
    request["description"] =
        "If the Lobby has owners, one of them must sign a query for its summary with the mark \
            9007199254740991. The web app announces the reset for `wait_s` seconds"
            .into();
    Route::new("Deletes a demo's chat and starts a new one", answer).body(request)
}

/// `POST /api/v1/start-over`: requests a reset, which the supervising `outvote demo` process
/// performs.
///
/// F-W04: the body must be JSON, even if it is only an empty object, because a form on another site
/// cannot send JSON.
pub(crate) async fn reset(
    State(handle): State<NodeHandle>,
    Json(request): Json<ResetRequest>,
) -> Result<axum::Json<Value>, ApiError> {
    let folder = folder(&handle)?;
    if request.wait_s > WAIT_MAX_S {
        let hint = format!("set `wait_s` to a value from 0 to {WAIT_MAX_S}");
        return Err(ApiError::bad_input(format!("a wait of {} s is too long", request.wait_s), hint));
    }
    let wait = Duration::from_secs(request.wait_s);
    let by = owner(&handle, request).await?;
    DemoReset { by, wait }.write(&folder).map_err(|error| cannot_write(&folder, &error))?;
    Ok(axum::Json(json!({"starts_over": true})))
}

pub(crate) fn about_keep() -> Route {
    let about = "Cancels the scheduled reset of a demo; anyone may call this";
    Route::new(about, object(&[("called_off", flag())])).body(object(&[]))
}

/// `POST /api/v1/keep-chat`: cancels an announced reset. W04: the body must be an empty JSON
/// object.
pub(crate) async fn keep(
    State(handle): State<NodeHandle>,
    Json(NoParameters {}): Json<NoParameters>,
) -> Result<axum::Json<Value>, ApiError> {
    let folder = folder(&handle)?;
    let is_called_off = DemoReset::remove(&folder).map_err(|error| cannot_write(&folder, &error))?;
    Ok(axum::Json(json!({"called_off": is_called_off})))
}

/// Returns the directory that the demo's replicas share. Fails if this cluster is not a demo.
fn folder(handle: &NodeHandle) -> Result<PathBuf, ApiError> {
    if !handle.committee().committee.demo {
        let hint = "only a demo can be reset; start one with `outvote demo`";
        return Err(ApiError::new(StatusCode::FORBIDDEN, "not-a-demo", "this chat cannot be reset", hint));
    }
    Ok(demo_directory(handle.home()))
}

fn cannot_write(directory: &Path, error: &io::Error) -> ApiError {
    let message = format!("cannot write {}: {error}", directory.display());
    let hint = "stop the demo and delete its directory (this deletes all of its messages, names and keys)";
    ApiError::new(StatusCode::SERVICE_UNAVAILABLE, "cannot-write", message, hint)
}

/// Authorises a reset. It deletes all messages, so an owner of the lobby must sign the request,
/// unless the lobby has no owner yet. Returns the signing owner's name, or an empty string if no
/// signature was needed.
async fn owner(handle: &NodeHandle, request: ResetRequest) -> Result<String, ApiError> {
    let lobby = ChatQuestion::Summary { mark: ReadMark { room: LOBBY.into(), next: RESET_INDEX } };
    let owners = match ask(handle, &lobby).await {
        Ok(ChatAnswer::Summary { summary }) if summary.owners.is_empty() => return Ok(String::new()),
        Ok(ChatAnswer::Summary { summary }) => summary.owners,
        Ok(_) => return Err(unexpected()),
        // A demo from release 0.1.0 briefly runs rules version 1, which has no lobby owners.
        Err(error) if error.code() == "bad-operation" => return Ok(String::new()),
        // A private lobby reveals its owners only to its members.
        Err(error) if error.code() == "no-such-room" => Vec::new(),
        Err(error) => return Err(error),
    };
    if let Some(query) = request.question {
        let query = bytes(&query)?;
        if let Ok(ChatQuestion::Signed { reader, question: inner, .. }) = ChatQuestion::decode(&query)
            && *inner == *lobby.encode()
        {
            match ask_bytes(handle, query).await {
                // Check the list of owners rather than the caller's role, because the first user
                // owns the lobby without being a member.
                Ok((_, ChatAnswer::Summary { summary })) => {
                    if let Some(owner) = summary.owners.into_iter().find(|owner| owner.key == reader) {
                        return Ok(owner.name);
                    }
                }
                Err(error) if error.code() != "no-such-room" => return Err(error),
                _ => {}
            }
        }
    }
    let names: Vec<&str> = owners.iter().map(|owner| owner.name.as_str()).collect();
    let person = if names.is_empty() { String::new() } else { format!(": {}", names.join(", ")) };
    let message = format!("only an owner of the Lobby may start over{person}");
    Err(ApiError::new(
        StatusCode::FORBIDDEN,
        "not-the-owner",
        message,
        "ask them, or delete the demo's directory (this deletes all of its messages, names and keys)",
    ))
}
