//! Carries requests between the nodes' client ports, and lets liars falsify their responses.

use super::Epochs;
use super::node::Process;
use crate::keys;
use crate::machine::wall_clock_at;
use outvote_crypto::sign_body;
use outvote_ledger::Ledger;
use outvote_membership::{LedgerStatus, MembershipState, Request};
use outvote_types::news::{CopyRequest, CopyResponse, GossipResponse, PendingChange};
use outvote_types::{
    Blob, BoundedVec, Change, Data, Digest, Fetch, Instant, Member, Mode, PublicKey, ReplicaId, Sequence,
    ToClient, ToReplica, WallTime,
};
use serde_json::json;

/// The probability that a connection breaks while faults are injected, in parts per million.
const BREAK_PPM: u64 = 50_000;
/// The longest time that a connection takes to fail, in microseconds.
const FAILS_AFTER_US: u64 = 2_000_000;
/// The probability that a liar ignores a request, in parts per million.
const SILENT_PPM: u64 = 100_000;
/// The probability that a liar falsifies a response, in parts per million.
const LIE_PPM: u64 = 700_000;
/// The actor number of a machine that no operator has proposed.
const STRANGER: u64 = 400;
const DAY_US: u64 = 86_400_000_000;

pub(super) fn address_of(home: usize) -> String {
    format!("machine-{home}.test:4100")
}

impl Epochs {
    /// Returns the delay of one message in microseconds.
    pub(super) fn draw_delay(&mut self) -> u64 {
        let is_slow = self.is_injecting() && self.timing.chance(100_000);
        self.timing.between(1, if is_slow { 300_000 } else { 5_000 })
    }

    /// Returns true if the replicas of these two machines have a consensus connection.
    pub(super) fn is_linked(&self, home: usize, key: &PublicKey) -> bool {
        let epoch = |home: usize| self.homes[home].placement.map(|(epoch, _)| epoch);
        let other = self.homes.iter().position(|other| other.member.consensus_key == *key);
        other.is_some_and(|other| {
            epoch(home).is_some() && epoch(home) == epoch(other) && self.reaches(home, other)
        })
    }

    pub(super) fn ledger_status(&self, home: usize, process: &Process) -> LedgerStatus {
        let ledger = process.ledger.as_ref().or_else(|| self.machine(home)?.ledger.as_ref());
        ledger.map_or_else(LedgerStatus::default, |ledger| {
            let executor = ledger.executor();
            LedgerStatus {
                executed: executor.executed(),
                oldest_block: ledger.archive().oldest(),
                is_repairing: executor.interrupted_transfer().is_some() && executor.outvoted().is_some(),
            }
        })
    }

    /// Returns true if this machine is fetching a state outside the consensus protocol.
    #[must_use]
    pub fn is_copying_state(&self, home: usize) -> bool {
        let process = self.homes[home].node.process.as_ref();
        process.and_then(|process| process.ledger.as_ref()?.transfer()).is_some()
    }

    /// Lets the other nodes respond to the requests that have arrived.
    pub(super) fn deliver_requests(&mut self, home: usize, process: &mut Process) {
        let now_us = self.now_us();
        let arrived: Vec<_> = process.requests.extract_if(.., |(at_us, _)| *at_us <= now_us).collect();
        for (_, request) in arrived {
            let server = (0..self.homes.len()).find(|server| address_of(*server) == request.address);
            let (after_us, response) = match server.filter(|server| self.connects(home, *server)) {
                Some(server) if self.lies(server) && self.timing.chance(SILENT_PPM) => {
                    (request.timeout_us, None)
                }
                Some(server) => (self.draw_delay(), self.respond(home, server, &request)),
                None => (self.timing.below(FAILS_AFTER_US.min(request.timeout_us)), None),
            };
            process.inputs.push((now_us + after_us, request.complete(response)));
        }
    }

    fn connects(&mut self, home: usize, server: usize) -> bool {
        let is_open = self.homes[server].node.reachable_from.as_ref().is_none_or(|some| some.contains(&home));
        is_open && self.reaches(home, server) && !(self.is_injecting() && self.timing.chance(BREAK_PPM))
    }

    /// Members lie only in Byzantine mode, because crash-tolerant mode trusts a single response.
    fn lies(&self, home: usize) -> bool {
        self.homes[home].placement.is_some_and(|(epoch, place)| {
            let world = &self.worlds[epoch];
            world.committee.mode == Mode::Byzantine && world.plan.lies(ReplicaId(place as u16))
        })
    }

    fn respond(&mut self, home: usize, server: usize, request: &Request) -> Option<(ToClient, PublicKey)> {
        let mut process = self.homes[server].node.process.take()?;
        process.membership.state.set_time(Instant(self.now_us()), self.wall_clock_of(server));
        let response = self.serve(server, &mut process, &request.messages);
        self.homes[server].node.process = Some(process);
        if matches!(response, Some(ToClient::News(_))) {
            let now_us = self.now_us();
            self.homes[server].node.reached_us.insert(home, now_us);
        }
        Some((response?, self.homes[server].member.link_key))
    }

