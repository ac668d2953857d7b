//! Creates a room.

use super::{LoadedRoom, Result, names};
use crate::formats::{Access, ChatAnswer, LOBBY, Refusal, composed, is_name};
use crate::keys::NameKind;
use crate::state::{Room, Staff, Writer};
use outvote_sdk::Context;

/// G7: creates a room with an unused name, and makes the author its owner.
pub(super) fn apply(context: &Context, typed: &str, access: Access, state: &mut Writer<'_, '_>) -> Result {
    let name = composed(typed);
    if !is_name(typed) || !is_name(&name) || names::is_invisible(&name, state.read())? {
        return Err(Refusal::BadName(typed.into()));
    }
    if state.read().stored_name(NameKind::Room, &name)?.is_some() {
        let mut room = state.read().load_room(&name)?;
        // G6: creating "lobby" while the lobby is unused makes the author its owner, as it would in
        // a chat without a built-in lobby.
        let is_untouched = room.name == LOBBY && room.record.next_index == 0 && room.record.members == 0;
        // G64: an invited user must not make themselves a host in this way.
        if !is_untouched || access != Access::Public || state.read().sponsors(&context.author)?.is_some() {
            return Err(Refusal::RoomExists(name));
        }
        room.staff = Staff { owners: vec![context.author], ..Staff::default() };
        room.save_staff(state);
        room.admit_member(context, &context.author, state);
        return Ok(ChatAnswer::RoomCreated { room: room.name });
    }
    if access == Access::Public {
        names::reserve_for_room(&name, state)?;
    }
    let record = Room { access, owner: context.author, created: context.time, next_index: 0, members: 0 };
    let staff = Staff { owners: vec![context.author], ..Staff::default() };
    let mut room = LoadedRoom { name, record, staff };
    room.admit_member(context, &context.author, state);
    Ok(ChatAnswer::RoomCreated { room: room.name })
}
