//! `GET /api/v1/live`: what is new, as replicas signed it, gathered once for all who listen.
//!
//! New entries of a public room come as the signed answer to the question for them. Of a closed
//! room its members get a hint, and ask with their own signature. Statements are the sign of life:
//! from them a page knows how far the cluster is, and so whether it was told everything.
//!
//! Where only the invited get in, this machine signs the question for the entries, and only those
//! listeners get them who have signed one of their own.

use super::changes::{Changed, Changes, Written};
use super::door::Inside;
use super::events::{Caller, stream_of};
use super::extract::Asked;
use super::feed::{
    EVENTS_KEPT, Feed, News, REPORT_EVERY, ROOMS_KNOWN_MAX, WAITING_MAX, event, evidence_events, pass_on,
};
use super::gateway::Gateway;
use super::messages;
use super::pace::Pace;
use super::statements::Statements;
use crate::answer::ChatAnswer;
use crate::question::ChatQuestion;
use axum::extract::State;
use axum::response::Response;
use futures_util::{FutureExt, StreamExt, stream};
use outvote_node::schema::{flag, text};
use outvote_node::{ApiError, ExecutedBlocks, NodeHandle, Report, Route};
use outvote_types::Sequence;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, broadcast, mpsc, watch};
use tokio::time::{Instant, sleep_until};

/// How often listeners get statements.
const STATEMENTS_EVERY: Duration = Duration::from_millis(500);
/// The shortest time between two answers for a room: each costs every page that shows it `f + 1`
/// signatures to check.
const ENTRIES_EVERY: Duration = Duration::from_millis(25);
/// Entries of one event at most. Where more come at once, listeners get the latest.
const ENTRIES_MAX: u32 = 100;
/// Rooms for which replicas are asked at once.
const ROOMS_AT_ONCE: usize = 32;

pub(crate) fn about() -> Route {
    let about = "Server-sent events that prove themselves: `statements` as in /api/v1/statements twice a second, `entries` of public \
         rooms as in /api/v1/answers, and `evidence`; `room` is a hint to ask for news of a closed room of yours";
    Route::text(about, "text/event-stream")
        .query(
            "question",
            "a signed question for your rooms, to hear of closed ones; outside demonstrations, of any",
            text(),
        )
        .query(
            "idle",
            "if true, `statements` come only every 30 seconds, and for 3 seconds after any other event",
            flag(),
        )
}

/// The query of the stream.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct LiveQuery {
    question: Option<String>,
    #[serde(default)]
    idle: bool,
}

/// `GET /api/v1/live?question=HEX`
pub(crate) async fn live(
    State(live): State<Live>,
    caller: Caller,
    Asked(query): Asked<LiveQuery>,
) -> Result<Response, ApiError> {
    let first = |report: &Report| {
        live.joined.notify_one();
        live.statements.borrow().clone() + &evidence_events(report, &mut BTreeSet::new())
    };
    let executed = live.feed.handle.last_executed();
    stream_of(&live.feed, caller, query.question.as_deref(), Pace::new(query.idle), first, move |room| {
        hint(room, *executed.borrow())
    })
    .await
}

fn hint(room: &str, sequence: Sequence) -> Value {
    json!({"room": room, "sequence": sequence.0})
}

/// Where signed news is to be had.
#[derive(Clone)]
pub(crate) struct Live {
    feed: Feed,
    /// The last event with statements; empty while nobody listens.
    statements: watch::Receiver<String>,
    joined: Arc<Notify>,
}

impl Live {
    /// Starts the tasks; they end with the node.
    pub(crate) fn start(feed: &Feed, gateway: &Gateway, statements: &Statements) -> Self {
        let (handle, (listeners, _)) = (&feed.handle, broadcast::channel(EVENTS_KEPT));
        let (told, waiting) = mpsc::channel(WAITING_MAX);
        let ((latest, shown), joined) = (watch::channel(String::new()), Arc::new(Notify::new()));
        let audience = Audience { told, listeners: listeners.clone() };
        let rooms = Rooms {
            handle: handle.clone(),
            gateway: gateway.clone(),
            audience: audience.clone(),
            known: BTreeMap::new(),
        };
        let others = (
            tell_statements(statements.clone(), audience.clone(), latest, Arc::clone(&joined)),
            tell_evidence(handle.reports(), audience),
        );
        let executed = handle.executed();
        tokio::spawn(async move {
            // Only the blocks say that the node has stopped.
            tokio::select! {
                () = rooms.follow(executed) => {}
                () = others.0 => {}
                () = others.1 => {}
            }
        });
        tokio::spawn(pass_on(waiting, listeners.clone()));
        Self { feed: feed.with_news(listeners), statements: shown, joined }
    }
}

/// All who listen.
#[derive(Clone)]
struct Audience {
    told: mpsc::Sender<News>,
    listeners: broadcast::Sender<News>,
}

impl Audience {
    fn is_empty(&self) -> bool {
        self.listeners.receiver_count() == 0
    }

    async fn tell(&self, news: News) {
        // It is taken for as long as there is a page to be had.
        let _ = self.told.send(news).await;
    }

    async fn tell_all(&self, events: String) {
        self.tell(News::Events(events.into())).await;
    }
}

