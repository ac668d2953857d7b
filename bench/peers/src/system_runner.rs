//! Runs another system under load. As with Outvote, each write benchmark gets a fresh cluster.

use crate::cluster::Cluster;
use crate::error::PeerError;
use crate::load::{ExtraLoad, LoadProfile, kill_leader, load};
use crate::plan::{Plan, STEADY_SHARE};
use crate::statistics::{Measurement, Round};
use crate::systems::{ExternalSystem, Programs};
use crate::workload::{CpuShare, Workload};
use std::path::Path;
use std::time::Duration;

/// The pause between kills, in which the replica restarts and catches up.
const AFTER_KILL: Duration = Duration::from_secs(3);

/// Creates an empty directory, replacing any existing one.
pub(crate) fn fresh(folder: &Path) -> Result<(), PeerError> {
    let failed = |source| PeerError::File { path: folder.to_path_buf(), source };
    if folder.exists() {
        std::fs::remove_dir_all(folder).map_err(failed)?;
    }
    std::fs::create_dir_all(folder).map_err(failed)
}

/// Measures another system in one CPU configuration.
pub(crate) struct SystemRunner<'a> {
    pub(crate) foreign: ExternalSystem,
    pub(crate) programs: &'a Programs,
    pub(crate) load: &'a Path,
    pub(crate) members: usize,
    pub(crate) share: CpuShare,
    pub(crate) plan: &'a Plan,
    pub(crate) folder: &'a Path,
    pub(crate) say: &'a dyn Fn(&str),
    /// A cluster that is reused between read loads.
    pub(crate) read: Option<Cluster>,
}

impl SystemRunner<'_> {
    fn start(&self) -> Result<Cluster, PeerError> {
        fresh(self.folder)?;
        let members = (self.foreign.prepare)(self.programs, self.folder, self.members)?;
        Cluster::start(members, self.share, self.folder)
    }

    async fn once(&mut self, shape: LoadProfile, besides: ExtraLoad) -> Result<Measurement, PeerError> {
        let mut cluster = self.read.take().map_or_else(|| self.start(), Ok)?;
        let measure = load(self.load, &mut cluster, shape, besides, self.plan, self.folder).await?;
        self.read = matches!(besides, ExtraLoad::Readers(..)).then_some(cluster);
        Ok(measure)
    }

    /// Measures a load, and retries once on a new cluster, because some systems occasionally fail
    /// to start.
    async fn measure(&mut self, clients: usize, besides: ExtraLoad) -> Result<Measurement, PeerError> {
        let shape = LoadProfile { clients, ..self.foreign.saturating };
        let first = self.once(shape, besides).await;
        let Err(reason) = first else { return first };
        (self.say)(&format!("started again, since it did not serve: {reason}"));
        self.once(shape, besides).await
    }

    /// Measures a single load.
    pub(crate) async fn work(&mut self, work: Workload) -> Result<Measurement, PeerError> {
        let (clients, besides) = match work {
            Workload::Saturated => (self.foreign.saturating.clients, ExtraLoad::Nothing),
            Workload::Writes { clients, in_flight, .. } => (clients * in_flight, ExtraLoad::Nothing),
            Workload::Reads { readers, writers, reads } => (writers, ExtraLoad::Readers(readers, reads)),
        };
        self.measure(clients, besides).await
    }

    /// Measures a row of the table of systems.
    pub(crate) async fn round(&mut self) -> Result<Round, PeerError> {
        let saturated = self.work(Workload::Saturated).await?;
        let one_in_flight = self.work(Workload::writers(1)).await?;
        let even = ExtraLoad::Rate(saturated.ops_per_s * STEADY_SHARE);
        let mut measured = Round { saturated, one_in_flight, ..Round::default() };
        match self.measure(self.foreign.saturating.clients, even).await {
            Ok(steady) => measured.steady = steady,
            Err(reason) => measured.remark = Some(format!("at 70 %: {reason}")),
        }
        let mut cluster = self.start()?;
        for kill in 0..self.plan.kills {
            if kill > 0 {
                tokio::time::sleep(AFTER_KILL).await;
            }
            match kill_leader(self.load, &mut cluster, self.foreign.saturating, self.folder).await {
                Ok(ms) => measured.failovers_ms.push(ms),
                // Keep the results that were measured without failures.
                Err(reason) => {
                    measured.remark = Some(format!("after the kill of its leader: {reason}"));
                    break;
                }
            }
        }
        Ok(measured)
    }
}
