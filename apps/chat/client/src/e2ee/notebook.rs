//! Synchronises read positions, notification levels and drafts between a user's devices. They are
//! sent as encrypted notes in the notebook, which is the user's direct message room with
//! themselves.

use super::Device;
use super::keyring::Hex;
use crate::notify::{Level, Levels};
use crate::speaker::Speaker;
use outvote_chat::sealed::{MAX_SEALED_CONTENT_BYTES, Note};
use outvote_chat::{ChatOperation, MAX_PAGE, ReadMark, direct_name};
use outvote_command::failure::Failure;
use std::collections::BTreeMap;

/// How many of the latest notebook entries a new device reads.
const READ_BACK: u64 = 1000;
/// The notification levels, indexed by their number in a note.
const LEVELS: [Option<Level>; 4] = [None, Some(Level::Always), Some(Level::Mentions), Some(Level::Never)];

/// This device's read positions, notification levels and drafts.
#[derive(Clone, PartialEq)]
struct Own {
    marks: BTreeMap<String, u64>,
    levels: Levels,
    drafts: BTreeMap<String, String>,
}

/// Returns the key that identifies a note's subject. A later note with the same key replaces the
/// earlier one.
fn subject(note: &Note) -> String {
    match note {
        Note::Read { room, .. } => format!("read {room}"),
        Note::Wish { room, .. } => format!("wish {room}"),
        Note::Draft { room, .. } => format!("draft {room}"),
    }
}

impl Own {
    fn of(speaker: &Speaker) -> Result<Self, Failure> {
        let marks = speaker.read_marks()?.into_iter().map(|mark| (mark.room, mark.next)).collect();
        Ok(Self { marks, levels: speaker.levels()?, drafts: speaker.drafts()? })
    }

    fn keep(self, speaker: &Speaker) -> Result<(), Failure> {
        let marks: Vec<_> = self.marks.into_iter().map(|(room, next)| ReadMark { room, next }).collect();
        speaker.keep_read_marks(&marks)?;
        speaker.keep_levels(&self.levels)?;
        speaker.keep_drafts(&self.drafts)
    }

    fn notes(&self) -> Vec<Note> {
        let marks = self.marks.iter().map(|(room, next)| Note::Read { room: room.clone(), next: *next });
        let wishes = self.levels.iter().map(|(room, wished)| {
            let level =
                (0..).zip(LEVELS).find(|(_, level)| *level == Some(*wished)).map_or(0, |(number, _)| number);
            Note::Wish { room: room.clone(), level }
        });
        let draft = |(room, text): (&String, &String)| Note::Draft {
            room: room.clone(),
            text: text.clone(),
            reply: None,
        };
        marks.chain(wishes).chain(self.drafts.iter().map(draft)).collect()
    }

    /// Applies a note, and returns it in the form in which this client would write it.
    fn take(&mut self, note: Note) -> Note {
        match &note {
            Note::Read { room, next } => {
                let mark = self.marks.entry(room.clone()).or_default();
                *mark = (*next).max(*mark);
            }
            Note::Wish { room, level } => {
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

/// Brings all encrypted rooms up to date, and applies the notes from the user's other devices.
pub(crate) async fn learn_news(speaker: &Speaker) -> Result<(), Failure> {
    let Some(device) = Device::of(&speaker.reader().await?) else { return Ok(()) };
    device.look_at_all().await?;
    device.read_notes(speaker).await
}

impl Device {
    async fn notebook(&self) -> Result<String, Failure> {
        let me = self.person().await?;
        Ok(direct_name(&me, &me))
    }

    /// Returns the local changes that are not in the notebook yet.
    fn untold(&self, own: &Own) -> Vec<Note> {
        let mut notes = own.notes();
        self.keyring.read(|kept| notes.retain(|note| kept.noted.get(&subject(note)) != Some(&Hex::of(note))));
        notes
    }

    async fn read_notes(&self, speaker: &Speaker) -> Result<(), Failure> {
        if !self.keyring.read(|kept| kept.rooms.keys().any(|room| room.starts_with('@'))) {
            return Ok(());
        }
        let room = self.notebook().await?;
        while self.keyring.is_sealed(&room) {
            let from = self.keyring.read(|kept| kept.notebook);
            let (entries, end, _) =
                self.reader.stored_entries(&room, (None, Some(from.wrapping_sub(1))), MAX_PAGE).await?;
            let entries = self.open_with_notes(&room, entries).await?;
            let Some(last) = entries.last() else { break };
            let next =
                if from == 0 && end > READ_BACK + last.index { end - READ_BACK } else { last.index + 1 };
            let before = Own::of(speaker)?;
            // Local changes win over incoming notes, because they will be written next and so
            // become the latest.
            let (mut own, changed): (_, Vec<_>) =
                (before.clone(), self.untold(&before).iter().map(subject).collect());
            let since = self.keyring.room(&room, |kept| kept.since).unwrap_or(0);
            let notes = entries
                .iter()
                .filter(|entry| entry.index >= since)
                .flat_map(|entry| Note::read(&entry.content));
            let notes =
                notes.filter(|note| matches!(note, Note::Read { .. }) || !changed.contains(&subject(note)));
            let taken: Vec<Note> = notes.map(|note| own.take(note)).collect();
            // In a read-only directory the notes stay unread until they can be saved.
            if own != before && own.keep(speaker).is_err() {
                break;
            }
            self.keyring.cache(|kept| {
                kept.noted.extend(taken.iter().map(|note| (subject(note), Hex::of(note))));
                kept.notebook = next.max(kept.notebook);
            })?;
        }
        Ok(())
    }

    /// Reads the notebook, and then writes the local changes to it if the user has another device.
    pub(super) async fn exchange_notes(&self, speaker: &Speaker) -> Result<(), Failure> {
        self.read_notes(speaker).await?;
        let (me, mut notes) = (self.person().await?, self.untold(&Own::of(speaker)?));
        if notes.is_empty() || self.lists(&me).listed().filter(|(_, known)| !known.is_code).count() < 2 {
            return Ok(());
        }
        let room = self.notebook().await?;
        if !self.keyring.is_sealed(&room) {
            speaker.submit(None, &ChatOperation::OpenDirect { person: me }).await?;
        }
        while !notes.is_empty() {
            let fits = |count: &usize| Note::line(&notes[..*count]).len() <= MAX_SEALED_CONTENT_BYTES;
            let count = (2..=notes.len()).take_while(fits).last().unwrap_or(1);
            let line: Vec<Note> = notes.drain(..count).collect();
            self.say(speaker, &self.look_to_seal(speaker, &room).await?, &Note::line(&line)).await?;
            self.keyring
                .update(|kept| kept.noted.extend(line.iter().map(|note| (subject(note), Hex::of(note)))))?;
        }
        Ok(())
    }
}
