//! Local names for encrypted rooms, which replicas know only by a random ID. A room's local name is
//! the title that it had when this device first saw it. Once used, the name stays fixed, so that
//! scripts keep working and no later room can take it over.

use super::Device;
use super::keyring::{Kept, KeptRoom, Keyring};
use super::write::is_direct;
use crate::answers::misfit;
use crate::rooms;
use outvote_chat::sealed::{TitleLine, is_drawn_name, primitives};
use outvote_chat::terminal::escape_name;
use outvote_chat::{Access, ChatAnswer, ChatQuestion, Title, composed};
use outvote_command::failure::Failure;
use outvote_command::output::note;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// The suffix that selects the room that replicas know by this name, instead of an encrypted room
/// with the same local name.
const IN_LOG: &str = "~open";
/// How many digits of its ID distinguish a room from another with the same title.
const TAG_DIGITS: usize = 4;

/// A snapshot of the encrypted rooms' local names, by room ID.
#[derive(Clone, Debug, Default)]
pub(crate) struct Names(BTreeMap<String, String>);

impl Names {
    /// Returns the name that the user types for a room.
    pub(crate) fn of(&self, room: &str) -> String {
        match self.0.get(room) {
            Some(name) => name.clone(),
            None if self.0.values().any(|name| name == room) => format!("{room}{IN_LOG}"),
            None => room.into(),
        }
    }

    /// Returns the ID of the room that a typed name refers to.
    pub(crate) fn room(&self, typed: &str) -> Option<String> {
        let called =
            |name: &str| self.0.iter().find(|(_, known)| *known == name).map(|(room, _)| room.clone());
        let in_log = || typed.strip_suffix(IN_LOG).filter(|room| called(room).is_some()).map(String::from);
        called(typed).or_else(|| called(&composed(typed))).or_else(in_log)
    }

    /// Replaces the room IDs in a text with local names.
    pub(crate) fn in_words(&self, words: &str) -> String {
        self.0
            .iter()
            .fold(words.into(), |words: String, (room, name)| words.replace(room, &escape_name(name)))
    }

    pub(crate) fn in_failure(&self, failure: Failure) -> Failure {
        self.0.iter().fold(failure, |failure, (room, name)| failure.with(room, &escape_name(name)))
    }

