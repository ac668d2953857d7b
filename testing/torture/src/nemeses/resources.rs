//! Fault scenarios that exhaust memory, CPU time and file descriptors.

use crate::error::RoundError;
use crate::host::HostRequirement;
use crate::round::{ClusterSetup, Nemesis, NemesisResult, Round};
use outvote_testkit::cluster::{ControlGroup, Launch};
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(30);
const VIEW_CHANGE_GAP: Option<Duration> = Some(Duration::from_secs(6));

pub(super) const ALL: &[Nemesis] = &[
    // Faults: F-P09
    Nemesis {
        name: "out-of-memory",
        rows: &["F-P09"],
        about: "the kernel kills a replica that has used up its memory",
        needs: &[HostRequirement::MemoryGroup],
        setup: ClusterSetup::DIRECT,
        max_gap: VIEW_CHANGE_GAP,
        inject: out_of_memory,
    },
    // Faults: F-P11
    Nemesis {
        name: "little-processor",
        rows: &["F-P11"],
        about: "one replica that does not lead gets a tenth of a core",
        needs: &[HostRequirement::ProcessorGroup],
        setup: ClusterSetup::DIRECT,
        max_gap: VIEW_CHANGE_GAP,
        inject: little_processor,
    },
    // Faults: F-P18, F-X07
    Nemesis {
        name: "few-files",
        rows: &["F-P18", "F-X07"],
        about: "one replica may open 40 files, and clients want more",
        needs: &[HostRequirement::Limits],
        setup: ClusterSetup::DIRECT,
        max_gap: VIEW_CHANGE_GAP,
        inject: few_files,
    },
];

fn out_of_memory(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let victim = round.some(1)[0];
        let group = ControlGroup::memory("oom")?;
        // Restart the replica, because a cgroup does not count memory allocated before a process
        // joins it.
        round.cluster.kill(victim)?;
        group.limit_memory(12 << 20)?;
        round.cluster.start_one(victim)?;
        let Some(process) = round.cluster.process(victim) else {
            return Err(RoundError::failed("not started"));
        };
        group.take(process.id())?;
        let ended = process.end(TIMEOUT).await;
        let how = ended.map_or("it lives within 12 MiB".to_owned(), |status| format!("it ended ({status})"));
        round.cluster.kill(victim)?;
        if ended.is_none() {
            return Err(RoundError::Skipped("way to use up 12 MiB in this replica".into()));
        }
        round.wait_until_serving(TIMEOUT).await?;
        round.cluster.start_one(victim)?;
        let took = round.wait_until_caught_up().await?;
        Ok(format!("{how}; after a start it caught up in {took:.2?}"))
    })
}

fn little_processor(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let leader = round.cluster.leader().await?;
        let victim = round.random_replica_except(&[leader]);
        let from = round.record.now();
        round.pause(5000).await;
        let group = ControlGroup::processor("slow")?;
        group.limit_processor(0.1)?;
        if let Some(process) = round.cluster.process(victim) {
            group.take(process.id())?;
        }
        let between = round.record.now();
        round.pause(10_000).await;
        let until = round.record.now();
        drop(group);
        let kept = round.record.keep();
        let before = kept.latency(0.99, from, between);
        let during = kept.latency(0.99, between, until);
        Ok(format!("p99 {before:.2?} before, {during:.2?} meanwhile (goal 1.2 times)"))
    })
}

fn few_files(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let leader = round.cluster.leader().await?;
        let victim = round.random_replica_except(&[leader]);
        round.cluster.kill(victim)?;
        round.cluster.set_launch(victim, Launch::open_files(40));
        round.cluster.start_one(victim)?;
        round.wait_until_caught_up().await?;
        let address = round.cluster.files.committee.addresses[victim].clone();
        let mut crowd = Vec::new();
        for _ in 0..100 {
            crowd.extend(tokio::net::TcpStream::connect(&address).await);
            round.pause(5).await;
        }
        let before = round.record.ended();
        round.pause(8000).await;
        let served = round.record.ended() - before;
        let is_present = round.cluster.process(victim).is_some_and(|process| process.ended().is_none());
        if !is_present {
            return Err(RoundError::failed(format!("it ended: {}", round.cluster.last_log_line(victim))));
        }
        // Its peer connections already exist, so it keeps up however many clients are waiting to
        // connect.
        round.pause(100).await;
        drop(crowd);
        let took = round.wait_until_caught_up().await?;
        round.cluster.kill(victim)?;
        round.cluster.set_launch(victim, Launch::default());
        round.cluster.start_one(victim)?;
        round.wait_until_caught_up().await?;
        Ok(format!("{} operations a second meanwhile; it was level after {took:.2?}", served / 8))
    })
}
