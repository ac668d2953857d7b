//! Tests which replicas the ledger charges for a block (P18 to P20).

use crate::common::{Chain, request};
use crate::epoch_changes::first_committee;
use crate::steps::opened_with;
use outvote_ledger::{Input, Ledger, MemoryBackend, Output};
use outvote_types::disk_budget::{BLOCK_BYTES, ReplicaDebts};
use outvote_types::{
    FromLedger, Instant, Mode, OrderedBlock, Quorum, ReplicaId, Request, Sequence, ToLedger, WallTime,
};
use std::rc::Rc;
use std::sync::Arc;

const MEMBER: ReplicaId = ReplicaId(0);

/// The ledger of a cluster with one member, and the debts that it has last reported.
struct Node {
    ledger: Ledger<Rc<str>>,
    debts: ReplicaDebts,
}

impl Node {
    fn start(backend: &MemoryBackend) -> Self {
        // Every block is a checkpoint, and is therefore flushed.
        let mut node = Self { ledger: opened_with(backend, 1), debts: ReplicaDebts::default() };
        let quorum = Quorum::of(Mode::Federated, 1).unwrap();
        let outputs = node.ledger.enter(MEMBER, quorum, vec![(Sequence(0), first_committee())]).unwrap();
        node.note(outputs);
        node
    }

    fn note(&mut self, outputs: Vec<Output<Rc<str>>>) {
        for output in outputs {
            if let Output::ToOrdering(FromLedger::Debts(debts)) = output {
                self.debts = debts;
            }
        }
    }

    fn step(&mut self, input: impl Into<Input<Rc<str>>>) {
        let outputs = self.ledger.step(Instant(0), input.into()).unwrap();
        self.note(outputs);
    }

    fn run(&mut self, chain: &mut Chain, requests: Vec<Request>) {
        let block = chain.block(requests);
        let ordered = OrderedBlock { id: block.header.body.id(), block: block.into(), certificate: None };
        self.step(ToLedger::Ordered(Arc::new(ordered)));
        self.step(Input::Tick);
    }

    /// Returns what the member owes as the leader and as a forwarder, in whole blocks.
    fn owed_blocks(&self, now: WallTime) -> [u64; 2] {
        let owed = [self.debts.leading_bytes(MEMBER, now), self.debts.forwarding_bytes(MEMBER, now)];
        owed.map(|bytes| bytes.div_ceil(BLOCK_BYTES))
    }
}

// P18, P20
#[test]
fn only_the_first_empty_block_of_a_view_is_free_and_a_restart_keeps_the_debt() {
    let backend = MemoryBackend::default();
    let mut chain = Chain::new();
    let mut node = Node::start(&backend);
    node.run(&mut chain, Vec::new());
    assert_eq!(node.owed_blocks(chain.time), [0, 0]);
    (0..20).for_each(|_| node.run(&mut chain, Vec::new()));
    assert_eq!(node.owed_blocks(chain.time), [20, 0]);
    drop(node);
    assert_eq!(Node::start(&backend).owed_blocks(chain.time), [20, 0]);
}

// P19, P20
#[test]
fn a_forwarder_pays_for_one_copy_of_a_request_and_the_leader_for_all() {
    let mut chain = Chain::new();
    let mut node = Node::start(&MemoryBackend::default());
    let large = request(7, 1, &[format!("put key {}", "x".repeat(60_000))]);
    node.run(&mut chain, vec![large.clone()]);
    // The budget for replays has a ceiling of 16 MiB here, and each copy takes about 30 blocks.
    node.run(&mut chain, vec![large.clone(); 60]);
    assert_eq!(node.owed_blocks(chain.time), [0, 0]);
    node.run(&mut chain, vec![large.clone(); 60]);
    let [before, _] = node.owed_blocks(chain.time);
    assert!(before > 0);
    node.step(ToLedger::Forwarded {
        sequence: chain.sequence.next(),
        requests: vec![(large.digest(), MEMBER)],
    });
    node.run(&mut chain, vec![large; 10]);
    let [leading, forwarding] = node.owed_blocks(chain.time);
    assert!((295..300).contains(&(leading - before)), "{leading} after {before}");
    assert_eq!(forwarding, 30);
}

// R14
#[test]
fn a_leader_pays_for_ordered_queries_behind_a_command_and_in_advance_for_held_ones() {
    const VALUE_BYTES: u64 = 60_000;
    let mut chain = Chain::new();
    let mut node = Node::start(&MemoryBackend::default());
    let mut owed_after = |nonce, operations: &[&str]| {
        node.run(&mut chain, vec![request(1, nonce, operations)]);
        node.debts.leading_bytes(MEMBER, chain.time)
    };
    assert_eq!(owed_after(1, &[&format!("put long {}", "x".repeat(VALUE_BYTES as usize))]), 0);
    let first = owed_after(2, &["put a 1", "get long", "get long"]);
    assert!(first > 6 * VALUE_BYTES, "{first}");
    let held = owed_after(4, &["put a 3", "get long"]);
    assert!(held > first + (3 << 20), "{held}");
    assert!(owed_after(3, &["put a 2"]) <= held, "the leader that releases a query has not proposed it");
}
