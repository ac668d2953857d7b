//! A summary of a replica's state, for monitoring and tests.

use outvote_types::{Digest, Rank, ReplicaId, Sequence, View, WallTime};

/// A summary of a replica's consensus state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Status {
    /// The current view.
    pub view: View,
    /// The current view's leader.
    pub leader: ReplicaId,
    /// Whether the view change has finished, so that voting is possible.
    pub normal: bool,
    /// Whether this replica abstains from PREPARE votes because it restarted in this view.
    pub sitting_out: bool,
    /// Whether this replica is an observer, which never votes.
    pub observer: bool,
    /// Whether this replica is waiting for its peers before its first vote in the epoch (H16).
    pub entering: bool,
    /// The rank of the lock, which is the highest certificate.
    pub high_rank: Rank,
    /// The highest sequence number proposed or voted for.
    pub voted: Sequence,
    /// The highest committed sequence number.
    pub committed: Sequence,
    /// The ID of the highest committed block.
    pub committed_id: Digest,
    /// That block's timestamp. It may be ahead of all clocks if they were set back (W3).
    pub committed_time: WallTime,
    /// The highest executed sequence number.
    pub executed: Sequence,
    /// The sequence number of the latest stable checkpoint.
    pub stable: Sequence,
    /// The current view timeout, in microseconds.
    pub timeout_us: u64,
    /// The number of pending requests for which this replica is responsible.
    pub pending: usize,
    /// The number of views entered since startup.
    pub view_changes: u64,
    /// Whether the state differs from the other replicas' and is being repaired.
    pub diverged: bool,
}
