//! Admits requests to the store, and runs the tasks that forward, submit and delete them.

use super::each_peer::{members, to_each_peer};
use super::{Policy, Record, Refusal, Store};
use futures_util::FutureExt as _;
use outvote_node::extension::{Connection, is_reachable};
use outvote_node::{ExecutedBlocks, NodeHandle};
use outvote_types::nested::is_nested;
use outvote_types::{ReplicaId, Request, decode, encode};
use std::collections::BTreeSet;
use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Mutex, MutexGuard, mpsc, watch};
use tokio::time::{Instant, sleep, sleep_until};

/// The pause before another connection to a peer, and before another round of submissions.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// The first pause before a peer gets all requests again. It may have refused some while it was
/// catching up. The pause doubles for as long as the store does not change.
const RESEND_PAUSE_MIN: Duration = Duration::from_secs(60);
const RESEND_PAUSE_MAX: Duration = Duration::from_secs(3_600);
/// How often to check whether the quorum is back, which causes no traffic.
const QUORUM_POLL: Duration = Duration::from_millis(250);
/// How often a forwarded request is tried again while this replica replays its log.
const UNAVAILABLE_RETRIES: usize = 5;
/// B3: the pause between two searches for executed requests.
const PRUNE_PAUSE: Duration = Duration::from_millis(100);
/// U10: a request that fails for this long, although a quorum is reachable, is passed over.
const PATIENCE: Duration = Duration::from_secs(30);

/// One replica's unconfirmed requests, and the tasks that work on them.
pub struct Carrier<P: Policy> {
    handle: NodeHandle,
    policy: P,
    store: Arc<Mutex<Store<P::Subject>>>,
    /// The number of stored requests, which is sent again after every change.
    count: watch::Sender<usize>,
    version: watch::Sender<u64>,
}

impl<P: Policy> Carrier<P> {
    /// Loads the requests in `directory`, which is created with the first one.
    pub fn open(handle: &NodeHandle, directory: PathBuf, policy: P) -> Self {
        let store = Store::open(directory, handle.committee().committee.cluster_id(), P::subject);
        Self {
            handle: handle.clone(),
            policy,
            count: watch::Sender::new(store.count()),
            version: watch::Sender::new(0),
            store: Arc::new(Mutex::new(store)),
        }
    }

    /// Forwards, submits and deletes the requests until the node stops. `forwarded` has the
    /// messages of the other replicas' carriers.
    pub async fn run(&self, forwarded: mpsc::Receiver<Vec<u8>>) {
        tokio::select! {
            () = self.follow_blocks(self.handle.executed()) => {}
            () = self.receive_forwarded(forwarded) => {}
            () = to_each_peer(&self.handle, |peer| self.forward_to(peer)) => {}
            () = self.submit() => {}
        }
    }

    /// Returns the handle of this carrier's replica.
    pub const fn handle(&self) -> &NodeHandle {
        &self.handle
    }

    /// Returns the policy that was passed to [`open`](Self::open).
    pub const fn policy(&self) -> &P {
        &self.policy
    }

