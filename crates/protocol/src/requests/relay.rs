//! Requests on their way to the leader, and when one counts as bypassed (P1, P2, V2).

use crate::limits::RELAY_PLACES;
use crate::output::Recipients;
use crate::replica::Replica;
use crate::requests::pool::Name;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use outvote_types::limits::MAX_MESSAGE_BYTES;
use outvote_types::planted::{self, Bug};
use outvote_types::{BoundedVec, Instant, Message, Nonce, Request};

/// V2: a relay is late after a window and so many times what relays to this leader wait on average,
/// ...
const WAITS_PATIENCE: u64 = 4;
/// ... but never later than after so many windows: a censor must not hide behind an overload that
/// it feigns.
pub(super) const WINDOWS_PATIENCE: u64 = 8;
/// V2: that average is over about as many relays as are under way, and over so many at least.
const WAITS_AVERAGED_MIN: u64 = 8;

/// A request that was relayed and is not ordered yet.
#[derive(Clone, Copy, Debug)]
pub(super) struct Relay {
    /// When it was relayed.
    first: Instant,
    /// Since when it has been the lowest one of its session (P2).
    at: Instant,
    /// When it was sent last.
    sent: Instant,
}

/// What this replica has relayed to the leader of this view.
#[derive(Debug, Default)]
pub(crate) struct Relays {
    /// At most `RELAY_PLACES`.
    pub(super) outstanding: BTreeMap<Name, Relay>,
    /// When anything new was last ordered.
    pub(super) ordered_at: Instant,
    /// The latest first sight among all requests that were ordered in this view.
    pub(super) newest_ordered: Instant,
    /// How long relays to this leader wait for their order, a moving average; 0 while none was
    /// ordered.
    wait_us: u64,
}

impl Relays {
    pub(crate) fn len(&self) -> usize {
        self.outstanding.len()
    }

    /// A view begins: everything goes to its leader anew.
    pub(crate) fn begin(&mut self) {
        *self = Self::default();
    }

    /// A relayed request is ordered.
    pub(super) fn measure(&mut self, name: &Name, now: Instant) {
        let Some(relay) = self.outstanding.remove(name) else { return };
        let (us, old) = (now.since(relay.at), self.wait_us);
        // Under load a block or two may hold only such as were quick, and the others are no later
        // for that.
        let under_way = u64::try_from(self.outstanding.len()).unwrap_or(u64::MAX);
        let over = under_way.max(WAITS_AVERAGED_MIN);
        self.wait_us = if old == 0 { us } else { old.saturating_sub(old / over).saturating_add(us / over) };
    }

    /// P2: an earlier request of the session is ordered, of which only the leader knew, so what was
    /// relayed is the lowest from now on. That excuses a leader for so long and no longer: the
    /// client may be in league with it.
    pub(super) fn on_earlier(&mut self, (session, nonce): &Name, now: Instant, most_us: u64) {
        let later = (*session, nonce.next())..=(*session, Nonce(u64::MAX));
        for (_, relay) in self.outstanding.range_mut(later) {
            if now.since(relay.first) < most_us {
                relay.at = now;
            }
        }
    }
}

impl Replica {
    /// How long a request may wait for a proposal before it is relayed.
    fn relay_patience_us(&self) -> u64 {
        if self.quorum.relays_at_once() {
            // P1: clients send to the leader alone (R4), so whoever came here knew another one.
            return 0;
        }
        // P1: the debt time of the performance rule, after the block that is under way and the
        // pause behind it. Else all that waits for its turn under load would travel once more.
        let turn_us = self.timers.commit_time_us.saturating_mul(2);
        let debt_us = self.performance_debt_us().map(|debt| debt.saturating_add(turn_us.min(debt)));
        debt_us.map_or_else(|| self.window_us(), |us| us.min(self.window_us()))
    }

    pub(crate) fn relay_on_time(&mut self) {
        if self.is_leader() {
            // Nothing of it is for anybody else; with the next view the list begins anew.
            return self.pool.lowest.clear();
        }
        if self.pool.lowest.is_empty() {
            return;
        }
        let patience = self.relay_patience_us();
        let mut requests = Vec::new();
        while self.relays.len() < RELAY_PLACES {
            let Some((since, key, nonce)) = self.pool.lowest.front().copied() else { break };
            let name = (key, nonce);
            // P2: only a session's lowest unordered nonce is relayed; the others' turn comes.
            let is_current = self.pool.is_relayable(&name) && !self.relays.outstanding.contains_key(&name);
            if is_current && since.plus(patience) > self.now && !self.hands_on(since) {
                break;
            }
            self.pool.lowest.pop_front();
            let Some(request) = self.pool.relayable(&name).filter(|_| is_current).cloned() else {
                continue;
            };
            self.relays.outstanding.insert(name, Relay { first: self.now, at: self.now, sent: self.now });
            requests.push(request);
        }
        self.send_relays(requests);
    }

    fn send_relays(&mut self, requests: Vec<Request>) {
        if planted::is_on(Bug::RequestsForgotten) {
            return;
        }
        let mut leader = self.leader();
        if planted::is_on(Bug::RelaysToLastLeader) {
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

    /// T6: relays are sent again while they are not ordered; the leader knows them by their names.
    pub(crate) fn resend_relays(&mut self) {
        if self.is_leader() {
            return;
        }
        let (now, half) = (self.now, self.window_us() / 2);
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
        }
        self.send_relays(requests);
    }

    pub(crate) fn relay_due(&self) -> Option<Instant> {
        if self.is_leader() || self.relays.len() >= RELAY_PLACES {
            return None;
        }
        let first = self.pool.lowest.front()?;
        Some(if self.hands_on(first.0) { self.now } else { first.0.plus(self.relay_patience_us()) })
    }

    /// V2: when a relayed request counts as bypassed.
    pub(crate) fn bypassed_at(&self) -> Option<Instant> {
        if self.relays.len() == 0 {
            return None;
        }
        // D8: a replica that sits out may be the last one that a quorum needs against a leader that
        // serves no client any more.
        let has_begun = self.is_open() || (self.current.has_committed && !self.is_lagging());
        // E10: while execution is behind here, it is the load and not the leader that holds
        // requests back.
        // H8: above a change the leader may order none.
        if self.is_execution_behind() || !has_begun || self.is_closing() {
            return None;
        }
        let window = self.window_us();
        // A leader that more is asked of than it can order serves all in turn, so no wait is many
        // times as long as another; a censor's victim waits for ever.
        let patience = window.saturating_add(self.relays.wait_us.saturating_mul(WAITS_PATIENCE));
        let patience = patience.min(window.saturating_mul(WINDOWS_PATIENCE));
        let due_of = |at: Instant| {
            if self.relays.newest_ordered > at {
                // Requests that were relayed or first seen later were ordered.
                at.plus(patience)
            } else {
                // Nothing at all was ordered.
                at.max(self.relays.ordered_at).plus(window)
            }
        };
        let mut earliest: Option<Instant> = None;
        for (name, Relay { at, .. }) in &self.relays.outstanding {
            let due = due_of(*at);
            // Asked at each step, so the pool is looked at only where it matters.
            if earliest.is_none_or(|earliest| due < earliest) && self.pool.is_relayable(name) {
                earliest = Some(due);
            }
        }
        earliest
    }
}
