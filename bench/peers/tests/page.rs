//! Tests the generated documentation section and the table of systems.
#![allow(clippy::unwrap_used, reason = "a helper of tests may panic like a test")]

use outvote_bench::document::replace_section;
use outvote_peers::page::{BEGIN, END, Section, section, write};
use outvote_peers::report::{PeersReport, Skipped};
use outvote_peers::results::Sample;
use outvote_peers::statistics::{Measurement, Milliseconds};
use outvote_peers::systems::select;
use outvote_peers::workload::{Load, Workload};
use outvote_peers::{Outcome, Plan, Table, locked_version};
use std::path::Path;
use std::process::{Command, Output};

const TABLES: [Table; 6] =
    [Table::Goals, Table::Systems, Table::Latency, Table::Ladder, Table::Reads, Table::GrowingData];

fn plan() -> Plan {
    Plan { rounds: 3, tables: TABLES.into(), ..Plan::full(select(&[]).unwrap()) }
}

/// All systems give the same results, which are 10 % lower in the first round and 10 % higher in
/// the third. Only `cometbft` cannot be installed.
fn report_of(plan: &Plan) -> PeersReport {
    let mut outcome = Outcome::default();
    // The second pass adds the open loops, whose rates depend on the first.
    for _ in 0..2 {
        for load @ Load { system, share, work } in plan.loads(&plan.tables, &outcome.results) {
            if system == "cometbft" || outcome.results.best_setting(load).is_some() {
                continue;
            }
            outcome.versions.insert(system, "1.2.3".to_owned());
            for (round, scale) in (1..).zip([0.9, 1.0, 1.1]) {
                let measure = Measurement {
                    ops_per_s: 12_000.0 * scale,
                    latency_ms: Milliseconds { p50: 2.0 * scale, p99: 20.0 * scale },
                    writes_per_s: 700.0,
                    failover_ms: (work == Workload::Failover).then_some(1700.0),
                    ..Measurement::default()
                };
                let setting = "tuned".to_owned();
                let date = format!("2026-01-0{round}");
                outcome.results.0.push(Sample {
                    system: system.into(),
                    setting,
                    share,
                    work,
                    round,
                    date,
                    measure,
                });
            }
        }
    }
    let missing = select(&["cometbft".to_owned()]).unwrap();
    outcome.skipped.push(Skipped::new(&missing[0], "/tools/bin/go: no Go | here".to_owned()));
    PeersReport::new(plan, outcome, "2 cores".into(), "cargo xtask bench peers".into(), "2026-01-03".into())
}

fn report() -> PeersReport {
    report_of(&plan())
}

