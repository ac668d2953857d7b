//! G74: tells a replica's admission control whom an operation counts against, and which operations
//! a nearly full disk still takes. No result depends on this, so it needs no rules version.

use super::{Outcome, capacity_statement, owner_link_statement};
use crate::devices::DeviceState;
use crate::formats::{ChatOperation, Decision, DeviceKeyStatus, InvitationState, LOBBY, upgrade_statement};
use crate::state::{Device, Records};
use outvote_sdk::PublicKey;
use outvote_sdk::application::Account;
use outvote_sdk::protocol::encode;

/// Returns the account of an operation whose author's signature has been verified.
pub(crate) fn account_of(author: &PublicKey, operation: &[u8], state: Records<'_>) -> Outcome<Account> {
    let name = match state.device(author)? {
        Some(device) => of_device(author, &device, operation, state)?,
        None => of_link(author, state)?,
    };
    Ok(match name {
        Some(name) => Account::named(name),
        None if !state.is_by_invitation()? => Account::Author,
        None => of_replica(author, operation, state).map_or(Account::Stranger, Account::named),
    })
}

/// Returns the account of a device or recovery code.
fn of_device(
    key: &PublicKey,
    device: &Device,
    operation: &[u8],
    state: Records<'_>,
) -> Outcome<Option<Vec<u8>>> {
    if device.standing() != DeviceKeyStatus::Revoked {
        return of_user(&device.person, b"", state);
    }
    // G39: a thief may have revoked the user's own keys, and must not be able to delay their
    // recovery override. A stolen key that was revoked must not use up its former owner's budget.
    let lists =
        DeviceState { head: state.list_head(&device.person)?, keys: [(*key, device.known.clone())].into() };
    let may_override = lists.has_vote(key, state.0.time())
        && matches!(ChatOperation::decode(operation), Ok(ChatOperation::SetDevices { .. }));
    if may_override { of_user(&device.person, b"revoked", state) } else { Ok(None) }
}

/// Returns the account that a user's group has for one purpose. A user who is banned from the lobby
/// has none, but the lobby's staff cannot take away the account of a replica's owner.
fn of_user(person: &PublicKey, purpose: &[u8], state: Records<'_>) -> Outcome<Option<Vec<u8>>> {
    if state.limits(LOBBY, person)?.banned_until > state.0.time() && !state.owns_replica(person)? {
        return Ok(None);
    }
    Ok(Some([&state.quota_owner(person)?, purpose].concat()))
}

/// Returns the account of a valid invitation link, owner link or pairing offer. It is never a
/// user's, because a link's holder needs no name, and so cannot be banned.
fn of_link(key: &PublicKey, state: Records<'_>) -> Outcome<Option<Vec<u8>>> {
    let now = state.0.time();
    if let Some(link) = state.invitation(key)? {
        return if link.state(now) != InvitationState::Open {
            Ok(None)
        } else if state.is_host(&link.by)? {
            Ok(Some(key.0.to_vec()))
        } else {
            // G64: other users can create any number of links, so theirs share one account.
            of_user(&link.by, b"links", state)
        };
    }
    if let Some(link) = state.owner_invitation(key)?
        && state.owner_link_state(key, link)? == InvitationState::Open
    {
        return Ok(Some(key.0.to_vec()));
    }
    let offer = state.offer(key)?.filter(|offer| offer.answer.is_none() && now < offer.until);
    offer.map_or(Ok(None), |offer| of_user(&offer.person, b"offer", state))
}

/// Returns the account of the replica that has approved this operation. Such operations have
/// unregistered authors, and strangers must not be able to delay them.
fn of_replica(author: &PublicKey, bytes: &[u8], state: Records<'_>) -> Option<Vec<u8>> {
    let (approval, statement) = match ChatOperation::decode(bytes) {
        Ok(ChatOperation::OpenSeat { key, approval }) if key == *author => {
            (approval, owner_link_statement(&key))
        }
        Ok(ChatOperation::SetCapacity { bytes, approval }) => (approval, capacity_statement(bytes)),
        // The approvals of earlier versions may be public.
        Ok(ChatOperation::UseRules { version, registration, approvals })
            if version > state.rules().ok()?.version =>
        {
            (*approvals.first()?, upgrade_statement(version, registration))
        }
        Ok(ChatOperation::Approve { decision, approval }) => (approval, decision.statement()),
        _ => return None,
    };
    approval.is_valid(state.0.members()?, statement).then(|| encode(&approval.replica))
}

/// Returns true for the operations that delete data, or stop a user who fills the disks.
pub(crate) fn frees_space(bytes: &[u8]) -> bool {
    matches!(
        ChatOperation::decode(bytes),
        Ok(ChatOperation::HideMessage { .. }
            | ChatOperation::DropFile { .. }
            | ChatOperation::Restrict { .. }
            | ChatOperation::Remove { .. }
            | ChatOperation::Revoke { .. }
            | ChatOperation::SetDevices { .. }
            | ChatOperation::Approve { decision: Decision::ReleaseFiles { .. }, .. })
    )
}
