//! Owner links: each replica can admit its own owner to the chat. Without them, either nobody could
//! join a new chat, or the first stranger to find an open port would own the lobby.
//!
//! An owner link (a "seat" in the wire format) is a single-use link signed by a replica. It belongs
//! to no room and no user, so nobody can withdraw it.
//!
//! It is stored apart from room links, so that the lobby's owner cannot lock out another replica's
//! owner.

use super::{Outcome, Result, presence, register, sponsors};
use crate::formats::{ChatAnswer, ChatOperation, GivenApproval, Invitation, InvitationState, LOBBY, Refusal};
use crate::keys;
use crate::state::{OwnerInvitation, Records, Writer};
use outvote_crypto::KeyPair;
use outvote_ledger::Context;
use outvote_types::{Committee, Digest, PublicKey, WallTime};

/// Returns the digest that a replica signs to declare that the holder of `key` is its owner.
#[must_use]
pub fn owner_link_statement(key: &PublicKey) -> Digest {
    Digest::of_parts(&[b"outvote chat seat", &key.0])
}

/// Builds the operation with which a replica registers [its owner link](Invitation::of_machine).
/// Returns `None` if the key `member` is not in the committee.
#[must_use]
pub fn owner_link_operation(
    committee: &Committee,
    member: &KeyPair,
    time: WallTime,
) -> Option<ChatOperation> {
    let key = Invitation::of_machine(committee.cluster_id(), member).ticket.public_key();
    let approval = GivenApproval::by(committee, member, time, owner_link_statement(&key))?;
    Some(ChatOperation::OpenSeat { key, approval })
}

/// G32: registers an owner link, at most one per replica key. The link's key must be the author, so
/// that a replica cannot claim another replica's link.
pub(super) fn open(
    context: &Context,
    key: PublicKey,
    approval: &GivenApproval,
    state: &mut Writer<'_, '_>,
) -> Result {
    let members = state.0.reader().members().filter(|_| context.author == key);
    let members = members.filter(|members| approval.is_valid(members, owner_link_statement(&key)));
    let member = members.and_then(|members| members.committee.member(approval.replica));
    let member = member.ok_or(Refusal::BadOperation("link that a member signed"))?.consensus_key;
    match state.read().load::<PublicKey>(&keys::owner_link_of(&member))? {
        Some(known) if known == key => {}
        None if state.read().owner_invitation(&key)?.is_none() => {
            state.save(&keys::owner_link_of(&member), &key);
            state.save(&keys::owner_invitation(&key), &OwnerInvitation { owner: None });
        }
        _ => return Err(Refusal::TooMany("links for this machine's owner: there is one for each machine")),
    }
    Ok(ChatAnswer::SeatOpened {})
}

/// G32: redeems an owner link. The first user to do so becomes the replica's owner, and registers a
/// name if they have none. The context's author is that user.
pub(super) fn take(
    context: &Context,
    (key, owner_invitation): (PublicKey, OwnerInvitation),
    name: &str,
    state: &mut Writer<'_, '_>,
) -> Result {
    let person = context.author;
    if owner_invitation.owner.is_some_and(|owner| owner != person) {
        return Err(Refusal::InvitationInvalid(InvitationState::UsedUp));
    }
    if state.read().identity(&person)?.is_none() {
        register::take_name(context, name, state)?;
    }
    presence::check_in(context, state)?;
    sponsors::remove(&person, state)?;
    state.save(&keys::owner_invitation(&key), &OwnerInvitation { owner: Some(person) });
    Ok(ChatAnswer::TicketRedeemed { room: LOBBY.into(), person, name: state.read().name_of(&person)? })
}

impl Records<'_> {
    /// Returns the user who redeemed the owner link of the replica with this consensus key.
    pub(crate) fn owner_of(&self, member: &PublicKey) -> Outcome<Option<PublicKey>> {
        let Some(key) = self.load(&keys::owner_link_of(member))? else { return Ok(None) };
        Ok(self.owner_invitation(&key)?.and_then(|owner_invitation| owner_invitation.owner))
    }
}
