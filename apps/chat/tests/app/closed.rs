//! Tests access control for private rooms, both over HTTP and for programs that follow the blocks.

use crate::cluster::{Cluster, Person, submission};
use crate::rules::subscriptions::{ENDPOINT, example, set_push};
use crate::served::{create, post, proven, register};
use outvote_chat::{Access, ChatOperation, ChatQuestion, Content, Invitation, NEWEST_RULES};
use outvote_sdk::protocol::{BoundedVec, Sequence, WallTime};
use outvote_sdk::{Client, Digest, KeyPair};
use serde_json::json;

/// All entries of a room.
fn entries(room: &str) -> ChatQuestion {
    ChatQuestion::Entries { room: room.into(), before: None, after: None, limit: 0 }
}

/// The latest entry of a room.
fn last(room: &str) -> ChatQuestion {
    ChatQuestion::Entries { room: room.into(), before: None, after: None, limit: 1 }
}

// Faults: F-W10, F-W12
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_receipt_reveals_a_private_room_only_to_its_readers() {
    let cluster = Cluster::start().await;
    let mut ada = Person::new();
    let mut bob = Person::new();
    ada.does(&cluster, 0, register("ada")).await;
    bob.does(&cluster, 0, register("bob")).await;
    ada.does(&cluster, 0, create("attic", Access::InviteOnly)).await;
    let posted = ada.does(&cluster, 0, post("attic", "secret")).await;
    // The submitter gets a proof, even if the operation was rejected.
    assert_eq!(proven(&cluster, &posted["receipt"]).payload, post("attic", "secret").encode());
    let refused = bob.does(&cluster, 0, post("attic", "may I?")).await;
    assert_eq!(refused["outcome"], "rejected");
    assert_eq!(proven(&cluster, &refused["receipt"]).author, bob.public());
    let answer = &posted["answer"];
    let place = format!("/api/v1/receipts?sequence={}&position={}", answer["sequence"], answer["position"]);
    let adas = format!("{place}&question={}", ada.signed_query(&cluster, &entries("attic")));
    let shown = cluster.get_until(0, &adas, |shown| shown.status == 200).await.json();
    assert_eq!(proven(&cluster, &shown).payload, post("attic", "secret").encode());
    // A page has the same receipt in two parts.
    let page = format!("/api/v1/receipt-pages?question={}", ada.signed_query(&cluster, &entries("attic")));
    let page = cluster.get_until(0, &page, |page| page.json()["receipts"][0].is_object()).await.json();
    let mut joined = page["shared"][0].as_object().unwrap().clone();
    assert!(joined.contains_key("ordered") && joined.contains_key("replies"));
    joined.extend(page["receipts"][0]["own"].as_object().unwrap().clone());
    assert_eq!(proven(&cluster, &json!(joined)).payload, post("attic", "secret").encode());
    // A member's key proves nothing, and neither does a stranger's signature.
    let bobs = bob.signed_query(&cluster, &entries("attic"));
    for (asked, status) in [
        (place.clone(), 404),
        (format!("{place}&reader={}", ada.public().to_hex()), 404),
        (format!("{place}&question={bobs}"), 404),
    ] {
        let shown = cluster.get(0, &asked).await;
        assert_eq!(shown.error().0, status, "{asked}");
        assert!(!String::from_utf8_lossy(&shown.body).contains(&hex::encode("secret")));
    }

    let newest = json!({"version": NEWEST_RULES});
    cluster.get_until(0, "/api/v1/rules", |rules| rules.json() == newest).await;
    // That a room is there, who talks to whom, and what was typed for a room reads like nothing.
    let invitation =
        Invitation { cluster: Digest([7; 32]), ticket: KeyPair::from_seed([9; 32]), inviter: ada.public() };
    let link = format!("https://chat.example.org/#{invitation}");
    for operation in [
        create("cellar", Access::InviteOnly),
        ChatOperation::OpenDirect { person: bob.public() },
        ChatOperation::Leave { room: "nowhere".into() },
    ] {
        let done = ada.does(&cluster, 0, operation.clone()).await;
        let receipt = proven(&cluster, &done["receipt"]);
        assert_eq!(receipt.payload, operation.encode());
        let told = async |position: u32| {
            let path = format!("/api/v1/receipts?sequence={}&position={position}", receipt.sequence);
            let told = cluster.get(0, &path).await;
            (told.error(), String::from_utf8(told.body).unwrap().replace(&format!("position {position}"), ""))
        };
        assert_eq!(told(0).await, told(99).await, "{operation:?}");
    }
    let leave = ada.sign(&cluster, &ChatOperation::Leave { room: link[..link.len() - 20].into() });
    let stopped = cluster.post(0, "/api/v1/submit", &submission(&leave)).await;
    assert_eq!(stopped.error(), (400, "bad-input".into()));
    cluster.stop().await;
}

