//! Checks the replicas' signed words on blocks, each of them once.

use outvote_bounds::Recent;
use outvote_crypto::{Keyring, Verify, check_outcome, check_reply, check_request};
use outvote_types::client::Bundle;
use outvote_types::reply::{Outcome, Outcomes};
use outvote_types::{Digest, ReplicaId, Reply, Request, Signed};
use std::sync::Arc;

/// What judges signatures: a bare verifier, or a scheme of the simulator.
pub type SharedVerify = Arc<dyn Verify + Send + Sync>;

/// So many checked words are remembered at least: some seconds of blocks of every replica.
const CHECKED_WORDS: usize = 4096;

/// Checks signatures of replicas; shared by all sessions of a pool, so that one signature per block
/// and replica is checked however many sessions have results in the block.
pub struct ReplyVerifier {
    verify: SharedVerify,
    keyring: Arc<Keyring>,
    checked: Recent<Signed<Reply>>,
    /// The results whose proof was good last, and the root to which it led.
    proven: Option<(Digest, Bundle)>,
}

impl ReplyVerifier {
    /// The same scheme for another committee.
    pub(crate) fn with_keyring(&self, keyring: Arc<Keyring>) -> Self {
        Self::new(keyring, Arc::clone(&self.verify))
    }

    /// A verifier for the words of this committee's members.
    #[must_use]
    pub fn new(keyring: Arc<Keyring>, verify: SharedVerify) -> Self {
        Self { verify, keyring, checked: Recent::new(CHECKED_WORDS), proven: None }
    }

    /// Whether `from` itself signed this word on a block.
    pub fn is_word_of(&mut self, from: ReplicaId, reply: &Signed<Reply>) -> bool {
        if reply.body.replica != from {
            return false;
        }
        if self.checked.get(reply).is_some() {
            return true;
        }
        if !check_reply(&*self.verify, &self.keyring, reply) {
            return false;
        }
        self.checked.insert(reply.clone(), ());
        true
    }

    /// Whether the proof of these results leads to this root.
    pub fn is_proven(&mut self, bundle: &Bundle, root: Digest) -> bool {
        // R2: honest replicas send the same, proof and all. Byte for byte the same leads to the
        // same root, and to compare it takes a fraction of hashing it.
        if self.proven.as_ref().is_some_and(|(known, same)| *known == root && same == bundle) {
            return true;
        }
        let is_proven = bundle.result_root() == Some(root);
        if is_proven {
            self.proven = Some((root, bundle.clone()));
        }
        is_proven
    }

    /// Whether `from` itself signed this answer to a question.
    #[must_use]
    pub fn is_answer_of(&self, from: ReplicaId, outcome: &Signed<Outcome>) -> bool {
        outcome.body.replica == from && check_outcome(&*self.verify, &self.keyring, outcome)
    }

    /// Whether `from` itself signed these answers.
    pub(crate) fn are_answers_of(&self, from: ReplicaId, outcomes: &Signed<Outcomes>) -> bool {
        let check = self.keyring.check_signed(outcomes).filter(|_| outcomes.body.replica == from);
        check.is_some_and(|check| self.verify.verify_one(&check))
    }

    /// Whether every honest replica takes this request for one.
    pub(crate) fn is_valid_request(&self, request: &Request) -> bool {
        request.body.nonce.0 > 0 && check_request(&*self.verify, &self.keyring, request)
    }

    /// The committee with its domains.
    #[must_use]
    pub const fn keyring(&self) -> &Arc<Keyring> {
        &self.keyring
    }

    /// What judges signatures.
    #[must_use]
    pub fn verify(&self) -> &(dyn Verify + Send + Sync) {
        &*self.verify
    }
}
