//! Requests that survive a crash.
//!
//! `contents` says which request gets which nonce, `file` keeps that on disk, and `delivery` sends.

mod contents;
mod delivery;
mod error;
mod file;

pub use error::OutboxError;

use crate::client::Client;
use crate::error::ClientError;
use crate::submission::Finished;
use contents::{Standing, WaitingRequest};
use delivery::Delivery;
use file::Unwritten;
use outvote_crypto::KeyPair;
use outvote_session::{Outcome, SessionKey, SubmitError};
use outvote_types::limits::MAX_OPERATION_BYTES;
use std::collections::BTreeSet;
use std::fmt;
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::sync::OnceCell;

/// Requests that wait at most.
const WAITING_MAX: usize = 1_000;

/// What is sent in the place of an operation that has expired; none if it never does.
type StandIn = fn(&[u8]) -> Option<Vec<u8>>;

/// Requests that survive a crash: they are executed in the order in which they were kept, each
/// once.
///
/// A request is in a file, with its nonce, before any of it is sent. However the program ends, the
/// next one sends the same bytes again, and replicas execute a nonce once.
///
/// ```no_run
/// # use outvote_client::{Client, Outbox, OutboxError, OutboxEvent, SessionKey};
/// # async fn order(client: Client, key: SessionKey) -> Result<(), OutboxError> {
/// let outbox = Outbox::new("orders.outbox", key).on_event(|event| {
///     if let OutboxEvent::Delivered { operation, outcome, .. } = event {
///         println!("left by an earlier run: {operation:?} came to {outcome:?}");
///     }
/// });
/// // Sends what an earlier run kept before it was killed.
/// outbox.flush(&client).await?;
/// // On disk before it leaves, and executed once, however often this program ends.
/// let finished = outbox.submit(&client, "one pizza").await?;
/// println!("{:?}", finished.outcome);
/// # Ok(()) }
/// ```
///
/// - A file belongs to one key and one cluster, and holds 1,000 requests at most. Submit nothing
///   else with that key: the client needs no identity of its own.
/// - Tasks may share an outbox, and processes a file. They take turns by a lock on `PATH.lock`.
///   Where the file system has no locks, the file is for one process at a time.
/// - The calls wait as long as it takes. Put a timeout around them: what was kept stays kept.
/// - Each request rewrites and syncs the file two or three times, on the caller's thread. For
///   thousands a second, keep requests in your database: see [`Client::next_nonce`].
/// - If another program uses the key with a file of its own, a request that it displaces gets a new
///   nonce, and may be executed behind later ones.
pub struct Outbox {
    path: PathBuf,
    lock_file: Option<PathBuf>,
    signer: SessionKey,
    listener: Box<dyn Fn(OutboxEvent<'_>) + Send + Sync>,
    is_best_effort: bool,
    expiry: Option<(Duration, StandIn)>,
    standing: OnceCell<Standing>,
    unwritten: Mutex<Option<Unwritten>>,
    /// Requests that a call of this process sees to.
    claimed: Mutex<BTreeSet<u64>>,
}

/// What an outbox tells besides the results of its calls.
#[derive(Debug)]
#[non_exhaustive]
pub enum OutboxEvent<'a> {
    /// A request for which no caller waited any more has left the outbox. It is told once at most.
    Delivered {
        /// What it asked for.
        operation: &'a [u8],
        /// None if its nonce is used up, and too few replicas still say what came of it.
        outcome: Option<&'a Outcome>,
        /// Since it was kept, in whole seconds.
        waited: Duration,
    },
    /// Another process has held the lock for a second. This one waits on.
    Locked,
    /// The file cannot be written, and [`Outbox::best_effort`] goes on without it.
    NotWritten(&'a OutboxError),
}

/// A request in an outbox whose outcome its holder wants. Dropping it takes nothing back: the next
/// call that delivers sends it.
#[derive(Debug)]
pub struct KeptRequest<'a> {
    outbox: &'a Outbox,
    id: u64,
}

impl Outbox {
    /// The outbox in this file, whose requests this key signs. The file is made with the first
    /// request; its folder must be there.
    #[must_use]
    pub fn new(path: impl Into<PathBuf>, signer: SessionKey) -> Self {
        Self {
            path: path.into(),
            lock_file: None,
            signer,
            listener: Box::new(|_| {}),
            is_best_effort: false,
            expiry: None,
            standing: OnceCell::new(),
            unwritten: Mutex::default(),
            claimed: Mutex::default(),
        }
    }

