//! Everything that a replica can ask for.

use crate::event::JobId;
use outvote_crypto::Check;
use outvote_protocol::{Note, Recipients, Record, Ticket};
use outvote_types::evidence::Charge;
use outvote_types::{BorderProof, Evidence, Nonce, PublicKey, ReplicaId, ToLedger};
use std::sync::Arc;

/// One effect, for ring 3 or the simulator to carry out. The order within one step is the order in
/// which they are meant; nothing in it has to be waited for.
#[derive(Clone, Debug)]
pub enum Action {
    /// Append these records as one group, flush, then say [`crate::Event::Durable`]. A failed write
    /// stops the node (D20).
    Write {
        /// The group's name; tickets rise.
        ticket: Ticket,
        /// The records, in order.
        records: Vec<Record>,
    },
    /// Send these bytes: one canonical [`outvote_types::Message`].
    Send {
        /// To whom; never [`Recipients::Myself`].
        to: Recipients,
        /// Whether it travels on the connection that bulk data never blocks. Proposals do, whatever
        /// their size, so that no state transfer ever delays one (ADR 0005).
        urgent: bool,
        /// The bytes, encoded once and shared by all recipients.
        frame: Arc<[u8]>,
    },
    /// Check these signatures on some other thread, then say [`crate::Event::Checked`].
    Verify {
        /// The job's name.
        job: JobId,
        /// Who brought them: peers are to take turns (B3).
        from: ReplicaId,
        /// The signatures.
        checks: Vec<Check>,
    },
    /// Tell the ledger.
    ToLedger(ToLedger),
    /// The epoch is over, and the ledger has been told of its border. Said once; every signature
    /// in the proof holds.
    Ended(Box<BorderProof>),
    /// A request of our client was refused.
    Refuse {
        /// The session.
        session: PublicKey,
        /// Its nonce.
        nonce: Nonce,
        /// Whether trying again later may help.
        busy: bool,
    },
    /// Proof of misbehaviour: keep it, show it.
    Accuse {
        /// The signed bytes.
        evidence: Box<Evidence>,
        /// What they say.
        charge: Charge,
    },
    /// Something that people, tests and traces may want to know.
    Note(Note),
}
