//! Sending and retransmitting requests until they have an outcome.

use crate::output::{Outcome, Output, RequestId};
use crate::pool::Pool;
use crate::session_state::SessionState;
use crate::timers::{Timer, after_ms};
use outvote_types::client::ToReplica;
use outvote_types::{Instant, Nonce, PublicKey, ReplicaId};

/// Maximum number of times that the backoff doubles after a "busy" response.
const MAX_BUSY_DOUBLINGS: u32 = 6;

/// After this long without a request, the replicas may be quiet (T8).
const SILENCE_MS: u64 = 4_000;
/// How long the first request after a silence waits for the leader alone. A follower that wakes up
/// gives the leader this much less than the view timeout.
pub(crate) const WAKE_FOLLOWERS_MS: u64 = 100;

impl Pool {
    /// Sends a request, and resends any earlier parked requests of its session. Without those, the
    /// replicas would only hold it (E3).
    pub(crate) fn launch(&mut self, now: Instant, request_id: RequestId) {
        self.resend_parked(now, request_id.session, request_id.nonce);
        self.start(now, request_id);
    }

    /// Tries to unblock a session for a caller that is waiting for room in its window. If all of
    /// the session's requests are parked, they are resent. If the earliest one has timed out, the
    /// pool also asks for the session's next nonce, because a request whose nonce has been used
    /// blocks nothing, even if too few replicas still know its result.
    pub fn resume_session(&mut self, now: Instant, session: &PublicKey) {
        if !self.is_active(session) {
            self.resend_parked(now, *session, Nonce(u64::MAX));
        }
        if self.sessions.get(session).is_some_and(SessionState::is_blocked)
            && !self.next_nonces.contains_key(session)
        {
            self.request_next_nonce(now, *session);
        }
    }

    /// Resends the session's parked requests with nonces below `before`.
    pub(crate) fn resend_parked(&mut self, now: Instant, session: PublicKey, before: Nonce) {
        let parked_before =
            self.sessions.get(&session).map(|state| state.parked_before(before)).unwrap_or_default();
        for nonce in parked_before {
            self.start(now, RequestId { session, nonce });
        }
    }

    /// Stops sending a request and forgets it without reporting an outcome. The request may still
    /// be executed. Its nonce stays reserved, so later requests wait until a request is signed with
    /// that nonce again.
    pub fn withdraw(&mut self, request_id: RequestId) {
        let RequestId { session, nonce } = request_id;
        let Some(pending) = self.sessions.get_mut(&session).and_then(|state| state.pending.remove(&nonce))
        else {
            return;
        };
        self.timers.cancel(pending.timer_at, Timer::Request(session, nonce.0));
        self.outcome_lookups.remove(&request_id);
        for requests in self.requests.values_mut() {
            requests.retain(|request| (request.body.session, request.body.nonce) != (session, nonce));
        }
    }

    /// Starts or restarts a request's timers and sends it.
    pub(crate) fn start(&mut self, now: Instant, request_id: RequestId) {
        let tunables = self.tunables;
        let backoff = self.jitter.around(tunables.retransmit_ms);
        let deadline_ms = self.deadline_ms();
        let retry_timeout_ms = tunables.retry_timeout_for(self.links.view_timeout_ms());
        let ends_silence = self.active_at.replace(now).is_some_and(|at| after_ms(at, SILENCE_MS) <= now);
        let is_only_for_leader = self.verifier.keyring().quorum().weak() == 1;
        let Some(state) = self.sessions.get_mut(&request_id.session) else { return };
        let is_nonce_used = state.is_nonce_used(request_id.nonce);
        let Some(pending) = state.pending.get_mut(&request_id.nonce) else { return };
        pending.nonce_used_at = if is_nonce_used { now } else { Instant(u64::MAX) };
        self.outcome_lookups.remove(&request_id);
        // R4: a new request goes to `f + 1` replicas first. A retry of a request that has already
        // timed out goes to all replicas at once.
        pending.is_broadcast = pending.is_sent && (pending.parked || pending.is_broadcast);
        pending.parked = false;
        pending.launched = now;
        pending.deadline = after_ms(now, deadline_ms);
        pending.start_timers(now, retry_timeout_ms, backoff);
        if ends_silence && is_only_for_leader && !pending.is_broadcast {
            // T10: the followers may be quiet, and only a request makes them check the leader.
            pending.broadcast_at = pending.broadcast_at.min(after_ms(now, WAKE_FOLLOWERS_MS));
        }
        pending.backoff_ms = tunables.retransmit_ms;
        // A retry by the caller counts as a first transmission, so it is not subject to the limit
        // on retransmissions.
        if now >= pending.transit_until {
            pending.is_sent = false;
            self.send(request_id, false);
            self.begin_transit(now, request_id);
        }
        self.rearm(request_id);
        self.watch_queue(now, request_id.session);
    }

