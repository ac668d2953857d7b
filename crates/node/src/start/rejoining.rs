//! Asks to rejoin after a restore (H33), and approves such requests from other members (H34).

use super::epoch_runtime::NodeResources;
use super::home::NodeDir;
use super::recovery_config::RecoveryConfig;
use super::renewal;
use crate::process::NodeError;
use outvote_crypto::Ed25519;
use outvote_membership::{LocalNode, Role};
use outvote_types::ReplicaId;

/// A node's part in rejoining.
pub(super) struct Rejoining {
    /// The consensus keys from before this directory was restored. At most one is a member's.
    previous_keys: Vec<Ed25519>,
    config: RecoveryConfig,
}

impl Rejoining {
    pub(super) fn load(home: &NodeDir, config: RecoveryConfig) -> Result<Self, NodeError> {
        Ok(Self {
            previous_keys: renewal::previous_keys(home)?.into_iter().map(Ed25519::new).collect(),
            config,
        })
    }

    pub(super) fn maintain(&self, resources: &NodeResources, node: &LocalNode, role: Role) {
        let (membership, status) = (&resources.state.changes, &resources.state.status);
        for previous in self.previous_keys.iter().filter(|_| role == Role::Newcomer) {
            membership.update(|machine| machine.state.request_rejoining(node, previous));
        }
        if role == Role::Member && self.config.approve_rejoining {
            let accused: Vec<u16> =
                status.read(|report| report.evidence.iter().map(|proof| proof.accused).collect());
            let epoch = resources.state.identity().lineage.epoch();
            let (is_linked, is_liar) = (|id| status.reaches(id), |id: ReplicaId| accused.contains(&id.0));
            membership.update(|machine| {
                // The IDs above belong to the committee in which this replica runs.
                if machine.state.lineage.epoch() == epoch {
                    machine.state.approve_rejoining(&*node.key, is_linked, is_liar);
                }
            });
        }
    }
}
