//! The state machine. Its methods appear in the order in which a request meets them.

mod copies;

use crate::budgets::Budgets;
use crate::connections::{ConnectionId, Connections};
use crate::facts::{Busy, Candidate, Executed, Standing};
use crate::policy::Policy;
use crate::queue::{FlowKey, Lane, Place, Queue, Waiting};
use crate::raw_request::RawRequest;
use crate::sessions::{Session, Sessions};
use crate::space::is_large;
use crate::window::{Load, Reserved, Start, Window};
use outvote_types::{Digest, Instant, Nonce, PublicKey, WallTime};
use std::collections::BTreeMap;

/// A newcomer's request has normal priority if it is at most this far beyond the last executed one.
/// A client with one outstanding request is two ahead if other replicas answered it first.
const LEAD_MAX: u64 = 2;
/// Established sessions are protected for this long after their last request, which is longer than
/// a change of leader takes.
const PROTECTED_US: u64 = 2_000_000;
/// Repeats may be this many times as frequent while no established session is active.
const UNPROTECTED_REPEATS_FACTOR: u64 = 16;
/// Resending a waiting request is free after this time, and again whenever its wait has doubled.
const RESEND_US: u64 = 400_000;
/// Requests that arrive while more memory than this is in use are not held.
const HELD_BYTES_MAX: usize = 24 << 20;
/// This many waiting requests are a backlog.
const BACKLOG_FROM: usize = 192;
/// Large requests are also a backlog once this much memory is in use.
const BACKLOG_BYTES: usize = 8 << 20;
/// The answer to a request with an executed nonce, while space is short.
const REUSED_NONCE_BUSY: Busy = Busy { retry_after_ms: 500 };
/// The number of requests over which the waiting time is averaged.
const WAITS_AVERAGED: u64 = 256;

/// One connection's requests whose turn has come. The caller must pass `reserved` to
/// [`Admission::on_turn_ended`] once they have reached the request pool or were dropped.
#[derive(Debug, Default)]
pub struct Turn {
    /// The requests to decode and verify.
    pub requests: Vec<RawRequest>,
    /// Their part of the window and of the memory.
    pub reserved: Reserved,
    /// P16: when the last request among them arrived that was overdue or waited for space.
    pub held_since: Option<Instant>,
}

/// One replica's admission control.
#[derive(Debug)]
pub struct Admission {
    policy: Policy,
    connections: Connections,
    sessions: Sessions,
    queue: Queue,
    window: Window,
    budgets: Budgets,
    turns: BTreeMap<ConnectionId, Turn>,
    protected_until: Instant,
    /// P16: until when the committed blocks show that the leader is working through a backlog.
    leader_works_until: Instant,
    /// The moving average of the time that requests wait, except for those with low priority.
    wait_us: u64,
}

impl Admission {
    /// Creates the state of a replica that has just started.
    #[must_use]
    pub fn new(policy: Policy) -> Self {
        Self {
            policy,
            connections: Connections::default(),
            sessions: Sessions::new(),
            queue: Queue::default(),
            window: Window::default(),
            budgets: Budgets::new(),
            turns: BTreeMap::new(),
            protected_until: Instant(0),
            leader_works_until: Instant(0),
            wait_us: 0,
        }
    }

    /// Registers a new connection.
    pub fn on_open(&mut self, id: ConnectionId) {
        self.connections.open(id);
    }

