//! The signed statement that a replica belongs to a person.
//!
//! A replica gets new keys whenever it loses its disk, while a person's key stays. The statement
//! takes the place of the replica's address, which a transport does not need. The replica signs and
//! spreads its address (H25), so each side confirms the other, and every peer learns of it.

use super::PeerError;
use crate::setup::PublicIdentity;
use outvote_crypto::{Check, KeyPair, Sign, Verifier};
use outvote_types::{Digest, Member, PublicKey, Signature};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::str::FromStr;

/// The start of the signed bytes, where Outvote's other signatures have a domain and a kind.
const LABEL: &[u8; 33] = b"outvote: this is my replica (v1).";
/// Names in this domain are never looked up or dialled.
const SUFFIX: &str = ".outvote.alt:4100";

/// A peer's public keys, which the founder of a group or the proposer of a new voter needs.
///
/// Send or store it with serde, or as one line of text with `to_string` and `parse`. Its owner has
/// signed it, so anybody may pass it on. Check that [`key`](Self::key) is the friend that you
/// expect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Card(pub(super) PublicIdentity);

impl Card {
    /// Returns the key of the person who owns this card.
    #[must_use]
    pub fn key(&self) -> PublicKey {
        owner(&self.0.member(), &self.0.learner().address)
    }

    pub(super) fn is_signed(&self) -> bool {
        signer(&self.0.member(), &self.0.learner().address).is_some()
    }
}

impl fmt::Display for Card {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl FromStr for Card {
    type Err = PeerError;

    fn from_str(text: &str) -> Result<Self, PeerError> {
        text.parse().map(Self).map_err(|_| PeerError::InvalidText)
    }
}

/// Returns the address that says that `replica` belongs to the holder of `key`.
pub(super) fn address(key: &KeyPair, replica: &Member) -> String {
    let signature = Sign::sign(key, &signed_bytes(replica));
    format!("{}.{}{SUFFIX}", key.public_key().to_hex(), hex::encode(signature.0))
}

/// Returns the person who has signed this replica's address. A replica with any other address, such
/// as one that `setup` has created, goes by its link key.
pub(super) fn owner(replica: &Member, address: &str) -> PublicKey {
    signer(replica, address).unwrap_or(replica.link_key)
}

/// Returns the person who has signed this replica's address, if somebody has.
pub(super) fn signer(replica: &Member, address: &str) -> Option<PublicKey> {
    let is_valid = |(key, signature): &(PublicKey, Signature)| {
        Verifier::default().verify_one(&Check {
            key: *key,
            bytes: signed_bytes(replica),
            signature: *signature,
        })
    };
    parse(address).filter(is_valid).map(|(key, _)| key)
}

/// Returns the key and the signature in an address, without checking them.
pub(super) fn parse(address: &str) -> Option<(PublicKey, Signature)> {
    let (key, signature) = address.strip_suffix(SUFFIX)?.split_once('.')?;
    Some((PublicKey::from_hex(key)?, Signature(hex::decode(signature).ok()?.try_into().ok()?)))
}

fn signed_bytes(replica: &Member) -> [u8; 65] {
    let mut bytes = [0; 65];
    bytes[..LABEL.len()].copy_from_slice(LABEL);
    bytes[LABEL.len()..].copy_from_slice(&Digest::of_canonical(replica).0);
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nobody_can_pass_a_replica_off_as_another_persons() {
        let ada = KeyPair::from_seed([1; 32]);
        let replica = Member { consensus_key: PublicKey([2; 32]), link_key: PublicKey([3; 32]) };
        let signed = address(&ada, &replica);
        assert!(outvote_session::committee_file::is_plain_address(&signed));
        assert_eq!(owner(&replica, &signed), ada.public_key());

        let other = Member { consensus_key: PublicKey([4; 32]), ..replica };
        assert_eq!(owner(&other, &signed), other.link_key);
        let ben = KeyPair::from_seed([5; 32]).public_key();
        let renamed = signed.replace(&ada.public_key().to_hex(), &ben.to_hex());
        assert_eq!(owner(&replica, &renamed), replica.link_key);
    }
}
