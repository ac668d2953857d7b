//! Decrypts and authenticates entries. Everything that commands read passes through this module.

use super::Device;
use super::keyring::KeptRoom;
use crate::told::counted;
use outvote_chat::sealed::{Opened, SEALED_NOTE, Sealed, Secret, TitleLine, is_drawn_name};
use outvote_chat::{EntryView, FIRST_NOTE, RoomSummary};
use outvote_command::failure::Failure;
use outvote_command::output::note;
use outvote_types::PublicKey;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::PoisonError;

/// Placeholder content that clients do not display: a reaction without a target message.
pub(crate) const NOTHING: [u8; 1] = [2];
/// The maximum number of salts that one command remembers for replay detection.
const SALTS_MAX: usize = 1 << 20;

/// The state that a command accumulates while decrypting.
#[derive(Default)]
pub(crate) struct Met {
    /// The lowest index of a valid entry with each salt. A later entry with the same salt is a
    /// replay.
    salts: BTreeMap<[u8; 32], u64>,
    /// The warnings that have already been printed.
    told: BTreeSet<String>,
    /// The rooms in which the replicas have shown a false name.
    pub(super) misnamed: BTreeSet<String>,
}

impl Device {
    /// Decrypts entries. An entry that cannot be decrypted or authenticated gets placeholder
    /// content, which is not displayed.
    pub(crate) async fn open(&self, room: &str, entries: Vec<EntryView>) -> Result<Vec<EntryView>, Failure> {
        let mut entries = self.open_with_notes(room, entries).await?;
        self.correct_names(room, &mut entries);
        if self.keyring.is_sealed(room) {
            // Hide titles, notebook notes, and the remains of deleted entries that referred to
            // another message.
            let is_unseen = |entry: &&mut EntryView| matches!(entry.content[..], [5..=7, ..]);
            entries.iter_mut().filter(is_unseen).for_each(|entry| entry.content = NOTHING.into());
        }
        Ok(entries)
    }

    /// Like `open`, but keeps the notebook's notes.
    pub(super) async fn open_with_notes(
        &self,
        room: &str,
        entries: Vec<EntryView>,
    ) -> Result<Vec<EntryView>, Failure> {
        let is_telling =
            |entry: &EntryView| Sealed::is_kind_of(&entry.content) || entry.content == [SEALED_NOTE];
        if self.keyring.is_public(room) || !self.keyring.is_sealed(room) && !entries.iter().any(is_telling) {
            return Ok(entries);
        }
        let lacks_names = self.keyring.room(room, KeptRoom::lacks_names);
        if lacks_names || self.is_any_unknown(room, &entries) || !self.keyring.is_sealed(room) {
            for seal in self.seals(&[room]).await?.0 {
                self.catch_up_to_read(&seal).await?;
            }
        }
        if !self.keyring.is_sealed(room) {
            return Ok(entries);
        }
        self.tell_of_unread(room, &entries);
        self.open_known(room, entries).await
    }

