//! Fuzzes snapshots. If the reader accepts a whole snapshot, the resulting state must match the
//! root hash in the snapshot's header.

use crate::samples;
use outvote_kv::Kv;
use outvote_ledger::{Executor, ExecutorConfig, MemoryBackend, SnapshotReader, import_state, write_snapshot};
use outvote_types::{Digest, HandoverRecord, Handovers, PublicKey, SequenceOffset, SnapshotHead};

const GENESIS: Digest = Digest([3; 32]);

/// Builds the snapshot file of a small state.
fn saved() -> Option<Vec<u8>> {
    let config = ExecutorConfig { execute_twice: false, ..ExecutorConfig::new(&samples::committee()) };
    let mut executor = Executor::open(Box::new(MemoryBackend::new()), Box::new(Kv), config).ok()?;
    executor.execute(&samples::block()).ok()?;
    let state = executor.freeze().ok()??;
    let mut checkpoint = samples::stable();
    checkpoint.state_root = state.state_root();
    let record = HandoverRecord {
        committee: samples::committee(),
        checkpoint,
        origin: SequenceOffset::default().after(&state.header().body),
        successor_key: PublicKey([1; 32]),
        approvals: samples::bounded_list(Vec::new()),
        salt: [0; 32],
    };
    let head = SnapshotHead {
        application: samples::blob(b"kv"),
        record,
        header: state.header().clone(),
        buckets: samples::bounded_list(state.buckets().to_vec()),
        earlier: Handovers::default(),
    };
    let mut file = Vec::new();
    write_snapshot(&mut file, &head, &state, |_| {}).ok()?;
    Some(file)
}

thread_local! {
    static SAVED: Option<Vec<u8>> = saved();
}

/// The input is a snapshot file. If it starts with a zero, it is instead a list of patches to a
/// valid file, each with a two-byte offset, a length and the bytes.
pub(crate) fn run(input: &[u8]) {
    let Some((0, mut patches)) = input.split_first() else { return check(input) };
    let Some(mut file) = SAVED.with(Clone::clone) else { return };
    while let [low, high, length, more @ ..] = patches {
        let (bytes, behind) = more.split_at(more.len().min(usize::from(*length)));
        patches = behind;
        let at = usize::from(u16::from_le_bytes([*low, *high])) % (file.len() + 1);
        if bytes.is_empty() {
            file.truncate(at);
        } else {
            let end = file.len().min(at + bytes.len());
            file.splice(at..end, bytes.iter().copied());
        }
    }
    check(&file);
}

fn check(file: &[u8]) {
    let Ok(reader) = SnapshotReader::open(file) else { return };
    let root = reader.head().record.checkpoint.state_root;
    let origin = reader.head().record.origin;
    let mut backend = MemoryBackend::new();
    if import_state(reader, &mut backend, (GENESIS, origin), |_| {}).is_err() {
        return;
    }
    let config = ExecutorConfig::new(&samples::committee());
    let config = ExecutorConfig { execute_twice: false, genesis: GENESIS, origin, ..config };
    let Ok(mut executor) = Executor::open(Box::new(backend), Box::new(Kv), config) else {
        panic!("what was read to its end is a state");
    };
    assert_eq!(executor.state_digest(), root, "and the one that was signed");
}

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let patch = |at: u16, bytes: &[u8]| {
        let length = u8::try_from(bytes.len()).unwrap_or(u8::MAX);
        [&[0][..], &at.to_le_bytes(), &[length], bytes].concat()
    };
    let end = SAVED.with(|saved| saved.as_ref().map_or(0, Vec::len));
    let end = u16::try_from(end).unwrap_or(u16::MAX);
    vec![
        vec![0],
        b"outvote snapshot 1\n".to_vec(),
        b"outvote snapshot 2\n".to_vec(),
        patch(17, b"2"),
        patch(19, &[0xff; 4]),
        patch(end.saturating_sub(4), &[]),
        patch(end.saturating_sub(40), &[1]),
        patch(end, b"!"),
    ]
}
