//! Relays pending requests to the leader, and detects a leader that censors them (P1, P2, V2).

use crate::limits::{RELAY_PLACES, WATCHED_MAX};
use crate::output::Recipients;
use crate::replica::Replica;
use crate::requests::blocked_time::BlockedTime;
use crate::requests::forwarding_budget::{Room, is_costly};
use crate::requests::pool::RequestKey;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::limits::MAX_MESSAGE_BYTES;
use outvote_types::{BoundedVec, Instant, Message, Nonce, Request};

/// V2: a relayed request is overdue after one view timeout plus this multiple of the average wait.
///
/// An overloaded leader is occasionally replaced if it needs three view timeouts to order all
/// requests that may be relayed to it. Suspecting leaders later would avoid this, but would let a
/// censoring leader delay requests for longer.
const TIMEOUT_IN_WAITS: u64 = 4;
/// The maximum wait in view timeouts, so that a censor cannot hide behind a feigned overload.
pub(super) const TIMEOUT_IN_VIEW_TIMEOUTS: u64 = 8;
/// V2: the minimum span of the moving average, which otherwise covers as many requests as are
/// outstanding.
const WAITS_AVERAGED_MIN: u64 = 8;

/// A request that was relayed to the leader and is not ordered yet.
#[derive(Clone, Copy, Debug)]
pub(super) struct Relay {
    /// When the request was first relayed.
    first: Instant,
    /// The time since which it has been its session's lowest unordered request (P2).
    at: Instant,
    /// When the request was last sent.
    sent: Instant,
}

/// The requests that this replica has relayed to the current leader.
#[derive(Debug, Default)]
pub(crate) struct Relays {
    /// The relayed requests that are not ordered yet, at most `RELAY_PLACES`.
    pub(super) outstanding: BTreeMap<RequestKey, Relay>,
    /// When a new request was last ordered.
    pub(super) ordered_at: Instant,
    /// The latest arrival time of any request ordered in this view.
    pub(super) newest_ordered: Instant,
    /// The moving average of the time from relaying a request to its being ordered, or 0 without
    /// samples.
    wait_us: u64,
    blocked: BlockedTime,
}

impl Relays {
    pub(crate) fn len(&self) -> usize {
        self.outstanding.len()
    }

    /// Resets the state, so that all requests are relayed again to the new leader.
    pub(crate) fn begin(&mut self) {
        *self = Self::default();
    }

    /// Updates the average wait when a relayed request is ordered.
    pub(super) fn measure(&mut self, name: &RequestKey, now: Instant) {
        let Some(relay) = self.outstanding.remove(name) else { return };
        let us = now.since(relay.at);
        let old = self.wait_us;
        // Average over many requests, because under load a block or two may contain only fast ones.
        let under_way = u64::try_from(self.outstanding.len()).unwrap_or(u64::MAX);
        let over = under_way.max(WAITS_AVERAGED_MIN);
        self.wait_us = if old == 0 { us } else { old.saturating_sub(old / over).saturating_add(us / over) };
    }

    /// P2: restarts the timers of a session's relayed requests, because the leader has ordered an
    /// earlier request that only it knew. This excuses a delay of at most `max_us`, because the
    /// client may be colluding with the leader.
    pub(super) fn on_earlier(&mut self, (session, nonce): &RequestKey, now: Instant, max_us: u64) {
        let later = (*session, nonce.next())..=(*session, Nonce(u64::MAX));
        for (_, relay) in self.outstanding.range_mut(later) {
            if now.since(relay.first) < max_us {
                relay.at = now;
            }
        }
    }
}

impl Replica {
    /// Returns how long a request may wait for a proposal before it is relayed to the leader.
    fn relay_timeout_us(&self) -> u64 {
        if self.quorum.relays_at_once() {
            // P1: in this mode clients send only to the leader (R4), so this client has the wrong
            // leader.
            return 0;
        }
        // P1: allow the leader's deadline, plus time for the block in flight and the pause after
        // it. Otherwise, under load, every queued request would be sent twice.
        let turn_us = self.timers.commit_time_us.saturating_mul(2);
        let allowance_us = self.proposal_allowance_us().map(|debt| debt.saturating_add(turn_us.min(debt)));
        allowance_us.map_or_else(|| self.view_timeout_us(), |us| us.min(self.view_timeout_us()))
    }

