//! When the state is written, or executed blocks alone: where much waits, each replica at another
//! moment, and so that nothing is under way when a checkpoint comes.

use crate::error::ExecutionError;
use crate::execution::Executor;
use outvote_types::Sequence;

/// Bytes of state, or of archived blocks, that are written together. Nothing is written by the
/// clock: each checkpoint flushes by itself, the log replays what was not flushed, and a replica
/// that starts exactly at a checkpoint can serve it.
///
/// Archived blocks go without the state where that is not due: what blocks write is spread over the
/// whole of it, so that nearly all of its pages would be written with each portion of blocks.
const FLUSH_BYTES: usize = 8 << 20;
/// Executed blocks that no flush has taken along count so much less than what they have written: 32
/// MiB of them are enough. A restart executes them again, which takes a fraction of a second.
const REPLAYED_SHARE: u64 = 4;
/// Blocks after which a flush begins as a rule, however little waits: at each checkpoint all
/// replicas flush what is left, at once.
pub const FLUSH_BLOCKS: u64 = 512;
/// Bytes of each that may gather while the database is still writing what waited before, or while
/// what it has is a checkpoint that may become stable in a moment and is to be marked then (C6).
/// More than that and execution waits.
const WAIT_BYTES: usize = 3 * FLUSH_BYTES;
/// So many blocks before a checkpoint, or [`FLUSH_BYTES`] of them, the state begins to be summed up
/// for it.
const SUMMED_BLOCKS: u64 = 64;

/// How much may wait before a flush begins.
#[derive(Clone, Copy)]
struct FlushAt {
    bytes: usize,
    blocks: u64,
}

impl FlushAt {
    /// While the database is still at the one before: no sooner than it must be waited for.
    const UNDER_WAY: Self = Self { bytes: WAIT_BYTES, blocks: u64::MAX };

    /// While a checkpoint is to be marked, which a flush would leave behind for good: as much again
    /// as had gathered when it was durable.
    const fn until_stable(self, flush_blocks: u64) -> Self {
        let bytes = if self.bytes > WAIT_BYTES - FLUSH_BYTES { self.bytes + FLUSH_BYTES } else { WAIT_BYTES };
        Self { bytes, blocks: self.blocks.saturating_add(flush_blocks) }
    }
}

/// Blocks that were executed, and their bytes.
#[derive(Clone, Copy, Default)]
struct Done {
    blocks: u64,
    bytes: u64,
}

/// What the flushes so far say of the next one.
pub(super) struct FlushSchedule {
    /// This replica's turn, from 1, among so many.
    turns: (usize, usize),
    /// Blocks after which a flush begins, however little waits.
    flush_blocks: u64,
    /// What was durable when it was last looked at, and how much may wait from then on.
    flushed: Sequence,
    at: FlushAt,
    /// How many bytes of archived blocks may wait.
    archive_at: usize,
    /// What had gathered when that became durable.
    gathered: FlushAt,
    /// The last block of the flush that was begun last, besides those at checkpoints.
    began: Sequence,
    /// Since the start: now, and when the last flush began.
    done: Done,
    done_before: Done,
    /// While the last flush went on, besides those at checkpoints.
    lasted: Done,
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
            at: FlushAt::UNDER_WAY,
            archive_at: 0,
            gathered: FlushAt { bytes: 0, blocks: 0 },
            began: Sequence(0),
            done: Done::default(),
            done_before: Done::default(),
            lasted: Done::default(),
        };
        schedule.begin_anew();
        schedule
    }

    /// The first flush since a checkpoint comes in this replica's turn.
    fn begin_anew(&mut self) {
        let (turn, turns) = self.turns;
        let blocks = self.flush_blocks / turns as u64 * turn as u64;
        self.at = FlushAt { bytes: FLUSH_BYTES / turns * turn, blocks: blocks.max(1) };
        self.archive_at = self.at.bytes;
    }

    /// A block of so many bytes was executed; at a checkpoint a flush began with it.
    pub(super) const fn on_executed(&mut self, bytes: u64, is_checkpoint: bool) {
        self.done = Done { blocks: self.done.blocks + 1, bytes: self.done.bytes + bytes };
        if is_checkpoint {
            self.done_before = self.done;
        }
    }

    /// Begins a flush when much waits, and says whether one is under way. All replicas have the
    /// same to flush, and a client needs answers of `f + 1` of them only: so each begins at another
    /// point after a checkpoint, at which all of them flush.
    pub(super) fn take_turn(
        &mut self,
        executor: &mut Executor,
        archived_bytes: usize,
    ) -> Result<bool, ExecutionError> {
        let is_settled = executor.is_settled()?;
        let replayed = self.since_flush().bytes / REPLAYED_SHARE;
        let bytes = executor.unflushed_bytes().max(usize::try_from(replayed).unwrap_or(usize::MAX));
        let blocks = executor.executed().since(executor.flushed());
        if executor.flushed() != self.flushed {
            self.on_flushed(executor.flushed(), FlushAt { bytes, blocks });
        }
        let at = if !is_settled {
            FlushAt::UNDER_WAY
        } else if executor.awaits_stability() {
            self.gathered.until_stable(self.flush_blocks)
        } else {
            self.at
        };
        let is_due = bytes >= at.bytes || blocks >= at.blocks;
        // Execution stands still while a flush sums up what is left of that: a part of it is done
        // after each block before.
        let is_summed = !(is_due || is_soon(executor.until_checkpoint())) || executor.sum_up_some();
        let archive_at = if is_settled { self.archive_at } else { WAIT_BYTES };
        let is_archive_due = archived_bytes >= archive_at;
        let has_room = bytes.max(archived_bytes) < WAIT_BYTES;
        let may_wait = has_room && (!is_summed || self.is_checkpoint_near(executor));
        if may_wait || !(is_due || is_archive_due) {
            return Ok(!is_settled);
        }
        if executor.is_checkpoint_under_way() {
            // C6: the others hear of it before a flush may leave it behind.
            executor.settle()?;
            return Ok(false);
        }
        self.archive_at = FLUSH_BYTES;
        if !is_due {
            executor.begin_side_commit()?;
            return Ok(true);
        }
        self.began = executor.executed();
        self.done_before = self.done;
        executor.begin_flush()?;
        self.at = FlushAt { bytes: FLUSH_BYTES, blocks: self.flush_blocks };
        Ok(true)
    }

    /// The state is durable up to here, and so much has gathered since.
    fn on_flushed(&mut self, flushed: Sequence, gathered: FlushAt) {
        (self.flushed, self.gathered) = (flushed, gathered);
        if self.flushed.0 == self.began.0 {
            self.lasted = self.since_flush();
        } else {
            // A checkpoint, which waited for its turn: how long that lasted says nothing of the
            // next flush.
            self.begin_anew();
        }
    }

    /// What was executed since the last flush began.
    const fn since_flush(&self) -> Done {
        let (now, before) = (self.done, self.done_before);
        Done { blocks: now.blocks - before.blocks, bytes: now.bytes - before.bytes }
    }

    /// Whether a flush that began now might still be under way at the next checkpoint, which would
    /// have to wait for it, and which flushes all there is anyway.
    const fn is_checkpoint_near(&self, executor: &Executor) -> bool {
        let (blocks, bytes) = executor.until_checkpoint();
        blocks <= 2 * self.lasted.blocks || bytes <= 2 * self.lasted.bytes
    }
}

/// Whether so many blocks, or bytes of them, come soon.
const fn is_soon((blocks, bytes): (u64, u64)) -> bool {
    blocks <= SUMMED_BLOCKS || bytes <= FLUSH_BYTES as u64
}
