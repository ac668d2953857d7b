//! C19: keeps a member from starting without the snapshot from which its cluster started.
//!
//! Such a member could get no state before the first checkpoint, so one more silent replica of four
//! would stop the cluster.

use crate::process::{Identity, NodeError};
use crate::replica_dir::NodeDir;
use outvote_directory::{Remedy, ReplicaFile};
use outvote_ledger::Executor;
use outvote_replica::{Record, Recovered};
use outvote_types::{Epoch, Sequence};
use std::path::PathBuf;

/// The file with which an operator lets the replica download a state instead.
fn override_file(home: &NodeDir) -> PathBuf {
    home.root().join(ReplicaFile::DownloadState)
}

/// Returns true if this replica is a member, but has no state and knows of none that it could
/// download.
pub(super) fn is_missing(home: &NodeDir, identity: &Identity, state: &Executor, log: &Recovered) -> bool {
    let is_stable = |record: &Record| matches!(record, Record::Stable(_) | Record::Installed { .. });
    // A transfer of checkpoint 0 stands for the snapshot from which the cluster started.
    state.interrupted_transfer().is_some_and(|wanted| wanted.sequence == Sequence(0))
        && identity.lineage.epoch() == Epoch(0)
        && identity.committee.committee.member(identity.me).is_some()
        && !log.records.iter().any(is_stable)
        && !override_file(home).exists()
}

pub(crate) fn refusal(home: &NodeDir) -> NodeError {
    let message = format!(
        "this cluster started from a snapshot, which this replica lacks, so it could not vote. {}. If that \
         snapshot is lost and the other replicas have a stable checkpoint, create the empty file {} to download \
         their state instead",
        Remedy::LoadSnapshot,
        override_file(home).display()
    );
    NodeError::Config { path: home.committee(), line: 0, message }
}
