//! Connects the state machine of `outvote-membership` to the network, the ledger and the disk. All
//! of its traffic uses the client port (H19).

mod driver;
pub mod joining;
mod peer_connection;
mod service;
mod shared;

pub use driver::drive_membership;
pub use peer_connection::PeerConnection;
pub use service::MembershipService;
pub use shared::SharedMembership;
