//! Tests the requests that replicas keep while the quorum is missing.

use crate::cluster::{Cluster, Person, Response, submission};
use crate::served::{create, register};
use outvote_chat::{Access, ChatOperation, ChatQuestion, Content};
use outvote_sdk::Digest;
use outvote_sdk::committee::ReplicaId;
use outvote_sdk::keys::{Signature, sign_request};
use outvote_sdk::protocol::{Blob, BoundedVec, Domain, Request, RequestBody};
use serde_json::{Value, json};

/// Returns a user's signed query for their rooms.
pub(crate) fn own_rooms(cluster: &Cluster, person: &Person) -> String {
    person.signed_query(cluster, &ChatQuestion::MyRooms { seen: BoundedVec::default(), limit: 1 })
}

pub(crate) fn text(room: &str, text: &str) -> ChatOperation {
    let content = Blob::new(Content::text(text).encode()).unwrap();
    ChatOperation::PostContent { room: room.into(), notify: BoundedVec::default(), content }
}

fn withdrawal(room: &str, message: &ChatOperation) -> ChatOperation {
    // This is the released formula, and so does not call the chat's own function.
    let digest = u64::from_be_bytes(*Digest::of(&message.encode()).0.first_chunk().unwrap());
    ChatOperation::HideMessage { room: room.into(), index: (1 << 52) + (digest >> 16) }
}

async fn hand_over(cluster: &Cluster, request: &Request) -> Response {
    cluster.post(0, "/api/v1/unconfirmed", &submission(request)).await
}

/// Waits until a replica shows a user exactly these requests.
async fn expect_shown(cluster: &Cluster, id: usize, reader: &Person, requests: &[&Request]) {
    let requests: Vec<Value> =
        requests.iter().map(|request| submission(request)["request"].clone()).collect();
    let path = format!("/api/v1/unconfirmed?question={}", own_rooms(cluster, reader));
    cluster.get_until(id, &path, |shown| shown.json() == json!({"requests": requests})).await;
}

/// Waits until a room's whole history has these texts. A deleted message has an empty one.
async fn expect_history(cluster: &Cluster, reader: &Person, room: &str, texts: &[&str]) {
    let history =
        ChatQuestion::History { room: room.into(), before: None, after: None, limit: 0, reader: None };
    let path = format!("/api/v1/ask?question={}", reader.signed_query(cluster, &history));
    let texts_in = |page: &Response| -> Vec<Value> {
        page.json()["answer"]["messages"]
            .as_array()
            .into_iter()
            .flatten()
            .map(|one| one["text"].clone())
            .collect()
    };
    let page = cluster.get_until(0, &path, |page| texts_in(page).len() >= texts.len()).await;
    assert_eq!(texts_in(&page), texts);
}

/// Starts a chat in which Ada and Bob share the private room "attic", and stops two replicas.
async fn night() -> (Cluster, [Person; 3]) {
    let mut cluster = Cluster::start().await;
    let [mut ada, mut bob, mut eve] = [(); 3].map(|()| Person::new());
    for (person, name) in [(&mut ada, "ada"), (&mut bob, "bob"), (&mut eve, "eve")] {
        person.does(&cluster, 0, register(name)).await;
    }
    ada.does(&cluster, 0, create("attic", Access::InviteOnly)).await;
    ada.does(&cluster, 0, ChatOperation::Invite { room: "attic".into(), member: bob.public() }).await;
    let path = format!("/api/v1/ask?question={}", own_rooms(&cluster, &bob));
    for id in 0..2 {
        cluster.get_until(id, &path, |rooms| rooms.json().to_string().contains("attic")).await;
    }
    cluster.stop_replica(2).await;
    cluster.stop_replica(3).await;
    (cluster, [ada, bob, eve])
}

