//! Simulates the connections between client sessions and replicas, and how a replica's gateway
//! handles a session's messages.

use crate::event_queue::SimEvent;
use crate::keys;
use crate::ledger_driver::QuerySender;
use crate::requests::CLIENT_US;
use crate::session_client::{SessionAction, SessionClient};
use crate::world::World;
use outvote_ledger::{Input, Reading};
use outvote_session::SignedStatement;
use outvote_types::client::{ToClient, ToReplica};
use outvote_types::{Blob, Digest, Nonce, PublicKey, ReplicaId, StatusStatement};

/// The delay before a stream retransmits a lost packet.
const RETRANSMISSION_US: u64 = 200_000;
/// The maximum number of retransmissions per message.
const RETRANSMISSIONS_MAX: u32 = 10;
/// The retry delay that a busy replica suggests.
const RETRY_AFTER_MS: u32 = 50;

impl World {
    /// Adds a session that will submit `requests` requests.
    pub fn add_session(&mut self, requests: u64) -> Option<usize> {
        let actor = 2_000 + self.sessions.len() as u64;
        let keys = keys::session(self.plan.seed, actor, self.plan.real_signatures);
        let window = self.plan.window;
        let think_us = self.plan.think_us;
        let session = SessionClient::new(keys, &self.committee, actor, requests, window, think_us)?;
        self.sessions.push(session);
        self.session_wakes.push(None);
        let client = self.sessions.len() - 1;
        for peer in self.quorum.members() {
            self.schedule_session_link(client, peer, true);
        }
        Some(client)
    }

    fn schedule_session_link(&mut self, client: usize, peer: ReplicaId, up: bool) {
        let at_us = self.now_us + self.random.between(CLIENT_US.0, CLIENT_US.1);
        self.schedule(at_us, SimEvent::SessionLink { client, peer, up });
    }

    /// Notifies all sessions that a replica has started or stopped.
    pub(crate) fn notice_sessions(&mut self, peer: ReplicaId, up: bool) {
        for client in 0..self.sessions.len() {
            self.schedule_session_link(client, peer, up);
        }
    }

    pub(crate) fn on_session_link(&mut self, client: usize, peer: ReplicaId, up: bool) {
        let machine = &self.machines[peer.index()];
        // Ignore a stale notification: the replica has stopped or started again since.
        if up != (machine.replica.is_some() && !self.links.without_clients.contains(&peer)) {
            return;
        }
        // Always reconnect, because a restarted process has forgotten the session even if its
        // absence went unnoticed.
        self.sessions[client].on_link(peer, false);
        self.sessions[client].on_link(peer, up);
        if up
            && let Some(replica) = &machine.replica
            && let Some(hint) = machine.hint()
        {
            let cluster = self.committee.cluster_id();
            let welcome = ToClient::Welcome { cluster, hint, executed: replica.status().executed };
            self.send_to_session(client, peer, welcome);
        }
        self.on_session(client);
    }

    /// Lets a session do what is due.
    pub fn on_session(&mut self, client: usize) {
        let reported = self.sessions.iter().map(SessionClient::seen).max();
        self.sessions[client].told_to_any = reported.unwrap_or_default();
        for action in self.sessions[client].act(self.now_us) {
            match action {
                SessionAction::Send(to, message) => {
                    if let ToReplica::Submit(requests) = &*message {
                        requests.iter().for_each(|request| self.checkers.on_signed(request));
                    }
                    let at_us = self.session_arrival(client, to);
                    self.schedule(at_us, SimEvent::FromSession { client, to, message });
                }
                SessionAction::Accepted(accepted) => self.checkers.on_accepted(&accepted),
                SessionAction::Refused(nonce, request) => {
                    let key = self.sessions[client].key();
                    self.checkers.on_refused(key, nonce, request);
                }
                SessionAction::Fault(name, what) => {
                    self.checkers.report(name, format!("session {client}: {what}"))
                }
                SessionAction::Distrust(replica, reason) => {
                    if !self.plan.lies(replica) {
                        let what =
                            format!("session {client} distrusts {replica}, which is correct: {reason}");
                        self.checkers.report("honest-accused", what);
                    }
                }
            }
        }
        let Some(at_us) = self.sessions[client].wake_at() else { return };
        let at_us = at_us.max(self.now_us + 1);
        if self.session_wakes[client].is_none_or(|scheduled| at_us < scheduled) {
            self.session_wakes[client] = Some(at_us);
            self.schedule(at_us, SimEvent::SessionWake { client });
        }
    }

    pub(crate) fn on_session_wake(&mut self, client: usize) {
        // This timer may have been superseded by another.
        if self.session_wakes[client].is_some_and(|at_us| at_us <= self.now_us) {
            self.session_wakes[client] = None;
            self.on_session(client);
        }
    }

