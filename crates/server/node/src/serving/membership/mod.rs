//! Connects the state machine of `outvote-membership` to the network, the ledger and the disk. All
//! of its traffic uses the client port (H19).

mod driver;
pub mod joining;
mod peer_connection;
mod service;
mod shared;

pub(crate) use driver::drive_membership;
pub(crate) use peer_connection::{PeerConnection, Target};
pub(crate) use service::MembershipService;
pub(crate) use shared::SharedMembership;
