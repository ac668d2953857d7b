//! Measures the share of the throughput that the replay check costs.
//!
//! A few percent would vanish in the noise between two clusters. One cluster therefore runs with
//! and without the check in many short turns.

use super::callers::{Caller, Work, new_client};
use super::clusters::{Clusters, REPLICAS};
use super::{Plan, TURNS};
use crate::document::{group_digits, table};
use crate::error::BenchError;
use crate::measurements::MeasurementFuture;
use outvote::Cluster;
use outvote::committee::ReplicaId;
use outvote_node::probes::set_replay_check;
use serde::Serialize;
use std::time::{Duration, Instant};

/// The plan behind the published figures, which takes about two and a half minutes.
pub const PLAN: Plan = Plan { phase: Duration::from_millis(600), ..Plan::with_rounds(80) };

/// The cost of the check under one load.
#[derive(Clone, Debug, Serialize)]
pub struct Load {
    /// The number of tasks, each with one command in flight.
    pub tasks: usize,
    /// The mean number of commands per second with the check.
    pub checked_per_s: f64,
    /// The mean number of commands per second without the check.
    pub unchecked_per_s: f64,
    /// The share of the throughput that the check costs.
    pub cost: f64,
    /// Twice the standard error of `cost`, which is about its 95 % confidence interval.
    pub margin: f64,
}

impl Load {
    /// Summarises each round's throughput without and with the check.
    #[must_use]
    pub fn new(tasks: usize, rounds: &[[f64; 2]]) -> Self {
        let count = rounds.len() as f64;
        let [unchecked_per_s, checked_per_s] =
            [0, 1].map(|variant| rounds.iter().map(|round| round[variant]).sum::<f64>() / count);
        let ratio = checked_per_s / unchecked_per_s;
        let squares: f64 =
            rounds.iter().map(|[unchecked, checked]| (checked - ratio * unchecked).powi(2)).sum();
        let margin = 2.0 * (squares / (count - 1.0).max(1.0) / count).sqrt() / unchecked_per_s;
        Self { tasks, checked_per_s, unchecked_per_s, cost: 1.0 - ratio, margin }
    }
}

/// Measures a single caller for a quarter of the rounds, and then `plan.tasks` callers.
///
/// # Errors
/// Fails if the cluster cannot be reached, or if a replica stops.
pub fn measure(clusters: &Clusters, plan: Plan) -> MeasurementFuture<'_, Vec<Load>> {
    Box::pin(async move {
        let single = Plan { tasks: 1, rounds: plan.rounds.div_ceil(4), ..plan };
        Ok(vec![measure_load(&clusters.bytes, single).await?, measure_load(&clusters.bytes, plan).await?])
    })
}

async fn switch(cluster: &Cluster, is_on: bool) -> Result<(), BenchError> {
    let stopped = || BenchError::Cluster("has a replica that has stopped".into());
    for id in (0..).map(ReplicaId).take(REPLICAS) {
        set_replay_check(cluster.handle(id).ok_or_else(stopped)?, is_on).await.ok_or_else(stopped)?;
    }
    Ok(())
}

async fn measure_load(cluster: &Cluster, plan: Plan) -> Result<Load, BenchError> {
    let (caller, mut rounds) = (Caller::Execute(new_client(cluster).await?), Vec::new());
    for number in 0..=plan.rounds {
        let mut totals = [Work::default(); 2];
        for variant in TURNS.map(|variant| variant ^ (number % 2)) {
            switch(cluster, variant == 1).await?;
            caller.take_turn(plan, plan.phase / (TURNS.len() / 2) as u32, &mut totals[variant]).await?;
            // The client needs only two replicas, so the others may still work on this turn.
            let answered = Instant::now();
            switch(cluster, true).await?;
            totals[variant].time += answered.elapsed();
        }
        rounds.push(totals.map(Work::per_second));
    }
    // The first round warms up.
    Ok(Load::new(plan.tasks, &rounds[1..]))
}

/// Formats the results as a Markdown table.
#[must_use]
pub fn to_text(loads: &[Load]) -> String {
    let head = ["Callers", "Commands/s with the check", "Without it", "Cost"];
    let cells = |load: &Load| {
        vec![
            group_digits(load.tasks as f64),
            group_digits(load.checked_per_s),
            group_digits(load.unchecked_per_s),
            format!("{:.1} % ± {:.1}", 100.0 * load.cost, 100.0 * load.margin),
        ]
    };
    table(&head, loads.iter().map(cells)).trim_end().into()
}
