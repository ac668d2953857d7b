//! Tests the later verification of client signatures that a replica has skipped (X6).

use super::fixtures::TestArchive;
use crate::execution::AuditThread;
use crate::probes::first_member;
use crate::process::Forgery;
use crate::serving::ServingState;
use outvote_crypto::{Checker, Ed25519, KeyPair, Scheme, sign_request};
use outvote_session::CommitteeFile;
use outvote_storage::{StateOptions, StateStore};
use outvote_types::{
    Batch, Blob, BoundedVec, Digest, Domain, Epoch, Hashed, Nonce, Operation, ReplicaId, RequestBody,
    Sequence,
};
use std::sync::Arc;
use std::sync::mpsc::channel;
use tempfile::TempDir;

const LEADER: ReplicaId = ReplicaId(2);

/// A replica directory and an archive, which outlive a process.
struct Disk {
    home: TempDir,
    archive: TestArchive,
    committee: CommitteeFile,
}

impl Disk {
    fn new() -> Self {
        let home = tempfile::tempdir().unwrap();
        std::fs::create_dir(home.path().join("data")).unwrap();
        let archive = TestArchive::open(StateStore::in_memory(StateOptions::default()).unwrap()).unwrap();
        let committee = include_str!("../../../../../../testing/vectors/receipt-example-committee.toml");
        Self { home, archive, committee: CommitteeFile::parse(committee).unwrap() }
    }

    fn add_block(&self, sequence: u64, is_forged: bool) {
        let key = KeyPair::from_seed([7; 32]);
        let operation = Operation { author: None, query: false, payload: Blob::default() };
        let operations = BoundedVec::truncated(vec![operation]);
        let body = RequestBody { session: key.public_key(), nonce: Nonce(sequence), salt: None, operations };
        let mut request = sign_request(&key, &Domain::clients(&self.committee.committee.cluster_id()), body);
        request.signature.0[5] ^= u8::from(is_forged);
        let batch =
            Batch { author: LEADER, lane_sequence: 1, requests: BoundedVec::truncated(vec![request]) };
        let mut block = super::state_commits::block(Digest::ZERO, sequence);
        block.header.body.leader = LEADER;
        block.batches = BoundedVec::truncated(vec![Hashed::new(batch)]);
        self.archive.add(block, None, Vec::new());
    }

    /// Starts a process that learns of the `skipped` blocks, and stops it before it verifies any.
    fn start_and_stop(&self, skipped: &[u64], last_logged: u64) -> (Arc<ServingState>, AuditThread) {
        let state = first_member(self.committee.clone(), self.home.path().into());
        let scheme: Arc<dyn Scheme> = Arc::new(Ed25519::new(KeyPair::from_seed([1; 32])));
        let thread = AuditThread {
            archive: self.archive.archive.clone(),
            record: Arc::clone(&state.audit),
            identity: Arc::clone(state.identity()),
            scheme,
            activity: Arc::default(),
        };
        skipped.iter().for_each(|block| state.audit.add_unverified(Sequence(*block)));
        let (stop, stopped) = channel();
        stop.send(()).unwrap();
        thread.run(Sequence(last_logged), &stopped).unwrap();
        (state, thread)
    }

    /// Verifies all the blocks that it can, and returns the blocks that the status calls forged.
    fn audit(&self, (state, thread): &(Arc<ServingState>, AuditThread)) -> Vec<u64> {
        let checker = Checker::new(self.committee.committee.clone(), Arc::clone(&thread.scheme));
        while thread.audit_next(&checker).unwrap() {}
        state.audit.save(self.home.path()).unwrap();
        state.full_status().forgeries.iter().map(|forgery| forgery.block).collect()
    }
}

// X6
// Faults: F-L22
#[test]
fn a_skipped_forgery_is_found_once_its_block_is_executed_and_stays_known() {
    let disk = Disk::new();
    (1..=3).for_each(|block| disk.add_block(block, false));
    let process = disk.start_and_stop(&[2, 4], 0);
    assert!(disk.audit(&process).is_empty());
    disk.add_block(4, true);
    assert_eq!(disk.audit(&process), [4]);
    assert_eq!(process.0.audit.first_unverified(), None);
    let (restarted, _) = disk.start_and_stop(&[], 4);
    assert_eq!(restarted.full_status().forgeries, [Forgery::new(Epoch(0), Sequence(4), LEADER)]);
    assert_eq!(restarted.audit.first_unverified(), None);
}

// X6
#[test]
fn neither_a_restart_nor_a_damaged_record_nor_pruned_blocks_hide_a_forgery() {
    let disk = Disk::new();
    (1..=5).for_each(|block| disk.add_block(block, block == 4));
    disk.start_and_stop(&[1, 4], 0);
    disk.archive.archive.give_up(Sequence(3));
    assert_eq!(disk.audit(&disk.start_and_stop(&[], 5)), [4]);
    std::fs::write(disk.home.path().join("data/audit.json"), "{\"unver").unwrap();
    assert_eq!(disk.audit(&disk.start_and_stop(&[], 5)), [4]);
}
