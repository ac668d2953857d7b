//! Determines from a status report whether enough replicas can vote.

use crate::common::address::is_loopback_address;
use crate::common::cluster_status::{ClusterStatus, MemberStatus};
use outvote_node::clocks::prevents_voting;

/// The number of replicas in each voting condition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Votes {
    /// The total number of replicas.
    pub(crate) n: usize,
    /// The quorum size.
    pub(crate) needed: usize,
    /// Replicas that respond and can vote.
    pub(crate) voting: usize,
    /// Replicas that respond but have permanently lost their vote.
    pub(crate) lost: usize,
    /// Replicas that respond but cannot vote because their clock is wrong.
    pub(crate) wrong_clocks: usize,
    /// Replicas that respond but cannot vote until they have copied the blocks of earlier epochs.
    pub(crate) behind: usize,
    /// Replicas that are certainly unavailable: they run on this machine and do not respond, or
    /// they belong to another cluster or have another wire version.
    pub(crate) offline: usize,
    /// Replicas that this machine cannot reach, but other replicas can.
    pub(crate) reachable_by_peers: usize,
    /// Replicas that neither this machine nor any responding replica can reach. They may still
    /// reach each other.
    pub(crate) unreachable: usize,
}

/// Whether the cluster has enough votes to commit blocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum QuorumStatus {
    /// A quorum of replicas can vote.
    Available,
    /// Fewer than a quorum can vote.
    Lost,
    /// The replicas that this machine cannot reach might form a quorum among themselves.
    Unknown,
}

impl Votes {
    pub(crate) fn count(report: &ClusterStatus) -> Self {
        let mut votes = Self { n: report.n, needed: report.quorum, ..Self::default() };
        for replica in &report.replicas {
            *votes.place(replica) += 1;
        }
        votes
    }

    fn place(&mut self, replica: &MemberStatus) -> &mut usize {
        if replica.reachable {
            let has_wrong_clock = replica.clock_wrong && replica.clock_ahead_us.is_some_and(prevents_voting);
            return match (replica.observer, has_wrong_clock) {
                _ if replica.is_behind() => &mut self.behind,
                (true, _) => &mut self.lost,
                (_, true) => &mut self.wrong_clocks,
                _ => &mut self.voting,
            };
        }
        let is_reached = !replica.reached_by.is_empty();
        let is_foreign = !replica.other_cluster.is_empty() || replica.version_mismatch.is_some();
        match (is_loopback_address(&replica.address) || is_foreign, is_reached) {
            (true, _) => &mut self.offline,
            (_, true) => &mut self.reachable_by_peers,
            _ => &mut self.unreachable,
        }
    }

    pub(crate) fn quorum_status(&self) -> QuorumStatus {
        if self.voting + self.reachable_by_peers >= self.needed {
            QuorumStatus::Available
        } else if self.unreachable + self.reachable_by_peers >= self.needed {
            QuorumStatus::Unknown
        } else {
            QuorumStatus::Lost
        }
    }

    /// Returns the number of replicas that do not respond to this machine, for any reason.
    pub(crate) fn not_responding(&self) -> usize {
        self.offline + self.reachable_by_peers + self.unreachable
    }

    /// Returns how many replicas may be missing without losing the quorum.
    pub(crate) fn spare(&self) -> usize {
        self.n.saturating_sub(self.needed)
    }

    /// Describes the conditions that the replicas counted in `voting` meet.
    pub(crate) fn condition(&self) -> &'static str {
        match (self.lost + self.behind > 0, self.wrong_clocks > 0) {
            (false, false) => "respond",
            (true, false) => "respond and can vote",
            (false, true) => "respond and have a correct clock",
            (true, true) => "respond, can vote and have a correct clock",
        }
    }

    /// Explains why there is no quorum, or why this machine cannot tell. Returns `None` if there is
    /// one.
    pub(crate) fn shortage(&self) -> Option<String> {
        let Self { n, needed, voting, .. } = *self;
        match self.quorum_status() {
            QuorumStatus::Available => None,
            QuorumStatus::Lost if self.lost + self.behind + self.wrong_clocks == 0 => Some(format!(
                "{} replicas are offline, but the cluster tolerates only {}",
                self.not_responding(),
                self.spare()
            )),
            QuorumStatus::Lost => {
                Some(format!("only {voting} of {n} replicas {}, but {needed} are needed", self.condition()))
            }
            QuorumStatus::Unknown => Some(format!(
                "this machine can reach only {} of {n} replicas, so it cannot tell whether the others \
                 have a quorum",
                n.saturating_sub(self.not_responding())
            )),
        }
    }
}
