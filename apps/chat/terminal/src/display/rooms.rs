//! Formats the names of rooms.

use outvote_chat::RoomSummary;
use outvote_chat::terminal::escape_name;
use outvote_chat::view::People;
use outvote_chat_client::rooms::RoomNames;

/// Returns a room's display name. A direct message is shown as `@` and the other person's name.
/// Anybody can give an ordinary room such a name, so that case is marked with `(room)`.
pub(crate) fn room_title(room: &RoomSummary, people: &People, names: &RoomNames) -> String {
    let name = names.of(&room.room);
    match &room.direct {
        Some(person) => format!("@{}", people.shown(&person.key, &person.name)),
        None if name.starts_with('@') => format!("{} (room)", escape_name(&name)),
        None => escape_name(&name).into_owned(),
    }
}
