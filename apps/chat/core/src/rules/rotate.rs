//! Rotates a room's key. The first rotation turns on end-to-end encryption.
//!
//! An expired link stays on the roster until the next rotation. A query sees the time of the last
//! operation, but a new operation sees the current time. In a quiet chat, the two would otherwise
//! disagree about whether the link has expired.
//!
//! Unnecessary rotations are limited per user, because one member could use up a room's shared
//! limit and leave a key that nobody can decrypt.

use super::sealing::{self, Head, NextRotation, TOO_MANY_KEYS};
use super::{LoadedRoom, Outcome, Result, invitations, quota};
use crate::formats::{
    Access, ChatAnswer, MAX_READERS, Refusal, Role, Rotation, RotationHeader, SEALED_NOTE, SealRefusal,
    WRAPPED_KEY_BYTES, readers_digest,
};
use crate::injected_bugs;
use crate::keys::{QuotaKind, sealing as rows};
use crate::state::Writer;
use outvote_sdk::keys::Signature;
use outvote_sdk::{Context, Digest};

/// How many times per day a user can replace a room key that is not yet outdated. The quota is per
/// user: with a shared quota, one member could exhaust it and leave a key that nobody can decrypt.
const OPTIONAL_ROTATIONS_PER_DAY: u64 = 60;

/// The fields of a `RotateKey` operation.
pub(super) struct Fields<'a> {
    pub(super) header: RotationHeader<'a>,
    pub(super) readers: Digest,
    pub(super) signature: Signature,
    pub(super) wrapped: &'a [u8],
}

/// G47: applies a key rotation by a member who may write. It must refer to the newest rotation and
/// the current roster, so the second of two concurrent rotations is rejected.
pub(super) fn apply(context: &Context, offered: &Fields<'_>, state: &mut Writer<'_, '_>) -> Result {
    let Fields { header, signature, .. } = *offered;
    let mut room = state.read().load_room(header.room)?;
    if room.record.access == Access::Public {
        return Err(Refusal::RoomIsPublic(room.name));
    }
    room.admit_writer(context, state)?;
    if header.room != room.name || !header.is_signed(signature) {
        return Err(Refusal::BadOperation("signed rotation"));
    }
    let last = state.read().head(&room.name)?;
    let next = state.read().next_roster(&room.name, last.as_ref())?;
    let is_current = header.previous == last.as_ref().map_or(Digest::ZERO, |head| head.id)
        && (header.roster == next.roster.digest() || injected_bugs::is_on("same-roster"))
        && (offered.readers == readers_digest(&next.readers) || injected_bugs::is_on("same-readers"));
    if !is_current {
        return Err(Refusal::Seal(SealRefusal::RosterChanged));
    }
    if let Some(last) = &last {
        sealing::keep_key_usable(&room.name, last, state)?;
    }
    let last = match last {
        Some(last) if last.has_changed || last.until() <= context.time => last,
        Some(last) => {
            let owner = [&context.author.0, room.name.as_bytes()].concat();
            quota::count(context, QuotaKind::Rotations, &owner, 1, OPTIONAL_ROTATIONS_PER_DAY, state)?;
            last
        }
        None => seal(context, &mut room, &next, state)?,
    };
    let number = last.number + 1;
    let id = header.id();
    let keys = next.readers.len() as u64;
    keep_wrapped(&room.name, number, &next, offered.wrapped, state)?;
    // G48: store all admissions, including those of users who have left again, because clients need
    // them to verify the roster.
    let admissions = state.read().admissions(&room.name)?;
    (0..last.admissions).for_each(|at| state.0.delete(&rows::admission(&room.name, at)));
    let rotation = Rotation {
        step: state.read().roster(&room.name)?.step_to(&next.roster, admissions),
        person: context.author,
        device: header.device,
        commitment: header.commitment,
        signature,
        index: room.record.next_index,
        time_us: context.time.0,
        wrapped: None,
    };
    state.save(&rows::rotation(&room.name, number), &rotation);
    state.save(&rows::roster(&room.name), &next.roster);
    let head = Head { number, id, time: context.time, has_changed: false, admissions: 0, keys, ..last };
    state.save(&rows::head(&room.name), &head);
    Ok(ChatAnswer::KeyRotated { number })
}

/// G46: turns on encryption. In a private room the author must be an owner, while in a direct
/// message either user can do it.
fn seal(
    context: &Context,
    room: &mut LoadedRoom,
    next: &NextRotation,
    state: &mut Writer<'_, '_>,
) -> Outcome<Head> {
    if !room.is_direct() {
        room.check_role(context, Role::Owner)?;
    }
    if next.readers.len() > MAX_READERS {
        return Err(TOO_MANY_KEYS);
    }
    for entry in &next.roster.seats {
        sealing::add_roster_entry(
            &room.name,
            &entry.person,
            entry.person != context.author,
            entry.first_key,
            state,
        )?;
    }
    // Invalidate the existing links, because they lack the signed admissions that clients require.
    invitations::end(&room.name, |_| true, state)?;
    let since = room.append(context, Vec::new(), vec![SEALED_NOTE], state)?;
    Ok(Head { since, ..Head::default() })
}

/// Stores the wrapped room keys. There must be one for each recipient that has an encryption key,
/// in roster order.
fn keep_wrapped(
    room: &str,
    number: u64,
    next: &NextRotation,
    wrapped: &[u8],
    state: &mut Writer<'_, '_>,
) -> Outcome<()> {
    let keys = next.roster.seats.iter().flat_map(|entry| &entry.keys);
    let awake = keys.zip(&next.readers).filter(|(_, reader)| **reader != [0; 32]);
    if wrapped.len() != awake.clone().count() * WRAPPED_KEY_BYTES {
        return Err(Refusal::BadOperation("wrapped keys"));
    }
    for ((key, _), wrapped) in awake.zip(wrapped.chunks(WRAPPED_KEY_BYTES)) {
        state.0.put(&rows::wrapped(room, key, number), wrapped);
    }
    Ok(())
}
