//! Evidence outlives membership changes and restarts, and follows the liar's key.

use super::fleet::Fleet;
use outvote::committee::{Committee, ReplicaId};
use outvote::{Mode, NodeDir};
use outvote_crypto::sign_body;
use outvote_types::{Blob, BoundedVec, Digest, Epoch, Evidence, Header, Sequence, View, WallTime, encode};
use serde_json::Value;

/// The replicas against which this machine reports evidence.
fn accused(fleet: &Fleet, machine: u16) -> Vec<u16> {
    let mut accused: Vec<u16> = fleet.report(machine).evidence.iter().map(|proof| proof.accused).collect();
    accused.dedup();
    accused
}

// X4, H15
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn evidence_follows_a_liar_to_its_new_number_until_it_leaves() {
    let mut fleet = Fleet::of(5, Mode::Byzantine).await;
    // Only a leader is caught equivocating, and a leader that stops hands over to the next replica.
    while let Some(leader) =
        (0..4).find(|machine| fleet.report(4).replicas[4].view % 5 == u64::from(*machine))
    {
        fleet.cluster.stop_replica(ReplicaId(leader)).await.unwrap();
        fleet.write(1).await;
        fleet.restart(leader).await;
    }
    fleet.cluster.behave(ReplicaId(4), "equivocate").unwrap();
    fleet.begin_writing(1);
    fleet.until("the liar is caught", || (0..4).all(|machine| accused(&fleet, machine) == [4])).await;
    fleet.end_writing().await;
    fleet.kill(4).await;
    let proof = fleet.report(0).evidence[0].proof.clone();
    let has_proof = |fleet: &Fleet| fleet.report(0).evidence.iter().any(|held| held.proof == proof);

    // The last member takes the free index.
    fleet.change(None, &[1], 0).await;
    assert_eq!((accused(&fleet, 0), has_proof(&fleet)), (vec![1], true));
    fleet.until("the old log is deleted", || !fleet.data(0).join("log").exists()).await;
    fleet.restart(0).await;
    assert_eq!((accused(&fleet, 0), has_proof(&fleet)), (vec![1], true));

    let new = fleet.change(None, &[2], 1).await[0];
    fleet.until("the new member has fetched the evidence", || accused(&fleet, new) == [1]).await;
    fleet.restart(new).await;
    assert_eq!(accused(&fleet, new), [1]);

    // The honest machine that takes the liar's number is not accused.
    fleet.change(None, &[4], 1).await;
    assert_eq!(accused(&fleet, 0), Vec::<u16>::new());
    let report = fleet.cluster.client().await.unwrap().inspect(ReplicaId(0), "evidence").await.unwrap();
    let report: Value = serde_json::from_str(&report).unwrap();
    assert!(report["former_evidence"].as_array().unwrap().iter().any(|held| held["proof"] == proof));
    fleet.assert_nothing_lost().await;
}

/// Stores a proof of about 64 KiB against a member of `committee` on machine 0, and returns its ID.
fn store_large_proof(fleet: &Fleet, committee: &Committee, liar: u16, control_bytes: usize) -> String {
    let key = NodeDir::new(fleet.cluster.home(ReplicaId(liar)).unwrap()).keys().unwrap().consensus;
    let [one, other] = [1, 2].map(|time| {
        let header = Header {
            epoch: Epoch(0),
            view: View(liar.into()),
            sequence: Sequence(1),
            parent: Digest([0; 32]),
            time: WallTime(time),
            leader: ReplicaId(liar),
            batches: BoundedVec::default(),
            payload_root: Digest([0; 32]),
            new_view_digest: None,
            control: Some(Blob::new(vec![0; control_bytes]).unwrap()),
        };
        Box::new(sign_body(&key, &committee.domain(), header))
    });
    let proof = Evidence::Headers(one, other);
    let digits = encode(&proof).iter().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().concat();
    std::fs::write(fleet.data(0).join(format!("evidence-0-{liar}.json")), digits).unwrap();
    proof.id().to_hex()
}

// X4, B1
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn ever_shorter_proofs_do_not_make_a_report_exceed_its_size_limit() {
    let mut fleet = Fleet::of(5, Mode::Byzantine).await;
    let first = fleet.cluster.committee().committee.clone();
    fleet.change(None, &[4], 0).await;
    for batch in [&[(2, 16_384), (3, 16_380)][..], &[(0, 16_376)]] {
        let ids: Vec<_> =
            batch.iter().map(|(liar, bytes)| store_large_proof(&fleet, &first, *liar, *bytes)).collect();
        fleet.restart(0).await;
        let is_listed = |id: &String| fleet.report(1).evidence.iter().any(|proof| proof.id.to_hex() == *id);
        fleet.until("the proofs are fetched", || ids.iter().all(is_listed)).await;
    }
    let digits: usize = fleet.report(1).evidence.iter().map(|proof| proof.proof.len()).sum();
    assert!(digits <= 192 * 1024, "{digits}");
    fleet.cluster.stop().await;
}
