//! `Client`, the public handle to a connected client.

use crate::batching::CommandQueues;
use crate::block_stream::BlockStream;
use crate::builder::{ClientBuilder, Timeouts};
use crate::callers::{QueryIdentity, Signer};
use crate::command::{Command, Responder, Work};
use crate::discovery::CommitteeHistory;
use crate::error::ClientError;
use crate::reachability::Reachability;
use crate::submission::{Submission, SubmitResult};
use outvote_session::{CommitteeFile, Receipt, RequestId, SessionKey, SubmitError};
use outvote_transport::{Connector, VersionMismatch};
use outvote_types::{Blob, Nonce, Operation, PublicKey, ReplicaId, Request, Sequence};
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Instant;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::timeout_at;

/// A new client waits for a connection until this many round trips have passed, if that is longer
/// than the configured grace period.
const GRACE_ROUND_TRIPS: u32 = 4;

/// The state of the client's connection to one replica.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ConnectionState {
    /// The replica at the other end.
    pub replica: ReplicaId,
    /// True if the connection is established.
    pub up: bool,
    /// The most recent reason why the connection failed.
    pub last_error: Option<String>,
    /// How the replica's release differs from this program's, if that is why the latest attempt
    /// failed. A single replica may be lying about its own release.
    pub version_mismatch: Option<VersionMismatch>,
}

impl ConnectionState {
    /// M18: says who must upgrade, if any of these replicas has another wire version.
    #[doc(hidden)]
    #[must_use]
    pub fn upgrade_advice(states: &[Self]) -> Option<String> {
        let count = |mismatch| states.iter().filter(|state| state.version_mismatch == Some(mismatch)).count();
        let all = states.len();
        match (count(VersionMismatch::Older), count(VersionMismatch::Newer)) {
            (0, 0) => None,
            (older, newer) if newer > older => Some(format!(
                "a newer release of Outvote runs on {newer} of the {all} replicas, so upgrade this program"
            )),
            (older, _) => Some(format!(
                "an older release of Outvote runs on {older} of the {all} replicas, whose operators \
                 must upgrade (`Health` names the machines)"
            )),
        }
    }
}

/// A handle to a connected client. Each handle has at most one session, and all handles share the
/// same connections. Cloning is cheap. The connections close when the last handle is dropped.
///
/// Create one client per program and clone it wherever you submit requests. Do not connect a new
/// client for each request that your server handles. Use [`Client::execute`] to send commands: it
/// batches and retries them for you.
#[derive(Clone, Debug)]
pub struct Client {
    committees: Arc<CommitteeHistory>,
    pub(crate) commands: mpsc::UnboundedSender<Command>,
    pub(crate) queues: Arc<CommandQueues>,
    session: Option<PublicKey>,
    pub(crate) timeouts: Timeouts,
    pub(crate) follows_changes: bool,
    pub(crate) signer: Option<Signer>,
    pub(crate) query_identity: QueryIdentity,
    pub(crate) reachability: Arc<AssertUnwindSafe<watch::Receiver<Reachability>>>,
    /// When the client started to connect.
    since: Instant,
}

impl Client {
    /// Returns a builder for a client that connects to `committee`.
    #[must_use]
    pub fn builder(committee: CommitteeFile) -> ClientBuilder {
        ClientBuilder::new(committee)
    }

    pub(crate) fn new(
        committees: Arc<CommitteeHistory>,
        commands: mpsc::UnboundedSender<Command>,
        queues: Arc<CommandQueues>,
        session: Option<PublicKey>,
        timeouts: Timeouts,
        follows_changes: bool,
        reachability: watch::Receiver<Reachability>,
    ) -> Self {
        let since = Instant::now();
        Self {
            committees,
            commands,
            queues,
            session,
            timeouts,
            follows_changes,
            signer: None,
            query_identity: QueryIdentity::Anonymous,
            reachability: Arc::new(AssertUnwindSafe(reachability)),
            since,
        }
    }

