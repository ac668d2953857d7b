//! Tests the whole ledger step by step: its outputs to consensus and to clients, and its state
//! after a crash.

use crate::common::{Bench, Chain, Words, config, request};
use crate::network::honest;
use outvote_ledger::steps::FLUSH_BLOCKS;
use outvote_ledger::{
    Answer, Archive, Executor, Input, Ledger, LedgerConfig, LookupResult, MemoryBackend, Output, Reading,
    Transfer,
};
use outvote_types::{
    CheckpointCertificate, Data, Digest, Fetch, FromLedger, Instant, Mode, OrderedBlock, Quorum, ReplicaId,
    Request, Sequence, ToLedger,
};
use std::rc::Rc;
use std::sync::Arc;

const INTERVAL: u64 = 4;

/// One replica's ledger, with its clock and its disk.
struct Node {
    backend: MemoryBackend,
    ledger: Ledger<Rc<str>>,
    now: Instant,
}

type Outputs = Vec<Output<Rc<str>>>;

fn opened(backend: &MemoryBackend) -> Ledger<Rc<str>> {
    opened_with(backend, INTERVAL)
}

pub(crate) fn opened_with(backend: &MemoryBackend, interval: u64) -> Ledger<Rc<str>> {
    let opening = backend.clone();
    let pending = opening.pending_blocks();
    let store = opening.archive_store();
    let executor = Executor::open(Box::new(opening), Box::new(Words), config(interval)).unwrap();
    let archive = Archive::open(pending, store, executor.executed()).unwrap();
    let me = ReplicaId(3);
    let quorum = Quorum::of(Mode::Byzantine, 4).unwrap();
    let config = LedgerConfig { me, quorum, retain_blocks: 0, flush_blocks: FLUSH_BLOCKS };
    Ledger::open(executor, archive, config).unwrap()
}

impl Node {
    fn on(backend: MemoryBackend) -> Self {
        Self { ledger: opened(&backend), backend, now: Instant(1_000_000) }
    }

    fn step(&mut self, input: impl Into<Input<Rc<str>>>) -> Outputs {
        self.now = self.now.plus(1_000);
        self.ledger.step(self.now, input.into()).unwrap()
    }

    /// The last step took so long.
    fn ends_after(&mut self, us: u64) {
        self.now = self.now.plus(us);
        self.ledger.ended(self.now);
    }

    /// The process dies, and with it what its database had begun to write.
    fn crash(&mut self) -> Outputs {
        self.backend.lose();
        self.ledger = opened(&self.backend);
        self.ledger.start(self.now).unwrap()
    }

    fn executed(&self) -> u64 {
        self.ledger.executor().executed().0
    }
}

fn query(requester: &str) -> Input<Rc<str>> {
    let query = b"get key".into();
    let to = Rc::from(requester);
    Input::Query { requester: None, query, reading: Reading::Anonymous, min_sequence: Sequence(0), to }
}

fn put(nonce: u64) -> Vec<Request> {
    vec![request(1, nonce, &[format!("put key {nonce}")])]
}

pub(crate) fn blocks(chain: &mut Chain, nonces: std::ops::RangeInclusive<u64>) -> Vec<Arc<OrderedBlock>> {
    let ordered = |nonce| {
        let block = chain.block(put(nonce));
        Arc::new(OrderedBlock { id: block.header.body.id(), block: block.into(), certificate: None })
    };
    nonces.map(ordered).collect()
}

/// The blocks reported to clients, with the roots of their results.
fn told(outputs: &Outputs) -> Vec<(u64, Digest)> {
    let blocks = outputs.iter().filter_map(|output| match output {
        Output::Executed(block) | Output::ExecutedBefore(block) => Some(block),
        _ => None,
    });
    blocks.map(|block| (block.sequence().0, block.result_root)).collect()
}

/// The outputs to the ordering layer: blocks, and whether there is a checkpoint.
fn reported(outputs: &Outputs) -> Vec<(u64, bool)> {
    let reports = outputs.iter().filter_map(|output| match output {
        Output::ToOrdering(FromLedger::Executed { sequence, state_root, .. }) => {
            Some((sequence.0, state_root.is_some()))
        }
        _ => None,
    });
    reports.collect()
}

