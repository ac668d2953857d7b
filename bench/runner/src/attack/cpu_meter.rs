//! Separates the replicas' processor time from that of the honest clients, which share their cores.

use super::report::CpuUse;
use outvote_testkit::cluster::{Cluster, Usage};
use std::collections::BTreeMap;
use std::time::Instant;

/// The processor time that had been used when a period began.
pub(crate) struct CpuMeter {
    began: Instant,
    /// The seconds by process ID, because an attack may restart a replica.
    replicas: BTreeMap<u32, f64>,
    load_generator: f64,
}

impl CpuMeter {
    pub(crate) fn start(cluster: &Cluster) -> Self {
        let pids = (0..cluster.n()).filter_map(|id| cluster.pid(id));
        let replicas = pids.map(|pid| (pid, Usage::of([pid]).cpu_seconds)).collect();
        Self { began: Instant::now(), replicas, load_generator: Usage::of_this_process().cpu_seconds }
    }

    pub(crate) fn stop(self, cluster: &Cluster) -> CpuUse {
        let end = Self::start(cluster);
        let seconds = self.began.elapsed().as_secs_f64();
        let used = end.replicas.iter().map(|(pid, used)| used - self.replicas.get(pid).unwrap_or(&0.0));
        CpuUse {
            replicas: used.sum::<f64>() / seconds,
            load_generator: (end.load_generator - self.load_generator) / seconds,
        }
    }
}
