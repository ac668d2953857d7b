//! What the state must hold before a generation of the rules begins.

use super::beginning::lobby_rows;
use super::{LOBBY, Outcome};
use crate::content::Content;
use crate::keys::{self, Named};
use crate::names::composed;
use crate::records::Identity;
use crate::refusal::Refusal;
use crate::store::{Writer, entry, record};
use outvote_ledger::Context;
use outvote_types::{PublicKey, WallTime, encode};

/// How many rows an upgrade reads in one go, and at most.
struct Scan {
    at_once: usize,
    most: usize,
}

/// Memberships and names. A member beyond the bound is listed again after writing.
const NAMES: Scan = Scan { at_once: 4096, most: 100_000 };
/// Entries, of which one range holds fewer. Edits beyond the bound are not listed.
const ENTRIES: Scan = Scan { at_once: 500, most: 1_000_000 };
/// Bytes that putting them in order writes at most. One operation may write 16 MiB: whoever takes
/// many names before must not be able to keep newer rules away.
const BYTES_MAX: usize = 15 << 20;

/// Brings the state of the generation before up to this one.
pub(super) fn prepare(version: u16, context: &Context, state: &mut Writer<'_, '_>) -> Outcome<()> {
    let mut left = BYTES_MAX;
    match version {
        2 => {
            list_memberships(&mut left, state)?;
            name_alike(Named::Person, &mut left, state)?;
            name_alike(Named::Room, &mut left, state)?;
            open_lobby(context, state)
        }
        4 => list_edits(&mut left, state),
        _ => Ok(()),
    }
}

/// Gives `each` the rows of this range, up to the bound.
fn for_rows(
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

/// Writes a row, if so much is left for it.
fn put(key: &[u8], value: &[u8], left: &mut usize, state: &mut Writer<'_, '_>) {
    if let Some(rest) = left.checked_sub(key.len() + value.len()) {
        *left = rest;
        state.0.put(key, value);
    }
}

/// From now on a person's rooms are found without looking at all rooms.
fn list_memberships(left: &mut usize, state: &mut Writer<'_, '_>) -> Outcome<()> {
    let tag = keys::memberships();
    let behind = vec![tag[0] + 1];
    for_rows(state, (tag, behind), NAMES, |state, key, _| {
        let (room, person) = keys::membership(key).ok_or(Refusal::StateDamaged)?;
        put(&keys::room_of(&person, &room), &[], left, state);
        Ok(())
    })
}

/// Names that were taken before stay, and the same one cannot be taken in its composed form.
fn name_alike(named: Named, left: &mut usize, state: &mut Writer<'_, '_>) -> Outcome<()> {
    for_rows(state, named.behind(None), NAMES, |state, key, _| {
        let name = std::str::from_utf8(&key[1..]).map_err(|_| Refusal::StateDamaged)?;
        let alike = composed(name);
        if alike != name && state.0.get(&named.key(&alike)).is_none() {
            put(&named.alias(&alike), &encode(&name.to_string()), left, state);
        }
        Ok(())
    })
}

/// Opens the lobby, unless somebody did. It belongs to who came first; where nobody has come yet,
/// to whoever comes first.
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
        let one = (identity.since, person);
        first = Some(first.map_or(one, |first| first.min(one)));
        Ok(())
    })?;
    Ok(first.map(|(_, person)| person))
}

/// G18: lists the edits that earlier rules stored, and erases those whose message is deleted.
fn list_edits(left: &mut usize, state: &mut Writer<'_, '_>) -> Outcome<()> {
    let tag = keys::messages();
    let behind = vec![tag[0] + 1];
    for_rows(state, (tag, behind), ENTRIES, |state, key, value| {
        let edit = entry(value)?;
        let Some(message) = Content::edited_index(&edit.said.content) else { return Ok(()) };
        let (room, index) = keys::message_index(key).ok_or(Refusal::StateDamaged)?;
        // Earlier rules took edits of any index, by anybody. Readers pass over those.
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
