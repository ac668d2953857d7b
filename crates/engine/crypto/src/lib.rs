//! Keys, signing and signature verification. This is the only production crate that can mark a
//! message as verified. It is internal to Outvote; applications should depend on `outvote` instead.
//!
//! The crate has three layers. A [`KeyPair`] signs and is stored in a key file. A [`Scheme`] signs
//! and verifies, applying the ZIP-215 rules identically to single signatures and batches. A
//! [`Checker`] knows which signatures each message must carry, and turns untrusted messages into
//! [`Verified`](outvote_types::Verified) values. The protocol and replica logic act only on such
//! values.

pub mod error;
pub mod key;
pub mod key_file;
pub mod key_rules;
#[doc(hidden)]
pub mod sha256;
pub mod verify;

pub mod scheme;

pub mod blob_certificate;
pub mod cache;
pub mod caller;
pub mod checker;
pub mod client_checks;
pub mod epoch_change;
pub mod handover;
pub mod keyring;
pub mod lineage;
pub mod requests;
pub mod sign;

pub use blob_certificate::{BlobCertificate, is_blob_approval};
pub use caller::{check_delegation, sign_caller_query};
pub use checker::{CheckedMessage, Checker, PendingBatches, PendingMessage, Rejected};
pub use client_checks::{
    check_certificate, check_checkpoint, check_header, check_outcome, check_reply, check_request,
};
pub use epoch_change::{check_approval, check_change, check_consent, check_signed_change};
pub use error::{CommitteeError, KeyFileError};
pub use handover::{authorises_successor, handover_record_error, snapshot_head_error};
pub use key::KeyPair;
pub use key_file::{KeyFile, KeyRole};
pub use key_rules::{check_committee, is_usable_key};
pub use keyring::Keyring;
pub use lineage::CommitteeChain;
// Deterministic crates must not depend on `outvote-util` directly, because it also writes files.
#[doc(hidden)]
pub use outvote_util::bounds::RecentMap;
pub use requests::{PendingRequests, RequestChecker};
pub use scheme::{Check, Ed25519, Scheme, Sign, Verify};
pub use sign::{sign_author, sign_author_salted, sign_body, sign_nested_request, sign_request};
pub use verify::Verifier;
