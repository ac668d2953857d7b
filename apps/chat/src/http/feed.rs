//! What is new at this replica, gathered once for all who listen.
//!
//! Three tasks: one follows the executed blocks and reads the new messages of public rooms, one
//! follows the report, and one passes on what both find. Nothing is read while there is no
//! listener. A listener that does not keep up is disconnected, never waited for: its page catches
//! up from the history when it comes back. Blocks that this replica skipped, since it fetched the
//! state behind them, are told of by nobody: pages see in the list of rooms that they lack
//! something, and ask for it.

use super::changes::{Changed, Changes};
use super::door::Inside;
use super::messages;
use super::seats::{Seat, Seats};
use crate::question::MAX_PAGE;
use axum::body::Bytes;
use outvote_node::{ExecutedBlocks, NodeHandle, Report};
use outvote_types::{PublicKey, Sequence};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::sync::{broadcast, mpsc, watch};
use tokio::time::{Instant, sleep_until};

/// Events that wait for a slow listener at most (F-K12).
pub(super) const EVENTS_KEPT: usize = 4096;
/// A longer event takes the places of several: so what waits is bounded in bytes, too.
const EVENT_BYTES: usize = 8 << 10;
/// What waits to be passed on at most.
pub(super) const WAITING_MAX: usize = 1024;
/// To pass something on costs a write for each listener, however much it is. So each of them makes
/// the time between two writes this much longer: 50 ms where 500 listen.
const PAUSE_PER_LISTENER: Duration = Duration::from_micros(100);
/// The shortest time between two reports.
pub(super) const REPORT_EVERY: Duration = Duration::from_millis(250);
/// Rooms whose place is remembered at most.
pub(super) const ROOMS_KNOWN_MAX: usize = 4096;

/// Something new.
#[derive(Clone, Debug)]
pub(crate) enum News {
    /// Events for everybody, as they are written.
    Events(Bytes),
    /// The same for the people of a chat that takes an invitation.
    Lines(Bytes),
    /// The event with the members' statements, which idle listeners mostly skip.
    Statements(Bytes),
    /// Somebody may have lost the right to listen, or it takes another one now.
    Doubt,
    /// A closed room has new entries: its members ask for them.
    Closed(Arc<str>),
    /// Somebody is in this room now, or is not any more.
    Membership { room: Arc<str>, person: PublicKey, is_in: bool },
    /// Nothing: the event before this one is long.
    Nothing,
}

impl News {
    /// Events with what an open room said to this asker.
    pub(super) fn of_room(events: String, inside: &Inside) -> Self {
        if inside.vouches { Self::Lines(events.into()) } else { Self::Events(events.into()) }
    }
}

/// An event as it is written. JSON has no line ends.
pub(crate) fn event(name: &str, json: &str) -> String {
    format!("event: {name}\ndata: {json}\n\n")
}

/// Passes on what is new, in its order, and events for the same listeners together.
pub(super) async fn pass_on(mut told: mpsc::Receiver<News>, listeners: broadcast::Sender<News>) {
    let mut latest = Instant::now();
    while let Some(first) = told.recv().await {
        let count = u32::try_from(listeners.receiver_count()).unwrap_or(u32::MAX);
        sleep_until(latest + PAUSE_PER_LISTENER * count).await;
        latest = Instant::now();
        let (mut next, mut together) = (Some(first), Together::default());
        while let Some(news) = next {
            match news {
                News::Events(more) => together.add(false, &more, &listeners),
                News::Lines(more) => together.add(true, &more, &listeners),
                other => {
                    together.send(&listeners);
                    // To have no listener is no failure.
                    let _ = listeners.send(other);
                }
            }
            next = told.try_recv().ok();
        }
        together.send(&listeners);
    }
}

/// Events for the same listeners.
#[derive(Default)]
struct Together {
    events: Vec<u8>,
    are_lines: bool,
}

impl Together {
    fn add(&mut self, are_lines: bool, more: &[u8], listeners: &broadcast::Sender<News>) {
        if are_lines != self.are_lines || self.events.len() >= EVENT_BYTES {
            self.send(listeners);
        }
        self.are_lines = are_lines;
        self.events.extend_from_slice(more);
    }

    /// Sends them, if there are any.
    fn send(&mut self, listeners: &broadcast::Sender<News>) {
        if self.events.is_empty() {
            return;
        }
        let places = self.events.len() / EVENT_BYTES;
        let events = std::mem::take(&mut self.events).into();
        let _ = listeners.send(if self.are_lines { News::Lines(events) } else { News::Events(events) });
        for _ in 0..places {
            let _ = listeners.send(News::Nothing);
        }
    }
}

/// Where news is to be had.
#[derive(Clone)]
pub(crate) struct Feed {
    pub(crate) handle: NodeHandle,
    news: broadcast::Sender<News>,
    seats: Arc<Mutex<Seats>>,
}

/// Somebody who listens.
pub(crate) struct Listener {
    news: broadcast::Receiver<News>,
    seat: Seat,
}

