//! End-to-end encrypted messages. The ciphertext is the content of an ordinary `PostContent`
//! operation, and only the room's members can decrypt it.
//!
//! The plain text includes the content's length, because optional trailing fields could not be told
//! from padding.

use super::keys::RoomKey;
use super::lines::{NOTEBOOK_KIND, TITLE_KIND};
use super::primitives::{decrypt, encrypt, expand, extract, random};
use crate::formats::{Content, FIRST_NOTE};
use aws_lc_rs::constant_time::verify_slices_are_equal;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::keys::Signature;
use outvote_sdk::unstable::statements::{are_signed, is_signed};
use outvote_sdk::{Digest, KeyPair, PublicKey};
use zeroize::Zeroizing;

/// The maximum size in bytes of a message's content before encryption.
pub const MAX_SEALED_CONTENT_BYTES: usize = 17 * 1024;
/// The kind byte of an encrypted standalone message.
const STANDALONE_KIND: u8 = 4;
/// The kind byte of an encrypted edit, reaction, title or notebook entry.
const RELATED_KIND: u8 = 5;
/// The domain separation byte that distinguishes message signatures from a device's other
/// signatures.
const SIGNED_KIND: u8 = 22;
/// A fixed nonce is safe, because each key encrypts only one message.
const NONCE: [u8; 12] = [0; 12];

/// A device's key, the bytes that it should have signed, and the signature.
type Statement = (PublicKey, [u8; 65], Signature);

/// An encrypted message, parsed into its public header and its ciphertext.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EncryptedMessage<'a> {
    kind: u8,
    /// The ID of the rotation whose room key encrypts the message.
    pub rotation: Digest,
    /// The random salt from which the message's own key is derived. K10: clients accept only one
    /// message per salt.
    pub salt: [u8; 32],
    tag: &'a [u8; 32],
    encrypted: &'a [u8],
}

/// The secret that decrypts exactly one message. Anybody who is given it can verify that message's
/// text and author.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct MessageSecret(pub [u8; 32]);

/// A decrypted message whose signature is valid.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DecryptedMessage {
    /// The device that signed the message. K10: the caller must still check that it belongs to the
    /// message's author.
    pub device: PublicKey,
    /// The plaintext, which is an encoded [`crate::Content`].
    pub content: Vec<u8>,
}

/// Returns the public kind byte for the encrypted form of this content. Returns `None` for empty
/// content, system notices and content that is already encrypted.
const fn outer_kind(content: &[u8]) -> Option<u8> {
    match content {
        [] | [STANDALONE_KIND | RELATED_KIND | FIRST_NOTE..=u8::MAX, ..] => None,
        [1 | 2 | TITLE_KIND | NOTEBOOK_KIND, ..] => Some(RELATED_KIND),
        _ => Some(STANDALONE_KIND),
    }
}

/// Rounds a length up to its padded size, so that a ciphertext reveals only the approximate length.
fn padded(length: usize) -> usize {
    if length <= 512 { length.next_power_of_two().max(64) } else { length.next_multiple_of(1024) }
}

fn signed_bytes(rotation: &Digest, kind: u8, salt: &[u8; 32], content: &[u8]) -> [u8; 65] {
    let mut bytes = [SIGNED_KIND; 65];
    bytes[..32].copy_from_slice(&rotation.0);
    bytes[33..].copy_from_slice(&Digest::of_parts(&[&[kind], salt, content]).0);
    bytes
}

impl MessageSecret {
    /// Derives the message's key and a tag that commits to the key, so that a ciphertext cannot be
    /// decrypted to two different messages.
    fn key_and_tag(&self, rotation: &Digest) -> (Zeroizing<[u8; 32]>, [u8; 32]) {
        let info = [b"outvote message".as_slice(), &rotation.0].concat();
        let both = Zeroizing::new(expand::<64>(&self.0, &info));
        (Zeroizing::new(std::array::from_fn(|at| both[at])), std::array::from_fn(|at| both[32 + at]))
    }
}

impl RoomKey {
    /// Signs and encrypts content under this room key, which must belong to `rotation`. Returns
    /// `None` if the content is too long, or is of a kind that users cannot encrypt.
    #[must_use]
    pub fn seal(&self, rotation: &Digest, device: &KeyPair, content: &[u8]) -> Option<Vec<u8>> {
        self.seal_with_salt(rotation, device, content, random())
    }

    /// Like `seal`, but with a given salt, for test vectors. Using the same salt for two messages
    /// reveals both.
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
        let (key, tag) = MessageSecret(extract(&salt, self.secret())).key_and_tag(rotation);
        Some([&[kind][..], &rotation.0, &salt, &tag, &encrypt(&key, NONCE, &[kind], plain)].concat())
    }

    /// Derives the secret of a message that was encrypted under this room key.
    #[must_use]
    pub fn secret_of(&self, line: &EncryptedMessage<'_>) -> MessageSecret {
        MessageSecret(extract(&line.salt, self.secret()))
    }
}

impl<'a> EncryptedMessage<'a> {
    /// Returns true if the content starts with the kind byte of an encrypted message. The rest is
    /// not validated.
    #[must_use]
    pub const fn is_kind_of(content: &[u8]) -> bool {
        matches!(content, [STANDALONE_KIND | RELATED_KIND, ..])
    }

    /// Returns true if the content is an encrypted edit, reaction, title or notebook entry.
    pub(crate) const fn is_about(content: &[u8]) -> bool {
        matches!(content, [RELATED_KIND, ..])
    }

