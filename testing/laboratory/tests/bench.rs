//! A smoke test of `outvote bench`. It checks that the report is complete, but not the figures.

#![allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]

use outvote_testkit::cluster::ControlGroup;
use outvote_testkit::{PATIENCE, Running, Stage, free_ports, signal, until};
use serde_json::Value;
use std::fs;
use std::net::{Ipv4Addr, TcpListener};
use std::path::Path;

const PROGRAM: &str = env!("CARGO_BIN_EXE_outvote-laboratory");
/// The report fields that programs rely on, grouped by type.
const NUMBERS: [&str; 11] = [
    "n",
    "payload_bytes",
    "batch_max",
    "envelope_ops",
    "clients",
    "seconds",
    "committed_ops",
    "ops_per_s",
    "rss_mib_max",
    "limit_ops_per_s",
    "fraction_of_limit",
];
const WORDS: [&str; 3] = ["mode", "signatures", "limit_model"];
const PARTS: [(&str, &[&str]); 2] =
    [("latency_ms", &["p50", "p90", "p99", "max"]), ("cpu_seconds", &["replicas", "clients"])];

fn is_positive(value: &Value) -> bool {
    value.as_f64().is_some_and(|value| value > 0.0)
}

/// Returns the CPU time per operation, by category and in total.
fn costs(report: &Value) -> (Vec<f64>, f64) {
    let us = |cost: &Value| cost["user_us"].as_f64().unwrap() + cost["system_us"].as_f64().unwrap();
    (report["costs"].as_array().unwrap().iter().map(us).collect(), report["cpu_us_per_op"].as_f64().unwrap())
}

#[test]
#[ignore = "run `cargo xtask reports`"]
fn a_short_run_measures_real_processes_and_reports_every_field() {
    let stage = Stage::new(PROGRAM);
    let port = free_ports().to_string();
    // The kernel counts CPU time in units of 10 ms, so a shorter run may not show every category.
    let report =
        stage.json(&["bench", "--clients", "4", "--seconds", "5", "--warm-up", "1", "--port", &port]);
    for field in NUMBERS {
        assert!(is_positive(&report[field]), "{field}: {report}");
    }
    for field in WORDS {
        assert!(report[field].as_str().is_some_and(|word| !word.is_empty()), "{field}: {report}");
    }
    for (whole, parts) in PARTS {
        for part in parts {
            assert!(report[whole][part].is_f64(), "{whole}.{part}: {report}");
        }
    }
    // The CPU time of the categories adds up to the total.
    let (costs, whole) = costs(&report);
    assert!(costs.len() > 4 && (costs.iter().sum::<f64>() - whole).abs() < whole / 5.0, "{report}");
    assert_eq!((&report["fsync"], &report["tls"]), (&Value::Bool(true), &Value::Bool(true)));
    assert_eq!((report["n"].as_u64(), report["clients"].as_u64()), (Some(4), Some(4)));
    assert!(report["refused"] == 0 && report["deadlines_passed"].is_u64(), "{report}");
    assert_eq!((&report["mode"], &report["signatures"]), (&"byzantine".into(), &"each".into()));
    // Latencies are positive, and the percentiles are in order.
    let latency = |part: &str| report["latency_ms"][part].as_f64().unwrap();
    assert!(latency("p50") > 0.0 && latency("p50") <= latency("p99") && latency("p99") <= latency("max"));
}

#[test]
#[ignore = "run `cargo xtask reports`"]
fn federated_mode_defaults_to_three_replicas() {
    let stage = Stage::new(PROGRAM);
    let port = free_ports().to_string();
    let options = ["--mode", "federated", "--clients", "4", "--seconds", "1", "--port", &port];
    let report = stage.json(&[&["bench"], &options[..]].concat());
    assert_eq!((report["n"].as_u64(), &report["mode"]), (Some(3), &"federated".into()));
    assert!(is_positive(&report["ops_per_s"]) && report["refused"] == 0, "{report}");
}

#[test]
#[ignore = "run `cargo xtask reports`"]
fn callers_that_share_a_client_are_batched_automatically() {
    let stage = Stage::new(PROGRAM);
    let port = free_ports().to_string();
    // A constant rate keeps this test cheap. Latency covers every scheduled operation, however late
    // it commits, so the result does not depend on the machine's speed.
    let load = ["--signatures", "automatic", "--clients", "32", "--connections", "2", "--rate", "200"];
    let run = ["bench", "--seconds", "1", "--warm-up", "0", "--port", &port];
    let report = stage.json(&[run.as_slice(), &load].concat());
    assert_eq!((&report["signatures"], &report["connections"]), (&"automatic".into(), &2.into()));
    assert!(is_positive(&report["latency_ms"]["p50"]) && report["refused"] == 0, "{report}");
    let done = stage.run(&["bench", "--signatures", "automatic", "--readers", "1"]);
    assert!(done.code == 2 && done.err.contains("only writes"), "{done:?}");
}

#[test]
#[ignore = "run `cargo xtask reports`"]
fn readers_are_measured_while_others_write() {
    let stage = Stage::new(PROGRAM);
    let port = free_ports().to_string();
    let options = ["--readers", "16", "--clients", "1", "--seconds", "2", "--warm-up", "0", "--port", &port];
    let report = stage.json(&[&["bench"], &options[..]].concat());
    assert_eq!((&report["call"], &report["writers"]), (&"read_latest".into(), &1.into()));
    assert!(is_positive(&report["ops_per_s"]) && is_positive(&report["writes_per_s"]), "{report}");
    assert!(is_positive(&report["latency_ms"]["p50"]), "{report}");
}

