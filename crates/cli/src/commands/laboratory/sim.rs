//! `outvote sim`: runs the shipped protocol code on a simulated network, clock and disk, once per
//! seed.

mod report;

use crate::failure::Failure;
use crate::output::{Output, note};
use clap::Args;
use indicatif::ProgressBar;
use outvote_operator::common::progress::bar;
use outvote_operator::mode_option::ModeOption;
use outvote_sim::campaign::cores;
use outvote_sim::{Mode, Options, Reduction, Report, Run, campaign, shrink};
use outvote_types::{Quorum, ReplicaId};
use report::{failing, replay_to_json, seconds, to_json_value, to_text};
use std::path::PathBuf;
use std::time::Duration;

/// How many failing seeds are shrunk to a minimal case at the end of a campaign.
const SHRUNK_MAX: usize = 3;
/// The maximum number of runs for shrinking one seed.
const TRIES_MAX: usize = 400;
/// The share of forks, in thousandths, in which the evidence must identify enough of the liars that
/// caused them.
const IDENTIFIED_PER_MILLE: u64 = 990;

/// Simulates whole clusters with faults and liars. The same seed always produces the same run.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: outvote sim --seeds 1000\n         outvote sim --minutes 60 --require-coverage\n         outvote sim --seed 42   (replays one and writes its trace)"
)]
pub(crate) struct Sim {
    /// How many seeds to run.
    #[arg(long, default_value_t = 100, conflicts_with = "seed")]
    seeds: u64,
    /// Runs for this many minutes instead of a fixed number of seeds.
    #[arg(long, conflicts_with_all = ["seed", "seeds"])]
    minutes: Option<f64>,
    /// The first seed to run.
    #[arg(long, default_value_t = 0, conflicts_with = "seed")]
    first_seed: u64,
    /// The fault tolerance mode. By default, every third seed is federated and the others are
    /// byzantine.
    #[arg(long, value_enum, conflicts_with_all = ["beyond_bound", "liars_beyond", "trusted_liar"])]
    mode: Option<ModeOption>,
    /// The number of replicas. By default, each seed chooses: 4 or 7 (sometimes 10 or 13) in
    /// byzantine mode, and 1 to 7 in federated mode.
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=64))]
    replicas: Option<u16>,
    /// How many seeds run in parallel, which does not affect the results. Defaults to the number of
    /// CPU cores.
    #[arg(long, conflicts_with = "seed", value_parser = clap::value_parser!(u16).range(1..=1024))]
    jobs: Option<u16>,
    /// Lets disks lose more data than the protocol tolerates. Replicas must then either repair the
    /// loss, or stop and report what is missing.
    #[arg(long, conflicts_with = "liars_beyond")]
    beyond_bound: bool,
    /// Lets more replicas lie than any protocol tolerates, until the honest replicas' logs fork.
    /// The evidence must then identify enough of the liars.
    #[arg(long)]
    liars_beyond: bool,
    /// Lets the leader of three federated replicas send conflicting proposals, until the honest
    /// replicas' logs fork. Its own signatures must then identify it.
    #[arg(long, conflicts_with_all = ["beyond_bound", "liars_beyond", "replicas"])]
    trusted_liar: bool,
    /// Fails if some combination of a message with a replica state or a fault never occurred.
    #[arg(long, conflicts_with = "seed")]
    require_coverage: bool,
    /// Replays only this seed and writes a trace.
    #[arg(long)]
    seed: Option<u64>,
    /// Reduces the failing seed to a minimal case that still fails.
    #[arg(long, requires = "seed")]
    shrink: bool,
    /// The trace file to write. Defaults to sim-SEED.trace.
    #[arg(long, requires = "seed")]
    trace: Option<PathBuf>,
    #[command(flatten)]
    reduction_options: ReductionOptions,
}

