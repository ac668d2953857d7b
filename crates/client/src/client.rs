//! The handle that programs hold.

use crate::builder::ClientBuilder;
use crate::command::{Answer, Command, Work};
use crate::epochs::Files;
use crate::error::ClientError;
use crate::follow::Follow;
use crate::submission::{Finished, Submission};
use outvote_session::{CommitteeFile, Receipt, SessionKey, SubmitError, Ticket};
use outvote_types::{Blob, Nonce, Operation, PublicKey, ReplicaId, Request, Sequence};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::{mpsc, oneshot};

/// How long a single replica's report is waited for.
const REPORT_PATIENCE: Duration = Duration::from_secs(3);
/// Links that are only just being made get so long before their replica counts as away.
const GRACE: Duration = Duration::from_millis(700);
/// How often a starting client looks at its links.
const LOOK_EVERY: Duration = Duration::from_millis(20);

/// A link as the client sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkState {
    /// To which replica.
    pub replica: ReplicaId,
    /// Whether it is up.
    pub up: bool,
    /// Why it was down last.
    pub last_error: Option<String>,
}

/// A handle to a connected client: one session, on links that all handles share. Cheap to clone.
/// The links close when the last handle is dropped.
///
/// A program needs one, and a clone of it wherever something is submitted: not one for each request
/// that a server of yours gets.
#[derive(Clone, Debug)]
pub struct Client {
    files: Arc<Files>,
    commands: mpsc::UnboundedSender<Command>,
    session: Option<PublicKey>,
    /// How long a session may take to open.
    patience: Duration,
    /// Since when it connects.
    since: Instant,
}

impl Client {
    /// Begins to connect to a committee.
    #[must_use]
    pub fn builder(committee: CommitteeFile) -> ClientBuilder {
        ClientBuilder::new(committee)
    }

    pub(crate) fn new(
        files: Arc<Files>,
        commands: mpsc::UnboundedSender<Command>,
        session: Option<PublicKey>,
        patience: Duration,
    ) -> Self {
        Self { files, commands, session, patience, since: Instant::now() }
    }

    pub(crate) async fn wait_until_usable(
        self,
        identity: Option<(SessionKey, Option<Nonce>)>,
    ) -> Result<Self, ClientError> {
        let until = Instant::now() + self.patience;
        // The committee may change meanwhile.
        let quorum = || self.committee().committee.quorum();
        let needed = || quorum().map(|quorum| if identity.is_some() { quorum.weak() } else { 1 });
        let mut links = self.links().await?;
        while links.iter().filter(|link| link.up).count() < needed()? && Instant::now() < until {
            tokio::time::sleep(LOOK_EVERY).await;
            links = self.links().await?;
        }
        let (reached, needed) = (links.iter().filter(|link| link.up).count(), needed()?);
        if reached < needed {
            return Err(too_few(&links, reached, needed));
        }
        if let Some((signer, next)) = identity {
            let opening = self.ask(|answer| Command::Open { signer, next, answer });
            if tokio::time::timeout_at(until.into(), opening).await.is_err() {
                let links = self.links().await?;
                let (reached, needed) = (links.iter().filter(|link| link.up).count(), quorum()?.quorum());
                return Err(if reached < needed {
                    too_few(&links, reached, needed)
                } else {
                    ClientError::NotReady
                });
            }
        }
        Ok(self)
    }

    /// The committee and its addresses.
    #[must_use]
    pub fn committee(&self) -> &CommitteeFile {
        self.files.latest()
    }

    /// This handle's session key, if it has an identity.
    #[must_use]
    pub const fn session(&self) -> Option<PublicKey> {
        self.session
    }

    /// The nonce that this session's next request gets.
    ///
    /// For a program that keeps its requests on disk: it signs one under this nonce with
    /// `sign_request`, writes it down, and only then sends it with [`Client::start_signed`]. After
    /// a crash it sends the same request again, and that is executed once.
    ///
    /// # Errors
    /// When this handle has no identity, or the client was shut down.
    pub async fn next_nonce(&self) -> Result<Nonce, ClientError> {
        let session = self.session.ok_or(ClientError::NoIdentity)?;
        self.ask(|answer| Command::NextNonce { session, answer }).await
    }

    /// Opens another session on the same links. With `next` it is ready at once; a fresh key stands
    /// at 1. A session that is open already learns from `next` that all nonces below it are used
    /// up.
    ///
    /// # Errors
    /// When too few replicas say in time where it stands, or the client was shut down.
    pub async fn open(&self, signer: SessionKey, next: Option<Nonce>) -> Result<Self, ClientError> {
        let opened = self.open_many(vec![signer], next).await?;
        opened.into_iter().next().ok_or(ClientError::Closed)
    }

