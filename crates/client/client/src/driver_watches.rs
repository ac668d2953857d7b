//! R17: keeps each watch registered at enough replicas that a working one reports a change.

use crate::command::Responder;
use crate::driver::{Driver, respond};
use crate::heartbeat::Liveness;
use outvote_types::client::{MAX_WATCHED_QUERY_BYTES, MAX_WATCHES};
use outvote_types::{Blob, Digest, Instant, Quorum, ReplicaId, Sequence, ToReplica};
use std::collections::{BTreeMap, BTreeSet};
use tokio::sync::watch;

/// How long a watch avoids a replica that refused it or sent a false hint, in microseconds.
const AVOID_US: u64 = 10_000_000;

/// What the replicas are doing for a watch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Listening {
    /// Enough replicas have the watch.
    Enough,
    /// Fewer replicas have it.
    TooFew,
    /// Fewer replicas have it, and `f + 1` have refused it.
    Refused,
    /// A replica has reported a change.
    Hinted,
}

/// A command from a watch to the driver.
pub(crate) enum WatchCommand {
    /// Creates the watch. The response is `None` if the client has too many.
    Open {
        query: Blob<MAX_WATCHED_QUERY_BYTES>,
        responder: Responder<Option<watch::Receiver<Listening>>>,
    },
    /// Asks for a hint once the response no longer has the digest `known`.
    Listen {
        known: Digest,
        min_sequence: Sequence,
        responder: Responder<()>,
    },
    Close,
}

/// The driver's state for one watch.
pub(crate) struct WatchSlot {
    query: Blob<MAX_WATCHED_QUERY_BYTES>,
    status: watch::Sender<Listening>,
    /// The digest and the block of the watch's last response.
    known: Option<(Digest, Sequence)>,
    /// The replicas that have the watch.
    listeners: BTreeSet<ReplicaId>,
    /// The replica whose hint the watch is following up.
    hinted_by: Option<ReplicaId>,
    /// The replicas to avoid, until when, and whether the reason is a refusal.
    avoided: BTreeMap<ReplicaId, (Instant, bool)>,
}

/// Returns one more than the number of replicas that may lie or hang while the cluster commits.
/// `f + 1` would be too few in crash-tolerant mode, where `f` is zero.
fn listeners_needed(quorum: Quorum) -> usize {
    quorum.weak().max(quorum.n() - quorum.quorum() + 1)
}

impl Driver {
    pub(crate) fn on_watch_command(&mut self, now: Instant, id: u64, command: WatchCommand) {
        match command {
            WatchCommand::Open { responder, .. } if self.watches.len() >= MAX_WATCHES => {
                respond(responder, Ok(None))
            }
            WatchCommand::Open { query, responder } => {
                let (status, listening) = watch::channel(Listening::TooFew);
                let (listeners, avoided) = Default::default();
                self.watches.insert(
                    id,
                    WatchSlot { query, status, known: None, listeners, hinted_by: None, avoided },
                );
                respond(responder, Ok(Some(listening)));
            }
            WatchCommand::Listen { known, min_sequence, responder } => {
                let Some(slot) = self.watches.get_mut(&id) else { return };
                let is_unchanged =
                    slot.known.replace((known, min_sequence)).is_some_and(|last| last.0 == known);
                // B3: a liar's hints cause one useless query, and then another replica takes over.
                if let Some(replica) = slot.hinted_by.take().filter(|_| is_unchanged) {
                    slot.avoided.insert(replica, (now.plus(AVOID_US), false));
                }
                let former = std::mem::take(&mut slot.listeners);
                self.arm(now, id);
                let kept = self.watches.get(&id).map(|slot| slot.listeners.clone()).unwrap_or_default();
                self.unwatch(id, &former - &kept);
                respond(responder, Ok(()));
            }
            WatchCommand::Close => {
                let listeners = self.watches.remove(&id).map(|slot| slot.listeners);
                self.unwatch(id, listeners.unwrap_or_default());
            }
        }
    }

    fn unwatch(&mut self, id: u64, replicas: BTreeSet<ReplicaId>) {
        for to in replicas {
            self.send_now(to, ToReplica::UnwatchQuery { id });
        }
    }

