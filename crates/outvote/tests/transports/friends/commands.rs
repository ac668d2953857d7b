//! The life of a command, as its sender's stream shows it.

use super::app::{Chat, Command, FIRST, FIXED, Friends, key, key_pair};
use crate::peers::{PATIENCE, until};
use outvote::peer::{CommandId, Event, Events, GroupKind, OwnRows, Write};
use outvote::prelude::*;
use outvote_testkit::until_async;
use std::fs;

/// Returns the next event that is not about the group.
async fn next<M: StateMachine, K, V>(events: &mut Events<M, K, V>) -> Event<M, K, V> {
    loop {
        match tokio::time::timeout(PATIENCE, events.next()).await.unwrap().unwrap() {
            Event::Health(_) | Event::Members(_) | Event::Tolerance { .. } => {}
            other => return other,
        }
    }
}

async fn queue(peer: &Peer<Chat>, text: &str) -> CommandId {
    peer.queue(Command::Say(text.into())).await.unwrap().id()
}

async fn until_delivered<M: StateMachine>(peer: &Peer<M>) {
    let is_empty = async || peer.pending().await.unwrap().is_empty().then_some(());
    until_async("the queue is empty", PATIENCE, is_empty).await;
}

/// Returns a description of each ending that a new stream reports before that of a new command.
async fn endings(peer: &Peer<Chat>) -> Vec<(CommandId, String)> {
    let mut events = peer.events(Cursor::START);
    let last = peer.queue(Command::Delete(u64::MAX)).await.unwrap();
    let mut endings = Vec::new();
    // Failures keep their order among themselves, and so do the settled commands.
    let rejected = peer.queue(Command::Say("x".repeat(501))).await.unwrap();
    let markers = [last.id(), rejected.id()];
    while !markers.iter().all(|marker| endings.iter().any(|(id, _)| id == marker)) {
        let event = next(&mut events).await;
        let text = match &event {
            Event::Data { .. } => "settled".into(),
            Event::Rejected {
                command: Some(Command::Say(text)),
                error: CallError::Application(error),
                ..
            } => {
                format!("{} bytes are {error}", text.len())
            }
            other => other.to_string(),
        };
        endings.extend(event.ended().iter().map(|id| (*id, text.clone())));
    }
    peer.dismiss(rejected.id()).await.unwrap();
    peer.stop().await;
    while events.next().await.is_some() {}
    endings.retain(|(id, _)| !markers.contains(id));
    endings
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_command_keeps_its_id_and_its_ending_through_restarts_until_the_app_has_it() {
    let friends = Friends::new(GroupKind::CrashTolerant);
    let peer = friends.open(0, FIXED).await;
    let mut events = peer.events(Cursor::START);
    let mut ids = Vec::new();
    for text in ["kept".into(), "long".repeat(200), "regretted".into()] {
        let queued = queue(&peer, &text).await;
        let event = next(&mut events).await;
        let Event::Unconfirmed { id, author, command } = event else { panic!("{event:?}") };
        assert_eq!((id, author, command), (queued, key(0), Command::Say(text)));
        ids.push(id.to_string().parse::<CommandId>().unwrap());
    }
    let [kept, long, regretted] = ids[..] else { panic!("three commands") };
    assert!(peer.cancel(regretted).await.unwrap());
    peer.dismiss(kept).await.unwrap();
    peer.stop().await;

    // The app ends before it has read anything.
    let open = async || Peer::open_alone(friends.directory(0), FIXED, key_pair(0)).await.unwrap();
    let peer = open().await;
    until_delivered(&peer).await;
    assert!(!peer.cancel(kept).await.unwrap());
    peer.stop().await;

    // It crashes while it stores the row, which arrives together with its command's ID.
    let peer = open().await;
    let mut events = peer.events(Cursor::START);
    while !next(&mut events).await.ended().contains(&kept) {}
    drop(events);
    peer.stop().await;

    let too_long = (long, "800 bytes are too long".to_owned());
    let reported = endings(&open().await).await;
    assert!(reported.contains(&(kept, "settled".into())) && reported.contains(&too_long), "{reported:?}");
    let reported = endings(&open().await).await;
    assert!(reported.iter().all(|(id, _)| ![kept, regretted].contains(id)), "{reported:?}");
    assert!(reported.contains(&too_long), "{reported:?}");

    let peer = open().await;
    peer.dismiss(long).await.unwrap();
    assert_eq!(peer.query(Cursor::START).await.unwrap().rows, [(0, Some("kept".into()))]);
    peer.stop().await;
    assert!(
        !fs::read_to_string(friends.directory(0).join("data/outbox")).unwrap().contains(&long.to_string())
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_command_settles_with_its_row_and_a_cancelled_one_ends_too() {
    let friends = Friends::new(GroupKind::CrashTolerant);
    let peer = friends.open(0, FIRST).await;
    let mut events = peer.events(Cursor::START);
    let cancelled = peer.queue(Command::Say("never".into())).await.unwrap();
    let id = cancelled.id();
    assert!(peer.cancel(id).await.unwrap());
    assert!(matches!(cancelled.output().await, Err(CallError::Rejected(why)) if why.code == "cancelled"));
    while !matches!(next(&mut events).await, Event::Cancelled { id: ended } if ended == id) {}

    peer.found_as(GroupKind::CrashTolerant, &[peer.card()]).await.unwrap();
    let mut shown = Vec::new();
    for number in 0..10 {
        let id = queue(&peer, "hello").await;
        // The row never comes after its command has settled.
        loop {
            if let Event::Data { rows, settled, .. } = next(&mut events).await {
                shown.extend(rows.into_iter().map(|(number, _)| number));
                if settled == [id] {
                    break;
                }
            }
        }
        assert!(shown.iter().copied().eq(0..=number), "{shown:?}");
    }
    // A command without an effect settles too.
    let id = peer.queue(Command::Delete(1000)).await.unwrap().id();
    while next(&mut events).await.ended() != [id] {}
    peer.stop().await;
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
enum Post {
    Text,
}

mod updated {
    #[derive(Debug, PartialEq, serde::Serialize, serde::Deserialize)]
    pub(super) enum Post {
        Text,
        Picture,
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_command_that_the_voters_cannot_decode_waits_in_its_place_until_they_update() {
    let friends = Friends::new(GroupKind::CrashTolerant);
    let ada = friends.open(0, OwnRows::<u8, Post>::new("posts")).await;
    let invitation = ada.found_as(GroupKind::CrashTolerant, &[ada.card()]).await.unwrap();
    ada.add(key(1)).await.unwrap();
    let ben = friends.open(1, OwnRows::<u8, updated::Post>::new("posts")).await;
    ben.join_as(GroupKind::CrashTolerant, &invitation, [key(0)]).await.unwrap();
    let mut events = ben.events(Cursor::START);
    let write = async |row, post| ben.queue(Write::Rows(vec![(row, Some(post))])).await.unwrap();
    let regretted = write(0, updated::Post::Picture).await.id();
    let first = write(1, updated::Post::Text).await;
    let picture = write(2, updated::Post::Picture).await;
    let last = write(3, updated::Post::Text).await;

    while !matches!(next(&mut events).await, Event::Deferred { id } if id == regretted) {}
    assert!(ben.cancel(regretted).await.unwrap());
    first.output().await.unwrap();
    while !matches!(next(&mut events).await, Event::Deferred { id } if id == picture.id()) {}
    assert_eq!(ben.pending().await.unwrap().len(), 2);

    ada.stop().await;
    let ada = friends.open(0, OwnRows::<u8, updated::Post>::new("posts")).await;
    tokio::time::timeout(PATIENCE, last.output()).await.unwrap().unwrap();
    picture.output().await.unwrap();
    let rows = ada.query(Cursor::START).await.unwrap().rows;
    assert!(rows.iter().map(|((row, _), _)| *row).eq(1..=3), "{rows:?}");
    ben.stop().await;
    ada.stop().await;
}

// R13
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn an_old_copy_of_the_queue_repeats_no_command() {
    let mut friends = Friends::new(GroupKind::CrashTolerant);
    let ada = friends.start(0, FIRST).await;
    ada.found_as(GroupKind::CrashTolerant, &[ada.card()]).await.unwrap();
    friends.start(1, FIRST).await;
    friends.invite(1).await;
    friends.say(1, "first").await;
    let outbox = friends.directory(1).join("data/outbox");
    let mut texts = vec!["first"];
    for cancels in [false, true] {
        // Ben starts while Ada sleeps, so his commands stay on his device.
        friends.stop(0).await;
        friends.stop(1).await;
        let ben = friends.start(1, FIRST).await;
        let ids = [queue(ben, "one").await, queue(ben, "two").await];
        let copy = fs::read(&outbox).unwrap();
        if cancels {
            assert!(ben.cancel(ids[0]).await.unwrap());
        } else {
            texts.push("one");
        }
        friends.start(0, FIRST).await;
        texts.push("two");
        friends.until_all_show(&texts).await;

        friends.stop(1).await;
        fs::write(&outbox, copy).unwrap();
        friends.screen(1).failed.clear();
        friends.start(1, FIRST).await;
        friends.say(1, "restored").await;
        texts.push("restored");
        friends.until_all_show(&texts).await;
        // After a cancellation, the copy's guesses are wrong, and only the user can tell what ran.
        let unknown = if cancels { &ids[..] } else { &[] };
        until("the outcomes are reported", || friends.screen(1).failed.len() == unknown.len()).await;
        assert!(unknown.iter().all(|id| friends.screen(1).failed[id].contains("may not have been made")));
    }
    friends.stop_all().await;
}
