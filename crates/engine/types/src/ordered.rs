//! The entire interface between consensus and the ledger. Consensus sends [`ToLedger`] messages
//! with committed blocks, and the ledger reports its execution progress in [`FromLedger`] messages.

use crate::{
    Block, Certificate, CheckpointCertificate, Data, Digest, Epoch, Fetch, Header, Nonce, PublicKey,
    ReplicaId, Request, Sequence, SignedHeader, WallTime,
};
use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// A committed block. Blocks are delivered in order and without gaps, even across epochs.
#[derive(Clone, Debug)]
pub struct OrderedBlock {
    /// The block's ID.
    pub id: Digest,
    /// The block's header and batches.
    pub block: Arc<Block>,
    /// The block's own commit certificate. `None` if the block was committed by the certificate of
    /// a later block.
    pub certificate: Option<Certificate>,
}

impl OrderedBlock {
    /// Returns the block's header.
    #[must_use]
    pub fn header(&self) -> &Header {
        &self.block.header.body
    }

    /// Returns the epoch in which the block was ordered. Its certificate must be verified with that
    /// epoch's committee.
    #[must_use]
    pub fn epoch(&self) -> Epoch {
        self.header().epoch
    }

    /// Returns the block's sequence number.
    #[must_use]
    pub fn sequence(&self) -> Sequence {
        self.header().sequence
    }
}

/// A block without requests that has not been committed. Its effect on the state is that of the
/// timers that are due at its time (E14).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PlannedBlock {
    /// The ID of the block that it extends.
    pub parent: Digest,
    /// Its timestamp.
    pub time: WallTime,
}

/// A message from consensus to the ledger.
#[derive(Clone, Debug)]
pub enum ToLedger {
    /// The next committed block, to be executed and archived.
    Ordered(Arc<OrderedBlock>),
    /// Names the replicas that have forwarded requests of the block that follows (P20).
    Forwarded {
        /// The block's sequence number.
        sequence: Sequence,
        /// The digest of each forwarded request, and the replica that has forwarded it.
        requests: Vec<(Digest, ReplicaId)>,
    },
    /// A commit certificate that arrived after its block, to be archived.
    Certified(Certificate),
    /// A checkpoint has become stable, so older snapshots may be deleted.
    Stable {
        /// The stable checkpoint's certificate.
        certificate: CheckpointCertificate,
        /// The lowest block that must be retained because peers may still fetch it.
        retain_from: Sequence,
    },
    /// The certificate of this stable checkpoint is durable in the log, so a restart will know it
    /// (C15).
    StableLogged(Sequence),
    /// Asks for the state root that this block would produce (H41). The response is
    /// [`FromLedger::Previewed`], unless the block's parent is not the last executed block.
    Preview(PlannedBlock),
    /// A peer has requested data that only the archive or the state contains. The response is
    /// [`FromLedger::Served`].
    Serve {
        /// The requesting peer.
        to: ReplicaId,
        /// The peer's request.
        fetch: Fetch,
    },
    /// Starts a state transfer for this checkpoint. The transfer ends with
    /// [`FromLedger::StateInstalled`], or with [`FromLedger::StateKept`] if it is abandoned.
    FetchState {
        /// The certificate against which the fetched state is verified.
        certificate: CheckpointCertificate,
        /// True if the local state is wrong rather than merely outdated. In that case the ledger
        /// must not fall back to it (C4).
        repair: bool,
    },
    /// A peer's response during state transfer: a manifest, a bucket chunk, or `Gone`. Its
    /// signatures have been verified, but its contents must still be checked against the state
    /// root.
    StateData {
        /// The responding peer.
        from: ReplicaId,
        /// The peer's response.
        data: Data,
    },
}

/// A message from the ledger to consensus.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FromLedger {
    /// A block was executed.
    Executed {
        /// The epoch in which the block was ordered.
        epoch: Epoch,
        /// The block's sequence number.
        sequence: Sequence,
        /// The state root after the block, if a checkpoint is due. The state may not be durable
        /// yet.
        state_root: Option<Digest>,
    },
    /// Requests in an executed block that were deferred without changing their session, so they may
    /// be ordered again (E6, E9).
    PutOff {
        /// The block's sequence number.
        sequence: Sequence,
        /// The requests, by session and nonce.
        requests: Vec<(PublicKey, Nonce)>,
    },
    /// Requests from executed blocks that came too early and could not be held. Their turn has now
    /// come, so they should be ordered again (P13).
    Resubmit(Vec<Request>),
    /// The time of the application's earliest timer, or `None` if it has no timer any more. The
    /// time is 0 after each block that leaves a timer which any further block would fire (E15).
    NextTimer(Option<WallTime>),
    /// The replicas' debts have changed (P20). This comes before the report of the block that has
    /// changed them.
    Debts(crate::disk_budget::ReplicaDebts),
    /// Asks for a checkpoint request to be submitted (C27).
    RequestCheckpoint,
    /// The instructions that follow from the agreed logic have changed (E24, E25).
    Logic(crate::logic::LogicReport),
    /// A block was not executed, because the program lacks its logic or that of an earlier block
    /// (E26). Only a state transfer ends this.
    Skipped {
        /// The block's sequence number.
        sequence: Sequence,
        /// True if a declaration in the block makes the next stable checkpoint worth fetching.
        wants_state: bool,
    },
    /// A checkpoint's snapshot is durable. The replica votes for it once its log is, too (D5).
    CheckpointTaken {
        /// The sequence number of the checkpoint's block.
        sequence: Sequence,
        /// The state root at the checkpoint.
        state_root: Digest,
    },
    /// The response to [`ToLedger::Preview`].
    Previewed {
        /// The block that was asked about.
        block: PlannedBlock,
        /// The state root that executing it would produce.
        state_root: Digest,
    },
    /// A state that was fetched from peers is installed and durable.
    StateInstalled {
        /// The certificate against which the state was verified.
        certificate: CheckpointCertificate,
        /// The header of the checkpoint's block.
        header: Box<SignedHeader>,
    },
    /// The state transfer was abandoned, and execution continues from the local state.
    StateKept {
        /// The header of the last executed block; `None` at genesis.
        header: Option<Box<SignedHeader>>,
    },
    /// Asks for a state transfer request to be sent to a peer.
    FetchState {
        /// The peer to ask.
        to: ReplicaId,
        /// The request to send.
        fetch: Fetch,
    },
    /// The response to a peer's fetch request is ready.
    Served {
        /// The requesting peer.
        to: ReplicaId,
        /// The response to send.
        data: Data,
    },
}
