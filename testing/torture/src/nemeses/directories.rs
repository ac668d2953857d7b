//! Fault scenarios in which replica directories are lost, swapped, restored from old copies,
//! duplicated or already in use.

use super::storage::{follower, nemesis, run, text};
use crate::error::RoundError;
use crate::round::{Nemesis, NemesisResult, Round};
use outvote_testkit::cluster::{Launch, Process};
use outvote_testkit::reserve_ports;
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

const TIMEOUT: Duration = Duration::from_secs(30);
const VIEW_CHANGE_GAP: Option<Duration> = Some(Duration::from_secs(6));
/// The time within which a copy of a running replica must exit (F-O02).
const TWIN_EXIT_MAX: Duration = Duration::from_secs(5);

pub(super) const ALL: &[Nemesis] = &[
    // Faults: F-S12
    nemesis("wiped", &["F-S12"], "one replica's data is gone, its keys are not", &[], VIEW_CHANGE_GAP, wiped),
    // Faults: F-S13
    nemesis("swapped", &["F-S13"], "two replicas have each other's data", &[], None, swapped),
    // Faults: F-S14, F-O06
    nemesis(
        "rolled-back",
        &["F-S14", "F-O06"],
        "an old copy of one replica's data is put back",
        &[],
        VIEW_CHANGE_GAP,
        rolled_back,
    ),
    // Faults: F-O02
    nemesis("twin", &["F-O02"], "a copy of one replica runs with the same keys", &[], VIEW_CHANGE_GAP, twin),
    // Faults: F-O13
    nemesis(
        "second-process",
        &["F-O13"],
        "a second process is started on a home in use",
        &[],
        VIEW_CHANGE_GAP,
        second_process,
    ),
];

/// Waits until a replica reports that it is an observer.
async fn wait_until_observer(round: &mut Round, id: usize) -> Result<Duration, RoundError> {
    let begun = Instant::now();
    loop {
        if round.cluster.status(id).await.is_some_and(|own| own.observer) {
            return Ok(begun.elapsed());
        }
        if begun.elapsed() > TIMEOUT {
            return Err(RoundError::failed(format!("replica {id} does not say that it may only observe")));
        }
        round.pause(20).await;
    }
}

fn wiped(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let victim = follower(round).await?;
        round.cluster.kill(victim)?;
        fs::remove_dir_all(round.cluster.files.home(victim).join("data"))?;
        round.cluster.start_one(victim)?;
        let output = wait_until_observer(round, victim).await?;
        let took = round.wait_until_caught_up().await?;
        Ok(format!("observes after {output:.2?}, level after {took:.2?} more"))
    })
}

fn swapped(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let two = round.some(2);
        let data = |round: &Round, id: usize| round.cluster.files.home(id).join("data");
        for id in &two {
            round.cluster.stop_one(*id, TIMEOUT).await?;
        }
        let swap = |round: &Round| {
            let aside = data(round, two[0]).with_extension("aside");
            fs::rename(data(round, two[0]), &aside)?;
            fs::rename(data(round, two[1]), data(round, two[0]))?;
            fs::rename(aside, data(round, two[1]))
        };
        swap(round)?;
        let mut notes = Vec::new();
        for id in &two {
            round.cluster.start_one(*id)?;
            notes.push(round.expect_exit_with(*id, &["belongs to another replica"], TIMEOUT).await?);
        }
        swap(round)?;
        for id in &two {
            round.cluster.kill(*id)?;
            round.cluster.start_one(*id)?;
        }
        round.wait_until_caught_up().await?;
        Ok(notes.remove(0))
    })
}

fn rolled_back(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let victim = follower(round).await?;
        let data = round.cluster.files.home(victim).join("data");
        let old = data.with_extension("old");
        round.cluster.stop_one(victim, TIMEOUT).await?;
        run("cp", &["-a", &text(&data), &text(&old)])?;
        round.cluster.start_one(victim)?;
        round.wait_until_caught_up().await?;
        round.pause(5000).await;
        round.cluster.kill(victim)?;
        fs::remove_dir_all(&data)?;
        fs::rename(&old, &data)?;
        round.cluster.start_one(victim)?;
        let output = wait_until_observer(round, victim).await?;
        let took = round.wait_until_caught_up().await?;
        Ok(format!("observes after {output:.2?}, level after {took:.2?} more"))
    })
}

