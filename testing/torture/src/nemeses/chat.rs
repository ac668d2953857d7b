//! Runs the chat under the faults that other scenarios apply to the key-value application.

use super::network::proxies;
use crate::round::{ClusterSetup, Nemesis, NemesisResult, Round};
use rustix::process::Signal;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(30);
const CHAT: ClusterSetup = ClusterSetup { app: "chat", rate: 60.0, ..ClusterSetup::PROXIED };

pub(super) const ALL: &[Nemesis] = &[
    // Faults: F-P01, F-N04, F-K14
    Nemesis {
        name: "chat-through-kills-and-cuts",
        rows: &["F-P01", "F-N04", "F-K14"],
        about: "people chat and one is removed while the leader is killed and others are cut off",
        needs: &[],
        setup: CHAT,
        max_gap: None,
        inject: kills_and_cuts,
    },
    // Faults: F-P02, F-K14
    Nemesis {
        name: "chat-through-a-power-cut",
        rows: &["F-P02", "F-K14"],
        about: "people chat, and every replica is killed at once",
        needs: &[],
        setup: ClusterSetup { min_replicas: 1, ..CHAT },
        max_gap: None,
        inject: power_cut,
    },
];

fn kills_and_cuts(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        for _ in 0..2 {
            let leader = round.cluster.leader().await?;
            round.cluster.kill(leader)?;
            round.wait_until_serving(TIMEOUT).await?;
            round.cluster.start_one(leader)?;
            round.wait_until_caught_up().await?;
            let minority = round.some(round.cluster.quorum().away());
            proxies(round)?.join(|one, other| minority.contains(&one) == minority.contains(&other));
            round.pause(2500).await;
            proxies(round)?.heal();
            round.wait_until_caught_up().await?;
        }
        Ok("two leaders killed, two minorities cut off".into())
    })
}

fn power_cut(round: &mut Round) -> NemesisResult<'_> {
    Box::pin(async move {
        for _ in 0..2 {
            round.pause(1500).await;
            for id in 0..round.cluster.n() {
                round.cluster.signal(id, Signal::KILL);
            }
            for id in 0..round.cluster.n() {
                round.cluster.kill(id)?;
                round.cluster.start_one(id)?;
            }
            round.wait_until_serving(TIMEOUT).await?;
            round.wait_until_caught_up().await?;
        }
        Ok("all killed twice".into())
    })
}
