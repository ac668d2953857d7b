//! A persistent queue of requests that survives a client crash.
//!
//! `contents` assigns nonces to requests, `file` stores them on disk in the layout of `format`, and
//! `delivery` sends them. `signing` builds the signed requests, which `hand_over` returns for
//! replicas without a quorum. `tracking` also keeps the outcomes, for a `Peer`.

mod contents;
mod delivery;
mod entry_id;
mod error;
mod file;
mod format;
mod hand_over;
mod list;
mod signing;
mod tracking;
mod window_queue;

pub use entry_id::EntryId;
pub use error::OutboxError;
pub use tracking::{Ending, Progress, TrackedRequest};

use crate::client::Client;
use crate::error::ClientError;
use crate::submission::SubmitResult;
use contents::{NonceStatus, WaitingRequest};
use delivery::Delivery;
use file::Known;
use outvote_crypto::KeyPair;
use outvote_session::{Outcome, SessionKey, SubmitError};
use outvote_types::limits::MAX_OPERATION_BYTES;
use std::collections::BTreeSet;
use std::fmt;
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::sync::OnceCell;
use window_queue::WindowQueue;

/// The maximum number of requests in an outbox.
const MAX_REQUESTS: usize = 250_000;
/// An outbox accepts no further request once its entries need this many bytes in the file.
const CONTENTS_BYTES_MAX: usize = 256 << 20;

/// Returns the substitute to send once an operation has expired, or `None` if the operation never
/// expires.
type Substitute = fn(&[u8]) -> Option<Vec<u8>>;

/// A persistent queue of requests that survives a crash. Each request is executed exactly once, in
/// the order in which it was stored.
///
/// A request and its nonce are written to a file before the request is sent. If the program ends
/// for any reason, the next run resends the same bytes, and the replicas execute each nonce only
/// once.
///
/// ```no_run
/// # use outvote_client::{Client, Outbox, OutboxError, OutboxEvent, SessionKey};
/// # async fn order(client: Client, key: SessionKey) -> Result<(), OutboxError> {
/// let outbox = Outbox::new("orders.outbox", key).on_event(|event| {
///     if let OutboxEvent::Delivered { operation, outcome, .. } = event {
///         println!("left by an earlier run: {operation:?} came to {outcome:?}");
///     }
/// });
/// // Send any requests that an earlier run stored but did not finish.
/// outbox.flush(&client).await?;
/// // The request is stored before it is sent, and executed once even if this program crashes.
/// let finished = outbox.submit(&client, "one pizza").await?;
/// println!("{:?}", finished.outcome);
/// # Ok(()) }
/// ```
///
/// - A file belongs to one key and one cluster. Do not submit other requests with that key. The
///   client does not need an identity of its own.
/// - An outbox holds up to 250,000 requests, or about 100 MB of operations, which are also in
///   memory. A request costs the same however many others are waiting.
/// - An outbox stores bytes. Encode a typed command with `Codec::to_bytes`, and decode its output
///   with `StateMachine::decode_output`. `KeyFile` saves the key.
/// - Tasks may share an outbox, and processes may share its file. A lock on `PATH.lock` serialises
///   access. If the file system does not support locks, only one process may use the file at a
///   time.
/// - Calls wait indefinitely. You can safely wrap them in a timeout, because a stored request stays
///   in the outbox.
/// - Each request fsyncs the file two or three times, on the caller's thread. For thousands of
///   requests per second, store them in your own database: see [`Client::next_nonce`].
/// - While a queue is long, its file may still contain finished requests.
/// - If another program uses the same key with a different file and takes a request's nonce, the
///   request gets a new nonce and may be executed after later requests.
pub struct Outbox {
    path: PathBuf,
    lock_file: Option<PathBuf>,
    signer: SessionKey,
    listener: Box<dyn Fn(OutboxEvent<'_>) + Send + Sync>,
    is_best_effort: bool,
    expiry: Option<(Duration, Substitute)>,
    nonce_status: OnceCell<NonceStatus>,
    known: Mutex<Known>,
    /// The IDs of the requests that a call in this process is responsible for.
    claimed: Mutex<BTreeSet<EntryId>>,
    window_queue: WindowQueue,
    is_tracking: bool,
    /// The requests that an earlier run has stored without a nonce, until the first round of a
    /// tracking outbox.
    inherited: Mutex<Vec<EntryId>>,
}

/// A notification that an outbox passes to its `on_event` listener.
#[derive(Debug)]
#[non_exhaustive]
pub enum OutboxEvent<'a> {
    /// A request that no caller was waiting for has finished and left the outbox. Each request is
    /// reported at most once.
    Delivered {
        /// The request's operation.
        operation: &'a [u8],
        /// The outcome, or `None` if the nonce is used but too few replicas still report the
        /// result.
        outcome: Option<&'a Outcome>,
        /// The time since the request was stored, in whole seconds.
        waited: Duration,
    },
    /// Another process has held the file lock for a second. This process keeps waiting.
    Locked,
    /// The file cannot be written, and the outbox continues without it because
    /// [`Outbox::best_effort`] is set.
    NotWritten(&'a OutboxError),
}

/// A handle to a stored request, through which the caller obtains its outcome. Dropping the handle
/// does not cancel the request: the next delivery sends it.
#[derive(Debug)]
pub struct StoredRequest<'a> {
    outbox: &'a Outbox,
    id: EntryId,
}

