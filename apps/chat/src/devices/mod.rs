//! A person's devices and recovery codes (`docs/reference/devices.md`).
//!
//! `list` is what is signed, and `lists` judges it: replicas do that for each new list, and clients
//! for all of a person's lists again, in a [`Chain`]. So all replicas together cannot give somebody
//! a device.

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
