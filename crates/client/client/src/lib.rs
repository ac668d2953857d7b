//! The asynchronous client, built on Tokio and TLS. This crate is internal to Outvote: use its
//! re-exports in the `outvote` crate.
//!
//! [`Client::builder`] connects to a committee. All clones and all sessions of a [`Client`] share
//! the same connections. One task, the driver, owns the sans-I/O session pool from
//! `outvote-session`, and one further task serves each connection. They communicate through
//! channels, except for the queue of [`Client::execute`]. The client works even if up to `f`
//! replicas are offline or lying from the start.

mod discovery;
mod error;
mod random;

mod command;
mod first_contact;
mod latest_committee;
mod link;
mod route_messages;
mod send_queue;
mod waiting_submissions;

mod driver;
mod driver_links;
mod driver_watches;
mod expiries;
mod external_signer;
mod heartbeat;
mod reachability;

mod batching;
mod block_stream;
mod builder;
mod busy_warning;
mod callers;
mod client;
mod forgotten_blocks;
mod queries;
mod relay;
mod session_end;
mod submission;
mod watch;

mod blobs;
mod outbox;

pub use batching::{ExecuteError, Executed, Execution, PendingExecution};
pub use blobs::{BlobDownload, BlobError, BlobOptions, BlobUpload};
pub use block_stream::BlockStream;
pub use builder::ClientBuilder;
pub use busy_warning::BUSY_REASON;
pub use client::{Client, ConnectionState};
pub use error::ClientError;
#[doc(hidden)]
pub use external_signer::ExternalSigner;
#[doc(hidden)]
pub use first_contact::{request_directory, request_epoch_proofs};
pub use latest_committee::LatestCommittee;
#[doc(hidden)]
pub use outbox::{Ending, EntryId, Progress, TrackedRequest};
pub use outbox::{Outbox, OutboxError, OutboxEvent, StoredRequest};
pub use outvote_blobs::{Manifest, ManifestBuilder, ManifestError};
pub use outvote_session::{
    ClientConfig, Committed, CommittedBlock, CommitteeFile, CommitteeFileError, MemberEntry, OperationResult,
    Outcome, ProvenOperation, QueryResponse, Receipt, ReceiptError, ReceiptOutcome, Rejected, RequestId,
    SessionKey, SignedResponse, SignedResponseError, SignedStatement, SubmitError,
};
#[doc(hidden)]
pub use outvote_transport::Connector;
pub use outvote_transport::overlay::key_address;
pub use outvote_transport::{MemoryTransport, Transport, VersionMismatch};
pub use relay::{Relay, RelayError};
pub use route_messages::{RouteConnection, send_route_messages};
pub use submission::{Submission, SubmitResult};
pub use watch::{Watch, WatchError};
