//! Tests a replica with many event stream subscribers that never read.

// No part of the crate's face, and it knows nothing of the rest of it.
use crate::cluster::{Cluster, Person};
use outvote_chat::{Access, ChatOperation};
use outvote_operator::unstable::web::listener_slots::{LISTENERS_MAX, ListenerSlots};
use outvote_testkit::until_async;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::sync::oneshot::error::TryRecvError;

const CROWD: usize = 1_000;
const PATIENCE: Duration = Duration::from_secs(30);

/// Asks for the events, reads whether they are to be had, and nothing after that.
async fn subscribe(page: SocketAddr) -> (String, TcpStream) {
    let mut stream = TcpStream::connect(page).await.unwrap();
    let text = format!("GET /api/v1/events HTTP/1.1\r\nhost: {page}\r\n\r\n");
    stream.write_all(text.as_bytes()).await.unwrap();
    let mut status = [0; 12];
    stream.read_exact(&mut status).await.unwrap();
    (String::from_utf8_lossy(&status[9..]).into_owned(), stream)
}

// Faults: F-X12
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_thousand_subscribers_that_never_read_do_not_block_the_chat() {
    let cluster = Cluster::start().await;
    let mut ada = Person::new();
    let register = ChatOperation::Register { name: "ada".into() };
    assert_eq!(ada.does(&cluster, 0, register).await["outcome"], "committed");
    let create = ChatOperation::CreateRoom { room: "lobby".into(), access: Access::Public };
    assert_eq!(ada.does(&cluster, 0, create).await["outcome"], "committed");
    // Half of the slots are for listeners, and the remaining clients are rejected.
    let page = cluster.pages[1];
    let mut listening = Vec::new();
    for number in 0..CROWD {
        let (status, stream) = subscribe(page).await;
        assert_eq!(status, if number < LISTENERS_MAX { "200" } else { "429" }, "subscriber {number}");
        if status == "200" {
            listening.push(stream);
        }
    }
    // Everybody else writes and reads at that same replica as if nobody listened.
    for number in 0..40 {
        let text = format!("{number} {}", "x".repeat(1_000));
        let post = ChatOperation::Post { room: "lobby".into(), text };
        assert_eq!(ada.does(&cluster, 1, post).await["outcome"], "committed");
    }
    assert_eq!(cluster.get(1, "/api/v1/rooms").await.status, 200);
    // Their places are given back when they leave.
    drop(listening);
    until_async("a place is free again", PATIENCE, async || (subscribe(page).await.0 == "200").then_some(()))
        .await;
    cluster.stop().await;
}

// B1: two addresses must not hold all slots permanently, or other users' web apps would get no
// events.
// Faults: F-X12
#[test]
fn the_oldest_listener_of_the_busiest_address_is_evicted_for_another_address() {
    let [one, other, newcomer, proxy] =
        ["192.0.2.1", "192.0.2.2", "198.51.100.1", "127.0.0.1"].map(|from| from.parse::<IpAddr>().unwrap());
    let mut slots = ListenerSlots::default();
    let mut crowd: Vec<_> = (0..LISTENERS_MAX)
        .map(|number| slots.take(if number < 100 { one } else { other }).unwrap())
        .collect();
    let slot = slots.take(newcomer);
    assert!(slot.is_some());
    let mut ended =
        (0..LISTENERS_MAX).filter(|number| crowd[*number].try_recv() == Err(TryRecvError::Closed));
    assert_eq!((ended.next(), ended.next()), (Some(100), None));
    assert!(slots.take(other).is_none(), "a crowd pushes nobody else out");
    // A closed connection frees its slot.
    crowd.truncate(10);
    assert!(slots.take(other).is_some());
    // All that a proxy passes on comes from this machine.
    let mut slots = ListenerSlots::default();
    let _crowd: Vec<_> = (0..LISTENERS_MAX).map(|_| slots.take(proxy).unwrap()).collect();
    assert!(slots.take(newcomer).is_none());
}
