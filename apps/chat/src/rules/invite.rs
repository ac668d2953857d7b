//! Inviting a person by name. Links are in `invitations`.

use super::{Result, sealing};
use crate::answer::ChatAnswer;
use crate::content::Change;
use crate::refusal::Refusal;
use crate::store::Writer;
use outvote_ledger::Context;
use outvote_types::{PublicKey, WallTime};

/// G20: moderators and owners let people into a closed room.
pub(super) fn apply(context: &Context, typed: &str, member: PublicKey, state: &mut Writer<'_, '_>) -> Result {
    let mut room = state.read().load_room(typed)?;
    room.check_inviter(context)?;
    sealing::check_not_sealed(&room, state.read())?;
    state.read().identity(&member)?.ok_or(Refusal::NoSuchKey(member))?;
    room.check_not_banned(context, &member, state.read())?;
    // Inviting twice is no error: the second time there is nothing to do.
    if state.read().member(&room.name, &member)?.is_none() {
        room.let_in(context, &member, state);
        room.note(context, member, (Change::Invited, WallTime(0)), state)?;
    }
    Ok(ChatAnswer::Invited { room: room.name, member })
}
