//! Forwards browsers' requests to the cluster through ordinary clients, which connect lazily and
//! are shared by all browsers.

use crate::error::{disk_full, from_client};
use axum::http::StatusCode;
use outvote_client::{
    Client, ClientConfig, ClientError, CommitteeFile, ExternalSigner, SessionKey, SubmitResult,
};
use outvote_crypto::{Check, KeyFileError, KeyPair, Verifier, Verify};
use outvote_node::{ApiError, NodeDir, NodeError, NodeHandle, Status};
use outvote_types::disk_budget::has_query;
use outvote_types::{Domain, Nonce, PublicKey, Request, SequenceOffset};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// The maximum number of browser requests that can wait for their outcome at once.
const WAITING_MAX: usize = 4096;
/// A client is replaced after this many sessions, because replicas track only a bounded number of
/// sessions per connection.
const SESSIONS_PER_CLIENT_MAX: usize = 8192;
/// How many signatures are verified before yielding, which takes a few milliseconds. A request can
/// have a thousand signatures, and verifying them blocks all other routes, including `/livez`.
const CHECKED_AT_ONCE: usize = 64;
/// How long a request waits while the disks are nearly full. A deletion is committed in this time.
const FULL_DISK_TIMEOUT: Duration = Duration::from_secs(3);
/// The timeout for a client's initial connection to the cluster.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a demo's first request waits for the remaining connections, and how often it looks.
const DEMO_CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
const DEMO_CONNECT_INTERVAL: Duration = Duration::from_millis(5);

/// Submits requests and queries to the whole cluster on behalf of browsers.
#[derive(Clone)]
pub struct Gateway {
    handle: NodeHandle,
    /// The shared signature verifier. A request with many signatures releases the lock between
    /// chunks, so that others can interleave.
    verifier: Arc<tokio::sync::Mutex<Verifier>>,
    inner: Arc<Inner>,
    /// The client for requests that were already executed, which anybody who has seen them can
    /// replay. A client takes a session's nonce from the first request that it sees, so a replay on
    /// the main client would make it reject the session's real next request.
    repeated: Arc<Inner>,
    /// The client for queries only. Anybody can send queries, and a replica stops reading from a
    /// connection that has many of them open, which would delay writes.
    asking: Arc<Inner>,
    /// The client for signed responses, which anybody can request. It is separate so that they do
    /// not delay receipts.
    reading: Arc<Inner>,
    /// The client for data that is broadcast to all listeners. It is separate so that individual
    /// queries do not delay it.
    broadcast_client: Arc<Inner>,
    /// The client that proves this replica's key. It sends no query or request of a browser.
    member: Arc<Inner>,
    /// If set, this replaces the default timeouts for responses of other replicas.
    timeout: Option<Duration>,
}

struct Inner {
    handle: NodeHandle,
    tunables: ClientConfig,
    timeout: Option<Duration>,
    proves_member_key: bool,
    client: tokio::sync::Mutex<Option<Connected>>,
    /// The number of pending requests per session. A session is closed when its last request
    /// finishes.
    waiting: Mutex<BTreeMap<PublicKey, usize>>,
}

struct Connected {
    client: Client,
    sessions: usize,
}

impl Gateway {
    /// Creates a gateway. `timeout` replaces the default timeouts for other replicas' responses.
    pub fn new(handle: &NodeHandle, timeout: Option<Duration>) -> Self {
        let with = |tunables| Arc::new(Inner::new(handle.clone(), tunables, timeout));
        let inner = || with(ClientConfig::default());
        // Use short timeouts, because after this long the web app tries another replica anyway.
        let short_timeouts =
            || with(ClientConfig { deadline_ms: 2_000, query_patience_ms: 200, ..ClientConfig::default() });
        let member = Arc::new(Inner {
            proves_member_key: handle.is_private(),
            ..Inner::new(handle.clone(), ClientConfig::default(), timeout)
        });
        let handle = handle.clone();
        let verifier = Arc::default();
        Self {
            handle,
            verifier,
            inner: inner(),
            repeated: inner(),
            asking: inner(),
            reading: short_timeouts(),
            broadcast_client: short_timeouts(),
            member,
            timeout,
        }
    }

