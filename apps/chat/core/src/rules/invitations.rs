//! Creates, redeems and withdraws invitation links.
//!
//! A link admits a limited number of people to a room until it expires. The log contains only the
//! link's public key, which the wire format calls a ticket. The secret key is in the link's URL.
//!
//! A link authenticates no encryption key, because any holder of the link could then read as the
//! guest with the replicas' help. A guest sends `SetEncryptionKey` after joining.
//!
//! A link's creator is checked whenever the link is read, because the operation that revokes a
//! device could not visit all of a user's rooms.
//!
//! `RedeemTicket` contains random bytes, because an operation's digest is public, and could
//! otherwise confirm a guess of the guest's name. Other operations have none, because a reader
//! fetches a receipt by rebuilding the operation.

use super::{ActingDevice, Outcome, Result, admit, owners, presence, register, sponsors};
use crate::formats::{
    Access, Change, ChatAnswer, InvitationState, LOBBY, MAX_GUESTS, MAX_INVITATIONS, MAX_LABEL_BYTES, Opens,
    Refusal, Role,
};
use crate::keys;
use crate::state::{StoredInvitation, Writer};
use outvote_sdk::protocol::WallTime;
use outvote_sdk::{Context, Digest, PublicKey};

/// G21: creates a link, if the author is allowed to invite users to the room.
pub(super) fn create(
    context: &Context,
    acting: &ActingDevice,
    key: PublicKey,
    opens: Opens,
    until: WallTime,
    label: String,
    state: &mut Writer<'_, '_>,
) -> Result {
    let Opens::Room { room: typed, previous, first_key, uses } = opens;
    let is_sound = (1..=MAX_GUESTS).contains(&uses) && label.len() <= MAX_LABEL_BYTES;
    let is_known = (previous == Digest::ZERO && first_key == 0) || state.read().rules()?.seals_rooms();
    if !is_sound || !is_known || state.read().invitation(&key)?.is_some() {
        return Err(Refusal::BadOperation("invitation"));
    }
    let room = state.read().load_room(&typed)?;
    if room.is_guarded(state.read())? {
        state.read().check_public_inviter(&room.name, &room.staff, &context.author)?;
    } else if room.record.access == Access::Public && state.read().rules()?.has_access_control() {
        room.check_role(context, Role::Moderator)?;
    } else {
        room.check_inviter(context)?;
    }
    if until <= context.time {
        return Err(Refusal::InvitationInvalid(InvitationState::Expired));
    }
    let offer = admit::Offer { room: &typed, previous, first_key };
    admit::link(context, acting, &room, &key, offer, &label, state)?;
    make_room(&room.name, context.time, state)?;
    let invitation = StoredInvitation {
        by: context.author,
        opens: Opens::Room { room: room.name.clone(), previous, first_key, uses },
        until,
        label,
        created: context.time,
        is_revoked: false,
        guests: Vec::new(),
    };
    state.save(&keys::invitation(&key), &invitation);
    state.0.put(&keys::invitation_of(&room.name, &key), &[]);
    Ok(ChatAnswer::TicketCreated { room: room.name, key })
}

/// Prunes the oldest invalid link if the room has reached its limit of links. Fails if all of them
/// are still valid.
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
        state.0.delete(&keys::of_devices(keys::DeviceRecordKind::LinkCreator, oldest));
    }
    state.0.delete(&keys::invitation_of(room, oldest));
    Ok(())
}

