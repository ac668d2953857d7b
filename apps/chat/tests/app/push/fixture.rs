//! Test fixture: a loopback push service, and four replicas that may contact nothing else.

use crate::cluster::{Cluster, Person};
use crate::served::register;
use aws_lc_rs::encoding::{AsBigEndian as _, EcPrivateKeyBin};
use aws_lc_rs::signature::{
    ECDSA_P256_SHA256_FIXED, ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair as _, UnparsedPublicKey,
};
use data_encoding::BASE64URL_NOPAD;
use outvote_chat::push::{PushConfig, Seen, rank, routes};
use outvote_chat::{ChatOperation, PushLevel, PushSubscription};
use outvote_sdk::committee::ReplicaId;
use outvote_sdk::protocol::{Domain, Sequence};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt as _, AsyncRead, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpListener;
use tokio::sync::watch;

/// Nothing takes this long unless it hangs.
const DEADLINE: Duration = Duration::from_secs(90);
pub(super) const ROOM: &str = "hall";

pub(super) fn subscription(endpoint: String) -> PushSubscription {
    let key = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).unwrap();
    let private: EcPrivateKeyBin<'_> = key.private_key().as_be_bytes().unwrap();
    let private = private.as_ref().try_into().unwrap();
    let public = key.public_key().as_ref().try_into().unwrap();
    PushSubscription::new(endpoint, private, public, b"ciphertext".to_vec())
}

pub(super) fn clients(cluster: &Cluster) -> Domain {
    Domain::clients(&cluster.committee.committee.cluster_id())
}

/// Returns the body of `POST /api/v1/seen`.
pub(crate) fn seen_body(cluster: &Cluster, device: &Person, block: u64, focused: bool) -> Value {
    let seen = Seen { device: device.public(), block: Sequence(block), focused };
    json!({"seen": hex::encode(seen.sign(&device.key, &clients(cluster)))})
}

/// A request as a push service receives it.
pub(super) struct Request {
    pub(super) path: String,
    pub(super) headers: BTreeMap<String, String>,
    pub(super) body: Vec<u8>,
}

impl Request {
    pub(super) async fn read(stream: impl AsyncRead + Unpin) -> Self {
        let mut lines = BufReader::new(stream).lines();
        let first = lines.next_line().await.unwrap().unwrap();
        let path = first.strip_prefix("POST ").unwrap().strip_suffix(" HTTP/1.1").unwrap().into();
        let mut headers = BTreeMap::<String, String>::new();
        while let Some((name, value)) = lines.next_line().await.unwrap().unwrap().split_once(": ") {
            headers.insert(name.into(), value.into());
        }
        let mut body = vec![0; headers["content-length"].parse().unwrap()];
        lines.into_inner().read_exact(&mut body).await.unwrap();
        Self { path, headers, body }
    }

    /// Verifies the VAPID token, and returns its key and claims.
    pub(super) fn verified_token(&self) -> (Vec<u8>, Value) {
        let decode = |text: &str| BASE64URL_NOPAD.decode(text.as_bytes()).unwrap();
        let (token, key) =
            self.headers["authorization"].strip_prefix("vapid t=").unwrap().split_once(", k=").unwrap();
        let (signed, signature) = token.rsplit_once('.').unwrap();
        let verifier = UnparsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, decode(key));
        verifier.verify(signed.as_bytes(), &decode(signature)).unwrap();
        let (header, claims) = signed.split_once('.').unwrap();
        assert_eq!(serde_json::from_slice::<Value>(&decode(header)).unwrap()["alg"], "ES256");
        (decode(key), serde_json::from_slice(&decode(claims)).unwrap())
    }
}

/// The number of requests for each path, by the ID of the replica that sent them.
type Counts = BTreeMap<String, [u32; 4]>;

/// Answers with the status that `respond` chooses for the path and the replica.
async fn serve(listener: TcpListener, counts: watch::Sender<Counts>, respond: fn(&str, usize) -> u16) {
    loop {
        let (mut stream, _) = listener.accept().await.unwrap();
        let counts = counts.clone();
        tokio::spawn(async move {
            let request = Request::read(&mut stream).await;
            let contact = request.verified_token().1["sub"].as_str().unwrap().to_string();
            let replica: usize =
                contact.trim_matches(|letter: char| !letter.is_ascii_digit()).parse().unwrap();
            let path = &request.path[1..];
            let body = &request.body;
            assert_eq!(body, b"ciphertext");
            let response = format!("HTTP/1.1 {} Test\r\ncontent-length: 0\r\n\r\n", respond(path, replica));
            counts.send_modify(|counts| counts.entry(path.into()).or_default()[replica] += 1);
            stream.write_all(response.as_bytes()).await.unwrap();
        });
    }
}

pub(super) struct PushCluster {
    pub(super) cluster: Cluster,
    origin: String,
    counts: watch::Receiver<Counts>,
}