    /// Opens many sessions at once, all with the same `next`.
    ///
    /// # Errors
    /// See [`Client::open`].
    pub async fn open_many(
        &self,
        signers: Vec<SessionKey>,
        next: Option<Nonce>,
    ) -> Result<Vec<Self>, ClientError> {
        let until = Instant::now() + self.patience;
        let opening: Vec<_> = signers
            .into_iter()
            .map(|signer| {
                let session = Some(signer.public_key());
                (session, self.send(|answer| Command::Open { signer, next, answer }))
            })
            .collect();
        let mut clients = Vec::with_capacity(opening.len());
        for (session, opened) in opening {
            let opened = tokio::time::timeout_at(until.into(), opened).await;
            opened.map_err(|_| ClientError::NotReady)?.unwrap_or(Err(ClientError::Closed))?;
            clients.push(Self { session, ..self.clone() });
        }
        Ok(clients)
    }

    /// Forgets this handle's session. No outcome of its requests in flight is reported any more.
    pub fn close(self) {
        if let Some(session) = self.session {
            // A failure means that the client is shut down already.
            let _ = self.commands.send(Command::Close { session });
        }
    }

    /// Submits one operation and waits for its outcome, or until the deadline of
    /// [`Tunables`](crate::Tunables) has passed.
    ///
    /// A shorter timeout of your own leaves you without the ticket, and the operation may be
    /// executed all the same: submitted anew it would be executed twice. Set `deadline_ms`, and ask
    /// again for what is pending.
    ///
    /// # Errors
    /// When the request was not taken, or replicas contradict each other about it. Rejected and
    /// pending are outcomes, not errors.
    pub async fn submit(&self, operation: Operation) -> Result<Finished, ClientError> {
        self.start(vec![operation]).finished().await
    }

    /// Submits one operation with these bytes and waits for its outcome. See [`Client::submit`].
    ///
    /// # Errors
    /// See [`Client::submit`].
    pub async fn submit_bytes(&self, payload: impl Into<Vec<u8>>) -> Result<Finished, ClientError> {
        let payload = Blob::new(payload.into()).ok_or(SubmitError::TooLarge)?;
        self.submit(Operation { author: None, query: false, payload }).await
    }

    /// Submits each envelope, all of them in flight together, and gives their outcomes in order.
    pub async fn submit_many(&self, envelopes: Vec<Vec<Operation>>) -> Vec<Result<Finished, ClientError>> {
        let started: Vec<Submission> =
            envelopes.into_iter().map(|operations| self.start(operations)).collect();
        let mut finished = Vec::with_capacity(started.len());
        for submission in started {
            finished.push(submission.finished().await);
        }
        finished
    }

    /// Starts the submission of an envelope, all of these operations under one signature, without
    /// waiting for it.
    #[must_use]
    pub fn start(&self, operations: Vec<Operation>) -> Submission {
        self.begin(Work::Operations(operations))
    }

    /// Starts a submission whose operations depend on the nonce that the envelope gets, as authors'
    /// signatures do.
    #[must_use]
    pub fn start_with(&self, make: impl FnOnce(Nonce) -> Vec<Operation> + Send + 'static) -> Submission {
        self.begin(Work::Make(Box::new(make)))
    }

    /// Starts the submission of a request that this session's key signed elsewhere, or in an
    /// earlier life of the program.
    #[must_use]
    pub fn start_signed(&self, request: Request) -> Submission {
        self.begin(Work::Signed(Box::new(request)))
    }

    pub(crate) fn begin(&self, work: Work) -> Submission {
        let (answer, finished) = oneshot::channel();
        match self.session {
            // A failed sending drops the answer, which the submission reports as closed.
            Some(session) => drop(self.commands.send(Command::Submit { session, work, answer })),
            None => drop(answer.send(Err(ClientError::NoIdentity))),
        }
        Submission(finished)
    }

    /// Asks again for a request that was pending: same nonce, same bytes, never executed twice.
    ///
    /// # Errors
    /// When nothing is known under the ticket.
    pub async fn ask_again(&self, ticket: Ticket) -> Result<Finished, ClientError> {
        self.ask(|answer| Command::AskAgain { ticket, answer }).await
    }

    /// The receipt of the `index`-th operation of a request, already verified.
    ///
    /// # Errors
    /// When too few replicas handed out matching parts before the deadline.
    pub async fn receipt(&self, ticket: Ticket, index: u32) -> Result<Receipt, ClientError> {
        self.receipt_knowing(ticket, index, Vec::new()).await
    }

