//! Fault scenarios in which connections are reset, throttled, fragmented or corrupted, or a peer
//! has the wrong identity.

use super::network::{links_of, proxies};
use crate::error::RoundError;
use crate::round::{ClusterSetup, Nemesis, NemesisResult, Round};
use outvote_testkit::proxy::{Conditions, Flow};
use outvote_testkit::reserve_ports;
use std::fs;
use std::time::{Duration, Instant};

const TIMEOUT: Duration = Duration::from_secs(30);
const VIEW_CHANGE_GAP: Option<Duration> = Some(Duration::from_secs(6));

pub(super) const ALL: &[Nemesis] = &[
    // Faults: F-N12
    Nemesis {
        name: "reset-storm",
        rows: &["F-N12"],
        about: "every connection of one replica is reset after 10 ms",
        needs: &[],
        setup: ClusterSetup::PROXIED,
        max_gap: VIEW_CHANGE_GAP,
        inject: reset_storm,
    },
    // Faults: F-N13
    Nemesis {
        name: "trickle",
        rows: &["F-N13"],
        about: "one replica reads a byte a second",
        needs: &[],
        setup: ClusterSetup::PROXIED,
        max_gap: VIEW_CHANGE_GAP,
        inject: trickle,
    },
    // Faults: F-N14
    Nemesis {
        name: "slices",
        rows: &["F-N14"],
        about: "all links carry single bytes, then lumps",
        needs: &[],
        setup: ClusterSetup { rate: 40.0, ..ClusterSetup::PROXIED },
        max_gap: VIEW_CHANGE_GAP,
        inject: slices,
    },
    // Faults: F-N15
    Nemesis {
        name: "bit-flips",
        rows: &["F-N15"],
        about: "a bit is flipped every 20,000 bytes of one replica's links",
        needs: &[],
        setup: ClusterSetup::PROXIED,
        max_gap: VIEW_CHANGE_GAP,
        inject: bit_flips,
    },
    // Faults: F-N11
    Nemesis {
        name: "hole",
        rows: &["F-N11"],
        about: "the leader's links swallow everything and stay open",
        needs: &[],
        setup: ClusterSetup::PROXIED,
        max_gap: VIEW_CHANGE_GAP,
        inject: hole,
    },
    // Faults: F-N17
    Nemesis {
        name: "wrong-key",
        rows: &["F-N17"],
        about: "a replica comes back with a link key that nobody knows",
        needs: &[],
        setup: ClusterSetup::DIRECT,
        max_gap: VIEW_CHANGE_GAP,
        inject: wrong_key,
    },
    // Faults: F-N21
    Nemesis {
        name: "moved",
        rows: &["F-N21"],
        about: "a replica comes back at another address",
        needs: &[],
        setup: ClusterSetup::DIRECT,
        max_gap: VIEW_CHANGE_GAP,
        inject: moved,
    },
];

fn reset_storm(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let leader = round.cluster.leader().await?;
        let victim = round.random_replica_except(&[leader]);
        let files = round.cluster.process(victim).map_or(0, |process| process.open_files());
        let before = proxies(round)?.counts();
        for control in links_of(round, victim)? {
            control.change(|line| line.reset_after = Some(Duration::from_millis(10)));
        }
        let mut max = 0;
        for _ in 0..20 {
            round.pause(500).await;
            max = max.max(round.cluster.process(victim).map_or(0, |process| process.open_files()));
        }
        let counts = proxies(round)?.counts();
        let resets = counts.resets - before.resets;
        proxies(round)?.heal();
        let took = round.wait_until_caught_up().await?;
        if resets == 0 {
            return Err(RoundError::failed("no connection was reset"));
        }
        // Allow two connections to each other replica, and two more that are being established.
        if max > files + 4 * round.cluster.n() {
            return Err(RoundError::failed(format!("open files went from {files} to {max}")));
        }
        Ok(format!(
            "{resets} resets in 10 s (pauses grow), at most {max} open files of {files}, level {took:.2?} after"
        ))
    })
}

fn trickle(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let leader = round.cluster.leader().await?;
        let victim = round.random_replica_except(&[leader]);
        let from = round.record.now();
        let ended = round.record.ended();
        round.pause(5000).await;
        let between = round.record.now();
        let before = round.record.ended();
        let slow = Conditions { bytes_per_second: Some(1), slice: Some(1), ..Conditions::default() };
        for other in (0..round.cluster.n()).filter(|other| *other != victim) {
            proxies(round)?.set(other, victim, slow);
        }
        round.pause(20_000).await;
        let until = round.record.now();
        let after = round.record.ended();
        proxies(round)?.heal();
        let rate = |count: u64, ns: u64| count as f64 / (ns as f64 / 1e9);
        let fair = rate(before - ended, between - from);
        let slow = rate(after - before, until - between);
        let took = round.wait_until_caught_up().await?;
        Ok(format!("{slow:.0} operations a second of {fair:.0} (goal 98 %), level {took:.2?} after"))
    })
}

