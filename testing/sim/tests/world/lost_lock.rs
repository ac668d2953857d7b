//! The scenario in which a replica must replace a lock whose certificate is lost (D23).

use crate::common::*;
use crate::verdict;
use outvote_replica::Record;
use outvote_sim::{Kind, Plan, RuleEffect};
use outvote_types::Phase;

/// The height at which the others wait. It is a checkpoint, and far above the lost lock.
const HEIGHT: u64 = 60;

/// Replica 3 lacks its lock's certificate, and has downloaded a state that is ahead of its log. The
/// cluster needs its VIEWCHANGE, but its peers can offer only the last block's commit certificate.
pub(crate) fn a_needed_replica_loses_the_certificate_of_its_lock() -> Option<String> {
    let mut world = with(Plan::with_checkpoints(3, 4, 4));
    commits(&mut world, 6);
    crash(&mut world, 3);
    while status(&world, 0).executed.0 < HEIGHT {
        commits(&mut world, 1);
    }
    world.run_for(SECOND);

    let lock = world.machines[3].disk.promise().unwrap().high_rank;
    let proves_lock = |record: &Record| matches!(record, Record::Certificate(held) if held.rank() >= lock);
    assert!(world.machines[3].disk.corrupt_records(proves_lock) > 0);
    world.rule(None, Some(3), Some(Kind::Certificate), RuleEffect::Drop);
    restart(&mut world, 3);
    assert!(world.run_until(10 * SECOND, |world| status(world, 3).executed.0 == HEIGHT));

    // A later PREPARE certificate would raise the lock in the ordinary way.
    let is_prepare =
        |record: &Record| matches!(record, Record::Certificate(held) if held.phase == Phase::Prepare);
    for peer in [1, 2] {
        crash(&mut world, peer);
        world.machines[peer].disk.corrupt_records(is_prepare);
        restart(&mut world, peer);
    }
    assert_eq!(status(&world, 3).high_rank, lock);
    crash(&mut world, 0);
    world.clear_rules();
    verdict(&mut world, 1, 30 * SECOND)
}
