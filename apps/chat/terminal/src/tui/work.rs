//! What goes on behind the screen: looking at the room, the list of rooms and the replicas, and
//! sending.

use crate::reader::Reader;
use crate::sealing::{self, Device, Names};
use crate::speaker::{Listener, Speaker, check_name};
use crate::{rooms, say, typed};
use outvote_chat::view::Sending;
use outvote_chat::{Access, ChatAnswer, ChatOperation, EntryView, MAX_PAGE, ReadMark, RoomSummary};
use outvote_command::cluster_report;
use serde_json::Value;
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::{mpsc, watch};
use tokio::time::timeout;

/// How often the room is looked at.
const LOOK_EVERY: Duration = Duration::from_millis(300);
/// How often the replicas and the list of rooms are.
const GATHER_EVERY: Duration = Duration::from_secs(1);
/// A message that takes longer is shown as pending.
const PROMPT: Duration = Duration::from_secs(2);

/// News for the screen.
pub(super) enum Update {
    /// The list of rooms.
    Rooms {
        /// The rooms that the user may enter.
        rooms: Vec<RoomSummary>,
        /// The titles of the encrypted rooms.
        names: Names,
        /// The ids of the encrypted rooms.
        encrypted: Vec<String>,
    },
    /// Entries of a room, new ones or earlier ones.
    Entries {
        /// Which room.
        room: String,
        /// Which.
        entries: Vec<EntryView>,
    },
    /// The cluster, as `outvote status` shows it.
    Status(Value),
    /// An own message stands, or does not (yet).
    Fate {
        /// Which.
        id: u64,
        /// What became of it.
        sending: Sending,
    },
    /// Something does not work at the moment.
    Trouble(String),
    /// What came of something that was asked for besides.
    Told {
        /// In a sentence.
        words: String,
        /// Whether it was not done.
        is_bad: bool,
        /// The room that is to be shown from now on, if it is another one.
        room: Option<String>,
        /// An invitation link that was made.
        link: Option<String>,
    },
}

impl Update {
    /// That something was not done, and why.
    fn refused(why: impl ToString) -> Self {
        Self::Told { words: why.to_string(), is_bad: true, room: None, link: None }
    }

    /// Something to be known.
    pub(super) fn note(words: impl Into<String>) -> Self {
        Self::Told { words: words.into(), is_bad: false, room: None, link: None }
    }
}

/// Hears what became of messages that had waited since earlier commands. Those that are agreed on
/// show in their rooms.
pub(super) fn listener(updates: &mpsc::Sender<Update>) -> Listener {
    let updates = updates.clone();
    Arc::new(move |is_rejected, words| {
        if is_rejected {
            // A screen that is so far behind has more to show than this.
            let _ = updates.try_send(Update::refused(words));
        }
    })
}

/// Talks to the cluster on tasks of its own.
pub(super) struct Worker {
    pub(super) speaker: Arc<Speaker>,
    reader: Reader,
    room: watch::Sender<Option<String>>,
    marks: watch::Sender<Vec<ReadMark>>,
    updates: mpsc::Sender<Update>,
}

impl Worker {
    pub(super) fn start(
        speaker: Arc<Speaker>,
        reader: Reader,
        first: Option<String>,
        updates: mpsc::Sender<Update>,
    ) -> Self {
        let (room, looked_at) = watch::channel(first);
        let (marks, read) = watch::channel(Vec::new());
        tokio::spawn(follow(reader.clone(), looked_at, updates.clone()));
        tokio::spawn(gather(reader.clone(), speaker.folder.machine_names(), read, updates.clone()));
        let tending = Arc::clone(&speaker);
        tokio::spawn(async move {
            while sealing::push(&tending).await.is_err() {
                tokio::time::sleep(GATHER_EVERY).await;
            }
            sealing::keep_tending(&tending).await
        });
        Self { speaker, reader, room, marks, updates }
    }

    /// Follows another room from now on.
    pub(super) fn look(&self, room: String) {
        self.room.send_replace(Some(room));
    }

    /// How far the rooms were read, for the next list of them.
    pub(super) fn note_read(&self, marks: Vec<ReadMark>) {
        self.marks.send_if_modified(|known| (*known != marks).then(|| *known = marks).is_some());
    }

    /// Brings earlier entries of a room.
    pub(super) fn look_back(&self, room: String, before: u64) {
        let (reader, updates) = (self.reader.clone(), self.updates.clone());
        tokio::spawn(async move {
            let update = match reader.entries(&room, (Some(before), None), MAX_PAGE).await {
                Ok((entries, ..)) => Update::Entries { room, entries },
                Err(failure) => Update::refused(failure),
            };
            // It is not read once the command has ended.
            let _ = updates.send(update).await;
        });
    }

    /// Opens a room for everybody. Once it is agreed on it is listed, like any other.
    pub(super) fn create(&self, room: String) {
        let (speaker, updates) = (Arc::clone(&self.speaker), self.updates.clone());
        tokio::spawn(async move {
            let create = async {
                check_name(&room)?;
                let operation = ChatOperation::CreateRoom { room, access: Access::Public };
                sealing::send(&speaker, &operation).await
            };
            if let Err(failure) = create.await {
                let _ = updates.send(Update::refused(failure)).await;
            }
        });
    }

