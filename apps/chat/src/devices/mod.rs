//! A user's devices and recovery codes; see `docs/reference/devices.md`.
//!
//! `list` defines the signed device list, and `lists` validates changes to it. Replicas validate
//! each new list, and clients independently validate a user's whole history in a [`Chain`]. Even
//! all replicas together therefore cannot add a device to a user.

mod chain;
mod codes;
mod list;
mod lists;
mod pairing;
mod pasted;
mod refusal;
mod views;

pub use chain::{Chain, CodeUse, DeviceChainError};
pub use codes::{CodeOwner, OfferCode, RecoveryCode};
pub use list::{DeviceEntry, DeviceList, MAX_CODES, MAX_DEVICE_LABEL_BYTES, MAX_DEVICES, NO_KEY, SignedList};
pub use lists::{DeviceRecord, OVERRIDE_AFTER_US, OVERRIDE_KEPT_US, Revocation};
pub(crate) use lists::{DeviceState, Head, ListOutcome, ProposedList};
pub use pairing::{COMMITMENT_LABEL, PairingNonce, PairingSecret};
pub use refusal::DeviceRefusal;
pub(crate) use views::as_hexes;
pub use views::{
    DeviceKeyStatus, KeyUsed, ListsAfter, MAX_PEOPLE_ASKED, OfferView, OwnDevices, PersonDevices, Proposal,
};
