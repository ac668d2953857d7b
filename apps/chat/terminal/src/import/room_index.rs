//! Remembers from which days the messages in each part of a room are, so that an import reads only
//! the parts that can contain its messages.
//!
//! The index has no text, and describes only entries that an import has read from the replicas. A
//! part that it does not describe is read, so losing the file costs only time.

use super::deleted_gaps::Request;
use super::logs::Logs;
use crate::error::CommandError;
use crate::parsers::MessageTime;
use outvote::Digest;
use outvote_chat::import::LogDay;
use outvote_chat::view::{EDITABLE_US, MessageItem, targets_another_entry};
use outvote_chat::{EntryView, MAX_PAGE};
use outvote_chat_client::internal::IMPORT_FOLDER;
use outvote_chat_client::session::Reader;
use outvote_operator::unstable::commands::HomeDir;
use outvote_sdk::protocol::{decode, encode};
use outvote_sdk::unstable::directory::files;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::{Path, PathBuf};

/// The number of entries in a part of a room.
const PART_ENTRIES: usize = MAX_PAGE as usize;

/// A month, a day of that month, and the year if it is known.
type Day = (u8, u8, Option<i32>);
/// An entry's index and commit time.
type Place = (u64, u64);
/// The fields of a [`Part`].
type SavedPart = (BTreeSet<Day>, bool, Option<Request>, Vec<EntryView>);
/// The room's newest entry at the time of reading, and the parts by their first index.
type Saved = (Place, BTreeMap<u64, SavedPart>);

/// All that an import needs to know about a part of a room that has none of its days.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Part {
    days: BTreeSet<Day>,
    /// True if any of the messages was imported.
    pub(super) has_imports: bool,
    /// The request that posted the last message, if that has an original time.
    pub(super) last_request: Option<Request>,
    /// The deleted messages of which the room has no record, so that their days are unknown.
    pub(super) deleted: Vec<EntryView>,
}

/// The index of one room.
pub(super) struct RoomIndex {
    directory: PathBuf,
    path: PathBuf,
    /// The room's newest entry, or `None` if the room is empty.
    newest: Option<Place>,
    parts: BTreeMap<u64, Part>,
    is_changed: bool,
    /// The days of the messages to import, or `None` if those can match a message of any day.
    wanted: Option<BTreeSet<Day>>,
}

impl RoomIndex {
    /// Loads the index for an import of `logs`. It is empty unless the file describes this room.
    pub(super) async fn load(
        folder: &HomeDir,
        reader: &Reader,
        room: &str,
        logs: &Logs,
    ) -> Result<Self, CommandError> {
        let directory = folder.dir().application_path(IMPORT_FOLDER).join("days");
        let path = directory.join(Digest::of(room.as_bytes()).to_hex());
        let mut parts = BTreeMap::new();
        // After a move to another cluster, the same indices may belong to other messages.
        if let Some((place, saved)) = read_file(&path)
            && last_before(reader, room, Some(place.0.saturating_add(1))).await? == Some(place)
        {
            for (first, (days, has_imports, last_request, deleted)) in saved {
                parts.insert(first, Part { days, has_imports, last_request, deleted });
            }
        }
        let newest = last_before(reader, room, None).await?;
        Ok(Self { directory, path, newest, parts, is_changed: false, wanted: days_of(logs) })
    }

    /// Returns the indices of each part of the room, in order.
    pub(super) fn ranges(&self) -> Vec<Range<u64>> {
        let end = self.newest.map_or(0, |(index, _)| index.saturating_add(1));
        let range = |first: u64| first..end.min(first.saturating_add(MAX_PAGE.into()));
        (0..end).step_by(PART_ENTRIES).map(range).collect()
    }

    /// Returns the part that begins at this index, if it need not be read.
    pub(super) fn skippable(&self, first: u64) -> Option<&Part> {
        let wanted = self.wanted.as_ref()?;
        self.parts.get(&first).filter(|part| !part.days.iter().any(|day| is_among(*day, wanted)))
    }

