//! Delivers requests from clients to replicas, and results back to the clients.

use crate::client::Client;
use crate::event_queue::SimEvent;
use crate::world::World;
use outvote_ledger::ArchivedBlock;
use outvote_ledger::archive::bundles;
use outvote_replica::{Event, Replica};
use outvote_types::client::Bundle;
use outvote_types::{Nonce, PublicKey, ReplicaId, Reply, Request, Signed, ToClient};
use std::collections::BTreeSet;

/// The seeds below this one are the budget of the searches for injected bugs, and nest nothing.
const FIRST_NESTING_SEED: u64 = 400;

/// The minimum and maximum delay of a client's message.
pub(crate) const CLIENT_US: (u64, u64) = (100, 2_000);

impl World {
    /// Moves the scripted clients to the next epoch's world. Replies in flight are lost.
    pub(crate) fn move_clients_to(&mut self, next: &mut Self) {
        self.event_queue.retain(|it| !matches!(it, SimEvent::Answer { .. } | SimEvent::ClientWake { .. }));
        next.clients = std::mem::take(&mut self.clients);
        next.client_wakes = vec![None; next.clients.len()];
        for client in 0..next.clients.len() {
            next.clients[client].follow(&next.committee, next.quorum);
            next.wake(client);
        }
    }

    /// A client's request reaches a replica's gateway.
    pub(crate) fn on_submit(&mut self, to: ReplicaId, request: Request) {
        self.trace.note(self.now_us, &"client", to.0, "SUBMIT", &request.signature.0);
        let machine = &self.machines[to.index()];
        if machine.replica.is_none() {
            return;
        }
        let session = request.body.session;
        let nonce = request.body.nonce;
        if let Some(block) = machine.executed_in(&session, nonce) {
            self.answer_again(to, session, nonce, &block);
        } else if let Some(request) = machine.admit(request) {
            match self.machines[to.index()].check_budget(self.now_us, &request) {
                Ok(()) => self.feed(to, Event::Requests(vec![request])),
                Err(_) => self.refuse(to, session, nonce, true),
            }
        }
    }

    /// R1: sends clients the signed results of a newly executed block, if the replica may reply.
    pub(crate) fn answer_clients(&mut self, at: ReplicaId, block: &ArchivedBlock) {
        let machine = &self.machines[at.index()];
        if !machine.replica.as_ref().is_some_and(Replica::may_reply) {
            return;
        }
        let mut keys: BTreeSet<PublicKey> = block.results.iter().map(|result| result.session).collect();
        keys.retain(|key| self.session_of(key).is_none() || machine.watched.contains(key));
        if keys.is_empty() {
            return;
        }
        let reply = machine.word.on_block(block.sequence(), block.id(), block.result_root);
        for key in keys {
            let results = block.results.iter().enumerate().filter(|(_, result)| result.session == key);
            let positions: Vec<usize> = results.map(|(position, _)| position).collect();
            self.answer(at, key, &reply, bundles(block, &positions));
        }
    }

    /// Answers a repeated request from the archive as a real node does, if the replica may reply
    /// (C4, D17).
    pub(crate) fn answer_again(
        &mut self,
        at: ReplicaId,
        key: PublicKey,
        nonce: Nonce,
        block: &ArchivedBlock,
    ) {
        let machine = &self.machines[at.index()];
        if !machine.replica.as_ref().is_some_and(Replica::may_reply) {
            return;
        }
        let reply = machine.word.on_block(block.sequence(), block.id(), block.result_root);
        let results = block.results.iter().enumerate().filter(|(_, result)| result.is_result_of(&key, nonce));
        let positions: Vec<usize> = results.map(|(position, _)| position).collect();
        self.answer(at, key, &reply, bundles(block, &positions));
    }

    fn answer(&mut self, at: ReplicaId, key: PublicKey, reply: &Signed<Reply>, bundles: Vec<Bundle>) {
        for bundle in bundles {
            self.answer_with(at, key, reply.clone(), bundle);
        }
    }

    fn answer_with(&mut self, at: ReplicaId, key: PublicKey, reply: Signed<Reply>, bundle: Bundle) {
        let client = self.clients.iter().position(|client| client.key() == key);
        let session = self.session_of(&key);
        let machine = &mut self.machines[at.index()];
        let hint = machine.hint().unwrap_or_default();
        let message = ToClient::Results { reply, hint, bundle };
        let Some(client) = client else {
            if let Some(session) = session {
                self.send_to_session(session, at, message);
            }
            return;
        };
        let Some(ToClient::Results { reply, bundle, .. }) = machine.adversary.answer(message) else {
            return;
        };
        if self.links.without_clients.contains(&at) || self.random.chance(self.links.conditions.loss) {
            return;
        }
        let at_us = self.now_us + self.random.between(CLIENT_US.0, CLIENT_US.1);
        self.schedule(at_us, SimEvent::Answer { client, answer: Box::new((reply, bundle)) });
    }

    /// Handles a client's timer.
    pub(crate) fn on_client(&mut self, client: usize) {
        for (request, to_all) in self.clients[client].act(self.now_us) {
            // M17: half of the requests are nested at first. Retries are flat, like those from an
            // outbox, so that replicas meet both forms of one request.
            let is_nested = self.plan.seed >= FIRST_NESTING_SEED && !to_all && request.body.nonce.0 % 2 == 0;
            let request = if is_nested { self.clients[client].nested(&request) } else { request };
            self.submit(&request, to_all);
        }
        self.wake(client);
    }

    /// Sends a request to `f + 1` replicas, or to all.
    pub fn submit(&mut self, request: &Request, to_all: bool) {
        let n = self.machines.len();
        let count = if to_all { n } else { self.quorum.weak() };
        let first = self.random.below(n as u64) as usize;
        let targets: Vec<usize> = (0..count).map(|step| (first + step) % n).collect();
        self.submit_to(request, &targets);
    }

    /// Sends a request to these replicas.
    pub fn submit_to(&mut self, request: &Request, targets: &[usize]) {
        self.checkers.on_signed(request);
        for target in targets {
            let at_us = self.now_us + self.random.between(CLIENT_US.0, CLIENT_US.1);
            if !self.random.chance(self.links.conditions.loss) {
                let to = ReplicaId(*target as u16);
                self.schedule(at_us, SimEvent::Submit { to, request: Box::new(request.clone()) });
            }
        }
    }

    /// Signs a request of this client, adds it to the pending ones, and sends it to these replicas.
    pub fn request(&mut self, client: usize, nonce: u64, payload: &[u8], targets: &[usize]) -> Request {
        let now_us = self.now_us;
        let submitter: &mut Client = &mut self.clients[client];
        let request = submitter.sign(nonce, payload);
        submitter.track(request.clone(), now_us);
        self.submit_to(&request, targets);
        self.wake(client);
        request
    }
}
