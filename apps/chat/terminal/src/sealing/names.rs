//! What people type for a room whose name in the log is random: the title that it had when this
//! device met it. Once used it stays, so that scripts go on and no later room takes it over.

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

/// Behind a name, this means the room that is called so in the log.
const IN_LOG: &str = "~open";
/// Digits that tell a room from another one of its title.
const TAG_DIGITS: usize = 4;

/// The sealed rooms' names at one moment, by their names in the log.
#[derive(Clone, Debug, Default)]
pub(crate) struct Names(BTreeMap<String, String>);

impl Names {
    /// What is typed for a room.
    pub(crate) fn of(&self, room: &str) -> String {
        match self.0.get(room) {
            Some(name) => name.clone(),
            None if self.0.values().any(|name| name == room) => format!("{room}{IN_LOG}"),
            None => room.into(),
        }
    }

    /// The room that is typed so.
    pub(crate) fn room(&self, typed: &str) -> Option<String> {
        let called =
            |name: &str| self.0.iter().find(|(_, known)| *known == name).map(|(room, _)| room.clone());
        let in_log = || typed.strip_suffix(IN_LOG).filter(|room| called(room).is_some()).map(String::from);
        called(typed).or_else(|| called(&composed(typed))).or_else(in_log)
    }

    /// The words with these names in place of the random ones.
    pub(crate) fn in_words(&self, words: &str) -> String {
        self.0
            .iter()
            .fold(words.into(), |words: String, (room, name)| words.replace(room, &escape_name(name)))
    }

    pub(crate) fn in_failure(&self, failure: Failure) -> Failure {
        self.0.iter().fold(failure, |failure, (room, name)| failure.with(room, &escape_name(name)))
    }

    /// Gives each `room` its name here, and the one in the log as `room_id`.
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

    /// The room that is typed so, if that is known without a question.
    pub(crate) fn known_room(&self, typed: &str) -> Option<String> {
        let is_known = self.read(|kept| kept.public.contains(typed) || kept.rooms.contains_key(typed));
        self.named_room(typed).or_else(|| is_known.then(|| typed.into()))
    }

    /// The room that has this name here, and keeps it from now on.
    fn named_room(&self, typed: &str) -> Option<String> {
        let room = self.names().room(typed)?;
        if self.room(&room, |kept| kept.name.is_some() && !kept.is_typed) {
            // Where that cannot be written, no other name can.
            let _ = self.update(|kept| kept.room(&room).is_typed = true);
        }
        Some(room)
    }

    /// Only replicas say so: a seal, or a name such as sealed rooms have, outweighs that.
    pub(crate) fn is_public(&self, room: &str) -> bool {
        let may_be_sealed = self.is_sealed(room) || is_direct(room) || is_drawn_name(room);
        !may_be_sealed && self.read(|kept| kept.public.contains(room))
    }

    pub(crate) fn is_sealed(&self, room: &str) -> bool {
        self.room(room, |kept| kept.since.is_some() || kept.is_own)
    }

    /// The sealed titles. A title that is the room's name here is left out.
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

    /// The title of a sealed room.
    pub(crate) fn title(&self, room: &str) -> Option<Title> {
        self.room(room, |kept| kept.title()).map(|line| line.title)
    }

    /// Draws the name of a new room, which is typed as `name` from now on.
    pub(crate) fn begin_room(&self, name: &str, title: Title) -> Result<String, Failure> {
        let room = hex::encode(primitives::random::<16>());
        // In place of the name of a person, or of another room, it would lead words astray.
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

    /// Whether a room's name was drawn here, and it is not seen sealed yet.
    pub(crate) fn is_being_opened(&self, room: &str) -> bool {
        self.room(room, |kept| kept.is_own && kept.since.is_none())
    }

    /// Frees the name of a room that was left, or that did not come to be.
    pub(crate) fn forget_name(&self, room: &str) -> Result<(), Failure> {
        self.update(|kept| kept.rooms.get_mut(room).into_iter().for_each(|room| room.name = None))
    }

    /// That a room is public saves a question and no more, so it need not be written.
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

/// A name for a room that means nothing else here.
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
    /// Names those of these rooms whose titles are known by now.
    pub(super) async fn name_rooms(&self, rooms: &[&str]) -> Result<(), Failure> {
        let lacks =
            |room: &&str| self.keyring.room(room, |kept| kept.name.is_none() && kept.title().is_some());
        let rooms: Vec<&str> =
            rooms.iter().copied().filter(|room| is_drawn_name(room)).filter(lacks).collect();
        if rooms.is_empty() {
            return Ok(());
        }
        // Asking for a room by this title would tell it to the replicas.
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
                // Whoever invites first to a room of some title gets no words that are meant for
                // the second.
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

    /// The sealed room that is typed so, by its name here or by its title; none if that is no such
    /// room's.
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
            // Whoever invites somebody cannot take a name over that they use.
            (_, Some(view)) if view.access != Access::Public => Ok(None),
            (_, in_log) => {
                let others = in_log.map(|view| format!("{}{IN_LOG}", view.room));
                let all: Vec<String> = titled.iter().map(|room| names.of(room)).chain(others).collect();
                let all = escape_name(&all.join(" or ")).into_owned();
                Err(Failure::usage(format!("several rooms are called {}: say {all}", escape_name(typed))))
            }
        }
    }

    /// The room that is typed so, where [`Keyring::known_room`] does not say.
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
