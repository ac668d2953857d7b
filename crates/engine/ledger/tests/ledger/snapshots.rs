//! Tests snapshot files: writing, reading, and starting another committee from one.

use crate::common::{Bench, GENESIS, Words, config, kinds, request};
use outvote_ledger::snapshot_file::{Attachments, SNAPSHOT_FORMAT, import_for_successor};
use outvote_ledger::{
    Answer, BlockResult, ExecutionError, Executor, ExecutorConfig, MemoryBackend, SnapshotError,
    SnapshotReader, import_state, write_snapshot, write_snapshot_with,
};
use outvote_types::{
    Blob, BlobId, BoundedVec, CheckpointCertificate, Committee, Digest, Epoch, HandoverRecord, Handovers,
    MAX_BLOB_BYTES, Mode, Parameters, PublicKey, ResultKind, Sequence, SequenceOffset, SnapshotHead,
    WallTime,
};

const SUCCESSOR: Digest = Digest([9; 32]);

/// What nobody signed: signatures are not looked at here.
fn head_of(bench: &mut Bench) -> SnapshotHead {
    let state = bench.executor.freeze().unwrap().unwrap();
    let header = state.header().clone();
    let committee = Committee {
        genesis_salt: [1; 32],
        epoch: Epoch(0),
        mode: Mode::Byzantine,
        demo: false,
        parameters: Parameters::default(),
        members: BoundedVec::default(),
    };
    let checkpoint = CheckpointCertificate {
        sequence: state.sequence(),
        id: header.body.id(),
        state_root: state.state_root(),
        votes: BoundedVec::default(),
    };
    let record = HandoverRecord {
        committee,
        checkpoint,
        origin: bench.config.origin.after(&header.body),
        successor_key: PublicKey([2; 32]),
        approvals: BoundedVec::default(),
        salt: [0; 32],
    };
    let buckets = BoundedVec::truncated(state.buckets().to_vec());
    let application = Blob::new(b"words".to_vec()).unwrap();
    let earlier = Handovers::default();
    SnapshotHead { application, record, header, buckets, earlier }
}

fn saved(bench: &mut Bench) -> Vec<u8> {
    let head = head_of(bench);
    let mut file = Vec::new();
    let state = bench.executor.freeze().unwrap().unwrap();
    write_snapshot(&mut file, &head, &state, |_| {}).unwrap();
    file
}

fn read(file: &[u8]) -> Result<usize, SnapshotError> {
    let mut reader = SnapshotReader::open(file)?;
    let mut pairs = 0;
    while let Some((_, found)) = reader.next_pairs()? {
        pairs += found.len();
    }
    Ok(pairs)
}

/// A cluster that continues from this file.
fn successor(file: &[u8]) -> Bench {
    let snapshot = SnapshotReader::open(file).unwrap();
    let origin = snapshot.head().record.origin;
    let mut backend = MemoryBackend::new();
    import_state(snapshot, &mut backend, (SUCCESSOR, origin), |_| {}).unwrap();
    continue_from(backend, origin)
}

fn continue_from(backend: MemoryBackend, origin: SequenceOffset) -> Bench {
    let config = ExecutorConfig { genesis: SUCCESSOR, origin, ..config(1_000) };
    let executor = Executor::open(Box::new(backend.clone()), Box::new(Words), config).unwrap();
    let mut bench = Bench::with(config);
    bench.chain.parent = SUCCESSOR;
    bench.backend = backend;
    bench.executor = executor;
    bench
}

fn text(result: &BlockResult, position: usize) -> String {
    let Answer::Done(bytes) = &result.results[position].answer else { panic!("{:?}", result.results) };
    String::from_utf8(bytes.to_vec()).unwrap()
}

#[test]
fn a_successor_committee_continues_where_the_first_one_ended() {
    let mut old = Bench::new();
    old.run(vec![request(1, 1, &["put colour green"]), request(2, 1, &["longest-value"])]);
    // It waits for nonce 2, which comes after the move.
    assert_eq!(old.kinds(vec![request(1, 3, &["put colour red"])]), [ResultKind::Held]);
    let before = old.executor.state_digest();
    let file = saved(&mut old);
    let mut new = successor(&file);
    assert_eq!(new.executor.executed(), Sequence(0), "the protocol begins at its genesis");
    assert_eq!(new.executor.state_digest(), before);
    assert_eq!(new.get("colour").as_deref(), Some("green"));

    let again = new.run(vec![request(1, 1, &["put colour green"]), request(3, 1, &["who"])]);
    assert_eq!(kinds(&again), [ResultKind::Duplicate, ResultKind::Applied], "no request runs twice");
    let context = text(&again, 1);
    // The clocks of the new members are behind: time rises all the same.
    let time = old.chain.time.plus(1);
    assert!(context.contains("Sequence(3)") && context.contains(&format!("{time:?}")), "{context}");
    let released = new.run(vec![request(1, 2, &["put colour blue"])]);
    assert_eq!(kinds(&released), [ResultKind::Applied, ResultKind::Applied]);
    assert_eq!(new.get("colour").as_deref(), Some("red"));
    assert_eq!(released.results[1].ordered_at, Sequence(0), "its request stands in no block of this one");
    // What is held now is known by the same numbers.
    new.run(vec![request(1, 5, &["put colour black"])]);
    let released = new.run(vec![request(1, 4, &["put colour white"])]);
    assert_eq!(released.results[1].ordered_at, Sequence(3));

    new.restart();
    assert_eq!(new.get("colour").as_deref(), Some("black"));
    let mut third = successor(&saved(&mut new));
    assert_eq!(third.config.origin.sequence, Sequence(6));
    assert_eq!(third.executor.state_digest(), new.executor.state_digest());
}

