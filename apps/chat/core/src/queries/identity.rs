//! Queries that look up a user by key or by name.

use super::Result;
use crate::formats::{ChatAnswer, IdentityView, Refusal};
use crate::state::Records;
use outvote_sdk::PublicKey;

pub(super) fn by_key(key: PublicKey, state: Records<'_>) -> Result {
    let identity = state.identity(&key)?.ok_or(Refusal::NoSuchKey(key))?;
    let view = IdentityView { name: identity.name, key, since_us: identity.since.0 };
    Ok(ChatAnswer::Identity { identity: view })
}

pub(super) fn by_name(name: String, state: Records<'_>) -> Result {
    match state.key_of(&name)? {
        Some(key) => by_key(key, state),
        None => Err(Refusal::NoSuchName(name)),
    }
}
