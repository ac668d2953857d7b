//! What ordering and the ledger tell each other; neither knows more of the other. The ledger hears
//! [`ToLedger`] which blocks are agreed on, and ordering [`FromLedger`] how far they are executed.

use crate::{
    Block, Certificate, CheckpointCertificate, Data, Digest, Epoch, Fetch, Header, Nonce, PublicKey,
    ReplicaId, Sequence, SignedHeader,
};
use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// A block whose place is final. They come in order, without gaps, also from one epoch to the next.
#[derive(Clone, Debug)]
pub struct Ordered {
    /// Its identity.
    pub id: Digest,
    /// Its header with epoch, sequence and time, and its batches.
    pub block: Arc<Block>,
    /// The proof of its place: its own COMMIT certificate. `None` while a later block's covers it.
    pub certificate: Option<Certificate>,
}

impl Ordered {
    /// Its header.
    #[must_use]
    pub fn header(&self) -> &Header {
        &self.block.header.body
    }

    /// In which epoch it was ordered: that committee's keys judge its certificate.
    #[must_use]
    pub fn epoch(&self) -> Epoch {
        self.header().epoch
    }

    /// Its place.
    #[must_use]
    pub fn sequence(&self) -> Sequence {
        self.header().sequence
    }
}

/// What the ledger hears from ordering.
#[derive(Clone, Debug)]
pub enum ToLedger {
    /// The next block of the agreed order, to be executed and archived.
    Ordered(Arc<Ordered>),
    /// A COMMIT certificate that came later than its block, to be archived.
    Certified(Certificate),
    /// A checkpoint became stable: older snapshots may go.
    Stable {
        /// The proof.
        certificate: CheckpointCertificate,
        /// The lowest block that peers may still want from the log.
        retain_from: Sequence,
    },
    /// A peer asks for what only the archive or the state holds. [`FromLedger::Served`] answers.
    Serve {
        /// Who asks.
        to: ReplicaId,
        /// For what.
        fetch: Fetch,
    },
    /// Fetch the state of this checkpoint from peers. [`FromLedger::StateInstalled`] ends it, or
    /// [`FromLedger::StateKept`] if it comes to nothing.
    FetchState {
        /// The proof of what the state must be.
        certificate: CheckpointCertificate,
        /// Whether ours is wrong, and not just old: then it must not be gone back to (C4).
        repair: bool,
    },
    /// A peer's answer for that: a manifest, a bucket, or "gone". Its signatures hold; its bytes
    /// are still to be compared with the state root.
    StateData {
        /// Who answered.
        from: ReplicaId,
        /// With what.
        data: Data,
    },
}

/// What ordering hears from the ledger.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FromLedger {
    /// A block was executed.
    Executed {
        /// The epoch in which it was ordered.
        epoch: Epoch,
        /// Its place.
        sequence: Sequence,
        /// The state's root after it, where a checkpoint is due. It need not be durable.
        state_root: Option<Digest>,
    },
    /// Requests that an executed block ordered, and that left their session as it was (E6, E9).
    PutOff {
        /// The block's place.
        sequence: Sequence,
        /// The requests, by session and nonce.
        requests: Vec<(PublicKey, Nonce)>,
    },
    /// The snapshot of a checkpoint is durable, and may be voted for (D5).
    CheckpointTaken {
        /// The block's place.
        sequence: Sequence,
        /// The state's root.
        state_root: Digest,
    },
    /// A state that was fetched from peers is installed and durable.
    StateInstalled {
        /// The checkpoint that proved it.
        certificate: CheckpointCertificate,
        /// The header of the checkpoint's block.
        header: Box<SignedHeader>,
    },
    /// No state was fetched after all; our own one goes on.
    StateKept {
        /// The header of the last executed block; `None` at genesis.
        header: Option<Box<SignedHeader>>,
    },
    /// A peer is to be asked for a part of a state.
    FetchState {
        /// Whom.
        to: ReplicaId,
        /// For what.
        fetch: Fetch,
    },
    /// A peer's question is answered.
    Served {
        /// Who asked.
        to: ReplicaId,
        /// What was found.
        data: Data,
    },
}