    /// The same for an operation that an application keeps from strangers, and that this client may
    /// not have submitted itself: one of `payloads` is what it says.
    ///
    /// # Errors
    /// As [`Client::receipt`].
    pub async fn receipt_knowing(
        &self,
        ticket: Ticket,
        index: u32,
        payloads: Vec<Vec<u8>>,
    ) -> Result<Receipt, ClientError> {
        self.ask(|answer| Command::Receipt { ticket, index, payloads, answer }).await
    }

    /// The receipt of the `position`-th result of a block, already verified.
    ///
    /// # Errors
    /// When too few replicas handed out matching parts before the deadline.
    pub async fn receipt_at(&self, sequence: Sequence, position: u32) -> Result<Receipt, ClientError> {
        self.receipt_of(sequence, position, Vec::new()).await
    }

    /// The same for an operation that an application keeps from strangers, and of which replicas
    /// prove the place but do not hand out the bytes: one of `payloads` is what it says.
    ///
    /// # Errors
    /// As [`Client::receipt_at`], and when it says something else.
    pub async fn receipt_of(
        &self,
        sequence: Sequence,
        position: u32,
        payloads: Vec<Vec<u8>>,
    ) -> Result<Receipt, ClientError> {
        self.ask(|answer| Command::ReceiptAt { sequence, position, payloads, answer }).await
    }

    /// The committed blocks from this place on (the first of all is 1), and then as they come. Some
    /// are empty: each new leader begins with one.
    ///
    /// # Errors
    /// When the client was shut down.
    pub async fn follow(&self, from: Sequence) -> Result<Follow, ClientError> {
        let (sender, blocks) = mpsc::unbounded_channel();
        let id = self.ask(|answer| Command::Follow { from, blocks: sender, answer }).await?;
        Ok(Follow { id, blocks, commands: self.commands.downgrade() })
    }

    /// One replica's own report as JSON: `status` or `evidence`. One replica's word is no proof.
    ///
    /// # Errors
    /// When that replica does not answer.
    pub async fn inspect(&self, replica: ReplicaId, what: &str) -> Result<String, ClientError> {
        self.report(replica, |answer| Command::Inspect { replica, what: what.into(), answer }).await
    }

    /// Makes a replica of a demo cluster lie, or stop lying with `honest`.
    ///
    /// # Errors
    /// When that replica does not answer, or refuses.
    pub async fn behave(&self, replica: ReplicaId, behaviour: &str) -> Result<(), ClientError> {
        let command = |answer| Command::Behave { replica, behaviour: behaviour.to_owned(), answer };
        let refusal = self.report(replica, command).await?;
        if refusal.is_empty() { Ok(()) } else { Err(ClientError::Refused { replica, reason: refusal }) }
    }

    /// The state of every link.
    ///
    /// # Errors
    /// When the client was shut down.
    pub async fn links(&self) -> Result<Vec<LinkState>, ClientError> {
        self.ask(|answer| Command::Links { answer }).await
    }

    pub(crate) async fn report(
        &self,
        replica: ReplicaId,
        command: impl Fn(Answer<String>) -> Command,
    ) -> Result<String, ClientError> {
        let asking = async {
            let mut answer = self.ask(&command).await;
            while matches!(answer, Err(ClientError::Unreachable { .. })) && self.since.elapsed() < GRACE {
                tokio::time::sleep(LOOK_EVERY).await;
                answer = self.ask(&command).await;
            }
            answer
        };
        match tokio::time::timeout(REPORT_PATIENCE, asking).await {
            Ok(answer) => answer,
            Err(_) => Err(ClientError::Unreachable { replica, details: "no answer within 3 s".into() }),
        }
    }

    fn send<T>(
        &self,
        command: impl FnOnce(Answer<T>) -> Command,
    ) -> oneshot::Receiver<Result<T, ClientError>> {
        let (answer, receiver) = oneshot::channel();
        // A failed sending drops the answer, which the receiver sees.
        drop(self.commands.send(command(answer)));
        receiver
    }

    pub(crate) async fn ask<T>(&self, command: impl FnOnce(Answer<T>) -> Command) -> Result<T, ClientError> {
        self.send(command).await.unwrap_or(Err(ClientError::Closed))
    }
}

fn too_few(links: &[LinkState], reached: usize, needed: usize) -> ClientError {
    let details: Vec<String> = links
        .iter()
        .filter(|link| !link.up)
        .map(|link| {
            format!("replica {}: {}", link.replica, link.last_error.as_deref().unwrap_or("no answer yet"))
        })
        .collect();
    ClientError::TooFewReachable { reached, needed, details: details.join("; ") }
}