    pub(crate) async fn wait_until_usable(
        self,
        identity: Option<(SessionKey, Option<Nonce>)>,
    ) -> Result<Self, ClientError> {
        let until = Instant::now() + self.timeouts.connect;
        // Recompute the quorum each time, because the committee may change while the client
        // connects.
        let quorum = || self.committee().committee.quorum();
        let needed = || quorum().map(|quorum| if identity.is_some() { quorum.weak() } else { 1 });
        let mut changes = self.reachability.0.clone();
        let mut links = self.connections().await?;
        while links.iter().filter(|link| link.up).count() < needed()? && Instant::now() < until {
            let _ = timeout_at(until.into(), changes.changed()).await;
            links = self.connections().await?;
        }
        let reached = links.iter().filter(|link| link.up).count();
        let needed = needed()?;
        if reached < needed {
            return Err(too_few_reachable(&links, reached, needed));
        }
        if let Some((signer, next)) = identity {
            let opening = self.ask(|responder| Command::Open { signer, next, responder });
            if timeout_at(until.into(), opening).await.is_err() {
                let links = self.connections().await?;
                let reached = links.iter().filter(|link| link.up).count();
                let needed = quorum()?.quorum();
                return Err(if reached < needed {
                    too_few_reachable(&links, reached, needed)
                } else {
                    ClientError::NotReady
                });
            }
        }
        Ok(self)
    }

    /// Returns the latest known committee and its members' addresses.
    #[must_use]
    pub fn committee(&self) -> &CommitteeFile {
        self.committees.latest()
    }

    /// Returns the way in which this client reaches replicas.
    #[doc(hidden)]
    #[must_use]
    pub fn connector(&self) -> &Connector {
        &self.committees.connector
    }

    /// Returns the public key of this handle's identity, or `None` if it has none. Applications see
    /// this key as the author of its requests.
    #[must_use]
    pub const fn session(&self) -> Option<PublicKey> {
        self.session
    }

    /// Returns the nonce that this session's next request will use.
    ///
    /// Use this if your program stores its requests on disk. Sign a request with this nonce using
    /// `sign_request`, store it, and only then send it with [`Client::start_signed`]. After a
    /// crash, send the same request again. It is executed only once.
    ///
    /// # Errors
    /// Fails if this handle has no identity or the client has shut down.
    pub async fn next_nonce(&self) -> Result<Nonce, ClientError> {
        let session = self.session.ok_or(ClientError::NoIdentity)?;
        self.ask(|responder| Command::NextNonce { session, responder }).await
    }

    /// Opens another session on the same connections. If you pass the session's `next` nonce (1 for
    /// a new key), the session is ready immediately. If the session is already open, `next` informs
    /// it that all lower nonces are used.
    ///
    /// # Errors
    /// Fails if too few replicas report the session's next nonce in time, or if the client has shut
    /// down.
    pub async fn open(&self, signer: SessionKey, next: Option<Nonce>) -> Result<Self, ClientError> {
        let opened = self.open_many(vec![signer], next).await?;
        opened.into_iter().next().ok_or(ClientError::Closed)
    }

    /// Opens several sessions concurrently, all with the same `next` nonce.
    ///
    /// # Errors
    /// See [`Client::open`].
    pub async fn open_many(
        &self,
        signers: Vec<SessionKey>,
        next: Option<Nonce>,
    ) -> Result<Vec<Self>, ClientError> {
        let until = Instant::now() + self.timeouts.connect;
        let opening: Vec<_> = signers
            .into_iter()
            .map(|signer| {
                let session = (Some(signer.public_key()), Some(Signer::of(&signer)));
                (session, self.send(|responder| Command::Open { signer, next, responder }))
            })
            .collect();
        let mut clients = Vec::with_capacity(opening.len());
        for ((session, signer), opened) in opening {
            let opened = timeout_at(until.into(), opened).await;
            opened.map_err(|_| ClientError::NotReady)?.unwrap_or(Err(ClientError::Closed))?;
            clients.push(Self { session, signer, ..self.clone() });
        }
        Ok(clients)
    }

    /// Closes this handle's session. The outcomes of its requests in flight are no longer reported.
    pub fn close(self) {
        if let Some(session) = self.session {
            // Sending fails only if the client has already shut down.
            let _ = self.commands.send(Command::Close { session });
        }
    }

    /// Submits one operation and waits for its outcome, or until the deadline in
    /// [`ClientConfig`](crate::ClientConfig) has passed. The operation gets its own request and
    /// signature. [`Client::execute`] is much faster when many tasks share the client, and retries
    /// by itself.
    ///
    /// Do not wrap this call in a shorter timeout. You would lose the request's ID although the
    /// operation may still be executed, and submitting it again would execute it twice. Instead,
    /// set `deadline_ms` and call `retry` if the outcome is pending.
    ///
    /// # Errors
    /// Fails if the request could not be submitted, or if replicas disagree on its result. A
    /// rejected or pending request is reported as an outcome, not as an error.
    pub async fn submit(&self, operation: Operation) -> Result<SubmitResult, ClientError> {
        self.start(vec![operation]).finished().await
    }

