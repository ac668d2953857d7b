//! The chat history, which is the state that the replicas keep identical.

use crate::cluster::Id;
use crate::crypto::{Signed, hash};
use crate::message::{Reply, Request};
use std::collections::BTreeMap;

/// The applied requests, in order. To replicate something other than a chat, start here.
#[derive(Default)]
pub struct History {
    requests: Vec<Signed<Request>>,
    /// The reply to each applied request, by author and request number.
    replies: BTreeMap<(Id, u64), Reply>,
}

impl History {
    /// Appends a request, unless its author has already used its number. The result must depend
    /// only on the requests so far, and never on a clock or a random number.
    pub fn apply(&mut self, request: &Signed<Request>) {
        if self.contains(request) {
            return;
        }
        self.requests.push(request.clone());
        let reply = Reply {
            request: hash(request),
            place: self.requests.len(),
        };
        self.replies.insert(request_id(request), reply);
    }

    /// Returns true if a request with this author and number has been applied.
    pub fn contains(&self, request: &Signed<Request>) -> bool {
        self.replies.contains_key(&request_id(request))
    }

    /// Returns the reply, if a request with this author and number has been applied.
    pub fn reply_to(&self, request: &Signed<Request>) -> Option<&Reply> {
        self.replies.get(&request_id(request))
    }

    /// Returns the applied requests, oldest first.
    pub fn requests(&self) -> &[Signed<Request>] {
        &self.requests
    }
}

/// Returns the author and the number, which together identify a request.
pub fn request_id(request: &Signed<Request>) -> (Id, u64) {
    (request.signer, request.body.number)
}