impl Listener {
    /// What is new. `None` for one that fell behind, or whose place somebody else has, and where
    /// the node stops.
    pub(crate) async fn next(&mut self) -> Option<News> {
        tokio::select! {
            news = self.news.recv() => news.ok(),
            _ = &mut self.seat => None,
        }
    }
}

impl Feed {
    /// Starts the tasks; they end with the node.
    pub(crate) fn start(handle: &NodeHandle) -> Self {
        let (news, _) = broadcast::channel(EVENTS_KEPT);
        let (told, waiting) = mpsc::channel(WAITING_MAX);
        let (handle, listeners) = (handle.clone(), news.clone());
        let posts = Posts { handle: handle.clone(), told: told.clone(), listeners, next: BTreeMap::new() };
        tokio::spawn(posts.follow(handle.executed()));
        tokio::spawn(follow_reports(handle.reports(), told));
        tokio::spawn(pass_on(waiting, news.clone()));
        Self { handle, news, seats: Arc::default() }
    }

    /// Other news for those who take the same places.
    pub(super) fn with_news(&self, news: broadcast::Sender<News>) -> Self {
        Self { news, ..self.clone() }
    }

    /// A place to listen for somebody from there, if there is one.
    pub(crate) fn listen(&self, from: IpAddr) -> Option<Listener> {
        // Places are taken and given up one at a time: whole whatever a holder did.
        let seat = self.seats.lock().unwrap_or_else(PoisonError::into_inner).take(from)?;
        Some(Listener { news: self.news.subscribe(), seat })
    }
}

/// A report as an event; none where it cannot be written.
pub(crate) fn status_event(report: &Report) -> String {
    serde_json::to_string(report).map(|json| event("status", &json)).unwrap_or_default()
}

/// The proofs of a report that are not in `known`, as events.
pub(crate) fn evidence_events(report: &Report, known: &mut BTreeSet<String>) -> String {
    let fresh = report.evidence.iter().filter(|evidence| known.insert(evidence.id.clone()));
    fresh.filter_map(|proof| Some(event("evidence", &serde_json::to_string(proof).ok()?))).collect()
}

/// Holds no handle: with the last one the reports end.
async fn follow_reports(mut reports: watch::Receiver<Report>, told: mpsc::Sender<News>) {
    let mut known = BTreeSet::new();
    while reports.changed().await.is_ok() {
        let report = reports.borrow_and_update().clone();
        let events = status_event(&report) + &evidence_events(&report, &mut known);
        // It is taken for as long as there is a page to be had.
        let _ = told.send(News::Events(events.into())).await;
        tokio::time::sleep(REPORT_EVERY).await;
    }
}

/// Follows what is posted.
struct Posts {
    handle: NodeHandle,
    told: mpsc::Sender<News>,
    listeners: broadcast::Sender<News>,
    /// For each room that was heard of: the index of the next message that listeners have not got.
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
            for news in changed.news {
                self.tell(news).await;
            }
            let known = self.next.keys().filter(|_| changed.is_partial);
            let mut rooms: BTreeMap<String, u32> = known.map(|room| (room.clone(), MAX_PAGE)).collect();
            for (room, written) in changed.rooms {
                if self.next.len() >= ROOMS_KNOWN_MAX && !self.next.contains_key(&room) {
                    self.next.clear();
                }
                // Where a room is new here, its news begins with the block's first message.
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

    async fn tell(&self, news: News) {
        // It is taken for as long as there is a page to be had.
        let _ = self.told.send(news).await;
    }

    /// Reads and passes on what a room has of new entries. Where it is not known how far listeners
    /// have come there, at most `written` of the latest are theirs, and these are notes.
    async fn read(&mut self, room: String, written: u32, last: Option<Sequence>) {
        let (known, inside) = (self.next.get(&room).copied(), Inside::of(&self.handle).await);
        let before = inside.bound(&room, last).await;
        let (mut first, mut limit) = (known, if known.is_some() { MAX_PAGE } else { written });
        loop {
            let after = first.map(|first| first.wrapping_sub(1));
            let page = messages::page(&inside, &room, (before, after), limit, None).await;
            let Ok((messages, next_index)) = page else {
                // Not for everybody, or the replica cannot say now: who may read it asks for
                // itself.
                self.tell(News::Closed(Arc::from(room.as_str()))).await;
                self.next.remove(&room);
                return;
            };
            for message in messages.iter().filter(|message| known.is_some() || message.is_note()) {
                if let Ok(json) = serde_json::to_string(message) {
                    self.tell(News::of_room(event("message", &json), &inside)).await;
                }
            }
            let read = messages.last().map(|message| message.index + 1);
            (first, limit) = (read.or(first), MAX_PAGE);
            if read.is_none_or(|read| read >= before.unwrap_or(next_index)) {
                break;
            }
        }
        self.next.insert(room, first.unwrap_or(0));
    }
}
