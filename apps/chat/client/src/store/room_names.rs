//! Local names for encrypted rooms, which replicas know only by a random ID. A room's local name is
//! the title that it had when this device first saw it. Once used, the name stays fixed, so that
//! scripts keep working and no later room can take it over.

use super::keyring::{KeyringData, RoomRecord};
use super::keyring_handle::Keyring;
use crate::error::Error;
use outvote_chat_core::sealed::{TitleEntry, is_random_name, primitives};
use outvote_chat_core::terminal::escape_name;
use outvote_chat_core::view::skeleton;
use outvote_chat_core::{Title, composed};
use outvote_sdk::PublicKey;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// The suffix that selects the room that replicas know by this name, instead of an encrypted room
/// with the same local name.
pub(crate) const UNENCRYPTED_SUFFIX: &str = "~open";
/// How many digits of its ID distinguish a room from another with the same title.
pub(crate) const TAG_DIGITS: usize = 4;

/// A snapshot of the encrypted rooms' local names, by room ID.
#[derive(Clone, Debug, Default)]
pub struct RoomNames(BTreeMap<String, String>);

impl RoomNames {
    /// Returns each encrypted room's ID and local name.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&String, &String)> {
        self.0.iter()
    }

    /// Returns the name that the user types for a room.
    pub fn of(&self, room: &str) -> String {
        match self.0.get(room) {
            Some(name) => name.clone(),
            None if self.0.values().any(|name| name == room) => format!("{room}{UNENCRYPTED_SUFFIX}"),
            None => room.into(),
        }
    }

    /// Returns the ID of the room that a typed name refers to.
    pub(crate) fn room(&self, typed: &str) -> Option<String> {
        let room_named =
            |name: &str| self.0.iter().find(|(_, known)| *known == name).map(|(room, _)| room.clone());
        let unencrypted = || {
            typed.strip_suffix(UNENCRYPTED_SUFFIX).filter(|room| room_named(room).is_some()).map(String::from)
        };
        room_named(typed).or_else(|| room_named(&composed(typed))).or_else(unencrypted)
    }

    /// Returns an ID for a room that never resolves to another room. Anybody can create a room that
    /// is named like an encrypted room or like `@NAME`, and a program that passed that name back
    /// would read or write the private conversation instead.
    pub fn unambiguous_id(&self, room: &str) -> String {
        let looks_like_user = room.starts_with('@') && !is_direct(room);
        let is_similar = similar_to(room);
        let looks_like_title = !self.0.contains_key(room) && self.0.values().any(|name| is_similar(name));
        if looks_like_user || looks_like_title || self.room(room).is_some_and(|other| other != room) {
            format!("{room}{UNENCRYPTED_SUFFIX}")
        } else {
            room.into()
        }
    }

    /// Replaces the room IDs in a text with local names.
    pub fn replace_in_text(&self, text: &str) -> String {
        let mentioned = self.0.iter().filter(|(room, _)| text.contains(room.as_str()));
        mentioned.fold(text.into(), |text: String, (room, name)| text.replace(room, &escape_name(name)))
    }

    /// Replaces each `room` field with the local name, and adds the ID as `room_id`.
    pub fn replace_in_json(&self, value: &mut Value) {
        match value {
            Value::Array(values) => values.iter_mut().for_each(|value| self.replace_in_json(value)),
            Value::Object(fields) => {
                fields.values_mut().for_each(|value| self.replace_in_json(value));
                let room = fields.get("room").and_then(Value::as_str).map(String::from);
                if let Some(room) = room.filter(|room| self.of(room) != *room) {
                    fields.insert("room".into(), self.of(&room).into());
                    fields.insert("room_id".into(), room.into());
                }
            }
            _ => {}
        }
    }
}

impl Keyring {
    /// Returns the local names of the user's encrypted rooms.
    pub(crate) fn room_names(&self) -> RoomNames {
        self.read(|data| {
            RoomNames(
                data.rooms
                    .iter()
                    .filter_map(|(room, data)| Some((room.clone(), data.name.clone()?)))
                    .collect(),
            )
        })
    }

    /// Resolves a typed room name, if that is possible without querying the replicas.
    pub(crate) fn known_room(&self, typed: &str) -> Option<String> {
        let is_known = self.read(|data| data.public.contains(typed) || data.rooms.contains_key(typed));
        // The room may have been created again under another ID.
        let named = self.named_room(typed).filter(|room| !self.room(room, RoomRecord::may_be_lost));
        let is_known = is_known && self.room_names().room(typed).is_none();
        // A mere invitation to a room with a similar title must not break the user's scripts.
        let is_known = is_known && self.similar_room(typed, |room| room.is_typed).is_none();
        named.or_else(|| is_known.then(|| typed.into()))
    }

    /// Returns the local name of an encrypted room whose name or title is easily confused with
    /// `typed`, among the rooms that pass `filter`.
    pub(crate) fn similar_room(&self, typed: &str, filter: impl Fn(&RoomRecord) -> bool) -> Option<String> {
        self.read(|data| {
            if data.rooms.contains_key(typed) {
                return None;
            }
            let is_similar = similar_to(typed);
            data.rooms.values().find_map(|room| {
                let name = room.name.as_ref().filter(|_| filter(room))?;
                let title = room.title().map(|entry| entry.title.title).filter(|title| title != name);
                (is_similar(name) || title.is_some_and(|title| is_similar(&title))).then(|| name.clone())
            })
        })
    }

