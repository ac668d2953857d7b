//! Turns untrusted peer messages into verified ones. This module knows which signatures each
//! message must carry and what to do if one is invalid.
//!
//! Checking has three steps, so that the expensive one can run on any thread. [`Checker::prepare`]
//! checks the structure and lists the signatures that are not cached yet, [`Scheme::verify`]
//! verifies them, and [`Checker::finish`] accepts or rejects the message. No input can make any of
//! these steps panic.

mod batches;
mod data;
mod finish;
mod gather;
mod headers;
mod rules;

use crate::cache::{SignatureCache, cache_key_of_signature};
use crate::epoch_change::check_epoch_change_after;
use crate::keyring::Keyring;
use crate::requests::PendingRequests;
use crate::scheme::{Check, Scheme};
use gather::{EarlyExit, Item, SignatureCollector, Verification};
use headers::KnownHeaders;
use outvote_types::evidence::Charge;
use outvote_types::{
    Committee, Digest, EpochBase, EpochChangeProof, Evidence, Message, Propose, ReplicaId, Request, Signable,
    Verified,
};
use std::fmt;
use std::sync::Arc;

pub use batches::PendingBatches;

/// Maximum capacity, in signatures, of a buffer that is reused for the next message. A proposal may
/// need thousands of times as much.
const SPARE_CHECKS: usize = 64;

/// The reason why a message or request was rejected, with evidence if it proves misbehaviour.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rejected {
    /// The number of the violated rule and a short explanation.
    pub why: &'static str,
    /// A validly signed body that no honest replica would sign. It should be sent to peers as
    /// EVIDENCE.
    pub evidence: Option<Box<Evidence>>,
}

impl Rejected {
    /// The reason given when a header's membership change is not allowed or lacks valid signatures.
    pub const INVALID_CHANGE: &'static str = "H5: a membership change lacks signatures or reuses a key";

    /// Creates a rejection without evidence.
    #[must_use]
    pub const fn because(why: &'static str) -> Self {
        Self { why, evidence: None }
    }

    /// Returns the evidence, if any, as a message for broadcasting. The message is `Verified`
    /// because its signatures were checked before the rejection.
    #[must_use]
    pub fn accusation(self) -> Option<Verified<Message>> {
        self.evidence.map(|evidence| Verified::assume_verified(Message::Evidence(evidence)))
    }
}

/// A structurally valid message whose signatures have not been verified yet.
#[derive(Debug)]
pub struct PendingMessage(Box<Verification>);

impl PendingMessage {
    /// Returns the signatures to verify, in order. The list is empty if none needs verifying.
    #[must_use]
    pub fn checks(&self) -> &[Check] {
        &self.0.checks
    }

    /// Moves the signatures out, so that they can be verified on another thread.
    #[must_use]
    pub fn take_checks(&mut self) -> Vec<Check> {
        std::mem::take(&mut self.0.checks)
    }

    /// Returns the number of verdicts that `Checker::finish` expects, even after `take_checks`.
    #[must_use]
    pub fn count(&self) -> usize {
        self.0.names.len()
    }

    /// Returns the message, which is still unverified.
    #[must_use]
    pub fn message(&self) -> &Message {
        self.0.message.as_ref().unwrap_or_else(|| {
            unreachable!("a message is finished only after all of its signatures are checked")
        })
    }
}

/// The result of successfully checking a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CheckedMessage {
    /// The verified message, with any invalid parts removed. `None` if nothing remains.
    pub message: Option<Verified<Message>>,
    /// The digests of batches that were removed because they contain an invalid request.
    pub invalid_batches: Vec<Digest>,
}

/// Verifies peer messages against one committee, and caches valid signatures.
pub struct Checker {
    keyring: Keyring,
    base: EpochBase,
    scheme: Arc<dyn Scheme>,
    known: SignatureCache,
    headers: KnownHeaders,
    /// The previous message's buffers, kept for reuse. Most messages have only one or two
    /// signatures and thus need no allocation.
    spare: Option<Box<Verification>>,
}

impl fmt::Debug for Checker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Checker").field("keyring", &self.keyring).finish_non_exhaustive()
    }
}

