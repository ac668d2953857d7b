//! C22: erases old blocks from the log's files. Truncating deletes only whole segments, and a quiet
//! cluster writes to one segment for months.

use crate::replica_log::{RECORD, ReplicaLog};
use outvote_replica::{Record, VotingState};
use outvote_storage::{Disk, LogEntry, StorageError, VotingStatus};
use outvote_types::{Digest, Phase, Sequence, decode, encode};
use std::collections::BTreeSet;

impl<D: Disk> ReplicaLog<D> {
    /// Copies the records that are still needed to a new segment, and deletes all other segments.
    /// The state must be durable up to the stable checkpoint `below`. A crash in between leaves
    /// some records twice, which recovery accepts.
    ///
    /// # Errors
    /// Fails if this or an earlier disk operation has failed.
    pub fn erase(&mut self, below: Sequence) -> Result<(), StorageError> {
        if self.stable.is_some() {
            // This saves reading the segments that have nothing to keep.
            self.release(below)?;
        }
        self.log.end_segment()?;
        let kept = self.needed_records(below)?;
        self.blocks.clear();
        self.places.release(below);
        let mut first = None;
        for record in &kept {
            let position = self.append_record(record)?;
            first.get_or_insert(position);
        }
        // C3: the records that precede the copy of the checkpoint's certificate are needed too.
        self.stable = first;
        // The copies must be durable before any part of the truncation is.
        self.log.sync()?;
        first.map_or(Ok(()), |first| self.log.truncate_before(first))
    }

    fn needed_records(&self, below: Sequence) -> Result<Vec<Record>, StorageError> {
        let voting = match self.log.promises() {
            VotingStatus::Held(held) => decode::<VotingState>(&held.payload).ok(),
            VotingStatus::Lost(_) => None,
        };
        let mut records: Vec<Record> = Vec::new();
        for entry in self.log.records() {
            // D23: whatever damage has destroyed is fetched from the peers.
            let LogEntry::Record(stored) = entry? else { continue };
            if stored.kind == RECORD && Record::block_sequence(&stored.payload).is_none_or(|at| at >= below) {
                records.extend(decode(&stored.payload).ok());
            }
        }
        let commits = records.iter().filter_map(|record| match record {
            Record::Certificate(certificate) if certificate.phase == Phase::Commit => {
                Some(certificate.sequence)
            }
            _ => None,
        });
        // C3: after a state transfer, the last commit and the lock can precede the checkpoint.
        let certified_from = commits.max().unwrap_or(below).min(below);
        let is_needed = |record: &Record| match record {
            Record::Certificate(certificate) => {
                certificate.sequence >= certified_from
                    || voting.is_some_and(|voting| voting.high_id == certificate.id)
            }
            Record::Stable(certificate) | Record::Installed { certificate, .. } => {
                certificate.sequence >= below
            }
            Record::Justification(proof) => voting.is_none_or(|voting| proof.view() >= voting.view),
            Record::Block(_) | Record::Evidence(_) | Record::Retired => true,
            // The storage layer starts each segment with the voting state.
            Record::Promise(_) => false,
            Record::EngineCertificate(..) => false,
        };
        // Checkpoints and interrupted erasures write records again. Only the last copy stays.
        let mut seen = BTreeSet::new();
        records.reverse();
        records.retain(|record| is_needed(record) && seen.insert(Digest::of(&encode(record))));
        records.reverse();
        Ok(records)
    }
}
