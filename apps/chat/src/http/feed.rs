//! Collects this replica's new messages and status changes once, and broadcasts them to all
//! listeners.
//!
//! Three tasks run: one follows executed blocks and reads the new messages of public rooms, one
//! follows the status report, and one broadcasts their output. No messages are read while there are
//! no listeners.
//!
//! A slow listener is disconnected rather than waited for, and its web app catches up from the
//! history after reconnecting. Blocks that this replica skipped through state transfer produce no
//! events. The web app notices the gap in its room list, and fetches the missing messages.

use super::authorization::LocalReader;
use super::changes::{Changed, Changes};
use super::messages;
use axum::body::Bytes;
use outvote::NodeHandle;
use outvote::replica::{ExecutedBlocks, Status};
use outvote_chat_core::MAX_PAGE;
use outvote_operator::unstable::web::listener_slots::{ListenerSlot, ListenerSlots};
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::Sequence;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::sync::{broadcast, mpsc, watch};
use tokio::time::{Instant, sleep_until};

/// The maximum number of events that are buffered for a slow listener (F-K12).
pub(super) const EVENTS_KEPT: usize = 4096;
/// An event occupies one more buffer slot for each multiple of this size, so that the buffer is
/// also bounded in bytes.
const EVENT_BYTES: usize = 8 << 10;
/// The capacity of the queue in front of the broadcasting task.
pub(super) const WAITING_MAX: usize = 1024;
/// Each broadcast costs one write per listener, whatever its size. The minimum interval between
/// broadcasts therefore grows by this much per listener, to 50 ms with 500 listeners.
const PAUSE_PER_LISTENER: Duration = Duration::from_micros(100);
/// The minimum interval between two status events.
pub(super) const REPORT_EVERY: Duration = Duration::from_millis(250);
/// The maximum number of rooms for which a feed remembers its position.
pub(super) const ROOMS_KNOWN_MAX: usize = 4096;

/// A notification that is broadcast to the tasks serving the event streams.
#[derive(Clone, Debug)]
pub(crate) enum Notification {
    /// Serialised events for all listeners.
    Events(Bytes),
    /// Serialised events for the readers of a public room, in a chat that requires an invitation.
    Messages { room: Arc<str>, events: Bytes },
    /// The event with the replicas' signed status statements, which quiet and idle listeners mostly
    /// skip. They `have_changed` if more than their clock readings differ from the previous ones.
    Statements { event: Bytes, have_changed: bool },
    /// Listeners must authenticate again, because a device list or the rules version may have
    /// changed.
    Reauthenticate,
    /// A private room has new entries, which its members must fetch themselves.
    Closed(Arc<str>),
    /// A room has a new unconfirmed message or withdrawal, which its readers must fetch themselves.
    Unconfirmed(crate::unconfirmed::Hint),
    /// A device has sent a read mark.
    Mark(crate::marks::NewMark),
    /// This user's profile has changed.
    Profile(PublicKey),
    /// A user has joined or left a room.
    Membership { room: Arc<str>, person: PublicKey, is_in: bool },
    /// Padding that follows a large event, so that the event occupies several buffer slots.
    Nothing,
}

impl Notification {
    /// Wraps the events of a public room. They are restricted to its readers if reading them needed
    /// the replica's signature.
    pub(super) fn of_room(room: &str, events: String, local_reader: &LocalReader) -> Self {
        Self::of_events(local_reader.signs_queries.then(|| room.into()), events.into())
    }

    fn of_events(room: Option<Arc<str>>, events: Bytes) -> Self {
        match room {
            Some(room) => Self::Messages { room, events },
            None => Self::Events(events),
        }
    }

    /// Returns the room that a listener must be able to read in order to learn of this.
    pub(super) fn room(&self) -> Option<Arc<str>> {
        match self {
            Self::Messages { room, .. } | Self::Closed(room) => Some(Arc::clone(room)),
            Self::Unconfirmed(hint) => Some(Arc::clone(&hint.room)),
            Self::Mark(new) => Some(new.record.mark.room.as_str().into()),
            Self::Events(_)
            | Self::Statements { .. }
            | Self::Reauthenticate
            | Self::Profile(_)
            | Self::Membership { .. }
            | Self::Nothing => None,
        }
    }
}

