//! Sends a command's requests, and reports delays to the user.

use crate::failure::Failure;
use crate::home_folder::HomeFolder;
use crate::output::note;
use outvote::{Client, Finished, KeyPair, OutboxEvent, Outcome, PublicKey};
use outvote_client_dir::Error;
use outvote_client_dir::identities::Identity;
use outvote_client_dir::sending::{self, Completer};
use std::pin::pin;
use std::time::Duration;
use tokio::time::timeout;

/// After this time, the user is told that the operation is still pending and will not be lost.
const NOTIFY_AFTER: Duration = Duration::from_millis(1_500);
/// How much longer a command waits for the commit after that note.
const REMAINING_TIMEOUT: Duration = Duration::from_millis(8_500);
/// The outcomes of earlier operations that were pending for less than this are not reported.
pub const REPORT_AFTER: Duration = Duration::from_secs(2);

/// A callback for the outcome of an operation that an earlier command left pending. The outcome is
/// `None` if the replicas no longer report it.
pub type OutcomeCallback = Box<dyn Fn(&[u8], Option<&Outcome>) + Send + Sync>;

/// Awaits `work`. After a short delay it tells the user that nothing will be lost, and after a
/// longer one it fails with the result of `on_timeout`.
pub async fn with_timeout<T>(
    work: impl Future<Output = Result<T, Failure>>,
    on_timeout: impl Future<Output = Failure>,
) -> Result<T, Failure> {
    let mut work = pin!(work);
    if let Ok(done) = timeout(NOTIFY_AFTER, &mut work).await {
        return done;
    }
    note(
        "not committed yet, still waiting. The request is saved and will be sent again, even if you press Ctrl-C",
    );
    match timeout(REMAINING_TIMEOUT, work).await {
        Ok(done) => done,
        Err(_) => Err(on_timeout.await),
    }
}

/// Converts an error. If the request stays in the outbox, the message says when it will be sent.
/// `next_time` names that occasion, such as "your next `outvote kv put`".
pub fn queued(error: Error, next_time: &str) -> Failure {
    match error {
        Error::Queued { .. } => Failure::pending(format!("{error}. {}", retry_notice(next_time))),
        other => other.into(),
    }
}

fn retry_notice(next_time: &str) -> String {
    format!("It is saved and will be sent with {next_time}")
}

/// Prints the warning for an event in the outbox of the identity `name`, if it needs one.
pub fn report_event(name: &str, event: &OutboxEvent<'_>) {
    match event {
        OutboxEvent::Locked => {
            note(&format!("waiting for another outvote process that is using the identity `{name}`"))
        }
        OutboxEvent::NotWritten(error) => {
            note(&format!(
                "{error}. The request is sent anyway, but it will be lost if it is not committed now"
            ));
        }
        _ => {}
    }
}

/// Submits a command's operations as one identity.
pub struct Sender {
    inner: sending::Sender,
    /// The end of a sentence that tells the user which command will send a pending operation.
    next_time: String,
}

impl Sender {
    /// Creates a sender that uses `client`, or connects on demand if that is `None`.
    pub fn new(
        folder: &HomeFolder,
        identity: Identity,
        client: Option<Client>,
        next_time: String,
        on_outcome: OutcomeCallback,
    ) -> Result<Self, Failure> {
        let name = identity.name.clone();
        let inner = sending::Sender::new(&folder.dir(), identity, client, move |event| match event {
            OutboxEvent::Delivered { operation, outcome, waited } if waited >= REPORT_AFTER => {
                on_outcome(operation, outcome);
            }
            other => report_event(&name, &other),
        })?;
        Ok(Self { inner, next_time })
    }

    /// Submits an operation, with the progress note and the time limit of [`with_timeout`].
    pub async fn submit(&self, operation: Vec<u8>) -> Result<Finished, Failure> {
        self.patiently(self.submit_by(None, operation)).await
    }

    /// See [`with_timeout`].
    pub async fn patiently<T>(&self, work: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
        with_timeout(work, async { queued(self.inner.timeout_error().await, &self.next_time) }).await
    }

    /// See [`sending::Sender::submit_by`].
    pub async fn submit_by(&self, author: Option<&KeyPair>, operation: Vec<u8>) -> Result<Finished, Failure> {
        self.inner.submit_by(author, operation).await.map_err(|error| queued(error, &self.next_time))
    }

    /// See [`sending::Sender::forget_identity`].
    pub fn forget_identity(&self) {
        self.inner.forget_identity();
    }

    /// See [`sending::Sender::completing`].
    #[must_use]
    pub fn completing(self, person: PublicKey, complete: Completer) -> Self {
        Self { inner: self.inner.completing(person, complete), ..self }
    }

    /// See [`sending::Sender::expiring`].
    #[must_use]
    pub fn expiring(self, life: Duration, replacement: fn(&[u8]) -> Option<Vec<u8>>) -> Self {
        Self { inner: self.inner.expiring(life, replacement), ..self }
    }

    /// Returns the public key that signs the requests.
    pub fn key(&self) -> PublicKey {
        self.inner.key()
    }

    /// Returns the identity's name.
    pub fn name(&self) -> &str {
        self.inner.name()
    }

    /// See [`sending::Sender::client`].
    pub async fn links(&self) -> Result<&Client, Failure> {
        Ok(self.inner.client().await?)
    }

    /// Returns the operations that have no outcome yet.
    pub fn waiting(&self) -> Result<Vec<Vec<u8>>, Failure> {
        Ok(self.inner.waiting()?)
    }

    /// Sends all pending operations, without a timeout.
    pub async fn flush(&self) -> Result<(), Failure> {
        Ok(self.inner.flush().await?)
    }

    /// Returns a sentence that tells the user when a pending operation will be sent.
    pub fn promise(&self) -> String {
        retry_notice(&self.next_time)
    }
}
