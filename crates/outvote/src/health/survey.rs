//! What is known about each member, and the [`Health`] that follows from it.

use super::{Health, LogicAction, LogicReason, LogicSummary, QuorumStatus, ReleaseSummary, Votes};
use outvote_node::clocks::prevents_voting;
use outvote_node::status::{DiskLevel, DiskStatus, LogicStatus, ReplicaStatus};
use outvote_transport::VersionMismatch;
use outvote_types::PublicKey;

/// Whether the observer reaches a member.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Reach {
    /// The member has responded.
    Responds,
    /// Only other replicas reach the member.
    ByPeers,
    /// Nobody who has responded reaches the member, but others might.
    #[default]
    Unknown,
    /// The member is certainly unavailable, for example because it has another wire version.
    Offline,
}

/// What is known about one member.
#[derive(Clone, Debug, Default)]
pub struct Observation {
    /// The member's link key.
    pub link_key: PublicKey,
    /// Whether the observer reaches the member.
    pub reach: Reach,
    /// The member's entry about itself, with the clock as the observer has measured it.
    pub own: ReplicaStatus,
    /// True if the member cannot vote until it has copied the blocks of earlier epochs.
    pub is_behind: bool,
    /// True if the member's application does not return from a call.
    pub is_stalled: bool,
    /// How the member's wire version differs from this program's.
    pub version_mismatch: Option<VersionMismatch>,
    /// The member's named logic.
    pub logic: Option<LogicStatus>,
    /// The member's free disk space.
    pub disk: DiskStatus,
}

impl Observation {
    pub(super) fn responds(&self) -> bool {
        self.reach == Reach::Responds
    }

    pub(super) fn has_wrong_clock(&self) -> bool {
        self.own.clock_wrong && self.own.clock_ahead_us.is_some_and(prevents_voting)
    }

    pub(super) fn is_absent(&self) -> bool {
        matches!(self.reach, Reach::Unknown | Reach::Offline)
    }

    fn may_vote(&self) -> bool {
        !(self.is_absent() || self.is_behind || self.own.observer || self.has_wrong_clock())
    }
}

/// What is known about all members of one committee.
#[derive(Clone, Debug, Default)]
pub struct Survey {
    /// The number of liars that the committee tolerates.
    pub f: usize,
    /// The number of votes needed for a decision.
    pub quorum: usize,
    /// One entry for each member, in committee order.
    pub members: Vec<Observation>,
}

/// Builds a variant of [`Health`] from its `who` and `needed`.
type Variant = fn(Vec<PublicKey>, usize) -> Health;
/// Returns true for the members that an obstacle affects.
type Condition = fn(&Observation) -> bool;

const NEEDS_ONLINE: Variant = |who, needed| Health::NeedsOnline { who, needed };
const NEEDS_UPDATE: Variant = |who, needed| Health::NeedsUpdate { who, needed };
const CATCHING_UP: Variant = |who, needed| Health::CatchingUp { who, needed };

impl Survey {
    /// Returns whether the cluster can write.
    #[must_use]
    pub fn health(&self) -> Health {
        (self.release_obstacle())
            .or_else(|| self.vote_obstacle())
            .or_else(|| self.logic_obstacle())
            .or_else(|| self.disk_obstacle())
            .or_else(|| self.stuck_members())
            .unwrap_or(Health::Writable)
    }

    /// D29: returns true if more replicas refuse writes for lack of space than could be lying.
    #[must_use]
    pub fn refuses_writes(&self) -> bool {
        self.count(|member| member.disk.refuses_writes) > self.f
    }

    /// Returns the members with their IDs.
    pub(super) fn numbered(&self) -> impl Iterator<Item = (u16, &Observation)> + Clone {
        (0..).zip(&self.members)
    }

    fn count(&self, condition: impl Fn(&Observation) -> bool) -> usize {
        self.members.iter().filter(|member| condition(member)).count()
    }

    /// Names the members that meet `condition`, unless there is none or none is needed.
    fn blame(&self, variant: Variant, needed: usize, condition: Condition) -> Option<Health> {
        let ids: Vec<u16> = self.numbered().filter(|(_, one)| condition(one)).map(|(id, _)| id).collect();
        self.name(variant, needed, &ids)
    }

