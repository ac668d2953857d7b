//! Reads the log at startup: the intact records, the latest voting state, and whether the replica
//! may vote.

use crate::blocks::BlockPositions;
use crate::replica_log::{RECORD, ReplicaLog};
use outvote_replica::{Record, Recovered, Voting, VotingState};
use outvote_storage::{Damage, Disk, Log, LogEntry, StorageError, VotingStatus};
use outvote_types::{Digest, Sequence, SignedHeader, decode};
use std::collections::BTreeMap;

/// An error in reading the log.
#[derive(Debug, thiserror::Error)]
pub enum WalError {
    /// The underlying storage failed.
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// A record has a valid checksum but cannot be decoded.
    #[error("cannot read record {index} of the log: {reason}. If a newer version wrote it, use that version")]
    Record {
        /// The record's index in the log.
        index: u64,
        /// The decoder's error message.
        reason: String,
    },
    /// The voting state has a valid checksum but cannot be decoded.
    #[error("cannot read voting state {counter} in the log: {reason}")]
    Promise {
        /// The voting state record's counter.
        counter: u64,
        /// The decoder's error message.
        reason: String,
    },
}

/// The last block included in the stored state. Recovery skips the blocks up to it.
#[derive(Clone, Debug)]
pub struct Executed {
    /// The last executed block's sequence number, or 0 at genesis.
    pub sequence: Sequence,
    /// The last executed block's ID.
    pub id: Digest,
    /// The last executed block's header, or `None` at genesis.
    pub header: Option<SignedHeader>,
}

/// Returns true if the log is undamaged and contains only voting state records. Keeping such a log
/// is safe in any cluster, because voting state never decreases (D21) and can only restrict a
/// replica.
///
/// # Errors
/// Fails if the disk cannot be read.
pub fn is_blank<D: Disk>(log: &Log<D>) -> Result<bool, StorageError> {
    for entry in log.records() {
        match entry? {
            LogEntry::Record(stored) if stored.kind != RECORD => {}
            LogEntry::Record(_) | LogEntry::Damage(_) => return Ok(false),
        }
    }
    Ok(true)
}

/// Returns the log's readable block records above `executed`, whether or not they are committed.
///
/// # Errors
/// Fails if the disk cannot be read.
pub fn blocks_after<D: Disk>(log: &Log<D>, executed: Sequence) -> Result<Vec<Record>, StorageError> {
    let mut blocks = Vec::new();
    for entry in log.records() {
        if let LogEntry::Record(stored) = entry?
            && stored.kind == RECORD
            && Record::block_sequence(&stored.payload) > Some(executed)
        {
            blocks.extend(decode::<Record>(&stored.payload).ok());
        }
    }
    Ok(blocks)
}

impl<D: Disk> ReplicaLog<D> {
    /// Reads the whole log once. Returns the log ready for writing, the data to recover the replica
    /// from, and any damage found.
    ///
    /// # Errors
    /// Fails if the disk cannot be read, or if a record cannot be decoded because a newer version
    /// wrote it.
    pub fn recover(log: Log<D>, executed: Executed) -> Result<(Self, Recovered, Vec<Damage>), WalError> {
        let mut records = Vec::new();
        let mut blocks = BTreeMap::new();
        let mut damages = Vec::new();
        let places = BlockPositions::default();
        for entry in log.records() {
            let stored = match entry? {
                LogEntry::Record(stored) if stored.kind == RECORD => stored,
                LogEntry::Record(_) => continue,
                LogEntry::Damage(damage) => {
                    // D23: never truncate the log at damage in the middle. Missing data is fetched
                    // from peers.
                    damages.push(damage);
                    continue;
                }
            };
            if let Some(sequence) = Record::block_sequence(&stored.payload) {
                blocks.entry(sequence).or_insert(stored.position);
                if sequence <= executed.sequence {
                    // Skip executed blocks. The protocol needs only the last one's ID, which the
                    // state has.
                    continue;
                }
            }
            let record: Record = decode(&stored.payload).map_err(|error| WalError::Record {
                index: stored.position.index,
                reason: error.to_string(),
            })?;
            if let Record::Block(block) = &record {
                places.note(&block.header.body, stored.position);
            }
            records.push(record);
        }
        let (voting, is_untouched) = promise(&log, &mut records)?;
        let recovered = Recovered {
            records,
            executed: (executed.sequence, executed.id),
            executed_header: executed.header,
            voting,
            // D7: damaged records could have contained anything, so they rule out a first start.
            first_start: is_untouched && damages.is_empty(),
        };
        let mut log = Self { log, blocks, places, stable: None, bytes: Vec::new(), carried_over: Vec::new() };
        recovered.records.iter().for_each(|record| log.note_carried_over(record));
        Ok((log, recovered, damages))
    }

    /// Returns the data that carries over to the next epoch, without rereading the log: the latest
    /// voting state, whether it is intact, and the evidence. The `executed` fields are
    /// placeholders.
    ///
    /// # Errors
    /// Fails if the voting state cannot be decoded because a newer version wrote it.
    pub fn legacy(&self) -> Result<Recovered, WalError> {
        let mut records = self.carried_over.clone();
        let (voting, _) = promise(&self.log, &mut records)?;
        let executed = (Sequence(0), Digest::ZERO);
        Ok(Recovered { records, executed, executed_header: None, voting, first_start: false })
    }
}

fn promise<D: Disk>(log: &Log<D>, records: &mut Vec<Record>) -> Result<(Voting, bool), WalError> {
    match log.promises() {
        VotingStatus::Held(held) => {
            let read = |payload: &[u8]| {
                decode::<VotingState>(payload)
                    .map_err(|error| WalError::Promise { counter: held.counter, reason: error.to_string() })
            };
            let promise = read(&held.payload)?;
            let first_start = held.counter == 1 && records.is_empty();
            records.push(Record::Promise(promise));
            // D13: if the voting state from before the gap is lost too, the later one applies, and
            // its lock's certificate is fetched from peers.
            let before = held.before_gap.as_deref().map(read).transpose()?;
            let voting = before.map_or(Voting::Allowed, |before| Voting::AllowedAfterGap { before });
            Ok((voting, first_start))
        }
        VotingStatus::Lost(_) => {
            Ok((Voting::Observer { why: "the persisted voting state for this key is lost" }, false))
        }
    }
}