// H37, H40
#[test]
fn a_held_request_that_its_client_renumbers_runs_once_after_a_lost_quorum() {
    let mut old = Bench::new();
    old.run(vec![request(1, 1, &["put colour green"])]);
    let before = old.executor.state_digest();
    assert_eq!(old.kinds(vec![request(1, 3, &["put colour red"])]), [ResultKind::Held]);
    let file = saved(&mut old);
    let snapshot = SnapshotReader::open(&file[..]).unwrap();
    let mut backend = MemoryBackend::new();
    let origin = snapshot.head().record.origin;
    import_for_successor(snapshot, &mut backend, (SUCCESSOR, origin)).unwrap();
    let mut new = continue_from(backend, origin);
    assert_eq!(new.executor.state_digest(), before);
    assert_eq!(new.kinds(vec![request(1, 2, &["put colour red"])]), [ResultKind::Applied]);
    assert_eq!(new.kinds(vec![request(1, 3, &["put colour blue"])]), [ResultKind::Applied]);
    read(&saved(&mut new)).unwrap();
}

#[test]
fn a_truncated_or_modified_snapshot_file_is_rejected() {
    let mut bench = Bench::new();
    bench.run(vec![request(1, 1, &["put a 1", "put b 2", "put c 3"])]);
    let file = saved(&mut bench);
    assert_eq!(read(&file).unwrap(), 5, "three values, a session, and what all sessions share");
    for length in (0..file.len()).filter(|length| length % 7 == 0 || length + 200 > file.len()) {
        assert!(read(&file[..length]).is_err(), "cut after {length} bytes");
    }
    let head = file.len() - 600;
    for at in (0..file.len()).filter(|at| *at < 22 || *at > head) {
        let mut changed = file.clone();
        changed[at] ^= 1;
        assert!(read(&changed).is_err(), "changed at {at}");
    }
    assert!(matches!(read(&[&file[..], b"!"].concat()), Err(SnapshotError::Damaged { .. })));
    assert!(matches!(read(b"PK\x03\x04 or any other file"), Err(SnapshotError::Foreign)));
    let newer = format!("outvote snapshot {}\n", SNAPSHOT_FORMAT + 1);
    assert!(matches!(read(newer.as_bytes()), Err(SnapshotError::Newer { found: 4 })));
    assert!(matches!(read(b"outvote snapshot 1\n\xff\xff\xff\xff"), Err(SnapshotError::Damaged { .. })));
}

#[test]
fn a_list_of_blobs_must_be_in_order_and_within_the_size_limit() {
    let mut bench = Bench::new();
    bench.run(vec![request(1, 1, &["put a 1"])]);
    let head = head_of(&mut bench);
    let state = bench.executor.freeze().unwrap().unwrap();
    let write_and_read = |blobs: &[(BlobId, u64)]| {
        let mut file = Vec::new();
        write_snapshot_with(&mut file, &head, Attachments { blobs, types: &[] }, &state, |_| {}).unwrap();
        read(&file)?;
        SnapshotReader::open(&file[..]).map(|reader| reader.blobs().to_vec())
    };
    let [first, second] = [1, 2].map(|position| BlobId::new(state.sequence(), position, Digest::ZERO));
    let valid = [(first, 0), (second, MAX_BLOB_BYTES)];
    assert_eq!(write_and_read(&valid).unwrap(), valid);
    for invalid in [[(second, 1), (first, 1)], [(first, 1), (first, 1)], [(first, 1), (second, u64::MAX)]] {
        assert!(matches!(write_and_read(&invalid), Err(SnapshotError::Damaged { .. })));
    }
}

#[test]
fn the_types_are_read_back_unless_they_are_damaged() {
    let mut bench = Bench::new();
    bench.run(vec![request(1, 1, &["put a 1"])]);
    let head = head_of(&mut bench);
    let state = bench.executor.freeze().unwrap().unwrap();
    let types = b"the types";
    let mut file = Vec::new();
    write_snapshot_with(&mut file, &head, Attachments { blobs: &[], types }, &state, |_| {}).unwrap();
    read(&file).unwrap();
    assert_eq!(SnapshotReader::open(&file[..]).unwrap().types(), types);

    let position = file.windows(types.len()).position(|bytes| bytes == types).unwrap();
    file[position] ^= 1;
    assert!(matches!(read(&file), Err(SnapshotError::Damaged { .. })));
}

#[test]
fn a_successor_cluster_keeps_its_origin_and_notices_a_lost_initial_state() {
    let mut old = Bench::new();
    old.run(vec![request(1, 1, &["put a 1"])]);
    let new = successor(&saved(&mut old));
    // A committee file that omits the first committee would restart the block numbers.
    let silent = ExecutorConfig { origin: SequenceOffset::default(), ..new.config };
    let opened = Executor::open(Box::new(new.backend.clone()), Box::new(Words), silent);
    assert!(matches!(opened, Err(ExecutionError::OtherOrigin { found: Sequence(1), .. })));
    // A replica that has lost its state must not start with an empty one.
    let mut bare = Bench::with(new.config);
    bare.chain.parent = SUCCESSOR;
    let block = bare.chain.block(vec![request(1, 2, &["put a 2"])]);
    assert_eq!(bare.executor.execute(&block).unwrap_err(), ExecutionError::Installing);
    let again = Executor::open(Box::new(bare.backend.clone()), Box::new(Words), bare.config).unwrap();
    assert!(again.interrupted_transfer().is_some(), "it goes on asking for a state");
    // It is nobody else's either: one block was executed nowhere here.
    assert!(Executor::open(Box::new(new.backend), Box::new(Words), config(10)).is_err());
    assert_ne!(GENESIS, SUCCESSOR);
    assert_eq!(SequenceOffset { sequence: Sequence(7), time: WallTime(9) }.block(Sequence(7)), None);
}
