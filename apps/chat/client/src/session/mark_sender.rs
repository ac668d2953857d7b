//! U28: turns a user's reading and typing into at most one mark a second for each room.

use super::chat_session::{ChatSession, no_identity};
use super::reader::Reader;
use crate::error::{Error, ErrorKind};
use outvote_chat_core::{Mark, ReadMark};
use outvote_sdk::protocol::WallTime;
use outvote_util::clock::now_us;
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, sleep_until};

/// The shortest time between two marks for one room.
const MARK_INTERVAL: Duration = Duration::from_secs(1);
/// U30: the shortest time between two marks that must not wait, which is half the replicas' rate.
const URGENT_INTERVAL: Duration = Duration::from_millis(200);
/// The pause after no replica has responded.
const RETRY_DELAY: Duration = Duration::from_secs(10);
/// U30: how far a mark's time can be ahead of a replica's clock.
const AHEAD_US_MAX: u64 = 24 * 60 * 60 * 1_000_000;

/// What a user has done in a room since the last mark.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Reading {
    /// The index of the first unread entry, or 0 if the user has only typed. A mark never moves the
    /// position back.
    pub next: u64,
    /// The withdrawal index of the last unconfirmed message that the user has seen.
    pub waiting: Option<u64>,
    /// True while the user is typing.
    pub is_typing: bool,
}

/// A session's unsent and sent marks.
#[derive(Default)]
pub(super) struct MarkSender {
    unsent: Mutex<BTreeMap<String, Reading>>,
    has_unsent: Notify,
    /// Each room's last accepted mark, and when a mark was last sent for the room. The lock is
    /// held while marks are sent.
    sent: tokio::sync::Mutex<BTreeMap<String, (Option<Mark>, Instant)>>,
}

impl MarkSender {
    fn unsent(&self) -> MutexGuard<'_, BTreeMap<String, Reading>> {
        self.unsent.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// U30: returns false for a mark that honest replicas refuse because of its time. A liar can keep
/// listing such a mark, and a mark that followed it would be refused too.
pub(crate) fn has_plausible_time(mark: &Mark) -> bool {
    mark.time.0 <= now_us().saturating_add(AHEAD_US_MAX)
}

/// U28: returns the time for a mark that follows `previous`.
pub(crate) fn time_after(previous: Option<&Mark>) -> WallTime {
    WallTime(now_us().max(previous.map_or(0, |mark| mark.time.0.saturating_add(1))))
}

impl ChatSession {
    /// Records what the next mark for a room will say. `room` must be spelled as replicas store it.
    #[doc(hidden)]
    pub fn queue_mark(&self, room: &str, reading: Reading) {
        let mut unsent = self.marks.unsent();
        let queued = unsent.entry(room.into()).or_default();
        *queued = Reading {
            next: queued.next.max(reading.next),
            waiting: reading.waiting.or(queued.waiting),
            ..reading
        };
        self.marks.has_unsent.notify_one();
    }

    /// Sends the queued marks as they come. A long-running client should run this in a task.
    #[doc(hidden)]
    pub async fn send_marks_forever(&self) -> Infallible {
        loop {
            if self.marks.unsent().is_empty() {
                self.marks.has_unsent.notified().await;
            }
            let pause = match self.send_marks(false).await {
                // One room's refusal does not delay the marks of the others.
                Err(error) if error.kind() != ErrorKind::Rejected => RETRY_DELAY,
                _ => MARK_INTERVAL,
            };
            sleep(pause).await;
        }
    }

    /// Sends the queued marks before it returns, so that none is lost if the program then exits.
    pub(crate) async fn flush_marks(&self) -> Result<(), Error> {
        let last = self.marks.sent.lock().await.values().map(|(_, at)| *at).max();
        if let Some(last) = last {
            sleep_until(last + URGENT_INTERVAL).await;
        }
        self.send_marks(true).await
    }

