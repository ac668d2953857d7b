//! A user's devices and recovery codes; see `apps/chat/docs/spec/devices.md`.
//!
//! A [`DeviceList`] names a user's devices, and `lists` validates changes to it. Replicas validate
//! each new list, and clients independently validate a user's whole history in a [`Chain`]. Even
//! all replicas together therefore cannot add a device to a user.

mod chain;
mod codes;
mod letters;
mod lists;
mod pairing;

pub use crate::formats::{
    DeviceEntry, DeviceKeyStatus, DeviceList, DeviceRefusal, KeyUsed, ListsAfter, MAX_CODES,
    MAX_DEVICE_LABEL_BYTES, MAX_DEVICES, MAX_PEOPLE_ASKED, NO_KEY, OfferView, OwnDevices, PersonDevices,
    Proposal, SignedList,
};
pub use chain::{Chain, CodeUse, DeviceChainError};
pub use codes::{CodeOwner, OfferCode, RecoveryCode};
pub use lists::{DeviceRecord, OVERRIDE_AFTER_US, OVERRIDE_KEPT_US, Revocation};
pub(crate) use lists::{DeviceState, Head, ListOutcome, ProposedList};
pub use pairing::{COMMITMENT_LABEL, PairingNonce, PairingSecret};
