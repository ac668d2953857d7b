//! Fault scenarios that drop packets with the host's packet filter, inside a private network
//! namespace.

use crate::error::RoundError;
use crate::host::{HostRequirement, filter};
use crate::round::{ClusterSetup, Nemesis, NemesisResult, Round};
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(60);

pub(super) const ALL: &[Nemesis] = &[
    // Faults: F-N01
    Nemesis {
        name: "loss",
        rows: &["F-N01"],
        about: "5 % of all packets are lost, then 30 %",
        needs: &[HostRequirement::PacketFilter],
        setup: ClusterSetup::ANY_SIZE,
        max_gap: None,
        inject: loss,
    },
    // Faults: F-N11
    Nemesis {
        name: "dropped-packets",
        rows: &["F-N11"],
        about: "every packet to and from one replica is lost, without a word",
        needs: &[HostRequirement::PacketFilter],
        setup: ClusterSetup::DIRECT,
        max_gap: Some(Duration::from_secs(8)),
        inject: dropped_packets,
    },
    // Faults: F-N05
    Nemesis {
        name: "one-way-packets",
        rows: &["F-N05"],
        about: "packets to one replica are lost, those from it are not",
        needs: &[HostRequirement::PacketFilter],
        setup: ClusterSetup::DIRECT,
        max_gap: Some(Duration::from_secs(8)),
        inject: one_way_packets,
    },
];

fn port(round: &Round, id: usize) -> Result<u16, RoundError> {
    let address = round.cluster.files.committee.addresses[id].parse::<std::net::SocketAddr>();
    address.map(|address| address.port()).map_err(|error| RoundError::failed(error.to_string()))
}

async fn lossy(round: &Round, percent: u32, ms: u64) -> Result<u64, RoundError> {
    filter(&format!("ip protocol tcp numgen random mod 100 < {percent} drop;"))?;
    let before = round.record.ended();
    round.pause(ms).await;
    let served = round.record.ended() - before;
    filter("")?;
    Ok(served * 1000 / ms)
}

fn loss(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let some = lossy(round, 5, 10_000).await?;
        let much = lossy(round, 30, 20_000).await?;
        let took = round.wait_until_serving(TIMEOUT).await?;
        let level = round.wait_until_caught_up().await?;
        if much == 0 {
            return Err(RoundError::failed("nothing is agreed at a loss of 30 %"));
        }
        let asked = ClusterSetup::DIRECT.rate;
        Ok(format!(
            "{some} operations a second at 5 % (goal 70 % of {asked}), {much} at 30 %; served {took:.2?} and level {level:.2?} after"
        ))
    })
}

/// Applies the filter `rules` for a while, and measures the recovery.
async fn away(round: &mut Round, rules: &str) -> Result<String, RoundError> {
    filter(rules)?;
    let took = round.wait_until_serving(TIMEOUT).await;
    round.pause(10_000).await;
    filter("")?;
    let took = took?;
    let level = round.wait_until_caught_up().await?;
    Ok(format!("next operation after {took:.2?}, level {level:.2?} after"))
}

fn dropped_packets(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        // All links of the replica with the highest index use its listening port.
        let port = port(round, round.cluster.n() - 1)?;
        away(round, &format!("tcp dport {port} drop; tcp sport {port} drop;")).await
    })
}

fn one_way_packets(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        let port = port(round, round.cluster.n() - 1)?;
        away(round, &format!("tcp dport {port} drop;")).await
    })
}
