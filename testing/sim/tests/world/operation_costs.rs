//! Limits the work that a replica does for one operation, under five loads. Counts do not depend
//! on the machine, so they show a small regression that a timed benchmark would miss.
//!
//! The replicas run without a `World`, whose checkers add work and whose replicas share decoded
//! messages and hashes. Clients send only to the leader, and their own work is not counted. Each
//! load spans two checkpoints, so that postponed work is included.

use super::SWITCH;
use outvote_crypto::{Check, Ed25519, RequestChecker, Scheme, sign_nested_request, sign_request};
use outvote_ledger::archive::bundles;
use outvote_ledger::{ArchivedBlock, HashMemo, Input, Output};
use outvote_replica::{Action, Event, Recipients, ReplySigner};
use outvote_sim::ledger_driver::QuerySender;
use outvote_sim::machine::Machine;
use outvote_sim::plan::START_US;
use outvote_sim::{Plan, keys};
use outvote_types::counters::{self, Counter};
use outvote_types::{
    Blob, BoundedVec, Committee, Domain, Nonce, Operation, PublicKey, ReplicaId, Request, RequestBody,
    ResultKind, Signature, encode,
};
use std::collections::VecDeque;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, PoisonError};

const REPLICAS: usize = 4;
const PAYLOAD_BYTES: usize = 128;
/// The simulated time that passes whenever the replicas have nothing to do.
const TICK_US: u64 = 500;
/// The names of the figures. Each is an average per operation and replica.
const FIGURES: [&str; 6] = [
    "SHA-256 compressions",
    "signatures made",
    "signatures verified",
    "state digest expansions",
    "allocations",
    "bytes stored",
];

/// Signs a request in one of its two forms (M15).
type Sign = fn(&Ed25519, &Domain, RequestBody) -> Request;

/// In each round, every client sends one request and waits for its result.
#[derive(Clone, Copy)]
struct Load {
    clients: usize,
    operations_per_request: usize,
    rounds: u64,
    blocks_per_checkpoint: u64,
}

#[test]
fn a_lone_write_stays_within_its_limits() {
    let load = Load { clients: 1, operations_per_request: 1, rounds: 128, blocks_per_checkpoint: 64 };
    assert_costs_at_most(load, sign_request, [72.0, 3.3, 5.8, 1.05, 105.0, 3_920.0]);
}

#[test]
fn a_write_among_64_stays_within_its_limits() {
    let load = Load { clients: 64, operations_per_request: 1, rounds: 32, blocks_per_checkpoint: 16 };
    assert_costs_at_most(load, sign_request, [24.3, 0.053, 1.08, 0.21, 14.7, 975.0]);
}

#[test]
fn a_write_among_1024_stays_within_its_limits() {
    let load = Load { clients: 1_024, operations_per_request: 1, rounds: 4, blocks_per_checkpoint: 4 };
    assert_costs_at_most(load, sign_request, [24.3, 0.007, 1.02, 1.53, 18.8, 1_145.0]);
}

#[test]
fn a_batched_write_stays_within_its_limits() {
    let load = Load { clients: 8, operations_per_request: 110, rounds: 32, blocks_per_checkpoint: 16 };
    assert_costs_at_most(load, sign_request, [15.3, 0.004, 0.015, 0.01, 5.5, 339.0]);
}

#[test]
fn a_nested_write_stays_within_its_limits() {
    let load = Load { clients: 8, operations_per_request: 110, rounds: 32, blocks_per_checkpoint: 16 };
    assert_costs_at_most(load, sign_nested_request, [11.4, 0.004, 0.015, 0.01, 5.5, 339.0]);
}

/// Runs the load, prints its costs, and compares them with `limits`, in the order of [`FIGURES`].
/// Allocations need a margin, because processors without SHA instructions cause a few more.
fn assert_costs_at_most(load: Load, sign: Sign, limits: [f64; 6]) {
    let costs = costs_of(load, sign);
    let mut table = String::new();
    for ((name, cost), limit) in FIGURES.iter().zip(costs).zip(limits) {
        assert!(cost > 0.0, "the counter of {name} is not connected");
        table += &format!("{name:>24}: {cost:10.4} (limit {limit})\n");
    }
    println!("{} clients, {} operations per request:\n{table}", load.clients, load.operations_per_request);
    assert!(
        costs.iter().zip(limits).all(|(cost, limit)| *cost <= limit),
        "an operation costs more than its limit. If that is intended, raise the limit in this test, in \
         testing/sim/tests/world/operation_costs.rs\n{table}"
    );
}

