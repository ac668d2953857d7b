//! Turns strangers' messages into vouched ones: which signatures each must carry, and what its
//! verdicts mean.
//!
//! Three steps, so that the slow one may run on any thread: [`Checker::prepare`] looks at the
//! structure and lists the signatures that are not known to be good yet, [`Scheme::verify`] judges
//! them, [`Checker::finish`] draws the conclusion. No bytes whatsoever make any of them panic.

mod data;
mod finish;
mod gather;
mod headers;
mod rules;

use crate::border::check_border_after;
use crate::cache::{SignatureCache, name_of_word};
use crate::keyring::Keyring;
use crate::requests::PendingRequests;
use crate::scheme::{Check, Scheme};
use gather::{Gather, Item, Open, Stop};
use headers::KnownHeaders;
use outvote_types::evidence::Charge;
use outvote_types::{
    Base, BorderProof, Committee, Digest, Evidence, Message, Propose, ReplicaId, Request, Signable, Verified,
};
use std::fmt;
use std::sync::Arc;

/// Room for checks that is kept for the next message. A proposal may take thousands of times as
/// much.
const SPARE_CHECKS: usize = 64;

/// Why something was not vouched for, and the proof of misbehaviour if it is one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rejected {
    /// A rule's number and a few words.
    pub why: &'static str,
    /// The signed body that no rule allows, its own signature checked: worth an EVIDENCE.
    pub evidence: Option<Box<Evidence>>,
}

impl Rejected {
    /// The reason where a header's change is not what members and newcomers may sign, or did sign.
    pub const INVALID_CHANGE: &'static str = "H5: a change without its signatures, or with a used key";

    /// Without proof against anybody.
    #[must_use]
    pub const fn because(why: &'static str) -> Self {
        Self { why, evidence: None }
    }

    /// The proof as a message for everybody, vouched for: its signatures were checked on the way
    /// here.
    #[must_use]
    pub fn accusation(self) -> Option<Verified<Message>> {
        self.evidence.map(|evidence| Verified::vouched_for(Message::Evidence(evidence)))
    }
}

/// A message whose structure is sound and whose signatures are still to be judged.
#[derive(Debug)]
pub struct Pending(Box<Open>);

impl Pending {
    /// The signatures to be judged, in order. May be empty: all were known.
    #[must_use]
    pub fn checks(&self) -> &[Check] {
        &self.0.checks
    }

    /// Takes these signatures out, to be judged elsewhere.
    #[must_use]
    pub fn take_checks(&mut self) -> Vec<Check> {
        std::mem::take(&mut self.0.checks)
    }

    /// How many verdicts it takes, wherever the signatures are.
    #[must_use]
    pub fn count(&self) -> usize {
        self.0.names.len()
    }

    /// The message, not vouched for.
    #[must_use]
    pub fn message(&self) -> &Message {
        self.0.message.as_ref().unwrap_or_else(|| unreachable!("it leaves with its verdicts"))
    }
}

/// What came of a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Vouched {
    /// The message without its bad parts; `None` when nothing is left of it.
    pub message: Option<Verified<Message>>,
    /// Batches that were taken out, because they hold a request that no rule allows.
    pub invalid_batches: Vec<Digest>,
}

/// Knows the committee and what was found good before.
pub struct Checker {
    keyring: Keyring,
    base: Base,
    scheme: Arc<dyn Scheme>,
    known: SignatureCache,
    headers: KnownHeaders,
    /// What the last message was collected in: most have a signature or two, and need no memory of
    /// their own.
    spare: Option<Box<Open>>,
}

impl fmt::Debug for Checker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Checker").field("keyring", &self.keyring).finish_non_exhaustive()
    }
}

impl Checker {
    /// For a cluster's first committee, which has passed [`crate::check_committee`].
    #[must_use]
    pub fn new(committee: Committee, scheme: Arc<dyn Scheme>) -> Self {
        let base = Base::genesis(&committee);
        Self::from_base(committee, base, scheme)
    }

    /// For the committee of any epoch, which begins at `base`.
    #[must_use]
    pub fn from_base(committee: Committee, base: Base, scheme: Arc<dyn Scheme>) -> Self {
        Self {
            keyring: Keyring::new(committee),
            base,
            scheme,
            known: SignatureCache::default(),
            headers: KnownHeaders::default(),
            spare: None,
        }
    }

    /// The committee and its domains.
    #[must_use]
    pub const fn keyring(&self) -> &Keyring {
        &self.keyring
    }

    /// Checks the structure of a message and lists the signatures that are still to be judged.
    /// Judges none itself.
    ///
    /// # Errors
    /// When no signature could save the message.
    pub fn prepare(&mut self, message: Message) -> Result<Pending, Rejected> {
        self.prepare_of(message, None)
    }

    /// The same for a message that came on this member's own link. Where members trust each other,
    /// what it says there in its own name needs no judging (M8).
    ///
    /// # Errors
    /// Like [`Self::prepare`].
    pub fn prepare_from(&mut self, from: ReplicaId, message: Message) -> Result<Pending, Rejected> {
        let speaker = self.keyring.quorum().takes_members_word().then_some(from);
        self.prepare_of(message, speaker)
    }

    fn prepare_of(&mut self, message: Message, speaker: Option<ReplicaId>) -> Result<Pending, Rejected> {
        let mut open = self.spare.take().unwrap_or_default();
        let gathered = Gather { speaker, ..self.gather(&mut open) }.message(&message);
        match gathered {
            Ok(()) => {}
            Err(Stop::Because(why)) => {
                self.put_by(open);
                return Err(Rejected::because(why));
            }
            Err(Stop::Doomed { why, evidence, check }) => {
                open.clear();
                self.gather(&mut open).push(*check, Item::Whole);
                open.doom = Some((why, evidence));
            }
        }
        open.message = Some(message);
        Ok(Pending(open))
    }

