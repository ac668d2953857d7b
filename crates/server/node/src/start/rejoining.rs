//! Asks to rejoin after a restore (H33), and approves such requests from other members (H34).

use super::epoch_runtime::NodeResources;
use super::epochs::blocking;
use crate::config::RecoveryConfig;
use crate::process::NodeError;
use crate::recovery::renewal;
use crate::replica_dir::{NodeDir, replace};
use crate::text_file;
use outvote_crypto::Ed25519;
use outvote_directory::ReplicaFile;
use outvote_membership::{LocalNode, RejoiningRecord, Role};
use outvote_types::{ReplicaId, decode, encode};
use std::sync::Arc;

const RECORD_BYTES_MAX: u64 = 1 << 20;

/// A node's part in rejoining.
pub(super) struct Rejoining {
    /// The consensus keys from before this directory was restored. At most one is a member's.
    previous_keys: Vec<Ed25519>,
    config: RecoveryConfig,
    /// The record that was last read or written.
    saved: RejoiningRecord,
    /// True if the last write has failed. It is repeated without another warning.
    is_unsaved: bool,
}

impl Rejoining {
    pub(super) fn load(home: &NodeDir, config: RecoveryConfig) -> Result<Self, NodeError> {
        let saved = text_file::read_bytes(&home.root().join(ReplicaFile::Rejoining), RECORD_BYTES_MAX);
        Ok(Self {
            previous_keys: renewal::previous_keys(home)?.into_iter().map(Ed25519::new).collect(),
            config,
            saved: saved.ok().and_then(|bytes| decode(&bytes).ok()).unwrap_or_default(),
            is_unsaved: false,
        })
    }

    /// Passes the saved record to the state machine.
    pub(super) fn start(&self, resources: &NodeResources) {
        resources.state.changes.update(|machine| machine.state.load_rejoining_record(self.saved.clone()));
    }

    pub(super) async fn maintain(&mut self, resources: &Arc<NodeResources>, node: &LocalNode, role: Role) {
        let membership = &resources.state.changes;
        let status = &resources.state.status;
        for previous in self.previous_keys.iter().filter(|_| role == Role::Newcomer) {
            membership.update(|machine| machine.state.request_rejoining(node, previous));
        }
        if role == Role::Member {
            let mut accused: Vec<u16> =
                status.read(|report| report.evidence.iter().map(|proof| proof.accused).collect());
            // H34: new keys would give a replica new budgets.
            accused.extend(status.members_in_debt(&resources.state.identity().committee.committee));
            let epoch = resources.state.identity().lineage.epoch();
            let is_linked = |id| status.reaches(id);
            let is_liar = |id: ReplicaId| accused.contains(&id.0);
            membership.update(|machine| {
                // The IDs above belong to the committee in which this replica runs.
                if machine.state.lineage.epoch() != epoch {
                    return;
                }
                if self.config.approve_rejoining {
                    machine.state.approve_rejoining(&*node.key, is_linked, is_liar);
                } else {
                    machine.state.watch_rejoining(&*node.key, is_linked);
                }
            });
        }
        self.save(resources).await;
    }

    async fn save(&mut self, resources: &Arc<NodeResources>) {
        let record = resources.state.changes.update(|machine| machine.state.rejoining_record());
        if record == self.saved && !self.is_unsaved {
            return;
        }
        let path = resources.home.root().join(ReplicaFile::Rejoining);
        let bytes = encode(&record);
        self.saved = record;
        let written = blocking(resources, move |_| replace(&path, &bytes)).await;
        let has_warned = std::mem::replace(&mut self.is_unsaved, written.is_err());
        if let Err(error) = written
            && !has_warned
        {
            tracing::warn!(%error, "cannot save which requests to rejoin were refused or approved automatically, so a restart forgets that");
        }
    }
}
