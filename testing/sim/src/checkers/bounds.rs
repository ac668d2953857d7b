//! Checks that no table in a replica exceeds its size limit (B1, B2). The limits are deliberately
//! repeated here, so that the check notices if a constant in the replica's code is changed or not
//! enforced.

use super::CheckResult;
use outvote_replica::{Sizes, Tunables};
use outvote_types::ReplicaId;
use outvote_types::limits::MAX_MESSAGE_BYTES;

/// Views whose votes are kept: the previous, the current and the next.
const VIEWS: usize = 3;
/// Slots above the committed block whose votes and headers are kept.
const SLOTS_AHEAD: usize = 256;
/// Slots up to the committed block whose votes are kept.
const SLOTS_BEHIND: usize = 64;
/// Missing blocks that are fetched concurrently, each with one outstanding request.
const NEEDS: usize = 64;
/// Blocks that are fetched individually.
const ONE_BY_ONE: usize = 2_048;
/// IDs of committed blocks, plus the ID of a state that was just installed.
const COMMITTED_IDS: usize = 8_192 + 1;
/// Committed blocks in memory.
const CACHED_BLOCKS: usize = 64;
/// Bytes of committed blocks in memory.
const CACHED_BYTES: usize = 4 << 20;
/// Batches that were found invalid.
const INVALID_BATCHES: usize = 256;
/// Kinds of evidence.
const RULES: usize = 7;
/// Checkpoints that are voted for at the same time.
const CHECKPOINTS: usize = 4;
/// Relays outstanding on a link, and places reserved for a peer (S).
const RELAYS: usize = 64;
/// Requests of one directly connected session.
const REQUESTS_PER_SESSION: usize = 64;
/// Requests that are watched for a relay.
const WATCHED: usize = 65_536;
/// Sessions whose nonces are remembered.
const SESSIONS: usize = 16_384;
/// Messages that wait for the disk.
const WITHHELD: usize = 4_096;
/// Frames of one peer that wait for their signatures to be checked.
const FRAMES_PER_PEER: usize = 4_096;
/// Jobs of one peer.
const JOBS_PER_PEER: usize = 8;
/// Outstanding state transfer requests to one peer.
const OPEN_FETCHES: usize = 4;

/// The names of the bounded tables.
const ROWS: [&str; 26] = [
    "slots with votes",
    "uncommitted blocks",
    "identities of committed blocks",
    "committed blocks in memory",
    "bytes of committed blocks in memory",
    "blocks that are obtained",
    "pieces that were asked for",
    "members without our next block",
    "invalid batches",
    "SUSPECTs",
    "VIEWCHANGEs",
    "pieces of evidence",
    "checkpoint votes of one member",
    "own state roots",
    "relays outstanding",
    "requests of own clients",
    "bytes of requests of own clients",
    "requests of one client",
    "relays of one peer",
    "requests watched for a relay",
    "sessions remembered",
    "messages that wait for the disk",
    "frames of one peer",
    "bytes of frames of one peer",
    "jobs of one peer",
    "open questions of a state transfer",
];

/// The bounds of one committee, in the order of [`ROWS`].
pub(super) struct BoundsChecker([usize; ROWS.len()]);

impl BoundsChecker {
    pub(super) const fn new(members: usize, tunables: &Tunables) -> Self {
        let own_requests = tunables.pool_requests_max;
        let own_request_bytes = tunables.pool_bytes_max;
        Self([
            VIEWS * (SLOTS_AHEAD + SLOTS_BEHIND),
            VIEWS * SLOTS_AHEAD + NEEDS + ONE_BY_ONE,
            COMMITTED_IDS,
            CACHED_BLOCKS,
            CACHED_BYTES,
            NEEDS,
            NEEDS,
            members,
            INVALID_BATCHES,
            members,
            members,
            members * RULES,
            CHECKPOINTS,
            CHECKPOINTS,
            RELAYS,
            own_requests,
            own_request_bytes,
            REQUESTS_PER_SESSION,
            RELAYS,
            WATCHED,
            SESSIONS,
            WITHHELD,
            FRAMES_PER_PEER,
            2 * MAX_MESSAGE_BYTES,
            JOBS_PER_PEER,
            members * OPEN_FETCHES,
        ])
    }

    pub(super) fn on_step(&self, replica: ReplicaId, sizes: &Sizes) -> CheckResult {
        // This runs after every step, so it only compares two arrays of numbers.
        let held = held(sizes);
        let Some(row) = held.iter().zip(&self.0).position(|(size, bound)| size > bound) else {
            return Ok(());
        };
        let what = ROWS[row];
        let size = held[row];
        let bound = self.0[row];
        Err(("bounds", format!("{replica} holds {size} of {bound} at most: {what}")))
    }
}

/// Returns the current size of each table, in the order of [`ROWS`].
const fn held(sizes: &Sizes) -> [usize; ROWS.len()] {
    let rules = &sizes.rules;
    [
        rules.slots,
        rules.uncommitted,
        rules.committed_ids,
        rules.cached_blocks,
        rules.cached_bytes,
        rules.needs,
        rules.asked,
        rules.gone,
        rules.invalid_batches,
        rules.suspects,
        rules.view_changes,
        rules.evidence,
        rules.checkpoint_votes,
        rules.own_roots,
        rules.relays,
        rules.own_requests,
        rules.own_request_bytes,
        rules.own_requests_of_one,
        rules.relayed_of_one,
        rules.watched,
        rules.sessions_remembered,
        sizes.withheld,
        sizes.frames_of_one,
        sizes.bytes_of_one,
        sizes.jobs_of_one,
        sizes.open_fetches,
    ]
}