    fn name(&self, variant: Variant, needed: usize, ids: &[u16]) -> Option<Health> {
        let named = self.numbered().filter(|(id, _)| ids.contains(id));
        let who: Vec<PublicKey> = named.map(|(_, member)| member.link_key).collect();
        let needed = needed.min(who.len());
        (needed > 0).then(|| variant(who, needed))
    }

    /// M18: this program can write only through a quorum that has its own wire version.
    fn release_obstacle(&self) -> Option<Health> {
        let release = ReleaseSummary::of(self)?;
        let is_short = Votes::count(self).quorum_status() != QuorumStatus::Available;
        if release.replicas.is_empty() && release.newer.len() > self.f {
            // No member is outdated, but this program is.
            return is_short.then(|| NEEDS_UPDATE(Vec::new(), 0));
        }
        self.name(NEEDS_UPDATE, release.needed.max(1), &release.replicas).filter(|_| is_short)
    }

    /// Prefers the first obstacle whose removal is enough, in the order of the effort.
    fn vote_obstacle(&self) -> Option<Health> {
        let missing = self.quorum.saturating_sub(self.count(Observation::may_vote));
        let obstacles: [(Variant, Condition); 4] = [
            (CATCHING_UP, |member| member.responds() && member.is_behind),
            (NEEDS_ONLINE, Observation::is_absent),
            (|who, needed| Health::NeedsCorrectClock { who, needed }, Observation::has_wrong_clock),
            (|who, needed| Health::NeedsRestore { who, needed }, |member| member.own.observer),
        ];
        let enough = obstacles.iter().filter(|(_, condition)| self.count(condition) >= missing);
        let mut candidates = enough.chain(&obstacles);
        candidates.find_map(|(variant, condition)| self.blame(*variant, missing, *condition))
    }

    fn logic_obstacle(&self) -> Option<Health> {
        let LogicSummary { active, action } = LogicSummary::of(self)?;
        let LogicAction { reason, run, needed, replicas } = action?;
        let lacks_state: Condition =
            |one| one.logic.as_ref().is_some_and(|logic| logic.skips_after.is_some());
        match reason {
            LogicReason::Minority => None,
            LogicReason::BlocksNotExecuted => {
                self.name(|who, needed| Health::NeedsPreviousProgram { who, needed }, needed, &replicas)
            }
            // The first member to update must not be told to update.
            LogicReason::NoQuorum if active == Some(run) && self.count(Observation::is_absent) >= needed => {
                self.blame(NEEDS_ONLINE, needed, Observation::is_absent)
            }
            // Members that only others reach have not told their logic, and may have the right one.
            LogicReason::NoQuorum if self.count(|member| member.reach == Reach::ByPeers) >= needed => None,
            LogicReason::NoQuorum => self.name(NEEDS_UPDATE, needed, &replicas),
            LogicReason::StateNotCopied => {
                let has_state = |member: &Observation| {
                    member.may_vote() && !member.logic.as_ref().is_some_and(LogicStatus::is_waiting)
                };
                self.blame(CATCHING_UP, self.quorum.saturating_sub(self.count(has_state)), lacks_state)
            }
        }
    }

    fn disk_obstacle(&self) -> Option<Health> {
        let is_short: Condition = |member| member.disk.is_nearly_full();
        let missing = |has_space: Condition| {
            self.quorum.saturating_sub(self.count(|member| member.may_vote() && has_space(member)))
        };
        let needed = match self.refuses_writes() {
            true => missing(|member| !member.disk.is_nearly_full()).max(1),
            false => missing(|member| member.disk.level != DiskLevel::Full),
        };
        self.blame(|who, needed| Health::NeedsDiskSpace { who, needed }, needed, is_short)
    }

    /// A hung disk costs a member its vote, and a result needs `f + 1` members that execute.
    fn stuck_members(&self) -> Option<Health> {
        let is_stuck: Condition = |one| one.own.disk_stuck || one.own.repairing || one.is_stalled;
        let voting = self.count(|member| member.may_vote() && !member.own.disk_stuck);
        let executing = self.count(|member| !member.is_absent() && !is_stuck(member));
        let needed = self.quorum.saturating_sub(voting).max((self.f + 1).saturating_sub(executing));
        self.blame(|who, needed| Health::Stuck { who, needed }, needed, is_stuck)
    }
}