impl Checker {
    /// Creates a checker for a cluster's first committee, which must have passed
    /// [`crate::check_committee`].
    #[must_use]
    pub fn new(committee: Committee, scheme: Arc<dyn Scheme>) -> Self {
        let base = EpochBase::genesis(&committee);
        Self::from_base(committee, base, scheme)
    }

    /// Creates a checker for the committee of the epoch that starts at `base`.
    #[must_use]
    pub fn from_base(committee: Committee, base: EpochBase, scheme: Arc<dyn Scheme>) -> Self {
        Self {
            keyring: Keyring::new(committee),
            base,
            scheme,
            known: SignatureCache::default(),
            headers: KnownHeaders::default(),
            spare: None,
        }
    }

    /// Returns the committee and its signing domains.
    #[must_use]
    pub const fn keyring(&self) -> &Keyring {
        &self.keyring
    }

    /// Checks the structure of a message and lists the signatures that still need verifying. Does
    /// not verify any signature itself.
    ///
    /// # Errors
    /// Fails if the message is invalid regardless of its signatures.
    pub fn prepare(&mut self, message: Message) -> Result<PendingMessage, Rejected> {
        self.prepare_of(message, None)
    }

    /// Like `prepare`, for a message received on the authenticated connection of replica `from`. In
    /// crash-tolerant mode, that replica's own signatures are not verified (M8).
    ///
    /// # Errors
    /// Fails in the same cases as [`Self::prepare`].
    pub fn prepare_from(&mut self, from: ReplicaId, message: Message) -> Result<PendingMessage, Rejected> {
        let authenticated_sender = self.keyring.quorum().takes_members_word().then_some(from);
        self.prepare_of(message, authenticated_sender)
    }

    fn prepare_of(
        &mut self,
        message: Message,
        authenticated_sender: Option<ReplicaId>,
    ) -> Result<PendingMessage, Rejected> {
        let mut open = self.spare.take().unwrap_or_default();
        let gathered =
            SignatureCollector { authenticated_sender, ..self.gather(&mut open) }.message(&message);
        match gathered {
            Ok(()) => {}
            Err(EarlyExit::Invalid(why)) => {
                self.recycle_buffers(open);
                return Err(Rejected::because(why));
            }
            Err(EarlyExit::ForbiddenBody { why, evidence, check }) => {
                open.clear();
                self.gather(&mut open).push(*check, Item::Whole);
                open.rejection = Some((why, evidence));
            }
        }
        open.message = Some(message);
        Ok(PendingMessage(open))
    }

    fn gather<'a>(&'a self, open: &'a mut Verification) -> SignatureCollector<'a> {
        let Self { keyring, base, scheme, known, headers, .. } = self;
        SignatureCollector {
            keyring,
            base,
            scheme: &**scheme,
            known,
            headers,
            authenticated_sender: None,
            open,
        }
    }

    /// Keeps the buffers for the next message, unless they have grown large.
    fn recycle_buffers(&mut self, mut open: Box<Verification>) {
        // Also look at `names`, because `take_checks` may have emptied `checks`.
        if open.checks.capacity().max(open.names.capacity()) <= SPARE_CHECKS {
            open.clear();
            self.spare = Some(open);
        }
    }

    /// Accepts or rejects a message, given the verification results for [`PendingMessage::checks`],
    /// and caches the valid signatures.
    ///
    /// An invalid request removes its batch from a proposal or a `Data` message, and removes only
    /// itself from a relay. Any other invalid signature rejects the whole message.
    ///
    /// # Errors
    /// Fails if the message is rejected. [`Rejected::evidence`] holds the proof if the signer
    /// misbehaved.
    ///
    /// # Panics
    /// Panics unless there is exactly one verdict per signature.
    pub fn finish(&mut self, pending: PendingMessage, verdicts: &[bool]) -> Result<CheckedMessage, Rejected> {
        assert_eq!(verdicts.len(), pending.count(), "there is one result for each signature check");
        let PendingMessage(mut open) = pending;
        self.known.insert_good(&open.names, verdicts);
        let outcome = finish::finish(&mut open, verdicts);
        match outcome.as_ref().ok().and_then(|checked| checked.message.as_deref()) {
            // N4: the vote has been checked to contain the ID of the accompanying header.
            Some(Message::Propose(propose)) => self.headers.keep(&propose.prepare.body.id, &propose.header),
            Some(Message::Prepare(prepare)) => self.headers.keep(&prepare.vote.body.id, &prepare.header),
            _ => {}
        }
        self.recycle_buffers(open);
        outcome
    }

