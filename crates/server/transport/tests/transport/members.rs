//! Tests connections between replicas: delivery, disconnection, reconnection and bounded queues.

use crate::common::*;
use outvote_testkit::until_async;
use outvote_transport::{Limits, LinkEvent, TransportError, bind};
use outvote_types::{Digest, ReplicaId};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

/// A connection whose failure went unnoticed does not stay open beside its replacement.
#[tokio::test]
async fn a_newer_connection_of_a_member_ends_the_older_one() {
    let (mut a, _b, members) = pair(limits()).await;
    let (listener, _) = loopback();
    let mut again = Member::start(config(0, &members, limits()), &key(1), listener);
    again.until_up(1).await;
    a.until_down(1).await;
}

// Faults: F-N11
#[tokio::test]
async fn either_side_can_replace_the_connections_to_a_silent_peer() {
    for is_dialler in [true, false] {
        let (a, b, _) = pair(limits()).await;
        let (mut ours, mut theirs, peer) = if is_dialler { (a, b, 1) } else { (b, a, 0) };
        ours.sender.redial(ReplicaId(peer));
        ours.until_down(peer).await;
        ours.until_up(peer).await;
        assert!(ours.sender.states()[usize::from(peer)].connects >= 4);
        ours.sender.send(ReplicaId(peer), true, Arc::from(*b"again"));
        assert_eq!(theirs.frames().await.2, [b"again"]);
    }
}

// Faults: F-O01, F-O11
#[tokio::test]
async fn a_member_of_another_cluster_is_rejected_and_both_sides_report_the_difference() {
    for parts in [&["genesis_salt"][..], &["mode"], &["demo", "checkpoint_interval"], &["member"], &[]] {
        let (one, at_one) = loopback();
        let (two, at_two) = loopback();
        let members = vec![(1, at_one), (2, at_two)];
        let mut other = config(0, &members, limits());
        other.cluster.cluster = Digest::of(b"another");
        for (name, digest) in &mut other.cluster.parts {
            if parts.contains(name) {
                *digest = Digest::of(b"another");
            }
        }
        let a = Member::start(other, &key(1), one);
        let mut b = Member::start(config(1, &members, limits()), &key(2), two);
        until_async("both sides report the refusal", PATIENCE, async || {
            (a.sender.states()[1].last_error.is_some() && b.sender.refusals().0 > 0).then_some(())
        })
        .await;
        let theirs = a.sender.states()[1].last_error.clone().unwrap();
        let ours = b.sender.refusals().1.unwrap();
        for said in [&theirs, &ours] {
            assert!(said.contains("another cluster") && said.contains("committee file"), "{said}");
            for (name, _) in cluster().parts {
                assert_eq!(said.contains(&format!("`{name}`")), parts.contains(&name), "{said}");
            }
        }
        assert!(ours.contains("member 0"), "{ours}");
        assert!(b.events.try_recv().is_err(), "never up");
    }
}

// Faults: F-N17
#[tokio::test]
async fn an_unknown_key_is_rejected_and_reported() {
    let (one, at_one) = loopback();
    let (two, at_two) = loopback();
    let members = vec![(1, at_one.clone()), (2, at_two.clone())];
    // It believes to be member 0, with a key that member 1 does not know.
    let strange = vec![(9, at_one), (2, at_two)];
    let a = Member::start(config(0, &strange, limits()), &key(9), one);
    let mut b = Member::start(config(1, &members, limits()), &key(2), two);
    until_async("both sides report the refusal", PATIENCE, async || {
        (a.sender.states()[1].last_error.is_some() && b.sender.refusals().0 > 0).then_some(())
    })
    .await;
    let error = a.sender.states()[1].last_error.clone().unwrap();
    assert!(error.contains("refused") && error.contains(&public(9).to_hex()), "{error}");
    assert!(b.sender.refusals().1.unwrap().contains(&public(9).to_hex()));
    assert!(b.events.try_recv().is_err(), "not a byte of it reaches the consumer");
}

// Faults: F-N17
#[tokio::test]
async fn a_wrong_server_key_is_refused_and_both_keys_are_named() {
    let (one, at_one) = loopback();
    let (two, at_two) = loopback();
    let expected = vec![(1, at_one.clone()), (8, at_two.clone())];
    let actual = vec![(1, at_one), (2, at_two)];
    let a = Member::start(config(0, &expected, limits()), &key(1), one);
    let _b = Member::start(config(1, &actual, limits()), &key(2), two);
    until_async("the dialler reports an error", PATIENCE, async || {
        a.sender.states()[1].last_error.is_some().then_some(())
    })
    .await;
    let error = a.sender.states()[1].last_error.clone().unwrap();
    assert!(error.contains(&public(8).to_hex()) && error.contains(&public(2).to_hex()), "{error}");
}

