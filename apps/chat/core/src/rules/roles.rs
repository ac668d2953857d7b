//! Assigns roles, and lets members step down from a role.

use super::{LoadedRoom, Outcome, Result, invitations};
use crate::formats::{Change, ChatAnswer, LOBBY, Refusal, Role, Rules};
use crate::state::Writer;
use outvote_sdk::protocol::WallTime;
use outvote_sdk::{Context, PublicKey};

/// The maximum number of owners and moderators per room, in total.
const STAFF_MAX: usize = 128;

/// G25: sets a member's role. Only owners assign roles, and an owner cannot demote another owner.
pub(super) fn apply(
    context: &Context,
    rules: Rules,
    typed: &str,
    person: PublicKey,
    role: Role,
    state: &mut Writer<'_, '_>,
) -> Result {
    let mut room = state.read().load_room(typed)?;
    if room.is_direct() {
        return Err(Refusal::RoomIsDirect);
    }
    let before = room.staff.role(&person);
    if person == context.author {
        // Any member may step down, except the last owner.
        if role > before {
            return Err(Refusal::NotAllowed(room.name, Role::Owner));
        }
        if room.staff.owners == [person] && role != Role::Owner {
            return Err(Refusal::LastOwner(room.name));
        }
    } else {
        room.check_role(context, Role::Owner)?;
        if before == Role::Owner && role != Role::Owner {
            return Err(Refusal::NotAllowed(room.name, Role::Owner));
        }
    }
    if state.read().member(&room.name, &person)?.is_none() {
        return Err(Refusal::NoSuchMember(room.name, person));
    }
    if role != before {
        room.staff.set(&person, role);
        if room.staff.owners.len() + room.staff.moderators.len() > STAFF_MAX {
            return Err(Refusal::TooMany("people with a role in this room"));
        }
        room.save_staff(state);
        room.note(context, person, as_change(role), WallTime(0), state)?;
        end_links_of_members(rules, &room, state)?;
    }
    Ok(ChatAnswer::RoleSet { room: room.name, person, role })
}

/// G23: invalidates the links whose creators are no longer allowed to invite.
pub(super) fn end_links_of_members(
    rules: Rules,
    room: &LoadedRoom,
    state: &mut Writer<'_, '_>,
) -> Outcome<()> {
    if !rules.has_links() {
        return Ok(());
    }
    // G21: the replicas' owners need no role to invite to the lobby.
    let mut exempt = Vec::new();
    if room.name == LOBBY && room.is_guarded(state.read())? {
        for member in state.read().replica_keys() {
            exempt.extend(state.read().owner_of(&member)?);
        }
    }
    let has_lost_right =
        |creator: &PublicKey| room.staff.role(creator) < Role::Moderator && !exempt.contains(creator);
    invitations::end(&room.name, has_lost_right, state)
}

pub(super) const fn as_change(role: Role) -> Change {
    match role {
        Role::Member => Change::Member,
        Role::Moderator => Change::Moderator,
        Role::Owner => Change::Owner,
    }
}