    /// Tells `listener` what happens. It must not call the outbox.
    #[must_use]
    pub fn on_event(self, listener: impl Fn(OutboxEvent<'_>) + Send + Sync + 'static) -> Self {
        Self { listener: Box::new(listener), ..self }
    }

    /// Locks this file, which must be there, in place of `PATH.lock`. It is never written.
    #[must_use]
    pub fn locking(self, file: impl Into<PathBuf>) -> Self {
        Self { lock_file: Some(file.into()), ..self }
    }

    /// Sends also while the file cannot be written, as on a full disk. A crash then loses what has
    /// no outcome, and may repeat a request that was kept before it had a nonce.
    #[must_use]
    pub fn best_effort(self) -> Self {
        Self { is_best_effort: true, ..self }
    }

    /// For operations that replicas must not see late. One for which `stand_in` gives another is
    /// sent for `life` at most, from the second in which it was kept. Then the other is sent under
    /// its nonce; that must be the same each time, and change nothing.
    ///
    /// If the stand-in gets the nonce, the outcome is the rejection `expired`. If the nonce is
    /// taken, the operation is sent once more to learn its outcome: the replicas have it already,
    /// unless another program uses the key.
    #[must_use]
    pub fn expiring(self, life: Duration, stand_in: fn(&[u8]) -> Option<Vec<u8>>) -> Self {
        Self { expiry: Some((life, stand_in)), ..self }
    }

    /// Keeps an operation, sends it behind all that waits, and gives its outcome: committed or
    /// rejected, never pending.
    ///
    /// # Errors
    /// As [`Outbox::keep`] and [`KeptRequest::deliver`]. Call those two to know which step failed.
    pub async fn submit(
        &self,
        client: &Client,
        operation: impl Into<Vec<u8>>,
    ) -> Result<Finished, OutboxError> {
        self.keep(operation)?.deliver(client).await
    }

    /// Puts an operation on disk. It needs no network.
    ///
    /// # Errors
    /// When the operation is too long, the outbox is full, or the file cannot be read or written.
    pub fn keep(&self, operation: impl Into<Vec<u8>>) -> Result<KeptRequest<'_>, OutboxError> {
        self.add(Vec::new(), operation.into())
    }

    /// The same for an operation that another key signs as its author. That key's secret is in the
    /// file until the outcome has come.
    ///
    /// # Errors
    /// As [`Outbox::keep`].
    pub fn keep_by(
        &self,
        author: &KeyPair,
        operation: impl Into<Vec<u8>>,
    ) -> Result<KeptRequest<'_>, OutboxError> {
        self.add(author.seed().to_vec(), operation.into())
    }

    /// Sends all that waits, except what other calls of this process see to.
    ///
    /// # Errors
    /// As [`KeptRequest::deliver`].
    pub async fn flush(&self, client: &Client) -> Result<(), OutboxError> {
        Delivery::begin(self, client).await?.run(None).await.map(drop)
    }

    /// Asks the replicas where the session stands, unless that is known. Delivering does it too.
    ///
    /// # Errors
    /// As [`Client::open`].
    pub async fn connect(&self, client: &Client) -> Result<(), OutboxError> {
        self.standing(client).await.map(drop)
    }

    /// The operations that have no outcome yet, oldest first.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub fn waiting(&self) -> Result<Vec<Vec<u8>>, OutboxError> {
        self.update(|contents| contents.waiting.iter().map(|request| request.operation.clone()).collect())
    }

    fn add(&self, author: Vec<u8>, operation: Vec<u8>) -> Result<KeptRequest<'_>, OutboxError> {
        if operation.len() > MAX_OPERATION_BYTES {
            return Err(ClientError::from(SubmitError::TooLarge).into());
        }
        let kept = self.update(|contents| {
            if contents.waiting.len() >= WAITING_MAX {
                return None;
            }
            contents.entries = contents.entries.saturating_add(1);
            // Random, since another process may hold a request that it could not write. JSON keeps
            // 52 bits.
            let id = getrandom::u64().map_or(contents.entries, |random| random >> 12);
            contents.waiting.push(WaitingRequest { id, nonce: None, since_s: now_s(), author, operation });
            if let Some(standing) = self.standing.get() {
                contents.number(standing);
            }
            // Within the lock: no other task sees it unclaimed.
            self.claim(id)
        })?;
        kept.ok_or(OutboxError::Full { limit: WAITING_MAX })
    }

    /// None if another call of this process sees to this request.
    fn claim(&self, id: u64) -> Option<KeptRequest<'_>> {
        let is_free = self.claimed.lock().unwrap_or_else(PoisonError::into_inner).insert(id);
        is_free.then(|| KeptRequest { outbox: self, id })
    }

    async fn standing(&self, client: &Client) -> Result<Standing, OutboxError> {
        let ask = || async {
            let asked_s = now_s();
            let next = client.open(self.signer.clone(), None).await?.next_nonce().await?.0;
            Ok(Standing { next, asked_s })
        };
        self.standing.get_or_try_init(ask).await.copied()
    }
}

impl KeptRequest<'_> {
    /// Sends it behind all that waits, and gives its outcome: committed or rejected, never pending.
    ///
    /// # Errors
    /// When the client fails, or the file cannot be read or written. [`KeptRequest::is_waiting`]
    /// says whether it will be sent later: then do not keep the operation a second time.
    pub async fn deliver(&self, client: &Client) -> Result<Finished, OutboxError> {
        let finished = Delivery::begin(self.outbox, client).await?.run(Some(self.id)).await?;
        finished.ok_or(OutboxError::OutcomeUnknown)
    }

    /// Whether it is still in the outbox.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub fn is_waiting(&self) -> Result<bool, OutboxError> {
        self.outbox.update(|contents| contents.find(self.id).is_some())
    }
}

impl Drop for KeptRequest<'_> {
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
