//! The chat client library when a room, the disk or the bot's own device fails.

use super::devices::Waiting;
use super::lying::{DECEIVED, LyingReplicas};
use super::sealed::own_file;
use crate::PROGRAM;
use outvote::Digest;
use outvote_chat::{Attachment, ChatAnswer, ChatOperation, ChatQuestion};
use outvote_chat_client::session::{ChatSession, Frontend};
use outvote_chat_client::{ChatClient, ErrorKind, Event, Events, Message, Notice, Remedy};
use outvote_operator::unstable::commands::HomeDir;
use outvote_testkit::{Demo, PATIENCE};
use std::fs;
use std::io::{self, Cursor, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::task::Poll;
use std::time::Duration;
use tokio::runtime::Runtime;
use tokio::sync::mpsc;
use tokio::time::timeout;

#[test]
#[ignore = "slow"]
fn a_bot_survives_a_failing_room_and_a_storage_error_and_learns_of_its_revocation() {
    let demo = Demo::start(PROGRAM, &[]);
    let replicas = LyingReplicas::in_front_of(&demo);
    replicas.done("ada", &["register", "ada"]);
    replicas.done("dice", &["register", "dice"]);
    // The most recently active room is polled first, so `broken` comes before `garden`.
    for room in ["garden", "broken"] {
        replicas.done("dice", &["create", room, "--public"]);
        replicas.done("ada", &["send", room, "hello"]);
    }
    let runtime = Runtime::new().unwrap();
    let directory = demo.stage.path(DECEIVED);
    let chat = runtime.block_on(ChatClient::open(&directory, "dice")).unwrap();
    let mut events = chat.events();
    let checks = async {
        let message = a_failing_room_does_not_starve_the_others(&replicas, &chat, &mut events).await;
        a_repeated_reply_or_message_is_posted_once(&replicas, &directory, &chat, &message).await;
        a_committed_message_is_not_reported_as_failed(&replicas, &directory, &chat).await;
        a_stuck_message_holds_up_only_its_own_room(&replicas, &chat).await;
        a_message_in_an_unreadable_outbox_is_reported_as_queued(&directory).await;
        a_file_that_changes_is_not_posted(&directory, &chat).await;
        a_cancelled_file_is_posted_only_if_it_is_sent_again(&directory, &chat).await;
        let error = chat.send("nowhere", "hello").await.unwrap_err();
        assert!(error.to_string().contains("does not exist or is private"), "{error}");
        an_idle_stream_sends_no_queries_until_a_message_arrives(&replicas, &mut events).await;
    };
    runtime.block_on(async { timeout(PATIENCE, checks).await }).unwrap();

    let code = replicas.json("dice", &["devices", "code"])["code"].as_str().unwrap().to_owned();
    let mut next = Box::pin(events.next());
    runtime.block_on(async { timeout(PATIENCE, until_idle(&replicas, &mut next)).await }).unwrap();
    let recovered = Waiting::start(&demo.stage, "demo", &["recover", "--alone"]).end(&code);
    assert_eq!(recovered.code, 0, "{recovered:?}");
    let error = runtime.block_on(async { timeout(PATIENCE, next).await }).unwrap().unwrap().unwrap_err();
    assert!(error.kind() == ErrorKind::Revoked && !error.is_retryable(), "{error}");
    assert!(runtime.block_on(events.next()).is_none());
}

async fn next_message(events: &mut Events) -> Message {
    let Event::Message(message) = events.next().await.unwrap().unwrap() else { panic!("not a message") };
    message
}

/// Returns the failing room's message, which arrives once the room works again.
async fn a_failing_room_does_not_starve_the_others(
    replicas: &LyingReplicas<'_>,
    chat: &ChatClient,
    events: &mut Events,
) -> Message {
    let (sender, mut notices) = mpsc::unbounded_channel();
    chat.on_notice(move |notice| drop(sender.send(notice.clone())));
    replicas.lie(|query, answer| {
        if matches!(query, ChatQuestion::Entries { room, .. } if room == "broken") {
            *answer = ChatAnswer::Titles { titles: Vec::new() };
        }
    });
    assert_eq!(next_message(events).await.room_id(), "garden");
    tokio::select! {
        event = events.next() => panic!("the broken room delivered {event:?}"),
        notice = notices.recv() => assert!(matches!(notice, Some(Notice::Retrying { .. })), "{notice:?}"),
    }
    replicas.stop_lying();
    let message = next_message(events).await;
    assert_eq!(message.room_id(), "broken");
    message
}

async fn a_stuck_message_holds_up_only_its_own_room(replicas: &LyingReplicas<'_>, chat: &ChatClient) {
    for room in ["stuck", "free"] {
        replicas.done("dice", &["create", room, "--public"]);
        chat.send(room, "first").await.unwrap();
    }
    let (sender, mut notices) = mpsc::unbounded_channel();
    chat.on_notice(move |notice| drop(sender.send(notice.clone())));
    replicas.lie(|query, answer| {
        if matches!(query, ChatQuestion::Room { room } if room == "stuck") {
            *answer = ChatAnswer::Titles { titles: Vec::new() };
        }
    });
    let overtake = async {
        while !matches!(notices.recv().await, Some(Notice::Retrying { .. })) {}
        chat.send("free", "while its sender waits").await.unwrap();
    };
    tokio::select! {
        sent = chat.send("stuck", "second") => panic!("the message was not stuck: {sent:?}"),
        () = overtake => {}
    }
    chat.send("free", "after its sender has left").await.unwrap();
    replicas.stop_lying();
    chat.send("stuck", "third").await.unwrap();
    assert_eq!(texts(chat, "stuck").await, ["first", "second", "third"]);
}

/// Drives the stream until it has stopped listing the rooms.
async fn until_idle(replicas: &LyingReplicas<'_>, next: &mut (impl Future + Unpin)) {
    let listings = || replicas.count_queries(|query| matches!(query, ChatQuestion::MyRooms { .. }));
    loop {
        let before = listings();
        // A stream whose watch does not work lists the rooms every second.
        assert!(timeout(Duration::from_millis(1200), &mut *next).await.is_err(), "an unexpected event");
        if listings() == before {
            return;
        }
    }
}

async fn an_idle_stream_sends_no_queries_until_a_message_arrives(
    replicas: &LyingReplicas<'_>,
    events: &mut Events,
) {
    let mut next = Box::pin(next_message(events));
    until_idle(replicas, &mut next).await;
    replicas.done("ada", &["send", "broken", "wake up"]);
    assert_eq!(next.await.text(), "wake up");
}

fn bot_file(directory: &Path, extension: &str) -> PathBuf {
    own_file(directory, "dice", "keyring").unwrap().with_extension(extension)
}

async fn texts(chat: &ChatClient, room: &str) -> Vec<String> {
    chat.history(room, 10).await.unwrap().iter().map(|message| message.text().into()).collect()
}

/// A directory in place of the reply's record makes the call fail after the reply is committed. The
/// reply then stays queued, and holds up the next message.
async fn a_repeated_reply_or_message_is_posted_once(
    replicas: &LyingReplicas<'_>,
    directory: &Path,
    chat: &ChatClient,
    message: &Message,
) {
    let room = message.room_id();
    let record = format!("{}-{}-0.sent", Digest::of(room.as_bytes()).to_hex(), message.index());
    let record = bot_file(directory, "unsent").join(record);
    fs::create_dir_all(&record).unwrap();
    assert_eq!(message.reply("first").await.unwrap_err().kind(), ErrorKind::Storage);
    assert_eq!(chat.send(room, "held up").await.unwrap_err().kind(), ErrorKind::Storage);

    // A retry first commits a `Join`, so slow replicas cannot hide the committed reply.
    let joins =
        || replicas.operations().iter().filter(|sent| matches!(sent, ChatOperation::Join { .. })).count();
    let earlier_joins = joins();
    assert_eq!(chat.send(room, "held up").await.unwrap_err().kind(), ErrorKind::Storage);
    assert!(joins() > earlier_joins);

    fs::remove_dir(&record).unwrap();
    chat.send(room, "held up").await.unwrap();
    message.reply("first").await.unwrap();
    message.reply("second").await.unwrap();
    assert_eq!(texts(chat, room).await, ["hello", "first", "held up", "second"]);
}

/// While the message is being sent, a directory replaces its queue file, so removing it fails.
async fn a_committed_message_is_not_reported_as_failed(
    replicas: &LyingReplicas<'_>,
    directory: &Path,
    chat: &ChatClient,
) {
    let queue = bot_file(directory, "unsent");
    let obstacle = Arc::new(OnceLock::new());
    let created = Arc::clone(&obstacle);
    replicas.lie(move |_, _| {
        let mut files = fs::read_dir(&queue).unwrap().map(|file| file.unwrap().path());
        if let Some(path) = files.find(|path| path.extension().is_none()) {
            created.get_or_init(|| {
                fs::remove_file(&path).and_then(|()| fs::create_dir(&path)).unwrap();
                path
            });
        }
    });
    let reported = Arc::clone(&obstacle);
    chat.on_notice(move |notice| {
        if matches!(notice, Notice::Retrying { reason, .. } if reason.contains("cannot remove")) {
            fs::remove_dir(reported.get().unwrap()).unwrap();
        }
    });
    assert_eq!(chat.send("garden", "committed").await.unwrap(), 1);
    assert!(!obstacle.get().unwrap().exists());
    assert_eq!(texts(chat, "garden").await, ["hello", "committed"]);
}

/// Moves the key file away as soon as a request is stored. The outbox locks that file for every
/// access.
struct LosesKeyFile(PathBuf);

impl Frontend for LosesKeyFile {
    fn notice(&self, notice: &Notice) {
        if matches!(notice, Notice::RequestNotSaved { .. }) {
            fs::rename(&self.0, self.0.with_extension("moved")).unwrap();
        }
    }
}

/// A session passes a message for a public room straight to the outbox.
async fn a_message_in_an_unreadable_outbox_is_reported_as_queued(directory: &Path) {
    let key = own_file(directory, "dice", ".key").unwrap();
    let draft = bot_file(directory, "outbox.new");
    let frontend = Arc::new(LosesKeyFile(key.clone()));
    let session = ChatSession::new(HomeDir::new(directory).dir(), Some("dice".into()), frontend);
    // A directory in place of the outbox's temporary file causes the notice.
    fs::create_dir(&draft).unwrap();
    let post = ChatOperation::Post { room: "garden".into(), text: "queued".into() };
    let error = session.execute(&post).await.unwrap_err();
    assert!(matches!(error.remedy(), Some(Remedy::SendQueued { .. })), "{error}");
    fs::remove_dir(&draft).unwrap();
    fs::rename(key.with_extension("moved"), &key).unwrap();
    session.send_queued().await.unwrap();
    let (timeline, ..) = session.reader().await.unwrap().latest_messages("garden", None, 10).await.unwrap();
    assert_eq!(timeline.items().count(), 3);
}

/// A file that is overwritten whenever it is rewound.
struct ChangingFile(Cursor<Vec<u8>>);

impl Read for ChangingFile {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.read(buffer)
    }
}