/// Returns a section with each run of white space replaced by one space.
fn words_of(report: &PeersReport, which: Section) -> String {
    section(report, which).split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Creates a page that has only the markers.
fn create_page(docs: &Path) {
    let empty: String =
        Section::ALL.map(Section::markers).map(|(begin, end)| format!("{begin}\n{end}\n")).concat();
    std::fs::write(docs.join("performance.md"), empty).unwrap();
}

#[test]
fn each_row_says_what_it_switches_off() {
    let text = section(&report(), Section::Systems);
    let line = |system: &str| text.lines().find(|line| line.starts_with(&format!("| {system}"))).unwrap();
    assert!(line("Outvote, byzantine").contains("| nothing |"), "{text}");
    assert!(line("Outvote, federated").contains("| checked answers, liars |"), "{text}");
    assert!(line("etcd").contains("client signatures, TLS, checked answers, liars"), "{text}");
    assert!(
        line("etcd").contains("| 12,000 | 10,800 to 13,200 |") && line("etcd").contains("1700 ms"),
        "{text}"
    );
}

#[test]
fn the_terminal_shows_goals_next_to_the_measurements() {
    let text = report().to_text();
    assert!(text.contains("relative to commonware | 1.00 | at least 1.2 | **missed** |"), "{text}");
    assert!(text.contains("maximum load, relative to etcd | 1.00 | at most 1 | met |"), "{text}");
}

#[test]
fn the_manual_shows_no_goals_or_dates() {
    let text = Section::ALL.map(|which| words_of(&report(), which)).join(" ");
    for words in ["goal", "missed", "2026-01"] {
        assert!(!text.contains(words), "{words} in {text}");
    }
}

#[test]
fn the_manual_omits_loads_that_another_table_shows() {
    let systems = section(&report(), Section::Systems);
    assert!(systems.contains("| 40 % of a core each | writes a second |"), "{systems}");
    assert_eq!(systems.matches("| CometBFT (4), tuned |").count(), 1, "{systems}");
}

#[test]
fn the_terminal_shows_every_load_with_its_ranges() {
    let text = report().to_text();
    let rate = "12,000 (10,800 to 13,200)";
    let same = format!("{rate} / {rate} = **1.00**");
    for line in [
        format!("| 16 | {same} | {same} |"),
        format!("| 40 % of a core each | 1,024 | 16 | {same} | {same} | 700 / 700 |"),
        format!("| 40 % of a core each | CometBFT (4), tuned | {rate} | 1.00 |"),
        "| etcd (3) | 6,000 | 2.00 ms (1.80 to 2.20 ms) | 20 ms (18 to 22 ms) |".to_owned(),
    ] {
        assert!(text.contains(&line), "{line} in {text}");
    }
}

#[test]
fn each_factor_of_ten_in_single_client_latency_adds_the_same_length() {
    let mut report = report();
    report.rows.truncate(3);
    for (row, p50) in report.rows.iter_mut().zip([1.0, 10.0, 1000.0]) {
        row.one_in_flight_ms.p50 = p50;
    }
    let docs = tempfile::tempdir().unwrap();
    create_page(docs.path());
    write(&report, docs.path()).unwrap();
    let path = docs.path().join("performance/peers-one-in-flight.svg");
    let chart = std::fs::read_to_string(path).unwrap();
    let bars = chart.lines().filter(|line| line.contains("height=\"16.0\""));
    let lengths: Vec<&str> = bars.filter_map(|bar| bar.split("width=\"").nth(1)?.split('"').next()).collect();
    assert_eq!(lengths, ["100.0", "200.0", "400.0"], "{chart}");
    assert!(chart.contains(">0.1 ms<") && chart.contains(">1,000 ms<"), "{chart}");
}

#[test]
fn a_system_with_several_variants_has_its_version_listed_once() {
    let mut report = report();
    for sample in report.samples.0.iter_mut().filter(|sample| sample.system == "cometbft-tuned") {
        sample.setting = "direct".into();
    }
    let tuned = report.samples.0.iter().filter(|sample| sample.system == "cometbft-tuned");
    let untuned: Vec<_> =
        tuned.map(|sample| Sample { system: "cometbft".into(), ..sample.clone() }).collect();
    report.samples.0.extend(untuned);
    let mut row = report.rows.iter().find(|row| row.name == "cometbft-tuned").unwrap().clone();
    row.name = "cometbft";
    report.rows.push(row);
    let text = words_of(&report, Section::Systems);
    assert!(text.contains("`cometbft-tuned` (`direct`)"), "{text}");
    assert_eq!(["CometBFT 1.2.3", "Outvote 1.2.3"].map(|version| text.matches(version).count()), [1, 1]);
}

#[test]
fn a_section_names_its_rounds_and_the_settings_that_won() {
    let text = words_of(&report(), Section::Systems);
    for words in [
        "Measured by `cargo xtask bench peers` on 2 cores: medians of 3 rounds of 10 s",
        "etcd 1.2.3",
        "`etcd-3` (`tuned`)",
    ] {
        assert!(text.contains(words), "{words} in {text}");
    }
    assert_eq!(text.matches("Outvote 1.2.3").count(), 1, "{text}");
}

#[test]
fn tables_refer_to_the_run_of_the_table_of_systems_until_that_is_measured_again() {
    let docs = tempfile::tempdir().unwrap();
    create_page(docs.path());
    let page_after = |report: &PeersReport| {
        write(report, docs.path()).unwrap();
        std::fs::read_to_string(docs.path().join("performance.md")).unwrap()
    };
    let mut report = report();
    let page = page_after(&report);
    // Two tables come after the table of systems on this page.
    assert_eq!(page.matches("Measured in the same run").count(), 2, "{page}");
    assert_eq!(page_after(&report), page);

    report.plan.tables = vec![Table::Systems];
    report.host = "other-machine".to_owned();
    let page = page_after(&report);
    assert_eq!(page.matches("Measured by").count(), 3, "{page}");
    assert_eq!(page.matches("other-machine").count(), 1, "{page}");
}

#[test]
fn only_the_table_of_systems_describes_the_settings() {
    for which in Section::ALL {
        let text = words_of(&report(), which);
        let is_described = text.contains("`one-thread`: like `tuned`, with `GOMAXPROCS=1`");
        assert_eq!([is_described, text.contains("GOMAXPROCS")], [which == Section::Systems; 2], "{text}");
    }
}

#[test]
fn a_skipped_measurement_is_listed_with_its_reason() {
    let text = words_of(&report_of(&Plan { rounds: 4, is_quick: true, ..plan() }), Section::Systems);
    assert!(text.contains("- `cometbft`: go: no Go \\| here"), "{text}");
    assert!(text.contains("- `etcd-3`, one shared machine, saturated: only 3 of 4 rounds"), "{text}");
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
fn every_chart_in_the_section_is_written() {
    let docs = tempfile::tempdir().unwrap();
    create_page(docs.path());
    write(&report(), docs.path()).unwrap();
    let page = std::fs::read_to_string(docs.path().join("performance.md")).unwrap();
    let same = "12,000 / 12,000 = 1.00";
    for line in [
        format!("| 40 % of a core each | 1,024 | 16 | {same} | {same} | 700 / 700 |"),
        "| CometBFT (4), tuned | 12,000 (10,800 to 13,200) | 2.00 ms (1.80 to 2.20 ms) |".to_owned(),
    ] {
        assert!(page.contains(&line), "{line} in {page}");
    }
    let images = page.lines().filter(|line| line.starts_with("!["));
    let shown: Vec<&str> = images.filter_map(|line| line.split_once("](")?.1.strip_suffix(')')).collect();
    assert_eq!(shown.len(), 4, "{page}");
    for drawing in shown {
        assert!(std::fs::read_to_string(docs.path().join(drawing)).unwrap().starts_with("<svg"), "{drawing}");
    }
}

#[test]
fn the_manual_has_the_markers_of_its_tables() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/performance.md");
    let page = std::fs::read_to_string(&path).unwrap();
    for which in Section::ALL {
        replace_section(&page, which.markers(), "", &path).unwrap();
    }
}

#[test]
fn a_page_without_a_section_of_the_run_is_rejected_and_left_unchanged() {
    let docs = tempfile::tempdir().unwrap();
    let path = docs.path().join("performance.md");
    let page = format!("{BEGIN}\n{END}\n");
    std::fs::write(&path, &page).unwrap();
    assert!(write(&report(), docs.path()).is_err());
    assert_eq!(std::fs::read_to_string(&path).unwrap(), page);
}

#[test]
fn without_cpu_limits_only_the_shared_machine_is_shown_and_the_manual_says_so() {
    let report = report_of(&Plan { shares: Vec::new(), ..plan() });
    assert!(report.to_text().contains("| clients | one shared machine |\n"), "{}", report.to_text());
    let text = words_of(&report, Section::Systems);
    assert!(text.contains("Equal CPU limits were not measured") && !text.contains("of a core"), "{text}");
}

/// Writes a script that stands in for `outvote`. It fails the load with 16 clients and the open
/// loop of 6,000 writes a second, and reports `rate` for the others. It logs its arguments.
fn write_program(folder: &Path, rate: u32) {
    let script = format!(
        r#"echo "$*" >> "$0.calls"
        case "$*" in *"--clients=16 "* | *"--rate=6000"*) echo broken; exit 1;; esac
        echo '{{"ops_per_s": {rate}, "latency_ms": {{"p50": 1, "p99": 2}}}}'"#
    );
    // Write the script from another process: a file cannot be executed while one of our threads has
    // it open for writing.
    let mut made = Command::new("/bin/sh");
    made.args(["-c", r#"printf '#!/bin/sh\n%s\n' "$1" > "$0" && chmod +x "$0""#]);
    assert!(made.arg(folder.join("outvote")).arg(script).status().unwrap().success());
}

/// Runs the benchmark on that script. No other system can be installed.
fn run_in(folder: &Path, options: &[&str]) -> Output {
    let mut run = Command::new(env!("CARGO_BIN_EXE_outvote-peers"));
    run.args(options).args(["--shares", "--program", "outvote", "--results", "results.jsonl"]);
    run.args(["--tools", ".", "--sources", ".", "--docs", "."]).current_dir(folder);
    run.env("PATH", folder.join("nowhere")).env_remove("CARGO").output().unwrap()
}

/// Measures one round of a table that only the terminal shows, so the run needs no page.
fn run_table(option: &str, rate: u32) -> Output {
    let folder = tempfile::tempdir().unwrap();
    write_program(folder.path(), rate);
    let done = run_in(folder.path(), &[option, "--rounds", "1"]);
    assert!(done.status.success(), "{done:?}");
    done
}

#[test]
fn a_load_that_fails_loses_no_other_figure() {
    let done = run_table("--ladder", 77);
    let table = String::from_utf8_lossy(&done.stdout);
    for words in ["| 1 | 77 / not measured |", "| 256 | 77 / not measured |"] {
        assert!(table.contains(words) && !table.contains("| 16 |"), "{words} in {done:?}");
    }
    for words in ["16 writing", "broken", "not run: etcd-3"] {
        assert!(table.contains(words), "{words} in {done:?}");
    }
    assert!(String::from_utf8_lossy(&done.stderr).contains("[0:00 left]"), "{done:?}");
}

#[test]
fn growing_data_is_measured_longer_and_with_each_kind_of_key() {
    let folder = tempfile::tempdir().unwrap();
    write_program(folder.path(), 12_000);
    create_page(folder.path());
    let done = run_in(folder.path(), &["--growing-data", "--rounds", "1", "--seconds", "2"]);
    let calls = std::fs::read_to_string(folder.path().join("outvote.calls")).unwrap();
    for keys in ["fixed", "random", "growing"] {
        let is_call =
            |call: &&str| call.contains("--seconds 12 ") && call.ends_with(&format!("--keys {keys}"));
        assert_eq!(calls.lines().filter(is_call).count(), 2, "{calls} {done:?}");
    }
    let page = std::fs::read_to_string(folder.path().join("performance.md")).unwrap();
    assert!(page.contains("batched automatically | 12,000 | 12,000 | 12,000 |"), "{page}");
}

#[test]
fn a_failed_open_loop_is_reported_as_an_overload() {
    let done = run_table("--latency", 12_000);
    let table = String::from_utf8_lossy(&done.stdout);
    assert!(table.contains("| 6,000 | overloaded |") && !table.contains("broken"), "{done:?}");
    assert!(String::from_utf8_lossy(&done.stderr).contains("broken"), "{done:?}");
}

#[test]
fn an_overload_is_not_listed_as_a_failed_measurement() {
    let mut report = report();
    let reason = "the clients stopped with an error, so this round counts as overloaded";
    report.skipped.push(Skipped::new(&select(&["etcd-3".to_owned()]).unwrap()[0], reason.to_owned()));
    let text = words_of(&report, Section::Systems);
    assert!(!text.contains(reason), "{text}");
}

#[test]
fn a_results_file_is_reused_until_the_program_or_the_duration_changes() {
    let folder = tempfile::tempdir().unwrap();
    write_program(folder.path(), 10_000);
    // Each round has one closed loop and four open loops.
    let measurements = |options: &[&str]| {
        let done = run_in(folder.path(), &[&["--latency", "--only", "outvote"], options].concat());
        assert!(done.status.success(), "{done:?}");
        String::from_utf8_lossy(&done.stderr).matches("] round ").count()
    };
    assert_eq!(measurements(&["--rounds", "1"]), 5);
    assert_eq!(measurements(&["--rounds", "1"]), 0);
    assert_eq!(measurements(&["--rounds", "2"]), 5);
    assert_eq!(measurements(&["--rounds", "1", "--seconds", "3"]), 5);
    write_program(folder.path(), 999);
    assert_eq!(measurements(&["--rounds", "1"]), 4, "1,000 a second is now above the maximum");
}

#[test]
fn a_file_without_results_is_rejected_and_left_unchanged() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("results.jsonl");
    std::fs::write(&path, "notes\n").unwrap();
    let done = run_in(folder.path(), &["--goals"]);
    assert!(!done.status.success() && String::from_utf8_lossy(&done.stderr).contains("line 1"), "{done:?}");
    assert_eq!(std::fs::read_to_string(path).unwrap(), "notes\n");
}

#[test]
fn the_report_has_the_fields_that_scripts_read() {
    let report = serde_json::json!(report());
    for field in ["host", "payload_bytes", "rows", "ratios_to_etcd", "goals", "skipped", "latency", "samples"]
    {
        assert!(!report[field].is_null(), "{field}: {report}");
    }
    for field in ["system", "members", "switched_off", "ops_per_s", "failover_ms"] {
        assert!(!report["rows"][0][field].is_null(), "{field}: {report}");
    }
    assert_eq!(report["payload_bytes"], 256);
    assert_eq!(report["ratios_to_etcd"]["signed_each"], 1.0);
    assert_eq!(report["rows"][0]["ops_per_s"], 12_000.0);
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
fn versions_are_read_from_a_lock_file() {
    let lock = "[[package]]\nname = \"openraft-macros\"\nversion = \"1.0.0\"\n\n[[package]]\nname = \"openraft\"\nversion = \"0.9.25\"\n";
    assert_eq!(locked_version(lock, "openraft").as_deref(), Some("0.9.25"));
    assert_eq!(locked_version(lock, "absent"), None);
}