impl Outbox {
    /// Creates an outbox that stores its requests at `path` and signs them with `signer`. The file
    /// is created with the first request. Its directory must already exist.
    #[must_use]
    pub fn new(path: impl Into<PathBuf>, signer: SessionKey) -> Self {
        Self {
            path: path.into(),
            lock_file: None,
            signer,
            listener: Box::new(|_| {}),
            is_best_effort: false,
            expiry: None,
            nonce_status: OnceCell::new(),
            known: Mutex::default(),
            claimed: Mutex::default(),
            window_queue: WindowQueue::default(),
            is_tracking: false,
            inherited: Mutex::default(),
        }
    }

    /// Sets a listener for outbox events. The listener must not call the outbox.
    #[must_use]
    pub fn on_event(self, listener: impl Fn(OutboxEvent<'_>) + Send + Sync + 'static) -> Self {
        Self { listener: Box::new(listener), ..self }
    }

    /// Uses `file` as the lock file instead of `PATH.lock`. The file must exist and is never
    /// written. On Windows, an empty file beside it is locked in its place.
    #[must_use]
    pub fn locking(self, file: impl Into<PathBuf>) -> Self {
        Self { lock_file: Some(file.into()), ..self }
    }

    /// Keeps sending requests even if the file cannot be written, for example because the disk is
    /// full. A crash then loses the unwritten requests that have no outcome yet, and may repeat a
    /// request that was stored before it had a nonce.
    #[must_use]
    pub fn best_effort(self) -> Self {
        Self { is_best_effort: true, ..self }
    }

    /// Makes operations expire, for cases in which replicas must not see them late. If `substitute`
    /// returns a substitute for an operation, the operation is sent for at most `lifetime`, counted
    /// from the second in which it was stored. After that, the substitute is sent with the same
    /// nonce. The substitute must be deterministic and must not change the state.
    ///
    /// If the substitute is executed, the outcome is a rejection with the code `expired`. If the
    /// nonce is already used, the original operation is sent once more to learn its outcome. The
    /// replicas already have it in that case, unless another program uses the same key.
    #[must_use]
    pub fn expiring(self, lifetime: Duration, substitute: fn(&[u8]) -> Option<Vec<u8>>) -> Self {
        Self { expiry: Some((lifetime, substitute)), ..self }
    }

    /// Stores an operation, sends it after all earlier requests, and returns its outcome. The
    /// outcome is committed or rejected, never pending.
    ///
    /// # Errors
    /// See [`Outbox::store`] and [`StoredRequest::deliver`]. Call them separately if you need to
    /// know which step failed.
    pub async fn submit(
        &self,
        client: &Client,
        operation: impl Into<Vec<u8>>,
    ) -> Result<SubmitResult, OutboxError> {
        self.store(operation)?.deliver(client).await
    }

    /// Stores an operation on disk without using the network.
    ///
    /// # Errors
    /// Fails if the operation is too long, the outbox is full, or the file cannot be read or
    /// written.
    pub fn store(&self, operation: impl Into<Vec<u8>>) -> Result<StoredRequest<'_>, OutboxError> {
        self.add(WaitingRequest::new(operation.into(), now_s()))
    }

