//! Tests each fault that the proxy can apply to bytes and connections.

use outvote_testkit::proxy::*;
use outvote_testkit::{holds_within_async, until_async};
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::time::{Duration, Instant};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

const TIMEOUT: Duration = Duration::from_secs(20);

fn loopback() -> SocketAddr {
    SocketAddr::from(([127, 0, 0, 1], 0))
}

struct Fixture {
    listener: TcpListener,
    proxy: Proxy,
    control: Control,
}

impl Fixture {
    async fn new() -> Self {
        let listener = TcpListener::bind(loopback()).await.unwrap();
        let link = Link::to(listener.local_addr().unwrap());
        let proxy = Proxy::start(loopback(), link, 7).await.unwrap();
        Self { control: proxy.control(), listener, proxy }
    }

    /// Opens a connection, and returns its client end and its target end.
    async fn connect(&self) -> (TcpStream, TcpStream) {
        let near = TcpStream::connect(self.proxy.address()).await.unwrap();
        let (far, _) = self.listener.accept().await.unwrap();
        near.set_nodelay(true).unwrap();
        far.set_nodelay(true).unwrap();
        (near, far)
    }

    async fn until(&self, what: &str, holds: impl Fn(Counts) -> bool) {
        let is_reached = holds_within_async(TIMEOUT, async || holds(self.control.counts())).await;
        assert!(is_reached, "not in time: {what}: {:?}", self.control.counts());
    }
}

fn content(length: usize) -> Vec<u8> {
    (0..length).map(|index| (index * 31 % 251) as u8).collect()
}

async fn received(stream: &mut TcpStream, length: usize) -> Vec<u8> {
    let mut bytes = vec![0; length];
    tokio::time::timeout(TIMEOUT, stream.read_exact(&mut bytes)).await.unwrap().unwrap();
    bytes
}

async fn is_reset(stream: &mut TcpStream) {
    let mut buffer = [0; 1024];
    loop {
        match tokio::time::timeout(TIMEOUT, stream.read(&mut buffer)).await.unwrap() {
            Ok(0) => panic!("it ended in peace"),
            Ok(_) => {}
            Err(error) => return assert_eq!(error.kind(), ErrorKind::ConnectionReset),
        }
    }
}

#[tokio::test]
async fn a_fault_free_link_forwards_all_bytes_and_the_end_of_the_stream() {
    let fixture = Fixture::new().await;
    let (mut near, mut far) = fixture.connect().await;
    let bytes = content(300_000);
    let (sent, got) = tokio::join!(near.write_all(&bytes), received(&mut far, bytes.len()));
    sent.unwrap();
    assert!(got == bytes);
    near.shutdown().await.unwrap();
    assert_eq!(far.read(&mut [0; 8]).await.unwrap(), 0);
    // The other half is still open.
    far.write_all(b"farewell").await.unwrap();
    assert_eq!(received(&mut near, 8).await, b"farewell");
    far.shutdown().await.unwrap();
    assert_eq!(near.read(&mut [0; 8]).await.unwrap(), 0);
    fixture.until("it is closed", |counts| counts.open == 0).await;
    let counts = fixture.control.counts();
    assert_eq!((counts.resets, counts.bytes_forward, counts.bytes_back), (0, 300_000, 8));
}

// Faults: F-N03
#[tokio::test]
async fn a_delay_applies_to_each_direction() {
    let fixture = Fixture::new().await;
    let (mut near, mut far) = fixture.connect().await;
    fixture.control.set_both(Conditions::with_delay(Delay::Fixed(Duration::from_millis(30))));
    let begun = Instant::now();
    near.write_all(b"ping").await.unwrap();
    assert_eq!(received(&mut far, 4).await, b"ping");
    assert!(begun.elapsed() >= Duration::from_millis(30));
    far.write_all(b"pong").await.unwrap();
    assert_eq!(received(&mut near, 4).await, b"pong");
    assert!(begun.elapsed() >= Duration::from_millis(60));
}

