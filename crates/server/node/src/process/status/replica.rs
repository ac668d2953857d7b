//! The entries of a status that describe single replicas and their proven lies.

use outvote_types::{Digest, Epoch, PublicKey, ReplicaId, Sequence};
use serde::{Deserialize, Serialize};

/// The status of one replica.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct ReplicaStatus {
    /// The replica's index in the committee.
    pub id: u16,
    /// The replica's process ID, if it runs on the reporting replica's machine and has announced
    /// the ID. Otherwise 0.
    pub pid: u32,
    /// The address to which replicas and clients connect.
    pub address: String,
    /// The address of the replica's HTTP server.
    pub http: String,
    /// True if the reporting replica is connected to this replica and has received data from it in
    /// the last ten seconds.
    pub reachable: bool,
    /// The time since which the replica has been unreachable, in microseconds since the Unix epoch.
    pub away_since_us: Option<u64>,
    /// True if the replica is the leader of its current view.
    pub leader: bool,
    /// The replica's current view.
    pub view: u64,
    /// The sequence number of the last committed block.
    pub committed: u64,
    /// The sequence number of the last executed block.
    pub executed: u64,
    /// The sequence number of the latest stable checkpoint.
    pub stable_checkpoint: u64,
    /// The replica's state digest in hexadecimal, or an empty string if unknown.
    pub state_digest: String,
    /// The sequence number at which `state_digest` was computed.
    pub state_digest_at: u64,
    /// True if the replica abstains from PREPARE votes in this view because it has restarted.
    pub sitting_out: bool,
    /// True if the replica may never vote with its key again, because its persisted voting state is
    /// lost.
    pub observer: bool,
    /// Whether the replica may vote, according to the replica itself. `None` if it has not been
    /// heard from yet.
    pub may_vote: Option<bool>,
    /// How far the replica's clock is ahead of the majority's, in microseconds. Negative if it is
    /// behind, and `None` if unknown.
    pub clock_ahead_us: Option<i64>,
    /// True if the clock offset exceeds what the protocol allows, which costs the cluster this
    /// replica's vote.
    pub clock_wrong: bool,
    /// True if the replica's state differed from the quorum's and is being repaired.
    pub repairing: bool,
    /// True if a disk write has been stuck for several seconds. The replica sends nothing that
    /// depends on the write until it completes.
    pub disk_stuck: bool,
    /// How often the reporting replica has detected a second process with this replica's keys and
    /// told it to stop.
    pub twins_met: u64,
    /// `honest`, or the behaviour that `outvote traitor` switched on.
    pub behaviour: String,
    /// The number of views that the replica has entered since it started.
    pub view_changes: u64,
    /// The number of requests that wait to be ordered.
    pub pending: usize,
}

/// A proof that a member has misbehaved.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct EvidenceStatus {
    /// The proof's ID.
    pub id: Digest,
    /// The current number of the accused replica. Inside a proof from an earlier epoch, it may
    /// have a different number.
    pub accused: u16,
    /// The protocol rule that the replica broke.
    pub rule: String,
    /// The view in which the replica broke the rule.
    pub view: u64,
    /// The sequence number at which the replica broke the rule.
    pub sequence: u64,
    /// The canonical bytes of the evidence, hexadecimal, for `outvote evidence verify`.
    pub proof: String,
}

/// A proof against a replica that is no longer a member.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct FormerEvidence {
    /// The proof's ID.
    pub id: Digest,
    /// The epoch in which the replica lied.
    pub epoch: u64,
    /// The replica's consensus key.
    pub accused_key: PublicKey,
    /// The canonical bytes of the evidence in hexadecimal.
    pub proof: String,
}

/// A block with a forged client signature, for which other replicas have voted. That takes more
/// liars than the cluster tolerates.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Forgery {
    /// The block's sequence number.
    pub block: u64,
    /// The epoch in which the block was proposed.
    pub epoch: u64,
    /// The ID that the block's leader had in that epoch.
    pub leader: u16,
}

impl Forgery {
    pub(crate) const fn new(epoch: Epoch, block: Sequence, leader: ReplicaId) -> Self {
        Self { block: block.0, epoch: epoch.0, leader: leader.0 }
    }
}
