//! Serves clients and the program that embeds the node. This module handles client connections,
//! delivers results, and polls the other members' status.
//!
//! It passes requests to an [`Orderer`], and queries to the execution thread.

mod attestation;
mod blobs;
mod clients;
pub mod clocks;
mod directory;
mod evidence_exchange;
mod executed_blocks;
mod handle;
mod members;
mod membership;
mod orderer;
mod push;
pub mod recorder;
mod replies;
mod services;
mod state;
mod statement;
mod without_consensus;

pub use attestation::Attester;
pub use attestation::{Attestation, Subject};
pub use blobs::{BLOB_KEYS, BlobConfig, RateController};
pub use blobs::{BlobService, BlobWorkers, PIECE_BYTES, Pacer, Piece, PieceError};
pub use clients::{
    ClientPorts, ConnectionContext, DispatcherJob, DispatcherSender, LookupJob, SubscriberGuard, accept,
    answerers,
};
pub use clients::{CopyPolicy, QueueLatency};
use directory::directory_report;
pub use executed_blocks::ExecutedSender;
pub use executed_blocks::{ExecutedBlock, ExecutedBlocks, ExecutedRequest, ExecutedResult};
pub use handle::NodeHandle;
pub use members::poll_members;
pub use membership::joining;
pub use membership::{MembershipService, PeerConnection, SharedMembership, drive_membership};
pub use orderer::Orderer;
pub use push::forward_seen;
pub(crate) use recorder::Recorder;
pub use replies::Replies;
pub(crate) use replies::reply_on;
pub(crate) use services::Services;
pub use state::ServingState;
use statement::status_statement;
pub use without_consensus::serve_outside;
