//! The signed and stored formats of a user's list of devices and recovery codes.

use crate::formats::{ChatOperation, SignedOperation};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::protocol::{BoundedVec, WallTime};
use outvote_sdk::{Digest, PublicKey};

/// The maximum number of devices per user.
pub const MAX_DEVICES: usize = 8;
/// The maximum number of recovery codes per user.
pub const MAX_CODES: usize = 2;
/// The maximum length of a device's label in bytes.
pub const MAX_DEVICE_LABEL_BYTES: usize = 64;
/// The placeholder for a missing encryption key. A device with this value receives no room keys.
pub const NO_KEY: [u8; 32] = [0; 32];

/// A device or a recovery code on a device list.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct DeviceEntry {
    /// The public signing key of the device or recovery code.
    pub key: PublicKey,
    /// The initial encryption key, on the list that first adds this key. Later lists have
    /// [`NO_KEY`] here.
    pub encryption_key: [u8; 32],
    /// A display label such as "Firefox on Linux". The first non-empty label is permanent.
    #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
    pub label: String,
}

impl DeviceEntry {
    /// Returns the entry for a key that was already on an earlier list.
    #[must_use]
    pub const fn again(key: PublicKey) -> Self {
        Self { key, encryption_key: NO_KEY, label: String::new() }
    }
}

/// A complete list of a user's devices and recovery codes, which replaces the previous list.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct DeviceList {
    /// The list's number, counting from 1. List 0 is implicit and unsigned, and contains only the
    /// user's first key.
    pub number: u32,
    /// The ID of the previous list. The ID of list 0 is the user's key.
    pub previous: Digest,
    /// The devices, in ascending order of key. There must be at least one.
    pub devices: BoundedVec<DeviceEntry, MAX_DEVICES>,
    /// The recovery codes, in ascending order of key.
    pub codes: BoundedVec<DeviceEntry, MAX_CODES>,
}

impl DeviceList {
    /// Returns each entry of the list, with a flag that is true for a recovery code.
    pub fn keys(&self) -> impl Iterator<Item = (&DeviceEntry, bool)> {
        let devices = self.devices.iter().map(|device| (device, false));
        devices.chain(self.codes.iter().map(|code| (code, true)))
    }

    /// Returns true if the key is on this list.
    #[must_use]
    pub fn has(&self, key: &PublicKey) -> bool {
        self.keys().any(|(listed, _)| listed.key == *key)
    }

    /// Returns true if the list is well formed: it has at least one device, its keys are sorted and
    /// unique, and no label is too long.
    #[must_use]
    pub fn is_sound(&self) -> bool {
        let rises = |keys: &[DeviceEntry]| keys.is_sorted_by(|item, next| item.key < next.key);
        !self.devices.is_empty()
            && rises(&self.devices)
            && rises(&self.codes)
            && self.codes.iter().all(|code| self.devices.iter().all(|device| device.key != code.key))
            && self.keys().all(|(listed, _)| listed.label.len() <= MAX_DEVICE_LABEL_BYTES)
    }

    /// Returns the list's ID, to which the next list refers. The ID covers the signers, so that
    /// replicas cannot substitute the same list with another signer, for example to hide the use of
    /// a recovery code.
    #[must_use]
    pub fn id(&self, signer: &PublicKey, second: Option<&PublicKey>) -> Digest {
        let payload = ChatOperation::SetDevices { list: self.clone() }.encode();
        let second = second.map_or(&[][..], |second| &second.0);
        Digest::of_parts(&[b"outvote list", &payload, &signer.0, second])
    }
}

/// A device list with its signatures, as the state stores it for clients to verify.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SignedList {
    /// When the list took effect, according to the replicas. This time is not signed.
    pub time: WallTime,
    /// The signed `SetDevices` operation that put the list into effect.
    pub signed: SignedOperation,
    /// If two devices were required, the other device's earlier signature on the same list.
    pub second: Option<SignedOperation>,
}
