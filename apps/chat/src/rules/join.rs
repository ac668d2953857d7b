//! Joining a room.

use super::Result;
use crate::answer::ChatAnswer;
use crate::content::Change;
use crate::operation::{Access, Role};
use crate::refusal::Refusal;
use crate::store::Writer;
use outvote_ledger::Context;
use outvote_types::WallTime;

/// G8: a public room takes everybody who is not banned, a closed one its owners.
pub(super) fn apply(context: &Context, typed: &str, state: &mut Writer<'_, '_>) -> Result {
    let mut room = state.read().load_room(typed)?;
    let who = context.author;
    if state.read().member(&room.name, &who)?.is_some() {
        // Joining twice is no error: the second time there is nothing to do.
        return Ok(ChatAnswer::Joined { room: room.name });
    }
    room.check_not_banned(context, &who, state.read())?;
    // G50: into a sealed room even its owner comes by a member's signature alone.
    let is_owner = room.staff.role(&who) == Role::Owner && state.read().head(&room.name)?.is_none();
    if room.record.access == Access::InviteOnly && !is_owner {
        return Err(Refusal::NotAMember(room.name));
    }
    room.let_in(context, &who, state);
    // Who comes and goes in a public room is no news.
    if room.record.access == Access::InviteOnly {
        room.note(context, who, (Change::Joined, WallTime(0)), state)?;
    }
    Ok(ChatAnswer::Joined { room: room.name })
}
