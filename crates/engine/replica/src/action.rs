//! The replica's outputs: the actions that it asks its caller to perform.

use crate::event::JobId;
use outvote_crypto::Check;
use outvote_protocol::{Note, Recipients, Record, WriteId};
use outvote_types::evidence::Charge;
use outvote_types::{EpochChangeProof, Evidence, Nonce, PublicKey, ReplicaId, ToLedger};
use std::sync::Arc;

/// An action for the node or the simulator to perform. A step's actions should be started in order,
/// but the caller need not wait for one to finish.
#[derive(Clone, Debug)]
pub enum Action {
    /// Append these records to the log as one group, fsync, and then report
    /// [`crate::Event::Durable`]. A failed write must stop the node (D20).
    Write {
        /// The ID of this write. Tickets increase.
        ticket: WriteId,
        /// The records, in order.
        records: Vec<Record>,
    },
    /// Send one canonically encoded [`outvote_types::Message`].
    Send {
        /// The recipients, which are never [`Recipients::Myself`].
        to: Recipients,
        /// Whether to use the priority connection, which bulk data never blocks. Proposals of any
        /// size use it, so that a state transfer cannot delay them
        /// (`docs/adr/consensus.md#proposals-use-the-priority-connection`).
        urgent: bool,
        /// The encoded message, shared by all recipients.
        frame: Arc<[u8]>,
    },
    /// Verify these signatures on another thread, and then report [`crate::Event::Checked`].
    Verify {
        /// The ID to report with the results.
        job: JobId,
        /// The peer that sent the signatures, so that the caller can schedule peers fairly (B3).
        from: ReplicaId,
        /// The signatures to verify.
        checks: Vec<Check>,
    },
    /// Pass this input to the ledger.
    ToLedger(ToLedger),
    /// The epoch has ended, and its final block has been passed to the ledger. This is reported
    /// once, and every signature in the proof is verified.
    Ended(Box<EpochChangeProof>),
    /// Tell a client that its request was rejected.
    Refuse {
        /// The client's session key.
        session: PublicKey,
        /// The rejected request's nonce.
        nonce: Nonce,
        /// Whether a later retry may succeed.
        busy: bool,
    },
    /// Store and report evidence that a replica lied.
    Accuse {
        /// The signed messages that prove the lie.
        evidence: Box<Evidence>,
        /// The accused replica and the rule that it broke.
        charge: Charge,
    },
    /// A diagnostic event for operators, tests and traces.
    Note(Note),
}
