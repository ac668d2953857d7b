//! The current time according to the replicas.
//!
//! The replicas enforce deadlines, such as the end of an auction, by their own clocks. A command
//! that computed a deadline from a wrong local clock would make it too short or too long.

use outvote_client::Client;
use outvote_util::clock::now_us;
use serde::Deserialize;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;

/// How long to wait for a quorum of replicas to report their clocks.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Returns the cluster's time in microseconds since 1970. Falls back to the local clock if at most
/// `f` replicas respond.
pub async fn cluster_now_us(client: &Client) -> u64 {
    let Ok(sizes) = client.committee().committee.quorum() else { return now_us() };
    let ask = |id| {
        let client = client.clone();
        async move { reported_time(&client.inspect(id, "status").await.ok()?) }
    };
    let mut requests: JoinSet<_> = sizes.members().map(ask).collect();
    let mut readings = Vec::new();
    let deadline = tokio::time::Instant::now() + TIMEOUT;
    while readings.len() < sizes.quorum()
        && let Ok(Some(response)) = tokio::time::timeout_at(deadline, requests.join_next()).await
    {
        readings.extend(response.ok().flatten().map(|time_us| (time_us, Instant::now())));
    }
    let advanced = |(time_us, received): (u64, Instant)| {
        time_us.saturating_add(u64::try_from(received.elapsed().as_micros()).unwrap_or(0))
    };
    corrected(now_us(), readings.into_iter().map(advanced).collect(), sizes.f())
}

/// The agreed time never goes back, so it can be ahead of the replica's clock (`dated_us`).
fn reported_time(status: &str) -> Option<u64> {
    /// The clock fields of `Status`, whose crate a client does not depend on.
    #[derive(Deserialize)]
    struct Times {
        now_us: Option<u64>,
        dated_us: Option<u64>,
    }
    let times: Times = serde_json::from_str(status).ok()?;
    times.now_us.max(times.dated_us)
}

/// Moves the local time to the median of the replicas' times, but only as far as more than `f`
/// replicas support. Liars can therefore never make it worse.
pub fn corrected(local: u64, mut reported: Vec<u64>, f: usize) -> u64 {
    reported.sort_unstable();
    let skipped = f.max(reported.len().saturating_sub(1) / 2);
    match (reported.get(skipped), reported.iter().rev().nth(skipped)) {
        (Some(&one), Some(&other)) => local.clamp(one.min(other), one.max(other)),
        _ => local,
    }
}
