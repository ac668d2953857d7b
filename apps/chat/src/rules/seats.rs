//! Each machine lets its owner in. Without that nobody could come into a new chat, or the first
//! stranger at an open port would own its lobby.
//!
//! A seat is a link for one person that a member signed. It belongs to no room and no person, so
//! nobody can end it.

use super::{GivenApproval, LOBBY, Outcome, Result, presence, register};
use crate::answer::ChatAnswer;
use crate::invitation::Invitation;
use crate::invitation_state::InvitationState;
use crate::keys;
use crate::operation::ChatOperation;
use crate::records::Seat;
use crate::refusal::Refusal;
use crate::store::{Records, Writer};
use outvote_crypto::KeyPair;
use outvote_ledger::Context;
use outvote_types::{Committee, Digest, PublicKey, WallTime};

/// What a member signs: that the holder of this key owns its machine.
#[must_use]
pub fn seat_statement(key: &PublicKey) -> Digest {
    Digest::of_parts(&[b"outvote chat seat", &key.0])
}

/// The operation by which the member with this key makes [its link](Invitation::of_machine) known.
/// `None` if it is no member.
#[must_use]
pub fn seat_opening(committee: &Committee, member: &KeyPair, time: WallTime) -> Option<ChatOperation> {
    let key = Invitation::of_machine(committee.cluster_id(), member).ticket.public_key();
    let approval = GivenApproval::by(committee, member, time, seat_statement(&key))?;
    Some(ChatOperation::OpenSeat { key, approval })
}

/// G32: once for each member key. The link's key is the author, so no member takes another's.
pub(super) fn open(
    context: &Context,
    key: PublicKey,
    approval: &GivenApproval,
    state: &mut Writer<'_, '_>,
) -> Result {
    let members = state.0.reader().members().filter(|_| context.author == key);
    let members = members.filter(|members| approval.is_good(members, seat_statement(&key)));
    let member = members.and_then(|members| members.committee.member(approval.replica));
    let member = member.ok_or(Refusal::BadOperation("link that a member signed"))?.consensus_key;
    match state.read().load::<PublicKey>(&keys::seat_of(&member))? {
        Some(known) if known == key => {}
        None if state.read().seat(&key)?.is_none() => {
            state.save(&keys::seat_of(&member), &key);
            state.save(&keys::seat(&key), &Seat { owner: None });
        }
        _ => return Err(Refusal::TooMany("links for this machine's owner: there is one for each machine")),
    }
    Ok(ChatAnswer::SeatOpened {})
}

/// G32: the first who comes by it owns the machine, and takes a name if they have none. The author
/// is that person.
pub(super) fn take(
    context: &Context,
    (key, seat): (PublicKey, Seat),
    name: &str,
    state: &mut Writer<'_, '_>,
) -> Result {
    let person = context.author;
    if seat.owner.is_some_and(|owner| owner != person) {
        return Err(Refusal::TicketOver(InvitationState::UsedUp));
    }
    if state.read().identity(&person)?.is_none() {
        register::take_name(context, name, state)?;
    }
    presence::check_in(context, state)?;
    state.save(&keys::seat(&key), &Seat { owner: Some(person) });
    Ok(ChatAnswer::TicketRedeemed { room: LOBBY.into(), person, name: state.read().name_of(&person)? })
}

impl Records<'_> {
    /// The seat that the link with this key leads to.
    pub(crate) fn seat(&self, key: &PublicKey) -> Outcome<Option<Seat>> {
        if self.rules()?.has_door() { self.load(&keys::seat(key)) } else { Ok(None) }
    }

    /// Who came in by the link of the member with this consensus key.
    pub(crate) fn owner_of(&self, member: &PublicKey) -> Outcome<Option<PublicKey>> {
        let Some(key) = self.load(&keys::seat_of(member))? else { return Ok(None) };
        Ok(self.seat(&key)?.and_then(|seat| seat.owner))
    }
}
