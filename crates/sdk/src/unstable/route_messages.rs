//! Send messages to your application's routes on single replicas, without HTTP or consensus.
//!
//! Such a message is not ordered, so it works while the cluster has no quorum. In return, each
//! response is one replica's unverified word. Ask several, and use the committee's [`Quorum`] to
//! decide how many must agree.
//!
//! ```
//! use outvote_sdk::Client;
//! use outvote_sdk::committee::ReplicaId;
//! use outvote_sdk::unstable::route_messages::{Quorum, send_route_messages};
//! use std::time::Duration;
//! use tokio::time::timeout;
//!
//! /// Returns true if at least one honest replica has responded to `message`.
//! async fn deliver(client: &Client, sizes: Quorum, message: Vec<u8>) -> bool {
//!     let messages = [message];
//!     let mut responses = 0;
//!     for replica in (0..).map(ReplicaId).take(sizes.n()) {
//!         let sending = send_route_messages(client, replica, &messages);
//!         if let Ok(Some(_)) = timeout(Duration::from_secs(2), sending).await {
//!             responses += 1;
//!         }
//!     }
//!     responses >= sizes.weak()
//! }
//! ```

#[doc(inline)]
pub use outvote_client::{RouteConnection, send_route_messages};
pub use outvote_types::Quorum;
