//! Fault scenarios with delayed, cut, slow or one-way connections.

use crate::error::RoundError;
use crate::round::{ClusterSetup, Nemesis, NemesisResult, Round};
use outvote_testkit::cluster::Proxies;
use outvote_testkit::proxy::{Conditions, Control, Delay, Flow};
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(30);
const VIEW_CHANGE_GAP: Option<Duration> = Some(Duration::from_secs(6));
/// The time allowed for all replicas to catch up after a partition, on a busy host.
const CATCH_UP_MAX: Duration = Duration::from_secs(20);
const CUT: Conditions = Conditions {
    delay: Delay::None,
    flow: Flow::Stalled,
    slice: None,
    burst_period: None,
    bytes_per_second: None,
    flip_every: None,
};

pub(super) const ALL: &[Nemesis] = &[
    // Faults: F-N03
    Nemesis {
        name: "heavy-tail",
        rows: &["F-N03"],
        about: "each link late by 1 to 100 ms, with a heavy tail",
        needs: &[],
        setup: ClusterSetup::PROXIED,
        max_gap: VIEW_CHANGE_GAP,
        inject: heavy_tail,
    },
    // Faults: F-N04
    Nemesis {
        name: "flapping-partition",
        rows: &["F-N04"],
        about: "f replicas are cut off and joined again every 0.1 to 3 s",
        needs: &[],
        setup: ClusterSetup::PROXIED,
        max_gap: VIEW_CHANGE_GAP,
        inject: flapping_partition,
    },
    // Faults: F-N05
    Nemesis {
        name: "leader-not-heard",
        rows: &["F-N05"],
        about: "the leader hears the others and is not heard",
        needs: &[],
        setup: ClusterSetup::PROXIED,
        max_gap: VIEW_CHANGE_GAP,
        inject: leader_not_heard,
    },
    // Faults: F-N05
    Nemesis {
        name: "leader-deaf",
        rows: &["F-N05"],
        about: "the leader is heard and hears nobody",
        needs: &[],
        setup: ClusterSetup::PROXIED,
        max_gap: VIEW_CHANGE_GAP,
        inject: leader_deaf,
    },
    // Faults: F-N06
    Nemesis {
        name: "ring",
        rows: &["F-N06"],
        about: "each replica hears its two neighbours alone: no quorum hears each other",
        needs: &[],
        setup: ClusterSetup { min_replicas: 4, ..ClusterSetup::PROXIED },
        max_gap: None,
        inject: ring,
    },
    // Faults: F-N06
    Nemesis {
        name: "clique",
        rows: &["F-N06"],
        about: "links missing at random, but a quorum hears each other",
        needs: &[],
        setup: ClusterSetup::PROXIED,
        max_gap: Some(Duration::from_secs(12)),
        inject: clique,
    },
    // Faults: F-N07
    Nemesis {
        name: "clients-cut-from-leader",
        rows: &["F-N07"],
        about: "clients reach everybody but the leader",
        needs: &[],
        setup: ClusterSetup::PROXIED,
        max_gap: VIEW_CHANGE_GAP,
        inject: clients_cut_from_leader,
    },
    // Faults: F-N10
    Nemesis {
        name: "narrow-leader",
        rows: &["F-N10"],
        about: "the leader's links carry 8 Mbit a second",
        needs: &[],
        setup: ClusterSetup::PROXIED,
        max_gap: VIEW_CHANGE_GAP,
        inject: narrow_leader,
    },
    // Faults: F-N19
    Nemesis {
        name: "blip",
        rows: &["F-N19"],
        about: "every link stalls for a second",
        needs: &[],
        setup: ClusterSetup::PROXIED,
        max_gap: None,
        inject: blip,
    },
    // Faults: F-N20
    Nemesis {
        name: "five-zones",
        rows: &["F-N20"],
        about: "replicas as far from each other as five zones of the world",
        needs: &[],
        setup: ClusterSetup::PROXIED,
        max_gap: VIEW_CHANGE_GAP,
        inject: five_zones,
    },
];

pub(super) fn proxies(round: &Round) -> Result<&Proxies, RoundError> {
    round.proxies.as_ref().ok_or_else(|| RoundError::failed("this cluster has no proxies"))
}

fn with_delay(least_ms: u64, most_ms: u64) -> Conditions {
    let least = Duration::from_millis(least_ms);
    let most = Duration::from_millis(most_ms);
    Conditions::with_delay(Delay::HeavyTail { least, shape: 1.3, most })
}

/// Runs for `ms` milliseconds under conditions that should not cause a view change, and reports the
/// measurements.
async fn expect_stable_leader(round: &mut Round, ms: u64) -> Result<String, RoundError> {
    let view = round.view().await?;
    let from = round.record.now();
    let ended = round.record.ended();
    round.pause(ms).await;
    let until = round.record.now();
    let changes = round.view().await?.saturating_sub(view);
    let served = round.record.ended() - ended;
    let p99 = round.record.keep().latency(0.99, from, until);
    // A busy host may cause one view change by itself.
    if changes > 1 {
        return Err(RoundError::failed(format!("{changes} view changes without need")));
    }
    Ok(format!(
        "{} operations a second, p99 {p99:.0?}, {changes} view change(s) (goal 0)",
        served * 1000 / ms
    ))
}

fn heavy_tail(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        proxies(round)?.set_all(with_delay(1, 100));
        expect_stable_leader(round, 20_000).await
    })
}

