//! One user on several devices: linking, revocation and recovery.
//!
//! [`DeviceState`] lists and revokes devices. To link one, an existing device publishes a
//! [`LinkOffer`], and the new device passes its code to
//! [`ChatSession::link_this_device`](crate::session::ChatSession::link_this_device). [`Recovery`]
//! adds a device with a recovery code instead.

mod first_code;
mod link_offer;
mod link_request;
mod new_device;
mod recovery;
mod revocation;
mod state;

pub use link_offer::{LinkCandidate, LinkOffer};
pub use link_request::LinkProgress;
pub use recovery::Recovery;
pub use state::DeviceState;
