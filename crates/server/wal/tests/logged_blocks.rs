//! Tests reading and erasing the blocks in the write-ahead log.

#![allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]

use outvote_replica::{Record, VotingState};
use outvote_storage::{Crash, Disk as _, Fault, Log, LogEntry, LogOptions, RealDisk, SimDisk};
use outvote_types::{
    Block, BoundedVec, Certificate, CheckpointCertificate, Digest, Epoch, Header, Phase, Rank, ReplicaId,
    Sequence, Signature, Signed, View, WallTime, encode,
};
use outvote_wal::{Executed, ReplicaLog};

fn block(sequence: u64) -> Block {
    let body = Header {
        epoch: Epoch(0),
        view: View(0),
        sequence: Sequence(sequence),
        parent: Digest::ZERO,
        time: WallTime(sequence),
        leader: ReplicaId(0),
        batches: BoundedVec::truncated(Vec::new()),
        payload_root: Digest::ZERO,
        new_view_digest: None,
        control: None,
    };
    let signature = Signature::default();
    Block { header: Signed { body, signature }, batches: BoundedVec::truncated(Vec::new()) }
}

fn first_voting_state() -> VotingState {
    VotingState {
        counter: 1,
        epoch: Epoch(0),
        view: View(0),
        lease: Sequence(0),
        high_rank: Rank::default(),
        high_id: Digest::ZERO,
    }
}

/// The log in this directory, which starts with a voting state.
fn open(folder: &std::path::Path) -> Log<RealDisk> {
    let disk = RealDisk::open(folder).unwrap();
    Log::open(disk, [2; 32], LogOptions::default()).unwrap().0
}

/// The same as a replica has it that has executed nothing.
fn recovered(folder: &std::path::Path) -> ReplicaLog<RealDisk> {
    let mut log = open(folder);
    log.init_voting_state(&encode(&first_voting_state())).unwrap();
    let executed = Executed { sequence: Sequence(0), id: Digest::ZERO, header: None };
    let (log, recovered, damages) = ReplicaLog::recover(log, executed).unwrap();
    assert!(recovered.first_start && damages.is_empty());
    log
}

// C9, B2: a proposal that was dropped from memory with its view is read for peers that lack it,
// until the log may prune it.
// Faults: F-S24
#[test]
fn a_block_that_is_only_in_the_log_can_be_found() {
    let folder = tempfile::tempdir().unwrap();
    let mut log = recovered(folder.path());
    let logged = log.logged_blocks();
    let blocks = [block(1), block(2)];
    blocks.iter().for_each(|block| log.append(&Record::Block(block.clone().into())).unwrap());
    let found = |block: &Block| logged.block(&block.header.body.id());
    assert_eq!(found(&blocks[0]), None, "it is not on the disk yet");
    log.sync().unwrap();
    for block in &blocks {
        assert_eq!(found(block).as_deref(), Some(block));
    }
    assert_eq!(found(&block(3)), None);
    log.release(Sequence(2)).unwrap();
    assert_eq!(found(&blocks[0]), None);
    assert_eq!(found(&blocks[1]).as_deref(), Some(&blocks[1]));
}

// C3: a state came from peers, and the first block after it was written after the checkpoint. The
// records that were rewritten with it, such as the lock's certificate, are kept, and older ones are
// dropped.
#[test]
fn records_rewritten_at_a_checkpoint_survive_the_pruning_of_older_ones() {
    let folder = tempfile::tempdir().unwrap();
    let mut log = recovered(folder.path());
    let stable = Record::Stable(CheckpointCertificate {
        sequence: Sequence(2),
        id: Digest::ZERO,
        state_root: Digest::ZERO,
        votes: BoundedVec::truncated(Vec::new()),
    });
    let [old, new] = [block(1), block(3)].map(|block| Record::Block(block.into()));
    [&old, &stable, &new].into_iter().for_each(|record| log.append(record).unwrap());
    log.sync().unwrap();
    log.release(Sequence(2)).unwrap();
    drop(log);
    let log = open(folder.path());
    let first = log.records().next().unwrap().unwrap();
    assert!(matches!(&first, LogEntry::Record(record) if record.payload == encode(&stable)), "{first:?}");
}

/// Returns a log with old and current records, and the records that must survive erasing below
/// block 5.
fn log_with_history() -> (SimDisk, Vec<Record>) {
    let certificate = |sequence| {
        let header = block(sequence).header.body;
        let view = header.view;
        let id = header.id();
        let votes = BoundedVec::default();
        Certificate { phase: Phase::Commit, view, sequence: header.sequence, id, votes }
    };
    // After a state transfer, the lock can be older than the checkpoint.
    let lock = certificate(2);
    let voting = VotingState { high_rank: lock.rank(), high_id: lock.id, ..first_voting_state() };
    let (mut log, _) = Log::open(SimDisk::new(), [2; 32], LogOptions::default()).unwrap();
    log.init_voting_state(&encode(&voting)).unwrap();
    let stable = CheckpointCertificate {
        sequence: Sequence(5),
        id: Digest::ZERO,
        state_root: Digest::ZERO,
        votes: BoundedVec::default(),
    };
    let with_certificate = |at| [Record::Block(block(at).into()), Record::Certificate(certificate(at))];
    let mut needed = vec![Record::Retired, Record::Stable(stable), Record::Certificate(lock)];
    needed.extend((5..8).flat_map(with_certificate));
    let (mut log, _) = reopen(log.into_disk());
    for record in [1, 3, 4].into_iter().flat_map(with_certificate).chain(needed.clone()) {
        log.append(&record).unwrap();
    }
    log.sync().unwrap();
    needed.push(Record::Promise(voting));
    (log.into_disk(), needed)
}

fn reopen(disk: SimDisk) -> (ReplicaLog<SimDisk>, Vec<Record>) {
    let (log, _) = Log::open(disk, [2; 32], LogOptions::default()).unwrap();
    let executed = Executed { sequence: Sequence(0), id: Digest::ZERO, header: None };
    let (log, recovered, _) = ReplicaLog::recover(log, executed).unwrap();
    (log, recovered.records)
}

// C3, C22
#[test]
fn a_crash_or_a_full_disk_at_any_point_of_erasing_loses_no_needed_record() {
    let (disk, needed) = log_with_history();
    for fault in [Fault::Stop, Fault::Full] {
        for point in 0.. {
            let (mut log, _) = reopen(disk.clone());
            let failing = log.disk().operations() + point;
            log.disk_mut().fail_at(failing, fault.clone());
            let is_over = log.erase(Sequence(5)).is_ok() && log.disk().operations() <= failing;
            for crash in [Crash::LoseAll, Crash::KillProcess].into_iter().chain((0..20).map(Crash::Random)) {
                let mut crashed = log.disk().clone();
                crashed.crash(crash);
                crashed.clear_faults();
                let (mut again, records) = reopen(crashed);
                assert!(needed.iter().all(|record| records.contains(record)), "point {point}");
                again.erase(Sequence(5)).unwrap();
                assert_eq!(again.disk().list().unwrap().len(), 1);
                let (_, records) = reopen(again.into_disk());
                assert!(needed.iter().all(|record| records.contains(record)), "point {point}");
                assert!(records.iter().all(|record| needed.contains(record)), "point {point}");
            }
            if is_over {
                assert!(point > 5, "erasing had only {point} steps");
                break;
            }
        }
    }
}