// U7, U9, U10, U11
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stored_messages_reach_only_members_survive_restarts_and_are_executed_once() {
    let (mut cluster, [mut ada, mut bob, mut eve]) = night().await;
    let mut events =
        cluster.listen_at(1, &format!("/api/v1/live?question={}", own_rooms(&cluster, &bob))).await;
    events.next("statements").await;
    let operations = [text("attic", "one"), text("attic", "two"), withdrawal("attic", &text("attic", "one"))];
    let [one, two, withdrawn] = operations.map(|operation| ada.sign(&cluster, &operation));
    assert_eq!(hand_over(&cluster, &two).await.error(), (409, "wrong-nonce".into()), "it would leave a gap");
    let clients = Domain::clients(&cluster.committee.committee.cluster_id());
    let two = sign_request(&ada.key, &clients, RequestBody { salt: Some([7; 16]), ..(*two.body).clone() });
    for request in [&eve.sign(&cluster, &text("attic", "let me in")), &one, &two, &one] {
        assert_eq!(hand_over(&cluster, request).await.json(), json!({"stored": true}));
    }
    events.next("unconfirmed").await;
    drop(events);
    expect_shown(&cluster, 1, &bob, &[&one, &two]).await;
    expect_shown(&cluster, 1, &eve, &[]).await;
    let unsigned = hex::encode(ChatQuestion::MyRooms { seen: BoundedVec::default(), limit: 1 }.encode());
    assert_eq!(cluster.get(1, &format!("/api/v1/unconfirmed?question={unsigned}")).await.status, 403);
    let by_other = bob.sign(&cluster, &withdrawal("attic", &text("attic", "two")));
    let removal = ada.sign(&cluster, &ChatOperation::Remove { room: "attic".into(), member: eve.public() });
    for request in [&by_other, &withdrawn, &removal, &ada.sign(&cluster, &text("attic", "after the removal"))]
    {
        assert_eq!(hand_over(&cluster, request).await.status, 200);
    }
    expect_shown(&cluster, 1, &bob, &[&two, &withdrawn]).await;

    // No replica keeps anything in memory.
    cluster.stop_replica(0).await;
    cluster.stop_replica(1).await;
    for id in 0..4 {
        cluster.replicas.start_replica(ReplicaId(id)).await.unwrap();
        cluster.pages[usize::from(id)] = cluster.replicas.http(ReplicaId(id)).unwrap();
        if id == 0 {
            expect_shown(&cluster, 0, &bob, &[&two, &withdrawn]).await;
        }
    }
    expect_shown(&cluster, 0, &bob, &[]).await;
    expect_history(
        &cluster,
        &bob,
        "attic",
        &["(bob was invited)", "", "two", "(hid message 1)", "after the removal"],
    )
    .await;
    assert_eq!(hand_over(&cluster, &two).await.error(), (409, "wrong-nonce".into()), "it was executed");
    cluster.stop().await;
}

// U10, U11
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_user_sees_a_public_conversation_and_the_log_gets_its_order() {
    let (mut cluster, mut people) = night().await;
    let texts: Vec<String> = (0..12).map(|number| format!("message {number}")).collect();
    let mut requests = Vec::new();
    for (words, author) in texts.iter().zip([0, 0, 0, 1, 0, 1, 1].into_iter().cycle()) {
        let request = people[author].sign(&cluster, &text("lobby", words));
        assert_eq!(hand_over(&cluster, &request).await.status, 200);
        requests.push(request);
    }
    expect_shown(&cluster, 1, &people[2], &requests.iter().collect::<Vec<_>>()).await;
    for id in 2..4 {
        cluster.replicas.start_replica(ReplicaId(id)).await.unwrap();
    }
    expect_history(&cluster, &people[2], "lobby", &texts.iter().map(String::as_str).collect::<Vec<_>>())
        .await;
    cluster.stop().await;
}

// U7, U8
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_stores_nothing_for_strangers_and_a_limited_amount_for_users() {
    let (cluster, [mut ada, mut bob, mut eve]) = night().await;
    let by_stranger = Person::new().sign(&cluster, &register("stranger"));
    assert_eq!(hand_over(&cluster, &by_stranger).await.error(), (403, "not-a-device".into()));
    let forged = Request { signature: Signature::default(), ..eve.sign(&cluster, &text("lobby", "forged")) };
    assert_eq!(hand_over(&cluster, &forged).await.error(), (400, "bad-signature".into()));
    let several = eve.sign_all(&cluster, &[text("lobby", "one"), text("lobby", "two")]);
    assert_eq!(hand_over(&cluster, &several).await.error(), (400, "bad-input".into()));
    // Ada reaches her account's limit in bytes, and Bob then reaches his device's limit in
    // requests.
    for (person, message, count) in [(&mut ada, "x".repeat(16 << 10), 31), (&mut bob, "x".into(), 64)] {
        let message = text("attic", &message);
        for _ in 0..count {
            assert_eq!(hand_over(&cluster, &person.sign(&cluster, &message)).await.status, 200);
        }
        assert_eq!(
            hand_over(&cluster, &person.sign(&cluster, &message)).await.error(),
            (429, "too-many".into())
        );
    }
    cluster.stop().await;
}