    /// Does what was typed behind a `/` where this room is shown, under this title.
    pub(super) fn carry_out(&self, line: String, room: Option<String>, title: Option<String>) {
        let (speaker, updates) = (Arc::clone(&self.speaker), self.updates.clone());
        tokio::spawn(async move {
            // The name of a direct room is for programs.
            let (name, title) = (room.clone().unwrap_or_default(), title.unwrap_or_default());
            let in_titles = |words: String| {
                if name.starts_with('@') { words.replace(&name, &title) } else { words }
            };
            let room = room.map(|room| speaker.names().of(&room));
            let update = match typed::read(&line, room.as_deref()) {
                Ok(typed) => match typed.command.tell(&speaker).await {
                    Ok(told) => {
                        let text = |field: &str| told.value[field].as_str().map(String::from);
                        let (room, link) = (
                            text("room_id").or_else(|| text("room")).filter(|_| typed.is_entering),
                            text("link"),
                        );
                        Update::Told { words: in_titles(told.words), is_bad: false, room, link }
                    }
                    Err(failure) => Update::refused(in_titles(failure.to_string())),
                },
                Err(how) => Update::note(how),
            };
            let _ = updates.send(update).await;
        });
    }

    /// Sends a message; its fate comes as an update.
    pub(super) fn send(&self, id: u64, room: String, text: String) {
        let (speaker, updates) = (Arc::clone(&self.speaker), self.updates.clone());
        tokio::spawn(async move {
            let operation = say::saying(&speaker, room, text).await;
            let mut submitted = pin!(sealing::send(&speaker, &operation));
            let finished = match timeout(PROMPT, &mut submitted).await {
                Ok(finished) => finished,
                Err(_) => {
                    let _ = updates.send(Update::Fate { id, sending: Sending::Waiting }).await;
                    submitted.await
                }
            };
            let sending = match finished.map(|sent| sent.answer) {
                Ok(ChatAnswer::Posted { index, .. }) => Sending::Agreed { index },
                // A newer chat answers something else: whatever the room shows next will do.
                Ok(_) => Sending::Agreed { index: 0 },
                Err(failure) => {
                    let reason =
                        failure.refusal().map_or_else(|| failure.to_string(), |(_, reason)| reason.into());
                    Sending::Refused { reason: speaker.names().in_words(&reason) }
                }
            };
            let _ = updates.send(Update::Fate { id, sending }).await;
        });
    }
}

async fn follow(
    reader: Reader,
    mut looked_at: watch::Receiver<Option<String>>,
    updates: mpsc::Sender<Update>,
) {
    // The index behind the last entry of the room that was brought.
    let (mut next, mut keys) = (None, 0);
    loop {
        let room = looked_at.borrow().clone();
        if let Some(room) = room {
            // What could not be read at first is read again once its keys have come.
            let here = reader.keyring.as_ref().map_or(0, |keyring| keyring.key_count(&room));
            if std::mem::replace(&mut keys, here) < here {
                next = None;
            }
            let after = next.map(|next: u64| next.wrapping_sub(1));
            let update = match reader.entries(&room, (None, after), MAX_PAGE).await {
                Ok((entries, next_index, _)) => {
                    next = entries.last().map(|entry| entry.index + 1).or(next).or(Some(next_index));
                    Update::Entries { room, entries }
                }
                Err(failure) => Update::Trouble(reader.names().in_words(&failure.to_string())),
            };
            if updates.send(update).await.is_err() {
                return;
            }
        }
        tokio::select! {
            biased;
            changed = looked_at.changed() => {
                if changed.is_err() {
                    return;
                }
                // A room that is entered begins anew, also one that was left only a moment ago.
                next = None;
            }
            () = tokio::time::sleep(LOOK_EVERY) => {}
        }
    }
}

async fn gather(
    reader: Reader,
    machines: Vec<String>,
    read: watch::Receiver<Vec<ReadMark>>,
    updates: mpsc::Sender<Update>,
) {
    loop {
        let began = Instant::now();
        let mut status = cluster_report::gather_with(&reader.client).await;
        if let Ok(status) = &mut status {
            cluster_report::name_machines(status, &machines);
        }
        let marks = read.borrow().clone();
        let listing = async {
            if let Some(device) = Device::of(&reader) {
                device.look_at_all().await?;
            }
            let rooms = rooms::all(&reader, &marks).await?;
            let is_encrypted =
                |room: &String| reader.keyring.as_ref().is_some_and(|keyring| keyring.is_sealed(room));
            let encrypted = rooms.iter().map(|room| room.room.clone()).filter(is_encrypted).collect();
            Ok(Update::Rooms { rooms, names: reader.names(), encrypted })
        };
        let news = [listing.await, status.map(Update::Status)];
        for update in news {
            let update = update.unwrap_or_else(|failure| Update::Trouble(failure.to_string()));
            if updates.send(update).await.is_err() {
                return;
            }
        }
        tokio::time::sleep(GATHER_EVERY.saturating_sub(began.elapsed())).await;
    }
}
