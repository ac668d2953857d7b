//! The durable stream of incoming messages.

use super::activity::{Activity, RECHECK_INTERVAL};
use super::handle::Handle;
use super::message::Message;
use super::polls::VoteEvent;
use crate::e2ee::Device;
use crate::error::Error;
use crate::notice::Notice;
use crate::session::{ChatSession, Reader};
use crate::store::{EVENTS, EventCursor, RoomCursor, RoomRecord};
use outvote_chat_core::view::{Item, MessageItem, Timeline};
use outvote_chat_core::{EntryView, MAX_PAGE, PollContent, RoomSummary, Vote};
use outvote_sdk::{Digest, PublicKey};
use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// The delay after a retryable error.
const RETRY_DELAY: Duration = Duration::from_millis(300);
/// How often a stream with deferred messages looks at the keyring.
const KEY_CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// How long one poll tries to send the replies that were queued before a move.
const REPLY_TIMEOUT: Duration = Duration::from_secs(5);

/// Something that happened in one of the user's rooms.
#[derive(Debug)]
#[non_exhaustive]
#[allow(
    clippy::large_enum_variant,
    reason = "nearly every event is a message, and programs match on it by value"
)]
pub enum Event {
    /// Another user posted a message, which may be a [poll](Message::is_poll).
    Message(Message),
    /// Another user voted in a poll, or retracted a vote.
    Vote(VoteEvent),
}

/// The events of all rooms that the user is in. See
/// [`ChatClient::events`](crate::ChatClient::events).
///
/// The stream's position is stored in the client directory. An event counts as handled only when
/// you call [`Events::next`] again, so the event that was being handled during a crash is delivered
/// once more. [`Message::reply`] makes that safe for replies. Other side effects can use the
/// message's room ID and index to detect a repeat.
///
/// Each room's messages arrive in order, starting from when the user joined it. The exception is a
/// message whose key has not reached this device yet, which is delivered when the key arrives. The
/// user's own messages, edits, reactions and messages that are already deleted are skipped.
///
/// Members sign their messages, but not their order. If more replicas lie than the cluster
/// tolerates, they can withhold a message, or present an old one as new after a restart.
pub struct Events {
    handle: Arc<Handle>,
    /// Opened by the first call of `next`.
    cursor: Option<EventCursor>,
    /// The entries that have been fetched, but not passed on yet.
    fetched: VecDeque<Fetched>,
    /// The room and index of the event that the caller is handling.
    in_progress: Option<(String, u64)>,
    /// The numbers of keys and rotations with which each room's deferred messages were last tried.
    keys_tried: BTreeMap<String, (usize, u64)>,
    activity: Activity,
    has_failed: bool,
}

/// The result of one attempt to find the next event.
enum Progress {
    Event(Box<Event>),
    /// Some entries were skipped or deferred, and more may follow them.
    Skipped,
    /// Nothing can be delivered until a room changes or a key arrives.
    Idle {
        awaits_keys: bool,
        /// True if a room was left out because its query was rejected.
        was_rejected: bool,
    },
}

struct Fetched {
    room: String,
    index: u64,
    action: Action,
}

enum Action {
    Deliver {
        item: Box<MessageItem>,
        is_poll: bool,
    },
    DeliverVote {
        poll: u64,
        voter: String,
    },
    /// The message's key has not arrived yet.
    Defer,
    Skip,
}

impl Events {
    pub(super) fn new(handle: Arc<Handle>) -> Self {
        Self {
            handle,
            cursor: None,
            fetched: VecDeque::new(),
            in_progress: None,
            keys_tried: BTreeMap::new(),
            activity: Activity::default(),
            has_failed: false,
        }
    }

    /// Marks the previous event as handled, and waits for the next one.
    ///
    /// The stream retries [retryable](Error::is_retryable) errors by itself, so it waits while the
    /// replicas are unreachable, and a room that cannot be read does not hold up the others. It
    /// returns any other error once, and `None` after that. For example, the stream of a revoked
    /// device ends with [`ErrorKind::Revoked`](crate::ErrorKind::Revoked). This method is cancel
    /// safe: dropping its future loses no event.
    pub async fn next(&mut self) -> Option<Result<Event, Error>> {
        let mut last_reason = String::new();
        while !self.has_failed {
            match self.advance().await {
                Ok(Progress::Event(event)) => return Some(Ok(*event)),
                Ok(Progress::Skipped) => {}
                Ok(Progress::Idle { awaits_keys, was_rejected }) => {
                    last_reason.clear();
                    tokio::select! {
                        () = self.activity.changed(&self.handle.session) => {}
                        () = key_arrival(&self.handle.session, &self.keys_tried), if awaits_keys => {}
                        () = sleep(RECHECK_INTERVAL), if was_rejected => {}
                    }
                }
                Err(error) if error.is_retryable() => {
                    let reason = error.to_string();
                    if std::mem::replace(&mut last_reason, reason.clone()) != reason {
                        self.handle.session.frontend.notice(&Notice::Retrying { reason });
                    }
                    sleep(RETRY_DELAY).await;
                }
                Err(error) => {
                    self.has_failed = true;
                    return Some(Err(error));
                }
            }
        }
        None
    }