fn costs_of(load: Load, sign: Sign) -> [f64; 6] {
    let _guard = SWITCH.lock().unwrap_or_else(PoisonError::into_inner);
    let mut plan = Plan { real_signatures: true, ..Plan::quiet(1, REPLICAS) };
    plan.parameters.checkpoint_interval = load.blocks_per_checkpoint;
    plan.tunables = outvote_replica::Tunables::default();
    let (committee, _) = plan.committee();
    let rounds = signed_requests(load, sign, &committee);
    let mut cluster = Cluster::start(&plan, &committee);
    let take_all = |cluster: &mut Cluster| {
        let Signatures { made, verified } = &*cluster.signatures;
        [
            counters::take(Counter::Compressions),
            made.swap(0, Ordering::Relaxed),
            verified.swap(0, Ordering::Relaxed),
            counters::take(Counter::Expansions),
            counters::take(Counter::StoredBytes) + std::mem::take(&mut cluster.log_bytes),
        ]
    };
    take_all(&mut cluster);
    let allocations = allocation_counter::measure(|| {
        for requests in rounds {
            cluster.execute(requests);
        }
        let second = 2 * load.blocks_per_checkpoint;
        cluster.run_until(|cluster| cluster.all(|status| status.stable.0 >= second));
    });
    let [compressions, made, verified, expansions, stored] = take_all(&mut cluster);
    [compressions, made, verified, expansions, allocations.count_total as usize, stored]
        .map(|total| total as f64 / cluster.applied as f64)
}

/// Returns the requests of each round.
fn signed_requests(load: Load, sign: Sign, committee: &Committee) -> Vec<Vec<Request>> {
    let domain = Domain::clients(&committee.cluster_id());
    let clients: Vec<Ed25519> = (0..load.clients).map(|at| keys::uncached(1, 1_000 + at as u64)).collect();
    let request = |client: &Ed25519, nonce: u64| {
        let operation = |index: usize| {
            let payload = Blob::new(format!("{nonce} {index:<PAYLOAD_BYTES$}").into_bytes()).unwrap();
            Operation { author: None, query: false, payload }
        };
        let operations = BoundedVec::truncated((0..load.operations_per_request).map(operation).collect());
        let body = RequestBody { session: client.public_key(), nonce: Nonce(nonce), salt: None, operations };
        sign(client, &domain, body)
    };
    (1..=load.rounds).map(|nonce| clients.iter().map(|client| request(client, nonce)).collect()).collect()
}

/// The signatures that all replicas made and verified.
#[derive(Default)]
struct Signatures {
    made: AtomicUsize,
    verified: AtomicUsize,
}

struct Counted(Ed25519, Arc<Signatures>);

impl Scheme for Counted {
    fn sign(&self, bytes: &[u8; 65]) -> Signature {
        self.1.made.fetch_add(1, Ordering::Relaxed);
        self.0.sign(bytes)
    }
    fn public_key(&self) -> PublicKey {
        self.0.public_key()
    }
    fn verify(&self, checks: &[Check]) -> Vec<bool> {
        self.1.verified.fetch_add(checks.len(), Ordering::Relaxed);
        self.0.verify(checks)
    }
}

/// Four replicas whose network and disks take no time.
struct Cluster {
    machines: Vec<Machine>,
    reply_signers: Vec<ReplySigner>,
    /// Verifies requests for the leader, as its gateway would.
    gateway: RequestChecker,
    events: VecDeque<(usize, Event)>,
    now_us: u64,
    signatures: Arc<Signatures>,
    log_bytes: usize,
    /// The operations that were applied, summed over the replicas.
    applied: usize,
}

impl Cluster {
    /// Starts the replicas, and waits for their first block.
    fn start(plan: &Plan, committee: &Committee) -> Self {
        let signatures = Arc::new(Signatures::default());
        let ids = || (0..REPLICAS as u16).map(ReplicaId);
        let machine = |id: ReplicaId| {
            let mut machine = Machine::new(plan, committee, id, &HashMemo::default()).unwrap();
            let scheme = keys::uncached(plan.seed, u64::from(id.0));
            machine.scheme = Arc::new(Counted(scheme, Arc::clone(&signatures)));
            machine
        };
        let machines: Vec<Machine> = ids().map(machine).collect();
        let signer = |machine: &Machine| ReplySigner::new(Arc::clone(&machine.scheme), committee, machine.id);
        let mut cluster = Self {
            reply_signers: machines.iter().map(signer).collect(),
            gateway: RequestChecker::new(committee.clone(), Arc::clone(&machines[0].scheme)),
            machines,
            events: VecDeque::new(),
            now_us: START_US,
            signatures,
            log_bytes: 0,
            applied: 0,
        };
        for at in 0..REPLICAS {
            let links = ids().filter(|peer| peer.index() != at).map(|peer| Event::Link { peer, up: true });
            cluster.events.extend(links.map(|link| (at, link)));
        }
        for at in 0..REPLICAS {
            let machine = &mut cluster.machines[at];
            let now = machine.monotonic(START_US);
            let actions = machine.start(START_US).unwrap();
            let outputs = machine.ledger.as_mut().unwrap().start(now).unwrap();
            cluster.perform(at, actions);
            cluster.perform_ledger_outputs(at, outputs);
        }
        cluster.run_until(|cluster| cluster.all(|status| status.executed.0 > 0));
        cluster
    }

