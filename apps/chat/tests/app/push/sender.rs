//! Tests requests, responses and the endpoint guard. The network is in memory, so that even a
//! broken guard could contact nothing.

use super::fixture::{Request, subscription};
use outvote_chat::push::{Failure, Network, Outcome, PushConfig, Sender, Stream};
use outvote_sdk::protocol::WallTime;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::io::AsyncWriteExt as _;
use tokio::task::JoinSet;

/// 1 January 2027, 00:00 UTC.
const NOW_S: u64 = 1_798_761_600;
const NOW: WallTime = WallTime(NOW_S * 1_000_000);
/// An address that counts as public. It is only ever passed to `FakeNetwork`.
const PUBLIC: &str = "1.2.3.4";

#[derive(Default)]
struct Log {
    resolved: Vec<String>,
    connected: Vec<(SocketAddr, Option<String>)>,
    requests: Vec<Request>,
}

/// Resolves every name to `addresses`, and answers every request with `response`. IPv6 connections
/// are refused, and the host `hang.push.test` never answers.
#[derive(Clone)]
struct FakeNetwork {
    addresses: Vec<IpAddr>,
    response: &'static str,
    log: Arc<Mutex<Log>>,
}

impl Network for FakeNetwork {
    async fn resolve(&self, host: &str) -> io::Result<Vec<IpAddr>> {
        self.log.lock().unwrap().resolved.push(host.into());
        Ok(self.addresses.clone())
    }

    async fn connect(&self, address: SocketAddr, tls_name: Option<&str>) -> io::Result<Box<dyn Stream>> {
        self.log.lock().unwrap().connected.push((address, tls_name.map(String::from)));
        if address.is_ipv6() {
            return Err(io::ErrorKind::NetworkUnreachable.into());
        }
        let (client, mut server) = tokio::io::duplex(4096);
        let network = self.clone();
        let hangs = tls_name == Some("hang.push.test");
        tokio::spawn(async move {
            if hangs {
                std::future::pending::<()>().await;
            }
            let request = Request::read(&mut server).await;
            network.log.lock().unwrap().requests.push(request);
            let response = format!("HTTP/1.1 {}\r\ncontent-length: 0\r\n\r\n", network.response);
            server.write_all(response.as_bytes()).await.unwrap();
        });
        Ok(Box::new(client))
    }
}

fn sender(addresses: &[&str], response: &'static str) -> (Sender<FakeNetwork>, Arc<Mutex<Log>>) {
    let mut config = PushConfig::disabled();
    config.hosts = vec!["exact.test".into(), "*.Push.test".into()];
    config.contact = "mailto:ada@example.org".into();
    config.test_origin = Some("http://127.0.0.1:8030".into());
    let addresses = addresses.iter().map(|address| address.parse().unwrap()).collect();
    let log = Arc::default();
    (Sender::new(config, FakeNetwork { addresses, response, log: Arc::clone(&log) }), log)
}

#[tokio::test]
async fn a_request_has_the_payload_the_headers_and_a_token_that_is_reused() {
    let (sender, log) = sender(&[PUBLIC], "201 Created");
    let mut subscription = subscription("https://A.push.test:443/send/Abc?token=1".into());
    for hours in [0, 11, 12] {
        sender.send(WallTime(NOW.0 + hours * 3_600_000_000), &subscription).await.unwrap();
    }
    let payload = std::mem::take(&mut subscription.payload);
    sender.send(NOW, &subscription).await.unwrap();
    let log = log.lock().unwrap();
    let [first, reused, renewed, empty] = &log.requests[..] else { panic!("four requests are expected") };
    assert_eq!((first.path.as_str(), &first.body), ("/send/Abc?token=1", &payload));
    let headers = ["ttl", "urgency", "content-encoding"].map(|name| first.headers[name].as_str());
    assert_eq!(headers, ["604800", "high", "aes128gcm"]);
    let (key, claims) = first.verified_token();
    assert_eq!(key, subscription.vapid_public);
    let expires = NOW_S + 12 * 3600;
    assert_eq!(
        claims,
        serde_json::json!({"aud": "https://a.push.test", "exp": expires, "sub": "mailto:ada@example.org"})
    );
    assert_eq!(reused.headers["authorization"], first.headers["authorization"]);
    assert_eq!(renewed.verified_token().1["exp"], expires + 12 * 3600);
    assert_eq!(
        (empty.headers["content-length"].as_str(), empty.headers.get("content-encoding")),
        ("0", None)
    );
    assert_eq!(log.connected[0], (format!("{PUBLIC}:443").parse().unwrap(), Some("a.push.test".into())));
}

