//! Decides when to flush the state, or only the archived blocks. Between checkpoints, the state is
//! flushed only if its changes take too much memory or would take too long to replay, because each
//! flush hashes and writes the frequently changed keys once more. Flushes are staggered between
//! replicas, and timed so that none is in progress when a checkpoint is due.

use crate::error::ExecutionError;
use crate::execution::Executor;
use outvote_types::Sequence;

/// The number of unflushed bytes of state, or of archived blocks, that triggers a write. There are
/// no periodic flushes: each checkpoint flushes automatically, the log replays unflushed blocks,
/// and a replica that restarts exactly at a checkpoint can serve it to peers.
///
/// Archived blocks are written without the state unless the state is due too. State changes are
/// scattered over the whole key space, so including them would rewrite nearly every page with each
/// portion of blocks.
const FLUSH_BYTES: usize = 8 << 20;
/// The size of the blocks executed since the last flush is divided by this factor before it is
/// compared with `FLUSH_BYTES`, so 64 MiB of blocks trigger a flush. By default, a checkpoint comes
/// first. Re-executing that much after a restart takes about a second.
const REPLAYED_SHARE: u64 = 8;
/// The default number of blocks after which a flush starts, however little has changed. It limits
/// the work of a restart in a cluster whose checkpoints are further apart than by default.
pub const FLUSH_BLOCKS: u64 = 8192;
/// The number of bytes of state or of archived blocks that may accumulate while a flush is delayed.
/// It is delayed while the previous flush is in progress, or while the durable state is a
/// checkpoint that may soon become stable and get the savepoint (C6). Beyond this limit, execution
/// waits.
const WAIT_BYTES: usize = 3 * FLUSH_BYTES;

/// The thresholds at which a flush starts.
#[derive(Clone, Copy)]
struct FlushThresholds {
    bytes: usize,
    blocks: u64,
}

impl FlushThresholds {
    /// The thresholds while the previous flush is in progress. They are reached only when execution
    /// must wait for that flush.
    const WHILE_FLUSHING: Self = Self { bytes: WAIT_BYTES, blocks: u64::MAX };

    /// Returns the thresholds that apply while the durable checkpoint is waiting to become stable,
    /// because a flush would overwrite it permanently. They allow at least one more regular flush
    /// interval beyond what had accumulated when it became durable.
    const fn until_stable(self, flush_blocks: u64) -> Self {
        let bytes = if self.bytes > WAIT_BYTES - FLUSH_BYTES { self.bytes + FLUSH_BYTES } else { WAIT_BYTES };
        Self { bytes, blocks: self.blocks.saturating_add(flush_blocks) }
    }
}

/// A count of executed blocks and their total size.
#[derive(Clone, Copy, Default)]
struct ExecutedAmount {
    blocks: u64,
    bytes: u64,
}

/// The schedule for the next flush, based on the previous ones.
pub(super) struct FlushSchedule {
    /// This replica's position in the staggered schedule, starting at 1, and the total number of
    /// positions.
    turns: (usize, usize),
    /// The number of blocks after which a flush starts, however little has changed.
    flush_blocks: u64,
    /// The last durable block at the previous check. `at` holds the thresholds that apply from
    /// there.
    flushed: Sequence,
    at: FlushThresholds,
    /// The number of buffered bytes of archived blocks that triggers a write.
    archive_at: usize,
    /// The amount that was unflushed at the time when `flushed` became durable.
    gathered: FlushThresholds,
    /// The last block in the most recent flush that was not for a checkpoint.
    last_started: Sequence,
    /// The totals executed since startup. `done_before` holds their values when the last flush
    /// started.
    done: ExecutedAmount,
    done_before: ExecutedAmount,
    /// The amount executed during the most recent flush that was not for a checkpoint.
    last_flush: ExecutedAmount,
    last_block_bytes: u64,
}

impl FlushSchedule {
    pub(super) const fn set_turns(&mut self, turns: (usize, usize)) {
        self.turns = turns;
    }

    pub(super) fn new(turns: (usize, usize), flush_blocks: u64) -> Self {
        let mut schedule = Self {
            turns,
            flush_blocks,
            flushed: Sequence(0),
            at: FlushThresholds::WHILE_FLUSHING,
            archive_at: 0,
            gathered: FlushThresholds { bytes: 0, blocks: 0 },
            last_started: Sequence(0),
            done: ExecutedAmount::default(),
            done_before: ExecutedAmount::default(),
            last_flush: ExecutedAmount::default(),
            last_block_bytes: 0,
        };
        schedule.reset_thresholds();
        schedule
    }