    /// Replaces the part that begins at this index, which has just been read.
    pub(super) fn record(&mut self, first: u64, survey: Survey) {
        let part = survey.finish(self.newest.map_or(0, |(_, time_us)| time_us));
        self.is_changed |= self.parts.remove(&first) != part;
        self.parts.extend(part.map(|part| (first, part)));
    }

    /// Writes the index, if it has changed. The caller must hold the lock for imports.
    pub(super) fn save(self) -> Result<(), CommandError> {
        let Some(newest) = self.newest.filter(|_| self.is_changed) else { return Ok(()) };
        let parts = self.parts.into_iter();
        let parts = parts
            .map(|(first, part)| (first, (part.days, part.has_imports, part.last_request, part.deleted)));
        let saved: Saved = (newest, parts.collect());
        let bytes = encode(&saved);
        files::create_private_dir(&self.directory)?;
        Ok(files::replace(&self.path, &[&Digest::of(&bytes).0[..], &bytes[..]].concat())?)
    }
}

/// Returns `None` if the file is missing or does not match the checksum at its start.
fn read_file(path: &Path) -> Option<Saved> {
    let bytes = files::read_cache(path)?;
    let (checksum, saved) = bytes.split_first_chunk::<32>()?;
    if Digest::of(saved).0 == *checksum { decode(saved).ok() } else { None }
}

async fn last_before(
    reader: &Reader,
    room: &str,
    before: Option<u64>,
) -> Result<Option<Place>, CommandError> {
    let (entries, ..) = reader.stored_entries(room, (before, None), 1).await?;
    Ok(entries.last().map(|entry| (entry.index, entry.time_us)))
}

fn days_of(logs: &Logs) -> Option<BTreeSet<Day>> {
    // The comparison of a messenger's export relies on texts that are unique in the whole room.
    if !logs.messenger_exports.is_empty() {
        return None;
    }
    logs.messages.iter().flatten().map(|message| message.time.day.map(day_of)).collect()
}

const fn day_of(day: LogDay) -> Day {
    (day.month, day.day, day.year)
}

/// Returns true if `days` has this day. A missing year matches every year.
fn is_among((month, day, year): Day, days: &BTreeSet<Day>) -> bool {
    let mut same = days.range((month, day, None)..=(month, day, Some(i32::MAX)));
    same.any(|&(_, _, other)| year.is_none() || other.is_none() || year == other)
}

/// Describes a part of a room while it is being read.
#[derive(Default)]
pub(super) struct Survey {
    part: Part,
    entries: usize,
    /// The number of entries that are messages, and of those that are deleted or have known days.
    messages: usize,
    known: usize,
    /// The indices of the first and the last message that is not deleted.
    surviving: Option<(u64, u64)>,
    /// The time until which an edit can change the day that is written in a message's text.
    editable_until_us: u64,
}

impl Survey {
    /// Takes the next entries, as the replicas store them and decrypted.
    pub(super) fn take_entries(&mut self, stored: &[EntryView], entries: &[EntryView]) {
        self.entries += stored.len();
        self.messages +=
            stored.iter().filter(|entry| entry.is_message() && !targets_another_entry(entry)).count();
        for entry in entries.iter().filter(|entry| entry.hidden && entry.is_message()) {
            self.known += 1;
            self.part.deleted.push(entry.clone());
        }
    }

    /// Takes the next message, and the times with which its texts are compared.
    pub(super) fn take_message(&mut self, message: &MessageItem, times: &[MessageTime]) {
        let days: Option<Vec<_>> = times.iter().map(|time| time.day().map(day_of)).collect();
        let is_recorded = message.deleted_import.as_ref().is_some_and(|record| record.time().is_some());
        let is_known = is_recorded || !message.is_deleted && !message.is_unknown;
        let Some(days) = days.filter(|_| is_known) else { return };
        self.part.days.extend(days);
        self.part.has_imports |= times.iter().any(|time| matches!(time, MessageTime::Log(_)));
        if is_recorded {
            self.part.deleted.retain(|entry| entry.index != message.index);
            return;
        }
        self.known += 1;
        self.surviving = Some((self.surviving.map_or(message.index, |(first, _)| first), message.index));
        self.part.last_request = message.said_us.map(|_| (message.sequence, message.key));
        if message.said_us.is_none() {
            self.editable_until_us = self.editable_until_us.max(message.time_us.saturating_add(EDITABLE_US));
        }
    }