    /// Returns the room with this local name, and marks the name as used so that it stays fixed.
    pub(crate) fn named_room(&self, typed: &str) -> Option<String> {
        let room = self.room_names().room(typed)?;
        if self.room(&room, |data| data.name.is_some() && !data.is_typed) {
            // A write error is harmless: if the file is not writable, the name cannot be reassigned
            // either.
            let _ = self.update(|data| data.room(&room).is_typed = true);
        }
        Some(room)
    }

    /// Returns true if the room is known to be public. That is only the replicas' claim, so known
    /// encryption or a name typical of encrypted rooms overrides it.
    pub fn is_public(&self, room: &str) -> bool {
        let may_be_sealed = self.is_encrypted(room) || is_direct(room) || is_random_name(room);
        !may_be_sealed && self.read(|data| data.public.contains(room))
    }

    /// Returns true if this device knows that the room is encrypted.
    pub fn is_encrypted(&self, room: &str) -> bool {
        self.room(room, |data| data.since.is_some() || data.is_own)
    }

    /// Returns the titles of the encrypted rooms. A title that equals the room's local name is
    /// returned as empty.
    pub(crate) fn titles(&self) -> BTreeMap<String, Title> {
        self.read(|data| {
            let titles = data.rooms.iter().filter_map(|(room, data)| {
                let Title { title, sign, hue } = data.title()?.title;
                let title = if data.name.as_ref() == Some(&title) { String::new() } else { title };
                Some((room.clone(), Title { title, sign, hue }))
            });
            titles.collect()
        })
    }

    /// Returns the title of an encrypted room.
    pub fn title(&self, room: &str) -> Option<Title> {
        self.room(room, |data| data.title()).map(|line| line.title)
    }

    /// Generates the random ID of a new room, and gives it the local name `name`.
    pub fn reserve_room(&self, name: &str, title: Title) -> Result<String, Error> {
        let room = hex::encode(primitives::random::<16>());
        // Tag a name that looks like a user or another room's ID, or messages could go to the wrong
        // place.
        let name = &if is_plain_title(name) { name.into() } else { tagged(name, &room, TAG_DIGITS) };
        self.update(|data| {
            for (old, known) in data.rooms.iter_mut().filter(|(_, known)| known.name.as_ref() == Some(name)) {
                known.name = Some(tagged(name, old, TAG_DIGITS));
            }
            let new = data.room(&room);
            new.name = Some(name.clone());
            new.is_own = true;
            new.is_typed = true;
            new.update_title(&TitleEntry { number: 1, title }, 0);
        })?;
        Ok(room)
    }

    /// Returns true if this device generated the room's ID but has not yet seen the room encrypted.
    pub fn is_being_created(&self, room: &str) -> bool {
        self.room(room, |data| data.is_own && data.since.is_none())
    }

    /// Frees the local name of a room that the user left, or whose creation failed.
    pub fn forget_name(&self, room: &str) -> Result<(), Error> {
        self.update(|data| data.rooms.get_mut(room).into_iter().for_each(|room| room.name = None))
    }

    /// Records that a room is public. This only saves a query, so write errors are ignored.
    pub(crate) fn record_public(&self, room: &str) {
        let _ = self.update(|data| data.public.insert(room.into()));
    }
}

/// Returns a test for the other names that differ from `name` only in case, accents, look-alike
/// letters or the separators between their words.
pub(crate) fn similar_to(name: &str) -> impl Fn(&str) -> bool {
    let reduce = |name: &str| skeleton(name).replace([' ', '-', '_'], "");
    let reduced = reduce(name);
    move |other: &str| other != name && reduce(other) == reduced
}

pub(crate) fn is_plain_title(title: &str) -> bool {
    !title.is_empty() && !title.starts_with('@') && !title.contains('~') && !is_random_name(title)
}

pub(crate) fn tagged(title: &str, room: &str, digits: usize) -> String {
    format!("{title}~{}", room.get(..digits).unwrap_or(room))
}

/// Returns a local name for a room that does not collide with any other known room.
pub(crate) fn free_name(data: &KeyringData, listed: &BTreeSet<String>, room: &str, title: &str) -> String {
    let is_free = |name: &String| {
        let is_given = data.rooms.values().any(|other| other.name.as_ref() == Some(name));
        !is_given && !listed.contains(name) && !data.rooms.contains_key(name) && !data.public.contains(name)
    };
    let names =
        is_plain_title(title).then(|| title.to_string()).into_iter().chain([tagged(title, room, TAG_DIGITS)]);
    names.into_iter().find(is_free).unwrap_or_else(|| tagged(title, room, room.len()))
}

/// Returns true if `room` is the ID of a direct message room.
pub(crate) fn is_direct(room: &str) -> bool {
    room.strip_prefix('@').and_then(PublicKey::from_hex).is_some()
}
