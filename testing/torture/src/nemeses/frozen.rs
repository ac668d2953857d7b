//! Fault scenarios that freeze processes for a while.

use crate::error::RoundError;
use crate::round::{ClusterSetup, Nemesis, NemesisResult, Round};
use rustix::process::Signal;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(30);

pub(super) const ALL: &[Nemesis] = &[
    // Faults: F-P05, F-T04
    Nemesis {
        name: "freeze-leader",
        rows: &["F-P05", "F-T04"],
        about: "SIGSTOP of the leader, and SIGCONT 10 s later",
        needs: &[],
        setup: ClusterSetup::DIRECT,
        max_gap: Some(Duration::from_secs(6)),
        inject: freeze_leader,
    },
    // Faults: F-P06
    Nemesis {
        name: "freeze-too-many",
        rows: &["F-P06"],
        about: "SIGSTOP of one more than may be away: nothing can be agreed until they go on",
        needs: &[],
        setup: ClusterSetup::ANY_SIZE,
        max_gap: None,
        inject: freeze_too_many,
    },
    // Faults: F-C04
    Nemesis {
        name: "freeze-all",
        rows: &["F-C04"],
        about: "SIGSTOP of all replicas, as when a laptop is closed",
        needs: &[],
        setup: ClusterSetup::ANY_SIZE,
        max_gap: None,
        inject: freeze_all,
    },
];

/// Waits for `ms` milliseconds, and fails if any operation completes.
pub(super) async fn expect_no_progress(round: &Round, ms: u64) -> Result<(), RoundError> {
    // Let responses to earlier commits arrive first.
    round.pause(1000).await;
    let early = round.record.ended();
    round.pause(ms).await;
    match round.record.ended() - early {
        0 => Ok(()),
        ended => Err(RoundError::failed(format!("{ended} operations ended without a quorum"))),
    }
}

fn freeze_leader(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let view = round.view().await?;
        let leader = round.cluster.leader().await?;
        round.cluster.signal(leader, Signal::STOP);
        let took = round.wait_until_serving(TIMEOUT).await;
        round.pause(10_000).await;
        round.cluster.signal(leader, Signal::CONT);
        let took = took?;
        round.wait_until_caught_up().await?;
        round.pause(1000).await;
        let changes = round.view().await?.saturating_sub(view);
        // Host load may cause one extra view change, but no more.
        if changes > 2 {
            return Err(RoundError::failed(format!("{changes} view changes for one frozen leader")));
        }
        Ok(format!("served again after {took:.2?}, {changes} view change(s) (goal 1)"))
    })
}

/// Freezes `victims` for `ms` milliseconds. Returns the time from resuming them until an operation
/// completes.
async fn freeze(round: &mut Round, victims: &[usize], ms: u64) -> Result<Duration, RoundError> {
    for id in victims {
        round.cluster.signal(*id, Signal::STOP);
    }
    round.pause(ms).await;
    for id in victims {
        round.cluster.signal(*id, Signal::CONT);
    }
    round.wait_until_serving(TIMEOUT).await
}

fn freeze_too_many(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let victims = round.some(round.cluster.quorum().away() + 1);
        let before = round.cluster.height().await;
        for id in &victims {
            round.cluster.signal(*id, Signal::STOP);
        }
        expect_no_progress(round, 14_000).await?;
        let took = freeze(round, &victims, 0).await?;
        let after = round.cluster.height().await;
        Ok(format!("halted for 15 s at {before}..{after}, resumed by itself after {took:.2?} (goal 1 s)"))
    })
}

fn freeze_all(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let view = round.view().await?;
        let victims: Vec<usize> = (0..round.cluster.n()).collect();
        let took = freeze(round, &victims, 8_000).await?;
        round.wait_until_caught_up().await?;
        round.pause(1000).await;
        let changes = round.view().await?.saturating_sub(view);
        if changes > 2 {
            return Err(RoundError::failed(format!("{changes} view changes after a pause of everybody")));
        }
        Ok(format!("resumed after {took:.2?}, {changes} view change(s) (goal 1)"))
    })
}
