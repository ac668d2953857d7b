//! Formats simulation results as text and as JSON.

use outvote_sim::{Outcome, Report};
use serde_json::{Map, Value, json};
use std::path::Path;

#[allow(clippy::cast_precision_loss, reason = "a duration for people")]
pub(super) fn seconds(microseconds: u64) -> f64 {
    microseconds as f64 / 1e6
}

/// Describes a seed's first violation or its stall.
pub(super) fn what(outcome: &Outcome) -> String {
    match (outcome.violations.first(), &outcome.stall) {
        (Some(violation), _) => format!("{violation:?}"),
        (None, Some(stall)) => format!("stall: {stall}"),
        (None, None) => String::new(),
    }
}

/// Describes a failed seed, with the command that replays it.
pub(super) fn failing(outcome: &Outcome) -> String {
    format!("seed {} failed: {}\nreplay it with: {}", outcome.seed, what(outcome), outcome.command())
}

pub(super) fn replay_to_json(outcome: &Outcome, trace: &Path) -> Value {
    let violations: Vec<Value> = outcome.violations.iter().map(|found| format!("{found:?}").into()).collect();
    json!({
        "seed": outcome.seed, "replicas": outcome.replicas, "violations": violations, "stall": outcome.stall,
        "committed_ops": outcome.committed_ops, "view_changes": outcome.view_changes,
        "simulated_seconds": seconds(outcome.simulated_us), "faults": outcome.faults,
        "trace_hash": outcome.trace_hash.to_hex(), "trace": trace, "command": outcome.command(),
    })
}

/// How many uncovered pairs the text output lists.
const PAIRS_SHOWN: usize = 8;

pub(super) fn to_json_value(report: &Report) -> Value {
    let pairs = report.coverage.pairs();
    let mut counts = Map::new();
    for (kind, state, fault, count) in report.coverage.triples() {
        counts.insert(format!("{kind} x {state} x {fault}"), count.into());
    }
    json!({
        "seeds": report.seeds, "first_seed": report.first_seed, "violations": report.violations, "stalls": report.stalls,
        "committed_ops": report.committed_ops, "blocks": report.blocks, "view_changes": report.view_changes,
        "simulated_seconds": report.simulated_seconds, "wall_seconds": report.wall_seconds,
        "seeds_per_s": report.seeds_per_s, "faults": report.faults, "trace_hash": report.trace_hash.to_hex(),
        "failing": report.failures.iter().map(Outcome::command).collect::<Vec<_>>(),
        "coverage": {
            "pairs_seen": pairs.seen, "pairs_possible": pairs.possible, "never_seen": pairs.never, "counts": counts,
        },
    })
}

pub(super) fn to_text(report: &Report) -> String {
    let faults: Vec<String> = report.faults.iter().map(|(word, count)| format!("{count} {word}")).collect();
    let pairs = report.coverage.pairs();
    // A short run misses hundreds of pairs, so only the JSON output lists them all.
    let shown = &pairs.never[..pairs.never.len().min(PAIRS_SHOWN)];
    let never = match pairs.never.len() - shown.len() {
        _ if shown.is_empty() => String::new(),
        0 => format!("\npairs not covered: {}", shown.join(", ")),
        more => {
            format!("\npairs not covered: {} and {more} more (see `--output json`)", shown.join(", "))
        }
    };
    format!(
        "{} runs starting at seed {}: {} invariant violations, {} stalls\n\
         {} operations committed, {} view changes, {:.0} simulated seconds in {:.1} s ({:.1} seeds \
         per second)\n\
         faults: {}\n\
         coverage: {} of {} possible pairs of message type, replica state and fault occurred{never}\n\
         trace hash {}",
        report.seeds,
        report.first_seed,
        report.violations,
        report.stalls,
        report.committed_ops,
        report.view_changes,
        report.simulated_seconds,
        report.wall_seconds,
        report.seeds_per_s,
        faults.join(", "),
        pairs.seen,
        pairs.possible,
        report.trace_hash.to_hex()
    )
}
