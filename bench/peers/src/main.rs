//! The program behind `cargo xtask bench peers`.

use clap::{Parser, ValueEnum};
use outvote_bench::document::{host, today};
use outvote_peers::{Environment, PeerError, Plan, Table, Tools, page, report::PeersReport, run, systems};
use outvote_testkit::cluster::{ControlGroup, shutdown_signal};
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, UNIX_EPOCH};

/// The exit code after a signal, following the shell's convention for SIGINT.
const ENDED_BY_SIGNAL: u8 = 130;

/// Benchmarks Outvote and alternative systems in one run.
///
/// Without a table option, it measures `--goals`, `--systems` and `--latency`. It prints every
/// table, and writes those of `--systems`, `--reads` and `--growing-data` into the documentation.
#[derive(Debug, Parser)]
// `cargo xtask` passes the paths first, so that a user's options can replace them.
#[command(args_override_self = true)]
struct Arguments {
    /// Measure only the systems with these names or name prefixes, such as etcd-3,federated or
    /// cometbft.
    #[arg(long, value_name = "SYSTEM", value_delimiter = ',')]
    only: Vec<String>,
    /// Also measure uncommon cluster sizes.
    #[arg(long, conflicts_with = "only")]
    all: bool,
    /// Measure the loads that decide Outvote's performance goals.
    #[arg(long)]
    goals: bool,
    /// Measure the throughput, single-client latency and failover of every system.
    #[arg(long)]
    systems: bool,
    /// Measure latency against offered load.
    #[arg(long)]
    latency: bool,
    /// Compare Outvote's writes with etcd's, at increasing concurrency.
    #[arg(long)]
    ladder: bool,
    /// Compare Outvote's reads with etcd's, with and without concurrent writes.
    #[arg(long)]
    reads: bool,
    /// Compare writes to a fixed set of keys with a new key for each write. These loads are
    /// measured for six times `--seconds`.
    #[arg(long)]
    growing_data: bool,
    /// The equal CPU limits, in percent of a core per replica. Defaults to 40. Without a value,
    /// only the shared machine is measured.
    #[arg(long, value_name = "PERCENT", num_args = 0.., value_delimiter = ',', value_parser = clap::value_parser!(u16).range(10..=6400))]
    shares: Option<Vec<u16>>,
    /// Keep every measurement in this file, and reuse those that it already has for the same
    /// programs, machine and durations. This continues an interrupted run, or runs one in parts.
    #[arg(long, value_name = "FILE")]
    results: Option<PathBuf>,
    /// Run one short round for rough figures, and do not update the documentation.
    #[arg(long)]
    quick: bool,
    /// The number of rounds. Each round measures every load. Defaults to 5.
    #[arg(long)]
    rounds: Option<usize>,
    /// How long each load is measured, in seconds. Defaults to 10.
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..))]
    seconds: Option<u64>,
    /// How long each load runs before it is measured, in seconds.
    #[arg(long)]
    warm_up: Option<u64>,
    /// The output format.
    #[arg(long, value_enum, default_value_t = Output::Text)]
    output: Output,
    /// The `outvote` program.
    #[arg(long)]
    program: PathBuf,
    /// The directory for the other systems' programs and the clusters' data.
    #[arg(long)]
    tools: PathBuf,
    /// The sources of the load generator and of the stores that are built here.
    #[arg(long)]
    sources: PathBuf,
    /// The documentation directory, which a complete run updates.
    #[arg(long)]
    docs: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Output {
    Text,
    Json,
}

fn main() -> ExitCode {
    let mut arguments = Arguments::parse();
    // The programs run in other directories, so their paths must be absolute.
    for path in [&mut arguments.program, &mut arguments.tools, &mut arguments.sources] {
        *path = std::path::absolute(&*path).unwrap_or_else(|_| path.clone());
    }
    let folder = arguments.tools.join(format!("run-{}", std::process::id()));
    // Use a single thread, because the kernel kills a child when the thread that started it exits.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let done =
        runtime.map_err(|source| PeerError::File { path: folder.clone(), source }).and_then(|runtime| {
            runtime.block_on(async {
                tokio::select! {
                    biased;
                    _ = shutdown_signal() => Ok(false),
                    done = measure(&arguments, &folder) => done.map(|()| true),
                }
            })
        });
    match done {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => {
            // Leftovers are harmless, because they are inside the target directory.
            let _ = std::fs::remove_dir_all(&folder);
            ExitCode::from(ENDED_BY_SIGNAL)
        }
        Err(error) => {
            print_line(&error.to_string());
            ExitCode::FAILURE
        }
    }
}