    fn gather<'a>(&'a self, open: &'a mut Open) -> Gather<'a> {
        let Self { keyring, base, scheme, known, headers, .. } = self;
        Gather { keyring, base, scheme: &**scheme, known, headers, speaker: None, open }
    }

    /// Keeps the memory for the next message, if it is little.
    fn put_by(&mut self, mut open: Box<Open>) {
        // The checks may have been taken out.
        if open.checks.capacity().max(open.names.capacity()) <= SPARE_CHECKS {
            open.clear();
            self.spare = Some(open);
        }
    }

    /// Draws the conclusion from the verdicts on [`Pending::checks`], and remembers the good
    /// signatures.
    ///
    /// A bad request takes its batch out of a proposal or of data, or itself out of a relay; a bad
    /// signature elsewhere rejects the message.
    ///
    /// # Errors
    /// When nothing can be vouched for. [`Rejected::evidence`] holds the proof when the signer
    /// itself is at fault.
    ///
    /// # Panics
    /// When there is not one verdict for each check: the caller lost some.
    pub fn finish(&mut self, pending: Pending, verdicts: &[bool]) -> Result<Vouched, Rejected> {
        assert_eq!(verdicts.len(), pending.count(), "one verdict for each check");
        let Pending(mut open) = pending;
        self.known.insert_good(&open.names, verdicts);
        let outcome = finish::finish(&mut open, verdicts);
        match outcome.as_ref().ok().and_then(|vouched| vouched.message.as_deref()) {
            // N4: the vote names the header beside it.
            Some(Message::Propose(propose)) => self.headers.keep(&propose.prepare.body.id, &propose.header),
            Some(Message::Prepare(prepare)) => self.headers.keep(&prepare.vote.body.id, &prepare.header),
            _ => {}
        }
        self.put_by(open);
        outcome
    }

    /// All three steps at once, in place.
    ///
    /// # Errors
    /// Like [`Self::finish`].
    pub fn check(&mut self, message: Message) -> Result<Vouched, Rejected> {
        let pending = self.prepare(message)?;
        let verdicts = self.scheme.verify(pending.checks());
        self.finish(pending, &verdicts)
    }

    /// What is to be judged in these requests.
    #[must_use]
    pub fn prepare_requests(&self, requests: Vec<Request>) -> PendingRequests {
        PendingRequests::new(&self.keyring, &*self.scheme, requests, |name| self.known.has_name(name))
    }

    /// One outcome for each request, in order; good signatures are remembered.
    ///
    /// # Panics
    /// When there is not one verdict for each check: the caller lost some.
    pub fn finish_requests(
        &mut self,
        pending: PendingRequests,
        verdicts: &[bool],
    ) -> Vec<Result<Verified<Request>, Rejected>> {
        self.known.insert_good(&pending.names, verdicts);
        pending.finish(verdicts)
    }

    /// Judges one request in place.
    ///
    /// # Errors
    /// When it is not valid.
    pub fn check_request(&mut self, request: Request) -> Result<Verified<Request>, Rejected> {
        let pending = self.prepare_requests(vec![request]);
        let verdicts = self.scheme.verify(&pending.checks);
        let mut outcomes = self.finish_requests(pending, &verdicts);
        outcomes.pop().unwrap_or(Err(Rejected::because("no request")))
    }

    /// Remembers the signatures of a request that was vouched for elsewhere, so that the proposal
    /// that carries it is not checked again.
    pub fn remember(&mut self, request: &Verified<Request>) {
        if self.keyring.quorum().takes_members_word() {
            // M8: nobody will ask.
            return;
        }
        for (name, _) in self.keyring.checks_of_request(request) {
            self.known.insert_name(name);
        }
    }

    /// Remembers the header of a proposal of our own: it comes back in each PREPARE.
    pub fn remember_own(&mut self, propose: &Propose) {
        let Propose { header, prepare, .. } = propose;
        // N4: our vote names the header beside it, which need not be hashed for that.
        let bytes = self.keyring.replica_domain().signing_bytes(header.body.kind(), &prepare.body.id);
        self.known.insert_name(name_of_word(&bytes, &header.signature));
        self.headers.keep(&prepare.body.id, header);
    }

    /// Judges evidence in place: the charge if it proves one, `None` if it proves nothing.
    #[must_use]
    pub fn check_evidence(&self, evidence: &Evidence) -> Option<Charge> {
        // X3: a vote repeated, or two votes of different slots, are no charge against any signer.
        let charge = evidence.charge(self.keyring.quorum(), self.keyring.epoch())?;
        let mut checks = rules::checks_of_evidence(&self.keyring, evidence)?;
        checks.retain(|check| !self.known.has_name(&name_of_word(&check.bytes, &check.signature)));
        self.scheme.verify(&checks).into_iter().all(|verdict| verdict).then_some(charge)
    }

    /// Whether this proof ends the committee's epoch. Judges every signature, in place.
    #[must_use]
    pub fn is_border(&self, proof: &BorderProof) -> bool {
        check_border_after(&*self.scheme, self.keyring.committee(), &self.base.former_keys, proof).is_ok()
    }

    /// Vouches for a message of our own that was just signed.
    #[must_use]
    pub fn own(message: Message) -> Verified<Message> {
        Verified::vouched_for(message)
    }

    /// Vouches for a request of our own that was just signed.
    #[must_use]
    pub fn own_request(request: Request) -> Verified<Request> {
        Verified::vouched_for(request)
    }
}
