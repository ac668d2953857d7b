//! The handshake that pairs a new device. It stays secure even if all replicas lie.
//!
//! It is a numeric comparison with a commitment, as in Bluetooth pairing, under a key that is
//! derived from the 12 letters of the pairing code:
//!
//! 1. The old device makes a first offer with a *proof* that covers its user, its key and the
//!    user's name.
//! 2. The new device checks the proof, and answers with a *commitment* to its keys and its label.
//! 3. The old device makes a second offer with a random *nonce*.
//! 4. The new device answers with its keys and its label, which must match the commitment.
//!
//! Replicas do not know the letters, so they can forge neither the proof nor the commitment. An
//! attacker who does know them must still commit before seeing the nonce, and choose a nonce before
//! seeing the new encryption key, and therefore cannot search for keys that give the same six
//! digits.
//!
//! The only field of an offer that the old device can choose is its deadline. The proof and the
//! nonce are therefore the deadline's lowest 24 bits, which shortens an offer by under 17 seconds.

use super::{OfferCode, OfferView, Proposal};
use crate::formats::primitives;
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::WallTime;
use zeroize::Zeroizing;

/// The label in the new device's first response, which marks it as a commitment. An older program
/// sends the device's own label instead.
pub const COMMITMENT_LABEL: &str = "link-2";

/// The number of distinct values that can be encoded in the low bits of an offer's deadline.
const CARRIED: u64 = 1 << 24;

/// The secret that two devices share during pairing.
pub struct PairingSecret(Zeroizing<[u8; 32]>);

/// The random nonce that the old device sends in the second offer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PairingNonce(u64);

impl PairingNonce {
    /// Generates a random nonce. It must stay secret until the commitment has arrived.
    #[must_use]
    pub fn generate() -> Self {
        Self::of_deadline(u64::from_be_bytes(primitives::random()))
    }

    /// Reads the nonce from the deadline of the second offer.
    #[must_use]
    pub const fn of_deadline(until_us: u64) -> Self {
        Self(until_us % CARRIED)
    }

    /// Returns the deadline for the second offer: the latest time up to `limit_us` whose low bits
    /// encode this nonce.
    #[must_use]
    pub const fn deadline(self, limit_us: u64) -> WallTime {
        deadline(limit_us, self.0)
    }
}

const fn deadline(limit_us: u64, value: u64) -> WallTime {
    WallTime(limit_us.saturating_sub(limit_us.wrapping_sub(value) % CARRIED))
}

impl PairingSecret {
    /// Starts the handshake on the old device, whose key is `by`.
    #[must_use]
    pub fn new(code: &OfferCode, person: &PublicKey, by: &PublicKey, name: &str) -> Self {
        let info = [b"outvote link", &person.0[..], &by.0, name.as_bytes()].concat();
        Self(Zeroizing::new(primitives::derive(code.letters(), &info)))
    }

    /// Starts the handshake on the new device. Returns `None` unless the first offer has a valid
    /// proof of its user, device and name. An older program's offer has no proof.
    #[must_use]
    pub fn of_offer(code: &OfferCode, offer: &OfferView) -> Option<Self> {
        let link = Self::new(code, &offer.person, &offer.by, &offer.name);
        (offer.until_us % CARRIED == link.proof()).then_some(link)
    }

    /// Returns the deadline for the first offer: the latest time up to `limit_us` whose low bits
    /// encode the proof.
    #[must_use]
    pub fn first_deadline(&self, limit_us: u64) -> WallTime {
        deadline(limit_us, self.proof())
    }

    /// Returns the commitment, which the new device's first response carries in place of an
    /// encryption key.
    #[must_use]
    pub fn commitment(&self, device: &Proposal) -> [u8; 32] {
        self.mac(&[b"commitment", &device.device.0, &device.encryption_key, device.label.as_bytes()])
    }

    /// Returns the six digits that both devices show, such as `417 208`.
    #[must_use]
    pub fn digits(&self, device: &Proposal, nonce: PairingNonce) -> String {
        // Derive the digits from the encryption key itself, because the commitment is already
        // public when the nonce is chosen.
        let Proposal { device, encryption_key, label } = device;
        let mac = self.mac(&[b"digits", &nonce.0.to_le_bytes(), &device.0, encryption_key, label.as_bytes()]);
        let number = leading_number(&mac) % 1_000_000;
        format!("{:03} {:03}", number / 1000, number % 1000)
    }

    fn proof(&self) -> u64 {
        leading_number(&self.mac(&[b"proof"])) % CARRIED
    }

    /// Computes HMAC-SHA-256 of the concatenated parts, keyed with the shared secret.
    fn mac(&self, parts: &[&[u8]]) -> [u8; 32] {
        primitives::extract(&*self.0, &parts.concat())
    }
}

fn leading_number(bytes: &[u8; 32]) -> u64 {
    u64::from_be_bytes(std::array::from_fn(|at| bytes[at]))
}

impl std::fmt::Debug for PairingSecret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Link(..)")
    }
}
