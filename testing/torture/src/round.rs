//! Defines a fault scenario (`Nemesis`) and the context that it runs in (`Round`).

use crate::error::RoundError;
use crate::host::HostRequirement;
use crate::recorder::HistoryRecorder;
use outvote_bench::cluster::{Cluster, Proxies};
use outvote_chaos::Random;
use outvote_types::Mode;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The cluster under load, and a source of decisions.
#[derive(Debug)]
pub struct Round {
    /// The cluster.
    pub cluster: Cluster,
    /// Its links, if they go through proxies.
    pub proxies: Option<Proxies>,
    /// What clients hear.
    pub record: Arc<HistoryRecorder>,
    /// Decides.
    pub random: Random,
}

/// What a nemesis has to say of a good end: figures, for people.
pub type NemesisResult<'a> = Pin<Box<dyn Future<Output = Result<String, RoundError>> + Send + 'a>>;

/// Something bad that happens to a cluster under load.
#[derive(Clone, Copy, Debug)]
pub struct Nemesis {
    /// Its name, for `--only`.
    pub name: &'static str,
    /// The rows of the catalogue of faults that it plays.
    pub rows: &'static [&'static str],
    /// What happens, in a few words.
    pub about: &'static str,
    /// What it takes.
    pub needs: &'static [HostRequirement],
    /// What the cluster is like.
    pub setup: ClusterSetup,
    /// How long nothing may be served, with a view timeout of half a second on a busy machine;
    /// `None` where a halt is expected.
    pub max_gap: Option<Duration>,
    /// Does it, and undoes it.
    pub inject: for<'a> fn(&'a mut Round) -> NemesisResult<'a>,
}

/// The cluster that a nemesis meets.
#[derive(Clone, Copy, Debug)]
pub struct ClusterSetup {
    /// `kv` or `chat`.
    pub app: &'static str,
    /// How far its replicas trust each other.
    pub mode: Mode,
    /// In a cluster of fewer replicas it would say nothing.
    pub min_replicas: usize,
    /// Whether all links go through proxies.
    pub uses_proxies: bool,
    /// Operations a second.
    pub rate: f64,
    /// More arguments for `outvote testnet`.
    pub more: &'static [&'static str],
    /// Changes of every `config.toml`.
    pub settings: &'static [(&'static str, &'static str)],
}

impl ClusterSetup {
    /// The key-value application on direct links.
    pub const DIRECT: Self = Self {
        app: "kv",
        mode: Mode::Byzantine,
        // One that something happens to, and a quorum without it.
        min_replicas: 3,
        uses_proxies: false,
        rate: 120.0,
        more: &[],
        settings: &[],
    };
    /// The same, also where a single replica is all there is.
    pub const ANY_SIZE: Self = Self { min_replicas: 1, ..Self::DIRECT };
    /// The key-value application behind proxies.
    pub const PROXIED: Self = Self { uses_proxies: true, ..Self::DIRECT };
}

impl Round {
    /// Waits.
    pub async fn pause(&self, ms: u64) {
        tokio::time::sleep(Duration::from_millis(ms)).await;
    }

    /// One of the replicas, but for these.
    pub fn random_replica_except(&mut self, others: &[usize]) -> usize {
        let all: Vec<usize> = (0..self.cluster.n()).filter(|id| !others.contains(id)).collect();
        all[self.random.below(all.len() as u64) as usize % all.len().max(1)]
    }

    /// So many different replicas.
    pub fn some(&mut self, count: usize) -> Vec<usize> {
        let mut chosen = Vec::new();
        while chosen.len() < count.min(self.cluster.n()) {
            let next = self.random_replica_except(&chosen);
            chosen.push(next);
        }
        chosen
    }

    /// Waits until an operation that is asked for from now on has ended; how long that took.
    ///
    /// # Errors
    /// When none ends in time.
    pub async fn wait_until_serving(&self, timeout: Duration) -> Result<Duration, RoundError> {
        let (from, begun) = (self.record.now(), Instant::now());
        while !self.record.serves_since(from) {
            if begun.elapsed() > timeout {
                return Err(RoundError::failed(format!("no operation ends within {timeout:?}")));
            }
            tokio::time::sleep(Duration::from_millis(2)).await;
        }
        Ok(begun.elapsed())
    }

    /// Waits until every replica has executed what any has by now; how long that took.
    ///
    /// # Errors
    /// When one does not in time.
    pub async fn wait_until_caught_up(&mut self) -> Result<Duration, RoundError> {
        let height = self.cluster.height().await;
        Ok(self.cluster.wait_for_height(height).await?)
    }

    /// The highest view that a replica is in, once all have said theirs: who says nothing may be in
    /// a later one.
    ///
    /// # Errors
    /// When one does not say it in time.
    pub async fn view(&self) -> Result<u64, RoundError> {
        Ok(self.cluster.view(&[]).await?)
    }

    /// The clean end of an experiment in which a replica's process is to end by itself.
    ///
    /// # Errors
    /// When it runs on, or ends without saying one of these words in its last line.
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
