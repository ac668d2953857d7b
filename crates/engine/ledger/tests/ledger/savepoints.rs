//! Tests where a ledger that prunes its blocks restarts (C15).

use crate::common::{Chain, Words, config, open, request};
use crate::network::{INTERVAL, ME, Network, certificate, honest, transfer};
use outvote_ledger::state::MAX_SNAPSHOTS;
use outvote_ledger::{Archive, Executor, ExecutorConfig, Input, Ledger, LedgerConfig, MemoryBackend};
use outvote_types::{Instant, Mode, OrderedBlock, Quorum, ReplicaId, Sequence, ToLedger};
use std::sync::Arc;

pub(crate) fn pruning() -> ExecutorConfig {
    ExecutorConfig { restarts_at_checkpoint: true, ..config(INTERVAL) }
}

fn four() -> Quorum {
    Quorum::of(Mode::Byzantine, 4).unwrap()
}

/// A ledger that flushes after every block, and the chain that it executes.
struct Node(Ledger<()>, Chain);

impl Node {
    fn new(config: ExecutorConfig, me: ReplicaId, quorum: Quorum) -> Self {
        let backend = MemoryBackend::new();
        let pending = backend.pending_blocks();
        let store = backend.archive_store();
        let executor = Executor::open(Box::new(backend), Box::new(Words), config).unwrap();
        let archive = Archive::open(pending, store, Sequence(0)).unwrap();
        let config = LedgerConfig { me, quorum, retain_blocks: 1, flush_blocks: 1 };
        Self(Ledger::open(executor, archive, config).unwrap(), Chain::new())
    }

    fn tell(&mut self, message: ToLedger) {
        self.0.step(Instant(1), message.into()).unwrap();
        self.0.step(Instant(1), Input::Tick).unwrap();
    }

    /// Executes the blocks up to `last`, and returns where a restart would then begin.
    fn run_to(&mut self, last: u64) -> u64 {
        for nonce in self.1.sequence.0 + 1..=last {
            let block = self.1.block(vec![request(1, nonce, &["put key 1"])]);
            let ordered = OrderedBlock { id: block.header.body.id(), block: block.into(), certificate: None };
            self.tell(ToLedger::Ordered(Arc::new(ordered)));
        }
        self.0.executor().restarts_at().0
    }
}

// C15: a restart that does not find the certificate could not serve the checkpoint.
#[test]
fn the_savepoint_waits_until_the_certificate_is_in_the_log() {
    let mut node = Node::new(pruning(), ME, four());
    node.run_to(2 * INTERVAL);
    let executor = node.0.executor();
    let certificate = certificate(executor.snapshots().last().unwrap(), executor.executed_id());
    node.tell(ToLedger::Stable { certificate, retain_from: Sequence(1) });
    assert_eq!(node.run_to(4 * INTERVAL), INTERVAL);
    node.tell(ToLedger::StableLogged(Sequence(2 * INTERVAL)));
    assert_eq!(node.run_to(6 * INTERVAL), 2 * INTERVAL);
}

// C15, H18
#[test]
fn a_node_that_is_only_copying_keeps_its_progress() {
    let mut node = Node::new(pruning(), ReplicaId(u16::MAX), four());
    assert_eq!(node.run_to(6 * INTERVAL), 5 * INTERVAL);
}

// C16, H18: neither node votes for the checkpoints that it copies.
#[test]
fn copying_a_long_history_keeps_few_snapshots() {
    let last = 2 * MAX_SNAPSHOTS as u64 * INTERVAL;
    let newcomer = Node::new(pruning(), ReplicaId(u16::MAX), four());
    let mut member = Node::new(pruning(), ME, four());
    member.0.enter(ME, four(), vec![(Sequence(last + 1), crate::epoch_changes::first_committee())]).unwrap();
    for mut node in [newcomer, member] {
        node.run_to(last);
        assert!(node.0.executor().snapshots().len() <= MAX_SNAPSHOTS);
    }
}

// C15
#[test]
fn a_replica_that_was_alone_gets_a_savepoint_once_it_has_peers() {
    let mut node = Node::new(config(INTERVAL), ReplicaId(0), Quorum::of(Mode::Federated, 1).unwrap());
    assert_eq!(node.run_to(2 * INTERVAL), 2 * INTERVAL);
    node.0.enter(ReplicaId(0), four(), Vec::new()).unwrap();
    assert_eq!(node.run_to(6 * INTERVAL), 2 * INTERVAL);
}

// C15: the fetched checkpoint may remain the last stable one.
#[test]
fn a_restart_returns_to_a_fetched_state() {
    let (mut source, certificate) = honest(INTERVAL);
    let backend = MemoryBackend::new();
    let mut executor = open(&backend, pruning());
    Network::new(&source.executor).run(&mut transfer(&executor, &certificate), &mut executor, 5_000).unwrap();
    for nonce in INTERVAL + 1..=4 * INTERVAL {
        executor.execute(&source.chain.block(vec![request(1, nonce, &["put later 1"])])).unwrap();
        executor.flush().unwrap();
    }
    drop(executor);
    let mut executor = open(&backend, pruning());
    assert_eq!(
        (executor.executed(), executor.state_digest()),
        (certificate.sequence, certificate.state_root)
    );
}