    /// Parses an encrypted message's header, or returns `None` if the content is not an encrypted
    /// message.
    #[must_use]
    pub fn read(content: &'a [u8]) -> Option<Self> {
        let (kind, rest) = content.split_first().filter(|_| Self::is_kind_of(content))?;
        let (rotation, rest) = rest.split_first_chunk()?;
        let (salt, rest) = rest.split_first_chunk()?;
        let (tag, encrypted) = rest.split_first_chunk()?;
        Some(Self { kind: *kind, rotation: Digest(*rotation), salt: *salt, tag, encrypted })
    }

    /// Decrypts the message and verifies its signature. Returns `None` if the secret belongs to
    /// another message, or if the message is malformed or was tampered with.
    #[must_use]
    pub fn open(&self, secret: &MessageSecret) -> Option<DecryptedMessage> {
        let ((device, bytes, signature), content) = self.decrypt_unverified(secret)?;
        is_signed(device, bytes, signature).then_some(DecryptedMessage { device, content })
    }

    /// Returns the result of [`Self::open`] for each message and its secret, and `None` for each
    /// `None`. Verification is most of the work, so all signatures are verified together.
    #[must_use]
    pub fn open_all(messages: &[Option<(Self, MessageSecret)>]) -> Vec<Option<DecryptedMessage>> {
        Self::open_all_with(messages, are_signed)
    }

    fn open_all_with(
        messages: &[Option<(Self, MessageSecret)>],
        mut verify: impl FnMut(&[Statement]) -> Vec<bool>,
    ) -> Vec<Option<DecryptedMessage>> {
        let decrypted: Vec<Option<(Statement, Vec<u8>)>> = messages
            .iter()
            .map(|pair| pair.as_ref().and_then(|(message, secret)| message.decrypt_unverified(secret)))
            .collect();
        let statements: Vec<Statement> =
            decrypted.iter().flatten().map(|(statement, _)| *statement).collect();
        let mut verdicts = verify(&statements).into_iter();
        decrypted
            .into_iter()
            .map(|message| {
                let ((device, ..), content) = message?;
                verdicts.next()?.then_some(DecryptedMessage { device, content })
            })
            .collect()
    }

    /// Returns the index of the entry that an edit or a reaction claims to refer to. The signature
    /// is not verified, so use the index only to decide whether to [open](Self::open) the message.
    #[doc(hidden)]
    #[must_use]
    pub fn unverified_subject(&self, secret: &MessageSecret) -> Option<u64> {
        match Content::read(&self.decrypt_unverified(secret)?.1)? {
            Content::Edit { index, .. } | Content::Reaction { index, .. } => Some(index),
            _ => None,
        }
    }

    /// Returns the content of a well-formed message, and its unverified signature.
    fn decrypt_unverified(&self, secret: &MessageSecret) -> Option<(Statement, Vec<u8>)> {
        let (key, tag) = secret.key_and_tag(&self.rotation);
        verify_slices_are_equal(&tag, self.tag).ok()?;
        let plain = decrypt(&key, NONCE, &[self.kind], self.encrypted)?;
        let (device, rest) = plain.split_first_chunk()?;
        let (signature, rest) = rest.split_first_chunk()?;
        let (length, rest) = rest.split_first_chunk()?;
        let (content, padding) = rest.split_at_checked(usize::try_from(u32::from_le_bytes(*length)).ok()?)?;
        let is_well_formed = content.len() <= MAX_SEALED_CONTENT_BYTES
            && rest.len() == padded(content.len())
            && padding.iter().all(|byte| *byte == 0)
            && outer_kind(content) == Some(self.kind);
        let bytes = signed_bytes(&self.rotation, self.kind, &self.salt, content);
        is_well_formed.then(|| ((PublicKey(*device), bytes, Signature(*signature)), content.to_vec()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Changes the plain text and encrypts it again, as anybody with the room key can.
    fn forge(key: &RoomKey, stored: &[u8], change: impl FnOnce(&mut [u8])) -> Vec<u8> {
        let message = EncryptedMessage::read(stored).unwrap();
        let (message_key, _) = key.secret_of(&message).key_and_tag(&message.rotation);
        let mut plain = decrypt(&message_key, NONCE, &[message.kind], message.encrypted).unwrap();
        change(&mut plain);
        let mut forged = stored[..stored.len() - message.encrypted.len()].to_vec();
        forged.extend_from_slice(&encrypt(&message_key, NONCE, &[message.kind], plain));
        forged
    }

    // K10
    #[test]
    fn a_page_is_verified_in_one_batch_with_the_same_verdicts_as_single_messages() {
        let key = RoomKey::generate();
        let device = KeyPair::from_seed([1; 32]);
        let mut page: Vec<Vec<u8>> =
            (0..20).map(|number| key.seal(&Digest::ZERO, &device, &[0, number]).unwrap()).collect();
        page[2] = b"not encrypted".to_vec();
        *page[5].last_mut().unwrap() ^= 1;
        // This changes the content, which follows the key, the signature and the length.
        page[9] = forge(&key, &page[9], |plain| plain[101] ^= 1);
        // The neutral point is a key for which the neutral point and zero are a valid signature.
        page[14] = forge(&key, &page[14], |plain| {
            plain[..96].fill(0);
            plain[0] = 1;
            plain[32] = 1;
        });
        let messages: Vec<_> = page
            .iter()
            .map(|stored| EncryptedMessage::read(stored).map(|message| (message, key.secret_of(&message))))
            .collect();

        let mut batches = Vec::new();
        let opened = EncryptedMessage::open_all_with(&messages, |statements| {
            batches.push(statements.len());
            are_signed(statements)
        });
        assert_eq!(batches, [18]);
        let refused: Vec<usize> = (0..page.len()).filter(|at| opened[*at].is_none()).collect();
        assert_eq!(refused, [2, 5, 9, 14]);
        for (pair, opened) in messages.into_iter().zip(opened) {
            assert_eq!(pair.and_then(|(message, secret)| message.open(&secret)), opened);
        }
    }
}
