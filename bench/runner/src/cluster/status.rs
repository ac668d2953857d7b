//! Reads the replicas' status reports.

use super::Cluster;
use crate::error::BenchError;
use crate::http::get;
use crate::load::connect;
use outvote_client::Tunables;
use outvote_types::ReplicaId;
use serde_json::Value;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

/// How long a cluster may take for any one thing, on a busy machine.
pub const HEALTHY_TIMEOUT: Duration = Duration::from_secs(60);
/// How long one replica's report is waited for.
const REPORT_TIMEOUT: Duration = Duration::from_secs(1);
/// How long one is waited for that must be had: who was under attack takes its time.
const NEEDED_REPORT_TIMEOUT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// What one replica says of itself.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReplicaStatus {
    /// The view that it is in.
    pub view: u64,
    /// Whether it leads that view.
    pub leads: bool,
    /// Executed up to here.
    pub executed: u64,
    /// Whether it may never vote with its key.
    pub observer: bool,
    /// Whether its disk hangs.
    pub disk_stuck: bool,
    /// How often it met a second process with another replica's keys.
    pub duplicates_met: u64,
    /// The digest of its state, and where it was taken.
    pub digest: (String, u64),
}

impl ReplicaStatus {
    fn of(report: &Value, id: usize) -> Option<Self> {
        let own = &report["replicas"][id];
        let all = report["replicas"].as_array().into_iter().flatten();
        Some(Self {
            view: own["view"].as_u64()?,
            leads: own["leader"] == true,
            executed: own["executed"].as_u64()?,
            observer: own["observer"] == true,
            disk_stuck: own["disk_stuck"] == true,
            duplicates_met: all.filter_map(|other| other["twins_met"].as_u64()).sum(),
            digest: (own["state_digest"].as_str()?.to_owned(), own["state_digest_at"].as_u64()?),
        })
    }
}

impl Cluster {
    /// Connects to the replicas at the addresses that they have now, to ask them for their status.
    ///
    /// # Errors
    /// When none can be reached.
    pub async fn watch(&mut self) -> Result<(), BenchError> {
        self.watcher = Some(connect(&self.files.committee, Tunables::default()).await?);
        Ok(())
    }

    async fn report(&self, id: usize, what: &str, patience: Duration) -> Option<Value> {
        let asked = self.watcher.as_ref()?.inspect(ReplicaId(u16::try_from(id).ok()?), what);
        let response = tokio::time::timeout(patience, asked).await.ok()?.ok()?;
        serde_json::from_str(&response).ok()
    }

    /// What a replica says of itself; nothing where it does not answer, or nobody watches.
    pub async fn status(&self, id: usize) -> Option<ReplicaStatus> {
        ReplicaStatus::of(&self.report(id, "status", REPORT_TIMEOUT).await?, id)
    }

    /// What all replicas say.
    pub async fn statuses(&self) -> Vec<Option<ReplicaStatus>> {
        let mut all = Vec::with_capacity(self.n());
        for id in 0..self.n() {
            all.push(self.status(id).await);
        }
        all
    }

    /// Looks again and again until `pick` finds something in what all replicas say.
    async fn until<T>(
        &self,
        what: &str,
        pick: impl Fn(&[Option<ReplicaStatus>]) -> Option<T>,
    ) -> Result<T, BenchError> {
        let until = Instant::now() + HEALTHY_TIMEOUT;
        loop {
            let all = self.statuses().await;
            match pick(&all) {
                Some(found) => return Ok(found),
                None if Instant::now() > until => {
                    return Err(BenchError::Cluster(format!("{what} within {HEALTHY_TIMEOUT:?}: {all:?}")));
                }
                None => tokio::time::sleep(POLL_INTERVAL).await,
            }
        }
    }

    /// Who leads the highest view that a replica leads.
    ///
    /// # Errors
    /// When no replica does for a long time.
    pub async fn leader(&self) -> Result<usize, BenchError> {
        let leader = |all: &[Option<ReplicaStatus>]| {
            let known = all.iter().enumerate().filter_map(|(id, own)| Some((id, own.as_ref()?)));
            known.filter(|(_, own)| own.leads).max_by_key(|(_, own)| own.view).map(|(id, _)| id)
        };
        self.until("has no leader", leader).await
    }

    /// Who leads once all replicas answer and are in one view. One that sits that view out after
    /// its restart (D rules) votes in the next: it counts as whole.
    ///
    /// # Errors
    /// When that does not come.
    pub async fn settled_leader(&self) -> Result<usize, BenchError> {
        let leader = |all: &[Option<ReplicaStatus>]| {
            let all: Vec<&ReplicaStatus> = all.iter().map(Option::as_ref).collect::<Option<_>>()?;
            let is_one_view = all.iter().all(|own| own.view == all[0].view);
            all.iter().position(|own| own.leads).filter(|_| is_one_view)
        };
        self.until("is not whole", leader).await
    }

    /// The highest view that a replica is in, once all have said theirs: one that says nothing may
    /// be in a later one. Liars could name any.
    ///
    /// # Errors
    /// When an honest one does not say it.
    pub async fn view(&self, liars: &[usize]) -> Result<u64, BenchError> {
        let mut highest = 0;
        for id in (0..self.n()).filter(|id| !liars.contains(id)) {
            let report = self.needed_report(id, "status").await?;
            highest = highest.max(report["replicas"][id]["view"].as_u64().unwrap_or_default());
        }
        Ok(highest)
    }

