//! Decides who may learn a key's next nonce, which shows when and how often that key writes.

use super::ask::{bytes, query_schema};
use super::authorization::{ReadAuthorizer, access_denied, is_by_invitation};
use super::error::{ask_bytes, stopping};
use crate::wall_clock::wall;
use axum::extract::{FromRef, FromRequestParts};
use axum::http::request::Parts;
use outvote::replica::ApiError;
use outvote::unstable::local::read_state;
use outvote::{NodeHandle, Route};
use outvote_chat_core::ChatQuestion;
use outvote_chat_core::writers::is_writer;
use outvote_operator::unstable::web::extract::{QueryString, Segment, key};
use outvote_operator::unstable::web::schema;
use outvote_sdk::PublicKey;
use serde::Deserialize;

const QUERY_DOC: &str = "a `Rules` query signed by this key, or a signed `Room` query for a room in which \
    this key may write; outside a demo, either this or the replica's bearer token is required";

/// Adds the parameters of [`ReadableSession`] to a route's description.
pub(super) fn described(route: Route) -> Route {
    route.path_of("key", "the session's public key", schema::key()).query(
        "question",
        QUERY_DOC,
        query_schema(),
    )
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Proof {
    question: Option<String>,
}

/// The key in a route's path, whose nonce the caller may learn.
pub(super) struct ReadableSession(pub(super) PublicKey);

impl<S: Send + Sync> FromRequestParts<S> for ReadableSession
where
    ReadAuthorizer: FromRef<S>,
{
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, ApiError> {
        let session = key(&Segment::from_request_parts(parts, state).await?.0)?;
        let QueryString(Proof { question }) = QueryString::<Proof>::from_request_parts(parts, state).await?;
        let authorizer = ReadAuthorizer::from_ref(state);
        if !authorizer.is_operator(&parts.headers) {
            check(authorizer.handle(), session, bytes(&question.unwrap_or_default())?).await?;
        }
        Ok(Self(session))
    }
}

/// G34: accepts the key's own holder, and the readers of a room in which the key may write. They
/// need its nonce to check its unconfirmed messages (U12).
pub(super) async fn check(handle: &NodeHandle, session: PublicKey, query: Vec<u8>) -> Result<(), ApiError> {
    if !is_by_invitation(handle).await {
        return Ok(());
    }
    let denied = || access_denied("this key's nonce needs a `question` that proves your right to it");
    let Ok(ChatQuestion::Signed { reader, question, .. }) = ChatQuestion::decode(&query) else {
        return Err(denied());
    };
    // This verifies the signature, and the right to read the query's room.
    ask_bytes(handle, query).await?;
    let is_allowed = match ChatQuestion::decode(&question) {
        Ok(ChatQuestion::Room { room }) => {
            let lookup = read_state(handle, move |state| is_writer(&session, &room, wall(), state));
            lookup.await.ok_or_else(stopping)?
        }
        _ => reader == session,
    };
    if is_allowed { Ok(()) } else { Err(denied()) }
}
