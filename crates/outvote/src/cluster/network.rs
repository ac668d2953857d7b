//! Network faults for a test cluster: partitions between replicas, and clients that are far away.

use crate::cluster::{Cluster, ClusterError};
use outvote_client::{Client, CommitteeFile, SessionKey};
use outvote_crypto::KeyPair;
use outvote_types::ReplicaId;
use std::io;
use std::net::Ipv4Addr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};

/// A delayed connection holds at most this many reads of this size in each direction.
const CHUNKS_MAX: usize = 1024;
const CHUNK_BYTES: usize = 16 * 1024;

/// The faults that a test has asked for.
#[derive(Default)]
pub(super) struct Conditions {
    /// One side of the partition. It is empty if there is no partition.
    group: Vec<ReplicaId>,
    /// The proxies that delay clients. They stop when the cluster is dropped.
    proxies: Mutex<JoinSet<()>>,
}

impl Cluster {
    /// Splits the cluster in two: the replicas in `group`, and all others. Consensus messages
    /// between the two sides are lost until you call [`heal`](Self::heal) or split it differently.
    ///
    /// Only a side with a quorum commits blocks. Clients still reach every replica, and replicas
    /// still exchange blobs and membership proposals.
    ///
    /// # Errors
    /// Fails if one of the replicas does not exist.
    pub fn partition(&mut self, group: &[ReplicaId]) -> Result<(), ClusterError> {
        if let Some(unknown) = group.iter().find(|id| id.index() >= self.replicas.len()) {
            return Err(ClusterError::NoSuchReplica(*unknown));
        }
        self.network.group = group.to_vec();
        self.apply_partition();
        Ok(())
    }

    /// Ends the partition. Replicas that have fallen behind then catch up.
    pub fn heal(&mut self) {
        self.network.group.clear();
        self.apply_partition();
    }

    /// Tells each running replica which replicas are on the other side.
    pub(super) fn apply_partition(&self) {
        let side_of = |index: usize| self.network.group.iter().any(|id| id.index() == index);
        for (index, replica) in self.replicas.iter().enumerate() {
            let Some(running) = &replica.running else { continue };
            let others =
                self.replicas.iter().enumerate().filter(|(other, _)| side_of(*other) != side_of(index));
            running.handle().demo().cut_off(others.map(|(_, other)| other.key).collect());
        }
    }

    /// Like [`client`](Self::client), but all of the client's traffic takes `delay` longer in each
    /// direction. Use it to find mistakes that are invisible on the loopback interface. After a
    /// membership change, the client connects without the delay.
    ///
    /// # Errors
    /// Fails if no port is free, or if fewer than a quorum of replicas respond in time.
    pub async fn client_with_delay(&self, delay: Duration) -> Result<Client, ClusterError> {
        let mut committee = self.committee().clone();
        for address in &mut committee.addresses {
            let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
            let replica = std::mem::replace(address, listener.local_addr()?.to_string());
            let mut proxies = self.network.proxies.lock().unwrap_or_else(PoisonError::into_inner);
            proxies.spawn(proxy(listener, replica, delay));
        }
        connect(committee).await
    }
}

/// Connects a client with a newly generated key.
pub(super) async fn connect(committee: CommitteeFile) -> Result<Client, ClusterError> {
    let keys = KeyPair::generate().map_err(|error| ClusterError::Randomness(error.to_string()))?;
    let signer: SessionKey = Arc::new(keys);
    Ok(Client::builder(committee).identity(signer).connect().await?)
}

async fn proxy(listener: TcpListener, replica: String, delay: Duration) {
    let mut connections = JoinSet::new();
    while let Ok((client, _)) = listener.accept().await {
        while connections.try_join_next().is_some() {}
        connections.spawn(forward_both(client, replica.clone(), delay));
    }
}

async fn forward_both(client: TcpStream, replica: String, delay: Duration) -> io::Result<()> {
    let replica = TcpStream::connect(replica).await?;
    client.set_nodelay(true)?;
    replica.set_nodelay(true)?;
    let (from_client, to_client) = client.into_split();
    let (from_replica, to_replica) = replica.into_split();
    tokio::try_join!(forward(from_client, to_replica, delay), forward(from_replica, to_client, delay))?;
    Ok(())
}

/// Copies bytes, and keeps reading while earlier bytes wait, so that the delays do not add up.
async fn forward(mut from: OwnedReadHalf, mut to: OwnedWriteHalf, delay: Duration) -> io::Result<()> {
    let (queue, mut waiting) = mpsc::channel(CHUNKS_MAX);
    let read = async move {
        let mut buffer = vec![0; CHUNK_BYTES];
        while let Ok(length @ 1..) = from.read(&mut buffer).await
            && queue.send((Instant::now() + delay, buffer[..length].to_vec())).await.is_ok()
        {}
        Ok::<(), io::Error>(())
    };
    let write = async move {
        while let Some((due, bytes)) = waiting.recv().await {
            sleep_until(due).await;
            to.write_all(&bytes).await?;
        }
        Ok::<(), io::Error>(())
    };
    tokio::try_join!(read, write).map(drop)
}
