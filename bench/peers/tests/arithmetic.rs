//! Tests medians, ratios, and parsing the load generator's output.
#![allow(clippy::unwrap_used, reason = "a helper of tests may panic like a test")]

use outvote_peers::bft_comparison::bft_rows;
use outvote_peers::concurrency::{STEPS, concurrency_rows};
use outvote_peers::goals::{Goal, goals};
use outvote_peers::report::{Row, ratios};
use outvote_peers::statistics::{Measurement, Milliseconds, Round, median, medians, ratio};
use outvote_peers::systems::all;
use outvote_peers::workload::{CpuShare, Point, Workload};
use serde_json::json;

fn measure(ops_per_s: f64, p50: f64, p99: f64) -> Measurement {
    Measurement { ops_per_s, latency_ms: Milliseconds { p50, p99 }, ..Measurement::default() }
}

fn point(share: CpuShare, work: Workload, rate: f64) -> Point {
    Point { share, work, measure: measure(rate, 1000.0 / rate, 2.0) }
}

fn round(scale: f64, failovers_ms: Vec<f64>) -> Round {
    Round {
        saturated: measure(1000.0 * scale, 4.0, 9.0),
        one_in_flight: measure(100.0, scale, 2.0 * scale),
        steady: measure(700.0 * scale, 2.0, 5.0 * scale),
        failovers_ms,
        ..Round::default()
    }
}

fn row(name: &str, rounds: Vec<Round>) -> Row {
    let system = all().into_iter().find(|system| system.about.name == name).unwrap();
    Row::new(&system, "1".to_owned(), rounds)
}

#[test]
fn the_median_is_the_middle_one_or_the_mean_of_the_middle_two() {
    assert_eq!(median(&[]), None);
    assert_eq!(median(&[7.0]), Some(7.0));
    assert_eq!(median(&[9.0, 1.0, 2.0]), Some(2.0));
    assert_eq!(median(&[4.0, 1.0, 2.0, 9.0]), Some(3.0));
    assert_eq!(median(&[f64::NAN, 5.0]), Some(5.0));
}

#[test]
fn a_ratio_needs_both_figures_and_something_to_divide_by() {
    assert_eq!(ratio(Some(3.0), Some(2.0)), Some(1.5));
    assert_eq!(ratio(None, Some(2.0)), None);
    assert_eq!(ratio(Some(3.0), Some(0.0)), None);
}

#[test]
fn the_failover_median_covers_the_kills_of_all_rounds() {
    let rounds = [round(1.0, vec![100.0, 300.0]), round(3.0, vec![200.0])];
    let medians = medians(&rounds);
    assert_eq!(medians.failover_ms, Some(200.0));
    assert_eq!(medians.ops_per_s, Some(2000.0));
    assert_eq!(medians.one_in_flight_ms.p50, 2.0);
}

#[test]
fn a_round_in_which_nothing_was_served_counts_among_the_rates() {
    let stalled = Round { saturated: measure(0.0, 0.0, 0.0), ..round(1.0, Vec::new()) };
    let medians = medians(&[round(1.0, Vec::new()), stalled.clone(), stalled]);
    assert_eq!(medians.ops_per_s, Some(0.0));
    assert_eq!(medians.latency_ms, Milliseconds { p50: 4.0, p99: 9.0 });
}

#[test]
fn ratios_divide_ours_by_etcd_with_three_members() {
    let rows = [
        row("outvote", vec![round(2.0, vec![100.0])]),
        row("outvote-envelope", vec![round(10.0, Vec::new())]),
        row("etcd-3", vec![round(1.0, vec![400.0])]),
        row("etcd-4", vec![round(100.0, vec![1.0])]),
    ];
    let ratios = ratios(&rows);
    assert_eq!(ratios.signed_each, Some(2.0));
    assert_eq!(ratios.envelope_50, Some(10.0));
    assert_eq!(ratios.p50_one_in_flight, Some(2.0));
    assert_eq!(ratios.p99_at_70_percent, Some(2.0));
    assert_eq!(ratios.failover, Some(0.25));
}

// A level that only one system measured has no ratio, and a level that neither measured is omitted.
#[test]
fn concurrency_rows_compare_medians() {
    let climbed = |rates: &[f64]| Round {
        points: STEPS.iter().zip(rates).map(|(step, rate)| point(None, step.outvote, *rate)).collect(),
        ..Round::default()
    };
    let ours = row("outvote", vec![climbed(&[10.0, 60.0]), climbed(&[30.0, 80.0]), climbed(&[20.0, 70.0])]);
    let reference = row("etcd-3", vec![climbed(&[40.0])]);
    let rungs = concurrency_rows(Some(&ours), Some(&reference), &[40]);
    let figures =
        rungs.iter().map(|rung| (rung.clients, rung.shared.outvote, rung.shared.etcd, rung.shared.ratio));
    let expected = [("1", Some(20.0), Some(40.0), Some(0.5)), ("16", Some(70.0), None, None)];
    assert_eq!(figures.collect::<Vec<_>>(), expected);
    assert!(rungs.iter().all(|rung| rung.is_met.is_none()), "nothing was measured on a share");
}

