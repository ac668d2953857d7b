//! `GET /api/v1/live`: a stream of updates that the replicas have signed, collected once and
//! broadcast to all listeners.
//!
//! New entries in a public room are sent as the signed response to an `Entries` query. For a
//! private room, members receive only a hint and then send their own signed query. The replicas'
//! status statements act as a heartbeat: they tell the web app how far the log has advanced, and
//! therefore whether it has missed anything.
//!
//! In a chat that requires an invitation, this replica signs the `Entries` query, and only
//! listeners who authenticated with their own signed query, and may read the room, receive it.

use super::authorization::LocalReader;
use super::changes::{Changed, Changes, Written};
use super::events::{Caller, stream_of};
use super::feed::{
    EVENTS_KEPT, Feed, Notification, REPORT_EVERY, ROOMS_KNOWN_MAX, WAITING_MAX, event, evidence_events,
    forward,
};
use super::messages;
use super::stream_timers::{Pace, StreamTimers, without_clocks};
use crate::marks::NewMark;
use crate::unconfirmed::Hint;
use axum::extract::State;
use axum::response::Response;
use futures_util::{FutureExt, StreamExt, stream};
use outvote::replica::{ApiError, ExecutedBlocks, Status};
use outvote::unstable::demo::relayed;
use outvote::unstable::local::last_executed;
use outvote::{NodeHandle, Route};
use outvote_chat_core::{ChatAnswer, ChatQuestion};
use outvote_operator::unstable::web::extract::QueryString;
use outvote_operator::unstable::web::schema::flag;
use outvote_operator::unstable::web::{Gateway, Statements};
use outvote_sdk::protocol::Sequence;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, broadcast, mpsc, watch};
use tokio::time::{Instant, sleep_until};

/// How often listeners receive the replicas' status statements.
const STATEMENTS_EVERY: Duration = Duration::from_millis(500);
/// The minimum interval between two updates of a room. Each update makes every browser that shows
/// the room verify `f + 1` signatures.
const ENTRIES_EVERY: Duration = Duration::from_millis(25);
/// The maximum number of entries per event. If more arrive at once, listeners receive only the
/// latest.
const ENTRIES_MAX: u32 = 100;
/// The maximum number of rooms whose entries are queried concurrently.
const ROOMS_AT_ONCE: usize = 32;

pub(crate) fn about() -> Route {
    let about = "Verifiable server-sent events: `statements` as in /api/v1/statements twice a second, `entries` \
            of public rooms as in /api/v1/answers, and `evidence`. `room` is a hint to query one of your \
            private rooms for new entries, and `unconfirmed` is a hint to fetch /api/v1/unconfirmed. \
            `mark` has a signed read mark, and `profiles` is a hint to query the users' profiles";
    Route::text(about, "text/event-stream")
        .query(
            "question",
            "a signed query for your rooms; required for events from private rooms, and for all rooms \
             outside a demo",
            super::ask::query_schema(),
        )
        .query(
            "idle",
            "if true, `statements` are sent only every 30 seconds, and for 3 seconds after any other event",
            flag(),
        )
        .query(
            "quiet",
            "if true, `statements` are sent as with `idle`, and whenever a replica's status changes. The \
             event `alive` follows each silent second. `idle` takes precedence",
            flag(),
        )
}

/// The URL parameters of the stream.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct LiveQuery {
    question: Option<String>,
    #[serde(default)]
    idle: bool,
    #[serde(default)]
    quiet: bool,
}

impl LiveQuery {
    const fn pace(&self) -> Pace {
        if self.idle {
            Pace::Idle
        } else if self.quiet {
            Pace::Quiet
        } else {
            Pace::Active
        }
    }
}

/// `GET /api/v1/live?question=HEX`
pub(crate) async fn live(
    State(live): State<Live>,
    caller: Caller,
    QueryString(query): QueryString<LiveQuery>,
) -> Result<Response, ApiError> {
    let first = |report: &Status| {
        live.joined.notify_one();
        live.statements.borrow().clone() + &evidence_events(report, &mut BTreeSet::new())
    };
    let executed = last_executed(&live.feed.handle);
    stream_of(
        &live.feed,
        caller,
        query.question.as_deref(),
        StreamTimers::new(query.pace()),
        first,
        move |room| hint(room, *executed.borrow()),
    )
    .await
}

