//! Signed requests that wait on the replicas while there is no quorum.
//!
//! A [`Carrier`] stores each request on disk, passes it on to the other replicas, and submits it
//! once there is a quorum, even if its sender is gone by then. Your [`Policy`] decides whose
//! requests it takes. Read the [`Store`] to show them to other users as unconfirmed.
//!
//! ```
//! use outvote::NodeHandle;
//! use outvote::unstable::messages::receive;
//! use outvote::unstable::unconfirmed::{Carrier, Policy};
//!
//! async fn carry(replica: &NodeHandle, policy: impl Policy) {
//!     let carrier = Carrier::open(replica, replica.home().join("data/unconfirmed"), policy);
//!     carrier.run(receive(replica)).await;
//! }
//! ```

#[doc(inline)]
pub use crate::unconfirmed::{Admission, Carrier, Policy, Record, Refusal, Store};