#[test]
fn a_concurrency_goal_uses_the_median_ratio_of_the_cpu_shares() {
    let is_met = |ours: [f64; 3]| {
        let climbed = |name, rates: [f64; 3]| {
            let points = [20, 30, 40]
                .into_iter()
                .zip(rates)
                .map(|(share, rate)| point(Some(share), Workload::writers(64), rate));
            let points = points.chain([point(None, Workload::writers(64), 1.0)]).collect();
            row(name, vec![Round { points, ..Round::default() }])
        };
        let (ours, reference) = (climbed("outvote", ours), climbed("etcd-3", [100.0, 200.0, 300.0]));
        concurrency_rows(Some(&ours), Some(&reference), &[20, 30, 40])[0].is_met
    };
    assert_eq!(is_met([100.0, 400.0, 900.0]), Some(true));
    assert_eq!(is_met([900.0, 390.0, 590.0]), Some(false));
}

#[test]
fn bft_systems_are_compared_with_outvote_at_the_same_cpu_share() {
    let held = |scale, saturated, alone| {
        let points = vec![
            point(Some(40), Workload::Saturated, saturated),
            point(Some(40), Workload::writers(1), alone),
        ];
        vec![Round { points, ..round(scale, Vec::new()) }]
    };
    let rows = [
        row("outvote", held(2.0, 900.0, 500.0)),
        row("outvote-7", held(1.0, 1.0, 1.0)),
        row("etcd-3", held(1.0, 1.0, 1.0)),
        row("cometbft-tuned", held(0.5, 300.0, 10.0)),
    ];
    let found = bft_rows(&rows, &[None, Some(40)]);
    let found = found.iter().map(|rival| (rival.name, rival.writes_ratio, rival.wait_ratio, rival.goal));
    let expected = [
        ("outvote", Some(1.0), Some(1.0), None),
        ("cometbft-tuned", Some(4.0), Some(0.25), None),
        ("outvote", Some(1.0), Some(1.0), None),
        ("cometbft-tuned", Some(3.0), Some(50.0), Some(3.0)),
    ];
    assert_eq!(found.collect::<Vec<_>>(), expected);
    assert!(bft_rows(&rows[..3], &[None]).is_empty(), "no other was measured");
}

// Each round has 1,000 writes per second, a p50 of 1 ms and a p99 of 5 ms at 70 % load, each
// multiplied by the scale.
#[test]
fn federated_goals_are_relative_to_other_systems_in_the_same_run() {
    let own = Round { needless_changes: Some(0), ..round(2.0, vec![160.0]) };
    let rows = [
        row("federated-3", vec![own.clone(), Round { needless_changes: Some(1), ..own }]),
        row("federated-3-envelope", vec![round(12.0, Vec::new())]),
        row("outvote", vec![round(1.0, Vec::new())]),
        row("etcd-3", vec![round(1.0, vec![1000.0])]),
    ];
    let told = |goal: &Goal| (goal.allowed(), goal.to_text(goal.measured), goal.is_met);
    let told: Vec<_> = goals(&rows).iter().map(told).collect();
    let expected = [
        ("at least 2", "2.00", Some(true)),
        ("at least 6", "12.00", Some(true)),
        ("at least 1.5", "2.00", Some(true)),
        ("at most 1.1", "2.00", Some(false)),
        ("at most 1.5", "2.00", Some(false)),
        ("at most 150 ms", "160 ms", Some(false)),
        ("at most 0 in all", "1 in all", Some(false)),
    ];
    assert_eq!(told, expected.map(|(allowed, found, met)| (allowed.to_owned(), found.to_owned(), met)));
    let byzantine = &goals(&rows[2..])[0];
    assert_eq!((byzantine.measured, byzantine.byzantine), (None, Some(1.0)));
    assert!(goals(&rows[3..]).is_empty(), "nobody ran of whom they are");
}

#[test]
fn without_etcd_there_is_no_ratio() {
    let rows = [row("outvote", vec![round(2.0, vec![100.0])])];
    assert_eq!(ratios(&rows), outvote_peers::report::Ratios::default());
}

#[test]
fn load_output_is_parsed_unless_a_field_is_missing() {
    let good = json!({"ops_per_s": 12.5, "latency_ms": {"p50": 1.0, "p90": 2.0, "p99": 3.0, "max": 4.0}});
    assert_eq!(Measurement::read(&good).unwrap(), measure(12.5, 1.0, 3.0));
    assert!(Measurement::read(&json!({"ops_per_s": 12.5})).is_err());
}