    /// Locks the store for reading. No request is admitted until the guard is dropped.
    pub async fn store(&self) -> MutexGuard<'_, Store<P::Subject>> {
        self.store.lock().await
    }

    /// Returns a number that grows whenever a request is added, deleted or contradicted.
    pub fn versions(&self) -> watch::Receiver<u64> {
        self.version.subscribe()
    }

    /// U7: checks a request, and returns once it is on disk.
    ///
    /// # Errors
    /// Fails with the reason why the request was not stored.
    pub async fn admit(&self, request: Request) -> Result<(), Refusal<P::Error>> {
        if request.body.operations.len() != 1 || is_nested(&request) {
            return Err(Refusal::Malformed);
        }
        if self.store.lock().await.has(&request) {
            return Ok(());
        }
        // A replica outside the committee would never learn that the request was executed.
        self.handle.place().ok_or(Refusal::Unavailable)?;
        let admission = self.policy.check(&request).await?;
        let session = request.body.session;
        let next = self.handle.next_nonce(session).await.ok_or(Refusal::Unavailable)?;
        let copy = request.clone();
        let added =
            self.change(move |store| store.add(copy, admission, next)).await.ok_or(Refusal::Unavailable)?;
        let store = self.store.lock().await;
        if added.is_ok() {
            self.policy.on_stored(&request, admission, &store);
        } else if store
            .get(session, request.body.nonce)
            .is_some_and(|first| first.request.body != request.body)
        {
            self.policy.on_conflict(request);
            self.version.send_modify(|version| *version += 1);
        }
        added
    }

    /// Changes the store on a thread that may wait for the disk.
    async fn change<T: Send + 'static>(
        &self,
        change: impl FnOnce(&mut Store<P::Subject>) -> T + Send + 'static,
    ) -> Option<T> {
        let mut store = Arc::clone(&self.store).lock_owned().await;
        let count = self.count.clone();
        let version = self.version.clone();
        let changing = tokio::task::spawn_blocking(move || {
            let result = change(&mut store);
            if count.send_replace(store.count()) != store.count() {
                version.send_modify(|version| *version += 1);
            }
            result
        });
        changing.await.ok()
    }

    async fn until_any_is_stored(&self) {
        // This cannot fail, because the carrier itself holds the sender.
        let _ = self.count.subscribe().wait_for(|count| *count > 0).await;
    }

    async fn follow_blocks(&self, mut blocks: ExecutedBlocks) {
        while blocks.next().await.is_some() {
            if *self.count.borrow() > 0 {
                sleep(PRUNE_PAUSE).await;
                while blocks.next().now_or_never().flatten().is_some() {}
                self.prune().await;
            }
        }
    }

    async fn prune(&self) {
        let sessions = self.store.lock().await.sessions();
        for session in sessions {
            if let Some(next) = self.handle().next_nonce(session).await {
                self.change(move |store| store.remove_below(session, next)).await;
            }
        }
    }

    async fn receive_forwarded(&self, mut forwarded: mpsc::Receiver<Vec<u8>>) {
        while let Some(bytes) = forwarded.recv().await {
            let Ok(request) = decode::<Request>(&bytes) else { continue };
            for _ in 0..UNAVAILABLE_RETRIES {
                if !matches!(self.admit(request.clone()).await, Err(Refusal::Unavailable)) {
                    break;
                }
                sleep(RETRY_PAUSE).await;
            }
        }
        // Another carrier already receives this node's forwarded requests.
        std::future::pending().await
    }

    /// U9: forwards the stored requests to another member of the current committee.
    async fn forward_to(&self, peer: ReplicaId) {
        let mut pause = RESEND_PAUSE_MIN;
        loop {
            self.until_any_is_stored().await;
            if let Some(passed) = self.run_connection(peer, pause).await {
                pause = passed.saturating_mul(2).min(RESEND_PAUSE_MAX);
            } else {
                pause = RESEND_PAUSE_MIN;
                sleep(RETRY_PAUSE).await;
            }
        }
    }

    /// Sends all stored requests, and then each new one, until `pause` has passed. A change of the
    /// store shortens the pause. Returns the pause that applied, or `None` if the connection fails.
    async fn run_connection(&self, peer: ReplicaId, mut pause: Duration) -> Option<Duration> {
        let mut connection = Connection::open(self.handle(), peer).await?;
        let mut changes = self.count.subscribe();
        let mut order = 0;
        let mut end = Instant::now() + pause;
        loop {
            let records = self.store.lock().await.since(order);
            for record in records {
                connection.send(encode(&record.request)).await.ok()?;
                order = record.order.saturating_add(1);
            }
            tokio::select! {
                changed = changes.changed() => changed.ok()?,
                () = connection.closed() => return None,
                () = sleep_until(end) => return Some(pause),
            }
            pause = RESEND_PAUSE_MIN;
            end = end.min(Instant::now() + pause);
        }
    }

    /// U10: submits the stored requests one at a time, which keeps the order of a conversation.
    async fn submit(&self) {
        loop {
            self.until_any_is_stored().await;
            self.prune().await;
            let records = self.store.lock().await.since(0);
            let mut stuck = BTreeSet::new();
            // No other requests can open or close this submitter's sessions.
            let mut submitter = None;
            for record in records {
                let (session, _) = record.name();
                if !stuck.contains(&session) && !self.execute(&record, &mut submitter).await {
                    stuck.insert(session);
                }
            }
            sleep(RETRY_PAUSE).await;
        }
    }

    /// Submits a request until it is executed. Returns false if it fails although the cluster
    /// works. Giving up any earlier would put several devices' requests into the leader's pool.
    async fn execute(&self, record: &Record, submitter: &mut Option<P::Submitter>) -> bool {
        let (session, nonce) = record.name();
        let mut lacked_quorum_at = Instant::now();
        while self.store.lock().await.has(&record.request) {
            if !self.reaches_quorum() && self.handle().place().is_some() {
                // The submitter's client would dial the offline replicas all night.
                *submitter = None;
                sleep(QUORUM_POLL).await;
                lacked_quorum_at = Instant::now();
                continue;
            }
            let submitter = submitter.get_or_insert_with(|| self.policy.submitter());
            let block = *self.handle.last_executed().borrow();
            if self.policy.submit(submitter, record.request.clone()).await {
                // A replica that has left the committee executes no more blocks.
                if self.handle().place().is_none() {
                    self.change(move |store| store.remove_below(session, nonce.next())).await;
                }
                return true;
            }
            if self.handle().next_nonce(session).await.is_some_and(|next| next > nonce) {
                return true;
            }
            if !self.reaches_quorum() {
                lacked_quorum_at = Instant::now();
            } else if *self.handle.last_executed().borrow() > block || lacked_quorum_at.elapsed() > PATIENCE {
                return false;
            }
            sleep(RETRY_PAUSE).await;
        }
        true
    }

    fn reaches_quorum(&self) -> bool {
        let reached = members(self.handle()).filter(|id| is_reachable(self.handle(), *id)).count();
        self.handle().committee().committee.quorum().is_ok_and(|sizes| reached >= sizes.quorum())
    }
}

impl<P: Policy> fmt::Debug for Carrier<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Carrier").field("count", &*self.count.borrow()).finish_non_exhaustive()
    }
}
