//! Stores the application's timers. They are part of the replicated state, so restarts, state
//! transfers and snapshots keep them. Nothing is written before the first timer is scheduled (E13).

use crate::state::merge::Extent;
use crate::state::{BackendError, Key, StateSource, Store, Value, layout};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_application::TimerId;
use outvote_types::{Digest, WallTime, decode, encode};

/// The maximum number of pending timers.
const PENDING_MAX: u64 = 10_000_000;
/// The length of an encoded time. In a timer's row, the timer's account may follow it.
const TIME_BYTES: usize = 8;

/// What the store keeps in memory about timers.
#[derive(Default)]
pub(super) struct TimerCache {
    /// Whether `earliest` is current. It saves each block a read of the database.
    is_known: bool,
    earliest: Option<(WallTime, TimerId)>,
}

#[derive(Default, BorshSerialize, BorshDeserialize)]
struct Counts {
    last_id: TimerId,
    pending: u64,
}

fn damaged() -> BackendError {
    BackendError("a stored timer is damaged".into())
}

impl Store {
    /// Stores a timer and returns its ID, or `None` if too many are pending.
    pub(super) fn add_timer(
        &mut self,
        time: WallTime,
        operation: &[u8],
    ) -> Result<Option<TimerId>, BackendError> {
        let Counts { last_id, pending } = self.timer_counts()?;
        if pending >= PENDING_MAX {
            return Ok(None);
        }
        // E13: a time in the past must not let a timer overtake those that are already waiting.
        let time = time.max(self.time.next());
        let id = last_id.saturating_add(1);
        self.write_with_undo(&layout::timer_time(id), Some(&encode(&time)))?;
        self.write_with_undo(&layout::queued_timer(time, id), Some(operation))?;
        self.save_timer_counts(&Counts { last_id: id, pending: pending + 1 })?;
        Ok(Some(id))
    }

    /// Gives a pending timer its account, unless it has one. Returns the account's count.
    pub(super) fn set_timer_account(&mut self, id: TimerId, account: Digest) -> Result<u64, BackendError> {
        let key = layout::timer_time(id);
        let time = self.get(&key)?.filter(|row| row.len() == TIME_BYTES);
        if let Some(time) = &time {
            self.write_with_undo(&key, Some(&[&time[..], &account.0].concat()))?;
        }
        self.count_timers_of(&account.0, time.is_some().into())
    }

    fn count_timers_of(&mut self, account: &[u8], change: i64) -> Result<u64, BackendError> {
        let key = layout::timers_of(account);
        let before: u64 = self.get(&key)?.map_or(Ok(0), |bytes| decode(&bytes)).map_err(|_| damaged())?;
        let count = before.saturating_add_signed(change);
        self.write_with_undo(&key, (count > 0).then(|| encode(&count)).as_deref())?;
        Ok(count)
    }

    /// Removes a timer and returns its operation, if it is pending.
    pub(super) fn remove_timer(&mut self, id: TimerId) -> Result<Option<Value>, BackendError> {
        let Some(row) = self.get(&layout::timer_time(id))? else { return Ok(None) };
        let (time, account) = row.split_at_checked(TIME_BYTES).ok_or_else(damaged)?;
        if !account.is_empty() {
            self.count_timers_of(account, -1)?;
        }
        let queued = layout::queued_timer(decode(time).map_err(|_| damaged())?, id);
        let operation = self.get(&queued)?.ok_or_else(damaged)?;
        let counts = self.timer_counts()?;
        self.write_with_undo(&layout::timer_time(id), None)?;
        self.write_with_undo(&queued, None)?;
        self.save_timer_counts(&Counts { pending: counts.pending.saturating_sub(1), ..counts })?;
        Ok(Some(operation))
    }

    /// Returns the time and the ID of the timer that fires next. Call this only between operations,
    /// because a rollback does not update the cache.
    pub(crate) fn earliest_timer(&mut self) -> Result<Option<(WallTime, TimerId)>, BackendError> {
        if !self.timers.is_known {
            let (from, to) = layout::TIMER_QUEUE;
            let extent = Extent { limit: 1, bytes_max: usize::MAX, is_descending: false };
            let first = self.range(&Key::of(&[from]), &Key::of(&[to]), extent)?.pop();
            let earliest = first.map(|(key, _)| layout::timer_in(&key).ok_or_else(damaged));
            self.timers.earliest = earliest.transpose()?;
            self.timers.is_known = true;
        }
        Ok(self.timers.earliest)
    }

    /// Permanently removes the earliest timer if it is due, and returns its ID and its operation.
    pub(crate) fn take_due_timer(&mut self, now: WallTime) -> Result<Option<(TimerId, Value)>, BackendError> {
        let Some((_, id)) = self.earliest_timer()?.filter(|(time, _)| *time <= now) else { return Ok(None) };
        let operation = self.remove_timer(id)?.ok_or_else(damaged)?;
        // E14: the timer stays removed even if its operation is rolled back.
        self.end_operation();
        Ok(Some((id, operation)))
    }

    /// Must be called when timers may have been written by other means than the methods above.
    pub(crate) const fn forget_earliest_timer(&mut self) {
        self.timers.is_known = false;
    }

    fn timer_counts(&self) -> Result<Counts, BackendError> {
        let stored = self.get(&Key::of(&[layout::TIMER_COUNTS]))?;
        stored.map_or_else(|| Ok(Counts::default()), |bytes| decode(&bytes).map_err(|_| damaged()))
    }

    fn save_timer_counts(&mut self, counts: &Counts) -> Result<(), BackendError> {
        self.forget_earliest_timer();
        self.write_with_undo(&Key::of(&[layout::TIMER_COUNTS]), Some(&encode(counts)))
    }
}
