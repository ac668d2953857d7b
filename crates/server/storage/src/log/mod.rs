//! An append-only log. Records are made durable in groups, replayed after a restart, and deleted
//! from the front.

pub(crate) mod group;
mod group_layout;
mod reader;
pub(crate) mod records;
pub(crate) mod recover;
pub(crate) mod sector;
pub(crate) mod segment;
pub(crate) mod voting_state;

use crate::injected_bugs::{self, Bug};
use std::collections::BTreeMap;

use crate::disk::{Disk, SECTOR_BYTES};
use crate::error::{Poison, StorageError};
use crate::log::group::Group;
pub use crate::log::reader::LogReader;
use crate::log::reader::read_at;
use crate::log::records::Records;
use crate::log::recover::{FIRST_INDEX, Recovery, Segment, recover};
use crate::log::sector::{Checksummer, IDENTITY_BYTES};
use crate::log::segment::file_name;
use crate::log::voting_state::{VOTING_STATE_MAX_BYTES, VotingStatus};

/// The maximum size of a record's payload.
pub const RECORD_MAX_BYTES: usize = 16 << 20;
/// The maximum number of segment files. Each startup adds one, and only a checkpoint removes any.
/// The limit is high so that a replica can still recover after crashing every second for days.
pub const SEGMENTS_MAX: usize = 1 << 20;
/// Record kinds from this value on are reserved for the log's internal records.
pub const FIRST_RESERVED_KIND: u8 = 0xf0;
pub(crate) const KIND_PROMISE: u8 = 0xf0;
pub(crate) const KIND_TRUNCATED: u8 = 0xf1;

/// Size limits of a log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LogOptions {
    /// The size in bytes at which a new segment is started. A segment's last group may exceed it.
    pub segment_bytes: u64,
    /// Buffered records are written and synced early when they would exceed this many bytes.
    pub group_max_bytes: usize,
}

impl Default for LogOptions {
    /// Uses 16 MiB segments, so that truncation frees space soon after a checkpoint. Groups are
    /// limited to 32 MiB, which bounds memory but lets two maximum-size records share a sync.
    fn default() -> Self {
        Self { segment_bytes: 16 << 20, group_max_bytes: 32 << 20 }
    }
}

/// The location of a record in the log. Later records compare as greater.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Position {
    /// The record's number in the whole log, counted consecutively from 1.
    pub index: u64,
    pub(crate) segment: u64,
    pub(crate) sector: u32,
    pub(crate) offset: u16,
}

/// A record of the log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Record {
    /// The record's location.
    pub position: Position,
    /// The record's type, as defined by the caller.
    pub kind: u8,
    /// The record's content.
    pub payload: Vec<u8>,
}

/// The disk location at which the buffered group will be written.
#[derive(Debug, Clone, Copy)]
struct Target {
    segment: u64,
    start: u32,
    is_new_segment: bool,
}

/// A segmented log with a single writer. [`Log::append`] and [`Log::promise`] buffer records, and
/// [`Log::sync`] makes them durable.
///
/// After a failed write or sync, every later call returns the same error. The disk's contents are
/// then unknown until the log is reopened.
#[derive(Debug)]
pub struct Log<D> {
    disk: D,
    seal: Checksummer,
    options: LogOptions,
    poison: Poison,
    /// All existing segments. Once `current` is set, the last one is the one being written.
    segments: BTreeMap<u64, Segment>,
    /// The segment being written and its length in sectors, or `None` if the next sync starts a new
    /// one.
    current: Option<(u64, u32)>,
    kept: (u64, u64),
    next_index: u64,
    /// All records with a lower index are durable.
    synced_index: u64,
    next_group: u64,
    group: Group,
    target: Option<Target>,
    promises: VotingStatus,
    shown_promise: u64,
    highest_promise: u64,
    /// The sector within the group that has the first copy of the latest voting state, until the
    /// second copy is added.
    first_copy: Option<u32>,
    is_empty: bool,
}