    fn all(&self, condition: impl Fn(outvote_replica::Status) -> bool) -> bool {
        self.machines.iter().all(|machine| condition(machine.replica.as_ref().unwrap().status()))
    }

    /// Gives the requests to the leader, and runs until every replica has applied them.
    fn execute(&mut self, requests: Vec<Request>) {
        let operations: usize = requests.iter().map(|request| request.body.operations.len()).sum();
        let goal = self.applied + REPLICAS * operations;
        let verified = self.gateway.check(requests).into_iter().map(Result::unwrap).collect();
        self.events.push_back((0, Event::Requests(verified)));
        self.run_until(|cluster| cluster.applied == goal);
    }

    fn run_until(&mut self, condition: impl Fn(&Self) -> bool) {
        let end_us = self.now_us + 10_000_000;
        loop {
            while let Some((at, event)) = self.events.pop_front() {
                let machine = &mut self.machines[at];
                let now = machine.monotonic(self.now_us);
                let wall = machine.wall(self.now_us);
                let actions = machine.replica.as_mut().unwrap().step(now, wall, event);
                self.perform(at, actions);
            }
            self.now_us += TICK_US;
            if condition(self) {
                return;
            }
            assert!(self.now_us < end_us, "the cluster has stalled");
            for at in 0..REPLICAS {
                self.events.push_back((at, Event::Tick));
                self.step_ledger(at, Input::Tick);
            }
        }
    }

    fn perform(&mut self, at: usize, actions: Vec<Action>) {
        let from = self.machines[at].id;
        for action in actions {
            match action {
                Action::Write { ticket, records } => {
                    self.log_bytes += records.iter().map(|record| encode(record).len()).sum::<usize>();
                    self.events.push_back((at, Event::Durable(ticket)));
                }
                Action::Send { to, frame, .. } => {
                    for peer in self.machines.iter().map(|machine| machine.id) {
                        if peer != from && (to == Recipients::Others || to == Recipients::One(peer)) {
                            let event = Event::Frame { from, bytes: frame.to_vec() };
                            self.events.push_back((peer.index(), event));
                        }
                    }
                }
                Action::Verify { job, checks, .. } => {
                    let verdicts = self.machines[at].scheme.verify(&checks);
                    self.events.push_back((at, Event::Checked { job, verdicts }));
                }
                Action::ToLedger(message) => {
                    self.step_ledger(at, Input::FromOrdering(message));
                    self.step_ledger(at, Input::Tick);
                }
                Action::Note(_) => {}
                other => panic!("a calm cluster does not cause {other:?}"),
            }
        }
    }

    fn step_ledger(&mut self, at: usize, input: Input<QuerySender>) {
        let machine = &mut self.machines[at];
        let now = machine.monotonic(self.now_us);
        let outputs = machine.ledger.as_mut().unwrap().step(now, input).unwrap();
        self.perform_ledger_outputs(at, outputs);
    }

    fn perform_ledger_outputs(&mut self, at: usize, outputs: Vec<Output<QuerySender>>) {
        for output in outputs {
            match output {
                Output::Executed(block) => self.reply(at, &block),
                Output::ToOrdering(message) => self.events.push_back((at, Event::FromLedger(message))),
                _ => {}
            }
        }
    }

    /// Signs and proves a block's results, as if all clients shared one connection.
    fn reply(&mut self, at: usize, block: &ArchivedBlock) {
        self.applied += block.results.iter().filter(|result| result.leaf.kind == ResultKind::Applied).count();
        let reply = self.reply_signers[at].on_block(block.sequence(), block.id(), block.result_root);
        let positions: Vec<usize> = (0..block.results.len()).collect();
        std::hint::black_box((reply, bundles(block, &positions)));
    }
}