    /// P16: returns how long the caller may hold back a client's request, in microseconds. This is
    /// 0 unless the replica is a follower that would only wait for the leader's proposal.
    #[must_use]
    pub fn request_hold_us(&self) -> u64 {
        let is_following = !self.is_leader() && self.is_open() && !self.is_quiet() && !self.is_closing();
        if is_following { self.relay_timeout_us() } else { 0 }
    }

    pub(crate) fn relay_on_time(&mut self) {
        if self.is_leader() {
            // The leader relays nothing. The queue is rebuilt in the next view.
            return self.pool.lowest.clear();
        }
        self.observe_blocked_time();
        if self.pool.lowest.is_empty() && self.forwarding.queued.is_empty() {
            return;
        }
        let time_limit = self.relay_timeout_us();
        let mut requests = Vec::new();
        while self.relays.len() < RELAY_PLACES
            && let Some(name) = self.forwarding.queued.front().copied()
            && self.try_relay(name, &mut requests)
        {
            self.forwarding.queued.pop_front();
        }
        while self.relays.len() < RELAY_PLACES {
            let Some((since, key, nonce)) = self.pool.lowest.front().copied() else { break };
            let name = (key, nonce);
            let request = self.next_to_relay(&name);
            if request.is_some() && since.plus(time_limit) > self.now && !self.forwards_requests(since) {
                break;
            }
            // P22: costly requests keep their order, and cheap ones pass them.
            let must_queue = !self.forwarding.queued.is_empty() && request.is_some_and(is_costly);
            self.pool.lowest.pop_front();
            if must_queue || !self.try_relay(name, &mut requests) {
                self.forwarding.queued.push_back(name);
            }
        }
        if self.forwarding.queued.len() > WATCHED_MAX {
            // B1: remove outdated and repeated entries.
            let mut seen = BTreeSet::new();
            self.forwarding.queued.retain(|name| self.pool.is_relayable(name) && seen.insert(*name));
        }
        self.send_relays(requests);
    }

    /// P2: returns the request if it is its session's lowest unordered one, and is not relayed yet.
    /// Later ones follow in turn.
    fn next_to_relay(&self, name: &RequestKey) -> Option<&Request> {
        self.pool.relayable(name).filter(|_| !self.relays.outstanding.contains_key(name))
    }

    /// Adds a request to `requests`, and starts its timer. Returns false if it has to wait until
    /// earlier ones are executed. P22: the leader is timed only for requests that it has to accept.
    fn try_relay(&mut self, name: RequestKey, requests: &mut Vec<Request>) -> bool {
        let Some(request) = self.next_to_relay(&name) else { return true };
        match self.room_for(request) {
            Room::Soon => return false,
            Room::Lacking => {
                self.forwarding.postponed.insert(name);
            }
            Room::Enough => {
                let request = request.clone();
                if self.limits_replicas() {
                    self.forwarding.reserve(self.config.me, &request);
                }
                self.relays.outstanding.insert(name, Relay { first: self.now, at: self.now, sent: self.now });
                requests.push(request);
            }
        }
        true
    }

    /// V24: the leader may not propose while its pipeline is full (N1), or while execution is
    /// behind (E10). A follower has the same blocks, so it goes by its own pipeline and backlog.
    fn observe_blocked_time(&mut self) {
        let Some(tip) = self.current.voted else { return };
        let is_full = self.open_slots() >= self.config.tunables.in_flight_max.max(1);
        let is_blocked = is_full || self.is_execution_behind();
        self.relays.blocked.observe(tip.sequence, is_blocked, self.now);
    }

    fn send_relays(&mut self, requests: Vec<Request>) {
        if injected_bugs::is_on(Bug::RequestsForgotten) {
            return;
        }
        let mut leader = self.leader();
        if injected_bugs::is_on(Bug::RelaysToLastLeader) {
            leader = self.quorum.leader(outvote_types::View(self.current.view.0.saturating_sub(1)));
        }
        let mut bundle = Vec::new();
        let mut bytes = 0usize;
        for request in requests {
            let size = request.encoded_bytes();
            if !bundle.is_empty() && bytes.saturating_add(size) > MAX_MESSAGE_BYTES / 2 {
                let full = BoundedVec::truncated(core::mem::take(&mut bundle));
                self.send_ready(Recipients::One(leader), Message::Relay(full));
                bytes = 0;
            }
            bytes = bytes.saturating_add(size);
            bundle.push(request);
        }
        if !bundle.is_empty() {
            self.send_ready(Recipients::One(leader), Message::Relay(BoundedVec::truncated(bundle)));
        }
    }

