//! Finds out from verified read marks who has read a room's messages, and who is typing.

use crate::e2ee::Device;
use crate::error::Error;
use crate::session::{ChatSession, Profiles, Reader};
use outvote_chat_core::view::MessageId;
use outvote_chat_core::{EntryView, MAX_PAGE, Mark, PersonName, withdrawal_index};
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::WallTime;
use outvote_util::clock::now_us;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::{ControlFlow, Range};
use std::sync::PoisonError;
use std::time::{Duration, Instant};

/// U35: how long a user is typing after a mark that says so first arrives.
const TYPING_LIFETIME: Duration = Duration::from_secs(6);
/// U35: a mark whose time is further from this device's clock shows no typing.
const TYPING_SKEW_US_MAX: u64 = 60_000_000;
/// How many searches for confirmed messages a session remembers.
const SEARCHES_MAX: usize = 4096;

/// How far the other members of a room have read, and who is typing.
#[doc(hidden)]
#[derive(Clone, Debug, Default)]
pub struct RoomMarks {
    /// False if this user sees no marks, because they are not a member or have switched theirs off.
    pub is_visible: bool,
    positions: Vec<Position>,
}

#[derive(Clone, Debug)]
struct Position {
    user: PersonName,
    next: u64,
    /// When the user joined an encrypted room without its history, or 0.
    hidden_until_us: u64,
    /// The withdrawal indices of messages that were read before their confirmation, and the indices
    /// that those messages have got since.
    read_early: BTreeSet<u64>,
    typing_until: Option<Instant>,
}

impl RoomMarks {
    /// U34: returns the users other than its author who have read a message, ordered by name.
    /// `index` is the withdrawal index if the message is not confirmed.
    pub fn readers(&self, index: u64, author: &PublicKey, time_us: u64) -> Vec<PersonName> {
        self.users(|one| {
            let has_passed = index < one.next && time_us > one.hidden_until_us;
            one.user.key != *author && (has_passed || one.read_early.contains(&index))
        })
    }

    /// Returns the users who are typing now, ordered by name.
    pub fn typists(&self) -> Vec<PersonName> {
        self.users(|one| one.typing_until.is_some_and(|end| Instant::now() < end))
    }

    fn users(&self, is_wanted: impl Fn(&Position) -> bool) -> Vec<PersonName> {
        self.positions.iter().filter(|one| is_wanted(one)).map(|one| one.user.clone()).collect()
    }
}

impl ChatSession {
    /// Fetches and verifies the marks of a room's other members.
    #[doc(hidden)]
    pub async fn room_marks(&self, room: &str) -> Result<RoomMarks, Error> {
        let device = Device::for_session(self).await?;
        let reader = &device.reader;
        let me = device.person().await?;
        let profiles = reader.profiles().await?;
        let summary = reader.summary(room).await?;
        // U32: a lying replica may list marks that this user is not meant to see.
        if summary.role.is_none() || !profiles.shares_reading(&me) {
            return Ok(RoomMarks::default());
        }
        let mut marks = reader.list_marks(Some(&summary.room)).await?;
        marks.retain(|mark| mark.user != me);
        let members = if marks.is_empty() { Vec::new() } else { reader.members(room).await?.0 };
        let members: BTreeMap<_, _> = members.into_iter().map(|member| (member.key, member)).collect();
        marks.retain(|mark| members.contains_key(&mark.user));
        device.retain_current_devices(&mut marks).await?;
        let may_hide = !marks.is_empty() && device.keyring.is_encrypted(&summary.room);
        let roster = if may_hide { device.verified_members(&summary.room).await? } else { Vec::new() };
        let lacks_history =
            |user: PublicKey| roster.iter().any(|entry| entry.person == user && entry.first_key > 1);
        let mut positions = BTreeMap::new();
        for mark in shared_marks(marks, &profiles) {
            let Some(member) = members.get(&mark.user) else { continue };
            let position = positions.entry(&member.name).or_insert_with(|| Position {
                user: PersonName { key: mark.user, name: member.name.clone() },
                next: 0,
                hidden_until_us: if lacks_history(mark.user) { member.since_us } else { 0 },
                read_early: BTreeSet::new(),
                typing_until: None,
            });
            position.next = position.next.max(mark.next.min(summary.next_index));
            position.read_early.extend(mark.waiting);
            // U35: a muted user cannot send what they type.
            let typing_until = self.typing_until(&mark).filter(|_| member.muted_until_us <= now_us());
            position.typing_until = position.typing_until.max(typing_until);
        }
        let mut positions: Vec<Position> = positions.into_values().collect();
        for position in &mut positions {
            for waiting in position.read_early.clone() {
                let unread = position.next..summary.next_index;
                position
                    .read_early
                    .extend(self.confirmed_index(reader, &summary.room, waiting, unread).await?);
            }
        }
        Ok(RoomMarks { is_visible: true, positions })
    }

