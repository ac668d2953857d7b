//! Tests the choice of settings and loads, the figures, the goals, and parsing the load generator's
//! output.
#![allow(clippy::unwrap_used, reason = "a helper of tests may panic like a test")]

use outvote_peers::bft_comparison::bft_rows;
use outvote_peers::concurrency::{STEPS, concurrency_rows};
use outvote_peers::goals::goals;
use outvote_peers::latency::{points, rates};
use outvote_peers::results::{P50, Results, Sample, THROUGHPUT};
use outvote_peers::statistics::{Figure, Measurement, Milliseconds, median, ratio};
use outvote_peers::systems::names::{COMETBFT_TUNED, COMMONWARE, EACH, REFERENCE, SHARED};
use outvote_peers::systems::select;
use outvote_peers::workload::{Load, Workload};
use outvote_peers::{Plan, Table};
use serde_json::json;

fn measure(ops_per_s: f64, p50: f64, p99: f64) -> Measurement {
    Measurement { ops_per_s, latency_ms: Milliseconds { p50, p99 }, ..Measurement::default() }
}

fn sample(Load { system, share, work }: Load, setting: &str, round: usize, measure: Measurement) -> Sample {
    Sample {
        system: system.into(),
        setting: setting.into(),
        share,
        work,
        round,
        date: String::new(),
        measure,
    }
}

/// Adds one round for each measurement.
fn add(results: &mut Results, load: Load, rounds: impl IntoIterator<Item = Measurement>) {
    results
        .0
        .extend(rounds.into_iter().zip(1..).map(|(measure, round)| sample(load, "default", round, measure)));
}

/// Adds one round for each throughput.
fn add_rates(results: &mut Results, load: Load, rates: &[f64]) {
    add(results, load, rates.iter().map(|rate| measure(*rate, 1000.0 / rate, 2.0)));
}

const fn saturated(system: &'static str) -> Load {
    Load::new(system, None, Workload::Saturated)
}

const fn offered(system: &'static str, rate: u64) -> Load {
    Load::new(system, None, Workload::Offered { rate })
}

#[test]
fn the_median_is_the_middle_one_or_the_mean_of_the_middle_two() {
    assert_eq!(median(&[]), None);
    assert_eq!(median(&[7.0]), Some(7.0));
    assert_eq!(median(&[9.0, 1.0, 2.0]), Some(2.0));
    assert_eq!(median(&[4.0, 1.0, 2.0, 9.0]), Some(3.0));
    assert_eq!(median(&[f64::NAN, 5.0]), Some(5.0));
    assert_eq!(median(&[f64::INFINITY, 1.0, 5.0]), Some(5.0));
}

#[test]
fn a_ratio_needs_both_figures_and_a_nonzero_divisor() {
    assert_eq!(ratio(Some(3.0), Some(2.0)), Some(1.5));
    assert_eq!(ratio(None, Some(2.0)), None);
    assert_eq!(ratio(Some(3.0), Some(0.0)), None);
    assert_eq!(ratio(Some(3.0), Some(f64::INFINITY)), None);
}

#[test]
fn the_best_setting_is_found_in_two_rounds_and_is_the_one_reported() {
    let load = saturated(REFERENCE);
    let settings = ["slow", "lucky", "best"];
    let rate = |setting, round| match (setting, round) {
        ("slow", _) => 80.0,
        ("lucky", 1) => 100.0,
        ("lucky", _) => 85.0,
        // A bad round must not bring back a setting that has already lost.
        (_, 3 | 4) => 60.0,
        _ => 95.0,
    };
    let mut results = Results::default();
    let mut measured = Vec::new();
    for round in 1..=5 {
        let due = results.missing(load, round, &settings);
        results.0.extend(
            due.iter().map(|setting| sample(load, setting, round, measure(rate(setting, round), 1.0, 2.0))),
        );
        measured.push(due.join(" "));
    }
    assert_eq!(measured, ["slow lucky best", "lucky best", "best", "best", "best"]);
    assert!((1..=5).all(|round| results.missing(load, round, &settings).is_empty()));
    assert_eq!(results.best_setting(load), Some("best"));
    assert_eq!(results.figure(load, THROUGHPUT), Some(Figure { value: 95.0, lowest: 60.0, highest: 95.0 }));
}

