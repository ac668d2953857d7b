//! A client for CometBFT's JSON-RPC. It submits batches of `broadcast_tx_sync` calls to the
//! validators in turn, and reads each block to see which transactions have committed. With a single
//! request in flight, it uses `broadcast_tx_commit` instead.

use crate::http_client::HttpClient;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};
use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use tokio::sync::{mpsc, oneshot};

/// The server's default limit on the number of transactions per HTTP request.
pub const DEFAULT_BATCH: usize = 10;
/// The number of submitting connections per validator.
const SUBMITTERS: usize = 4;
/// The polling interval for the next block.
const BLOCK_PAUSE: Duration = Duration::from_millis(2);
/// The delay before a transaction is resubmitted after the mempool was full.
const FULL_PAUSE: Duration = Duration::from_millis(20);
/// The length of the base64 prefix that identifies a transaction. It covers the key and the unique
/// stamp at the start of the value.
const NAME_CHARACTERS: usize = 68;

type Waiting = Arc<Mutex<HashMap<String, oneshot::Sender<()>>>>;
type Blocks = Arc<Mutex<Vec<(Instant, usize)>>>;

fn locked<T>(shared: &Mutex<T>) -> MutexGuard<'_, T> {
    // A map or a list stays valid even if a holder panicked.
    shared.lock().unwrap_or_else(PoisonError::into_inner)
}

fn name_of(encoded: &str) -> String {
    encoded.get(..NAME_CHARACTERS).unwrap_or(encoded).to_owned()
}

/// Submits transactions, and waits for the blocks that contain them.
#[derive(Clone, Debug)]
pub struct Pool {
    submit: mpsc::Sender<String>,
    waiting: Waiting,
    blocks: Blocks,
}

impl Pool {
    /// Starts the tasks that read blocks, and submit up to `batch` transactions at a time.
    ///
    /// # Errors
    /// Fails if the first validator does not respond.
    pub async fn start(addresses: &[String], batch: usize) -> Result<Self, String> {
        let waiting = Waiting::default();
        let (submit, transactions) = mpsc::channel(65_536);
        let transactions = Arc::new(tokio::sync::Mutex::new(transactions));
        for number in 0..addresses.len() * SUBMITTERS {
            let client = HttpClient::new(&addresses[number % addresses.len()]);
            tokio::spawn(submit_batches(client, transactions.clone(), batch));
        }
        let Some(first) = addresses.first() else { return Err("no validator".to_owned()) };
        let mut reader = HttpClient::new(first);
        let height = height(&mut reader).await?;
        let blocks = Blocks::default();
        tokio::spawn(read_blocks(reader, height + 1, waiting.clone(), blocks.clone()));
        Ok(Self { submit, waiting, blocks })
    }

    /// Returns the time at which each block was read and the number of pending transactions in it.
    /// Blocks without any are omitted.
    #[must_use]
    pub fn blocks(&self) -> Vec<(Instant, usize)> {
        locked(&self.blocks).clone()
    }

    /// Submits a transaction, and waits until it is in a block.
    ///
    /// # Errors
    /// Fails if the background tasks have stopped.
    pub async fn put(&self, transaction: &[u8]) -> Result<(), String> {
        let encoded = STANDARD.encode(transaction);
        let (sender, receiver) = oneshot::channel();
        locked(&self.waiting).insert(name_of(&encoded), sender);
        self.submit.send(encoded).await.map_err(|_| "nobody hands in any more".to_owned())?;
        receiver.await.map_err(|_| "nobody reads blocks any more".to_owned())
    }
}

/// The height of the last block.
///
/// # Errors
/// Fails if the validator does not respond.
pub async fn height(client: &mut HttpClient) -> Result<u64, String> {
    let status = client.post(&call("status", json!({}))).await?;
    let height = &status["result"]["sync_info"]["latest_block_height"];
    height.as_str().and_then(|height| height.parse().ok()).ok_or_else(|| format!("no height: {status}"))
}

/// Returns the address of the current proposer.
///
/// # Errors
/// Fails if the validator does not respond.
pub async fn proposer(client: &mut HttpClient) -> Result<String, String> {
    let state = client.post(&call("consensus_state", json!({}))).await?;
    let address = &state["result"]["round_state"]["proposer"]["address"];
    address.as_str().map(str::to_owned).ok_or_else(|| format!("no proposer: {state}"))
}

