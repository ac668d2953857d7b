//! The stages through which a client's requests pass between their turn and the consensus core.

use super::admission::TurnGuard;
use super::signature_credit::CreditInUse;
use outvote_admission::{Candidate, Standing};
use outvote_crypto::PendingRequests;
use outvote_types::Request;
use std::time::Instant;

/// What admission control needs to know about a request once its signatures are verified.
pub(super) type Facts = (Candidate, Option<Standing>);

/// The progress of the requests that one connection handles together. Cheap checks come first, so
/// that a sender cannot cause much more work than it has done itself.
///
/// ```text
/// Decoded ──> Unanswered ──> Prepared ──> Credited
///    └──────> Answered          └───────> Forged
/// ```
pub(super) enum Stage {
    /// The requests are decoded, and nothing else is known about them.
    Decoded(Vec<Request>),
    /// E4, P8: all requests were executed recently, so none is left to verify.
    Answered,
    /// These requests may be new.
    Unanswered(Vec<Request>),
    /// P8, P17: the checks that need no signature are done, and the ledger has been asked about the
    /// unknown accounts.
    Prepared(Batch),
    /// P9: the signatures so far are valid, and the connection's credit covers the remaining ones.
    Credited(Batch, CreditInUse),
    /// P9: a signature is invalid. The batch has only the requests whose signatures have all been
    /// examined, and it is the connection's last.
    Forged(Batch),
}

/// Requests whose signatures are being verified.
pub(super) struct Batch {
    pub(super) pending: PendingRequests,
    /// The facts about each request, in the order of `pending`.
    pub(super) facts: Vec<Facts>,
    /// Whether each of the leading signatures of `pending` is valid. The others are unverified.
    pub(super) verdicts: Vec<bool>,
    /// Whether a request may have been executed before this process started.
    pub(super) needs_archive: bool,
}

/// The turns that admission control has given to a batch. They go to the core with its requests.
pub(super) struct Turns {
    pub(super) guards: Vec<TurnGuard>,
    /// The latest `held_since` of these turns.
    pub(super) held_since: Option<Instant>,
}
