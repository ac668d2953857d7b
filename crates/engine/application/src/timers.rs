//! Timers: operations that the application schedules for a later time.

use crate::host::Fault;
use crate::{Context, StateWriter};
use outvote_types::limits::MAX_OPERATION_BYTES;
use outvote_types::{Digest, PublicKey, WallTime};
use std::time::Duration;

/// Identifies a timer. IDs start at 1, and no two timers of a cluster have the same ID.
pub type TimerId = u64;

/// The bytes that a timer counts against an operation's write limit, besides its payload.
const TIMER_OVERHEAD_BYTES: usize = 64;

impl Context {
    /// The `author` and `session` of an operation that a timer runs. These bytes are not a point on
    /// the Ed25519 curve, so no signature is valid for them and no client can use them.
    pub const SCHEDULER: PublicKey = PublicKey(*b"Outvote's scheduler, not a user.");

    /// Returns true if a timer runs this operation. A client can send the same bytes as a timer, so
    /// check this before you do anything that only a timer may do.
    #[must_use]
    pub fn is_scheduler(&self) -> bool {
        self.author == Self::SCHEDULER
    }

    /// Returns the agreed time plus `delay`, or the latest possible time if that overflows.
    #[must_use]
    pub fn after(&self, delay: Duration) -> WallTime {
        self.time.plus(u64::try_from(delay.as_micros()).unwrap_or(u64::MAX))
    }
}

impl StateWriter<'_> {
    /// Stores a timer that passes `operation` to `apply` once, in the first block whose agreed time
    /// is `time` or later. A time that has already passed means the next block. Like any write, the
    /// timer is rolled back if the current operation is rejected.
    ///
    /// Due timers run before the block's own operations, ordered by time and then by ID. Their
    /// author is [`Context::SCHEDULER`], and their positions count from 2^31. A timer is removed
    /// even if its operation is rejected or panics. No client sees the operation or its result.
    ///
    /// One block runs at most 1,024 timers plus one for each of its operations, and stops after
    /// 4 MiB of them. The remaining timers follow in the next blocks. If a limit is exceeded, this
    /// method returns 0 and the current operation is rejected:
    ///
    /// | Code | Cause |
    /// | --- | --- |
    /// | `timer-too-large` | `operation` exceeds 68 KiB |
    /// | `too-many-timers` | Ten million timers are pending. Set quotas with [`Self::charge_timer`] |
    /// | `too-much-written` | The current operation's writes and timers exceed 16 MiB |
    pub fn schedule_bytes(&mut self, time: WallTime, operation: &[u8]) -> TimerId {
        self.faults.on_access();
        if operation.len() > MAX_OPERATION_BYTES {
            // This text is replicated and must never change.
            let message = "a timer's command exceeds 68 KiB: store the data, and schedule only its key";
            self.faults.record(Fault::rejected("timer-too-large", message));
            return 0;
        }
        if !self.try_charge(TIMER_OVERHEAD_BYTES + operation.len()) {
            return 0;
        }
        self.storage.schedule(time, operation).map_err(|fault| self.faults.record(fault)).unwrap_or(0)
    }

    /// Counts a timer towards `account`, such as a user's name, until it fires or is cancelled.
    /// Returns the number of that account's pending timers, including this one. Reject the current
    /// operation if they are too many, so that one user cannot take all of the cluster's timers.
    ///
    /// A timer that is not pending, or that already has an account, is not counted.
    pub fn charge_timer(&mut self, id: TimerId, account: impl AsRef<[u8]>) -> u64 {
        self.faults.on_access();
        if !self.try_charge(TIMER_OVERHEAD_BYTES) {
            return 0;
        }
        let account = Digest::of(account.as_ref());
        self.storage.charge_timer(id, account).map_err(|fault| self.faults.record(fault)).unwrap_or(0)
    }

    /// Removes a timer. Returns false if it has already fired or been cancelled, or never existed.
    ///
    /// IDs are easy to guess. If a client supplies one, check that the timer is that client's own.
    pub fn cancel(&mut self, id: TimerId) -> bool {
        self.faults.on_access();
        self.storage.cancel(id).map_err(|fault| self.faults.record(fault)).unwrap_or(false)
    }
}
