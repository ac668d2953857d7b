//! A common client interface for all benchmarked systems.

use crate::cometbft::{Pool, own_address, proposer, put_and_wait};
use crate::http_client::HttpClient;
use crate::keys::{KeySource, Keys};
use crate::{etcd, members};
use std::time::{Duration, Instant};
use tokio::sync::Mutex;

/// How long to wait for the cluster to elect a leader.
const LEADER_TIMEOUT: Duration = Duration::from_secs(30);
/// The polling interval while waiting for a leader.
const LEADER_PAUSE: Duration = Duration::from_millis(50);
/// The timeout of one attempt to find the leader.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(1);
/// The length of a key.
const KEY_BYTES: usize = 24;

/// The client protocol of a system.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Kind {
    /// etcd's gRPC, to the leader.
    Etcd,
    /// CometBFT's JSON-RPC, to all validators.
    Cometbft,
    /// This workspace's frame protocol, to the leader.
    Leader,
}

/// Generates writes. Each value starts with a unique stamp, because CometBFT drops repeated
/// transactions, and is padded to the operation's size.
#[derive(Clone, Debug)]
pub struct Payload {
    run: u32,
    bytes: usize,
    keys: KeySource,
}

impl Payload {
    /// Creates a generator for operations of `bytes` bytes, including the key.
    #[must_use]
    pub fn new(run: u32, bytes: usize, keys: Keys) -> Self {
        Self { run, bytes, keys: KeySource::new(keys) }
    }

    /// Returns the size of an operation.
    #[must_use]
    pub const fn bytes(&self) -> usize {
        self.bytes
    }

    /// The key and the value of a client's operation.
    #[must_use]
    pub fn operation(&self, client: usize, number: u64) -> (Vec<u8>, Vec<u8>) {
        // Each client cycles through the fixed keys from its own offset.
        let key = self.keys.key(client as u64 * 7919 + number * 613);
        let key = format!("{key:0KEY_BYTES$x}").into_bytes();
        let mut value = format!("{:08x}{client:06x}{number:010x}", self.run).into_bytes();
        value.resize(self.bytes.saturating_sub(KEY_BYTES), b'v');
        (key, value)
    }
}

/// The connections to a running cluster.
#[derive(Debug)]
pub enum Target {
    /// Connections to etcd's leader.
    Etcd(Vec<etcd::Member>),
    /// CometBFT with many transactions in flight.
    Pool(Pool),
    /// CometBFT with one transaction in flight.
    One(Mutex<HttpClient>),
    /// Connections to the leader of the openraft or commonware store.
    Members(Vec<members::Member>),
}

impl Target {
    /// Opens `connections` connections for `clients` clients. CometBFT gets up to `batch`
    /// transactions per HTTP request.
    ///
    /// # Errors
    /// Fails if the cluster is not available.
    pub async fn connect(
        kind: Kind,
        addresses: &[String],
        clients: usize,
        connections: usize,
        batch: usize,
    ) -> Result<Self, String> {
        // This also applies to CometBFT, whose leader rotates: it shows that all validators
        // accept transactions.
        let leader = addresses[leader(kind, addresses).await?].as_str();
        let number = connections.clamp(1, clients.max(1));
        Ok(match kind {
            Kind::Etcd => {
                let members: Result<_, _> = (0..number).map(|_| etcd::Member::new(leader)).collect();
                Self::Etcd(members?)
            }
            Kind::Cometbft if clients == 1 => Self::One(Mutex::new(HttpClient::new(&addresses[0]))),
            Kind::Cometbft => Self::Pool(Pool::start(addresses, batch).await?),
            Kind::Leader => Self::Members((0..number).map(|_| members::Member::new(leader)).collect()),
        })
    }

    /// Writes, and waits until it is committed.
    ///
    /// # Errors
    /// Returns the system's error.
    pub async fn put(&self, client: usize, (key, value): (Vec<u8>, Vec<u8>)) -> Result<(), String> {
        match self {
            Self::Etcd(members) => members[client % members.len()].put(key, value).await,
            Self::Pool(pool) => pool.put(&transaction(&key, &value)).await,
            Self::One(member) => put_and_wait(&mut *member.lock().await, &transaction(&key, &value)).await,
            Self::Members(members) => members[client % members.len()].put([key, value].concat()).await,
        }
    }
}

/// Encodes an operation for CometBFT's key-value application, at the same size as for other
/// systems.
pub(crate) fn transaction(key: &[u8], value: &[u8]) -> Vec<u8> {
    [key, b"=", &value[..value.len().saturating_sub(1)]].concat()
}

/// Waits for a leader or current proposer, and returns its index.
///
/// # Errors
/// Fails if there is none within 30 seconds.
pub async fn leader(kind: Kind, addresses: &[String]) -> Result<usize, String> {
    let until = Instant::now() + LEADER_TIMEOUT;
    loop {
        let asked = tokio::time::timeout(RESPONSE_TIMEOUT, ask_leader(kind, addresses)).await;
        match asked {
            Ok(Ok(Some(leader))) => return Ok(leader),
            Ok(Err(error)) if Instant::now() > until => return Err(format!("nobody leads: {error}")),
            _ if Instant::now() > until => return Err("nobody leads".to_owned()),
            _ => tokio::time::sleep(LEADER_PAUSE).await,
        }
    }
}

async fn ask_leader(kind: Kind, addresses: &[String]) -> Result<Option<usize>, String> {
    match kind {
        Kind::Etcd => {
            for (number, address) in addresses.iter().enumerate() {
                if etcd::Member::new(address)?.leads().await.unwrap_or(false) {
                    return Ok(Some(number));
                }
            }
            Ok(None)
        }
        Kind::Cometbft => {
            let mut own = Vec::with_capacity(addresses.len());
            for address in addresses {
                own.push(own_address(&mut HttpClient::new(address)).await?);
            }
            let proposer = proposer(&mut HttpClient::new(&addresses[0])).await?;
            Ok(own.iter().position(|address| *address == proposer))
        }
        Kind::Leader => {
            let mut last = Err("no member".to_owned());
            for address in addresses {
                last = members::Member::new(address).leader().await;
                if let Ok(leader) = last {
                    return Ok(Some(leader).filter(|leader| *leader < addresses.len()));
                }
            }
            last.map(Some)
        }
    }
}
