//! Defines a fault scenario (`Nemesis`) and the context that it runs in (`Round`).

use crate::error::RoundError;
use crate::host::HostRequirement;
use crate::recorder::HistoryRecorder;
use outvote_testkit::cluster::{Cluster, Proxies};
use outvote_testkit::proxy::Random;
use outvote_types::Mode;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The context of a scenario: a cluster under load, and a random number generator.
#[derive(Debug)]
pub struct Round {
    /// The cluster.
    pub cluster: Cluster,
    /// The proxies, if the links go through them.
    pub proxies: Option<Proxies>,
    /// The clients' history.
    pub record: Arc<HistoryRecorder>,
    /// The source of random decisions.
    pub random: Random,
}

/// The future of a running scenario. On success, it yields a readable summary of its measurements.
pub type NemesisResult<'a> = Pin<Box<dyn Future<Output = Result<String, RoundError>> + Send + 'a>>;

/// A fault scenario that runs against a cluster under load.
#[derive(Clone, Copy, Debug)]
pub struct Nemesis {
    /// Its name, for `--only`.
    pub name: &'static str,
    /// The rows of the fault catalogue that it covers.
    pub rows: &'static [&'static str],
    /// A short description.
    pub about: &'static str,
    /// The host capabilities that it needs.
    pub needs: &'static [HostRequirement],
    /// The cluster that it runs against.
    pub setup: ClusterSetup,
    /// The longest acceptable outage, assuming a 500 ms view timeout and a busy host. `None` if a
    /// halt is expected.
    pub max_gap: Option<Duration>,
    /// Injects the fault, and removes it again.
    pub inject: for<'a> fn(&'a mut Round) -> NemesisResult<'a>,
}

/// The configuration of the cluster for a scenario.
#[derive(Clone, Copy, Debug)]
pub struct ClusterSetup {
    /// `kv` or `chat`.
    pub app: &'static str,
    /// The cluster mode.
    pub mode: Mode,
    /// The smallest cluster for which the scenario is meaningful.
    pub min_replicas: usize,
    /// Whether all links go through proxies.
    pub uses_proxies: bool,
    /// Operations per second.
    pub rate: f64,
    /// More arguments for `outvote testnet`.
    pub more: &'static [&'static str],
    /// Settings to change in every `config.toml`.
    pub settings: &'static [(&'static str, &'static str)],
    /// The environment of every replica, for settings that the generated file lacks.
    pub environment: &'static [(&'static str, &'static str)],
    /// Whether a replica lies, which only Byzantine mode tolerates.
    pub has_liar: bool,
}

impl ClusterSetup {
    /// The key-value application on direct links.
    pub const DIRECT: Self = Self {
        app: "kv",
        mode: Mode::Byzantine,
        // One replica for the fault, and a quorum without it.
        min_replicas: 3,
        uses_proxies: false,
        rate: 120.0,
        more: &[],
        settings: &[],
        environment: &[],
        has_liar: false,
    };
    /// Like `DIRECT`, but also runs on a single replica.
    pub const ANY_SIZE: Self = Self { min_replicas: 1, ..Self::DIRECT };
    /// The key-value application behind proxies.
    pub const PROXIED: Self = Self { uses_proxies: true, ..Self::DIRECT };
}

impl Round {
    /// Sleeps for `ms` milliseconds.
    pub async fn pause(&self, ms: u64) {
        tokio::time::sleep(Duration::from_millis(ms)).await;
    }

    /// Picks a random replica that is not in `others`.
    pub fn random_replica_except(&mut self, others: &[usize]) -> usize {
        let all: Vec<usize> = (0..self.cluster.n()).filter(|id| !others.contains(id)).collect();
        all[self.random.below(all.len() as u64) as usize % all.len().max(1)]
    }

    /// Picks `count` distinct random replicas.
    pub fn some(&mut self, count: usize) -> Vec<usize> {
        let mut chosen = Vec::new();
        while chosen.len() < count.min(self.cluster.n()) {
            let next = self.random_replica_except(&chosen);
            chosen.push(next);
        }
        chosen
    }

    /// Waits until an operation invoked from now on completes, and returns the time taken.
    ///
    /// # Errors
    /// Fails if none completes within `timeout`.
    pub async fn wait_until_serving(&self, timeout: Duration) -> Result<Duration, RoundError> {
        let from = self.record.now();
        let begun = Instant::now();
        while !self.record.serves_since(from) {
            if begun.elapsed() > timeout {
                return Err(RoundError::failed(format!("no operation ends within {timeout:?}")));
            }
            tokio::time::sleep(Duration::from_millis(2)).await;
        }
        Ok(begun.elapsed())
    }

    /// Waits until all replicas reach the current maximum height, and returns the time taken.
    ///
    /// # Errors
    /// Fails if a replica does not catch up in time.
    pub async fn wait_until_caught_up(&mut self) -> Result<Duration, RoundError> {
        let height = self.cluster.height().await;
        Ok(self.cluster.wait_for_height(height).await?)
    }

    /// Returns the highest view of any replica. It waits for all of them, because a silent one may
    /// be in a later view.
    ///
    /// # Errors
    /// Fails if a replica does not respond in time.
    pub async fn view(&self) -> Result<u64, RoundError> {
        Ok(self.cluster.view(&[]).await?)
    }

    /// Waits for a replica to exit by itself with an error.
    ///
    /// # Errors
    /// Fails if it keeps running, exits successfully, or has none of `words` in its last log line.
    pub async fn expect_exit_with(
        &mut self,
        id: usize,
        words: &[&str],
        timeout: Duration,
    ) -> Result<String, RoundError> {
        let Some(process) = self.cluster.process(id) else {
            return Err(RoundError::failed("it was not started"));
        };
        let begun = Instant::now();
        let Some(status) = process.end(timeout).await else {
            return Err(RoundError::failed(format!("replica {id} runs on for {timeout:?}")));
        };
        let last = self.cluster.last_log_line(id);
        if status.success() || !words.iter().any(|word| last.contains(word)) {
            return Err(RoundError::failed(format!("replica {id} ended ({status}) and said: {last}")));
        }
        Ok(format!("ended after {:.2} s: {last}", begun.elapsed().as_secs_f64()))
    }
}
