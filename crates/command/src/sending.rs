//! Sends requests as a local user, through a persistent outbox next to the key file, and reports
//! delays to the user.

use crate::connection::{connect, out_of_reach};
use crate::failure::Failure;
use crate::home_folder::HomeFolder;
use crate::identities::{Identity, OUTBOX};
use crate::output::note;
use crate::seen;
use outvote::{
    Client, CommitteeFile, Finished, KeyPair, Outbox, OutboxError, OutboxEvent, Outcome, PublicKey,
};
use std::path::PathBuf;
use std::pin::pin;
use std::time::Duration;
use tokio::sync::OnceCell;
use tokio::time::{sleep, timeout};

/// After this time, an operation is saved to the outbox even if its session is not connected yet.
const KEPT_AFTER: Duration = Duration::from_millis(1_200);
/// After this time, the user is told that the operation is still pending and will not be lost.
const TOLD_AFTER: Duration = Duration::from_millis(1_500);
/// How much longer a command waits for the commit after that note.
const PATIENCE: Duration = Duration::from_millis(8_500);
/// The delay before retrying a failed connection.
const RETRY: Duration = Duration::from_millis(200);
/// The outcomes of operations that were pending for less than this are not reported.
const UNNOTICED: Duration = Duration::from_secs(2);

/// A callback for the outcome of an operation that an earlier command left pending. The outcome is
/// `None` if the replicas no longer report it.
pub type Hearer = Box<dyn Fn(&[u8], Option<&Outcome>) + Send + Sync>;

/// A function that restores the private details that replicas omit from an operation's outcome,
/// because blocks are public.
pub type Completer = fn(&PublicKey, &[u8], &mut Outcome);

/// Submits operations as one identity.
pub struct Sender {
    folder: HomeFolder,
    identity: Identity,
    outbox: Outbox,
    outbox_file: PathBuf,
    /// The end of a sentence that tells the user which command will send a pending operation.
    next_time: String,
    /// A client without a session, whose queries consume no nonces.
    links: OnceCell<Client>,
    complete: (PublicKey, Completer),
}

impl Sender {
    /// Creates a sender that uses the client `links`, or connects on demand if that is `None`.
    pub fn new(
        folder: &HomeFolder,
        identity: Identity,
        links: Option<Client>,
        next_time: String,
        hearer: Hearer,
    ) -> Result<Self, Failure> {
        let committee = folder.committee()?;
        let cluster = committee.committee.cluster_id();
        identity.take_along(&cluster, &folder.handovers());
        // Nonces are specific to a key and a cluster, so each pair has its own outbox.
        let outbox_file = identity.file_about(&cluster, OUTBOX);
        // Lock the key file, as older versions do, because one of them may be running at the same
        // time.
        let outbox = Outbox::new(&outbox_file, identity.signer()).locking(&identity.file).best_effort();
        let outbox = outbox.on_event(listener(folder.clone(), committee, identity.name.clone(), hearer));
        let links = OnceCell::new_with(links);
        Ok(Self {
            folder: folder.clone(),
            identity,
            outbox,
            outbox_file,
            next_time,
            links,
            complete: (PublicKey::default(), |_, _, _| ()),
        })
    }

    /// Sets the function that completes outcomes, and the user's key that is passed to it.
    #[must_use]
    pub fn completing(self, person: PublicKey, complete: Completer) -> Self {
        Self { complete: (person, complete), ..self }
    }

