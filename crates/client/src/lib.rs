//! The client on tokio and TLS.
//!
//! [`Client::builder`] connects to a committee; every clone and every further session of a
//! [`Client`] shares the same links. One task owns the sans-I/O pool of `outvote-session`, one task
//! serves each link, and nothing is behind a lock. Up to `f` replicas may be dead or lie from the
//! start.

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

mod builder;
mod client;
mod follow;
mod questions;
mod submission;

mod outbox;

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

// The name that released programs know.
#[doc(hidden)]
pub use ProvenOperation as Verdict;