#[test]
#[ignore = "run `cargo xtask reports`"]
fn failover_is_measured_by_killing_the_leader() {
    let stage = Stage::new(PROGRAM);
    let port = free_ports().to_string();
    let options = ["--mode", "federated", "--kill-leader", "1", "--port", &port];
    let report = stage.json(&[&["bench"], &options[..]].concat());
    assert!(is_positive(&report["failover_ms"]) && report["needless_changes"].is_u64(), "{report}");
}

#[test]
#[ignore = "run `cargo xtask reports`"]
fn every_web_client_sees_every_message() {
    let stage = Stage::new(PROGRAM);
    let port = free_ports().to_string();
    let options = ["--pages", "3", "--rate", "20", "--seconds", "2", "--warm-up", "1", "--port", &port];
    let report = stage.json(&[&["bench"], &options[..]].concat());
    assert!(is_positive(&report["sent"]) && report["unseen"] == 0, "{report}");
    assert!(is_positive(&report["seen_ms"]["p50"]) && is_positive(&report["rss_mib"][1]), "{report}");
    let report = stage.json(&[&["bench", "--pairs", "1"], &options[..]].concat());
    for run in [&report["unsigned"][0], &report["signed"][0]] {
        assert!(
            is_positive(&run["looked_at_percent"]) && is_positive(&run["pages"]["seen_ms"]["p50"]),
            "{report}"
        );
    }
}

#[test]
fn an_impossible_measurement_is_a_usage_error() {
    let stage = Stage::new(PROGRAM);
    for (option, value) in [
        ("--clients", "0"),
        ("--payload", "999999999"),
        ("--replicas", "3"),
        ("--kill-leader", "0"),
        ("--freeze-leader", "0"),
        ("--idle", "0"),
        ("--pages", "0"),
        ("--share", "9"),
        ("--readers", "0"),
        ("--reads", "agreed"),
        ("--seconds", "18446744073709551615"),
    ] {
        let done = stage.run(&["bench", option, value]);
        assert!(done.code == 2 && !done.err.is_empty() && done.out.is_empty(), "{option}: {done:?}");
        assert!(!done.err.contains("are kept in"), "no replica has said anything: {done:?}");
    }
    // Two replicas can run, but cannot survive losing one.
    let done = stage.run(&["bench", "--mode", "federated", "--replicas", "2", "--kill-leader", "1"]);
    assert!(done.code == 2 && done.err.contains("--replicas 3"), "{done:?}");
}

// Faults: F-O09
#[test]
fn a_taken_port_is_reported_without_waiting_for_replicas() {
    let stage = Stage::new(PROGRAM);
    let port = free_ports();
    let _held = TcpListener::bind((Ipv4Addr::LOCALHOST, port + 2)).unwrap();
    let done = stage.run(&["bench", "--seconds", "1", "--port", &port.to_string()]);
    assert!(done.code == 1 && done.err.contains(&format!("port {} is already in use", port + 2)), "{done:?}");
}

#[test]
fn a_stopped_run_leaves_no_directory_and_no_replica_behind() {
    let stage = Stage::new(PROGRAM);
    let port = free_ports();
    let folder = stage.path("temporary");
    fs::create_dir(&folder).unwrap();
    let mut command = stage.command(&["bench", "--warm-up", "600", "--port", &port.to_string()]);
    command.env("TMPDIR", &folder);
    let mut bench = Running::of(command, &stage, ".");
    bench.says(&["warming up"]);
    assert_eq!(fs::read_dir(&folder).unwrap().count(), 1);
    signal(bench.child.id(), "INT");
    let ended = until("it ends", PATIENCE, || bench.child.try_wait().unwrap());
    assert_eq!(ended.code(), Some(130), "as shells have it");
    assert_eq!(fs::read_dir(&folder).unwrap().count(), 0);
    for id in 0..4 {
        TcpListener::bind((Ipv4Addr::LOCALHOST, port + id)).unwrap();
    }
}

#[test]
fn a_cpu_share_puts_each_replica_in_a_cgroup_or_reports_that_it_cannot() {
    let stage = Stage::new(PROGRAM);
    let port = free_ports().to_string();
    let options = ["bench", "--share", "70", "--clients", "1", "--warm-up", "600", "--port", &port];
    if ControlGroup::share("probe", 70).is_err() {
        let done = stage.run(&options);
        assert!(done.code == 1 && done.err.contains("takes a control group"), "{done:?}");
        return;
    }
    let mut bench = Running::of(stage.command(&options), &stage, ".");
    bench.says(&["warming up"]);
    let root = Path::new("/sys/fs/cgroup");
    let pid = bench.child.id();
    let (root, bound) = match root.join("cgroup.controllers").exists() {
        true => (root.to_owned(), "cpu.max"),
        false => (root.join("cpu"), "cpu.cfs_quota_us"),
    };
    let groups = [0, 1, 2, 3].map(|id| root.join(format!("outvote-{pid}-replica-{id}")));
    for (id, group) in groups.iter().enumerate() {
        let read = |file: &str| fs::read_to_string(group.join(file)).unwrap();
        assert_eq!(read(bound).split_whitespace().next(), Some("7000"));
        let inside =
            until("the replica has entered", PATIENCE, || read("cgroup.procs").trim().parse::<u32>().ok());
        until("it is the replica's program", PATIENCE, || {
            let command = fs::read_to_string(format!("/proc/{inside}/cmdline")).unwrap();
            (command.split('\0').nth(1) == Some("start") && command.ends_with(&format!("{id}\0")))
                .then_some(())
        });
    }
    signal(pid, "INT");
    until("it ends", PATIENCE, || bench.child.try_wait().unwrap());
    assert!(groups.iter().all(|group| !group.exists()), "{groups:?}");
}