    /// T6: resends relayed requests until they are ordered. The leader ignores duplicates by their
    /// ID.
    pub(crate) fn resend_relays(&mut self) {
        if self.is_leader() {
            return;
        }
        let postponed = core::mem::take(&mut self.forwarding.postponed);
        self.pool.lowest.extend(postponed.into_iter().map(|(session, nonce)| (self.now, session, nonce)));
        let now = self.now;
        let half = self.view_timeout_us() / 2;
        let mut requests = Vec::new();
        let mut gone = Vec::new();
        for (name, Relay { sent, .. }) in &mut self.relays.outstanding {
            match self.pool.relayable(name) {
                None => gone.push(*name),
                Some(request) if now.since(*sent) >= half => {
                    *sent = now;
                    requests.push(request.clone());
                }
                Some(_) => {}
            }
        }
        for name in gone {
            self.relays.outstanding.remove(&name);
            if !injected_bugs::is_on(Bug::UntimedReservationKept) {
                self.forwarding.abandon_one(&name);
            }
        }
        self.send_relays(requests);
    }

    pub(crate) fn relay_due(&self) -> Option<Instant> {
        if self.is_leader() || self.relays.len() >= RELAY_PLACES {
            return None;
        }
        let first = self.pool.lowest.front()?;
        Some(if self.forwards_requests(first.0) { self.now } else { first.0.plus(self.relay_timeout_us()) })
    }

    /// V2: returns the earliest time at which a relayed request counts as skipped by the leader.
    pub(crate) fn bypassed_at(&self) -> Option<Instant> {
        if self.relays.len() == 0 {
            return None;
        }
        // D8: an abstaining replica checks this too, because a quorum against a leader that serves
        // no clients may need its SUSPECT.
        let has_begun = self.is_open() || (self.current.has_committed && !self.is_lagging());
        // E10: while execution is behind, the delay is due to load and not to the leader. H8: after
        // a membership change, the leader must not order requests. H41: nor directly before one.
        if self.is_execution_behind() || !has_begun || self.is_closing() || self.is_draining() {
            return None;
        }
        let mut earliest: Option<Instant> = None;
        for (name, Relay { at, .. }) in &self.relays.outstanding {
            let due = self.relay_deadline(*at);
            // This runs at every step, so look in the pool only if the result could change.
            if earliest.is_none_or(|earliest| due < earliest) && self.pool.is_relayable(name) {
                earliest = Some(due);
            }
        }
        earliest
    }

    /// V2: returns when a request that has waited since `at` is overdue.
    fn relay_deadline(&self, at: Instant) -> Instant {
        let window = self.view_timeout_us();
        let max_us = window.saturating_mul(TIMEOUT_IN_VIEW_TIMEOUTS);
        // An overloaded leader serves clients in turn, so all waits are similar to the average. A
        // censored request waits forever.
        let time_limit = window.saturating_add(self.relays.wait_us.saturating_mul(TIMEOUT_IN_WAITS));
        let time_limit = time_limit.min(max_us);
        let due = if self.relays.newest_ordered > at {
            // The leader has ordered requests that arrived after this one was relayed. V24: if it
            // still did so when it must have had this one, a full pipeline is no excuse.
            let has_skipped = self.relays.ordered_at > at.plus(window / 2);
            if has_skipped && !injected_bugs::is_on(Bug::BlockedCensorExcused) {
                return at.plus(time_limit);
            }
            at.plus(time_limit)
        } else {
            // V24: the leader may be waiting for a commit that this replica has already seen. A
            // liar gains nothing, because it can get `time_limit` by proposing any later request.
            let is_fixed = injected_bugs::is_on(Bug::IdleLimitFixed);
            let idle_limit = if is_fixed { window } else { self.slot_timeout_us().min(time_limit) };
            // No later request was ordered, so wait while the leader keeps ordering earlier ones.
            at.plus(idle_limit).max(self.relays.ordered_at.plus(window))
        };
        let latest = at.plus(max_us).max(due);
        self.relays.blocked.postpone(due, window).map_or(latest, |due| due.min(latest))
    }
}