    /// Submits one operation with these bytes and waits for its outcome. See [`Client::submit`].
    ///
    /// # Errors
    /// See [`Client::submit`].
    pub async fn submit_bytes(&self, payload: impl Into<Vec<u8>>) -> Result<SubmitResult, ClientError> {
        let payload = Blob::new(payload.into()).ok_or(SubmitError::TooLarge)?;
        self.submit(Operation { author: None, query: false, payload }).await
    }

    /// Submits the operations as one request with a single signature, without waiting for the
    /// outcome.
    #[must_use]
    pub fn start(&self, operations: Vec<Operation>) -> Submission {
        self.begin(Work::Operations(operations))
    }

    /// Like `start`, but `make` builds the operations once the request's nonce is known. Use this
    /// for operations with an author's signature, which covers the nonce.
    #[must_use]
    pub fn start_with(&self, make: impl FnOnce(Nonce) -> Vec<Operation> + Send + 'static) -> Submission {
        self.begin(Work::Make(Box::new(make)))
    }

    /// Submits a request that was already signed with this session's key, for example on another
    /// device or in an earlier run of the program. Does not wait for the outcome.
    #[must_use]
    pub fn start_signed(&self, request: Request) -> Submission {
        self.begin(Work::Signed(Box::new(request)))
    }

    pub(crate) fn begin(&self, work: Work) -> Submission {
        let (responder, finished) = oneshot::channel();
        match self.session {
            // If sending fails, `responder` is dropped, and the submission reports
            // `ClientError::Closed`.
            Some(session) => drop(self.commands.send(Command::Submit { session, work, responder })),
            None => drop(responder.send(Err(ClientError::NoIdentity))),
        }
        Submission(finished)
    }

    /// Retries a pending request with the same nonce and bytes. The request is never executed
    /// twice.
    ///
    /// # Errors
    /// Fails if the client does not know the request.
    pub async fn retry(&self, request_id: RequestId) -> Result<SubmitResult, ClientError> {
        self.ask(|responder| Command::Retry { request_id, responder }).await
    }

    /// Fetches and verifies the receipt for operation number `index` of a request.
    ///
    /// # Errors
    /// Fails if too few replicas return matching parts of the receipt before the deadline.
    pub async fn receipt(&self, request_id: RequestId, index: u32) -> Result<Receipt, ClientError> {
        self.receipt_with_payloads(request_id, index, Vec::new()).await
    }

    /// Like `receipt`, for an operation whose bytes the application conceals and that this client
    /// may not have submitted itself. One of `payloads` must be the operation's payload.
    ///
    /// # Errors
    /// See [`Client::receipt`].
    pub async fn receipt_with_payloads(
        &self,
        request_id: RequestId,
        index: u32,
        payloads: Vec<Vec<u8>>,
    ) -> Result<Receipt, ClientError> {
        self.ask(|responder| Command::Receipt { request_id, index, payloads, responder }).await
    }

    /// Fetches and verifies the receipt for the result at `position` in block `sequence`.
    ///
    /// # Errors
    /// Fails if too few replicas return matching parts of the receipt before the deadline.
    /// Fails with [`ClientError::StreamGone`] if the replicas no longer store the block.
    pub async fn receipt_at(&self, sequence: Sequence, position: u32) -> Result<Receipt, ClientError> {
        self.receipt_at_with_payloads(sequence, position, Vec::new()).await
    }

    /// Like `receipt_at`, for an operation whose bytes the application conceals. Replicas prove the
    /// position of such an operation but do not return its bytes, so one of `payloads` must be its
    /// payload.
    ///
    /// # Errors
    /// Fails like [`Client::receipt_at`], and also if none of `payloads` matches the operation.
    pub async fn receipt_at_with_payloads(
        &self,
        sequence: Sequence,
        position: u32,
        payloads: Vec<Vec<u8>>,
    ) -> Result<Receipt, ClientError> {
        let receipt = self.ask(|responder| Command::ReceiptAt { sequence, position, payloads, responder });
        tokio::select! {
            biased;
            receipt = receipt => receipt,
            oldest = self.until_forgotten(sequence) => Err(ClientError::StreamGone { oldest }),
        }
    }

