//! Tests the chat's HTTP API against four real replicas in this process, with keys, TLS and disks.

use crate::cluster::{Cluster, Person, submission};
use outvote_chat::{Access, ChatAnswer, ChatOperation, Content};
use outvote_sdk::Receipt;
use outvote_sdk::keys::{sign_author, sign_request};
use outvote_sdk::protocol::{
    Blob, BoundedVec, Domain, Nonce, Operation, Request, RequestBody, ResultKind, encode,
};
use outvote_sdk::unstable::requests::sign_nested_request;
use serde_json::{Value, json};

pub(crate) fn register(name: &str) -> ChatOperation {
    ChatOperation::Register { name: name.into() }
}

pub(crate) fn create(room: &str, access: Access) -> ChatOperation {
    ChatOperation::CreateRoom { room: room.into(), access }
}

pub(crate) fn post(room: &str, text: &str) -> ChatOperation {
    ChatOperation::Post { room: room.into(), text: text.into() }
}

/// The receipt in a gateway's answer, checked as anybody can who knows the committee.
pub(crate) fn proven(cluster: &Cluster, receipt: &Value) -> outvote_sdk::proofs::ProvenOperation {
    let receipt = Receipt::from_json(&receipt.to_string()).unwrap();
    receipt.verify(&cluster.committee.committee).unwrap()
}

// Faults: F-K18
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_request_signed_by_a_browser_is_committed_proven_and_served_by_every_replica() {
    let cluster = Cluster::start().await;
    let mut ada = Person::new();
    assert_eq!(ada.does(&cluster, 0, register("ada")).await["outcome"], "committed");
    assert_eq!(ada.does(&cluster, 1, create("lobby", Access::Public)).await["outcome"], "committed");
    let text = "<img src=x onerror=alert(1)> \u{202e}\u{1b}[2J";
    let posted = ada.does(&cluster, 2, post("lobby", text)).await;
    assert_eq!(posted["answer"]["kind"], "posted");
    assert_eq!(posted["answer"]["index"], 0);
    assert_eq!(posted["sequence"], posted["answer"]["sequence"]);

    let verdict = proven(&cluster, &posted["receipt"]);
    assert_eq!((verdict.kind, verdict.author), (ResultKind::Applied, ada.public()));
    assert_eq!(verdict.payload, post("lobby", text).encode());
    let place =
        (posted["answer"]["sequence"].as_u64().unwrap(), posted["answer"]["position"].as_u64().unwrap());
    let ChatAnswer::Posted { sequence, position, time_us, .. } = ChatAnswer::parse(&verdict.answer).unwrap()
    else {
        panic!("a post is proven");
    };
    assert_eq!((sequence, u64::from(position), time_us), (place.0, place.1, verdict.time.0));

    // The receipt by its place, through a replica that knows nothing of this request.
    let path = format!("/api/v1/receipts?sequence={}&position={}", place.0, place.1);
    let shown = cluster.get_until(3, &path, |shown| shown.status == 200).await.json();
    assert_eq!(proven(&cluster, &shown), verdict);

    for id in 0..4 {
        let path = "/api/v1/rooms/lobby/messages?limit=10&after=-1";
        let page =
            cluster.get_until(id, path, |page| page.status == 200 && page.json()["next"] == 1).await.json();
        let expected = json!([{
            "index": 0, "sequence": place.0, "position": place.1, "room": "lobby", "author": "ada",
            "key": ada.public().to_hex(), "time_us": time_us, "text": text, "edited": false, "deleted": false,
            "content": hex::encode(Content::text(text).encode()), "notify": [], "hidden": false, "nick": null,
        }]);
        assert_eq!(page["messages"], expected);
        let key = ada.public().to_hex();
        let identity = cluster.get_json(id, &format!("/api/v1/identities/{key}")).await;
        assert_eq!((&identity["name"], &identity["key"]), (&json!("ada"), &json!(key)));
        assert_eq!(cluster.get_json(id, "/api/v1/names/ada").await, identity);
        assert_eq!(cluster.get_json(id, &format!("/api/v1/sessions/{key}")).await, json!({"next_nonce": 4}));
    }
    let content = Blob::new(Content::Edit { index: 0, text: "corrected".into() }.encode()).unwrap();
    let edit = ChatOperation::PostContent { room: "lobby".into(), notify: BoundedVec::default(), content };
    ada.does(&cluster, 0, edit).await;
    let path = "/api/v1/rooms/lobby/messages?limit=1&after=-1";
    let page = cluster.get_until(0, path, |page| page.json()["next"] == 2).await.json();
    assert_eq!(
        json!([page["messages"][0]["text"], page["messages"][0]["edited"]]),
        json!(["corrected", true])
    );
    // A browser would take this name for a step from folder to folder.
    ada.does(&cluster, 0, create("..", Access::Public)).await;
    let room = cluster.get_until(0, "/api/v1/rooms/%01..", |page| page.status == 200).await.json();
    assert_eq!(room["room"], "..");
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rejection_has_a_reason_and_a_proof_and_a_repeated_request_runs_once() {
    let mut cluster = Cluster::start().await;
    let mut ada = Person::new();
    ada.does(&cluster, 0, register("ada")).await;
    let refused = ada.does(&cluster, 0, post("no-such-room", "hello?")).await;
    assert_eq!((&refused["outcome"], &refused["code"]), (&json!("rejected"), &json!("no-such-room")));
    assert!(refused["reason"].as_str().unwrap().contains("\"no-such-room\""));
    assert_eq!(proven(&cluster, &refused["receipt"]).kind, ResultKind::Refused);

    ada.does(&cluster, 0, create("lobby", Access::Public)).await;
    // One of four may be gone, and the same bytes may be handed in anywhere, as often as one likes.
    cluster.stop_replica(3).await;
    let request = ada.sign(&cluster, &post("lobby", "once"));
    let one = cluster.submit(0, &request).await;
    let other = cluster.submit(1, &request).await;
    assert_eq!(one["outcome"], "committed");
    assert_eq!((&one["outcome"], &one["answer"]), (&other["outcome"], &other["answer"]));
    assert_eq!(ada.does(&cluster, 1, post("lobby", "twice")).await["answer"]["index"], 1);
    cluster.stop().await;
}

/// Hands the request in again and again, without end.
async fn repeat(cluster: &Cluster, request: &Value) {
    loop {
        cluster.post(0, "/api/v1/submit", request).await;
    }
}

// R3: anyone who has seen a request can submit it again, and its author is unaffected.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replaying_an_old_request_does_not_block_its_authors_new_requests() {
    let cluster = Cluster::start().await;
    let mut ada = Person::new();
    let first = ada.sign(&cluster, &register("ada"));
    assert_eq!(cluster.submit(0, &first).await["outcome"], "committed");
    let first = submission(&first);
    ada.does(&cluster, 0, create("lobby", Access::Public)).await;
    // A client takes no request that is 64 ahead of its session.
    for number in 0..64 {
        ada.does(&cluster, 0, post("lobby", &number.to_string())).await;
    }
    let repeating = futures_util::future::join_all((0..8).map(|_| repeat(&cluster, &first)));
    let going_on = async {
        for number in 0..20 {
            let posted = ada.does(&cluster, 0, post("lobby", &number.to_string())).await;
            assert_eq!(posted["outcome"], "committed");
        }
    };
    tokio::select! {
        _ = repeating => {}
        () = going_on => {}
    }
    cluster.stop().await;
}

