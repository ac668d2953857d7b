//! The state migrations that run when a new rules version takes effect.

use super::{Outcome, migration_to_11, migration_to_12};
use crate::formats::{Content, LOBBY, Refusal, composed};
use crate::keys::{self, NameKind};
use crate::rules::sponsors;
use crate::state::{Identity, StoredInvitation, Writer, entry, lobby_rows, record};
use outvote_sdk::protocol::{WallTime, encode};
use outvote_sdk::{Context, PublicKey};
use std::collections::BTreeMap;

/// The bounds of a migration's scan: the rows per range read, and the rows in total.
pub(super) struct Scan {
    pub(super) at_once: usize,
    pub(super) most: usize,
}

/// The scan bounds for memberships and names. A membership beyond the limit is indexed when that
/// member next writes in the room.
pub(super) const NAMES: Scan = Scan { at_once: 4096, most: 100_000 };
/// The scan bounds for entries, which are larger and so are read in smaller batches. Edits beyond
/// the limit are not indexed.
pub(super) const ENTRIES: Scan = Scan { at_once: 500, most: 1_000_000 };
/// The scan bounds for invitation links, each of which lists up to 100 guests.
pub(super) const LINKS: Scan = Scan { at_once: 500, most: 10_000 };
/// The number of invited names whose sponsors are recorded. Each writes less than 200 bytes.
const GUESTS_MAX: usize = 50_000;
/// The maximum number of bytes that a migration writes. It is below the limit of 16 MiB per
/// operation, so that an attacker cannot block an upgrade by registering many names first.
const BYTES_MAX: usize = 15 << 20;

/// Migrates the state from the previous rules version to `version`.
pub(crate) fn prepare(version: u16, context: &Context, state: &mut Writer<'_, '_>) -> Outcome<()> {
    let mut left = BYTES_MAX;
    match version {
        2 => {
            list_memberships(&mut left, state)?;
            add_nfc_aliases(NameKind::Person, &mut left, state)?;
            add_nfc_aliases(NameKind::Room, &mut left, state)?;
            open_lobby(context, state)
        }
        4 => list_edits(&mut left, state),
        7 => record_sponsors(state),
        9 => count_link_usage(state),
        11 => migration_to_11::prepare(context, &mut left, state),
        12 => migration_to_12::prepare(&mut left, state),
        _ => Ok(()),
    }
}

/// Calls `each` for the rows in a key range, up to the scan's limit.
pub(super) fn for_rows(
    state: &mut Writer<'_, '_>,
    (mut from, to): (Vec<u8>, Vec<u8>),
    scan: Scan,
    mut each: impl FnMut(&mut Writer<'_, '_>, &[u8], &[u8]) -> Outcome<()>,
) -> Outcome<()> {
    for _ in 0..scan.most / scan.at_once {
        let rows = state.0.range(&from, &to, scan.at_once);
        for (key, value) in &rows {
            each(state, key, value)?;
        }
        match rows.last() {
            Some((last, _)) if rows.len() == scan.at_once => from = [last, &[0][..]].concat(),
            _ => break,
        }
    }
    Ok(())
}

/// Writes a row if it fits in the remaining byte budget, and otherwise skips it.
pub(super) fn put(key: &[u8], value: &[u8], left: &mut usize, state: &mut Writer<'_, '_>) {
    if let Some(rest) = left.checked_sub(key.len() + value.len()) {
        *left = rest;
        state.0.put(key, value);
    }
}

/// Builds the index from users to their rooms, so that listing a user's rooms needs no full scan.
fn list_memberships(left: &mut usize, state: &mut Writer<'_, '_>) -> Outcome<()> {
    let tag = keys::memberships();
    let behind = vec![tag[0] + 1];
    for_rows(state, (tag, behind), NAMES, |state, key, _| {
        let (room, person) = keys::membership(key).ok_or(Refusal::StateDamaged)?;
        put(&keys::room_of(&person, &room), &[], left, state);
        Ok(())
    })
}

/// Adds an NFC alias for each existing name that is not in NFC. The name keeps working, and nobody
/// else can register its normalised form.
fn add_nfc_aliases(named: NameKind, left: &mut usize, state: &mut Writer<'_, '_>) -> Outcome<()> {
    for_rows(state, named.behind(None), NAMES, |state, key, _| {
        let name = std::str::from_utf8(&key[1..]).map_err(|_| Refusal::StateDamaged)?;
        let normalized = composed(name);
        if normalized != name && state.0.get(&named.key(&normalized)).is_none() {
            put(&named.alias(&normalized), &encode(&name.to_string()), left, state);
        }
        Ok(())
    })
}

