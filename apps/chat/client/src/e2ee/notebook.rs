//! Synchronises notification levels and drafts between a user's devices. They are sent as encrypted
//! notes in the notebook, which is the user's direct message room with themselves.
//!
//! Earlier clients also write read positions there. This client applies those notes, but sends its
//! own positions as read marks.

use super::device::Device;
use crate::error::Error;
use crate::session::{ChatSession, Sent};
use crate::store::{Hex, NotifyLevel, NotifyLevels};
use outvote_chat_core::sealed::{MAX_SEALED_CONTENT_BYTES, Note, PinSet};
use outvote_chat_core::{ChatOperation, MAX_PAGE, ReadMark, direct_name};
use std::collections::BTreeMap;

/// The notification levels, indexed by their number in a note.
const LEVELS: [Option<NotifyLevel>; 4] =
    [None, Some(NotifyLevel::Always), Some(NotifyLevel::Mentions), Some(NotifyLevel::Never)];

/// This device's read positions, notification levels and drafts.
#[derive(Clone, PartialEq)]
struct Preferences {
    marks: BTreeMap<String, u64>,
    levels: NotifyLevels,
    drafts: BTreeMap<String, String>,
}

/// Returns the key that identifies a note's subject. A later note with the same key replaces the
/// earlier one.
fn subject(note: &Note) -> String {
    match note {
        Note::Read { room, .. } => format!("read {room}"),
        Note::Preference { room, .. } => format!("wish {room}"),
        Note::Draft { room, .. } => format!("draft {room}"),
    }
}

impl Preferences {
    fn of(session: &ChatSession) -> Result<Self, Error> {
        let marks = session.read_marks()?.into_iter().map(|mark| (mark.room, mark.next)).collect();
        Ok(Self { marks, levels: session.notify_levels()?, drafts: session.drafts()? })
    }

    fn save(self, session: &ChatSession) -> Result<(), Error> {
        let marks: Vec<_> = self.marks.into_iter().map(|(room, next)| ReadMark { room, next }).collect();
        session.save_read_marks(&marks)?;
        session.save_notify_levels(&self.levels)?;
        session.save_drafts(&self.drafts)
    }

    fn notes(&self) -> Vec<Note> {
        let marks = self.marks.iter().map(|(room, next)| Note::Read { room: room.clone(), next: *next });
        let levels = self.levels.iter().map(|(room, chosen)| {
            let level =
                (0..).zip(LEVELS).find(|(_, level)| *level == Some(*chosen)).map_or(0, |(number, _)| number);
            Note::Preference { room: room.clone(), level }
        });
        let draft = |(room, text): (&String, &String)| Note::Draft {
            room: room.clone(),
            text: text.clone(),
            reply: None,
        };
        marks.chain(levels).chain(self.drafts.iter().map(draft)).collect()
    }

    /// Applies a note, and returns it in the form in which this client would write it.
    fn take(&mut self, note: Note) -> Note {
        match &note {
            Note::Read { room, next } => {
                let mark = self.marks.entry(room.clone()).or_default();
                *mark = (*next).max(*mark);
            }
            Note::Preference { room, level } => {
                match LEVELS.get(usize::from(*level)).copied().flatten() {
                    Some(level) => self.levels.insert(room.clone(), level),
                    None => self.levels.remove(room),
                };
            }
            Note::Draft { room, text, .. } => {
                self.drafts.insert(room.clone(), text.clone());
                return Note::Draft { room: room.clone(), text: text.clone(), reply: None };
            }
        }
        note
    }
}

impl ChatSession {
    /// Brings all encrypted rooms up to date, and applies the notes and the read marks of the
    /// user's other devices.
    pub async fn sync_from_other_devices(&self) -> Result<(), Error> {
        let Some(device) = Device::of(&self.reader().await?) else { return Ok(()) };
        device.sync_rooms().await?;
        device.read_notes(self).await?;
        // Without the marks, only the unread counts are too high.
        let _ = device.adopt_own_marks(self).await;
        Ok(())
    }
}

impl Device {
    pub(crate) async fn notebook(&self) -> Result<String, Error> {
        let me = self.person().await?;
        Ok(direct_name(&me, &me))
    }

    /// Returns true if this device has seen the notebook in the present cluster.
    fn has_notebook(&self, room: &str) -> bool {
        self.keyring.room(room, |data| data.progress.rotations > 0)
    }

    /// H40: moves the read positions back to the end of the history that a move has kept, because
    /// new entries get the indices of lost ones.
    async fn rewind_read_marks(&self, session: &ChatSession) -> Result<(), Error> {
        let Some(cluster) = self.keyring.read(|data| data.read_in.read()) else { return Ok(()) };
        let last = session.dir.last_shared_block(&cluster).0;
        let mut marks = session.read_marks()?;
        for mark in &mut marks {
            mark.next = match self.reader.first_index_after(&mark.room, |entry| entry.sequence <= last).await
            {
                Err(error) if error.is_rejection() => 0,
                kept => kept?.min(mark.next),
            };
        }
        // A read-only directory stays readable, and the next call tries again.
        if marks.is_empty() || session.save_read_marks(&marks).is_ok() {
            self.keyring.cache(|data| data.read_in = Hex::default())?;
        }
        Ok(())
    }

