//! Backs up a running replica's ledger as `outvote backup` does, and restores it on an empty disk.

use crate::world::World;
use outvote_ledger::{
    Archive, BackupBase, CheckpointState, Input, MemoryBackend, SnapshotError, SnapshotReader,
    import_checkpoint, write_snapshot,
};
use outvote_types::{
    Blob, BoundedVec, CheckpointCertificate, Digest, HandoverRecord, Instant, PublicKey, Sequence,
    SequenceOffset, SnapshotHead, ToLedger,
};
use std::error::Error;
use std::sync::Arc;

/// A backup that has begun. The replica keeps running until [`World::restore_backup`] reads it.
pub struct Capture {
    machine: usize,
    incarnation: u64,
    base: BackupBase,
    archive: Archive,
    /// The last executed block, and the state's digest after it.
    executed: (Sequence, Digest),
}

impl World {
    /// Begins a backup. Returns `None` if the replica is down, lies or is copying a state.
    pub fn begin_backup(&mut self, index: usize) -> Option<Capture> {
        self.correct().find(|correct| *correct == index)?;
        let machine = &mut self.machines[index];
        let ledger = machine.ledger.as_mut()?;
        let base =
            ledger.backup_base().map_err(|error| self.checkers.on_failure(machine.id, &error)).ok()??;
        let archive = ledger.archive().clone();
        let executed = ledger.state_digest()?;
        Some(Capture { machine: index, incarnation: machine.incarnation, base, archive, executed })
    }

    /// Finishes a backup and restores it. The checkers get a violation unless that gives the
    /// committed blocks, their results, and the state that the replica had. Returns the kind of
    /// backup, or `None` if it failed, for example because the replica has stopped meanwhile.
    pub fn restore_backup(&mut self, capture: &Capture) -> Option<&'static str> {
        if self.machines[capture.machine].incarnation != capture.incarnation {
            return None;
        }
        let restored = self.try_restore(capture);
        let report =
            |error| self.checkers.report("backup", format!("of replica {}: {error}", capture.machine));
        restored.map_err(report).ok()?
    }

    fn try_restore(&self, capture: &Capture) -> Result<Option<&'static str>, Box<dyn Error>> {
        let (kind, state) = match &capture.base {
            BackupBase::Genesis => ("from the first block", None),
            BackupBase::Stable(state, stable) => {
                if (stable.id, stable.state_root) != (state.header().body.id(), state.state_root()) {
                    return Err("its state is not the one that the quorum signed".into());
                }
                ("from a stable checkpoint", Some(state))
            }
            BackupBase::Own(state) => ("from an unsigned state", Some(state)),
        };
        let mut backend = MemoryBackend::new();
        state.map(|state| self.copy_through_file(state, &mut backend)).transpose()?;
        let mut ledger = self.machines[capture.machine].open_ledger(backend).ok_or("it cannot be opened")?;
        for sequence in (ledger.executor().executed().0 + 1..=capture.executed.0.0).map(Sequence) {
            let Some(original) = capture.archive.block(sequence)? else {
                let is_discarded = sequence < capture.archive.oldest();
                return if is_discarded { Ok(None) } else { Err(format!("it lacks {sequence}").into()) };
            };
            ledger.step(Instant(0), ToLedger::Ordered(Arc::clone(&original.ordered)).into())?;
            let results = ledger.archive().block(sequence)?.map(|block| block.result_root);
            ledger.step(Instant(0), Input::Tick)?;
            if self.checkers.committed().get(&sequence) != Some(&original.id()) {
                return Err(format!("its {sequence} was never committed").into());
            }
            if results != Some(original.result_root) {
                return Err(format!("its {sequence} has other results after the restore").into());
            }
        }
        if ledger.state_digest() != Some(capture.executed) {
            return Err(format!("it restores another state after {}", capture.executed.0).into());
        }
        Ok(Some(kind))
    }

    fn copy_through_file(
        &self,
        state: &CheckpointState,
        to: &mut MemoryBackend,
    ) -> Result<(), SnapshotError> {
        let header = state.header().clone();
        let sequence = state.sequence();
        let state_root = state.state_root();
        let record = HandoverRecord {
            committee: self.committee.clone(),
            checkpoint: CheckpointCertificate {
                sequence,
                id: header.body.id(),
                state_root,
                votes: BoundedVec::default(),
            },
            origin: SequenceOffset::default().after(&header.body),
            successor_key: PublicKey::default(),
            approvals: BoundedVec::default(),
            salt: [0; 32],
        };
        let buckets = BoundedVec::truncated(state.buckets().to_vec());
        let head = SnapshotHead {
            application: Blob::default(),
            record,
            header,
            buckets,
            earlier: BoundedVec::default(),
        };
        let mut file = Vec::new();
        write_snapshot(&mut file, &head, state, |_| ())?;
        import_checkpoint(
            SnapshotReader::open(&file[..])?,
            to,
            (self.committee.genesis_id(), SequenceOffset::default()),
        )
    }
}
