//! Tests replica and client connections independently of the underlying network. `outvote-overlay`
//! runs these tests too, with its own `common` module.

use crate::common::*;
use outvote_transport::{Limits, LinkEvent, TransportError};
use outvote_types::ReplicaId;
use std::sync::Arc;
use std::time::Duration;

#[tokio::test]
async fn two_members_talk_both_ways_on_both_connections_in_order() {
    let (mut a, mut b, _) = pair(limits()).await;
    for urgent in [true, false] {
        for number in 0..500u32 {
            a.sender.send(ReplicaId(1), urgent, Arc::from(number.to_le_bytes()));
            b.sender.send_to_others(urgent, &Arc::from(number.to_be_bytes()));
        }
        for (member, from, other_end) in [(&mut a, 1, true), (&mut b, 0, false)] {
            let mut got = Vec::new();
            while got.len() < 500 {
                let (peer, on, frames, _) = member.frames().await;
                assert_eq!((peer, on), (ReplicaId(from), urgent));
                got.extend(frames);
            }
            let bytes = |n: u32| if other_end { n.to_be_bytes() } else { n.to_le_bytes() };
            assert!(got.iter().zip(0u32..).all(|(frame, number)| frame[..] == bytes(number)));
        }
    }
    // An empty frame and the longest one.
    a.sender.send(ReplicaId(1), false, Arc::from([]));
    a.sender.send(ReplicaId(1), false, vec![7; Limits::default().bulk_frame_max].into());
    assert!(b.frames().await.2[0].is_empty());
    assert_eq!(b.frames().await.2[0].len(), Limits::default().bulk_frame_max);
    assert!(a.sender.states()[1].up && a.sender.states()[1].last_error.is_none());
}

#[tokio::test]
async fn small_frames_arrive_many_at_a_time() {
    let (a, mut b, _) = pair(limits()).await;
    let frame: Arc<[u8]> = Arc::from([9; 200]);
    for _ in 0..10_000 {
        a.sender.send(ReplicaId(1), true, frame.clone());
    }
    let mut events = 0;
    let mut got = 0;
    while got < 10_000 {
        got += b.frames().await.2.len();
        events += 1;
    }
    assert!(events <= 1000, "{events} reads for 10,000 frames");
}

#[tokio::test]
async fn a_member_that_dies_is_noticed_at_once_and_reconnected_when_it_returns() {
    let (mut a, b, members) = pair(limits()).await;
    b.stop().await;
    assert!(within(Duration::from_secs(1), a.until_down(1)).await.is_some(), "it is not noticed at once");
    // A frame waits for a new connection. `Down` shows only that one of the two connections has
    // ended, so the other may still take a frame and lose it.
    for is_urgent in [true, false] {
        a.sender.send(ReplicaId(1), is_urgent, Arc::from(*b"later"));
    }
    let mut b = restart(1, &members).await;
    a.until_up(1).await;
    assert_eq!(b.frames().await.2, [b"later"]);
}

#[tokio::test]
async fn urgent_frames_bypass_a_full_bulk_queue() {
    let tight = Limits { unread_max: 256 * 1024, bulk_queue_max: 4 * 1024 * 1024, ..limits() };
    let (a, mut b, _) = pair(tight.clone()).await;
    // Member 1 holds what it gets on the bulk connection: the queue at member 0 fills up and then
    // sheds.
    let chunk: Arc<[u8]> = vec![1; 64 * 1024].into();
    let mut held = Vec::new();
    for _ in 0..400 {
        a.sender.send(ReplicaId(1), false, chunk.clone());
    }
    loop {
        a.sender.send(ReplicaId(1), false, chunk.clone());
        let state = &a.sender.states()[1];
        assert!(state.queued_bytes <= tight.bulk_queue_max, "F-N13: bounded at the sender");
        if state.dropped_frames > 10 {
            break;
        }
        tokio::task::yield_now().await;
    }
    a.sender.send(ReplicaId(1), true, Arc::from(*b"vote"));
    let mut bulk_bytes = 0;
    loop {
        let (_, urgent, frames, hold) = b.frames().await;
        if urgent {
            assert_eq!(frames, [b"vote"]);
            break;
        }
        bulk_bytes += frames.iter().map(Vec::len).sum::<usize>();
        held.push(hold);
        assert!(bulk_bytes <= tight.unread_max + 128 * 1024, "bounded at the receiver: {bulk_bytes}");
    }
    // Dropping what was held lets the rest through.
    held.clear();
    let (_, urgent, ..) = b.frames().await;
    assert!(!urgent);
}

