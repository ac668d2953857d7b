//! Keeps signed requests while the replicas cannot execute them, passes them on to the other
//! replicas, and submits them in the order of their arrival once there is a quorum.
//!
//! Each user of this code, such as a `Peer`, has its own [`Policy`]. Rules U7 to U10 specify it.

mod each_peer;
mod policy;
mod service;
mod store;

pub use each_peer::to_each_peer;
pub use policy::{Admission, Policy, Refusal};
pub use service::Carrier;
pub use store::{Record, Store};
