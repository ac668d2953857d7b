//! A smoke test of `outvote attack`. It checks that attacks run and are measured, but not the
//! figures.

#![allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]

use outvote_testkit::{Stage, free_ports};
use serde_json::Value;

const PROGRAM: &str = env!("CARGO_BIN_EXE_outvote-laboratory");

/// Performs a short run, and returns its report.
fn measured(stage: &Stage, port: &str) -> Value {
    // Use a rate that any host can sustain, so that only the attack affects the result.
    let done = stage.run(&[
        "attack",
        "--quick",
        "--only",
        "mute,half-valid,greedy-user",
        "--seconds",
        "3",
        "--rate",
        "100",
        "--port",
        port,
        "--write",
        "report",
        "--record",
        "night/attack.json",
        "--output",
        "json",
    ]);
    // A busy host may miss a goal. The command then exits with 1, but still prints the report.
    assert!(done.code == 0 || done.err.contains("missed its goal"), "{done:?}");
    serde_json::from_str(&done.out).unwrap()
}

/// Returns whether both the users and the attackers were active in this row.
fn has_figures(row: &Value) -> bool {
    let figures = ["kept", "baseline_ops_per_s", "attack_ops_per_s", "rss_mib"];
    let idle = |deeds: &Value| deeds.as_str().unwrap().contains(" 0 messages");
    figures.iter().all(|field| row[*field].as_f64().is_some_and(|value| value > 0.0))
        && !row["deeds"].as_array().unwrap().iter().any(idle)
}

#[test]
fn a_short_run_measures_a_mute_replica_and_floods_and_writes_its_page() {
    let stage = Stage::new(PROGRAM);
    let port = free_ports().to_string();
    let report = measured(&stage, &port);
    let rows = report["rows"].as_array().unwrap();
    assert!(rows.iter().all(has_figures), "a row shows no activity: {report}");
    let names: Vec<&str> = rows.iter().map(|row| row["name"].as_str().unwrap()).collect();
    assert_eq!(names, ["mute", "half-valid", "greedy-user"]);
    let liars = rows[0]["liars"].as_array().unwrap();
    assert_eq!(liars.len(), 1, "f of four replicas lie: {report}");
    for crowd in &rows[1..] {
        println!("{}", crowd["deeds"][0].as_str().unwrap());
    }
    let record: Value =
        serde_json::from_slice(&std::fs::read(stage.path("night/attack.json")).unwrap()).unwrap();
    assert!(["R01", "K02", "K17"].iter().all(|row| record["rows"][row]["result"].is_string()), "{record}");
    let page = std::fs::read_to_string(stage.path("report/attacks.md")).unwrap();
    assert!(page.contains("`half-valid`") && stage.path("report/attacks/kept.svg").is_file(), "{page}");
}

#[test]
fn attacks_are_listed_and_unknown_ones_are_usage_errors() {
    let stage = Stage::new(PROGRAM);
    let listed = stage.run(&["attack", "--list"]);
    assert!(
        listed.code == 0 && listed.out.contains("equivocate") && listed.out.contains("K01"),
        "{listed:?}"
    );
    let listed = stage.json(&["attack", "--list", "--only", "mute"]);
    let listed = listed["attacks"].as_array().unwrap();
    assert_eq!((listed.len(), &listed[0]["name"], &listed[0]["row"]), (1, &"mute".into(), &"R01".into()));
    let unknown = stage.run(&["attack", "--only", "nothing"]);
    assert!(unknown.code == 2 && unknown.err.contains("`nothing`") && unknown.out.is_empty(), "{unknown:?}");
}

#[test]
fn an_unwritable_page_is_rejected_before_anything_is_measured() {
    let stage = Stage::new(PROGRAM);
    std::fs::write(stage.path("taken"), "").unwrap();
    for option in ["--write", "--record"] {
        let done = stage.run(&["attack", "--quick", "--only", "mute", option, "taken/docs/attack.json"]);
        assert!(done.code == 1 && done.err.contains("taken/docs") && done.out.is_empty(), "{done:?}");
        assert!(!done.err.contains("measuring"), "{done:?}");
    }
}
