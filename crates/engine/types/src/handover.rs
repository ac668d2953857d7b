//! Migration to a new cluster. The old committee signs a snapshot of its final state and authorises
//! a successor to continue from it.

use crate::approval::Approval;
use crate::block::{Header, SignedHeader};
use crate::bounded::{Blob, BoundedVec};
use crate::checkpoint::CheckpointCertificate;
use crate::codec::encode;
use crate::committee::Committee;
use crate::digest::Digest;
use crate::id::{ReplicaId, Sequence, WallTime};
use crate::limits::{MAX_REPLICAS, STATE_BUCKETS};
use crate::signing::{PublicKey, Signature};
use borsh::{BorshDeserialize, BorshSerialize};

/// Maximum number of past handovers that are kept. A browser that has missed more than this must
/// ask its user whether to trust the new cluster.
pub const MAX_HANDOVERS: usize = 16;
/// Maximum length of an application's name in bytes.
pub const MAX_APPLICATION_NAME_BYTES: usize = 64;

/// The offset between the protocol's block numbers and the application's.
///
/// A cluster that continues from a snapshot numbers its blocks from 1 again. The application sees a
/// continuous numbering instead, so a block number and a position identify an operation
/// permanently. The offset is zero in a cluster that did not start from a snapshot.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize,
)]
pub struct SequenceOffset {
    /// The application's number for the last block of the previous cluster.
    pub sequence: Sequence,
    /// The timestamp of the previous cluster's last block.
    pub time: WallTime,
}

impl SequenceOffset {
    /// Converts a protocol sequence number to the application's block number.
    #[must_use]
    pub const fn number_of(&self, block: Sequence) -> Sequence {
        self.sequence.plus(block.0)
    }

    /// Converts an application block number to a protocol sequence number. Returns `None` if a
    /// previous cluster ordered the block.
    #[must_use]
    pub const fn block(&self, number: Sequence) -> Option<Sequence> {
        if self.sequence.0 > 0 && number.0 <= self.sequence.0 {
            return None;
        }
        Some(Sequence(number.0 - self.sequence.0))
    }

    /// Returns the timestamp that the application sees for a block. This is the block's own
    /// timestamp, unless the new cluster's clocks are behind the old one's. The result increases
    /// with every block, even across a handover.
    #[doc(hidden)]
    #[must_use]
    pub fn time_of(&self, block: Sequence, time: WallTime) -> WallTime {
        if self.sequence.0 == 0 { time } else { time.max(self.time.plus(block.0)) }
    }

    /// Returns the origin for a successor cluster that continues after the block `header`.
    #[must_use]
    pub fn after(&self, header: &Header) -> Self {
        let sequence = header.sequence;
        let time = header.time;
        Self { sequence: self.number_of(sequence), time: self.time_of(sequence, time) }
    }
}

/// The record that a committee signs when it stops, so that a successor cluster can continue from
/// its state. The record's digest becomes the successor's genesis salt, so all of the successor's
/// signatures cover it.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct HandoverRecord {
    /// The outgoing committee.
    pub committee: Committee,
    /// The checkpoint certificate for the outgoing committee's final state.
    pub checkpoint: CheckpointCertificate,
    /// The block number and time from which the successor continues.
    pub origin: SequenceOffset,
    /// The key whose holder may designate the successor. A checkpoint alone cannot authorise a
    /// successor, because every replica has checkpoints.
    pub successor_key: PublicKey,
    /// The signatures of a quorum of members on an [`Approval`] of this handover, in ascending
    /// order of replica ID.
    pub approvals: BoundedVec<(ReplicaId, Signature), MAX_REPLICAS>,
    /// Random bytes, chosen separately for each successor.
    pub salt: [u8; 32],
}

impl HandoverRecord {
    /// Returns the message that `replica` signs to approve the handover.
    #[must_use]
    pub fn approval_of(&self, replica: ReplicaId) -> Approval {
        let CheckpointCertificate { sequence, id, state_root, .. } = &self.checkpoint;
        let what = (*sequence, *id, *state_root, self.origin, self.successor_key);
        let statement = Digest::of_parts(&[b"outvote/handover", &encode(&what)]);
        Approval { replica, time: self.origin.time, statement }
    }

    /// Returns the record's digest, which is the successor committee's genesis salt.
    #[must_use]
    pub fn digest(&self) -> Digest {
        Digest::of_parts(&[b"outvote/successor", &encode(self)])
    }
}

/// A migration certificate: a handover record together with the signature that designates the
/// successor cluster.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct MigrationCertificate {
    /// The record signed by the outgoing committee.
    pub record: HandoverRecord,
    /// The successor key's signature on [`MigrationCertificate::naming`]. If it is missing, the
    /// state was imported without authorisation, and clients of the old cluster do not follow
    /// automatically.
    pub signature: Option<Signature>,
}

impl MigrationCertificate {
    /// Returns the message that the successor key signs, in the old committee's signing domain, to
    /// designate `successor`.
    #[doc(hidden)]
    #[must_use]
    pub fn naming(successor: &Committee) -> Approval {
        let statement = Digest::of_parts(&[b"outvote/named", &successor.cluster_id().0]);
        Approval { replica: ReplicaId(0), time: WallTime(0), statement }
    }
}

/// The most recent handovers that led to a committee, newest first.
pub type Handovers = BoundedVec<MigrationCertificate, MAX_HANDOVERS>;

/// The header of a snapshot file. The state's key-value pairs follow it.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SnapshotHead {
    /// The name of the application that the state belongs to, in UTF-8.
    pub application: Blob<MAX_APPLICATION_NAME_BYTES>,
    /// The handover record that the members signed. Its salt is only chosen when a successor is
    /// created.
    pub record: HandoverRecord,
    /// The header of the last block.
    pub header: SignedHeader,
    /// The digest of each bucket, which the checkpoint's state root covers.
    pub buckets: BoundedVec<Digest, STATE_BUCKETS>,
    /// The handovers that led to the committee that wrote this snapshot.
    pub earlier: Handovers,
}

impl SnapshotHead {
    /// Returns the block numbering offset of the committee that wrote this snapshot.
    #[must_use]
    pub fn origin(&self) -> SequenceOffset {
        origin_of(&self.earlier)
    }
}

/// Returns the block numbering offset of the committee that `handovers` led to.
#[must_use]
pub fn origin_of(handovers: &[MigrationCertificate]) -> SequenceOffset {
    handovers.first().map(|latest| latest.record.origin).unwrap_or_default()
}
