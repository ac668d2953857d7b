//! Who may read here, where only the invited get in.
//!
//! The chat's rules judge each question by its signature. The older routes and the streams carry
//! none for each question: this machine asks in its own name, and hands the answer to callers who
//! have shown that they belong.

use super::error::{ask_bytes, stopping};
use crate::answer::ChatAnswer;
use crate::question::ChatQuestion;
use crate::rules::Registration;
use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{StatusCode, header};
use outvote_crypto::KeyPair;
use outvote_node::{ApiError, NodeHandle};
use outvote_types::{Digest, PublicKey, Sequence};
use std::collections::BTreeSet;
use std::fs::{self, OpenOptions};
use std::io::{self, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;

/// Where a home has the token for its own programs.
const TOKEN_FILE: &str = "keys/http.token";
/// Bytes of a token at least.
const TOKEN_BYTES: usize = 32;
/// The way in, for whoever was refused.
pub(super) const WAY_IN: &str = "open an invitation link. Programs sign their question for /api/v1/ask, or send `Authorization: \
                                 Bearer` with a signed question for their rooms, or with the token in keys/http.token of this \
                                 replica's home";

/// Whether only the invited get in. Where this replica cannot say, they do.
pub(super) async fn is_by_invitation(handle: &NodeHandle) -> bool {
    let committee = &handle.committee().committee;
    if committee.demo {
        return false;
    }
    match ask_bytes(handle, ChatQuestion::Rules {}.encode()).await {
        Ok((_, ChatAnswer::Rules { version, .. })) => {
            Registration::of(version, committee) != Registration::Open
        }
        // The first rules do not know the question.
        Err(error) => error.code() != "bad-operation",
        Ok(_) => true,
    }
}

/// Asks this replica's state, without a signature or in the machine's name.
#[derive(Clone)]
pub(crate) struct Inside {
    pub(super) handle: NodeHandle,
    /// Whether the machine signs: what it is told then is for the invited alone.
    pub(super) vouches: bool,
}

impl Inside {
    /// For this machine's own eyes: it is told what is open to everybody in the chat.
    pub(super) async fn of(handle: &NodeHandle) -> Self {
        Self { handle: handle.clone(), vouches: is_by_invitation(handle).await }
    }

    /// The bytes to ask with.
    pub(super) fn bytes(&self, question: &ChatQuestion) -> Result<Vec<u8>, ApiError> {
        if !self.vouches {
            return Ok(question.encode());
        }
        let vouched = question.vouched(|statement| self.handle.approve(statement).map(Into::into));
        Ok(vouched.ok_or_else(stopping)?.encode())
    }

    /// G34: the index before which a room's entries may go to the invited. A block behind `last`
    /// may have struck a listener off, who has not heard of it yet.
    pub(super) async fn bound(&self, room: &str, last: Option<Sequence>) -> Option<u64> {
        let sequence = last.filter(|_| self.vouches)?.next();
        match self.ask(&ChatQuestion::IndexAt { room: room.into(), sequence }).await {
            Ok(ChatAnswer::Head { next_index, .. }) => Some(next_index),
            _ => None,
        }
    }

    pub(super) async fn ask(&self, question: &ChatQuestion) -> Result<ChatAnswer, ApiError> {
        ask_bytes(&self.handle, self.bytes(question)?).await.map(|(_, answer)| answer)
    }
}

/// What the older routes know of their callers.
#[derive(Clone)]
pub(crate) struct Door {
    handle: NodeHandle,
    /// The token's digest: comparing those tells nothing by the time it takes.
    token: Option<Digest>,
}

impl Door {
    pub(crate) fn new(handle: &NodeHandle) -> Self {
        let path = handle.home().join(TOKEN_FILE);
        let token = (!handle.committee().committee.demo).then(|| token(&path)).and_then(|token| {
            token.inspect_err(|error| tracing::warn!("no token is taken: {}: {error}", path.display())).ok()
        });
        Self { handle: handle.clone(), token: token.map(|token| Digest::of(token.as_bytes())) }
    }
}

/// The token in this file, which is made if there is none.
fn token(path: &Path) -> io::Result<String> {
    if !path.try_exists()? {
        let random = KeyPair::generate().map_err(|error| io::Error::other(error.to_string()))?;
        let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(path)?;
        writeln!(file, "{}", hex::encode(&random.seed()[..]))?;
        outvote_fsync::sync_all(&file)?;
    }
    let token = outvote_node::text_file::read_small(path).map_err(io::Error::other)?.trim().to_string();
    let is_long = token.len() >= TOKEN_BYTES;
    is_long.then_some(token).ok_or_else(|| io::Error::other("it is too short: delete it, and start again"))
}

/// G34: a caller who has shown nothing asks without a signature, and the rules refuse that.
impl FromRequestParts<Door> for Inside {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, door: &Door) -> Result<Self, ApiError> {
        let said = parts.headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok());
        let shown = said.and_then(|said| said.split_once(' '));
        let shown = shown.filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer"));
        let Some((_, shown)) = shown else { return Ok(Self { handle: door.handle.clone(), vouches: false }) };
        let (inside, shown) = (Self::of(&door.handle).await, shown.trim());
        if inside.vouches && door.token != Some(Digest::of(shown.as_bytes())) {
            let is_question = |bytes: &Vec<u8>| ChatQuestion::decode(bytes).is_ok();
            let question = hex::decode(shown).ok().filter(is_question).ok_or_else(|| {
                let message = "this is neither this replica's token nor a signed question";
                ApiError::new(StatusCode::FORBIDDEN, "invitation-needed", message, WAY_IN)
            })?;
            reader_of(&door.handle, question).await?;
        }
        Ok(inside)
    }
}

/// The key that signed this question for its person's rooms, and those rooms.
pub(super) async fn reader_of(
    handle: &NodeHandle,
    question: Vec<u8>,
) -> Result<(PublicKey, BTreeSet<String>), ApiError> {
    let asked = ChatQuestion::decode(&question);
    match (asked, ask_bytes(handle, question).await?.1) {
        (Ok(ChatQuestion::Signed { reader, .. }), ChatAnswer::MyRooms { rooms, others }) => {
            Ok((reader, rooms.into_iter().map(|room| room.room).chain(others).collect()))
        }
        _ => Err(ApiError::bad_input("this question is about no rooms", "sign a question for your rooms")),
    }
}
