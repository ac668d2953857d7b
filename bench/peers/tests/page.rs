//! Tests the generated documentation section and the table of systems.
#![allow(clippy::unwrap_used, reason = "a helper of tests may panic like a test")]

use outvote_bench::document::replace_section;
use outvote_peers::page::{BEGIN, END, LADDER_BEGIN, LADDER_END, READS_BEGIN, READS_END, section, write};
use outvote_peers::report::{PeersReport, Row, Skipped};
use outvote_peers::statistics::{Measurement, Milliseconds, Round};
use outvote_peers::systems::{all, select};
use outvote_peers::workload::{Point, Reads, Workload};
use outvote_peers::{Plan, Table, locked_version};
use std::path::Path;
use std::process::Command;

fn report() -> PeersReport {
    report_of(&Plan::quick())
}

fn report_of(plan: &Plan) -> PeersReport {
    let latency_ms = Milliseconds { p50: 0.93, p99: 17.2 };
    let measure = Measurement { ops_per_s: 12_345.6, latency_ms, writes_per_s: 700.0 };
    let read = Workload::Reads { readers: 1024, writers: 16, reads: Reads::Latest };
    let points =
        |share| [Workload::Saturated, Workload::writers(16), read].map(|work| Point { share, work, measure });
    let round = Round {
        saturated: measure,
        one_in_flight: measure,
        steady: measure,
        failovers_ms: vec![1700.0],
        needless_changes: Some(0),
        points: [points(None), points(Some(40))].concat(),
        remark: None,
    };
    let all = all();
    let skipped = all.iter().find(|system| system.about.name == "cometbft").unwrap();
    let rows = all.iter().filter(|system| system.about.name != "cometbft");
    let rows = rows.map(|system| Row::new(system, "1.2.3".to_owned(), vec![round.clone()])).collect();
    let skipped = vec![Skipped::new(skipped, "/tools/bin/go: no Go | here".to_owned())];
    PeersReport::new(
        plan,
        (rows, skipped),
        "2 cores".to_owned(),
        "cargo xtask bench peers --quick".to_owned(),
        "2026-01-01".to_owned(),
    )
}

#[test]
fn each_row_says_what_it_switches_off() {
    let text = section(&report());
    let line = |system: &str| text.lines().find(|line| line.starts_with(&format!("| {system}"))).unwrap();
    assert!(line("Outvote, byzantine").contains("| nothing |"), "{text}");
    assert!(line("Outvote, federated").contains("| checked answers, liars |"), "{text}");
    assert!(line("etcd").contains("client signatures, TLS, checked answers, liars"), "{text}");
    assert!(line("etcd").contains("| 12,346 |") && line("etcd").contains("1700 ms"), "{text}");
}

#[test]
fn goals_are_shown_next_to_the_measurements() {
    let text = section(&report());
    assert!(text.contains("| 1.00 | at least 2 | **missed** | 1.00 |"), "{text}");
    assert!(text.contains("| 1.00 | at most 1.1 | met | 1.00 |"), "{text}");
}

#[test]
fn what_did_not_run_is_named_with_its_reason() {
    let text = section(&report());
    assert!(text.contains("- `cometbft`: go: no Go \\| here"), "{text}");
    assert!(text.contains("A quick run"), "{text}");
}

// With an empty `PATH`, no system can be installed.
#[test]
fn a_run_that_measures_nothing_fails() {
    let folder = tempfile::tempdir().unwrap();
    let mut run = Command::new(env!("CARGO_BIN_EXE_outvote-peers"));
    run.args(["--only", "etcd", "--program", "nobody", "--tools"]).arg(folder.path());
    run.arg("--sources").arg(folder.path()).env("PATH", folder.path().join("nowhere"));
    let done = run.output().unwrap();
    let said = String::from_utf8_lossy(&done.stdout);
    assert!(said.contains("not run: etcd-3") && !done.status.success(), "{said}");
}

#[test]
fn only_the_text_between_the_markers_is_replaced() {
    let page = format!("# Page\n\nbefore\n\n{BEGIN}\nold\n{END}\n\nafter\n");
    let fresh = replace_section(&page, (BEGIN, END), "new\n", Path::new("page.md")).unwrap();
    assert_eq!(fresh, format!("# Page\n\nbefore\n\n{BEGIN}\n\nnew\n\n{END}\n\nafter\n"));
    assert_eq!(replace_section(&fresh, (BEGIN, END), "new\n", Path::new("page.md")).unwrap(), fresh);
    assert!(replace_section("# Page\n", (BEGIN, END), "new\n", Path::new("page.md")).is_err());
}

