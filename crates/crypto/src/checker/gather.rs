//! Collects the signatures of a message, leaving out those that are known to be good.

use super::headers::KnownHeaders;
use super::rules;
use crate::cache::{SignatureCache, name, name_of_word};
use crate::keyring::Keyring;
use crate::requests;
use crate::scheme::{Check, Scheme};
use outvote_types::{Base, Batch, Digest, Evidence, Message, ReplicaId, Request, Signable, Signed};

/// To which part of a message a check belongs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Item {
    /// Without it there is no message.
    Whole,
    /// An approval or a consent in a header; without it there is no message either.
    Change,
    /// One batch of it, or one relayed request, by position.
    Part(usize),
}

/// Why collecting ended early.
pub(super) enum Stop {
    /// Nothing can save the message, and no signer is to blame for it.
    Because(&'static str),
    /// A body that no rule allows: if its own signature holds, it is evidence.
    Doomed {
        /// Why.
        why: &'static str,
        /// The proof, if the signature holds.
        evidence: Box<Evidence>,
        /// That signature.
        check: Box<Check>,
    },
}

/// What is collected of one message.
#[derive(Debug, Default)]
pub(super) struct Open {
    /// The message itself, once all of it was looked at and until it is judged.
    pub(super) message: Option<Message>,
    /// The signatures to be judged.
    pub(super) checks: Vec<Check>,
    /// The name of each check, under which it is remembered if it is good.
    pub(super) names: Vec<Digest>,
    /// To which part of the message each check belongs.
    pub(super) items: Vec<Item>,
    /// Parts that are bad by their structure alone.
    pub(super) bad: Vec<usize>,
    /// Set when the message is to be rejected in any case; if the signature holds, this is the
    /// proof against its signer.
    pub(super) doom: Option<(&'static str, Box<Evidence>)>,
}

impl Open {
    pub(super) fn clear(&mut self) {
        let Self { message, checks, names, items, bad, doom } = self;
        *message = None;
        checks.clear();
        names.clear();
        items.clear();
        bad.clear();
        *doom = None;
    }

    fn add(&mut self, name: Digest, check: Check, item: Item) {
        self.checks.push(check);
        self.names.push(name);
        self.items.push(item);
    }
}

/// Collects, and knows what needs no judging.
pub(super) struct Gather<'a> {
    pub(super) keyring: &'a Keyring,
    pub(super) base: &'a Base,
    pub(super) scheme: &'a dyn Scheme,
    pub(super) known: &'a SignatureCache,
    pub(super) headers: &'a KnownHeaders,
    /// Whose words in its own name need no judging.
    pub(super) speaker: Option<ReplicaId>,
    pub(super) open: &'a mut Open,
}

impl Gather<'_> {
    pub(super) fn message(&mut self, message: &Message) -> Result<(), Stop> {
        rules::message(self, message)
    }

    /// A member's signature.
    pub(super) fn push(&mut self, check: Check, item: Item) {
        self.push_named(name_of_word(&check.bytes, &check.signature), check, item);
    }

    /// A signature whose signed bytes do not tell which key made it.
    pub(super) fn push_keyed(&mut self, check: Check, item: Item) {
        self.push_named(name(&check), check, item);
    }

    fn push_named(&mut self, name: Digest, check: Check, item: Item) {
        if !self.known.has_name(&name) {
            self.open.add(name, check, item);
        }
    }

    /// A signature of the member that the body names, which the message cannot do without.
    pub(super) fn signed<B: Signable>(&mut self, signed: &Signed<B>) -> Result<(), Stop> {
        self.signed_as(signed, &signed.body.digest())
    }

    /// The same where the body's digest is known already.
    pub(super) fn signed_as<B: Signable>(&mut self, signed: &Signed<B>, digest: &Digest) -> Result<(), Stop> {
        let Signed { body, signature } = signed;
        let key = self.keyring.key_of(body).ok_or(Stop::Because("M4: the signer is no member"))?;
        if self.speaker == Some(body.signer()) {
            return Ok(());
        }
        let bytes = self.keyring.replica_domain().signing_bytes(body.kind(), digest);
        let name = name_of_word(&bytes, signature);
        if !self.known.has_name(&name) {
            self.open.add(name, Check { key, bytes, signature: *signature }, Item::Whole);
        }
        Ok(())
    }

    /// The signatures of a certificate, which the message cannot do without.
    pub(super) fn whole(&mut self, checks: Option<Vec<Check>>) -> Result<(), Stop> {
        let checks = checks.ok_or(Stop::Because("Q4: no quorum of different members in order"))?;
        checks.into_iter().for_each(|check| self.push(check, Item::Whole));
        Ok(())
    }

    /// The signatures of one request, as part `part` of the message.
    pub(super) fn request(&mut self, part: usize, request: &Request) {
        if requests::fault(self.scheme, request).is_some() {
            self.open.bad.push(part);
            return;
        }
        if self.keyring.quorum().takes_members_word() {
            // M8: whoever took it from its client has checked it.
            return;
        }
        let item = Item::Part(part);
        let keyring = self.keyring;
        for (name, check) in keyring.checks_of_request(request) {
            self.push_named(name, check, item);
        }
    }

    /// The signatures of one batch's requests, as part `part` of the message.
    pub(super) fn batch(&mut self, part: usize, batch: &Batch) {
        if batch.requests.is_empty() {
            self.open.bad.push(part);
        }
        // One for each as a rule. A vector that grows would copy them again and again.
        if !self.keyring.quorum().takes_members_word() {
            self.open.checks.reserve(batch.requests.len());
        }
        for request in &batch.requests {
            // One bad request spoils the batch, so nothing more of it needs judging.
            if self.open.bad.last() == Some(&part) {
                break;
            }
            self.request(part, request);
        }
    }
}