impl<D: Disk> Log<D> {
    /// Opens or creates the log on `disk`, reading all of it once. Fails if the log has a different
    /// identity or a newer format.
    pub fn open(
        mut disk: D,
        identity: [u8; IDENTITY_BYTES],
        options: LogOptions,
    ) -> Result<(Self, Recovery), StorageError> {
        let seal = Checksummer::new(identity);
        let found = recover(&mut disk, &seal)?;
        let recovery = found.recovery;
        let log = Self {
            disk,
            seal,
            options,
            poison: Poison::default(),
            segments: found.segments,
            current: None,
            kept: (found.kept_segment, recovery.first_index),
            next_index: recovery.next_index,
            synced_index: recovery.next_index,
            next_group: found.next_group,
            group: Group::default(),
            target: None,
            promises: found.promises,
            shown_promise: found.shown_promise,
            highest_promise: found.highest_promise,
            first_copy: None,
            is_empty: recovery.is_empty,
        };
        Ok((log, recovery))
    }

    /// Buffers a record, which is durable after the next [`Log::sync`]. `kind` must be below
    /// [`FIRST_RESERVED_KIND`].
    pub fn append(&mut self, kind: u8, payload: &[u8]) -> Result<Position, StorageError> {
        assert!(
            kind < FIRST_RESERVED_KIND,
            "record kinds from {FIRST_RESERVED_KIND} upwards are reserved for the log"
        );
        self.poison.check()?;
        check_size("a record", payload.len(), RECORD_MAX_BYTES, "split it")?;
        if self.pending_bytes() > 0 && self.pending_bytes() + payload.len() > self.options.group_max_bytes {
            self.sync()?;
        }
        self.push(kind, &[payload])
    }

    /// Buffers new voting state, which supersedes all earlier ones and is stored twice. Returns its
    /// counter. Fails if the disk has lost its voting state.
    pub fn promise(&mut self, payload: &[u8]) -> Result<u64, StorageError> {
        // D17: a replica that may have forgotten its votes must never vote again.
        if let VotingStatus::Lost(reason) = &self.promises {
            return Err(StorageError::PromiseLost { reason: reason.to_string() });
        }
        self.push_voting_state(payload)
    }

    /// Durably writes the first voting state of a new key. Fails unless the log is empty.
    pub fn init_voting_state(&mut self, payload: &[u8]) -> Result<u64, StorageError> {
        // D16: no other code creates a first voting state record.
        if !self.is_empty || self.pending_bytes() > 0 {
            return Err(StorageError::PromiseExists);
        }
        let counter = self.push_voting_state(payload)?;
        self.sync()?;
        Ok(counter)
    }

    /// Returns the latest voting state, including a buffered one that is not durable yet.
    pub fn promises(&self) -> &VotingStatus {
        &self.promises
    }

    /// Makes all buffered records durable with one write and one fsync. Does nothing if there are
    /// none.
    pub fn sync(&mut self) -> Result<(), StorageError> {
        self.poison.check()?;
        let Some(target) = self.target else { return Ok(()) };
        self.push_second_copy()?;
        let promise = self.shown_by_next_group();
        let at = (target.segment, target.start);
        self.group.close(&self.seal, at, self.next_group, self.next_index, promise);
        let written = write_group(&mut self.disk, &self.group, target);
        self.poison.keep(written)?;
        self.segments.insert(target.segment, Segment { limit: self.next_index });
        self.current = Some((target.segment, target.start + self.group.count()));
        self.next_group += 1;
        self.synced_index = self.next_index;
        self.shown_promise = promise;
        self.is_empty = false;
        self.group.clear();
        self.target = None;
        Ok(())
    }

    /// Syncs, and then writes a marker that proves the last group complete. Later damage to that
    /// group is then reported as corruption instead of being dropped as a torn tail. Call this on a
    /// clean shutdown or when idle.
    pub fn seal(&mut self) -> Result<(), StorageError> {
        self.sync()?;
        if self.current.is_none() {
            return Ok(());
        }
        self.begin_group()?;
        self.group.next_sector();
        self.sync()
    }

    /// Syncs, and makes the next record start a new segment.
    pub fn end_segment(&mut self) -> Result<(), StorageError> {
        self.sync()?;
        self.current = None;
        Ok(())
    }

