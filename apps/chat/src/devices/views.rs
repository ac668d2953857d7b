//! What is asked and told about devices.

use super::SignedList;
use crate::signed_operation::SignedOperation;
use crate::views::hex_bytes;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::{PublicKey, encode};
use serde::{Serialize, Serializer};

/// People whose lists one question asks for at most: those of the largest sealed room.
pub const MAX_PEOPLE_ASKED: usize = 800;

/// In JSON, keys and what is signed are their bytes in hexadecimal.
fn as_hex<T: BorshSerialize, S: Serializer>(value: &T, serializer: S) -> Result<S::Ok, S::Error> {
    hex_bytes(&encode(value), serializer)
}

#[derive(Serialize)]
struct Hex<'a, T: BorshSerialize>(#[serde(serialize_with = "as_hex")] &'a T);

fn each_hex<T: BorshSerialize, S: Serializer>(values: &[T], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(values.iter().map(Hex))
}

pub(crate) fn as_hexes<S: Serializer>(keys: &[Option<PublicKey>], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(keys.iter().map(|key| key.as_ref().map(Hex)))
}

/// Whose lists are asked for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct ListsAfter {
    /// The person.
    pub person: PublicKey,
    /// The number of the newest list that the asker has.
    pub after: u32,
}

/// A person's lists, for [`super::Chain::extend`].
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct PersonDevices {
    /// The person.
    #[serde(serialize_with = "as_hex")]
    pub person: PublicKey,
    /// The number of the present list. Where `lists` ends before it, the answer was full.
    pub number: u32,
    /// In their order.
    #[serde(serialize_with = "each_hex")]
    pub lists: Vec<SignedList>,
    /// The newest `SetEncryptionKey` of each listed device that has sent one.
    #[serde(serialize_with = "each_hex")]
    pub encryption_keys: Vec<SignedOperation>,
}

/// What a key is to its person.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
#[borsh(use_discriminant = true)]
#[serde(rename_all = "kebab-case")]
#[repr(u8)]
pub enum Standing {
    /// It acts and reads as the person.
    Device = 0,
    /// It signs lists.
    Code = 1,
    /// It is on the list no more.
    StruckOff = 2,
}

/// When a listed key last did something.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct KeyUsed {
    /// The key.
    #[serde(serialize_with = "as_hex")]
    pub key: PublicKey,
    /// Its last operation, to the minute, or when it was listed; microseconds since the Unix epoch.
    pub time_us: u64,
}

/// What a key is told of its own person.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct OwnDevices {
    /// The person.
    #[serde(serialize_with = "as_hex")]
    pub person: PublicKey,
    /// Their name.
    pub name: String,
    /// What the key that asks is to them.
    pub standing: Standing,
    /// The number of the present list.
    pub number: u32,
    /// For each key on it.
    pub used: Vec<KeyUsed>,
    /// Lists that wait for a second device.
    #[serde(serialize_with = "each_hex")]
    pub ballots: Vec<SignedOperation>,
}

/// A device that wants to be listed.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct Proposal {
    /// Its key.
    #[serde(serialize_with = "as_hex")]
    pub device: PublicKey,
    /// Its first encryption key.
    #[serde(serialize_with = "as_hex")]
    pub encryption_key: [u8; 32],
    /// What it calls itself.
    pub label: String,
}

/// An offer to another device.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct OfferView {
    /// Whose device it would be.
    #[serde(serialize_with = "as_hex")]
    pub person: PublicKey,
    /// Their name.
    pub name: String,
    /// The device that made it.
    #[serde(serialize_with = "as_hex")]
    pub by: PublicKey,
    /// Until when it takes an answer, microseconds since the Unix epoch.
    pub until_us: u64,
    /// Its one answer.
    pub answer: Option<Proposal>,
}
