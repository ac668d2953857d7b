//! Routes that look up a user, or the next nonce of a session.

use crate::http::authorization::{LocalReader, ReadAuthorizer};
use crate::http::nonce_access::{self, ReadableSession};
use axum::Json;
use axum::extract::State;
use outvote::Route;
use outvote::replica::ApiError;
use outvote_chat_core::{ChatAnswer, ChatQuestion, IdentityView};
use outvote_operator::unstable::web::extract::{Segment, key};
use outvote_operator::unstable::web::schema::{self, count, hexadecimal, object, text};
use serde_json::{Value, json};

/// The OpenAPI description of the `key` path parameter.
const KEY: &str = "a public key, 64 hexadecimal digits";

fn identity_schema() -> Value {
    object(&[("name", text()), ("key", hexadecimal()), ("since_us", count())])
}

pub(crate) fn about_identity() -> Route {
    Route::new("Looks up a user by public key", identity_schema()).path_of("key", KEY, schema::key())
}

/// `GET /api/v1/identities/{key}`
pub(crate) async fn identity(
    local_reader: LocalReader,
    Segment(text): Segment,
) -> Result<Json<IdentityView>, ApiError> {
    view(local_reader.ask(&ChatQuestion::Identity { key: key(&text)? }).await?)
}

pub(crate) fn about_name() -> Route {
    Route::new("Looks up a user by name", identity_schema())
        .path("name", "the name, percent-encoded; prefix the names `.` and `..` with %01")
}

/// `GET /api/v1/names/{name}`
pub(crate) async fn by_name(
    local_reader: LocalReader,
    Segment(name): Segment,
) -> Result<Json<IdentityView>, ApiError> {
    view(local_reader.ask(&ChatQuestion::IdentityByName { name }).await?)
}

fn view(answer: ChatAnswer) -> Result<Json<IdentityView>, ApiError> {
    match answer {
        ChatAnswer::Identity { identity } => Ok(Json(identity)),
        _ => Err(crate::http::error::unexpected()),
    }
}

pub(crate) fn about_session() -> Route {
    let answer = object(&[("next_nonce", count())]);
    nonce_access::described(Route::new("The next nonce that this replica will execute for a session", answer))
}

/// `GET /api/v1/sessions/{key}`
pub(super) async fn session(
    State(authorizer): State<ReadAuthorizer>,
    ReadableSession(session): ReadableSession,
) -> Result<Json<Value>, ApiError> {
    let next = authorizer.handle().next_nonce(session).await;
    let next = next.ok_or_else(|| {
        ApiError::unavailable("this replica cannot look up the session right now", "try another replica")
    })?;
    Ok(Json(json!({"next_nonce": next.0})))
}