#[test]
fn every_drawing_that_the_section_shows_is_written() {
    let docs = tempfile::tempdir().unwrap();
    let empty = format!("{LADDER_BEGIN}\n{LADDER_END}\n{READS_BEGIN}\n{READS_END}\n{BEGIN}\n{END}\n");
    std::fs::create_dir(docs.path().join("reference")).unwrap();
    std::fs::write(docs.path().join("reference/benchmarks.md"), empty).unwrap();
    for table in [Table::Systems, Table::Ladder, Table::Reads] {
        write(&report_of(&Plan { table, shares: table.shares(), ..Plan::quick() }), docs.path()).unwrap();
    }
    let page = std::fs::read_to_string(docs.path().join("reference/benchmarks.md")).unwrap();
    let same = "12,346 / 12,346 = **1.00**";
    for line in [
        format!("| 16 | {same} | not measured | not measured | {same} | 2.5: missed |"),
        format!("| 40 % of a core each | 1,024 | 16 | {same} | not measured | 700 / 700 |"),
        "| 40 % of a core each | CometBFT (4), tuned | 12,346 | 1.00 | 3: missed |".to_owned(),
    ] {
        assert!(page.contains(&line), "{line} in {page}");
    }
    let shown: Vec<&str> = page.split("](").skip(1).filter_map(|rest| rest.split(')').next()).collect();
    assert_eq!(shown.len(), 6, "{page}");
    for drawing in shown {
        assert!(
            std::fs::read_to_string(docs.path().join("reference").join(drawing)).unwrap().starts_with("<svg"),
            "{drawing}"
        );
    }
}

#[test]
fn without_control_groups_the_ladder_has_the_shared_machine_alone_and_says_why() {
    let text = section(&report_of(&Plan { table: Table::Ladder, shares: Vec::new(), ..Plan::quick() }));
    assert!(
        text.starts_with("| clients | one shared machine |\n") && text.contains("no control groups"),
        "{text}"
    );
}

// A script stands in for `outvote`. It fails one load and reports results for the others. etcd
// cannot be installed.
#[test]
fn a_load_that_fails_loses_no_other_figure() {
    let folder = tempfile::tempdir().unwrap();
    let script = r#"case "$*" in *"--clients=16 "*) echo broken; exit 1;; esac
        echo '{"ops_per_s": 77, "latency_ms": {"p50": 1, "p99": 2}}'"#;
    let program = folder.path().join("outvote");
    // Write the script from another process: a file cannot be executed while one of our threads has
    // it open for writing.
    let mut made = Command::new("/bin/sh");
    made.args(["-c", r#"printf '#!/bin/sh\n%s\n' "$1" > "$0" && chmod +x "$0""#]).arg(&program).arg(script);
    assert!(made.status().unwrap().success());
    std::fs::create_dir(folder.path().join("reference")).unwrap();
    std::fs::write(folder.path().join("reference/benchmarks.md"), format!("{LADDER_BEGIN}\n{LADDER_END}\n"))
        .unwrap();
    let mut run = Command::new(env!("CARGO_BIN_EXE_outvote-peers"));
    run.args(["--ladder", "--rounds", "1", "--program"])
        .arg(program)
        .env("PATH", folder.path().join("nowhere"));
    for option in ["--tools", "--sources", "--docs"] {
        run.arg(option).arg(folder.path());
    }
    let done = run.output().unwrap();
    let page = std::fs::read_to_string(folder.path().join("reference/benchmarks.md")).unwrap();
    for words in
        ["| 1 | 77 / not measured |", "| 256 | 77 / not measured |", "16 writing", "broken", "`etcd-3`"]
    {
        assert!(page.contains(words) && !page.contains("| 16 |"), "{words} in {page}: {done:?}");
    }
    assert!(String::from_utf8_lossy(&done.stderr).contains("[0:00 left]"), "{done:?}");
}

#[test]
fn the_report_has_the_fields_that_scripts_read() {
    let report = serde_json::json!(report());
    for field in ["host", "payload_bytes", "rows", "ratios_to_etcd", "goals", "skipped"] {
        assert!(!report[field].is_null(), "{field}: {report}");
    }
    for field in ["system", "members", "switched_off", "ops_per_s", "failover_ms"] {
        assert!(!report["rows"][0][field].is_null(), "{field}: {report}");
    }
    assert_eq!(report["payload_bytes"], 256);
    assert_eq!(report["ratios_to_etcd"]["signed_each"], 1.0);
    assert!(report["rows"][0]["latency_ms"]["p99"].is_f64());
}

#[test]
fn systems_are_selected_by_name_or_prefix() {
    let names = |only: &[&str]| {
        let only: Vec<String> = only.iter().map(|name| (*name).to_owned()).collect();
        select(&only).map(|found| found.iter().map(|system| system.about.name).collect::<Vec<_>>())
    };
    assert_eq!(names(&["etcd"]).unwrap(), ["etcd-3", "etcd-4"]);
    assert!(names(&[]).unwrap().contains(&"commonware"));
    assert_eq!(names(&["etcd-4", "outvote-envelope"]).unwrap(), ["outvote-envelope", "etcd-4"]);
    assert_eq!(names(&["outvote", "Federated-3"]).unwrap(), ["federated-3", "outvote"]);
    assert_eq!(names(&["federated"]).unwrap().len(), 5);
    let usual = names(&[]).unwrap();
    assert!(
        usual.contains(&"openraft-3") && usual.contains(&"cometbft") && !usual.contains(&"etcd-4"),
        "{usual:?}"
    );
    assert!(names(&["zookeeper"]).unwrap_err().to_string().contains("etcd-3"));
}

#[test]
fn versions_are_read_from_a_lock() {
    let lock = "[[package]]\nname = \"openraft-macros\"\nversion = \"1.0.0\"\n\n[[package]]\nname = \"openraft\"\nversion = \"0.9.25\"\n";
    assert_eq!(locked_version(lock, "openraft").as_deref(), Some("0.9.25"));
    assert_eq!(locked_version(lock, "absent"), None);
}
