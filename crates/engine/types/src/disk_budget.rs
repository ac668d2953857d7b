//! Estimates the disk space that requests take, and describes what each replica owes for the
//! requests that it should not have let in (P19 to P23).

use crate::limits::MAX_ANSWER_BYTES;
use crate::{Block, ReplicaId, Request, WallTime};
use alloc::vec::Vec;

/// One mebibyte.
pub const MIB: u64 = 1 << 20;
/// One day in microseconds.
pub const DAY_US: u64 = 86_400_000_000;
/// The disk space of a block's header and votes.
pub const BLOCK_BYTES: u64 = 6_144;
/// The disk space of the responses to one request's ordered queries (E12).
pub const QUERY_BYTES: u64 = DISK_FACTOR * MAX_ANSWER_BYTES as u64;
/// P21, V27: the debt that a replica may have as a forwarder, and as a leader.
pub const REPLICA_BURST_BYTES: u64 = 32 * MIB;
/// The part of each such debt that is forgiven per day of agreed time.
pub const REPLICA_DAILY_BYTES: u64 = 32 * MIB;

/// A byte takes this many on disk: one in the log, and up to two in the database's pages.
const DISK_FACTOR: u64 = 3;
/// The disk space of an operation's result, index entries and session.
const OPERATION_BYTES: u64 = 768;
/// E12: the disk space of one long rejection, and of all long results in a block.
const REJECTION_BYTES: u64 = DISK_FACTOR * 4_096;
const BLOCK_RESULTS_BYTES: u64 = 16 * QUERY_BYTES;

/// Returns the disk space of this many operations with this many bytes in total.
#[must_use]
pub const fn stored_bytes(bytes: usize, operations: usize) -> u64 {
    bytes as u64 * DISK_FACTOR + operations as u64 * OPERATION_BYTES
}

/// Returns true if the request has an ordered query, whose response may be large.
#[must_use]
pub fn has_query(request: &Request) -> bool {
    request.body.operations.iter().any(|operation| operation.query)
}

/// Returns the most disk space that a request's long results can take (E12).
fn long_results_bytes(request: &Request) -> u64 {
    let rejections = request.body.operations.len() as u64 * REJECTION_BYTES;
    if has_query(request) { QUERY_BYTES } else { rejections.min(QUERY_BYTES) }
}

/// Returns the most that a request can be charged: it gets a block of its own, is stored twice
/// because it is held (E3), and has the longest possible results.
#[must_use]
pub fn highest_charge(request: &Request) -> u64 {
    let operations = request.body.operations.len();
    let once = stored_bytes(request.encoded_bytes() + 256 * operations, operations);
    2 * once + BLOCK_BYTES + long_results_bytes(request)
}

/// P23: returns the disk space that a block's requests and their results may take.
#[must_use]
pub fn block_space(block: &Block) -> u64 {
    let requests = block.batches.iter().flat_map(|batch| batch.requests.iter());
    let results: u64 = requests.map(long_results_bytes).sum();
    let bytes = usize::try_from(block.header.body.block_bytes()).unwrap_or(usize::MAX);
    stored_bytes(bytes, block.operations()) + results.min(BLOCK_RESULTS_BYTES)
}

/// The agreed times by which the members' debts will be forgiven, in the committee's order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReplicaDebts {
    /// P20: the debts for the blocks that they have proposed.
    pub leading: Vec<WallTime>,
    /// P20: the debts for the requests that they have forwarded to this replica. The replica's own
    /// entry covers everything that it has forwarded.
    pub forwarding: Vec<WallTime>,
}

impl ReplicaDebts {
    /// Returns what a replica owes as a leader at the agreed time `now`, in bytes.
    #[must_use]
    pub fn leading_bytes(&self, replica: ReplicaId, now: WallTime) -> u64 {
        owed_bytes(self.leading.get(replica.index()), now)
    }

    /// Returns what a replica owes as a forwarder at the agreed time `now`, in bytes.
    #[must_use]
    pub fn forwarding_bytes(&self, replica: ReplicaId, now: WallTime) -> u64 {
        owed_bytes(self.forwarding.get(replica.index()), now)
    }
}

fn owed_bytes(paid_at: Option<&WallTime>, now: WallTime) -> u64 {
    paid_at.map_or(0, |paid_at| paid_at.since(now) / (DAY_US / REPLICA_DAILY_BYTES))
}
