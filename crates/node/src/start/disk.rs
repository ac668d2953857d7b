//! What a replica finds on its disk.

use super::config::NodeConfig;
use super::home::{Home, HomeKeys};
use super::{new_folder, only_copy};
use crate::execution::{Asker, Opening, open_state};
use crate::process::{DataLock, DiskWatch, Identity, NodeError, Released};
use outvote_ledger::{Application, Executor, Ledger};
use outvote_replica::{Record, Recovered};
use outvote_session::CommitteeFileError;
use outvote_storage::{DataFolder, Log, LogOptions, Promises, RealDisk, StateOptions};
use outvote_types::{Committee, Sequence};
use outvote_wal::{Executed, ReplicaLog, is_blank};
use std::sync::Arc;

/// All of it, and where it goes on.
pub(super) struct Disk {
    pub(super) folder: Arc<DataLock>,
    pub(super) log: ReplicaLog<RealDisk>,
    pub(super) ledger: Ledger<Asker>,
    pub(super) recovered: Recovered,
}

impl Disk {
    /// D11: all of it is read before anything is sent.
    pub(super) fn open(
        home: &Home,
        config: &NodeConfig,
        identity: &Identity,
        keys: &HomeKeys,
        application: Box<dyn Application>,
        watch: &Arc<DiskWatch>,
    ) -> Result<(Self, Released), NodeError> {
        let committee = &identity.committee.committee;
        let quorum = committee.quorum().map_err(NodeError::Size)?;
        check_rules(home, committee, application.as_ref())?;
        let (folder, released) = DataLock::open(home.root())?;
        let folder = Arc::new(folder);
        home.claim(application.application_name())?;
        let log_options =
            LogOptions { segment_bytes: config.limits.log_segment_mib << 20, ..LogOptions::default() };
        let (log, recovery) = Log::open(folder.log_disk()?, keys.consensus.public_key().0, log_options)?;
        if let Some(tail) = &recovery.torn_tail {
            tracing::info!(
                file = tail.file,
                offset = tail.offset,
                "an unfinished write at the log's end was dropped"
            );
        }
        let owner = Owner { cluster: committee.cluster_id().to_hex(), is_blank: is_blank(&log)? };
        owner.check(&folder)?;
        let cache_bytes = config.limits.database_cache_mib << 20;
        let options = StateOptions { cache_bytes, ..StateOptions::default() };
        let (origin, is_alone) = (identity.origin(), quorum.n() == 1);
        let store = open_state(&folder, options, |what| {
            if !is_alone {
                return Ok(());
            }
            let (log, _) = Log::open(folder.log_disk()?, keys.consensus.public_key().0, log_options)?;
            let genesis = Executed { sequence: Sequence(0), id: committee.genesis_id(), header: None };
            let (_, from_nothing, _) = ReplicaLog::recover(log, genesis)?;
            Ok(only_copy::check_log(&folder, &from_nothing, origin, what)?)
        })?;
        let opening = Opening {
            committee,
            quorum,
            me: identity.me,
            retain_blocks: config.limits.retain_blocks,
            is_home_blank: owner.is_blank,
            origin,
        };
        let (mut ledger, (log, recovered)) = opening.open(store, application, &folder, watch, |state| {
            let (log, mut recovered) = recover(log, state)?;
            if is_alone {
                only_copy::check_state(&folder, &recovered, state.interrupted_transfer().is_some())?;
                let proof = only_copy::lost_proof(&recovered, committee, &keys.consensus);
                recovered.records.extend(proof.map(Record::Certificate));
            }
            Ok((log, recovered))
        })?;
        // Only now: a folder that says nothing of its owner is noted for no cluster whose state it
        // does not hold.
        owner.note(&folder)?;
        // Who made this home may have been killed right after the last of it.
        new_folder::confirm(home.root());
        for record in &recovered.records {
            if let Record::Stable(certificate) | Record::Installed { certificate, .. } = record {
                ledger.recall_stable(certificate);
            }
        }
        Ok((Self { folder, log, ledger, recovered }, released))
    }
}

/// What the log knows beyond the state. What is damaged or lost there is said.
fn recover(log: Log<RealDisk>, state: &Executor) -> Result<(ReplicaLog<RealDisk>, Recovered), NodeError> {
    if let Promises::Lost(reason) = log.promises() {
        tracing::error!(%reason, "the promises made with this key are lost: this replica follows and never votes");
    }
    let header = state.executed_header().cloned();
    let executed = Executed { sequence: state.executed(), id: state.executed_id(), header };
    let (log, recovered, damages) = ReplicaLog::recover(log, executed)?;
    for damage in damages {
        tracing::error!(%damage, "the log is damaged; what is missing and needed is fetched from peers");
    }
    Ok((log, recovered))
}

/// Whose data a folder is to hold: what was agreed in one cluster is nothing in another.
struct Owner {
    cluster: String,
    /// A home that was started with the wrong committee file by mistake, and did nothing there, is
    /// not lost.
    is_blank: bool,
}

impl Owner {
    fn check(&self, folder: &DataFolder) -> Result<(), NodeError> {
        if !self.is_blank {
            folder.check_owner(&self.cluster)?;
        }
        Ok(())
    }

    fn note(&self, folder: &DataFolder) -> Result<(), NodeError> {
        if self.is_blank {
            folder.claim_anew(&self.cluster)?;
        } else {
            folder.claim(&self.cluster)?;
        }
        Ok(())
    }
}

/// A replica that does not know its cluster's first rules would compute another state than its
/// peers, from the first block on.
fn check_rules(home: &Home, committee: &Committee, application: &dyn Application) -> Result<(), NodeError> {
    let rules = committee.initial_rules();
    let Some(known) = application.newest_rules().filter(|known| *known < rules) else { return Ok(()) };
    let error = CommitteeFileError::Unsound(format!(
        "the cluster begins with rules {rules}, and this program knows them up to {known}. Upgrade the program, or make a new \
         committee with `outvote committee create --rules {known}`"
    ));
    Err(NodeError::Committee { path: home.committee(), error })
}