    async fn advance(&mut self) -> Result<Progress, Error> {
        let session = Arc::clone(&self.handle.session);
        let cursor = match &mut self.cursor {
            Some(cursor) => cursor,
            unopened => unopened.insert(EventCursor::open(session.user_file(EVENTS)?)?),
        };
        if let Some((room, index)) = &self.in_progress {
            cursor.rooms.entry(room.clone()).or_default().mark_handled(*index);
            cursor.save()?;
            session.queue()?.forget_replies(room, |index| cursor.rooms[room].is_handled(index));
            self.in_progress = None;
        }
        // Entries from an earlier call say nothing about what the replicas have now.
        let mut room_error = None;
        let mut may_have_more = !self.fetched.is_empty();
        if self.fetched.is_empty() {
            room_error = poll(&session, cursor, &mut self.keys_tried, &mut self.fetched).await?;
        }
        while let Some(Fetched { room, index, action }) = self.fetched.pop_front() {
            let position = cursor.rooms.entry(room.clone()).or_default();
            let next_before = position.next;
            match action {
                Action::Deliver { item, is_poll } => {
                    self.in_progress = Some((room.clone(), index));
                    let message = Message::from_event(Arc::clone(&self.handle), room, *item, is_poll);
                    return Ok(Progress::Event(Box::new(Event::Message(message))));
                }
                Action::DeliverVote { poll, voter } => {
                    let room_id = session.room_names().unambiguous_id(&room);
                    self.in_progress = Some((room, index));
                    let vote = VoteEvent { room_id, index, poll, voter };
                    return Ok(Progress::Event(Box::new(Event::Vote(vote))));
                }
                Action::Skip => position.mark_handled(index),
                Action::Defer if position.defer(index) => {}
                // Too many messages are deferred, so the rest of this room has to wait.
                Action::Defer => self.fetched.retain(|later| later.room != room),
            }
            may_have_more |= position.next > next_before;
        }
        cursor.save()?;
        let awaits_keys = cursor.rooms.values().any(|position| !position.deferred.is_empty());
        match room_error {
            Some(error) if !error.is_rejection() => Err(error),
            _ if may_have_more => Ok(Progress::Skipped),
            rejection => Ok(Progress::Idle { awaits_keys, was_rejected: rejection.is_some() }),
        }
    }
}

impl fmt::Debug for Events {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Events").field("in_progress", &self.in_progress).finish_non_exhaustive()
    }
}

/// Waits until the background task has stored a key or a rotation that has not been tried. This
/// sends nothing.
async fn key_arrival(session: &ChatSession, keys_tried: &BTreeMap<String, (usize, u64)>) {
    let Ok(Some(keyring)) = session.keyring() else { return std::future::pending().await };
    let is_new = |(room, tried): (&String, &(usize, u64))| keyring.room(room, keys_of) != *tried;
    loop {
        sleep(KEY_CHECK_INTERVAL).await;
        if keys_tried.iter().any(is_new) {
            return;
        }
    }
}

fn keys_of(record: &RoomRecord) -> (usize, u64) {
    (record.key_count(), record.progress.rotations)
}

/// Fetches the next page of each room that has new entries, and the deferred messages of each room
/// that has new keys. Returns the first retryable error of a room that had to be skipped, or
/// else a room's rejection.
async fn poll(
    session: &ChatSession,
    cursor: &mut EventCursor,
    keys_tried: &mut BTreeMap<String, (usize, u64)>,
    fetched: &mut VecDeque<Fetched>,
) -> Result<Option<Error>, Error> {
    let device = Device::for_session(session).await?;
    let rooms = device.reader.every_joined_room().await?;
    if rooms.iter().any(|summary| !cursor.rooms.contains_key(&summary.room)) {
        // Give the new rooms their local names. `poll_room` verifies each of them separately.
        match device.sync_rooms().await {
            Err(error) if !error.is_retryable() => return Err(error),
            _ => {}
        }
    }
    keys_tried.retain(|room, _| rooms.iter().any(|summary| summary.room == *room));
    let mut first_error = None;
    let mut rejection = None;
    for RoomSummary { room, next_index, .. } in rooms {
        let keys = device.keyring.room(&room, keys_of);
        let has_new_keys = keys_tried.get(&room) != Some(&keys);
        match poll_room(session, &device, cursor, &room, next_index, has_new_keys).await {
            // The user was removed after the rooms were listed.
            Err(error) if error.is_rejection() => rejection = Some(error),
            Err(error) if error.is_retryable() => first_error = first_error.or(Some(error)),
            entries => {
                fetched.extend(entries?);
                keys_tried.insert(room, keys);
            }
        }
    }
    Ok(first_error.or(rejection))
}

