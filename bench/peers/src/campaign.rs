//! Measures all systems in turn, round by round, so that background activity on the machine affects
//! them all alike.

use crate::bft_comparison::is_rival;
use crate::concurrency::STEPS;
use crate::error::PeerError;
use crate::install::Tools;
use crate::plan::{Plan, Table};
use crate::progress::Progress;
use crate::reads;
use crate::report::{EACH, Row, Skipped};
use crate::statistics::{Measurement, Round};
use crate::system_runner::{SystemRunner, fresh};
use crate::systems::{self, Bench, Kind, Programs, System, SystemInfo};
use crate::workload::{CpuShare, Point, Workload, machine};
use std::path::PathBuf;

/// The measurements per system in the main table: three loads and the failover.
const LOADS_PER_SYSTEM: usize = 4;
/// The number of failed loads after which a system's remaining loads in a turn are skipped.
const FAILURES_MAX: usize = 2;

/// The programs and directories that a run uses.
#[derive(Clone, Debug)]
pub struct Environment {
    /// The `outvote` program.
    pub outvote: PathBuf,
    /// Installs the other systems' programs.
    pub tools: Tools,
    /// An empty directory for the clusters, on a real disk.
    pub folder: PathBuf,
}

/// A system that can be run here.
struct InstalledSystem {
    system: System,
    /// The replica program and the load generator. `None` for Outvote, which has its own.
    programs: Option<(Programs, PathBuf)>,
    version: String,
    rounds: Vec<Round>,
    /// The first error that occurred.
    trouble: Option<String>,
    /// True if the system is skipped from now on, because it failed even without a CPU limit.
    is_out: bool,
}

/// The measurements of one system in one CPU configuration.
enum SystemRun {
    /// All measurements for the main table.
    Row,
    /// Individual workloads.
    Works(Vec<Workload>),
}

impl SystemRun {
    fn of(table: Table, about: &SystemInfo, share: CpuShare) -> Self {
        let mut works = match table {
            Table::Systems if share.is_none() => return Self::Row,
            Table::Systems if is_rival(about.name, about.system, about.tolerates) => {
                vec![Workload::Saturated, Workload::writers(1)]
            }
            Table::Systems => Vec::new(),
            Table::Ladder => {
                STEPS.map(|step| if about.name == EACH { step.outvote } else { step.etcd }).into()
            }
            Table::Reads => reads::works(),
        };
        works.dedup();
        Self::Works(works)
    }

    fn loads(&self) -> usize {
        match self {
            Self::Row => LOADS_PER_SYSTEM,
            Self::Works(works) => works.len(),
        }
    }
}

/// The load generator for a system.
enum Driver<'a> {
    Ours(Bench<'a>),
    Foreign(SystemRunner<'a>),
}

impl Driver<'_> {
    async fn round(&mut self) -> Result<Round, PeerError> {
        match self {
            Self::Ours(bench) => bench.round().await,
            Self::Foreign(stage) => stage.round().await,
        }
    }

    async fn work(&mut self, work: Workload) -> Result<Measurement, PeerError> {
        match self {
            Self::Ours(bench) => bench.work(work).await,
            Self::Foreign(stage) => stage.work(work).await,
        }
    }
}

/// Runs all measurements, and passes progress messages to `say`.
///
/// # Errors
/// Fails if a selected system does not exist or the directory is unusable. A system that fails is
/// only reported as skipped.
pub async fn run(
    environment: &Environment,
    plan: &Plan,
    say: &dyn Fn(&str),
) -> Result<(Vec<Row>, Vec<Skipped>), PeerError> {
    let mut skipped = Vec::new();
    let mut ready = Vec::new();
    let chosen = if plan.table == Table::Systems {
        systems::select(&plan.only)?
    } else {
        systems::concurrency_systems()
    };
    for system in chosen {
        // Yield so that Ctrl-C is noticed before the next build, which takes minutes.
        tokio::task::yield_now().await;
        say(&format!("getting {}", system.about.name));
        match get(environment, &system) {
            Ok((programs, version)) => {
                ready.push(InstalledSystem {
                    system,
                    programs,
                    version,
                    rounds: Vec::new(),
                    trouble: None,
                    is_out: false,
                });
            }
            Err(reason) => {
                say(&format!("skipped {}: {reason}", system.about.name));
                skipped.push(Skipped::new(&system, reason.to_string()));
            }
        }
    }
    let machines = plan.machines();
    let loads = |one: &InstalledSystem| -> usize {
        machines.iter().map(|share| SystemRun::of(plan.table, &one.system.about, *share).loads()).sum()
    };
    let progress = Progress::new(plan.rounds * ready.iter().map(loads).sum::<usize>(), say);
    let campaign = Campaign { environment, plan, progress };
    for number in 1..=plan.rounds {
        for share in &machines {
            for one in &mut ready {
                campaign.take_turn(one, number, *share).await;
            }
        }
    }
    let mut rows = Vec::new();
    for one in ready {
        if let Some(reason) = one.trouble {
            skipped.push(Skipped::new(&one.system, reason));
        }
        if !one.rounds.is_empty() {
            rows.push(Row::new(&one.system, one.version, one.rounds));
        }
    }
    Ok((rows, skipped))
}

