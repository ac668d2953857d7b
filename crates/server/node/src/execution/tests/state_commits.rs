//! Tests the thread that commits the state in the background, with storage that is slow, fails or
//! panics.

use super::archive::commit;
use super::fixtures::{TestExecution, state_backend, state_backend_after};
use outvote_ledger::{Answer, Application, Backend, Context, Logic, StateReader, StateWriter, Value, Writes};
use outvote_session::CommitteeFile;
use outvote_storage::{StateOptions, StateStore};
use outvote_types::{
    Block, BoundedVec, Digest, Epoch, Header, PublicKey, ReplicaId, Sequence, Signature, Signed, View,
    WallTime,
};
use redb::{BackendError, StorageBackend};
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Sender, channel};
use std::sync::{Arc, Condvar, Mutex};
use std::time::{Duration, Instant};

/// What becomes of a sync.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
enum Sync {
    #[default]
    Ends,
    Waits,
    Fails(io::ErrorKind),
    Panics,
}

/// A file in memory, whose syncs end as they are told to.
#[derive(Clone, Debug, Default)]
struct File {
    bytes: Arc<Mutex<Vec<u8>>>,
    sync: Arc<(Mutex<Sync>, Condvar)>,
    is_rotten: Arc<AtomicBool>,
}

impl File {
    fn syncs(&self, sync: Sync) {
        *self.sync.0.lock().unwrap() = sync;
        self.sync.1.notify_all();
    }

    fn open(&self) -> Box<dyn Backend> {
        let store = StateStore::on_backend(self.clone(), "the state", StateOptions::default()).unwrap();
        state_backend(store).unwrap()
    }
}

impl StorageBackend for File {
    fn len(&self) -> Result<u64, BackendError> {
        Ok(self.bytes.lock().unwrap().len() as u64)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        if self.is_rotten.load(Ordering::Relaxed) {
            return Err(io::Error::from(io::ErrorKind::InvalidData).into());
        }
        let from = usize::try_from(offset).unwrap();
        out.copy_from_slice(&self.bytes.lock().unwrap()[from..from + out.len()]);
        Ok(())
    }

    fn set_len(&self, len: u64) -> Result<(), BackendError> {
        self.bytes.lock().unwrap().resize(usize::try_from(len).unwrap(), 0);
        Ok(())
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        let (sync, told) = &*self.sync;
        let sync = *told.wait_while(sync.lock().unwrap(), |sync| *sync == Sync::Waits).unwrap();
        match sync {
            Sync::Fails(kind) => Err(io::Error::from(kind).into()),
            Sync::Panics => panic!("injected"),
            Sync::Ends | Sync::Waits => Ok(()),
        }
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        let from = usize::try_from(offset).unwrap();
        self.bytes.lock().unwrap()[from..from + data.len()].copy_from_slice(data);
        Ok(())
    }
}

fn value(text: &str) -> Value {
    text.as_bytes().into()
}

fn writes(pairs: &[(&str, &str)]) -> Writes {
    pairs.iter().map(|(key, text)| (key.as_bytes().to_vec(), Some(value(text)))).collect()
}

// E11: readers do not wait while the disk writes.
#[test]
fn a_commit_in_progress_blocks_no_reader_and_is_visible_once_complete() {
    let file = File::default();
    let mut state = file.open();
    state.commit(writes(&[("a", "1"), ("b", "1")])).unwrap();
    file.syncs(Sync::Waits);
    state.begin_commit(Arc::new(writes(&[("a", "2"), ("c", "2")]))).unwrap();
    for _ in 0..100 {
        assert!(!state.is_flush_done().unwrap());
        assert_eq!(state.get(b"b").unwrap(), Some(value("1")));
        let a = state.get(b"a").unwrap().unwrap();
        assert!(a == value("1") || a == value("2"), "as it was or as it will be");
    }
    file.syncs(Sync::Ends);
    state.wait_for_flush().unwrap();
    assert!(state.is_flush_done().unwrap());
    assert_eq!(state.get(b"a").unwrap(), Some(value("2")));
    assert_eq!(state.range(b"a", None, 9).unwrap().len(), 3);
}

// E11: each commit waits for the previous one.
#[test]
fn commits_run_sequentially() {
    let file = File::default();
    let mut state = file.open();
    for round in 0..50u32 {
        let text = round.to_string();
        state.begin_commit(Arc::new(writes(&[("a", &text), (&format!("k{round}"), &text)]))).unwrap();
    }
    state.set_savepoint().unwrap();
    state.begin_commit(Arc::new(writes(&[("a", "last")]))).unwrap();
    assert!(state.restore_savepoint().unwrap());
    assert_eq!(state.get(b"a").unwrap(), Some(value("49")));
    assert_eq!(state.range(b"k", Some(b"l"), 99).unwrap().len(), 50);
}

