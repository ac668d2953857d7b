//! Starts, stops and connects the replicas of the test cluster.

use super::{Cluster, EPOCH_US};
use outvote_protocol::{Config, Input, Recovered, Replica, Tunables, Voting, WriteId};
use outvote_types::{EpochBase, Instant, ReplicaId, WallTime};

impl Cluster {
    /// Starts all replicas for the first time.
    pub fn started(n: u8) -> Self {
        let mut cluster = Self::new(n);
        cluster.start_all();
        cluster
    }

    /// Like [`Cluster::started`], with the settings of [`Cluster::with`].
    pub fn started_with(n: u8, checkpoint_interval: u64, tunables: Tunables) -> Self {
        let mut cluster = Self::with(n, checkpoint_interval, tunables);
        cluster.start_all();
        cluster
    }

    /// Starts all replicas, and runs them for 20 ms.
    pub fn running(n: u8) -> Self {
        let mut cluster = Self::started(n);
        cluster.run_ms(20);
        cluster
    }

    /// Commits enough requests that the leader waits for its next batches (N2).
    pub fn make_busy(&mut self) {
        self.requests(0, (240..248).map(|client| super::request(client, 1, b"x")).collect());
        self.run_ms(20);
    }

    /// Like [`Cluster::running`], with the settings of [`Cluster::with`].
    pub fn running_with(n: u8, checkpoint_interval: u64, tunables: Tunables) -> Self {
        let mut cluster = Self::started_with(n, checkpoint_interval, tunables);
        cluster.run_ms(20);
        cluster
    }

    pub fn start_all(&mut self) {
        for i in 0..self.nodes.len() {
            self.start(i, true);
        }
        self.connect();
    }

    pub fn connect(&mut self) {
        for i in 0..self.nodes.len() {
            for peer in 0..self.nodes.len() {
                if i != peer && self.nodes[i].replica.is_some() && self.nodes[peer].replica.is_some() {
                    self.link(i, peer, true);
                }
            }
        }
    }

    pub fn link(&mut self, at: usize, peer: usize, up: bool) {
        self.input(at, Input::Link { peer: ReplicaId(peer as u16), up });
    }

    pub fn start(&mut self, i: usize, first_start: bool) {
        self.start_as(i, first_start, Voting::Allowed);
    }

    pub fn start_as(&mut self, i: usize, first_start: bool, voting: Voting) {
        let config = Config {
            committee: self.committee.clone(),
            base: self.base.clone().unwrap_or_else(|| EpochBase::genesis(&self.committee)),
            me: ReplicaId(i as u16),
            tunables: self.tunables.clone(),
        };
        let node = &mut self.nodes[i];
        let recovered = Recovered {
            records: node.disk.clone(),
            executed: node.executed,
            executed_header: node.executed_header.clone(),
            voting,
            first_start,
        };
        node.durable = WriteId(0);
        let wall = WallTime(EPOCH_US + self.now);
        let (replica, outputs) = Replica::recover(config, recovered, Instant(self.now), wall);
        node.replica = Some(replica);
        self.act(i, outputs);
    }

    /// Power loss: what is not durable is gone.
    pub fn kill(&mut self, i: usize) {
        let node = &mut self.nodes[i];
        node.replica = None;
        node.unsynced.clear();
        node.gated.clear();
        self.queue.retain(|_, (_, to, _)| *to != i);
        for peer in 0..self.nodes.len() {
            if peer != i && self.nodes[peer].replica.is_some() {
                self.link(peer, i, false);
            }
        }
    }

    /// Starts it again from its disk.
    pub fn restart(&mut self, i: usize) {
        self.start(i, false);
        for peer in 0..self.nodes.len() {
            if peer != i && self.nodes[peer].replica.is_some() {
                self.link(peer, i, true);
                self.link(i, peer, true);
            }
        }
    }
}
