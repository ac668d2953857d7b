//! The two codes that users type: the pairing code for a new device, and the recovery code.

use super::letters::{self, GROUP, Letters};
use super::{Chain, DeviceEntry};
use crate::formats::{DecryptionKey, LETTERS, primitives};
use outvote_sdk::{Digest, KeyPair, PublicKey};
use outvote_text::pasted;
use std::fmt;
use zeroize::Zeroizing;

const OFFER_LETTERS: usize = 12;
/// The random letters at the start of a recovery code: 110 bits.
const RANDOM_LETTERS: usize = 22;
/// The letters from which a recovery code's keys are derived: the random ones and a marker.
const SECRET_LETTERS: usize = 26;
/// The total number of letters in a recovery code, including two checksum letters.
const RECOVERY_LETTERS: usize = 28;
/// The text that precedes a pairing code in a URL.
const IN_LINK: &str = "#device=";

/// A pairing code, which lets one new device ask to be added within ten minutes.
pub struct OfferCode(Letters);

/// A recovery code: a secret, kept on paper, that can add and remove a user's devices.
pub struct RecoveryCode(Letters);

/// The result of checking whether a recovery code belongs to the user whom the replicas named.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum CodeOwner {
    /// The person's device list carries a tag that only a holder of the code can compute.
    Proven,
    /// The person's list has the code, but an older program made it, so there is no tag.
    Unproven,
    /// The code does not belong to this person.
    Forged,
}

fn letter(byte: u8) -> u8 {
    LETTERS[usize::from(byte & 31)]
}

fn in_groups(letters: &[u8], f: &mut fmt::Formatter<'_>) -> fmt::Result {
    f.write_str(&letters.chunks(GROUP).map(String::from_utf8_lossy).collect::<Vec<_>>().join(" "))
}

impl OfferCode {
    /// Generates a random pairing code.
    #[must_use]
    pub fn generate() -> Self {
        Self(Zeroizing::new(primitives::random::<OFFER_LETTERS>().map(letter).into()))
    }

    /// Reads the code from typed or pasted text: the code itself, its link, or the `join` command.
    #[must_use]
    pub fn parse(typed: &str) -> Option<Self> {
        let text = letters::normalized(typed);
        let words = pasted::words(&text);
        let in_link = |fragment: &str| {
            let words = pasted::words(fragment);
            // In the quoted-printable source of an email, `=` appears as `=3D`.
            ["device", "device3d"].iter().find_map(|prefix| letters::after(prefix, &words, OFFER_LETTERS))
        };
        let in_command = |at: usize| letters::after("devicesjoin", &words[at..], OFFER_LETTERS);
        (text.split('#').skip(1).find_map(in_link))
            .or_else(|| letters::whole(&words, OFFER_LETTERS))
            .or_else(|| (0..words.len()).find_map(in_command))
            .map(Self)
    }

    pub(super) fn letters(&self) -> &[u8] {
        &self.0
    }

    /// Returns the key pair of the first pairing offer, with which the new device signs its
    /// response.
    #[must_use]
    pub fn keys(&self) -> KeyPair {
        KeyPair::from_seed(primitives::derive(&self.0, b"outvote offer"))
    }

    /// Returns the key pair of the second pairing offer; see [`super::PairingSecret`].
    #[must_use]
    pub fn second_keys(&self) -> KeyPair {
        KeyPair::from_seed(primitives::derive(&self.0, b"outvote second offer"))
    }

    /// Returns the URL for a QR code, given the address of the web app.
    #[must_use]
    pub fn link(&self, page: &str) -> String {
        format!("{}/{IN_LINK}{}", page.trim_end_matches('/'), String::from_utf8_lossy(&self.0))
    }
}

