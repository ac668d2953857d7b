//! The ordinary client, connected when somebody first needs it, and shared by all browsers.

use super::error::from_client;
use axum::http::StatusCode;
use outvote_client::{Client, ClientError, CommitteeFile, Finished, SessionKey, Tunables};
use outvote_crypto::{Check, Sign, Verifier, Verify};
use outvote_node::{ApiError, NodeHandle, Report};
use outvote_types::{Domain, Origin, PublicKey, Request, Signature};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// Requests of browsers that wait for their outcome at most.
const WAITING_MAX: usize = 4096;
/// Sessions after which a fresh connection takes over: replicas watch a bounded number for each
/// connection.
const SESSIONS_PER_CLIENT_MAX: usize = 8192;
/// Signatures of a request that are checked in one go, in a few milliseconds: one may bring a
/// thousand, and all that is served here waits meanwhile, `/livez` included.
const CHECKED_AT_ONCE: usize = 64;
/// How long a first connection may take.
const CONNECT_PATIENCE: Duration = Duration::from_secs(5);

/// Everything that acts on the whole cluster for a browser.
#[derive(Clone)]
pub(crate) struct Gateway {
    handle: NodeHandle,
    /// A request with more to check takes turns with the others.
    verifier: Arc<tokio::sync::Mutex<Verifier>>,
    inner: Arc<Inner>,
    /// For requests that were executed already, which anybody may repeat who has seen them. A
    /// client takes a session to stand where the first of its requests does, so beside these the
    /// session's next one would be refused.
    repeated: Arc<Inner>,
    /// For questions alone. A replica reads nothing more of a connection that has many questions
    /// open, and anybody may ask.
    asking: Arc<Inner>,
    /// For the signed answers that anybody may ask for, which receipts are not to wait behind.
    reading: Arc<Inner>,
    /// For what all listeners get, which is to wait behind nobody's questions.
    telling: Arc<Inner>,
}

struct Inner {
    handle: NodeHandle,
    tunables: Tunables,
    client: tokio::sync::Mutex<Option<Connected>>,
    /// Requests that wait, by session: a session is closed when its last one is done.
    waiting: Mutex<BTreeMap<PublicKey, usize>>,
}

struct Connected {
    client: Client,
    sessions: usize,
}

/// The key of a session whose requests are signed in a browser. It is never asked to sign, and
/// could not.
struct SignedElsewhere(PublicKey);

impl Sign for SignedElsewhere {
    fn sign(&self, _: &[u8; 65]) -> Signature {
        // No replica accepts this one.
        Signature::default()
    }
    fn public_key(&self) -> PublicKey {
        self.0
    }
}

impl Gateway {
    pub(crate) fn new(handle: &NodeHandle) -> Self {
        let with = |tunables| Arc::new(Inner::new(handle.clone(), tunables));
        let inner = || with(Tunables::default());
        // A page that has waited for so long asks elsewhere.
        let hasty = || with(Tunables { deadline_ms: 2_000, query_patience_ms: 200, ..Tunables::default() });
        let (handle, verifier) = (handle.clone(), Arc::default());
        Self {
            handle,
            verifier,
            inner: inner(),
            repeated: inner(),
            asking: inner(),
            reading: hasty(),
            telling: hasty(),
        }
    }

    pub(crate) const fn handle(&self) -> &NodeHandle {
        &self.handle
    }

    pub(crate) fn committee(&self) -> &CommitteeFile {
        self.handle.committee()
    }

    /// The cluster as this replica sees it.
    pub(crate) fn report(&self) -> Report {
        self.handle.report()
    }

    /// Where the chat's numbering of blocks begins.
    pub(crate) fn origin(&self) -> Origin {
        self.handle.origin()
    }

    /// This replica's folder.
    pub(crate) fn home(&self) -> &Path {
        self.handle.home()
    }

    /// The client for questions.
    pub(crate) async fn client(&self) -> Result<Client, ApiError> {
        self.asking.client(false).await
    }

    /// The client for signed answers and statements that one page asks for.
    pub(crate) async fn client_for_one(&self) -> Result<Client, ApiError> {
        self.reading.client(false).await
    }

    /// The client for those that all listeners get.
    pub(crate) async fn client_for_all(&self) -> Result<Client, ApiError> {
        self.telling.client(false).await
    }