/// The options that reduce a seed's plan. `--shrink` prints them for the minimal case.
#[derive(Debug, Args)]
struct ReductionOptions {
    /// Injects only these faults: their positions in the seed's plan, separated by commas, or
    /// `none`.
    #[arg(long, requires = "seed", value_parser = number_list)]
    keep: Option<FaultNumbers>,
    /// Lets only these of the seed's liars lie: replica numbers separated by commas, or `none`.
    #[arg(long, requires = "seed", value_parser = number_list)]
    liars: Option<FaultNumbers>,
    /// The maximum number of clients.
    #[arg(long, requires = "seed")]
    clients: Option<usize>,
    /// The number of requests per client.
    #[arg(long, requires = "seed")]
    requests: Option<u64>,
    /// The time at which all faults end, in microseconds after the start.
    #[arg(long, requires = "seed", value_parser = clap::value_parser!(u64).range(..=86_400_000_000))]
    heal_us: Option<u64>,
    /// Makes the network reliable from the start.
    #[arg(long, requires = "seed")]
    calm: bool,
}

/// A comma-separated list of fault positions or replica numbers.
#[derive(Clone, Debug)]
struct FaultNumbers(Vec<u16>);

fn number_list(text: &str) -> Result<FaultNumbers, String> {
    if text == "none" {
        return Ok(FaultNumbers(Vec::new()));
    }
    let numbers: Result<Vec<u16>, _> = text.split(',').map(|word| word.trim().parse::<u16>()).collect();
    numbers.map(FaultNumbers).map_err(|_| String::from("expected numbers separated by commas, or `none`"))
}

impl ReductionOptions {
    fn reduction(&self) -> Reduction {
        let numbers =
            |number_list: &FaultNumbers| number_list.0.iter().map(|place| usize::from(*place)).collect();
        let liars = |number_list: &FaultNumbers| number_list.0.iter().map(|id| ReplicaId(*id)).collect();
        Reduction {
            keep: self.keep.as_ref().map(numbers),
            liars: self.liars.as_ref().map(liars),
            clients: self.clients,
            requests: self.requests,
            heal_us: self.heal_us,
            calm: self.calm,
        }
    }
}

impl Sim {
    pub(crate) fn run(self, output: Output) -> Result<(), Failure> {
        let replicas = self.replicas.map(usize::from);
        let lies = self.mode == Some(ModeOption::Byzantine) || self.fault_mode() != Mode::WithinBound;
        if let Some(replicas) = replicas.filter(|_| lies) {
            Quorum::of(outvote_types::Mode::Byzantine, replicas).map_err(Failure::usage)?;
        }
        match self.seed {
            Some(seed) => self.replay(seed, replicas, output),
            None => self.campaign(replicas, output),
        }
    }

    const fn fault_mode(&self) -> Mode {
        match (self.beyond_bound, self.liars_beyond, self.trusted_liar) {
            (true, ..) => Mode::BeyondBound,
            (_, true, _) => Mode::LiarsBeyond,
            (.., true) => Mode::TrustedLiar,
            (false, false, false) => Mode::WithinBound,
        }
    }

    fn time(&self) -> Result<Option<Duration>, Failure> {
        let seconds = self.minutes.map(|minutes| Duration::try_from_secs_f64(minutes * 60.0)).transpose();
        seconds.map_err(|_| Failure::usage("--minutes must be a positive number"))
    }

    fn campaign(&self, replicas: Option<usize>, output: Output) -> Result<(), Failure> {
        let jobs = self.jobs.map_or_else(cores, usize::from);
        let time = self.time()?;
        let mode = self.fault_mode();
        let trust = self.mode.map(Into::into);
        let seeds = self.seeds;
        let first_seed = self.first_seed;
        let options = Options { seeds, time, mode, first_seed, trust, replicas, jobs };
        let bar = progress(&options);
        let report = campaign(&options, |report, outcome| {
            let bad = report.violations + report.stalls;
            bar.set_message(format!("{:.0} per second, {bad} failed", report.seeds_per_s));
            bar.set_position(time.map_or(report.seeds, |_| report.wall_seconds as u64));
            if !outcome.passed() {
                bar.suspend(|| note(&failing(outcome)));
            }
        });
        bar.finish_and_clear();
        output.print(&to_json_value(&report), |_| to_text(&report))?;
        for outcome in report.failures.iter().take(SHRUNK_MAX).filter(|_| !mode.forks()) {
            note(&smallest(&outcome.run()));
        }
        self.judge(&report)
    }