    /// Queued requests normally follow an outcome. This timer sends them if an earlier request has
    /// made room in another way, such as by being withdrawn.
    fn watch_queue(&mut self, now: Instant, session: PublicKey) {
        let Some(state) = self.sessions.get_mut(&session) else { return };
        if !state.has_queue_timer && state.has_queued() {
            state.has_queue_timer = true;
            self.timers.set(after_ms(now, self.tunables.retransmit_ms.max(1)), Timer::Queue(session));
        }
    }

    pub(crate) fn on_queue_timer(&mut self, now: Instant, session: PublicKey) {
        let Some(state) = self.sessions.get_mut(&session) else { return };
        state.has_queue_timer = false;
        self.send_deferred(now, session);
        self.watch_queue(now, session);
    }

    fn rearm(&mut self, request_id: RequestId) {
        let timer = Timer::Request(request_id.session, request_id.nonce.0);
        if let Some(pending) =
            self.sessions.get_mut(&request_id.session).and_then(|l| l.pending.get_mut(&request_id.nonce))
        {
            self.timers.cancel(pending.timer_at, timer);
            pending.timer_at = pending.next_timeout();
            self.timers.set(pending.timer_at, timer);
        }
    }

    /// Sends a request to its current target replicas. If `ask` is set, also asks for its result in
    /// case it has already been executed.
    fn transmit(&mut self, request_id: RequestId, ask: bool) {
        let Some(pending) =
            self.sessions.get(&request_id.session).and_then(|l| l.pending.get(&request_id.nonce))
        else {
            return;
        };
        let targets =
            if pending.is_broadcast { self.links.reachable() } else { self.links.initial_targets() };
        for to in targets {
            self.queue_request(to, request_id);
        }
        if ask {
            for to in self.links.reachable() {
                let message = ToReplica::Ask { session: request_id.session, nonce: request_id.nonce };
                self.outputs.push(Output::Send { to, message });
            }
        }
    }

    /// Sends a request, or defers it until enough earlier requests of its session have finished.
    fn send(&mut self, request_id: RequestId, ask: bool) {
        let Some(state) = self.sessions.get_mut(&request_id.session) else { return };
        if state.may_send(request_id.nonce) {
            // Replicas answer a retransmitted request if they have executed it, so one `Ask` per
            // session is enough to learn the view timeout (R4).
            let asks = ask && state.is_first(request_id.nonce);
            let is_nonce_used = state.is_nonce_used(request_id.nonce);
            self.transmit(request_id, asks);
            if ask && is_nonce_used {
                self.look_up_outcome(request_id);
            }
        }
    }

    /// Sends the session's deferred requests for which there is now room, after earlier ones have
    /// finished.
    pub(crate) fn send_deferred(&mut self, now: Instant, session: PublicKey) {
        let due = self.sessions.get_mut(&session).map(SessionState::take_deferred).unwrap_or_default();
        for (nonce, is_first_time) in due {
            let request_id = RequestId { session, nonce };
            if is_first_time {
                self.start_timers(now, request_id);
            }
            self.transmit(request_id, false);
        }
    }

    /// R4: restarts the retry timers, because they should run from the first transmission and
    /// exclude the time spent queued in the client.
    fn start_timers(&mut self, now: Instant, request_id: RequestId) {
        let retry_timeout_ms = self.tunables.retry_timeout_for(self.links.view_timeout_ms());
        let backoff = self.jitter.around(self.tunables.retransmit_ms);
        if let Some(pending) =
            self.sessions.get_mut(&request_id.session).and_then(|l| l.pending.get_mut(&request_id.nonce))
            && !pending.is_broadcast
        {
            pending.start_timers(now, retry_timeout_ms, backoff);
        }
        self.begin_transit(now, request_id);
        self.rearm(request_id);
    }

    pub(crate) fn on_request_timer(&mut self, now: Instant, request_id: RequestId) {
        let max = self.tunables.retransmit_max_ms;
        let deadline_ms = self.deadline_ms();
        let retry_timeout_ms = self.tunables.retry_timeout_for(self.links.view_timeout_ms());
        let Some(state) = self.sessions.get_mut(&request_id.session) else { return };
        let advanced_at = state.advanced_at(request_id.nonce);
        let Some(pending) = state.pending.get_mut(&request_id.nonce) else { return };
        // The period is limited, or a lying leader could keep a request from most followers.
        let excused = pending.sent_at..=after_ms(pending.sent_at, retry_timeout_ms);
        if let Some(at) = advanced_at.filter(|at| excused.contains(at)) {
            // P5: the request is probably only waiting for its turn, so copies would just add load.
            pending.broadcast_at = pending.broadcast_at.max(after_ms(at, retry_timeout_ms / 2));
            pending.resend_at = pending.resend_at.max(after_ms(at, self.tunables.retransmit_ms));
        }
        let never = Instant(u64::MAX);
        if now >= pending.deadline {
            // R4: extend the deadline if the view timeout has grown since the request was
            // submitted.
            pending.deadline = pending.deadline.max(after_ms(pending.launched, deadline_ms));
        }
        if now >= pending.deadline {
            return self.on_deadline(now, request_id, deadline_ms);
        }
        if now < pending.transit_until {
            // Look again soon, because a closed connection ends the wait early.
            let look_at = pending.transit_until.min(after_ms(now, self.tunables.retransmit_ms));
            pending.broadcast_at = pending.broadcast_at.max(look_at);
            pending.resend_at = pending.resend_at.max(look_at);
            return self.rearm(request_id);
        }
        let mut is_due = false;
        if now >= pending.broadcast_at && !pending.is_sent {
            pending.broadcast_at = after_ms(now, retry_timeout_ms / 2);
        } else if now >= pending.broadcast_at {
            // R4: half the retry timeout has passed, so broadcast the request to all replicas.
            pending.is_broadcast = true;
            pending.broadcast_at = never;
            is_due = true;
        }
        let is_resend = now >= pending.resend_at;
        if is_resend {
            pending.backoff_ms = (pending.backoff_ms * 2).min(max);
            pending.asked.clear();
            pending.resend_at = after_ms(now, self.jitter.around(pending.backoff_ms));
        }
        if is_due || is_resend {
            self.transit.on_overdue(pending.bytes_in_flight);
            self.send(request_id, is_resend);
            self.begin_transit(now, request_id);
        }
        self.rearm(request_id);
    }

