//! Clients that read from the key-value application, and the keys that are written for them
//! beforehand.

use super::clients::{connect, open_sessions, outcome, reach_all};
use super::keys::mix;
use super::payloads::filler;
use super::recorder::Recorder;
use crate::error::BenchError;
use crate::options::PAYLOAD_MIN;
use outvote_client::{Client, ClientConfig, CommitteeFile, Outcome};
use outvote_kv::{KvAnswer, KvOperation, KvQuery};
use outvote_types::{Blob, Operation, Sequence};
use std::sync::Arc;
use std::time::Instant;

/// The maximum number of keys. The next constant limits their total size.
const KEYS_MAX: usize = 4096;
const BYTES_MAX: usize = 16 << 20;
/// The keys are written in this many requests, so that none is too large.
const ENVELOPES: usize = 32;

/// The client's function that readers call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReadCall {
    /// Whether the read is linearizable.
    pub is_latest: bool,
    /// Whether the response has its own signatures, so that it can be shown to a third party.
    pub has_proof: bool,
}

impl ReadCall {
    pub(crate) const fn name(self) -> &'static str {
        match (self.has_proof, self.is_latest) {
            (true, true) => "query_latest",
            (true, false) => "query",
            (false, true) => "read_latest",
            (false, false) => "read",
        }
    }
}

/// Keys in the state, each with a value that is derived from its number.
#[derive(Clone, Copy, Debug)]
pub(crate) struct WrittenKeys {
    keys: usize,
    value_bytes: usize,
    /// The block that wrote the last of them.
    written_at: Sequence,
}

/// Returns a key that no writer uses.
fn key(number: u64) -> Vec<u8> {
    (!number).to_be_bytes().to_vec()
}

fn query(number: u64) -> Vec<u8> {
    KvQuery::Get { key: key(number) }.encode()
}

/// Creates a client with its own connections and session.
async fn client(committee: &CommitteeFile, seed: u64) -> Result<Client, BenchError> {
    let links = connect(committee, ClientConfig { seed, ..ClientConfig::default() }).await?;
    reach_all(&links).await?;
    Ok(open_sessions(&links, 1).await?.pop().map_or(links, |(client, _)| client))
}

impl WrittenKeys {
    /// Writes the keys, with operations of `payload_bytes` bytes.
    pub(crate) async fn fill(committee: &CommitteeFile, payload_bytes: usize) -> Result<Self, BenchError> {
        let keys = KEYS_MAX.min(BYTES_MAX / payload_bytes);
        let value_bytes = payload_bytes - PAYLOAD_MIN;
        let put = |number: &u64| {
            let put = KvOperation::Put { key: key(*number), value: filler(*number, value_bytes) };
            Operation { author: None, query: false, payload: Blob::new(put.encode()).unwrap_or_default() }
        };
        let client = client(committee, 1).await?;
        let mut written_at = Sequence(0);
        for envelope in (0..keys as u64).collect::<Vec<_>>().chunks(keys.div_ceil(ENVELOPES)) {
            match outcome(&client, client.start(envelope.iter().map(put).collect()), || ()).await? {
                Outcome::Committed(committed) => written_at = committed.sequence,
                other => return Err(BenchError::Cluster(format!("does not take the keys: {other:?}"))),
            }
        }
        Ok(Self { keys, value_bytes, written_at })
    }

    pub(crate) const fn count(self) -> usize {
        self.keys
    }

    /// Creates `count` clients that have each seen the last key's write.
    pub(crate) async fn clients(
        self,
        committee: &CommitteeFile,
        count: usize,
    ) -> Result<Vec<Client>, BenchError> {
        let mut clients = Vec::with_capacity(count);
        for seed in 1..=count as u64 {
            let client = client(committee, seed).await?;
            client.query_at(query(0), self.written_at).await?;
            clients.push(client);
        }
        Ok(clients)
    }

    /// Reads random keys until the given time.
    pub(crate) async fn read(
        self,
        client: Client,
        reader: usize,
        call: ReadCall,
        until: Instant,
        all: Arc<Recorder>,
    ) -> Result<(), BenchError> {
        let mut drawn = reader as u64;
        while let Some(begun) = Some(Instant::now()).filter(|now| *now < until) {
            drawn = mix(drawn);
            let number = drawn % self.keys as u64;
            let answered = match (call.has_proof, call.is_latest) {
                (true, true) => client.query_latest(query(number)).await?,
                (true, false) => client.query_stale(query(number)).await?,
                (false, true) => client.read_latest(query(number)).await?,
                (false, false) => client.read_stale(query(number)).await?,
            };
            if KvAnswer::parse(&answered.answer)
                != Ok(KvAnswer::Value(Some(filler(number, self.value_bytes))))
            {
                return Err(BenchError::Cluster(format!("shows under key {number} what was not written")));
            }
            let now = Instant::now();
            all.committed(reader, begun, now, 1);
        }
        Ok(())
    }
}
