//! The types in queries and responses about devices.

use super::SignedList;
use crate::formats::{SignedOperation, hex_bytes};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::encode;
use serde::{Serialize, Serializer};

/// The maximum number of users whose device lists one query can request. It equals the size of the
/// largest encrypted room.
pub const MAX_PEOPLE_ASKED: usize = 800;

/// Serialises a key or a signed value as the hexadecimal form of its canonical encoding.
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

/// A request for one user's device lists after a given list number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct ListsAfter {
    /// The user's public key.
    pub person: PublicKey,
    /// The number of the newest list that the caller already has.
    pub after: u32,
}

/// A user's signed device lists, to be verified with [`crate::devices::Chain::extend`].
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct PersonDevices {
    /// The user's public key.
    #[serde(serialize_with = "as_hex")]
    pub person: PublicKey,
    /// The number of the user's current list. If `lists` ends earlier, the response reached its
    /// size limit.
    pub number: u32,
    /// The requested lists, oldest first.
    #[serde(serialize_with = "each_hex")]
    pub lists: Vec<SignedList>,
    /// The newest signed `SetEncryptionKey` operation of each current device that has submitted
    /// one.
    #[serde(serialize_with = "each_hex")]
    pub encryption_keys: Vec<SignedOperation>,
}

/// The status of a key on its user's device list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
#[borsh(use_discriminant = true)]
#[serde(rename_all = "kebab-case")]
#[repr(u8)]
pub enum DeviceKeyStatus {
    /// A current device, which can read and write as the user.
    Device = 0,
    /// A recovery code, which can only sign device lists.
    Code = 1,
    /// A revoked key, which is no longer on the list.
    #[serde(rename = "struck-off")]
    Revoked = 2,
}

/// The time at which a device or recovery code was last used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct KeyUsed {
    /// The public key of the device or recovery code.
    #[serde(serialize_with = "as_hex")]
    pub key: PublicKey,
    /// The time of the key's last operation, accurate to a minute, or else the time when it was
    /// added. In microseconds since the Unix epoch.
    pub time_us: u64,
}

/// The response to `MyDevices`: the calling key's user, and the status of that user's device list.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct OwnDevices {
    /// The user's public key.
    #[serde(serialize_with = "as_hex")]
    pub person: PublicKey,
    /// The user's name.
    pub name: String,
    /// The status of the key that signed the query.
    pub standing: DeviceKeyStatus,
    /// The number of the user's current device list.
    pub number: u32,
    /// The time of last use for each key on the current list.
    pub used: Vec<KeyUsed>,
    /// The proposed device lists that are waiting for a second device's signature.
    #[serde(serialize_with = "each_hex")]
    pub ballots: Vec<SignedOperation>,
}

/// A new device's request to be added to a user's device list.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct Proposal {
    /// The new device's public signing key.
    #[serde(serialize_with = "as_hex")]
    pub device: PublicKey,
    /// The new device's first encryption key.
    #[serde(serialize_with = "as_hex")]
    pub encryption_key: [u8; 32],
    /// The label that the new device chose for itself.
    pub label: String,
}

/// An offer to pair a new device, as returned by a query.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub struct OfferView {
    /// The user who is adding a device.
    #[serde(serialize_with = "as_hex")]
    pub person: PublicKey,
    /// The user's name.
    pub name: String,
    /// The existing device that made the offer.
    #[serde(serialize_with = "as_hex")]
    pub by: PublicKey,
    /// When the offer expires, in microseconds since the Unix epoch.
    pub until_us: u64,
    /// The new device's response, once it has arrived. An offer accepts only one.
    pub answer: Option<Proposal>,
}
