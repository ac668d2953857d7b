//! Tests the saved record of each scaling series, and the documentation generated from it.

use outvote_bench::document::{group_digits, replace_section, wrap_text};
use outvote_bench::growth::{
    BEGIN, CatchUpRow, END, HistoryRow, HistorySample, LoadRow, Plan, Record, Records, Rows, ScalingSeries,
    Skipped, section, write,
};
use std::path::Path;

fn load(point: usize) -> LoadRow {
    let command = format!("outvote bench --replicas {point}");
    LoadRow { point, n: point, ops_per_s: 4_321.0, p50_ms: 7.5, p99_ms: 80.0, command, ..LoadRow::default() }
}

fn rows(series: ScalingSeries) -> (Rows, Vec<Skipped>) {
    match series {
        ScalingSeries::History => {
            let sample = |operations| HistorySample {
                operations,
                blocks: 7,
                rss_mib: 90.0,
                ..HistorySample::default()
            };
            let samples = (0..=20).map(|step| sample(step * 1_000)).collect();
            let row =
                HistoryRow { operations: 20_000, samples, restarts_s: vec![1.25], ..HistoryRow::default() };
            (Rows::History(vec![row]), Vec::new())
        }
        ScalingSeries::CatchUp => {
            let samples = vec![(0.1, 0, 90), (0.2, 91, 91)];
            let row = CatchUpRow { times_the_load: 12.5, samples, ..CatchUpRow::default() };
            (Rows::CatchUp(vec![row]), Vec::new())
        }
        _ => {
            let reason = "no port | is free".to_owned();
            (Rows::Loads(vec![load(4), load(31)]), vec![Skipped { point: "64".into(), reason }])
        }
    }
}

fn record(plan: &Plan, series: ScalingSeries) -> Record {
    let (rows, skipped) = rows(series);
    Record::new(plan, series, rows, skipped)
}

fn all(plan: &Plan) -> Records {
    ScalingSeries::ALL.into_iter().map(|series| (series, record(plan, series))).collect()
}

#[test]
fn each_series_shows_its_table_command_and_missing_measurements() {
    let plan = Plan { command: "cargo xtask bench growth".into(), ..Plan::full() };
    let text = section(&all(&plan), "");
    for series in ScalingSeries::ALL {
        assert!(text.contains(&format!("`cargo xtask bench growth --only {}`", series.name())), "{text}");
    }
    for words in ["`outvote bench --replicas 31`", "| 12.5 |", "It needed 1.25 s"] {
        assert!(text.contains(words), "{words}: {text}");
    }
    assert!(text.contains("- `64`: no port \\| is free"), "{text}");
    // Six of the 21 samples are shown: one for each fifth of the history, and the last.
    assert_eq!(text.lines().filter(|line| line.contains("| 90 MiB |")).count(), 6, "{text}");
}

#[test]
fn a_history_that_is_too_short_to_discard_blocks_says_so() {
    let says_so = |blocks| {
        let samples = vec![HistorySample { operations: 20_000, blocks, ..HistorySample::default() }];
        let row = HistoryRow { operations: 20_000, retain_blocks: 100, samples, ..HistoryRow::default() };
        let record = Record::new(&Plan::full(), ScalingSeries::History, Rows::History(vec![row]), Vec::new());
        let text = section(&Records::from([(ScalingSeries::History, record)]), "");
        text.replace('\n', " ").contains("ended before the replicas reached their limit of 100 blocks")
    };
    assert_eq!([99, 101].map(says_so), [true, false]);
}

#[test]
fn a_quick_run_never_replaces_a_full_one() {
    let folder = tempfile::tempdir().unwrap();
    let whole = record(&Plan::full(), ScalingSeries::Members);
    let short = record(&Plan::quick(), ScalingSeries::Members);
    short.keep(folder.path(), ScalingSeries::Members).unwrap();
    assert_eq!(Record::all(folder.path()).unwrap(), Records::from([(ScalingSeries::Members, short.clone())]));
    whole.keep(folder.path(), ScalingSeries::Members).unwrap();
    short.keep(folder.path(), ScalingSeries::Members).unwrap();
    assert_eq!(Record::all(folder.path()).unwrap(), Records::from([(ScalingSeries::Members, whole)]));
    std::fs::write(folder.path().join("batch.json"), "{}").unwrap();
    assert!(Record::all(folder.path()).is_err());
}

#[test]
fn the_section_is_written_between_its_markers_along_with_its_charts() {
    let docs = tempfile::tempdir().unwrap();
    let page = docs.path().join("performance.md");
    std::fs::write(&page, format!("before\n{BEGIN}\nold\n{END}\nafter\n")).unwrap();
    write(&all(&Plan::full()), docs.path()).unwrap();
    let text = std::fs::read_to_string(&page).unwrap();
    assert!(text.starts_with("before\n") && text.ends_with("after\n") && !text.contains("\nold\n"), "{text}");
    let drawings: Vec<&str> = text
        .lines()
        .filter_map(|line| line.strip_prefix("![")?.split_once("](")?.1.strip_suffix(')'))
        .collect();
    assert_eq!(drawings.len(), 10, "{drawings:?}");
    for drawing in drawings {
        let svg = std::fs::read_to_string(docs.path().join(drawing)).unwrap();
        assert!(
            svg.starts_with("<svg") && svg.contains("<polyline") && !svg.contains("NaN"),
            "{drawing}: {svg}"
        );
    }
    std::fs::write(&page, "no markers").unwrap();
    assert!(write(&Records::new(), docs.path()).is_err());
}

#[test]
fn a_series_without_a_record_keeps_its_part_of_the_page() {
    let docs = tempfile::tempdir().unwrap();
    let page = docs.path().join("performance.md");
    std::fs::write(&page, format!("{BEGIN}\n{END}\n")).unwrap();
    let mut records = all(&Plan::full());
    write(&records, docs.path()).unwrap();
    let whole = std::fs::read_to_string(&page).unwrap();
    records.retain(|series, _| *series == ScalingSeries::Members);
    write(&records, docs.path()).unwrap();
    assert_eq!(std::fs::read_to_string(&page).unwrap(), whole);
}

#[test]
fn replacing_a_section_keeps_the_surrounding_text() {
    let page = "a\n<!-- x -->\n\nold\n<!-- y -->\nb\n";
    let fresh = replace_section(page, ("<!-- x -->", "<!-- y -->"), "new\n", Path::new("page.md")).unwrap();
    assert_eq!(fresh, "a\n<!-- x -->\n\nnew\n\n<!-- y -->\nb\n");
}

#[test]
fn lines_are_wrapped_and_commands_stay_whole() {
    let words = ["word"; 18].join(" ");
    assert_eq!(wrap_text(&format!("{words} `a b c d e f`"), "  "), format!("{words}\n  `a b c d e f`"));
    assert_eq!(wrap_text("short", "  "), "short");
}

#[test]
fn a_percent_sign_stays_with_its_number() {
    let words = "x".repeat(97);
    assert_eq!(wrap_text(&format!("{words} 50 %, or less"), ""), format!("{words}\n50 %, or less"));
}

#[test]
fn numbers_are_grouped_by_thousands() {
    assert_eq!(
        [0.0, 12.0, 999.6, 1_234.0, 10_000_000.0].map(group_digits).join(" "),
        "0 12 1,000 1,234 10,000,000"
    );
}

#[test]
fn a_series_is_found_by_its_name() {
    for series in ScalingSeries::ALL {
        assert_eq!(ScalingSeries::named(series.name()), Some(series));
    }
    assert_eq!(ScalingSeries::named("nothing"), None);
}
