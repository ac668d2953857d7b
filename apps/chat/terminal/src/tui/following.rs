//! The background tasks that keep the current room, the room list and the replicas' status up to
//! date. They end when the interface closes.

use super::attention::Attention;
use super::polls::DuePolls;
use super::worker::Update;
use crate::context::CommandContext;
use crate::error::CommandError;
use outvote::protocol::BoundedVec;
use outvote_chat::{ChatQuestion, MAX_PAGE, ReadMark};
use outvote_chat_client::Error;
use outvote_chat_client::e2ee::{Device, Keyring};
use outvote_chat_client::rooms::NewEntries;
use outvote_chat_client::session::Reader;
use outvote_operator::unstable::commands::ClusterStatus;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep, sleep_until, timeout};

/// How often the room's keys, its polls' deadlines and the connections are looked at. This sends
/// nothing.
const TICK: Duration = Duration::from_millis(500);
/// The shortest time between two room lists or status reports, and the pause after a failure.
const MIN_INTERVAL: Duration = Duration::from_secs(1);

pub(super) async fn follow_room(
    reader: Reader,
    mut shown_room: watch::Receiver<Option<String>>,
    attention: Attention,
    updates: mpsc::Sender<Update>,
) {
    loop {
        let room = shown_room.borrow_and_update().clone();
        let following = async {
            match &room {
                Some(room) => follow_entries(&reader, room, &attention, &updates).await,
                None => std::future::pending().await,
            }
        };
        // Reload from scratch on every room switch, even for a room that the user only just left.
        tokio::select! {
            biased;
            changed = shown_room.changed() => if changed.is_err() { return },
            () = Box::pin(following) => {}
        }
    }
}

/// Loads a room's latest entries, and then passes on new ones. Returns when the room must be loaded
/// again.
async fn follow_entries(reader: &Reader, room: &str, attention: &Attention, updates: &mpsc::Sender<Update>) {
    let key_count = || reader.keyring().map_or(0, |keyring| keyring.key_count(room));
    let keys = key_count();
    let (mut found, next) = match reader.entries(room, (None, None), MAX_PAGE).await {
        Ok((entries, next_index, _)) => {
            let next = entries.last().map_or(next_index, |entry| entry.index + 1);
            (Ok(entries), next)
        }
        Err(error) => return wait_for_access(reader, room, &error, updates).await,
    };
    let mut new_entries = NewEntries::new(reader, room, next);
    let mut polls = DuePolls::default();
    loop {
        let mut arriving = pin!(new_entries.next());
        loop {
            let update = match &mut found {
                // Later updates have no entries, and only end the display of an error.
                Ok(entries) => {
                    polls.note(entries);
                    Update::Entries { room: room.into(), entries: std::mem::take(entries) }
                }
                Err(error) => read_error(reader, error),
            };
            // Here and below, sending fails only if the interface has already closed.
            let _ = updates.send(update).await;
            polls.fetch(reader, room, updates).await;
            // When more room keys arrive, reload the entries that could not be decrypted before.
            if key_count() > keys {
                return;
            }
            if let Ok(arrived) = timeout(TICK, &mut arriving).await {
                if arrived.as_ref().is_ok_and(|entries| !entries.is_empty()) {
                    attention.renew();
                }
                found = arrived;
                break;
            }
        }
    }
}

/// Reports that a room could not be loaded, and waits until another attempt may succeed.
async fn wait_for_access(reader: &Reader, room: &str, error: &Error, updates: &mpsc::Sender<Update>) {
    let _ = updates.send(read_error(reader, error)).await;
    sleep(MIN_INTERVAL).await;
    if error.is_rejection() {
        let mut new_entries = NewEntries::new(reader, room, 0);
        while new_entries.next().await.is_err() {}
    }
}

fn read_error(reader: &Reader, error: &Error) -> Update {
    Update::PollError(reader.room_names().replace_in_text(&error.to_string()))
}

pub(super) async fn follow_unconfirmed(context: Arc<CommandContext>, updates: mpsc::Sender<Update>) {
    let mut is_showing = false;
    loop {
        let rooms = context.next_unconfirmed(None, is_showing).await;
        is_showing = !rooms.is_empty();
        if updates.send(Update::Unconfirmed(rooms)).await.is_err() {
            return;
        }
    }
}

/// `read` has the positions from which unread messages are counted.
pub(super) async fn follow_room_list(
    context: Arc<CommandContext>,
    reader: Reader,
    mut read: watch::Receiver<Vec<ReadMark>>,
    updates: mpsc::Sender<Update>,
) {
    let queries = vec![
        // A new entry moves its room to the top, and the response names all the other rooms.
        ChatQuestion::MyRooms { seen: BoundedVec::default(), limit: 1 },
        ChatQuestion::Rooms { as_key: None, after: None, limit: MAX_PAGE },
        Reader::profile_changes(),
    ];
    let mut changes = reader.changes(queries, MIN_INTERVAL);
    while !updates.is_closed() {
        let next_at = Instant::now() + MIN_INTERVAL;
        let keyring_changed = Keyring::changed(context.keyring().ok().flatten());
        let marks = read.borrow_and_update().clone();
        match list_rooms(&reader, &marks).await {
            Ok(list) => {
                let _ = updates.send(list).await;
                let _ = updates.send(Update::Profiles(reader.people_with_profiles().await)).await;
                tokio::select! {
                    () = changes.changed() => {}
                    () = keyring_changed => {}
                    _ = read.changed() => {}
                }
            }
            Err(failure) => drop(updates.send(Update::PollError(failure.to_string())).await),
        }
        sleep_until(next_at).await;
    }
}

async fn list_rooms(reader: &Reader, marks: &[ReadMark]) -> Result<Update, CommandError> {
    if let Some(device) = Device::of(reader) {
        device.sync_rooms().await?;
    }
    let rooms = reader.all_rooms(marks).await?;
    let is_encrypted = |room: &String| reader.keyring().is_some_and(|keyring| keyring.is_encrypted(room));
    let encrypted = rooms.iter().map(|room| room.room.clone()).filter(is_encrypted).collect();
    Ok(Update::Rooms { rooms, names: reader.room_names(), encrypted })
}

pub(super) async fn follow_status(
    reader: Reader,
    machines: Vec<String>,
    attention: Attention,
    updates: mpsc::Sender<Update>,
) {
    let client = reader.client();
    loop {
        let responsive = client.responsive_replicas();
        let update = match ClusterStatus::fetch(client, &machines).await {
            Ok(status) => Update::Status(status),
            Err(failure) => Update::PollError(CommandError::from(failure).to_string()),
        };
        if updates.send(update).await.is_err() {
            return;
        }
        let connection_changed = async {
            sleep(MIN_INTERVAL).await;
            while client.responsive_replicas() == responsive {
                sleep(TICK).await;
            }
        };
        tokio::select! {
            () = attention.pause(MIN_INTERVAL) => {}
            () = connection_changed => {}
        }
    }
}