/// Waits until each pair of replicas has all three connections: two for their link, and one for the
/// clock query that the first sends a few seconds after starting.
async fn all_connected(round: &Round) -> Result<(), RoundError> {
    let all = 3 * (round.cluster.n() * (round.cluster.n() - 1) / 2) as u64;
    let begun = Instant::now();
    loop {
        let open = proxies(round)?.counts().open;
        if open >= all {
            return Ok(());
        }
        if begun.elapsed() > TIMEOUT {
            return Err(RoundError::failed(format!("{open} of {all} connections are there")));
        }
        round.pause(50).await;
    }
}

fn slices(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        all_connected(round).await?;
        let before = proxies(round)?.counts();
        proxies(round)?.set_all(Conditions { slice: Some(1), ..Conditions::default() });
        round.wait_until_serving(TIMEOUT).await?;
        round.pause(6000).await;
        let single = proxies(round)?.counts();
        proxies(round)?
            .set_all(Conditions { burst_period: Some(Duration::from_millis(30)), ..Conditions::default() });
        round.wait_until_serving(TIMEOUT).await?;
        round.pause(5000).await;
        let lumps = proxies(round)?.counts();
        let connections = lumps.accepted - before.accepted;
        // Fragmentation must not cause any connection to be dropped.
        if connections > 0 {
            return Err(RoundError::failed(format!("{connections} connections were made anew")));
        }
        let bytes = single.segments - before.segments;
        Ok(format!("{bytes} single bytes, {} lumps, no connection lost", lumps.segments - single.segments))
    })
}

fn bit_flips(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let leader = round.cluster.leader().await?;
        let victim = round.random_replica_except(&[leader]);
        let wrong = Conditions { flip_every: Some(20_000), ..Conditions::default() };
        links_of(round, victim)?.iter().for_each(|control| control.set_both(wrong));
        round.pause(10_000).await;
        let flipped = proxies(round)?.counts().flipped;
        proxies(round)?.heal();
        let took = round.wait_until_caught_up().await?;
        if flipped == 0 {
            return Err(RoundError::failed("no bit was flipped"));
        }
        Ok(format!("{flipped} bits flipped, level {took:.2?} after (goal 1 s)"))
    })
}

fn hole(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let leader = round.cluster.leader().await?;
        let discarded = Conditions::default().with_flow(Flow::Discarded);
        links_of(round, leader)?.iter().for_each(|control| control.set_both(discarded));
        let took = round.wait_until_serving(TIMEOUT).await?;
        round.pause(10_000).await;
        proxies(round)?.heal();
        let level = round.wait_until_caught_up().await?;
        Ok(format!("next operation after {took:.2?}, level {level:.2?} after"))
    })
}

fn wrong_key(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let leader = round.cluster.leader().await?;
        let victim = round.random_replica_except(&[leader]);
        round.cluster.stop_one(victim, TIMEOUT).await?;
        let path = round.cluster.files.home(victim).join("keys/link.key");
        let own = fs::read(&path)?;
        // Generate another testnet to get a foreign key.
        let other = round.cluster.files.home(victim).with_extension("other");
        let program = round.cluster.program().to_owned();
        let result = std::process::Command::new(program)
            .args(["testnet", "-n", "4", "--app", "kv", "-o"])
            .arg(&other)
            .output()?;
        if !result.status.success() {
            return Err(RoundError::failed(String::from_utf8_lossy(&result.stderr).into_owned()));
        }
        fs::copy(other.join("replica-0/keys/link.key"), &path)?;
        round.cluster.start_one(victim)?;
        let Some(process) = round.cluster.process(victim) else {
            return Err(RoundError::failed("not started"));
        };
        let ended = process.end(Duration::from_secs(8)).await;
        let output = round.cluster.last_log_line(victim);
        round.cluster.kill(victim)?;
        fs::write(&path, own)?;
        round.wait_until_serving(TIMEOUT).await?;
        round.cluster.start_one(victim)?;
        let took = round.wait_until_caught_up().await?;
        match ended {
            Some(status) if !status.success() && output.contains("link key") => {
                Ok(format!("refused to start: {output}; itself again level after {took:.2?}"))
            }
            Some(status) => Err(RoundError::failed(format!("it ended with {status}: {output}"))),
            None => Err(RoundError::failed(format!("it runs with a key that is not its own: {output}"))),
        }
    })
}

fn moved(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let leader = round.cluster.leader().await?;
        // Pick a replica that others dial. Replica 0 dials all others, and none dials it.
        let victim = round.random_replica_except(&[leader, 0]);
        round.cluster.stop_one(victim, TIMEOUT).await?;
        let address = format!("127.0.0.1:{}", reserve_ports(1)?);
        round.cluster.files.set(victim, "listen", &format!("\"{address}\""))?;
        round.cluster.files.committee.addresses[victim] = address;
        for id in 0..round.cluster.n() {
            round.cluster.files.show(id, &round.cluster.files.committee)?;
        }
        round.cluster.start_one(victim)?;
        // The replicas that dial it read the committee file only at startup.
        for id in 0..victim {
            round.cluster.stop_one(id, TIMEOUT).await?;
            round.cluster.start_one(id)?;
            round.wait_until_serving(TIMEOUT).await?;
        }
        round.cluster.watch().await?;
        let took = round.wait_until_caught_up().await?;
        Ok(format!("level {took:.2?} after those who dial it had read the new file (goal 5 s)"))
    })
}
