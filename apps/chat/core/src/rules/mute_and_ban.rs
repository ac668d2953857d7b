//! Mutes or bans a user temporarily. The `rights` module decides who may do so, and enforces both
//! restrictions.

use super::{Result, invitations, profile};
use crate::formats::{Change, ChatAnswer, LOBBY, Refusal, Restriction, Rules};
use crate::keys;
use crate::state::Writer;
use outvote_sdk::protocol::WallTime;
use outvote_sdk::{Context, PublicKey};

/// G27, G29: sets a mute or a ban that lasts until `until`. A ban also removes the user from the
/// room.
pub(super) fn apply(
    context: &Context,
    rules: Rules,
    typed: &str,
    person: PublicKey,
    what: Restriction,
    until: WallTime,
    state: &mut Writer<'_, '_>,
) -> Result {
    let mut room = state.read().load_room(typed)?;
    room.check_outranks(context, &person)?;
    state.read().identity(&person)?.ok_or(Refusal::NoSuchKey(person))?;
    // A time in the past lifts the restriction.
    let until = if until > context.time { until } else { WallTime(0) };
    let mut limits = state.read().limits(&room.name, &person)?;
    let change = match what {
        Restriction::Mute => {
            limits.muted_until = until;
            Change::Muted
        }
        Restriction::Ban => {
            limits.banned_until = until;
            Change::Banned
        }
    };
    state.save(&keys::limits(&room.name, &person), &limits);
    let is_banned = what == Restriction::Ban && until.0 > 0;
    if is_banned && state.read().member(&room.name, &person)?.is_some() {
        room.remove_member(&person, state)?;
    }
    if is_banned && rules.has_links() {
        invitations::end_all(context, &room.name, state)?;
    }
    if is_banned && room.name == LOBBY && rules.has_polls_and_profiles() {
        profile::clear(&person, state)?;
    }
    if is_banned && room.name == LOBBY && state.read().guards_public_rooms()? {
        // G88: the user could otherwise return under a new name, through a link to any other room.
        state.save(&keys::links_ended(&person), &context.time);
    }
    room.note(context, person, change, until, state)?;
    Ok(ChatAnswer::Restricted { room: room.name, person, what, until_us: until.0 })
}
