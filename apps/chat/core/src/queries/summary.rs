//! Queries for the room list, which shows each room's latest message and unread count.

use super::Result;
use super::caller::Caller;
use super::entries::EntryReader;
use super::history::PAGE_BYTES_MAX;
use crate::formats::{
    ChatAnswer, Content, EncryptedMessage, EntryView, PersonName, ReadMark, Refusal, RoomSummary,
};
use crate::keys;
use crate::rules::LoadedRoom;
use crate::state::{Limits, Records, RoomEntry};
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::{WallTime, encode};
use std::cmp::Reverse;
use std::collections::BTreeMap;

type Outcome<T> = std::result::Result<T, Refusal>;

/// The maximum number of a user's rooms that one query scans, in order of name.
const ROOMS_MAX: usize = 4096;
/// How many of a room's last entries are searched for the latest message. Reactions, edits and
/// notices are skipped.
const LATEST_SEARCH_ENTRIES: u64 = 50;
/// The total number of entries that one query may read to find latest messages. It is bounded
/// because a query delays block execution. Any remaining rooms get no preview.
const ENTRY_READS_MAX: u32 = 5000;
/// The cap on a room's unread count. This value means "this many or more".
const UNREAD_MAX: u32 = 100;
/// The total number of entries that one query may read to count unread messages.
const COUNTED_MAX: u32 = 5000;
/// An encrypted message cannot be truncated, so a preview includes all of it, up to this many
/// bytes.
const SEALED_PREVIEW_BYTES: usize = 1024;

pub(super) fn mine(caller: Caller, seen: &[ReadMark], limit: u32, state: Records<'_>) -> Result {
    let Some(reader) = caller.0 else { return Err(Refusal::SignatureMissing) };
    let prefix = keys::room_of(&reader, "");
    let mut by_time = Vec::new();
    for (key, _) in state.0.prefix(&prefix, ROOMS_MAX) {
        let name = std::str::from_utf8(&key[prefix.len()..]).map_err(|_| Refusal::StateDamaged)?;
        let room = state.room(name)?;
        // G28, G88: a user who has lost the lobby stays a member of the other public rooms.
        if !state.is_open_to(name, &room, &reader)? {
            continue;
        }
        let latest = match room.next_index.checked_sub(1) {
            Some(last) => state.entry(name, last)?.message.time,
            None => room.created,
        };
        by_time.push((Reverse(latest), name.to_string(), room));
    }
    by_time.sort_by(|(time, name, _), (other, next, _)| (time, name).cmp(&(other, next)));
    let seen: BTreeMap<&str, u64> = seen.iter().map(|mark| (mark.room.as_str(), mark.next)).collect();
    let mut summaries = Summaries::new(Some(reader), state);
    let mut rooms = Vec::new();
    let mut others = Vec::new();
    let mut bytes = 0;
    for (_, name, room) in by_time {
        if rooms.len() == limit as usize || bytes > PAGE_BYTES_MAX {
            others.push(name);
            continue;
        }
        let next = seen.get(name.as_str()).copied();
        let staff = state.staff(&name, &room)?;
        let summary = summaries.of(&LoadedRoom { name, record: room, staff }, next)?;
        bytes += encode(&summary).len();
        rooms.push(summary);
    }
    Ok(ChatAnswer::MyRooms { rooms, others })
}

pub(super) fn get_one(caller: Caller, mark: &ReadMark, state: Records<'_>) -> Result {
    let room = caller.load_room(&mark.room, state)?;
    let mut summaries = Summaries::new(caller.0, state);
    Ok(ChatAnswer::Summary { summary: Box::new(summaries.of(&room, Some(mark.next))?) })
}

impl Records<'_> {
    /// G50: returns true for an encrypted edit, reaction or title. Earlier rules versions count
    /// such an entry as a message.
    fn is_sealed_about(&self, content: &[u8]) -> Outcome<bool> {
        Ok(EncryptedMessage::is_about(content) && self.rules()?.seals_rooms())
    }

    /// Returns true if an entry counts as unread for a user who has not read it yet.
    pub(crate) fn counts_as_unread(&self, entry: &RoomEntry, reader: Option<PublicKey>) -> Outcome<bool> {
        let content = &entry.body.content;
        let is_named = reader.is_some_and(|reader| entry.body.notify.contains(&reader));
        let is_about = self.is_sealed_about(content)?;
        let counts = (Content::is_standalone(content) && (is_named || !is_about))
            || (is_named
                && Content::edited_index(content).is_some()
                && self.rules()?.counts_mentions_in_edits());
        Ok(counts && reader != Some(entry.message.author) && !entry.message.deleted)
    }
}

