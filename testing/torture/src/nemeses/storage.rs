//! Fault scenarios in which disks fail, fill up, slow down or hang.

use crate::error::RoundError;
use crate::host::HostRequirement;
use crate::round::{ClusterSetup, Nemesis, NemesisResult, Round};
use outvote_testkit::cluster::{Launch, Tracer};
use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

const TIMEOUT: Duration = Duration::from_secs(30);
const VIEW_CHANGE_GAP: Option<Duration> = Some(Duration::from_secs(6));
/// The time within which a hung disk must be reported (F-S16).
const REPORT_DELAY_MAX: Duration = Duration::from_secs(10);
const FLUSHES: &str = "fsync,fdatasync";

pub(super) const fn nemesis(
    name: &'static str,
    rows: &'static [&'static str],
    about: &'static str,
    needs: &'static [HostRequirement],
    max_gap: Option<Duration>,
    inject: for<'a> fn(&'a mut Round) -> NemesisResult<'a>,
) -> Nemesis {
    Nemesis { name, rows, about, needs, setup: ClusterSetup::DIRECT, max_gap, inject }
}

pub(super) const ALL: &[Nemesis] = &[
    // Faults: F-S01
    nemesis(
        "failing-flush",
        &["F-S01"],
        "a flush of one replica fails",
        &[HostRequirement::Trace],
        VIEW_CHANGE_GAP,
        failing_flush,
    ),
    // Faults: F-S02
    nemesis(
        "full-disk",
        &["F-S02"],
        "the disk of one replica is full",
        &[HostRequirement::Mounts],
        VIEW_CHANGE_GAP,
        full_disk,
    ),
    // Faults: F-S26
    Nemesis {
        setup: ClusterSetup::ANY_SIZE,
        ..nemesis(
            "full-disks",
            &["F-S26"],
            "the disks of all replicas are full",
            &[HostRequirement::Mounts],
            None,
            full_disks,
        )
    },
    // Faults: F-S03
    nemesis(
        "interrupted",
        &["F-S03"],
        "calls of one replica are interrupted",
        &[HostRequirement::Trace],
        VIEW_CHANGE_GAP,
        interrupted,
    ),
    // Faults: F-S15
    nemesis(
        "slow-disk",
        &["F-S15"],
        "f replicas flush for 200 ms and more",
        &[HostRequirement::Trace],
        VIEW_CHANGE_GAP,
        slow_disk,
    ),
    // Faults: F-S16
    nemesis(
        "stuck-disk",
        &["F-S16"],
        "flushes of the leader do not come to their end",
        &[HostRequirement::Trace],
        Some(Duration::from_secs(12)),
        stuck_disk,
    ),
];

pub(super) async fn follower(round: &mut Round) -> Result<usize, RoundError> {
    let leader = round.cluster.leader().await?;
    Ok(round.random_replica_except(&[leader]))
}

/// Restarts a replica without injected faults, and waits until it has caught up.
async fn restart_healthy(round: &mut Round, id: usize) -> Result<Duration, RoundError> {
    round.cluster.kill(id)?;
    round.cluster.set_launch(id, Launch::default());
    round.cluster.start_one(id)?;
    round.wait_until_caught_up().await
}

fn failing_flush(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let victim = follower(round).await?;
        round.cluster.stop_one(victim, TIMEOUT).await?;
        round.cluster.set_launch(victim, Launch::traced(FLUSHES, "error=EIO:when=40"));
        round.cluster.start_one(victim)?;
        let message = round.expect_exit_with(victim, &["Input/output error"], TIMEOUT).await?;
        round.wait_until_serving(TIMEOUT).await?;
        let took = restart_healthy(round, victim).await?;
        Ok(format!("{message}; level {took:.2?} after its start"))
    })
}

/// Moves a replica's data to a small file system of its own.
async fn to_small_disk(round: &mut Round, id: usize) -> Result<(), RoundError> {
    round.cluster.stop_one(id, TIMEOUT).await?;
    let data = round.cluster.files.home(id).join("data");
    let kept = data.with_extension("kept");
    // These scenarios test failing writes (D20), which the space alarm would mostly prevent.
    let config = round.cluster.files.home(id).join("config/config.toml");
    fs::write(&config, fs::read_to_string(&config)? + "\n[disk]\nmin_free = 0\n")?;
    fs::rename(&data, &kept)?;
    fs::create_dir(&data)?;
    run("mount", &["-t", "tmpfs", "-o", "size=96m", "torture", &text(&data)])?;
    run("cp", &["-a", &format!("{}/.", text(&kept)), &text(&data)])?;
    round.cluster.start_one(id)?;
    round.wait_until_caught_up().await?;
    Ok(())
}

/// Fills a replica's disk to the last byte.
fn fill(round: &Round, id: usize) -> Result<(), RoundError> {
    let ballast = round.cluster.files.home(id).join("data/ballast");
    // `dd` is expected to fail when the disk is full.
    let _ = Command::new("dd").args(["if=/dev/zero", "bs=4k", &format!("of={}", text(&ballast))]).output()?;
    Ok(())
}

fn full_disk(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let victim = follower(round).await?;
        to_small_disk(round, victim).await?;
        fill(round, victim)?;
        let message = round.expect_exit_with(victim, &["disk is full"], Duration::from_secs(90)).await?;
        round.wait_until_serving(TIMEOUT).await?;
        fs::remove_file(round.cluster.files.home(victim).join("data/ballast"))?;
        let took = restart_healthy(round, victim).await?;
        Ok(format!("{message}; level {took:.2?} after space was freed and it was started (goal 10 s)"))
    })
}

