//! Adds an existing user to a room. Invitation links are handled in `invitations`.

use super::{Result, sealing};
use crate::formats::{Change, ChatAnswer, Refusal};
use crate::state::Writer;
use outvote_sdk::protocol::WallTime;
use outvote_sdk::{Context, PublicKey};

/// G20: lets a moderator or an owner add a user to an unencrypted room.
pub(super) fn apply(context: &Context, typed: &str, member: PublicKey, state: &mut Writer<'_, '_>) -> Result {
    let mut room = state.read().load_room(typed)?;
    if room.is_guarded(state.read())? {
        state.read().check_public_inviter(&room.name, &room.staff, &context.author)?;
    } else {
        room.check_inviter(context)?;
    }
    sealing::check_not_sealed(&room, state.read())?;
    state.read().identity(&member)?.ok_or(Refusal::NoSuchKey(member))?;
    room.check_not_banned(context, &member, state.read())?;
    // A moderator must not keep the room by inviting themselves.
    if member != context.author {
        room.record_invitation(&member, state)?;
    }
    // Inviting an existing member succeeds without a notice.
    if state.read().member(&room.name, &member)?.is_none() {
        room.admit_member(context, &member, state);
        room.note(context, member, Change::Invited, WallTime(0), state)?;
    }
    Ok(ChatAnswer::Invited { room: room.name, member })
}
