//! Tests client connections to the listener, including hostile ones.

use crate::common::*;
use outvote_testkit::until_async;
use outvote_transport::{Limits, TransportError, connect_client, tls};
use std::time::{Duration, Instant};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpSocket, TcpStream};
use tokio_rustls::client::TlsStream;

#[tokio::test]
async fn a_silent_or_foreign_server_is_reported() {
    let error = connect_client("127.0.0.1:1", public(1), &limits()).await.unwrap_err();
    assert!(matches!(error, TransportError::Unreachable { .. }), "{error}");
    let error = connect_client("no address", public(1), &limits()).await.unwrap_err();
    assert!(error.to_string().contains("not a valid address"), "{error}");
    // A listener that says nothing, and one that speaks something else.
    let silent = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = silent.local_addr().unwrap().to_string();
    let hasty = Limits { handshake_timeout: Duration::from_millis(100), ..limits() };
    let error = connect_client(&address, public(1), &hasty).await.unwrap_err();
    assert!(matches!(error, TransportError::Deadline { limit_ms: 100, .. }), "{error}");
    let talking = tokio::spawn(async move {
        loop {
            let (mut socket, _) = silent.accept().await.unwrap();
            let _ = socket.write_all(b"HTTP/1.1 400 Bad Request\r\n\r\n").await;
            let _ = socket.read_u8().await;
        }
    });
    let error = connect_client(&address, public(1), &limits()).await.unwrap_err();
    assert!(matches!(error, TransportError::NotOurs { .. } | TransportError::Unreachable { .. }), "{error}");
    talking.abort();
}

#[tokio::test]
async fn a_server_that_stops_during_the_handshake_is_not_called_foreign() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let stopping = tokio::spawn(async move { listener.accept().await.unwrap().0.read_u8().await });
    let error = connect_client(&address, public(1), &limits()).await.unwrap_err();
    assert!(matches!(error, TransportError::Interrupted { .. }), "{error}");
    stopping.await.unwrap().unwrap();
}

#[test]
fn an_error_names_a_peer_by_the_start_of_its_owners_key() {
    let address = format!("{}.{}.outvote.alt:4100", "ab".repeat(32), "cd".repeat(64));
    let error = TransportError::Deadline { address, limit_ms: 100 }.to_string();
    assert!(error.starts_with("the peer abababab did not finish"), "{error}");
}

/// Sends bytes and waits until the other end closes; how many bytes it took and how long.
async fn until_closed(address: &str, bytes: &[u8]) -> Duration {
    let started = Instant::now();
    let mut socket = TcpStream::connect(address).await.unwrap();
    let _ = socket.write_all(bytes).await;
    let mut sink = Vec::new();
    let closed = tokio::time::timeout(PATIENCE, socket.read_to_end(&mut sink)).await;
    assert!(closed.is_ok(), "it stays open");
    assert!(sink.len() < 100, "at most an alert");
    started.elapsed()
}

// Faults: F-M11
#[tokio::test]
async fn plaintext_junk_and_endless_greetings_are_closed_at_once() {
    let patient = Limits { handshake_timeout: Duration::from_secs(60), ..limits() };
    let (member, address) = alone(patient);
    until_closed(&address, b"GET / HTTP/1.1\r\nHost: x\r\n\r\n").await;
    until_closed(&address, &[0xff; 100]).await;
    // Well-formed handshake records that never make a ClientHello: 16 KiB are the most that anybody
    // gets to send.
    let mut endless = vec![22, 3, 1, 0x3f, 0xf0, 1, 0, 0xff, 0xff];
    endless.resize(5 + 0x3ff0, 0);
    endless.extend([22, 3, 1, 0x3f, 0xf0]);
    endless.resize(endless.len() + 0x3ff0, 0);
    until_closed(&address, &endless).await;
    assert_eq!(member.sender.refusals().0, 3);
}

// Faults: F-X01
#[tokio::test]
async fn a_silent_client_is_disconnected_at_the_handshake_deadline() {
    let hasty = Limits { handshake_timeout: Duration::from_millis(150), ..limits() };
    let (member, address) = alone(hasty);
    let took = until_closed(&address, b"").await;
    assert!(took >= Duration::from_millis(140), "{took:?}");
    // Half a record, too.
    until_closed(&address, &[22, 3, 1, 2, 0, 1]).await;
    assert_eq!(member.sender.refusals(), (2, Some("the handshake timed out".into())));
}

