//! Catching up: how a lagging replica fetches missing blocks or state, and serves them to its
//! peers.
//!
//! Peers may lie, so all fetched data is checked against a hash or a certificate.

mod missing_blocks;
mod piece_fetch;
mod range;

mod fetch;
mod missing_batches;
mod retransmit;
mod unseen;

mod checkpoints;
mod state_transfer;

pub(crate) use checkpoints::Checkpoints;
pub(crate) use missing_blocks::CatchUp;