async fn poll_room(
    session: &ChatSession,
    device: &Device,
    cursor: &mut EventCursor,
    room: &str,
    end: u64,
    has_new_keys: bool,
) -> Result<Vec<Fetched>, Error> {
    let reader = &device.reader;
    let me = device.person().await?;
    if !cursor.rooms.contains_key(room) {
        // K10: learn whether a new room is encrypted before accepting any plaintext from it.
        for status in device.encryption_statuses(&[room]).await?.0 {
            device.catch_up_to_read(&status).await?;
        }
        let next = first_index_since_joining(reader, room, me).await?;
        cursor.rooms.insert(room.into(), RoomCursor { next, ..RoomCursor::default() });
    }
    if let Some(position) = cursor.rooms.get_mut(room) {
        rewind_after_move(session, reader, room, position).await?;
    }
    let position = &cursor.rooms[room];
    let mut stored = Vec::new();
    if has_new_keys {
        for &index in &position.deferred {
            stored.push(reader.stored_entry(room, index).await?);
        }
    }
    if position.next < end {
        let after = Some(position.next.wrapping_sub(1));
        let page = reader.stored_entries(room, (None, after), MAX_PAGE).await?.0;
        stored.extend(page.into_iter().filter(|entry| entry.index >= position.next));
    }
    // The background task may store a key at any time, so a key that is present after decrypting
    // may have been missing during it. Check before, and decrypt once more if keys have arrived.
    let mut entries;
    let awaiting = loop {
        let before: Vec<bool> = stored.iter().map(|entry| device.awaits_key(room, entry)).collect();
        entries = reader.decrypt(room, stored.clone()).await?;
        if stored.iter().map(|entry| device.awaits_key(room, entry)).eq(before.iter().copied()) {
            break before;
        }
    };
    let classify = |(entry, awaits_key): (EntryView, bool)| {
        let index = entry.index;
        let action = match entry.key == me {
            true => Action::Skip,
            false if awaits_key => Action::Defer,
            false => action_for(entry),
        };
        Fetched { room: room.into(), index, action }
    };
    Ok(entries.into_iter().zip(awaiting).map(classify).collect())
}

/// H40: if the chat has lost entries in a move, new entries get their indices.
async fn rewind_after_move(
    session: &ChatSession,
    reader: &Reader,
    room: &str,
    position: &mut RoomCursor,
) -> Result<(), Error> {
    let cluster = reader.client.committee().committee.cluster_id();
    let before = Digest::from_hex(&position.cluster);
    if before == Some(cluster) {
        return Ok(());
    }
    let origin = session.dir.origin().sequence.0;
    let last = before.map(|before| session.dir.last_shared_block(&before).0);
    if let Some(last) = last.or(position.origin.filter(|before| *before != origin).and(Some(origin))) {
        let kept = reader.first_index_after(room, |entry| entry.sequence <= last).await?;
        let queue = session.queue()?;
        let is_lost = |index| index >= kept;
        // A queued reply to a lost message would later count as the reply to a new one.
        if queue.has_queued_reply(room, is_lost) {
            // The other rooms must not wait for it, and the next call tries again.
            let _ = timeout(REPLY_TIMEOUT, Box::pin(session.send_queued_for(Some(room)))).await;
            if queue.has_queued_reply(room, is_lost) {
                return Err(Error::pending("a reply from before the chat's move is not sent yet"));
            }
        }
        queue.forget_replies(room, is_lost);
        position.deferred.retain(|index| *index < kept);
        position.next = position.next.min(kept);
    }
    position.cluster = cluster.to_hex();
    position.origin = Some(origin);
    Ok(())
}

fn action_for(entry: EntryView) -> Action {
    if let Some(vote) = Vote::read(&entry.notify, &entry.content) {
        return Action::DeliverVote { poll: vote.poll, voter: entry.author };
    }
    let is_poll = PollContent::read(&entry.notify, &entry.content).is_some();
    as_message(entry).map_or(Action::Skip, |item| Action::Deliver { item, is_poll })
}

fn as_message(entry: EntryView) -> Option<Box<MessageItem>> {
    let mut timeline = Timeline::default();
    let index = entry.index;
    timeline.take(entry);
    match timeline.item(index)? {
        Item::Message(message) if !message.is_deleted && !message.is_unknown => Some(message),
        _ => None,
    }
}

/// Returns the index of the room's first entry that is not older than the user's membership.
async fn first_index_since_joining(reader: &Reader, room: &str, me: PublicKey) -> Result<u64, Error> {
    let (members, _) = reader.members(room).await?;
    let member = members.iter().find(|member| member.key == me);
    let since_us = member.ok_or_else(|| Error::refused("the user is no longer in this room"))?.since_us;
    reader.first_index_after(room, |entry| entry.time_us < since_us).await
}
