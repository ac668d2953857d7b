//! Admits requests to the store, and runs the tasks that forward, submit and delete them.

use super::store::{Record, Refusal, Store};
use super::subject::Subject;
use crate::forwarded::{members, to_each_peer};
use crate::registration::UNCONFIRMED_REQUESTS;
use crate::wall_clock::wall;
use futures_util::FutureExt;
use outvote::NodeHandle;
use outvote::replica::{ApiError, ExecutedBlocks};
use outvote::unstable::local::{last_executed, read_state};
use outvote::unstable::messages::{Connection, is_reachable};
use outvote_chat_core::readers::may_read;
use outvote_chat_core::writers::{account_of, is_writer};
use outvote_operator::unstable::web::Gateway;
use outvote_sdk::PublicKey;
use outvote_sdk::client::untyped::Outcome;
use outvote_sdk::committee::ReplicaId;
use outvote_sdk::protocol::{Request, decode, encode};
use outvote_sdk::unstable::requests::is_nested;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Mutex, broadcast, mpsc, watch};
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
/// The number of hints that wait for the event streams.
const HINTS_MAX: usize = 256;

/// The news that a room has another message or withdrawal.
#[derive(Clone, Debug)]
pub(crate) struct Hint {
    pub(crate) room: Arc<str>,
    /// The new message, if it is shown to the room's readers.
    pub(crate) message: Option<Arc<StoredMessage>>,
}

/// What a push needs to know about an unconfirmed message.
#[derive(Debug)]
pub(crate) struct StoredMessage {
    /// The index of its withdrawal.
    pub(crate) name: u64,
    pub(crate) device: PublicKey,
    pub(crate) notify: Vec<PublicKey>,
}

/// One replica's unconfirmed requests.
pub(crate) struct Unconfirmed {
    /// Checks signatures, and never connects.
    gateway: Gateway,
    /// The timeout of the gateways that submit.
    timeout: Option<Duration>,
    store: Arc<Mutex<Store>>,
    /// The number of stored requests, which is sent again after every change.
    count: watch::Sender<usize>,
    hints: broadcast::Sender<Hint>,
}

impl Unconfirmed {
    /// Loads the stored requests, and starts the tasks, which end when the node stops.
    pub(crate) fn start(
        handle: &NodeHandle,
        timeout: Option<Duration>,
        forwarded: mpsc::Receiver<Vec<u8>>,
    ) -> Arc<Self> {
        let store =
            Store::open(UNCONFIRMED_REQUESTS.path(handle.home()), handle.committee().committee.cluster_id());
        let service = Arc::new(Self {
            gateway: Gateway::new(handle, timeout),
            timeout,
            count: watch::Sender::new(store.count()),
            store: Arc::new(Mutex::new(store)),
            hints: broadcast::Sender::new(HINTS_MAX),
        });
        let task = Arc::clone(&service);
        let blocks = handle.executed();
        tokio::spawn(async move {
            tokio::select! {
                () = task.follow_blocks(blocks) => {}
                () = task.receive_forwarded(forwarded) => {}
                () = to_each_peer(task.handle(), |peer| task.forward_to(peer)) => {}
                () = task.submit() => {}
            }
        });
        service
    }

    pub(crate) const fn handle(&self) -> &NodeHandle {
        self.gateway.handle()
    }

    pub(crate) fn hints(&self) -> broadcast::Receiver<Hint> {
        self.hints.subscribe()
    }

    /// U11: returns the encoded withdrawals and messages in the rooms that this user may read.
    pub(crate) async fn shown_to(&self, user: PublicKey) -> Option<Vec<Vec<u8>>> {
        let mut rooms = self.store.lock().await.rooms();
        if !rooms.is_empty() {
            let readable = read_state(self.handle(), move |state| {
                rooms.retain(|room| may_read(&user, room, state));
                rooms
            });
            rooms = readable.await?;
        }
        Some(self.store.lock().await.shown_in(&rooms).iter().map(|record| encode(&record.request)).collect())
    }