    /// Makes operations expire. See [`Outbox::expiring`].
    #[must_use]
    pub fn expiring(self, life: Duration, stand_in: fn(&[u8]) -> Option<Vec<u8>>) -> Self {
        Self { outbox: self.outbox.expiring(life, stand_in), ..self }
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
    pub async fn links(&self) -> Result<&Client, Failure> {
        self.links.get_or_try_init(|| connect(&self.folder, None)).await
    }

    /// Deletes the identity's key and outbox, for example after its name was rejected.
    pub fn forget_identity(&self) {
        // Errors are ignored, because the files may not exist.
        let _ = std::fs::remove_file(&self.outbox_file);
        let _ = std::fs::remove_file(&self.identity.file);
    }

    /// Returns the client once the replicas have reported the session's state.
    async fn connected(&self) -> Result<&Client, Failure> {
        let links = self.links().await?;
        self.outbox.connect(links).await?;
        Ok(links)
    }

    /// Like [`Sender::submit`], but with the progress note and timeout of `patiently`.
    pub async fn say(&self, operation: Vec<u8>) -> Result<Finished, Failure> {
        self.say_by(None, operation).await
    }

    /// Like `say`, but additionally signed by `author` if given.
    pub async fn say_by(&self, author: Option<&KeyPair>, operation: Vec<u8>) -> Result<Finished, Failure> {
        self.patiently(self.submit_by(author, operation)).await
    }

    /// Returns the operations that have no outcome yet.
    pub fn waiting(&self) -> Result<Vec<Vec<u8>>, Failure> {
        Ok(self.outbox.waiting()?)
    }

    /// Sends all pending operations, without a timeout.
    pub async fn flush(&self) -> Result<(), Failure> {
        Ok(self.outbox.flush(self.links().await?).await?)
    }

    /// Returns a sentence that tells the user when a pending operation will be sent.
    pub fn promise(&self) -> String {
        format!("It is kept, and sent first with {}", self.next_time)
    }

    /// Awaits `work`. After a short delay it tells the user that nothing will be lost, and after a
    /// longer one it fails as pending.
    pub async fn patiently<T>(&self, work: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
        let mut work = pin!(work);
        if let Ok(done) = timeout(TOLD_AFTER, &mut work).await {
            return done;
        }
        note(
            "no agreement yet. This is kept and will be sent again, also if you press Ctrl-C; waiting a little longer",
        );
        match timeout(PATIENCE, work).await {
            Ok(done) => done,
            Err(_) => Err(self.pending(&self.trouble().await)),
        }
    }

    fn pending(&self, why: &str) -> Failure {
        Failure::pending(format!("still pending: {why}. {}", self.promise()))
    }

    /// Explains why an operation has not been committed, as far as this client can tell.
    async fn trouble(&self) -> String {
        let Some(client) = self.links.get() else { return out_of_reach(&self.folder) };
        let up = client.links().await.unwrap_or_default().iter().filter(|link| link.up).count();
        match client.committee().committee.quorum() {
            Ok(quorum) if up < quorum.quorum() => {
                format!(
                    "only {up} of {} replicas are reached from here, and {} must agree",
                    quorum.n(),
                    quorum.quorum()
                )
            }
            _ => "the replicas did not agree on it in time (`outvote doctor` says what is wrong)".into(),
        }
    }

    /// Sends an operation after all pending ones, and waits for its outcome without a timeout. The
    /// operation is saved to disk first.
    pub async fn submit(&self, operation: Vec<u8>) -> Result<Finished, Failure> {
        self.submit_by(None, operation).await
    }

    /// Like `submit`, but additionally signed by `author` if given.
    pub async fn submit_by(&self, author: Option<&KeyPair>, operation: Vec<u8>) -> Result<Finished, Failure> {
        let mut connecting = pin!(self.connected());
        // If connecting fails immediately, as it does for a stopped demo, the operation is not
        // saved.
        let early = timeout(KEPT_AFTER, &mut connecting).await.ok().transpose()?;
        let kept = match author {
            Some(author) => self.outbox.keep_by(author, operation.clone())?,
            None => self.outbox.keep(operation.clone())?,
        };
        if early.is_none() && connecting.await.is_err() {
            while self.connected().await.is_err() {
                sleep(RETRY).await;
            }
        }
        let links = self.links().await?;
        match kept.deliver(links).await {
            Ok(mut finished) => {
                let (person, complete) = &self.complete;
                complete(person, &operation, &mut finished.outcome);
                note_seen(&self.folder, links.committee(), Some(&finished.outcome));
                Ok(finished)
            }
            Err(error) if kept.is_waiting()? => Err(self.pending(&error.to_string())),
            Err(error) => Err(error.into()),
        }
    }
}

/// Returns the handler that reports an identity's outbox events to the user.
fn listener(
    folder: HomeFolder,
    committee: CommitteeFile,
    name: String,
    hearer: Hearer,
) -> impl Fn(OutboxEvent<'_>) {
    move |event| match event {
        OutboxEvent::Delivered { operation, outcome, waited } => {
            note_seen(&folder, &committee, outcome);
            if waited >= UNNOTICED {
                hearer(operation, outcome);
            }
        }
        OutboxEvent::Locked => note(&format!("another outvote uses the identity `{name}`: waiting for it")),
        OutboxEvent::NotWritten(error) => {
            note(&format!("{error}. This is sent all the same, and lost if there is no agreement now"));
        }
        _ => {}
    }
}

fn note_seen(folder: &HomeFolder, committee: &CommitteeFile, outcome: Option<&Outcome>) {
    if let Some(Outcome::Committed(committed)) = outcome {
        seen::note(folder, committee, committed.sequence);
    }
}

impl From<OutboxError> for Failure {
    fn from(error: OutboxError) -> Self {
        match error {
            OutboxError::Client(error) => error.into(),
            OutboxError::Damaged { .. } | OutboxError::OtherKey { .. } => Self::usage(error),
            other => Self::failed(other),
        }
    }
}
