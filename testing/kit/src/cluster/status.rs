//! Reads the replicas' status reports.

use super::Cluster;
use super::ClusterError;
use crate::http::get;
use outvote_client::Client;
use outvote_types::ReplicaId;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

/// The timeout for any expected change in the cluster. It allows for a busy machine.
pub const HEALTHY_TIMEOUT: Duration = Duration::from_secs(60);
/// The timeout for one status report.
const REPORT_TIMEOUT: Duration = Duration::from_secs(1);
/// The timeout for a required report. An attacked replica may be slow.
const NEEDED_REPORT_TIMEOUT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// A replica's report about itself.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReplicaStatus {
    /// The current view.
    pub view: u64,
    /// Whether it leads that view.
    pub leads: bool,
    /// The last executed sequence number.
    pub executed: u64,
    /// Whether it has permanently stopped voting.
    pub observer: bool,
    /// Whether its disk hangs.
    pub disk_stuck: bool,
    /// How often it met a second process with another replica's keys.
    pub duplicates_met: u64,
    /// The state digest and its sequence number.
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
    /// Fails if the replicas cannot be reached.
    pub async fn watch(&mut self) -> Result<(), ClusterError> {
        let builder = Client::builder(self.files.committee.clone()).connect_timeout(HEALTHY_TIMEOUT);
        self.watcher = Some(builder.connect().await?);
        Ok(())
    }

    async fn report(&self, id: usize, what: &str, timeout: Duration) -> Option<Value> {
        let asked = self.watcher.as_ref()?.inspect(ReplicaId(u16::try_from(id).ok()?), what);
        let response = tokio::time::timeout(timeout, asked).await.ok()?.ok()?;
        serde_json::from_str(&response).ok()
    }

    /// Returns a replica's status, or `None` if it does not respond or [`Self::watch`] was not
    /// called.
    pub async fn status(&self, id: usize) -> Option<ReplicaStatus> {
        ReplicaStatus::of(&self.report(id, "status", REPORT_TIMEOUT).await?, id)
    }

    /// Returns the status of every replica.
    pub async fn statuses(&self) -> Vec<Option<ReplicaStatus>> {
        let mut all = Vec::with_capacity(self.n());
        for id in 0..self.n() {
            all.push(self.status(id).await);
        }
        all
    }

    /// Polls all replicas' statuses until `pick` returns a value.
    async fn until<T>(
        &self,
        what: &str,
        pick: impl Fn(&[Option<ReplicaStatus>]) -> Option<T>,
    ) -> Result<T, ClusterError> {
        let until = Instant::now() + HEALTHY_TIMEOUT;
        loop {
            let all = self.statuses().await;
            match pick(&all) {
                Some(found) => return Ok(found),
                None if Instant::now() > until => {
                    return Err(ClusterError::Unhealthy(format!(
                        "{what} within {HEALTHY_TIMEOUT:?}: {all:?}"
                    )));
                }
                None => tokio::time::sleep(POLL_INTERVAL).await,
            }
        }
    }

    /// Returns the replica that leads the highest view.
    ///
    /// # Errors
    /// Fails if no replica is leading before the timeout.
    pub async fn leader(&self) -> Result<usize, ClusterError> {
        let leader = |all: &[Option<ReplicaStatus>]| {
            let known = all.iter().enumerate().filter_map(|(id, own)| Some((id, own.as_ref()?)));
            known.filter(|(_, own)| own.leads).max_by_key(|(_, own)| own.view).map(|(id, _)| id)
        };
        self.until("has no leader", leader).await
    }

    /// Waits until all replicas respond and are in the same view, and returns its leader. A replica
    /// that abstains after a restart counts as healthy, because it votes in the next view.
    ///
    /// # Errors
    /// Fails if that does not happen before the timeout.
    pub async fn settled_leader(&self) -> Result<usize, ClusterError> {
        let leader = |all: &[Option<ReplicaStatus>]| {
            let all: Vec<&ReplicaStatus> = all.iter().map(Option::as_ref).collect::<Option<_>>()?;
            let is_one_view = all.iter().all(|own| own.view == all[0].view);
            all.iter().position(|own| own.leads).filter(|_| is_one_view)
        };
        self.until("is not whole", leader).await
    }

    /// Returns the highest view of any honest replica. It waits for all of them, because a silent
    /// one could be in a later view.
    ///
    /// # Errors
    /// Fails if an honest replica does not respond.
    pub async fn view(&self, liars: &[usize]) -> Result<u64, ClusterError> {
        let mut highest = 0;
        for id in (0..self.n()).filter(|id| !liars.contains(id)) {
            let report = self.needed_report(id, "status").await?;
            highest = highest.max(report["replicas"][id]["view"].as_u64().unwrap_or_default());
        }
        Ok(highest)
    }

    /// Returns the replicas against which any honest replica has evidence.
    ///
    /// # Errors
    /// Fails if an honest replica does not respond.
    pub async fn accused(&self, liars: &[usize]) -> Result<BTreeSet<u64>, ClusterError> {
        let mut accused = BTreeSet::new();
        for id in (0..self.n()).filter(|id| !liars.contains(id)) {
            let report = self.needed_report(id, "evidence").await?;
            let entries = report["evidence"].as_array().into_iter().flatten();
            accused.extend(entries.filter_map(|entry| entry["accused"].as_u64()));
        }
        Ok(accused)
    }

    /// Fetches a report, retrying until the timeout, so that a missing response is not mistaken for
    /// an empty one.
    async fn needed_report(&self, id: usize, what: &str) -> Result<Value, ClusterError> {
        let until = Instant::now() + HEALTHY_TIMEOUT;
        loop {
            match self.report(id, what, NEEDED_REPORT_TIMEOUT).await {
                Some(report) => return Ok(report),
                None if Instant::now() > until => {
                    return Err(ClusterError::Unhealthy(format!(
                        "has replica {id}, which does not tell its {what}"
                    )));
                }
                None => tokio::time::sleep(POLL_INTERVAL).await,
            }
        }
    }

    /// Sets a replica's behaviour, such as `honest`. It retries, because an attack can make a
    /// request fail.
    ///
    /// # Errors
    /// Fails if the replica keeps refusing.
    pub async fn behave(&self, id: usize, behaviour: &str) -> Result<(), ClusterError> {
        let Some(watcher) = &self.watcher else {
            return Err(ClusterError::Unhealthy("is not watched".into()));
        };
        let replica = ReplicaId(u16::try_from(id).unwrap_or(u16::MAX));
        let until = Instant::now() + NEEDED_REPORT_TIMEOUT;
        loop {
            match watcher.set_behaviour(replica, behaviour).await {
                Ok(()) => return Ok(()),
                Err(error) if Instant::now() > until => return Err(error.into()),
                Err(_) => tokio::time::sleep(POLL_INTERVAL).await,
            }
        }
    }

    /// Reads a replica's executed sequence number from its metrics. A new HTTP connection is used,
    /// so a client's reconnection backoff does not affect the result.
    pub async fn executed(&self, id: usize) -> Option<u64> {
        let metrics = get(self.files.committee.http.get(id)?, "/metrics").await.ok()?;
        metrics.lines().find_map(|line| line.strip_prefix("outvote_executed "))?.parse().ok()
    }

    /// Returns how often the honest replicas have suspected a leader since they started, for each
    /// reason.
    ///
    /// # Errors
    /// Fails if an honest replica does not serve its metrics.
    pub async fn suspicions(&self, liars: &[usize]) -> Result<BTreeMap<String, u64>, ClusterError> {
        let mut total = BTreeMap::new();
        for (id, address) in self.files.committee.http.iter().enumerate() {
            if liars.contains(&id) {
                continue;
            }
            let metrics = needed_metrics(id, address).await?;
            for (reason, count) in metrics.lines().filter_map(suspicion_count) {
                *total.entry(reason.to_owned()).or_default() += count;
            }
        }
        Ok(total)
    }

    /// Like [`Self::executed`], but retries until the replica responds.
    ///
    /// # Errors
    /// Fails if it does not respond before the timeout.
    pub async fn wait_for_executed(&self, id: usize) -> Result<u64, ClusterError> {
        let until = Instant::now() + HEALTHY_TIMEOUT;
        loop {
            match self.executed(id).await {
                Some(blocks) => return Ok(blocks),
                None if Instant::now() > until => {
                    return Err(ClusterError::Unhealthy(format!(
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

    /// Waits until every replica has executed up to `height`, and returns how long that took.
    ///
    /// # Errors
    /// Fails on a timeout, or if a replica has exited.
    pub async fn wait_for_height(&mut self, height: u64) -> Result<Duration, ClusterError> {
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
                return Err(ClusterError::Unhealthy(format!(
                    "has not caught up to {height} within {HEALTHY_TIMEOUT:?}: (executed, view) {places:?}"
                )));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Waits until all replicas respond with the same sequence number and state digest.
    ///
    /// # Errors
    /// Fails on a timeout, or if two digests for the same sequence number differ.
    pub async fn wait_until_healthy(&mut self) -> Result<ReplicaStatus, ClusterError> {
        let until = Instant::now() + HEALTHY_TIMEOUT;
        loop {
            let all = self.statuses().await;
            // A replica that has just started reports an empty digest.
            let answered: Vec<_> = all.iter().flatten().filter(|own| !own.digest.0.is_empty()).collect();
            for (one, other) in answered.iter().zip(answered.iter().skip(1)) {
                if one.digest.1 == other.digest.1 && one.digest.0 != other.digest.0 {
                    return Err(ClusterError::Unhealthy(format!("has two states that differ: {answered:?}")));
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
                return Err(ClusterError::Unhealthy(format!(
                    "is not whole within {HEALTHY_TIMEOUT:?}: {all:?}"
                )));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}

/// Fetches a replica's metrics. It retries, because an attack can make a request fail.
async fn needed_metrics(id: usize, address: &str) -> Result<String, ClusterError> {
    let until = Instant::now() + HEALTHY_TIMEOUT;
    loop {
        match tokio::time::timeout(NEEDED_REPORT_TIMEOUT, get(address, "/metrics")).await {
            Ok(Ok(metrics)) if metrics.contains("# TYPE") && metrics.ends_with('\n') => return Ok(metrics),
            _ if Instant::now() > until => {
                return Err(ClusterError::Unhealthy(format!("has replica {id}, which serves no metrics")));
            }
            _ => tokio::time::sleep(POLL_INTERVAL).await,
        }
    }
}

/// Parses a line such as `outvote_suspicions_total{reason="leader_silent"} 3`.
fn suspicion_count(line: &str) -> Option<(&str, u64)> {
    let (reason, count) = line.strip_prefix("outvote_suspicions_total{reason=\"")?.split_once("\"} ")?;
    Some((reason, count.parse().ok()?))
}
