//! Subscriptions to sessions' results. In Byzantine mode the pool subscribes at every replica. In
//! crash-tolerant mode it subscribes only at the replicas to which it sends requests (R8).

use crate::output::Output;
use crate::pool::Pool;
use crate::session_state::SessionState;
use outvote_types::client::{MAX_WATCHED_SESSIONS, ToReplica};
use outvote_types::{BoundedVec, PublicKey, ReplicaId, Request};

impl Pool {
    /// Resends the subscriptions to `peer`, in case it missed them. Nothing else repeats them while
    /// the connection stays up.
    pub fn resubscribe(&mut self, peer: ReplicaId) {
        let is_one_reply_enough = self.is_one_reply_enough();
        let is_known = |(key, state): &(&PublicKey, &SessionState)| {
            if is_one_reply_enough { state.watched_by.has(peer) } else { !self.unwatched.contains(key) }
        };
        let known: Vec<PublicKey> = self.sessions.iter().filter(is_known).map(|(key, _)| *key).collect();
        self.outputs.extend(watches(peer, &known));
    }

    /// R8: returns true if a single replica's response is enough, as in crash-tolerant mode.
    pub(crate) fn is_one_reply_enough(&self) -> bool {
        self.keyring().quorum().one_answer_suffices()
    }

    /// In crash-tolerant mode, returns the messages that subscribe to the results of `requests` at
    /// `peer`, for sessions that are not subscribed there yet.
    pub(crate) fn subscribe_for_requests(&mut self, peer: ReplicaId, requests: &[Request]) -> Vec<Output> {
        if !self.is_one_reply_enough() {
            return Vec::new();
        }
        let sessions = requests.iter().map(|request| request.body.session);
        let is_new = |session: &PublicKey| {
            self.sessions.get_mut(session).is_some_and(|state| state.watched_by.add(peer))
        };
        let fresh: Vec<PublicKey> = sessions.filter(is_new).collect();
        watches(peer, &fresh).collect()
    }

    /// Forgets the subscriptions at `peer`, which ended with its connection.
    pub(crate) fn forget_watch(&mut self, peer: ReplicaId) {
        self.sessions.values_mut().for_each(|state| state.watched_by.remove(peer));
    }
}

pub(crate) fn watches(to: ReplicaId, keys: &[PublicKey]) -> impl Iterator<Item = Output> + '_ {
    keys.chunks(MAX_WATCHED_SESSIONS).map(move |chunk| Output::Send {
        to,
        message: ToReplica::Watch(BoundedVec::truncated(chunk.to_vec())),
    })
}
