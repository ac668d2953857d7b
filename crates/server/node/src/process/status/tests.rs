//! Tests the JSON form of a status.

use super::{Standing, Status};
use crate::process::ChangeStatus;
use outvote_types::{Digest, Mode};
use serde_json::{Value, json};

fn read(value: Value) -> Status {
    Status::from_json(value.to_string()).unwrap()
}

#[test]
fn a_status_has_names_and_hexadecimal_ids_in_json_and_reads_back_unchanged() {
    let mut change = ChangeStatus::default();
    change.come.push(Default::default());
    let status = Status {
        cluster: Digest([0xab; 32]),
        standing: Standing::Newcomer,
        mode: Mode::Federated,
        changes: vec![change],
        forks: vec![Default::default()],
        replicas: vec![Default::default()],
        evidence: vec![Default::default()],
        ..Status::default()
    };
    let json = json!(status);
    assert_eq!(
        json!([json["cluster"], json["standing"], json["mode"]]),
        json!(["ab".repeat(32), "newcomer", "federated"])
    );
    assert_eq!(read(json), status);
}

#[test]
fn statuses_of_older_and_newer_releases_are_read() {
    let old = read(json!({"n": 4}));
    assert_eq!((old.n, old.standing, old.clocks_agree), (4, Standing::Unknown, true));
    let new = read(json!({"n": 4, "standing": "witness", "shards": [1]}));
    assert_eq!((new.n, new.standing), (4, Standing::Unknown));
}

#[test]
fn a_malformed_value_hides_no_other_value() {
    let status = read(json!({"n": -1, "f": 1, "dated_us": "", "replicas": [7, {"view": [], "executed": 9}]}));
    assert_eq!((status.n, status.f, status.dated_us, status.replicas[1].executed), (0, 1, None, 9));
    for text in ["", "7", "[]", "{"] {
        assert_eq!(Status::from_json(text), None);
    }
}

#[test]
fn an_overlong_list_is_cut_off() {
    assert_eq!(read(json!({"changes": vec![0; 10_000]})).changes.len(), 256);
}