#[test]
fn an_open_loop_prefers_the_lowest_p99_without_failures_and_a_failover_the_shortest_time() {
    let open = offered(REFERENCE, 1000);
    let killed = Load::new(REFERENCE, None, Workload::Failover);
    let failover = |ms| Measurement { failover_ms: Some(ms), ..Measurement::default() };
    let results = Results(vec![
        sample(open, "busy", 1, measure(1001.0, 1.0, 9.0)),
        sample(open, "dropping", 1, Measurement { failed: 1, ..measure(1000.0, 1.0, 2.0) }),
        sample(open, "steady", 1, measure(999.0, 2.0, 5.0)),
        sample(killed, "patient", 1, failover(1200.0)),
        sample(killed, "quick", 1, failover(600.0)),
    ]);
    assert_eq!([open, killed].map(|load| results.best_setting(load)), [Some("steady"), Some("quick")]);
}

#[test]
fn a_round_in_which_nothing_was_served_counts_among_the_rates_but_has_no_latency() {
    let mut results = Results::default();
    let stalled = measure(0.0, 0.0, 0.0);
    add(&mut results, saturated(EACH), [measure(1000.0, 4.0, 9.0), stalled, stalled]);
    let figures = [THROUGHPUT, P50].map(|pick| results.figure(saturated(EACH), pick).unwrap().value);
    assert_eq!(figures, [0.0, 4.0]);
}

#[test]
fn a_ratio_divides_the_medians_and_its_range_compares_within_each_round() {
    let mut results = Results::default();
    add_rates(&mut results, saturated(EACH), &[100.0, 300.0, 800.0]);
    add_rates(&mut results, saturated(REFERENCE), &[100.0, 100.0, 200.0]);
    let found = results.ratio([saturated(EACH), saturated(REFERENCE)], THROUGHPUT);
    assert_eq!(found, Some(Figure { value: 3.0, lowest: 1.0, highest: 4.0 }));
    assert_eq!(results.ratio([saturated(EACH), saturated(COMMONWARE)], THROUGHPUT), None);
}

// A level that only one system measured has no ratio, and a level that neither measured is omitted.
#[test]
fn concurrency_rows_compare_medians() {
    let mut results = Results::default();
    add_rates(&mut results, STEPS[0].loads(None)[0], &[10.0, 30.0, 20.0]);
    add_rates(&mut results, STEPS[1].loads(None)[0], &[60.0, 80.0, 70.0]);
    add_rates(&mut results, STEPS[0].loads(None)[1], &[40.0]);
    let rungs = concurrency_rows(&results, &[40]);
    let figures = rungs.iter().map(|rung| {
        (
            rung.clients,
            [rung.shared.outvote, rung.shared.etcd, rung.shared.ratio].map(|figure| figure.map(f64::from)),
        )
    });
    let expected = [("1", [Some(20.0), Some(40.0), Some(0.5)]), ("16", [Some(70.0), None, None])];
    assert_eq!(figures.collect::<Vec<_>>(), expected);
}

#[test]
fn bft_systems_are_compared_with_outvote_at_the_same_cpu_share() {
    let mut results = Results::default();
    let mut add_system = |system, share, most, alone| {
        add_rates(&mut results, Load::new(system, share, Workload::Saturated), &[most]);
        add_rates(&mut results, Load::new(system, share, Workload::writers(1)), &[alone]);
    };
    add_system(EACH, None, 2000.0, 500.0);
    add_system(EACH, Some(40), 900.0, 500.0);
    add_system(REFERENCE, None, 1.0, 1.0);
    add_system(COMETBFT_TUNED, Some(40), 300.0, 10.0);
    let found = bft_rows(&results, &[None, Some(40)]);
    let found =
        found.iter().map(|row| (row.name, row.writes_ratio.unwrap().value, row.wait_ratio.unwrap().value));
    assert_eq!(found.collect::<Vec<_>>(), [(EACH, 1.0, 1.0), (EACH, 1.0, 1.0), (COMETBFT_TUNED, 3.0, 50.0)]);
    assert!(bft_rows(&results, &[None]).is_empty(), "no other BFT system was measured there");
}

#[test]
fn systems_are_offered_the_same_loads_up_to_their_own_maximum() {
    let mut results = Results::default();
    for (system, maximum) in [(REFERENCE, 8000.0), (EACH, 20_000.0), (COMETBFT_TUNED, 2000.0)] {
        add_rates(&mut results, saturated(system), &[maximum]);
    }
    assert_eq!(rates(&results, REFERENCE), [1000, 4000, 6000, 7200]);
    assert_eq!(rates(&results, EACH), [1000, 4000, 10_000, 15_000, 18_000]);
    assert_eq!(rates(&results, COMETBFT_TUNED), [1000, 1500, 1800]);
    assert!(rates(&results, COMMONWARE).is_empty());
}

