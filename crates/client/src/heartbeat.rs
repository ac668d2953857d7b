//! R17: finds the replicas that hold watches but no longer respond. TCP cannot tell, because the
//! operating system keeps the connections of a hung process open.

use crate::driver::Driver;
use outvote_types::{Instant, ReplicaId, ToReplica};

/// The interval between heartbeats in microseconds, which is also the time to respond to one.
const INTERVAL_US: u64 = 10_000_000;

/// Whether a replica responds to heartbeats on its current connection.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Liveness {
    #[default]
    Responsive,
    /// The replica has sent nothing since the last heartbeat.
    Asked,
    /// The replica has missed a heartbeat, and gets no watches until it sends something.
    Silent,
}

impl Driver {
    /// Returns when the next heartbeats are due. A client without watches sends none.
    pub(crate) fn heartbeats_due_at(&self) -> Option<Instant> {
        (!self.watches.is_empty()).then(|| self.last_heartbeat.plus(INTERVAL_US))
    }

    /// Moves watches away from replicas that missed the last heartbeat, and sends the next one.
    pub(crate) fn try_send_heartbeats(&mut self, now: Instant) {
        if self.heartbeats_due_at().is_none_or(|due| now < due) {
            return;
        }
        self.last_heartbeat = now;
        let replicas = (0..).map(ReplicaId).take(self.links.len());
        for replica in replicas.clone() {
            if self.links[replica.index()].liveness == Liveness::Asked {
                tracing::debug!(replica = replica.0, "a replica missed a heartbeat; moving its watches");
                self.links[replica.index()].liveness = Liveness::Silent;
                self.on_listener_silent(now, replica);
            }
        }
        for replica in replicas {
            if self.watches_at(replica).next().is_some() {
                self.links[replica.index()].liveness = Liveness::Asked;
            }
            if self.links[replica.index()].liveness != Liveness::Responsive {
                // Every replica that supports watches responds to this short request.
                self.send_now(replica, ToReplica::features_request());
            }
        }
    }

    /// Records that a replica has sent a message.
    pub(crate) fn on_heard(&mut self, now: Instant, replica: ReplicaId) {
        let Some(link) = self.links.get_mut(replica.index()) else { return };
        if std::mem::take(&mut link.liveness) == Liveness::Silent {
            self.arm_watches(now);
        }
    }
}
