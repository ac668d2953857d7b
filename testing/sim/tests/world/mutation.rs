//! Tests liars that occasionally change one field of a message and sign it correctly. Scenario 30.
//! Q4, N16

use outvote_adversary::mutator::{MutationCounts, all_mutations};
use outvote_sim::campaign::cores;
use outvote_sim::mutation::{MutationScenario, Options, campaign, fixtures, run_scenario};
use std::collections::BTreeSet;

// Faults: F-R03, F-R05, F-R06, F-R12, F-R13, F-R26, F-L01, F-L02, F-L07, F-L11
#[test]
#[ignore = "slow"]
fn mutated_messages_neither_fork_nor_stop_four_or_seven_replicas() {
    let options = Options { replicas: None, first_seed: 0, count: Some(2_500), time: None, jobs: cores() };
    let report = campaign(&options, |_| ()).unwrap();
    let first = report
        .failures
        .first()
        .map(|(scenario, name, words)| format!("{}: {name}: {words}", scenario.command()));
    assert_eq!(first, None, "{} violations, {} stalls", report.violations, report.stalls);
    assert!(report.with_accusations > 0);
    // Covering every edit of every field takes tens of thousands of runs, which is left to
    // `outvote mutate`.
    let made: BTreeSet<_> = report.mutations.keys().map(|(kind, field, _)| (*kind, *field)).collect();
    let all: BTreeSet<_> = all_mutations().into_iter().map(|(kind, field, _)| (kind, field)).collect();
    let never: Vec<_> = all.difference(&made).collect();
    assert!(never.is_empty(), "every field of every message is changed: {never:?}");
    let unknown: Vec<_> =
        report.mutations.keys().filter(|mutation| !all_mutations().contains(mutation)).collect();
    assert!(unknown.is_empty(), "{unknown:?}");
}

// Faults: F-R05
#[test]
fn a_seed_replays_identically() {
    for seed in 0..20 {
        let scenario = MutationScenario::of(seed, None);
        let keys = fixtures(scenario.replicas, scenario.has_checkpoints()).unwrap();
        let [first, second] = [(); 2].map(|()| {
            let mutation_counts = MutationCounts::default();
            let verdict = run_scenario(&keys, &scenario, &mutation_counts, true);
            (verdict.end.text, mutation_counts.counts())
        });
        assert_eq!(first, second, "{}", scenario.command());
        assert!(first.0.unwrap().contains("REPAIRED"));
    }
}