async fn tell_statements(
    statements: Statements,
    audience: Audience,
    latest: watch::Sender<String>,
    joined: Arc<Notify>,
) {
    loop {
        while audience.is_empty() {
            latest.send_replace(String::new());
            joined.notified().await;
        }
        let begun = Instant::now();
        if let Ok(json) = statements.shared().await {
            let told = event("statements", &json);
            latest.send_replace(told.clone());
            audience.tell(News::Statements(told.into())).await;
        }
        sleep_until(begun + STATEMENTS_EVERY).await;
    }
}

async fn tell_evidence(mut reports: watch::Receiver<Report>, audience: Audience) {
    let mut known = BTreeSet::new();
    while reports.changed().await.is_ok() {
        let events = evidence_events(&reports.borrow_and_update(), &mut known);
        if !events.is_empty() {
            audience.tell_all(events).await;
        }
        tokio::time::sleep(REPORT_EVERY).await;
    }
}

/// Follows what is written in rooms.
struct Rooms {
    handle: NodeHandle,
    gateway: Gateway,
    audience: Audience,
    /// For each public room that was heard of: the index of the next entry that listeners have not
    /// got.
    known: BTreeMap<String, u64>,
}

impl Rooms {
    async fn follow(mut self, mut executed: ExecutedBlocks) {
        let (mut round_at, mut changes) = (Instant::now(), Changes::new(&self.handle));
        while let Some(first) = executed.next().await {
            if self.audience.is_empty() {
                self.known.clear();
                continue;
            }
            sleep_until(round_at).await;
            round_at = Instant::now() + ENTRIES_EVERY;
            let (mut next, mut changed) = (Some(first), Changed::default());
            while let Some(block) = next {
                match block {
                    Ok(block) => changes.read(&block, &mut changed).await,
                    Err(_) => changed.miss(),
                }
                next = executed.next().now_or_never().flatten();
            }
            let Changed { news, rooms: mut written, is_partial, last } = changed;
            for news in news {
                self.audience.tell(news).await;
            }
            for room in self.known.keys().filter(|_| is_partial) {
                written.entry(room.clone()).or_default();
            }
            if self.known.len() >= ROOMS_KNOWN_MAX {
                self.known.clear();
            }
            let rounds = stream::iter(written).map(|(room, written)| self.tell_of(room, written, last));
            let told: Vec<(String, Option<u64>)> = rounds.buffer_unordered(ROOMS_AT_ONCE).collect().await;
            for (room, next) in told {
                match next {
                    Some(next) => self.known.insert(room, next),
                    None => self.known.remove(&room),
                };
            }
        }
    }

    /// Tells listeners of a room's news, and says which entry is the next that they lack.
    async fn tell_of(&self, room: String, written: Written, last: Option<Sequence>) -> (String, Option<u64>) {
        let sequence = *self.handle.last_executed().borrow();
        let inside = Inside::of(&self.handle).await;
        let Ok((_, end)) = messages::page(&inside, &room, (Some(0), None), 1, None).await else {
            // Not for everybody, or the replica cannot say now: who may read it asks for itself.
            self.audience.tell(News::Closed(Arc::from(room.as_str()))).await;
            return (room, None);
        };
        let end = inside.bound(&room, last).await.unwrap_or(end);
        let guess = end.saturating_sub(written.count.into());
        let next = self.known.get(&room).copied().or(written.first).unwrap_or(guess);
        if next >= end {
            return (room, Some(next));
        }
        let after = next.checked_sub(1).filter(|_| end - next <= ENTRIES_MAX.into());
        // Listeners get the machine's signed question, and must not read on with it.
        let before = inside.vouches.then_some(end);
        let (mut events, told) =
            self.entries(&inside, &room, (before, after), sequence).await.unwrap_or_default();
        // What the answer does not hold pages ask for, and the next one brings it, too.
        let next = told.unwrap_or(next);
        if next < end {
            events += &event("room", &hint(&room, sequence).to_string());
        }
        self.audience.tell(News::of_room(events, &inside)).await;
        (room, Some(next))
    }

    /// The event with a room's signed entries, and the index behind the last of them.
    async fn entries(
        &self,
        inside: &Inside,
        room: &str,
        (before, after): (Option<u64>, Option<u64>),
        from: Sequence,
    ) -> Option<(String, Option<u64>)> {
        let question = ChatQuestion::Entries { room: room.into(), before, after, limit: ENTRIES_MAX };
        let (asked, client) = (inside.bytes(&question).ok()?, self.gateway.client_for_all().await.ok()?);
        let answered = client.query_at(asked.clone(), from).await.ok()?;
        let ChatAnswer::Entries { entries, .. } = ChatAnswer::parse(&answered.answer).ok()? else {
            return None;
        };
        let mut told = json!(self.handle.falsified(&answered).unwrap_or(answered).signed()?);
        (told["room"], told["after"], told["limit"]) = (room.into(), after.into(), ENTRIES_MAX.into());
        if inside.vouches {
            (told["before"], told["asked"]) = (before.into(), hex::encode(asked).into());
        }
        Some((event("entries", &told.to_string()), entries.last().map(|entry| entry.index + 1)))
    }
}