    /// Takes the requests of one message. `may_skip` is false if the connection gets results only
    /// for requests that this replica has verified.
    pub fn on_requests(&mut self, now: Instant, id: ConnectionId, requests: Vec<RawRequest>, may_skip: bool) {
        let mut repeats = 0;
        for request in requests {
            let key = (request.session, id);
            let nonce = request.nonce;
            if let Some(waiting) = self.queue.find(&key, &request) {
                // R4: an honest client resends a request that has waited this long.
                if now.since(waiting.arrived) >= waiting.resend_after_us {
                    waiting.resend_after_us *= 2;
                } else {
                    repeats += 1;
                }
                continue;
            }
            // B1: a request without room is dropped, and its client resends it (R4).
            if self.queue.is_full(&key) || !self.connections.try_reserve(id, request.memory_bytes()) {
                repeats += 1;
                continue;
            }
            let session = self.sessions.get(&key.0);
            let is_newcomer = self.is_newcomer(now, &session);
            if nonce <= session.executed {
                // P8: the client only needs its result. An established session's first copy is
                // free, because it has merely been overtaken by the leader's.
                if nonce > session.seen && !is_newcomer {
                    self.sessions.set(key.0, Session { seen: nonce, ..session });
                } else {
                    repeats += 1;
                }
                self.start(id, request, Start::Bypass);
                continue;
            }
            repeats += u64::from(nonce <= session.seen);
            let has_short_history =
                session.account.is_none() && session.executed.0 < self.policy.established_from;
            self.connections.set_has_low_priority(id, has_short_history || is_large(&request));
            let waiting = Waiting {
                may_skip: may_skip && self.connections.bytes <= HELD_BYTES_MAX,
                is_low_priority: is_newcomer || is_large(&request),
                is_far_ahead: is_newcomer && nonce.since(session.executed) > LEAD_MAX,
                arrived: now,
                resend_after_us: RESEND_US,
                request,
            };
            let place = self.place_for(now, key, &session, &waiting);
            if let Place::In(lane, _) = place
                && !self.is_blocked()
                && self.has_room(now, lane)
                && !self.must_wait_for_space(&waiting.request)
                && self.queue.first(&key).is_none()
            {
                self.give_turn(now, id, lane, waiting);
            } else if self.queue.push(key, waiting) {
                self.queue.place(key, place);
            }
        }
        self.on_repeats(now, id, repeats);
    }

    /// P8: charges a connection for repeated requests, or for inquiries about their outcomes.
    pub fn on_repeats(&mut self, now: Instant, id: ConnectionId, count: u64) {
        let factor = if now < self.protected_until { 1 } else { UNPROTECTED_REPEATS_FACTOR };
        self.connections.charge_repeats(
            now,
            id,
            count,
            self.policy.repeats_per_second.saturating_mul(factor),
        );
    }

    /// Returns how long to leave a connection unread. After a pause, the caller must ask again.
    #[must_use]
    pub fn pause_us(&self, now: Instant, id: ConnectionId) -> u64 {
        self.connections.pause_us(now, id)
    }

    /// P14: keys are free, so a session needs a history or an account to get an equal share.
    fn is_newcomer(&self, now: Instant, session: &Session) -> bool {
        now < self.protected_until
            && session.account.is_none()
            && session.executed.0 < self.policy.established_from
    }

    fn place_for(&self, now: Instant, (key, id): FlowKey, session: &Session, first: &Waiting) -> Place {
        // P9: a connection's first request is not held, so a forger is found at once. Nor is a
        // request for a new session, or for another connection's.
        let may_claim = || session.executed > Nonce(0) && self.connections.has_valid_signature(id);
        let is_own = session.owner.map_or_else(may_claim, |owner| owner == id);
        let is_copy = self.window.load.relay_after_us > 0 && first.may_skip && is_own;
        let lane = match (first.is_far_ahead, is_copy) {
            (_, true) if now < self.hold_ends(first.arrived) => return Place::Held(first.arrived),
            (true, _) => Lane::Newcomers,
            (false, true) => Lane::Overdue,
            (false, false) => Lane::Regular,
        };
        Place::In(lane, session.party(key, id))
    }

    fn reschedule(&mut self, now: Instant, key: FlowKey) {
        match self.queue.first(&key) {
            Some(first) => self.queue.place(key, self.place_for(now, key, &self.sessions.get(&key.0), first)),
            None => drop(self.queue.remove(key)),
        }
    }

    /// Records the state of the consensus core.
    pub fn on_load(&mut self, load: Load) {
        self.window.load = load;
    }

    /// Returns the requests whose turn has come. Call it after the other inputs, and at
    /// [`wake_at`](Self::wake_at).
    pub fn poll(&mut self, now: Instant) -> BTreeMap<ConnectionId, Turn> {
        while let Some((arrived, key)) = self.queue.oldest_held()
            && self.hold_ends(arrived) <= now
        {
            self.reschedule(now, key);
        }
        while let Some(lane) = self.next_lane(now)
            && let Some((key, first)) = self.queue.peek(lane)
        {
            if lane == Lane::Overdue && now < self.hold_ends(first.arrived) {
                // P16: the leader has resumed its work since this copy became overdue.
                self.reschedule(now, key);
            } else if lane != Lane::Large && self.must_wait_for_space(&first.request) {
                self.window.note_turn(lane);
                self.queue.place(key, Place::In(Lane::Large, self.sessions.get(&key.0).party(key.0, key.1)));
            } else if let Some((key, waiting)) = self.queue.pop(lane) {
                self.give_turn(now, key.1, lane, waiting);
                self.reschedule(now, key);
            }
        }
        std::mem::take(&mut self.turns)
    }

