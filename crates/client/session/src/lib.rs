//! The client side of the protocol: submitting and retrying requests, comparing the replicas'
//! replies, and building and verifying receipts. This crate is internal to Outvote; applications
//! should depend on `outvote` instead.
//!
//! The crate does no I/O. The caller passes in messages, connection changes, timer ticks and the
//! current time, and carries out the resulting [`Output`]s. A [`Pool`] serves any number of
//! sessions (signing keys) over one set of connections, and a [`Session`] is a pool with a single
//! session. The pool only reports a result once `f + 1` replicas have signed it, where `f` is the
//! number of replicas that may lie.
//!
//! Suggested reading order: `tunables`, `output`, `links`, `verifier`, `tally`, `pending`,
//! `session_state`, `next_nonce`, `query`, `fetch_receipt`, `pool`, `block_subscriber`, and then
//! the offline parts: `receipt`, `signed_answer`, `committee_file` and `chain_selection`.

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
mod round_trip;
mod session_state;
mod timers;
mod transit;

mod outcome_lookup;
mod pool;
mod pool_epochs;
mod pool_messages;
mod pool_queries;
mod pool_reads;
mod pool_receipts;
mod pool_sending;
mod session;
mod subscriptions;

mod block_subscriber;
mod subscriber_output;

pub mod chain_selection;
mod committee_fields;
pub mod committee_file;
mod committee_parameters;
pub mod epoch_changes;
pub mod evidence_file;
pub mod handovers;
pub mod receipt;
mod signed_answer;

pub use block_subscriber::BlockSubscriber;
pub use committee_file::{CommitteeFile, CommitteeFileError, MemberEntry};
pub use committee_parameters::{PARAMETERS, check_parameters};
pub use handovers::handovers_in;
pub use output::{
    BatchResults, Committed, OperationResult, Outcome, Output, QueryId, QueryResponse, ReceiptId, Rejected,
    RequestId, SubmitError,
};
pub use pool::Pool;
pub use receipt::{ProvenOperation, Receipt, ReceiptError, ReceiptOutcome};
pub use session::Session;
pub use session_state::SessionKey;
pub use signed_answer::{
    ANSWER_FORMAT, AnswerSignature, SignedResponse, SignedResponseError, SignedStatement,
};
pub use subscriber_output::{CommittedBlock, SubscriberOutput};
pub use tunables::ClientConfig;
pub use verifier::{ReplyVerifier, SharedVerify};
