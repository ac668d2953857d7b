//! A user's devices and recovery codes; see `docs/reference/devices.md`.
//!
//! `list` defines the signed device list, and `lists` validates changes to it. Replicas validate
//! each new list, and clients independently validate a user's whole history in a [`Chain`]. Even
//! all replicas together therefore cannot add a device to a user.

mod chain;
mod codes;
mod link;
mod list;
mod lists;
mod pasted;
mod refusal;
mod views;

pub use chain::{Broken, Chain, CodeUse};
pub use codes::{CodeOwner, OfferCode, RecoveryCode};
pub use link::{COMMITMENT_LABEL, Link, LinkNonce};
pub use list::{DeviceList, Listed, MAX_CODES, MAX_DEVICE_LABEL_BYTES, MAX_DEVICES, NO_KEY, SignedList};
pub(crate) use lists::{Head, Lists, Step, Verdict};
pub use lists::{Known, Struck, VOTE_AFTER_US, VOTE_KEPT_US};
pub use refusal::DeviceRefusal;
pub(crate) use views::as_hexes;
pub use views::{
    KeyUsed, ListsAfter, MAX_PEOPLE_ASKED, OfferView, OwnDevices, PersonDevices, Proposal, Standing,
};
