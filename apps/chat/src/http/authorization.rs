//! Access control for the HTTP routes of a chat that requires an invitation.
//!
//! The chat's rules authorise each query by its signature, but the unsigned routes and the event
//! streams have no signature per query. For those, this replica signs the query itself, and passes
//! the response only to callers who have authenticated and may read its room.

use super::changes::person_of;
use super::error::{ask_bytes, no_such_room, stopping};
use crate::registration::HTTP_TOKEN;
use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderMap, StatusCode, header};
use outvote::NodeHandle;
use outvote::replica::ApiError;
use outvote::unstable::local::read_state;
use outvote_chat_core::readers::{is_lobby_member, may_read};
use outvote_chat_core::{ChatAnswer, ChatQuestion, Registration};
use outvote_sdk::protocol::Sequence;
use outvote_sdk::{Digest, KeyPair, PublicKey, StateReader};
use outvote_util::os::UnixMode as _;
use std::collections::BTreeSet;
use std::fs::OpenOptions;
use std::io::{self, Write as _};
use std::path::Path;

/// The minimum length of the bearer token in bytes.
const TOKEN_BYTES: usize = 32;
/// The hint in an `invitation-needed` error, which explains how to get access.
pub(super) const ACCESS_HINT: &str = "open an invitation link. Programs can send a signed query to \
    /api/v1/ask, or an `Authorization: Bearer` header with either a signed query for their rooms or the \
    token from keys/http.token in this replica's directory";

/// Returns true if the chat requires an invitation. It also returns true if this replica cannot
/// tell.
pub(super) async fn is_by_invitation(handle: &NodeHandle) -> bool {
    let committee = &handle.committee().committee;
    if committee.demo {
        return false;
    }
    match ask_bytes(handle, ChatQuestion::Rules {}.encode()).await {
        Ok((_, ChatAnswer::Rules { version, .. })) => {
            Registration::of(version, committee) != Registration::Open
        }
        // Rules version 1 rejects the `Rules` query as unknown, and needs no invitations.
        Err(error) => error.code() != "bad-operation",
        Ok(_) => true,
    }
}

/// Runs queries against this replica's own state, either unsigned or signed by the replica.
#[derive(Clone)]
pub(crate) struct LocalReader {
    pub(super) handle: NodeHandle,
    /// True if the replica signs the queries. The responses must then be passed only to
    /// users who may read them.
    pub(super) signs_queries: bool,
    /// The user to whose rooms the responses are limited.
    user: Option<PublicKey>,
}

impl LocalReader {
    /// Creates a reader with the replica's own access, which covers all public rooms.
    pub(super) async fn of(handle: &NodeHandle) -> Self {
        Self { handle: handle.clone(), signs_queries: is_by_invitation(handle).await, user: None }
    }

    /// Like `of`, but signs its queries in the demo too.
    pub(super) fn signing(handle: &NodeHandle) -> Self {
        Self { handle: handle.clone(), signs_queries: true, user: None }
    }

    /// Encodes a query, adding the replica's signature if `signs_queries` is set.
    pub(super) fn bytes(&self, query: &ChatQuestion) -> Result<Vec<u8>, ApiError> {
        if !self.signs_queries {
            return Ok(query.encode());
        }
        let signed = query.vouched(|statement| self.handle.approve(statement).map(Into::into));
        Ok(signed.ok_or_else(stopping)?.encode())
    }

    /// G34: returns the exclusive upper bound on the indices of the entries that may be sent to
    /// listeners. Entries after block `last` are held back, because a later block may have revoked
    /// a listener whose stream has not processed that yet.
    pub(super) async fn bound(&self, room: &str, last: Option<Sequence>) -> Option<u64> {
        let sequence = last.filter(|_| self.signs_queries)?.next();
        match self.ask(&ChatQuestion::IndexAt { room: room.into(), sequence }).await {
            Ok(ChatAnswer::Head { next_index, .. }) => Some(next_index),
            _ => None,
        }
    }

    pub(super) async fn ask(&self, query: &ChatQuestion) -> Result<ChatAnswer, ApiError> {
        let answer = ask_bytes(&self.handle, self.bytes(query)?).await.map(|(_, answer)| answer);
        let Some(user) = self.user else { return answer };
        let query = query.clone();
        let limiting = read_state(&self.handle, move |state| limited_to(&user, &query, answer, state));
        limiting.await.ok_or_else(stopping)?
    }
}

