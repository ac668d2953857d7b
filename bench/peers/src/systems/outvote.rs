//! Benchmarks Outvote through `outvote bench`, with real processes, TLS, fsync and every response
//! verified.

use super::{Kind, System, SystemInfo};
use crate::error::PeerError;
use crate::load::parsed;
use crate::plan::{PAYLOAD_BYTES, Plan, STEADY_SHARE};
use crate::processes::{output_of, supervised_command};
use crate::report::{EACH, ENVELOPE, FEDERATED, FEDERATED_ENVELOPE};
use crate::statistics::{Measurement, Round};
use crate::workload::{CpuShare, Reads, Workload};
use outvote_bench::cluster::free_ports;
use serde::Serialize;
use std::path::Path;
use std::time::Duration;

/// The number of client keys at saturation.
const CLIENTS: usize = 256;
/// How much longer than planned `outvote bench` may run.
const OVERRUN_MAX: Duration = Duration::from_secs(180);

/// How clients sign their operations.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum SigningMode {
    /// One signature per operation.
    Each,
    /// One signature per 50 operations.
    Envelope50,
}

impl SigningMode {
    /// The number of requests in flight per client that gave the highest throughput.
    const fn in_flight(self) -> usize {
        match self {
            Self::Each => 4,
            Self::Envelope50 => 1,
        }
    }

    const fn arguments(self) -> &'static [&'static str] {
        match self {
            Self::Each => &[],
            Self::Envelope50 => &["--signatures", "envelope", "--envelope-ops", "50"],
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
    signed: SigningMode,
}

pub(super) fn rows() -> Vec<System> {
    use FaultModel::{Byzantine, Federated};
    use SigningMode::{Each, Envelope50};
    vec![
        row(FEDERATED, (Federated, 3, Each), "1 crashed"),
        row(FEDERATED_ENVELOPE, (Federated, 3, Envelope50), "1 crashed"),
        row("federated-1", (Federated, 1, Each), "nothing"),
        row("federated-5", (Federated, 5, Each), "2 crashed"),
        row("federated-7", (Federated, 7, Each), "3 crashed"),
        row(EACH, (Byzantine, 4, Each), "1 lying"),
        row(ENVELOPE, (Byzantine, 4, Envelope50), "1 lying"),
        row("outvote-7", (Byzantine, 7, Each), "2 lying"),
    ]
}

fn row(
    name: &'static str,
    (trust, members, signed): (FaultModel, usize, SigningMode),
    tolerates: &'static str,
) -> System {
    let about = SystemInfo {
        name,
        system: "Outvote",
        variant: match (trust, signed) {
            (FaultModel::Byzantine, SigningMode::Each) => "byzantine, each operation signed",
            (FaultModel::Byzantine, SigningMode::Envelope50) => "byzantine, 50 under one signature",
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
            SigningMode::Each => "`outvote bench`: TLS, 256 keys, 4 requests of each in flight",
            SigningMode::Envelope50 => "`outvote bench`: TLS, 256 keys, 1 envelope of each in flight",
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
        let own = self.ours.signed;
        let (numbers, words) = match work {
            Workload::Saturated => {
                ([("--clients", CLIENTS), ("--in-flight", own.in_flight())], own.arguments())
            }
            Workload::Writes { clients, in_flight, signed } => {
                ([("--clients", clients), ("--in-flight", in_flight)], signed.arguments())
            }
            Workload::Reads { readers, writers, reads } => {
                let words: &[&str] = match reads {
                    Reads::Latest => &["--reads", "latest"],
                    Reads::Agreed => &["--reads", "agreed"],
                };
                ([("--clients", writers), ("--readers", readers)], words)
            }
        };
        Measurement::read(&self.run(&numbers, words).await?)
    }

    /// Measures a row of the table of systems.
    pub(crate) async fn round(&self) -> Result<Round, PeerError> {
        let signed = self.ours.signed;
        let saturated = self.work(Workload::Saturated).await?;
        let one_in_flight = self.work(Workload::Writes { clients: 1, in_flight: 1, signed }).await?;
        let rate = (saturated.ops_per_s * STEADY_SHARE).max(1.0) as usize;
        let steady = self.run(&[("--clients", CLIENTS), ("--rate", rate)], signed.arguments()).await?;
        let mut round =
            Round { saturated, one_in_flight, steady: Measurement::read(&steady)?, ..Round::default() };
        // Failover does not depend on the signing mode, and a single replica has no successor.
        if signed == SigningMode::Each && self.ours.members > 1 {
            let killed = self.run(&[("--kill-leader", self.plan.kills)], &[]).await?;
            let each_ms = killed["each_ms"].as_array().into_iter().flatten();
            round.failovers_ms = each_ms.filter_map(serde_json::Value::as_f64).collect();
            round.needless_changes = killed["needless_changes"].as_u64();
        }
        Ok(round)
    }

    async fn run(&self, numbers: &[(&str, usize)], words: &[&str]) -> Result<serde_json::Value, PeerError> {
        let Self { program, ours, share, plan, folder } = *self;
        let mut command = supervised_command(program);
        command.args(["--output", "json", "bench", "--payload", &PAYLOAD_BYTES.to_string()]);
        command.args(["--mode", ours.trust.name(), "--replicas", &ours.members.to_string()]);
        command.args(["--seconds", &plan.measured.as_secs().to_string()]);
        command.args(["--warm-up", &plan.warm_up.as_secs().to_string()]);
        command.args(["--port", &free_ports(ours.members)?.to_string()]);
        command.args(share.map(|percent| format!("--share={percent}")));
        command.args(numbers.iter().map(|(name, number)| format!("{name}={number}"))).args(words);
        // Put its clusters on the same disk as those of the other systems.
        command.env("TMPDIR", folder);
        parsed(&output_of(program, command, folder, plan.warm_up + plan.measured + OVERRUN_MAX).await?)
    }
}
