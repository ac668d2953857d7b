//! Lets the owner of a private room add a member.

use super::Result;
use crate::formats::{Access, ChatAnswer, Refusal};
use crate::state::{Member, Room, Writer};
use outvote_sdk::{Context, PublicKey};

pub(super) fn apply(
    context: &Context,
    name: String,
    member: PublicKey,
    state: &mut Writer<'_, '_>,
) -> Result {
    let mut room = state.read().room(&name)?;
    check_owner(context, &name, &room)?;
    state.read().identity(&member)?.ok_or(Refusal::NoSuchKey(member))?;
    // Inviting an existing member succeeds and changes nothing.
    if state.read().member(&name, &member)?.is_none() {
        state.add_member(&name, &mut room, &member, &Member { since: context.time });
    }
    Ok(ChatAnswer::Invited { room: name, member })
}

/// Checks that the room is private and that the author owns it.
pub(super) fn check_owner(context: &Context, name: &str, room: &Room) -> std::result::Result<(), Refusal> {
    if room.access == Access::Public {
        return Err(Refusal::RoomIsPublic(name.into()));
    }
    if room.owner != context.author {
        return Err(Refusal::NotTheOwner(name.into()));
    }
    Ok(())
}