/// G34: reduces the response to a query that the replica has signed to what this user may read.
fn limited_to(
    user: &PublicKey,
    query: &ChatQuestion,
    answer: Result<ChatAnswer, ApiError>,
    state: &StateReader<'_>,
) -> Result<ChatAnswer, ApiError> {
    match query {
        ChatQuestion::Identity { .. } | ChatQuestion::IdentityByName { .. } => answer,
        ChatQuestion::Room { room }
        | ChatQuestion::Members { room, .. }
        | ChatQuestion::History { room, .. }
        | ChatQuestion::Entries { room, .. } => {
            if may_read(user, room, state) {
                answer
            } else {
                Err(no_such_room())
            }
        }
        ChatQuestion::Rooms { .. } if is_lobby_member(user, state) => {
            let mut answer = answer?;
            if let ChatAnswer::Rooms { rooms, .. } = &mut answer {
                rooms.retain(|listed| may_read(user, &listed.room, state));
            }
            Ok(answer)
        }
        _ => Err(access_denied("only the lobby's members may list the public rooms")),
    }
}

/// Returns the error for a caller who has not proven the right to use a route.
pub(super) fn access_denied(message: &'static str) -> ApiError {
    ApiError::new(StatusCode::FORBIDDEN, "invitation-needed", message, ACCESS_HINT)
}

/// The state with which the unsigned routes authenticate their callers.
#[derive(Clone)]
pub(crate) struct ReadAuthorizer {
    handle: NodeHandle,
    /// The digest of the bearer token. Comparing digests avoids leaking the token through timing.
    token: Option<Digest>,
}

impl ReadAuthorizer {
    pub(crate) fn new(handle: &NodeHandle) -> Self {
        let path = HTTP_TOKEN.path(handle.home());
        let token = (!handle.committee().committee.demo).then(|| token(&path)).and_then(|token| {
            token
                .inspect_err(|error| {
                    tracing::warn!(
                        "bearer tokens are disabled, because {} cannot be used: {error}",
                        path.display()
                    )
                })
                .ok()
        });
        Self { handle: handle.clone(), token: token.map(|token| Digest::of(token.as_bytes())) }
    }

    pub(super) const fn handle(&self) -> &NodeHandle {
        &self.handle
    }

    /// Returns true if the request carries this replica's token.
    pub(super) fn is_operator(&self, headers: &HeaderMap) -> bool {
        bearer(headers).is_some_and(|credentials| self.token == Some(Digest::of(credentials.as_bytes())))
    }
}

/// Returns the credentials in an `Authorization: Bearer` header.
fn bearer(headers: &HeaderMap) -> Option<&str> {
    let (scheme, credentials) = headers.get(header::AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| credentials.trim())
}

/// Reads the bearer token from a file, and generates the file first if it does not exist.
fn token(path: &Path) -> io::Result<String> {
    if !path.try_exists()? {
        let random = KeyPair::generate().map_err(|error| io::Error::other(error.to_string()))?;
        let mut file = OpenOptions::new().write(true).create_new(true).unix_mode(0o600).open(path)?;
        writeln!(file, "{}", hex::encode(&random.seed()[..]))?;
        outvote_util::fs::sync_all(&file)?;
    }
    let token = outvote_util::fs::text_file::read_small(path).map_err(io::Error::other)?.trim().to_string();
    let is_long = token.len() >= TOKEN_BYTES;
    is_long
        .then_some(token)
        .ok_or_else(|| io::Error::other("the token is too short; delete the file and restart the replica"))
}

/// G34: authenticates the caller by the `Authorization` header. Without that header the queries are
/// unsigned, and the chat's rules reject them if an invitation is required.
impl FromRequestParts<ReadAuthorizer> for LocalReader {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, authorizer: &ReadAuthorizer) -> Result<Self, ApiError> {
        let handle = &authorizer.handle;
        let Some(credentials) = bearer(&parts.headers) else {
            return Ok(Self { handle: handle.clone(), signs_queries: false, user: None });
        };
        let mut local_reader = Self::of(handle).await;
        if local_reader.signs_queries && !authorizer.is_operator(&parts.headers) {
            let is_query = |bytes: &Vec<u8>| ChatQuestion::decode(bytes).is_ok();
            let query = hex::decode(credentials).ok().filter(is_query).ok_or_else(|| {
                access_denied("the bearer token is neither this replica's token nor a signed query")
            })?;
            let (device, _) = reader_of(handle, query).await?;
            local_reader.user = Some(person_of(handle, device).await);
        }
        Ok(local_reader)
    }
}

/// Authenticates a caller by running its signed `MyRooms` query. Returns the key that signed it and
/// the user's rooms.
pub(super) async fn reader_of(
    handle: &NodeHandle,
    query: Vec<u8>,
) -> Result<(PublicKey, BTreeSet<String>), ApiError> {
    let asked = ChatQuestion::decode(&query);
    match (asked, ask_bytes(handle, query).await?.1) {
        (Ok(ChatQuestion::Signed { reader, .. }), ChatAnswer::MyRooms { rooms, others }) => {
            Ok((reader, rooms.into_iter().map(|room| room.room).chain(others).collect()))
        }
        _ => Err(ApiError::bad_input(
            "this query is not a query for a user's rooms",
            "send a signed query for your rooms",
        )),
    }
}