/// A request of a thousand operations, each signed by its author. One of the signatures does not
/// hold.
fn with_a_bad_signature_at(bad: u32, domain: &Domain) -> Request {
    let session = Person::new();
    let author = Person::new();
    let operations = (0..1_000).map(|index| {
        let payload = Blob::new(b"x".to_vec()).unwrap();
        let mut operation = Operation { author: None, query: false, payload };
        let mut signed = sign_author(&author.key, domain, &session.public(), Nonce(1), index, &operation);
        signed.signature.0[0] ^= u8::from(index == bad);
        operation.author = Some(signed.into());
        operation
    });
    let operations = BoundedVec::new(operations.collect()).unwrap();
    let body = RequestBody { session: session.public(), nonce: Nonce(1), salt: None, operations };
    sign_request(&session.key, domain, body)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_bad_signature_among_a_thousand_fails_the_request() {
    let cluster = Cluster::start().await;
    let domain = Domain::clients(&cluster.committee.committee.cluster_id());
    for bad in [0, 999] {
        let request = with_a_bad_signature_at(bad, &domain);
        let answer = cluster.post(0, "/api/v1/submit", &submission(&request)).await;
        assert_eq!(answer.error(), (400, "bad-signature".into()));
    }
    cluster.stop().await;
}

// Faults: F-M12
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn bad_input_gets_a_4xx_with_the_cause_and_the_fix() {
    let cluster = Cluster::start().await;
    let gets = [
        ("/api/v1/rooms/nowhere", (404, "no-such-room")),
        ("/api/v1/rooms/%ff", (400, "bad-input")),
        ("/api/v1/rooms/nowhere/messages", (404, "no-such-room")),
        ("/api/v1/rooms/x/messages?limit=-1", (400, "bad-input")),
        ("/api/v1/rooms/x/messages?before=18446744073709551616", (400, "bad-input")),
        ("/api/v1/rooms/x/messages?befor=1", (400, "bad-input")),
        ("/api/v1/rooms/x/messages?reader=me", (400, "bad-input")),
        ("/api/v1/rooms?limit=1&limit=2", (400, "bad-input")),
        ("/api/v1/identities/ada", (400, "bad-input")),
        ("/api/v1/names/nobody", (404, "not-registered")),
        ("/api/v1/sessions/0", (400, "bad-input")),
        ("/api/v1/receipts?sequence=1", (400, "bad-input")),
        ("/api/v1/events?reader=me", (400, "bad-input")),
        ("/api/v1/submit", (405, "wrong-method")),
        ("/api/v1/nothing", (404, "no-such-route")),
        ("/../Cargo.toml", (404, "no-such-route")),
        ("/assets/../../Cargo.toml", (404, "no-such-route")),
        ("/%2e%2e/Cargo.toml", (404, "no-such-route")),
    ];
    for (path, (status, code)) in gets {
        assert_eq!(cluster.get(0, path).await.error(), (status, code.to_string()), "{path}");
    }
    let mut eve = Person::new();
    let request = eve.sign(&cluster, &register("eve"));
    let mut forged = request.clone();
    forged.signature.0[0] ^= 1;
    let mut bytes = encode(&request);
    bytes.push(0);
    let clients = Domain::clients(&cluster.committee.committee.cluster_id());
    let nested = sign_nested_request(&eve.key, &clients, (*request.body).clone());
    let bodies = [
        (json!({"request": "zz"}), "bad-input"),
        (json!({"request": ""}), "bad-input"),
        (json!({"request": bytes.iter().map(|byte| format!("{byte:02x}")).collect::<String>()}), "bad-input"),
        (json!({"request": "00", "more": 1}), "bad-input"),
        (json!([]), "bad-input"),
        (submission(&nested), "bad-input"),
        (submission(&forged), "bad-signature"),
    ];
    for (body, code) in bodies {
        assert_eq!(cluster.post(0, "/api/v1/submit", &body).await.error(), (400, code.to_string()), "{body}");
    }
    let json_type = [("content-type", "application/json")];
    // Where a recursive parser without a bound would end the process: alone, and in the place of a
    // value.
    let deep = "[".repeat(500_000);
    let nested = [deep.clone(), "{\"request\":".repeat(100_000), format!("{{\"request\":{deep}")];
    let texts = nested.iter().map(String::as_str).chain(["", "{", "{\"request\":\"00\"}x", "null"]);
    for text in texts {
        let answer = cluster.send(0, "POST", "/api/v1/submit", &json_type, text).await;
        assert_eq!(answer.error(), (400, "bad-input".into()), "{}", &text[..text.len().min(20)]);
    }
    let plain = cluster.send(0, "POST", "/api/v1/submit", &[("content-type", "text/plain")], "{}").await;
    assert_eq!(plain.error(), (415, "not-json".into()));
    for (switch, status) in [
        (json!({"replica": 4, "behaviour": "mute"}), 400),
        (json!({"replica": 70000, "behaviour": "mute"}), 400),
        (json!({"replica": 1, "behaviour": "x".repeat(100)}), 400),
        (json!({"replica": 1, "behaviour": "no-such-behaviour"}), 400),
    ] {
        assert_eq!(cluster.post(0, "/api/v1/traitor", &switch).await.error().0, status, "{switch}");
    }
    // F-W03, F-W04, F-W08: foreign pages and foreign names get nothing.
    for header in [("origin", "http://evil.example"), ("host", "evil.example")] {
        assert_eq!(cluster.send(0, "GET", "/api/v1/rooms", &[header], "").await.status, 403, "{header:?}");
    }
    // The same holds if their browser sends no origin, because they do not want to read the
    // response. A link to the web app is such a request.
    for (site, wanted, status) in
        [("cross-site", "image", 403), ("same-site", "empty", 403), ("cross-site", "document", 200)]
    {
        let headers = [("sec-fetch-site", site), ("sec-fetch-dest", wanted)];
        assert_eq!(cluster.send(0, "GET", "/api/v1/rooms", &headers, "").await.status, status, "{headers:?}");
    }
    let own = format!("http://{}", cluster.pages[1]);
    let neighbour = cluster.send(0, "GET", "/api/v1/rooms", &[("origin", own.as_str())], "").await;
    assert_eq!(neighbour.headers["access-control-allow-origin"], own);
    // After all that, the real one is taken.
    assert_eq!(cluster.submit(0, &request).await["outcome"], "committed");
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_committee_is_served() {
    let cluster = Cluster::start().await;
    let shown = cluster.get_json(2, "/api/v1/cluster").await;
    let committee = &cluster.committee.committee;
    assert_eq!(
        shown["committee"],
        encode(committee).iter().map(|byte| format!("{byte:02x}")).collect::<String>()
    );
    assert_eq!(
        (&shown["n"], &shown["f"], &shown["quorum"], &shown["me"]),
        (&json!(4), &json!(1), &json!(3), &json!(2))
    );
    assert_eq!(shown["members"][1]["http"], format!("http://{}", cluster.pages[1]));
    assert_eq!(shown["cluster"], committee.cluster_id().to_hex());

    let document = cluster.get_json(0, "/openapi.json").await;
    assert!(document["paths"]["/api/v1/submit"].is_object());
    cluster.stop().await;
}
