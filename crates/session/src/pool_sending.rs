//! Sending and retransmitting requests until they have an outcome.

use crate::output::{Outcome, Output, Ticket};
use crate::pool::Pool;
use crate::session_state::SessionState;
use crate::timers::{Timer, after_ms};
use outvote_types::client::ToReplica;
use outvote_types::{Instant, Nonce, PublicKey, ReplicaId};

/// Maximum number of times that the backoff doubles after a "busy" response.
const MAX_BUSY_DOUBLINGS: u32 = 6;

impl Pool {
    /// Sends a request, and resends any earlier parked requests of its session. Without those, the
    /// replicas would only hold it (E3).
    pub(crate) fn launch(&mut self, now: Instant, ticket: Ticket) {
        self.take_up(now, ticket.session, ticket.nonce);
        self.start(now, ticket);
    }

    /// Tries to unblock a session for a caller that is waiting for room in its window. If all of
    /// the session's requests are parked, they are resent. If the earliest one has timed out, the
    /// pool also asks for the session's next nonce, because a request whose nonce has been used
    /// blocks nothing, even if too few replicas still know its result.
    pub fn take_up_again(&mut self, now: Instant, session: &PublicKey) {
        if !self.is_at_work(session) {
            self.take_up(now, *session, Nonce(u64::MAX));
        }
        if self.sessions.get(session).is_some_and(SessionState::is_held_up)
            && !self.next_nonces.contains_key(session)
        {
            self.ask_standing(now, *session);
        }
    }

    /// Resends the session's parked requests with nonces below `before`.
    pub(crate) fn take_up(&mut self, now: Instant, session: PublicKey, before: Nonce) {
        let given_up = self.sessions.get(&session).map(|state| state.given_up(before)).unwrap_or_default();
        for nonce in given_up {
            self.start(now, Ticket { session, nonce });
        }
    }

    /// Stops sending a request and forgets it without reporting an outcome. The request may still
    /// be executed. Its nonce stays reserved, so later requests wait until a request is signed with
    /// that nonce again.
    pub fn withdraw(&mut self, ticket: Ticket) {
        let Ticket { session, nonce } = ticket;
        let Some(pending) = self.sessions.get_mut(&session).and_then(|state| state.pending.remove(&nonce))
        else {
            return;
        };
        self.timers.cancel(pending.timer_at, Timer::Request(session, nonce.0));
        self.inquiries.remove(&ticket);
        for requests in self.requests.values_mut() {
            requests.retain(|request| (request.body.session, request.body.nonce) != (session, nonce));
        }
    }

    /// Starts or restarts a request's timers and sends it.
    pub(crate) fn start(&mut self, now: Instant, ticket: Ticket) {
        let tunables = self.tunables;
        let pause = self.jitter.around(tunables.retransmit_ms);
        let (deadline_ms, patience_ms) = (self.deadline_ms(), tunables.patience_in(self.links.window_ms()));
        let Some(state) = self.sessions.get_mut(&ticket.session) else { return };
        let has_passed = state.has_passed(ticket.nonce);
        let Some(pending) = state.pending.get_mut(&ticket.nonce) else { return };
        pending.passed_at = if has_passed { now } else { Instant(u64::MAX) };
        self.inquiries.remove(&ticket);
        // R4: a new request goes to `f + 1` replicas first. A retry of a request that has already
        // timed out goes to all replicas at once.
        pending.spread = pending.is_sent && (pending.parked || pending.spread);
        pending.parked = false;
        pending.launched = now;
        pending.deadline = after_ms(now, deadline_ms);
        pending.start_clocks(now, patience_ms, pause);
        pending.pause_ms = tunables.retransmit_ms;
        // A retry by the caller counts as a first transmission, so it is not subject to the limit
        // on retransmissions.
        pending.is_sent = false;
        self.send(ticket, false);
        self.rearm(ticket);
    }

    fn rearm(&mut self, ticket: Ticket) {
        let timer = Timer::Request(ticket.session, ticket.nonce.0);
        if let Some(pending) =
            self.sessions.get_mut(&ticket.session).and_then(|l| l.pending.get_mut(&ticket.nonce))
        {
            self.timers.cancel(pending.timer_at, timer);
            pending.timer_at = pending.next_moment();
            self.timers.set(pending.timer_at, timer);
        }
    }

