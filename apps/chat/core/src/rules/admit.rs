//! Admits users to an encrypted room, directly or through a link. Replicas store each signed
//! admission, because members accept a newcomer only after verifying that signature.

use super::sealing::{self, Head, MAX_ADMISSIONS, TOO_MANY_KEYS};
use super::{ActingDevice, LoadedRoom, Outcome, Result};
use crate::formats::{
    Admission, Change, ChatAnswer, FROM_NOW_ON, InvitationState, MAX_NAME_BYTES, MAX_READERS, Opens, Refusal,
    SealRefusal, guest_mark,
};
use crate::injected_bugs;
use crate::keys::sealing as rows;
use crate::state::{Records, Writer};
use outvote_sdk::protocol::WallTime;
use outvote_sdk::{Context, Digest, PublicKey};

/// The room, key rotation and amount of history that an inviter signs in an admission.
#[derive(Clone, Copy)]
pub(super) struct Offer<'a> {
    pub(super) room: &'a str,
    pub(super) previous: Digest,
    pub(super) first_key: u64,
}

/// G51: adds a user to an encrypted room. It works like `Invite`, but needs a signature that refers
/// to the newest rotation.
pub(super) fn apply(
    context: &Context,
    acting: &ActingDevice,
    offer: Offer<'_>,
    person: PublicKey,
    list: u32,
    state: &mut Writer<'_, '_>,
) -> Result {
    let mut room = state.read().load_room(offer.room)?;
    room.check_inviter(context)?;
    let head = state.read().sealed_head(&room.name)?;
    state.read().identity(&person)?.ok_or(Refusal::NoSuchKey(person))?;
    room.check_not_banned(context, &person, state.read())?;
    if state.read().member(&room.name, &person)?.is_some() {
        return Ok(ChatAnswer::Admitted {});
    }
    check_offer(context, &room, &head, offer, state.read())?;
    if list > state.read().devices_of(&person)?.number {
        return Err(Refusal::Seal(SealRefusal::RosterChanged));
    }
    let head = keep(acting, &room.name, head, context.author, state)?;
    add_joiner(&room.name, head, &person, offer.first_key, state)?;
    room.admit_member(context, &person, state);
    room.note(context, person, Change::Invited, WallTime(0), state)?;
    Ok(ChatAnswer::Admitted {})
}

/// G51: performs the additional checks and writes for creating a link to an encrypted room.
pub(super) fn link(
    context: &Context,
    acting: &ActingDevice,
    room: &LoadedRoom,
    key: &PublicKey,
    offer: Offer<'_>,
    label: &str,
    state: &mut Writer<'_, '_>,
) -> Outcome<()> {
    let is_plain = (offer.previous, offer.first_key) == (Digest::ZERO, 0);
    let Some(head) = state.read().head(&room.name)? else {
        return if is_plain { Ok(()) } else { Err(Refusal::Seal(SealRefusal::NotSealed)) };
    };
    if is_plain || !label.is_empty() {
        return Err(Refusal::Seal(SealRefusal::TextNotSealed));
    }
    check_offer(context, room, &head, offer, state.read())?;
    // Reject a reused link key: replicas prune expired links, but clients remember them.
    if state.0.get(&rows::link(&room.name, key)).is_some() {
        return Err(Refusal::BadOperation("invitation"));
    }
    state.save(&rows::link(&room.name, key), &head.number);
    let head = keep(acting, &room.name, head, context.author, state)?;
    state.save(&rows::head(&room.name), &head);
    Ok(())
}

/// G51: performs the additional checks and writes for joining an encrypted room through a link. The
/// context's author is the guest.
pub(super) fn guest(
    context: &Context,
    acting: &ActingDevice,
    opens: &Opens,
    name: &str,
    previous: Digest,
    state: &mut Writer<'_, '_>,
) -> Outcome<()> {
    let Opens::Room { room, first_key, .. } = opens;
    let person = context.author;
    let Some(head) = state.read().head(room)? else {
        return if previous == Digest::ZERO { Ok(()) } else { Err(Refusal::Seal(SealRefusal::NotSealed)) };
    };
    if previous == Digest::ZERO {
        return Err(Refusal::Seal(SealRefusal::TextNotSealed));
    }
    // An existing user's `name` field is ignored, but it is stored with the admission and must be
    // bounded.
    if name.len() > MAX_NAME_BYTES {
        return Err(Refusal::BadName(name.into()));
    }
    if !state.read().open_links(room, &head)?.contains(&acting.signed()?.author) {
        return Err(Refusal::InvitationInvalid(InvitationState::Withdrawn));
    }
    let list = state.read().devices_of(&person)?.number;
    if previous != guest_mark(&head.id, &person, list) && !injected_bugs::is_on("guest-mark") {
        return Err(Refusal::Seal(SealRefusal::RosterChanged));
    }
    let head = keep(acting, room, head, person, state)?;
    add_joiner(room, head, &person, *first_key, state)
}

/// G52: checks that the invitation refers to the newest rotation, and grants no more history than
/// its author may read.
fn check_offer(
    context: &Context,
    room: &LoadedRoom,
    head: &Head,
    offer: Offer<'_>,
    state: Records<'_>,
) -> Outcome<()> {
    let own = state.first_key(&room.name, &context.author)?;
    // Require the stored spelling of the room name, because clients compare it byte for byte.
    if offer.room != room.name {
        return Err(Refusal::BadOperation("invitation"));
    }
    if offer.previous != head.id && !injected_bugs::is_on("newest-rotation") {
        return Err(Refusal::Seal(SealRefusal::RosterChanged));
    }
    let is_given = offer.first_key == FROM_NOW_ON || (own..=head.number + 1).contains(&offer.first_key);
    if is_given || injected_bugs::is_on("own-history") {
        Ok(())
    } else {
        Err(Refusal::Seal(SealRefusal::NotTheirHistory))
    }
}

/// G48: stores the signed admission, to be included in the next key rotation.
fn keep(
    acting: &ActingDevice,
    room: &str,
    head: Head,
    person: PublicKey,
    state: &mut Writer<'_, '_>,
) -> Outcome<Head> {
    if head.admissions == MAX_ADMISSIONS {
        return Err(Refusal::Seal(SealRefusal::KeyOutdated));
    }
    let signed = acting.signed()?.clone();
    let list = state.read().devices_of(&person)?.number;
    // An admission that clients cannot verify would block the room permanently.
    signed.verify().ok_or(Refusal::BadOperation("signed invitation"))?;
    if !injected_bugs::is_on("kept-admissions") {
        state.save(&rows::admission(room, head.admissions), &Admission { signed, person, list });
    }
    Ok(Head { admissions: head.admissions + 1, ..head })
}

/// G49, G54: records a new member and marks the room key as outdated, so that the next key does not
/// give the newcomer access to earlier messages.
fn add_joiner(
    room: &str,
    head: Head,
    person: &PublicKey,
    first_key: u64,
    state: &mut Writer<'_, '_>,
) -> Outcome<()> {
    let keys = head.keys + state.read().devices_of(person)?.keys.len() as u64;
    if keys > MAX_READERS as u64 {
        return Err(TOO_MANY_KEYS);
    }
    sealing::add_roster_entry(
        room,
        person,
        true,
        if first_key == FROM_NOW_ON { head.number + 1 } else { first_key },
        state,
    )?;
    sealing::keep_key_usable(room, &head, state)?;
    let has_changed = head.has_changed || !injected_bugs::is_on("came");
    state.save(&rows::head(room), &Head { has_changed, keys, ..head });
    Ok(())
}
