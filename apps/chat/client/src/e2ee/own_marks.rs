//! Synchronises read positions between a user's devices through read marks, which cost no block.

use super::device::Device;
use crate::error::{Error, ErrorKind};
use crate::session::{ChatSession, has_plausible_time, time_after};
use outvote_chat_core::{Mark, ReadMark};
use std::collections::BTreeMap;

/// U30: replicas accept 100 marks in ten seconds, and the user may be reading meanwhile.
const SENT_AT_ONCE_MAX: usize = 50;

impl Device {
    /// Returns true if the verified device list has a second device that is not a recovery code.
    pub(super) async fn has_other_device(&self) -> Result<bool, Error> {
        Ok(self.lists(&self.person().await?).listed().filter(|(_, known)| !known.is_code).count() > 1)
    }

    /// U33: removes the marks whose devices are not on their users' current device lists.
    pub(crate) async fn retain_current_devices(&self, marks: &mut Vec<Mark>) -> Result<(), Error> {
        self.fetch_lists(marks.iter().map(|mark| mark.user).collect()).await?;
        marks.retain(|mark| {
            let lists = self.lists(&mark.user);
            lists.keys_at(lists.number()).is_some_and(|keys| keys.contains(&mark.device))
        });
        Ok(())
    }

    async fn own_marks(&self) -> Result<Vec<Mark>, Error> {
        let me = self.person().await?;
        let mut marks = self.reader.list_marks(None).await?;
        marks.retain(|mark| mark.user == me);
        self.retain_current_devices(&mut marks).await?;
        Ok(marks)
    }

    /// U34: takes over the positions of the user's other devices, up to the end of each room.
    pub(super) async fn adopt_own_marks(&self, session: &ChatSession) -> Result<(), Error> {
        self.fetch_lists([self.person().await?].into()).await?;
        if !self.has_other_device().await? {
            return Ok(());
        }
        let stored = session.read_marks()?;
        let mut ahead = furthest(&self.own_marks().await?);
        ahead.retain(|room, next| !stored.iter().any(|own| own.room == *room && own.next >= *next));
        for (room, next) in &mut ahead {
            *next = match self.reader.summary(room).await {
                // The user has left the room.
                Err(error) if error.is_rejection() => 0,
                summary => summary?.next_index.min(*next),
            };
        }
        session.advance_read_marks(ahead.iter().map(|(room, next)| (room, *next))).map(drop)
    }

    /// U28: sends a mark for each position that is further than all of the user's marks. Returns
    /// the positions that need not be sent again.
    pub(super) async fn send_missing_marks(
        &self,
        mut positions: Vec<ReadMark>,
    ) -> Result<Vec<ReadMark>, Error> {
        positions.truncate(SENT_AT_ONCE_MAX);
        let user = self.person().await?;
        let mut listed = self.own_marks().await?;
        listed.retain(has_plausible_time);
        let known = furthest(&listed);
        let mark_of = |ReadMark { room, next }: &ReadMark| {
            let own = listed.iter().filter(|mark| mark.device == self.key() && mark.room == *room);
            let previous = own.max_by_key(|mark| mark.time);
            Mark {
                device: self.key(),
                user,
                room: room.clone(),
                time: time_after(previous),
                next: *next,
                waiting: None,
                // A new device counts every room as read, and a bot's position is its own business.
                // So the mark is shared only if it replaces one that was.
                is_shared: previous.is_some_and(|mark| mark.is_shared),
                is_typing: false,
            }
        };
        let is_missing = |one: &&ReadMark| one.next > known.get(&one.room).copied().unwrap_or(0);
        let mut missing: Vec<Mark> = positions.iter().filter(is_missing).map(mark_of).collect();
        if missing.is_empty() {
            return Ok(positions);
        }
        if missing.iter().any(|mark| mark.is_shared) {
            // Without the profile, the marks wait for the next command.
            let Ok(may_share) = self.reader.may_share_marks(&user).await else { return Ok(Vec::new()) };
            missing.iter_mut().for_each(|mark| mark.is_shared &= may_share);
        }
        for (mark, is_stored) in missing.iter().zip(self.reader.store_marks(&missing).await?) {
            // Every later command would repeat the mark for a room that the user cannot read.
            let is_unreadable = |error: Error| error.kind() == ErrorKind::Rejected;
            if !is_stored && !self.reader.summary(&mark.room).await.is_err_and(is_unreadable) {
                positions.retain(|position| position.room != mark.room);
            }
        }
        Ok(positions)
    }
}

/// Returns the furthest position in each room.
fn furthest(marks: &[Mark]) -> BTreeMap<String, u64> {
    let mut positions = BTreeMap::<String, u64>::new();
    for mark in marks {
        let next = positions.entry(mark.room.clone()).or_default();
        *next = mark.next.max(*next);
    }
    positions
}
