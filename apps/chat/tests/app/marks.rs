//! Tests the read marks that replicas keep outside the log.

use crate::cluster::{Cluster, Person, Response};
use crate::rules::profiles::sharing;
use crate::served::{create, register};
use crate::unconfirmed::own_rooms;
use outvote_chat::{Access, ChatOperation, Mark};
use outvote_sdk::committee::ReplicaId;
use outvote_sdk::protocol::{Domain, WallTime};
use serde_json::json;

pub(crate) fn mark(person: &Person, room: &str, next: u64) -> Mark {
    Mark {
        device: person.public(),
        user: person.public(),
        room: room.into(),
        time: WallTime(next),
        next,
        waiting: None,
        is_shared: true,
        is_typing: false,
    }
}

pub(crate) fn signed(cluster: &Cluster, person: &Person, mark: &Mark) -> String {
    hex::encode(mark.sign(&person.key, &Domain::clients(&cluster.committee.committee.cluster_id())))
}

async fn send(cluster: &Cluster, person: &Person, mark: &Mark) -> Response {
    cluster.post(0, "/api/v1/marks", &json!({"mark": signed(cluster, person, mark)})).await
}

/// Waits until a replica shows a user exactly these marks. `room` is a URL parameter, or empty.
async fn expect_shown(cluster: &Cluster, id: usize, reader: &Person, room: &str, marks: &[&String]) {
    let path = format!("/api/v1/marks?question={}{room}", own_rooms(cluster, reader));
    cluster.get_until(id, &path, |shown| shown.json() == json!({"marks": marks})).await;
}

/// Starts a chat in which Ada and Bob share the private room "attic".
async fn attic() -> (Cluster, [Person; 3]) {
    let cluster = Cluster::start().await;
    let [mut ada, mut bob, mut eve] = [(); 3].map(|()| Person::new());
    for (person, name) in [(&mut ada, "ada"), (&mut bob, "bob"), (&mut eve, "eve")] {
        person.does(&cluster, 0, register(name)).await;
    }
    ada.does(&cluster, 0, create("attic", Access::InviteOnly)).await;
    ada.does(&cluster, 0, ChatOperation::Invite { room: "attic".into(), member: bob.public() }).await;
    let path = format!("/api/v1/ask?question={}", own_rooms(&cluster, &bob));
    for id in 0..4 {
        cluster.get_until(id, &path, |rooms| rooms.json().to_string().contains("attic")).await;
    }
    (cluster, [ada, bob, eve])
}

async fn restart(cluster: &mut Cluster, id: u16) {
    cluster.replicas.start_replica(ReplicaId(id)).await.unwrap();
    cluster.pages[usize::from(id)] = cluster.replicas.http(ReplicaId(id)).unwrap();
}

// U30, U31
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_latest_mark_travels_without_a_quorum_and_reaches_a_replica_that_returns() {
    let (mut cluster, [ada, bob, eve]) = attic().await;
    cluster.stop_replica(2).await;
    cluster.stop_replica(3).await;
    let mut events =
        cluster.listen_at(1, &format!("/api/v1/live?question={}", own_rooms(&cluster, &bob))).await;
    events.next("statements").await;
    for next in [1, 5, 3] {
        assert_eq!(send(&cluster, &ada, &mark(&ada, "attic", next)).await.json(), json!({"stored": true}));
    }
    let latest = signed(&cluster, &ada, &mark(&ada, "attic", 5));
    events.wait("mark", |event| event["mark"] == latest).await;
    drop(events);
    expect_shown(&cluster, 1, &bob, "&room=attic", &[&latest]).await;
    expect_shown(&cluster, 1, &eve, "&room=attic", &[]).await;
    expect_shown(&cluster, 1, &ada, "", &[&latest]).await;
    expect_shown(&cluster, 1, &bob, "", &[]).await;
    restart(&mut cluster, 2).await;
    expect_shown(&cluster, 2, &bob, "&room=attic", &[&latest]).await;
    cluster.stop().await;
}

// U30
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_refuses_forged_foreign_and_future_marks() {
    let (cluster, [ada, _, eve]) = attic().await;
    let stranger = Person::new();
    let cases = [
        (&eve, mark(&ada, "attic", 1), 400, "bad-signature"),
        (&eve, Mark { device: eve.public(), ..mark(&ada, "attic", 1) }, 403, "not-a-device"),
        (&stranger, mark(&stranger, "lobby", 1), 403, "not-a-device"),
        (&eve, mark(&eve, "attic", 1), 404, "no-such-room"),
        (&eve, mark(&eve, &"x".repeat(300), 1), 404, "no-such-room"),
        (&ada, mark(&ada, "attic", u64::MAX), 400, "wrong-time"),
    ];
    for (signer, mark, status, code) in cases {
        assert_eq!(send(&cluster, signer, &mark).await.error(), (status, code.into()));
    }
    expect_shown(&cluster, 0, &ada, "&room=attic", &[]).await;
    cluster.stop().await;
}

// G84, U29, U32
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_members_who_share_their_marks_see_or_are_seen() {
    let (cluster, [mut ada, mut bob, eve]) = attic().await;
    ada.does(&cluster, 0, ChatOperation::Join { room: "lobby".into() }).await;
    let in_attic = "&room=attic";
    let live = |person| format!("/api/v1/live?question={}", own_rooms(&cluster, person));
    let mut events = cluster.listen_at(0, &live(&bob)).await;
    events.next("statements").await;
    let private = Mark { is_shared: false, ..mark(&ada, "attic", 1) };
    for (person, mark) in [(&eve, mark(&eve, "lobby", 1)), (&ada, private.clone())] {
        assert_eq!(send(&cluster, person, &mark).await.status, 200);
    }
    expect_shown(&cluster, 0, &ada, "&room=lobby", &[]).await;
    expect_shown(&cluster, 0, &bob, in_attic, &[]).await;
    expect_shown(&cluster, 0, &ada, in_attic, &[&signed(&cluster, &ada, &private)]).await;
    send(&cluster, &ada, &mark(&ada, "attic", 2)).await;
    let shared = signed(&cluster, &ada, &mark(&ada, "attic", 2));
    assert_eq!(events.wait("mark", |_| true).await["mark"], shared);

    let request = bob.sign_payloads(&cluster, vec![sharing(false).encode()]);
    cluster.submit(0, &request).await;
    events.next("profiles").await;
    send(&cluster, &ada, &mark(&ada, "attic", 3)).await;
    send(&cluster, &bob, &mark(&bob, "attic", 3)).await;
    let [of_ada, of_bob] = [&ada, &bob].map(|person| signed(&cluster, person, &mark(person, "attic", 3)));
    assert_eq!(events.wait("mark", |_| true).await["mark"], of_bob);
    drop(events);
    expect_shown(&cluster, 0, &bob, in_attic, &[&of_bob]).await;
    expect_shown(&cluster, 0, &ada, in_attic, &[&of_ada]).await;
    cluster.stop().await;
}