fn get(
    environment: &Environment,
    system: &System,
) -> Result<(Option<(Programs, PathBuf)>, String), PeerError> {
    match system.kind {
        Kind::Ours(_) => Ok((None, env!("CARGO_PKG_VERSION").to_owned())),
        Kind::Foreign(foreign) => {
            let (member, version) = (foreign.get)(&environment.tools)?;
            let load = environment.tools.own()?.join("outvote-peer-load");
            Ok((Some((Programs { member }, load)), version))
        }
    }
}

struct Campaign<'a> {
    environment: &'a Environment,
    plan: &'a Plan,
    progress: Progress<'a>,
}

impl Campaign<'_> {
    /// Measures one system in one CPU configuration. A failure keeps the earlier results.
    async fn take_turn(&self, one: &mut InstalledSystem, number: usize, share: CpuShare) {
        let (plan, about) = (self.plan, &one.system.about);
        let turn = SystemRun::of(plan.table, about, share);
        if one.is_out || turn.loads() == 0 {
            return self.progress.skip(turn.loads());
        }
        let place = format!("round {number} of {}, {}, {}", plan.rounds, machine(share), about.name);
        let notify = |loads: usize, words: &str| self.progress.report(loads, &format!("{place}: {words}"));
        let say = |words: &str| notify(0, words);
        let folder =
            self.environment.folder.join(format!("{}-{number}-{}", about.name, share.unwrap_or_default()));
        let mut driver = match (one.system.kind, &one.programs) {
            (Kind::Ours(ours), _) => {
                Driver::Ours(Bench { program: &self.environment.outvote, ours, share, plan, folder: &folder })
            }
            (Kind::Foreign(foreign), Some((programs, load))) => {
                let (members, folder) = (about.members, &folder);
                Driver::Foreign(SystemRunner {
                    foreign,
                    programs,
                    load,
                    members,
                    share,
                    plan,
                    folder,
                    say: &say,
                    read: None,
                })
            }
            (Kind::Foreign(_), None) => unreachable!("whatever is not ours was got with its programs"),
        };
        let (round, failures) = match (fresh(&folder), turn) {
            (Err(reason), _) => (None, vec![reason.to_string()]),
            (Ok(()), SystemRun::Row) => row(&mut driver, &notify).await,
            (Ok(()), SystemRun::Works(works)) => points(&mut driver, share, works, &notify).await,
        };
        drop(driver);
        one.is_out = share.is_none() && round.is_none();
        match (round, one.rounds.get_mut(number - 1)) {
            (Some(round), Some(begun)) => begun.points.extend(round.points),
            (round, _) => one.rounds.extend(round),
        }
        // Keep the files of a failed turn for debugging.
        if failures.is_empty() {
            let _ = std::fs::remove_dir_all(&folder);
        }
        one.trouble = one.trouble.take().or(failures.into_iter().next());
    }
}

/// A turn's results, if any, and its errors.
type Outcome = (Option<Round>, Vec<String>);

async fn row(driver: &mut Driver<'_>, notify: &dyn Fn(usize, &str)) -> Outcome {
    match driver.round().await {
        Ok(round) => {
            let words = format!(
                "{:.0} a second; one in flight {:.2} ms; p99 at 70 % {:.1} ms; leader killed {:.0?} ms",
                round.saturated.ops_per_s,
                round.one_in_flight.latency_ms.p50,
                round.steady.latency_ms.p99,
                round.failovers_ms
            );
            notify(LOADS_PER_SYSTEM, &words);
            (Some(round), Vec::new())
        }
        Err(reason) => {
            notify(LOADS_PER_SYSTEM, &format!("failed: {reason}"));
            (None, vec![reason.to_string()])
        }
    }
}

async fn points(
    driver: &mut Driver<'_>,
    share: CpuShare,
    works: Vec<Workload>,
    notify: &dyn Fn(usize, &str),
) -> Outcome {
    let (mut points, mut failures) = (Vec::new(), Vec::new());
    for work in works {
        let what = work.to_text();
        if failures.len() >= FAILURES_MAX {
            notify(1, &format!("{what}: left out"));
            continue;
        }
        match driver.work(work).await {
            Ok(measure) => {
                notify(
                    1,
                    &format!(
                        "{what}: {:.0} a second, p50 {:.2} ms",
                        measure.ops_per_s, measure.latency_ms.p50
                    ),
                );
                points.push(Point { share, work, measure });
            }
            Err(reason) => {
                notify(1, &format!("{what}: failed: {reason}"));
                failures.push(format!("{}, {what}: {reason}", machine(share)));
            }
        }
    }
    ((!points.is_empty()).then(|| Round { points, ..Round::default() }), failures)
}