fn full_disks(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let all: Vec<usize> = (0..round.cluster.n()).collect();
        for id in &all {
            to_small_disk(round, *id).await?;
        }
        for id in &all {
            fill(round, *id)?;
        }
        let until = Instant::now() + Duration::from_secs(90);
        let mut gone = 0;
        while gone <= round.cluster.quorum().away() {
            round.pause(100).await;
            gone = all
                .iter()
                .filter(|id| round.cluster.process(**id).is_some_and(|own| own.ended().is_some()))
                .count();
            if Instant::now() > until {
                return Err(RoundError::failed(format!("{gone} replicas ended with all disks full")));
            }
        }
        round.pause(2000).await;
        for id in &all {
            fs::remove_file(round.cluster.files.home(*id).join("data/ballast"))?;
            round.cluster.kill(*id)?;
            round.cluster.start_one(*id)?;
        }
        let took = round.wait_until_serving(Duration::from_secs(60)).await?;
        Ok(format!("{gone} ended for want of space; serves {took:.2?} after a start of all"))
    })
}

fn interrupted(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let victim = follower(round).await?;
        round.cluster.stop_one(victim, TIMEOUT).await?;
        // Only file calls are interrupted, because the kernel never interrupts non-blocking socket
        // or event calls.
        let calls = "pwrite64,pread64,fsync,fdatasync";
        round.cluster.set_launch(victim, Launch::traced(calls, "error=EINTR:when=20+7"));
        round.cluster.start_one(victim)?;
        round.wait_until_caught_up().await?;
        round.pause(8000).await;
        let took = round.wait_until_caught_up().await?;
        let again = restart_healthy(round, victim).await?;
        Ok(format!(
            "every seventh call was interrupted; level within {took:.2?}, and {again:.2?} after its start"
        ))
    })
}

fn slow_disk(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let leader = round.cluster.leader().await?;
        let mut victims = vec![leader];
        while victims.len() <= round.cluster.quorum().away() {
            let next = round.random_replica_except(&victims);
            victims.push(next);
        }
        let from = round.record.now();
        round.pause(6000).await;
        let between = round.record.now();
        for id in &victims[1..] {
            round.cluster.stop_one(*id, TIMEOUT).await?;
            round.cluster.set_launch(*id, Launch::traced(FLUSHES, "delay_enter=200000"));
            round.cluster.start_one(*id)?;
        }
        round.pause(3000).await;
        let slow_from = round.record.now();
        round.pause(10_000).await;
        let until = round.record.now();
        let kept = round.record.keep();
        let before = kept.latency(0.99, from, between);
        let during = kept.latency(0.99, slow_from, until);
        for id in &victims[1..] {
            restart_healthy(round, *id).await?;
        }
        Ok(format!("p99 {before:.1?} before, {during:.1?} meanwhile (goal 1.2 times)"))
    })
}

fn stuck_disk(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let victim = round.cluster.leader().await?;
        let process = round.cluster.process(victim).map(|process| process.id());
        let process = process.ok_or_else(|| RoundError::failed("the leader has no process"))?;
        let begun = Instant::now();
        let mut tracer = Tracer::attach(process, FLUSHES, "delay_enter=60000000")?;
        let noticed = wait_for_disk_status(round, victim, true, REPORT_DELAY_MAX).await;
        let runs = round.cluster.process(victim).is_some_and(|own| own.ended().is_none());
        if noticed.is_err() && runs && tracer.has_ended() {
            return Err(RoundError::Skipped("right to trace a process that runs already".into()));
        }
        let noticed = noticed?;
        let took = round.wait_until_serving(TIMEOUT).await?;
        // The replica reports its disk a moment before it resigns, and the others serve meanwhile.
        let deadline = Instant::now() + TIMEOUT;
        while round.cluster.leader().await? == victim {
            if Instant::now() > deadline {
                return Err(RoundError::failed(format!("replica {victim} leads with a disk that hangs")));
            }
            round.pause(20).await;
        }
        let handed_over = begun.elapsed();
        drop(tracer);
        let well = wait_for_disk_status(round, victim, false, TIMEOUT).await?;
        let level = round.wait_until_caught_up().await?;
        Ok(format!(
            "it says so after {noticed:.2?} (goal 10 s), another leads after {handed_over:.2?} at most, the others serve \
             ({took:.2?}); the disk goes on: well after {well:.2?}, level {level:.2?} after that"
        ))
    })
}

/// Waits until a replica's `disk_stuck` status equals `is_stuck`.
async fn wait_for_disk_status(
    round: &mut Round,
    id: usize,
    is_stuck: bool,
    timeout: Duration,
) -> Result<Duration, RoundError> {
    let begun = Instant::now();
    loop {
        if round.cluster.status(id).await.is_some_and(|own| own.disk_stuck == is_stuck) {
            return Ok(begun.elapsed());
        }
        if begun.elapsed() > timeout {
            let what = if is_stuck { "hangs" } else { "is well" };
            return Err(RoundError::failed(format!(
                "replica {id} does not say within {timeout:?} that its disk {what}"
            )));
        }
        round.pause(50).await;
    }
}

pub(super) fn text(path: &Path) -> String {
    path.display().to_string()
}

pub(super) fn run(program: &str, arguments: &[&str]) -> Result<(), RoundError> {
    let done = Command::new(program).args(arguments).output()?;
    if done.status.success() {
        return Ok(());
    }
    Err(RoundError::failed(format!("{program} {arguments:?}: {}", String::from_utf8_lossy(&done.stderr))))
}
