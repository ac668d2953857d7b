//! The client's half of the protocol: submit, retry, weigh answers, make and check receipts.
//!
//! Sans-I/O, like the replica: messages, link changes and ticks go in, [`Output`]s come out, and
//! time is an argument. One [`Pool`] serves any number of sessions (signing keys) over one set of
//! links; [`Session`] is a pool of one. The pool trusts no single replica: what it reports was
//! said, under signature, by more replicas than may lie.
//!
//! Reading order: `tunables`, `output`, `links`, `verifier`, `tally`, `pending`, `session_state`,
//! `next_nonce`, `query`, `fetch_receipt`, `pool`, `follow`, then what needs no network: `receipt`,
//! `signed_answer` and `committee_file`.

pub mod output;
pub mod tunables;

mod jitter;
mod links;
mod tally;
mod verifier;

mod congestion_window;
mod fetch_receipt;
mod next_nonce;
mod pending;
mod query;
mod session_state;
mod timers;

mod gone;
mod pool;
mod pool_epochs;
mod pool_messages;
mod pool_queries;
mod pool_reads;
mod pool_receipts;
mod pool_sending;
mod session;
mod watching;

mod follow;
mod follower_output;

pub mod borders;
mod committee_fields;
pub mod committee_file;
mod committee_parameters;
pub mod evidence_file;
pub mod handovers;
pub mod receipt;
mod signed_answer;

pub use committee_file::{CommitteeFile, CommitteeFileError, MemberEntry};
pub use committee_parameters::PARAMETERS;
pub use follow::Follower;
pub use follower_output::{CommittedBlock, FollowerOutput};
pub use handovers::handovers_in;
pub use output::{
    Answered, Committed, OperationResult, Outcome, Output, QueryId, ReceiptId, Rejected, SubmitError, Ticket,
};
pub use pool::Pool;
pub use receipt::{Conclusion, ProvenOperation, Receipt, ReceiptError};
pub use session::Session;
pub use session_state::SessionKey;
pub use signed_answer::{ANSWER_FORMAT, AnswerError, AnswerSignature, SignedAnswer, SignedStatement};
pub use tunables::Tunables;
pub use verifier::{ReplyVerifier, SharedVerify};

// The name that released programs know.
#[doc(hidden)]
pub use ProvenOperation as Verdict;
