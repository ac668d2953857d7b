//! `GET /api/v1/events`: server-sent events.

use super::authorization::reader_of;
use super::changes::person_of;
use super::feed::{Feed, Listener, Notification, ROOMS_KNOWN_MAX, event, evidence_events, status_event};
use super::stream_timers::{Pace, StreamTimers};
use crate::marks::NewMark;
use axum::body::{Body, Bytes};
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use futures_util::stream;
use outvote::replica::{ApiError, Status};
use outvote::unstable::local::{last_executed, public_status, read_state};
use outvote::{NodeHandle, Route};
use outvote_chat_core::readers::{may_read, shares_reading};
use outvote_operator::unstable::web::extract::QueryString;
pub(super) use outvote_operator::unstable::web::listener_slots::{Caller, UNBUFFERED, address_of};
use outvote_sdk::PublicKey;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// How long a stream remembers that its user may not read a room. A ban can end without a block.
const DENIED_FOR: Duration = Duration::from_secs(5);

/// The URL parameters of the event stream.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct EventsQuery {
    /// A signed `MyRooms` query. It authenticates the listener, who is then notified of activity in
    /// their private rooms.
    question: Option<String>,
}

pub(crate) fn about() -> Route {
    let about = "Server-sent events: `message` has the format of a page of messages, `status` and `evidence` \
            have the format of /status, `room` signals members-only activity in one of your rooms, \
            `profiles` signals a changed profile, and `alive` follows a second without events";
    Route::text(about, "text/event-stream").query(
        "question",
        "a signed query for your rooms; required for events from private rooms, and for all rooms \
         outside a demo",
        super::ask::query_schema(),
    )
}

/// Opens the event stream. It starts with the current status and evidence, and then sends each new
/// event.
pub(crate) async fn events(
    State(feed): State<Feed>,
    caller: Caller,
    QueryString(query): QueryString<EventsQuery>,
) -> Result<Response, ApiError> {
    let first = |report: &Status| status_event(report) + &evidence_events(report, &mut BTreeSet::new());
    stream_of(
        &feed,
        caller,
        query.question.as_deref(),
        StreamTimers::new(Pace::Active),
        first,
        |room| json!({"room": room}),
    )
    .await
}

/// Opens an event stream for one listener, who may authenticate with a signed `MyRooms` query in
/// `question`. `first` builds the initial events. `hint` builds the notification for activity in
/// one of the listener's private rooms.
pub(super) async fn stream_of(
    feed: &Feed,
    caller: Caller,
    query: Option<&str>,
    pace: StreamTimers,
    first: impl FnOnce(&Status) -> String,
    hint: impl Fn(&str) -> Value + Send + 'static,
) -> Result<Response, ApiError> {
    let listener = feed.listen(address_of(caller)).ok_or_else(|| {
        ApiError::new(
            StatusCode::TOO_MANY_REQUESTS,
            "busy",
            "too many event streams are open on this replica",
            "connect to another replica",
        )
    })?;
    // Query the user's rooms only after subscribing, so that a concurrent join appears either in
    // the query or in the stream.
    let reader = match query {
        Some(query) => Some(Reader::of(&feed.handle, super::ask::bytes(query)?).await?),
        None => None,
    };
    let first = Some(first(&public_status(&feed.handle)).into());
    let state =
        StreamState { handle: feed.handle.clone(), listener, reader, pace, first, hint: Box::new(hint) };
    let headers = [(header::CONTENT_TYPE, "text/event-stream"), (header::CACHE_CONTROL, "no-cache")];
    Ok((headers, UNBUFFERED, Body::from_stream(stream::unfold(state, StreamState::next))).into_response())
}

/// The state of one listener's event stream.
struct StreamState {
    handle: NodeHandle,
    listener: Listener,
    /// The listener's identity, if the listener authenticated.
    reader: Option<Reader>,
    pace: StreamTimers,
    /// The initial events, which are sent before any others.
    first: Option<Bytes>,
    hint: Box<dyn Fn(&str) -> Value + Send>,
}