// B1: an empty frame takes 4 bytes on the wire, and more in the queue.
// Faults: F-X03
#[tokio::test]
async fn empty_frames_count_towards_the_receivers_limit() {
    const COUNT: usize = 200_000;
    let (a, mut b, _) = pair(Limits { unread_max: 64 * 1024, ..limits() }).await;
    let empty: Arc<[u8]> = Arc::from([]);
    for _ in 0..COUNT {
        a.sender.send(ReplicaId(1), false, empty.clone());
    }
    // Member 1's consumer digests nothing.
    let mut held = Vec::new();
    let mut count = 0;
    let quiet = Duration::from_secs(1);
    while let Ok((_, _, frames, hold)) = tokio::time::timeout(quiet, b.frames()).await {
        count += frames.len();
        held.push(hold);
    }
    assert!(count < COUNT / 2, "{count} frames were handed over");
    drop(held);
    while count < COUNT {
        count += b.frames().await.2.len();
    }
}

// Faults: F-N13
#[tokio::test]
async fn a_peer_that_does_not_read_is_dropped_after_the_stall_timeout() {
    let tight = Limits { unread_max: 1, stall_timeout: Duration::from_millis(200), ..limits() };
    let (mut a, b, _) = pair(tight).await;
    // Member 1's consumer keeps every hold and so never lets anything more in.
    for _ in 0..256 {
        a.sender.send(ReplicaId(1), false, vec![1; 128 * 1024].into());
    }
    a.until_down(1).await;
    assert!(a.sender.states()[1].last_error.as_ref().unwrap().contains("too slowly"));
    drop(b);
}

// Faults: F-M02
#[tokio::test]
async fn a_frame_above_its_class_limit_closes_the_connection_but_not_the_node() {
    let small = Limits { urgent_frame_max: 1000, ..limits() };
    let (a, mut b, _) = pair(small).await;
    a.sender.send(ReplicaId(1), true, vec![0; 1001].into());
    b.until_down(0).await;
    b.until_up(0).await;
    a.sender.send(ReplicaId(1), true, Arc::from(*b"short"));
    assert_eq!(b.frames().await.2, [b"short"]);
}

#[tokio::test]
async fn a_client_and_a_member_exchange_frames() {
    let (mut member, address) = with_clients().await;
    let (mut reader, mut writer) = connector().connect(&address, public(1), &limits()).await.unwrap();
    let mut served = member.clients.recv().await.unwrap();
    let frames: Vec<Vec<u8>> = (0..50).map(|size| vec![7; size * 100]).collect();
    writer.send(&frames).await.unwrap();
    for frame in &frames {
        assert_eq!(served.reader.next().await.unwrap().as_ref(), Some(frame));
    }
    served.writer.send(&[b"welcome"]).await.unwrap();
    assert_eq!(reader.next().await.unwrap().unwrap(), b"welcome");
    writer.close().await;
    assert!(served.reader.next().await.unwrap().is_none(), "a clean close is not an error");
    drop(served);
    assert!(reader.next().await.is_err(), "a dropped connection is an error");
}

// A client that reconnects resends all its pending requests immediately after the handshake.
#[tokio::test]
async fn a_frame_sent_right_after_the_handshake_does_not_count_towards_its_limit() {
    let (mut member, address) = with_clients().await;
    let (_reader, mut writer) = connector().connect(&address, public(1), &limits()).await.unwrap();
    // The test has one thread, so the replica reads the end of the handshake together with this
    // frame, which exceeds the size limit for handshakes.
    let frame = vec![7u8; 20_000];
    writer.send(&[&frame]).await.unwrap();
    let served = tokio::time::timeout(PATIENCE, member.clients.recv()).await.expect("the client is accepted");
    assert_eq!(served.unwrap().reader.next().await.unwrap().as_ref(), Some(&frame));
}

// Faults: F-N17
#[tokio::test]
async fn a_client_refuses_a_member_with_another_key() {
    let (mut member, address) = with_clients().await;
    let error = connector().connect(&address, public(5), &limits()).await.unwrap_err();
    let TransportError::WrongKey { expected, found, .. } = &error else { panic!("{error}") };
    assert_eq!((expected, found), (&public(5).to_hex(), &public(1).to_hex()));
    assert!(member.clients.try_recv().is_err());
}

#[tokio::test]
async fn restarts_are_not_mistaken_for_duplicate_processes() {
    let (mut a, mut b, members) = pair(limits()).await;
    let mut seen = Vec::new();
    for _ in 0..5 {
        b.stop().await;
        b = restart(1, &members).await;
        b.until_up(0).await;
        while let Ok(event) = a.events.try_recv() {
            seen.push(event);
        }
    }
    let at_b = std::iter::from_fn(|| b.events.try_recv().ok());
    let is_duplicate =
        |event: &LinkEvent| matches!(event, LinkEvent::Duplicate(_) | LinkEvent::Younger { .. });
    assert!(!seen.iter().any(is_duplicate) && !at_b.collect::<Vec<_>>().iter().any(is_duplicate));
}