fn twin(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        // Test one replica that dials others, and the one that only accepts connections.
        let last = round.cluster.n() - 1;
        let dials = usize::from(round.cluster.leader().await? == 0);
        let mut notes = Vec::new();
        for victim in [dials, last] {
            notes.push(copied(round, victim).await?);
        }
        Ok(notes.join("; "))
    })
}

/// Starts a copy of a running replica, and checks that the copy exits and another replica reports
/// it.
async fn copied(round: &mut Round, victim: usize) -> Result<String, RoundError> {
    let home = round.cluster.files.home(victim);
    let copy = round.cluster.files.home(victim).with_extension("twin");
    round.cluster.stop_one(victim, TIMEOUT).await?;
    run("cp", &["-a", &text(&home), &text(&copy)])?;
    round.cluster.start_one(victim)?;
    round.wait_until_caught_up().await?;
    let met_before = duplicates_met(round).await;
    let begun = Instant::now();
    let mut other = start_elsewhere(round, &copy)?;
    let Some(status) = other.end(TWIN_EXIT_MAX).await else {
        return Err(RoundError::failed(format!(
            "a copy of replica {victim} runs on after {TWIN_EXIT_MAX:?}"
        )));
    };
    let took = begun.elapsed();
    if status.success() || !other.log_text().contains("another process with the keys of this replica runs") {
        let output = other.log_text().lines().last().unwrap_or_default().to_owned();
        return Err(RoundError::failed(format!(
            "a copy of replica {victim} ended ({status}) and says {output}"
        )));
    }
    let met = duplicates_met(round).await.saturating_sub(met_before);
    if met == 0 {
        return Err(RoundError::failed("no replica says that it met the copy"));
    }
    let is_present = round.cluster.process(victim).is_some_and(|process| process.ended().is_none());
    if !is_present {
        return Err(RoundError::failed("the original ended"));
    }
    let level = round.wait_until_caught_up().await?;
    Ok(format!(
        "a copy of replica {victim} ended after {took:.2?} (goal 5 s), met {met} times; level {level:.2?} after"
    ))
}

async fn duplicates_met(round: &mut Round) -> u64 {
    round.cluster.statuses().await.into_iter().flatten().map(|own| own.duplicates_met).sum()
}

/// Starts another process in the directory `home`, on different ports.
fn start_elsewhere(round: &Round, home: &Path) -> Result<Process, RoundError> {
    let own = |name: &str| Ok((name.to_owned(), free_address()?));
    let environment: Result<Vec<_>, RoundError> =
        ["OUTVOTE_NETWORK__LISTEN", "OUTVOTE_NETWORK__HTTP"].into_iter().map(own).collect();
    let launch = Launch { through: Vec::new(), environment: environment? };
    let log = round.cluster.files.folder.join("another-process.log");
    // Discard the log of any earlier process.
    let _ = fs::remove_file(&log);
    Ok(Process::start(launch.command(round.cluster.program(), "kv", home), &log)?)
}

fn second_process(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let victim = follower(round).await?;
        let home = round.cluster.files.home(victim);
        // It uses different ports, so only the directory lock can stop it.
        let mut second = start_elsewhere(round, &home)?;
        let ended = second.end(TIMEOUT).await;
        let output = second.log_text();
        let refusal = output.lines().find(|line| line.contains(" is in use by "));
        let is_present = round.cluster.process(victim).is_some_and(|process| process.ended().is_none());
        match (ended, refusal) {
            (Some(status), Some(refusal)) if !status.success() && is_present => {
                Ok(format!("refused: {refusal}"))
            }
            _ => Err(RoundError::failed(format!(
                "the second process: {ended:?}, the first is there: {is_present}; {}",
                output.lines().last().unwrap_or_default()
            ))),
        }
    })
}

fn free_address() -> Result<String, RoundError> {
    Ok(format!("127.0.0.1:{}", reserve_ports(1)?))
}