    /// Whom honest replicas can prove guilty, all together.
    ///
    /// # Errors
    /// When one of them does not say.
    pub async fn accused(&self, liars: &[usize]) -> Result<BTreeSet<u64>, BenchError> {
        let mut accused = BTreeSet::new();
        for id in (0..self.n()).filter(|id| !liars.contains(id)) {
            let report = self.needed_report(id, "evidence").await?;
            let entries = report["evidence"].as_array().into_iter().flatten();
            accused.extend(entries.filter_map(|entry| entry["accused"].as_u64()));
        }
        Ok(accused)
    }

    /// What an honest replica says. It is asked again for a while: a missing answer must not
    /// pass for a thing that did not happen.
    async fn needed_report(&self, id: usize, what: &str) -> Result<Value, BenchError> {
        let until = Instant::now() + HEALTHY_TIMEOUT;
        loop {
            match self.report(id, what, NEEDED_REPORT_TIMEOUT).await {
                Some(report) => return Ok(report),
                None if Instant::now() > until => {
                    return Err(BenchError::Cluster(format!(
                        "has replica {id}, which does not tell its {what}"
                    )));
                }
                None => tokio::time::sleep(POLL_INTERVAL).await,
            }
        }
    }

    /// Has a replica lie in this way, or be `honest` again. Under attack the word may take a second
    /// try.
    ///
    /// # Errors
    /// When the replica refuses.
    pub async fn behave(&self, id: usize, behaviour: &str) -> Result<(), BenchError> {
        let Some(watcher) = &self.watcher else {
            return Err(BenchError::Cluster("is not watched".into()));
        };
        let (replica, until) =
            (ReplicaId(u16::try_from(id).unwrap_or(u16::MAX)), Instant::now() + NEEDED_REPORT_TIMEOUT);
        loop {
            match watcher.behave(replica, behaviour).await {
                Ok(()) => return Ok(()),
                Err(error) if Instant::now() > until => return Err(error.into()),
                Err(_) => tokio::time::sleep(POLL_INTERVAL).await,
            }
        }
    }

    /// Blocks that a replica says on its page to have executed. It is asked over a connection of
    /// its own, so that no client's patience with a replica that was gone counts.
    pub async fn executed(&self, id: usize) -> Option<u64> {
        let metrics = get(self.files.committee.http.get(id)?, "/metrics").await.ok()?;
        metrics.lines().find_map(|line| line.strip_prefix("outvote_executed "))?.parse().ok()
    }

    /// The same of a replica that runs: on a busy machine its answer may take a second try.
    ///
    /// # Errors
    /// When it does not say it.
    pub async fn wait_for_executed(&self, id: usize) -> Result<u64, BenchError> {
        let until = Instant::now() + HEALTHY_TIMEOUT;
        loop {
            match self.executed(id).await {
                Some(blocks) => return Ok(blocks),
                None if Instant::now() > until => {
                    return Err(BenchError::Cluster(format!(
                        "has replica {id}, which does not say how far it is"
                    )));
                }
                None => tokio::time::sleep(POLL_INTERVAL).await,
            }
        }
    }

    /// The highest sequence that a replica has executed.
    pub async fn height(&self) -> u64 {
        self.statuses().await.into_iter().flatten().map(|own| own.executed).max().unwrap_or_default()
    }

    /// Waits until every replica has executed this much; how long that took.
    ///
    /// # Errors
    /// When one has not in time, or has ended.
    pub async fn wait_for_height(&mut self, height: u64) -> Result<Duration, BenchError> {
        let begun = Instant::now();
        loop {
            let all = self.statuses().await;
            if all.iter().all(|own| own.as_ref().is_some_and(|own| own.executed >= height)) {
                return Ok(begun.elapsed());
            }
            self.check()?;
            if begun.elapsed() > HEALTHY_TIMEOUT {
                let places = all.iter().map(|own| own.as_ref().map(|own| (own.executed, own.view)));
                let places: Vec<_> = places.collect();
                return Err(BenchError::Cluster(format!(
                    "has not caught up to {height} within {HEALTHY_TIMEOUT:?}: (executed, view) {places:?}"
                )));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Waits until all answer, have executed the same and say the same of their state.
    ///
    /// # Errors
    /// When they do not in time, or two digests of the same place differ.
    pub async fn wait_until_healthy(&mut self) -> Result<ReplicaStatus, BenchError> {
        let until = Instant::now() + HEALTHY_TIMEOUT;
        loop {
            let all = self.statuses().await;
            let answered: Vec<&ReplicaStatus> = all.iter().flatten().collect();
            for (one, other) in answered.iter().zip(answered.iter().skip(1)) {
                if one.digest.1 == other.digest.1 && one.digest.0 != other.digest.0 {
                    return Err(BenchError::Cluster(format!("has two states that differ: {answered:?}")));
                }
            }
            let is_same = |own: &&ReplicaStatus| {
                own.executed == answered[0].executed && own.digest == answered[0].digest
            };
            if answered.len() == self.n() && answered.iter().all(is_same) {
                return Ok(answered[0].clone());
            }
            self.check()?;
            if Instant::now() > until {
                return Err(BenchError::Cluster(format!("is not whole within {HEALTHY_TIMEOUT:?}: {all:?}")));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}