// Faults: F-N03
#[tokio::test]
async fn random_delays_preserve_the_order_of_bytes() {
    let fixture = Fixture::new().await;
    let (mut near, mut far) = fixture.connect().await;
    let least = Duration::from_micros(10);
    let most = Duration::from_millis(20);
    fixture.control.set_both(Conditions::with_delay(Delay::HeavyTail { least, shape: 1.1, most }));
    let bytes = content(20_000);
    for piece in bytes.chunks(100) {
        near.write_all(piece).await.unwrap();
        tokio::task::yield_now().await;
    }
    assert!(received(&mut far, bytes.len()).await == bytes);
}

// Faults: F-N05
#[tokio::test]
async fn one_stalled_direction_leaves_the_other_open_and_loses_nothing() {
    let fixture = Fixture::new().await;
    let (mut near, mut far) = fixture.connect().await;
    fixture.control.set(Direction::Forward, Conditions::default().with_flow(Flow::Stalled));
    near.write_all(b"heard later").await.unwrap();
    far.write_all(b"heard at once").await.unwrap();
    assert_eq!(received(&mut near, 13).await, b"heard at once");
    assert_eq!(fixture.control.counts().bytes_forward, 0);
    fixture.control.heal();
    assert_eq!(received(&mut far, 11).await, b"heard later");
}

// Faults: F-N11
#[tokio::test]
async fn a_black_hole_discards_everything_and_ends_in_a_reset() {
    let fixture = Fixture::new().await;
    let (mut near, mut far) = fixture.connect().await;
    fixture.control.set_both(Conditions::default().with_flow(Flow::Discarded));
    near.write_all(b"into nowhere").await.unwrap();
    fixture.until("it is swallowed", |counts| counts.discarded == 12).await;
    assert_eq!(fixture.control.counts().bytes_forward, 0);
    fixture.control.heal();
    is_reset(&mut near).await;
    is_reset(&mut far).await;
}

// Faults: F-N11
#[tokio::test]
async fn a_black_hole_hides_that_the_peer_closed() {
    let fixture = Fixture::new().await;
    let (mut near, mut far) = fixture.connect().await;
    fixture.control.set_both(Conditions::default().with_flow(Flow::Discarded));
    near.write_all(b"into nowhere").await.unwrap();
    fixture.until("it is swallowed", |counts| counts.discarded == 12).await;
    drop(near);
    let told = tokio::time::timeout(Duration::from_millis(300), far.read(&mut [0; 8])).await;
    assert!(told.is_err(), "{told:?}");
    fixture.control.heal();
    is_reset(&mut far).await;
}

// Faults: F-N12
#[tokio::test]
async fn a_reset_is_seen_as_one_on_both_sides_and_the_next_connection_works() {
    let fixture = Fixture::new().await;
    let (mut near, mut far) = fixture.connect().await;
    fixture.control.reset();
    is_reset(&mut near).await;
    is_reset(&mut far).await;
    fixture.until("it is gone", |counts| counts.open == 0 && counts.resets == 1).await;
    let (mut near, mut far) = fixture.connect().await;
    near.write_all(b"again").await.unwrap();
    assert_eq!(received(&mut far, 5).await, b"again");
}

// Faults: F-N12
#[tokio::test]
async fn connections_are_reset_at_the_configured_age() {
    let fixture = Fixture::new().await;
    fixture.control.change(|link| link.reset_after = Some(Duration::from_millis(5)));
    for _ in 0..5 {
        let (mut near, mut far) = fixture.connect().await;
        is_reset(&mut near).await;
        is_reset(&mut far).await;
    }
    fixture.until("none is left", |counts| counts.open == 0 && counts.resets == 5).await;
}

#[tokio::test]
async fn a_link_that_is_down_resets_all_connections_until_it_is_up() {
    let fixture = Fixture::new().await;
    let (mut near, mut far) = fixture.connect().await;
    fixture.control.change(|link| link.is_down = true);
    is_reset(&mut near).await;
    is_reset(&mut far).await;
    // The client may see the reset before `connect` returns.
    if let Ok(mut refused) = TcpStream::connect(fixture.proxy.address()).await {
        is_reset(&mut refused).await;
    }
    fixture.control.heal();
    let (mut near, mut far) = fixture.connect().await;
    near.write_all(b"up").await.unwrap();
    assert_eq!(received(&mut far, 2).await, b"up");
}

