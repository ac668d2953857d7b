//! Tests that the short Twins and message mutation scenarios detect injected bugs. `cargo test
//! --release --features outvote-sim/injected-bugs --test injected_bug_searches -- --nocapture`
//! prints how many scenarios each bug took.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on stops")]
#![allow(clippy::print_stdout, reason = "the counts are what is wanted")]

use outvote_sim::campaign::cores;
use outvote_sim::twins::{Alphabet, ScenarioSelection};
use outvote_sim::{mutation, twins};
use outvote_types::injected_bugs::{Bug, inject};
use std::sync::{Mutex, PoisonError};

/// The injected bug is global to the process, so tests must run one at a time.
static SWITCH: Mutex<()> = Mutex::new(());

/// The number of scenarios between checks for a failure.
const AT_ONCE: u64 = 64;

const COMPLETE: ScenarioSelection = ScenarioSelection::Complete {
    alphabet: Alphabet { replicas: 4, twins: 1, sets_max: 2, losses: true },
    rounds: 3,
};
const SAMPLED: ScenarioSelection = ScenarioSelection::Sampled { replicas: Some(4), rounds: None };

/// Runs a batch of Twins scenarios, and returns the checker and scenario of the first failure.
fn of_twins(what: ScenarioSelection, from: u64) -> Option<String> {
    let options = twins::Options { what, from, count: Some(AT_ONCE), time: None, jobs: cores() };
    let report = twins::campaign(&options, |_| ()).unwrap();
    report.failures.first().map(|(scenario, name, _)| format!("{name} in {scenario}"))
}

fn of_mutation(from: u64) -> Option<String> {
    let options = mutation::Options {
        replicas: Some(4),
        first_seed: from,
        count: Some(AT_ONCE),
        time: None,
        jobs: cores(),
    };
    let report = mutation::campaign(&options, |_| ()).unwrap();
    report.failures.first().map(|(game, name, _)| format!("{name} in seed {}", game.seed))
}

/// Runs scenarios with the bug until one fails. Returns their number, rounded up to a multiple of
/// [`AT_ONCE`], and the failure.
fn hunt(bug: Bug, most: u64, games: impl Fn(u64) -> Option<String>) -> Option<(u64, String)> {
    let _guard = SWITCH.lock().unwrap_or_else(PoisonError::into_inner);
    std::panic::set_hook(Box::new(|_| {}));
    inject(Some(bug));
    let mut firsts = (0..most).step_by(AT_ONCE as usize);
    let found = firsts.find_map(|first| Some((first + AT_ONCE, games(first)?)));
    inject(None);
    let _ = std::panic::take_hook();
    found
}

fn is_caught(bug: Bug, by: &str, most: u64, games: impl Fn(u64) -> Option<String>) {
    let found = hunt(bug, most, games);
    println!("{bug:?} by {by}: {found:?}");
    assert!(found.is_some(), "{bug:?} lives through {most} games of {by}");
}

// Faults: F-R04
#[test]
fn enumerated_twins_catch_agreement_bugs() {
    is_caught(Bug::QuorumOffByOne, "all twins", 2_048, |from| of_twins(COMPLETE, from));
}

// Faults: F-R04
#[test]
fn sampled_twins_catch_agreement_bugs() {
    for bug in [Bug::QuorumOffByOne, Bug::CommitAfterPrepare, Bug::ParentUnchecked] {
        is_caught(bug, "drawn twins", 8_192, |from| of_twins(SAMPLED, from));
    }
}

// Faults: F-R04
#[test]
fn sampled_twins_catch_a_wrong_ranking() {
    is_caught(Bug::RankBySequence, "drawn twins", 8_192, |from| of_twins(SAMPLED, from));
}

// Faults: F-R05
#[test]
fn mutated_messages_catch_missing_checks() {
    for bug in [Bug::QuorumOffByOne, Bug::CommitAfterPrepare, Bug::TimestampUnchecked, Bug::VerifySaysYes] {
        is_caught(bug, "mutations", 8_192, of_mutation);
    }
}
