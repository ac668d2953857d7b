//! The library benchmark's results, and the ratios between its variants.

use super::Plan;
use super::applications::TEXT_BYTES;
use super::callers::HAND_BATCH;
use crate::document::{cores, group_digits, table};
use crate::measurements::median;
use serde::Serialize;

/// The measurements of one round.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct Round {
    /// Commands per second with `Client::submit`.
    pub submit_ops_per_s: f64,
    /// Commands per second with `Client::execute`.
    pub execute_ops_per_s: f64,
    /// Commands per second with `Client::start` and batches built by hand.
    pub by_hand_ops_per_s: f64,
    /// Commands per second with `Client::execute`, on the typed cluster's twin that uses bytes.
    pub bytes_ops_per_s: f64,
    /// Commands per second with the typed application and client.
    pub typed_ops_per_s: f64,
    /// A single caller's median latency with `Client::submit`.
    pub submit_p50_ms: f64,
    /// A single caller's median latency with `Client::execute`.
    pub execute_p50_ms: f64,
}

/// A variant compared with a baseline. Each ratio divides two measurements from the same round.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Comparison {
    /// The variant, the baseline and the unit.
    pub name: &'static str,
    /// The variant's median over all rounds.
    pub variant: f64,
    /// The baseline's median over all rounds.
    pub baseline: f64,
    /// The median ratio.
    pub ratio: f64,
    /// The lowest and the highest ratio.
    pub spread: (f64, f64),
    /// The goal for the median ratio, if there is one.
    pub goal: Option<&'static str>,
    /// Whether the goal is met.
    pub is_met: Option<bool>,
}

impl Comparison {
    fn new(name: &'static str, rounds: &[Round], pair: fn(&Round) -> (f64, f64)) -> Self {
        let (variants, baselines): (Vec<f64>, Vec<f64>) = rounds.iter().map(pair).unzip();
        let ratios: Vec<f64> =
            rounds.iter().map(pair).map(|(variant, baseline)| variant / baseline).collect();
        let extreme = |choose: fn(f64, f64) -> f64| ratios.iter().copied().reduce(choose).unwrap_or_default();
        let variant = median(&variants);
        let baseline = median(&baselines);
        let ratio = median(&ratios);
        let spread = (extreme(f64::min), extreme(f64::max));
        Self { name, variant, baseline, ratio, spread, goal: None, is_met: None }
    }

    fn with_goal(self, goal: &'static str, is_met: fn(f64) -> bool) -> Self {
        Self { goal: Some(goal), is_met: Some(is_met(self.ratio)), ..self }
    }

    fn cells(&self) -> Vec<String> {
        let number = |value: f64| if value < 100.0 { format!("{value:.3}") } else { group_digits(value) };
        let percent = |ratio: f64| format!("{:.1} %", 100.0 * ratio);
        let verdict = |(goal, is_met)| format!("{goal}: {}", if is_met { "met" } else { "missed" });
        vec![
            self.name.into(),
            number(self.variant),
            number(self.baseline),
            percent(self.ratio),
            format!("{} to {}", percent(self.spread.0), percent(self.spread.1)),
            self.goal.zip(self.is_met).map(verdict).unwrap_or_default(),
        ]
    }
}

/// The output of `outvote bench --library --output json`.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct LibraryReport {
    /// The number of tasks that shared one client.
    pub tasks: usize,
    /// How long each variant ran in each round.
    pub phase_seconds: f64,
    /// The measured rounds, without the warm-up.
    pub rounds: Vec<Round>,
    /// The ratios between the variants.
    pub comparisons: Vec<Comparison>,
    /// The number of CPU cores.
    pub cores: usize,
    /// The machine's load average at the start and at the end.
    pub load_average: (f64, f64),
}

impl LibraryReport {
    /// Computes the comparisons from the measured rounds.
    #[must_use]
    pub fn new(plan: Plan, rounds: Vec<Round>, load_average: (f64, f64)) -> Self {
        let compare = |name, pair| Comparison::new(name, &rounds, pair);
        let comparisons = vec![
            compare("`submit` / by hand, commands/s", |round| {
                (round.submit_ops_per_s, round.by_hand_ops_per_s)
            }),
            compare("`execute` / by hand, commands/s", |round| {
                (round.execute_ops_per_s, round.by_hand_ops_per_s)
            })
            .with_goal("at least 90 %", |ratio| ratio >= 0.9),
            compare("`execute` / `submit`, single caller, ms", |round| {
                (round.execute_p50_ms, round.submit_p50_ms)
            })
            .with_goal("at most 105 %", |ratio| ratio <= 1.05),
            compare("typed / bytes, commands/s", |round| (round.typed_ops_per_s, round.bytes_ops_per_s))
                .with_goal("at least 90 %", |ratio| ratio >= 0.9),
        ];
        let phase_seconds = plan.phase.as_secs_f64();
        Self { tasks: plan.tasks, phase_seconds, rounds, comparisons, cores: cores(), load_average }
    }

    /// Formats the report as a Markdown table, after a description of the setup.
    #[must_use]
    pub fn to_text(&self) -> String {
        let Self { tasks, phase_seconds, cores, load_average: (before, after), .. } = self;
        let head = ["Comparison", "Variant", "Baseline", "Median ratio", "Spread", "Goal"];
        format!(
            "4 replicas in this process, with TLS and fsync; messages of {TEXT_BYTES} bytes\n\
             {tasks} tasks share one client; batching by hand sends {HAND_BATCH} commands per request\n\
             {} rounds of {phase_seconds:.1} s per variant (load average {before:.1} -> {after:.1} on {cores} cores)\n\n{}",
            self.rounds.len(),
            table(&head, self.comparisons.iter().map(Comparison::cells)).trim_end(),
        )
    }
}