    /// Streams the committed blocks starting at `from` (the first block is 1), and then new blocks
    /// as they commit. Some blocks are empty, because each new leader starts with an empty block.
    ///
    /// # Errors
    /// Fails if the client has shut down or already has a block stream.
    pub async fn follow(&self, from: Sequence) -> Result<BlockStream, ClientError> {
        let (sender, blocks) = mpsc::unbounded_channel();
        let id = self.ask(|responder| Command::Follow { from, blocks: sender, responder }).await?;
        Ok(BlockStream { id, blocks, commands: self.commands.downgrade() })
    }

    /// Fetches one replica's `status` or `evidence` report as JSON. The report is not verified, so
    /// a lying replica can falsify it.
    ///
    /// # Errors
    /// Fails if the replica does not respond.
    pub async fn inspect(&self, replica: ReplicaId, what: &str) -> Result<String, ClientError> {
        self.report(replica, |responder| Command::Inspect { replica, what: what.into(), responder }).await
    }

    /// Makes a replica of a demo cluster lie, or stop lying with `honest`.
    ///
    /// # Errors
    /// Fails if the replica does not respond or refuses.
    pub async fn set_behaviour(&self, replica: ReplicaId, behaviour: &str) -> Result<(), ClientError> {
        let command = |responder| Command::Behave { replica, behaviour: behaviour.to_owned(), responder };
        let refusal = self.report(replica, command).await?;
        if refusal.is_empty() { Ok(()) } else { Err(ClientError::Refused { replica, reason: refusal }) }
    }

    /// Returns the state of the connection to each replica.
    ///
    /// # Errors
    /// Fails if the client has shut down.
    pub async fn connections(&self) -> Result<Vec<ConnectionState>, ClientError> {
        self.ask(|responder| Command::Links { responder }).await
    }

    /// Returns true if more replicas than could be lying have answered "busy" since a request last
    /// got an outcome.
    #[doc(hidden)]
    pub async fn is_told_busy(&self) -> bool {
        self.ask(|responder| Command::IsToldBusy { responder }).await.unwrap_or(false)
    }

    /// Returns true if this client's requests have made no progress for a while.
    #[doc(hidden)]
    pub async fn is_stalled(&self) -> bool {
        self.ask(|responder| Command::IsStalled { responder }).await.unwrap_or(false)
    }

    pub(crate) async fn report(
        &self,
        replica: ReplicaId,
        command: impl Fn(Responder<String>) -> Command,
    ) -> Result<String, ClientError> {
        let asking = async {
            let grace = || self.timeouts.connect_grace.max(self.round_trip() * GRACE_ROUND_TRIPS);
            let mut changes = self.reachability.0.clone();
            let mut responder = self.ask(&command).await;
            while matches!(responder, Err(ClientError::Unreachable { .. }))
                && let Some(left) = grace().checked_sub(self.since.elapsed())
            {
                let _ = tokio::time::timeout(left, changes.changed()).await;
                responder = self.ask(&command).await;
            }
            responder
        };
        tokio::time::timeout(self.timeouts.report, asking).await.unwrap_or_else(|_| {
            let details = format!("no response within {} s", self.timeouts.report.as_secs_f32());
            Err(ClientError::Unreachable { replica, details })
        })
    }

    pub(crate) fn send<T>(
        &self,
        command: impl FnOnce(Responder<T>) -> Command,
    ) -> oneshot::Receiver<Result<T, ClientError>> {
        let (responder, receiver) = oneshot::channel();
        // If sending fails, `responder` is dropped, which the receiver sees as a closed channel.
        drop(self.commands.send(command(responder)));
        receiver
    }

    pub(crate) async fn ask<T>(
        &self,
        command: impl FnOnce(Responder<T>) -> Command,
    ) -> Result<T, ClientError> {
        self.send(command).await.unwrap_or(Err(ClientError::Closed))
    }
}

fn too_few_reachable(links: &[ConnectionState], reached: usize, needed: usize) -> ClientError {
    let details: Vec<String> = links
        .iter()
        .filter(|link| !link.up)
        .map(|link| {
            format!("replica {}: {}", link.replica, link.last_error.as_deref().unwrap_or("no response yet"))
        })
        .collect();
    let remedy = match ConnectionState::upgrade_advice(links) {
        Some(advice) => format!("The releases differ: {advice}"),
        None => "Start the offline replicas. If they were replaced or have moved, get the current \
             committee file from a current member"
            .into(),
    };
    ClientError::TooFewReachable {
        reached,
        needed,
        details: format!("{remedy}. Details: {}", details.join("; ")),
    }
}