impl Seek for ChangingFile {
    fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
        self.0.get_mut().insert(0, b'a');
        self.0.seek(position)
    }
}

pub(crate) struct Silent;

impl Frontend for Silent {
    fn notice(&self, _: &Notice) {}
}

fn notes() -> Attachment {
    Attachment {
        file: Digest::ZERO,
        size: 0,
        name: "notes.txt".into(),
        media: "text/plain".into(),
        width: 0,
        height: 0,
        text: String::new(),
        reply: None,
        original_time: None,
    }
}

async fn a_file_that_changes_is_not_posted(directory: &Path, chat: &ChatClient) {
    let home = HomeDir::new(directory);
    let session = ChatSession::new(home.dir(), Some("dice".into()), Arc::new(Silent));
    let file = ChangingFile(Cursor::new(b"notes".to_vec()));
    let before = texts(chat, "garden").await;
    let sent = session.send_file("garden", notes(), file, Arc::new(|_, _| {})).await;
    let error = sent.map(|sent| sent.answer).unwrap_err();
    assert!(error.to_string().contains("notes.txt: its content changed"), "{error}");
    assert!(!error.is_retryable());
    assert_eq!(texts(chat, "garden").await, before);
}

async fn a_cancelled_file_is_posted_only_if_it_is_sent_again(directory: &Path, chat: &ChatClient) {
    let home = HomeDir::new(directory);
    let session = ChatSession::new(home.dir(), Some("dice".into()), Arc::new(Silent));
    let send = || session.send_file("garden", notes(), Cursor::new(b"notes"), Arc::new(|_, _| {}));
    let entries = |path: PathBuf| fs::read_dir(path).into_iter().flatten().map(|entry| entry.unwrap().path());
    let uploads = || entries(directory.join("client/identities")).flat_map(entries);
    // This is polled before each step of the upload, so it ends the upload once the file is saved.
    let is_saved = || uploads().any(|upload| upload.join("record").exists());
    let before = texts(chat, "garden").await.len();
    for is_sent_again in [false, true] {
        tokio::select! {
            biased;
            () = std::future::poll_fn(|_| if is_saved() { Poll::Ready(()) } else { Poll::Pending }) => {}
            _ = send() => panic!("the upload ended before it was saved"),
        }
        if is_sent_again {
            send().await.unwrap();
        }
        session.resume_uploads(Arc::new(|_, _| {})).await.unwrap();
        assert_eq!(texts(chat, "garden").await.len(), before + usize::from(is_sent_again));
    }

    // The record first changes when the storage has been reserved.
    let reader = session.reader().await.unwrap();
    let storage = async || match reader.query(&ChatQuestion::Storage {}).await.unwrap().0 {
        ChatAnswer::Storage { used, .. } => used,
        other => panic!("expected the storage, got {other:?}"),
    };
    let before = storage().await;
    for is_sent_again in [false, true] {
        let mut saved = None;
        let mut is_reserved = || {
            let record = uploads().find_map(|upload| fs::read(upload.join("record")).ok());
            record.is_some_and(|record| *saved.get_or_insert_with(|| record.clone()) != record)
        };
        tokio::select! {
            biased;
            () = std::future::poll_fn(|_| if is_reserved() { Poll::Ready(()) } else { Poll::Pending }) => {}
            _ = send() => panic!("the upload ended before its reservation was seen"),
        }
        let reserved = storage().await;
        assert!(reserved > before);
        if is_sent_again {
            // Undo the change, as if the upload had been cancelled while it awaited the storage.
            let cancelled = uploads().map(|upload| upload.join("cancelled")).find(|path| path.exists());
            fs::write(cancelled.unwrap(), saved.unwrap()).unwrap();
            send().await.unwrap();
        }
        session.release_cancelled_uploads().await.unwrap();
        assert_eq!(storage().await, if is_sent_again { reserved } else { before });
    }
}
