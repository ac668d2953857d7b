//! Assigns local names to encrypted rooms, and resolves those names.

use super::device::Device;
use crate::error::Error;
use crate::notice::Notice;
use crate::store::{
    KeyringData, TAG_DIGITS, UNENCRYPTED_SUFFIX, free_name, is_direct, is_plain_title, similar_to, tagged,
};
use outvote_chat_core::sealed::{KeyHistory, is_random_name};
use outvote_chat_core::terminal::escape_name;
use outvote_chat_core::{Access, LOBBY, Refusal, composed, is_visible_name};
use outvote_sdk::PublicKey;
use std::collections::BTreeSet;

/// H40: frees the name of a room that a successor has lost, if its founder has created it again as
/// `room`. Nobody else's room may receive the messages that are sent to that name.
fn free_lost_name(data: &mut KeyringData, listed: &BTreeSet<String>, room: &str, title: &str) {
    let checked = data.room(room).progress.checked.read::<KeyHistory>();
    let Some(founder) = checked.and_then(|checked| Some(checked.key(1)?.person)) else { return };
    for (_, lost) in data.rooms.iter_mut().filter(|(id, old)| old.may_be_lost() && !listed.contains(*id)) {
        if lost.name.as_deref() == Some(title) && lost.founder.read::<PublicKey>() == Some(founder) {
            lost.name = None;
        }
    }
}

impl Device {
    /// Assigns local names to those of these rooms whose titles are now known.
    pub(crate) async fn name_rooms(&self, rooms: &[&str]) -> Result<(), Error> {
        let lacks_key =
            |room: &&str| self.keyring.room(room, |data| data.name.is_none() && data.title().is_some());
        let rooms: Vec<&str> =
            rooms.iter().copied().filter(|room| is_random_name(room)).filter(lacks_key).collect();
        if rooms.is_empty() {
            return Ok(());
        }
        // List all rooms, because querying one by its title would reveal the title to the replicas.
        let listed = self.reader.visible_rooms().await?.into_iter().map(|view| view.room).collect();
        let mut duplicates = Vec::new();
        self.keyring.cache(|data| {
            for room in rooms {
                // Another process may have named it meanwhile.
                if data.room(room).name.is_some() {
                    continue;
                }
                let title = data.room(room).title().map(|message| message.title.title).unwrap_or_default();
                free_lost_name(data, &listed, room, &title);
                let name = free_name(data, &listed, room, &title);
                // Also tag an earlier room with this title whose name is still unused. Otherwise
                // whoever invites the user first would receive messages meant for the second room.
                for (other, record) in &mut data.rooms {
                    if other != room && !record.is_typed && record.name.as_ref() == Some(&title) {
                        record.name = Some(tagged(&title, other, TAG_DIGITS));
                    }
                }
                if name != title && is_plain_title(&title) {
                    duplicates.push((title, name.clone()));
                }
                data.room(room).name = Some(name);
            }
        })?;
        for (title, name) in duplicates {
            self.reader.notify(&Notice::DuplicateTitle { title, name });
        }
        Ok(())
    }

    /// G94: checks a title that the user is about to give to an encrypted room. One that looks like
    /// an unencrypted room's name would make [`Device::find_room`] refuse that name.
    pub async fn check_new_title(&self, title: &str) -> Result<(), Error> {
        if !is_visible_name(title) {
            return Err(Error::from_refusal(&Refusal::BadName(title.into())));
        }
        let is_similar = similar_to(title);
        let mut listed = self.reader.visible_rooms().await?.into_iter().map(|view| view.room);
        match listed.find(|room| is_similar(room) && !self.keyring.is_encrypted(room)) {
            Some(room) => Err(Error::invalid_input(format!(
                "{} is easily confused with the room {}, which is not encrypted. Choose a name that differs more",
                escape_name(title),
                escape_name(&room)
            ))),
            None => Ok(()),
        }
    }

