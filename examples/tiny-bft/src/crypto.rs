//! Hashes and signatures. The cryptography itself comes from `sha2` and `ed25519-dalek`.

use crate::cluster::{Cluster, Id};
use borsh::{BorshDeserialize, BorshSerialize};
use ed25519_dalek::{Signer, SigningKey};
use sha2::{Digest, Sha256};

/// A SHA-256 hash.
pub type Hash = [u8; 32];

/// An Ed25519 signature.
pub type Signature = [u8; 64];

/// Serialises a value. Borsh gives each value exactly one encoding, so all replicas hash and sign
/// the same bytes.
pub fn encode(value: &impl BorshSerialize) -> Vec<u8> {
    borsh::to_vec(value).expect("our types can always be written to memory")
}

/// Returns the hash of a value's encoding.
pub fn hash(value: &impl BorshSerialize) -> Hash {
    Sha256::digest(encode(value)).into()
}

/// Something that a member can sign.
pub trait Signable: BorshSerialize {
    /// This label is signed together with the value, so that a liar cannot present a signature on
    /// one kind of message as a signature on another kind.
    const KIND: &str;
}

/// A value with the signature of the member who vouches for it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct Signed<T> {
    /// The member who claims to have signed.
    pub signer: Id,
    /// The signed value.
    pub body: T,
    /// The signature on the kind and the body.
    pub signature: Signature,
}

impl<T: Signable> Signed<T> {
    /// Returns true if the signer is a member and really signed the body.
    pub fn is_authentic(&self, cluster: &Cluster) -> bool {
        let Some(key) = cluster.key(self.signer) else {
            return false;
        };
        let bytes = encode(&(T::KIND, &self.body));
        let signature = ed25519_dalek::Signature::from_bytes(&self.signature);
        key.verify_strict(&bytes, &signature).is_ok()
    }
}

/// A member's ID and secret key. Create new keys whenever a cluster starts with an empty history.
/// A signature does not say which cluster or run it was made for, so anybody who recorded the votes
/// of an earlier run could replay them, and split the new history.
#[derive(Clone)]
pub struct Identity {
    /// The member's index in the cluster.
    pub id: Id,
    /// The member's secret key.
    pub key: SigningKey,
}

impl Identity {
    /// Signs a value in this member's name.
    pub fn sign<T: Signable>(&self, body: T) -> Signed<T> {
        let bytes = encode(&(T::KIND, &body));
        Signed {
            signer: self.id,
            body,
            signature: self.key.sign(&bytes).to_bytes(),
        }
    }
}