    /// Returns how long a route waits for other replicas.
    pub fn timeout_or(&self, default: Duration) -> Duration {
        self.timeout.unwrap_or(default)
    }

    /// Returns the handle of the replica that serves the routes.
    pub const fn handle(&self) -> &NodeHandle {
        &self.handle
    }

    /// Returns the current committee.
    pub fn committee(&self) -> &CommitteeFile {
        self.handle.committee()
    }

    /// Returns this replica's status report on the cluster.
    pub fn report(&self) -> Status {
        self.handle.report()
    }

    /// Returns the point from which this cluster continues a predecessor's block numbers.
    pub fn origin(&self) -> SequenceOffset {
        self.handle.origin()
    }

    /// Returns the path of the replica directory.
    pub fn home(&self) -> &Path {
        self.handle.home()
    }

    /// Returns the client for queries.
    pub async fn client(&self) -> Result<Client, ApiError> {
        self.asking.client(false).await
    }

    /// Returns the client for the signed responses and status statements that a single browser
    /// requests.
    pub async fn request_client(&self) -> Result<Client, ApiError> {
        self.reading.client(false).await
    }

    /// Returns the client for the signed responses and status statements that are broadcast to all
    /// listeners.
    pub async fn broadcast_client(&self) -> Result<Client, ApiError> {
        self.broadcast_client.client(false).await
    }

    /// R16: returns the client to which the replicas of a private application show every receipt
    /// and nonce. The route that uses it must decide who may see them.
    pub async fn member_client(&self) -> Result<Client, ApiError> {
        self.member.client(false).await
    }

    /// Submits a browser's request and waits for its outcome. The signatures are verified first, so
    /// that a forged request cannot use up a genuine request's nonce in the shared client.
    pub async fn submit(&self, request: Request) -> Result<(Client, SubmitResult), ApiError> {
        self.check(&request).await?;
        if self.handle.turns_away(&request).await {
            return Err(too_many_strangers());
        }
        let session = request.body.session;
        let nonce = request.body.nonce;
        let is_repeated = self.handle.next_nonce(session).await.is_some_and(|next| nonce < next);
        let inner = if is_repeated { &self.repeated } else { &self.inner };
        let mut turn = PendingGuard::take(inner, session)?;
        loop {
            let client = inner.client(turn.is_first).await?;
            let signer: SessionKey = Arc::new(ExternalSigner(session));
            let client = client.open(signer, Some(nonce)).await.map_err(|error| from_client(&error))?;
            turn.client = Some(client.clone());
            tokio::select! {
                biased;
                finished = client.start_signed(request.clone()).finished() => {
                    return Ok((client, finished.map_err(|error| from_client(&error))?));
                }
                // The committee has changed. Resubmit the same bytes to the new one, so the request
                // still executes only once.
                () = self.handle.until_after(client.committee().committee.epoch()) => {}
                () = self.until_writes_are_refused() => return Err(disk_full()),
            }
        }
    }

    /// D29: replicas only answer "busy", which would not tell the user why the request waits.
    async fn until_writes_are_refused(&self) {
        loop {
            tokio::time::sleep(FULL_DISK_TIMEOUT).await;
            if self.handle.refuses_writes() {
                return;
            }
        }
    }

    /// Checks that a request has an operation and no ordered query, and that all its signatures are
    /// valid.
    pub async fn check(&self, request: &Request) -> Result<(), ApiError> {
        if request.body.operations.is_empty() {
            return Err(ApiError::bad_input("the request has no operation", "add at least one operation"));
        }
        if has_query(request) {
            // R14: replicas would leave the request pending.
            let hint = "send queries to /api/v1/answers, or upgrade the client";
            return Err(ApiError::bad_input("the request has an ordered query", hint));
        }
        let domain = Domain::clients(&self.committee().committee.cluster_id());
        let checks: Vec<Check> = request
            .signatures(&domain)
            .map(|(key, bytes, signature)| Check { key, bytes, signature })
            .collect();
        if are_valid(&self.verifier, &checks).await { Ok(()) } else { Err(bad_signature()) }
    }
}