    /// Returns when the next held copy becomes overdue.
    #[must_use]
    pub fn wake_at(&self) -> Option<Instant> {
        self.queue.oldest_held().map(|(arrived, _)| self.hold_ends(arrived))
    }

    /// Returns true if requests are waiting for room in the window.
    #[must_use]
    pub fn is_blocked(&self) -> bool {
        Lane::ALL.into_iter().any(|lane| self.queue.has_flows_in(lane))
    }

    /// P5: returns true if all clients should be told to send fewer requests at once.
    #[must_use]
    pub fn is_crowded(&self) -> bool {
        self.queue.regulars() >= BACKLOG_FROM && self.wait_us > self.window.target_us()
    }

    /// P5: returns true if large requests or those of newcomers have a backlog.
    #[must_use]
    pub fn is_crowded_for_low_priority(&self) -> bool {
        self.queue.low_priority() >= BACKLOG_FROM
            || (self.queue.has_flows_in(Lane::Large) && self.connections.bytes >= BACKLOG_BYTES)
    }

    /// P5: returns true if this connection's clients should be told to send fewer requests at once.
    #[must_use]
    pub fn is_crowded_for(&self, id: ConnectionId) -> bool {
        self.is_crowded() || (self.is_crowded_for_low_priority() && self.connections.has_low_priority(id))
    }

    fn has_room(&self, now: Instant, lane: Lane) -> bool {
        self.window.has_room(lane, self.policy.window_min, now < self.protected_until)
    }

    fn must_wait_for_space(&self, request: &RawRequest) -> bool {
        is_large(request) && (self.queue.has_flows_in(Lane::Large) || !self.window.has_space_for_large())
    }

    fn next_lane(&self, now: Instant) -> Option<Lane> {
        let is_ready = |lane: &Lane| self.queue.has_flows_in(*lane) && self.has_room(now, *lane);
        // Once the protection has ended, the newcomers that still wait get every second turn.
        let is_catching_up = now >= self.protected_until && self.window.was_passed_over(Lane::Newcomers);
        let [large, others @ ..] = Lane::ALL;
        let next = others.into_iter().filter(is_ready).min_by_key(|lane| {
            !(self.window.is_owed_a_turn(*lane) || (is_catching_up && *lane == Lane::Newcomers))
        });
        // A large request first joins those that wait for space, because it may be due first.
        let has_large = |lane| self.queue.peek(lane).is_some_and(|(_, first)| is_large(&first.request));
        if is_ready(&large) && !next.is_some_and(has_large) { Some(large) } else { next }
    }

    fn give_turn(&mut self, now: Instant, id: ConnectionId, lane: Lane, waiting: Waiting) {
        self.window.note_turn(lane);
        self.note_wait(now, &waiting);
        let is_late = matches!(lane, Lane::Overdue | Lane::Large);
        let turn = self.start(id, waiting.request, Start::Turn);
        turn.held_since = turn.held_since.max(is_late.then_some(waiting.arrived));
    }

    fn note_wait(&mut self, now: Instant, waiting: &Waiting) {
        if !waiting.is_low_priority {
            self.wait_us =
                (self.wait_us * (WAITS_AVERAGED - 1) + now.since(waiting.arrived)) / WAITS_AVERAGED;
        }
    }

    fn start(&mut self, id: ConnectionId, request: RawRequest, start: Start) -> &mut Turn {
        let turn = self.turns.entry(id).or_default();
        self.window.reserve(&request, start, &mut turn.reserved);
        turn.requests.push(request);
        turn
    }

    /// Returns true if [`on_verified`](Self::on_verified) should get this request's [`Standing`].
    #[must_use]
    pub fn needs_standing(&self, request: &Candidate) -> bool {
        self.budgets.needs_standing(request) || !self.has_executed(&request.session)
    }

    /// Returns true if this replica remembers an executed request of this session.
    #[must_use]
    pub fn has_executed(&self, session: &PublicKey) -> bool {
        self.sessions.get(session).executed > Nonce(0)
    }

    /// Returns true if the strangers' budget is running out.
    #[must_use]
    pub fn are_strangers_limited(&self, now: Instant) -> bool {
        self.budgets.are_strangers_limited(now)
    }

    /// P17: returns true if this is a stranger's new request for which no budget is left.
    #[must_use]
    pub fn turns_away(&self, now: Instant, request: &Candidate, standing: &Standing) -> bool {
        self.budgets.turns_away(now, request, standing)
    }

