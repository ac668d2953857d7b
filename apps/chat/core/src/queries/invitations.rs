//! Queries about invitation links and their status.

use super::Result;
use super::caller::Caller;
use crate::formats::{
    ChatAnswer, InvitationState, InvitationStatus, InvitationView, LOBBY, MemberView, Opens, OwnerView,
    PersonName, Refusal, Role,
};
use crate::rules::LoadedRoom;
use crate::state::{Records, StoredInvitation};
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::WallTime;
use std::cmp::Reverse;

/// The expiry time of a link that never expires: the largest integer that JSON numbers represent
/// exactly.
const NEVER_US: u64 = (1 << 53) - 1;

/// G24: lists a room's links. Moderators and owners see all links, and other users see their own.
pub(super) fn of_room(caller: Caller, room: &LoadedRoom, state: Records<'_>) -> Result {
    let sees_all = caller.0.is_some_and(|caller| room.staff.role(&caller) >= Role::Moderator);
    let mut invitations = state.invitations(&room.name)?;
    invitations.retain(|(_, invitation)| sees_all || caller.0 == Some(invitation.by));
    invitations.sort_by_key(|(key, invitation)| (Reverse(invitation.created), *key));
    let invitations = invitations.into_iter().map(|(key, invitation)| view(key, invitation, state));
    Ok(ChatAnswer::Tickets { tickets: invitations.collect::<std::result::Result<_, _>>()? })
}

fn view(
    key: PublicKey,
    invitation: StoredInvitation,
    state: Records<'_>,
) -> std::result::Result<InvitationView, Refusal> {
    let Opens::Room { uses, .. } = invitation.opens;
    let guest = |(key, since): &(PublicKey, WallTime)| {
        Ok(MemberView { key: *key, name: state.name_of(key)?, since_us: since.0 })
    };
    Ok(InvitationView {
        key,
        by: PersonName { key: invitation.by, name: state.name_of(&invitation.by)? },
        created_us: invitation.created.0,
        state: invitation.state(state.time()?),
        uses,
        until_us: invitation.until.0,
        came: invitation.guests.iter().map(guest).collect::<std::result::Result<_, _>>()?,
        label: invitation.label,
    })
}

/// Returns a link's status. Only the holder of the link's secret key sees its room and creator,
/// because others can learn the public key when somebody uses the link.
pub(super) fn get_one(caller: Caller, key: &PublicKey, state: Records<'_>) -> Result {
    let mut ticket = status(key, state)?;
    if ticket.state != InvitationState::Open || caller.0 != Some(*key) {
        ticket.room = None;
        ticket.by = None;
    }
    Ok(ChatAnswer::Ticket { ticket })
}

/// Returns a link's full status to a replica. The replica needs it to notify its HTTP clients of
/// the room that a guest joined, because the result in the block omits the room.
pub(super) fn for_replica(key: &PublicKey, state: Records<'_>) -> Result {
    Ok(ChatAnswer::Ticket { ticket: status(key, state)? })
}

/// Returns a link's full status, without any access check.
fn status(key: &PublicKey, state: Records<'_>) -> std::result::Result<InvitationStatus, Refusal> {
    if let Some(owner_invitation) = state.owner_invitation(key)? {
        let came = u16::from(owner_invitation.owner.is_some());
        let state = state.owner_link_state(key, owner_invitation)?;
        let room = Some(LOBBY.into());
        return Ok(InvitationStatus { state, uses: 1, came, until_us: NEVER_US, room, by: None });
    }
    let Some(invitation) = state.invitation(key)? else {
        let state = InvitationState::Unknown;
        return Ok(InvitationStatus { state, uses: 0, came: 0, until_us: 0, room: None, by: None });
    };
    let now = invitation.state(state.time()?);
    let came = u16::try_from(invitation.guests.len()).unwrap_or(u16::MAX);
    let Opens::Room { room, uses, .. } = invitation.opens;
    let by = Some(PersonName { key: invitation.by, name: state.name_of(&invitation.by)? });
    Ok(InvitationStatus { state: now, uses, came, until_us: invitation.until.0, room: Some(room), by })
}

/// G32: lists the user who joined through each replica's owner link.
pub(super) fn owners(state: Records<'_>) -> Result {
    let members = state.0.members().into_iter().flat_map(|members| members.committee.members.iter());
    let mut owners = Vec::new();
    for (member, replica) in members.zip(0..) {
        let named = |key| state.name_of(&key).map(|name| PersonName { key, name });
        let owner = state.owner_of(&member.consensus_key)?.map(named).transpose()?;
        owners.push(OwnerView { replica, owner });
    }
    Ok(ChatAnswer::Seats { seats: owners })
}
