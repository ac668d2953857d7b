//! Sending under an identity for a person who waits: an outbox beside the key, and words for when
//! it takes long.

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

/// When an operation is kept although it is not known yet where its session stands.
const KEPT_AFTER: Duration = Duration::from_millis(1_200);
/// When somebody who waits is told that there is no agreement yet, and that nothing is lost.
const TOLD_AFTER: Duration = Duration::from_millis(1_500);
/// How long a command waits for an agreement after that.
const PATIENCE: Duration = Duration::from_millis(8_500);
/// The pause before something is tried again that did not work.
const RETRY: Duration = Duration::from_millis(200);
/// What waited for less than this waited for nothing that is worth a word.
const UNNOTICED: Duration = Duration::from_secs(2);

/// Hears what became of what had waited since an earlier command; no outcome if no replica says any
/// more.
pub type Hearer = Box<dyn Fn(&[u8], Option<&Outcome>) + Send + Sync>;

/// Adds to the outcome of this person's operation what the replicas left out, since blocks are for
/// everybody.
pub type Completer = fn(&PublicKey, &[u8], &mut Outcome);

/// Sends under one identity.
pub struct Sender {
    folder: HomeFolder,
    identity: Identity,
    outbox: Outbox,
    outbox_file: PathBuf,
    /// What sends it, if somebody does not want to wait: the end of a sentence.
    next_time: String,
    /// Links without a session of their own: their questions take no nonces.
    links: OnceCell<Client>,
    complete: (PublicKey, Completer),
}

impl Sender {
    /// Over these links, or over its own.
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
        // Nonces belong to a key and a cluster.
        let outbox_file = identity.file_about(&cluster, OUTBOX);
        // Released programs lock the key file, and one of them may run at the same time.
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

    /// The same, whose outcomes are completed so, for the person with this key.
    #[must_use]
    pub fn completing(self, person: PublicKey, complete: Completer) -> Self {
        Self { complete: (person, complete), ..self }
    }

    /// The same, with operations that expire: see [`Outbox::expiring`].
    #[must_use]
    pub fn expiring(self, life: Duration, stand_in: fn(&[u8]) -> Option<Vec<u8>>) -> Self {
        Self { outbox: self.outbox.expiring(life, stand_in), ..self }
    }

    /// The key under which it sends.
    pub fn key(&self) -> PublicKey {
        self.identity.keys.public_key()
    }

    /// The name under which it sends.
    pub fn name(&self) -> &str {
        &self.identity.name
    }

    /// What asks and fetches receipts; it takes no nonces.
    pub async fn links(&self) -> Result<&Client, Failure> {
        self.links.get_or_try_init(|| connect(&self.folder, None)).await
    }

    /// Forgets the identity, whose name was refused.
    pub fn forget_identity(&self) {
        // What is not there need not be removed.
        let _ = std::fs::remove_file(&self.outbox_file);
        let _ = std::fs::remove_file(&self.identity.file);
    }

    /// The links, once the replicas have said where the session stands.
    async fn connected(&self) -> Result<&Client, Failure> {
        let links = self.links().await?;
        self.outbox.connect(links).await?;
        Ok(links)
    }

    /// As [`Sender::submit`], for a command that somebody waits for.
    pub async fn say(&self, operation: Vec<u8>) -> Result<Finished, Failure> {
        self.say_by(None, operation).await
    }

    /// The same for an operation that somebody else signs as its author.
    pub async fn say_by(&self, author: Option<&KeyPair>, operation: Vec<u8>) -> Result<Finished, Failure> {
        self.patiently(self.submit_by(author, operation)).await
    }

    /// The operations that have no outcome yet.
    pub fn waiting(&self) -> Result<Vec<Vec<u8>>, Failure> {
        Ok(self.outbox.waiting()?)
    }

    /// Sends what waits, however long that takes.
    pub async fn flush(&self) -> Result<(), Failure> {
        Ok(self.outbox.flush(self.links().await?).await?)
    }

    /// What becomes of what is not agreed on yet, in a sentence.
    pub fn promise(&self) -> String {
        format!("It is kept, and sent first with {}", self.next_time)
    }

    /// Soon tells the person who waits that nothing is lost, and gives up after a while.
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

    /// Why there is no agreement, as far as that is seen from here.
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

    /// Sends an operation behind all that waits, and gives its outcome, however long that takes. It
    /// is on disk before it leaves.
    pub async fn submit(&self, operation: Vec<u8>) -> Result<Finished, Failure> {
        self.submit_by(None, operation).await
    }

    /// The same for an operation that carries this author's signature.
    pub async fn submit_by(&self, author: Option<&KeyPair>, operation: Vec<u8>) -> Result<Finished, Failure> {
        let mut connecting = pin!(self.connected());
        // What fails at once, as with a demo that is stopped, is not kept.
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

/// Tells people what happens in the outbox of this name.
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
