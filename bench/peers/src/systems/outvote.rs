//! Benchmarks Outvote through `outvote bench`, with a private application, real processes, TLS,
//! fsync and every response verified.

use super::names::{EACH, ENVELOPE, FEDERATED, SHARED};
use super::{Kind, System, SystemInfo};
use crate::error::PeerError;
use crate::load::parsed;
use crate::plan::{PAYLOAD_BYTES, Plan};
use crate::processes::{output_of, supervised_command};
use crate::statistics::Measurement;
use crate::workload::{CpuShare, Reads, Workload};
use outvote_testkit::reserve_ports;
use std::path::Path;
use std::time::Duration;

/// How much longer than planned `outvote bench` may run.
const OVERRUN_MAX: Duration = Duration::from_secs(180);

/// How clients sign their operations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SigningMode {
    /// One signature per operation.
    Each,
    /// One signature per 50 operations.
    Envelope50,
    /// Callers share clients, which sign waiting operations together (`Client::execute`).
    Automatic,
}

impl SigningMode {
    /// Returns the number of clients at saturation, and the requests in flight for each.
    const fn saturation(self) -> (usize, usize) {
        match self {
            Self::Each => (256, 4),
            Self::Envelope50 => (256, 1),
            // commonware is saturated by the same number of callers.
            Self::Automatic => (16_384, 1),
        }
    }

    const fn arguments(self) -> &'static [&'static str] {
        match self {
            Self::Each => &[],
            Self::Envelope50 => &["--signatures", "envelope", "--envelope-ops", "50"],
            Self::Automatic => &["--signatures", "automatic", "--connections", "8"],
        }
    }
}

/// The fault tolerance mode, as in `--mode`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum FaultModel {
    /// Tolerates lying replicas.
    Byzantine,
    /// Tolerates only crashes.
    Federated,
}

impl FaultModel {
    const fn name(self) -> &'static str {
        match self {
            Self::Byzantine => "byzantine",
            Self::Federated => "federated",
        }
    }
}

/// An Outvote configuration to benchmark.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OutvoteSystem {
    trust: FaultModel,
    members: usize,
    pub(crate) signed: SigningMode,
}

pub(super) fn rows() -> Vec<System> {
    use FaultModel::{Byzantine, Federated};
    use SigningMode::{Automatic, Each, Envelope50};
    vec![
        row(FEDERATED, Federated, 3, Each, "1 crashed"),
        row("federated-3-envelope", Federated, 3, Envelope50, "1 crashed"),
        row("federated-1", Federated, 1, Each, "nothing"),
        row("federated-5", Federated, 5, Each, "2 crashed"),
        row("federated-7", Federated, 7, Each, "3 crashed"),
        row(EACH, Byzantine, 4, Each, "1 lying"),
        row(SHARED, Byzantine, 4, Automatic, "1 lying"),
        row(ENVELOPE, Byzantine, 4, Envelope50, "1 lying"),
        row("outvote-7", Byzantine, 7, Each, "2 lying"),
    ]
}

fn row(
    name: &'static str,
    trust: FaultModel,
    members: usize,
    signed: SigningMode,
    tolerates: &'static str,
) -> System {
    let about = SystemInfo {
        name,
        system: "Outvote",
        variant: match (trust, signed) {
            (FaultModel::Byzantine, SigningMode::Each) => "byzantine, each operation signed",
            (FaultModel::Byzantine, SigningMode::Envelope50) => "byzantine, 50 under one signature",
            (FaultModel::Byzantine, SigningMode::Automatic) => "byzantine, batched automatically",
            (FaultModel::Federated, SigningMode::Automatic) => "federated, batched automatically",
            (FaultModel::Federated, SigningMode::Each) => "federated, each operation signed",
            (FaultModel::Federated, SigningMode::Envelope50) => "federated, 50 under one signature",
        },
        members,
        tolerates,
        switched_off: match trust {
            FaultModel::Byzantine => &[],
            FaultModel::Federated => &["checked answers", "liars"],
        },
        durable: "every vote and block synced before anything depends on it",
        client: match signed {
            SigningMode::Each => "256 clients each keep 4 requests in flight",
            SigningMode::Envelope50 => "256 clients each keep one request of 50 writes in flight",
            SigningMode::Automatic => {
                "16,384 tasks share 8 client objects, whose `execute` method batches their writes \
                 automatically"
            }
        },
    };
    System { about, kind: Kind::Ours(OutvoteSystem { trust, members, signed }) }
}

/// Measures an Outvote configuration under one CPU limit.
pub(crate) struct Bench<'a> {
    pub(crate) program: &'a Path,
    pub(crate) ours: OutvoteSystem,
    pub(crate) share: CpuShare,
    pub(crate) plan: &'a Plan,
    pub(crate) folder: &'a Path,
}

impl Bench<'_> {
    /// Measures a single load.
    pub(crate) async fn work(&self, work: Workload) -> Result<Measurement, PeerError> {
        let (clients, in_flight) = self.ours.signed.saturation();
        let signing = self.ours.signed.arguments();
        let saturating = [("--clients", clients), ("--in-flight", in_flight)];
        let measured = self.plan.duration_of(work);
        let answer = match work {
            Workload::Saturated => self.run(measured, &saturating, signing).await,
            Workload::Sustained { keys } => {
                let keys = ["--keys", keys.name()];
                self.run(measured, &saturating, &[signing, keys.as_slice()].concat()).await
            }
            Workload::Writes { clients, in_flight } => {
                self.run(measured, &[("--clients", clients), ("--in-flight", in_flight)], signing).await
            }
            Workload::Offered { rate } => {
                self.run(measured, &[("--clients", clients), ("--rate", rate as usize)], signing).await
            }
            Workload::Reads { readers, writers, reads } => {
                let level = if reads == Reads::Latest { "latest" } else { "agreed" };
                self.run(measured, &[("--clients", writers), ("--readers", readers)], &["--reads", level])
                    .await
            }
            Workload::Failover => self.run(measured, &[("--kill-leader", 1)], &[]).await,
        };
        Measurement::read(&answer?)
    }

    async fn run(
        &self,
        measured: Duration,
        numbers: &[(&str, usize)],
        words: &[&str],
    ) -> Result<serde_json::Value, PeerError> {
        let Self { program, ours, share, plan, folder } = *self;
        let mut command = supervised_command(program);
        command.args(["--output", "json", "bench", "--payload", &PAYLOAD_BYTES.to_string()]);
        command.args(["--mode", ours.trust.name(), "--replicas", &ours.members.to_string()]);
        command.args(["--seconds", &measured.as_secs().to_string()]);
        command.args(["--warm-up", &plan.warm_up.as_secs().to_string()]);
        command.args(["--port", &reserve_ports(ours.members).map_err(PeerError::Ports)?.to_string()]);
        command.args(share.map(|percent| format!("--share={percent}")));
        command.args(numbers.iter().map(|(name, number)| format!("{name}={number}"))).args(words);
        // Put its clusters on the same disk as those of the other systems.
        command.env("TMPDIR", folder);
        parsed(&output_of(program, command, folder, plan.warm_up + measured + OVERRUN_MAX).await?)
    }
}
