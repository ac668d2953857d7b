//! An operation with its author's own signature, as the state keeps it for clients.
//!
//! Clients check lists of devices and rosters of rooms by these, so that all replicas together
//! cannot add a key to either.

use crate::operation::ChatOperation;
use crate::rules::upgrade::VERIFIER;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_crypto::{Check, Verify as _};
use outvote_ledger::{Context, StateWriter};
use outvote_types::limits::MAX_OPERATION_BYTES;
use outvote_types::{Blob, Digest, Domain, Nonce, Operation, PublicKey, Signature};

/// All that an author signed (M10), and the signature.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SignedOperation {
    /// The cluster for which it was signed. A chat that moved keeps those of earlier ones.
    pub cluster: Digest,
    /// The session that carried it.
    pub session: PublicKey,
    /// The request's nonce.
    pub nonce: Nonce,
    /// The operation's index in that request.
    pub index: u32,
    /// The key that signed: a device, a recovery code or an invitation link.
    pub author: PublicKey,
    /// An encoded [`ChatOperation`].
    pub payload: Blob<MAX_OPERATION_BYTES>,
    /// The author's.
    pub signature: Signature,
}

impl SignedOperation {
    /// The operation that is being applied, if it carries its author's own signature. The context
    /// is the engine's, in which the author is the key that signed.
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

    /// What the author said, if the signature holds.
    #[must_use]
    pub fn verify(&self) -> Option<ChatOperation> {
        let operation = Operation { author: None, query: false, payload: self.payload.clone() };
        let domain = Domain::clients(&self.cluster);
        let bytes = operation.author_signing_bytes(&domain, &self.session, self.nonce, self.index);
        let check = Check { key: self.author, bytes, signature: self.signature };
        let is_good = VERIFIER.is_usable_key(&self.author) && VERIFIER.verify_one(&check);
        ChatOperation::decode(&self.payload).ok().filter(|_| is_good)
    }
}
