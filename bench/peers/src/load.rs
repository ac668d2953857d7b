//! Generates load on another system's cluster by running the `bench/peer-drivers` program.

use crate::cluster::Cluster;
use crate::error::PeerError;
use crate::plan::{PAYLOAD_BYTES, Plan};
use crate::processes::{output_of, supervised_command};
use crate::statistics::Measurement;
use crate::workload::Reads;
use serde_json::Value;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

/// How much longer than planned the load generator may run.
const OVERRUN_MAX: Duration = Duration::from_secs(120);

/// The load generator's settings for a system.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LoadProfile {
    /// The name of the client protocol in the load generator.
    pub kind: &'static str,
    /// The number of clients, each with one operation in flight.
    pub clients: usize,
    /// The number of connections that the clients share.
    pub connections: usize,
}

/// A variation on the closed loop of writes.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum ExtraLoad {
    /// Only the closed loop.
    Nothing,
    /// An open loop that starts this many operations per second, without waiting for results.
    Rate(f64),
    /// This many readers run too, and their reads are measured instead of the writes.
    Readers(usize, Reads),
}

/// Returns the warm-up and measurement times. CometBFT needs longer ones, because its blocks are a
/// second or more apart under load.
fn spans(shape: LoadProfile, plan: &Plan) -> (Duration, Duration) {
    let (warm_up, measured) = match (shape.kind, shape.clients) {
        ("cometbft", 1) => (0, 3),
        ("cometbft", _) => (2, 4),
        _ => (0, 0),
    };
    (plan.warm_up.max(Duration::from_secs(warm_up)), plan.measured.max(Duration::from_secs(measured)))
}

fn command(program: &Path, cluster: &Cluster, shape: LoadProfile) -> Command {
    let mut command = supervised_command(program);
    command.args([shape.kind, "--addresses", &cluster.addresses()]);
    command.args(["--payload", &PAYLOAD_BYTES.to_string()]);
    command.args(["--connections", &shape.connections.to_string()]);
    command
}

/// Runs the load generator against a cluster.
///
/// # Errors
/// Fails if the load generator or a replica fails.
pub(crate) async fn load(
    program: &Path,
    cluster: &mut Cluster,
    shape: LoadProfile,
    besides: ExtraLoad,
    plan: &Plan,
    folder: &Path,
) -> Result<Measurement, PeerError> {
    let mut command = command(program, cluster, shape);
    command.args(["--clients", &shape.clients.to_string()]);
    let (warm_up, measured) = spans(shape, plan);
    command.args(["--warm-up-ms", &warm_up.as_millis().to_string()]);
    command.args(["--measured-ms", &measured.as_millis().to_string()]);
    match besides {
        ExtraLoad::Nothing => {}
        ExtraLoad::Rate(rate) => _ = command.args(["--rate", &format!("{rate:.1}")]),
        ExtraLoad::Readers(readers, reads) => {
            command.args(["--readers", &readers.to_string()]);
            command.args((reads == Reads::Agreed).then_some("--serializable"));
        }
    }
    let answer = output_of(program, command, folder, warm_up + measured + OVERRUN_MAX).await;
    cluster.check()?;
    Measurement::read(&parsed(&answer?)?)
}

/// Kills and restarts the leader, and returns the milliseconds until the next commit.
///
/// # Errors
/// Fails if the load generator fails or the leader cannot be restarted.
pub(crate) async fn kill_leader(
    program: &Path,
    cluster: &mut Cluster,
    shape: LoadProfile,
    folder: &Path,
) -> Result<f64, PeerError> {
    let mut command = command(program, cluster, shape);
    command.args(["--kill", &cluster.pids()]);
    let answer = parsed(&output_of(program, command, folder, OVERRUN_MAX).await?)?;
    let unknown = || PeerError::Program { program: "load".into(), why: format!("says {answer}") };
    let leader = answer["leader"].as_u64().and_then(|leader| usize::try_from(leader).ok());
    cluster.start_again(leader.ok_or_else(unknown)?)?;
    answer["failover_ms"].as_f64().ok_or_else(unknown)
}

/// Parses the last JSON line of a program's output.
///
/// # Errors
/// Fails if there is no valid JSON line.
pub(crate) fn parsed(answer: &str) -> Result<Value, PeerError> {
    let line = answer.lines().rev().find(|line| line.starts_with('{')).unwrap_or_default();
    serde_json::from_str(line)
        .map_err(|error| PeerError::Program { program: "load".into(), why: format!("{error} in {line:?}") })
}