    /// Returns the arrival time of a message between a session and a replica. Like TCP, the
    /// connection loses nothing, but packet loss adds delay.
    fn session_arrival(&mut self, client: usize, peer: ReplicaId) -> u64 {
        let far_us = self.links.session_delay_us(client, peer);
        let mut at_us = self.now_us + far_us.unwrap_or_else(|| self.random.between(CLIENT_US.0, CLIENT_US.1));
        for _ in 0..RETRANSMISSIONS_MAX {
            if !self.random.chance(self.links.conditions.loss) {
                break;
            }
            at_us += RETRANSMISSION_US;
        }
        at_us
    }

    /// Sends a message from a replica to a session. A liar may alter or drop it.
    pub(crate) fn send_to_session(&mut self, client: usize, from: ReplicaId, message: ToClient) {
        let Some(message) = self.machines[from.index()].adversary.answer(message) else { return };
        let at_us = self.session_arrival(client, from);
        self.schedule(at_us, SimEvent::ToSession { client, from, message: Box::new(message) });
    }

    /// R8: if a single reply suffices, tells all sessions about a new leader immediately.
    pub(crate) fn announce_view(&mut self, at: ReplicaId) {
        let hint = self.machines[at.index()].hint().filter(|_| self.quorum.one_answer_suffices());
        if let Some(hint) = hint.filter(|_| !self.links.without_clients.contains(&at)) {
            (0..self.sessions.len())
                .for_each(|client| self.send_to_session(client, at, ToClient::NotYet(hint)));
        }
    }

    /// Handles a session's message at a replica.
    pub(crate) fn on_session_message(&mut self, client: usize, to: ReplicaId, message: ToReplica) {
        let machine = &mut self.machines[to.index()];
        if machine.replica.is_none() {
            return;
        }
        match message {
            ToReplica::Submit(requests) => {
                for request in requests.into_inner() {
                    self.on_submit(to, request);
                }
            }
            ToReplica::Watch(keys) => machine.watched.extend(keys.iter().copied()),
            ToReplica::Ask { session, nonce } => {
                if let Some(block) = machine.executed_in(&session, nonce) {
                    self.answer_again(to, session, nonce, &block);
                } else if let Some(hint) = machine.hint() {
                    self.send_to_session(client, to, ToClient::NotYet(hint));
                }
            }
            ToReplica::Session(key) => {
                self.queue_ledger_input(
                    to,
                    Input::Session { key, to: QuerySender::Standing { client, session: key } },
                );
            }
            ToReplica::Query { id, min_sequence, query } => {
                let caller = QuerySender::Query { client, id, query: Digest::of(&query) };
                let query = query.into_inner();
                let whom = Some(client as u64);
                self.queue_ledger_input(
                    to,
                    Input::Query {
                        requester: whom,
                        query,
                        reading: Reading::Anonymous,
                        min_sequence,
                        to: caller,
                    },
                );
            }
            ToReplica::Inspect { id, .. } => {
                // R9: this is the only report that sessions request, and they read only these
                // fields.
                let Some(replica) = &machine.replica else { return };
                let locked = replica.locked();
                let may_vote = !replica.status().observer;
                let signed =
                    machine.word.sign_status(StatusStatement { locked, may_vote, ..Default::default() });
                let json =
                    Blob::new(SignedStatement::from(&signed).to_json().into_bytes()).unwrap_or_default();
                self.send_to_session(client, to, ToClient::Report { id, json });
            }
            // Only a real node builds receipts, and the other messages are for operators and
            // followers.
            ToReplica::Receipt { .. }
            | ToReplica::ReceiptAt { .. }
            | ToReplica::Follow { .. }
            | ToReplica::More { .. }
            | ToReplica::Behave { .. }
            | ToReplica::GetGossip { .. }
            | ToReplica::Gossip(_)
            | ToReplica::Broadcast(_)
            | ToReplica::Forwarded(_)
            | ToReplica::RouteMessage(_)
            | ToReplica::Introduce { .. }
            | ToReplica::WatchQuery { .. }
            | ToReplica::UnwatchQuery { .. }
            | ToReplica::Copy(_)
            | ToReplica::Blob(_)
            | ToReplica::Apply(_) => {}
        }
    }

    /// A replica refuses a request before it is ordered.
    pub(crate) fn refuse(&mut self, at: ReplicaId, session: PublicKey, nonce: Nonce, busy: bool) {
        *self.busy.entry(at).or_default() += u64::from(busy);
        let Some(client) = self.session_of(&session) else { return };
        let message = if busy {
            ToClient::Busy { session, nonce, retry_after_ms: RETRY_AFTER_MS }
        } else {
            ToClient::Invalid { session, nonce, reason: Blob::default() }
        };
        self.send_to_session(client, at, message);
    }

    pub(crate) fn session_of(&self, key: &PublicKey) -> Option<usize> {
        self.sessions.iter().position(|session| session.key() == *key)
    }
}
