//! Looks up the sender of a request that has not been executed yet, in a replica's own state. A
//! corrupt record counts as missing.

use super::subscriptions::user_of;
use crate::state::Records;
use outvote_ledger::StateReader;
use outvote_types::PublicKey;

/// G64: returns the account of a current device's user, or `None` for any other key.
#[must_use]
pub fn account_of(device: &PublicKey, state: &StateReader<'_>) -> Option<PublicKey> {
    let user = user_of(device, state)?;
    Some(Records(*state).charged_to(&user).ok()?.unwrap_or(user))
}

/// Returns true if the key is a current device of one of the room's members.
#[must_use]
pub fn is_member(device: &PublicKey, room: &str, state: &StateReader<'_>) -> bool {
    user_of(device, state).is_some_and(|user| matches!(Records(*state).member(room, &user), Ok(Some(_))))
}