    /// Replaces each `room` field with the local name, and adds the ID as `room_id`.
    pub(crate) fn in_json(&self, value: &mut Value) {
        match value {
            Value::Array(values) => values.iter_mut().for_each(|value| self.in_json(value)),
            Value::Object(fields) => {
                fields.values_mut().for_each(|value| self.in_json(value));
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
    pub(crate) fn names(&self) -> Names {
        self.read(|kept| {
            Names(
                kept.rooms
                    .iter()
                    .filter_map(|(room, kept)| Some((room.clone(), kept.name.clone()?)))
                    .collect(),
            )
        })
    }

    /// Resolves a typed room name, if that is possible without querying the replicas.
    pub(crate) fn known_room(&self, typed: &str) -> Option<String> {
        let is_known = self.read(|kept| kept.public.contains(typed) || kept.rooms.contains_key(typed));
        self.named_room(typed).or_else(|| is_known.then(|| typed.into()))
    }

    /// Returns the room with this local name, and marks the name as used so that it stays fixed.
    fn named_room(&self, typed: &str) -> Option<String> {
        let room = self.names().room(typed)?;
        if self.room(&room, |kept| kept.name.is_some() && !kept.is_typed) {
            // A write error is harmless: if the file is not writable, the name cannot be reassigned
            // either.
            let _ = self.update(|kept| kept.room(&room).is_typed = true);
        }
        Some(room)
    }

    /// Returns true if the room is known to be public. That is only the replicas' claim, so known
    /// encryption or a name typical of encrypted rooms overrides it.
    pub(crate) fn is_public(&self, room: &str) -> bool {
        let may_be_sealed = self.is_sealed(room) || is_direct(room) || is_drawn_name(room);
        !may_be_sealed && self.read(|kept| kept.public.contains(room))
    }

    pub(crate) fn is_sealed(&self, room: &str) -> bool {
        self.room(room, |kept| kept.since.is_some() || kept.is_own)
    }

    /// Returns the titles of the encrypted rooms. A title that equals the room's local name is
    /// returned as empty.
    pub(crate) fn titles(&self) -> BTreeMap<String, Title> {
        self.read(|kept| {
            let titles = kept.rooms.iter().filter_map(|(room, kept)| {
                let Title { title, sign, hue } = kept.title()?.title;
                let title = if kept.name.as_ref() == Some(&title) { String::new() } else { title };
                Some((room.clone(), Title { title, sign, hue }))
            });
            titles.collect()
        })
    }

    /// Returns the title of an encrypted room.
    pub(crate) fn title(&self, room: &str) -> Option<Title> {
        self.room(room, |kept| kept.title()).map(|line| line.title)
    }

    /// Generates the random ID of a new room, and gives it the local name `name`.
    pub(crate) fn begin_room(&self, name: &str, title: Title) -> Result<String, Failure> {
        let room = hex::encode(primitives::random::<16>());
        // Tag a name that looks like a user or another room's ID, or messages could go to the wrong
        // place.
        let name = &if is_plain(name) { name.into() } else { tagged(name, &room, TAG_DIGITS) };
        self.update(|kept| {
            for (old, known) in kept.rooms.iter_mut().filter(|(_, known)| known.name.as_ref() == Some(name)) {
                known.name = Some(tagged(name, old, TAG_DIGITS));
            }
            let new = kept.room(&room);
            (new.name, new.is_own, new.is_typed) = (Some(name.clone()), true, true);
            new.take_title(&TitleLine { number: 1, title }, 0);
        })?;
        Ok(room)
    }

    /// Returns true if this device generated the room's ID but has not yet seen the room encrypted.
    pub(crate) fn is_being_opened(&self, room: &str) -> bool {
        self.room(room, |kept| kept.is_own && kept.since.is_none())
    }

    /// Frees the local name of a room that the user left, or whose creation failed.
    pub(crate) fn forget_name(&self, room: &str) -> Result<(), Failure> {
        self.update(|kept| kept.rooms.get_mut(room).into_iter().for_each(|room| room.name = None))
    }

    /// Records that a room is public. This only saves a query, so write errors are ignored.
    pub(crate) fn note_public(&self, room: &str) {
        let _ = self.update(|kept| kept.public.insert(room.into()));
    }
}

fn is_plain(title: &str) -> bool {
    !title.is_empty() && !title.starts_with('@') && !title.contains('~') && !is_drawn_name(title)
}

fn tagged(title: &str, room: &str, digits: usize) -> String {
    format!("{title}~{}", room.get(..digits).unwrap_or(room))
}

/// Returns a local name for a room that does not collide with any other known room.
fn free_name(kept: &Kept, listed: &BTreeSet<String>, room: &str, title: &str) -> String {
    let is_free = |name: &String| {
        let is_given = kept.rooms.values().any(|other| other.name.as_ref() == Some(name));
        !is_given && !listed.contains(name) && !kept.rooms.contains_key(name) && !kept.public.contains(name)
    };
    let names =
        is_plain(title).then(|| title.to_string()).into_iter().chain([tagged(title, room, TAG_DIGITS)]);
    names.into_iter().find(is_free).unwrap_or_else(|| tagged(title, room, room.len()))
}

impl Device {
    /// Assigns local names to those of these rooms whose titles are now known.
    pub(super) async fn name_rooms(&self, rooms: &[&str]) -> Result<(), Failure> {
        let lacks =
            |room: &&str| self.keyring.room(room, |kept| kept.name.is_none() && kept.title().is_some());
        let rooms: Vec<&str> =
            rooms.iter().copied().filter(|room| is_drawn_name(room)).filter(lacks).collect();
        if rooms.is_empty() {
            return Ok(());
        }
        // List all rooms, because querying one by its title would reveal the title to the replicas.
        let listed = rooms::listed(&self.reader).await?.into_iter().map(|view| view.room).collect();
        let mut second = Vec::new();
        self.keyring.cache(|kept| {
            for room in rooms {
                // Another process may have named it meanwhile.
                if kept.room(room).name.is_some() {
                    continue;
                }
                let title = kept.room(room).title().map(|line| line.title.title).unwrap_or_default();
                let name = free_name(kept, &listed, room, &title);
                // Also tag an earlier room with this title whose name is still unused. Otherwise
                // whoever invites the user first would receive messages meant for the second room.
                let is_rival = |(other, known): &(&String, &mut KeptRoom)| {
                    *other != room && !known.is_typed && known.name.as_ref() == Some(&title)
                };
                for (other, known) in kept.rooms.iter_mut().filter(is_rival) {
                    known.name = Some(tagged(&title, other, TAG_DIGITS));
                }
                if name != title && is_plain(&title) {
                    second.push((title, name.clone()));
                }
                kept.room(room).name = Some(name);
            }
        })?;
        for (title, name) in second {
            note(&format!(
                "you are now in another room called {}: use the name {} for the new one",
                escape_name(&title),
                escape_name(&name)
            ));
        }
        Ok(())
    }

    /// Resolves a local name or title to an encrypted room. Returns `None` if no such room matches.
    pub(crate) async fn sealed_room(&self, typed: &str) -> Result<Option<String>, Failure> {
        self.look_at_all().await?;
        let (names, title) = (self.keyring.names(), composed(typed));
        if let Some(room) = self.keyring.named_room(typed) {
            return Ok(Some(room));
        }
        let has_title = |room: &&String| self.keyring.title(room).is_some_and(|known| known.title == title);
        let titled: Vec<&String> = names.0.keys().filter(has_title).collect();
        if titled.is_empty() {
            return Ok(None);
        }
        let in_log = rooms::listed(&self.reader).await?.into_iter().find(|view| view.room == title);
        match (&titled[..], in_log) {
            ([room], None) => Ok(Some((*room).clone())),
            // Prefer the existing private room, so that an inviter cannot take over a name that the
            // user already uses.
            (_, Some(view)) if view.access != Access::Public => Ok(None),
            (_, in_log) => {
                let others = in_log.map(|view| format!("{}{IN_LOG}", view.room));
                let all: Vec<String> = titled.iter().map(|room| names.of(room)).chain(others).collect();
                let all = escape_name(&all.join(" or ")).into_owned();
                Err(Failure::usage(format!("several rooms are called {}: say {all}", escape_name(typed))))
            }
        }
    }

    /// Resolves a typed room name by querying the replicas, for names that [`Keyring::known_room`]
    /// cannot resolve.
    pub(crate) async fn find_room(&self, typed: &str) -> Result<Option<String>, Failure> {
        let in_log = typed.strip_suffix(IN_LOG);
        if in_log.is_none()
            && let Some(room) = self.sealed_room(typed).await?
        {
            return Ok(Some(room));
        }
        for room in [typed].into_iter().chain(in_log) {
            match self.reader.ask(&ChatQuestion::Room { room: room.into() }).await {
                Ok((ChatAnswer::Room { room: view }, _)) if view.room == room => {
                    if view.access == Access::Public {
                        self.keyring.note_public(room);
                    }
                    return Ok(Some(view.room));
                }
                Ok((ChatAnswer::Room { .. }, _)) => {}
                Ok(_) => return Err(misfit()),
                Err(failure) if failure.is_rejection() => {}
                Err(failure) => return Err(failure),
            }
        }
        Ok(None)
    }
}
