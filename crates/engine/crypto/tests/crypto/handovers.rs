//! Tests handovers: a successor cluster is accepted only if a quorum of the old committee named it.

use crate::common::{World, key};
use outvote_crypto::{
    Ed25519, KeyPair, Verifier, authorises_successor, handover_record_error, sign_body, snapshot_head_error,
};
use outvote_types::*;

/// What three of four leave behind after one block.
fn record(world: &World, successor_key: &KeyPair) -> (HandoverRecord, SignedHeader) {
    let header = world.header(0, 1, world.committee.genesis_id(), &[]);
    let mut record = HandoverRecord {
        committee: world.committee.clone(),
        checkpoint: world.checkpoint(&header.body),
        origin: SequenceOffset::default().after(&header.body),
        successor_key: successor_key.public_key(),
        approvals: BoundedVec::default(),
        salt: [5; 32],
    };
    let approvals = [0, 1, 3].map(ReplicaId).map(|id| (id, world.sign(record.approval_of(id)).signature));
    record.approvals = BoundedVec::new(approvals.to_vec()).unwrap();
    (record, header)
}

fn successor_of(record: &HandoverRecord) -> Committee {
    Committee { genesis_salt: record.digest().0, ..World::with(9, 0).committee }
}

#[test]
fn only_the_named_successor_can_continue_a_cluster() {
    let world = World::new();
    let chosen = key(70);
    let verifier = Verifier::default();
    let (record, _) = record(&world, &chosen);
    assert_eq!(handover_record_error(&verifier, &record), None);
    let successor = successor_of(&record);
    let name = |key: &KeyPair, whom: &Committee| {
        Some(sign_body(key, &world.committee.domain(), MigrationCertificate::naming(whom)).signature)
    };
    let named = MigrationCertificate { signature: name(&chosen, &successor), record };
    assert!(authorises_successor(&verifier, &named, &successor));

    let unnamed = MigrationCertificate { signature: None, ..named.clone() };
    assert!(!authorises_successor(&verifier, &unnamed, &successor));
    let by_stranger = MigrationCertificate { signature: name(&key(71), &successor), ..named.clone() };
    assert!(!authorises_successor(&verifier, &by_stranger, &successor));
    // Other members that use the same record are another committee.
    let mut other = successor.clone();
    other.members = BoundedVec::truncated(successor.members[..3].to_vec());
    assert!(!authorises_successor(&verifier, &named, &other));
}

// Every replica has the certificates of all checkpoints, and could otherwise name itself.
#[test]
fn a_checkpoint_certificate_alone_authorises_no_successor() {
    let world = World::new();
    let thief = key(70);
    let verifier = Verifier::default();
    let (honest, _) = record(&world, &key(72));
    let mut stolen = HandoverRecord { successor_key: thief.public_key(), ..honest.clone() };
    assert!(handover_record_error(&verifier, &stolen).is_some(), "the members agreed to another key");
    stolen.approvals = BoundedVec::default();
    assert!(handover_record_error(&verifier, &stolen).is_some());
    let mut few = honest.clone();
    few.approvals = BoundedVec::truncated(honest.approvals[..2].to_vec());
    assert!(handover_record_error(&verifier, &few).is_some(), "two of four are no quorum");
    let mut later = honest;
    later.origin.sequence = Sequence(1_000);
    assert!(handover_record_error(&verifier, &later).is_some(), "they signed where the numbers go on");
}

#[test]
fn a_snapshot_head_must_match_the_signed_handover() {
    let world = World::new();
    let verifier = Ed25519::generate().unwrap();
    let (record, header) = record(&world, &key(70));
    let buckets = BoundedVec::default();
    let application = Blob::default();
    let earlier = Handovers::default();
    let head = SnapshotHead { application, record, header, buckets, earlier };
    assert_eq!(snapshot_head_error(&verifier, &head), None);
    let mut other = head.clone();
    other.header.body.time = other.header.body.time.next();
    assert!(snapshot_head_error(&verifier, &other).is_some(), "another block's time");
    // A committee that came from another one has that one's record as its salt.
    let mut astray = head.clone();
    let before = MigrationCertificate { record: head.record.clone(), signature: None };
    astray.earlier = BoundedVec::truncated(vec![before]);
    assert!(snapshot_head_error(&verifier, &astray).is_some());
}
