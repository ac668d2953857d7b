//! One replica's production write-ahead log on a simulated disk, with the queries that the checkers
//! need.
//!
//! Unlike a real replica, the simulator can log the deletion of old blocks ahead of writes that
//! were queued earlier.

mod damage;

pub(crate) use damage::CorruptedDisk;

use crate::digest_tables::{Digests, id_of};
use crate::random::Random;
use outvote_replica::{Record, Recovered, Voting, VotingState, WriteId};
use outvote_storage::{Fault, Log, LogOptions, PieceKind, SimDisk, StorageError, TornTail};
use outvote_types::{Block, CheckpointCertificate, Committee, Digest, Rank, Sequence, View, encode};
use outvote_wal::{Executed, ReplicaLog, WalError};
use std::collections::VecDeque;
use std::sync::Arc;

/// Segments are small, so that releasing old blocks really deletes some.
const OPTIONS: LogOptions = LogOptions { segment_bytes: 1 << 16, group_max_bytes: 32 << 20 };
const IDENTITY: [u8; 32] = [0; 32];
/// The checkers need all blocks, so the log is read as if none had been executed.
const NOTHING_EXECUTED: Executed = Executed { sequence: Sequence(0), id: Digest::ZERO, header: None };
/// The I/O operations of a write before which power may fail. A write consists of its bytes and a
/// sync, preceded by creating a file if it starts a segment. Failing before the sync tears it.
const POWER_FAILURE_POINTS: [u64; 8] = [0, 1, 1, 1, 2, 3, 3, 4];
/// The probability that a piece of unsynced data survives a crash, in parts per million.
const SURVIVING_PPM: u64 = 700_000;

/// One replica's log.
pub struct Disk {
    log: ReplicaLog<SimDisk>,
    /// The records that the log recovered when it was last opened.
    found: Recovered,
    torn_tail: Option<TornTail>,
    waiting: VecDeque<(WriteId, Vec<Record>)>,
    flushing: usize,
    /// Set if the next write is to be lost or misdirected.
    next_write: Option<damage::MisdirectedWrite>,
    /// The blocks that were lost to corruption.
    rotted: Digests,
    broken: Vec<damage::Sector>,
    /// The number of records recovered or synced since the log was opened. The fields below
    /// summarise the same records.
    count: usize,
    promise: Option<VotingState>,
    stable: Option<CheckpointCertificate>,
    /// The blocks that were not released.
    blocks: Vec<(Digest, Arc<Block>)>,
    /// The IDs of all blocks, including released ones.
    written: Digests,
}

/// Unwraps a storage result. No injected fault can cause this error, so it indicates a bug.
fn expect_ok<T>(result: Result<T, impl std::fmt::Display>) -> T {
    result.unwrap_or_else(|error| panic!("the log fails on a disk that works: {error}"))
}

/// Creates a log that holds only this voting state (D16).
fn new_log(promise: Option<&VotingState>) -> ReplicaLog<SimDisk> {
    let (mut log, _) = expect_ok(Log::open(SimDisk::new(), IDENTITY, LogOptions::default()));
    if let Some(promise) = promise {
        expect_ok(log.init_voting_state(&encode(promise)));
    }
    expect_ok(ReplicaLog::recover(log, NOTHING_EXECUTED)).0
}

fn write<'a>(
    log: &mut ReplicaLog<SimDisk>,
    records: impl IntoIterator<Item = &'a Record>,
) -> Result<(), StorageError> {
    records.into_iter().try_for_each(|record| log.append(record))?;
    log.sync()
}

impl Disk {
    /// Creates the log of a new replica. Its first voting state is created together with its key
    /// (D16).
    #[must_use]
    pub fn first(committee: &Committee) -> Self {
        Self::with(vec![Record::Promise(VotingState {
            counter: 1,
            epoch: committee.epoch(),
            view: View(0),
            lease: Sequence(0),
            high_rank: Rank::default(),
            high_id: committee.genesis_id(),
        })])
    }

    /// A log that holds these records.
    #[must_use]
    pub fn with(records: Vec<Record>) -> Self {
        Self::with_sector_per_record(records, |_| false)
    }

    /// Recovers the log from a disk, as a starting replica does.
    fn open(files: SimDisk) -> Result<Self, WalError> {
        let (log, recovery) = Log::open(files, IDENTITY, OPTIONS)?;
        let (log, found, _) = ReplicaLog::recover(log, NOTHING_EXECUTED)?;
        let records = found.records.clone();
        let mut disk = Self {
            log,
            found,
            torn_tail: recovery.torn_tail,
            waiting: VecDeque::new(),
            flushing: 0,
            next_write: None,
            count: 0,
            promise: None,
            stable: None,
            blocks: Vec::new(),
            written: Digests::default(),
            rotted: Digests::default(),
            broken: Vec::new(),
        };
        records.into_iter().for_each(|record| disk.note(record));
        Ok(disk)
    }