/// Returns true if all signatures are valid. Other tasks can run between chunks of them.
async fn are_valid(verifier: &tokio::sync::Mutex<impl Verify>, checks: &[Check]) -> bool {
    // B3: stop at the first chunk that contains an invalid signature.
    for chunk in checks.chunks(CHECKED_AT_ONCE) {
        // Yield explicitly, because acquiring an uncontended lock does not let other tasks run.
        tokio::task::yield_now().await;
        let verifier = verifier.lock().await;
        let is_usable = chunk.iter().all(|check| verifier.is_usable_key(&check.key));
        if !is_usable || verifier.verify(chunk).contains(&false) {
            return false;
        }
    }
    true
}

fn too_many_strangers() -> ApiError {
    let message = "this key has no account, and too many requests from such keys were rejected recently";
    let hint = "use an invitation, or send the same request again later";
    ApiError::new(StatusCode::TOO_MANY_REQUESTS, "busy", message, hint)
}

fn bad_signature() -> ApiError {
    let message = "the request has an invalid signature";
    let hint = "sign with this cluster's client_domain, which /api/v1/cluster returns";
    ApiError::new(StatusCode::BAD_REQUEST, "bad-signature", message, hint)
}

impl Inner {
    fn new(handle: NodeHandle, mut tunables: ClientConfig, timeout: Option<Duration>) -> Self {
        if let Some(timeout) = timeout {
            tunables.deadline_ms = timeout.as_millis().try_into().unwrap_or(tunables.deadline_ms);
        }
        Self {
            handle,
            tunables,
            timeout,
            proves_member_key: false,
            client: tokio::sync::Mutex::new(None),
            waiting: Mutex::new(BTreeMap::new()),
        }
    }

    /// Returns the client, connecting or replacing it if necessary. If `new_session` is true, one
    /// more session counts towards its limit.
    async fn client(&self, new_session: bool) -> Result<Client, ApiError> {
        let mut slot = self.client.lock().await;
        let committee = self.handle.committee();
        let is_stale = slot.as_ref().is_none_or(|connected| {
            connected.sessions >= SESSIONS_PER_CLIENT_MAX || connected.client.committee() != committee
        });
        if is_stale {
            let builder = self.handle.client_builder().tunables(self.tunables);
            let builder = match self.timeout {
                Some(timeout) => builder.connect_timeout(timeout).report_timeout(timeout),
                None => builder.connect_timeout(CONNECT_TIMEOUT),
            };
            let mut client = builder.connect().await.map_err(|error| from_client(&error))?;
            if new_session && committee.committee.demo {
                let _ = tokio::time::timeout(DEMO_CONNECT_TIMEOUT, until_all_tried(&client)).await;
            }
            if self.proves_member_key
                && let Some(key) = consensus_key(self.handle.home())?
            {
                // The session sends no request, so its nonce is irrelevant.
                let opening = client.open(Arc::new(key), Some(Nonce(1))).await;
                client = opening.map_err(|error| from_client(&error))?;
            }
            *slot = Some(Connected { client, sessions: 0 });
        }
        let Some(connected) = slot.as_mut() else {
            return Err(from_client(&ClientError::Closed));
        };
        connected.sessions += usize::from(new_session);
        Ok(connected.client.clone())
    }
}

/// Waits until each connection is established or has failed. A demo shows its liar's replies, and a
/// replica replies only to a client that is connected.
async fn until_all_tried(client: &Client) {
    while let Ok(connections) = client.connections().await
        && connections.iter().any(|connection| !connection.up && connection.last_error.is_none())
    {
        tokio::time::sleep(DEMO_CONNECT_INTERVAL).await;
    }
}

