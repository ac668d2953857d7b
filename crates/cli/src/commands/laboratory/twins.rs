//! `outvote twins`: simulates two replica instances that share one key, under changing network
//! partitions. It enumerates all short scenarios or samples longer ones.
//!
//! With four replicas, one twin and four rounds, `--sets 5` allows every partition of the network.
//! That gives 1,871,773,696 scenarios in 160,117,923 classes.

use super::mutate::MINUTES_MAX;
use crate::failure::Failure;
use crate::output::{Output, note};
use clap::Args;
use outvote_operator::common::progress::bar;
use outvote_sim::campaign::cores;
use outvote_sim::twins::{
    Alphabet, Options, Report, Scenario, ScenarioSelection, campaign, fixtures, run_scenario,
};
use serde_json::{Value, json};
use std::path::PathBuf;
use std::time::Duration;

/// The default number of replicas.
const REPLICAS: u16 = 4;
/// The default number of rounds in an exhaustive search.
const ROUNDS: u32 = 4;

/// Simulates two replicas that share one key, in all short scenarios or in random longer ones.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote twins --rounds 3\n\
         \x20        outvote twins --from 1000000 --count 500000   (some of the four-round scenarios)\n\
         \x20        outvote twins --sample --minutes 10\n\
         \x20        outvote twins --scenario 4:0:0.00110-1.01100c   (replays one scenario and writes its \
         trace)")]
pub(crate) struct Twins {
    /// The number of replicas. Defaults to 4. With --sample, each seed chooses by default.
    #[arg(long, value_parser = clap::value_parser!(u16).range(4..=10))]
    replicas: Option<u16>,
    /// The number of rounds per scenario. Defaults to 4. With --sample, each seed chooses by
    /// default.
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=12))]
    rounds: Option<u32>,
    /// The maximum number of groups into which a network partition splits the replicas.
    #[arg(long, default_value_t = 2, conflicts_with = "sample", value_parser = clap::value_parser!(u8).range(1..=5))]
    sets: u8,
    /// Also runs each partition with its COMMIT votes lost.
    #[arg(long, conflicts_with = "sample")]
    losses: bool,
    /// Generates random scenarios from seeds instead of enumerating all. They are longer and
    /// larger, and include all kinds of message loss.
    #[arg(long)]
    sample: bool,
    /// The number of the first scenario, or the first seed with --sample.
    #[arg(long, default_value_t = 0, value_parser = clap::value_parser!(u64).range(..=1 << 62))]
    from: u64,
    /// How many scenarios to run. By default, runs until all are done or --minutes has passed.
    #[arg(long)]
    count: Option<u64>,
    /// Stops after this many minutes.
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..=MINUTES_MAX))]
    minutes: Option<u64>,
    /// The number of threads, which does not affect the results. Defaults to the number of CPU
    /// cores.
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=1024))]
    jobs: Option<u16>,
    /// Replays only this scenario and writes a trace.
    #[arg(long, conflicts_with_all = ["sample", "count", "minutes", "from", "losses", "rounds", "replicas"])]
    scenario: Option<String>,
    /// The trace file to write. Defaults to twins.trace.
    #[arg(long, requires = "scenario")]
    trace: Option<PathBuf>,
}

impl Twins {
    pub(crate) fn run(self, output: Output) -> Result<(), Failure> {
        match &self.scenario {
            Some(text) => self.replay(text, output),
            None => self.campaign(output),
        }
    }

    fn what(&self) -> ScenarioSelection {
        let replicas = self.replicas.map(usize::from);
        if self.sample {
            return ScenarioSelection::Sampled { replicas, rounds: self.rounds };
        }
        let replicas = replicas.unwrap_or_else(|| usize::from(REPLICAS));
        let alphabet = Alphabet { replicas, twins: 1, sets_max: self.sets, losses: self.losses };
        ScenarioSelection::Complete { alphabet, rounds: self.rounds.unwrap_or(ROUNDS) }
    }