    fn judge(&self, report: &Report) -> Result<(), Failure> {
        let bad = report.violations + report.stalls;
        if self.fault_mode().forks() {
            return check_forks(report);
        }
        if bad > 0 {
            return Err(Failure::failed(format!("{bad} of {} seeds failed", report.seeds)));
        }
        let never = report.coverage.pairs().never;
        if self.require_coverage && !never.is_empty() {
            return Err(Failure::failed(format!(
                "incomplete coverage: {} pairs never occurred (try more seeds): {}",
                never.len(),
                never.join(", ")
            )));
        }
        Ok(())
    }

    fn replay(&self, seed: u64, replicas: Option<usize>, output: Output) -> Result<(), Failure> {
        let run = Run::of(seed, self.fault_mode(), self.mode.map(Into::into), replicas);
        let run = Run { reduction: self.reduction_options.reduction(), ..run };
        if self.shrink {
            note(&smallest(&run));
        }
        let outcome = run.simulate(true);
        let path = self.trace.clone().unwrap_or_else(|| format!("sim-{seed}.trace").into());
        std::fs::write(&path, outcome.trace.as_deref().unwrap_or_default())
            .map_err(|error| Failure::failed(format!("cannot write {}: {error}", path.display())))?;
        output.print(&replay_to_json(&outcome, &path), |_| {
            format!(
                "seed {seed}, {} replicas: {} operations committed in {:.1} simulated seconds; the trace is in {}",
                outcome.replicas,
                outcome.committed_ops,
                seconds(outcome.simulated_us),
                path.display()
            )
        })?;
        if outcome.passed() { Ok(()) } else { Err(Failure::failed(failing(&outcome))) }
    }
}

fn progress(options: &Options) -> ProgressBar {
    let (length, template) = match options.time {
        Some(time) => (time.as_secs(), "{bar:40} {pos}/{len} seconds, {msg}"),
        None => (options.seeds, "{bar:40} {pos}/{len} seeds, {eta} left, {msg}"),
    };
    bar(length, template)
}

/// Judges a campaign in which forks are expected, because too many replicas lie or a trusted one
/// does. A few forks may leave too little evidence to identify the liars, but an honest replica
/// must never be accused.
fn check_forks(report: &Report) -> Result<(), Failure> {
    let count = |word: &str| report.faults.get(word).copied().unwrap_or_default();
    let forks = count("fork");
    let named = count("fork_with_enough_named");
    let mistakes = report.failures.iter().find(|outcome| outcome.failure() != Some("unaccountable"));
    if let Some(outcome) = mistakes {
        return Err(Failure::failed(failing(outcome)));
    }
    if forks == 0 {
        return Err(Failure::failed(
            "no seed produced a fork (two conflicting histories), so the evidence against the liars was \
             not tested. Run more seeds",
        ));
    }
    if named * 1_000 < forks * IDENTIFIED_PER_MILLE {
        return Err(Failure::failed(format!(
            "the evidence identified enough liars in only {named} of {forks} forks (runs that ended with \
             conflicting histories)"
        )));
    }
    Ok(())
}

/// Shrinks a failing run, and describes the minimal case with the command that replays it.
fn smallest(run: &Run) -> String {
    match shrink(run, TRIES_MAX) {
        Some(shrunk) => format!(
            "seed {} fails with {} faults ({} after {} runs): {}\nreplay it with: {}",
            run.seed,
            shrunk.faults,
            shrunk.outcome.failure().unwrap_or_default(),
            shrunk.tried,
            report::what(&shrunk.outcome),
            shrunk.run.command()
        ),
        None => format!("seed {} does not fail", run.seed),
    }
}