// D6: a checkpoint's flush waits for the previous flush, but clients do not. R1
#[test]
fn clients_are_notified_of_a_block_before_the_following_flush() {
    let mut node = Node::on(MemoryBackend::with_commit_delay(u32::MAX));
    let mut chain = Chain::new();
    for block in blocks(&mut chain, 1..=3) {
        let outputs = node.step(ToLedger::Ordered(block));
        assert_eq!((told(&outputs).len(), reported(&outputs).len()), (1, 1));
    }
    let outputs = node.step(ToLedger::Ordered(blocks(&mut chain, 4..=4).remove(0)));
    assert_eq!((told(&outputs).len(), reported(&outputs)), (1, Vec::new()), "the flush has not begun");
    assert!(node.ledger.wake_at().unwrap() <= node.now, "and is due at once");
    assert!(!node.ledger.executor().is_checkpoint_flushing());
    let outputs = node.step(Input::Tick);
    assert_eq!(reported(&outputs), [(4, true)]);
    assert!(node.ledger.executor().is_checkpoint_flushing());
}

// C1: a driver must tick the ledger, but a checkpoint does not depend on that.
#[test]
fn a_checkpoint_is_taken_even_if_the_next_block_arrives_before_the_tick() {
    let mut node = Node::on(MemoryBackend::new());
    let mut reports = Vec::new();
    for block in blocks(&mut Chain::new(), 1..=9) {
        reports.extend(reported(&node.step(ToLedger::Ordered(block))));
    }
    assert_eq!(reports, (1..=9).map(|at| (at, at % INTERVAL == 0)).collect::<Vec<_>>());
    let outputs = node.step(Input::Tick);
    let taken = outputs.iter().filter_map(|output| match output {
        Output::ToOrdering(FromLedger::CheckpointTaken { sequence, .. }) => Some(sequence.0),
        _ => None,
    });
    assert_eq!(taken.collect::<Vec<_>>(), [4, 8]);
}

// E11, R1: a client gets the same result for a block after a crash at any point.
// Faults: F-P08
#[test]
fn a_crash_between_reply_and_flush_does_not_change_the_reply() {
    let all = blocks(&mut Chain::new(), 1..=10);
    for (dies_after, ticks) in (1..=10).flat_map(|at| [(at, false), (at, true)]) {
        let mut node = Node::on(MemoryBackend::with_commit_delay(3));
        let mut said = Vec::new();
        for block in &all[..dies_after] {
            said.extend(told(&node.step(ToLedger::Ordered(Arc::clone(block)))));
            if ticks {
                node.step(Input::Tick);
            }
        }
        node.crash();
        let durable = node.executed();
        assert!(durable <= dies_after as u64 && durable.is_multiple_of(INTERVAL), "{durable}");
        // The log hands all of them over again.
        let mut again = Vec::new();
        for block in &all {
            again.extend(told(&node.step(ToLedger::Ordered(Arc::clone(block)))));
        }
        assert_eq!(again[..said.len()], said);
        assert_eq!(node.executed(), 10);
        for (block, (sequence, root)) in all.iter().zip(&again) {
            let kept = node.ledger.archive().block(Sequence(*sequence)).unwrap().unwrap();
            assert_eq!((kept.id(), kept.result_root), (block.id, *root));
        }
    }
}

/// Executes a block whose request has these operations, in a ledger and in `straight`.
fn execute_in_both(node: &mut Node, straight: &mut Bench, texts: &[String]) {
    let block = straight.chain.block(vec![request(1, node.executed() + 1, texts)]);
    straight.executor.execute(&block).unwrap();
    let ordered = OrderedBlock { id: block.header.body.id(), block: block.into(), certificate: None };
    node.step(ToLedger::Ordered(Arc::new(ordered)));
    node.step(Input::Tick);
}