    /// Adds an entry to the notebook, and creates the notebook if necessary.
    pub(crate) async fn post_to_notebook(
        &self,
        session: &ChatSession,
        content: &[u8],
    ) -> Result<Sent, Error> {
        let room = self.notebook().await?;
        if !self.has_notebook(&room) {
            session.submit(None, &ChatOperation::OpenDirect { person: self.person().await? }).await?;
        }
        self.post_encrypted(session, &self.prepare_key(session, &room).await?, content).await
    }

    /// Returns the local changes that the user's other devices have not been sent yet.
    fn unsynced(&self, preferences: &Preferences) -> Vec<Note> {
        let mut notes = preferences.notes();
        self.keyring
            .read(|data| notes.retain(|note| data.synced_notes.get(&subject(note)) != Some(&Hex::of(note))));
        notes
    }

    async fn read_notes(&self, session: &ChatSession) -> Result<(), Error> {
        self.rewind_read_marks(session).await?;
        if !self.keyring.read(|data| data.rooms.keys().any(|room| room.starts_with('@'))) {
            return Ok(());
        }
        let room = self.notebook().await?;
        while self.has_notebook(&room) {
            let from = self.keyring.read(|data| data.notebook);
            let (entries, end, _) =
                self.reader.stored_entries(&room, (None, Some(from.wrapping_sub(1))), MAX_PAGE).await?;
            let entries = self.decrypt_with_notes(&room, entries).await?;
            let Some(last) = entries.last() else { break };
            let next = if from == 0 && end > PinSet::READ_ENTRIES + last.index {
                end - PinSet::READ_ENTRIES
            } else {
                last.index + 1
            };
            let before = Preferences::of(session)?;
            // Local changes win over incoming notes, because they will be written next and so
            // become the latest.
            let mut preferences = before.clone();
            let changed: Vec<_> = self.unsynced(&before).iter().map(subject).collect();
            let since = self.keyring.room(&room, |data| data.since).unwrap_or(0);
            let notes = entries
                .iter()
                .filter(|entry| entry.index >= since)
                .flat_map(|entry| Note::read(&entry.content));
            let notes =
                notes.filter(|note| matches!(note, Note::Read { .. }) || !changed.contains(&subject(note)));
            let taken: Vec<Note> = notes.map(|note| preferences.take(note)).collect();
            // In a read-only directory the notes stay unread until they can be saved.
            if preferences != before && preferences.save(session).is_err() {
                break;
            }
            self.keyring.cache(|data| {
                data.synced_notes.extend(taken.iter().map(|note| (subject(note), Hex::of(note))));
                data.notebook = next.max(data.notebook);
            })?;
        }
        Ok(())
    }

    /// Reads the notebook, and then sends the local changes if the user has another device.
    pub(crate) async fn exchange_notes(&self, session: &ChatSession) -> Result<(), Error> {
        self.read_notes(session).await?;
        let unsynced = self.unsynced(&Preferences::of(session)?);
        if unsynced.is_empty() || !self.has_other_device().await? {
            return Ok(());
        }
        let mut notes = Vec::new();
        let mut positions = Vec::new();
        for note in unsynced {
            match note {
                Note::Read { room, next } => positions.push(ReadMark { room, next }),
                note => notes.push(note),
            }
        }
        // Marks need no quorum, so they do not wait for the notes.
        let (sent, written) = tokio::join!(self.sync_positions(positions), self.write_notes(session, notes));
        sent.and(written)
    }

    async fn sync_positions(&self, positions: Vec<ReadMark>) -> Result<(), Error> {
        if positions.is_empty() {
            return Ok(());
        }
        let sent = self.send_missing_marks(positions).await?.into_iter();
        self.record_synced(&sent.map(|ReadMark { room, next }| Note::Read { room, next }).collect::<Vec<_>>())
    }

    fn record_synced(&self, notes: &[Note]) -> Result<(), Error> {
        self.keyring
            .update(|data| data.synced_notes.extend(notes.iter().map(|note| (subject(note), Hex::of(note)))))
    }

    async fn write_notes(&self, session: &ChatSession, mut notes: Vec<Note>) -> Result<(), Error> {
        while !notes.is_empty() {
            let fits = |count: &usize| Note::line(&notes[..*count]).len() <= MAX_SEALED_CONTENT_BYTES;
            let count = (2..=notes.len()).take_while(fits).last().unwrap_or(1);
            let message: Vec<Note> = notes.drain(..count).collect();
            self.post_to_notebook(session, &Note::line(&message)).await?;
            self.record_synced(&message)?;
        }
        Ok(())
    }
}
