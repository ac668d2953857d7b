//! Migrates the state to rules version 12. Every scan is bounded, and the steps share one budget of
//! bytes to write.

use super::Outcome;
use super::migration::{ENTRIES, LINKS, NAMES, Scan, for_rows, put};
use crate::formats::{Access, Change, Content, LOBBY, Opens, Refusal};
use crate::keys::{self, NameKind};
use crate::state::{Room, StoredInvitation, Writer, entry, record, room_forms};
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::WallTime;
use std::collections::BTreeMap;

/// The number of entries in each public room.
type PublicRooms = BTreeMap<String, u64>;

pub(super) fn prepare(left: &mut usize, state: &mut Writer<'_, '_>) -> Outcome<()> {
    let mut rooms = PublicRooms::new();
    for_rows(state, NameKind::Room.behind(None), NAMES, |_, key, value| {
        let room: Room = record(value)?;
        if room.access == Access::Public {
            rooms.insert(keys::room_name(key).ok_or(Refusal::StateDamaged)?, room.next_index);
        }
        Ok(())
    })?;
    if state.read().guards_public_rooms()? {
        record_invitations(&rooms, left, state)?;
    }
    // G94: the rooms that already look alike keep their names.
    for form in rooms.keys().flat_map(|room| room_forms(room)) {
        put(&form, &[], left, state);
    }
    Ok(())
}

/// G28: records who was invited to a public room, by a link or by name, and not removed since.
fn record_invitations(rooms: &PublicRooms, left: &mut usize, state: &mut Writer<'_, '_>) -> Outcome<()> {
    let mut guests = guests_of_links(state)?;
    let mut entries_left = ENTRIES.most;
    for (room, next_index) in rooms.iter().filter(|(room, _)| *room != LOBBY) {
        let mut invited = guests.remove(room).unwrap_or_default();
        let count = usize::try_from(*next_index).unwrap_or(usize::MAX).min(entries_left);
        entries_left -= count;
        let range = (keys::message(room, 0), keys::message(room, count as u64));
        let scan = Scan { most: count.next_multiple_of(ENTRIES.at_once), ..ENTRIES };
        for_rows(state, range, scan, |_, _, value| {
            let entry = entry(value)?;
            let time = entry.message.time;
            let Some(Content::Changed { person, change, .. }) = Content::read(&entry.body.content) else {
                return Ok(());
            };
            if change == Change::Invited {
                keep_latest(&mut invited, person, time);
            } else if change == Change::Removed && invited.get(&person).is_some_and(|since| *since <= time) {
                invited.remove(&person);
            }
            Ok(())
        })?;
        for person in invited.keys() {
            put(&keys::invited(room, person), &[], left, state);
        }
    }
    Ok(())
}

/// Returns, for each room, when each user last joined it through a link that is still stored.
fn guests_of_links(state: &mut Writer<'_, '_>) -> Outcome<BTreeMap<String, BTreeMap<PublicKey, WallTime>>> {
    let tag = keys::invitations();
    let behind = vec![tag[0] + 1];
    let mut guests = BTreeMap::new();
    for_rows(state, (tag, behind), LINKS, |_, _, value| {
        let link: StoredInvitation = record(value)?;
        let Opens::Room { room, .. } = link.opens;
        let of_room = guests.entry(room).or_default();
        link.guests.into_iter().for_each(|(guest, joined)| keep_latest(of_room, guest, joined));
        Ok(())
    })?;
    Ok(guests)
}

fn keep_latest(times: &mut BTreeMap<PublicKey, WallTime>, person: PublicKey, time: WallTime) {
    let latest = times.entry(person).or_insert(time);
    *latest = time.max(*latest);
}