#[tokio::test]
async fn a_replica_replaces_its_own_waiting_push_and_no_other_replica_knows_its_topic() {
    let mut topics = Vec::new();
    for _ in 0..2 {
        let (sender, log) = sender(&[PUBLIC], "201 Created");
        for path in ["one", "one", "other"] {
            sender.send(NOW, &subscription(format!("https://exact.test/{path}"))).await.unwrap();
        }
        topics.extend(log.lock().unwrap().requests.iter().map(|request| request.headers["topic"].clone()));
    }
    assert_eq!(topics[0], topics[1]);
    assert_ne!(topics[0], topics[2], "a liar must not learn the topic from a device of its own");
    assert_ne!(topics[0], topics[3]);
    assert_eq!(data_encoding::BASE64URL_NOPAD.decode(topics[0].as_bytes()).unwrap().len(), 24);
}

#[tokio::test]
async fn every_response_has_its_outcome_and_no_redirect_is_followed() {
    let retry = |seconds| Outcome::Retry(Duration::from_secs(seconds));
    for (response, code, outcome) in [
        ("404 Not Found", "gone", Outcome::Dropped),
        ("410 Gone", "gone", Outcome::Dropped),
        ("413 Too Large", "too-large", Outcome::Dropped),
        ("400 Bad Request", "rejected", Outcome::Dropped),
        ("403 Forbidden", "rejected", Outcome::Dropped),
        ("307 Redirect\r\nlocation: https://exact.test/other", "rejected", Outcome::Dropped),
        ("406 Not Acceptable\r\nretry-after: 60", "unavailable", retry(60)),
        ("429 Slow Down\r\nretry-after: 120", "unavailable", retry(120)),
        ("503 Busy\r\nretry-after: Fri, 01 Jan 2027 00:01:30 GMT", "unavailable", retry(90)),
        ("503 Busy\r\nretry-after: soon", "unavailable", retry(0)),
        ("500 Error", "unavailable", retry(0)),
        ("nonsense", "unavailable", retry(0)),
    ] {
        let (sender, log) = sender(&[PUBLIC], response);
        let failure = sender.send(NOW, &subscription("https://exact.test/secret".into())).await.unwrap_err();
        assert_eq!((failure.code(), failure.outcome()), (code, outcome), "{response}");
        assert!(!failure.to_string().contains("secret"));
        assert_eq!(log.lock().unwrap().connected.len(), 1, "{response}");
    }
}