    /// U34: returns the index that the message with the withdrawal index `waiting` has got, if it
    /// is on the first page of `unread`. Repeating a search fetches only new entries.
    pub(crate) async fn confirmed_index(
        &self,
        reader: &Reader,
        room: &str,
        waiting: u64,
        unread: Range<u64>,
    ) -> Result<Option<u64>, Error> {
        let searches = || self.confirmed_indices.lock().unwrap_or_else(PoisonError::into_inner);
        let key = (room.to_owned(), waiting, unread.start);
        let known = searches().get(&key).copied();
        let start = match known {
            Some(ControlFlow::Break(index)) => return Ok(Some(index)),
            Some(ControlFlow::Continue(start)) => start,
            None => unread.start,
        };
        if start >= unread.end.min(unread.start.saturating_add(MAX_PAGE.into())) {
            return Ok(None);
        }
        let (entries, ..) =
            reader.stored_entries(room, (None, Some(start.wrapping_sub(1))), MAX_PAGE).await?;
        let is_named =
            |entry: &&EntryView| entry.payloads(room).iter().any(|one| withdrawal_index(one) == waiting);
        let found = entries.iter().find(is_named).map(|entry| entry.index);
        let end = entries.last().map_or(start, |entry| entry.index + 1);
        let mut searches = searches();
        if searches.len() >= SEARCHES_MAX {
            searches.clear();
        }
        searches.insert(key, found.map_or(ControlFlow::Continue(end), ControlFlow::Break));
        Ok(found)
    }

    /// Returns the withdrawal index of an entry that `unconfirmed_entries` has returned.
    #[doc(hidden)]
    pub fn withdrawal_index_of(&self, entry: &EntryView) -> Option<u64> {
        let known = self.withdrawal_indices.lock().unwrap_or_else(PoisonError::into_inner);
        known.get(&MessageId::of(&entry.key, &entry.content)).copied()
    }

    fn typing_until(&self, mark: &Mark) -> Option<Instant> {
        let mut seen = self.marks_seen.lock().unwrap_or_else(PoisonError::into_inner);
        let newest = seen.entry((mark.room.clone(), mark.device)).or_insert((mark.time, Instant::now()));
        typing_until(mark, newest, now_us())
    }
}

/// U32: returns each device's latest mark, if that mark and its user's profile both share it.
fn shared_marks(mut marks: Vec<Mark>, profiles: &Profiles) -> Vec<Mark> {
    marks.sort_by_key(|mark| mark.time);
    let latest: BTreeMap<_, _> = marks.into_iter().map(|mark| (mark.device, mark)).collect();
    latest.into_values().filter(|mark| mark.is_shared && profiles.shares_reading(&mark.user)).collect()
}

/// U35: returns when a mark's typing ends. `newest` is the time of its device's latest known mark,
/// and when that mark first arrived.
fn typing_until(mark: &Mark, newest: &mut (WallTime, Instant), now_us: u64) -> Option<Instant> {
    if mark.time > newest.0 {
        *newest = (mark.time, Instant::now());
    }
    let is_current = mark.time == newest.0 && mark.time.0.abs_diff(now_us) <= TYPING_SKEW_US_MAX;
    (mark.is_typing && is_current).then(|| newest.1 + TYPING_LIFETIME)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn typing_at(time_us: u64) -> Mark {
        Mark {
            device: PublicKey([1; 32]),
            user: PublicKey([1; 32]),
            room: "lobby".into(),
            time: WallTime(time_us),
            next: 3,
            waiting: None,
            is_shared: true,
            is_typing: true,
        }
    }

    // U35
    #[test]
    fn a_replayed_mark_neither_prolongs_typing_nor_starts_it_again() {
        let arrived = Instant::now();
        let mut newest = (WallTime(10), arrived);
        assert_eq!(typing_until(&typing_at(10), &mut newest, 10), Some(arrived + TYPING_LIFETIME));
        assert_eq!(typing_until(&typing_at(10), &mut newest, 11 + TYPING_SKEW_US_MAX), None);
        assert_eq!(typing_until(&Mark { is_typing: false, ..typing_at(11) }, &mut newest, 11), None);
        assert_eq!(typing_until(&typing_at(10), &mut newest, 12), None);
    }

    // U32
    #[test]
    fn a_mark_that_is_not_shared_hides_the_earlier_marks_of_its_device() {
        let private = Mark { is_shared: false, ..typing_at(11) };
        assert_eq!(shared_marks(vec![private, typing_at(10)], &Profiles::default()), []);
        assert_eq!(shared_marks(vec![typing_at(11), typing_at(10)], &Profiles::default()), [typing_at(11)]);
    }
}