    /// Returns the account under which this key has recently written, if it has one.
    #[must_use]
    pub fn known_account(&self, key: &PublicKey) -> Option<Digest> {
        self.budgets.account_of(key)
    }

    /// P17: exempts the key with which this replica submits its own requests.
    pub fn set_own_key(&mut self, key: PublicKey) {
        self.budgets.own_key = Some(key);
    }

    /// P17: sets whether only deletions are admitted.
    pub fn set_disk_nearly_full(&mut self, is_nearly_full: bool) {
        self.budgets.is_disk_nearly_full = is_nearly_full;
    }

    /// P17: decides whether a request with valid signatures enters the request pool.
    ///
    /// # Errors
    /// Returns the answer for the client if the request has to wait.
    pub fn on_verified(
        &mut self,
        now: Instant,
        id: ConnectionId,
        request: &Candidate,
        standing: Option<Standing>,
    ) -> Result<(), Busy> {
        self.connections.note_valid_signature(id);
        if self.window.load.pooled == 0 {
            self.budgets.expire_reservations(now);
        }
        let mut session = self.sessions.get(&request.session);
        if session.copier.take_if(|copier| *copier == id).is_some() {
            // P14: an account without a budget must not keep one turn for each of its keys.
            self.sessions.set(request.session, session);
        }
        session.executed = session.executed.max(standing.unwrap_or_default().executed);
        // P14: a reused nonce bypasses the queue, so its request must not fill the pool.
        if request.nonce <= session.executed && !self.window.has_space_for_bypassing(request) {
            return Err(REUSED_NONCE_BUSY);
        }
        session.account = self.budgets.admit(now, request, standing, session.executed)?;
        if request.nonce > session.seen {
            session.seen = request.nonce;
            session.owner = Some(id);
        }
        self.sessions.set(request.session, session);
        Ok(())
    }

    /// P8: records that the archive has this request, so that further copies count as repeats.
    pub fn on_found_in_archive(&mut self, key: PublicKey, nonce: Nonce) {
        let session = self.sessions.get(&key);
        self.sessions.set(key, Session { executed: session.executed.max(nonce), ..session });
    }

    /// Frees the window and the memory that a [`Turn`] has used.
    pub fn on_turn_ended(&mut self, id: ConnectionId, reserved: Reserved) {
        self.window.release(reserved);
        self.connections.release(id, reserved.memory_bytes);
    }

    /// Records the results of a block with this agreed time, before they are sent to clients.
    pub fn on_executed(&mut self, now: Instant, agreed_time: WallTime, requests: &[Executed]) {
        self.window.on_executed(now, requests.len() as u64);
        self.budgets.note_agreed_time(now, agreed_time);
        for executed in requests {
            let Candidate { session: key, nonce, .. } = executed.request;
            self.budgets.on_executed(now, executed);
            if let Some(signature) = &executed.signature {
                self.drop_copies(now, key, nonce, signature, true);
            }
            // The highest nonce is invalid, and is rejected whatever the session's history.
            if !executed.fate.is_final() || nonce.0 == u64::MAX {
                continue;
            }
            let mut session = self.sessions.get(&key);
            let is_first = session.executed == Nonce(0);
            session.executed = session.executed.max(nonce);
            self.sessions.set(key, session);
            // With twice the threshold, clients that start together never hold each other back.
            if nonce.0 >= 2 * self.policy.established_from {
                self.protected_until = now.plus(PROTECTED_US);
            }
            if let Some(id) = session.owner.or(session.copier) {
                let is_newcomer = self.is_newcomer(now, &session);
                self.connections.earn_credit(id, is_newcomer);
                if is_first && !is_newcomer && self.queue.shares_connections_turn(&(key, id)) {
                    // P14: a session with a history has its own turn.
                    self.reschedule(now, (key, id));
                }
            }
        }
        self.budgets.expire_reservations(now);
    }

    /// B3: returns the connection that submits this session's requests.
    #[must_use]
    pub fn owner_of(&self, session: &PublicKey) -> Option<ConnectionId> {
        self.sessions.get(session).owner
    }

    /// Returns true if none of the connection's requests is waiting or being verified.
    #[must_use]
    pub fn is_idle(&self, id: ConnectionId) -> bool {
        self.connections.is_idle(id)
    }

    /// Drops the waiting requests of a connection that has ended or sent an invalid signature.
    pub fn on_close(&mut self, id: ConnectionId) {
        self.connections.release(id, self.queue.close(id));
        self.connections.close(id);
    }
}
