//! Owner links: each replica can admit its own owner to the chat. Without them, either nobody could
//! join a new chat, or the first stranger to find an open port would own the lobby.
//!
//! An owner link (a "seat" in the wire format) is a single-use link signed by a replica. It belongs
//! to no room and no user, so only its replica can withdraw it, by signing another one.
//!
//! It is stored apart from room links, so that the lobby's owner cannot lock out another replica's
//! owner.

use super::{Outcome, Result, presence, quota, register, sponsors};
use crate::formats::{
    ChatAnswer, ChatOperation, DeviceRefusal, GivenApproval, Invitation, InvitationState, LOBBY, Refusal,
};
use crate::keys::{self, QuotaKind};
use crate::state::{OwnerInvitation, Writer};
use outvote_sdk::committee::Committee;
use outvote_sdk::protocol::WallTime;
use outvote_sdk::{Context, Digest, KeyPair, PublicKey};

/// The number of owner links that one replica can register per day. Each is stored for ever.
const LINKS_A_DAY: u64 = 20;

/// Returns the digest that a replica signs to declare that the holder of `key` is its owner.
#[must_use]
pub fn owner_link_statement(key: &PublicKey) -> Digest {
    Digest::of_parts(&[b"outvote chat seat", &key.0])
}

/// Builds the operation with which a replica registers its first owner link, which is
/// [`Invitation::of_machine`]. Returns `None` if the key `member` is not in the committee.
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

/// G32: registers a replica's owner link. The link's key must be the author, so that a replica
/// cannot claim another replica's link.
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
        _ if state.read().rules()?.renews_owner_links() => replace(context, &member, &key, state)?,
        None if state.read().owner_invitation(&key)?.is_none() => save(&member, &key, state),
        _ => return Err(Refusal::TooMany("links for this machine's owner: there is one for each machine")),
    }
    Ok(ChatAnswer::SeatOpened {})
}

/// G32: replaces a replica's owner link. The replica keeps its owner until the new link is used.
fn replace(
    context: &Context,
    member: &PublicKey,
    key: &PublicKey,
    state: &mut Writer<'_, '_>,
) -> Outcome<()> {
    // The holder of an ended link must not revive it with the replica's old signature.
    if state.read().is_key_taken(key)? {
        return Err(Refusal::Device(DeviceRefusal::KeyTaken));
    }
    quota::count(context, QuotaKind::OwnerLinks, &member.0, 1, LINKS_A_DAY, state)?;
    if let Some(owner) = state.read().owner_of(member)? {
        state.save(&keys::earlier_owner_of(member), &owner);
    }
    save(member, key, state);
    Ok(())
}

fn save(member: &PublicKey, key: &PublicKey, state: &mut Writer<'_, '_>) {
    state.save(&keys::owner_link_of(member), key);
    state.save(&keys::owner_invitation(key), &OwnerInvitation { owner: None });
}

/// G32: redeems an owner link. The first user to do so becomes the replica's owner, and registers a
/// name if they have none. The context's author is that user.
pub(super) fn take(
    context: &Context,
    key: PublicKey,
    owner_invitation: OwnerInvitation,
    name: &str,
    state: &mut Writer<'_, '_>,
) -> Result {
    let person = context.author;
    let link_state = state.read().owner_link_state(&key, owner_invitation)?;
    if link_state != InvitationState::Open && owner_invitation.owner != Some(person) {
        return Err(Refusal::InvitationInvalid(link_state));
    }
    if state.read().identity(&person)?.is_none() {
        register::take_name(context, name, state)?;
    }
    presence::check_in(context, state)?;
    sponsors::remove(&person, state)?;
    state.save(&keys::owner_invitation(&key), &OwnerInvitation { owner: Some(person) });
    Ok(ChatAnswer::TicketRedeemed { room: LOBBY.into(), person, name: state.read().name_of(&person)? })
}
