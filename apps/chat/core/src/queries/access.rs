//! Access control for queries from outsiders, in a chat that requires an invitation.

use crate::formats::{ChatQuestion, InvitationState, LOBBY, Opens, Refusal, RoomName};
use crate::state::Records;
use outvote_sdk::PublicKey;

/// G33: rejects a query unless a registered user signed it, with the exceptions below. `caller` is
/// the verified signer.
pub(super) fn check(
    caller: Option<PublicKey>,
    query: &ChatQuestion,
    state: Records<'_>,
) -> Result<(), Refusal> {
    if !state.is_by_invitation()? {
        return Ok(());
    }
    let is_answered = match (query, caller) {
        (ChatQuestion::Rules {} | ChatQuestion::Ticket { .. }, _) => true,
        (_, None) => false,
        (_, Some(caller)) if state.identity(&caller)?.is_some() => true,
        (ChatQuestion::Identity { key }, Some(caller)) => *key == caller,
        // A new device may query its own status, and the pairing offer whose code it holds.
        (ChatQuestion::MyDevices {} | ChatQuestion::Offer { .. }, _) => true,
        // The holder of a valid link may query the link's room, and whether a name is available.
        (ChatQuestion::IdentityByName { .. } | ChatQuestion::Seals { .. }, Some(caller)) => {
            opened_by(&caller, state)?.is_some()
        }
        (ChatQuestion::Titles { rooms }, Some(caller)) => opened_by(&caller, state)?
            .is_some_and(|opened| rooms.iter().all(|RoomName(room)| *room == opened)),
        _ => false,
    };
    if is_answered { Ok(()) } else { Err(Refusal::InvitationNeeded) }
}

/// If `key` belongs to a valid invitation link, returns the link's room.
pub(super) fn opened_by(key: &PublicKey, state: Records<'_>) -> Result<Option<String>, Refusal> {
    if let Some(owner_invitation) = state.owner_invitation(key)? {
        let is_open = state.owner_link_state(key, owner_invitation)? == InvitationState::Open;
        return Ok(is_open.then(|| LOBBY.into()));
    }
    let now = state.time()?;
    let open = state.invitation(key)?.filter(|invitation| invitation.state(now) == InvitationState::Open);
    Ok(open.map(|invitation| match invitation.opens {
        Opens::Room { room, .. } => room,
    }))
}