fn plan(arguments: &Arguments) -> Result<Plan, PeerError> {
    let systems = if arguments.all { systems::all() } else { systems::select(&arguments.only)? };
    let mut plan = if arguments.quick { Plan::quick(systems) } else { Plan::full(systems) };
    let tables = [
        (Table::Goals, arguments.goals),
        (Table::Systems, arguments.systems),
        (Table::Latency, arguments.latency),
        (Table::Ladder, arguments.ladder),
        (Table::Reads, arguments.reads),
        (Table::GrowingData, arguments.growing_data),
    ];
    if tables.iter().any(|(_, is_on)| *is_on) {
        plan.tables = tables.into_iter().filter_map(|(table, is_on)| is_on.then_some(table)).collect();
    }
    plan.shares = arguments.shares.clone().unwrap_or(plan.shares);
    if !plan.shares.is_empty()
        && let Err(reason) = ControlGroup::share("probe", 100)
    {
        print_line(&format!("equal CPU limits are not measured: {reason}"));
        plan.shares.clear();
    }
    plan.rounds = arguments.rounds.unwrap_or(plan.rounds).max(1);
    plan.measured = arguments.seconds.map_or(plan.measured, Duration::from_secs);
    plan.warm_up = arguments.warm_up.map_or(plan.warm_up, Duration::from_secs);
    Ok(plan)
}

async fn measure(arguments: &Arguments, folder: &Path) -> Result<(), PeerError> {
    let plan = plan(arguments)?;
    std::fs::create_dir_all(folder).map_err(|source| PeerError::File { path: folder.into(), source })?;
    let environment = Environment {
        outvote: arguments.program.clone(),
        tools: Tools { folder: arguments.tools.clone(), sources: arguments.sources.clone() },
        folder: folder.into(),
        results: arguments.results.clone().unwrap_or_else(|| arguments.tools.join(new_results_name())),
    };
    let found = run(&environment, &plan, &print_line).await?;
    let is_whole = found.skipped.is_empty();
    let report = PeersReport::new(&plan, found, host(), command(arguments), today());
    let words = match arguments.output {
        Output::Text => report.to_text(),
        Output::Json => serde_json::json!(report).to_string(),
    };
    // Write the documentation even if the terminal has been closed.
    let _ = writeln!(std::io::stdout(), "{words}");
    if report.rows.is_empty() {
        return Err(PeerError::Nothing(folder.into()));
    }
    if let Some(docs) = arguments.docs.as_deref().filter(|_| may_update_page(arguments))
        && page::write(&report, docs)?
    {
        print_line(&format!("wrote {}", docs.join("performance.md").display()));
    }
    if is_whole {
        // Leftovers are harmless, because they are inside the target directory.
        let _ = std::fs::remove_dir_all(folder);
    } else {
        print_line(&format!("what failed is kept in {}", folder.display()));
    }
    Ok(())
}

/// Returns a file name that no earlier run has used.
fn new_results_name() -> String {
    let seconds = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
    format!("results-{seconds}-{}.jsonl", std::process::id())
}

/// Returns true if the run may update the documentation, which partial and quick runs must not.
fn may_update_page(arguments: &Arguments) -> bool {
    arguments.only.is_empty() && !arguments.quick
}

fn command(arguments: &Arguments) -> String {
    let mut words = "cargo xtask bench peers".to_owned();
    if !arguments.only.is_empty() {
        words += &format!(" --only {}", arguments.only.join(","));
    }
    let switches = [
        ("all", arguments.all),
        ("goals", arguments.goals),
        ("systems", arguments.systems),
        ("latency", arguments.latency),
        ("ladder", arguments.ladder),
        ("reads", arguments.reads),
        ("growing-data", arguments.growing_data),
        ("quick", arguments.quick),
    ];
    words.extend(switches.iter().filter(|(_, is_on)| *is_on).map(|(name, _)| format!(" --{name}")));
    if let Some(shares) = &arguments.shares {
        let shares: Vec<String> = shares.iter().map(u16::to_string).collect();
        words += format!(" --shares {}", shares.join(",")).trim_end();
    }
    let rounds = arguments.rounds.and_then(|rounds| u64::try_from(rounds).ok());
    let numbers = [("rounds", rounds), ("seconds", arguments.seconds), ("warm-up", arguments.warm_up)];
    words.extend(numbers.iter().filter_map(|(name, value)| Some(format!(" --{name} {}", (*value)?))));
    words
}

fn print_line(line: &str) {
    // The terminal may be gone.
    let _ = writeln!(std::io::stderr(), "{line}");
}