    /// Resolves a local name or title to an encrypted room. Returns `None` if no such room matches.
    pub async fn find_encrypted_room(&self, typed: &str) -> Result<Option<String>, Error> {
        self.sync_rooms().await?;
        let names = self.keyring.room_names();
        let title = composed(typed);
        if let Some(room) = self.keyring.named_room(typed) {
            return Ok(Some(room));
        }
        let has_title = |room: &&String| self.keyring.title(room).is_some_and(|record| record.title == title);
        let titled: Vec<&String> = names.iter().map(|(room, _)| room).filter(has_title).collect();
        if titled.is_empty() {
            return Ok(None);
        }
        let unencrypted = self.reader.visible_rooms().await?.into_iter().find(|view| view.room == title);
        match (&titled[..], unencrypted) {
            ([room], None) => Ok(Some((*room).clone())),
            // Prefer the existing private room, so that an inviter cannot take over a name that the
            // user already uses.
            (_, Some(view)) if view.access != Access::Public => Ok(None),
            (_, unencrypted) => {
                let others = unencrypted.map(|view| format!("{}{UNENCRYPTED_SUFFIX}", view.room));
                let all: Vec<String> = titled.iter().map(|room| names.of(room)).chain(others).collect();
                let all = escape_name(&all.join(" or ")).into_owned();
                Err(Error::invalid_input(format!(
                    "several rooms are called {}: use {all}",
                    escape_name(typed)
                )))
            }
        }
    }

    /// Resolves a typed room name. It finds only public rooms and the user's own, and never sends
    /// the name to the replicas, because it may be a mistyped or a future title.
    pub async fn find_room(&self, typed: &str) -> Result<Option<String>, Error> {
        if let Some(room) = self.keyring.known_room(typed) {
            return Ok(Some(room));
        }
        let unencrypted = typed.strip_suffix(UNENCRYPTED_SUFFIX);
        if unencrypted.is_none()
            && let Some(room) = self.find_encrypted_room(typed).await?
        {
            return Ok(Some(room));
        }
        // Otherwise anybody could create a public room that catches mistyped private messages.
        if let Some(similar) = self.keyring.similar_room(typed, |_| unencrypted.is_none()) {
            return Err(Error::invalid_input(format!(
                "{typed} is easily confused with your encrypted room {}. Use that name, or use \
                 {typed}{UNENCRYPTED_SUFFIX} for a room that is not encrypted",
                escape_name(&similar),
                typed = escape_name(typed)
            )));
        }
        let names: Vec<&str> = [typed].into_iter().chain(unencrypted).collect();
        self.listed_room(&names).await
    }

    /// Like [`Device::find_room`], but fails if no room matches.
    pub(crate) async fn require_room(&self, typed: &str) -> Result<String, Error> {
        self.find_room(typed).await?.ok_or_else(|| {
            let reason = format!(
                "the room {typed:?} does not exist or is private: ask a member for an invitation, or see the list \
                 of rooms"
            );
            Error::rejected("no-such-room", &reason)
        })
    }

    /// Returns the first of these names that the list of rooms has, as the replicas spell it.
    pub(crate) async fn listed_room(&self, names: &[&str]) -> Result<Option<String>, Error> {
        let listed = self.reader.visible_rooms().await?;
        let mut spellings = names.iter().flat_map(|name| [(*name).to_owned(), composed(name)]);
        if let Some(view) = spellings.find_map(|name| listed.iter().find(|view| view.room == name)) {
            if view.access == Access::Public {
                self.keyring.record_public(&view.room);
            }
            return Ok(Some(view.room.clone()));
        }
        // These names are no secret, and the replicas can say why such a room is not listed.
        let is_id = |name: &&&str| **name == LOBBY || is_random_name(name) || is_direct(name);
        Ok(names.iter().find(is_id).map(|name| (*name).to_owned()))
    }
}
