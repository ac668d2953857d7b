//! Invitation links: making one, coming in by it, and withdrawing it.
//!
//! An invitation lets so many people into a room until a time. The log knows the public half
//! of its key, which the wire format calls a ticket. The secret half stands in the link.

use super::{Acting, Outcome, Result, admit, presence, register, seats};
use crate::answer::ChatAnswer;
use crate::content::Change;
use crate::invitation_state::{InvitationState, MAX_GUESTS, MAX_INVITATIONS, MAX_LABEL_BYTES, Opens};
use crate::keys;
use crate::operation::{Access, Role};
use crate::records::StoredInvitation;
use crate::refusal::Refusal;
use crate::store::Writer;
use outvote_ledger::Context;
use outvote_types::{Digest, PublicKey, WallTime};

/// G21: a person who may invite makes a link.
pub(super) fn create(
    context: &Context,
    acting: &Acting,
    key: PublicKey,
    opens: Opens,
    (until, label): (WallTime, String),
    state: &mut Writer<'_, '_>,
) -> Result {
    let Opens::Room { room: typed, previous, first_key, uses } = opens;
    let is_sound = (1..=MAX_GUESTS).contains(&uses) && label.len() <= MAX_LABEL_BYTES;
    let is_known = (previous == Digest::ZERO && first_key == 0) || state.read().rules()?.seals_rooms();
    if !is_sound || !is_known || state.read().invitation(&key)?.is_some() {
        return Err(Refusal::BadOperation("invitation"));
    }
    let room = state.read().load_room(&typed)?;
    if room.record.access == Access::Public && state.read().rules()?.has_door() {
        room.check_role(context, Role::Moderator)?;
    } else {
        room.check_inviter(context)?;
    }
    if until <= context.time {
        return Err(Refusal::TicketOver(InvitationState::Expired));
    }
    let offer = admit::Offer { room: &typed, previous, first_key };
    admit::link(context, acting, &room, (&key, offer, &label), state)?;
    make_room(&room.name, context.time, state)?;
    let invitation = StoredInvitation {
        by: context.author,
        opens: Opens::Room { room: room.name.clone(), previous, first_key, uses },
        until,
        label,
        created: context.time,
        is_revoked: false,
        came: Vec::new(),
    };
    state.save(&keys::invitation(&key), &invitation);
    state.0.put(&keys::invitation_of(&room.name, &key), &[]);
    Ok(ChatAnswer::TicketCreated { room: room.name, key })
}

/// Forgets the oldest invitation that is over where there are too many.
fn make_room(room: &str, now: WallTime, state: &mut Writer<'_, '_>) -> Outcome<()> {
    let known = state.read().invitations(room)?;
    if known.len() < MAX_INVITATIONS {
        return Ok(());
    }
    let over = known.iter().filter(|(_, invitation)| invitation.state(now) != InvitationState::Open);
    let (oldest, _) = over
        .min_by_key(|(key, invitation)| (invitation.created, *key))
        .ok_or(Refusal::TooMany("open invitations to this room: withdraw one first"))?;
    state.0.delete(&keys::invitation(oldest));
    if state.read().rules()?.has_devices() {
        state.0.delete(&keys::of_devices(keys::OfDevices::LinkMaker, oldest));
    }
    state.0.delete(&keys::invitation_of(room, oldest));
    Ok(())
}

/// G22: the link's key is the author. Its signature is bound to the session of the guest.
pub(super) fn redeem(
    context: &Context,
    acting: &Acting,
    name: &str,
    (salt, previous): ([u8; 32], Digest),
    state: &mut Writer<'_, '_>,
) -> Result {
    let rules = state.read().rules()?;
    // G35: random bytes keep a name from being guessed by the operation's digest.
    if (salt != [0; 32] && !rules.has_door()) || (previous != Digest::ZERO && !rules.seals_rooms()) {
        return Err(Refusal::BadOperation("operation"));
    }
    let (key, person) = (context.author, context.session);
    let context = &Context { author: person, ..*context };
    if let Some(seat) = state.read().seat(&key)? {
        return seats::take(context, (key, seat), name, state);
    }
    let mut invitation =
        state.read().invitation(&key)?.ok_or(Refusal::TicketOver(InvitationState::Unknown))?;
    let Opens::Room { room: opened, .. } = &invitation.opens;
    let mut room = state.read().load_room(opened)?;
    // Who is in already has nothing left to do, also with a link that is over.
    if state.read().member(&room.name, &person)?.is_none() {
        let now = invitation.state(context.time);
        if now != InvitationState::Open {
            return Err(Refusal::TicketOver(now));
        }
        room.check_not_banned(context, &person, state.read())?;
        if state.read().identity(&person)?.is_none() {
            register::take_name(context, name, state)?;
        }
        presence::check_in(context, state)?;
        admit::guest(context, acting, &invitation.opens, (name, previous), state)?;
        room.let_in(context, &person, state);
        // Who comes and goes in a public room is no news.
        if room.record.access == Access::InviteOnly {
            room.note(context, person, (Change::Joined, WallTime(0)), state)?;
        }
        // It is for so many people: who left and comes back takes nobody's place.
        if invitation.came.iter().all(|(guest, _)| *guest != person) {
            invitation.came.push((person, context.time));
            state.save(&keys::invitation(&key), &invitation);
        }
    }
    let name = state.read().name_of(&person)?;
    Ok(ChatAnswer::TicketRedeemed { room: room.name, person, name })
}

/// G23: its maker or a moderator withdraws a link.
pub(super) fn revoke(context: &Context, key: PublicKey, state: &mut Writer<'_, '_>) -> Result {
    let unknown = Refusal::TicketOver(InvitationState::Unknown);
    let Some(invitation) = state.read().invitation(&key)? else { return Err(unknown) };
    let Opens::Room { room: opened, .. } = &invitation.opens;
    let room = state.read().load_room(opened)?;
    if invitation.by != context.author {
        // Strangers do not learn which room it opens.
        state.read().member(&room.name, &context.author)?.ok_or(unknown)?;
        room.check_role(context, Role::Moderator)?;
    }
    state.save(&keys::invitation(&key), &StoredInvitation { is_revoked: true, ..invitation });
    Ok(ChatAnswer::TicketRevoked { room: room.name, key })
}

/// G23: ends the invitations of a room that such people made. Leaving, removing, banning and
/// losing a role call this.
pub(super) fn end(
    room: &str,
    is_maker: impl Fn(&PublicKey) -> bool,
    state: &mut Writer<'_, '_>,
) -> Outcome<()> {
    for (key, invitation) in state.read().invitations(room)? {
        if !invitation.is_revoked && is_maker(&invitation.by) {
            state.save(&keys::invitation(&key), &StoredInvitation { is_revoked: true, ..invitation });
        }
    }
    Ok(())
}