/// Formats a server-sent event. The JSON must not contain line breaks.
pub(crate) fn event(name: &str, json: &str) -> String {
    format!("event: {name}\ndata: {json}\n\n")
}

/// Broadcasts queued notifications in order, merging consecutive events that have the same
/// audience.
pub(super) async fn forward(
    mut notifier: mpsc::Receiver<Notification>,
    listeners: broadcast::Sender<Notification>,
) {
    let mut latest = Instant::now();
    while let Some(first) = notifier.recv().await {
        let count = u32::try_from(listeners.receiver_count()).unwrap_or(u32::MAX);
        sleep_until(latest + PAUSE_PER_LISTENER * count).await;
        latest = Instant::now();
        let mut next = Some(first);
        let mut batch = EventBatch::default();
        while let Some(notification) = next {
            match notification {
                Notification::Events(more) => batch.add(None, &more, &listeners),
                Notification::Messages { room, events } => batch.add(Some(room), &events, &listeners),
                other => {
                    batch.send(&listeners);
                    // Sending fails only if there are no listeners, which is fine.
                    let _ = listeners.send(other);
                }
            }
            next = notifier.try_recv().ok();
        }
        batch.send(&listeners);
    }
}

/// A buffer of consecutive events that have the same audience.
#[derive(Default)]
struct EventBatch {
    events: Vec<u8>,
    /// The room whose readers get the events, unless they are for everybody.
    room: Option<Arc<str>>,
}

impl EventBatch {
    fn add(&mut self, room: Option<Arc<str>>, more: &[u8], listeners: &broadcast::Sender<Notification>) {
        if room != self.room || self.events.len() >= EVENT_BYTES {
            self.send(listeners);
        }
        self.room = room;
        self.events.extend_from_slice(more);
    }

    /// Broadcasts the buffered events, if there are any.
    fn send(&mut self, listeners: &broadcast::Sender<Notification>) {
        if self.events.is_empty() {
            return;
        }
        let places = self.events.len() / EVENT_BYTES;
        let events = std::mem::take(&mut self.events).into();
        let _ = listeners.send(Notification::of_events(self.room.clone(), events));
        for _ in 0..places {
            let _ = listeners.send(Notification::Nothing);
        }
    }
}

/// A broadcast source of notifications, to which listeners subscribe.
#[derive(Clone)]
pub(crate) struct Feed {
    pub(crate) handle: NodeHandle,
    news: broadcast::Sender<Notification>,
    slots: Arc<Mutex<ListenerSlots>>,
}

/// One listener's subscription to a `Feed`.
pub(crate) struct Listener {
    news: broadcast::Receiver<Notification>,
    slot: ListenerSlot,
}

impl Listener {
    /// Waits for the next notification. Returns `None` if the listener fell behind, was evicted to
    /// make room for another, or the node has stopped.
    pub(crate) async fn next(&mut self) -> Option<Notification> {
        tokio::select! {
            notification = self.news.recv() => notification.ok(),
            _ = &mut self.slot => None,
        }
    }
}

impl Feed {
    /// Starts the feed's background tasks, which end when the node stops.
    pub(crate) fn start(handle: &NodeHandle) -> Self {
        let (news, _) = broadcast::channel(EVENTS_KEPT);
        let (notifier, waiting) = mpsc::channel(WAITING_MAX);
        let handle = handle.clone();
        let listeners = news.clone();
        let posts =
            Posts { handle: handle.clone(), notifier: notifier.clone(), listeners, next: BTreeMap::new() };
        tokio::spawn(posts.follow(handle.executed()));
        tokio::spawn(follow_reports(handle.reports(), notifier));
        tokio::spawn(forward(waiting, news.clone()));
        Self { handle, news, slots: Arc::default() }
    }

    /// Returns a feed with a different broadcast channel, which shares this feed's listener limit.
    pub(super) fn with_channel(&self, news: broadcast::Sender<Notification>) -> Self {
        Self { news, ..self.clone() }
    }

    /// Subscribes a listener from this IP address. Returns `None` if the listener limit is reached.
    pub(crate) fn listen(&self, from: IpAddr) -> Option<Listener> {
        // Ignore lock poisoning: slots are taken and released one at a time, so the table stays
        // consistent.
        let slot = self.slots.lock().unwrap_or_else(PoisonError::into_inner).take(from)?;
        Some(Listener { news: self.news.subscribe(), slot })
    }
}

