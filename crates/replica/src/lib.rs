//! Ring 2: a whole replica without its sockets, disk and threads: bytes in and bytes out.
//!
//! It puts the steps of one replica in order: decode, pre-filter, verify, decide (ring 1,
//! `outvote-protocol`), persist, sign, send. It does no I/O, has no clock and no threads: an
//! [`Event`] goes in, [`Action`]s come out, and the owner of the sockets and the disk carries them
//! out. The simulator and the node run exactly this code.
//!
//! Two promises are kept here and nowhere else: nothing that ring 1 gates on a ticket leaves before
//! that ticket is durable (nor is it signed before, but for a COMMIT that alone waits), and ring 1
//! never sees a message whose signatures were not checked.

mod action;
mod counters;
mod describe;
mod event;
mod frame;
mod gate;
mod intake;
mod outgoing;
mod replica;
mod reply_signer;
mod signer;
mod sizes;
mod state_fetches;

pub use action::Action;
pub use counters::{Counters, MessageType};
pub use describe::in_words;
pub use event::{Event, JobId};
pub use frame::SharedFrame;
pub use intake::{
    IN_PLACE_CHECKS, MAX_JOBS_PER_PEER, MAX_OPENED_BYTES_PER_PEER, MAX_OPENED_PER_PEER,
    MAX_WAITING_BYTES_PER_PEER, MAX_WAITING_FRAMES_PER_PEER,
};
pub use outgoing::URGENT_RELAY_BYTES;
pub use outvote_protocol::{
    Config, Entry, Found, Justification, Note, Promise, Recipients, Record, Recovered, Status, Suspicion,
    Ticket, Tunables, Voting, closing, entry, may_vote,
};
pub use replica::Replica;
pub use reply_signer::ReplySigner;
pub use sizes::Sizes;
