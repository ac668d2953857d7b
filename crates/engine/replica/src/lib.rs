//! A complete replica without sockets, disk or threads. This crate is internal to Outvote;
//! applications should depend on `outvote` instead.
//!
//! It wraps the consensus state machine of `outvote-protocol` in a pipeline: decode, filter,
//! verify, decide, persist, sign and send. It does no I/O and reads no clock. The caller passes in
//! an [`Event`] and performs the returned [`Action`]s, so the simulator and the real node run the
//! same code.
//!
//! This crate alone enforces two guarantees:
//!
//! - A message that depends on a disk write is not sent until that write is durable. It is not
//!   signed before then either, except for a COMMIT that is the only waiting message.
//!
//! - The protocol never sees a message whose signatures have not been verified, either here or,
//!   for the requests of an endorsed block, by another honest replica (C20).

mod action;
mod counters;
mod declarer;
mod deferred;
mod delegation;
mod describe;
mod event;
mod filter;
mod frame;
mod gate;
mod intake;
mod outgoing;
mod replica;
mod reply_signer;
mod signer;
mod sizes;
mod state_fetches;
mod ticker;

pub use action::Action;
pub use counters::{Counters, MessageType};
pub use deferred::MAX_DEFERRED_PROPOSALS;
pub use describe::describe_message;
pub use event::{Event, JobId};
pub use frame::SharedFrame;
pub use intake::{
    INLINE_CHECKS, MAX_JOBS_PER_PEER, MAX_OPENED_BYTES_PER_PEER, MAX_OPENED_PER_PEER,
    MAX_WAITING_BYTES_PER_PEER, MAX_WAITING_FRAMES_PER_PEER,
};
pub use outgoing::{URGENT_RELAY_BYTES, is_perishable};
pub use outvote_protocol::{
    Config, InProgress, Justification, Note, Recipients, Record, Recovered, Space, StartupFacts, StartupStep,
    Status, Suspicion, Tunables, Voting, VotingState, WriteId, closing, entry, may_vote,
};
pub use outvote_types::checkpoint::FIRST_TICK_NONCE;
pub use replica::Replica;
pub use reply_signer::ReplySigner;
pub use sizes::Sizes;
