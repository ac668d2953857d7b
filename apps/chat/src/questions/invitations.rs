//! Invitation links, and what became of them.

use super::Result;
use super::asker::Asker;
use crate::answer::{ChatAnswer, MemberView};
use crate::invitation_state::{InvitationState, InvitationStatus, InvitationView, Opens};
use crate::operation::Role;
use crate::records::StoredInvitation;
use crate::refusal::Refusal;
use crate::rules::LoadedRoom;
use crate::store::Records;
use crate::views::PersonName;
use outvote_types::{PublicKey, WallTime};
use std::cmp::Reverse;

/// G24: moderators and owners see all links of a room, and others their own.
pub(super) fn of_room(asker: Asker, room: &LoadedRoom, state: Records<'_>) -> Result {
    let sees_all = asker.0.is_some_and(|asker| room.staff.role(&asker) >= Role::Moderator);
    let mut invitations = state.invitations(&room.name)?;
    invitations.retain(|(_, invitation)| sees_all || asker.0 == Some(invitation.by));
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
        came: invitation.came.iter().map(guest).collect::<std::result::Result<_, _>>()?,
        label: invitation.label,
    })
}

/// What it opens, and who made it, is told to whoever holds the link: others saw its key when
/// somebody came in by it.
pub(super) fn one(asker: Asker, key: &PublicKey, state: Records<'_>) -> Result {
    let invitation = match state.invitation(key)? {
        Some(invitation) => {
            let now = invitation.state(state.time()?);
            let came = u16::try_from(invitation.came.len()).unwrap_or(u16::MAX);
            let Opens::Room { room, uses, .. } = invitation.opens;
            let (room, by) = if now == InvitationState::Open && asker.0 == Some(*key) {
                (Some(room), Some(PersonName { key: invitation.by, name: state.name_of(&invitation.by)? }))
            } else {
                (None, None)
            };
            InvitationStatus { state: now, uses, came, until_us: invitation.until.0, room, by }
        }
        None => {
            let state = InvitationState::Unknown;
            InvitationStatus { state, uses: 0, came: 0, until_us: 0, room: None, by: None }
        }
    };
    Ok(ChatAnswer::Ticket { ticket: invitation })
}
