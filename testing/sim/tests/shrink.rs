//! Tests that a failing seed is shrunk to a minimal reproduction, and that the printed command
//! replays it. This is a separate test program because the injected bug affects the whole process.

#![allow(clippy::expect_used, reason = "a test that cannot go on stops")]

use outvote_sim::{Mode, Run, shrink};
use outvote_types::injected_bugs::{Bug, inject};

/// The maximum number of shrinking attempts.
const TRIES: usize = 300;
/// The maximum number of faults that may remain after shrinking.
const FAULTS_MAX: usize = 20;

#[test]
fn a_failing_seed_shrinks_to_a_few_faults() {
    std::panic::set_hook(Box::new(|_| {}));
    inject(Some(Bug::LeaseLostAtRestart));
    let run = |seed| Run::of(seed, Mode::WithinBound, None, Some(4));
    let failing = (0..200).map(run).find(|run| run.simulate(false).failure().is_some());
    let shrunk = failing.as_ref().and_then(|run| shrink(run, TRIES));
    let again = shrunk.as_ref().map(|shrunk| shrunk.run.simulate(false));
    inject(None);
    let failing = failing.expect("one fails");
    let shrunk = shrunk.expect("it fails");
    let again = again.expect("it plays");
    assert_eq!(again.failure(), shrunk.outcome.failure(), "the small run fails in the same way");
    assert_eq!(again.trace_hash, shrunk.outcome.trace_hash, "and the same way each time");
    assert!(shrunk.faults <= FAULTS_MAX, "{} faults are left: {}", shrunk.faults, shrunk.run.command());
    assert!(shrunk.faults <= failing.plan().faults.len());
    assert!(shrunk.run.command().contains("--keep"), "{}", shrunk.run.command());
    let sound = shrunk.run.simulate(false);
    assert!(sound.passed(), "without the mistake nothing fails: {:?} {:?}", sound.violations, sound.stall);
}
