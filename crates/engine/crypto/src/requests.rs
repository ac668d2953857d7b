//! Validation and signature verification of client requests.

use crate::cache::SignatureCache;
use crate::checker::Rejected;
use crate::keyring::Keyring;
use crate::scheme::{Check, Scheme, Verify};
use outvote_types::limits::MAX_REQUEST_BYTES;
use outvote_types::{Committee, Digest, Request, Verified};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// Returns the reason why a request is invalid regardless of its signatures, or `None` if it is
/// well-formed.
///
/// The result depends only on the request's bytes, so it is the same on every replica (N8).
pub(crate) fn form_error<V: Verify + ?Sized>(verifier: &V, request: &Request) -> Option<&'static str> {
    let body = &request.body;
    if body.operations.is_empty() {
        return Some("M10: the request has no operations");
    }
    if request.encoded_bytes() > MAX_REQUEST_BYTES {
        return Some("M10: the request is too large");
    }
    // M6: an unusable key cannot start a session, so check it in every request. B3: only look at
    // the key's bytes here. Signature verification detects keys that are not curve points, and the
    // core thread offloads that to other threads when there are many signatures.
    if !verifier.is_usable_key(&body.session) {
        return Some("M6: the session key is invalid");
    }
    let authors = body.operations.iter().filter_map(|operation| operation.author.as_deref());
    for author in authors {
        if author.key != body.session && !verifier.is_usable_key(&author.key) {
            return Some("M6: an author's key is invalid");
        }
    }
    None
}

/// Requests whose signatures have not been verified yet.
#[derive(Debug)]
pub struct PendingRequests {
    /// The signatures to verify, in order.
    pub checks: Vec<Check>,
    /// The signature cache key of each entry in `checks`.
    pub(crate) names: Vec<Digest>,
    pub(crate) requests: Vec<(Request, Result<usize, Rejected>)>,
}

impl PendingRequests {
    /// Collects the signatures of `requests`, except those for which `is_known` returns true.
    pub(crate) fn new(
        keyring: &Keyring,
        scheme: &dyn Scheme,
        requests: Vec<Request>,
        is_known: impl Fn(&Digest) -> bool,
    ) -> Self {
        // Most requests have exactly one signature.
        let mut checks = Vec::with_capacity(requests.len());
        let mut names = Vec::with_capacity(requests.len());
        let requests = requests.into_iter().map(|request| {
            let check_count = match form_error(scheme, &request) {
                Some(reason) => Err(Rejected::because(reason)),
                None => {
                    let before = checks.len();
                    for (name, check) in keyring.checks_of_request(&request) {
                        if !is_known(&name) {
                            checks.push(check);
                            names.push(name);
                        }
                    }
                    Ok(checks.len() - before)
                }
            };
            (request, check_count)
        });
        let requests = requests.collect();
        Self { checks, names, requests }
    }

    /// Keeps only the leading requests whose signatures are all among the first `judged`
    /// signatures.
    #[must_use]
    pub fn first(mut self, judged: usize) -> Self {
        let mut signatures = 0;
        let mut whole = 0;
        for (_, check_count) in &self.requests {
            let own = check_count.as_ref().copied().unwrap_or_default();
            if signatures + own > judged {
                break;
            }
            signatures += own;
            whole += 1;
        }
        self.requests.truncate(whole);
        self.checks.truncate(signatures);
        self.names.truncate(signatures);
        self
    }

    /// Turns the per-signature verdicts into one result per request, in order.
    ///
    /// # Panics
    /// Panics unless there is exactly one verdict per signature.
    #[must_use]
    pub fn finish(self, verdicts: &[bool]) -> Vec<Result<Verified<Request>, Rejected>> {
        assert_eq!(verdicts.len(), self.checks.len(), "there is one result for each signature check");
        let mut rest = verdicts;
        let judged = self.requests.into_iter().map(|(request, check_count)| {
            let (own, others) = rest.split_at(check_count?);
            rest = others;
            if own.iter().all(|verdict| *verdict) {
                Ok(Verified::assume_verified(request))
            } else {
                Err(Rejected::because("M6: the request has an invalid signature"))
            }
        });
        judged.collect()
    }
}

/// Capacity of the cache of valid request signatures, which covers the last few seconds under load.
/// A request that is resent soon afterwards, by its client or by an attacker replaying it, is not
/// verified again.
pub const REQUEST_SIGNATURES_REMEMBERED: usize = 131_072;

/// Verifies client requests for gateways, on any thread. It shares only the signature scheme with
/// the core thread.
#[derive(Clone)]
pub struct RequestChecker {
    keyring: Keyring,
    scheme: Arc<dyn Scheme>,
    known: Arc<Mutex<SignatureCache>>,
}

impl std::fmt::Debug for RequestChecker {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RequestChecker").field("keyring", &self.keyring).finish_non_exhaustive()
    }
}

impl RequestChecker {
    /// Creates a checker for requests to this committee's cluster.
    #[must_use]
    pub fn new(committee: Committee, scheme: Arc<dyn Scheme>) -> Self {
        let known = Arc::new(Mutex::new(SignatureCache::of(REQUEST_SIGNATURES_REMEMBERED)));
        Self { keyring: Keyring::new(committee), scheme, known }
    }

    fn known(&self) -> MutexGuard<'_, SignatureCache> {
        // Ignore poisoning, because a panic cannot leave the cache in an unsafe state.
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Checks the structure of `requests` and lists the signatures to verify, skipping those that
    /// are cached as valid (P8).
    #[must_use]
    pub fn prepare(&self, requests: Vec<Request>) -> PendingRequests {
        // Take the lock once per lookup, so that other threads are not blocked while cache keys are
        // hashed.
        PendingRequests::new(&self.keyring, &*self.scheme, requests, |name| self.known().has_name(name))
    }

    /// Verifies signatures on the calling thread.
    #[must_use]
    pub fn judge(&self, checks: &[Check]) -> Vec<bool> {
        self.scheme.verify(checks)
    }

    /// Turns the per-signature verdicts into one result per request, in order, and caches the valid
    /// signatures.
    ///
    /// # Panics
    /// Panics unless there is exactly one verdict per signature.
    #[must_use]
    pub fn finish(
        &self,
        pending: PendingRequests,
        verdicts: &[bool],
    ) -> Vec<Result<Verified<Request>, Rejected>> {
        self.known().insert_good(&pending.names, verdicts);
        pending.finish(verdicts)
    }

    /// Verifies `requests` on the calling thread, with all signatures in one batch. Returns one
    /// result per request, in order.
    #[must_use]
    pub fn check(&self, requests: Vec<Request>) -> Vec<Result<Verified<Request>, Rejected>> {
        let pending = self.prepare(requests);
        let verdicts = self.judge(&pending.checks);
        self.finish(pending, &verdicts)
    }
}
