//! The query for rooms' display titles.

use super::Result;
use super::access::opened_by;
use super::caller::Caller;
use crate::formats::{ChatAnswer, Refusal, RoomName, RoomTitle};
use crate::keys;
use crate::state::Records;

/// G11: returns a room's title to its readers and to the holder of a valid link to it. For any
/// other caller the room is omitted, as if it had no title.
pub(super) fn of_rooms(caller: Caller, rooms: Vec<RoomName>, state: Records<'_>) -> Result {
    let invited_to = caller.0.map(|key| opened_by(&key, state)).transpose()?.flatten();
    let mut titles = Vec::new();
    for RoomName(room) in rooms {
        let name = match caller.load_room(&room, state) {
            Ok(loaded) => loaded.name,
            Err(Refusal::NotShown(name)) if invited_to.as_ref() == Some(&name) => name,
            Err(Refusal::NotShown(_) | Refusal::Banned(..)) => continue,
            Err(other) => return Err(other),
        };
        titles.extend(state.load(&keys::title(&name))?.map(|shown| RoomTitle { room, shown }));
    }
    Ok(ChatAnswer::Titles { titles })
}
