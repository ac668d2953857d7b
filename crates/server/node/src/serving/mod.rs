//! Serves clients and the program that embeds the node. This module handles client connections,
//! delivers results, and polls the other members' status.
//!
//! It passes requests to an [`Orderer`], and queries to the execution thread.

mod attestation;
mod blobs;
mod clients;
pub mod clocks;
mod confirmation_report;
mod demo_handle;
mod directory;
mod evidence_exchange;
mod executed_blocks;
mod feed;
mod forwarding;
mod handle;
mod members;
mod membership;
mod orderer;
mod push;
mod push_config;
mod reaching;
mod recorder;
mod replies;
mod rules_approvals;
mod services;
mod state;
mod statement;
mod without_consensus;

pub(crate) use attestation::Attester;
pub use attestation::{Attestation, Subject};
pub(crate) use blobs::BLOB_KEYS;
pub use blobs::BlobConfig;
pub(crate) use blobs::byte_size;
pub(crate) use blobs::{BlobService, BlobWorkers, PIECE_BYTES, Pacer, Piece, PieceError};
pub(crate) use clients::{
    ClientPorts, ConnectionContext, DispatcherJob, DispatcherSender, LookupJob, SharedAdmission, accept,
    answerers,
};
pub use demo_handle::DemoHandle;
use directory::directory_report;
pub(crate) use executed_blocks::ExecutedSender;
pub use executed_blocks::{ExecutedBlock, ExecutedBlocks, ExecutedRequest, ExecutedResult};
pub use feed::{BlockFeed, FeedBlock, FeedFailure};
pub use handle::NodeHandle;
pub(crate) use members::poll_members;
pub use membership::joining;
pub(crate) use membership::{MembershipService, PeerConnection, SharedMembership, Target, drive_membership};
pub(crate) use orderer::Orderer;
pub(crate) use push::forward_seen;
pub(crate) use push_config::PUSH_KEYS;
pub use push_config::PushConfig;
pub(crate) use recorder::Recorder;
pub(crate) use replies::{Replies, reply_on};
pub(crate) use rules_approvals::RulesTask;
pub use rules_approvals::approve_rules;
pub(crate) use services::Services;
pub(crate) use state::ServingState;
use statement::status_statement;
pub(crate) use without_consensus::serve_outside;
