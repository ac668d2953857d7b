//! A demonstration begins again: with an empty chat and fresh keys, so that no lost vote is
//! missing.

use super::ask::bytes;
use super::error::{ask, ask_bytes, unexpected};
use super::extract::Json;
use crate::answer::ChatAnswer;
use crate::question::{ChatQuestion, ReadMark};
use crate::rules::LOBBY;
use axum::extract::State;
use axum::http::StatusCode;
use outvote_node::schema::{flag, hexadecimal, object};
use outvote_node::{ApiError, NodeHandle, Route, START_OVER_FILE, demo_folder};
use serde::Deserialize;
use serde_json::{Value, json};
use std::fs::File;

/// The question that an owner signs for this has a mark behind all that can be read: with what
/// they sign to read the Lobby nobody ends the chat.
const BEHIND_ALL: u64 = (1 << 53) - 1;

/// Who wants it.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Wish {
    question: Option<String>,
}

pub(crate) fn about() -> Route {
    let answer = object(&[("starts_over", flag())]);
    let mut wish = object(&[("question", hexadecimal())]);
    wish["required"] = json!([]);
    wish["description"] = "An owner of the Lobby, if it has one, signs the question for its summary, \
                           with the mark 9007199254740991"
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
    if !handle.committee().committee.demo {
        let hint = "start `outvote demo`, whose chat is there to be deleted";
        return Err(ApiError::new(StatusCode::FORBIDDEN, "not-a-demo", "this chat is kept", hint));
    }
    check(&handle, wish).await?;
    let wish = demo_folder(handle.home()).join(START_OVER_FILE);
    File::create(&wish).map_err(|error| {
        let message = format!("{} cannot be written: {error}", wish.display());
        ApiError::new(
            StatusCode::SERVICE_UNAVAILABLE,
            "cannot-write",
            message,
            "stop the demo, and delete its folder",
        )
    })?;
    Ok(axum::Json(json!({"starts_over": true})))
}

/// All messages go, so it is for whoever has the last word in the Lobby; while nobody has, for all.
async fn check(handle: &NodeHandle, wish: Wish) -> Result<(), ApiError> {
    let lobby = ChatQuestion::Summary { mark: ReadMark { room: LOBBY.into(), next: BEHIND_ALL } };
    let owners = match ask(handle, &lobby).await {
        Ok(ChatAnswer::Summary { summary }) if summary.owners.is_empty() => return Ok(()),
        Ok(ChatAnswer::Summary { summary }) => summary.owners,
        Ok(_) => return Err(unexpected()),
        // A demonstration of 0.1.0 has the first rules for a second, and they know no owners.
        Err(error) if error.code() == "bad-operation" => return Ok(()),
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
                Ok((_, ChatAnswer::Summary { summary }))
                    if summary.owners.iter().any(|owner| owner.key == reader) =>
                {
                    return Ok(());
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
        "ask them, or delete the demo's folder",
    ))
}
