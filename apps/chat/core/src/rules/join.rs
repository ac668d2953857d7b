//! Joins a room.

use super::Result;
use crate::formats::{Access, Change, ChatAnswer, Refusal, Role};
use crate::state::Writer;
use outvote_sdk::Context;
use outvote_sdk::protocol::WallTime;

/// G8: any user who is not banned can join a public room. Only an owner can join a private room
/// uninvited.
pub(super) fn apply(context: &Context, typed: &str, state: &mut Writer<'_, '_>) -> Result {
    let mut room = state.read().load_room(typed)?;
    let person = context.author;
    if state.read().member(&room.name, &person)?.is_some() {
        // Joining a second time succeeds and changes nothing.
        return Ok(ChatAnswer::Joined { room: room.name });
    }
    room.check_not_banned(context, &person, state.read())?;
    // G50: in an encrypted room, even an owner needs an admission signed by a member.
    let is_owner = room.staff.role(&person) == Role::Owner && state.read().head(&room.name)?.is_none();
    if room.record.access == Access::InviteOnly && !is_owner {
        return Err(Refusal::NotAMember(room.name));
    }
    room.admit_member(context, &person, state);
    // Public rooms get no notices about users who join or leave.
    if room.record.access == Access::InviteOnly {
        room.note(context, person, Change::Joined, WallTime(0), state)?;
    }
    Ok(ChatAnswer::Joined { room: room.name })
}