    /// U7: checks a request, and returns once it is on disk.
    pub(crate) async fn admit(&self, request: Request) -> Result<(), Refusal> {
        if request.body.operations.len() != 1 || is_nested(&request) {
            let hint = "sign each operation as a request of its own, in the flat form";
            let message = "an unconfirmed request cannot have this form";
            return Err(Refusal::Invalid(ApiError::bad_input(message, hint)));
        }
        if self.store.lock().await.has(&request) {
            return Ok(());
        }
        self.gateway.check(&request).await.map_err(Refusal::Invalid)?;
        let handle = self.handle();
        let device = request.body.session;
        // A replica outside the committee would never learn that the request was executed.
        handle.place().ok_or(Refusal::Unavailable)?;
        let subject = Subject::of(&request);
        let room = subject.as_ref().and_then(Subject::audience).map(Arc::<str>::from);
        let lookup = read_state(handle, move |state| {
            let room = room.filter(|room| is_writer(&device, room, wall(), state));
            (account_of(&device, state), room.map(|room| Hint { room, message: None }))
        });
        let (account, hint) = lookup.await.ok_or(Refusal::Unavailable)?;
        let account = account.ok_or(Refusal::NotADevice)?;
        let next = handle.next_nonce(device).await.ok_or(Refusal::Unavailable)?;
        let cluster = handle.committee().committee.cluster_id();
        let record = Record { cluster, order: 0, account, is_by_writer: hint.is_some(), request };
        let name = record.name();
        self.change(move |store| store.add(record, next)).await.ok_or(Refusal::Unavailable)??;
        let Some(mut hint) = hint else { return Ok(()) };
        if let Some(Subject::Message { room, index, notify }) = subject
            && self.store.lock().await.shown_in(&[room].into()).iter().any(|shown| shown.name() == name)
        {
            hint.message = Some(Arc::new(StoredMessage { name: index, device, notify }));
        }
        // Sending fails only if nobody listens.
        let _ = self.hints.send(hint);
        Ok(())
    }

    /// Changes the store on a thread that may wait for the disk.
    async fn change<T: Send + 'static>(
        &self,
        change: impl FnOnce(&mut Store) -> T + Send + 'static,
    ) -> Option<T> {
        let mut store = Arc::clone(&self.store).lock_owned().await;
        let count = self.count.clone();
        let changing = tokio::task::spawn_blocking(move || {
            let result = change(&mut store);
            count.send_replace(store.count());
            result
        });
        changing.await.ok()
    }

    async fn until_any_is_stored(&self) {
        // This cannot fail, because the service itself holds the sender.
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
        // Another service already receives this node's forwarded requests.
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
            // The browsers' requests cannot open or close this gateway's sessions.
            let mut gateway = None;
            for record in records {
                let (session, _) = record.name();
                if !stuck.contains(&session) && !self.execute(&record, &mut gateway).await {
                    stuck.insert(session);
                }
            }
            sleep(RETRY_PAUSE).await;
        }
    }

    /// Submits a request until it is executed. Returns false if it fails although the cluster
    /// works. Giving up any earlier would put several devices' requests into the leader's pool.
    async fn execute(&self, record: &Record, gateway: &mut Option<Gateway>) -> bool {
        let (session, nonce) = record.name();
        let mut lacked_quorum_at = Instant::now();
        while self.store.lock().await.has(&record.request) {
            if !self.reaches_quorum() && self.handle().place().is_some() {
                // The gateway's client would dial the offline replicas all night.
                *gateway = None;
                sleep(QUORUM_POLL).await;
                lacked_quorum_at = Instant::now();
                continue;
            }
            let gateway = gateway.get_or_insert_with(|| Gateway::new(self.handle(), self.timeout));
            let block = *last_executed(self.handle()).borrow();
            let finished = gateway.submit(record.request.clone()).await;
            if finished.is_ok_and(|(_, finished)| !matches!(finished.outcome, Outcome::Pending)) {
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
            } else if *last_executed(self.handle()).borrow() > block || lacked_quorum_at.elapsed() > PATIENCE
            {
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
