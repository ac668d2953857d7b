//! The pages of a stream, and the reasons for which it cannot deliver.

use super::app::{Chat, Command, FIRST, Friends, STRANGER, key, key_pair};
use crate::peers::PATIENCE;
use outvote::Health;
use outvote::peer::{Event, Events, GroupKind, PeerError};
use outvote::prelude::*;

/// Returns the next event that is not about a working group.
async fn next(events: &mut Events<u64, String>) -> Option<Event<u64, String>> {
    loop {
        match tokio::time::timeout(PATIENCE, events.next()).await.unwrap() {
            Some(Event::Health(health)) if !matches!(health, Health::NeedsUpdate { .. }) => {}
            other => return other,
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backlog_larger_than_a_response_arrives_in_pages_and_resumes_from_each_cursor() {
    let root = tempfile::tempdir().unwrap();
    let peer = Peer::open_alone(root.path().join("ada"), FIRST, key_pair(0)).await.unwrap();
    for _ in 0..20 {
        peer.send(Command::Say("x".repeat(60_000))).await.unwrap();
    }
    peer.send(Command::Edit(0, "edited".into())).await.unwrap();
    peer.send(Command::Delete(1)).await.unwrap();
    peer.send(Command::Delete(1000)).await.unwrap();
    let mut from = Cursor::START;
    let mut all = Vec::new();
    while all.len() < 20 {
        let Some(Event::Data { rows, cursor }) = next(&mut peer.events(from)).await else {
            panic!("no data")
        };
        all.extend(rows);
        from = cursor;
    }
    assert!(all.iter().map(|row| row.0).eq((2..20).chain(0..2)));
    assert_eq!(all[18..], [(0, Some("edited".into())), (1, None)]);

    let other = Peer::open_alone(root.path().join("other"), FIRST, key_pair(0)).await.unwrap();
    assert!(matches!(next(&mut other.events(from)).await, Some(Event::Failed(PeerError::OtherGroup))));
    other.stop().await;
    let mut events = peer.events(from);
    peer.stop().await;
    assert!(next(&mut events).await.is_none());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stream_says_that_the_rules_refuse_its_caller_or_that_its_program_has_other_types() {
    let mut friends = Friends::new(GroupKind::CrashTolerant);
    let ada = friends.start(0, FIRST).await;
    let invitation = ada.found_as(GroupKind::CrashTolerant, &[ada.card()]).await.unwrap();
    friends.say(0, "private").await;

    let stranger = friends.open(STRANGER, FIRST).await;
    stranger.join_as(GroupKind::CrashTolerant, &invitation, [key(0)]).await.unwrap();
    let mut events = stranger.events(Cursor::START);
    let refusal = next(&mut events).await;
    assert!(
        matches!(&refusal, Some(Event::Failed(PeerError::Query(why))) if why.contains("not a friend")),
        "{refusal:?}"
    );
    assert!(events.next().await.is_none());
    stranger.stop().await;

    let outdated = friends.open(1, Chat::<2>(1)).await;
    outdated.join_as(GroupKind::CrashTolerant, &invitation, [key(0)]).await.unwrap();
    let advice = next(&mut outdated.events(Cursor::START)).await;
    assert!(
        matches!(&advice, Some(Event::Health(Health::NeedsUpdate { who, .. })) if who.is_empty()),
        "{advice:?}"
    );
    outdated.stop().await;
    friends.stop_all().await;
}
