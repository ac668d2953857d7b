//! Admits read marks, lists them, and runs the tasks that forward and save them.

use super::forwarding::forward;
use super::rate_limit::RateLimit;
use super::store::{Record, Store};
use crate::registration::READ_MARKS;
use crate::wall_clock::wall;
use outvote::NodeHandle;
use outvote::unstable::local::read_state;
use outvote_chat_core::Mark;
use outvote_chat_core::readers::{group_of, is_by_device, is_by_reader, shares_in};
use outvote_chat_core::subscriptions::user_of;
use outvote_sdk::keys::Signature;
use outvote_sdk::protocol::Domain;
use outvote_sdk::{Digest, PublicKey};
use outvote_util::fs;
use std::io::ErrorKind;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use tokio::sync::{broadcast, mpsc, watch};
use tokio::time::sleep;

/// U30: how far a mark's time can be ahead. A device whose clock was wrong must recover.
const AHEAD_US_MAX: u64 = 24 * 3600 * 1_000_000;
/// The number of marks that a caller gets at once.
const LISTED_MAX: usize = 1024;
/// The number of marks that wait for the event streams.
const NEW_MARKS_MAX: usize = 256;
/// The pause between two writes of the file. It grows with the file, so the disk's load is bounded.
const SAVE_PAUSE: Duration = Duration::from_secs(5);
const SAVE_PAUSE_PER_MARK: Duration = Duration::from_millis(5);
/// The pause before a forwarded mark is tried again, and how often, while the log is replayed.
const UNAVAILABLE_PAUSE: Duration = Duration::from_secs(1);
const UNAVAILABLE_RETRIES: usize = 5;

/// The reason why a mark was not stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Refusal {
    BadSignature,
    NotADevice,
    NoSuchRoom,
    WrongTime,
    Busy,
    /// The replica's state cannot be read at the moment.
    Unavailable,
}

/// A mark that has just arrived.
#[derive(Clone, Debug)]
pub(crate) struct NewMark {
    pub(crate) record: Arc<Record>,
    /// U32: false if only the user's own devices may see it.
    pub(crate) is_for_members: bool,
}

/// One replica's read marks.
pub(crate) struct Marks {
    handle: NodeHandle,
    cluster: Digest,
    store: Mutex<(Store, RateLimit)>,
    changes: watch::Sender<()>,
    new_marks: broadcast::Sender<NewMark>,
}

impl Marks {
    /// Loads the saved marks, and starts the tasks, which end when the node stops.
    pub(crate) fn start(handle: &NodeHandle, forwarded: mpsc::Receiver<Vec<u8>>) -> Arc<Self> {
        let cluster = handle.committee().committee.cluster_id();
        let path = READ_MARKS.path(handle.home());
        let marks = Arc::new(Self {
            handle: handle.clone(),
            cluster,
            store: Mutex::new((load(&path, cluster), RateLimit::default())),
            changes: watch::Sender::new(()),
            new_marks: broadcast::Sender::new(NEW_MARKS_MAX),
        });
        let task = Arc::clone(&marks);
        let changes = marks.changes();
        let mut blocks = handle.executed();
        tokio::spawn(async move {
            tokio::select! {
                () = async { while blocks.next().await.is_some() {} } => {}
                () = task.receive(forwarded) => {}
                () = forward(&task) => {}
                () = task.save(&path, changes) => {}
            }
        });
        marks
    }

    pub(crate) const fn handle(&self) -> &NodeHandle {
        &self.handle
    }

    pub(crate) fn new_marks(&self) -> broadcast::Receiver<NewMark> {
        self.new_marks.subscribe()
    }

    pub(super) fn changes(&self) -> watch::Receiver<()> {
        self.changes.subscribe()
    }

    pub(super) fn since(&self, order: u64) -> (Vec<Arc<Record>>, u64) {
        self.lock().0.since(order)
    }

    fn lock(&self) -> MutexGuard<'_, (Store, RateLimit)> {
        self.store.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// U30: checks and stores a mark from a client.
    pub(crate) async fn admit(&self, signed: &[u8]) -> Result<(), Refusal> {
        self.admit_from(signed, true).await
    }

