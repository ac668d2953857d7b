//! Leaves a room.

use super::{Result, invitations, polls};
use crate::formats::{Access, Change, ChatAnswer, Refusal, Rules};
use crate::state::Writer;
use outvote_sdk::Context;
use outvote_sdk::protocol::WallTime;

/// G9: a member can leave any room except a direct conversation. The last owner cannot leave while
/// other members remain.
pub(super) fn apply(context: &Context, rules: Rules, typed: &str, state: &mut Writer<'_, '_>) -> Result {
    let mut room = state.read().load_room(typed)?;
    let person = context.author;
    if state.read().member(&room.name, &person)?.is_none() {
        return Err(Refusal::NoSuchMember(room.name, person));
    }
    if room.is_direct() {
        return Err(Refusal::RoomIsDirect);
    }
    let is_last_owner = room.staff.owners == [person];
    if is_last_owner && room.record.members > 1 {
        return Err(Refusal::LastOwner(room.name));
    }
    room.remove_member(&person, state)?;
    // A public room gets a notice only if a poll needs it (G82).
    if room.record.access == Access::InviteOnly
        || !polls::open_polls_of(context, &room.name, &person, state.read())?.is_empty()
    {
        room.note(context, person, Change::Left, WallTime(0), state)?;
    }
    if rules.has_links() {
        // G23: leaving invalidates the links that the user created.
        invitations::end(&room.name, |creator| *creator == person, state)?;
    }
    Ok(ChatAnswer::Left { room: room.name })
}