/// Returns the four letters that mark a recovery code as having an owner tag in its device list.
/// They are part of the code itself, so that replicas cannot pass it off as an older code without a
/// tag.
fn marker(random_letters: &[u8]) -> [u8; SECRET_LETTERS - RANDOM_LETTERS] {
    let digest = Digest::of_parts(&[b"outvote tagged recovery code", random_letters]);
    std::array::from_fn(|at| letter(digest.0[at]))
}

impl RecoveryCode {
    /// Generates a random recovery code. Add it to a device list with [`RecoveryCode::listed`].
    #[must_use]
    pub fn generate() -> Self {
        let letters = Zeroizing::new(primitives::random::<RANDOM_LETTERS>().map(letter));
        Self(Zeroizing::new([&letters[..], &marker(&*letters)].concat()))
    }

    /// Finds the code in typed or pasted text. Returns `None` if it is mistyped; about one typing
    /// mistake in a thousand gives a valid code that belongs to nobody.
    #[must_use]
    pub fn parse(typed: &str) -> Option<Self> {
        let text = letters::normalized(typed);
        let words = pasted::words(&text);
        // If the text contains other words too, the code must be either a single word or its usual
        // groups of four letters.
        let is_groups = |groups: &&[&str]| groups.iter().all(|group| group.len() == GROUP);
        let grouped = words.windows(RECOVERY_LETTERS / GROUP).filter(is_groups);
        let mut candidates = std::iter::once(&words[..]).chain(words.chunks(1)).chain(grouped);
        candidates.find_map(|words| {
            let letters = letters::whole(words, RECOVERY_LETTERS)?;
            let (secret, checksum) = letters.split_at_checked(SECRET_LETTERS)?;
            Some(Self(Zeroizing::new(secret.into()))).filter(|code| code.checksum() == checksum)
        })
    }

    fn checksum(&self) -> [u8; 2] {
        let digest = Digest::of_parts(&[b"outvote recovery code", &self.0]);
        [letter(digest.0[0]), letter(digest.0[1])]
    }

    /// Returns the key pair with which the code signs device lists.
    #[must_use]
    pub fn keys(&self) -> KeyPair {
        KeyPair::from_seed(primitives::derive(&self.0, b"outvote recovery signing key"))
    }

    /// Returns the key that decrypts the room keys which were encrypted for this code.
    #[must_use]
    pub fn decryption_key(&self) -> DecryptionKey {
        DecryptionKey::from_secret(primitives::derive(&self.0, b"outvote recovery encryption key"))
    }

    /// Returns the code's entry for this person's device list. Its label is the owner tag.
    #[must_use]
    pub fn listed(&self, person: &PublicKey) -> DeviceEntry {
        let tag = Digest(primitives::derive(&self.0, &[b"outvote recovery owner", &person.0[..]].concat()));
        let encryption_key = self.decryption_key().encryption_key();
        DeviceEntry { key: self.keys().public_key(), encryption_key, label: tag.to_hex() }
    }

    /// Checks that the code belongs to the user with this chain of device lists. Finding its key
    /// there is not enough, because anybody can put any public key on their own list.
    #[must_use]
    pub fn owner(&self, chain: &Chain) -> CodeOwner {
        let expected = self.listed(&chain.person());
        let known = chain.key(&expected.key).filter(|known| known.is_code);
        let (random_letters, rest) = self.0.split_at(RANDOM_LETTERS);
        match known.filter(|known| known.encryption_key == expected.encryption_key) {
            Some(known) if known.label == expected.label => CodeOwner::Proven,
            Some(_) if marker(random_letters) != rest => CodeOwner::Unproven,
            _ => CodeOwner::Forged,
        }
    }
}

impl fmt::Display for OfferCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        in_groups(&self.0, f)
    }
}

impl fmt::Display for RecoveryCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        in_groups(&[&self.0[..], &self.checksum()].concat(), f)
    }
}

impl fmt::Debug for OfferCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("OfferCode(..)")
    }
}

impl fmt::Debug for RecoveryCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("RecoveryCode(..)")
    }
}
