//! The chat client library when a room, the disk or the bot's own device fails.

use super::devices::Waiting;
use super::lying::{DECEIVED, LyingReplicas};
use super::sealed::own_file;
use crate::common::demo::{Demo, PATIENCE};
use outvote_chat::{ChatAnswer, ChatQuestion};
use outvote_chat_client::{ChatClient, ErrorKind, Event, Events, Message, Notice};
use outvote_types::Digest;
use std::fs;
use std::path::Path;
use tokio::runtime::Runtime;
use tokio::sync::mpsc;
use tokio::time::timeout;

#[test]
fn a_bot_survives_a_failing_room_and_a_storage_error_and_learns_of_its_revocation() {
    let demo = Demo::start(&[]);
    let replicas = LyingReplicas::in_front_of(&demo);
    replicas.done("ada", &["register", "ada"]);
    replicas.done("dice", &["register", "dice"]);
    // The most recently active room is polled first, so `broken` comes before `garden`.
    for room in ["garden", "broken"] {
        replicas.done("dice", &["create", room]);
        replicas.done("ada", &["send", room, "hello"]);
    }
    let (runtime, directory) = (Runtime::new().unwrap(), demo.stage.path(DECEIVED));
    let chat = runtime.block_on(ChatClient::open(&directory, "dice")).unwrap();
    let mut events = chat.events();
    let checks = async {
        let message = a_failing_room_does_not_starve_the_others(&replicas, &chat, &mut events).await;
        a_repeated_reply_is_posted_once(&directory, &chat, &message).await;
        let error = chat.send("nowhere", "hello").await.unwrap_err();
        assert!(error.to_string().contains("does not exist or is private"), "{error}");
    };
    runtime.block_on(async { timeout(PATIENCE, checks).await }).unwrap();

    let code = replicas.json("dice", &["devices", "code"])["code"].as_str().unwrap().to_owned();
    let recovered = Waiting::start(&demo.stage, "demo", &["recover", "--alone"]).end(&code);
    assert_eq!(recovered.code, 0, "{recovered:?}");
    let error =
        runtime.block_on(async { timeout(PATIENCE, events.next()).await }).unwrap().unwrap().unwrap_err();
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

/// A directory in place of the reply's record makes the call fail after the reply is committed.
async fn a_repeated_reply_is_posted_once(directory: &Path, chat: &ChatClient, message: &Message) {
    let queue = own_file(directory, "dice", "keyring").unwrap().with_extension("unsent");
    let room = Digest::of(message.room_id().as_bytes()).to_hex();
    let record = queue.join(format!("{room}-{}-0.sent", message.index()));
    fs::create_dir_all(&record).unwrap();
    assert_eq!(message.reply("first").await.unwrap_err().kind(), ErrorKind::Storage);
    fs::remove_dir(&record).unwrap();
    message.reply("first").await.unwrap();
    message.reply("second").await.unwrap();
    let history = chat.history(message.room_id(), 10).await.unwrap();
    assert_eq!(history.iter().map(Message::text).collect::<Vec<_>>(), ["hello", "first", "second"]);
}
