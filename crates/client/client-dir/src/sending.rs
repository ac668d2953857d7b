//! Sends requests as a local user, through a persistent outbox next to the key file.

use crate::connection::unreachable_reason;
use crate::dir::ClientDir;
use crate::error::Error;
use crate::identities::Identity;
use outvote_client::{Client, CommitteeFile, ConnectionState, Outbox, OutboxEvent, Outcome, SubmitResult};
use outvote_crypto::KeyPair;
use outvote_types::{Digest, Nonce, PublicKey, Quorum, ReplicaId, Request};
use std::path::PathBuf;
use std::pin::pin;
use std::time::Duration;
use tokio::sync::{OnceCell, SetOnce};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout, timeout_at};

/// After this time, an operation is saved to the outbox even if its session is not connected yet.
const SAVE_AFTER: Duration = Duration::from_millis(1_200);
/// The same for an operation that waits for its caller's condition.
const SAVE_UNREADY_AFTER: Duration = Duration::from_millis(500);
/// How long to wait for a replica's status, which only serves to explain a delay.
const STATUS_TIMEOUT: Duration = Duration::from_secs(1);
/// The delay before retrying a failed connection.
const RETRY: Duration = Duration::from_millis(200);

/// A function that restores the private details that replicas omit from an operation's outcome,
/// because blocks are public.
pub type Completer = fn(&PublicKey, &[u8], &mut Outcome);

/// Submits operations as one identity.
pub struct Sender {
    dir: ClientDir,
    identity: Identity,
    outbox: Outbox,
    outbox_file: PathBuf,
    /// A client without a session, whose queries consume no nonces.
    client: OnceCell<Client>,
    /// Set once [`Sender::client`] has succeeded.
    has_client: SetOnce<()>,
    complete: (PublicKey, Completer),
}

