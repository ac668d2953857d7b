//! Measures both modes on this machine for `outvote advise`, within half a minute.

use super::TempDir;
use super::bench::failure_of;
use crate::commands::advise::Measurements;
use crate::connection::multi_thread_runtime;
use crate::failure::Failure;
use crate::output::note;
use outvote_bench::{LeaderFault, Options};
use outvote_operator::cluster_dir::{ClusterDir, ClusterSettings, check_ports};
use outvote_operator::common::stopping::unless_stopped;
use outvote_testkit::cluster::{Cluster, ClusterFiles};
use outvote_testkit::reserve_ports;
use outvote_types::{Mode, Quorum};
use std::fs;
use std::path::Path;
use std::time::Duration;

/// The timeout for all measurements together.
const TOTAL_TIMEOUT: Duration = Duration::from_secs(28);
/// The duration of each measurement, and of the warm-up before it.
const MEASURED: Duration = Duration::from_secs(2);
const WARM_UP: Duration = Duration::from_millis(500);
/// The number of clients that saturates the cluster.
const CLIENTS: usize = 32;
/// How long CPU usage is sampled beforehand, and the largest share that other programs may use.
/// Results from a busy machine would be meaningless.
const CPU_SAMPLE_TIME: Duration = Duration::from_millis(500);
const BUSY_MAX: f64 = 0.5;
/// The fraction of peak throughput up to which latency stays low.
const SUSTAINABLE_LOAD: f64 = 0.7;

/// More replicas than this on one machine do not predict the performance of separate machines.
const REPLICAS_MAX: usize = 7;

/// Measures a cluster of this size in both modes under the given load, or returns the reason why it
/// cannot.
pub(crate) fn figures(quorum: Quorum, ops_per_s: u32) -> Result<Vec<Measurements>, String> {
    if quorum.n() > REPLICAS_MAX {
        return Err(format!(
            "more than {REPLICAS_MAX} replicas on one machine would not predict the performance of \
             separate machines"
        ));
    }
    if let Some(busy) = busy_share().filter(|busy| *busy > BUSY_MAX) {
        let percent = busy * 100.0;
        return Err(format!(
            "this machine is too busy to measure, because other programs are using {percent:.0} % of \
             its CPU. Try again when it is idle"
        ));
    }
    note("measuring both modes on this machine. To skip this, press Ctrl-C or pass --no-measure");
    let run = || -> Result<Vec<Measurements>, Failure> {
        let dir = TempDir::of("advise");
        multi_thread_runtime()?.block_on(unless_stopped(async {
            match tokio::time::timeout(TOTAL_TIMEOUT, each(quorum, ops_per_s, &dir)).await {
                Ok(done) => done,
                Err(_) => {
                    Err(Failure::failed("this machine is too slow or too busy to measure in half a minute"))
                }
            }
        }))
    };
    run().map_err(|failure| failure.to_string())
}

async fn each(quorum: Quorum, ops_per_s: u32, dir: &TempDir) -> Result<Vec<Measurements>, Failure> {
    let n = quorum.n();
    let mut all = Vec::new();
    for (mode, replicas) in [(Mode::Byzantine, n.max(4)), (Mode::Federated, n)] {
        note(&format!("measuring {replicas} replicas, {} mode", mode.name()));
        all.push(one(mode, replicas, ops_per_s, &dir.cluster(all.len())).await?);
    }
    // Put the recommended mode first.
    if quorum.f() == 0 {
        all.reverse();
    }
    Ok(all)
}

async fn one(mode: Mode, replicas: usize, wanted: u32, root: &Path) -> Result<Measurements, Failure> {
    let dir = ClusterDir::new(root);
    let port = reserve_ports(replicas).map_err(failure_of)?;
    let committee = dir.create(ClusterSettings { mode, ..ClusterSettings::of(replicas, port) })?;
    check_ports(&dir.listen_addresses(None)?)?;
    let program = std::env::current_exe().map_err(Failure::failed)?;
    let mut cluster = Cluster::start(
        &program,
        outvote_bench::PublicKv::NAME,
        ClusterFiles { folder: root.into(), committee },
    )
    .map_err(failure_of)?;
    let silent: &(dyn Fn(&str) + Sync) = &|_| {};
    let options = Options { clients: CLIENTS, measured: MEASURED, warm_up: WARM_UP, ..Options::default() };
    let peak = outvote_bench::throughput(&mut cluster, &options, silent).await.map_err(failure_of)?;
    let at_ops_per_s = (f64::from(wanted) <= SUSTAINABLE_LOAD * peak.ops_per_s).then_some(wanted);
    let latency = match at_ops_per_s {
        Some(rate) => {
            let options = Options { rate: Some(rate.into()), ..options };
            outvote_bench::throughput(&mut cluster, &options, silent).await.map_err(failure_of)?.latency_ms
        }
        None => peak.latency_ms,
    };
    let failover_ms = if cluster.quorum().away() > 0 {
        Some(
            outvote_bench::failover(&mut cluster, 1, LeaderFault::Killed, silent)
                .await
                .map_err(failure_of)?
                .failover_ms,
        )
    } else {
        None
    };
    cluster.stop().await;
    Ok(Measurements {
        mode: mode.name().into(),
        replicas,
        ops_per_s: peak.ops_per_s,
        at_ops_per_s,
        p50_ms: latency.p50,
        p99_ms: latency.p99,
        cpu_us_per_op: peak.cpu_us_per_op,
        written_bytes_per_op: peak.written_bytes_per_op,
        failover_ms,
    })
}

/// Returns the share of CPU time that other programs are using, or `None` if the system does not
/// report it.
fn busy_share() -> Option<f64> {
    let before = ticks()?;
    std::thread::sleep(CPU_SAMPLE_TIME);
    let after = ticks()?;
    let idle = after.0.checked_sub(before.0)?;
    let all = after.1.checked_sub(before.1)?;
    (all > 0).then(|| 1.0 - idle as f64 / all as f64)
}

/// Returns the idle and total CPU ticks since boot.
fn ticks() -> Option<(u64, u64)> {
    let text = fs::read_to_string("/proc/stat").ok()?;
    let fields = text.lines().next()?.strip_prefix("cpu")?.split_ascii_whitespace();
    // Skip the two guest fields, which are already included in earlier ones.
    let ticks: Vec<u64> = fields.take(8).map_while(|field| field.parse().ok()).collect();
    Some((ticks.get(3)? + ticks.get(4)?, ticks.iter().sum()))
}
