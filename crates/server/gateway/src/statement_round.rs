//! Decides how long a gateway waits for the other replicas' status statements.

use futures_util::stream::{FuturesUnordered, StreamExt as _};
use outvote_types::Sequence;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// How long to wait for all statements. It is short, because the others become stale meanwhile.
const RESPONSE_TIMEOUT: Duration = Duration::from_millis(400);
/// How long to wait for the statements without which a linearizable read cannot continue. It is
/// below the five seconds for which the JavaScript client waits.
const QUORUM_TIMEOUT: Duration = Duration::from_secs(3);

/// Returns the statements that arrive in time, and this replica's `own`. Waits longer until
/// `needed` of them have a lock (R10).
pub(crate) async fn run<T>(
    mut asked: FuturesUnordered<impl Future<Output = Option<T>>>,
    own: impl FnOnce() -> Option<T>,
    lock_of: fn(&T) -> Option<Sequence>,
    needed: usize,
) -> Vec<T> {
    let started = Instant::now();
    let mut all = Vec::new();
    while let Ok(Some(statement)) = timeout_at(started + RESPONSE_TIMEOUT, asked.next()).await {
        all.extend(statement);
    }
    let own = own();
    // A lock above this replica's does not count, or a fast liar could end the wait with a block
    // that no response ever reaches.
    let ceiling = own.as_ref().and_then(lock_of).unwrap_or(Sequence(u64::MAX));
    all.extend(own);
    while all.iter().filter_map(lock_of).filter(|lock| *lock <= ceiling).count() < needed
        && let Ok(Some(statement)) = timeout_at(started + QUORUM_TIMEOUT, asked.next()).await
    {
        all.extend(statement);
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    const OWN: Option<Sequence> = Some(Sequence(7));
    const NEVER_MS: u64 = 60_000;

    /// Runs a round in which each peer reports its lock after its delay. Returns the number of
    /// statements, and the round's duration in milliseconds.
    async fn round(peers: [(u64, Option<Sequence>); 3], needed: usize) -> (usize, u128) {
        let asked = peers.into_iter().map(|(delay_ms, lock)| async move {
            tokio::time::sleep(Duration::from_millis(delay_ms)).await;
            Some(lock)
        });
        let started = Instant::now();
        let all = run(asked.collect(), || Some(OWN), |lock| *lock, needed).await;
        (all.len(), started.elapsed().as_millis())
    }

    // R10
    #[tokio::test(start_paused = true)]
    async fn a_round_waits_for_distant_replicas_only_until_it_has_a_quorum() {
        assert_eq!(round([(600, OWN), (900, OWN), (NEVER_MS, OWN)], 3).await, (3, 900));
        assert_eq!(round([(10, OWN), (20, OWN), (NEVER_MS, OWN)], 3).await, (3, 400));
        assert_eq!(round([(10, OWN), (NEVER_MS, OWN), (NEVER_MS, OWN)], 3).await, (2, 3000));
        assert_eq!(round([(600, OWN); 3], 0).await, (1, 400));
    }

    // R10
    #[tokio::test(start_paused = true)]
    async fn a_fast_liar_cannot_keep_a_slow_replica_out_of_the_round() {
        for lie in [None, Some(Sequence(1 << 40))] {
            assert_eq!(round([(10, lie), (20, OWN), (900, OWN)], 3).await, (4, 900));
        }
    }
}
