//! Adds the requests of clients and peers to the pool. `outvote-admission` has already decided
//! when a client's request may enter, so the only limits here are those on memory (B1, P3).

use crate::output::Output;
use crate::replica::Replica;
use crate::requests::forwarding_budget::Room;
use crate::requests::pool::Source;
use crate::requests::session::Admission;
use alloc::vec::Vec;
use outvote_types::disk_budget::has_query;
use outvote_types::limits::{MAX_OPERATIONS_PER_BLOCK, MAX_REQUEST_BYTES};
use outvote_types::{Instant, ReplicaId, Request, Sequence};

impl Replica {
    /// Handles a request from one of this replica's own clients.
    pub(crate) fn on_request(&mut self, request: Request) {
        let session = request.body.session;
        let nonce = request.body.nonce;
        let bytes = request.encoded_bytes();
        self.returning.remove(&session);
        if !self.admits(&request) {
            return;
        }
        // P8: run cheap checks first. Even a verified request may be too large for a batch.
        if bytes > MAX_REQUEST_BYTES || request.body.operations.is_empty() || nonce.0 == 0 {
            return self.out.push_back(Output::Refuse { session, nonce, busy: false });
        }
        let has_room = self.pool_has_room(bytes);
        if self.pool.knows(&request) {
            // P3: the leader need not adopt a relayed request, because it proposes those anyway.
            if !self.is_leader() && has_room {
                self.pool.adopt(&(session, nonce), self.now);
            }
        } else if !has_room || self.pool.offer(request, Source::Own, self.now) == Admission::Full {
            self.out.push_back(Output::Refuse { session, nonce, busy: true });
        }
    }

    /// E25, D30, R14: returns true if `request` is of a kind that this replica orders at present.
    pub(super) fn admits(&self, request: &Request) -> bool {
        self.logic.admits(request) && self.has_space_for(request) && !has_query(request)
    }

    const fn pool_has_room(&self, bytes: usize) -> bool {
        let tunables = &self.config.tunables;
        self.pool.has_room(bytes, tunables.pool_requests_max, tunables.pool_bytes_max)
    }

    /// P16: handles a request that arrived at `since`. Its time for relaying counts from then, so
    /// that holding it gives a slow leader no extra time.
    pub(crate) fn on_held_request(&mut self, since: Instant, request: Request) {
        let session = request.body.session;
        let nonce = request.body.nonce;
        let now = self.now;
        self.on_request(request);
        let lowest = &mut self.pool.lowest;
        if lowest.pop_back_if(|entry| *entry == (now, session, nonce)).is_some() {
            lowest.insert(lowest.partition_point(|entry| entry.0 <= since), (since, session, nonce));
        }
    }

    /// P13: returns deferred requests to the pool, as if their client had resent them. They were
    /// verified with the block that first contained them. They bypass the window (P14), so they are
    /// dropped if much work is waiting. The client still resends them (R4).
    pub(crate) fn on_resubmit(&mut self, requests: Vec<Request>) {
        for request in requests {
            if !self.admits(&request) {
                continue;
            }
            let has_too_many_operations = request.body.operations.len() > 1
                && self.requests_in_progress().operations >= 2 * MAX_OPERATIONS_PER_BLOCK;
            if self.pool.unproposed_own() >= self.backlog.allowance()
                || has_too_many_operations
                || !self.pool_has_room(request.encoded_bytes())
                || self.pool.offer(request, Source::Own, self.now) == Admission::Full
            {
                return;
            }
        }
    }

    /// E15: adds this replica's own request to the pool, and relays it at once, because no client
    /// has sent it to the leader. A full pool drops it, since further blocks are coming anyway.
    pub(crate) fn on_own_request(&mut self, request: Request) {
        let session = request.body.session;
        let nonce = request.body.nonce;
        // P22: a leader pays for its own ticks as if it had forwarded them.
        if self.is_leader() && self.limits_replicas() && !self.pool.knows(&request) {
            if self.room_for(&request) == Room::Lacking {
                return;
            }
            self.on_resubmit(alloc::vec![request.clone()]);
            if self.pool.knows(&request) {
                self.forwarding.reserve(self.config.me, &request);
            }
            return;
        }
        self.on_resubmit(alloc::vec![request]);
        if self.pool.lowest.pop_back_if(|(_, key, lowest)| (*key, *lowest) == (session, nonce)).is_some() {
            self.pool.lowest.push_front((Instant(0), session, nonce));
        }
    }

    /// Returns true if this replica accepts relayed requests. The next leader does too, because its
    /// peers may enter the new view before it does.
    pub(crate) fn takes_relays(&self) -> bool {
        self.is_leader() || self.quorum.leader(self.current.view.next()) == self.config.me
    }

    /// P3: handles requests relayed by a peer. They have reserved places in the pool, so only
    /// the peer's own budget limits them (P21).
    pub(crate) fn on_relay(&mut self, from: ReplicaId, requests: Vec<Request>) {
        self.try_adopt_declaration(from, &requests);
        if from == self.config.me || !self.takes_relays() {
            return;
        }
        let status = self.peers.get(from.index()).and_then(|peer| peer.status.as_ref());
        // Only the leader may order a request again. At the next leader it would wait for nothing,
        // and a STATUS can overtake a large relay message.
        let status = status.filter(|_| self.is_leader());
        let committed = status.map_or(Sequence(0), |status| status.committed);
        for request in requests {
            if !self.admits(&request) {
                continue;
            }
            // P1: a peer that relays a request it has already committed has restarted or installed
            // a state. Order the request again, or that peer would blame every leader for skipping
            // it.
            let name = (request.body.session, request.body.nonce);
            self.pool.note_missed(&name, committed);
            let sane = request.encoded_bytes() <= MAX_REQUEST_BYTES
                && !request.body.operations.is_empty()
                && request.body.nonce.0 > 0;
            if sane && self.pool.knows(&request) {
                continue;
            }
            if !self.has_budget_for(from, &request) {
                self.ignore(from, "P21 the relayed requests exceed the sender's budget");
            } else if !sane
                || self.pool.offer(request.clone(), Source::Peer(from), self.now) == Admission::Full
            {
                self.ignore(from, "P3 the relayed requests exceed the sender's reserved capacity");
            } else if self.limits_replicas() {
                self.forwarding.reserve(from, &request);
            }
        }
    }
}