#[tokio::test]
async fn an_unlisted_endpoint_or_a_bad_key_causes_no_lookup_and_no_connection() {
    let (sender, log) = sender(&[PUBLIC], "201 Created");
    for endpoint in [
        "",
        "/path",
        "exact.test",
        "http://exact.test/",
        "https://exact.test:8443/",
        "https://exact.test:99999/",
        "https://user:password@exact.test/",
        "https://user@a.push.test/",
        "https://exact.test@other.test/",
        "https://other.test/exact.test",
        "https://other.test#.push.test",
        "https://other.test?.push.test",
        "https://other.test\\.push.test/",
        "https://sub.exact.test/",
        "https://exact.test.other.test/",
        "https://push.test/",
        "https://.push.test/",
        "https://evilpush.test/",
        "https://exact.test/\r\nx: y",
        // A browser would repair each of these to an allowed endpoint.
        " https://exact.test/",
        "https:exact.test/",
        "https:///exact.test/",
        "https://@exact.test/",
        "https://exact.test:/",
        "https://exact.test:0443/",
        "https://ex%61ct.test/",
        "https://exa\tct.test/",
        "https://exact\u{3002}test/",
        "https://exact.test\\@other.test/",
        "http://127.1:8030/",
        // These addresses are not the test origin.
        "https://127.0.0.1/",
        "https://127.0.0.1:8030/",
        "http://127.0.0.1:8031/",
        "http://127.0.0.1:8030@other.test/",
    ] {
        let result = sender.send(NOW, &subscription(endpoint.into())).await;
        assert_eq!(result, Err(Failure::EndpointNotAllowed), "{endpoint}");
    }
    let mut damaged = subscription("https://exact.test/".into());
    damaged.vapid_private[31] ^= 1;
    assert_eq!(sender.send(NOW, &damaged).await, Err(Failure::BadKey));
    let log = log.lock().unwrap();
    assert_eq!((log.resolved.len(), log.connected.len()), (0, 0));
}

#[tokio::test]
async fn only_a_checked_public_address_is_contacted() {
    let private = "0.0.0.0 10.1.2.3 100.64.0.1 127.0.0.1 169.254.1.1 172.31.0.1 192.0.0.8 192.0.2.1 \
                   192.168.1.1 198.19.0.1 224.0.0.1 240.0.0.1 255.255.255.255 :: ::1 ::ffff:127.0.0.1 \
                   ::ffff:10.0.0.1 64:ff9b::a00:1 64:ff9b:1::1 2001::1 2001:db8::1 2002:a00:1::1 3fff::1 \
                   fc00::1 fe80::1 fec0::1 ff02::1";
    let mut addresses: Vec<&str> = private.split_whitespace().collect();
    let subscription = subscription("https://exact.test/".into());
    let (refusing, log) = sender(&addresses, "201 Created");
    assert_eq!(refusing.send(NOW, &subscription).await, Err(Failure::AddressNotAllowed));
    assert_eq!(log.lock().unwrap().connected, []);

    addresses.extend(["64:ff9b::102:304", "2a00::1", PUBLIC]);
    let (sender, log) = sender(&addresses, "201 Created");
    sender.send(NOW, &subscription).await.unwrap();
    let log = log.lock().unwrap();
    let tried: Vec<String> = log.connected.iter().map(|(address, _)| address.to_string()).collect();
    assert_eq!(tried, ["[64:ff9b::102:304]:443", "1.2.3.4:443"], "IPv4 follows the failed IPv6 address");
    assert_eq!(log.resolved, ["exact.test"]);
}

#[tokio::test]
async fn a_hanging_host_fills_only_its_own_queue() {
    let (sender, log) = sender(&[PUBLIC], "201 Created");
    let sender = Arc::new(sender.with_timeout(Duration::from_secs(3600)));
    let mut requests = JoinSet::new();
    let hanging = subscription("https://hang.push.test/".into());
    for _ in 0..513 {
        let sender = Arc::clone(&sender);
        let hanging = hanging.clone();
        requests.spawn(async move { sender.send(NOW, &hanging).await });
    }
    let overflow = requests.join_next().await.unwrap().unwrap().unwrap_err();
    assert!(overflow.to_string().contains("its queue is full"), "{overflow}");
    sender.send(NOW, &subscription("https://other.push.test/".into())).await.unwrap();
    assert!(requests.try_join_next().is_none());
    assert_eq!(log.lock().unwrap().connected.len(), 16 + 1);
}

#[tokio::test]
async fn a_request_that_times_out_is_retried() {
    let sender = sender(&[PUBLIC], "201 Created").0.with_timeout(Duration::from_millis(1));
    let failure = sender.send(NOW, &subscription("https://hang.push.test/".into())).await.unwrap_err();
    assert!(failure.to_string().contains("timed out"), "{failure}");
    assert_eq!(failure.outcome(), Outcome::Retry(Duration::ZERO));
}
