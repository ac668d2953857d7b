//! A demonstration begins again: with an empty chat and fresh keys, so that no lost vote is
//! missing. It can be announced first, and until it is due anybody may keep the chat.

use super::ask::bytes;
use super::error::{ask, ask_bytes, unexpected};
use super::extract::{Json, Nothing};
use crate::answer::ChatAnswer;
use crate::question::{ChatQuestion, ReadMark};
use crate::rules::LOBBY;
use axum::extract::State;
use axum::http::StatusCode;
use outvote_node::schema::{flag, hexadecimal, object, up_to};
use outvote_node::{ApiError, NodeHandle, Route, StartOver, demo_folder};
use serde::Deserialize;
use serde_json::{Value, json};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The question that an owner signs for this has a mark behind all that can be read: with what
/// they sign to read the Lobby nobody ends the chat.
const BEHIND_ALL: u64 = (1 << 53) - 1;
/// How long before it an announcement may come.
const WAIT_MAX_S: u64 = 60;

/// Who wants it, and when.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Wish {
    question: Option<String>,
    #[serde(default)]
    wait_s: u64,
}

pub(crate) fn about() -> Route {
    let answer = object(&[("starts_over", flag())]);
    let mut wish = object(&[("question", hexadecimal()), ("wait_s", up_to(WAIT_MAX_S))]);
    wish["required"] = json!([]);
    wish["description"] = "An owner of the Lobby, if it has one, signs the question for its summary, \
                           with the mark 9007199254740991. For `wait_s` seconds the pages announce it"
        .into();
    Route::new("Deletes a demonstration's chat and begins again", answer).body(wish)
}

/// `POST /api/v1/start-over`: `outvote demo`, which watches over the replicas, does it.
///
/// F-W04: the body is JSON, if an empty object, since a form on a foreign page can send none.
pub(crate) async fn start_over(
    State(handle): State<NodeHandle>,
    Json(wish): Json<Wish>,
) -> Result<axum::Json<Value>, ApiError> {
    let folder = folder(&handle)?;
    if wish.wait_s > WAIT_MAX_S {
        let hint = format!("give `wait_s` from 0 to {WAIT_MAX_S}");
        return Err(ApiError::bad_input(format!("{} s is too long a wait", wish.wait_s), hint));
    }
    let wait = Duration::from_secs(wish.wait_s);
    let by = owner(&handle, wish).await?;
    StartOver { by, wait }.write(&folder).map_err(|error| cannot_write(&folder, &error))?;
    Ok(axum::Json(json!({"starts_over": true})))
}

pub(crate) fn about_keep() -> Route {
    let about = "Calls off the start over of a demonstration that is announced; anybody may";
    Route::new(about, object(&[("called_off", flag())])).body(object(&[]))
}

/// `POST /api/v1/keep-chat`. W04: the body is an empty JSON object.
pub(crate) async fn keep(
    State(handle): State<NodeHandle>,
    Json(Nothing {}): Json<Nothing>,
) -> Result<axum::Json<Value>, ApiError> {
    let folder = folder(&handle)?;
    let is_called_off = StartOver::remove(&folder).map_err(|error| cannot_write(&folder, &error))?;
    Ok(axum::Json(json!({"called_off": is_called_off})))
}

/// The folder that the replicas of this demonstration share.
fn folder(handle: &NodeHandle) -> Result<PathBuf, ApiError> {
    if !handle.committee().committee.demo {
        let hint = "start `outvote demo`, whose chat is there to be deleted";
        return Err(ApiError::new(StatusCode::FORBIDDEN, "not-a-demo", "this chat is kept", hint));
    }
    Ok(demo_folder(handle.home()))
}

fn cannot_write(folder: &Path, error: &io::Error) -> ApiError {
    let message = format!("{} cannot be written: {error}", folder.display());
    let hint = "stop the demo and delete its directory (this deletes all of its messages, names and keys)";
    ApiError::new(StatusCode::SERVICE_UNAVAILABLE, "cannot-write", message, hint)
}

/// All messages go, so it is for whoever has the last word in the Lobby; while nobody has, for all.
/// Gives the name of the owner who signed, or none.
async fn owner(handle: &NodeHandle, wish: Wish) -> Result<String, ApiError> {
    let lobby = ChatQuestion::Summary { mark: ReadMark { room: LOBBY.into(), next: BEHIND_ALL } };
    let owners = match ask(handle, &lobby).await {
        Ok(ChatAnswer::Summary { summary }) if summary.owners.is_empty() => return Ok(String::new()),
        Ok(ChatAnswer::Summary { summary }) => summary.owners,
        Ok(_) => return Err(unexpected()),
        // A demonstration of 0.1.0 has the first rules for a second, and they know no owners.
        Err(error) if error.code() == "bad-operation" => return Ok(String::new()),
        // A closed Lobby tells its members alone whose it is.
        Err(error) if error.code() == "no-such-room" => Vec::new(),
        Err(error) => return Err(error),
    };
    if let Some(question) = wish.question {
        let question = bytes(&question)?;
        if let Ok(ChatQuestion::Signed { reader, question: wished, .. }) = ChatQuestion::decode(&question)
            && *wished == *lobby.encode()
        {
            match ask_bytes(handle, question).await {
                // The first person of a chat owns the Lobby without being in it.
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
    let who = if names.is_empty() { String::new() } else { format!(": {}", names.join(", ")) };
    let message = format!("only an owner of the Lobby may start over{who}");
    Err(ApiError::new(
        StatusCode::FORBIDDEN,
        "not-the-owner",
        message,
        "ask them, or delete the demo's directory (this deletes all of its messages, names and keys)",
    ))
}
