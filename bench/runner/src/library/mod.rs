//! Measures what the library's conveniences cost, as ratios between variants that take turns in one
//! run: automatic batching against batching by hand, `execute` against `submit` for a single
//! caller, and the typed layer against bytes.
//!
//! `applications` implements one messaging application twice. `clusters` runs it, `callers`
//! generates the load, and `report` computes the ratios. `watched_scan` is a separate, shorter
//! benchmark.
//!
//! The benchmark runs in one process. Replica processes can run only the applications in the
//! `outvote` program, where two applications that exist only to be measured do not belong. The
//! replicas still use TLS, fsync and their own Tokio runtime. CPU time cannot be split between
//! replicas and clients, which is why the results are ratios.

mod applications;
mod clusters;

mod callers;
mod report;

pub mod watched_scan;

pub use clusters::Clusters;
pub use report::{Comparison, LibraryReport, Round};

use crate::document::load_average;
use crate::error::BenchError;
use crate::measurements::{MeasurementFuture, Progress};
use callers::{Caller, Callers, Work};
use std::time::Duration;

/// The order in which two compared variants take turns. Both then see the same machine, even if its
/// speed drifts during the round, and each follows the other equally often.
const TURNS: [usize; 8] = [0, 1, 1, 0, 1, 0, 0, 1];

/// The size of a benchmark run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Plan {
    /// The number of measured rounds. One more round runs first to warm up.
    pub rounds: usize,
    /// The number of tasks that share one client, each with one command in flight.
    pub tasks: usize,
    /// How long each variant runs in each round, over all of its turns.
    pub phase: Duration,
}

impl Plan {
    /// Returns the plan behind the published figures, with the given number of rounds.
    #[must_use]
    pub const fn with_rounds(rounds: usize) -> Self {
        Self { rounds, tasks: 3200, phase: Duration::from_secs(4) }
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

/// Measures each variant. Every other round starts each comparison with its other variant, so that
/// background work left by the previous comparison does not always slow down the same one.
async fn run_round(
    clusters: &Clusters,
    callers: &Callers,
    plan: Plan,
    is_reversed: bool,
    progress: Progress<'_>,
) -> Result<Round, BenchError> {
    let report = |name: &str, work: Work| {
        let warning = match clusters.view_changes() {
            0 => String::new(),
            count => format!(" (the machine is overloaded: {count} view changes so far)"),
        };
        progress(&format!("{name}: {:.0} commands/s{warning}", work.per_second()));
        work.per_second()
    };
    let mut round = Round::default();
    let mut submit = Work::default();
    callers.submit.take_turn(plan, plan.phase, &mut submit).await?;
    clusters.settle().await?;
    round.submit_ops_per_s = report("submit", submit);
    let [execute, by_hand] =
        compare(clusters, [&callers.execute, &callers.by_hand], plan, is_reversed).await?;
    round.execute_ops_per_s = report("execute", execute);
    round.by_hand_ops_per_s = report("batching by hand", by_hand);
    let [bytes, typed] = compare(clusters, [&callers.bytes, &callers.typed], plan, is_reversed).await?;
    round.bytes_ops_per_s = report("bytes", bytes);
    round.typed_ops_per_s = report("typed", typed);
    (round.submit_p50_ms, round.execute_p50_ms) = callers.latencies(plan).await?;
    progress(&format!(
        "single caller: submit {:.3} ms, execute {:.3} ms",
        round.submit_p50_ms, round.execute_p50_ms
    ));
    Ok(round)
}

/// Lets two variants take turns until each has run for one phase.
async fn compare(
    clusters: &Clusters,
    callers: [&Caller; 2],
    plan: Plan,
    is_reversed: bool,
) -> Result<[Work; 2], BenchError> {
    let duration = plan.phase / (TURNS.len() / 2) as u32;
    let mut totals = [Work::default(); 2];
    for variant in TURNS.map(|variant| variant ^ usize::from(is_reversed)) {
        callers[variant].take_turn(plan, duration, &mut totals[variant]).await?;
        clusters.settle().await?;
    }
    Ok(totals)
}
