//! One user on several devices: linking, revocation and recovery.

mod link_offer;
mod link_request;
mod new_device;
mod recovery;
mod revocation;
mod state;

pub use link_offer::{LinkCandidate, LinkOffer};
pub use link_request::LinkProgress;
pub use recovery::Recovery;
pub use state::{DeviceState, is_listed};