    /// Sends a request to its current target replicas. If `ask` is set, also asks for its result in
    /// case it has already been executed.
    fn transmit(&mut self, ticket: Ticket, ask: bool) {
        let Some(pending) = self.sessions.get(&ticket.session).and_then(|l| l.pending.get(&ticket.nonce))
        else {
            return;
        };
        let request = pending.request.clone();
        let targets = if pending.spread { self.links.reachable() } else { self.links.first_choice() };
        for to in targets {
            self.queue_request(to, &request);
        }
        if ask {
            for to in self.links.reachable() {
                let message = ToReplica::Ask { session: ticket.session, nonce: ticket.nonce };
                self.outputs.push(Output::Send { to, message });
            }
        }
    }

    /// Sends a request, or defers it until enough earlier requests of its session have finished.
    fn send(&mut self, ticket: Ticket, ask: bool) {
        let Some(state) = self.sessions.get_mut(&ticket.session) else { return };
        if state.may_send(ticket.nonce) {
            // Replicas answer a retransmitted request if they have executed it, so one `Ask` per
            // session is enough to learn the view timeout (R4).
            let asks = ask && state.is_first(ticket.nonce);
            let has_passed = state.has_passed(ticket.nonce);
            self.transmit(ticket, asks);
            if ask && has_passed {
                self.inquire(ticket);
            }
        }
    }

    /// Sends the session's deferred requests for which there is now room, after earlier ones have
    /// finished.
    pub(crate) fn send_put_off(&mut self, now: Instant, session: PublicKey) {
        let due = self.sessions.get_mut(&session).map(SessionState::take_put_off).unwrap_or_default();
        for (nonce, is_first_time) in due {
            let ticket = Ticket { session, nonce };
            if is_first_time {
                self.start_clocks(now, ticket);
            }
            self.transmit(ticket, false);
        }
    }

    /// R4: restarts the retry timers, because they should run from the first transmission and
    /// exclude the time spent queued in the client.
    fn start_clocks(&mut self, now: Instant, ticket: Ticket) {
        let patience_ms = self.tunables.patience_in(self.links.window_ms());
        let pause = self.jitter.around(self.tunables.retransmit_ms);
        if let Some(pending) =
            self.sessions.get_mut(&ticket.session).and_then(|l| l.pending.get_mut(&ticket.nonce))
            && !pending.spread
        {
            pending.start_clocks(now, patience_ms, pause);
            self.rearm(ticket);
        }
    }

    pub(crate) fn on_request_timer(&mut self, now: Instant, ticket: Ticket) {
        let (max, deadline_ms) = (self.tunables.retransmit_max_ms, self.deadline_ms());
        let patience_ms = self.tunables.patience_in(self.links.window_ms());
        let Some(pending) =
            self.sessions.get_mut(&ticket.session).and_then(|l| l.pending.get_mut(&ticket.nonce))
        else {
            return;
        };
        let never = Instant(u64::MAX);
        if now >= pending.deadline {
            // R4: extend the deadline if the view timeout has grown since the request was
            // submitted.
            pending.deadline = pending.deadline.max(after_ms(pending.launched, deadline_ms));
        }
        if now >= pending.deadline {
            return self.on_deadline(now, ticket, deadline_ms);
        }
        let mut is_due = false;
        if now >= pending.spread_at && !pending.is_sent {
            pending.spread_at = after_ms(now, patience_ms / 2);
        } else if now >= pending.spread_at {
            // R4: half the retry timeout has passed, so broadcast the request to all replicas.
            (pending.spread, pending.spread_at, is_due) = (true, never, true);
        }
        let is_resend = now >= pending.resend_at;
        if is_resend {
            pending.pause_ms = (pending.pause_ms * 2).min(max);
            pending.asked.clear();
            pending.resend_at = after_ms(now, self.jitter.around(pending.pause_ms));
        }
        if is_due || is_resend {
            self.send(ticket, is_resend);
        }
        self.rearm(ticket);
    }