/// G22: admits a guest through a link. The link's key is the operation's author, and its signature
/// is bound to the guest's session.
pub(super) fn redeem(
    context: &Context,
    acting: &ActingDevice,
    name: &str,
    salt: [u8; 32],
    previous: Digest,
    state: &mut Writer<'_, '_>,
) -> Result {
    let rules = state.read().rules()?;
    // G35: the random salt prevents outsiders from guessing the name from the operation's digest.
    if (salt != [0; 32] && !rules.has_access_control()) || (previous != Digest::ZERO && !rules.seals_rooms())
    {
        return Err(Refusal::BadOperation("operation"));
    }
    let key = context.author;
    let person = context.session;
    let context = &Context { author: person, ..*context };
    if let Some(owner_invitation) = state.read().owner_invitation(&key)? {
        return owners::take(context, key, owner_invitation, name, state);
    }
    let mut invitation =
        state.read().invitation(&key)?.ok_or(Refusal::InvitationInvalid(InvitationState::Unknown))?;
    let Opens::Room { room: opened, .. } = &invitation.opens;
    let mut room = state.read().load_room(opened)?;
    // For an existing member the operation succeeds without effect, even if the link is no longer
    // valid. G28: a member who has lost the room together with the lobby needs the link again.
    let is_member = state.read().member(&room.name, &person)?.is_some();
    if !is_member || room.is_closed_to(&person, state.read())? {
        let now = invitation.state(context.time);
        if now != InvitationState::Open {
            return Err(Refusal::InvitationInvalid(now));
        }
        room.check_not_banned(context, &person, state.read())?;
        if state.read().identity(&person)?.is_none() {
            register::take_name(context, name, state)?;
            if rules.charges_inviters() {
                sponsors::record(&person, (invitation.by, key), state)?;
            }
        }
        presence::check_in(context, state)?;
        admit::guest(context, acting, &invitation.opens, name, previous, state)?;
        room.record_invitation(&person, state)?;
        if !is_member {
            room.admit_member(context, &person, state);
        }
        // Public rooms get no notices about users who join or leave.
        if room.record.access == Access::InviteOnly {
            room.note(context, person, Change::Joined, WallTime(0), state)?;
        }
        // The limit counts distinct users, so a user who leaves and rejoins is not counted twice.
        if invitation.guests.iter().all(|(guest, _)| *guest != person) {
            invitation.guests.push((person, context.time));
            state.save(&keys::invitation(&key), &invitation);
        }
    }
    let name = state.read().name_of(&person)?;
    Ok(ChatAnswer::TicketRedeemed { room: room.name, person, name })
}

/// G23: withdraws a link at the request of its creator or a moderator.
pub(super) fn revoke(context: &Context, key: PublicKey, state: &mut Writer<'_, '_>) -> Result {
    let unknown = Refusal::InvitationInvalid(InvitationState::Unknown);
    let Some(invitation) = state.read().invitation(&key)? else { return Err(unknown) };
    let Opens::Room { room: opened, .. } = &invitation.opens;
    let room = state.read().load_room(opened)?;
    if invitation.by != context.author {
        // Report an unknown link to non-members, so that they do not learn the link's room.
        let is_open = state.read().is_open_to(&room.name, &room.record, &context.author)?;
        state.read().member(&room.name, &context.author)?.filter(|_| is_open).ok_or(unknown)?;
        room.check_role(context, Role::Moderator)?;
    }
    state.save(&keys::invitation(&key), &StoredInvitation { is_revoked: true, ..invitation });
    Ok(ChatAnswer::TicketRevoked { room: room.name, key })
}

/// G23: invalidates all links that would undo a removal or a ban from this room. The user may know
/// other members' links, and could use them to return under a new name.
pub(super) fn end_all(context: &Context, room: &str, state: &mut Writer<'_, '_>) -> Outcome<()> {
    if room == LOBBY && state.read().guards_public_rooms()? {
        state.save(&keys::public_links_ended(), &context.time);
    }
    end(room, |_| true, state)
}

/// G23: invalidates the room's links whose creator matches `is_creator`. Called when a user leaves,
/// is removed or banned, or loses a role.
pub(super) fn end(
    room: &str,
    is_creator: impl Fn(&PublicKey) -> bool,
    state: &mut Writer<'_, '_>,
) -> Outcome<()> {
    // A link that is invalid only while its creator lacks a right must not become valid again.
    let ends_invalid = state.read().guards_public_rooms()?;
    for (key, invitation) in state.read().invitations(room)? {
        if (ends_invalid || !invitation.is_revoked) && is_creator(&invitation.by) {
            state.save(&keys::invitation(&key), &StoredInvitation { is_revoked: true, ..invitation });
        }
    }
    Ok(())
}
