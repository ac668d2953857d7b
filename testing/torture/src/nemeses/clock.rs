//! Fault scenarios with wrong clocks.

use crate::error::RoundError;
use crate::host::HostRequirement;
use crate::round::{ClusterSetup, Nemesis, NemesisResult, Round};
use outvote_testkit::clock_library;
use outvote_testkit::cluster::Launch;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(30);
const VIEW_CHANGE_GAP: Option<Duration> = Some(Duration::from_secs(6));

pub(super) const ALL: &[Nemesis] = &[
    // Faults: F-C01
    Nemesis {
        name: "clock-of-follower",
        rows: &["F-C01"],
        about: "the wall clock of a replica that does not lead is an hour, then a year off",
        needs: &[HostRequirement::Clock],
        setup: ClusterSetup::DIRECT,
        max_gap: VIEW_CHANGE_GAP,
        inject: clock_of_follower,
    },
    // Faults: F-C01
    Nemesis {
        name: "clock-of-leader",
        rows: &["F-C01"],
        about: "leaders take turns, and the wall clock of one of them is an hour off",
        needs: &[HostRequirement::Clock],
        setup: ClusterSetup { more: &["--tenure-ms", "1500"], ..ClusterSetup::DIRECT },
        max_gap: Some(Duration::from_secs(10)),
        inject: clock_of_leader,
    },
];

async fn with_clock(round: &mut Round, id: usize, offset: &str) -> Result<(), RoundError> {
    let Some(library) = clock_library() else { return Err(RoundError::Skipped("libfaketime".into())) };
    round.cluster.stop_one(id, TIMEOUT).await?;
    round.cluster.set_launch(id, Launch::clock_offset(&library, offset));
    round.cluster.start_one(id)?;
    round.wait_until_caught_up().await?;
    Ok(())
}

fn clock_of_follower(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let leader = round.cluster.leader().await?;
        let victim = round.random_replica_except(&[leader]);
        let mut notes = Vec::new();
        for offset in ["+3600", "-3600", "+31536000", "-31536000"] {
            with_clock(round, victim, offset).await?;
            let view = round.view().await?;
            round.pause(4000).await;
            let changes = round.view().await?.saturating_sub(view);
            if changes > 1 {
                return Err(RoundError::failed(format!(
                    "{changes} view changes for a follower's clock ({offset} s)"
                )));
            }
            notes.push(format!("{offset} s: {changes}"));
        }
        Ok(format!("view changes: {} (goal 0)", notes.join(", ")))
    })
}

fn clock_of_leader(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let victim = round.some(1)[0];
        let mut notes = Vec::new();
        for offset in ["+3600", "-3600"] {
            with_clock(round, victim, offset).await?;
            let view = round.view().await?;
            let ended = round.record.ended();
            // Wait long enough for it to become leader more than once.
            round.pause(15_000).await;
            let views = round.view().await?.saturating_sub(view);
            let served = (round.record.ended() - ended) / 15;
            if views < round.cluster.n() as u64 {
                return Err(RoundError::failed(format!("only {views} views: its turn never came")));
            }
            notes.push(format!("{offset} s: {served} operations a second through {views} turns"));
        }
        Ok(notes.join(", "))
    })
}