fn flapping_partition(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let minority = round.some(round.cluster.quorum().away());
        let mut flaps = 0;
        let begun = round.record.now();
        while round.record.now() - begun < 15_000_000_000 {
            let apart = 100 + round.random.below(2900);
            proxies(round)?.join(|one, other| minority.contains(&one) == minority.contains(&other));
            round.pause(apart).await;
            proxies(round)?.heal();
            let joined = 100 + round.random.below(900);
            round.pause(joined).await;
            flaps += 1;
        }
        let took = round.wait_until_caught_up().await?;
        if took > CATCH_UP_MAX {
            return Err(RoundError::failed(format!(
                "all level only {took:.2?} after the last of {flaps} cuts"
            )));
        }
        Ok(format!("{flaps} times; all level {took:.2?} after the last (goal 5 s)"))
    })
}

/// Cuts the leader's links in one direction for a while, and checks that few view changes follow.
async fn one_way(round: &mut Round, cut: impl Fn(&Proxies, usize, usize)) -> Result<String, RoundError> {
    let view = round.view().await?;
    let leader = round.cluster.leader().await?;
    for other in (0..round.cluster.n()).filter(|other| *other != leader) {
        cut(proxies(round)?, leader, other);
    }
    let took = round.wait_until_serving(TIMEOUT).await?;
    round.pause(10_000).await;
    proxies(round)?.heal();
    let level = round.wait_until_caught_up().await?;
    round.pause(2000).await;
    let changes = round.view().await?.saturating_sub(view);
    if changes > 3 {
        return Err(RoundError::failed(format!("{changes} view changes: the cluster does not settle")));
    }
    Ok(format!("next operation after {took:.2?}, {changes} view change(s) (goal 2), level {level:.2?} after"))
}

fn leader_not_heard(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(one_way(round, |proxies, leader, other| proxies.set(leader, other, CUT)))
}

fn leader_deaf(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(one_way(round, |proxies, leader, other| proxies.set(other, leader, CUT)))
}

fn ring(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let n = round.cluster.n();
        proxies(round)?.join(|one, other| (one + 1) % n == other || (other + 1) % n == one);
        let before = round.record.ended();
        round.pause(8000).await;
        let served = round.record.ended() - before;
        proxies(round)?.heal();
        let took = round.wait_until_serving(TIMEOUT).await?;
        Ok(format!("{served} operations ended meanwhile; served {took:.2?} after it was healed"))
    })
}

fn clique(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let outside = round.some(round.cluster.quorum().away());
        // Cut half of the links that involve replicas outside the clique.
        let mut random = round.random.clone();
        let joins = |one: usize, other: usize| !outside.contains(&one) && !outside.contains(&other);
        for link in 0..round.cluster.n() * round.cluster.n() {
            let one = link / round.cluster.n();
            let other = link % round.cluster.n();
            if one != other && !joins(one, other) && random.below(2) == 0 {
                proxies(round)?.set(one, other, CUT);
            }
        }
        let took = round.wait_until_serving(TIMEOUT).await?;
        round.pause(8000).await;
        let again = round.wait_until_serving(TIMEOUT).await?;
        Ok(format!("next operation after {took:.2?}, and 8 s later within {again:.2?}"))
    })
}

fn clients_cut_from_leader(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let view = round.view().await?;
        let leader = round.cluster.leader().await?;
        let from = round.record.now();
        if let Some(control) = proxies(round)?.of_clients(leader) {
            control.change(|line| line.is_down = true);
        }
        round.pause(10_000).await;
        let until = round.record.now();
        let changes = round.view().await?.saturating_sub(view);
        let p99 = round.record.keep().latency(0.99, from, until);
        Ok(format!("p99 {p99:.0?} (goal 0.5 s), {changes} view change(s)"))
    })
}

fn narrow_leader(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let leader = round.cluster.leader().await?;
        let narrow = Conditions { bytes_per_second: Some(1_000_000), ..Conditions::default() };
        proxies(round)?.of(leader).iter().for_each(|control| control.set_both(narrow));
        expect_stable_leader(round, 10_000).await
    })
}

fn blip(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let from = round.record.now();
        round.pause(3000).await;
        let before = round.record.now();
        proxies(round)?.set_all(CUT);
        round.pause(1000).await;
        proxies(round)?.heal();
        let took = round.wait_until_serving(TIMEOUT).await?;
        let after = round.record.now();
        round.pause(3000).await;
        let kept = round.record.keep();
        let p50 = kept.latency(0.5, from, before);
        let later = kept.latency(0.5, after + 200_000_000, round.record.now());
        Ok(format!(
            "served {took:.2?} after; p50 {p50:.1?} before, {later:.1?} from 0.2 s after that on (goal 1.1 times)"
        ))
    })
}

/// The one-way delays between five regions, in milliseconds.
const ZONES_MS: [[u64; 5]; 5] = [
    [0, 35, 45, 75, 110],
    [35, 0, 70, 110, 75],
    [45, 70, 0, 80, 115],
    [75, 110, 80, 0, 60],
    [110, 75, 115, 60, 0],
];

fn five_zones(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        for one in 0..round.cluster.n() {
            for other in (0..round.cluster.n()).filter(|other| *other != one) {
                let ms = ZONES_MS[one % 5][other % 5];
                let least = Duration::from_millis(ms);
                let max = Duration::from_millis(ms + ms / 10 + 1);
                proxies(round)?.set(one, other, Conditions::with_delay(Delay::Uniform(least, max)));
            }
        }
        expect_stable_leader(round, 20_000).await
    })
}

/// Returns the controls of all links of one replica.
pub(super) fn links_of(round: &Round, id: usize) -> Result<Vec<Control>, RoundError> {
    Ok(proxies(round)?.of(id))
}
