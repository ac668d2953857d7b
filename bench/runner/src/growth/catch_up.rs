//! Measures how fast a replica that lost its disk catches up under load, relative to the rate of
//! new writes.

use super::campaign::{Environment, Measured};
use super::record::{CatchUpRow, Rows, Skipped};
use crate::PublicKv;
use crate::attack::{HonestLoad, saturation};
use crate::error::BenchError;
use crate::load::recorder::Recorder;
use outvote_testkit::cluster::Cluster;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Replicas.
const MEMBERS: usize = 4;
/// The replica that loses its disk. It is not the first leader.
const WIPED: usize = 3;
/// The load as a fraction of the maximum throughput. The machine must fit both the load and a
/// catch-up that is five times as fast.
const SHARE: f64 = 0.125;
/// How long the load runs before the replica is killed.
const BEFORE_KILL: Duration = Duration::from_secs(2);
/// The polling interval.
const STEP: Duration = Duration::from_millis(100);
/// The time allowed for catching up, as a multiple of the time that the replica missed.
const TIMEOUT_FACTOR: u32 = 4;
/// The minimum timeout, which allows for starting a process on a slow disk.
const TIMEOUT_MIN: Duration = Duration::from_secs(60);
/// Bytes of an operation of that load.
const PAYLOAD_BYTES: usize = 256;

/// Measures the series.
pub(super) async fn run(field: &mut Environment<'_>) -> Measured {
    match measure(field).await {
        Ok(row) => {
            (field.progress)(&format!(
                "catch-up: {} blocks in {:.1} s, {:.1} times the load",
                row.blocks, row.caught_up_s, row.times_the_load
            ));
            (Rows::CatchUp(vec![row]), Vec::new())
        }
        Err(error) => {
            (field.progress)(&format!("catch-up: {error}"));
            let skipped = Skipped { point: "catch-up".into(), reason: error.to_string() };
            (Rows::CatchUp(Vec::new()), vec![skipped])
        }
    }
}

async fn measure(field: &mut Environment<'_>) -> Result<CatchUpRow, BenchError> {
    let rate = match field.plan.rate {
        Some(rate) => f64::from(rate),
        None => (saturation(field.program, field.fresh(MEMBERS)?).await? * SHARE).max(1.0).round(),
    };
    let mut cluster = Cluster::start(field.program, PublicKv::NAME, field.fresh(MEMBERS)?)?;
    let recorder = Arc::new(Recorder::with_samples());
    let mut users = HonestLoad::at_rate(&cluster.files.committee, rate, &recorder).await?;
    let missed = field.plan.missed;
    (field.progress)(&format!("catch-up: {rate:.0} operations a second for {} s", missed.as_secs()));
    users.run_for(missed.min(BEFORE_KILL)).await?;
    cluster.kill(WIPED)?;
    users.run_for(missed.saturating_sub(BEFORE_KILL)).await?;
    cluster.files.wipe(WIPED)?;
    let row = rejoin(&mut cluster, &mut users, missed).await?;
    cluster.stop().await;
    Ok(CatchUpRow { rate, payload_bytes: PAYLOAD_BYTES, missed_s: missed.as_secs_f64(), ..row })
}

/// Starts the wiped replica, and polls it until it has caught up.
async fn rejoin(
    cluster: &mut Cluster,
    users: &mut HonestLoad,
    missed: Duration,
) -> Result<CatchUpRow, BenchError> {
    let missed_blocks = cluster.wait_for_executed(0).await?;
    let begun = Instant::now();
    let timeout = (missed * TIMEOUT_FACTOR).max(TIMEOUT_MIN);
    cluster.start_one(WIPED)?;
    let mut samples: Vec<(f64, u64, u64)> = Vec::new();
    loop {
        users.run_for(STEP).await?;
        cluster.check()?;
        // Ask the other replica first, so that reaching its height means having caught up.
        let theirs = cluster.executed(0).await.unwrap_or_default();
        let own = cluster.executed(WIPED).await.unwrap_or_default();
        let seconds = begun.elapsed().as_secs_f64();
        samples.push((seconds, own, theirs));
        // Wait for at least one new block, or the load's rate would be zero.
        if own >= theirs && theirs > missed_blocks {
            let load_blocks_per_s = theirs.saturating_sub(missed_blocks) as f64 / seconds;
            let blocks_per_s = own as f64 / seconds;
            return Ok(CatchUpRow {
                missed_blocks,
                caught_up_s: seconds,
                blocks: own,
                load_blocks_per_s,
                blocks_per_s,
                times_the_load: blocks_per_s / load_blocks_per_s.max(f64::MIN_POSITIVE),
                samples,
                ..CatchUpRow::default()
            });
        }
        if begun.elapsed() > timeout {
            return Err(BenchError::Cluster(format!(
                "has a wiped replica that is at block {own} of {theirs} after {seconds:.0} s"
            )));
        }
    }
}