// E11: the state is flushed at checkpoints, and earlier only if its changes take too much memory.
// Hashing some keys ahead of the checkpoint does not change the root, even if they change again.
#[test]
fn changes_that_fit_in_memory_are_flushed_only_at_the_checkpoint() {
    let backend = MemoryBackend::new();
    let mut node = Node { ledger: opened_with(&backend, 12), backend, now: Instant(0) };
    let mut straight = Bench::with(config(12));
    for at in 1..=12 {
        assert_eq!(node.ledger.executor().flushed(), Sequence(0), "before block {at}");
        let texts: Vec<String> = match at {
            1 => vec!["heap a b c d e f g h i".to_owned()],
            2..=4 => (0..400).map(|key| format!("put {at}-{key} {at}")).collect(),
            _ => (0..20).map(|key| format!("put 2-{} {at}", key * at)).collect(),
        };
        execute_in_both(&mut node, &mut straight, &texts);
    }
    assert_eq!(node.ledger.executor().flushed(), Sequence(12));
    let root = straight.executor.snapshots()[0].state_root();
    assert_eq!(node.ledger.executor().snapshots()[0].state_root(), root);
    let large = ["heap j k l m n o p q r", "heap s t u v w x y z"].map(String::from);
    execute_in_both(&mut node, &mut straight, &large);
    node.step(Input::Tick);
    assert_eq!(node.ledger.executor().flushed(), Sequence(13));
}

/// Answers of an honest peer to what a ledger asks for; so many of them, if it asks for as many.
fn fetch_from(node: &mut Node, source: &Executor, outputs: Outputs, most: usize) -> Outputs {
    let mut waiting = outputs;
    let mut others = Vec::new();
    for _ in 0..most {
        let is_fetch =
            |output: &Output<_>| matches!(output, Output::ToOrdering(FromLedger::FetchState { .. }));
        let Some(place) = waiting.iter().position(is_fetch) else { break };
        let Output::ToOrdering(FromLedger::FetchState { to, fetch }) = waiting.remove(place) else { break };
        let data = source.serve(&fetch, Sequence(1)).unwrap();
        waiting.extend(node.step(ToLedger::StateData { from: to, data }));
    }
    others.append(&mut waiting);
    others
}

fn installed(outputs: &Outputs) -> Option<Sequence> {
    outputs.iter().find_map(|output| match output {
        Output::ToOrdering(FromLedger::StateInstalled { certificate, .. }) => Some(certificate.sequence),
        _ => None,
    })
}

fn fetch_state(certificate: &CheckpointCertificate) -> ToLedger {
    ToLedger::FetchState { certificate: certificate.clone(), repair: false }
}

// C6: a process that finds a partial state requests the rest before it executes anything.
// Faults: F-P13
#[test]
fn an_interrupted_transfer_resumes_and_blocks_wait_for_it() {
    let (mut source, certificate) = honest(8);
    let mut node = Node::on(MemoryBackend::new());
    let outputs = node.step(fetch_state(&certificate));
    let outputs = fetch_from(&mut node, &source.executor, outputs, 40);
    assert_eq!(installed(&outputs), None);
    let outputs = node.crash();
    assert!(
        outputs
            .iter()
            .any(|output| matches!(output, Output::FetchBegins { checkpoint, .. } if checkpoint.0 == 8))
    );
    let early = blocks(&mut source.chain, 100..=100).remove(0);
    assert!(node.step(ToLedger::Ordered(Arc::clone(&early))).is_empty(), "it comes again");
    let outputs = fetch_from(&mut node, &source.executor, outputs, usize::MAX);
    assert_eq!(installed(&outputs), Some(Sequence(8)));
    assert_eq!(told(&node.step(ToLedger::Ordered(early))).len(), 1);
    assert_eq!(node.executed(), 9);
    // C5: there is a hole below, and no range leads over it.
    let range = |first| Fetch::Range { first: Sequence(first), last: Sequence(9), replica: ReplicaId(0) };
    assert_eq!(node.ledger.archive().oldest(), Sequence(9));
    assert_eq!(node.ledger.archive().serve(&range(1), || true).unwrap(), None);
}

// C5, C6: blocks from before a fetched state are still stored, and a served range ends at the gap.
#[test]
fn no_range_spans_the_gap_that_a_state_transfer_leaves() {
    let (source, certificate) = honest(8);
    let mut node = Node::on(MemoryBackend::new());
    for mut block in blocks(&mut Chain::new(), 1..=2) {
        let votes = outvote_types::BoundedVec::default();
        let id = block.id;
        let sequence = block.sequence();
        let phase = outvote_types::Phase::Commit;
        let view = outvote_types::View(0);
        let own = outvote_types::Certificate { phase, view, sequence, id, votes };
        Arc::make_mut(&mut block).certificate = Some(own);
        node.step(ToLedger::Ordered(block));
    }
    let outputs = node.step(fetch_state(&certificate));
    assert_eq!(installed(&fetch_from(&mut node, &source.executor, outputs, usize::MAX)), Some(Sequence(8)));
    let fetch = Fetch::Range { first: Sequence(1), last: Sequence(9), replica: ReplicaId(0) };
    let found = node.ledger.archive().serve(&fetch, || true).unwrap();
    assert!(matches!(found, Some(Data::Range { blocks, .. }) if blocks.len() == 2));
}