fn hint(room: &str, sequence: Sequence) -> Value {
    json!({"room": room, "sequence": sequence.0})
}

/// The broadcast source of signed updates.
#[derive(Clone)]
pub(crate) struct Live {
    feed: Feed,
    /// The most recent event with status statements. It is empty while there are no listeners.
    statements: watch::Receiver<String>,
    joined: Arc<Notify>,
}

impl Live {
    /// Starts the background tasks, which end when the node stops.
    pub(crate) fn start(
        feed: &Feed,
        gateway: &Gateway,
        statements: &Statements,
        hints: broadcast::Receiver<Hint>,
        marks: broadcast::Receiver<NewMark>,
    ) -> Self {
        let handle = &feed.handle;
        let (listeners, _) = broadcast::channel(EVENTS_KEPT);
        let (notifier, waiting) = mpsc::channel(WAITING_MAX);
        let (latest, shown) = watch::channel(String::new());
        let joined = Arc::new(Notify::new());
        let audience = Audience { notifier, listeners: listeners.clone() };
        let rooms = Rooms {
            handle: handle.clone(),
            gateway: gateway.clone(),
            audience: audience.clone(),
            known: BTreeMap::new(),
        };
        let others = (
            broadcast_statements(statements.clone(), audience.clone(), latest, Arc::clone(&joined)),
            broadcast_evidence(handle.reports(), audience.clone()),
            broadcast_each(hints, Notification::Unconfirmed, audience.clone()),
            broadcast_each(marks, Notification::Mark, audience),
        );
        let executed = handle.executed();
        tokio::spawn(async move {
            // Only the block stream ends when the node stops, so its end also cancels the other
            // loops.
            tokio::select! {
                () = rooms.follow(executed) => {}
                () = others.0 => {}
                () = others.1 => {}
                () = others.2 => {}
                () = others.3 => {}
            }
        });
        tokio::spawn(forward(waiting, listeners.clone()));
        Self { feed: feed.with_channel(listeners), statements: shown, joined }
    }
}

/// A handle for sending events to all listeners.
#[derive(Clone)]
struct Audience {
    notifier: mpsc::Sender<Notification>,
    listeners: broadcast::Sender<Notification>,
}

impl Audience {
    fn is_empty(&self) -> bool {
        self.listeners.receiver_count() == 0
    }

    async fn broadcast(&self, notification: Notification) {
        // Ignore the error: the receiver lives as long as the web server does.
        let _ = self.notifier.send(notification).await;
    }

    async fn broadcast_all(&self, events: String) {
        self.broadcast(Notification::Events(events.into())).await;
    }
}

async fn broadcast_statements(
    statements: Statements,
    audience: Audience,
    latest: watch::Sender<String>,
    joined: Arc<Notify>,
) {
    let mut previous = Vec::new();
    loop {
        while audience.is_empty() {
            latest.send_replace(String::new());
            joined.notified().await;
        }
        let started = Instant::now();
        if let Ok(json) = statements.shared().await {
            let notifier = event("statements", &json);
            latest.send_replace(notifier.clone());
            let current = without_clocks(&json);
            let have_changed = current != previous;
            previous = current;
            audience.broadcast(Notification::Statements { event: notifier.into(), have_changed }).await;
        }
        sleep_until(started + STATEMENTS_EVERY).await;
    }
}

async fn broadcast_evidence(mut reports: watch::Receiver<Status>, audience: Audience) {
    let mut known = BTreeSet::new();
    while reports.changed().await.is_ok() {
        let events = evidence_events(&reports.borrow_and_update(), &mut known);
        if !events.is_empty() {
            audience.broadcast_all(events).await;
        }
        tokio::time::sleep(REPORT_EVERY).await;
    }
}

async fn broadcast_each<T: Clone>(
    mut news: broadcast::Receiver<T>,
    wrap: fn(T) -> Notification,
    audience: Audience,
) {
    loop {
        match news.recv().await {
            Ok(item) => audience.broadcast(wrap(item)).await,
            // The web app also fetches marks and unconfirmed messages by itself.
            Err(broadcast::error::RecvError::Lagged(_)) => {}
            Err(broadcast::error::RecvError::Closed) => return,
        }
    }
}

/// The task that broadcasts new entries in rooms.
struct Rooms {
    handle: NodeHandle,
    gateway: Gateway,
    audience: Audience,
    /// For each recently active public room, the index of the next entry to send to listeners.
    known: BTreeMap<String, u64>,
}

