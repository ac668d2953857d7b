//! Helpers shared by all behaviours: signing, committee information, randomness and delayed
//! sending.

use crate::rng::SeededRng;
use outvote_crypto::{Scheme, sign_body};
use outvote_replica::{Action, Event, Recipients};
use outvote_types::{
    BoundedVec, Committee, Domain, Instant, Message, Quorum, ReplicaId, Request, Signable, Signed, View,
    decode, encode,
};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The maximum number of delayed actions. Further ones are performed immediately.
const MAX_KEPT: usize = 4096;
/// The first byte of a RELAY frame.
const RELAY: u8 = 13;

/// The capabilities of a liar. It can sign only with its own replica's key.
pub struct LiarContext {
    scheme: Arc<dyn Scheme>,
    domain: Domain,
    /// The quorum sizes and the leader schedule.
    pub(crate) quorum: Quorum,
    /// The lying replica's ID.
    pub me: ReplicaId,
    /// The seeded random number generator.
    pub rng: SeededRng,
    kept: BTreeMap<(Instant, u64), Action>,
    counter: u64,
    /// Flooding behaviours add extra messages to one in this many real messages.
    pub(crate) extra_messages_every: u64,
    own: u64,
}

impl LiarContext {
    pub(crate) fn new(
        scheme: Arc<dyn Scheme>,
        committee: &Committee,
        quorum: Quorum,
        me: ReplicaId,
        seed: u64,
    ) -> Self {
        let domain = committee.domain();
        let rng = SeededRng::new(seed);
        let kept = BTreeMap::new();
        Self { scheme, domain, quorum, me, rng, kept, counter: 0, extra_messages_every: 1, own: 0 }
    }

    /// Signs a body with this replica's key, even if the body names another signer.
    pub fn sign<B: Signable>(&self, body: B) -> Signed<B> {
        sign_body(&*self.scheme, &self.domain, body)
    }

    /// Iterates over the other replicas.
    pub fn others(&self) -> impl Iterator<Item = ReplicaId> + use<> {
        let me = self.me;
        self.quorum.members().filter(move |id| *id != me)
    }

    /// Returns a random other replica, or `None` if there is none.
    pub fn random_peer(&mut self) -> Option<ReplicaId> {
        let others: Vec<ReplicaId> = self.others().collect();
        others.get(self.rng.below(others.len() as u64) as usize).copied()
    }

    /// Returns true if `peer` is in the half that receives the second of two conflicting messages
    /// in this view.
    pub fn is_in_second_half(&self, peer: ReplicaId, view: View) -> bool {
        let n = self.quorum.n() as u64;
        // Split only the other replicas. Counting this one could put all of them in the same half,
        // for example when the last replica leads.
        let after_me = (u64::from(peer.0) + n - u64::from(self.me.0)) % n;
        // A single replica has no peers to split.
        let Some(turn) = view.0.checked_rem(n - 1) else { return false };
        let place = (after_me + n - 1 + turn) % (n - 1);
        place >= n / 2
    }

    /// Returns true if this replica leads `view`.
    pub fn leads(&self, view: View) -> bool {
        self.quorum.leader(view) == self.me
    }

    /// Returns how many extra messages to add to the next real message: `usual` for one in
    /// `extra_messages_every`, and otherwise 0.
    pub(crate) const fn extra_messages(&mut self, usual: usize) -> usize {
        self.own = self.own.wrapping_add(1);
        if self.own.is_multiple_of(self.extra_messages_every) { usual } else { 0 }
    }

    /// Delays an action until the given time.
    pub fn keep(&mut self, until: Instant, action: Action, out: &mut Vec<Action>) {
        if self.kept.len() >= MAX_KEPT {
            out.push(action);
            return;
        }
        self.counter += 1;
        self.kept.insert((until, self.counter), action);
    }

    pub(crate) fn due(&mut self, now: Instant) -> Vec<Action> {
        if self.wake_at().is_none_or(|at| at > now) {
            return Vec::new();
        }
        let later = self.kept.split_off(&(now.next(), 0));
        std::mem::replace(&mut self.kept, later).into_values().collect()
    }

    pub(crate) fn wake_at(&self) -> Option<Instant> {
        self.kept.keys().next().map(|(at, _)| *at)
    }
}

/// Decodes the message in a frame.
pub fn read(frame: &[u8]) -> Option<Message> {
    decode(frame).ok()
}

/// Removes from an event the direct or relayed requests that `hears` rejects.
pub(crate) fn filter_requests(event: Event, mut hears: impl FnMut(&Request) -> bool) -> Option<Event> {
    let relayed = event.bytes().filter(|bytes| bytes.first() == Some(&RELAY)).and_then(read);
    match (event, relayed) {
        (Event::Requests(mut requests), _) => {
            requests.retain(|request| hears(request));
            (!requests.is_empty()).then_some(Event::Requests(requests))
        }
        (Event::HeldRequests(mut requests), _) => {
            requests.retain(|(_, request)| hears(request));
            (!requests.is_empty()).then_some(Event::HeldRequests(requests))
        }
        (Event::Frame { from, .. } | Event::Shared { from, .. }, Some(Message::Relay(requests))) => {
            let mut requests = requests.into_inner();
            requests.retain(hears);
            let message = Message::Relay(BoundedVec::truncated(requests));
            Some(Event::Frame { from, bytes: encode(&message) })
        }
        (event, _) => Some(event),
    }
}

/// Returns the action that sends a message.
#[must_use]
pub fn send(to: Recipients, message: &Message) -> Action {
    Action::Send { to, urgent: message.is_urgent(), frame: Arc::from(encode(message)) }
}

/// Sends each peer the message that `choose` returns for it, if any.
pub fn send_each(
    peers: impl Iterator<Item = ReplicaId>,
    out: &mut Vec<Action>,
    mut choose: impl FnMut(ReplicaId) -> Option<Message>,
) {
    out.extend(peers.filter_map(|peer| Some(send(Recipients::One(peer), &choose(peer)?))));
}
