//! The interface through which the `serving` module submits requests for ordering, without
//! depending on the consensus core.

use crate::process::BehaviourCallback;
use outvote_types::{Request, Verified};
use std::time::Instant;

/// Accepts clients' requests for ordering. Its methods never block.
pub(crate) trait Orderer: Send + Sync {
    /// Submits verified requests. The memory budget `room` is released once they have been
    /// processed. `held_since` is the time of their arrival, if they were held back (P16).
    fn submit(&self, requests: Vec<Verified<Request>>, held_since: Option<Instant>, room: Box<dyn Send>);

    /// Switches the replica's behaviour (demo clusters only).
    fn behave(&self, behaviour: String, answer: BehaviourCallback);
}
