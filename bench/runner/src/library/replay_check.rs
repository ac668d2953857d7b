//! Estimates the share of the throughput that the replay check costs.
//!
//! A replica cannot run without the check, and a few percent would vanish in the noise between two
//! clusters. The benchmark therefore measures a real cluster's time per block, and then times the
//! check alone on blocks of the same size.

use super::Plan;
use super::applications::{BytesChat, Post};
use super::callers::{Caller, Work, new_client};
use super::clusters::{Clusters, REPLICAS};
use crate::document::{cores, group_digits, table};
use crate::error::BenchError;
use crate::measurements::MeasurementFuture;
use outvote::{Client, Cluster};
use outvote_node::probes::replay_check_time;
use serde::Serialize;

/// The cost of the check under one load.
#[derive(Clone, Debug, Serialize)]
pub struct Load {
    /// The number of tasks, each with one command in flight.
    pub tasks: usize,
    /// The cluster's throughput.
    pub commands_per_s: f64,
    /// The mean number of commands in a block.
    pub commands_per_block: usize,
    /// The cluster's mean time from one block to the next.
    pub block_us: f64,
    /// The time that one replica needs to check such a block.
    pub check_us: f64,
    /// The share of a block's time that all replicas' checks take, spread over the cores.
    pub cost: f64,
}

/// Measures a single caller, and then `plan.tasks` callers, in each round.
///
/// # Errors
/// Fails if the cluster cannot be reached, or if temporary files cannot be created.
pub fn measure(clusters: &Clusters, plan: Plan) -> MeasurementFuture<'_, Vec<Load>> {
    Box::pin(async move {
        let mut loads = Vec::new();
        for tasks in [1, plan.tasks].repeat(plan.rounds) {
            loads.push(measure_load(&clusters.bytes, Plan { tasks, ..plan }).await?);
            clusters.settle().await?;
        }
        Ok(loads)
    })
}

async fn height(client: &Client) -> Result<u64, BenchError> {
    Ok(client.query_latest(Vec::new()).await?.sequence.0)
}

async fn measure_load(cluster: &Cluster, plan: Plan) -> Result<Load, BenchError> {
    let client = new_client(cluster).await?;
    let (caller, mut work) = (Caller::Execute(client.clone()), Work::default());
    // The first turn warms up.
    caller.take_turn(plan, plan.phase / 4, &mut Work::default()).await?;
    let first = height(&client).await?;
    caller.take_turn(plan, plan.phase, &mut work).await?;
    let blocks = height(&client).await?.saturating_sub(first).max(1) as usize;

    let commands_per_block = work.commands.div_ceil(blocks);
    let commands: Vec<_> = (0..commands_per_block).map(|number| Post::numbered(number).to_bytes()).collect();
    let home = tempfile::tempdir()?;
    std::fs::create_dir(home.path().join("data"))?;
    let check = replay_check_time(home.path(), &BytesChat, &commands, plan.phase / 4);
    let check_us = check.map_err(std::io::Error::other)?.as_secs_f64() * 1e6;
    let block_us = work.time.as_secs_f64() * 1e6 / blocks as f64;
    let cost = check_us * REPLICAS.div_ceil(cores()) as f64 / block_us;
    Ok(Load {
        tasks: plan.tasks,
        commands_per_s: work.per_second(),
        commands_per_block,
        block_us,
        check_us,
        cost,
    })
}

/// Formats the results as a Markdown table.
#[must_use]
pub fn to_text(loads: &[Load]) -> String {
    let head = ["Callers", "Commands/s", "Commands per block", "Block", "Check", "Estimated cost"];
    let cells = |load: &Load| {
        vec![
            load.tasks.to_string(),
            group_digits(load.commands_per_s),
            load.commands_per_block.to_string(),
            format!("{} µs", group_digits(load.block_us)),
            format!("{:.1} µs", load.check_us),
            format!("{:.2} %", 100.0 * load.cost),
        ]
    };
    table(&head, loads.iter().map(cells)).trim_end().into()
}
