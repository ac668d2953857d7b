//! Tests the archive of committed blocks: serving ranges to peers, and deleting abandoned blocks.

use super::fixtures::{TestArchive, archive_store};
use outvote_ledger::archive::Row;
use outvote_ledger::archive::probes::{block_rows, deleted_rows, ended_at, ended_rows, read_rows};
use outvote_ledger::{ExecutedOperation, Value, Writes};
use outvote_storage::{Change, StateOptions, StateReader, StateStore};
use outvote_types::{
    Answer, BatchRef, Block, BoundedVec, Certificate, Data, Digest, Fetch, Nonce, Phase, PublicKey,
    ReplicaId, ResultKind, ResultLeaf, Sequence, encode,
};
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};

const MIB: u32 = 1 << 20;

/// A block that says it has a batch of a MiB, and does not have it.
fn block(sequence: u64) -> Block {
    let author = ReplicaId(0);
    let batch = BatchRef { author, lane_sequence: 1, digest: Digest::ZERO, count: 1, bytes: MIB };
    let mut block = super::state_commits::block(Digest::ZERO, sequence);
    block.header.body.batches = BoundedVec::truncated(vec![batch]);
    block
}

fn certificate(block: &Block) -> Certificate {
    let body = &block.header.body;
    let votes = BoundedVec::truncated(Vec::new());
    Certificate { phase: Phase::Commit, view: body.view, sequence: body.sequence, id: body.id(), votes }
}

fn store() -> StateStore {
    StateStore::in_memory(StateOptions::default()).unwrap()
}

pub(super) fn commit(store: &mut StateStore, rows: &[Row]) {
    let changes = rows.iter().map(|(table, key, value)| Change { table, key, value: value.as_deref() });
    store.commit(changes).unwrap();
}

/// Which blocks up to `last` are in the database.
fn stored(reader: &StateReader, last: u64) -> Vec<u64> {
    let store = archive_store(reader.clone());
    (1..=last).filter(|at| read_rows(&*store, Sequence(*at)).unwrap().is_some()).collect()
}

/// What a peer gets that asks for the blocks from this one up to the twentieth.
fn range(archive: &TestArchive, first: u64) -> Option<Data> {
    let fetch = Fetch::Range { first: Sequence(first), last: Sequence(20), replica: ReplicaId(0) };
    archive.archive.serve(&fetch, || true).unwrap()
}

// C5: blocks that were in flight when a view ended have no certificate of their own. A laggard gets
// them together with the next certified block, even if they are large.
// Faults: F-R02
#[test]
fn a_range_extends_to_the_next_certificate() {
    let archive = TestArchive::open(store()).unwrap();
    for block in (1..=20).map(block) {
        let own = (block.header.body.sequence.0 > 5).then(|| certificate(&block));
        archive.add(block, own, Vec::new());
    }
    let range = |first| match range(&archive, first) {
        Some(Data::Range { blocks, certificate }) => (blocks.len(), certificate.sequence.0),
        other => panic!("from {first} on: {other:?}"),
    };
    assert_eq!(range(1), (6, 6));
    assert_eq!(range(7), (1, 7), "and otherwise as much as a peer gets in a moment");
}

// C5: if uncertified blocks are too large to share a message with the next certified block, a
// laggard gets that block alone and requests the others by ID. Otherwise it would wait forever.
// Faults: F-R02
#[test]
fn blocks_that_fit_in_no_range_are_identified_by_the_next_certified_block() {
    let archive = TestArchive::open(store()).unwrap();
    for block in (1..=20).map(block) {
        let own = (10..=18).contains(&block.header.body.sequence.0).then(|| certificate(&block));
        archive.add(block, own, Vec::new());
    }
    let range = |first| range(&archive, first);
    let Some(Data::Range { blocks, certificate }) = range(1) else { panic!("the next certified block") };
    assert_eq!((blocks.len(), certificate.sequence), (1, Sequence(10)));
    assert!(matches!(range(5), Some(Data::Range { blocks, .. }) if blocks.len() == 6));
    assert_eq!((range(19), range(21)), (None, None), "what is not certified yet is not gone");
}

// B1: blocks are read before they are deleted, on the execution thread. One commit deletes a
// limited number of bytes.
// Faults: F-X06
#[test]
fn a_long_archive_is_deleted_in_portions() {
    let mut store = store();
    for at in 1..=80 {
        commit(&mut store, &block_rows(Sequence(at), &vec![7; 1 << 20]));
    }
    let reader = store.reader();
    let mut archive = TestArchive::open(store).unwrap();
    archive.archive.give_up(Sequence(78));
    archive.flush(Writes::default()).unwrap();
    let left = stored(&reader, 80);
    assert_eq!(left, (65..=80).collect::<Vec<_>>());
    archive.flush(Writes::default()).unwrap();
    assert_eq!(stored(&reader, 80), [78, 79, 80]);
}