    /// Hands a browser's request in and waits for its outcome. Its signatures are checked here: a
    /// forged request must not take the nonce of a real one in the shared client.
    pub(crate) async fn submit(&self, request: Request) -> Result<(Client, Finished), ApiError> {
        self.check(&request).await?;
        let (session, nonce) = (request.body.session, request.body.nonce);
        let is_repeated = self.handle.next_nonce(session).await.is_some_and(|next| nonce < next);
        let inner = if is_repeated { &self.repeated } else { &self.inner };
        let mut turn = Turn::take(inner, session)?;
        loop {
            let client = inner.client(turn.is_first).await?;
            let signer: SessionKey = Arc::new(SignedElsewhere(session));
            let client = client.open(signer, Some(nonce)).await.map_err(|error| from_client(&error))?;
            turn.client = Some(client.clone());
            tokio::select! {
                biased;
                finished = client.start_signed(request.clone()).finished() => {
                    return Ok((client, finished.map_err(|error| from_client(&error))?));
                }
                // The next members get the same bytes, so it runs once.
                () = self.handle.until_after(client.committee().committee.epoch()) => {}
            }
        }
    }

    async fn check(&self, request: &Request) -> Result<(), ApiError> {
        if request.body.operations.is_empty() {
            return Err(ApiError::bad_input("the request has no operation", "put at least one into it"));
        }
        let domain = Domain::clients(&self.committee().committee.cluster_id());
        let checks: Vec<Check> = request
            .signatures(&domain)
            .map(|(key, bytes, signature)| Check { key, bytes, signature })
            .collect();
        // B3: after the first bad ones nothing more is looked at.
        for some in checks.chunks(CHECKED_AT_ONCE) {
            // A lock that is free gives no other task a turn.
            tokio::task::yield_now().await;
            let verifier = self.verifier.lock().await;
            let is_usable = some.iter().all(|check| Verify::is_usable_key(&*verifier, &check.key));
            if !is_usable || !verifier.verify_all(some).into_iter().all(|verdict| verdict) {
                return Err(bad_signature());
            }
        }
        Ok(())
    }
}

fn bad_signature() -> ApiError {
    let message = "a signature of the request does not hold";
    let hint = "sign for this cluster's client_domain, see /api/v1/cluster";
    ApiError::new(StatusCode::BAD_REQUEST, "bad-signature", message, hint)
}

impl Inner {
    fn new(handle: NodeHandle, tunables: Tunables) -> Self {
        Self { handle, tunables, client: tokio::sync::Mutex::new(None), waiting: Mutex::new(BTreeMap::new()) }
    }

    /// The client; `new_session` counts one more session of it.
    async fn client(&self, new_session: bool) -> Result<Client, ApiError> {
        let mut slot = self.client.lock().await;
        let committee = self.handle.committee();
        let is_worn = slot.as_ref().is_none_or(|connected| {
            connected.sessions >= SESSIONS_PER_CLIENT_MAX || connected.client.committee() != committee
        });
        if is_worn {
            let builder =
                Client::builder(committee.clone()).tunables(self.tunables).patience(CONNECT_PATIENCE);
            let client = builder.connect().await.map_err(|error| from_client(&error))?;
            *slot = Some(Connected { client, sessions: 0 });
        }
        let Some(connected) = slot.as_mut() else {
            return Err(from_client(&ClientError::Closed));
        };
        connected.sessions += usize::from(new_session);
        Ok(connected.client.clone())
    }
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    // A plain table, whole even if a holder panicked.
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// One request's place among those that wait; given back when it is dropped, as when the browser
/// hangs up.
struct Turn {
    inner: Arc<Inner>,
    session: PublicKey,
    is_first: bool,
    client: Option<Client>,
}

impl Turn {
    fn take(inner: &Arc<Inner>, session: PublicKey) -> Result<Self, ApiError> {
        let mut waiting = locked(&inner.waiting);
        if waiting.values().sum::<usize>() >= WAITING_MAX {
            let hint = "try again in a second, or hand the request to another replica";
            return Err(ApiError::new(
                StatusCode::TOO_MANY_REQUESTS,
                "busy",
                "too many requests wait here",
                hint,
            ));
        }
        let count = waiting.entry(session).or_default();
        *count += 1;
        let is_first = *count == 1;
        Ok(Self { inner: Arc::clone(inner), session, is_first, client: None })
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        let mut waiting = locked(&self.inner.waiting);
        if let Some(count) = waiting.get_mut(&self.session) {
            *count -= 1;
            if *count == 0 {
                waiting.remove(&self.session);
                // Under the lock, so that whoever takes the next turn of this session opens it
                // after this.
                if let Some(client) = self.client.take() {
                    client.close();
                }
            }
        }
    }
}
