//! Lets an application's pages show and control a demo cluster, whose replicas can be made to lie
//! and share one directory.
//!
//! ```
//! use outvote::unstable::demo::{DemoReset, demo_directory};
//! use std::time::Duration;
//!
//! /// Asks the program that runs the demo to start it afresh in ten seconds.
//! fn start_over(replica: &outvote::NodeHandle) -> std::io::Result<()> {
//!     let request = DemoReset { by: "ada".into(), wait: Duration::from_secs(10) };
//!     request.write(&demo_directory(replica.home()))
//! }
//! ```

use crate::NodeHandle;
#[cfg(feature = "demo")]
pub use outvote_node::Behaviour;
pub use outvote_node::{DemoReset, LiarRefusal, demo_directory, liar_refusal, lock_liar_changes};
use outvote_session::QueryResponse;
use std::sync::Arc;
use tokio::sync::broadcast;

/// Subscribes to this replica's incoming messages and notes, one line each in the format of the
/// simulator's traces. Returns `None` outside demo clusters. While a subscriber exists, every
/// message is decoded a second time.
#[must_use]
pub fn heard(handle: &NodeHandle) -> Option<broadcast::Receiver<Arc<str>>> {
    handle.demo().heard()
}

/// Returns the response that this replica passes on to a browser. That is `honest`, unless the
/// replica is in a demo and was told to corrupt responses.
#[must_use]
pub fn relayed(handle: &NodeHandle, honest: QueryResponse) -> QueryResponse {
    handle.demo().falsified(&honest).unwrap_or(honest)
}
