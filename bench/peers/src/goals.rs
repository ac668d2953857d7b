//! The performance goals of four replicas in Byzantine mode. Each goal is a ratio to another system
//! at its best setting.

use crate::concurrency::STEPS;
use crate::latency::{LIGHT_RATE, reference_rate};
use crate::results::{OPEN_P99, Pick, Results, THROUGHPUT};
use crate::statistics::{Figure, median};
use crate::systems::names::{COMETBFT_TUNED, COMMONWARE, EACH, REFERENCE, SHARED};
use crate::workload::{Load, Workload};
use outvote_bench::document::group_digits;
use serde::Serialize;

/// The systems whose latencies are compared.
pub(crate) const OPEN_LOOP_SYSTEMS: [&str; 2] = [EACH, REFERENCE];
/// The number of rates at which their latencies are compared.
pub(crate) const OPEN_LOOP_RATES: usize = 2;

/// A limit on a ratio.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Bound {
    /// More is better.
    AtLeast(f64),
    /// Less is better.
    AtMost(f64),
}

/// A goal and the loads that decide it.
struct Definition {
    what: String,
    bound: Bound,
    /// Outvote's load and the other system's, for each CPU configuration.
    pairs: Vec<[Load; 2]>,
    pick: Pick,
}

fn definitions(shares: &[u16], results: &Results) -> Vec<Definition> {
    let limits = || shares.iter().copied().map(Some);
    let both = |systems: [&'static str; 2], share, work| systems.map(|system| Load::new(system, share, work));
    let throughput = |what: &str, least, pairs| Definition {
        what: what.to_owned(),
        bound: Bound::AtLeast(least),
        pairs,
        pick: THROUGHPUT,
    };
    let mut all = vec![throughput(
        "writes of many callers on shared clients, relative to commonware",
        1.2,
        vec![both([SHARED, COMMONWARE], None, Workload::Saturated)],
    )];
    all.extend(STEPS.iter().filter_map(|step| {
        let what =
            format!("writes with {} in flight and equal CPU limits, relative to etcd", step.in_flight());
        Some(throughput(&what, step.goal?, limits().map(|share| step.loads(share)).collect()))
    }));
    let offered = |rate| both(OPEN_LOOP_SYSTEMS, None, Workload::Offered { rate });
    let latency = |load: &str, rate: Option<u64>| Definition {
        what: format!("p99 latency at {load}, relative to etcd"),
        bound: Bound::AtMost(1.0),
        pairs: rate.map(offered).into_iter().collect(),
        pick: OPEN_P99,
    };
    all.push(latency("half of etcd's maximum load", reference_rate(results)));
    all.push(throughput(
        "writes with equal CPU limits, relative to tuned CometBFT",
        3.0,
        limits().map(|share| both([EACH, COMETBFT_TUNED], share, Workload::Saturated)).collect(),
    ));
    all.push(latency(&format!("{} writes a second", group_digits(LIGHT_RATE as f64)), Some(LIGHT_RATE)));
    all
}

/// Returns the loads that the goals need.
pub(crate) fn loads(shares: &[u16], results: &Results) -> Vec<Load> {
    let compared = definitions(shares, results).into_iter().flat_map(|goal| goal.pairs).flatten();
    compared.chain([Load::new(REFERENCE, None, Workload::Saturated)]).collect()
}

/// A goal and its result.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Goal {
    /// The ratio that is measured.
    pub what: String,
    /// The limit.
    pub bound: Bound,
    /// The ratio, or `None` if an input was not measured. With several CPU limits, it is the median
    /// of their ratios.
    pub measured: Option<Figure>,
    /// Whether the ratio is within the limit.
    pub is_met: Option<bool>,
}

/// Evaluates all goals.
#[must_use]
pub fn goals(shares: &[u16], results: &Results) -> Vec<Goal> {
    let evaluate = |Definition { what, bound, pairs, pick }| {
        let ratios: Option<Vec<Figure>> = pairs.into_iter().map(|pair| results.ratio(pair, pick)).collect();
        let measured = ratios.and_then(|ratios| combine(&ratios));
        let is_met = measured.map(|ratio| match bound {
            Bound::AtLeast(least) => ratio.value >= least,
            Bound::AtMost(most) => ratio.value <= most,
        });
        Goal { what, bound, measured, is_met }
    };
    definitions(shares, results).into_iter().map(evaluate).collect()
}

/// Returns the median of the figures, with a range that covers all of theirs.
fn combine(figures: &[Figure]) -> Option<Figure> {
    let ends: Vec<f64> = figures.iter().flat_map(|figure| [figure.lowest, figure.highest]).collect();
    let value = median(&figures.iter().map(|figure| figure.value).collect::<Vec<_>>())?;
    Some(Figure { value, ..Figure::of(&ends)? })
}
