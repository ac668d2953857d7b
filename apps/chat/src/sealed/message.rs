//! A sealed line: the content of an ordinary `PostContent`, which only members can open.

use super::keys::RoomKey;
use super::lines::{NOTEBOOK_KIND, TITLE_KIND};
use super::primitives::{decrypt, encrypt, expand, extract, random};
use crate::content::FIRST_NOTE;
use crate::rules::upgrade::VERIFIER;
use aws_lc_rs::constant_time::verify_slices_are_equal;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_crypto::{Check, KeyPair, Verify as _};
use outvote_types::{Digest, PublicKey, Signature};
use zeroize::Zeroizing;

/// Bytes of a content that can be sealed at most.
pub const MAX_SEALED_CONTENT_BYTES: usize = 17 * 1024;
/// The kind of a sealed line that says something of its own.
const SAID: u8 = 4;
/// The kind of one that is about another line, or about the room.
const ABOUT: u8 = 5;
/// Tells this signature from all others that a device makes.
const SIGNED_KIND: u8 = 22;
/// Each key encrypts one line.
const NONCE: [u8; 12] = [0; 12];

/// A sealed line as everybody sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sealed<'a> {
    kind: u8,
    /// The id of the rotation under whose key it is.
    pub rotation: Digest,
    /// What makes its key its own. K10: the same one counts once.
    pub salt: [u8; 32],
    tag: &'a [u8; 32],
    encrypted: &'a [u8],
}

/// What opens one line and no other. Whoever is shown it can check text and author.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Secret(pub [u8; 32]);

/// What a sealed line says, under a signature that holds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Opened {
    /// Who signed. K10: whose device that is remains to be checked.
    pub device: PublicKey,
    /// See [`crate::Content`].
    pub content: Vec<u8>,
}

/// The kind under which a content is sealed. Nobody seals a replica's note, or what is sealed.
const fn outer_kind(content: &[u8]) -> Option<u8> {
    match content {
        [] | [SAID | ABOUT | FIRST_NOTE..=u8::MAX, ..] => None,
        [1 | 2 | TITLE_KIND | NOTEBOOK_KIND, ..] => Some(ABOUT),
        _ => Some(SAID),
    }
}

/// Sizes show in steps alone.
fn padded(length: usize) -> usize {
    if length <= 512 { length.next_power_of_two().max(64) } else { length.next_multiple_of(1024) }
}

fn signed_bytes(rotation: &Digest, kind: u8, salt: &[u8; 32], content: &[u8]) -> [u8; 65] {
    let mut bytes = [SIGNED_KIND; 65];
    bytes[..32].copy_from_slice(&rotation.0);
    bytes[33..].copy_from_slice(&Digest::of_parts(&[&[kind], salt, content]).0);
    bytes
}

impl Secret {
    /// The line's key, and the tag that commits to it: no ciphertext has two meanings.
    fn key_and_tag(&self, rotation: &Digest) -> (Zeroizing<[u8; 32]>, [u8; 32]) {
        let info = [b"outvote message".as_slice(), &rotation.0].concat();
        let both = Zeroizing::new(expand::<64>(&self.0, &info));
        (Zeroizing::new(std::array::from_fn(|at| both[at])), std::array::from_fn(|at| both[32 + at]))
    }
}

impl RoomKey {
    /// Seals a content under this key, which is that rotation's. `None` if it is too long, or
    /// nothing that people say.
    #[must_use]
    pub fn seal(&self, rotation: &Digest, device: &KeyPair, content: &[u8]) -> Option<Vec<u8>> {
        self.seal_with_salt(rotation, device, content, random())
    }

    /// The same for vectors. Two contents under one salt give both away.
    #[doc(hidden)]
    #[must_use]
    pub fn seal_with_salt(
        &self,
        rotation: &Digest,
        device: &KeyPair,
        content: &[u8],
        salt: [u8; 32],
    ) -> Option<Vec<u8>> {
        let kind = outer_kind(content).filter(|_| content.len() <= MAX_SEALED_CONTENT_BYTES)?;
        let signature = device.sign_bytes(&signed_bytes(rotation, kind, &salt, content));
        let length = u32::try_from(content.len()).ok()?.to_le_bytes();
        let padding = vec![0; padded(content.len()) - content.len()];
        let plain = [&device.public_key().0[..], &signature.0, &length, content, &padding].concat();
        let (key, tag) = Secret(extract(&salt, self.secret())).key_and_tag(rotation);
        Some([&[kind][..], &rotation.0, &salt, &tag, &encrypt(&key, NONCE, &[kind], plain)].concat())
    }

    /// The secret of a line that was sealed under this key.
    #[must_use]
    pub fn secret_of(&self, line: &Sealed<'_>) -> Secret {
        Secret(extract(&line.salt, self.secret()))
    }
}

impl<'a> Sealed<'a> {
    /// Whether a content is of a sealed kind, whole or not.
    #[must_use]
    pub const fn is_kind_of(content: &[u8]) -> bool {
        matches!(content, [SAID | ABOUT, ..])
    }

    /// Whether a content is of the sealed kind that is about another line, or about the room.
    pub(crate) const fn is_about(content: &[u8]) -> bool {
        matches!(content, [ABOUT, ..])
    }

    /// The sealed line that a content is, if it is one.
    #[must_use]
    pub fn read(content: &'a [u8]) -> Option<Self> {
        let (kind, rest) = content.split_first().filter(|_| Self::is_kind_of(content))?;
        let (rotation, rest) = rest.split_first_chunk()?;
        let (salt, rest) = rest.split_first_chunk()?;
        let (tag, encrypted) = rest.split_first_chunk()?;
        Some(Self { kind: *kind, rotation: Digest(*rotation), salt: *salt, tag, encrypted })
    }

    /// What it says; `None` if the secret is another line's, or the line is not as sealing made it.
    #[must_use]
    pub fn open(&self, secret: &Secret) -> Option<Opened> {
        let (key, tag) = secret.key_and_tag(&self.rotation);
        verify_slices_are_equal(&tag, self.tag).ok()?;
        let plain = decrypt(&key, NONCE, &[self.kind], self.encrypted)?;
        let (device, rest) = plain.split_first_chunk()?;
        let (signature, rest) = rest.split_first_chunk()?;
        let (length, rest) = rest.split_first_chunk()?;
        let (content, padding) = rest.split_at_checked(usize::try_from(u32::from_le_bytes(*length)).ok()?)?;
        let is_as_made = content.len() <= MAX_SEALED_CONTENT_BYTES
            && rest.len() == padded(content.len())
            && padding.iter().all(|byte| *byte == 0)
            && outer_kind(content) == Some(self.kind);
        let (device, bytes) =
            (PublicKey(*device), signed_bytes(&self.rotation, self.kind, &self.salt, content));
        let check = Check { key: device, bytes, signature: Signature(*signature) };
        let is_good = is_as_made && VERIFIER.is_usable_key(&device) && VERIFIER.verify_one(&check);
        is_good.then(|| Opened { device, content: content.to_vec() })
    }
}
