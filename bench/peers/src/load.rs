//! Generates load on another system's cluster by running the `bench/peer-drivers` program.

use crate::cluster::Cluster;
use crate::error::PeerError;
use crate::plan::{PAYLOAD_BYTES, Plan};
use crate::processes::{output_of, supervised_command};
use crate::statistics::Measurement;
use crate::workload::{Reads, Workload};
use serde_json::Value;
use std::path::Path;
use std::time::Duration;

/// How much longer than planned the load generator may run.
const OVERRUN_MAX: Duration = Duration::from_secs(120);

/// The load generator's settings for a system.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct LoadProfile {
    /// The name of the client protocol in the load generator.
    pub kind: &'static str,
    /// The number of clients at saturation, each with one operation in flight.
    pub clients: usize,
    /// The number of connections that the clients share.
    pub connections: usize,
    /// Additional arguments.
    pub arguments: &'static [&'static str],
}

/// Returns the warm-up and measurement times. CometBFT needs longer ones than a quick run has,
/// because its blocks are a second or more apart under load.
fn spans(profile: LoadProfile, clients: usize, plan: &Plan, work: Workload) -> (Duration, Duration) {
    let (warm_up, measured) = match (profile.kind, clients) {
        ("cometbft", 1) => (0, 3),
        ("cometbft", _) => (2, 4),
        _ => (0, 0),
    };
    (
        plan.warm_up.max(Duration::from_secs(warm_up)),
        plan.duration_of(work).max(Duration::from_secs(measured)),
    )
}

/// Runs the load generator against a cluster.
///
/// # Errors
/// Fails if the load generator or a replica fails.
pub(crate) async fn run_load(
    program: &Path,
    cluster: &mut Cluster,
    profile: LoadProfile,
    work: Workload,
    plan: &Plan,
    folder: &Path,
) -> Result<Measurement, PeerError> {
    let mut command = supervised_command(program);
    command.args([profile.kind, "--addresses", &cluster.addresses()]).args(profile.arguments);
    command.args(["--payload", &PAYLOAD_BYTES.to_string()]);
    command.args(["--connections", &profile.connections.to_string()]);
    let mut clients = profile.clients;
    match work {
        Workload::Saturated => {}
        Workload::Sustained { keys } => _ = command.args(["--keys", keys.name()]),
        Workload::Writes { clients: count, in_flight } => clients = count * in_flight,
        Workload::Offered { rate } => _ = command.args(["--rate", &rate.to_string()]),
        Workload::Reads { readers, writers, reads } => {
            clients = writers;
            command.args(["--readers", &readers.to_string()]);
            command.args((reads == Reads::Agreed).then_some("--serializable"));
        }
        Workload::Failover => _ = command.args(["--kill", &cluster.pids()]),
    }
    let (warm_up, measured) = spans(profile, clients, plan, work);
    command.args(["--clients", &clients.to_string()]);
    command.args(["--warm-up-ms", &warm_up.as_millis().to_string()]);
    command.args(["--measured-ms", &measured.as_millis().to_string()]);
    let answer = output_of(program, command, folder, warm_up + measured + OVERRUN_MAX).await;
    if work != Workload::Failover {
        cluster.check()?;
    }
    Measurement::read(&parsed(&answer?)?)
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