// The directory's lock is released next, and then another process may open the file.
#[test]
fn nothing_is_written_after_the_committer_is_dropped() {
    let file = File::default();
    let mut state = file.open();
    file.syncs(Sync::Waits);
    state.begin_commit(Arc::new(writes(&[("a", "1")]))).unwrap();
    let dropping = std::thread::spawn(move || drop(state));
    std::thread::sleep(Duration::from_millis(20));
    assert!(!dropping.is_finished(), "it waits for the disk");
    file.syncs(Sync::Ends);
    dropping.join().unwrap();
    assert_eq!(file.open().get(b"a").unwrap(), Some(value("1")));
}

// E11: replicas write a large checkpoint one after another. A caller that waits for the checkpoint
// does not also wait for the turn.
#[test]
fn a_large_checkpoint_is_written_in_its_turn_or_as_soon_as_it_is_awaited() {
    let store = StateStore::in_memory(StateOptions::default()).unwrap();
    let mut state = state_backend_after(store, Duration::from_secs(1_000_000)).unwrap();
    let many = |text: &str| -> Arc<Writes> {
        Arc::new((0..10_000u32).map(|key| (key.to_be_bytes().to_vec(), Some(value(text)))).collect())
    };
    state.begin_checkpoint(many("1")).unwrap();
    std::thread::sleep(Duration::from_millis(200));
    assert!(!state.is_flush_done().unwrap(), "it is not its turn");
    state.wait_for_flush().unwrap();
    assert_eq!(state.get(&[0; 4]).unwrap(), Some(value("1")));
    // A short one has no turn, and neither has what is no checkpoint.
    state.begin_checkpoint(Arc::new(writes(&[("a", "1")]))).unwrap();
    while !state.is_flush_done().unwrap() {
        std::thread::yield_now();
    }
    state.begin_commit(many("2")).unwrap();
    while !state.is_flush_done().unwrap() {
        std::thread::yield_now();
    }
    // The folder's lock is not kept for it.
    state.begin_checkpoint(many("3")).unwrap();
    drop(state);
}

/// Does nothing with its operations.
struct Idle;

impl Application for Idle {
    fn apply(&self, _: &Context, _: &[u8], _: &mut StateWriter<'_>) -> Answer {
        Answer::done(Vec::new())
    }

    fn query(&self, _: &[u8], _: &StateReader<'_>) -> Answer {
        Answer::done(Vec::new())
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }
}

/// An empty block behind this one.
pub(super) fn block(parent: Digest, sequence: u64) -> Block {
    let body = Header {
        epoch: Epoch(0),
        view: View(0),
        sequence: Sequence(sequence),
        parent,
        time: WallTime(sequence),
        leader: ReplicaId(0),
        batches: BoundedVec::default(),
        payload_root: Digest::ZERO,
        new_view_digest: None,
        control: None,
    };
    Block { header: Signed { body, signature: Signature::default() }, batches: BoundedVec::default() }
}

// R1, D6: a checkpoint starts a flush of the state, which waits for the previous flush. Clients do
// not wait for it.
#[test]
fn clients_are_notified_of_a_block_while_its_checkpoint_waits_for_the_disk() {
    let home = tempfile::tempdir().unwrap();
    let file = File::default();
    let store = StateStore::on_backend(file.clone(), "the state", StateOptions::default()).unwrap();
    let committee = include_str!("../../../../../../testing/vectors/receipt-example-committee.toml");
    let mut committee = CommitteeFile::parse(committee).unwrap();
    committee.committee.parameters.checkpoint_interval = 1;
    let mut parent = committee.committee.genesis_id();
    let execution = TestExecution::start(home.path(), store, committee, Idle).unwrap();
    file.syncs(Sync::Waits);
    for sequence in 1..=2 {
        let block = block(parent, sequence);
        parent = block.header.body.id();
        execution.execute(block);
    }
    let begun = Instant::now();
    while execution.replied_blocks() < 2 && begun.elapsed() < Duration::from_secs(10) {
        std::thread::sleep(Duration::from_millis(1));
    }
    let told = execution.replied_blocks();
    file.syncs(Sync::Ends);
    execution.stop().unwrap();
    assert_eq!(told, 2);
}

/// How long an answer takes.
const LONG: Duration = Duration::from_millis(50);

/// Says when it begins to think about an answer.
struct Thinker(Sender<Instant>);

impl Application for Thinker {
    fn apply(&self, _: &Context, _: &[u8], _: &mut StateWriter<'_>) -> Answer {
        Answer::done(Vec::new())
    }