/// Creates the lobby, unless a user already has. The earliest registered user owns it or, if there
/// are no users yet, the first user to register.
fn open_lobby(context: &Context, state: &mut Writer<'_, '_>) -> Outcome<()> {
    if state.read().find_room(LOBBY)?.is_some() {
        return Ok(());
    }
    for (key, value) in lobby_rows(first_person(state)?, context.time) {
        state.0.put(&key, &value);
    }
    Ok(())
}

fn first_person(state: &mut Writer<'_, '_>) -> Outcome<Option<PublicKey>> {
    let mut first: Option<(WallTime, PublicKey)> = None;
    let tag = keys::identities();
    let behind = vec![tag[0] + 1];
    for_rows(state, (tag, behind), NAMES, |_, key, value| {
        let person = PublicKey(key[1..].try_into().map_err(|_| Refusal::StateDamaged)?);
        let identity: Identity = record(value)?;
        let item = (identity.since, person);
        first = Some(first.map_or(item, |first| first.min(item)));
        Ok(())
    })?;
    Ok(first.map(|(_, person)| person))
}

/// G18: indexes the edits that were stored under earlier rules, and erases the edits of deleted
/// messages.
fn list_edits(left: &mut usize, state: &mut Writer<'_, '_>) -> Outcome<()> {
    let tag = keys::messages();
    let behind = vec![tag[0] + 1];
    for_rows(state, (tag, behind), ENTRIES, |state, key, value| {
        let edit = entry(value)?;
        let Some(message) = Content::edited_index(&edit.body.content) else { return Ok(()) };
        let (room, index) = keys::message_index(key).ok_or(Refusal::StateDamaged)?;
        // Earlier rules accepted edits of any index from any user. Skip invalid edits, as clients
        // do.
        let Some(row) = state.0.get(&keys::message(&room, message)) else { return Ok(()) };
        let edited = entry(&row)?.message;
        if edited.author != edit.message.author {
            return Ok(());
        }
        if edited.deleted {
            put(key, &edit.erased().encode(), left, state);
        } else {
            put(&keys::edit(&room, message, index), &[], left, state);
        }
        Ok(())
    })
}

/// G64: records the sponsors of the names that were registered through links which are still
/// stored. Every other name is its own account.
fn record_sponsors(state: &mut Writer<'_, '_>) -> Outcome<()> {
    let tag = keys::invitations();
    let behind = vec![tag[0] + 1];
    let mut invited = BTreeMap::new();
    for_rows(state, (tag, behind), LINKS, |state, key, value| {
        let link = PublicKey(key[1..].try_into().map_err(|_| Refusal::StateDamaged)?);
        let invitation: StoredInvitation = record(value)?;
        for (guest, joined) in invitation.guests {
            // A user who already had a name only joined the link's room.
            if invited.len() < GUESTS_MAX
                && state.read().identity(&guest)?.is_some_and(|identity| identity.since == joined)
                && !state.read().owns_replica(&guest)?
            {
                invited.insert(guest, (invitation.by, link));
            }
        }
        Ok(())
    })?;
    // A guest inherits from the inviter, so each chain is recorded from its top.
    while let Some(mut last) = invited.pop_first() {
        let mut chain = vec![last];
        while let Some(inviter) = invited.remove_entry(&last.1.0) {
            chain.push(inviter);
            last = inviter;
        }
        chain.into_iter().rev().try_for_each(|(guest, origin)| sponsors::record(&guest, origin, state))?;
    }
    Ok(())
}

/// G73: adds each user's existing blobs to the usage of that user's link.
fn count_link_usage(state: &mut Writer<'_, '_>) -> Outcome<()> {
    for_rows(state, keys::blobs::all_own_usage(), NAMES, |state, key, value| {
        let person = PublicKey(*key.last_chunk().ok_or(Refusal::StateDamaged)?);
        if let Some(link) = state.read().link_of(&person)? {
            let key = keys::blobs::link_usage_of(&link);
            let used = state.read().usage(&key)?.saturating_add(record(value)?);
            state.save(&key, &used);
        }
        Ok(())
    })
}