    /// Returns `None` if the next import must read the part again. `newest_us` is the time of an
    /// entry that existed before the part was read.
    fn finish(self, newest_us: u64) -> Option<Part> {
        let (first, last) = self.surviving?;
        // A deleted message at either end can be recognised by a neighbour in the adjoining part.
        let is_enclosed = self.part.deleted.iter().all(|entry| (first..last).contains(&entry.index));
        let is_complete = self.entries == PART_ENTRIES && self.known == self.messages;
        (is_enclosed && is_complete && self.editable_until_us < newest_us).then_some(self.part)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::parsers::Posted;
    use outvote::PublicKey;
    use outvote::protocol::WallTime;
    use outvote_chat::Content;
    use outvote_chat::view::{Item, Timeline};

    fn imported(index: u64) -> EntryView {
        let content = Content::Text { text: "hello".into(), reply: None, original_time: Some(WallTime(0)) };
        EntryView {
            index,
            sequence: 1,
            position: 0,
            author: "ada".into(),
            key: PublicKey([1; 32]),
            time_us: 1,
            notify: Vec::new(),
            content: content.encode(),
            hidden: false,
        }
    }

    /// Surveys imported messages, of which one is changed after its decryption.
    fn survey(count: u64, at: usize, change: impl FnOnce(&mut EntryView)) -> Survey {
        let stored: Vec<_> = (0..count).map(imported).collect();
        let mut entries = stored.clone();
        change(&mut entries[at]);
        let mut survey = Survey::default();
        survey.take_entries(&stored, &entries);
        let mut timeline = Timeline::default();
        entries.into_iter().for_each(|entry| timeline.take(entry));
        let mut posted = Posted::default();
        for item in timeline.items() {
            let Item::Message(message) = item else { continue };
            let time = match message.said_us {
                Some(said_us) => posted.add_imported("ada", &message.text, said_us),
                None => posted.add("ada", &message.text, message.time_us, false),
            };
            survey.take_message(&message, &[time]);
        }
        survey
    }

    #[test]
    fn a_part_is_recorded_only_if_its_days_are_known_for_good() {
        let later_us = 2 * EDITABLE_US;
        let part = survey(500, 0, |_| {}).finish(1).unwrap();
        assert!(part.has_imports && part.days == BTreeSet::from([(1, 1, Some(1970))]));
        assert!(survey(499, 0, |_| {}).finish(later_us).is_none(), "the part is not full");
        let unreadable = survey(500, 7, |entry| entry.content = vec![2]);
        assert!(unreadable.finish(later_us).is_none(), "its key may still arrive");

        let with_text = |text: &str| survey(500, 7, |entry| entry.content = Content::text(text).encode());
        assert!(with_text("[log 20:01] hello").finish(later_us).is_none(), "it can match any day");
        assert!(with_text("[log Dec 14 20:01] hello").finish(2).is_none(), "it can still be edited");
        let part = with_text("[log Dec 14 20:01] hello").finish(later_us).unwrap();
        assert!(part.days.contains(&(12, 14, None)));

        let deleted = |at| survey(500, at, |entry| entry.hidden = true).finish(later_us);
        assert_eq!(deleted(7).unwrap().deleted.len(), 1);
        assert!(deleted(0).is_none() && deleted(499).is_none());
    }

    #[test]
    fn a_missing_year_matches_every_year() {
        let days = BTreeSet::from([(12, 14, Some(2025)), (12, 15, None)]);
        for day in [(12, 14, Some(2025)), (12, 14, None), (12, 15, Some(1999))] {
            assert!(is_among(day, &days), "{day:?}");
        }
        assert!(!is_among((12, 14, Some(2026)), &days) && !is_among((12, 16, None), &days));
    }
}
