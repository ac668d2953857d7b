//! Writes a replica's records to the log, and tracks their positions for truncation.

use crate::blocks::{BlockPositions, LoggedBlocks};
use outvote_replica::Record;
use outvote_storage::{Disk, Log, Position, RECORD_MAX_BYTES, RealDisk, StorageError};
use outvote_types::codec::encode_into;
use outvote_types::limits::MAX_BLOCK_BYTES;
use outvote_types::{Sequence, encode};
use std::collections::BTreeMap;

/// The storage-level kind of all records except voting state. The payload has its own type tag.
pub(crate) const RECORD: u8 = 1;

// D20: a record that is too large would stop the node, so every valid block must fit.
const _: () = assert!(MAX_BLOCK_BYTES <= RECORD_MAX_BYTES, "a block fits into a record");

/// A replica's write-ahead log, with an index of its blocks.
pub struct ReplicaLog<D> {
    pub(crate) log: Log<D>,
    /// The position of the first block record for each sequence number, used for truncation.
    pub(crate) blocks: BTreeMap<Sequence, Position>,
    pub(crate) places: BlockPositions,
    /// The position of the latest stable checkpoint that this process wrote. All records that must
    /// be kept were rewritten after it (C3), so `release` never truncates past it.
    pub(crate) stable: Option<Position>,
    /// The encoding buffer, which is reused because blocks are large.
    pub(crate) bytes: Vec<u8>,
    /// The records that carry over to the next epoch: evidence, and the key's retirement.
    pub(crate) carried_over: Vec<Record>,
}

impl<D: Disk> ReplicaLog<D> {
    /// Buffers a record. It is durable after the next [`sync`](Self::sync).
    ///
    /// # Errors
    /// Fails if this or an earlier disk operation has failed.
    pub fn append(&mut self, record: &Record) -> Result<(), StorageError> {
        if let Record::Promise(promise) = record {
            self.log.promise(&encode(promise))?;
            return Ok(());
        }
        self.append_record(record).map(drop)
    }

    /// Buffers any record but the voting state.
    pub(crate) fn append_record(&mut self, record: &Record) -> Result<Position, StorageError> {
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
            other => self.note_carried_over(other),
        }
        Ok(position)
    }

    pub(crate) fn note_carried_over(&mut self, record: &Record) {
        // Skip duplicates, because these records are rewritten at every stable checkpoint.
        if matches!(record, Record::Evidence(_) | Record::Retired) && !self.carried_over.contains(record) {
            self.carried_over.push(record.clone());
        }
    }

    /// Writes all buffered records and makes them durable.
    ///
    /// # Errors
    /// Fails if this or an earlier disk operation has failed.
    pub fn sync(&mut self) -> Result<(), StorageError> {
        self.log.sync()
    }

    /// Marks the last write as complete, for a clean shutdown. Later damage to that write is then
    /// reported as corruption instead of being treated as an unfinished write.
    ///
    /// # Errors
    /// Fails if this or an earlier disk operation has failed.
    pub fn seal(&mut self) -> Result<(), StorageError> {
        self.log.seal()
    }

    /// Returns the number of buffered bytes that are not yet synced.
    #[must_use]
    pub fn pending_bytes(&self) -> usize {
        self.log.pending_bytes()
    }

    /// Deletes the records that precede both the latest stable checkpoint and every block from
    /// sequence number `below` on.
    ///
    /// # Errors
    /// Fails if this or an earlier disk operation has failed.
    pub fn release(&mut self, below: Sequence) -> Result<(), StorageError> {
        self.blocks = self.blocks.split_off(&below);
        self.places.release(below);
        if let Some(first) = self.blocks.values().min().copied() {
            // C3: after a state transfer or corruption, the first block may come after the lock's
            // certificate, which must be kept.
            let position = self.stable.map_or(first, |stable| first.min(stable));
            self.log.truncate_before(position)?;
        }
        Ok(())
    }

    /// Returns the underlying disk, for example to copy it.
    #[must_use]
    pub fn disk(&self) -> &D {
        self.log.disk()
    }

    /// Returns the underlying disk mutably, for injecting faults.
    pub fn disk_mut(&mut self) -> &mut D {
        self.log.disk_mut()
    }

    /// Closes the log and returns its disk. Unsynced records are lost.
    #[must_use]
    pub fn into_disk(self) -> D {
        self.log.into_disk()
    }
}

impl ReplicaLog<RealDisk> {
    /// Returns a reader for blocks that another thread can use while the log is being written.
    #[must_use]
    pub fn logged_blocks(&self) -> LoggedBlocks {
        LoggedBlocks::new(self.places.clone(), self.log.reader(self.log.disk().reader()))
    }
}