    /// R3: reports the request as pending, which is not an error. The pool keeps the request, so
    /// that a retry uses the same nonce and bytes.
    fn on_deadline(&mut self, now: Instant, ticket: Ticket, deadline_ms: u64) {
        let Some(state) = self.sessions.get_mut(&ticket.session) else { return };
        let needed_until = state.needed_until(ticket.nonce, deadline_ms).filter(|until| *until > now);
        let Some(pending) = state.pending.get_mut(&ticket.nonce) else { return };
        let was_told = core::mem::replace(&mut pending.is_told, true);
        if let Some(until) = needed_until {
            // Keep retransmitting, because a caller is waiting for a later request that cannot be
            // executed without this one (E3).
            pending.deadline = until;
            self.rearm(ticket);
        } else {
            let never = Instant(u64::MAX);
            pending.parked = true;
            (pending.deadline, pending.spread_at, pending.resend_at) = (never, never, never);
            pending.timer_at = never;
        }
        if !was_told {
            self.finish(now, ticket, Outcome::Pending);
        } else if needed_until.is_none() {
            self.outputs.push(Output::Late { ticket });
        }
    }

    pub(crate) fn on_busy(&mut self, now: Instant, from: ReplicaId, ticket: Ticket, retry_after_ms: u64) {
        let longest = self.tunables.busy_max_ms;
        let (n, weak) = (self.keyring().quorum().n(), self.keyring().quorum().weak());
        let n = u32::try_from(n).unwrap_or(u32::MAX);
        let Some(state) = self.sessions.get_mut(&ticket.session) else { return };
        let Some(pending) = state.pending.get_mut(&ticket.nonce) else { return };
        // R4: "busy" is not an outcome. Resend the request to this replica after an exponential
        // backoff with jitter.
        if pending.parked || pending.waiting_for.contains_key(&from) {
            return;
        }
        // Cap the backoff by this replica's own count. Otherwise a liar that keeps responding
        // "busy" could push the backoff for all other replicas to the maximum.
        let all = pending.busy.values().copied().fold(0, u32::saturating_add);
        let own = pending.busy.entry(from).or_default();
        let doublings = (all / n).min(*own).min(MAX_BUSY_DOUBLINGS);
        *own = own.saturating_add(1);
        let doubled = retry_after_ms.max(10).saturating_mul(1 << doublings);
        let again_at = after_ms(now, self.jitter.around(doubled.min(longest)));
        pending.waiting_for.insert(from, again_at);
        // Shrink the window only if `f + 1` replicas are busy, so that liars alone cannot slow the
        // client down.
        if pending.waiting_for.len() >= weak {
            state.on_full(now);
        }
        self.timers.set(again_at, Timer::Busy(ticket.session, ticket.nonce.0, from));
    }

    /// Resends a request to `peer` after its "busy" backoff. Earlier requests that `peer` was too
    /// busy for are resent first, because without them this one would only be rejected or held
    /// (P5).
    pub(crate) fn on_busy_timer(&mut self, ticket: Ticket, peer: ReplicaId) {
        let Some(state) = self.sessions.get_mut(&ticket.session) else { return };
        let mut due = Vec::new();
        for (nonce, pending) in state.pending.range_mut(..=ticket.nonce) {
            let Some(again_at) = pending.waiting_for.remove(&peer) else { continue };
            // Cancel this request's own timer, which would otherwise resend all of these requests
            // again, at ever shorter intervals.
            self.timers.cancel(again_at, Timer::Busy(ticket.session, nonce.0, peer));
            due.extend((!pending.parked).then(|| (*nonce, pending.request.clone())));
        }
        let is_up = self.links.is_up(peer);
        due.retain(|(nonce, _)| is_up && state.may_send(*nonce));
        for (_, request) in due {
            self.queue_request(peer, &request);
        }
    }

    /// Resends all requests in flight. The earliest requests of each session go out now, and the
    /// others follow as those finish.
    pub(crate) fn resend_all(&mut self) {
        let tickets: Vec<Ticket> = self
            .sessions
            .iter()
            .flat_map(|(session, state)| {
                state.pending.iter().map(|(nonce, pending)| (*session, *nonce, pending))
            })
            .filter(|(_, _, pending)| !pending.parked)
            .map(|(session, nonce, _)| Ticket { session, nonce })
            .collect();
        for ticket in tickets {
            self.send(ticket, false);
        }
    }
}