    /// Saves the queued read positions on this device, and sends their marks. A room's mark stays
    /// queued after a failure, or if it comes too soon and `is_last` is false. A mark that the
    /// replicas refuse is dropped, and causes an error once the other marks have been sent.
    #[doc(hidden)]
    pub async fn send_marks(&self, is_last: bool) -> Result<(), Error> {
        let mut sent = self.marks.sent.lock().await;
        let mut due = self.marks.unsent().clone();
        due.retain(|room, _| is_last || sent.get(room).is_none_or(|(_, at)| at.elapsed() >= MARK_INTERVAL));
        if due.is_empty() {
            return Ok(());
        }
        let positions = self.advance_read_marks(due.iter().map(|(room, reading)| (room, reading.next)))?;
        let reader = self.reader().await?;
        let device = reader.key().ok_or_else(no_identity)?;
        let user = self.person().await?;
        let is_shared = reader.may_share_marks(&user).await?;
        let mut is_refused = false;
        for (room, reading) in due {
            let previous = match sent.get(&room) {
                Some((mark, _)) => mark.clone().filter(has_plausible_time),
                None => reader.latest_own_mark(&room).await?,
            };
            // U29: typing must not reveal a position that was reached without sharing.
            let keeps_position = is_shared && reading.next == 0 && reading.waiting.is_none();
            let known = previous.as_ref().filter(|mark| mark.is_shared || !keeps_position);
            let next =
                if keeps_position { known.map(|mark| mark.next) } else { positions.get(&room).copied() };
            let next = next.unwrap_or(0);
            let waiting = match (reading.waiting, known) {
                (None, Some(previous)) => self.waiting_beyond(&reader, previous, next).await,
                (waiting, _) => waiting,
            };
            let mark = Mark {
                device,
                user,
                room: room.clone(),
                time: time_after(previous.as_ref()),
                next,
                waiting,
                is_shared,
                // U29: a mark that is not shared never says that the user is typing.
                is_typing: is_shared && reading.is_typing,
            };
            sent.insert(room.clone(), (previous, Instant::now()));
            // A refused mark is not repeated, because the user may have lost access to the room.
            // Nor is its time remembered, which may come from a clock that was wrong.
            if reader.store_marks(std::slice::from_ref(&mark)).await? == [true] {
                sent.insert(room.clone(), (Some(mark), Instant::now()));
            } else {
                is_refused = true;
            }
            self.marks.unsent().retain(|other, queued| *other != room || *queued != reading);
        }
        if is_refused {
            return Err(Error::refused(
                "the replicas refused the read mark, so only this device knows the position. Check this \
                 device's clock, and try again in ten seconds",
            ));
        }
        Ok(())
    }

    /// Returns the `waiting` of the previous mark, unless the position `next` has passed it.
    async fn waiting_beyond(&self, reader: &Reader, previous: &Mark, next: u64) -> Option<u64> {
        let waiting = previous.waiting?;
        if next <= previous.next {
            return Some(waiting);
        }
        // A message that was withdrawn is not found either, so it is not named forever.
        let found = self.confirmed_index(reader, &previous.room, waiting, next..u64::MAX).await;
        (!matches!(found, Ok(None))).then_some(waiting)
    }

    /// Moves the stored read positions forward to these, and returns all stored positions.
    pub(crate) fn advance_read_marks<'a>(
        &self,
        positions: impl Iterator<Item = (&'a String, u64)>,
    ) -> Result<BTreeMap<String, u64>, Error> {
        let mut stored: BTreeMap<_, _> =
            self.read_marks()?.into_iter().map(|mark| (mark.room, mark.next)).collect();
        let ahead: Vec<_> =
            positions.filter(|(room, next)| *next > stored.get(*room).copied().unwrap_or(0)).collect();
        if !ahead.is_empty() {
            stored.extend(ahead.into_iter().map(|(room, next)| (room.clone(), next)));
            let marks = stored.iter().map(|(room, next)| ReadMark { room: room.clone(), next: *next });
            self.save_read_marks(&marks.collect::<Vec<_>>())?;
        }
        Ok(stored)
    }
}

impl Reader {
    /// Returns the last mark that an earlier process on this device has sent for a room.
    async fn latest_own_mark(&self, room: &str) -> Result<Option<Mark>, Error> {
        let marks = self.list_marks(None).await?.into_iter().filter(has_plausible_time);
        let own = marks.filter(|mark| Some(mark.device) == self.key() && mark.room == room);
        Ok(own.max_by_key(|mark| mark.time))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use outvote_sdk::PublicKey;

    // U30
    #[test]
    fn a_mark_from_over_a_day_ahead_is_not_followed() {
        let ahead_by = |time_us| Mark {
            device: PublicKey([1; 32]),
            user: PublicKey([1; 32]),
            room: "lobby".into(),
            time: WallTime(now_us() + time_us),
            next: 3,
            waiting: None,
            is_shared: true,
            is_typing: false,
        };
        assert!(has_plausible_time(&ahead_by(AHEAD_US_MAX / 2)));
        assert!(!has_plausible_time(&ahead_by(AHEAD_US_MAX * 2)));
    }
}
