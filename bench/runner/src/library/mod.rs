//! Measures what the library's conveniences cost, as ratios between variants that take turns in one
//! run: automatic batching against batching by hand, `execute` against `submit` for a single
//! caller, and the typed layer against bytes.
//!
//! `applications` implements one messaging application twice. `clusters` runs it, `callers`
//! generates the load, and `report` computes the ratios.

mod applications;
mod clusters;

mod callers;
mod report;

pub use clusters::Clusters;
pub use report::{Comparison, LibraryReport, Round};

use crate::document::load_average;
use crate::error::BenchError;
use crate::measurements::{MeasurementFuture, Progress};
use callers::{Caller, Callers};
use std::time::Duration;

/// The size of a benchmark run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Plan {
    /// The number of measured rounds. One more round runs first to warm up.
    pub rounds: usize,
    /// The number of tasks that share one client, each with one command in flight.
    pub tasks: usize,
    /// How long each variant runs in each round.
    pub phase: Duration,
}

impl Plan {
    /// Returns the plan behind the published figures, with the given number of rounds.
    #[must_use]
    pub const fn with_rounds(rounds: usize) -> Self {
        Self { rounds, tasks: 3200, phase: Duration::from_secs(2) }
    }
}

/// Runs the benchmark.
///
/// # Errors
/// Fails if a cluster cannot be reached, or if a command fails or is rejected.
pub fn measure<'a>(
    clusters: &'a Clusters,
    plan: Plan,
    progress: Progress<'a>,
) -> MeasurementFuture<'a, LibraryReport> {
    Box::pin(async move {
        let load_before = load_average();
        let callers = Callers::connect(clusters).await?;
        let mut rounds = Vec::with_capacity(plan.rounds);
        for number in 0..=plan.rounds {
            let name =
                if number == 0 { "warm-up".into() } else { format!("round {number} of {}", plan.rounds) };
            let report = |line: &str| progress(&format!("{name}: {line}"));
            rounds.push(run_round(clusters, &callers, plan, number % 2 == 1, &report).await?);
        }
        rounds.remove(0);
        Ok(LibraryReport::new(plan, rounds, (load_before, load_average())))
    })
}

/// Measures each variant once. Every other round runs them in reverse, so that background work left
/// by one variant does not always slow down the same successor.
async fn run_round(
    clusters: &Clusters,
    callers: &Callers,
    plan: Plan,
    is_reversed: bool,
    progress: Progress<'_>,
) -> Result<Round, BenchError> {
    let mut round = Round::default();
    let mut variants: [(&str, &Caller, &mut f64); 5] = [
        ("submit", &callers.submit, &mut round.submit_ops_per_s),
        ("execute", &callers.execute, &mut round.execute_ops_per_s),
        ("batching by hand", &callers.by_hand, &mut round.by_hand_ops_per_s),
        ("bytes", &callers.bytes, &mut round.bytes_ops_per_s),
        ("typed", &callers.typed, &mut round.typed_ops_per_s),
    ];
    if is_reversed {
        variants.reverse();
    }
    for (name, caller, result) in variants {
        *result = caller.throughput(plan).await?;
        clusters.settle().await?;
        let warning = match clusters.view_changes() {
            0 => String::new(),
            count => format!(" (the machine is overloaded: {count} view changes so far)"),
        };
        progress(&format!("{name}: {result:.0} commands/s{warning}"));
    }
    (round.submit_p50_ms, round.execute_p50_ms) = callers.latencies(plan).await?;
    progress(&format!(
        "single caller: submit {:.3} ms, execute {:.3} ms",
        round.submit_p50_ms, round.execute_p50_ms
    ));
    Ok(round)
}
