//! A client, which posts chat messages and trusts no single replica.

use crate::cluster::{Cluster, Id};
use crate::crypto::{Hash, Identity, Signed, hash};
use crate::message::{Message, Millis, Outgoing, RESEND_INTERVAL, Request, to_all};
use crate::verify::{MAX_TEXT_BYTES, Verified, is_valid_text};
use std::collections::BTreeMap;

/// A request that has not been confirmed yet.
struct Unconfirmed {
    request: Signed<Request>,
    hash: Hash,
    last_sent: Millis,
    /// The place in the history that each replica has named for the request.
    replies: BTreeMap<Id, usize>,
}

/// A request that is certain to be in the history.
pub struct Confirmed {
    /// The request.
    pub request: Signed<Request>,
    /// Its place in the history, counted from 1.
    pub place: usize,
}

/// A client. Like a replica, it does no I/O.
pub struct Client {
    identity: Identity,
    cluster: Cluster,
    next_number: u64,
    unconfirmed: Vec<Unconfirmed>,
    confirmed: Vec<Confirmed>,
}

impl Client {
    /// Creates a client. `first_number` must exceed every number that this member has used before.
    pub fn new(identity: Identity, cluster: Cluster, first_number: u64) -> Self {
        Self {
            identity,
            cluster,
            next_number: first_number,
            unconfirmed: Vec::new(),
            confirmed: Vec::new(),
        }
    }

    /// Signs a request and addresses it to every replica. Requests that are unconfirmed at the same
    /// time may be applied in any order, so wait for [`Self::is_idle`] if the order matters.
    pub fn post(&mut self, text: &str, now: Millis) -> Result<Vec<Outgoing>, String> {
        if !is_valid_text(text) {
            return Err(format!(
                "the message was not sent; use at most {MAX_TEXT_BYTES} bytes, \
                 and no control characters, which the arrow keys and Tab produce"
            ));
        }
        let request = self.identity.sign(Request {
            number: self.next_number,
            text: text.to_string(),
        });
        self.next_number += 1;
        self.unconfirmed.push(Unconfirmed {
            request: request.clone(),
            hash: hash(&request),
            last_sent: now,
            replies: BTreeMap::new(),
        });
        Ok(to_all(&self.cluster, &Message::Request(request)))
    }

    /// Counts a reply. The client believes it when more replicas agree than there can be liars.
    pub fn receive(&mut self, message: &Verified) {
        let Message::Reply(reply) = message.message() else {
            return;
        };
        let is_answered = |it: &Unconfirmed| it.hash == reply.body.request;
        let Some(index) = self.unconfirmed.iter().position(is_answered) else {
            return;
        };
        let place = reply.body.place;
        let replies = &mut self.unconfirmed[index].replies;
        replies.insert(reply.signer, place);
        let matching = replies.values().filter(|&&other| other == place).count();
        if matching > self.cluster.max_liars() {
            let request = self.unconfirmed.remove(index).request;
            self.confirmed.push(Confirmed { request, place });
        }
    }

    /// Returns the requests to send again. The client never gives up, because a request that seems
    /// lost may still be applied later.
    pub fn tick(&mut self, now: Millis) -> Vec<Outgoing> {
        let mut outbox = Vec::new();
        for unconfirmed in &mut self.unconfirmed {
            if now.saturating_sub(unconfirmed.last_sent) >= RESEND_INTERVAL {
                unconfirmed.last_sent = now;
                let message = Message::Request(unconfirmed.request.clone());
                outbox.extend(to_all(&self.cluster, &message));
            }
        }
        outbox
    }

    /// Returns true if every request has been confirmed.
    pub fn is_idle(&self) -> bool {
        self.unconfirmed.is_empty()
    }

    /// Returns the confirmed requests, in the order of their confirmation.
    pub fn confirmed(&self) -> &[Confirmed] {
        &self.confirmed
    }
}