    fn campaign(&self, output: Output) -> Result<(), Failure> {
        let options = Options {
            what: self.what(),
            from: self.from,
            count: self.count,
            time: self.minutes.map(|minutes| Duration::from_secs(60 * minutes)),
            jobs: self.jobs.map_or_else(cores, usize::from),
        };
        let bar = bar(0, "{bar:40} {pos}/{len} scenarios, {msg}");
        let mut reported = 0;
        let report = campaign(&options, |report| {
            if report.scenarios == 0
                && let Some(total) = report.total
                && let Some(details) = report.unreduced
            {
                bar.suspend(|| {
                    note(&format!(
                        "{total} scenarios, reduced from {details} by skipping scenarios that differ only \
                         in how the replicas are numbered"
                    ))
                });
            }
            let left = report.total.map_or(u64::MAX, |total| total.saturating_sub(self.from));
            bar.set_length(self.count.unwrap_or(u64::MAX).min(left));
            bar.set_position(report.scenarios);
            let bad = report.violations + report.stalls;
            bar.set_message(format!("{:.0} per second, {bad} failed", report.scenarios_per_s));
            for (scenario, name, details) in report.failures.iter().skip(reported) {
                bar.suspend(|| note(&failing(scenario, name, details)));
            }
            reported = report.failures.len();
        })
        .map_err(Failure::failed)?;
        bar.finish_and_clear();
        output.print(&to_json_value(&report), |_| to_text(&report))?;
        let bad = report.violations + report.stalls;
        if report.passed() {
            Ok(())
        } else {
            Err(Failure::failed(format!("{bad} of {} scenarios failed", report.scenarios)))
        }
    }

    fn replay(&self, text: &str, output: Output) -> Result<(), Failure> {
        let scenario: Scenario = text.parse().map_err(Failure::failed)?;
        let keys = fixtures(scenario.replicas, scenario.instances()).map_err(Failure::failed)?;
        let verdict = run_scenario(&keys, &scenario, true);
        let path = self.trace.clone().unwrap_or_else(|| "twins.trace".into());
        std::fs::write(&path, verdict.end.text.as_deref().unwrap_or_default())
            .map_err(|error| Failure::failed(format!("cannot write {}: {error}", path.display())))?;
        let failure = verdict.end.failure.as_ref().map(|(name, details)| format!("{name}: {details}"));
        let result = json!({
            "scenario": scenario.to_string(), "failure": failure, "blocks": verdict.committed,
            "accusations": verdict.end.accusations, "frames": verdict.end.frames, "recovery_us": verdict.end.recovery_us,
            "trace": path,
        });
        output.print(&result, |_| {
            format!(
                "{scenario}: {} blocks committed before the faults were repaired, {} accusations, {} \
                 frames; the trace is in {}",
                verdict.committed,
                verdict.end.accusations,
                verdict.end.frames,
                path.display()
            )
        })?;
        match verdict.end.failure {
            Some((name, details)) => Err(Failure::failed(failing(&scenario, &name, &details))),
            None => Ok(()),
        }
    }
}

/// Describes a failed scenario, with the command that replays it.
fn failing(scenario: &Scenario, name: &str, details: &str) -> String {
    format!("{name}: {details}\nreplay it with: outvote twins --scenario {scenario}")
}

fn to_json_value(report: &Report) -> Value {
    let failing: Vec<String> =
        report.failures.iter().map(|(scenario, ..)| format!("outvote twins --scenario {scenario}")).collect();
    json!({
        "from": report.from, "scenarios": report.scenarios, "next": report.from + report.scenarios,
        "total": report.total, "unreduced": report.unreduced, "violations": report.violations,
        "stalls": report.stalls, "with_commits": report.with_commits,
        "with_accusations": report.with_accusations, "blocks": report.blocks, "frames": report.frames,
        "recovery_max_us": report.recovery_max_us, "wall_seconds": report.wall_seconds,
        "scenarios_per_s": report.scenarios_per_s, "failing": failing,
    })
}

fn to_text(report: &Report) -> String {
    let list = match (report.total, report.unreduced) {
        (Some(total), Some(details)) => format!(" of {total} (reduced from {details})"),
        _ => String::from(" (random sample)"),
    };
    format!(
        "{} scenarios from {}{list}: {} violations, {} stalls\n\
         {} with commits and {} with a proof of a lie before the end, {} frames, slowest recovery \
         {:.1} simulated seconds\n\
         took {:.1} s ({:.0} scenarios per second); continue with --from {}",
        report.scenarios,
        report.from,
        report.violations,
        report.stalls,
        report.with_commits,
        report.with_accusations,
        report.frames,
        Duration::from_micros(report.recovery_max_us).as_secs_f64(),
        report.wall_seconds,
        report.scenarios_per_s,
        report.from + report.scenarios
    )
}
