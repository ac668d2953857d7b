//! H25: announces the address of this member's web app when its HTTPS settings have changed it.

use super::epoch_runtime::NodeResources;
use outvote_types::ReplicaId;
use std::time::{Duration, Instant};

/// How long a peer must have been connected before the announcement. The announcement also repeats
/// this replica's own address, and the peers may know a newer one: `committee set-address` works
/// while the replica is stopped.
const GOSSIP_TIME: Duration = Duration::from_secs(2);

/// A web address that still has to be announced.
pub(super) struct WebAnnouncement {
    pending: Option<String>,
    connected_at: Option<Instant>,
}

impl WebAnnouncement {
    pub(super) const fn new(address: Option<String>) -> Self {
        Self { pending: address, connected_at: None }
    }

    /// Signs the address unless it is already known. This happens at most once per start, so that
    /// it does not undo a later `committee set-address --http`.
    pub(super) fn try_announce(&mut self, resources: &NodeResources) {
        let Some(http) = &self.pending else { return };
        let state = &resources.state;
        let identity = resources.state.identity();
        let ids = (0..).map(ReplicaId).take(identity.committee.committee.members.len());
        let peers: Vec<ReplicaId> = ids.filter(|id| *id != identity.me).collect();
        if peers.iter().any(|peer| state.status.reaches(*peer)) {
            self.connected_at.get_or_insert_with(Instant::now);
        }
        if !peers.is_empty() && self.connected_at.is_none_or(|at| at.elapsed() < GOSSIP_TIME) {
            return;
        }
        let place = state.changes.known().addresses.place(&resources.own().consensus_key).cloned();
        let is_announced = place.is_some_and(|place| {
            place.http == *http
                || state
                    .changes
                    .update(|machine| machine.state.announce(&*resources.scheme, &place.address, Some(http)))
                    .is_ok()
        });
        if is_announced {
            self.pending = None;
        }
    }
}
