//! The `outvote` command.
//!
//! Each command has its own file in `commands/`. The commands that operate replicas are in
//! `outvote-operator`, and the chat commands are in `outvote-chat-terminal`. The module
//! `outvote_operator::common` has the code that all commands share: output, exit codes and the
//! selection of the directory. This crate is internal to Outvote.

mod application;
mod browser;
mod command_line;
mod commands;
mod hooks;
mod http_probe;
mod phones;
mod text_arguments;

use clap::error::ErrorKind;
use clap::{CommandFactory as _, Parser, Subcommand};
use output::Output;
use outvote_operator::common::{
    address, cluster_report, connection, failure, files, home_dir, output, sending,
};
use std::ffi::OsString;
use std::process::ExitCode;
use std::sync::LazyLock;

/// Replicas often free memory on a different thread than allocated it, which mimalloc does at half
/// the cost of the system allocator.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// The version, and the commit if the build script has found it.
static VERSION: LazyLock<String> = LazyLock::new(|| {
    let commit = option_env!("OUTVOTE_COMMIT").map(|commit| format!(" (commit {commit})"));
    format!("{}{}", env!("CARGO_PKG_VERSION"), commit.unwrap_or_default())
});

/// Honest machines outvote the liars: a Byzantine fault tolerant replication engine with a group
/// chat.
#[derive(Debug, Parser)]
#[command(
    name = "outvote",
    version = VERSION.as_str(),
    long_about = None,
    after_help = "Example: outvote            (runs four replicas and the chat on http://127.0.0.1:4000)\n\
         \x20        outvote status     (in another terminal: shows the state of each replica)"
)]
struct Arguments {
    /// The output format.
    #[arg(long, global = true, value_enum, default_value_t = Output::Text)]
    output: Output,

    /// The command to run. Defaults to `demo`.
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Runs four replicas and the web app on this machine (the default).
    Demo(commands::demo::Demo),
    /// Reads and writes the group chat from the command line.
    #[command(after_help = "Example: outvote chat register ada\n         outvote chat send lobby hello")]
    Chat(outvote_chat_terminal::Chat),
    Join(commands::join::Join),
    #[command(flatten)]
    Operator(outvote_operator::commands::Commands<hooks::AppOption>),
    /// Recommends a mode and a number of replicas, and measures their cost on this machine.
    Advise(commands::advise::Advise),
    #[cfg(feature = "demo")]
    Traitor(commands::traitor::Traitor),
    /// Fetches or verifies receipts, which prove offline that an operation was committed.
    #[command(
        subcommand,
        after_help = "Example: outvote receipt verify morning.json --committee committee.toml"
    )]
    Receipt(commands::receipt::Receipt),
    /// Reads and writes the key-value store of a cluster started with `--app kv`.
    #[command(
        subcommand,
        after_help = "Example: outvote kv put colour green\n         outvote kv get colour"
    )]
    Kv(commands::kv::Kv),
    Completions(commands::completions::Completions),
    Manual(commands::manual::Manual),

    // The testing and benchmark commands. Packages lack them, so they are hidden from the manual
    // pages. The help lists them under their own heading.
    /// Simulates whole clusters with faults and liars.
    #[command(hide = true)]
    Sim(commands::laboratory::Sim),
    /// Simulates two replicas that share one key, under changing network partitions.
    #[command(hide = true)]
    Twins(commands::laboratory::Twins),
    /// Simulates liars that occasionally alter a field in their messages.
    #[command(hide = true)]
    Mutate(commands::laboratory::Mutate),
    /// Measures the throughput and latency of a cluster of real processes on this machine.
    #[command(hide = true)]
    Bench(commands::laboratory::Bench),
    /// Measures how performance scales with replicas, payload, batch size, clients and history.
    #[command(hide = true)]
    Growth(commands::laboratory::GrowthCommand),
    /// Measures how much attacks slow down honest users.
    #[cfg(feature = "demo")]
    #[command(hide = true)]
    Attack(commands::laboratory::Attack),
}

/// The commands that the help lists before the operator commands, under each heading.
const OWN_COMMANDS: [outvote_operator::help::Group; 5] = [
    ("Everyday commands", &["demo", "chat", "join"]),
    ("Setup commands", &["advise"]),
    ("Proof commands", &["receipt"]),
    ("Application commands", &["kv"]),
    ("Testing and benchmark commands", &["traitor", "sim", "twins", "mutate", "bench", "growth", "attack"]),
];

fn command_parser() -> clap::Command {
    outvote_operator::help::grouped(Arguments::command(), &OWN_COMMANDS)
}

/// Parses the command line. Options without a command are passed to `demo`, as in `outvote --port
/// 5000`.
fn parsed() -> Result<Arguments, clap::Error> {
    let argv = command_line::with_help_last(std::env::args_os().collect());
    let program = Arguments::command();
    let argv = text_arguments::reorder(argv, &program);
    // Laying out the help takes longer than many commands do, and only an error can show it.
    if let Ok(arguments) = command_line::parse(program, argv.clone()) {
        return Ok(arguments);
    }
    command_line::parse(command_parser(), argv).or_else(|error: clap::Error| {
        if error.kind() != ErrorKind::UnknownArgument {
            return Err(error);
        }
        let mut argv: Vec<OsString> = std::env::args_os().collect();
        argv.insert(1, "demo".into());
        // If `demo` does not know the option either, report the original error.
        command_line::parse(command_parser(), argv).map_err(|as_demo| match as_demo.kind() {
            ErrorKind::UnknownArgument => error,
            _ => as_demo,
        })
    })
}

fn main() -> ExitCode {
    outvote_operator::process::run_main(run)
}

fn run() -> Result<ExitCode, failure::Failure> {
    outvote_chat::register();
    outvote_chat_terminal::mix_ups::register();
    let arguments = match parsed() {
        Ok(arguments) => arguments,
        Err(error) => {
            // Clap reports `--help` and `--version` as errors, but they exit with 0. All other
            // errors are usage errors.
            let code = if error.use_stderr() { failure::USAGE } else { 0 };
            let _ = error.print();
            return Ok(ExitCode::from(code));
        }
    };
    let output = arguments.output;
    let command = arguments.command.unwrap_or_else(|| Command::Demo(commands::demo::Demo::default()));
    let done = match command {
        Command::Demo(demo) => demo.run(output),
        Command::Operator(command) => hooks::run(command, output),
        Command::Advise(advise) => advise.run(output),
        Command::Chat(chat) => chat.run(output),
        Command::Join(join) => join.run(output),
        Command::Kv(kv) => kv.run(output),
        Command::Completions(completions) => completions.run(Arguments::command(), output),
        Command::Manual(manual) => manual.run(Arguments::command(), output),
        Command::Receipt(receipt) => receipt.run(output),
        #[cfg(feature = "demo")]
        Command::Traitor(traitor) => traitor.run(output),
        Command::Sim(sim) => sim.run(output),
        Command::Twins(twins) => twins.run(output),
        Command::Mutate(mutate) => mutate.run(output),
        Command::Bench(bench) => bench.run(output),
        Command::Growth(growth) => growth.run(output),
        #[cfg(feature = "demo")]
        Command::Attack(attack) => attack.run(output),
    };
    done.map(|()| ExitCode::SUCCESS)
}
