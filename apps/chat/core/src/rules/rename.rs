//! Sets a room's display title, symbol and colour.

use super::{Result, names, sealing};
use crate::formats::{ChatAnswer, Content, MAX_SIGN_BYTES, Refusal, Role, Title, is_name};
use crate::keys;
use crate::state::Writer;
use outvote_sdk::Context;

/// G11: replaces the title, symbol and colour, and adds a notice. The author must be a moderator or
/// an owner who is allowed to write.
pub(super) fn apply(context: &Context, typed: &str, new: Title, state: &mut Writer<'_, '_>) -> Result {
    if !new.title.is_empty() && (!is_name(&new.title) || names::is_invisible(&new.title, state.read())?) {
        return Err(Refusal::BadName(new.title));
    }
    let is_sign = new.sign.is_empty() || (new.sign.len() <= MAX_SIGN_BYTES && is_name(&new.sign));
    if !is_sign || new.hue.is_some_and(|hue| hue >= 360) {
        return Err(Refusal::BadOperation("room picture"));
    }
    let mut room = state.read().load_room(typed)?;
    if room.is_direct() {
        return Err(Refusal::RoomIsDirect);
    }
    room.check_role(context, Role::Moderator)?;
    room.admit_writer(context, state)?;
    sealing::check_not_sealed(&room, state.read())?;
    let key = keys::title(&room.name);
    if state.read().load::<Title>(&key)?.unwrap_or_default() != new {
        if new == Title::default() {
            state.0.delete(&key);
        } else {
            state.save(&key, &new);
        }
        room.append(context, Vec::new(), Content::Renamed(new).encode(), state)?;
    }
    Ok(ChatAnswer::RoomRenamed { room: room.name })
}
