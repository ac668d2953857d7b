//! What people read off one screen and type at another, or keep on paper.

use crate::invitation::LETTERS;
use crate::sealed::DecryptionKey;
use crate::sealed::primitives::{derive, random};
use outvote_crypto::KeyPair;
use outvote_types::{Digest, PublicKey};
use std::fmt;
use zeroize::Zeroizing;

const OFFER_LETTERS: usize = 12;
/// Of a recovery code, before the two of its checksum: 130 bits.
const SECRET_LETTERS: usize = 26;
/// What stands before an offer's code in a link.
const IN_LINK: &str = "#device=";

/// Lets one new device ask to be listed, for ten minutes.
pub struct OfferCode(Zeroizing<Vec<u8>>);

/// A device on paper.
pub struct RecoveryCode(Zeroizing<Vec<u8>>);

fn letter(byte: u8) -> u8 {
    LETTERS[usize::from(byte & 31)]
}

/// The letters that somebody meant: capitals, blanks and signs that look alike do not matter.
fn letters(typed: &str) -> Option<Zeroizing<Vec<u8>>> {
    let meant = |sign: char| match sign.to_ascii_lowercase() {
        'o' => Some(b'0'),
        'i' | 'l' => Some(b'1'),
        sign => u8::try_from(sign).ok().filter(|byte| LETTERS.contains(byte)),
    };
    let signs = typed.chars().filter(|sign| !sign.is_whitespace() && *sign != '-');
    signs.map(meant).collect::<Option<_>>().map(Zeroizing::new)
}

fn in_groups(letters: &[u8], f: &mut fmt::Formatter<'_>) -> fmt::Result {
    f.write_str(&letters.chunks(4).map(String::from_utf8_lossy).collect::<Vec<_>>().join(" "))
}

impl OfferCode {
    /// A new one.
    #[must_use]
    pub fn generate() -> Self {
        Self(Zeroizing::new(random::<OFFER_LETTERS>().map(letter).into()))
    }

    /// Reads the code, or the link that holds it.
    #[must_use]
    pub fn parse(typed: &str) -> Option<Self> {
        let code = typed.split_once(IN_LINK).map_or(typed, |(_, code)| code);
        letters(code).filter(|letters| letters.len() == OFFER_LETTERS).map(Self)
    }

    /// What signs the answer.
    #[must_use]
    pub fn keys(&self) -> KeyPair {
        KeyPair::from_seed(derive(&self.0, b"outvote offer"))
    }

    /// What a QR code holds, for the page at this address.
    #[must_use]
    pub fn link(&self, page: &str) -> String {
        format!("{}/{IN_LINK}{}", page.trim_end_matches('/'), String::from_utf8_lossy(&self.0))
    }
}

impl RecoveryCode {
    /// A new one.
    #[must_use]
    pub fn generate() -> Self {
        Self(Zeroizing::new(random::<SECRET_LETTERS>().map(letter).into()))
    }

    /// `None` if it is mistyped; one mistake in a thousand passes for a code that nobody has.
    #[must_use]
    pub fn parse(typed: &str) -> Option<Self> {
        let letters = letters(typed)?;
        let (secret, checksum) = letters.split_at_checked(SECRET_LETTERS)?;
        Some(Self(Zeroizing::new(secret.into()))).filter(|code| code.checksum() == checksum)
    }

    fn checksum(&self) -> [u8; 2] {
        let digest = Digest::of_parts(&[b"outvote recovery code", &self.0]);
        [letter(digest.0[0]), letter(digest.0[1])]
    }

    /// What signs lists.
    #[must_use]
    pub fn keys(&self) -> KeyPair {
        KeyPair::from_seed(derive(&self.0, b"outvote recovery signing key"))
    }

    /// What opens the room keys that were wrapped for it.
    #[must_use]
    pub fn decryption_key(&self) -> DecryptionKey {
        DecryptionKey::from_secret(derive(&self.0, b"outvote recovery encryption key"))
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

impl super::OfferView {
    /// The six digits that both devices show, such as `417 208`, once the offer with this key has
    /// its answer. The new device shows them only if that answer is its own.
    #[must_use]
    pub fn digits(&self, key: &PublicKey) -> Option<String> {
        let answer = self.answer.as_ref()?;
        let keys = [key.0, self.person.0, self.by.0, answer.device.0, answer.encryption_key].concat();
        let digest = Digest::of_parts(&[b"outvote digits", &keys]);
        let number = u64::from_be_bytes(std::array::from_fn(|at| digest.0[at])) % 1_000_000;
        Some(format!("{:03} {:03}", number / 1000, number % 1000))
    }
}
