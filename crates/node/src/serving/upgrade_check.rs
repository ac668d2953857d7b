//! E21: asks the peers whether this replica has slept through an upgrade, and if so, waits until
//! its state is known to be right.

use super::ServingState;
use super::members::ask_resumption;
use crate::process::{Report, Resumption, StartPoint};
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use outvote_types::{Quorum, ReplicaId};
use std::sync::Arc;
use std::time::Duration;

/// The pause before a peer that has not responded is asked again, and between two looks at the
/// peers' state digests.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Runs once per epoch, in crash-tolerant mode.
pub(crate) async fn check_for_missed_upgrade(state: Arc<ServingState>, quorum: Quorum, start: StartPoint) {
    // Together with this replica, these peers are a quorum, so one of them has every block.
    let (check, peers) = (&state.policy.missed_upgrade, quorum.quorum() - 1);
    let others = (0..).map(ReplicaId).take(quorum.n()).filter(|id| *id != state.identity().me);
    let asking: FuturesUnordered<_> = others.map(|id| resumption_of(&state, id)).collect();
    let responses: Vec<_> = asking.take(peers).collect().await;
    let latest = responses.into_iter().flatten().max_by_key(|resumed| resumed.block);
    let Some(block) = check.on_asked(latest.filter(|resumed| resumed.block > start.block.0)) else { return };
    tracing::warn!(
        block = block.0,
        "another version of the program may have executed the blocks that this replica has missed, so it \
         answers no client until its state matches the other replicas'"
    );
    // The execution thread compares the states at that block. A repaired state can be later.
    while state.policy.is_upgrade_suspected() && state.status.comparison().matches_from(block) < peers {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    check.clear();
    tracing::info!("this replica's state matches the other replicas', so it answers clients again");
}

/// Asks a peer as soon as it is connected, and until it responds.
async fn resumption_of(state: &ServingState, id: ReplicaId) -> Option<Resumption> {
    let is_connected = |report: &Report| report.replicas.get(id.index()).is_some_and(|entry| entry.reachable);
    let mut reports = state.status.subscribe();
    loop {
        // The status outlives this task, so waiting cannot fail.
        drop(reports.wait_for(is_connected).await);
        if let Some(resumed) = ask_resumption(state.identity(), id).await {
            return resumed;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
