//! The entries of a status that describe the membership and its changes.

use super::tolerant;
use outvote_membership::{ChangeReport, ForkReport, LearnerReport, Role};
use outvote_types::{Digest, Mode, PublicKey};
use serde::{Deserialize, Serialize};

/// A replica's relation to the current committee.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Standing {
    /// A member that has entered the current epoch.
    Member,
    /// A member that is still copying data from earlier epochs.
    Behind,
    /// A replica that is not a member yet.
    Newcomer,
    /// A replica that is no longer a member.
    Former,
    /// A role that this release does not know.
    #[default]
    #[serde(other)]
    Unknown,
}

impl Standing {
    pub(crate) const fn of(role: Role) -> Self {
        match role {
            Role::Member => Self::Member,
            Role::Behind => Self::Behind,
            Role::Newcomer => Self::Newcomer,
            Role::Former => Self::Former,
        }
    }
}

/// The reason why a membership change or one of its new machines waits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum ChangeObstacle {
    /// No obstacle is known.
    #[default]
    #[serde(rename = "")]
    None,
    /// The new machine is being contacted.
    Connecting,
    /// The new machine does not answer at its address.
    Unreachable,
    /// Another machine answers at the new machine's address.
    WrongMachine,
    /// The new machine has lost its persisted voting state.
    LostVotingState,
    /// The new machine lacks the snapshot from which the cluster began.
    NeedsSnapshot,
    /// The new machine's state differs from the members'.
    DifferentState,
    /// The new machine copies too slowly.
    TooSlow,
    /// The new machine does not reach a quorum.
    CannotReachMembers,
    /// Too few members reach the new machine.
    FewMembersReachIt,
    /// The new machine's owner has not confirmed the members yet.
    Unconfirmed,
    /// The new machine is copying the state.
    Copying,
    /// The new machine is catching up with the latest blocks.
    CatchingUp,
    /// Too few of the current members are available.
    TooFewMembers,
    /// The previous change has not finished.
    PreviousChange,
    /// The resulting committee would be invalid.
    Forbidden,
    /// The next committee would have no quorum.
    NextMembersNotReady,
    /// The leader has not put the change into a block yet.
    Ordering,
    /// An obstacle that this release does not know.
    #[serde(other)]
    Unknown,
}

impl ChangeObstacle {
    fn of(code: &str) -> Self {
        serde_json::from_value(code.into()).unwrap_or(Self::Unknown)
    }
}

/// A membership change that has been proposed but has not taken effect yet.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct ChangeStatus {
    /// The change's ID.
    pub id: Digest,
    /// The fault tolerance mode after the change.
    pub mode: Mode,
    /// The members that leave.
    pub leave: Vec<u16>,
    /// The machines that join.
    #[serde(deserialize_with = "tolerant::entries")]
    pub come: Vec<LearnerStatus>,
    /// The members whose operators have approved the change.
    pub approved_by: Vec<u16>,
    /// The number of approvals required.
    pub needed: usize,
    /// When the proposal expires, in microseconds since the Unix epoch.
    pub expires_us: u64,
    /// The copying progress of the slowest new machine. It is 100 once all new machines have
    /// consented.
    pub copied_percent: u8,
    /// Why the change waits although a quorum has approved it. Empty until a quorum has approved.
    pub waits_for: String,
    /// The same reason as a value.
    pub obstacle: ChangeObstacle,
    /// What an operator can do about that reason. Empty if no action is needed.
    pub remedy: String,
}

impl From<ChangeReport> for ChangeStatus {
    fn from(report: ChangeReport) -> Self {
        Self {
            id: report.id,
            mode: report.mode,
            leave: report.leave,
            come: report.come.into_iter().map(Into::into).collect(),
            approved_by: report.approved_by,
            needed: report.needed,
            expires_us: report.expires_us,
            copied_percent: report.copied_percent,
            waits_for: report.waits_for,
            obstacle: ChangeObstacle::of(report.obstacle),
            remedy: report.remedy.into(),
        }
    }
}

/// A machine that joins the committee in a membership change.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct LearnerStatus {
    /// The key with which the machine will vote.
    pub consensus_key: PublicKey,
    /// The key that authenticates the machine's connections.
    pub link_key: PublicKey,
    /// A twelve-character fingerprint of both keys, which the machine's owner can read aloud for
    /// comparison.
    pub code: String,
    /// The address to which replicas and clients will connect.
    pub address: String,
    /// The address of the machine's HTTP server.
    pub http: String,
    /// The name of the machine or its owner.
    pub name: String,
    /// True if the machine has copied the state and signed its consent to join.
    pub consented: bool,
    /// Whether the reporter has reached the machine at `address`.
    pub reached: bool,
    /// Why the machine cannot join yet. Empty if it is ready.
    pub waits_for: String,
    /// The same reason as a value.
    pub obstacle: ChangeObstacle,
    /// What an operator can do about that reason. Empty if no action is needed.
    pub remedy: String,
}

impl From<LearnerReport> for LearnerStatus {
    fn from(report: LearnerReport) -> Self {
        Self {
            consensus_key: report.consensus_key,
            link_key: report.link_key,
            code: report.code,
            address: report.address,
            http: report.http,
            name: report.name,
            consented: report.consented,
            reached: report.reached,
            waits_for: report.waits_for,
            obstacle: ChangeObstacle::of(report.obstacle),
            remedy: report.remedy.into(),
        }
    }
}

/// An epoch with two different final blocks, which means that more replicas lied than the cluster
/// tolerates.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct ForkStatus {
    /// The epoch that forked.
    pub epoch: u64,
    /// The members of that epoch that signed both final blocks.
    pub signed_both: Vec<u16>,
}

impl From<ForkReport> for ForkStatus {
    fn from(report: ForkReport) -> Self {
        Self { epoch: report.epoch, signed_both: report.signed_both }
    }
}