/// Passes bytes on, one at a time, until told to break every connection.
async fn slicer(listener: TcpListener, to: String, flip_after: Option<usize>) {
    let mut first = true;
    loop {
        let (mut from, _) = listener.accept().await.unwrap();
        let to = to.clone();
        let flip_after = flip_after.filter(|_| std::mem::take(&mut first));
        tokio::spawn(async move {
            let mut onward = TcpStream::connect(&to).await.unwrap();
            let _ = (from.set_nodelay(true), onward.set_nodelay(true));
            let (mut from_reader, mut from_writer) = from.split();
            let (mut to_reader, mut to_writer) = onward.split();
            let there = async {
                let mut seen = 0;
                while let Ok(mut byte) = from_reader.read_u8().await {
                    seen += 1;
                    if flip_after.is_some_and(|after| seen > after) {
                        byte ^= 0x20;
                    }
                    if to_writer.write_u8(byte).await.is_err() {
                        break;
                    }
                }
            };
            let back = async {
                while let Ok(byte) = to_reader.read_u8().await {
                    if from_writer.write_u8(byte).await.is_err() {
                        break;
                    }
                }
            };
            tokio::select! { () = there => {}, () = back => {} }
        });
    }
}

// Faults: F-N14, F-N15
#[tokio::test]
async fn one_byte_writes_and_flipped_bits_do_no_lasting_harm() {
    for flip_after in [None, Some(100), Some(4000)] {
        let (one, at_one) = loopback();
        let (two, at_two) = loopback();
        let proxy = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let at_proxy = proxy.local_addr().unwrap().to_string();
        let proxy = tokio::spawn(slicer(proxy, at_two.clone(), flip_after));
        let a = Member::start(config(0, &[(1, at_one.clone()), (2, at_proxy)], limits()), &key(1), one);
        let mut b = Member::start(config(1, &[(1, at_one), (2, at_two)], limits()), &key(2), two);
        b.until_up(0).await;
        let body: Arc<[u8]> = (0..3000u32).map(|n| n.to_le_bytes()[0]).collect();
        loop {
            // Sent again until it arrives, as the rules do.
            a.sender.send(ReplicaId(1), true, body.clone());
            let event = tokio::time::timeout(Duration::from_millis(300), b.events.recv()).await;
            if let Ok(Some(LinkEvent::Frames { frames, .. })) = event {
                assert_eq!(frames[0][..], body[..], "nothing altered ever arrives");
                break;
            }
        }
        proxy.abort();
    }
}

// A member that knocks as a different process each time has its connections dropped and reopened.
// Faults: F-N12
#[tokio::test]
async fn a_storm_of_knocks_causes_no_storm_of_dials() {
    let pause = Duration::from_millis(200);
    let (one, at_one) = loopback();
    let dialled = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let members = vec![(1, at_one), (2, dialled.local_addr().unwrap().to_string())];
    let begun = Instant::now();
    let _a = Member::start(config(0, &members, Limits { backoff_min: pause, ..limits() }), &key(1), one);
    let knocking = |_| Member::start(config(1, &members, limits()), &key(2), loopback().0);
    let _storm: Vec<Member> = (0..40).map(knocking).collect();
    let mut dials = 0;
    let counting = async {
        loop {
            // It hangs up at once.
            drop(dialled.accept().await.unwrap());
            dials += 1;
        }
    };
    let _ = tokio::time::timeout(Duration::from_millis(500), counting).await;
    // Two connections, each with pauses of half of the shortest at least.
    let dials_max = 2 * (1 + begun.elapsed().as_millis() / (pause.as_millis() / 2));
    assert!(dials <= dials_max, "{dials} times");
}

// Faults: F-O09
#[tokio::test]
async fn a_port_in_use_is_reported() {
    let (_listener, address) = loopback();
    let error = bind(address.parse().unwrap()).unwrap_err();
    assert!(matches!(error, TransportError::PortInUse { .. }));
    let text = error.to_string();
    assert!(text.contains(&address) && text.contains("config/config.toml"), "{text}");
}

// A child process that another thread starts at that moment holds copies of all open sockets until
// it calls exec.
#[tokio::test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a host with Linux")]
async fn the_port_is_free_after_shutdown_even_if_a_child_process_has_a_copy_of_the_socket() {
    let (listener, address) = loopback();
    let _copy = listener.try_clone().unwrap();
    let members = vec![(1, address.clone()), (2, "127.0.0.1:1".into())];
    Member::start(config(0, &members, limits()), &key(1), listener).stop().await;
    bind(address.parse().unwrap()).unwrap();
}