#[test]
fn a_round_with_failed_writes_counts_as_infinitely_slow() {
    let mut results = Results::default();
    let failing = Measurement { failed: 3, ..measure(1.0, 1.0, 1.0) };
    add_rates(&mut results, saturated(REFERENCE), &[8000.0]);
    add(&mut results, offered(REFERENCE, 1000), [measure(1.0, 1.0, 4.0), failing, measure(1.0, 1.0, 6.0)]);
    add(&mut results, offered(REFERENCE, 4000), [failing, failing, measure(1.0, 1.0, 6.0)]);
    add(&mut results, offered(EACH, 4000), [measure(1.0, 1.0, 6.0)]);
    let found: Vec<_> = points(&results).iter().map(|point| (point.rate, point.p99_ms.value)).collect();
    assert_eq!(found, [(1000, 6.0), (4000, f64::INFINITY)]);
    assert_eq!(goals(&[], &results)[6].is_met, None, "an overloaded etcd is no win");
}

#[test]
fn each_goal_is_decided_by_its_own_pair_of_loads() {
    let mut results = Results::default();
    let limited = |system| Load { share: Some(40), ..saturated(system) };
    for (load, rate) in [
        (saturated(SHARED), 72_000.0),
        (saturated(COMMONWARE), 60_000.0),
        (saturated(REFERENCE), 8000.0),
        (limited(EACH), 10_000.0),
        (limited(COMETBFT_TUNED), 4000.0),
    ] {
        add_rates(&mut results, load, &[rate]);
    }
    for (step, ours) in STEPS.iter().zip([80.0, 220.0, 210.0, 260.0, 190.0]) {
        let [outvote, etcd] = step.loads(Some(40));
        add_rates(&mut results, outvote, &[ours]);
        add_rates(&mut results, etcd, &[100.0]);
    }
    add(&mut results, offered(EACH, 4000), [measure(4000.0, 3.0, 9.0)]);
    add(&mut results, offered(REFERENCE, 4000), [measure(4000.0, 2.0, 12.0)]);
    add(&mut results, offered(EACH, 1000), [measure(1000.0, 3.0, 9.0)]);
    add(&mut results, offered(REFERENCE, 1000), [measure(1000.0, 2.0, 6.0)]);
    let found = goals(&[40], &results);
    let ratios: Vec<_> = found.iter().map(|goal| goal.measured.unwrap().value).collect();
    assert_eq!(ratios, [1.2, 0.8, 2.2, 2.1, 2.6, 1.9, 0.75, 2.5, 1.5]);
    let verdicts: Vec<_> = found.iter().map(|goal| goal.is_met.unwrap()).collect();
    assert_eq!(verdicts, [true, false, true, false, true, false, true, false, false]);
    // The table of goals measures these loads and no others.
    let loads = Plan::full(select(&[]).unwrap()).loads(&[Table::Goals], &results);
    assert_eq!(loads.len(), results.0.len());
    assert!(loads.iter().all(|load| results.best_setting(*load).is_some()));
    assert_eq!(goals(&[], &results).iter().filter(|goal| goal.is_met.is_some()).count(), 3);
}

#[test]
fn with_several_cpu_limits_a_goal_uses_the_median_ratio_and_needs_all_of_them() {
    let mut results = Results::default();
    for (share, ours) in [(20, 900.0), (30, 200.0), (40, 210.0)] {
        let [outvote, etcd] = STEPS[2].loads(Some(share));
        add_rates(&mut results, outvote, &[ours]);
        add_rates(&mut results, etcd, &[100.0]);
    }
    let goal = &goals(&[20, 30, 40], &results)[3];
    assert_eq!(
        (goal.measured, goal.is_met),
        (Some(Figure { value: 2.1, lowest: 2.0, highest: 9.0 }), Some(false))
    );
    assert_eq!(goals(&[20, 50], &results)[3].is_met, None);
}

#[test]
fn load_output_is_parsed_unless_a_field_is_missing() {
    let mut good = json!({"ops_per_s": 12.5, "latency_ms": {"p50": 1.0, "p90": 2.0, "p99": 3.0, "max": 4.0}});
    assert_eq!(Measurement::read(&good).unwrap(), measure(12.5, 1.0, 3.0));
    for (field, count) in [("refused", 2), ("failed_ops", 3)] {
        good[field] = count.into();
        assert_eq!(Measurement::read(&good).unwrap().failed, count);
    }
    assert_eq!(Measurement::read(&json!({"failover_ms": 61.0})).unwrap().failover_ms, Some(61.0));
    assert!(Measurement::read(&json!({"ops_per_s": 12.5})).is_err());
}