// R7: a caller gets one response, or is released if there is none.
#[test]
fn each_query_gets_at_most_one_response() {
    let mut node = Node::on(MemoryBackend::new());
    let requester: Rc<str> = "ann".into();
    let ask = |text: &str, at| Input::Query {
        requester: Some(1),
        query: text.into(),
        reading: Reading::Anonymous,
        min_sequence: Sequence(at),
        to: Rc::clone(&requester),
    };
    node.step(ask("get key", 1));
    node.step(ask("get key", 99));
    assert!(node.step(Input::Answer).is_empty(), "the state is not there yet");
    node.step(ToLedger::Ordered(blocks(&mut Chain::new(), 1..=1).remove(0)));
    assert!(node.ledger.may_answer(node.now));
    let outputs = node.step(Input::Answer);
    let [Output::Answer { to, sequence: Sequence(1), found: LookupResult::Answer(Answer::Done(value)) }] =
        &outputs[..]
    else {
        panic!("one answer")
    };
    assert_eq!((&**to, &value[..]), ("ann", &b"1"[..]));
    drop(outputs);
    assert!(!node.ledger.may_answer(node.now) && node.step(Input::Answer).is_empty());
    assert_eq!(Rc::strong_count(&requester), 2, "the other one waits");
    node.now = node.now.plus(10_000_000);
    node.step(Input::Tick);
    assert_eq!(Rc::strong_count(&requester), 1);
}

// B3: time spent on a response is balanced by time for blocks, even if a block or the following
// flush was slow.
#[test]
fn expensive_queries_pause_while_blocks_are_executed() {
    for (block_us, flush_us) in [(0, 0), (500_000, 0), (0, 500_000)] {
        let mut node = Node::on(MemoryBackend::new());
        node.step(ToLedger::Ordered(blocks(&mut Chain::new(), 1..=1).remove(0)));
        node.ends_after(block_us);
        let outputs = node.step(Input::Tick);
        assert!(outputs.is_empty(), "nobody stopped ordering, so no digest is due");
        node.ends_after(flush_us);
        for name in ["first", "second"] {
            node.step(query(name));
        }
        assert_eq!(node.step(Input::Answer).len(), 1);
        node.ends_after(5_000);
        let now = node.now;
        assert!(!node.ledger.may_answer(now.plus(14_999)) && node.ledger.may_answer(now.plus(15_000)));
    }
}

// C11: clients that keep a replica busy do not extend the timeout of silent peers.
#[test]
fn only_messages_from_peers_extend_their_timeout() {
    let (_, certificate) = honest(8);
    let mut node = Node::on(MemoryBackend::new());
    node.step(fetch_state(&certificate));
    node.step(query("ann"));
    let late_at = |node: &Node| node.ledger.transfer().and_then(Transfer::wake_at).unwrap();
    let before = late_at(&node);
    assert_eq!(node.step(Input::Answer).len(), 1);
    node.ends_after(5_000);
    assert_eq!(late_at(&node), before);
    let data = Data::Batches(outvote_types::BoundedVec::default());
    node.step(ToLedger::StateData { from: ReplicaId(0), data });
    node.ends_after(5_000);
    assert_eq!(late_at(&node), before.plus(5_000));
}

// C1, D5: the ordering layer may have forgotten the checkpoint, and the disk may be slow.
#[test]
fn a_checkpoint_requested_again_during_its_write_is_taken_once() {
    let mut node = Node::on(MemoryBackend::with_commit_delay(u32::MAX));
    let all = blocks(&mut Chain::new(), 1..=INTERVAL);
    for block in &all {
        node.step(ToLedger::Ordered(Arc::clone(block)));
    }
    node.step(Input::Tick);
    let outputs = node.step(ToLedger::Ordered(Arc::clone(&all[3])));
    assert_eq!((told(&outputs).len(), reported(&outputs)), (1, vec![(4, true)]));
    assert_eq!(outputs.len(), 2, "it may not be voted for yet");
}
