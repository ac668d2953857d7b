//! Tests the cache of decoded blocks, by counting the reads of the database.

use crate::common::{Chain, request};
use outvote_ledger::archive::{ArchiveSnapshot, ArchiveStore, PendingBlocks, ReceiptCache};
use outvote_ledger::{Archive, ArchivedBlock, Backend as _, BackendError, MemoryBackend, Writes};
use outvote_types::{OrderedBlock, Sequence};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

const OPERATIONS: u32 = 100;

/// Counts the reads of a store. The archive takes one snapshot for each block that it decodes.
struct Counted {
    store: Arc<dyn ArchiveStore>,
    reads: AtomicUsize,
}

impl ArchiveStore for Counted {
    fn snapshot(&self) -> Result<Box<dyn ArchiveSnapshot>, BackendError> {
        self.reads.fetch_add(1, Ordering::Relaxed);
        self.store.snapshot()
    }
}

struct Stored {
    backend: MemoryBackend,
    store: Arc<Counted>,
    archive: Archive,
}

impl Stored {
    /// Returns an archive with four blocks of the same size in its database.
    fn new() -> Self {
        let backend = MemoryBackend::new();
        let store = Arc::new(Counted { store: backend.archive_store(), reads: AtomicUsize::new(0) });
        let archive = Archive::open(backend.pending_blocks(), store.clone(), Sequence(0)).unwrap();
        let mut stored = Self { backend, store, archive };
        stored.store_blocks(4, "put key 1");
        stored
    }

    /// Stores the first `count` blocks of a new chain.
    fn store_blocks(&mut self, count: u64, payload: &str) {
        let mut chain = Chain::new();
        for nonce in 1..=count {
            let block = chain.block(vec![request(1, nonce, &[payload; OPERATIONS as usize])]);
            let ordered = OrderedBlock { id: block.header.body.id(), block: block.into(), certificate: None };
            self.archive.add(Arc::new(ArchivedBlock::without_results(Arc::new(ordered))));
        }
        self.backend.commit(Writes::default()).unwrap();
    }

    /// Returns how often the database is read while the cache is asked for these blocks.
    fn reads_for(&self, cache: &mut ReceiptCache, sequences: &[u64]) -> usize {
        let before = self.store.reads.load(Ordering::Relaxed);
        for sequence in sequences {
            assert!(cache.block(Sequence(*sequence)).unwrap().is_some());
        }
        self.store.reads.load(Ordering::Relaxed) - before
    }
}

#[test]
fn a_block_is_decoded_once_for_all_of_its_receipts() {
    let stored = Stored::new();
    let mut cache = ReceiptCache::new(stored.archive.clone(), 1 << 20);
    assert_eq!(stored.reads_for(&mut cache, &[1; OPERATIONS as usize]), 1);
    let block = cache.block(Sequence(1)).unwrap().unwrap();
    let request = block.archived.block().batches[0].requests[0].digest();
    for index in 0..OPERATIONS {
        let (_, leaf, path) = block.prove(&request, index).unwrap();
        assert_eq!(path.root_from(leaf.digest()), Some(block.archived.header().payload_root));
    }
    cache.clear();
    assert_eq!(cache.bytes(), 0);
}

#[test]
fn the_least_recently_used_block_leaves_a_full_cache() {
    let stored = Stored::new();
    let mut unbounded = ReceiptCache::new(stored.archive.clone(), usize::MAX);
    stored.reads_for(&mut unbounded, &[1]);
    let block_bytes = unbounded.bytes();
    let mut cache = ReceiptCache::new(stored.archive.clone(), 2 * block_bytes);
    assert_eq!(stored.reads_for(&mut cache, &[1, 2, 1, 3, 1]), 3);
    assert_eq!(stored.reads_for(&mut cache, &[2]), 1);
    assert_eq!(cache.bytes(), 2 * block_bytes);
    let mut too_small = ReceiptCache::new(stored.archive.clone(), block_bytes - 1);
    assert_eq!(stored.reads_for(&mut too_small, &[1, 1]), 2);
    assert_eq!(too_small.bytes(), 0);
}

// C4, C22
#[test]
fn a_pruned_or_replaced_block_is_not_served_from_the_cache() {
    let mut stored = Stored::new();
    let mut cache = ReceiptCache::new(stored.archive.clone(), 1 << 20);
    let first = cache.block(Sequence(1)).unwrap().unwrap().archived.id();
    stored.store_blocks(4, "put key 2");
    assert_ne!(cache.block(Sequence(1)).unwrap().unwrap().archived.id(), first);
    assert_eq!(stored.reads_for(&mut cache, &[1, 2]), 1);
    stored.archive.give_up(Sequence(2));
    assert!(cache.block(Sequence(1)).unwrap().is_none());
    assert_eq!(stored.reads_for(&mut cache, &[2]), 0);
}

// C4
#[test]
fn a_block_above_the_executed_state_is_not_cached() {
    let stored = Stored::new();
    let reopened = Archive::open(PendingBlocks::default(), stored.store.clone(), Sequence(2)).unwrap();
    let mut cache = ReceiptCache::new(reopened, 1 << 20);
    assert_eq!(stored.reads_for(&mut cache, &[2, 2, 3, 3]), 3);
}
