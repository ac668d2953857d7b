//! The logs of a home, one for each epoch: how the next one begins, and the last one ends (H13).

use super::config::NodeConfig;
use crate::process::{DataLock, NodeError};
use outvote_replica::{Promise, Record, Recovered, closing, may_vote};
use outvote_storage::{Log, LogOptions, Promises, RealDisk};
use outvote_types::{BorderProof, Certificate, Digest, Epoch, Ordered, Phase, PublicKey, Sequence, encode};
use outvote_wal::{Executed, ReplicaLog};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Where they are, and whose.
#[derive(Clone)]
pub(super) struct Logs {
    pub(super) folder: Arc<DataLock>,
    key: PublicKey,
    options: LogOptions,
}

/// One of them.
pub(super) struct OpenLog {
    pub(super) epoch: Epoch,
    pub(super) log: ReplicaLog<RealDisk>,
    /// What it held when it was opened. Once a replica has written it, what is left of that for
    /// the next epoch.
    pub(super) recovered: Recovered,
}

impl Logs {
    pub(super) fn new(folder: &Arc<DataLock>, key: PublicKey, config: &NodeConfig) -> Self {
        let options =
            LogOptions { segment_bytes: config.limits.log_segment_mib << 20, ..LogOptions::default() };
        Self { folder: Arc::clone(folder), key, options }
    }

    /// The epoch of the newest one. Where all are gone, an empty one of the first stands for them.
    pub(super) fn newest(&self) -> Result<Epoch, NodeError> {
        Ok(Epoch(self.folder.log_epochs()?.last().copied().unwrap_or(0)))
    }

    pub(super) fn open(&self, epoch: Epoch) -> Result<Log<RealDisk>, NodeError> {
        let (log, recovery) = Log::open(self.folder.log_disk_of(epoch.0)?, self.key.0, self.options)?;
        if let Some(tail) = &recovery.torn_tail {
            tracing::info!(
                file = tail.file,
                offset = tail.offset,
                "an unfinished write at the log's end was dropped"
            );
        }
        Ok(log)
    }

    /// H13: makes the log of a later epoch, whole or not at all, and then closes the old one.
    pub(super) fn enter(
        &self,
        old: OpenLog,
        (epoch, promise): (Epoch, Option<Promise>),
        executed: Executed,
    ) -> Result<OpenLog, NodeError> {
        // Also where the proofs came with the committee file.
        self.folder.raise_version()?;
        self.folder.begin_log(epoch.0, |disk| {
            let (mut log, _) = Log::open(disk, self.key.0, self.options)?;
            promise.map_or(Ok(()), |promise| log.init_promise(&encode(&promise)).map(drop))
        })?;
        old.close()?;
        OpenLog::recover(epoch, self.open(epoch)?, executed)
    }

    /// The same log, for a state that stands elsewhere by now.
    pub(super) fn read_again(&self, log: OpenLog, executed: Executed) -> Result<OpenLog, NodeError> {
        let epoch = log.epoch;
        drop(log);
        OpenLog::recover(epoch, self.open(epoch)?, executed)
    }

    /// H13: a process may have been killed between a new log and the end of the old one.
    pub(super) fn close_before(&self, epoch: Epoch) -> Result<(), NodeError> {
        for old in self.before(epoch)? {
            // None of its blocks is of interest.
            let all = Executed { sequence: Sequence(u64::MAX), id: Digest::ZERO, header: None };
            let (log, recovered, _) = ReplicaLog::recover(self.open(old)?, all)?;
            OpenLog { epoch: old, log, recovered }.close()?;
        }
        Ok(())
    }

    /// H17: the next committee has the state that they led to.
    pub(super) fn delete_before(&self, epoch: Epoch) -> Result<(), NodeError> {
        self.before(epoch)?.into_iter().try_for_each(|old| Ok(self.folder.delete_log(old.0)?))
    }

    fn before(&self, epoch: Epoch) -> Result<Vec<Epoch>, NodeError> {
        Ok(self.folder.log_epochs()?.into_iter().map(Epoch).filter(|old| *old < epoch).collect())
    }
}

impl OpenLog {
    /// What a log knows beyond the state. What is damaged or lost there is said.
    pub(super) fn recover(epoch: Epoch, log: Log<RealDisk>, executed: Executed) -> Result<Self, NodeError> {
        if let Promises::Lost(reason) = log.promises() {
            tracing::error!(%reason, "the promises made with this key are lost: this replica follows and never votes");
        }
        let (log, recovered, damages) = ReplicaLog::recover(log, executed)?;
        for damage in damages {
            tracing::error!(%damage, "the log is damaged; what is missing and needed is fetched from peers");
        }
        Ok(Self { epoch, log, recovered })
    }

    pub(super) fn may_vote(&self) -> bool {
        may_vote(&self.recovered, self.epoch)
    }

    /// D24: it promises to vote no more.
    fn close(mut self) -> Result<(), NodeError> {
        closing(&self.recovered).iter().try_for_each(|record| self.log.append(record))?;
        Ok(self.log.sync()?)
    }

    /// The blocks from behind the executed one to this border, if all of them are here. Each is
    /// named by its child, so the proof stands for them all. This may be their last copy.
    pub(super) fn blocks_to(&self, proof: &BorderProof, executed: Digest) -> Option<Vec<Arc<Ordered>>> {
        let own = self.recovered.records.iter().filter_map(|record| match record {
            Record::Certificate(certificate) if certificate.phase == Phase::Commit => Some(certificate),
            _ => None,
        });
        let commits: BTreeMap<Digest, &Certificate> =
            own.chain([&proof.certificate]).map(|certificate| (certificate.id, certificate)).collect();
        let (logged, mut id, mut path) = (self.log.logged_blocks(), proof.border()?.id(), Vec::new());
        while id != executed {
            let (block, certificate) = (logged.block(&id)?, commits.get(&id).copied().cloned());
            let parent = block.header.body.parent;
            path.push(Arc::new(Ordered { id, block: block.into(), certificate }));
            id = parent;
        }
        path.reverse();
        Some(path)
    }
}

/// How far a state has come.
pub(super) fn executed_in(state: &outvote_ledger::Executor) -> Executed {
    Executed { sequence: state.executed(), id: state.executed_id(), header: state.executed_header().cloned() }
}
