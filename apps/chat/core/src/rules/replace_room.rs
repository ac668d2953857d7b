//! G96: keeps the members of a recreated room from writing in the old one by habit.

use super::{Outcome, Result};
use crate::formats::{ChatAnswer, MAX_READERS, Refusal, Role};
use crate::keys;
use crate::state::{Records, Writer};
use outvote_sdk::{Context, PublicKey};

impl Records<'_> {
    /// Returns true if the user must choose to stay in this room before writing in it again.
    pub(crate) fn was_moved_from(&self, room: &str, person: &PublicKey) -> Outcome<bool> {
        Ok(self.rules()?.replaces_rooms() && self.0.get(&keys::moved(room, person)).is_some())
    }
}

/// Marks the users who are in both rooms. The old room gets no notice, because that would tell the
/// members who were left out.
pub(super) fn apply(context: &Context, typed: &str, successor: &str, state: &mut Writer<'_, '_>) -> Result {
    let old = state.read().load_room(typed)?;
    let new = state.read().load_room(successor)?;
    for room in [&old, &new] {
        state.read().check_access(&room.name, &room.record, Some(&context.author))?;
        room.check_role(context, Role::Owner)?;
        state.read().sealed_head(&room.name)?;
    }
    if old.name == new.name {
        return Err(Refusal::BadOperation("operation"));
    }
    for (row, _) in state.0.prefix(&keys::after_member(&new.name, None), MAX_READERS) {
        let person = keys::member_key(&new.name, &row).ok_or(Refusal::StateDamaged)?;
        if state.read().member(&old.name, &person)?.is_some() {
            state.0.put(&keys::moved(&old.name, &person), &[]);
        }
    }
    Ok(ChatAnswer::RoomReplaced {})
}

/// Removes the author's mark, if there is one.
pub(super) fn stay(context: &Context, typed: &str, state: &mut Writer<'_, '_>) -> Result {
    let room = state.read().load_room(typed)?;
    state.read().check_access(&room.name, &room.record, Some(&context.author))?;
    state.0.delete(&keys::moved(&room.name, &context.author));
    Ok(ChatAnswer::StayedInRoom {})
}
