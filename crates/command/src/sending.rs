//! Sending under an identity: what waits from earlier commands first, in its order, each once.

use crate::connection::{connect, out_of_reach};
use crate::failure::Failure;
use crate::home_folder::HomeFolder;
use crate::identities::Identity;
use crate::kept_requests::{Entry, KeptRequests, Standing, now_s};
use crate::output::note;
use crate::seen;
use outvote::{
    Blob, BoundedVec, Client, ClientError, Domain, Finished, KeyPair, Nonce, Operation, Outcome, PublicKey,
    Request, RequestBody, Submission, SubmitError, sign_author, sign_request,
};
use outvote_types::limits::MAX_OPERATION_BYTES;
use std::collections::BTreeSet;
use std::pin::pin;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use tokio::sync::OnceCell;
use tokio::time::{sleep, timeout};

/// When an operation is kept although it is not known yet where its session stands.
const KEPT_AFTER: Duration = Duration::from_millis(1_200);
/// When somebody who waits is told that there is no agreement yet, and that nothing is lost.
const TOLD_AFTER: Duration = Duration::from_millis(1_500);
/// How long a command waits for an agreement after that.
const PATIENCE: Duration = Duration::from_millis(8_500);
/// How long replicas are asked what became of a request whose nonce is used up: too few may know it
/// by now.
const LOOKUP: Duration = Duration::from_secs(2);
/// The pause before something is tried again that did not work.
const RETRY: Duration = Duration::from_millis(200);
/// What waited for less than this waited for nothing that is worth a word.
const UNNOTICED: Duration = Duration::from_secs(2);

/// Hears what became of what had waited since an earlier command; no outcome if no replica says any
/// more.
pub type Hearer = Box<dyn Fn(&[u8], Option<&Outcome>) + Send + Sync>;

/// Sends under one identity.
pub struct Sender {
    folder: HomeFolder,
    identity: Identity,
    domain: Domain,
    kept: KeptRequests,
    hearer: Hearer,
    /// What sends it, if somebody does not want to wait: the end of a sentence.
    next_time: String,
    /// Links without a session of their own: their questions take no nonces.
    links: OnceCell<Client>,
    session: OnceCell<Session>,
    /// Requests that this process sees to.
    known: Mutex<BTreeSet<u64>>,
}

struct Session {
    client: Client,
    standing: Standing,
}

