//! Creates a room. The author becomes its owner and first member.

use super::Result;
use crate::formats::{Access, ChatAnswer, Refusal, is_name};
use crate::state::{Member, Room, Writer};
use outvote_sdk::Context;

pub(super) fn apply(context: &Context, name: String, access: Access, state: &mut Writer<'_, '_>) -> Result {
    if !is_name(&name) {
        return Err(Refusal::BadName(name));
    }
    if state.read().find_room(&name)?.is_some() {
        return Err(Refusal::RoomExists(name));
    }
    let mut room = Room { access, owner: context.author, created: context.time, next_index: 0, members: 0 };
    state.add_member(&name, &mut room, &context.author, &Member { since: context.time });
    Ok(ChatAnswer::RoomCreated { room: name })
}
