//! Verifies the replicas' signed replies, with a cache so that each is verified only once.

use outvote_crypto::{Keyring, RecentMap, Verify, check_outcome, check_reply, check_request};
use outvote_types::client::Bundle;
use outvote_types::reply::{QueryResponses, ResponseStatement};
use outvote_types::{Digest, ReplicaId, Reply, Request, Signed};
use std::sync::Arc;

/// A shared signature verifier: either the real one or the simulator's scheme.
pub type SharedVerify = Arc<dyn Verify + Send + Sync>;

/// Minimum number of verified replies that stay cached. This covers a few seconds of blocks from
/// every replica.
const VERIFIED_REPLIES: usize = 4096;

/// Verifies replicas' signatures for all sessions of a pool. Each replica's signature on a block is
/// verified only once, however many sessions have results in that block.
pub struct ReplyVerifier {
    verify: SharedVerify,
    keyring: Arc<Keyring>,
    checked: RecentMap<Signed<Reply>>,
    /// The last result bundle whose Merkle proof was valid, and the root that it led to.
    proven: Option<(Digest, Bundle)>,
}

impl ReplyVerifier {
    /// Returns a verifier with the same signature scheme for a different committee.
    pub(crate) fn with_keyring(&self, keyring: Arc<Keyring>) -> Self {
        Self::new(keyring, Arc::clone(&self.verify))
    }

    /// Creates a verifier for the signatures of this committee's members.
    #[must_use]
    pub fn new(keyring: Arc<Keyring>, verify: SharedVerify) -> Self {
        Self { verify, keyring, checked: RecentMap::new(VERIFIED_REPLIES), proven: None }
    }

    /// Returns true if `reply` names `from` as its signer and has a valid signature.
    pub fn is_reply_signed_by(&mut self, from: ReplicaId, reply: &Signed<Reply>) -> bool {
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

    /// Returns true if the bundle's Merkle proof leads to `root`.
    pub fn is_proven(&mut self, bundle: &Bundle, root: Digest) -> bool {
        // R2: honest replicas send identical bundles, including the proof. An identical bundle has
        // the same root, and comparing is much cheaper than hashing.
        if self.proven.as_ref().is_some_and(|(known, same)| *known == root && same == bundle) {
            return true;
        }
        let is_proven = bundle.result_root() == Some(root);
        if is_proven {
            self.proven = Some((root, bundle.clone()));
        }
        is_proven
    }

    /// Returns true if the query response names `from` as its signer and has a valid signature.
    #[must_use]
    pub fn is_response_signed_by(&self, from: ReplicaId, outcome: &Signed<ResponseStatement>) -> bool {
        outcome.body.replica == from && check_outcome(&*self.verify, &self.keyring, outcome)
    }

    /// Returns true if the batch of query responses names `from` as its signer and has a valid
    /// signature.
    pub(crate) fn are_responses_signed_by(&self, from: ReplicaId, outcomes: &Signed<QueryResponses>) -> bool {
        let check = self.keyring.check_signed(outcomes).filter(|_| outcomes.body.replica == from);
        check.is_some_and(|check| self.verify.verify_one(&check))
    }

    /// Returns true if every honest replica would accept this request as valid.
    pub(crate) fn is_valid_request(&self, request: &Request) -> bool {
        request.body.nonce.0 > 0 && check_request(&*self.verify, &self.keyring, request)
    }

    /// Returns the committee and its signing domains.
    #[must_use]
    pub const fn keyring(&self) -> &Arc<Keyring> {
        &self.keyring
    }

    /// Returns the underlying signature verifier.
    #[must_use]
    pub fn verify(&self) -> &(dyn Verify + Send + Sync) {
        &*self.verify
    }
}
