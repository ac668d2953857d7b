//! The inputs and outputs of a `Ledger`.

use crate::archive::ArchivedBlock;
use crate::execution::{Reading, SessionState};
use crate::result::Alarm;
use crate::state::{CheckpointState, ReadSet};
use outvote_admission::Executed;
use outvote_types::limits::MAX_KEY_BYTES;
use outvote_types::{Answer, Blob, Digest, FromLedger, PublicKey, ReplicaId, Sequence, ToLedger, WallTime};
use std::sync::Arc;

/// An event for a `Ledger` to process.
pub enum Input<T> {
    /// A message from consensus.
    FromOrdering(ToLedger),
    /// A client's query to the application.
    Query {
        /// Identifies the client, so that clients are served in turn (B3).
        requester: Option<u64>,
        /// The query, in the application's encoding.
        query: Vec<u8>,
        /// The query's caller, and how to answer it.
        reading: Reading,
        /// The query waits until this block has been executed.
        min_sequence: Sequence,
        /// The recipient of the response.
        to: T,
    },
    /// A request for the state of a session.
    Session {
        /// The session's public key.
        key: PublicKey,
        /// The recipient of the response.
        to: T,
    },
    /// Answers one queued query, if one is ready
    /// ([`Ledger::may_answer`](super::Ledger::may_answer)).
    Answer,
    /// A timer tick. It must also be sent after every other input.
    Tick,
}

impl<T> From<ToLedger> for Input<T> {
    fn from(message: ToLedger) -> Self {
        Self::FromOrdering(message)
    }
}

/// The response to a query or a session lookup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LookupResult {
    /// The application's response to a query.
    Answer(Answer),
    /// The response to a watched query, and the keys that the query read.
    Watched(Answer, ReadSet),
    /// The state of the requested session.
    Session(SessionState),
}

impl From<(Answer, Option<ReadSet>)> for LookupResult {
    fn from((answer, reads): (Answer, Option<ReadSet>)) -> Self {
        match reads {
            Some(reads) => Self::Watched(answer, reads),
            None => Self::Answer(answer),
        }
    }
}

/// An action that a `Ledger` requests, or an event that it reports.
pub enum Output<T> {
    /// The block that is reported next has been charged. Admission control must know of this
    /// before clients get their results (P17).
    Charged {
        /// The block's agreed time.
        time: WallTime,
        /// What became of the block's requests.
        requests: Vec<Executed>,
    },
    /// The block has been executed and archived. Reply to its clients now, because a flush may
    /// follow (D6).
    Executed(Arc<ArchivedBlock>),
    /// An already executed block was delivered again after a state transfer. Its clients may not
    /// have received their replies yet.
    ExecutedBefore(Arc<ArchivedBlock>),
    /// The response to a query or a session lookup.
    Answer {
        /// The recipient of the response.
        to: T,
        /// The last executed block at the time of the response.
        sequence: Sequence,
        /// The response, read from the state after that block.
        found: LookupResult,
    },
    /// A message for consensus.
    ToOrdering(FromLedger),
    /// The log may discard old blocks (C3).
    ReleaseLog {
        /// The first block that the log must keep.
        below: Sequence,
    },
    /// The log must erase old blocks from its files (C22). If it cannot, call
    /// [`Ledger::abandon_round`](super::Ledger::abandon_round).
    EraseLog {
        /// The first block that the log must keep.
        below: Sequence,
    },
    /// The database's file holds no byte of the old history any more (C24).
    Forgotten {
        /// The first block that was kept.
        below: Sequence,
        /// The agreed time up to which everything should be erased.
        cutoff: WallTime,
    },
    /// Read a chunk of a checkpoint's state outside the ledger's thread
    /// ([`CheckpointState::chunk`]), and send it to a peer.
    ReadState {
        /// The requesting peer.
        to: ReplicaId,
        /// The checkpoint's snapshot.
        state: Arc<CheckpointState>,
        /// The bucket to read.
        bucket: u8,
        /// The key after which the chunk starts.
        after: Blob<MAX_KEY_BYTES>,
    },
    /// A new state digest, which operators use to compare replicas.
    Digest {
        /// The block after which the digest was computed.
        sequence: Sequence,
        /// The state digest.
        digest: Digest,
    },
    /// A state transfer has started. Its outcome is reported to consensus.
    FetchBegins {
        /// The sequence number of the checkpoint being fetched.
        checkpoint: Sequence,
        /// Whether the transfer replaces a wrong state rather than an outdated one (C4).
        repair: bool,
    },
    /// A peer sent state data that does not match the certified checkpoint.
    Blame {
        /// The misbehaving peer.
        from: ReplicaId,
        /// A description of the mismatch.
        why: &'static str,
    },
    /// A problem with the application that operators should know about.
    Alarm {
        /// The block in which the problem occurred.
        sequence: Sequence,
        /// The problem.
        alarm: Alarm,
    },
}
