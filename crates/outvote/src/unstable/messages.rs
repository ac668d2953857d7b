//! Messages between an application's tasks on different replicas, outside consensus.
//!
//! They suit data that is too frequent or too short-lived for the log. They are not ordered, and
//! may be lost. They arrive on the client port, where anybody can send them, so sign each message
//! and verify it on arrival.
//!
//! | Purpose | Send with | Receive with |
//! | --- | --- | --- |
//! | A short hint for all members | [`broadcast`] | [`receive_broadcasts`] |
//! | Data for one member, with flow control | [`Connection`] | [`receive`] |
//! | A response to a client that has no HTTP | [`route_messages`](super::route_messages) | [`receive_client_calls`] |
//!
//! ```
//! use outvote::NodeHandle;
//! use outvote::committee::ReplicaId;
//! use outvote::unstable::messages::{Connection, receive};
//!
//! async fn share(replica: &NodeHandle, peer: ReplicaId, signed_quote: Vec<u8>) -> Option<()> {
//!     let mut connection = Connection::open(replica, peer).await?;
//!     connection.send(signed_quote).await.ok()
//! }
//!
//! async fn collect(replica: &NodeHandle, verify_and_store: impl Fn(&[u8])) {
//!     let mut quotes = receive(replica);
//!     while let Some(signed_quote) = quotes.recv().await {
//!         verify_and_store(&signed_quote);
//!     }
//! }
//! ```

#[doc(inline)]
pub use crate::unconfirmed::to_each_peer;
pub use outvote_node::extension::{
    ClientCall, Connection, SendError, broadcast, is_reachable, receive, receive_broadcasts,
    receive_client_calls,
};
