//! The names under which earlier releases exported these items. They are hidden from the
//! documentation, and keep working both here and at the crate's root.
//!
//! Rust ignores `#[deprecated]` on a re-export, so most of them are type aliases. Enums stay
//! re-exports without a warning, because a program cannot import variants through an alias.

use crate::{client, committee, proofs, protocol};

#[doc(no_inline)]
pub use crate::proofs::{ReceiptOutcome as Conclusion, SignedResponseError as AnswerError};

/// The original name of [`BlockStream`](client::BlockStream).
#[deprecated(since = "0.1.5", note = "use `BlockStream`")]
pub type Follow = client::BlockStream;

/// The original name of [`ClientConfig`](client::ClientConfig).
#[deprecated(since = "0.1.5", note = "use `ClientConfig`")]
pub type Tunables = client::ClientConfig;

/// The original name of [`ConnectionState`](client::ConnectionState).
#[deprecated(since = "0.1.5", note = "use `ConnectionState`")]
pub type LinkState = client::ConnectionState;

/// The original name of [`QueryResponse`](client::QueryResponse).
#[deprecated(since = "0.1.5", note = "use `QueryResponse`")]
pub type Answered = client::QueryResponse;

/// The original name of [`RequestId`](client::RequestId).
#[deprecated(since = "0.1.5", note = "use `RequestId`")]
pub type Ticket = client::RequestId;

/// The original name of [`StoredRequest`](client::StoredRequest).
#[deprecated(since = "0.1.5", note = "use `StoredRequest`")]
pub type KeptRequest<'a> = client::StoredRequest<'a>;

/// The original name of [`SubmitResult`](client::SubmitResult).
#[deprecated(since = "0.1.5", note = "use `SubmitResult`")]
pub type Finished = client::SubmitResult;

/// The original name of [`CommitteeChain`](committee::CommitteeChain).
#[deprecated(since = "0.1.5", note = "use `CommitteeChain`")]
pub type Lineage = committee::CommitteeChain;

/// The original name of [`ProvenOperation`](proofs::ProvenOperation).
#[deprecated(since = "0.1.5", note = "use `ProvenOperation`")]
pub type Verdict = proofs::ProvenOperation;

/// The original name of [`SignedResponse`](proofs::SignedResponse).
#[deprecated(since = "0.1.5", note = "use `SignedResponse`")]
pub type SignedAnswer = proofs::SignedResponse;

/// The original name of [`MigrationCertificate`](protocol::MigrationCertificate).
#[deprecated(since = "0.1.5", note = "use `MigrationCertificate`")]
pub type Handover = protocol::MigrationCertificate;

/// The original name of [`SequenceOffset`](protocol::SequenceOffset).
#[deprecated(since = "0.1.5", note = "use `SequenceOffset`")]
pub type Origin = protocol::SequenceOffset;

/// The original name of [`salt_with_rules_version`](committee::salt_with_rules_version).
#[deprecated(since = "0.1.5", note = "use `salt_with_rules_version`")]
#[must_use]
pub fn marked_salt(random: [u8; 32], rules: u16) -> [u8; 32] {
    committee::salt_with_rules_version(random, rules)
}
