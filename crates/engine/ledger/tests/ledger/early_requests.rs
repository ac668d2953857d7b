//! Tests the local buffer for early requests that find no room among the held ones (P13).

use crate::common::{Bench, Words, config, request};
use outvote_ledger::steps::{FLUSH_BLOCKS, MAX_EARLY_BYTES};
use outvote_ledger::{Archive, Executor, Ledger, LedgerConfig, MemoryBackend, Output};
use outvote_types::{
    FromLedger, Instant, Mode, OrderedBlock, Quorum, ReplicaId, Request, Sequence, ToLedger,
};
use std::sync::Arc;

/// The bytes that a `large` request is charged, rounded down.
const LARGE_BYTES: usize = 1_024 * 256;
/// The number of `large` requests that one session can have held.
const HELD: u64 = 15;
/// The first nonce that no longer finds room, after the session has sent `fill`.
const FIRST: u64 = HELD + 2;

/// A ledger, and a bare executor that has no such buffer and must get the same results.
struct Node(Ledger<()>, Bench);

impl Node {
    fn new() -> Self {
        let backend = MemoryBackend::new();
        let pending = backend.pending_blocks();
        let store = backend.archive_store();
        let executor = Executor::open(Box::new(backend), Box::new(Words), config(1_000)).unwrap();
        let archive = Archive::open(pending, store, Sequence(0)).unwrap();
        let me = ReplicaId(0);
        let quorum = Quorum::of(Mode::Byzantine, 4).unwrap();
        let settings = LedgerConfig { me, quorum, retain_blocks: 0, flush_blocks: FLUSH_BLOCKS };
        Self(Ledger::open(executor, archive, settings).unwrap(), Bench::with(config(1_000)))
    }

    /// Executes a block, and returns the nonces of the requests that are to be ordered again.
    fn run(&mut self, requests: impl IntoIterator<Item = Request>) -> Vec<u64> {
        let block = self.1.chain.block(requests.into_iter().collect());
        let expected = self.1.executor.execute(&block).unwrap().result_root;
        let ordered = OrderedBlock { id: block.header.body.id(), block: block.into(), certificate: None };
        let mut nonces = Vec::new();
        for output in self.0.step(Instant(1), ToLedger::Ordered(Arc::new(ordered)).into()).unwrap() {
            match output {
                Output::Executed(block) => assert_eq!(block.result_root, expected),
                Output::ToOrdering(FromLedger::PutOff { .. }) => assert!(nonces.is_empty(), "it comes first"),
                Output::ToOrdering(FromLedger::Resubmit(due)) => {
                    nonces.extend(due.iter().map(|request| request.body.nonce.0));
                }
                _ => {}
            }
        }
        assert_eq!(self.0.state_digest().unwrap().1, self.1.executor.state_digest());
        nonces
    }

    /// Uses up the session's share of the space for held requests.
    fn fill(&mut self, session: u8) {
        assert!(self.run((2..FIRST).map(|nonce| large(session, nonce))).is_empty());
    }
}

fn large(session: u8, nonce: u64) -> Request {
    request(session, nonce, &[""; 1_024])
}

fn small(session: u8, nonce: u64) -> Request {
    request(session, nonce, &["put key 1"])
}

// P13
#[test]
fn early_requests_are_resubmitted_once_and_up_to_the_first_gap() {
    let mut node = Node::new();
    node.fill(1);
    assert!(node.run([FIRST + 1, FIRST + 3, FIRST + 5, 900].map(|nonce| large(1, nonce))).is_empty());
    // The request that it waits for follows in the same block.
    assert_eq!(node.run([large(1, FIRST), small(1, 1)]), [FIRST, FIRST + 1]);
    assert!(node.run([small(1, 1)]).is_empty());
    // Another request takes the nonce of a buffered one.
    assert_eq!(node.run((FIRST..FIRST + 5).map(|nonce| small(1, nonce))), [FIRST + 5]);
    assert!(node.run((FIRST + 5..900).map(|nonce| small(1, nonce))).is_empty(), "900 was too far ahead");
}

// P13, B1
#[test]
fn the_oldest_early_requests_make_room_for_new_ones() {
    let mut node = Node::new();
    for session in [1, 2] {
        node.fill(session);
        let count = (MAX_EARLY_BYTES / LARGE_BYTES / 2 + 1) as u64;
        assert!(node.run((FIRST..FIRST + count).map(|nonce| large(session, nonce))).is_empty());
    }
    assert!(node.run([small(1, 1)]).is_empty());
    assert_eq!(node.run([small(2, 1)]).first(), Some(&FIRST));
}