impl StreamState {
    async fn next(mut self) -> Option<(Result<Bytes, Infallible>, Self)> {
        if let Some(first) = self.first.take() {
            return Some((Ok(first), self));
        }
        let silent_until = Instant::now() + self.pace.silence();
        loop {
            let notification = match timeout_at(silent_until, self.listener.next()).await {
                // End the stream if the subscription has ended. The web app reconnects and catches
                // up.
                Ok(notification) => notification?,
                Err(_) => return Some((Ok(event("alive", "1").into()), self)),
            };
            if let Notification::Reauthenticate = &notification
                && let Some(reader) = &self.reader
            {
                self.reader = Some(Reader::of(&self.handle, reader.query.clone()).await.ok()?);
            }
            if let Notification::Profile(person) = &notification
                && let Some(reader) = &mut self.reader
                && reader.person == *person
            {
                reader.sees_marks = sees_marks(&self.handle, *person).await;
            }
            if let Notification::Statements { event, have_changed } = notification {
                if self.pace.takes_statements(have_changed) {
                    return Some((Ok(event), self));
                }
                continue;
            }
            // A mark needs no status statements, so it leaves an idle stream idle.
            let is_activity = !matches!(notification, Notification::Mark(_));
            let room = notification.room();
            let Some(events) = self.events_of(notification) else { continue };
            if let Some(room) = room
                && let Some(reader) = &mut self.reader
                && !reader.may_read(&self.handle, room).await
            {
                continue;
            }
            if is_activity {
                self.pace.on_event();
            }
            return Some((Ok(events), self));
        }
    }

    /// Returns the events that concern this listener, and updates the listener's set of rooms.
    fn events_of(&mut self, notification: Notification) -> Option<Bytes> {
        let room = match (notification, &mut self.reader) {
            (Notification::Events(events), _) | (Notification::Messages { events, .. }, Some(_)) => {
                return Some(events);
            }
            (Notification::Unconfirmed(_), Some(_)) => return Some(event("unconfirmed", "1").into()),
            (Notification::Mark(new), Some(reader)) if reader.may_see(&new, self.pace.is_idle()) => {
                let mark = json!({"mark": hex::encode(new.record.signed())});
                return Some(event("mark", &mark.to_string()).into());
            }
            (Notification::Profile(_), Some(_)) => {
                let hint = json!({"sequence": last_executed(&self.handle).borrow().0});
                return Some(event("profiles", &hint.to_string()).into());
            }
            (Notification::Closed(room), Some(reader)) if reader.rooms.contains(&*room) => room,
            (Notification::Membership { room, person, is_in }, Some(reader)) if reader.person == person => {
                // The lobby's membership decides about every public room.
                reader.access.clear();
                if is_in {
                    reader.rooms.insert(room.to_string());
                } else {
                    reader.rooms.remove(&*room);
                }
                room
            }
            _ => return None,
        };
        // Never stream a private room's content. Send only a hint, so that each member fetches it
        // with a signed query.
        Some(event("room", &(self.hint)(&room).to_string()).into())
    }
}

/// A listener who authenticated with a signed `MyRooms` query.
struct Reader {
    query: Vec<u8>,
    person: PublicKey,
    rooms: BTreeSet<String>,
    /// The rooms that were looked up since the user last joined or left one.
    access: BTreeMap<Arc<str>, RoomAccess>,
    /// U32: false if the listener has switched read marks off.
    sees_marks: bool,
}

enum RoomAccess {
    Allowed,
    DeniedAt(Instant),
}

impl Reader {
    async fn of(handle: &NodeHandle, query: Vec<u8>) -> Result<Self, ApiError> {
        let (key, rooms) = reader_of(handle, query.clone()).await?;
        let person = person_of(handle, key).await;
        Ok(Self {
            query,
            person,
            rooms,
            access: BTreeMap::new(),
            sees_marks: sees_marks(handle, person).await,
        })
    }

    /// G34: returns true if the listener's user may read the room.
    async fn may_read(&mut self, handle: &NodeHandle, room: Arc<str>) -> bool {
        match self.access.get(&room) {
            Some(RoomAccess::Allowed) => return true,
            Some(RoomAccess::DeniedAt(time)) if time.elapsed() < DENIED_FOR => return false,
            _ => {}
        }
        let person = self.person;
        let name = Arc::clone(&room);
        let Some(is_allowed) = read_state(handle, move |state| may_read(&person, &name, state)).await else {
            return false;
        };
        if self.access.len() >= ROOMS_KNOWN_MAX {
            self.access.clear();
        }
        let access = if is_allowed { RoomAccess::Allowed } else { RoomAccess::DeniedAt(Instant::now()) };
        self.access.insert(room, access);
        is_allowed
    }

    /// U32: returns true if this listener gets the mark. A hidden tab needs only its user's own.
    fn may_see(&self, new: &NewMark, is_idle: bool) -> bool {
        let mark = &new.record.mark;
        mark.user == self.person
            || (!is_idle && new.is_for_members && self.sees_marks && self.rooms.contains(&mark.room))
    }
}

async fn sees_marks(handle: &NodeHandle, person: PublicKey) -> bool {
    read_state(handle, move |state| shares_reading(&person, state)).await.unwrap_or(false)
}
