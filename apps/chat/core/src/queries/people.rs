//! Queries for a room's members with their roles, and for the directory of all users.

use super::Result;
use crate::formats::{BannedPerson, ChatAnswer, IdentityView, PersonInRoom, Refusal, composed};
use crate::keys::{self, NameKind};
use crate::rules::LoadedRoom;
use crate::state::{Limits, Member, Records, record};
use outvote_sdk::PublicKey;
use std::collections::BTreeSet;

/// The maximum number of mute and ban records that one query scans.
const RESTRICTED_MAX: usize = 500;
/// The maximum number of rooms, and of memberships in all of them, that a guest's directory covers.
const ROOMMATES_MAX: usize = 5000;

pub(super) fn of_room(room: &LoadedRoom, after: Option<PublicKey>, limit: u32, state: Records<'_>) -> Result {
    let name = &room.name;
    let now = state.time()?;
    let from = keys::after_member(name, after.as_ref());
    let pairs = state.0.range(&from, &keys::end_of_members(name), limit as usize);
    let is_last = pairs.len() < limit as usize;
    let mut people = Vec::with_capacity(pairs.len());
    for (bytes, value) in &pairs {
        let key = keys::member_key(name, bytes).ok_or(Refusal::StateDamaged)?;
        let member: Member = record(value)?;
        let muted_until = state.limits(name, &key)?.muted_until;
        people.push(PersonInRoom {
            key,
            name: state.name_of(&key)?,
            role: room.staff.role(&key),
            since_us: member.since.0,
            muted_until_us: if muted_until > now { muted_until.0 } else { 0 },
        });
    }
    let next = people.last().filter(|_| !is_last).map(|person| person.key);
    let banned = if after.is_none() { banned(room, state)? } else { Vec::new() };
    Ok(ChatAnswer::People { people, banned, next })
}

fn banned(room: &LoadedRoom, state: Records<'_>) -> std::result::Result<Vec<BannedPerson>, Refusal> {
    let now = state.time()?;
    let prefix = keys::all_limits(&room.name);
    let mut banned = Vec::new();
    for (key, value) in state.0.prefix(&prefix, RESTRICTED_MAX) {
        let key = PublicKey(key[prefix.len()..].try_into().map_err(|_| Refusal::StateDamaged)?);
        let limits: Limits = record(&value)?;
        if limits.banned_until > now {
            let until_us = limits.banned_until.0;
            banned.push(BannedPerson { key, name: state.name_of(&key)?, until_us });
        }
    }
    Ok(banned)
}

/// G87: lists all users for the lobby's members. Other users see only those who share a room with
/// them.
pub(super) fn directory(
    caller: Option<PublicKey>,
    starts_with: &str,
    after: Option<&str>,
    limit: u32,
    state: Records<'_>,
) -> Result {
    let start = composed(starts_with);
    if let Some(guest) = caller
        && !state.is_lobby_member(&guest)?
    {
        let mut people = roommates(&guest, state)?;
        people.retain(|person| {
            person.name.starts_with(&start) && after.is_none_or(|after| person.name.as_str() > after)
        });
        let is_last = people.len() <= limit as usize;
        people.truncate(limit as usize);
        let next = people.last().filter(|_| !is_last).map(|person| person.name.clone());
        return Ok(ChatAnswer::Directory { people, next });
    }
    let (all, end) = NameKind::Person.behind(None);
    let prefix = [&all[..], start.as_bytes()].concat();
    let behind = after.map(|after| NameKind::Person.behind(Some(after)).0);
    let from = behind.filter(|behind| *behind > prefix).unwrap_or_else(|| prefix.clone());
    let mut pairs = state.0.range(&from, &end, limit as usize);
    let is_page_full = pairs.len() == limit as usize;
    pairs.retain(|(key, _)| key.starts_with(&prefix));
    let is_last = !is_page_full || pairs.len() < limit as usize;
    let mut people = Vec::with_capacity(pairs.len());
    for (_, value) in pairs {
        let key: PublicKey = record(&value)?;
        let identity = state.identity(&key)?.ok_or(Refusal::StateDamaged)?;
        people.push(IdentityView { name: identity.name, key, since_us: identity.since.0 });
    }
    let next = people.last().filter(|_| !is_last).map(|person| person.name.clone());
    Ok(ChatAnswer::Directory { people, next })
}

/// Returns a user and the members of the rooms that this user is in and may read, sorted by name.
fn roommates(user: &PublicKey, state: Records<'_>) -> std::result::Result<Vec<IdentityView>, Refusal> {
    let prefix = keys::room_of(user, "");
    let mut found = BTreeSet::from([*user]);
    let mut left = ROOMMATES_MAX;
    for (row, _) in state.0.prefix(&prefix, ROOMMATES_MAX) {
        let name = std::str::from_utf8(&row[prefix.len()..]).map_err(|_| Refusal::StateDamaged)?;
        if left == 0 || !state.is_open_to(name, &state.room(name)?, user)? {
            continue;
        }
        for (row, _) in state.0.prefix(&keys::after_member(name, None), left) {
            found.insert(keys::member_key(name, &row).ok_or(Refusal::StateDamaged)?);
            left -= 1;
        }
    }
    let mut people = Vec::with_capacity(found.len());
    for key in found {
        let identity = state.identity(&key)?.ok_or(Refusal::StateDamaged)?;
        people.push(IdentityView { name: identity.name, key, since_us: identity.since.0 });
    }
    people.sort_unstable_by(|one, other| one.name.cmp(&other.name));
    Ok(people)
}
