//! The parts of the status report that describe membership changes.

use outvote_types::{Digest, Mode, PublicKey};
use serde::Serialize;

/// A membership change that has been proposed but has not taken effect yet.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct ChangeReport {
    /// The change's ID.
    pub id: Digest,
    /// The fault tolerance mode after the change.
    pub mode: Mode,
    /// The members that leave.
    pub leave: Vec<u16>,
    /// The machines that join.
    pub come: Vec<LearnerReport>,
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
    /// The same reason as a code: the code of a [`LearnerReport::obstacle`], `too-few-members`,
    /// `previous-change`, `forbidden`, `next-members-not-ready` or `ordering`.
    pub obstacle: &'static str,
    /// What an operator can do about that reason. Empty if no action is needed.
    pub remedy: &'static str,
}

/// A machine that joins the committee in a membership change.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct LearnerReport {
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
    /// The same reason as a code: `connecting`, `unreachable`, `wrong-machine`,
    /// `lost-voting-state`, `needs-snapshot`, `different-state`, `too-slow`,
    /// `cannot-reach-members`, `few-members-reach-it`, `unconfirmed`, `copying` or `catching-up`.
    pub obstacle: &'static str,
    /// What an operator can do about that reason. Empty if no action is needed.
    pub remedy: &'static str,
}

/// A fork: an epoch for which two different final blocks have been proven. This means that more
/// replicas lied than the cluster tolerates.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct ForkReport {
    /// The epoch that forked.
    pub epoch: u64,
    /// The members of that epoch that signed both final blocks.
    pub signed_both: Vec<u16>,
}
