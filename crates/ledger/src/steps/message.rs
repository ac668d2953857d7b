//! What a ledger is told, and what it wants done.

use crate::archive::ArchivedBlock;
use crate::execution::SessionStanding;
use crate::result::Alarm;
use crate::state::CheckpointState;
use outvote_types::limits::MAX_KEY_BYTES;
use outvote_types::{Answer, Blob, Digest, FromLedger, PublicKey, ReplicaId, Sequence, ToLedger};
use std::sync::Arc;

/// Everything that can happen to a ledger.
pub enum Input<T> {
    /// Ordering said something.
    FromOrdering(ToLedger),
    /// Ask the application something.
    Query {
        /// Whose turn it takes (B3).
        asker: Option<u64>,
        /// What.
        question: Vec<u8>,
        /// To be answered once this block is executed.
        min_sequence: Sequence,
        /// To whom the answer goes.
        to: T,
    },
    /// Where does a session stand?
    Session {
        /// Its key.
        key: PublicKey,
        /// To whom the answer goes.
        to: T,
    },
    /// Answer a question, if one has its turn ([`Ledger::may_answer`](super::Ledger::may_answer)).
    Answer,
    /// Time passed, or another step was carried out.
    Tick,
}

impl<T> From<ToLedger> for Input<T> {
    fn from(told: ToLedger) -> Self {
        Self::FromOrdering(told)
    }
}

/// What was found for whoever asked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Found {
    /// The application's answer.
    Answer(Answer),
    /// Where the session stands.
    Session(SessionStanding),
}

/// Everything that a ledger can want done.
pub enum Output<T> {
    /// This block was executed and archived: tell clients now. A flush may follow (D6).
    Executed(Arc<ArchivedBlock>),
    /// The same of a block that was executed before, and was handed over again after a transfer:
    /// clients may not have been told.
    ExecutedBefore(Arc<ArchivedBlock>),
    /// Somebody asked this.
    Answer {
        /// Who.
        to: T,
        /// The last executed block.
        sequence: Sequence,
        /// What the state says after it.
        found: Found,
    },
    /// Tell ordering.
    ToOrdering(FromLedger),
    /// The log may drop the blocks below this one (C3).
    ReleaseLog {
        /// The first one that it keeps.
        below: Sequence,
    },
    /// Read a part of a state beside the ledger ([`CheckpointState::chunk`]), and have it sent to a
    /// peer.
    ReadState {
        /// To whom.
        to: ReplicaId,
        /// The state.
        state: Arc<CheckpointState>,
        /// Which bucket of it.
        bucket: u8,
        /// From behind this key on.
        after: Blob<MAX_KEY_BYTES>,
    },
    /// The state's digest, for people who compare replicas.
    Digest {
        /// After which block.
        sequence: Sequence,
        /// It.
        digest: Digest,
    },
    /// A state is being fetched. What comes of it ordering is told.
    FetchBegins {
        /// The checkpoint.
        checkpoint: Sequence,
        /// Whether a wrong state is replaced (C4).
        repair: bool,
    },
    /// A peer sent a part of a state that the quorum did not sign.
    Blame {
        /// Who.
        from: ReplicaId,
        /// What was wrong.
        why: &'static str,
    },
    /// People must hear of this.
    Alarm {
        /// In which block it happened.
        sequence: Sequence,
        /// What.
        alarm: Alarm,
    },
}