    /// Queues a pending request for `to`.
    fn queue_request(&mut self, to: ReplicaId, request_id: RequestId) {
        let state = self.sessions.get(&request_id.session);
        if let Some(pending) = state.and_then(|state| state.pending.get(&request_id.nonce)) {
            self.requests.entry(to).or_default().push(pending.request.clone());
        }
    }

    /// R3: reports the request as pending, which is not an error. The pool keeps the request, so
    /// that a retry uses the same nonce and bytes.
    fn on_deadline(&mut self, now: Instant, request_id: RequestId, deadline_ms: u64) {
        let Some(state) = self.sessions.get_mut(&request_id.session) else { return };
        let needed_until = state.needed_until(request_id.nonce, deadline_ms).filter(|until| *until > now);
        let Some(pending) = state.pending.get_mut(&request_id.nonce) else { return };
        let was_reported = core::mem::replace(&mut pending.is_reported_pending, true);
        if let Some(until) = needed_until {
            // Keep retransmitting, because a caller is waiting for a later request that cannot be
            // executed without this one (E3).
            pending.deadline = until;
            self.rearm(request_id);
        } else {
            let never = Instant(u64::MAX);
            pending.parked = true;
            pending.deadline = never;
            pending.broadcast_at = never;
            pending.resend_at = never;
            pending.timer_at = never;
        }
        if !was_reported {
            self.outputs.push(Output::Finished { request_id, outcome: Outcome::Pending });
        } else if needed_until.is_none() {
            self.outputs.push(Output::Late { request_id });
        }
    }

    pub(crate) fn on_busy(
        &mut self,
        now: Instant,
        from: ReplicaId,
        request_id: RequestId,
        retry_after_ms: u64,
    ) {
        let longest = self.tunables.busy_max_ms;
        let n = self.keyring().quorum().n();
        let weak = self.keyring().quorum().weak();
        let n = u32::try_from(n).unwrap_or(u32::MAX);
        let Some(state) = self.sessions.get_mut(&request_id.session) else { return };
        let Some(pending) = state.pending.get_mut(&request_id.nonce) else { return };
        self.busy_replicas.add(from);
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
        self.timers.set(again_at, Timer::Busy(request_id.session, request_id.nonce.0, from));
    }

    /// Resends a request to `peer` after its "busy" backoff. Earlier requests that `peer` was too
    /// busy for are resent first, because without them this one would only be rejected or held
    /// (E3).
    pub(crate) fn on_busy_timer(&mut self, request_id: RequestId, peer: ReplicaId) {
        let Some(state) = self.sessions.get_mut(&request_id.session) else { return };
        let mut due = Vec::new();
        for (nonce, pending) in state.pending.range_mut(..=request_id.nonce) {
            let Some(again_at) = pending.waiting_for.remove(&peer) else { continue };
            // Cancel this request's own timer, which would otherwise resend all of these requests
            // again, at ever shorter intervals.
            self.timers.cancel(again_at, Timer::Busy(request_id.session, nonce.0, peer));
            due.extend((!pending.parked).then_some(*nonce));
        }
        let is_up = self.links.is_up(peer);
        due.retain(|nonce| is_up && state.may_send(*nonce));
        for nonce in due {
            self.queue_request(peer, RequestId { nonce, ..request_id });
            self.rearm(RequestId { nonce, ..request_id });
        }
    }

    /// Resends all requests in flight. The earliest requests of each session go out now, and the
    /// others follow as those finish.
    pub(crate) fn resend_all(&mut self) {
        let request_ids: Vec<RequestId> = self
            .sessions
            .iter()
            .flat_map(|(session, state)| {
                state.pending.iter().map(|(nonce, pending)| (*session, *nonce, pending))
            })
            .filter(|(_, _, pending)| !pending.parked)
            .map(|(session, nonce, _)| RequestId { session, nonce })
            .collect();
        for request_id in request_ids {
            self.send(request_id, false);
            self.rearm(request_id);
        }
    }
}