// G56
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn other_users_never_see_a_push_subscription() {
    let cluster = Cluster::start().await;
    let mut ada = Person::new();
    ada.does(&cluster, 0, register("ada")).await;
    let mut events = cluster.listen(0, "").await;
    events.wait("status", |_| true).await;
    let subscribed = ada.does(&cluster, 0, set_push(example())).await;
    assert_eq!(subscribed["outcome"], "committed");
    let sequence = proven(&cluster, &subscribed["receipt"]).sequence;
    // Replica 0 submitted the operation for Ada, so the other replicas do not conceal it from its
    // gateway.
    for replica in [0, 1] {
        let receipt = cluster.get(replica, &format!("/api/v1/receipts?sequence={sequence}&position=0")).await;
        assert_eq!(receipt.error(), (404, "no-receipt".into()));
    }
    let offer = ChatOperation::OfferDevice { key: Person::new().public(), until: WallTime(u64::MAX) };
    for operation in [offer, ChatOperation::SetEncryptionKey { key: [5; 32], version: 1 }] {
        let sequence = proven(&cluster, &ada.does(&cluster, 0, operation).await["receipt"]).sequence;
        let receipt = cluster.get(0, &format!("/api/v1/receipts?sequence={sequence}&position=0")).await;
        assert_eq!(receipt.error(), (404, "no-receipt".into()), "device operations are concealed too");
    }
    ada.does(&cluster, 0, post("lobby", "public")).await;
    let streamed = events.all_until("message", |_| true).await;
    assert!(!streamed.contains(ENDPOINT) && !streamed.contains(&hex::encode(ENDPOINT)));
    let stranger = Client::builder(cluster.committee.clone()).connect().await.unwrap();
    let block = stranger.follow(sequence).await.unwrap().next().await.unwrap().unwrap();
    assert!(
        !block.operations.is_empty() && block.operations.iter().all(|operation| operation.payload.is_empty())
    );
    cluster.stop().await;
}

// Faults: F-W10, F-K14
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_private_room_and_its_events_are_visible_only_to_members() {
    let cluster = Cluster::start().await;
    let mut ada = Person::new();
    let mut bob = Person::new();
    ada.does(&cluster, 0, register("ada")).await;
    bob.does(&cluster, 0, register("bob")).await;
    ada.does(&cluster, 0, create("attic", Access::InviteOnly)).await;
    ada.does(&cluster, 0, create("lobby", Access::Public)).await;
    let mine = ChatQuestion::MyRooms { seen: BoundedVec::default(), limit: 0 };
    let mut for_ada = cluster.listen(0, &format!("?question={}", ada.signed_query(&cluster, &mine))).await;
    let mut for_bob = cluster.listen(0, &format!("?question={}", bob.signed_query(&cluster, &mine))).await;
    let first = for_bob.wait("status", |_| true).await;
    assert_eq!((&first["n"], &first["me"]), (&json!(4), &json!(0)));
    for_ada.wait("status", |_| true).await;

    ada.does(&cluster, 0, post("attic", "secret")).await;
    ada.does(&cluster, 0, post("lobby", "public")).await;
    for_ada.wait("room", |news| *news == json!({"room": "attic"})).await;
    assert_eq!(for_ada.wait("message", |_| true).await["text"], "public");
    assert_eq!(for_bob.wait("message", |_| true).await["text"], "public");

    let claimed = format!("/api/v1/rooms/attic/messages?reader={}", ada.public().to_hex());
    for path in ["/api/v1/rooms/attic/messages", "/api/v1/rooms/attic", claimed.as_str()] {
        assert_eq!(cluster.get(0, path).await.error(), (404, "no-such-room".into()), "{path}");
    }
    assert_eq!(bob.asks(&cluster, 0, &entries("attic")).await.error(), (404, "no-such-room".into()));
    assert_eq!(cluster.get_json(0, "/api/v1/rooms").await["rooms"].as_array().unwrap().len(), 1);
    ada.does(&cluster, 0, ChatOperation::Invite { room: "attic".into(), member: bob.public() }).await;
    for_bob.wait("room", |news| *news == json!({"room": "attic"})).await;
    let path = format!("/api/v1/ask?question={}", bob.signed_query(&cluster, &entries("attic")));
    let page = cluster.get_until(0, &path, |page| page.status == 200).await.json();
    assert_eq!(page["answer"]["entries"][0]["content"], hex::encode(Content::text("secret").encode()));
    assert_eq!(bob.does(&cluster, 0, post("attic", "thanks")).await["answer"]["index"], 2);
    ada.does(&cluster, 0, ChatOperation::Remove { room: "attic".into(), member: bob.public() }).await;
    let refused = cluster.get_until(0, &path, |page| page.status != 200).await;
    assert_eq!(refused.error(), (404, "no-such-room".into()));
    cluster.stop().await;
}

