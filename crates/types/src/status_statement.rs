//! What a replica says of itself to clients, signed, so that anybody can hand it on (R9).

use crate::bounded::{Blob, BoundedVec};
use crate::id::{ReplicaId, Sequence, View, WallTime};
use crate::signing::{Kind, Signable};
use borsh::{BorshDeserialize, BorshSerialize};

/// Members that a statement names at most: all of the largest committee.
const MAX_NAMED: usize = 128;
/// What the name of the report begins with that is a statement.
const REPORT: &[u8] = b"statement:";

/// Random bytes of an asker. A statement that holds them was made after they were drawn, whatever
/// the clocks say.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Challenge(pub [u8; 16]);

impl Challenge {
    /// What [`crate::ToReplica::Inspect`] asks for to get a statement with this challenge. A
    /// replica that knows no statements answers that it has no such report.
    #[must_use]
    pub fn report_name(&self) -> Blob<64> {
        Blob::new([REPORT, &self.0].concat()).unwrap_or_default()
    }

    /// The challenge in such a name; `None` if another report is meant.
    #[must_use]
    pub fn in_report_name(name: &[u8]) -> Option<Self> {
        name.strip_prefix(REPORT)?.try_into().ok().map(Self)
    }
}

/// Where one replica stands at one moment. Its kind is signed with it, so it is never a vote, an
/// answer or an approval.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct StatusStatement {
    /// The signer.
    pub replica: ReplicaId,
    /// The asker's; zeros where one statement serves many.
    pub challenge: Challenge,
    /// When it was made, by the signer's clock.
    pub time: WallTime,
    /// Executed up to here.
    pub executed: Sequence,
    /// The block of its lock, or the last committed one if that is higher. No final block that it
    /// has voted COMMIT for lies beyond.
    pub locked: Sequence,
    /// Committed up to here.
    pub committed: Sequence,
    /// The view that it is in.
    pub view: View,
    /// Whether it still has its promises. If not, `locked` says nothing of its earlier votes.
    pub may_vote: bool,
    /// Whether it may not prepare in this view.
    pub sitting_out: bool,
    /// Whether its state was outvoted and is being repaired.
    pub repairing: bool,
    /// Whether a write to its disk hangs.
    pub disk_stuck: bool,
    /// Whether its clock differs from the majority's by more than the protocol allows.
    pub clock_wrong: bool,
    /// Whether a majority of the clocks that it knows agrees on the time.
    pub clocks_agree: bool,
    /// How far its clock is ahead of the majority's, microseconds, if it knows.
    pub clock_ahead_us: Option<i64>,
    /// The date that new blocks carry, where that lies ahead of the clocks.
    pub dated: Option<WallTime>,
    /// The members that it has heard lately, itself included.
    pub hears: BoundedVec<ReplicaId, MAX_NAMED>,
    /// The members against which it holds evidence. This is no proof: it says where one is.
    pub accuses: BoundedVec<ReplicaId, MAX_NAMED>,
    /// `honest`, or how it was told to lie in a demonstration.
    pub behaviour: Blob<64>,
}

impl Signable for StatusStatement {
    fn kind(&self) -> Kind {
        Kind::StatusStatement
    }
    fn signer(&self) -> ReplicaId {
        self.replica
    }
}