impl Rooms {
    async fn follow(mut self, mut executed: ExecutedBlocks) {
        let mut round_at = Instant::now();
        let mut changes = Changes::new(&self.handle);
        while let Some(first) = executed.next().await {
            if self.audience.is_empty() {
                self.known.clear();
                continue;
            }
            sleep_until(round_at).await;
            round_at = Instant::now() + ENTRIES_EVERY;
            let mut next = Some(first);
            let mut changed = Changed::default();
            while let Some(block) = next {
                match block {
                    Ok(block) => changes.read(&block, &mut changed).await,
                    Err(_) => changed.miss(),
                }
                next = executed.next().now_or_never().flatten();
            }
            let Changed { news, rooms: mut written, is_partial, last } = changed;
            for news in news {
                self.audience.broadcast(news).await;
            }
            for room in self.known.keys().filter(|_| is_partial) {
                written.entry(room.clone()).or_default();
            }
            if self.known.len() >= ROOMS_KNOWN_MAX {
                self.known.clear();
            }
            let rounds =
                stream::iter(written).map(|(room, written)| self.broadcast_entries(room, written, last));
            let notifier: Vec<(String, Option<u64>)> = rounds.buffer_unordered(ROOMS_AT_ONCE).collect().await;
            for (room, next) in notifier {
                match next {
                    Some(next) => self.known.insert(room, next),
                    None => self.known.remove(&room),
                };
            }
        }
    }

    /// Broadcasts a room's new entries. Returns the room, and the index of the next entry that
    /// listeners have not received.
    async fn broadcast_entries(
        &self,
        room: String,
        written: Written,
        last: Option<Sequence>,
    ) -> (String, Option<u64>) {
        let sequence = *last_executed(&self.handle).borrow();
        let local_reader = LocalReader::of(&self.handle).await;
        let Ok((_, end)) = messages::page(&local_reader, &room, Some(0), None, 1, None).await else {
            // The room is private, or the replica cannot answer right now. Send a hint, so that
            // readers fetch the entries themselves.
            self.audience.broadcast(Notification::Closed(Arc::from(room.as_str()))).await;
            return (room, None);
        };
        let end = local_reader.bound(&room, last).await.unwrap_or(end);
        let guess = end.saturating_sub(written.count.into());
        let next = self.known.get(&room).copied().or(written.first).unwrap_or(guess);
        if next >= end {
            return (room, Some(next));
        }
        let after = next.checked_sub(1).filter(|_| end - next <= ENTRIES_MAX.into());
        // Listeners receive the replica's signed query, so bound its range to stop them from
        // replaying it to read later entries.
        let before = local_reader.signs_queries.then_some(end);
        let (mut events, notifier) =
            self.entries(&local_reader, &room, before, after, sequence).await.unwrap_or_default();
        // If the response is incomplete, send a hint so that browsers fetch the rest. The next
        // event includes those entries as well.
        let next = notifier.unwrap_or(next);
        if next < end {
            events += &event("room", &hint(&room, sequence).to_string());
        }
        self.audience.broadcast(Notification::of_room(&room, events, &local_reader)).await;
        (room, Some(next))
    }

    /// Builds the event with a room's signed entries, and returns it with the index after the last
    /// entry.
    async fn entries(
        &self,
        local_reader: &LocalReader,
        room: &str,
        before: Option<u64>,
        after: Option<u64>,
        from: Sequence,
    ) -> Option<(String, Option<u64>)> {
        let query = ChatQuestion::Entries { room: room.into(), before, after, limit: ENTRIES_MAX };
        let asked = local_reader.bytes(&query).ok()?;
        let client = self.gateway.broadcast_client().await.ok()?;
        let answered = client.query_at(asked.clone(), from).await.ok()?;
        let ChatAnswer::Entries { entries, .. } = ChatAnswer::parse(&answered.answer).ok()? else {
            return None;
        };
        let mut notifier = json!(relayed(&self.handle, answered).signed()?);
        notifier["room"] = room.into();
        notifier["after"] = after.into();
        notifier["limit"] = ENTRIES_MAX.into();
        if local_reader.signs_queries {
            notifier["before"] = before.into();
            notifier["asked"] = hex::encode(asked).into();
        }
        Some((event("entries", &notifier.to_string()), entries.last().map(|entry| entry.index + 1)))
    }
}
