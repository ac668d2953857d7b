//! Tests the merging of statuses from newer and lying replicas.

use super::*;
use crate::blob_status;
use outvote::KeyPair;
use outvote::committee::{Member, MemberEntry, Parameters};
use serde_json::{Value, json};

fn committee() -> CommitteeFile {
    let key = |seed| KeyPair::from_seed([seed; 32]).public_key();
    let entry = |id: u8| MemberEntry {
        member: Member { consensus_key: key(id), link_key: key(id + 4) },
        address: format!("127.0.0.1:410{id}"),
    };
    CommitteeFile::create_in(
        outvote::Mode::Byzantine,
        (0..4).map(entry).collect(),
        [1; 32],
        false,
        Parameters::default(),
    )
    .unwrap()
}

async fn merged(responses: &[Value]) -> ClusterStatus {
    let responses = responses.iter().map(|response| StatusResponse::parse(&response.to_string()));
    merge(&outvote_transport::Connector::default(), &committee(), responses.collect()).await.unwrap()
}

#[tokio::test]
async fn a_replica_without_a_usable_response_is_printed_as_offline() {
    let offline = json!({
        "id": 0, "pid": 0, "address": "127.0.0.1:4100", "name": "", "reachable": false, "leader": false,
        "view": 0, "committed": 0, "executed": 0, "stable_checkpoint": 0, "state_digest": "",
        "state_digest_at": 0, "sitting_out": false, "behaviour": "", "may_vote": null, "cannot_reach": [],
        "reached_by": [], "other_cluster": "", "twin_met_by": [], "clock_ahead_us": null,
        "clock_wrong": false, "standing": null, "away_since_us": null, "replaced_at_us": null,
    });
    for response in [json!(7), json!({}), json!({"replicas": [7]})] {
        assert_eq!(json!(merged(&[response]).await.replicas[0]), offline);
    }
}

#[tokio::test]
async fn fields_of_a_newer_release_reach_the_json_output() {
    let blobs = json!({"stored": 2, "archived": 1});
    let report = merged(&[json!({"replicas": [{"reachable": true, "load": 3}], "blobs": blobs})]).await;
    let shown = json!(report.replicas[0]);
    assert_eq!([&shown["load"], &shown["blobs"]], [&json!(3), &blobs]);
}

#[tokio::test]
async fn a_replica_that_still_counts_its_blobs_differs_from_a_release_without_blobs() {
    let replicas = vec![json!({"reachable": true}); 4];
    let with = |blobs| json!({"replicas": replicas, "blobs": blobs});
    let report =
        merged(&[with(json!({"stored": 1})), with(Value::Null), json!({"replicas": replicas})]).await;
    let warnings = blob_status::removal_warnings(&report, &[0]);
    assert!(matches!(&warnings[..], [only] if only.starts_with("replica 1 stays")), "{warnings:?}");
}

#[tokio::test]
async fn a_liar_can_neither_set_the_findings_about_itself_nor_speak_for_another_replica() {
    let own = json!({"id": 3, "reachable": true, "name": "ada", "clock_wrong": true, "twin_met_by": [2]});
    let report = merged(&[json!({"me": 3, "replicas": [own, {"twins_met": 1}]})]).await;
    let shown = json!(report.replicas[0]);
    let findings = ["id", "name", "clock_wrong", "twin_met_by"].map(|field| &shown[field]);
    assert_eq!(json!(findings), json!([0, "", false, []]));
    assert_eq!(report.replicas[1].twin_met_by, [0]);
}

#[tokio::test]
async fn a_change_or_a_fork_needs_more_than_f_reporters_however_often_one_repeats_it() {
    let change = json!({"id": "7c".repeat(32)});
    let fork = json!({"epoch": 1});
    let digest = committee().committee.config_digest().to_hex();
    let claim = json!({"committee": digest, "changes": [change, change], "forks": [fork, fork]});
    for (reporters, shown) in [(1, 0), (2, 1)] {
        let report = merged(&vec![claim.clone(); reporters]).await;
        assert_eq!((report.changes.len(), report.forks.len()), (shown, shown));
    }
}

#[tokio::test]
async fn one_liar_neither_invents_an_approval_nor_hides_why_a_change_waits() {
    let report = |approved_by: [u16; 3], reason: &str| {
        let learner = json!({"waits_for": reason, "remedy": reason});
        let change = json!({
            "id": "7c".repeat(32), "approved_by": approved_by, "waits_for": reason, "remedy": reason, "come": [learner],
        });
        json!({"committee": committee().committee.config_digest().to_hex(), "changes": [change]})
    };
    for liar in 0..4 {
        let mut reports = vec![report([0, 1, 2], "true"); 4];
        reports[liar] = report([0, 1, 3], "false");
        let change = &merged(&reports).await.changes[0];
        assert_eq!(change.approved_by, [0, 1, 2], "replica {liar} lies");
        assert_eq!([&change.waits_for, &change.remedy, &change.come[0].remedy], ["true"; 3]);
    }
}