    /// Resets the thresholds after a checkpoint, scaled by this replica's position so that the
    /// replicas' first flushes are staggered. Staggering only ever delays the state's flush, so
    /// that changes which fit in memory stay there until the next checkpoint.
    fn reset_thresholds(&mut self) {
        let (turn, turns) = self.turns;
        let blocks = self.flush_blocks / turns as u64 * turn as u64;
        self.archive_at = FLUSH_BYTES / turns * turn;
        self.at = FlushThresholds { bytes: FLUSH_BYTES + self.archive_at, blocks: blocks.max(1) };
    }

    /// Records an executed block of size `bytes`. At a checkpoint, a flush has started with it.
    pub(super) const fn on_executed(&mut self, bytes: u64, is_checkpoint: bool) {
        self.done = ExecutedAmount { blocks: self.done.blocks + 1, bytes: self.done.bytes + bytes };
        self.last_block_bytes = bytes;
        if is_checkpoint {
            self.done_before = self.done;
        }
    }

    /// Starts a flush if enough has accumulated, and returns true if a flush is in progress.
    ///
    /// All replicas have the same data to flush, but a client only needs replies from `f + 1` of
    /// them. Each replica therefore flushes at a different point between checkpoints, and only at a
    /// checkpoint do all flush together.
    pub(super) fn take_turn(
        &mut self,
        executor: &mut Executor,
        archived_bytes: usize,
    ) -> Result<bool, ExecutionError> {
        let is_settled = executor.is_flush_done()?;
        let replayed = self.since_flush().bytes / REPLAYED_SHARE;
        let bytes = executor.unflushed_bytes().max(usize::try_from(replayed).unwrap_or(usize::MAX));
        let blocks = executor.executed().since(executor.flushed());
        if executor.flushed() != self.flushed {
            self.on_flushed(executor.flushed(), FlushThresholds { bytes, blocks });
        }
        let at = if !is_settled {
            FlushThresholds::WHILE_FLUSHING
        } else if executor.awaits_stability() {
            self.gathered.until_stable(self.flush_blocks)
        } else {
            self.at
        };
        let is_due = bytes >= at.bytes || blocks >= at.blocks;
        // A flush pauses execution while it hashes the remaining changes, so do part of that
        // hashing after each of the preceding blocks.
        let is_summed = !is_due || executor.hash_ahead();
        let blocks_left = self.blocks_until_checkpoint(executor);
        executor.store.fold_for_checkpoint(blocks_left);
        let archive_at = if is_settled { self.archive_at } else { WAIT_BYTES };
        let is_archive_due = archived_bytes >= archive_at;
        let has_room = bytes.max(archived_bytes) < WAIT_BYTES;
        let may_wait = has_room && (!is_summed || self.is_checkpoint_near(executor));
        if may_wait || !(is_due || is_archive_due) {
            return Ok(!is_settled);
        }
        if executor.is_checkpoint_flushing() {
            // C6: finish the checkpoint first, so that peers get our vote for it before another
            // flush overwrites it.
            executor.wait_for_flush()?;
            return Ok(false);
        }
        self.archive_at = FLUSH_BYTES;
        if !is_due {
            executor.begin_side_commit()?;
            return Ok(true);
        }
        self.last_started = executor.executed();
        self.done_before = self.done;
        executor.begin_flush()?;
        self.at = FlushThresholds { bytes: FLUSH_BYTES, blocks: self.flush_blocks };
        Ok(true)
    }

    /// Records that the state is durable up to `flushed`, and that `gathered` has accumulated
    /// since.
    fn on_flushed(&mut self, flushed: Sequence, gathered: FlushThresholds) {
        self.flushed = flushed;
        self.gathered = gathered;
        if self.flushed.0 == self.last_started.0 {
            self.last_flush = self.since_flush();
        } else {
            // This was a checkpoint's flush, which may have waited for its turn. Its duration does
            // not predict the next flush's.
            self.reset_thresholds();
        }
    }

    /// Returns the amount executed since the last flush started.
    const fn since_flush(&self) -> ExecutedAmount {
        let now = self.done;
        let before = self.done_before;
        ExecutedAmount { blocks: now.blocks - before.blocks, bytes: now.bytes - before.bytes }
    }

    /// Estimates the number of blocks up to and including the next checkpoint's.
    fn blocks_until_checkpoint(&self, executor: &Executor) -> usize {
        let (blocks, bytes) = executor.until_checkpoint();
        usize::try_from(blocks.min(bytes.div_ceil(self.last_block_bytes.max(1)))).unwrap_or(usize::MAX)
    }

    /// Returns true if a flush started now might still be running at the next checkpoint. The
    /// checkpoint would have to wait for it, and flushes everything anyway.
    const fn is_checkpoint_near(&self, executor: &Executor) -> bool {
        let (blocks, bytes) = executor.until_checkpoint();
        blocks <= 2 * self.last_flush.blocks || bytes <= 2 * self.last_flush.bytes
    }
}