// Faults: F-N14
#[tokio::test]
async fn bytes_can_be_sent_singly_or_in_bursts() {
    let fixture = Fixture::new().await;
    let (mut near, mut far) = fixture.connect().await;
    fixture.control.set(Direction::Forward, Conditions { slice: Some(1), ..Conditions::default() });
    let bytes = content(500);
    near.write_all(&bytes).await.unwrap();
    assert!(received(&mut far, 500).await == bytes);
    assert_eq!(fixture.control.counts().segments, 500);
    let burst_period = Some(Duration::from_millis(200));
    fixture.control.set(Direction::Back, Conditions { burst_period, ..Conditions::default() });
    for piece in bytes.chunks(50) {
        far.write_all(piece).await.unwrap();
    }
    assert!(received(&mut near, 500).await == bytes);
    // However the bytes were read, bursts take far fewer writes than single bytes.
    assert!(fixture.control.counts().segments <= 510);
}

// Faults: F-N10, F-N13
#[tokio::test]
async fn a_bounded_rate_is_shared_by_all_connections() {
    let fixture = Fixture::new().await;
    let (mut near, mut far) = fixture.connect().await;
    let (mut other_near, mut other_far) = fixture.connect().await;
    fixture
        .control
        .set(Direction::Forward, Conditions { bytes_per_second: Some(50_000), ..Conditions::default() });
    let bytes = content(5_000);
    let begun = Instant::now();
    near.write_all(&bytes).await.unwrap();
    other_near.write_all(&bytes).await.unwrap();
    let (one, two) = tokio::join!(received(&mut far, 5_000), received(&mut other_far, 5_000));
    assert!(one == bytes && two == bytes);
    // 10,000 bytes take 200 ms, except that the last 1,000-byte writes need not wait for their own
    // share.
    assert!(begun.elapsed() >= Duration::from_millis(150), "{:?}", begun.elapsed());
}

// Faults: F-N15
#[tokio::test]
async fn flipped_bits_are_counted_and_no_byte_is_lost() {
    let fixture = Fixture::new().await;
    let (mut near, mut far) = fixture.connect().await;
    fixture.control.set(Direction::Forward, Conditions { flip_every: Some(100), ..Conditions::default() });
    let bytes = content(50_000);
    let (sent, got) = tokio::join!(near.write_all(&bytes), received(&mut far, bytes.len()));
    sent.unwrap();
    let differing = got.iter().zip(&bytes).map(|(got, sent)| (got ^ sent).count_ones()).sum::<u32>();
    assert_eq!(u64::from(differing), fixture.control.counts().flipped);
    assert!((350..650).contains(&differing), "{differing}");
}

// Faults: F-N21
#[tokio::test]
async fn another_target_takes_over_with_a_reset() {
    let fixture = Fixture::new().await;
    let other = TcpListener::bind(loopback()).await.unwrap();
    let (mut near, _far) = fixture.connect().await;
    fixture.control.retarget(other.local_addr().unwrap());
    is_reset(&mut near).await;
    let mut near = TcpStream::connect(fixture.proxy.address()).await.unwrap();
    let (mut far, _) = other.accept().await.unwrap();
    near.write_all(b"moved").await.unwrap();
    assert_eq!(received(&mut far, 5).await, b"moved");
}

#[tokio::test]
async fn a_dropped_proxy_closes_its_port_and_its_connections() {
    let Fixture { listener, proxy, .. } = Fixture::new().await;
    let address = proxy.address();
    let mut near = TcpStream::connect(address).await.unwrap();
    let (mut far, _) = listener.accept().await.unwrap();
    drop(proxy);
    is_reset(&mut near).await;
    is_reset(&mut far).await;
    until_async("its port is free", TIMEOUT, async || TcpListener::bind(address).await.ok()).await;
}
