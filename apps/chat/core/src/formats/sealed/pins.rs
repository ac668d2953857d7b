//! The notebook entries with which a user's devices tell a new device what they have verified.

use super::lines::NOTEBOOK_KIND;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::protocol::encode;
use outvote_sdk::{Digest, PublicKey};

/// K14: a fact that one of the user's devices has verified.
///
/// Pins continue the numbering of [`Note`](super::Note), and have notebook entries of their own.
/// Older programs skip such an entry, because they stop at the first note that they do not know.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
#[non_exhaustive]
pub enum Pin {
    /// A key rotation of an encrypted room. Its ID covers all earlier rosters.
    Room {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        room: String,
        /// The rotation's number.
        number: u64,
        /// The rotation's ID.
        id: Digest,
    } = 3,
    /// The person to whom a name belongs.
    Name {
        /// The person's name.
        #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
        name: String,
        /// The person's key.
        person: PublicKey,
    } = 4,
}

impl Pin {
    /// The number of pins that always fit in one notebook entry.
    pub const PER_ENTRY: usize = 100;

    /// Encodes these pins as the content of one notebook entry.
    #[must_use]
    pub fn entry(pins: &[Self]) -> Vec<u8> {
        encode(&(NOTEBOOK_KIND, pins))
    }

    /// Decodes the pins in a notebook entry, stopping at the first note of another kind.
    #[must_use]
    pub fn read(content: &[u8]) -> Vec<Self> {
        let counted = content.strip_prefix(&[NOTEBOOK_KIND]).and_then(<[u8]>::split_first_chunk);
        let Some((count, mut rest)) = counted else { return Vec::new() };
        (0..u32::from_le_bytes(*count)).map_while(|_| Self::deserialize(&mut rest).ok()).collect()
    }
}
