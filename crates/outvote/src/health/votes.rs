//! Determines from a survey whether enough replicas can vote.

use super::{Observation, Reach, Survey};

/// The number of replicas in each voting condition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Votes {
    /// The total number of replicas.
    pub n: usize,
    /// The quorum size.
    pub needed: usize,
    /// Replicas that respond and can vote.
    pub voting: usize,
    /// Replicas that respond but have permanently lost their vote.
    pub lost: usize,
    /// Replicas that respond but cannot vote because their clock is wrong.
    pub wrong_clocks: usize,
    /// Replicas that respond but cannot vote until they have copied the blocks of earlier epochs.
    pub behind: usize,
    /// Replicas that are certainly unavailable: they run on this machine and do not respond, or
    /// they belong to another cluster or have another wire version.
    pub offline: usize,
    /// Replicas that this machine cannot reach, but other replicas can.
    pub reachable_by_peers: usize,
    /// Replicas that neither this machine nor any responding replica can reach. They may still
    /// reach each other.
    pub unreachable: usize,
}

/// Whether the cluster has enough votes to commit blocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum QuorumStatus {
    /// A quorum of replicas can vote.
    Available,
    /// Fewer than a quorum can vote.
    Lost,
    /// The replicas that this machine cannot reach might form a quorum among themselves.
    Unknown,
}

impl Votes {
    /// Counts the members in each condition.
    #[must_use]
    pub fn count(survey: &Survey) -> Self {
        let mut votes = Self { n: survey.members.len(), needed: survey.quorum, ..Self::default() };
        for member in &survey.members {
            *votes.place(member) += 1;
        }
        votes
    }

    fn place(&mut self, member: &Observation) -> &mut usize {
        match member.reach {
            Reach::Responds if member.is_behind => &mut self.behind,
            Reach::Responds if member.own.observer => &mut self.lost,
            Reach::Responds if member.has_wrong_clock() => &mut self.wrong_clocks,
            Reach::Responds => &mut self.voting,
            Reach::ByPeers => &mut self.reachable_by_peers,
            Reach::Unknown => &mut self.unreachable,
            Reach::Offline => &mut self.offline,
        }
    }

    /// Returns whether a quorum can vote.
    pub fn quorum_status(&self) -> QuorumStatus {
        if self.voting + self.reachable_by_peers >= self.needed {
            QuorumStatus::Available
        } else if self.unreachable + self.reachable_by_peers >= self.needed {
            QuorumStatus::Unknown
        } else {
            QuorumStatus::Lost
        }
    }

    /// Returns the number of replicas that do not respond to this machine, for any reason.
    fn not_responding(&self) -> usize {
        self.offline + self.reachable_by_peers + self.unreachable
    }

    /// Returns how many replicas may be missing without losing the quorum.
    pub fn spare(&self) -> usize {
        self.n.saturating_sub(self.needed)
    }

    /// Describes the conditions that the replicas counted in `voting` meet.
    pub fn condition(&self) -> &'static str {
        match (self.lost + self.behind > 0, self.wrong_clocks > 0) {
            (false, false) => "respond",
            (true, false) => "respond and can vote",
            (false, true) => "respond and have a correct clock",
            (true, true) => "respond, can vote and have a correct clock",
        }
    }

    /// Explains why there is no quorum, or why this machine cannot tell. Returns `None` if there is
    /// one.
    pub fn shortage(&self) -> Option<String> {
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
