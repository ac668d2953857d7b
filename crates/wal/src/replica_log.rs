//! The log that a replica writes, and where what is in it lies.

use crate::blocks::{BlockPlaces, LoggedBlocks};
use outvote_replica::Record;
use outvote_storage::{Disk, Log, Position, RECORD_MAX_BYTES, RealDisk, StorageError};
use outvote_types::codec::encode_into;
use outvote_types::limits::MAX_BLOCK_BYTES;
use outvote_types::{Sequence, encode};
use std::collections::BTreeMap;

/// The storage kind of every record that is not a promise; the record's own tag is in its bytes.
pub(crate) const RECORD: u8 = 1;

// D20: a record that the log refuses stops the node, so no leader may sign a block that makes one.
const _: () = assert!(MAX_BLOCK_BYTES <= RECORD_MAX_BYTES, "a block fits into a record");

/// The log, and where what is in it lies.
pub struct ReplicaLog<D> {
    pub(crate) log: Log<D>,
    /// Where the first record that belongs to a block lies, for truncation; one entry per block.
    pub(crate) blocks: BTreeMap<Sequence, Position>,
    pub(crate) places: BlockPlaces,
    /// Where the latest stable checkpoint lies, with which all was written again that must stay
    /// (C3). Nothing is released before this process has written one.
    pub(crate) stable: Option<Position>,
    /// The bytes of the record that was appended last. Their room is used again: blocks are large.
    pub(crate) bytes: Vec<u8>,
    /// What outlives the log's epoch: evidence, and that its key is retired.
    pub(crate) lasting: Vec<Record>,
}

impl<D: Disk> ReplicaLog<D> {
    /// Gathers a record; it is durable after the next [`sync`](Self::sync).
    ///
    /// # Errors
    /// When the disk fails, now or before.
    pub fn append(&mut self, record: &Record) -> Result<(), StorageError> {
        if let Record::Promise(promise) = record {
            self.log.promise(&encode(promise))?;
            return Ok(());
        }
        self.bytes.clear();
        encode_into(record, &mut self.bytes);
        let position = self.log.append(RECORD, &self.bytes)?;
        match record {
            Record::Block(block) => {
                let header = &block.header.body;
                self.blocks.entry(header.sequence).or_insert(position);
                self.places.note(header, position);
            }
            Record::Stable(_) => self.stable = Some(position),
            other => self.note_lasting(other),
        }
        Ok(())
    }

    pub(crate) fn note_lasting(&mut self, record: &Record) {
        // They are written again with each stable checkpoint.
        if matches!(record, Record::Evidence(_) | Record::Retired) && !self.lasting.contains(record) {
            self.lasting.push(record.clone());
        }
    }

    /// Makes all that was gathered durable.
    ///
    /// # Errors
    /// When the disk fails, now or before.
    pub fn sync(&mut self) -> Result<(), StorageError> {
        self.log.sync()
    }

    /// A clean stop: damage to the last write is damage from now on, and no torn tail.
    ///
    /// # Errors
    /// When the disk fails, now or before.
    pub fn seal(&mut self) -> Result<(), StorageError> {
        self.log.seal()
    }

    /// Bytes that wait for a sync.
    #[must_use]
    pub fn pending_bytes(&self) -> usize {
        self.log.pending_bytes()
    }

    /// Drops what is older than both the first block from `below` on and the latest stable
    /// checkpoint.
    ///
    /// # Errors
    /// When the disk fails, now or before.
    pub fn release(&mut self, below: Sequence) -> Result<(), StorageError> {
        self.blocks = self.blocks.split_off(&below);
        self.places.release(below);
        if let Some(first) = self.blocks.values().min().copied() {
            // C3: after a state transfer, or where blocks rotted, the first one may lie behind the
            // lock's certificate.
            let position = self.stable.map_or(first, |stable| first.min(stable));
            self.log.truncate_before(position)?;
        }
        Ok(())
    }

    /// The disk, for copying.
    #[must_use]
    pub fn disk(&self) -> &D {
        self.log.disk()
    }

    /// The disk, for injecting faults.
    pub fn disk_mut(&mut self) -> &mut D {
        self.log.disk_mut()
    }

    /// Gives the disk back; what was not synced is gone.
    #[must_use]
    pub fn into_disk(self) -> D {
        self.log.into_disk()
    }
}

impl ReplicaLog<RealDisk> {
    /// Reads blocks beside whoever writes the log.
    #[must_use]
    pub fn logged_blocks(&self) -> LoggedBlocks {
        LoggedBlocks::new(self.places.clone(), self.log.reader(self.log.disk().reader()))
    }
}