    /// Runs all three steps on the calling thread.
    ///
    /// # Errors
    /// Fails in the same cases as `prepare` and [`Self::finish`].
    pub fn check(&mut self, message: Message) -> Result<CheckedMessage, Rejected> {
        let pending = self.prepare(message)?;
        let verdicts = self.scheme.verify(pending.checks());
        self.finish(pending, &verdicts)
    }

    /// Checks the structure of `requests` and lists the signatures that still need verifying.
    #[must_use]
    pub fn prepare_requests(&self, requests: Vec<Request>) -> PendingRequests {
        PendingRequests::new(&self.keyring, &*self.scheme, requests, |name| self.known.has_name(name))
    }

    /// Returns one result per request, in order, and caches the valid signatures.
    ///
    /// # Panics
    /// Panics unless there is exactly one verdict per signature.
    pub fn finish_requests(
        &mut self,
        pending: PendingRequests,
        verdicts: &[bool],
    ) -> Vec<Result<Verified<Request>, Rejected>> {
        self.known.insert_good(&pending.names, verdicts);
        pending.finish(verdicts)
    }

    /// Verifies one request on the calling thread.
    ///
    /// # Errors
    /// Fails if the request is malformed or has an invalid signature.
    pub fn check_request(&mut self, request: Request) -> Result<Verified<Request>, Rejected> {
        let pending = self.prepare_requests(vec![request]);
        let verdicts = self.scheme.verify(&pending.checks);
        let mut outcomes = self.finish_requests(pending, &verdicts);
        outcomes.pop().unwrap_or(Err(Rejected::because("no request")))
    }

    /// Caches the signatures of a request that was verified elsewhere, so that they are not
    /// verified again when a proposal includes the request.
    pub fn remember(&mut self, request: &Verified<Request>) {
        if self.keyring.quorum().takes_members_word() {
            // M8: in crash-tolerant mode, the requests in a proposal are never verified, so there
            // is no point in caching.
            return;
        }
        for (name, _) in self.keyring.checks_of_request(request) {
            self.known.insert_name(name);
        }
    }

    /// Caches the header of this replica's own proposal, because every PREPARE vote will carry a
    /// copy of it.
    pub fn remember_own(&mut self, propose: &Propose) {
        let Propose { header, prepare, .. } = propose;
        // N4: our own vote already contains the header's ID, so the header need not be hashed
        // again.
        let bytes = self.keyring.replica_domain().signing_bytes(header.body.kind(), &prepare.body.id);
        self.known.insert_name(cache_key_of_signature(&bytes, &header.signature));
        self.headers.keep(&prepare.body.id, header);
    }

    /// Verifies evidence on the calling thread. Returns the accusation that it proves, or `None` if
    /// it proves nothing.
    #[must_use]
    pub fn check_evidence(&self, evidence: &Evidence) -> Option<Charge> {
        // X3: a repeated vote, or two votes for different slots, do not incriminate their signer.
        let charge = evidence.charge(self.keyring.quorum(), self.keyring.epoch())?;
        let mut checks = rules::checks_of_evidence(&self.keyring, evidence)?;
        checks.retain(|check| !self.known.has_name(&cache_key_of_signature(&check.bytes, &check.signature)));
        self.scheme.verify(&checks).into_iter().all(|verdict| verdict).then_some(charge)
    }

    /// Returns true if `proof` is a valid proof that this committee's epoch has ended. Verifies
    /// every signature on the calling thread.
    #[must_use]
    pub fn is_epoch_change_valid(&self, proof: &EpochChangeProof) -> bool {
        check_epoch_change_after(&*self.scheme, self.keyring.committee(), &self.base.former_keys, proof)
            .is_ok()
    }

    /// Marks a message that this replica has just signed as verified.
    #[must_use]
    pub fn own(message: Message) -> Verified<Message> {
        Verified::assume_verified(message)
    }

    /// Marks a request that this process has just signed as verified.
    #[must_use]
    pub fn own_request(request: Request) -> Verified<Request> {
        Verified::assume_verified(request)
    }
}
