//! A list of a person's devices and recovery codes, as it is signed and kept.

use crate::operation::ChatOperation;
use crate::signed_operation::SignedOperation;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::{BoundedVec, Digest, PublicKey, WallTime};

/// Devices of one person at most.
pub const MAX_DEVICES: usize = 8;
/// Recovery codes of one person at most.
pub const MAX_CODES: usize = 2;
/// Bytes of what a device is called at most.
pub const MAX_DEVICE_LABEL_BYTES: usize = 64;
/// The encryption key of a device that is asleep: nothing is encrypted for it.
pub const NO_KEY: [u8; 32] = [0; 32];

/// A device or a code on a list.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Listed {
    /// With which it signs.
    pub key: PublicKey,
    /// Its first one, on the first list that has it; [`NO_KEY`] on later ones.
    pub encryption_key: [u8; 32],
    /// Such as "Firefox on Linux". The first one that is not empty stays.
    #[borsh(deserialize_with = "outvote_types::bounded::text")]
    pub label: String,
}

impl Listed {
    /// A key that an earlier list had.
    #[must_use]
    pub const fn again(key: PublicKey) -> Self {
        Self { key, encryption_key: NO_KEY, label: String::new() }
    }
}

/// All keys of a person, from now on.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct DeviceList {
    /// From 1. List 0 is not signed: it has the person's first key alone.
    pub number: u32,
    /// The id of the list before it. That of list 0 is the person's key.
    pub previous: Digest,
    /// At least one, by rising key.
    pub devices: BoundedVec<Listed, MAX_DEVICES>,
    /// By rising key.
    pub codes: BoundedVec<Listed, MAX_CODES>,
}

impl DeviceList {
    /// Each of its keys, and whether that is a code.
    pub fn keys(&self) -> impl Iterator<Item = (&Listed, bool)> {
        let devices = self.devices.iter().map(|device| (device, false));
        devices.chain(self.codes.iter().map(|code| (code, true)))
    }

    /// Whether it has this key.
    #[must_use]
    pub fn has(&self, key: &PublicKey) -> bool {
        self.keys().any(|(listed, _)| listed.key == *key)
    }

    /// Whether it has a device, and each key once, in order and with a label that is short enough.
    #[must_use]
    pub fn is_sound(&self) -> bool {
        let rises = |keys: &[Listed]| keys.is_sorted_by(|one, next| one.key < next.key);
        !self.devices.is_empty()
            && rises(&self.devices)
            && rises(&self.codes)
            && self.codes.iter().all(|code| self.devices.iter().all(|device| device.key != code.key))
            && self.keys().all(|(listed, _)| listed.label.len() <= MAX_DEVICE_LABEL_BYTES)
    }

    /// What the next list names it by. That covers who signed: the same keys signed by another one
    /// are another history, in which a code was not used, say.
    #[must_use]
    pub fn id(&self, signer: &PublicKey, second: Option<&PublicKey>) -> Digest {
        let payload = ChatOperation::SetDevices { list: self.clone() }.encode();
        let second = second.map_or(&[][..], |second| &second.0);
        Digest::of_parts(&[b"outvote list", &payload, &signer.0, second])
    }
}

/// A list as the state keeps it for clients.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SignedList {
    /// When it took effect, by the replicas' word.
    pub time: WallTime,
    /// The operation with which it did.
    pub signed: SignedOperation,
    /// The same of another device, which had waited for that one.
    pub second: Option<SignedOperation>,
}