// B3: an occasional byte does not extend the deadline.
// Faults: F-K10, F-M11
#[tokio::test]
async fn a_client_that_sends_one_byte_at_a_time_is_disconnected_at_the_handshake_deadline() {
    let hasty = Limits { handshake_timeout: Duration::from_millis(400), ..limits() };
    let (member, address) = alone(hasty);
    // A greeting that would be whole in half a minute.
    let mut greeting = vec![22, 3, 1, 2, 0, 1, 0, 1, 252, 3, 3];
    greeting.resize(517, 7);
    let started = Instant::now();
    let (mut reader, mut writer) = TcpStream::connect(&address).await.unwrap().into_split();
    let dripping = tokio::spawn(async move {
        for byte in greeting {
            if writer.write_all(&[byte]).await.is_err() {
                return;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    });
    let mut sink = Vec::new();
    let closed = tokio::time::timeout(PATIENCE, reader.read_to_end(&mut sink)).await;
    assert!(closed.is_ok() && started.elapsed() >= Duration::from_millis(390), "{:?}", started.elapsed());
    assert!(!dripping.is_finished(), "it would have gone on");
    assert_eq!(member.sender.refusals(), (1, Some("the handshake timed out".into())));
    dripping.abort();
}

/// A silent connection from another address of the loopback network.
async fn stranger(address: &str) -> TcpStream {
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind("127.0.0.9:0".parse().unwrap()).unwrap();
    socket.connect(address.parse().unwrap()).await.unwrap()
}

/// Three hundred of them, once so many were refused.
async fn crowd(member: &Member, address: &str, refused: u64) -> Vec<TcpStream> {
    let mut crowd = Vec::new();
    for _ in 0..300 {
        crowd.push(stranger(address).await);
    }
    until_async("the surplus is refused", PATIENCE, async || {
        (member.sender.refusals().0 >= refused).then_some(())
    })
    .await;
    crowd
}

// B3: members have their own connection slots.
// Faults: F-X01
#[tokio::test]
#[cfg_attr(target_os = "macos", ignore = "needs a host with several loopback addresses")]
async fn many_silent_strangers_cannot_lock_out_a_member() {
    let few = Limits { handshakes_max: 100, handshake_timeout: Duration::from_secs(60), ..limits() };
    let (one, at_one) = loopback();
    let (two, at_two) = loopback();
    let members = vec![(1, at_one), (2, at_two.clone())];
    let mut b = Member::start(config(1, &members, few), &key(2), two);
    let crowd = crowd(&b, &at_two, 200).await;
    assert_eq!(
        b.sender.refusals(),
        (200, Some("too many handshakes at once".into())),
        "100 hold their places"
    );
    let mut a = Member::start(config(0, &members, limits()), &key(1), one);
    let up = async {
        a.until_up(1).await;
        b.until_up(0).await;
    };
    assert!(within(Duration::from_secs(2), up).await.is_some(), "the member has to wait");
    assert_eq!(b.sender.refusals().0, 200, "the crowd is still there");
    drop(crowd);
}

// B3: a member cannot lock out another member that has a different address.
// Faults: F-X01
#[tokio::test]
#[cfg_attr(target_os = "macos", ignore = "needs a host with several loopback addresses")]
async fn many_connections_from_one_members_address_cannot_lock_out_another_member() {
    // None for strangers, or a client without a slot of its own would take one of those.
    let few = Limits { handshakes_max: 0, handshake_timeout: Duration::from_secs(60), ..limits() };
    let refused = 300 - few.member_handshakes_max as u64;
    let (one, at_one) = loopback();
    let (two, at_two) = loopback();
    // The third is where the crowd comes from.
    let members = vec![(1, at_one), (2, at_two.clone()), (3, "127.0.0.9:1".into())];
    let mut b = Member::start(config(1, &members, few), &key(2), two);
    let crowd = crowd(&b, &at_two, refused).await;
    let mut a = Member::start(config(0, &members, limits()), &key(1), one);
    a.until_up(1).await;
    b.until_up(0).await;
    assert_eq!(b.sender.refusals().0, refused, "the member was let in at once");
    drop(crowd);
}

// B3: a member behind a router dials from a different address than it listens on.
// Faults: F-X01
#[tokio::test]
#[cfg_attr(target_os = "macos", ignore = "needs a host with several loopback addresses")]
async fn a_known_member_has_reserved_slots_at_its_last_source_address() {
    // So few for strangers that the crowd takes all of them.
    let few = Limits { handshakes_max: 2, handshake_timeout: Duration::from_secs(60), ..limits() };
    let (one, at_one) = loopback();
    let (two, at_two) = loopback();
    let elsewhere = vec![(1, "192.0.2.1:1".into()), (2, "192.0.2.2:1".into())];
    let mut b = Member::start(config(1, &elsewhere, few), &key(2), two);
    let members = vec![(1, at_one), (2, at_two.clone())];
    let mut a = Member::start(config(0, &members, limits()), &key(1), one);
    a.until_up(1).await;
    b.until_up(0).await;
    let crowd = crowd(&b, &at_two, 298).await;
    drop(a);
    b.until_down(0).await;
    let mut a = Member::start(config(0, &members, limits()), &key(1), loopback().0);
    a.until_up(1).await;
    b.until_up(0).await;
    drop(crowd);
}

// B3: a member may flood, too.
// Faults: F-X02
#[tokio::test]
#[cfg_attr(target_os = "macos", ignore = "needs a host with several loopback addresses")]
async fn a_members_address_has_its_own_rate_limit() {
    let slow =
        Limits { handshakes_per_second_max: 3, handshake_timeout: Duration::from_secs(60), ..limits() };
    let (listener, address) = loopback();
    let members = vec![(1, address.clone()), (2, "127.0.0.9:1".into())];
    let mut member = Member::start(config(0, &members, slow), &key(1), listener);
    let mut flood = Vec::new();
    // Fewer than the address has places, and more than three in each second, however slow this
    // machine is.
    for _ in 0..40 {
        flood.push(stranger(&address).await);
    }
    until_async("two connections are refused", PATIENCE, async || {
        (member.sender.refusals().0 >= 2).then_some(())
    })
    .await;
    assert_eq!(member.sender.refusals().1.unwrap(), "too many handshakes at once");
    // Clients on the same machine are not rate limited.
    for _ in 0..8 {
        let client = connect_client(&address, public(1), &limits()).await.unwrap();
        assert!(member.clients.recv().await.is_some());
        drop(client);
    }
}

// Faults: F-X01
#[tokio::test]
async fn silent_strangers_use_up_only_their_own_slots() {
    let few = Limits {
        handshakes_max: 4,
        member_handshakes_max: 0,
        handshake_timeout: Duration::from_secs(60),
        ..limits()
    };
    let (member, address) = alone(few);
    let mut silent = Vec::new();
    for _ in 0..4 {
        silent.push(TcpStream::connect(&address).await.unwrap());
    }
    until_closed(&address, b"").await;
    assert_eq!(member.sender.refusals().1.unwrap(), "too many handshakes at once");
    drop(silent);
}

// Faults: F-X01
#[tokio::test]
async fn clients_are_limited_in_total_and_per_address() {
    for few in [Limits { clients_max: 2, ..limits() }, Limits { clients_per_ip_max: 2, ..limits() }] {
        let (mut member, address) = alone(few);
        let mut open = Vec::new();
        for _ in 0..2 {
            open.push((
                connect_client(&address, public(1), &limits()).await.unwrap(),
                member.clients.recv().await,
            ));
        }
        assert!(connect_client(&address, public(1), &limits()).await.is_err());
        assert_eq!(member.sender.refusals().1.unwrap(), "too many clients");
        // A place is free again when both ends of a connection are gone.
        open.pop();
        connect_client(&address, public(1), &limits()).await.unwrap();
    }
}

/// A client that begins a long frame, and says no more.
async fn begun(address: &str) -> TlsStream<TcpStream> {
    let mut stream = crate::tls::stranger(address, &[tls::CLIENT_ALPN], true, |_| {}).await.unwrap();
    stream.write_all(&(1u32 << 20).to_le_bytes()).await.unwrap();
    stream.write_all(&[7; 100_000]).await.unwrap();
    stream.flush().await.unwrap();
    stream
}

// B1: otherwise every possible client could leave 8 MiB unfinished forever.
// Faults: F-K10
#[tokio::test]
#[cfg_attr(target_os = "macos", ignore = "needs a host with several loopback addresses")]
#[cfg_attr(not(target_os = "macos"), ignore = "slow")]
async fn a_client_with_an_unfinished_frame_is_evicted_when_too_much_is_unfinished() {
    // Where the machine stands still for as long as a frame may take, the second one has been at it
    // for too long as well.
    let mut tries = 0;
    while !is_first_to_give_way().await {
        tries += 1;
        assert!(tries < 5, "each time the other one gives way");
    }
}

/// Whether the first of two clients with an unfinished frame is evicted once the limit is exceeded.
async fn is_first_to_give_way() -> bool {
    let unfinished_timeout = Duration::from_secs(1);
    let (mut member, address) = alone(Limits { unfinished_max: 150_000, unfinished_timeout, ..limits() });
    let first = begun(&address).await;
    let mut served = member.clients.recv().await.unwrap();
    let reading = tokio::spawn(async move { served.reader.next().await });
    tokio::time::sleep(Duration::from_millis(1500)).await;
    assert!(!reading.is_finished(), "there is room for one, however long it takes");
    let second = begun(&address).await;
    let mut served = member.clients.recv().await.unwrap();
    let other = tokio::spawn(async move { served.reader.next().await });
    let (ended, is_first) = tokio::select! {
        biased;
        ended = reading => (ended, true),
        ended = other => (ended, false),
        () = tokio::time::sleep(PATIENCE) => panic!("nobody gives way"),
    };
    assert!(ended.unwrap().is_err(), "its frame never came to an end");
    drop((first, second));
    is_first
}
