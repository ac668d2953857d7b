//! The library benchmark's ratios, and a very short run of all its variants.

use outvote_bench::library::{Clusters, LibraryReport, Plan, Round, measure, watched_scan};
use std::time::Duration;

#[test]
fn each_ratio_compares_measurements_from_the_same_round() {
    let round = |speed: f64, execute: f64| Round {
        submit_ops_per_s: 0.125 * speed,
        execute_ops_per_s: execute * speed,
        by_hand_ops_per_s: speed,
        bytes_ops_per_s: speed,
        typed_ops_per_s: 0.75 * speed,
        submit_p50_ms: 2.0,
        execute_p50_ms: 2.5,
    };
    let rounds = vec![round(1000.0, 1.25), round(2000.0, 0.5), round(4000.0, 1.0)];
    let report = LibraryReport::new(Plan::with_rounds(3), rounds, (0.0, 0.0));
    let ratios: Vec<_> = report.comparisons.iter().map(|row| (row.ratio, row.is_met)).collect();
    assert_eq!(ratios, [(0.125, None), (1.0, Some(true)), (1.25, Some(false)), (0.75, Some(false))]);
    let text = report.to_text();
    assert!(text.contains("| 100.0 % | 50.0 % to 125.0 % | at least 90 %: met |"), "{text}");
}

#[test]
fn every_variant_executes_its_commands() {
    let clusters = Clusters::start().unwrap();
    let plan = Plan { rounds: 1, tasks: 50, phase: Duration::ZERO };
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let report = runtime.block_on(measure(&clusters, plan, &|_| ())).unwrap();
    clusters.stop();
    assert_eq!(report.rounds.len(), 1);
    assert!(report.comparisons.iter().all(|row| row.ratio.is_normal()), "{report:?}");
}

#[test]
fn the_watched_scan_runs_with_and_without_query_threads() {
    let measuring = watched_scan::measure(10, Duration::ZERO);
    let variants = tokio::runtime::Runtime::new().unwrap().block_on(measuring).unwrap();
    assert!(variants.len() == 2 && variants.iter().all(|variant| variant.searches > 0), "{variants:?}");
}
