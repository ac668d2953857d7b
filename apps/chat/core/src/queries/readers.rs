//! Looks up who may read a room, and who may send and see a read mark, in a replica's own state. A
//! corrupt record counts as missing.

use super::subscriptions::user_of;
use crate::formats::Mark;
use crate::state::Records;
use outvote_sdk::{Digest, PublicKey, StateReader};

/// G12: returns true if the user may read the room, whose name must be spelled as it is stored.
#[must_use]
pub fn may_read(user: &PublicKey, room: &str, state: &StateReader<'_>) -> bool {
    let records = Records(*state);
    records.room(room).and_then(|record| records.check_access(room, &record, Some(user))).is_ok()
}

/// G87: returns true if the user may list all users, and read the public rooms from which they are
/// not banned.
#[must_use]
pub fn is_lobby_member(user: &PublicKey, state: &StateReader<'_>) -> bool {
    Records(*state).check_lobby_member(user).is_ok()
}

/// U30: returns true if the mark's device is a current device of the mark's user.
#[must_use]
pub fn is_by_device(mark: &Mark, state: &StateReader<'_>) -> bool {
    user_of(&mark.device, state) == Some(mark.user)
}

/// G65: returns the group with which a user shares limits. An account's first user is alone.
#[must_use]
pub fn group_of(user: &PublicKey, state: &StateReader<'_>) -> Option<Digest> {
    Some(Digest::of(&Records(*state).quota_owner(user).ok()?))
}

/// U30: returns true if the mark's user may read its room.
#[must_use]
pub fn is_by_reader(mark: &Mark, state: &StateReader<'_>) -> bool {
    may_read(&mark.user, &mark.room, state)
}

/// U32: returns true if the user has read marks switched on.
#[must_use]
pub fn shares_reading(user: &PublicKey, state: &StateReader<'_>) -> bool {
    let records = Records(*state);
    records.rules().is_ok_and(|rules| rules.has_polls_and_profiles())
        && records.profile(user).is_ok_and(|profile| profile.is_none_or(|profile| profile.shares_reading))
}

/// U32: returns true if the user takes part in the read marks of this room.
#[must_use]
pub fn shares_in(user: &PublicKey, room: &str, state: &StateReader<'_>) -> bool {
    let records = Records(*state);
    may_read(user, room, state)
        && matches!(records.member(room, user), Ok(Some(_)))
        && shares_reading(user, state)
}