/// A request on its way.
struct Flying {
    entry: Entry,
    submission: Submission,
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
        let cluster = folder.committee()?.committee.cluster_id();
        identity.take_along(&cluster, &folder.handovers());
        let (kept, domain) = (KeptRequests::of(&identity, &cluster), Domain::clients(&cluster));
        let links = OnceCell::new_with(links);
        let (session, known) = (OnceCell::new(), Mutex::default());
        Ok(Self { folder: folder.clone(), identity, domain, kept, hearer, next_time, links, session, known })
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
        self.kept.remove();
    }

    async fn session(&self) -> Result<&Session, Failure> {
        self.session.get_or_try_init(|| async { self.open(self.links().await?).await }).await
    }

    async fn open(&self, links: &Client) -> Result<Session, Failure> {
        let asked_s = now_s();
        let client = links.open(self.identity.signer(), None).await?;
        let next = client.next_nonce().await?.0;
        Ok(Session { client, standing: Standing::new(next, asked_s) })
    }

    /// As [`Sender::submit`], for a command that somebody waits for.
    pub async fn say(&self, operation: Vec<u8>) -> Result<Finished, Failure> {
        self.say_by(None, operation).await
    }

    /// The same for an operation that somebody else signs as its author.
    pub async fn say_by(&self, author: Option<&KeyPair>, operation: Vec<u8>) -> Result<Finished, Failure> {
        self.patiently(self.submit_by(author, operation)).await
    }

    /// Sends what waits, for a command that somebody waits for.
    pub async fn push(&self) -> Result<(), Failure> {
        if self.kept.waits(None)? { self.patiently(self.flush()).await } else { Ok(()) }
    }

    /// Sends what waits, however long that takes.
    pub async fn flush(&self) -> Result<(), Failure> {
        self.deliver(None).await.map(drop)
    }

    /// What becomes of what is not agreed on yet, in a sentence.
    pub fn promise(&self) -> String {
        format!("It is kept, and sent first with {}", self.next_time)
    }

    /// Soon tells the person who waits that nothing is lost, and gives up after a while.
    async fn patiently<T>(&self, work: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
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

    async fn submit_by(&self, author: Option<&KeyPair>, operation: Vec<u8>) -> Result<Finished, Failure> {
        if operation.len() > MAX_OPERATION_BYTES {
            return Err(ClientError::from(SubmitError::TooLarge).into());
        }
        let mut opening = pin!(self.session());
        let own = match timeout(KEPT_AFTER, &mut opening).await {
            Ok(session) => self.keep(author, operation, Some(&session?.standing))?,
            Err(_) => {
                let own = self.keep(author, operation, None)?;
                if opening.await.is_err() {
                    while self.session().await.is_err() {
                        sleep(RETRY).await;
                    }
                }
                own
            }
        };
        match self.deliver(Some(own)).await {
            Ok(Some(finished)) => Ok(finished),
            Ok(None) => Err(Failure::failed(
                "another command of yours has sent this, and too few replicas say what came of it: look before you ask for it again",
            )),
            Err(failure) if self.kept.waits(Some(own))? => Err(self.pending(&failure.to_string())),
            Err(failure) => Err(failure),
        }
    }

    fn keep(
        &self,
        author: Option<&KeyPair>,
        operation: Vec<u8>,
        standing: Option<&Standing>,
    ) -> Result<u64, Failure> {
        let author = author.map_or_else(Vec::new, |author| author.seed().to_vec());
        let own = self.kept.add(author, operation, standing)?;
        self.take_on(own);
        Ok(own)
    }

    /// Whether this entry is new to this process.
    fn take_on(&self, id: u64) -> bool {
        self.known.lock().unwrap_or_else(PoisonError::into_inner).insert(id)
    }

    /// Sends all that waits up to an entry, or all there is, and gives that entry's outcome.
    async fn deliver(&self, own: Option<u64>) -> Result<Option<Finished>, Failure> {
        let session = self.session().await?;
        loop {
            let (next, waiting) = self.kept.number(&session.standing)?;
            let is_own = |entry: &Entry| Some(entry.id) == own;
            if own.is_some() && !waiting.iter().any(is_own) {
                return Ok(None);
            }
            // Other commands may have used up more than this one has seen.
            session.client.open(self.identity.signer(), Some(Nonce(next))).await?;
            let until_own = waiting.iter().position(is_own).map_or(waiting.len(), |at| at + 1);
            let due = waiting.into_iter().take(until_own).filter(|entry| entry.nonce.is_some());
            let due = due.filter(|entry| is_own(entry) || self.take_on(entry.id));
            let flying: Vec<Flying> = due.map(|entry| self.start(session, entry)).collect();
            if flying.is_empty() {
                if own.is_none() {
                    return Ok(None);
                }
                // The window is full of what others see to.
                sleep(RETRY).await;
            }
            for one in flying {
                let (entry, is_last) = (one.entry.clone(), is_own(&one.entry));
                let landing = self.land(session, one);
                let finished = if entry.nonce < Some(next) {
                    // It was executed, or never will be.
                    timeout(LOOKUP, landing).await.unwrap_or(Ok(None))?
                } else {
                    landing.await?
                };
                if let Some(Finished { outcome: Outcome::Committed(committed), .. }) = &finished {
                    seen::note(&self.folder, session.client.committee(), committed.sequence);
                }
                let (nonce, is_used_up) = finished.as_ref().map_or((entry.nonce, false), used_up);
                let was_waiting = self.kept.settle(entry.id, nonce, is_used_up)?;
                if is_last {
                    return Ok(finished);
                }
                if was_waiting && entry.age() >= UNNOTICED {
                    (self.hearer)(&entry.operation, finished.as_ref().map(|finished| &finished.outcome));
                }
            }
        }
    }

    fn start(&self, session: &Session, entry: Entry) -> Flying {
        Flying { submission: session.client.start_signed(self.sign(&entry)), entry }
    }

    /// The request of an entry: the same bytes each time.
    fn sign(&self, entry: &Entry) -> Request {
        // What is longer is not kept.
        let payload = Blob::new(entry.operation.clone()).unwrap_or_default();
        let nonce = Nonce(entry.nonce.unwrap_or_default());
        let mut operation = Operation { author: None, query: false, payload };
        if let Ok(seed) = entry.author.as_slice().try_into() {
            let author = KeyPair::from_seed(seed);
            let signed = sign_author(&author, &self.domain, &self.key(), nonce, 0, &operation);
            operation.author = Some(signed.into());
        }
        let operations = BoundedVec::truncated(vec![operation]);
        sign_request(
            &*self.identity.keys,
            &self.domain,
            RequestBody { session: self.key(), nonce, operations },
        )
    }

    /// Follows a request to its outcome. None if another command sees to it and no replica says
    /// what came of it.
    async fn land(&self, session: &Session, one: Flying) -> Result<Option<Finished>, Failure> {
        let Flying { mut entry, submission } = one;
        let mut finished = submission.finished().await;
        loop {
            match finished {
                Ok(Finished { ticket, outcome: Outcome::Pending }) => {
                    finished = session.client.ask_again(ticket).await;
                    continue;
                }
                Ok(Finished { outcome: Outcome::Rejected(why), .. }) if why.code == "nonce-reused" => {}
                Err(error @ ClientError::Contradicted { .. }) => {
                    self.kept.settle(entry.id, entry.nonce, true)?;
                    return Err(error.into());
                }
                done => return Ok(Some(done?)),
            }
            // Another program that has this key, too, was quicker. Where the session stands now,
            // links say that are new.
            let standing = self.open(&connect(&self.folder, None).await?).await?.standing;
            let Some(numbered) = self.kept.displace(&entry, &standing)? else { return Ok(None) };
            session.client.open(self.identity.signer(), Some(Nonce(standing.next))).await?;
            if numbered.nonce.is_none() {
                // The window is full.
                return Err(Failure::failed("too much waits already"));
            }
            entry = numbered;
            finished = self.start(session, entry.clone()).submission.finished().await;
        }
    }
}

/// Whose outcome it is, and whether that used up its nonce: replicas give back that of invalid
/// bytes.
fn used_up(finished: &Finished) -> (Option<u64>, bool) {
    let is_invalid = matches!(&finished.outcome, Outcome::Rejected(why) if why.code == "invalid");
    (Some(finished.ticket.nonce.0), !is_invalid)
}