    /// Returns a copy of the flushed data.
    #[must_use]
    pub(crate) fn copy(&self) -> Self {
        expect_ok(Self::open(self.log.disk().clone()))
    }

    /// Queues records for writing. Returns true if this starts a flush.
    pub fn append(&mut self, ticket: WriteId, records: Vec<Record>) -> bool {
        self.waiting.push_back((ticket, records));
        self.begin_flush()
    }

    /// Starts flushing the queued records. Returns false if a flush is running or nothing is
    /// queued.
    pub fn begin_flush(&mut self) -> bool {
        if self.flushing > 0 || self.waiting.is_empty() {
            return false;
        }
        self.flushing = self.waiting.len();
        true
    }

    /// Completes the flush, and returns the ID of the last write that is now durable.
    pub fn end_flush(&mut self) -> Option<WriteId> {
        let (ticket, _) = self.waiting.get(self.flushing.checked_sub(1)?)?;
        let ticket = *ticket;
        let records = self.take_flush();
        if let Some(astray) = self.next_write.take() {
            self.write_misdirected(&records, astray);
        } else {
            expect_ok(write(&mut self.log, &records));
            records.into_iter().for_each(|record| self.note(record));
        }
        Some(ticket)
    }

    fn take_flush(&mut self) -> Vec<Record> {
        self.waiting.drain(..std::mem::take(&mut self.flushing)).flat_map(|(_, records)| records).collect()
    }

    fn note(&mut self, record: Record) {
        self.count += 1;
        match record {
            Record::Promise(promise) => self.promise = Some(promise),
            Record::Block(block) => {
                let id = id_of(&block.header.body);
                self.written.insert(id);
                self.blocks.push((id, block));
            }
            Record::Stable(certificate) | Record::Installed { certificate, .. } => {
                self.stable = Some(certificate);
            }
            _ => {}
        }
    }

    /// Simulates power loss. The running write is lost, unless it is `torn`, which keeps its first
    /// sectors, or also `scattered`, which keeps arbitrary ones.
    pub fn crash(&mut self, random: &mut Random, torn: bool, scattered: bool) {
        let mut random = random.fork();
        let under_way = self.take_flush();
        if torn {
            let files = self.log.disk_mut();
            files.fail_at(files.operations() + random.pick(&POWER_FAILURE_POINTS), Fault::Stop);
            // The write fails, unless power is lost just after it.
            let _ = write(&mut self.log, &under_way);
        }
        let mut files = self.log.disk().clone();
        let mut has_gap = false;
        files.clear_faults();
        files.crash_with(|piece| {
            let is_present = random.chance(SURVIVING_PPM);
            has_gap |= !is_present && matches!(piece.kind, PieceKind::Sector(_));
            is_present && (scattered || !has_gap)
        });
        self.replace(expect_ok(Self::open(files)));
    }

    /// Replaces the log with a reopened one, keeping the record of injected faults.
    fn replace(&mut self, opened: Self) {
        let rotted = std::mem::take(&mut self.rotted);
        let broken = std::mem::take(&mut self.broken);
        *self = Self { rotted, broken, next_write: self.next_write, ..opened };
    }

    /// Lets the log drop the blocks below this sequence.
    pub fn retain_from(&mut self, from: Sequence) {
        expect_ok(self.log.release(from));
        self.blocks.retain(|(_, block)| block.header.body.sequence >= from);
    }

    /// Makes the log erase the blocks below this sequence from its files.
    pub fn erase(&mut self, below: Sequence) {
        expect_ok(self.log.erase(below));
        self.blocks.retain(|(_, block)| block.header.body.sequence >= below);
    }

    /// Returns the records recovered when the log was last opened, from which a replica starts.
    pub(crate) const fn found(&self) -> &Recovered {
        &self.found
    }

    /// Returns whether the recovered log allows the replica to vote.
    #[must_use]
    pub const fn voting(&self) -> Voting {
        self.found.voting
    }

    /// Returns the records that a restart would recover now. Only the latest voting state is
    /// included.
    #[must_use]
    pub fn records(&self) -> Vec<Record> {
        self.copy().found.records
    }

    /// Returns the latest durable voting state.
    #[must_use]
    pub const fn promise(&self) -> Option<&VotingState> {
        self.promise.as_ref()
    }

    /// The latest stable checkpoint that the log knows.
    #[must_use]
    pub const fn stable(&self) -> Option<&CheckpointCertificate> {
        self.stable.as_ref()
    }

    /// This block, if it is in the log.
    pub(crate) fn block(&self, id: &Digest) -> Option<&Arc<Block>> {
        self.blocks.iter().rfind(|(held, _)| held == id).map(|(_, block)| block)
    }

    /// Whether this block survives a crash, or did until it was released.
    #[must_use]
    pub fn has_block(&self, id: &Digest) -> bool {
        self.written.contains(id)
    }

    /// Returns the number of records recovered at the last opening or written since.
    #[must_use]
    pub const fn len(&self) -> usize {
        self.count
    }

    /// Returns true if the log has no records.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.count == 0
    }
}