    /// Like `store`, for an operation that a different key signs as its author. The author's secret
    /// key is stored in the file until the outcome is known.
    ///
    /// # Errors
    /// See [`Outbox::store`].
    pub fn store_with_author(
        &self,
        author: &KeyPair,
        operation: impl Into<Vec<u8>>,
    ) -> Result<StoredRequest<'_>, OutboxError> {
        self.add(WaitingRequest {
            author: author.seed().to_vec(),
            ..WaitingRequest::new(operation.into(), now_s())
        })
    }

    /// Delivers all stored requests, except those that other calls in this process are responsible
    /// for.
    ///
    /// # Errors
    /// See [`StoredRequest::deliver`].
    pub async fn flush(&self, client: &Client) -> Result<(), OutboxError> {
        Delivery::begin(self, client, None).await?.run().await.map(drop)
    }

    /// Asks the replicas for the session's next nonce, unless it is already known. Delivery does
    /// this automatically.
    ///
    /// # Errors
    /// See [`Client::open`].
    pub async fn connect(&self, client: &Client) -> Result<(), OutboxError> {
        self.nonce_status(client).await.map(drop)
    }

    /// Returns the operations that have no outcome yet, oldest first.
    ///
    /// # Errors
    /// Fails if the file cannot be read.
    pub fn waiting(&self) -> Result<Vec<Vec<u8>>, OutboxError> {
        self.update(|contents| contents.waiting.iter().map(|request| request.operation.clone()).collect())
    }

    /// H40: replaces the waiting operations for which `replace` returns a new one, which must not
    /// be longer than an operation may be. Call this only before the first delivery to a new
    /// cluster. Each request keeps its nonce, so it is not executed again if that cluster already
    /// has it.
    ///
    /// # Errors
    /// Fails if the file cannot be read or written.
    #[doc(hidden)]
    pub fn replace_waiting(
        &self,
        mut replace: impl FnMut(&[u8]) -> Option<Vec<u8>>,
    ) -> Result<(), OutboxError> {
        self.update(|contents| {
            let mut requests: Vec<_> = contents.waiting.iter().cloned().collect();
            for request in &mut requests {
                if let Some(operation) = replace(&request.operation) {
                    if request.id.body_salt().is_none() {
                        request.id = EntryId::random();
                    }
                    request.is_replaced = true;
                    request.operation = operation;
                    request.is_handed_over = false;
                    contents.needs_snapshot = true;
                }
            }
            contents.waiting = requests.into_iter().collect();
        })
    }

    fn add(&self, request: WaitingRequest) -> Result<StoredRequest<'_>, OutboxError> {
        if request.operation.len() > MAX_OPERATION_BYTES {
            return Err(ClientError::from(SubmitError::TooLarge).into());
        }
        self.update(|contents| {
            let full = OutboxError::Full { limit: contents.waiting.len() };
            if contents.waiting.len() >= MAX_REQUESTS || contents.file_bytes() >= CONTENTS_BYTES_MAX {
                return Err(full);
            }
            let id = request.id;
            // A handed-over request gets its nonce from a fresh report, in `sign_unexecuted`, and a
            // tracked one when it is sent.
            let nonce_status =
                self.nonce_status.get().filter(|_| !request.is_handed_over && !self.is_tracking);
            contents.waiting.put(request);
            if let Some(nonce_status) = nonce_status {
                contents.number(nonce_status);
            }
            // Claim the request while holding the lock, so that no other task sees it unclaimed.
            self.claim(id).ok_or(full)
        })?
    }

    /// Takes responsibility for a request. Returns `None` if another call in this process has
    /// already claimed it.
    fn claim(&self, id: EntryId) -> Option<StoredRequest<'_>> {
        let is_free = self.claimed.lock().unwrap_or_else(PoisonError::into_inner).insert(id);
        is_free.then(|| StoredRequest { outbox: self, id })
    }

    async fn nonce_status(&self, client: &Client) -> Result<NonceStatus, OutboxError> {
        let ask = || async {
            let asked_s = now_s();
            let next = client.open(self.signer.clone(), None).await?.next_nonce().await?.0;
            Ok(NonceStatus { next, asked_s })
        };
        self.nonce_status.get_or_try_init(ask).await.copied()
    }
}

impl StoredRequest<'_> {
    /// Sends this request after all earlier ones and returns its outcome. The outcome is committed
    /// or rejected, never pending.
    ///
    /// # Errors
    /// Fails if the client fails or the file cannot be read or written. If
    /// [`StoredRequest::is_waiting`] then returns true, the request will be sent later, so do not
    /// store the operation again.
    pub async fn deliver(&self, client: &Client) -> Result<SubmitResult, OutboxError> {
        let finished = Delivery::begin(self.outbox, client, Some(self.id)).await?.run().await?;
        finished.ok_or(OutboxError::OutcomeUnknown)
    }

    /// Returns true if the request is still in the outbox.
    ///
    /// # Errors
    /// Fails if the file cannot be read.
    pub fn is_waiting(&self) -> Result<bool, OutboxError> {
        self.outbox.update(|contents| contents.find(self.id).is_some())
    }
}

impl Drop for StoredRequest<'_> {
    fn drop(&mut self) {
        self.outbox.claimed.lock().unwrap_or_else(PoisonError::into_inner).remove(&self.id);
    }
}

impl fmt::Debug for Outbox {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Outbox").field("path", &self.path).finish_non_exhaustive()
    }
}

fn now_s() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs())
}