/// Formats a status report as an event, or returns an empty string if serialisation fails.
pub(crate) fn status_event(report: &Status) -> String {
    serde_json::to_string(report).map(|json| event("status", &json)).unwrap_or_default()
}

/// Formats the report's evidence of lying replicas as events, skipping the items in `known` and
/// adding the new ones to it.
pub(crate) fn evidence_events(report: &Status, known: &mut BTreeSet<String>) -> String {
    let fresh = report.evidence.iter().filter(|evidence| known.insert(evidence.id.to_hex()));
    fresh.filter_map(|proof| Some(event("evidence", &serde_json::to_string(proof).ok()?))).collect()
}

/// Turns status reports into events. It must not hold a `NodeHandle`, because the reports end only
/// when the last handle is dropped.
async fn follow_reports(mut reports: watch::Receiver<Status>, notifier: mpsc::Sender<Notification>) {
    let mut known = BTreeSet::new();
    while reports.changed().await.is_ok() {
        let report = reports.borrow_and_update().clone();
        let events = status_event(&report) + &evidence_events(&report, &mut known);
        // Ignore the error: the receiver lives as long as the web server does.
        let _ = notifier.send(Notification::Events(events.into())).await;
        tokio::time::sleep(REPORT_EVERY).await;
    }
}

/// The task that turns newly posted messages into events.
struct Posts {
    handle: NodeHandle,
    notifier: mpsc::Sender<Notification>,
    listeners: broadcast::Sender<Notification>,
    /// For each recently active room, the index of the next message to send to listeners.
    next: BTreeMap<String, u64>,
}

impl Posts {
    async fn follow(mut self, mut executed: ExecutedBlocks) {
        let mut changes = Changes::new(&self.handle);
        while let Some(block) = executed.next().await {
            if self.listeners.receiver_count() == 0 {
                self.next.clear();
                continue;
            }
            let mut changed = Changed::default();
            match block {
                Ok(block) => changes.read(&block, &mut changed).await,
                Err(_) => changed.miss(),
            }
            for notification in changed.news {
                self.broadcast(notification).await;
            }
            let known = self.next.keys().filter(|_| changed.is_partial);
            let mut rooms: BTreeMap<String, u32> = known.map(|room| (room.clone(), MAX_PAGE)).collect();
            for (room, written) in changed.rooms {
                if self.next.len() >= ROOMS_KNOWN_MAX && !self.next.contains_key(&room) {
                    self.next.clear();
                }
                // For a room that is not tracked yet, start at the block's first message.
                if let Some(first) = written.first {
                    self.next.entry(room.clone()).or_insert(first);
                }
                rooms.insert(room, written.count);
            }
            for (room, written) in rooms {
                self.read(room, written, changed.last).await;
            }
        }
    }

    async fn broadcast(&self, notification: Notification) {
        // Ignore the error: the receiver lives as long as the web server does.
        let _ = self.notifier.send(notification).await;
    }

    /// Reads a room's new entries and broadcasts them. If the room has no tracked position, no
    /// message was posted, so only the system notices among its last `written` entries are sent.
    async fn read(&mut self, room: String, written: u32, last: Option<Sequence>) {
        let known = self.next.get(&room).copied();
        let local_reader = LocalReader::of(&self.handle).await;
        let before = local_reader.bound(&room, last).await;
        let mut first = known;
        let mut limit = if known.is_some() { MAX_PAGE } else { written };
        loop {
            let after = first.map(|first| first.wrapping_sub(1));
            let page = messages::page(&local_reader, &room, before, after, limit, None).await;
            let Ok((messages, next_index)) = page else {
                // The room is private, or the replica cannot answer right now. Send a hint, so that
                // readers fetch the entries themselves.
                self.broadcast(Notification::Closed(Arc::from(room.as_str()))).await;
                self.next.remove(&room);
                return;
            };
            for message in messages.iter().filter(|message| known.is_some() || message.is_note()) {
                if let Ok(json) = serde_json::to_string(message) {
                    self.broadcast(Notification::of_room(&room, event("message", &json), &local_reader))
                        .await;
                }
            }
            let read = messages.last().map(|message| message.index + 1);
            first = read.or(first);
            limit = MAX_PAGE;
            if read.is_none_or(|read| read >= before.unwrap_or(next_index)) {
                break;
            }
        }
        self.next.insert(room, first.unwrap_or(0));
    }
}
