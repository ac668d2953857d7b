//! R17: finds the replicas that hold watches but no longer respond or execute blocks. TCP cannot
//! tell, because the operating system keeps the connections of a hung process open.

use crate::driver::Driver;
use outvote_types::{Instant, ReplicaId, ToReplica};

/// The interval between heartbeats in microseconds. They are most of an idle client's traffic. Just
/// below the idle time of TCP's keepalive, they replace its probes instead of adding to them.
const INTERVAL_US: u64 = 24_000_000;
/// The time to respond to a heartbeat, in microseconds.
const RESPONSE_US: u64 = 6_000_000;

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

/// Whether a replica keeps up with the others, according to its responses to heartbeats.
#[derive(Debug, Default)]
pub(crate) struct Progress {
    /// The last block that the replica has executed, once it has responded to a heartbeat.
    pub(crate) executed: Option<u64>,
    /// A block that an honest replica had executed before the last heartbeat.
    expected: u64,
    /// The replica had not reached that block, and gets no watches until it keeps up again.
    pub(crate) is_behind: bool,
}

impl Driver {
    /// Returns when the next heartbeats or their responses are due. A client without watches sends
    /// none.
    pub(crate) fn heartbeats_due_at(&self) -> Option<Instant> {
        let wait_us = if self.is_heartbeat_open { RESPONSE_US } else { INTERVAL_US };
        (!self.watches.is_empty()).then(|| self.last_heartbeat.plus(wait_us))
    }

    /// Sends the next heartbeats, or evaluates the responses to the last ones, if that is due.
    pub(crate) fn try_send_heartbeats(&mut self, now: Instant) {
        if self.heartbeats_due_at().is_none_or(|due| now < due) {
            return;
        }
        if std::mem::take(&mut self.is_heartbeat_open) {
            self.find_silent(now);
            return self.compare_progress(now);
        }
        self.last_heartbeat = now;
        self.is_heartbeat_open = true;
        for replica in (0..).map(ReplicaId).take(self.links.len()) {
            let link = &mut self.links[replica.index()];
            if link.queue.is_some() && link.liveness == Liveness::Responsive {
                link.liveness = Liveness::Asked;
            }
            self.send_now(replica, ToReplica::features_request());
        }
    }

    /// Moves watches away from replicas that have missed the last heartbeat.
    fn find_silent(&mut self, now: Instant) {
        for replica in (0..).map(ReplicaId).take(self.links.len()) {
            if self.links[replica.index()].liveness == Liveness::Asked {
                tracing::debug!(replica = replica.0, "a replica missed a heartbeat; moving its watches");
                self.links[replica.index()].liveness = Liveness::Silent;
                self.on_listener_silent(now, replica);
                self.publish_reachability();
            }
        }
    }

    /// Moves watches away from replicas that are a whole heartbeat behind. Otherwise, a liar could
    /// hide a change while a watch's other replica is cut off from its peers.
    fn compare_progress(&mut self, now: Instant) {
        let mut reported: Vec<u64> = self.links.iter().filter_map(|link| link.progress.executed).collect();
        reported.sort_unstable();
        // Liars cannot raise the block that `f + 1` replicas report.
        let reached = reported.into_iter().nth_back(self.pool.keyring().quorum().weak() - 1).unwrap_or(0);
        for replica in (0..).map(ReplicaId).take(self.links.len()) {
            let progress = &mut self.links[replica.index()].progress;
            let expected = std::mem::replace(&mut progress.expected, reached);
            let is_behind = progress.executed.is_some_and(|executed| executed < expected);
            match (std::mem::replace(&mut progress.is_behind, is_behind), is_behind) {
                (false, true) => self.on_listener_silent(now, replica),
                (true, false) => self.arm_watches(now),
                _ => {}
            }
        }
    }

    /// Records that a replica has sent a message.
    pub(crate) fn on_heard(&mut self, now: Instant, replica: ReplicaId) {
        let Some(link) = self.links.get_mut(replica.index()) else { return };
        if std::mem::take(&mut link.liveness) == Liveness::Silent {
            self.arm_watches(now);
            self.publish_reachability();
        }
    }
}