impl Sender {
    /// Creates a sender that uses `client`, or connects on demand if that is `None`. `on_event`
    /// receives warnings, and the outcomes of operations that earlier senders left pending.
    pub fn new(
        dir: &ClientDir,
        identity: Identity,
        client: Option<Client>,
        on_event: impl Fn(OutboxEvent<'_>) + Send + Sync + 'static,
    ) -> Result<Self, Error> {
        let committee = dir.committee()?;
        let cluster = committee.committee.cluster_id();
        identity.migrate_files(&[Identity::OUTBOX], &cluster, dir);
        // Nonces are specific to a key and a cluster, so each pair has its own outbox.
        let outbox_file = identity.data_file(&cluster, Identity::OUTBOX);
        // Lock the key file, because all outboxes of this key share it.
        let outbox = Outbox::new(&outbox_file, identity.signer()).locking(&identity.file).best_effort();
        let own_dir = dir.clone();
        let outbox = outbox.on_event(move |event| {
            if let OutboxEvent::Delivered { outcome, .. } = event {
                note_seen(&own_dir, &committee, outcome);
            }
            on_event(event);
        });
        let client = OnceCell::new_with(client);
        Ok(Self {
            dir: dir.clone(),
            identity,
            outbox,
            outbox_file,
            client,
            has_client: SetOnce::new(),
            complete: (PublicKey::default(), |_, _, _| ()),
        })
    }

    /// Sets the function that completes outcomes, and the user's key that is passed to it.
    #[must_use]
    pub fn completing(self, user: PublicKey, complete: Completer) -> Self {
        Self { complete: (user, complete), ..self }
    }

    /// Makes operations expire. See [`Outbox::expiring`].
    #[must_use]
    pub fn expiring(self, life: Duration, replacement: fn(&[u8]) -> Option<Vec<u8>>) -> Self {
        Self { outbox: self.outbox.expiring(life, replacement), ..self }
    }

    /// Returns the public key that signs the requests.
    pub fn key(&self) -> PublicKey {
        self.identity.keys.public_key()
    }

    /// Returns the identity's name.
    pub fn name(&self) -> &str {
        &self.identity.name
    }

    /// Returns the client for queries and receipts, connecting if necessary. It consumes no nonces.
    pub async fn client(&self) -> Result<&Client, Error> {
        let client = self.client.get_or_try_init(|| self.dir.connect(None)).await?;
        // This fails on all calls but the first.
        let _ = self.has_client.set(());
        Ok(client)
    }

    /// Waits until another call has connected, without starting to connect.
    pub async fn until_client(&self) {
        self.has_client.wait().await;
    }

    /// Deletes the identity's key and outbox, for example after its name was rejected.
    pub fn forget_identity(&self) {
        // Errors are ignored, because the files may not exist.
        let _ = std::fs::remove_file(&self.outbox_file);
        let _ = std::fs::remove_file(&self.identity.file);
    }

    /// Returns the client once the replicas have reported the session's state.
    pub async fn connected(&self) -> Result<&Client, Error> {
        let client = self.client().await?;
        self.outbox.connect(client).await?;
        Ok(client)
    }

    /// Saves an operation that other users will read before it is executed, as they can while there
    /// is no quorum. It never expires.
    pub fn store_for_hand_over(&self, operation: Vec<u8>) -> Result<(), Error> {
        Ok(self.outbox.store_for_hand_over(operation)?)
    }

    /// Returns the operations from [`Sender::store_for_hand_over`] that have no outcome yet.
    pub fn handed_over(&self) -> Result<Vec<Vec<u8>>, Error> {
        Ok(self.outbox.handed_over()?)
    }

    /// Signs the pending requests from the nonce `next` on, which an honest replica must have
    /// reported as the session's next one. Returns `None` while one of them cannot be signed.
    pub fn sign_unexecuted(&self, cluster: &Digest, next: Nonce) -> Result<Option<Vec<Request>>, Error> {
        Ok(self.outbox.sign_unexecuted(cluster, next)?)
    }

    /// Returns the operations that have no outcome yet.
    pub fn waiting(&self) -> Result<Vec<Vec<u8>>, Error> {
        Ok(self.outbox.waiting()?)
    }

    /// Sends all pending operations, without a timeout.
    pub async fn flush(&self) -> Result<(), Error> {
        Ok(self.outbox.flush(self.client().await?).await?)
    }

    /// Returns the [`Error::Queued`] for a caller that has stopped waiting for an operation.
    pub async fn timeout_error(&self) -> Error {
        Error::Queued { reason: self.delay_reason().await }
    }

    /// Explains why an operation has not been committed, as far as this client can tell.
    async fn delay_reason(&self) -> String {
        let Some(client) = self.client.get() else { return unreachable_reason(&self.dir).await };
        let states = client.connections().await.unwrap_or_default();
        let up = states.iter().filter(|link| link.up).count();
        match client.committee().committee.quorum() {
            Ok(quorum) if up < quorum.quorum() => {
                let advice = ConnectionState::upgrade_advice(&states).map(|advice| format!(": {advice}"));
                format!(
                    "only {up} of {} replicas are reachable, and {} are needed to commit{}",
                    quorum.n(),
                    quorum.quorum(),
                    advice.unwrap_or_default()
                )
            }
            Ok(quorum) if are_disks_full(client, quorum).await => {
                "the replicas refuse new writes, because their disks are nearly full (ask their operators to \
                 free some space)"
                    .into()
            }
            _ if client.is_told_busy().await => outvote_client::BUSY_REASON.into(),
            _ => "the replicas did not commit the request in time (run `outvote doctor` to find the cause)"
                .into(),
        }
    }

    /// Sends an operation after all pending ones, and waits for its outcome without a timeout. The
    /// operation is saved to disk first.
    pub async fn submit(&self, operation: Vec<u8>) -> Result<SubmitResult, Error> {
        self.submit_by(None, operation, async {}).await
    }

    /// Like `submit`, but additionally signed by `author` if given. The saved operation is sent
    /// only once `ready` has finished.
    pub async fn submit_by(
        &self,
        author: Option<&KeyPair>,
        operation: Vec<u8>,
        ready: impl Future<Output = ()>,
    ) -> Result<SubmitResult, Error> {
        let ready_by = Instant::now() + SAVE_UNREADY_AFTER;
        let mut ready = pin!(ready);
        let mut connecting = pin!(self.connected());
        // If connecting fails immediately, as it does for a stopped demo, the operation is not
        // saved.
        let early = timeout(SAVE_AFTER, &mut connecting).await.ok().transpose()?;
        // Another process may send a saved operation, and this call would then miss its outcome.
        let is_ready = early.is_some() && timeout_at(ready_by, &mut ready).await.is_ok();
        let request = match author {
            Some(author) => self.outbox.store_with_author(author, operation.clone())?,
            None => self.outbox.store(operation.clone())?,
        };
        if early.is_none() && connecting.await.is_err() {
            while self.connected().await.is_err() {
                sleep(RETRY).await;
            }
        }
        if !is_ready {
            ready.await;
        }
        let client = self.client().await?;
        match request.deliver(client).await {
            Ok(mut finished) => {
                let (user, complete) = &self.complete;
                complete(user, &operation, &mut finished.outcome);
                note_seen(&self.dir, client.committee(), Some(&finished.outcome));
                Ok(finished)
            }
            // An outbox that cannot be read may still hold the request.
            Err(error) if request.is_waiting().unwrap_or(true) => {
                Err(Error::Queued { reason: error.to_string() })
            }
            Err(error) => Err(error.into()),
        }
    }
}

/// D29: returns true if more replicas refuse writes for lack of space than could be lying.
async fn are_disks_full(client: &Client, quorum: Quorum) -> bool {
    let mut reports = JoinSet::new();
    for replica in (0..).map(ReplicaId).take(quorum.n()) {
        let client = client.clone();
        reports.spawn(async move {
            let status = timeout(STATUS_TIMEOUT, client.inspect(replica, "status")).await.ok()?.ok()?;
            serde_json::from_str::<serde_json::Value>(&status).ok()?["disk"]["refuses_writes"].as_bool()
        });
    }
    reports.join_all().await.into_iter().filter(|refuses| *refuses == Some(true)).count() >= quorum.weak()
}

fn note_seen(dir: &ClientDir, committee: &CommitteeFile, outcome: Option<&Outcome>) {
    if let Some(Outcome::Committed(committed)) = outcome {
        dir.note_seen(committee, committed.sequence);
    }
}
