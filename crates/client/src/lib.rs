//! The asynchronous client, built on Tokio and TLS. This crate is internal to Outvote: use its
//! re-exports in the `outvote` crate.
//!
//! [`Client::builder`] connects to a committee. All clones and all sessions of a [`Client`] share
//! the same connections. One task, the driver, owns the sans-I/O session pool from
//! `outvote-session`, and one further task serves each connection. They communicate through
//! channels, except for the queue of [`Client::execute`]. The client works even if up to `f`
//! replicas are offline or lying from the start.

mod epochs;
mod error;

mod command;
mod directory;
mod latest;
mod link;
mod send_queue;
mod waiting_submissions;

mod driver;
mod driver_links;
mod expiries;

mod batching;
mod builder;
mod client;
mod follow;
mod questions;
mod submission;

mod outbox;

pub use batching::{ExecuteError, Executed, Execution, PendingExecution};
pub use builder::ClientBuilder;
pub use client::{Client, LinkState};
#[doc(hidden)]
pub use directory::request_directory;
pub use error::ClientError;
pub use follow::Follow;
pub use latest::LatestCommittee;
pub use outbox::{KeptRequest, Outbox, OutboxError, OutboxEvent};
pub use outvote_session::{
    AnswerError, Answered, Committed, CommittedBlock, CommitteeFile, CommitteeFileError, Conclusion,
    MemberEntry, OperationResult, Outcome, ProvenOperation, Receipt, ReceiptError, Rejected, SessionKey,
    SignedAnswer, SignedStatement, SubmitError, Ticket, Tunables,
};
pub use submission::{Finished, Submission};

// The former name, kept for compatibility with programs that use a released version.
#[doc(hidden)]
pub use ProvenOperation as Verdict;
