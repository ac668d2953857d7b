//! Manages a replica's write-ahead logs, one per epoch: creates the next epoch's log and closes the
//! previous one (H13).

use crate::process::{DataLock, NodeError};
use outvote_replica::{Record, Recovered, VotingState, closing, may_vote};
use outvote_storage::{Log, LogOptions, RealDisk, VotingStatus};
use outvote_types::{
    Certificate, Digest, Epoch, EpochChangeProof, OrderedBlock, Phase, PublicKey, Sequence, encode,
};
use outvote_wal::{Executed, ReplicaLog};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The directory, owner key and options needed to open a replica's logs.
#[derive(Clone)]
pub(crate) struct Logs {
    pub(crate) data_dir: Arc<DataLock>,
    key: PublicKey,
    options: LogOptions,
}

/// The open log of one epoch.
pub(crate) struct OpenLog {
    pub(crate) epoch: Epoch,
    pub(crate) log: ReplicaLog<RealDisk>,
    /// The records that were recovered when the log was opened. After a replica has written to the
    /// log, this holds only the records that the next epoch needs.
    pub(crate) recovered: Recovered,
}

impl Logs {
    pub(crate) fn new(data_dir: &Arc<DataLock>, key: PublicKey, segment_bytes: u64) -> Self {
        let options = LogOptions { segment_bytes, ..LogOptions::default() };
        Self { data_dir: Arc::clone(data_dir), key, options }
    }

    /// Returns the epoch of the newest log. If no log exists, returns epoch 0, for which an empty
    /// log is then created.
    pub(crate) fn newest(&self) -> Result<Epoch, NodeError> {
        Ok(Epoch(self.data_dir.log_epochs()?.last().copied().unwrap_or(0)))
    }

    pub(crate) fn open(&self, epoch: Epoch) -> Result<Log<RealDisk>, NodeError> {
        let (log, recovery) = Log::open(self.data_dir.log_disk_of(epoch.0)?, self.key.0, self.options)?;
        if let Some(tail) = &recovery.torn_tail {
            tracing::info!(
                file = tail.file,
                offset = tail.offset,
                "dropped an unfinished write at the end of the log"
            );
        }
        Ok(log)
    }

    /// H13: atomically creates the log of a later epoch, and then closes the old log.
    pub(crate) fn enter(
        &self,
        old: OpenLog,
        epoch: Epoch,
        promise: Option<VotingState>,
        executed: Executed,
    ) -> Result<OpenLog, NodeError> {
        // Raise the data format version here too, because the proofs may have come from an
        // installed committee file.
        self.data_dir.raise_version()?;
        self.data_dir.begin_log(epoch.0, |disk| {
            let (mut log, _) = Log::open(disk, self.key.0, self.options)?;
            promise.map_or(Ok(()), |promise| log.init_voting_state(&encode(&promise)).map(drop))
        })?;
        old.close()?;
        OpenLog::recover(epoch, self.open(epoch)?, executed)
    }

    /// Reopens and recovers a log after the executed state has changed.
    pub(crate) fn read_again(&self, log: OpenLog, executed: Executed) -> Result<OpenLog, NodeError> {
        let epoch = log.epoch;
        drop(log);
        OpenLog::recover(epoch, self.open(epoch)?, executed)
    }

    /// H13: closes all logs before `epoch`. The process may have been killed after creating a new
    /// log but before closing the old one.
    pub(crate) fn close_before(&self, epoch: Epoch) -> Result<(), NodeError> {
        for old in self.before(epoch)? {
            // Pretend that every block was executed, because the old log's blocks are not needed.
            let all = Executed { sequence: Sequence(u64::MAX), id: Digest::ZERO, header: None };
            let (log, recovered, _) = ReplicaLog::recover(self.open(old)?, all)?;
            OpenLog { epoch: old, log, recovered }.close()?;
        }
        Ok(())
    }

    /// H17: deletes all logs before `epoch`. Call this only once the new committee has the state
    /// that they produced.
    pub(crate) fn delete_before(&self, epoch: Epoch) -> Result<(), NodeError> {
        self.before(epoch)?.into_iter().try_for_each(|old| Ok(self.data_dir.delete_log(old.0)?))
    }

    fn before(&self, epoch: Epoch) -> Result<Vec<Epoch>, NodeError> {
        Ok(self.data_dir.log_epochs()?.into_iter().map(Epoch).filter(|old| *old < epoch).collect())
    }
}

impl OpenLog {
    /// Recovers the records that go beyond the executed state, and logs any damage or loss.
    pub(crate) fn recover(epoch: Epoch, log: Log<RealDisk>, executed: Executed) -> Result<Self, NodeError> {
        if let VotingStatus::Lost(reason) = log.promises() {
            tracing::error!(%reason, "the persisted voting state for this key is lost, so this replica follows the cluster \
                    but never votes");
        }
        let (log, recovered, damages) = ReplicaLog::recover(log, executed)?;
        for damage in damages {
            tracing::error!(%damage, "the log is damaged; any missing data that is still needed will be fetched from peers");
        }
        Ok(Self { epoch, log, recovered })
    }

    pub(crate) fn may_vote(&self) -> bool {
        may_vote(&self.recovered, self.epoch)
    }

    /// D24: durably records that this replica will cast no more votes in this log's epoch.
    fn close(mut self) -> Result<(), NodeError> {
        closing(&self.recovered).iter().try_for_each(|record| self.log.append(record))?;
        Ok(self.log.sync()?)
    }

    /// Returns the blocks after `executed`, up to the epoch's final block, or `None` if any is
    /// missing. Each block contains its parent's ID, so `proof` authenticates all of them. This log
    /// may hold their only copy.
    pub(crate) fn blocks_to(
        &self,
        proof: &EpochChangeProof,
        executed: Digest,
    ) -> Option<Vec<Arc<OrderedBlock>>> {
        let own = self.recovered.records.iter().filter_map(|record| match record {
            Record::Certificate(certificate) if certificate.phase == Phase::Commit => Some(certificate),
            _ => None,
        });
        let commits: BTreeMap<Digest, &Certificate> =
            own.chain([&proof.certificate]).map(|certificate| (certificate.id, certificate)).collect();
        let logged = self.log.logged_blocks();
        let mut id = proof.border()?.id();
        let mut path = Vec::new();
        while id != executed {
            let block = logged.block(&id)?;
            let certificate = commits.get(&id).copied().cloned();
            let parent = block.header.body.parent;
            path.push(Arc::new(OrderedBlock { id, block: block.into(), certificate }));
            id = parent;
        }
        path.reverse();
        Some(path)
    }
}

/// Returns the last committed block that a restart can execute from this log alone. A replica's own
/// status may name a lower one, because it commits only what execution has room for (E10).
pub(crate) fn last_replayed(log: &Recovered) -> Sequence {
    let mut blocks = BTreeSet::new();
    let mut committed = BTreeSet::new();
    for record in &log.records {
        match record {
            Record::Block(block) => blocks.insert(block.header.body.sequence),
            Record::Certificate(proof) => proof.phase == Phase::Commit && committed.insert(proof.sequence),
            _ => false,
        };
    }
    let mut last_held = log.executed.0;
    while blocks.contains(&last_held.next()) {
        last_held = last_held.next();
    }
    committed.range(..=last_held).next_back().copied().unwrap_or_default()
}

/// Returns the executor's last executed block.
pub(crate) fn executed_in(state: &outvote_ledger::Executor) -> Executed {
    Executed { sequence: state.executed(), id: state.executed_id(), header: state.executed_header().cloned() }
}