    async fn admit_from(&self, signed: &[u8], is_from_client: bool) -> Result<(), Refusal> {
        let mark = Mark::verify(signed, &Domain::clients(&self.cluster)).ok_or(Refusal::BadSignature)?;
        let signature = Signature(*signed.last_chunk().ok_or(Refusal::BadSignature)?);
        if mark.time.0 > wall().0.saturating_add(AHEAD_US_MAX) {
            return Err(Refusal::WrongTime);
        }
        // A replayed mark costs no lookup.
        if !self.lock().0.is_new(&mark) {
            return Ok(());
        }
        let lookup = read_state(&self.handle, move |state| {
            let group = group_of(&mark.user, state).filter(|_| is_by_device(&mark, state));
            let group = group.ok_or(Refusal::NotADevice)?;
            if !is_by_reader(&mark, state) {
                return Err(Refusal::NoSuchRoom);
            }
            let is_for_members = mark.is_shared && shares_in(&mark.user, &mark.room, state);
            let record = Arc::new(Record { mark, signature, group, is_from_client });
            Ok(NewMark { record, is_for_members })
        });
        self.insert(lookup.await.ok_or(Refusal::Unavailable)??)
    }

    fn insert(&self, new: NewMark) -> Result<(), Refusal> {
        let mut guard = self.lock();
        let (store, limit) = &mut *guard;
        // A replayed mark does not count, so nobody can use up another user's allowance.
        if !store.is_new(&new.record.mark) {
            return Ok(());
        }
        let is_within_limit = limit.admit(Instant::now(), new.record.mark.user, new.record.group);
        // A peer may send all of its marks at once. They are stored, but not all are announced.
        if !is_within_limit && new.record.is_from_client {
            return Err(Refusal::Busy);
        }
        store.insert(Arc::clone(&new.record));
        drop(guard);
        self.changes.send_replace(());
        if is_within_limit {
            // Sending fails only if nobody listens.
            let _ = self.new_marks.send(new);
        }
        Ok(())
    }

    /// U32: returns the signed marks that the user of this device may see in a room, or that
    /// user's own marks in all rooms.
    pub(crate) async fn shown_to(&self, device: PublicKey, room: Option<&str>) -> Option<Vec<Vec<u8>>> {
        let caller = read_state(&self.handle, move |state| {
            let user = user_of(&device, state)?;
            Some((user, group_of(&user, state)?))
        });
        let Some((user, group)) = caller.await? else { return Some(Vec::new()) };
        let mut records = match room {
            Some(room) => self.lock().0.in_room(room),
            None => self.lock().0.of_group(&group),
        };
        records.retain(|record| record.mark.user == user || (room.is_some() && record.mark.is_shared));
        // The lookups below run between blocks, so their number must be small.
        records.truncate(LISTED_MAX);
        let room = room.map(str::to_owned);
        let listing = read_state(&self.handle, move |state| {
            let sees_others = room.is_some_and(|room| shares_in(&user, &room, state));
            let is_shown = |mark: &Mark| {
                (mark.user == user || (sees_others && shares_in(&mark.user, &mark.room, state)))
                    && is_by_device(mark, state)
            };
            let shown = records.iter().filter(|record| is_shown(&record.mark));
            shown.map(|record| record.signed()).collect()
        });
        listing.await
    }

    async fn receive(&self, mut forwarded: mpsc::Receiver<Vec<u8>>) {
        while let Some(signed) = forwarded.recv().await {
            for _ in 0..UNAVAILABLE_RETRIES {
                if self.admit_from(&signed, false).await != Err(Refusal::Unavailable) {
                    break;
                }
                sleep(UNAVAILABLE_PAUSE).await;
            }
        }
        // Another service already receives this node's forwarded messages.
        std::future::pending().await
    }

    async fn save(&self, path: &Path, mut changes: watch::Receiver<()>) {
        let mut has_failed = false;
        while changes.changed().await.is_ok() {
            let (records, _) = self.since(0);
            let pause = SAVE_PAUSE_PER_MARK.saturating_mul(u32::try_from(records.len()).unwrap_or(u32::MAX));
            let target = path.to_owned();
            let cluster = self.cluster;
            let write = move || fs::atomic_file::replace(&target, &Store::encode(&records, cluster), 0o600);
            let Ok(written) = tokio::task::spawn_blocking(write).await else { return };
            if let Err(error) = &written
                && !has_failed
            {
                tracing::warn!(
                    "could not save the read marks in {}; check the disk: {error}",
                    path.display()
                );
            }
            has_failed = written.is_err();
            sleep(pause.max(SAVE_PAUSE)).await;
        }
    }
}

/// A file that cannot be read is reported and replaced, because the other replicas have its marks.
fn load(path: &Path, cluster: Digest) -> Store {
    let problem = match std::fs::read(path).map(|bytes| Store::decode(&bytes, cluster)) {
        Ok(Some(store)) => return store,
        Err(error) if error.kind() == ErrorKind::NotFound => return Store::default(),
        Ok(None) => "it is damaged".to_owned(),
        Err(error) => error.to_string(),
    };
    tracing::warn!(
        "ignoring {}, because {problem}; the other replicas resend their read marks",
        path.display()
    );
    Store::default()
}
