//! A replica's status report to clients. It is signed, so that untrusted parties can forward it
//! (R9).

use crate::bounded::{Blob, BoundedVec};
use crate::id::{ReplicaId, Sequence, View, WallTime};
use crate::signing::{Kind, Signable};
use borsh::{BorshDeserialize, BorshSerialize};

/// Maximum number of replicas listed in a status statement, which equals the largest committee
/// size.
const MAX_NAMED: usize = 128;
/// The prefix of a report name that requests a status statement.
const REPORT: &[u8] = b"statement:";

/// Random bytes chosen by a client. A status statement that contains them must have been made after
/// the client chose them, which proves freshness without relying on clocks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Challenge(pub [u8; 16]);

impl Challenge {
    /// Returns the report name to send in [`crate::ToReplica::Inspect`] to get a status statement
    /// with this challenge.
    #[must_use]
    pub fn report_name(&self) -> Blob<64> {
        Blob::new([REPORT, &self.0].concat()).unwrap_or_default()
    }

    /// Extracts the challenge from a report name. Returns `None` if the name refers to a different
    /// report.
    #[must_use]
    pub fn in_report_name(name: &[u8]) -> Option<Self> {
        name.strip_prefix(REPORT)?.try_into().ok().map(Self)
    }
}

/// A replica's report of its own state at one moment. The signature covers the message kind, so it
/// cannot be passed off as a vote, a query response or an approval.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct StatusStatement {
    /// The signer.
    pub replica: ReplicaId,
    /// The client's challenge, or zeros if the statement is shared between many clients.
    pub challenge: Challenge,
    /// The time of the statement, by the signer's clock.
    pub time: WallTime,
    /// The highest executed sequence number.
    pub executed: Sequence,
    /// The sequence number of the replica's lock, or of its last committed block if that is higher.
    /// The replica has not voted COMMIT for any final block above this number.
    pub locked: Sequence,
    /// The highest committed sequence number.
    pub committed: Sequence,
    /// The replica's current view.
    pub view: View,
    /// Whether the replica's persisted voting state is intact. If not, `locked` does not account
    /// for its earlier votes.
    pub may_vote: bool,
    /// Whether the replica abstains from PREPARE votes in this view.
    pub sitting_out: bool,
    /// Whether the replica's state diverged from the other replicas' and is being repaired.
    pub repairing: bool,
    /// Whether a write to the replica's disk is hanging.
    pub disk_stuck: bool,
    /// Whether the replica's clock differs from the majority's by more than the protocol allows.
    pub clock_wrong: bool,
    /// Whether a majority of the clocks that the replica knows about agree on the time.
    pub clocks_agree: bool,
    /// How far the replica's clock is ahead of the majority's, in microseconds, if known.
    pub clock_ahead_us: Option<i64>,
    /// The timestamp that new blocks carry, if it is ahead of the replicas' clocks.
    pub dated: Option<WallTime>,
    /// The members from which the replica has recently received messages, including itself.
    pub hears: BoundedVec<ReplicaId, MAX_NAMED>,
    /// The members against which the replica holds evidence. This list proves nothing, but tells a
    /// client where to fetch the evidence.
    pub accuses: BoundedVec<ReplicaId, MAX_NAMED>,
    /// `honest`, or the name of the misbehaviour that a demo replica was instructed to adopt.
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
