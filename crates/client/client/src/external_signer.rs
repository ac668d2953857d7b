//! Lets a client submit requests that were signed elsewhere, such as in a browser.

use outvote_crypto::Sign;
use outvote_types::{PublicKey, Signature};

/// The signer of a session whose requests arrive signed. It has only the public key.
#[derive(Debug)]
pub struct ExternalSigner(pub PublicKey);

impl Sign for ExternalSigner {
    fn sign(&self, _: &[u8; 65]) -> Signature {
        // No replica accepts this blank signature.
        Signature::default()
    }

    fn public_key(&self) -> PublicKey {
        self.0
    }
}
