//! Fault scenarios that kill processes or ask them to shut down.

use super::frozen::expect_no_progress;
use crate::error::RoundError;
use crate::round::{ClusterSetup, Nemesis, NemesisResult, Round};
use outvote_testkit::cluster::HEALTHY_TIMEOUT;
use rustix::process::Signal;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(30);
/// How much more a crashing replica's data may grow than another's: one extra log file, and partial
/// writes.
const EXTRA_GROWTH_MAX_MIB: f64 = 24.0;
/// The longest acceptable outage, which allows for one or two view changes.
const VIEW_CHANGE_GAP: Option<Duration> = Some(Duration::from_secs(6));

pub(super) const ALL: &[Nemesis] = &[
    // Faults: F-P01
    Nemesis {
        name: "kill-some",
        rows: &["F-P01"],
        about: "SIGKILL of as many replicas as may be away, again and again",
        needs: &[],
        setup: ClusterSetup::ANY_SIZE,
        max_gap: VIEW_CHANGE_GAP,
        inject: kill_some,
    },
    // Faults: F-P02
    Nemesis {
        name: "kill-all",
        rows: &["F-P02"],
        about: "SIGKILL of all replicas at once, and a start of all",
        needs: &[],
        setup: ClusterSetup::ANY_SIZE,
        max_gap: None,
        inject: kill_all,
    },
    // Faults: F-P06
    Nemesis {
        name: "kill-too-many",
        rows: &["F-P06"],
        about: "SIGKILL of one more than may be away: nothing can be agreed until they are back",
        needs: &[],
        setup: ClusterSetup::ANY_SIZE,
        max_gap: None,
        inject: kill_too_many,
    },
    // Faults: F-P01, F-T01
    Nemesis {
        name: "kill-leader",
        rows: &["F-P01", "F-T01"],
        about: "SIGKILL of whoever leads, again and again",
        needs: &[],
        setup: ClusterSetup::DIRECT,
        max_gap: VIEW_CHANGE_GAP,
        inject: kill_leader,
    },
    // Faults: F-P04
    Nemesis {
        name: "crash-loop",
        rows: &["F-P04"],
        about: "one replica is killed every two seconds",
        needs: &[],
        setup: ClusterSetup::DIRECT,
        max_gap: VIEW_CHANGE_GAP,
        inject: crash_loop,
    },
    // Faults: F-P10
    Nemesis {
        name: "terminate",
        rows: &["F-P10"],
        about: "SIGTERM at any moment, checkpoints included",
        needs: &[],
        setup: ClusterSetup { more: &["--checkpoint-interval", "16"], ..ClusterSetup::ANY_SIZE },
        max_gap: VIEW_CHANGE_GAP,
        inject: terminate,
    },
    // Faults: F-P16
    Nemesis {
        name: "rolling-restart",
        rows: &["F-P16"],
        about: "every replica is stopped and started in turn",
        needs: &[],
        setup: ClusterSetup::ANY_SIZE,
        max_gap: VIEW_CHANGE_GAP,
        inject: rolling_restart,
    },
];

fn kill_some(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let rounds = 4;
        let mut kills = 0;
        for _ in 0..rounds {
            let count = 1 + round.random.below(round.cluster.quorum().away().max(1) as u64) as usize;
            let victims = round.some(count);
            for id in &victims {
                round.cluster.kill(*id)?;
                kills += 1;
            }
            let away = 200 + round.random.below(1500);
            round.pause(away).await;
            for id in &victims {
                round.cluster.start_one(*id)?;
            }
            round.wait_until_caught_up().await?;
        }
        Ok(format!("{kills} kills"))
    })
}

fn kill_all(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let mut took = Vec::new();
        for _ in 0..4 {
            // Wait at least a second, because a client that was disconnected more recently backs
            // off for longer.
            let moment = 1000 + round.random.below(400);
            round.pause(moment).await;
            for id in 0..round.cluster.n() {
                round.cluster.signal(id, Signal::KILL);
            }
            for id in 0..round.cluster.n() {
                round.cluster.kill(id)?;
            }
            for id in 0..round.cluster.n() {
                round.cluster.start_one(id)?;
            }
            took.push(round.wait_until_serving(HEALTHY_TIMEOUT).await?);
            round.wait_until_caught_up().await?;
        }
        Ok(format!("serves again after {took:.2?} (goal 3 s)"))
    })
}

fn kill_too_many(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let victims = round.some(round.cluster.quorum().away() + 1);
        for id in &victims {
            round.cluster.kill(*id)?;
        }
        expect_no_progress(round, 6_000).await?;
        for id in &victims {
            round.cluster.start_one(*id)?;
        }
        let took = round.wait_until_serving(HEALTHY_TIMEOUT).await?;
        Ok(format!("halted for 7 s, serves {took:.2?} after their start"))
    })
}

fn kill_leader(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let view = round.view().await?;
        let mut took = Vec::new();
        for _ in 0..4 {
            let leader = round.cluster.leader().await?;
            round.cluster.kill(leader)?;
            took.push(round.wait_until_serving(TIMEOUT).await?);
            round.cluster.start_one(leader)?;
            round.wait_until_caught_up().await?;
            round.pause(500).await;
        }
        let needless = round.view().await?.saturating_sub(view + took.len() as u64);
        // A busy host may cause one view change by itself.
        if needless > 1 {
            return Err(RoundError::failed(format!("{needless} view changes more than leaders were killed")));
        }
        Ok(format!("next operation ended after {took:.2?}; {needless} needless view change(s) (goal 0)"))
    })
}

fn crash_loop(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let victim = round.some(1)[0];
        let other = round.random_replica_except(&[victim]);
        let before = (data_mib(round, victim), data_mib(round, other));
        for _ in 0..10 {
            round.cluster.kill(victim)?;
            round.cluster.start_one(victim)?;
            round.pause(2000).await;
        }
        let its = data_mib(round, victim) - before.0;
        let others = data_mib(round, other) - before.1;
        if its > others + EXTRA_GROWTH_MAX_MIB {
            return Err(RoundError::failed(format!(
                "its data grew by {its:.1} MiB, another's by {others:.1}"
            )));
        }
        Ok(format!("10 crashes; its data grew by {its:.1} MiB, another's by {others:.1}"))
    })
}

fn data_mib(round: &Round, id: usize) -> f64 {
    let (log, database) = round.cluster.files.disk_mib(id);
    log + database
}

fn terminate(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let mut slowest = Duration::ZERO;
        for _ in 0..8 {
            let victim = round.some(1)[0];
            let moment = round.random.below(400);
            round.pause(moment).await;
            slowest = slowest.max(round.cluster.stop_one(victim, TIMEOUT).await?);
            round.cluster.start_one(victim)?;
            round.wait_until_caught_up().await?;
        }
        Ok(format!("8 clean ends, the slowest after {slowest:.2?} (goal 2 s)"))
    })
}

fn rolling_restart(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let begun = round.record.now();
        let ended = round.record.ended();
        for id in 0..round.cluster.n() {
            round.cluster.stop_one(id, TIMEOUT).await?;
            round.cluster.start_one(id)?;
            round.wait_until_caught_up().await?;
            round.pause(500).await;
        }
        let seconds = (round.record.now() - begun) as f64 / 1e9;
        let rate = (round.record.ended() - ended) as f64 / seconds;
        Ok(format!("{rate:.0} operations a second meanwhile (asked {})", ClusterSetup::DIRECT.rate))
    })
}