impl PushCluster {
    /// `configure` adjusts the settings of the replica with the given ID.
    pub(super) async fn start(configure: fn(u16, &mut PushConfig), respond: fn(&str, usize) -> u16) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let origin = format!("http://{}", listener.local_addr().unwrap());
        let (sender, counts) = watch::channel(Counts::new());
        tokio::spawn(serve(listener, sender, respond));
        let test_origin = origin.clone();
        let builder = outvote::Cluster::of(4).routes(move |handle| {
            let mut config = PushConfig::disabled();
            config.test_origin = Some(test_origin.clone());
            config.contact = format!("mailto:replica{}@example.org", handle.me().0);
            configure(handle.me().0, &mut config);
            routes(handle, config)
        });
        let cluster = Cluster::with_routes(builder).await;
        for id in (0..4).map(ReplicaId) {
            let mut reports = cluster.replicas.handle(id).unwrap().reports();
            let connected =
                reports.wait_for(|report| report.replicas.iter().all(|replica| replica.reachable));
            tokio::time::timeout(DEADLINE, connected).await.unwrap().unwrap();
        }
        Self { cluster, origin, counts }
    }

    /// Commits an operation, and returns its block.
    pub(super) async fn commit(&self, device: &mut Person, operation: ChatOperation) -> u64 {
        let outcome = device.does(&self.cluster, 0, operation).await;
        assert_eq!(outcome["outcome"], "committed", "{outcome}");
        outcome["sequence"].as_u64().unwrap()
    }

    /// Returns a new key for which the replica `first` has rank 0.
    pub(super) fn device(&self, first: usize) -> Person {
        let members = &self.cluster.committee.committee.members;
        let keys: Vec<_> = members.iter().map(|member| member.consensus_key).collect();
        std::iter::repeat_with(Person::new)
            .find(|device| rank(&device.public(), &keys[first], &keys) == 0)
            .unwrap()
    }

    /// Returns an operation that subscribes to the path `name` of the push service.
    pub(super) fn set_push(&self, name: &str, level: PushLevel) -> ChatOperation {
        let mut subscription = subscription(format!("{}/{name}", self.origin));
        subscription.rooms = vec![(ROOM.into(), level)];
        ChatOperation::SetPush { subscription: Some(subscription) }
    }

    /// Registers a user who joins the room and subscribes to the path `name`.
    pub(super) async fn subscriber(&self, name: &str, first: usize, level: PushLevel) -> Person {
        let mut device = self.device(first);
        let operations =
            [register(name), ChatOperation::Join { room: ROOM.into() }, self.set_push(name, level)];
        let outcome = self.cluster.submit(0, &device.sign_all(&self.cluster, &operations)).await;
        assert_eq!(outcome["answers"][2]["kind"], "push-set", "{outcome}");
        device
    }

    pub(super) fn pushes(&self, name: &str) -> [u32; 4] {
        self.counts.borrow().get(name).copied().unwrap_or_default()
    }

    /// Waits until the counts of `name` satisfy `is_reached`.
    pub(super) async fn wait_for(&self, name: &str, is_reached: impl Fn([u32; 4]) -> bool) {
        let mut counts = self.counts.clone();
        let waiting = counts.wait_for(|counts| is_reached(counts.get(name).copied().unwrap_or_default()));
        let is_in_time = tokio::time::timeout(DEADLINE, waiting).await.is_ok();
        assert!(is_in_time, "pushes for {name} are missing: {:?}", self.pushes(name));
    }

    /// Waits until each replica has sent this many pushes for `name`, and fails if one sent more.
    pub(super) async fn expect(&self, name: &str, expected: [u32; 4]) {
        self.wait_for(name, |counts| counts.iter().zip(expected).all(|(count, least)| *count >= least)).await;
        assert_eq!(self.pushes(name), expected, "{name}");
    }

    /// Sends `Seen` to a replica, and returns its response.
    pub(super) async fn seen(&self, via: usize, device: &Person, block: u64, focused: bool) -> Value {
        self.cluster.post(via, "/api/v1/seen", &seen_body(&self.cluster, device, block, focused)).await.json()
    }

    /// Waits until the field `push` of a replica's status report satisfies `is_reached`.
    pub(super) async fn status(&self, replica: u16, is_reached: impl Fn(&Value) -> bool) -> Value {
        let client = self.cluster.replicas.client().await.unwrap();
        until(async || {
            let report = client.inspect(ReplicaId(replica), "status").await.ok()?;
            Some(serde_json::from_str::<Value>(&report).unwrap()["push"].take()).filter(&is_reached)
        })
        .await
    }
}

/// Polls until `check` returns a value.
pub(super) async fn until<T>(check: impl AsyncFn() -> Option<T>) -> T {
    outvote_testkit::until_async("the push service reaches the expected state", DEADLINE, check).await
}
