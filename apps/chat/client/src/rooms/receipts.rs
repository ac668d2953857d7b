//! Fetches the receipt of any message that the user may read.
//!
//! Outside the demo, replicas show a client only the receipts of its own requests. One replica
//! therefore checks the user's access and collects the receipt, which this module verifies.

use crate::error::Error;
use crate::session::Reader;
use outvote_chat_core::{ChatAnswer, ChatQuestion, StoreMessage};
use outvote_sdk::client::ClientError;
use outvote_sdk::committee::ReplicaId;
use outvote_sdk::protocol::{Sequence, encode};
use outvote_sdk::unstable::route_messages::RouteConnection;
use outvote_sdk::{Digest, Receipt};
use serde::Deserialize;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

/// How long a replica may take before the next one is asked too.
const HEDGE_DELAY: Duration = Duration::from_millis(500);
/// How long a replica may take for its response.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(6);
/// How long the replicas are asked again. They may not have executed a new message yet.
const RETRY_TIMEOUT: Duration = Duration::from_secs(10);
const RETRY_PAUSE: Duration = Duration::from_millis(200);

/// The result of [`Reader::receipt`].
#[derive(Debug)]
pub enum StoredReceipt {
    /// The verified receipt.
    Found(Box<Receipt>),
    /// The replicas no longer store the message's block.
    Forgotten {
        /// The oldest block that they still have.
        oldest: Sequence,
    },
}

/// A replica's response to `StoreMessage::Receipt`.
#[derive(Deserialize)]
struct Response {
    receipt: Option<Receipt>,
    payload: Option<String>,
    oldest: Option<u64>,
}

impl Reader {
    /// Fetches the receipt of a room's entry, which stands at `position` in `block`. One of
    /// `payloads` must be the operation that posted it. Outside the demo, only its author gets the
    /// receipt of a deleted message.
    pub async fn receipt(
        &self,
        room: &str,
        index: u64,
        block: Sequence,
        position: u32,
        payloads: Vec<Vec<u8>>,
    ) -> Result<StoredReceipt, Error> {
        if self.client.committee().committee.demo {
            return match self.client.receipt_at_with_payloads(block, position, payloads).await {
                Err(ClientError::StreamGone { oldest }) => Ok(StoredReceipt::Forgotten { oldest }),
                receipt => Ok(StoredReceipt::Found(Box::new(receipt?))),
            };
        }
        let after = Some(index.wrapping_sub(1));
        let query =
            ChatQuestion::Entries { room: room.into(), before: index.checked_add(1), after, limit: 1 };
        let message = encode(&StoreMessage::Receipt(self.encode_signed(&query).await?));
        let wanted = Wanted { reader: self, index, block, position, payloads };
        let end = Instant::now() + RETRY_TIMEOUT;
        while Instant::now() < end {
            if let Some(receipt) = wanted.ask_replicas(&message).await? {
                return Ok(receipt);
            }
            sleep(RETRY_PAUSE).await;
        }
        Err(ClientError::Deadline.into())
    }
}

/// The message whose receipt is being fetched.
struct Wanted<'a> {
    reader: &'a Reader,
    index: u64,
    block: Sequence,
    position: u32,
    payloads: Vec<Vec<u8>>,
}

impl Wanted<'_> {
    /// Asks one replica after another. Only `f + 1` of them can establish that there is no receipt.
    async fn ask_replicas(&self, message: &[u8]) -> Result<Option<StoredReceipt>, Error> {
        let committee = &self.reader.client.committee().committee;
        let needed = committee.quorum().map_or(usize::MAX, |sizes| sizes.weak());
        let mut replicas = (0..).map(ReplicaId).take(committee.members.len());
        let mut asking = JoinSet::new();
        let mut oldest_blocks = Vec::new();
        let mut mismatches = 0;
        loop {
            if let Some(replica) = replicas.next() {
                asking.spawn(ask(self.reader.clone(), replica, message.to_vec()));
            }
            let response = match timeout(HEDGE_DELAY, asking.join_next()).await {
                Ok(None) => return Ok(None),
                Ok(Some(Ok(Some(response)))) => response,
                _ => continue,
            };
            oldest_blocks.extend(response.oldest.filter(|oldest| *oldest > self.block.0));
            if let Some(oldest) = oldest_blocks.iter().min().filter(|_| oldest_blocks.len() >= needed) {
                return Ok(Some(StoredReceipt::Forgotten { oldest: Sequence(*oldest) }));
            }
            let Some((mut receipt, digest)) = response.receipt.zip(response.payload) else { continue };
            match self.payloads.iter().find(|payload| Digest::of(payload).to_hex() == digest) {
                Some(payload) => receipt.operation.payload.0.clone_from(payload),
                None => mismatches += 1,
            }
            if mismatches >= needed {
                let message = "this entry has no receipt, because it was deleted or is not a user's message";
                return Err(Error::invalid_input(message));
            }
            if self.is_proven_by(&receipt) {
                return Ok(Some(StoredReceipt::Found(Box::new(receipt))));
            }
        }
    }

    fn is_proven_by(&self, receipt: &Receipt) -> bool {
        receipt.verify(&self.reader.client.committee().committee).is_ok_and(|proven| {
            proven.sequence == self.block
                && matches!(ChatAnswer::parse(&proven.answer), Ok(ChatAnswer::Posted { index, position, .. })
                    if index == self.index && position == self.position)
        })
    }
}

/// If the replica has closed a kept connection, this fails, and the next round opens a new one.
async fn ask(reader: Reader, replica: ReplicaId, message: Vec<u8>) -> Option<Response> {
    let exchange = async {
        let mut connection = match reader.route_connections.take(replica, Instant::now()) {
            Some(connection) => connection,
            None => RouteConnection::open(&reader.client, replica).await?,
        };
        let json = connection.call(&message).await?;
        reader.route_connections.put(replica, connection, Instant::now());
        Some(json)
    };
    serde_json::from_slice(&timeout(RESPONSE_TIMEOUT, exchange).await.ok()??).ok()
}