// Faults: F-W10
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_block_stream_reveals_nothing_about_private_rooms() {
    let cluster = Cluster::start().await;
    let mut ada = Person::new();
    ada.does(&cluster, 0, register("ada")).await;
    ada.does(&cluster, 0, create("attic", Access::InviteOnly)).await;
    ada.does(&cluster, 0, post("attic", "secret")).await;
    ada.does(&cluster, 0, post("lobby", "public")).await;
    let stranger = Client::builder(cluster.committee.clone()).connect().await.unwrap();
    let mut blocks = stranger.follow(Sequence(1)).await.unwrap();
    let mut heard = Vec::new();
    while !heard.contains(&post("lobby", "public").encode()) {
        let block = blocks.next().await.unwrap().unwrap();
        heard.extend(block.operations.iter().map(|operation| operation.payload.to_vec()));
    }
    let secret = b"secret".as_slice();
    assert!(heard.iter().all(|payload| payload.windows(secret.len()).all(|part| part != secret)));
    cluster.stop().await;
}

// F-K12: this holds however many of the room's messages are in one block.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_can_read_a_large_block_of_a_private_room_completely() {
    let cluster = Cluster::start().await;
    let mut ada = Person::new();
    ada.does(&cluster, 0, register("ada")).await;
    ada.does(&cluster, 0, create("attic", Access::InviteOnly)).await;
    let mine = ChatQuestion::MyRooms { seen: BoundedVec::default(), limit: 0 };
    let mut for_ada = cluster.listen(0, &format!("?question={}", ada.signed_query(&cluster, &mine))).await;
    for_ada.wait("status", |_| true).await;
    let posts: Vec<ChatOperation> = (0..=500).map(|number| post("attic", &number.to_string())).collect();
    let request = ada.sign_all(&cluster, &posts);
    assert_eq!(cluster.submit(0, &request).await["outcome"], "committed");
    for_ada.wait("room", |_| true).await;
    // The replica that is asked may execute the block later than others.
    cluster
        .get_until(
            0,
            &format!("/api/v1/ask?question={}", ada.signed_query(&cluster, &last("attic"))),
            |page| page.status == 200 && page.json()["answer"]["next_index"] == 501,
        )
        .await;
    let mut seen = 0;
    let mut after = u64::MAX;
    while seen <= 500 {
        let query =
            ChatQuestion::Entries { room: "attic".into(), before: None, after: Some(after), limit: 0 };
        let page = ada.asks(&cluster, 0, &query).await.json();
        let entries = page["answer"]["entries"].as_array().unwrap();
        seen += entries.len();
        after = entries.last().unwrap()["index"].as_u64().unwrap();
    }
    assert_eq!((seen, after), (501, 500));
    cluster.stop().await;
}
