//! Queries that list rooms or return one room's metadata.

use super::Result;
use crate::formats::{Access, ChatAnswer, Refusal, RoomView, is_direct};
use crate::keys;
use crate::state::{Records, Room, Row, record};
use outvote_sdk::PublicKey;

/// The number of rooms that are read at once.
const ROOMS_PER_READ: usize = 1000;

pub(super) fn list(
    as_key: Option<PublicKey>,
    after: Option<String>,
    limit: u32,
    state: Records<'_>,
) -> Result {
    if state.0.is_ordered() {
        // G12: the read limit of such a query would end the scan at a room that may be private.
        return Err(Refusal::AskAgain);
    }
    // G12: the response must depend only on the rooms that the caller may see. If a page ended
    // after a number of hidden rooms, callers could find their names by varying `after`.
    let mut rooms: Vec<RoomView> = Vec::new();
    let mut after = after;
    loop {
        let (pairs, is_last) = read_after(after.as_deref(), state);
        for (key, value) in pairs {
            let name = keys::room_name(&key).ok_or(Refusal::StateDamaged)?;
            let room: Room = record(&value)?;
            if is_listed(&name, &room, as_key.as_ref(), state)? {
                if rooms.len() == limit as usize {
                    let next = rooms.last().map(|last| last.room.clone());
                    return Ok(ChatAnswer::Rooms { rooms, next });
                }
                rooms.push(view(name.clone(), room, state)?);
            }
            after = Some(name);
        }
        if is_last {
            return Ok(ChatAnswer::Rooms { rooms, next: None });
        }
    }
}

/// Reads the next rooms' records, and returns true with them if no room follows.
pub(crate) fn read_after(after: Option<&str>, state: Records<'_>) -> (Vec<Row>, bool) {
    let wanted = keys::after_room(after)..keys::end_of_rooms();
    let mut pairs = state.0.range(&wanted.start, &wanted.end, ROOMS_PER_READ);
    pairs.extend(state.unwritten_rows().into_iter().filter(|(key, _)| wanted.contains(key)));
    let is_last = pairs.len() < ROOMS_PER_READ;
    (pairs, is_last)
}

/// A public room is listed for its readers, a private room for its members and its owner, and a
/// direct message for nobody.
pub(crate) fn is_listed(
    name: &str,
    room: &Room,
    reader: Option<&PublicKey>,
    state: Records<'_>,
) -> std::result::Result<bool, Refusal> {
    Ok(match (room.access, reader) {
        _ if is_direct(name) => false,
        (Access::Public, Some(key)) => state.is_open_to(name, room, key)?,
        (Access::Public, None) => true,
        (Access::InviteOnly, Some(key)) => room.owner == *key || state.member(name, key)?.is_some(),
        (Access::InviteOnly, None) => false,
    })
}

pub(super) fn get_one(name: String, state: Records<'_>) -> Result {
    let room = state.room(&name)?;
    Ok(ChatAnswer::Room { room: view(name, room, state)? })
}

pub(crate) fn view(name: String, room: Room, state: Records<'_>) -> std::result::Result<RoomView, Refusal> {
    Ok(RoomView {
        room: name,
        access: room.access,
        owner: room.owner,
        // Only the lobby can lack an owner, until the first user registers.
        owner_name: match state.identity(&room.owner)? {
            Some(owner) => owner.name,
            None if room.owner == PublicKey::default() => String::new(),
            None => return Err(Refusal::StateDamaged),
        },
        created_us: room.created.0,
        next_index: room.next_index,
        members: room.members,
    })
}