// B1: a laggard learns how far the others are, and prunes blocks that it has executed but not yet
// stored. They are deleted once they are stored.
// Faults: F-X06
#[test]
fn blocks_that_are_pruned_before_they_are_stored_are_deleted() {
    let store = store();
    let reader = store.reader();
    let mut archive = TestArchive::open(store).unwrap();
    (1..=10).for_each(|at| archive.add(block(at), None, Vec::new()));
    archive.archive.give_up(Sequence(8));
    archive.flush(Writes::default()).unwrap();
    archive.flush(Writes::default()).unwrap();
    assert_eq!(stored(&reader, 10), [8, 9, 10]);
}

// E11, C4: blocks may be archived before their resulting state is durable. If the process exits
// then, their archived results must be dropped. Otherwise a fetched state could replace them while
// they are still served and signed.
// Faults: F-P08
#[test]
fn blocks_above_the_durable_state_are_dropped_at_startup() {
    let store = store();
    let reader = store.reader();
    let mut archive = TestArchive::open(store).unwrap();
    (1..=10).for_each(|at| archive.add(block(at), None, Vec::new()));
    archive.flush(Writes::default()).unwrap();
    assert!(archive.archive.drop_above(Sequence(6)).unwrap());
    // It may be executed again before that commit.
    archive.add(block(7), None, Vec::new());
    archive.flush(Writes::default()).unwrap();
    assert_eq!(stored(&reader, 10), [1, 2, 3, 4, 5, 6, 7]);
    assert!(!archive.archive.drop_above(Sequence(7)).unwrap());
}

// E11: a few blocks are archived in the same commit as the state, and many blocks in earlier
// commits.
#[test]
fn a_flush_archives_both_small_and_large_numbers_of_blocks() {
    for count in [3, 30] {
        let store = store();
        let reader = store.reader();
        let mut archive = TestArchive::open(store).unwrap();
        (1..=count).for_each(|at| archive.add(block(at), None, Vec::new()));
        archive.flush(Writes::default()).unwrap();
        // All of them are executed again, and archived in the place of what is deleted.
        assert!(archive.archive.drop_above(Sequence(0)).unwrap());
        (1..=count).for_each(|at| archive.add(block(at), None, Vec::new()));
        archive.flush(Writes::from([(b"key".to_vec(), Some(Value::from(&b"value"[..])))])).unwrap();
        assert_eq!(stored(&reader, count), (1..=count).collect::<Vec<_>>());
        assert_eq!(reader.get("state", b"key").unwrap().as_deref(), Some(&b"value"[..]));
    }
}

// E2, E9: otherwise a lookup of the request would tell its client forever that too many new
// sessions are starting.
// Faults: F-K08
#[test]
fn a_deferred_request_of_a_new_session_is_not_recorded_as_finished() {
    let archive = TestArchive::open(store()).unwrap();
    let session = PublicKey([1; 32]);
    let refused = |nonce, answer: Answer| {
        let kind = ResultKind::Refused;
        let request = Digest::ZERO;
        ExecutedOperation {
            session,
            nonce: Nonce(nonce),
            leaf: ResultLeaf { request, index: 0, kind, answer: answer.digest() },
            answer,
            author: session,
            query: false,
            ordered_at: Sequence(1),
            held_payload: None,
        }
    };
    let results = vec![refused(1, Answer::too_many_new_sessions()), refused(2, Answer::refused("no", "no"))];
    archive.add(block(1), None, results);
    let ended = [1, 2].map(|nonce| archive.archive.executed_at(&session, Nonce(nonce)).unwrap());
    assert_eq!(ended, [None, Some(Sequence(1))]);
}

/// Returns the results of two requests, some of which differ from their predecessor in each field.
fn varied_results(operations: u32) -> Vec<ExecutedOperation> {
    let result = |nonce: u8, index: u32| {
        let answer = if index % 7 < 6 { Answer::done(vec![1]) } else { Answer::refused("no", "no") };
        let kind = if index % 7 < 6 { ResultKind::Applied } else { ResultKind::Refused };
        ExecutedOperation {
            session: PublicKey([1; 32]),
            nonce: Nonce(nonce.into()),
            leaf: ResultLeaf { request: Digest([nonce; 32]), index, kind, answer: answer.digest() },
            answer,
            author: PublicKey([u8::from(index % 11 == 6); 32]),
            query: false,
            ordered_at: Sequence(u64::from(index == 40)),
            held_payload: (20..23).contains(&index).then(outvote_types::Blob::default),
        }
    };
    (1..=2).flat_map(|nonce| (0..operations).map(move |index| result(nonce, index))).collect()
}

