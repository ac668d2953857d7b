//! An operation together with its author's signature, which the state stores for clients to verify.
//!
//! Clients verify device lists and room rosters against these signatures, so even all replicas
//! together cannot add a key to either.

use super::ChatOperation;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::keys::Signature;
use outvote_sdk::protocol::{Blob, Domain, Nonce, Operation};
use outvote_sdk::unstable::encoding::MAX_OPERATION_BYTES;
use outvote_sdk::unstable::statements::is_signed;
use outvote_sdk::{Context, Digest, PublicKey, StateWriter};

/// An author's signature on an operation, with all the fields that it covers (M10).
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SignedOperation {
    /// The ID of the cluster for which the operation was signed. After a chat moves to a new
    /// cluster, older operations keep the old ID.
    pub cluster: Digest,
    /// The key of the client session that submitted the operation.
    pub session: PublicKey,
    /// The request's nonce.
    pub nonce: Nonce,
    /// The operation's index in that request.
    pub index: u32,
    /// The key that signed: a device, a recovery code or an invitation link.
    pub author: PublicKey,
    /// An encoded [`ChatOperation`].
    pub payload: Blob<MAX_OPERATION_BYTES>,
    /// The author's signature.
    pub signature: Signature,
}

impl SignedOperation {
    /// Captures the operation that is being applied, or returns `None` if it lacks its author's own
    /// signature. `context` must be the engine's original context, whose author is the signing key
    /// rather than the user.
    #[must_use]
    pub fn of(context: &Context, operation: &ChatOperation, state: &StateWriter<'_>) -> Option<Self> {
        let authorship = state.authorship()?;
        Some(Self {
            cluster: state.reader().members()?.committee.cluster_id(),
            session: context.session,
            nonce: authorship.nonce,
            index: authorship.index,
            author: context.author,
            payload: Blob::new(operation.encode())?,
            signature: authorship.signature,
        })
    }

    /// Verifies the signature, and returns the decoded operation if it is valid.
    #[must_use]
    pub fn verify(&self) -> Option<ChatOperation> {
        let operation = Operation { author: None, query: false, payload: self.payload.clone() };
        let domain = Domain::clients(&self.cluster);
        let bytes = operation.author_signing_bytes(&domain, &self.session, self.nonce, self.index);
        let is_valid = is_signed(self.author, bytes, self.signature);
        ChatOperation::decode(&self.payload).ok().filter(|_| is_valid)
    }
}
