//! K13: remembers the user names that a client has verified, and checks all other names in
//! responses against them.
//!
//! A name never changes and belongs to one person. So a response that gives a verified person
//! another name, or a verified name to another person, is a lie.

use crate::formats::{ChatAnswer, Content, EntryView, PersonName, RoomSummary, RosterEntry};
use crate::view::skeleton;
use outvote_sdk::PublicKey;
use std::collections::BTreeMap;

/// The name that is shown for a user to whom the replicas have attributed another user's verified
/// name.
pub const UNVERIFIED_NAME: &str = "(unverified)";

/// The pairs of key and name from all rosters that a client has verified. If two pairs conflict,
/// the first is kept.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VerifiedNames {
    names: BTreeMap<PublicKey, String>,
    keys: BTreeMap<String, PublicKey>,
}

impl VerifiedNames {
    /// Returns the verified name of a person.
    #[must_use]
    pub fn name_of(&self, person: &PublicKey) -> Option<&str> {
        self.names.get(person).map(String::as_str)
    }

    /// Returns the person with exactly this verified name.
    #[must_use]
    pub fn key_of(&self, name: &str) -> Option<PublicKey> {
        self.keys.get(name).copied()
    }

    /// Returns a verified name that is easily mistaken for this one.
    #[must_use]
    pub fn lookalike(&self, name: &str) -> Option<&str> {
        let folded = skeleton(name);
        self.keys.keys().map(String::as_str).find(|known| *known != name && skeleton(known) == folded)
    }

    /// Returns all pairs, ordered by key.
    pub fn iter(&self) -> impl Iterator<Item = (&PublicKey, &str)> {
        self.names.iter().map(|(person, name)| (person, name.as_str()))
    }

    /// Returns true if the person has another name, or the name belongs to another person.
    #[must_use]
    pub fn contradicts(&self, person: &PublicKey, name: &str) -> bool {
        self.name_of(person).map_or_else(|| self.keys.contains_key(name), |known| known != name)
    }

    /// Returns true if any of these roster entries contradicts a verified name.
    #[must_use]
    pub fn contradicts_any(&self, entries: &[RosterEntry]) -> bool {
        entries.iter().any(|entry| self.contradicts(&entry.person, &entry.name))
    }

    /// Adds a pair, unless it contradicts an earlier one.
    pub fn insert(&mut self, person: PublicKey, name: &str) {
        if !self.contradicts(&person, name) {
            self.names.insert(person, name.into());
            self.keys.insert(name.into(), person);
        }
    }

    /// Replaces `name` with the user's verified name, or with a placeholder if it is another user's
    /// verified name. Returns true if the name contradicted a verified one, which an empty name
    /// never does.
    pub fn correct(&self, person: &PublicKey, name: &mut String) -> bool {
        let is_false = !name.is_empty() && self.contradicts(person, name);
        match self.name_of(person) {
            Some(known) => known.clone_into(name),
            None if is_false => UNVERIFIED_NAME.clone_into(name),
            None => {}
        }
        is_false
    }

    /// Corrects the name of an entry's author and, in a system notice, the name of the affected
    /// user. Returns true if a name was false.
    pub fn correct_entry(&self, entry: &mut EntryView) -> bool {
        let mut is_false = self.correct(&entry.key, &mut entry.author);
        if let Some(Content::Changed { person, mut name, change, until }) = Content::read(&entry.content)
            && self.contradicts(&person, &name)
        {
            is_false |= self.correct(&person, &mut name);
            entry.content = Content::Changed { person, name, change, until }.encode();
        }
        is_false
    }

    /// Corrects every name in a room's summary. Returns true if a name was false.
    pub fn correct_summary(&self, room: &mut RoomSummary) -> bool {
        let people = room.direct.iter_mut().chain(&mut room.owners).chain(&mut room.moderators);
        let is_false = any(people, |person| self.correct_person(person));
        any(&mut room.latest, |entry| self.correct_entry(entry)) || is_false
    }

    fn correct_person(&self, person: &mut PersonName) -> bool {
        self.correct(&person.key, &mut person.name)
    }

    /// Corrects the names in a response that lists rooms, people or invitations. Returns true if a
    /// name was false. Entries are corrected after decryption, by [`Self::correct_entry`].
    pub fn correct_answer(&self, answer: &mut ChatAnswer) -> bool {
        match answer {
            ChatAnswer::Rooms { rooms, .. } => {
                any(rooms, |room| self.correct(&room.owner, &mut room.owner_name))
            }
            ChatAnswer::Room { room } => self.correct(&room.owner, &mut room.owner_name),
            ChatAnswer::Members { members, .. } => {
                any(members, |item| self.correct(&item.key, &mut item.name))
            }
            ChatAnswer::Identity { identity } => self.correct(&identity.key, &mut identity.name),
            ChatAnswer::MyDevices { own } => self.correct(&own.person, &mut own.name),
            ChatAnswer::Directory { people, .. } => {
                any(people, |item| self.correct(&item.key, &mut item.name))
            }
            ChatAnswer::MyRooms { rooms, .. } => any(rooms, |room| self.correct_summary(room)),
            ChatAnswer::Summary { summary } => self.correct_summary(summary),
            ChatAnswer::People { people, banned, .. } => {
                let is_false = any(people, |item| self.correct(&item.key, &mut item.name));
                any(banned, |item| self.correct(&item.key, &mut item.name)) || is_false
            }
            ChatAnswer::Tickets { tickets } => any(tickets, |ticket| {
                let is_false = self.correct_person(&mut ticket.by);
                any(&mut ticket.came, |item| self.correct(&item.key, &mut item.name)) || is_false
            }),
            ChatAnswer::Ticket { ticket } => any(&mut ticket.by, |person| self.correct_person(person)),
            _ => false,
        }
    }
}

/// Like [`Iterator::any`], but visits every item.
fn any<T>(items: impl IntoIterator<Item = T>, mut visit: impl FnMut(T) -> bool) -> bool {
    items.into_iter().fold(false, |found, item| visit(item) | found)
}
