//! Serves clients, the other members and the program that embeds the node. It passes requests to an
//! [`Orderer`], and queries to the execution thread.
//!
//! | Module | Job |
//! | --- | --- |
//! | `clients` | Accepts requests and queries on the client port, and sends the signed replies |
//! | `embedding` | Gives the embedding program a handle of the running node |
//! | `feed` | Gives that program the blocks that the other members have confirmed |
//! | `extension` | Serves the application's own tasks: their settings, status and messages |
//! | `blobs` | Stores and copies large values outside the log |
//! | `membership` | Coordinates membership changes, and lets new replicas join |
//! | `monitoring` | Polls the other members' status |
//! | `rules_approvals` | Collects the approvals of a newer rules version |
//!
//! All of them share one [`ServingState`].

mod blobs;
mod clients;
mod embedding;
mod extension;
mod feed;
mod membership;
mod monitoring;
mod rules_approvals;
mod state;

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
pub use extension::{
    Attestation, ClientCall, Connection, SendError, Subject, attest, broadcast, is_reachable,
    publish_status_part, receive, receive_broadcasts, receive_client_calls, section, signed_changes,
};
pub(crate) use extension::{Attester, send_broadcasts};
pub use feed::{BlockFeed, FeedBlock, FeedFailure};
pub use membership::joining;
pub(crate) use membership::{MembershipService, PeerConnection, SharedMembership, Target, drive_membership};
pub use monitoring::clocks;
pub(crate) use monitoring::poll_members;
pub(crate) use rules_approvals::RulesTask;
pub use rules_approvals::{approve_rules, approve_rules_at_once};
pub(crate) use state::ServingState;
