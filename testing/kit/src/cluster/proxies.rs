//! Puts a proxy on every connection: between each pair of replicas, and between the clients and
//! each replica.

use crate::proxy::{Conditions, Control, Counts, Direction, Flow, Link, Proxy};
use outvote_client::CommitteeFile;
use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;

fn loopback() -> SocketAddr {
    SocketAddr::from(([127, 0, 0, 1], 0))
}

/// The proxies on all connections of a cluster.
#[derive(Debug)]
pub struct Proxies {
    n: usize,
    /// The proxy for each pair `(i, j)` with `i < j`, where `i` dials `j`. Both of their
    /// connections go through it.
    links: BTreeMap<(usize, usize), Proxy>,
    clients: Vec<Proxy>,
}

impl Proxies {
    /// Starts the proxies in front of these addresses.
    ///
    /// # Errors
    /// Fails if an address is invalid or no port is free.
    pub async fn start(file: &CommitteeFile, seed: u64) -> io::Result<Self> {
        let parsed = |address: &String| address.parse().map_err(io::Error::other);
        let targets = file.addresses.iter().map(parsed).collect::<io::Result<Vec<SocketAddr>>>()?;
        let n = targets.len();
        let mut links = BTreeMap::new();
        let mut clients = Vec::new();
        for (to, target) in targets.iter().enumerate() {
            for from in 0..to {
                let seed = seed ^ ((from as u64) << 32 | (to as u64) << 16);
                links.insert((from, to), Proxy::start(loopback(), Link::to(*target), seed).await?);
            }
            clients.push(Proxy::start(loopback(), Link::to(*target), seed ^ to as u64).await?);
        }
        Ok(Self { n, links, clients })
    }

    /// Returns the committee file for replica `id`, in which each peer that it dials has that
    /// pair's proxy as its address.
    #[must_use]
    pub fn seen_by(&self, id: usize, file: &CommitteeFile) -> CommitteeFile {
        let mut file = file.clone();
        for ((from, to), proxy) in &self.links {
            if *from == id {
                file.addresses[*to] = proxy.address().to_string();
            }
        }
        file
    }

    /// Returns the committee file for clients, with the proxies' addresses.
    #[must_use]
    pub fn seen_by_clients(&self, file: &CommitteeFile) -> CommitteeFile {
        let addresses = self.clients.iter().map(|proxy| proxy.address().to_string()).collect();
        CommitteeFile { addresses, ..file.clone() }
    }

    /// Sets the conditions for the traffic from replica `from` to replica `to`.
    pub fn set(&self, from: usize, to: usize, conditions: Conditions) {
        let direction = if from < to { Direction::Forward } else { Direction::Back };
        if let Some(control) = self.between(from, to) {
            control.set(direction, conditions);
        }
    }

    /// The link between two replicas.
    #[must_use]
    pub fn between(&self, one: usize, other: usize) -> Option<Control> {
        self.links.get(&(one.min(other), one.max(other))).map(Proxy::control)
    }

    /// All links of one replica to others.
    #[must_use]
    pub fn of(&self, id: usize) -> Vec<Control> {
        (0..self.n).filter_map(|other| self.between(id, other)).collect()
    }

    /// All links between replicas.
    #[must_use]
    pub fn all(&self) -> Vec<Control> {
        self.links.values().map(Proxy::control).collect()
    }

    /// The clients' link to one replica.
    #[must_use]
    pub fn of_clients(&self, id: usize) -> Option<Control> {
        self.clients.get(id).map(Proxy::control)
    }

    /// Sets the conditions of every link between replicas, in both directions.
    pub fn set_all(&self, conditions: Conditions) {
        self.all().iter().for_each(|control| control.set_both(conditions));
    }

    /// Like [`Self::set_all`], but includes the clients' links.
    pub fn set_everywhere(&self, conditions: Conditions) {
        self.links.values().chain(&self.clients).for_each(|proxy| proxy.control().set_both(conditions));
    }

    /// Stalls every link except those between the pairs for which `joins` returns true.
    pub fn join(&self, joins: impl Fn(usize, usize) -> bool) {
        for (one, other) in self.links.keys() {
            let flow = if joins(*one, *other) { Flow::Open } else { Flow::Stalled };
            let conditions = Conditions::default().with_flow(flow);
            self.set(*one, *other, conditions);
            self.set(*other, *one, conditions);
        }
    }

    /// Removes all faults from all links.
    pub fn heal(&self) {
        self.links.values().chain(&self.clients).for_each(|proxy| proxy.control().heal());
    }

    /// Sums the counters of all proxies between replicas.
    #[must_use]
    pub fn counts(&self) -> Counts {
        self.all().iter().map(Control::counts).fold(Counts::default(), |sum, one| Counts {
            accepted: sum.accepted + one.accepted,
            open: sum.open + one.open,
            resets: sum.resets + one.resets,
            bytes_forward: sum.bytes_forward + one.bytes_forward,
            bytes_back: sum.bytes_back + one.bytes_back,
            discarded: sum.discarded + one.discarded,
            flipped: sum.flipped + one.flipped,
            segments: sum.segments + one.segments,
        })
    }
}
