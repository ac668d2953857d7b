//! The parts of a membership change that happen outside the consensus protocol: proposals and their
//! signatures, proofs of epoch changes, members' addresses, and copying data to new machines. All
//! of this traffic uses the client port (H19).

mod addresses;
mod contacts;
mod gossip;
pub mod joining;
mod obstacles;
mod open;
mod peer_connection;
mod readiness;
mod service;
mod signing;
mod state;
mod withdrawals;

pub(crate) use addresses::{AddressBook, NodeAddress, SavedAddress};
pub(crate) use gossip::{GossipPeer, run_gossip};
pub(crate) use obstacles::CopyProgress;
pub(crate) use peer_connection::PeerConnection;
pub use readiness::newcomer_code;
pub(crate) use service::MembershipService;
pub use signing::{ChangeRefusal, Newcomer, Proposal, Wish};
pub(crate) use state::{MembershipState, NodeStatus, SharedMembership};

/// A message contained data that no honest sender produces, usually an invalid signature. The rest
/// of the message is ignored.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Forged;