struct Summaries<'a> {
    reader: Option<PublicKey>,
    entries: EntryReader<'a>,
    state: Records<'a>,
    /// The remaining budget of entry reads for counting unread messages.
    left: u32,
    /// The remaining budget of entry reads for finding latest messages.
    reads_left: u32,
}

impl<'a> Summaries<'a> {
    fn new(reader: Option<PublicKey>, state: Records<'a>) -> Self {
        Self {
            reader,
            entries: EntryReader::new(state),
            state,
            left: COUNTED_MAX,
            reads_left: ENTRY_READS_MAX,
        }
    }

    fn of(&mut self, room: &LoadedRoom, seen: Option<u64>) -> Outcome<RoomSummary> {
        let record = &room.record;
        let name = &room.name;
        let mut role = None;
        let mut limits = Limits::default();
        if let Some(reader) = self.reader {
            limits = self.state.limits(name, &reader)?;
            role = self.state.member(name, &reader)?.map(|_| room.staff.role(&reader));
        }
        let now = self.state.time()?;
        let ahead = |until: WallTime| if until > now { until.0 } else { 0 };
        let partner = self.reader.and_then(|reader| room.staff.partner(&reader));
        let (unread, mentions) = self.unread(name, seen.unwrap_or(record.next_index)..record.next_index)?;
        Ok(RoomSummary {
            room: name.clone(),
            access: record.access,
            direct: partner.map(|partner| self.person(&partner)).transpose()?,
            created_us: record.created.0,
            next_index: record.next_index,
            members: record.members,
            role,
            muted_until_us: ahead(limits.muted_until),
            banned_until_us: ahead(limits.banned_until),
            owners: self.people(&room.staff.owners)?,
            moderators: self.people(&room.staff.moderators)?,
            latest: self.latest(name, record.next_index)?,
            unread,
            mentions,
        })
    }

    fn person(&mut self, key: &PublicKey) -> Outcome<PersonName> {
        Ok(PersonName { key: *key, name: self.entries.name(key)? })
    }

    fn people(&mut self, keys: &[PublicKey]) -> Outcome<Vec<PersonName>> {
        keys.iter().map(|key| self.person(key)).collect()
    }

    fn latest(&mut self, room: &str, next_index: u64) -> Outcome<Option<EntryView>> {
        for index in (next_index.saturating_sub(LATEST_SEARCH_ENTRIES)..next_index).rev() {
            let Some(reads_left) = self.reads_left.checked_sub(1) else { break };
            self.reads_left = reads_left;
            let entry = self.state.entry(room, index)?;
            let content = &entry.body.content;
            if Content::is_standalone(content)
                && !self.state.is_sealed_about(content)?
                && !entry.message.deleted
            {
                let is_short = EncryptedMessage::is_kind_of(content) && content.len() <= SEALED_PREVIEW_BYTES;
                let entry = self.entries.read(room, index)?;
                if is_short && self.state.rules()?.seals_rooms() {
                    return Ok(Some(entry));
                }
                let content = Content::preview(self.state.known_part(&entry.content)?);
                return Ok(Some(EntryView { content, ..entry }));
            }
        }
        Ok(None)
    }

    /// Counts the messages by other users in `range`, and how many of them mention the caller. Once
    /// the read budget is exhausted, every remaining entry counts as unread.
    fn unread(&mut self, room: &str, range: std::ops::Range<u64>) -> Outcome<(u32, u32)> {
        let mut unread = 0;
        let mut mentions = 0;
        for index in range.clone() {
            if self.left == 0 {
                let rest = u32::try_from(range.end - index).unwrap_or(UNREAD_MAX);
                return Ok((rest.saturating_add(unread).min(UNREAD_MAX), mentions));
            }
            self.left -= 1;
            let entry = self.state.entry(room, index)?;
            if self.state.counts_as_unread(&entry, self.reader)? {
                unread += 1;
                mentions += u32::from(self.reader.is_some_and(|reader| entry.body.notify.contains(&reader)));
            }
            if unread == UNREAD_MAX {
                break;
            }
        }
        Ok((unread, mentions))
    }
}