    /// Returns the response to the last message, or `None` if the node closes the connection.
    fn serve(&mut self, server: usize, process: &mut Process, messages: &[ToReplica]) -> Option<ToClient> {
        let (last, earlier) = messages.split_last()?;
        for message in earlier {
            if let ToReplica::Gossip(gossip) = message {
                process.membership.state.take(gossip).ok()?;
            }
        }
        let lies = self.lies(server) && self.timing.chance(LIE_PPM);
        let state = &process.membership.state;
        let ledger = self.ledger_status(server, process);
        match last {
            ToReplica::GetGossip { from } => {
                let mut news = state.gossip_response(*from, ledger);
                if lies {
                    self.falsify_gossip(server, state, &mut news);
                }
                Some(ToClient::News(Box::new(news)))
            }
            ToReplica::Inspect { id, .. } => {
                let mut changes =
                    state.change_reports(&self.homes[server].member.consensus_key, ledger.executed);
                for newcomer in changes.iter_mut().flat_map(|change| &mut change.come).filter(|_| lies) {
                    newcomer.reached = !newcomer.reached;
                    self.count_event("lie_about_reach");
                }
                let json = Blob::new(json!({ "changes": changes }).to_string().into_bytes())?;
                Some(ToClient::Report { id: *id, json })
            }
            ToReplica::Copy(request) => {
                let mut response = self.serve_copy(server, process, request).unwrap_or(CopyResponse::Refused);
                if lies {
                    falsify_copy(&mut response);
                    self.count_event("lie_about_copy");
                }
                Some(ToClient::Copied(Box::new(response)))
            }
            _ => None,
        }
    }

    /// H18: reads the requested data. Returns `None` if the node refuses.
    fn serve_copy(
        &mut self,
        server: usize,
        process: &mut Process,
        request: &CopyRequest,
    ) -> Option<CopyResponse> {
        let one = &self.homes[server];
        let check = process.membership.state.copy_permission(request, one.member.link_key)?;
        one.scheme.verify_one(&check).then_some(())?;
        let ledger: &mut Ledger<_> = match one.placement {
            Some((epoch, place)) => {
                let machine = &mut self.worlds[epoch].machines[place];
                let is_sound = !machine.is_unreadable && !machine.replica.as_ref()?.is_diverged();
                machine.ledger.as_mut().filter(|_| is_sound)?
            }
            None => process.ledger.as_mut()?,
        };
        let oldest = ledger.archive().oldest();
        let data = match &request.fetch {
            None => {
                return ledger
                    .state_digest()
                    .map(|(sequence, digest)| CopyResponse::Digest(sequence, digest));
            }
            Some(fetch @ (Fetch::Manifest { .. } | Fetch::Bucket { .. })) => {
                let state = &process.membership.state;
                let data = ledger.executor().serve_copy(fetch, oldest, state.stable_checkpoint()).ok()?;
                state.vouch_for(data, &*one.scheme, oldest)
            }
            Some(fetch) => ledger.archive().serve(fetch, || true).ok()?.unwrap_or(Data::Gone { oldest }),
        };
        Some(CopyResponse::Data(data))
    }

    /// Misreports the liar's status, and proposes a stranger with approvals that must not count.
    fn falsify_gossip(&mut self, liar: usize, state: &MembershipState, news: &mut GossipResponse) {
        news.executed = Sequence(*self.timing.pick(&[0, news.executed.0, 1 << 40]));
        news.may_vote = self.timing.chance(500_000);
        let plan = &self.worlds[0].plan;
        let committee = state.lineage.present();
        let key = |actor| keys::scheme(plan.seed, actor, plan.real_signatures);
        let stranger = key(STRANGER);
        let link_key = key(STRANGER + 1).public_key();
        let Ok(me) = state.place_of(&*self.homes[liar].scheme) else { return };
        let change = Change {
            mode: committee.mode,
            expires: WallTime(wall_clock_at(Instant(0)).0 + DAY_US),
            leave: BoundedVec::default(),
            come: BoundedVec::truncated(vec![Member { consensus_key: stranger.public_key(), link_key }]),
        };
        let approve = |key, id| (id, sign_body(key, &committee.domain(), change.approval_of(id)).signature);
        let mut approvals = vec![approve(&*self.homes[liar].scheme, me)];
        let genuine = state.open_changes().find(|open| open.change != change);
        if let Some(genuine) = genuine.filter(|_| self.timing.chance(500_000)) {
            approvals.extend(genuine.approvals.iter().filter(|(id, _)| *id != me));
            self.count_event("approval_of_other_change");
        } else {
            approvals.push(approve(&*stranger, ReplicaId(committee.members.len() as u16)));
            self.count_event("approval_of_stranger");
        }
        let approvals = BoundedVec::truncated(approvals);
        let (withdrawals, consents) = Default::default();
        let forged = PendingChange { change, approvals, withdrawals, consents };
        news.gossip.changes =
            BoundedVec::truncated(news.gossip.changes.iter().cloned().chain([forged]).collect());
    }
}

fn falsify_copy(response: &mut CopyResponse) {
    match response {
        CopyResponse::Digest(_, digest) => *digest = Digest::of(&digest.0),
        CopyResponse::Data(Data::Range { blocks, .. }) => {
            let mut forged = blocks.to_vec();
            forged.iter_mut().for_each(|block| block.header.body.parent = Digest::default());
            *blocks = BoundedVec::truncated(forged);
        }
        _ => *response = CopyResponse::Data(Data::Gone { oldest: Sequence(u64::MAX) }),
    }
}
