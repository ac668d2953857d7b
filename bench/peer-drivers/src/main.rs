//! The load generator that `cargo xtask bench peers` runs against other systems. It prints its
//! result as one line of JSON.

use clap::Parser;
use outvote_peer_load::cometbft::DEFAULT_BATCH;
use outvote_peer_load::keys::Keys;
use outvote_peer_load::{Kind, Load, Payload, Readers, Target, failover, measure, read};
use serde::Serialize;
use std::io::Write as _;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

/// Generates load on a running cluster, and measures it.
#[derive(Debug, Parser)]
struct Arguments {
    /// The client protocol.
    #[arg(value_enum)]
    kind: Kind,
    /// The members' addresses, separated by commas.
    #[arg(long, value_delimiter = ',', required = true)]
    addresses: Vec<String>,
    /// The number of clients, each with one operation in flight.
    #[arg(long, default_value_t = 256)]
    clients: usize,
    /// The number of connections that the clients share.
    #[arg(long, default_value_t = 8)]
    connections: usize,
    /// The maximum number of CometBFT transactions per HTTP request.
    #[arg(long, default_value_t = DEFAULT_BATCH)]
    batch: usize,
    /// The size of an operation in bytes.
    #[arg(long, default_value_t = 256)]
    payload: usize,
    /// The keys that are written: fixed, random or growing.
    #[arg(long, default_value = "fixed")]
    keys: Keys,
    /// The duration of the warm-up in milliseconds.
    #[arg(long, default_value_t = 2000)]
    warm_up_ms: u64,
    /// The duration of the measurement in milliseconds.
    #[arg(long, default_value_t = 5000)]
    measured_ms: u64,
    /// Runs an open loop at this many operations per second.
    #[arg(long)]
    rate: Option<f64>,
    /// Allows any number of failures, and 64 operations in flight per client.
    #[arg(long, requires = "rate")]
    overload: bool,
    /// Measures this many etcd readers instead, while the clients (which may be 0) write.
    #[arg(long, conflicts_with_all = ["rate", "kill"])]
    readers: Option<usize>,
    /// Makes reads local to a member instead of linearizable.
    #[arg(long, requires = "readers")]
    serializable: bool,
    /// Measures failover instead, by killing the leader. Takes the members' process IDs, in the
    /// order of the addresses.
    #[arg(long, value_delimiter = ',')]
    kill: Option<Vec<i32>>,
}

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build();
    let done =
        runtime.map_err(|error| error.to_string()).and_then(|runtime| runtime.block_on(run(&arguments)));
    match done.and_then(|line| writeln!(std::io::stdout(), "{line}").map_err(|error| error.to_string())) {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => {
            // The terminal may be closed. The exit code still reports the failure.
            let _ = writeln!(std::io::stderr(), "{why}");
            ExitCode::FAILURE
        }
    }
}

async fn run(arguments: &Arguments) -> Result<String, String> {
    // The process ID keeps this run's keys distinct from those of other runs.
    let payload = Payload::new(std::process::id(), arguments.payload, arguments.keys);
    if let Some(pids) = &arguments.kill {
        return line(&failover(arguments.kind, &arguments.addresses, pids, &payload).await?);
    }
    let load = Load {
        clients: arguments.clients,
        payload,
        warm_up: Duration::from_millis(arguments.warm_up_ms),
        measured: Duration::from_millis(arguments.measured_ms),
        rate: arguments.rate,
        is_overload: arguments.overload,
    };
    if let Some(count) = arguments.readers {
        if arguments.kind != Kind::Etcd {
            return Err("--readers: only etcd is read".to_owned());
        }
        let readers =
            Readers { count, connections: arguments.connections, serializable: arguments.serializable };
        return line(&read(&arguments.addresses, readers, &load).await?);
    }
    let Arguments { kind, clients, connections, batch, .. } = *arguments;
    let target = Target::connect(kind, &arguments.addresses, clients, connections, batch);
    line(&measure(Arc::new(target.await?), &load).await?)
}

fn line(measured: &impl Serialize) -> Result<String, String> {
    serde_json::to_string(measured).map_err(|error| error.to_string())
}