    fn is_any_unknown(&self, room: &str, entries: &[EntryView]) -> bool {
        let checked = self.checked(room);
        let mut lines = entries.iter().filter_map(|entry| Sealed::read(&entry.content));
        let lacks = |line: Sealed<'_>| {
            self.secret(room, &line).is_none() || checked.number_of(&line.rotation).is_none()
        };
        lines.any(lacks)
    }

    /// Derives the secret that decrypts one entry, if this device has the room key.
    pub(crate) fn secret(&self, room: &str, line: &Sealed<'_>) -> Option<Secret> {
        Some(self.keyring.room(room, |kept| kept.key(&line.rotation))?.secret_of(line))
    }

    /// Decrypts a stored entry with its secret. Returns `None` unless the secret fits and one of
    /// the author's devices signed the entry.
    pub(crate) async fn open_by_secret(
        &self,
        stored: &EntryView,
        secret: &Secret,
    ) -> Result<Option<Vec<u8>>, Failure> {
        self.fetch_lists([stored.key].into()).await?;
        let opened = Sealed::read(&stored.content).and_then(|line| line.open(secret));
        Ok(opened
            .filter(|opened| self.lists(&stored.key).ever_had(&opened.device))
            .map(|opened| opened.content))
    }

    /// Like [`Device::open`], but uses only the keys that this device already has.
    pub(super) async fn open_known(
        &self,
        room: &str,
        mut entries: Vec<EntryView>,
    ) -> Result<Vec<EntryView>, Failure> {
        let open = |entry: &EntryView| {
            let line = Sealed::read(&entry.content)?;
            line.open(&self.secret(room, &line)?)
        };
        let opened: Vec<Option<Opened>> = entries.iter().map(open).collect();
        let counting = self.counting(room, &entries, &opened).await?;
        // The index at which encryption began is unsigned, but it cannot be later than the first
        // valid encrypted entry.
        let first =
            entries.iter().zip(&counting).filter(|(_, counts)| **counts).map(|(entry, _)| entry.index).min();
        if first.is_some() && first < self.keyring.room(room, |kept| kept.since) {
            self.keyring.cache(|kept| {
                let kept = kept.room(room);
                kept.since = kept.since.min(first);
            })?;
        }
        let since = self.keyring.room(room, |kept| kept.since).filter(|_| !is_drawn_name(room)).unwrap_or(0);
        for ((entry, opened), counts) in entries.iter_mut().zip(opened).zip(counting) {
            let is_note = entry.content.first().is_some_and(|kind| *kind >= FIRST_NOTE);
            match opened.filter(|_| counts) {
                Some(opened) => entry.content = self.shown(room, entry, opened.content)?,
                // Nobody signs a deleted message, so only its kind is kept.
                None if entry.hidden => entry.content.truncate(1),
                None if is_note => {}
                // Hide entries that no member has signed, such as plaintext after encryption began.
                None if entry.index >= since || Sealed::is_kind_of(&entry.content) => {
                    (entry.content, entry.notify) = (NOTHING.into(), Vec::new());
                }
                None => {}
            }
        }
        Ok(entries)
    }

    /// K10: returns, for each entry, whether it is valid: signed by a device of its author, who was
    /// in the room, and not a replay.
    async fn counting(
        &self,
        room: &str,
        entries: &[EntryView],
        opened: &[Option<Opened>],
    ) -> Result<Vec<bool>, Failure> {
        let checked = self.checked(room);
        let signed = |(entry, opened): (&EntryView, &Option<Opened>)| {
            let number = checked.number_of(&Sealed::read(&entry.content)?.rotation)?;
            Some((number, entry.key, opened.as_ref()?.device))
        };
        let signed: Vec<_> = entries.iter().zip(opened).map(signed).collect();
        let mut doubted: BTreeSet<_> = signed.iter().flatten().copied().collect();
        let weigh = |doubted: &mut BTreeSet<(u64, PublicKey, PublicKey)>| {
            let chains = self.chains();
            doubted.retain(|(number, person, device)| !checked.vouches(*number, person, device, &chains));
        };
        weigh(&mut doubted);
        let people: BTreeSet<PublicKey> = doubted.iter().map(|(_, person, _)| *person).collect();
        match self.fetch_lists(people).await {
            Err(failure) if !failure.is_rejection() => return Err(failure),
            _ => weigh(&mut doubted),
        }
        let mut met = self.reader.met.lock().unwrap_or_else(PoisonError::into_inner);
        if met.salts.len() > SALTS_MAX {
            met.salts.clear();
        }
        let counts = |(entry, signer): (&EntryView, Option<_>)| {
            let is_vouched = signer.is_some_and(|signer| !doubted.contains(&signer));
            Sealed::read(&entry.content).filter(|_| is_vouched).is_some_and(|line| {
                let first = met.salts.entry(line.salt).or_insert(entry.index);
                *first = entry.index.min(*first);
                *first == entry.index
            })
        };
        Ok(entries.iter().zip(signed).map(counts).collect())
    }

    /// Returns decrypted content for display. A title is stored in the keyring instead, and is not
    /// displayed.
    fn shown(&self, room: &str, entry: &EntryView, content: Vec<u8>) -> Result<Vec<u8>, Failure> {
        let Some(line) = TitleLine::read(&content) else { return Ok(content) };
        let number =
            Sealed::read(&entry.content).and_then(|line| self.checked(room).number_of(&line.rotation));
        let number = number.unwrap_or(0);
        if self
            .keyring
            .room(room, |kept| kept.is_newer_title(&line, entry.index) || kept.progress.titled < number)
        {
            self.keyring.cache(|kept| {
                let room = kept.room(room);
                room.take_title(&line, entry.index);
                room.progress.titled = number.max(room.progress.titled);
            })?;
        }
        Ok(NOTHING.into())
    }

    /// Warns once if messages that this user is entitled to read cannot be decrypted yet.
    fn tell_of_unread(&self, room: &str, entries: &[EntryView]) {
        let (checked, first) = (self.checked(room), self.keyring.room(room, |kept| kept.progress.first_key));
        let is_missing = |entry: &&EntryView| {
            let line = Sealed::read(&entry.content).filter(|line| self.secret(room, line).is_none());
            entry.content.starts_with(&[4])
                && line.and_then(|line| checked.number_of(&line.rotation)) >= Some(first)
        };
        let missing = entries.iter().filter(is_missing).count() as u64;
        if missing > 0 {
            let words =
                "cannot be read here yet: that mends itself once somebody who can read there opens the chat";
            self.tell_once(&format!("missing {room}"), &format!("{} {words}", counted(missing, "message")));
        }
    }

    pub(super) fn tell_once(&self, about: &str, words: &str) {
        if self.reader.met.lock().unwrap_or_else(PoisonError::into_inner).told.insert(about.into()) {
            note(&self.keyring.names().in_words(words));
        }
    }

    /// Decrypts the latest message in each room summary.
    pub(crate) async fn open_latest(&self, rooms: &mut [RoomSummary]) -> Result<(), Failure> {
        for summary in rooms.iter_mut().filter(|summary| self.keyring.is_sealed(&summary.room)) {
            let Some(mut entry) = summary.latest.take() else { continue };
            // A summary contains only the kind byte of a long message, so fetch the whole entry.
            if Sealed::is_kind_of(&entry.content) && entry.content.len() == 1 {
                let place = (Some(entry.index.saturating_add(1)), entry.index.checked_sub(1));
                let whole = self.reader.stored_entries(&summary.room, place, 1).await;
                entry = whole.ok().and_then(|(mut whole, ..)| whole.pop()).unwrap_or(entry);
            }
            let mut opened = self.open_known(&summary.room, vec![entry]).await?;
            self.correct_names(&summary.room, &mut opened);
            summary.latest = opened.pop().filter(EntryView::is_message);
        }
        Ok(())
    }
}