    fn query(&self, _: &[u8], _: &StateReader<'_>) -> Answer {
        self.0.send(Instant::now()).unwrap();
        std::thread::sleep(LONG);
        Answer::done(Vec::new())
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }
}

// B3: otherwise thousands of lookups per second would delay every block.
// Faults: F-X13
#[test]
fn session_lookups_run_after_blocks_have_had_their_time() {
    let home = tempfile::tempdir().unwrap();
    let store = StateStore::in_memory(StateOptions::default()).unwrap();
    let committee = include_str!("../../../../../../testing/vectors/receipt-example-committee.toml");
    let committee = CommitteeFile::parse(committee).unwrap();
    let mut parent = committee.committee.genesis_id();
    let (begins, begun) = channel();
    let execution = TestExecution::start(home.path(), store, committee, Thinker(begins)).unwrap();
    let mut took: Vec<Duration> = Vec::new();
    // Answered right behind the block: later it would disturb none. Where the machine pauses
    // between the two it takes another block.
    while took.len() < 10 && took.iter().all(|took| *took < 4 * LONG) {
        let sequence = took.len() as u64 + 1;
        let next = block(parent, sequence);
        parent = next.header.body.id();
        execution.ask(Vec::new(), Sequence(sequence));
        execution.execute(next);
        let begun = begun.recv().unwrap();
        // A pause during the response counts as work, and a caller that would wait too long after
        // it is rejected.
        assert!((0..20).any(|_| execution.ask_session(PublicKey::default())));
        took.push(begun.elapsed());
    }
    execution.stop().unwrap();
    // The response in progress is slow, and blocks then get three times as much time.
    assert!(took.iter().any(|took| *took >= 4 * LONG), "{took:?}");
}

// D20: executing a block detects a failed database. An idle cluster has no blocks, so the replica
// would otherwise keep running without answering anyone.
// Faults: F-S08
#[test]
fn a_query_that_hits_a_corrupt_database_stops_the_replica() {
    let home = tempfile::tempdir().unwrap();
    let file = File::default();
    let options = StateOptions { cache_bytes: 1 << 16, ..StateOptions::default() };
    let mut store = StateStore::on_backend(file.clone(), "the state", options).unwrap();
    // Far more than the cache holds, and where sessions are looked for.
    let keys = (0..=u8::MAX).map(|name| [&b"\x01s"[..], &[name; 33]].concat());
    commit(&mut store, &keys.map(|key| ("state", key, Some(vec![0u8; 4096]))).collect::<Vec<_>>());
    let committee = include_str!("../../../../../../testing/vectors/receipt-example-committee.toml");
    let committee = CommitteeFile::parse(committee).unwrap();
    let execution = TestExecution::start(home.path(), store, committee, Idle).unwrap();
    assert!(execution.ask_session(PublicKey::default()));
    file.is_rotten.store(true, Ordering::Relaxed);
    assert!((0..=u8::MAX).any(|name| !execution.ask_session(PublicKey([name; 32]))));
    assert!(execution.stop().is_err());
}

// D20: the failure is reported to the next caller, and nothing is retried.
// Faults: F-S15, F-S16
#[test]
fn a_commit_that_fails_late_or_panics_is_reported_and_stops_the_committer() {
    let ends = [Sync::Fails(io::ErrorKind::StorageFull), Sync::Fails(io::ErrorKind::Other), Sync::Panics];
    type Ask = fn(&mut dyn Backend) -> bool;
    let ways: [(&str, Ask); 4] = [
        ("settle", |state| state.wait_for_flush().is_err()),
        ("is_settled", |state| {
            while let Ok(false) = state.is_flush_done() {
                std::thread::yield_now();
            }
            true
        }),
        ("commit", |state| state.commit(writes(&[("a", "3")])).is_err()),
        ("begin_commit", |state| state.begin_commit(Arc::new(writes(&[("a", "3")]))).is_err()),
    ];
    for end in ends {
        for (name, ask) in ways {
            let file = File::default();
            let mut state = file.open();
            state.commit(writes(&[("a", "1")])).unwrap();
            file.syncs(end);
            state.begin_commit(Arc::new(writes(&[("a", "2")]))).unwrap();
            assert!(ask(&mut *state), "{name} after {end:?}");
            file.syncs(Sync::Ends);
            assert!(state.commit(writes(&[("a", "3")])).is_err(), "nothing more after {end:?}, {name}");
            let begun = state.begin_commit(Arc::new(writes(&[("a", "3")])));
            assert!(begun.and_then(|()| state.wait_for_flush()).is_err());
            drop(state);
            let kept = file.open().get(b"a").unwrap();
            assert!(kept == Some(value("1")) || kept == Some(value("2")), "{kept:?}");
        }
    }
}