/// Loads the replica's consensus key. Returns `None` if it is missing, because a replica that has
/// left the committee has deleted it.
fn consensus_key(home: &Path) -> Result<Option<KeyPair>, ApiError> {
    match NodeDir::new(home).keys() {
        Ok(keys) => Ok(Some(keys.consensus)),
        Err(NodeError::Key(KeyFileError::Missing { .. })) => Ok(None),
        // The cause names a path on the server, which browsers must not learn.
        Err(_) => Err(ApiError::unavailable(
            "this replica cannot read its keys",
            "use another replica. This replica's operator can find the cause with the `doctor` command",
        )),
    }
}

pub(crate) fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    // Ignore lock poisoning: the map stays consistent even if a holder panicked.
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A guard that counts a request as pending. Dropping it releases the slot, including when the
/// browser disconnects.
struct PendingGuard {
    inner: Arc<Inner>,
    session: PublicKey,
    is_first: bool,
    client: Option<Client>,
}

impl PendingGuard {
    fn take(inner: &Arc<Inner>, session: PublicKey) -> Result<Self, ApiError> {
        let mut waiting = locked(&inner.waiting);
        if waiting.values().sum::<usize>() >= WAITING_MAX {
            let hint = "try again in a second, or send the request to another replica";
            return Err(ApiError::new(
                StatusCode::TOO_MANY_REQUESTS,
                "busy",
                "too many requests are pending on this replica",
                hint,
            ));
        }
        let count = waiting.entry(session).or_default();
        *count += 1;
        let is_first = *count == 1;
        Ok(Self { inner: Arc::clone(inner), session, is_first, client: None })
    }
}

impl Drop for PendingGuard {
    fn drop(&mut self) {
        let mut waiting = locked(&self.inner.waiting);
        if let Some(count) = waiting.get_mut(&self.session) {
            *count -= 1;
            if *count == 0 {
                waiting.remove(&self.session);
                // Close the session while holding the lock, so that the session's next request
                // reopens it only afterwards.
                if let Some(client) = self.client.take() {
                    client.close();
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use outvote_crypto::{Ed25519, KeyPair, Sign};
    use std::cell::Cell;

    #[test]
    fn a_deleted_key_is_expected_but_a_damaged_one_is_reported() {
        let home = tempfile::tempdir().unwrap();
        assert!(matches!(consensus_key(home.path()), Ok(None)));
        let file = NodeDir::new(home.path()).consensus_key();
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();
        std::fs::write(file, "not a key").unwrap();
        assert!(consensus_key(home.path()).is_err_and(|error| error.code() == "unavailable"));
    }

    /// A real verifier that counts the signatures it is given.
    #[derive(Default)]
    struct CountingVerifier(Verifier, Cell<usize>);

    impl Verify for CountingVerifier {
        fn verify(&self, checks: &[Check]) -> Vec<bool> {
            self.1.set(self.1.get() + checks.len());
            self.0.verify(checks)
        }
        fn is_usable_key(&self, key: &PublicKey) -> bool {
            self.0.is_usable_key(key)
        }
    }

    // B3: the threads that check signatures also serve all other HTTP requests.
    #[tokio::test]
    async fn signature_checking_stops_at_the_first_bad_signature() {
        let signer = Ed25519::new(KeyPair::generate().unwrap());
        let signature = signer.sign(&[1; 65]);
        for (bad, expected) in [(0, CHECKED_AT_ONCE), (199, 200)] {
            let bytes = |index| [u8::from(index != bad); 65];
            let check = |index| Check { key: signer.public_key(), bytes: bytes(index), signature };
            let checks: Vec<Check> = (0..200).map(check).collect();
            let verifier = tokio::sync::Mutex::new(CountingVerifier::default());
            assert!(!are_valid(&verifier, &checks).await);
            assert_eq!(verifier.into_inner().1.get(), expected);
        }
    }
}
