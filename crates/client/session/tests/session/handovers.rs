//! Tests which earlier clusters a list of handovers proves.

use crate::support::Cluster;
use outvote_crypto::{CommitteeChain, Verifier};
use outvote_session::chain_selection::Chain;
use outvote_types::{
    BoundedVec, CheckpointCertificate, Committee, Digest, Epoch, HandoverRecord, MigrationCertificate,
    PublicKey, Sequence, SequenceOffset,
};

/// Returns an unsigned handover by `committee`, and the first committee of its successor.
fn hand_over(committee: &Committee) -> (MigrationCertificate, Committee) {
    let checkpoint = CheckpointCertificate {
        sequence: Sequence(1),
        id: Digest::ZERO,
        state_root: Digest::ZERO,
        votes: BoundedVec::default(),
    };
    let record = HandoverRecord {
        committee: committee.clone(),
        checkpoint,
        origin: SequenceOffset::default(),
        successor_key: PublicKey::default(),
        approvals: BoundedVec::default(),
        salt: [0; 32],
    };
    let successor = Committee { genesis_salt: record.digest().0, ..Cluster::new(4).committee };
    (MigrationCertificate { record, signature: None }, successor)
}

#[test]
fn earlier_clusters_are_known_across_a_change_of_members_only_through_the_first_committee() {
    let first = Cluster::new(4).committee;
    let (oldest, second) = hand_over(&first);
    let (latest, third) = hand_over(&Cluster::new(5).committee.in_epoch(Epoch(1), second.cluster_id()));
    let chain = |listed: &[MigrationCertificate]| {
        Chain::new(&Verifier::default(), CommitteeChain::new(third.clone()).unwrap(), listed)
    };

    let whole = chain(&[latest.clone(), hand_over(&second).0, oldest.clone()]);
    assert_eq!(whole.handovers().len(), 3);
    assert!(whole.mentions(first.cluster_id()));
    assert_eq!(whole.anchors().count(), 1, "no unsigned entry authorises a successor");

    let (foreign, its_successor) = hand_over(&Cluster::new(6).committee);
    assert_eq!(chain(&[latest.clone(), oldest]).handovers().len(), 1);
    assert_eq!(chain(&[latest, hand_over(&its_successor).0, foreign]).handovers().len(), 1);
}
