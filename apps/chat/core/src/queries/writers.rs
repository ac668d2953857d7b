//! Looks up the sender of a request that has not been executed yet, in a replica's own state. A
//! corrupt record counts as missing.

use super::readers::may_read;
use super::subscriptions::user_of;
use crate::formats::Access;
use crate::state::Records;
use outvote_sdk::protocol::WallTime;
use outvote_sdk::{PublicKey, StateReader};

/// G64: returns the account of a current device's user, or `None` for any other key.
#[must_use]
pub fn account_of(device: &PublicKey, state: &StateReader<'_>) -> Option<PublicKey> {
    let user = user_of(device, state)?;
    Some(Records(*state).charged_to(&user).ok()?.unwrap_or(user))
}

/// U11: returns true if the key is a current device of one of the room's members, or of a user who
/// would become one by writing at time `now`.
#[must_use]
pub fn is_writer(device: &PublicKey, room: &str, now: WallTime, state: &StateReader<'_>) -> bool {
    let Some(user) = user_of(device, state).filter(|user| may_read(user, room, state)) else { return false };
    let records = Records(*state);
    let is_unrestricted =
        || records.limits(room, &user).is_ok_and(|limits| limits.muted_until.max(limits.banned_until) <= now);
    matches!(records.member(room, &user), Ok(Some(_))) || (is_public(room, state) && is_unrestricted())
}

/// Returns true if the room is public. That does not mean that every user may read it (G87).
#[must_use]
pub fn is_public(room: &str, state: &StateReader<'_>) -> bool {
    Records(*state).room(room).is_ok_and(|room| room.access == Access::Public)
}
