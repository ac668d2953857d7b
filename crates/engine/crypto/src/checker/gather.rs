//! Collects the signatures in a message that need verifying, and skips those already cached as
//! valid.

use super::headers::KnownHeaders;
use super::rules;
use crate::cache::{SignatureCache, cache_key_of_signature, name};
use crate::keyring::Keyring;
use crate::requests;
use crate::scheme::{Check, Scheme};
use outvote_types::{Batch, Digest, EpochBase, Evidence, Message, ReplicaId, Request, Signable, Signed};

/// The part of a message that a signature belongs to, which determines what happens if the
/// signature is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Item {
    /// The message as a whole. An invalid signature rejects the message.
    Whole,
    /// An approval or a consent for a header's membership change. An invalid signature rejects the
    /// message.
    Change,
    /// The batch or relayed request at this index. An invalid signature removes only that part.
    Part(usize),
}

/// The reason why collecting signatures stopped early.
pub(super) enum EarlyExit {
    /// The message is invalid regardless of its signatures, and it proves nothing against any
    /// signer.
    Invalid(&'static str),
    /// The message contains a body that no honest replica would sign. If the body's signature is
    /// valid, it is evidence against the signer.
    ForbiddenBody {
        /// The reason for the rejection.
        why: &'static str,
        /// The evidence against the signer, provided that the signature is valid.
        evidence: Box<Evidence>,
        /// The signature on the offending body.
        check: Box<Check>,
    },
}

/// The state of a message whose verification is in progress.
#[derive(Debug, Default)]
pub(super) struct Verification {
    /// The message, stored here from the end of collection until verification finishes.
    pub(super) message: Option<Message>,
    /// The signatures to verify.
    pub(super) checks: Vec<Check>,
    /// The cache key of each signature in `checks`.
    pub(super) names: Vec<Digest>,
    /// The part of the message that each signature in `checks` belongs to.
    pub(super) items: Vec<Item>,
    /// The indexes of parts that are structurally invalid.
    pub(super) bad: Vec<usize>,
    /// Set if the message will be rejected in any case. Holds the reason, and the evidence against
    /// the signer in case the signature is valid.
    pub(super) rejection: Option<(&'static str, Box<Evidence>)>,
}

impl Verification {
    pub(super) fn clear(&mut self) {
        let Self { message, checks, names, items, bad, rejection } = self;
        *message = None;
        checks.clear();
        names.clear();
        items.clear();
        bad.clear();
        *rejection = None;
    }

    fn add(&mut self, name: Digest, check: Check, item: Item) {
        self.checks.push(check);
        self.names.push(name);
        self.items.push(item);
    }
}

/// Collects the signatures of one message, skipping those that need no verification.
pub(super) struct SignatureCollector<'a> {
    pub(super) keyring: &'a Keyring,
    pub(super) base: &'a EpochBase,
    pub(super) scheme: &'a dyn Scheme,
    pub(super) known: &'a SignatureCache,
    pub(super) headers: &'a KnownHeaders,
    /// In crash-tolerant mode, the authenticated sender, whose own signatures are not verified.
    pub(super) authenticated_sender: Option<ReplicaId>,
    pub(super) open: &'a mut Verification,
}

impl SignatureCollector<'_> {
    pub(super) fn message(&mut self, message: &Message) -> Result<(), EarlyExit> {
        rules::message(self, message)
    }

    /// Adds a replica's signature.
    pub(super) fn push(&mut self, check: Check, item: Item) {
        self.push_named(cache_key_of_signature(&check.bytes, &check.signature), check, item);
    }

    /// Adds a signature whose signed bytes do not identify the signer, so the public key must be
    /// part of the cache key.
    pub(super) fn push_keyed(&mut self, check: Check, item: Item) {
        self.push_named(name(&check), check, item);
    }

    fn push_named(&mut self, name: Digest, check: Check, item: Item) {
        if !self.known.has_name(&name) {
            self.open.add(name, check, item);
        }
    }

    /// Adds the signature of the replica that the body names. If it is invalid, the whole message
    /// is rejected.
    pub(super) fn signed<B: Signable>(&mut self, signed: &Signed<B>) -> Result<(), EarlyExit> {
        self.signed_as(signed, &signed.body.digest())
    }

    /// Like `signed`, but takes the body's precomputed digest.
    pub(super) fn signed_as<B: Signable>(
        &mut self,
        signed: &Signed<B>,
        digest: &Digest,
    ) -> Result<(), EarlyExit> {
        let Signed { body, signature } = signed;
        let key = self.keyring.key_of(body).ok_or(EarlyExit::Invalid("M4: the signer is not a member"))?;
        if self.authenticated_sender == Some(body.signer()) {
            return Ok(());
        }
        let bytes = self.keyring.replica_domain().signing_bytes(body.kind(), digest);
        let name = cache_key_of_signature(&bytes, signature);
        if !self.known.has_name(&name) {
            self.open.add(name, Check { key, bytes, signature: *signature }, Item::Whole);
        }
        Ok(())
    }

    /// Adds a certificate's signatures. If the certificate is malformed (`None`) or a signature is
    /// invalid, the whole message is rejected.
    pub(super) fn whole(&mut self, checks: Option<Vec<Check>>) -> Result<(), EarlyExit> {
        let checks = checks
            .ok_or(EarlyExit::Invalid("Q4: the signers are not a sorted quorum of distinct members"))?;
        checks.into_iter().for_each(|check| self.push(check, Item::Whole));
        Ok(())
    }

    /// Adds the signatures of one request, as part number `part` of the message.
    pub(super) fn request(&mut self, part: usize, request: &Request) {
        if requests::form_error(self.scheme, request).is_some() {
            self.open.bad.push(part);
            return;
        }
        if self.keyring.quorum().takes_members_word() {
            // M8: in crash-tolerant mode, trust the replica that received the request from its
            // client to have verified it.
            return;
        }
        let item = Item::Part(part);
        let keyring = self.keyring;
        for (name, check) in keyring.checks_of_request(request) {
            self.push_named(name, check, item);
        }
    }

    /// Adds the signatures of a batch's requests, as part number `part` of the message.
    pub(super) fn batch(&mut self, part: usize, batch: &Batch) {
        if batch.requests.is_empty() {
            self.open.bad.push(part);
        }
        // Most requests have one signature. Reserve space up front to avoid repeated reallocation.
        if !self.keyring.quorum().takes_members_word() {
            self.open.checks.reserve(batch.requests.len());
        }
        for request in &batch.requests {
            // One invalid request invalidates the whole batch, so skip the rest.
            if self.open.bad.last() == Some(&part) {
                break;
            }
            self.request(part, request);
        }
    }
}
