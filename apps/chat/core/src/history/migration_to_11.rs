//! Migrates the state to rules version 11. Every scan is bounded, and the steps share one budget of
//! bytes to write, so the most important steps come first.

use super::Outcome;
use super::migration::{ENTRIES, NAMES, Scan, for_rows, put};
use crate::formats::{Access, LOBBY, ProfileView, Refusal};
use crate::keys::{self, NameKind, users};
use crate::state::{Limits, Room, Writer, entry, name_forms, record};
use outvote_sdk::protocol::encode;
use outvote_sdk::{Context, PublicKey};
use std::collections::{BTreeMap, BTreeSet};

pub(super) fn prepare(context: &Context, left: &mut usize, state: &mut Writer<'_, '_>) -> Outcome<()> {
    withdraw_owner_links(state)?;
    if state.read().guards_public_rooms()? {
        end_links_of_banned_users(context, left, state)?;
        admit_authors(left, state)?;
    }
    index_names(left, state)?;
    index_voters(context, left, state)
}

/// G32: withdraws the unused owner links, because earlier releases wrote them into their logs.
fn withdraw_owner_links(state: &mut Writer<'_, '_>) -> Outcome<()> {
    for member in state.read().replica_keys() {
        if state.read().owner_of(&member)?.is_none() {
            state.0.delete(&keys::owner_link_of(&member));
        }
    }
    Ok(())
}

/// G88: ends the links of the users who are banned from the lobby.
fn end_links_of_banned_users(context: &Context, left: &mut usize, state: &mut Writer<'_, '_>) -> Outcome<()> {
    let from = keys::all_limits(LOBBY);
    let to = [&from[..], &[u8::MAX; 33]].concat();
    for_rows(state, (from, to), NAMES, |state, key, value| {
        let person = PublicKey(*key.last_chunk().ok_or(Refusal::StateDamaged)?);
        if record::<Limits>(value)?.banned_until > context.time {
            put(&keys::links_ended(&person), &encode(&context.time), left, state);
        }
        Ok(())
    })
}

/// G87: lets everybody who has written in a public room return to it. Members need no record.
fn admit_authors(left: &mut usize, state: &mut Writer<'_, '_>) -> Outcome<()> {
    let mut rooms = Vec::new();
    for_rows(state, NameKind::Room.behind(None), NAMES, |_, key, value| {
        let room: Room = record(value)?;
        if room.access == Access::Public {
            rooms.push((keys::room_name(key).ok_or(Refusal::StateDamaged)?, room.next_index));
        }
        Ok(())
    })?;
    // The lobby comes first, because it opens the other rooms too.
    rooms.sort_by_key(|(room, _)| room != LOBBY);
    let mut entries_left = ENTRIES.most;
    for (room, next_index) in rooms {
        let count = usize::try_from(next_index).unwrap_or(usize::MAX).min(entries_left);
        entries_left -= count;
        let range = (keys::message(&room, 0), keys::message(&room, count as u64));
        let scan = Scan { most: count.next_multiple_of(ENTRIES.at_once), ..ENTRIES };
        let mut seen = BTreeSet::new();
        for_rows(state, range, scan, |state, _, value| {
            let author = entry(value)?.message.author;
            if seen.insert(author) && state.read().member(&room, &author)?.is_none() {
                put(&keys::may_return(&room, &author), &encode(&true), left, state);
            }
            Ok(())
        })?;
    }
    Ok(())
}

/// G89, G90: reserves the confusable forms of all names and display names, and lists the users who
/// share a form.
fn index_names(left: &mut usize, state: &mut Writer<'_, '_>) -> Outcome<()> {
    let mut holders = BTreeMap::new();
    let mut index = |person: PublicKey, name: &str, state: &mut Writer<'_, '_>| {
        for form in name_forms(name) {
            put(&users::name_form_of(&form, &person), &[], left, state);
            let first = *holders.entry(form).or_insert(person);
            if first != person {
                put(&users::twin(&first), &[], left, state);
                put(&users::twin(&person), &[], left, state);
            }
        }
    };
    for_rows(state, NameKind::Person.behind(None), NAMES, |state, key, value| {
        let name = std::str::from_utf8(&key[1..]).map_err(|_| Refusal::StateDamaged)?;
        index(record(value)?, name, state);
        Ok(())
    })?;
    for_rows(state, (users::profile(0), users::profile(u64::MAX)), NAMES, |state, _, value| {
        let profile: ProfileView = record(value)?;
        index(profile.key, &profile.display_name, state);
        Ok(())
    })
}

/// G82: records the open polls in which each user has voted.
fn index_voters(context: &Context, left: &mut usize, state: &mut Writer<'_, '_>) -> Outcome<()> {
    for_rows(state, users::all_polls(), NAMES, |state, key, _| {
        let (room, poll, voter) = users::poll_row(key).ok_or(Refusal::StateDamaged)?;
        if let Some(voter) = voter
            && state.read().find_poll(&room, poll)?.is_some_and(|stored| !stored.is_closed(context.time))
        {
            put(&users::voted_in(&room, &voter, poll), &encode(&poll), left, state);
        }
        Ok(())
    })
}
