//! The route that checks whether an invitation link is still valid.

use super::error::{ask, unexpected};
use axum::Json;
use axum::extract::State;
use outvote::replica::ApiError;
use outvote::{NodeHandle, Route};
use outvote_chat_core::{ChatAnswer, ChatQuestion, InvitationStatus};
use outvote_operator::unstable::web::extract::{Segment, key};
use outvote_operator::unstable::web::schema::{self, count, object, one_of};

const KEY: &str = "the invitation link's public key, 64 hexadecimal digits";

pub(crate) fn about() -> Route {
    let state = one_of(&["open", "used-up", "expired", "withdrawn", "unknown"]);
    let answer = object(&[("state", state), ("uses", count()), ("came", count()), ("until_us", count())]);
    Route::new("Whether an invitation link still works", answer).path_of("key", KEY, schema::key())
}

/// `GET /api/v1/invitations/{key}`
pub(crate) async fn status(
    State(handle): State<NodeHandle>,
    Segment(text): Segment,
) -> Result<Json<InvitationStatus>, ApiError> {
    match ask(&handle, &ChatQuestion::Ticket { key: key(&text)? }).await? {
        ChatAnswer::Ticket { ticket } => Ok(Json(ticket)),
        _ => Err(unexpected()),
    }
}