// E11: older programs can read a database until it has a compact block, and refuse it from then on.
#[test]
fn the_results_of_long_requests_are_stored_compactly_and_read_back_unchanged() {
    let store = store();
    let reader = store.reader();
    let tables = archive_store(reader.clone());
    let mut archive = TestArchive::open(store).unwrap();
    for (at, operations, format) in [(1, 1, None), (2, 16, None), (3, 100, Some(encode(&4u32)))] {
        archive.add(block(at), None, varied_results(operations));
        let added = archive.archive.block(Sequence(at)).unwrap().unwrap();
        archive.flush(Writes::default()).unwrap();
        let plain = encode(&*added);
        let stored = read_rows(&*tables, Sequence(at)).unwrap().unwrap();
        assert!(if format.is_some() { stored.len() < plain.len() / 4 } else { stored == plain });
        assert_eq!(reader.get("state", b"\x00mformat").unwrap(), format);
        assert_eq!(encode(&*archive.archive.block(Sequence(at)).unwrap().unwrap()), plain);
    }
    archive.archive.give_up(Sequence(4));
    archive.flush(Writes::default()).unwrap();
    assert_eq!(ended_at(&*tables, &PublicKey([1; 32]), Nonce(2)).unwrap(), None);
}

// B4: a compact block that this program would never write is reported as damage.
#[test]
fn a_malformed_compact_block_is_reported() {
    let first = store();
    let tables = archive_store(first.reader());
    let mut archive = TestArchive::open(first).unwrap();
    archive.add(block(1), None, varied_results(20));
    archive.flush(Writes::default()).unwrap();
    let good = read_rows(&*tables, Sequence(1)).unwrap().unwrap();
    let first_tag = encode(&(Digest::ZERO, block(1), Digest::ZERO, 0u32, 0u32)).len();
    let tagged = |tag| [&good[..first_tag], &[tag], &good[first_tag + 1..]].concat();
    assert_eq!(tagged(4), good);
    for bad in [good[..good.len() - 1].to_vec(), [&good[..], &[0]].concat(), tagged(0), tagged(5)] {
        let mut store = store();
        commit(&mut store, &block_rows(Sequence(1), &bad));
        let error = TestArchive::open(store).unwrap().archive.block(Sequence(1)).unwrap_err();
        assert!(error.to_string().contains("table blocks is damaged"), "{error}");
    }
}

// A block has many rows. One commit deletes them while another thread may be reading them one by
// one, and the reader must not mistake that for corruption.
// Faults: F-S07
#[test]
fn a_block_deleted_during_a_read_is_either_complete_or_absent() {
    let mut store = store();
    let archive = archive_store(store.reader());
    let at = Sequence(7);
    let bytes = vec![5u8; 1 << 20];
    let is_over = AtomicBool::new(false);
    let reads = AtomicU32::new(0);
    std::thread::scope(|scope| {
        let reading = scope.spawn(|| {
            while !is_over.load(Ordering::Relaxed) {
                let found = read_rows(&*archive, at);
                // Also if the next line fails: the other side waits for it.
                reads.fetch_add(1, Ordering::Relaxed);
                assert!(found.unwrap().is_none_or(|found| found == bytes));
            }
        });
        let await_a_read = || {
            let before = reads.load(Ordering::Relaxed);
            while reads.load(Ordering::Relaxed) < before + 2 && !reading.is_finished() {
                std::thread::yield_now();
            }
        };
        for _ in 0..100 {
            commit(&mut store, &block_rows(at, &bytes));
            await_a_read();
            let deleted = deleted_rows(&*archive, at).unwrap();
            commit(&mut store, &deleted);
            await_a_read();
        }
        is_over.store(true, Ordering::Relaxed);
        reading.join().unwrap();
    });
}

// E2: a session's nonces are consecutive, and those of one commit share rows. A rejected request,
// such as that of a new session, can be submitted again, and then the last attempt counts.
#[test]
fn a_request_is_found_in_the_last_block_that_finished_it() {
    let mut store = store();
    let archive = archive_store(store.reader());
    let [ann, bob, eve] = [1, 2, 3].map(|name| PublicKey([name; 32]));
    let find =
        |session: PublicKey, nonce| ended_at(&*archive, &session, Nonce(nonce)).unwrap().map(|at| at.0);
    assert_eq!(find(ann, 1), None);
    let of = |session, nonces: std::ops::Range<u64>, at: fn(u64) -> u64| {
        nonces.map(move |nonce| (session, Nonce(nonce), Sequence(at(nonce))))
    };
    let bobs = of(bob, 2..4, |_| 300).chain(of(bob, 2..3, |_| 301));
    let rows = ended_rows(of(ann, 1..600, |nonce| 1 + nonce / 2).chain(bobs));
    assert_eq!(rows.len(), 4);
    commit(&mut store, &rows);
    commit(&mut store, &ended_rows(of(ann, 600..900, |nonce| nonce)));
    commit(&mut store, &ended_rows(of(bob, 3..4, |_| 950)));
    for nonce in 1..900 {
        assert_eq!(find(ann, nonce), Some(if nonce < 600 { 1 + nonce / 2 } else { nonce }));
    }
    assert_eq!([1, 2, 3, 4].map(|nonce| find(bob, nonce)), [None, Some(301), Some(950), None]);
    assert_eq!([0, 900, u64::MAX].map(|nonce| find(ann, nonce)), [None; 3]);
    assert_eq!(find(eve, 1), None);
}