    /// Discards the records before `position`, and deletes the segments that contain only such
    /// records. Also syncs any buffered records. The latest voting state is always kept.
    pub fn truncate_before(&mut self, position: Position) -> Result<(), StorageError> {
        self.poison.check()?;
        if position.index <= self.kept.1 && !self.segments.keys().any(|number| *number < self.kept.0) {
            return self.sync();
        }
        assert!(position.index < self.next_index, "the position belongs to this log");
        let kept = self.kept.max((position.segment, position.index));
        // Record the truncation before deleting files, so that an accidentally missing segment is
        // never mistaken for a deleted one. The current segment has the latest voting state.
        let mut payload = [0; 16];
        payload[..8].copy_from_slice(&kept.0.to_le_bytes());
        payload[8..].copy_from_slice(&kept.1.to_le_bytes());
        self.push(KIND_TRUNCATED, &[&payload])?;
        self.sync()?;
        self.kept = kept;
        let dropped: Vec<u64> = self.segments.range(..kept.0).map(|(number, _)| *number).collect();
        for number in &dropped {
            let removed = self.disk.remove(&file_name(*number));
            self.poison.keep(removed)?;
            self.segments.remove(number);
        }
        if !dropped.is_empty() {
            let synced = self.disk.sync_directory();
            self.poison.keep(synced)?;
        }
        Ok(())
    }

    /// Reads one record, whether it is durable or still buffered.
    pub fn read(&self, position: Position) -> Result<Record, StorageError> {
        self.poison.check()?;
        if let Some(target) = self.target
            && position.index >= self.synced_index
            && position.index < self.next_index
            && position.segment == target.segment
        {
            let (kind, index, payload) = self.group.read(position.sector - target.start, position.offset);
            assert!(index == position.index, "a position in this log points to its record");
            return Ok(Record { position, kind, payload });
        }
        read_at(&self.disk, &self.seal, position)
    }

    /// Iterates over all durable records in order, and reports any damaged ranges between them.
    pub fn records(&self) -> Records<'_, D> {
        Records::new(&self.disk, &self.seal, &self.segments, self.kept, self.synced_index)
    }

    /// Creates a reader for another thread. `disk` must be a second handle to the same directory.
    pub fn reader<R: Disk>(&self, disk: R) -> LogReader<R> {
        LogReader { disk, seal: self.seal.clone() }
    }

    /// Returns the number of buffered bytes that are not yet synced.
    pub fn pending_bytes(&self) -> usize {
        if self.target.is_some() { self.group.bytes().len() } else { 0 }
    }

    /// Returns the index that the next record will get.
    pub fn next_index(&self) -> u64 {
        self.next_index
    }

    /// Returns the number of segment files.
    pub fn segment_count(&self) -> usize {
        self.segments.len()
    }

    /// Returns the underlying disk, for statistics.
    pub fn disk(&self) -> &D {
        &self.disk
    }

    /// Closes the log and returns its disk. Unsynced records are lost.
    pub fn into_disk(self) -> D {
        self.disk
    }

    /// Returns the underlying disk mutably, for injecting faults.
    pub fn disk_mut(&mut self) -> &mut D {
        &mut self.disk
    }
}

/// Writes a group and syncs it. For a new segment, also creates the file and syncs the directory.
fn write_group(disk: &mut impl Disk, group: &Group, target: Target) -> Result<(), StorageError> {
    let name = file_name(target.segment);
    if target.is_new_segment {
        disk.create(&name)?;
        // Make the name durable before writing any data. Otherwise a power failure could lose the
        // name, and a new file with that name could reuse the same disk blocks. The stale data,
        // including voting state, would then look like a damaged write of the new file.
        if !injected_bugs::is_on(Bug::DirectoryUnsynced) {
            disk.sync_directory()?;
        }
        disk.write_at(&name, 0, group.bytes())?;
        return disk.sync_data(&name);
    }
    disk.write_at(&name, u64::from(target.start) * SECTOR_BYTES as u64, group.bytes())?;
    disk.sync_data(&name)
}

fn check_size(what: &'static str, size: usize, max: usize, cure: &'static str) -> Result<(), StorageError> {
    if size <= max {
        return Ok(());
    }
    Err(StorageError::TooLarge { what, size: size as u64, max: max as u64, cure })
}

const _: () = assert!(
    group::RECORD_HEADER_BYTES + 8 + VOTING_STATE_MAX_BYTES <= sector::BODY_BYTES && FIRST_INDEX > 0,
    "the voting state fits into one sector"
);
