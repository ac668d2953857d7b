//! The program behind `cargo xtask bench peers`.

use clap::{Parser, ValueEnum};
use outvote_bench::cluster::{ControlGroup, shutdown_signal};
use outvote_bench::document::{host, today};
use outvote_peers::{Environment, PeerError, Plan, Table, Tools, page, report::PeersReport, run, systems};
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

/// The exit code after a signal, as shells have it.
const ENDED_BY_SIGNAL: u8 = 130;

/// Measures what a user would pick instead, beside Outvote and in one run.
#[derive(Debug, Parser)]
struct Arguments {
    /// Only what is called so, or begins so, such as etcd-3,federated or cometbft.
    #[arg(long, value_name = "SYSTEM", value_delimiter = ',')]
    only: Vec<String>,
    /// Also what few would pick: etcd with four members.
    #[arg(long, conflicts_with_all = ["only", "ladder", "reads"])]
    all: bool,
    /// Only the first table of the page: ours and etcd, while more and more is under way.
    #[arg(long, conflicts_with = "only")]
    ladder: bool,
    /// Only the table of reads: ours and etcd, alone and while others write.
    #[arg(long, conflicts_with_all = ["only", "ladder"])]
    reads: bool,
    /// One short round: rough figures, and the page stays as it is.
    #[arg(long)]
    quick: bool,
    /// How often all take their turn.
    #[arg(long)]
    rounds: Option<usize>,
    /// How long each load is measured.
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..))]
    seconds: Option<u64>,
    /// How long each load runs before that, in seconds.
    #[arg(long)]
    warm_up: Option<u64>,
    /// What is printed in the end.
    #[arg(long, value_enum, default_value_t = Output::Text)]
    output: Output,
    /// The `outvote` program.
    #[arg(long)]
    program: PathBuf,
    /// Where others' programs and the clusters' folders are kept.
    #[arg(long)]
    tools: PathBuf,
    /// The sources of the load program and of the members that are built here.
    #[arg(long)]
    sources: PathBuf,
    /// The folder of the page that a whole run writes its section into.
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
    // Programs are started in folders of their own, from where a relative path leads nowhere.
    for path in [&mut arguments.program, &mut arguments.tools, &mut arguments.sources] {
        *path = std::path::absolute(&*path).unwrap_or_else(|_| path.clone());
    }
    let folder = arguments.tools.join(format!("run-{}", std::process::id()));
    // On this thread alone: the kernel ends a process whose parent's thread is gone.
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
            // What cannot be removed lies in the target folder.
            let _ = std::fs::remove_dir_all(&folder);
            ExitCode::from(ENDED_BY_SIGNAL)
        }
        Err(error) => {
            print_line(&error.to_string());
            ExitCode::FAILURE
        }
    }
}

async fn measure(arguments: &Arguments, folder: &Path) -> Result<(), PeerError> {
    let mut plan = if arguments.quick { Plan::quick() } else { Plan::full() };
    plan.only = if arguments.all {
        systems::all().iter().map(|system| system.about.name.to_owned()).collect()
    } else {
        arguments.only.clone()
    };
    plan.table = match (arguments.ladder, arguments.reads) {
        (true, _) => Table::Ladder,
        (_, true) => Table::Reads,
        _ => Table::Systems,
    };
    plan.shares = plan.table.shares();
    if let Err(reason) = ControlGroup::share("probe", 100) {
        print_line(&format!("equal CPU limits are not measured: {reason}"));
        plan.shares.clear();
    }
    plan.rounds = arguments.rounds.unwrap_or(plan.rounds).max(1);
    plan.measured = arguments.seconds.map_or(plan.measured, Duration::from_secs);
    plan.warm_up = arguments.warm_up.map_or(plan.warm_up, Duration::from_secs);
    std::fs::create_dir_all(folder).map_err(|source| PeerError::File { path: folder.into(), source })?;
    let ground = Environment {
        outvote: arguments.program.clone(),
        tools: Tools { folder: arguments.tools.clone(), sources: arguments.sources.clone() },
        folder: folder.into(),
    };
    let found = run(&ground, &plan, &print_line).await?;
    let is_whole = found.1.is_empty();
    let report = PeersReport::new(&plan, found, host(), command(arguments), today());
    let words = match arguments.output {
        Output::Text => report.to_text(),
        Output::Json => serde_json::json!(report).to_string(),
    };
    // The terminal may be gone; the page is written all the same.
    let _ = writeln!(std::io::stdout(), "{words}");
    if report.rows.is_empty() {
        return Err(PeerError::Nothing(folder.into()));
    }
    if let Some(docs) = arguments.docs.as_deref().filter(|_| is_for_the_page(arguments)) {
        page::write(&report, docs)?;
        print_line(&format!("wrote {}", docs.join("reference/benchmarks.md").display()));
    }
    if is_whole {
        // What cannot be removed lies in the target folder.
        let _ = std::fs::remove_dir_all(folder);
    } else {
        print_line(&format!("what failed is kept in {}", folder.display()));
    }
    Ok(())
}

/// A part of the table, or a hasty one, does not replace what stands there.
fn is_for_the_page(arguments: &Arguments) -> bool {
    arguments.only.is_empty() && !arguments.quick
}

fn command(arguments: &Arguments) -> String {
    let mut words = "cargo xtask bench peers".to_owned();
    if !arguments.only.is_empty() {
        words += &format!(" --only {}", arguments.only.join(","));
    }
    let switches = [
        ("all", arguments.all),
        ("ladder", arguments.ladder),
        ("reads", arguments.reads),
        ("quick", arguments.quick),
    ];
    words.extend(switches.iter().filter(|(_, is_on)| *is_on).map(|(name, _)| format!(" --{name}")));
    let rounds = arguments.rounds.and_then(|rounds| u64::try_from(rounds).ok());
    let numbers = [("rounds", rounds), ("seconds", arguments.seconds), ("warm-up", arguments.warm_up)];
    words.extend(numbers.iter().filter_map(|(name, value)| Some(format!(" --{name} {}", (*value)?))));
    words
}

fn print_line(line: &str) {
    // The terminal may be gone.
    let _ = writeln!(std::io::stderr(), "{line}");
}
