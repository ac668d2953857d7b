//! Scenarios in which followers leave a proposal's client signatures to its verifiers (C20, C21).

use super::{SECOND, id, read, status, top_view};
use outvote_adversary::context::send_each;
use outvote_adversary::{Behaviour, Liar, LiarContext};
use outvote_replica::Action;
use outvote_sim::{Network, Plan, World};
use outvote_types::{Batch, BoundedVec, Hashed, Instant, Message, Propose, Request, Vote, merkle};

/// The time that every message takes in [`plan`].
pub const TRIP_US: u64 = 300;
/// How long a follower waits for an endorsement in [`plan`].
pub const WAIT_US: u64 = 1_000;

/// Returns a plan in which every block with a request is large enough for delegation.
pub fn plan(replicas: usize) -> Plan {
    let mut plan = Plan::quiet(1, replicas);
    plan.network = Network { delay_min_us: TRIP_US, delay_max_us: TRIP_US, ..Network::calm() };
    plan.tunables.delegation_signatures_min = Some(1);
    plan.tunables.delegation_slack_us = WAIT_US;
    plan
}

/// A cluster with one client, which sends its requests only to the leader.
pub struct Writer {
    pub world: World,
    nonce: u64,
}

impl Writer {
    /// Starts the client, and commits enough blocks for the followers to trust timely verifiers.
    pub fn warmed_up(mut world: World) -> Self {
        world.add_client(0);
        world.run_for(SECOND / 20);
        let mut writer = Self { world, nonce: 0 };
        writer.write(96);
        writer
    }

    pub fn submit(&mut self) {
        self.nonce += 1;
        let running = self.world.correct().find_map(|index| self.world.status(index));
        self.world.request(0, self.nonce, b"signed", &[running.unwrap().leader.index()]);
    }

    /// Commits `blocks` blocks one after another, each with one request.
    pub fn write(&mut self, blocks: u64) {
        for _ in 0..blocks {
            self.submit();
            assert!(self.world.run_until(30 * SECOND, |world| world.clients[0].is_done()), "a write stalls");
        }
    }
}

/// Sends its victims a block with a forged request, and the other followers its real block.
struct RequestForger {
    forged: Request,
    victims: Vec<usize>,
}

impl RequestForger {
    fn forge(&self, context: &LiarContext, real: &Propose) -> Propose {
        let requests = BoundedVec::truncated(vec![self.forged.clone()]);
        let batch = Hashed::new(Batch { author: context.me, lane_sequence: 1, requests });
        let mut header = real.header.body.clone();
        header.batches = BoundedVec::truncated(vec![batch.reference()]);
        header.payload_root = merkle::root(&batch.payload_leaves());
        let prepare = context.sign(Vote { id: header.id(), ..real.prepare.body });
        Propose { header: context.sign(header), prepare, batches: BoundedVec::truncated(vec![batch]) }
    }
}

impl Liar for RequestForger {
    fn act(&mut self, context: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        let Some(Message::Propose(real)) = read(&action) else { return out.push(action) };
        let forged = Box::new(self.forge(context, &real));
        send_each(context.others(), out, |peer| {
            let chosen = if self.victims.contains(&peer.index()) { &forged } else { &real };
            Some(Message::Propose(chosen.clone()))
        });
    }
}

/// The leader forges a request in a block whose first verifier is replica 1. Returns a failure
/// unless no honest replica logs the forgery, and the leader is replaced without a view timeout.
pub fn a_leader_forges_a_request(replicas: usize, victims: &[usize]) -> Option<String> {
    let mut writer =
        Writer::warmed_up(World::new(Plan { liars: vec![(id(0), Behaviour::Honest)], ..plan(replicas) }));
    while !status(&writer.world, 0).voted.next().0.is_multiple_of(8 * (replicas as u64 - 1)) {
        writer.write(1);
    }
    assert!(writer.world.total(|counters| counters.signatures_endorsed) > 0, "no follower delegates");
    let mut forged = writer.world.clients[0].sign(writer.nonce + 1, b"never signed");
    forged.signature.0[5] ^= 1;
    writer.world.machines[0].adversary.lie(Box::new(RequestForger { forged, victims: victims.to_vec() }));
    writer.submit();
    let is_replaced = writer.world.run_until(SECOND / 100, |world| top_view(world) > 0);
    let is_done = writer.world.run_until(30 * SECOND, |world| world.clients[0].is_done());
    let found = writer.world.checkers.found().first().map(|violation| violation.name.to_owned());
    found
        .or_else(|| (!is_replaced).then(|| "the forger is not replaced at once".into()))
        .or_else(|| (!is_done).then(|| "stall".into()))
}