    pub(crate) fn on_watch_hint(&mut self, from: ReplicaId, id: u64, known: Digest) {
        // A hint about an earlier response is outdated, and its sender has the new watch by now.
        let is_current = |slot: &&mut WatchSlot| slot.known.is_some_and(|last| last.0 == known);
        if let Some(slot) = self.watches.get_mut(&id).filter(is_current)
            && slot.listeners.remove(&from)
        {
            slot.hinted_by.get_or_insert(from);
            slot.status.send_replace(Listening::Hinted);
        }
    }

    pub(crate) fn on_watch_refused(&mut self, now: Instant, from: ReplicaId, id: u64) {
        if let Some(slot) = self.watches.get_mut(&id)
            && slot.listeners.remove(&from)
        {
            slot.avoided.insert(from, (now.plus(AVOID_US), true));
            self.arm(now, id);
        }
    }

    /// Moves the watches of a connection that has closed, or of all connections, to other replicas.
    pub(crate) fn on_listener_lost(&mut self, now: Instant, replica: Option<ReplicaId>) {
        for slot in self.watches.values_mut() {
            slot.listeners.retain(|listener| replica.is_some_and(|lost| lost != *listener));
        }
        self.arm_watches(now);
    }

    /// Moves the watches of a replica that has missed a heartbeat or is behind to other replicas.
    pub(crate) fn on_listener_silent(&mut self, now: Instant, replica: ReplicaId) {
        // If the replica recovers, these watches would otherwise count against its limits.
        for id in self.watches_at(replica).collect::<Vec<_>>() {
            self.send_now(replica, ToReplica::UnwatchQuery { id });
        }
        self.on_listener_lost(now, Some(replica));
    }

    /// Returns the IDs of the watches that a replica has.
    pub(crate) fn watches_at(&self, replica: ReplicaId) -> impl Iterator<Item = u64> {
        self.watches.iter().filter(move |(_, slot)| slot.listeners.contains(&replica)).map(|(id, _)| *id)
    }

    pub(crate) fn arm_watches(&mut self, now: Instant) {
        for id in self.watches.keys().copied().collect::<Vec<_>>() {
            self.arm(now, id);
        }
    }

    /// Registers a watch at further replicas until enough have it.
    fn arm(&mut self, now: Instant, id: u64) {
        let Some(mut slot) = self.watches.remove(&id) else { return };
        if let Some((known, min_sequence)) = slot.known.filter(|_| slot.hinted_by.is_none()) {
            let quorum = self.pool.keyring().quorum();
            let needed = listeners_needed(quorum);
            let weak = quorum.weak();
            slot.avoided.retain(|_, (until, _)| *until > now);
            // Start at a different replica for each watch, to spread the load.
            let mut replicas: Vec<ReplicaId> = quorum.members().collect();
            let first = usize::try_from(id).unwrap_or(0).checked_rem(replicas.len()).unwrap_or(0);
            replicas.rotate_left(first);
            for to in replicas {
                let is_usable = self
                    .links
                    .get(to.index())
                    .is_some_and(|link| link.liveness != Liveness::Silent && !link.progress.is_behind);
                let is_wanted = slot.listeners.len() < needed && !slot.listeners.contains(&to);
                if is_usable && is_wanted && !slot.avoided.contains_key(&to) {
                    let message =
                        ToReplica::WatchQuery { id, min_sequence, known, query: slot.query.clone() };
                    slot.listeners.extend(self.send_now(to, message).then_some(to));
                }
            }
            let refusals = slot.avoided.values().filter(|(_, is_refusal)| *is_refusal).count();
            slot.status.send_replace(match (slot.listeners.len() >= needed, refusals >= weak) {
                (true, _) => Listening::Enough,
                (false, true) => Listening::Refused,
                (false, false) => Listening::TooFew,
            });
        }
        self.watches.insert(id, slot);
    }
}

#[cfg(test)]
mod tests {
    use super::listeners_needed;
    use outvote_types::{Mode, Quorum};

    // R17
    #[test]
    fn a_watch_has_one_more_listener_than_the_cluster_can_lose() {
        let needed = |mode, n| listeners_needed(Quorum::of(mode, n).unwrap());
        assert_eq!([1, 2, 3, 5].map(|n| needed(Mode::Federated, n)), [1, 1, 2, 3]);
        assert_eq!([4, 6, 7].map(|n| needed(Mode::Byzantine, n)), [2, 3, 3]);
    }
}
