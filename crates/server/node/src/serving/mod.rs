//! Serves clients, the other members and the program that embeds the node. It passes requests to an
//! [`Orderer`], and queries to the execution thread.
//!
//! | Module | Job |
//! | --- | --- |
//! | `clients` | Accepts requests and queries on the client port, and sends the signed replies |
//! | `embedding` | Gives the embedding program a handle of the running node |
//! | `feed` | Gives that program the blocks that the other members have confirmed |
//! | `blobs` | Stores and copies large values outside the log |
//! | `membership` | Coordinates membership changes, and lets new replicas join |
//! | `monitoring` | Polls the other members' status |
//! | `rules_approvals` | Collects the approvals of a newer rules version |
//!
//! All of them share one [`ServingState`].

mod attestation;
mod blobs;
mod clients;
mod embedding;
mod feed;
mod forwarding;
mod membership;
mod monitoring;
mod push;
mod push_config;
mod rules_approvals;
mod state;

pub(crate) use attestation::Attester;
pub use attestation::{Attestation, Subject};
pub(crate) use blobs::BLOB_KEYS;
pub use blobs::BlobConfig;
pub(crate) use blobs::byte_size;
pub(crate) use blobs::{BlobService, BlobWorkers, PIECE_BYTES, Pacer, Piece, PieceError};
use clients::status_statement;
pub(crate) use clients::{
    ClientPorts, ConnectionContext, DispatcherJob, DispatcherSender, LookupJob, Orderer, Replies, Services,
    SharedAdmission, accept, answerers, reply_on, serve_outside,
};
pub use embedding::{DemoHandle, ExecutedBlock, ExecutedBlocks, ExecutedRequest, ExecutedResult, NodeHandle};
pub(crate) use embedding::{ExecutedSender, Recorder};
pub use feed::{BlockFeed, FeedBlock, FeedFailure};
pub use membership::joining;
pub(crate) use membership::{MembershipService, PeerConnection, SharedMembership, Target, drive_membership};
pub use monitoring::clocks;
pub(crate) use monitoring::poll_members;
pub(crate) use push::forward_seen;
pub(crate) use push_config::PUSH_KEYS;
pub use push_config::PushConfig;
pub(crate) use rules_approvals::RulesTask;
pub use rules_approvals::approve_rules;
pub(crate) use state::ServingState;
