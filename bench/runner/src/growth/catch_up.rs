//! Measures how fast a replica that lost its disk catches up under load, relative to the rate of
//! new writes.

use super::campaign::{Environment, Measured};
use super::record::{CatchUpRow, Rows, Skipped};
use crate::attack::{HonestLoad, saturation};
use crate::cluster::Cluster;
use crate::error::BenchError;
use crate::load::recorder::Recorder;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Replicas.
const MEMBERS: usize = 4;
/// Who loses its disk: never the first leader.
const WIPED: usize = 3;
/// The load's share of the most that there is: five times as much and the load itself must fit onto
/// this one machine.
const SHARE: f64 = 0.125;
/// How long the load runs before the replica is killed.
const BEFORE_KILL: Duration = Duration::from_secs(2);
/// Between two looks.
const STEP: Duration = Duration::from_millis(100);
/// How many times as long as it was gone it may take to come back.
const PATIENCE: u32 = 4;
/// So long it may take in any case: a process and its files take their time on a slow disk, however
/// short it was gone.
const TIMEOUT_MIN: Duration = Duration::from_secs(60);
/// Bytes of an operation of that load.
const PAYLOAD_BYTES: usize = 256;

/// Measures.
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
    let mut cluster = Cluster::start(field.program, "kv", field.fresh(MEMBERS)?)?;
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

/// Starts the wiped replica and looks at it until it is where the others are.
async fn rejoin(
    cluster: &mut Cluster,
    users: &mut HonestLoad,
    missed: Duration,
) -> Result<CatchUpRow, BenchError> {
    let missed_blocks = cluster.wait_for_executed(0).await?;
    let (begun, patience) = (Instant::now(), (missed * PATIENCE).max(TIMEOUT_MIN));
    cluster.start_one(WIPED)?;
    let mut samples: Vec<(f64, u64, u64)> = Vec::new();
    loop {
        users.run_for(STEP).await?;
        cluster.check()?;
        // The others are asked first: who has what they had then has caught up.
        let theirs = cluster.executed(0).await.unwrap_or_default();
        let own = cluster.executed(WIPED).await.unwrap_or_default();
        let seconds = begun.elapsed().as_secs_f64();
        samples.push((seconds, own, theirs));
        // Without a block of the load there is nothing to compare with.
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
        if begun.elapsed() > patience {
            return Err(BenchError::Cluster(format!(
                "has a wiped replica that is at block {own} of {theirs} after {seconds:.0} s"
            )));
        }
    }
}
