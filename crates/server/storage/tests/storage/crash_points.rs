//! Checks that every crash point of every short workload leaves a valid log and state, and that
//! nothing is written after a failed write. The example `crash_points` tries longer workloads.

use crate::harness::judged::Judged;
use crate::harness::log::{LogSubject, Step as LogStep};
use crate::harness::state::StateSubject;
use crate::harness::tour::crash_all;
use crate::harness::{Count, Depth, Subject, crash_workload, fail_workload, workloads};
use outvote_storage::Fault;

/// All workloads of the log.
const LOG: Depth = Depth { steps: 3, subset_changes: 4, coins: 2, recoveries_every: 16, every: 1, round: 0 };
/// Some of the state's, which take longer: opened as a large one is, and fewer that are checked as
/// a whole each time.
const LARGE_STATE: Depth =
    Depth { steps: 3, subset_changes: 2, coins: 1, recoveries_every: 1, every: 65, round: 0 };
const STATE: Depth = Depth { every: 129, ..LARGE_STATE };

fn crash<S: Subject<Step: Sync>>(depth: &Depth) -> Count {
    crash_all::<S>(&workloads::<S>(depth.steps), 0, depth, &Judged::default(), |_, _| ())
        .unwrap_or_else(|failure| panic!("{}", failure.0))
}

fn fail_all<S: Subject>(steps: usize, every: usize) -> Count {
    let judged = Judged::default();
    let mut count = Count::default();
    for workload in workloads::<S>(steps).iter().step_by(every) {
        for fault in [Fault::Device, Fault::Full] {
            fail_workload::<S>(workload, &fault, &judged, &mut count)
                .unwrap_or_else(|failure| panic!("{}", failure.0));
        }
    }
    count
}

// Faults: F-S04, F-S05, F-S06, F-S19, F-S22, F-S28
#[test]
fn the_log_recovers_from_every_crash_point_of_every_workload() {
    let count = crash::<LogSubject>(&LOG);
    println!("{count:?}");
    assert!(count.workloads == 400 && count.points > 40_000, "{count:?}");
}

// Faults: F-S05, F-S06, F-S19
#[test]
#[ignore = "slow"]
fn the_state_recovers_from_the_crash_points_of_its_workloads() {
    for (count, points) in
        [(crash::<StateSubject<false>>(&LARGE_STATE), 1_000), (crash::<StateSubject<true>>(&STATE), 300)]
    {
        println!("{count:?}");
        assert!(count.points > points, "{count:?}");
    }
}

#[test]
fn crash_states_shared_by_two_workloads_are_checked_once_and_count_for_both() {
    let tried = |workload: &[LogStep], judged: &Judged| {
        let mut count = Count::default();
        crash_workload::<LogSubject>(0, workload, &LOG, judged, &mut count).unwrap();
        count
    };
    let short = [LogStep::Group];
    let long = [LogStep::Group, LogStep::Group];
    let judged = Judged::default();
    let alone = tried(&long, &Judged::default());
    let first = tried(&short, &judged);
    let then = tried(&long, &judged);
    assert!(then.disks > 0 && then.disks < alone.disks, "{then:?}, alone {alone:?}");
    assert_eq!(then.points, alone.points);
    let again = tried(&short, &judged);
    assert_eq!((again.disks, again.points), (0, first.points));
}

// Faults: F-S01, F-S02
#[test]
#[ignore = "slow"]
fn the_log_retries_no_failed_operation() {
    let count = fail_all::<LogSubject>(3, 1);
    println!("{count:?}");
    assert!(count.points > 5_000, "{count:?}");
}

// Faults: F-S01, F-S02
#[test]
#[ignore = "slow"]
fn the_state_retries_no_failed_operation() {
    let count = fail_all::<StateSubject<false>>(2, 5);
    println!("{count:?}");
    assert!(count.points > 200, "{count:?}");
}
