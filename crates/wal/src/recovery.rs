//! What a replica knows when it starts: the log's intact records, the latest promise, whether it
//! may vote, and how far the state has come.

use crate::blocks::BlockPlaces;
use crate::replica_log::{RECORD, ReplicaLog};
use outvote_replica::{Promise, Record, Recovered, Voting};
use outvote_storage::{Damage, Disk, Log, LogEntry, Promises, StorageError};
use outvote_types::{Digest, Sequence, SignedHeader, decode};
use std::collections::BTreeMap;

/// Why a log cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum WalError {
    /// The disk or the log failed.
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// A record that is whole says nothing that this program knows.
    #[error(
        "record {index} of the log cannot be read: {reason}. Was it written by a newer program? Use that one"
    )]
    Record {
        /// Its number.
        index: u64,
        /// Why.
        reason: String,
    },
    /// The same of a promise.
    #[error("promise {counter} of the log cannot be read: {reason}")]
    Promise {
        /// Its number.
        counter: u64,
        /// Why.
        reason: String,
    },
}

/// How far the state has come: what was executed and archived is not read from the log.
#[derive(Clone, Debug)]
pub struct Executed {
    /// The last executed block's place; 0 at genesis.
    pub sequence: Sequence,
    /// The block.
    pub id: Digest,
    /// Its header; `None` at genesis.
    pub header: Option<SignedHeader>,
}

/// Whether the log holds nothing but promises. They never go down (D21), so whoever keeps them, in
/// whichever cluster, may do less for it and never more. Damage counts as something.
///
/// # Errors
/// When the disk cannot be read.
pub fn is_blank<D: Disk>(log: &Log<D>) -> Result<bool, StorageError> {
    for entry in log.records() {
        match entry? {
            LogEntry::Record(stored) if stored.kind != RECORD => {}
            LogEntry::Record(_) | LogEntry::Damage(_) => return Ok(false),
        }
    }
    Ok(true)
}

impl<D: Disk> ReplicaLog<D> {
    /// Reads a whole log once, and says what a replica is to recover from, and what is damaged.
    ///
    /// # Errors
    /// When the disk cannot be read, or holds what a later program wrote.
    pub fn recover(log: Log<D>, executed: Executed) -> Result<(Self, Recovered, Vec<Damage>), WalError> {
        let (mut records, mut blocks, mut damages) = (Vec::new(), BTreeMap::new(), Vec::new());
        let places = BlockPlaces::default();
        for entry in log.records() {
            let stored = match entry? {
                LogEntry::Record(stored) if stored.kind == RECORD => stored,
                LogEntry::Record(_) => continue,
                LogEntry::Damage(damage) => {
                    // D23: damage in the middle is never cut away; what is missing is fetched from
                    // peers.
                    damages.push(damage);
                    continue;
                }
            };
            if let Some(sequence) = Record::block_sequence(&stored.payload) {
                blocks.entry(sequence).or_insert(stored.position);
                if sequence <= executed.sequence {
                    // Executed and archived: the protocol needs only its identity, which the state
                    // has.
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
            // D7: nobody knows what was in a damaged place.
            first_start: is_untouched && damages.is_empty(),
        };
        let mut log = Self { log, blocks, places, stable: None, bytes: Vec::new(), lasting: Vec::new() };
        recovered.records.iter().for_each(|record| log.note_lasting(record));
        Ok((log, recovered, damages))
    }

    /// What of this log matters to the next epoch, without reading it again: its latest promise,
    /// whether that is whole, and its evidence. Of the state it says nothing.
    ///
    /// # Errors
    /// When a later program wrote that promise.
    pub fn legacy(&self) -> Result<Recovered, WalError> {
        let mut records = self.lasting.clone();
        let (voting, _) = promise(&self.log, &mut records)?;
        let executed = (Sequence(0), Digest::ZERO);
        Ok(Recovered { records, executed, executed_header: None, voting, first_start: false })
    }
}

fn promise<D: Disk>(log: &Log<D>, records: &mut Vec<Record>) -> Result<(Voting, bool), WalError> {
    match log.promises() {
        Promises::Held(held) => {
            let read = |payload: &[u8]| {
                decode::<Promise>(payload)
                    .map_err(|error| WalError::Promise { counter: held.counter, reason: error.to_string() })
            };
            let promise = read(&held.payload)?;
            let first_start = held.counter == 1 && records.is_empty();
            records.push(Record::Promise(promise));
            // D13: where what was promised before the gap is lost, the later promise stands, and
            // the proof of its lock is asked for.
            let before = held.before_gap.as_deref().map(read).transpose()?;
            let voting = before.map_or(Voting::Allowed, |before| Voting::AllowedAfterGap { before });
            Ok((voting, first_start))
        }
        Promises::Lost(_) => {
            Ok((Voting::Observer { why: "the promises made with this key are lost from its disk" }, false))
        }
    }
}
