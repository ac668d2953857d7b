//! Removes a member from a room.

use super::{Result, invitations};
use crate::formats::{Change, ChatAnswer, Refusal, Rules};
use crate::keys;
use crate::state::Writer;
use outvote_sdk::protocol::WallTime;
use outvote_sdk::{Context, PublicKey};

/// G28: ends the user's membership, role, invitation and right to return, and invalidates all links
/// to the room.
pub(super) fn apply(
    context: &Context,
    rules: Rules,
    typed: &str,
    member: PublicKey,
    state: &mut Writer<'_, '_>,
) -> Result {
    let mut room = state.read().load_room(typed)?;
    room.check_outranks(context, &member)?;
    let is_guarded = room.is_guarded(state.read())?;
    if state.read().member(&room.name, &member)?.is_some() {
        room.remove_member(&member, state)?;
    } else if !(is_guarded && state.read().is_admitted(&room.name, &member)?) {
        return Err(Refusal::NoSuchMember(room.name, member));
    }
    // A user who has left a public room still reads it, and so can be removed too.
    if is_guarded {
        state.save(&keys::may_return(&room.name, &member), &false);
        if rules.ends_derived_rights() {
            state.0.delete(&keys::invited(&room.name, &member));
        }
    }
    room.note(context, member, Change::Removed, WallTime(0), state)?;
    if rules.has_links() {
        invitations::end_all(context, &room.name, state)?;
    }
    Ok(ChatAnswer::Removed { room: room.name, member })
}