/// The address of the validator's own key, once the validator accepts transactions.
///
/// # Errors
/// Fails if the validator does not respond, or is still catching up. Even in a new cluster, every
/// validator starts in that state.
pub async fn own_address(client: &mut HttpClient) -> Result<String, String> {
    let status = client.post(&call("status", json!({}))).await?;
    if status["result"]["sync_info"]["catching_up"] == true {
        return Err("a validator is still catching up".to_owned());
    }
    let address = &status["result"]["validator_info"]["address"];
    address.as_str().map(str::to_owned).ok_or_else(|| format!("no address: {status}"))
}

/// Submits one transaction, and waits for its block.
///
/// # Errors
/// Fails if the transaction is rejected or the validator does not respond.
pub async fn put_and_wait(client: &mut HttpClient, transaction: &[u8]) -> Result<(), String> {
    let answer =
        client.post(&call("broadcast_tx_commit", json!({"tx": STANDARD.encode(transaction)}))).await?;
    if answer["result"]["height"].as_str().is_some_and(|height| height != "0") {
        Ok(())
    } else {
        Err(answer.to_string())
    }
}

/// Returns a block's transactions, or `None` if the response has no block. For an empty block, the
/// response has no list at all.
#[must_use]
pub fn transactions(answer: &Value) -> Option<Vec<&str>> {
    let data = answer["result"]["block"]["data"].as_object()?;
    let listed = data.get("txs").and_then(Value::as_array);
    Some(listed.into_iter().flatten().filter_map(Value::as_str).collect())
}

fn call(method: &str, parameters: Value) -> Value {
    json!({"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters})
}

async fn submit_batches(
    mut client: HttpClient,
    transactions: Arc<tokio::sync::Mutex<mpsc::Receiver<String>>>,
    batch_max: usize,
) {
    let mut batch: Vec<String> = Vec::with_capacity(batch_max);
    loop {
        if batch.is_empty() && transactions.lock().await.recv_many(&mut batch, batch_max).await == 0 {
            return;
        }
        let calls = batch.iter().enumerate().map(|(id, transaction)| {
            json!({"jsonrpc": "2.0", "id": id, "method": "broadcast_tx_sync", "params": {"tx": transaction}})
        });
        match client.post(&Value::Array(calls.collect())).await {
            Ok(answers) => {
                batch = refused(&batch, &answers);
            }
            // Resubmit the batch. A transaction that is already in the mempool is rejected as a
            // duplicate, but still ends up in a block.
            Err(_) => tokio::time::sleep(FULL_PAUSE).await,
        }
        if !batch.is_empty() {
            tokio::time::sleep(FULL_PAUSE).await;
        }
    }
}

/// Returns the transactions to resubmit: those rejected for any reason other than being a
/// duplicate.
#[must_use]
pub fn refused(batch: &[String], answers: &Value) -> Vec<String> {
    // A batch of one request gets a single object as its response, instead of an array.
    let answers = answers.as_array().map_or(std::slice::from_ref(answers), Vec::as_slice);
    let mut again = Vec::new();
    for answer in answers {
        let is_in = answer["result"]["code"] == 0;
        let known = answer["error"]["data"].as_str().is_some_and(|data| data.contains("cache"));
        let id = answer["id"].as_u64().and_then(|id| usize::try_from(id).ok()).unwrap_or(usize::MAX);
        if let (false, false, Some(transaction)) = (is_in, known, batch.get(id)) {
            again.push(transaction.clone());
        }
    }
    again
}

async fn read_blocks(mut client: HttpClient, mut next: u64, waiting: Waiting, blocks: Blocks) {
    loop {
        let answer =
            client.post(&call("block", json!({"height": next.to_string()}))).await.unwrap_or_default();
        let Some(transactions) = transactions(&answer) else {
            tokio::time::sleep(BLOCK_PAUSE).await;
            continue;
        };
        next += 1;
        let mut waiting = locked(&waiting);
        let before = waiting.len();
        for transaction in transactions {
            if let Some(sender) = waiting.remove(&name_of(transaction)) {
                // The client may have gone.
                let _ = sender.send(());
            }
        }
        if waiting.len() < before {
            locked(&blocks).push((Instant::now(), before - waiting.len()));
        }
    }
}
