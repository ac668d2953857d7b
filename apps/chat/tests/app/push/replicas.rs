//! Tests push notifications with four real replicas.
//!
//! To make the counts independent of timing, the replicas have different roles. Replicas 0 and 1
//! take over quickly, so they send every push that is not acknowledged in advance. Replica 2 is a
//! liar that sends none. Replica 3 takes over only after an hour, so it sends only at rank 0.

use super::fixture::{PushCluster, ROOM, clients, seen_body, until};
use crate::cluster::Person;
use crate::devices::home::{list_of, new};
use crate::served::{create, post, register};
use outvote::unstable::messages::broadcast;
use outvote_chat::devices::{Chain, DeviceEntry, ListsAfter};
use outvote_chat::push::{PushConfig, Seen};
use outvote_chat::{Access, ChatAnswer, ChatOperation, ChatQuestion, Content, PushLevel};
use outvote_sdk::KeyPair;
use outvote_sdk::committee::ReplicaId;
use outvote_sdk::protocol::{Blob, BoundedVec, Sequence, WallTime};
use serde_json::json;
use std::time::{Duration, Instant};

const LIAR: usize = 2;
/// A block that no test reaches. Acknowledging it covers the messages of the next 16 blocks.
const FUTURE: u64 = 1_000_000;

fn configure(replica: u16, config: &mut PushConfig) {
    config.delay_ms = 1;
    config.interval_ms = 1;
    config.takeover_ms = if replica == 3 { 3_600_000 } else { 10 };
    if usize::from(replica) == LIAR {
        config.test_origin = None;
    }
}

fn respond(name: &str, replica: usize) -> u16 {
    match (name, replica) {
        ("gone", 0) => 410,
        ("large", _) => 413,
        ("down", _) => 503,
        _ => 201,
    }
}

/// Ada writes. Ben gets every push although the liar ranks first for him, and acknowledges none.
/// Bea's pushes show when replica 3 has handled a message, which a later subscriber must not get.
struct Scene {
    push: PushCluster,
    ada: Person,
    ben: Person,
    messages: u32,
}

impl Scene {
    async fn start(configure: fn(u16, &mut PushConfig)) -> Self {
        let push = PushCluster::start(configure, respond).await;
        let mut ada = Person::new();
        for operation in
            [register("ada"), create(ROOM, Access::Public), push.set_push("ada", PushLevel::Always)]
        {
            push.commit(&mut ada, operation).await;
        }
        let ben = push.subscriber("ben", LIAR, PushLevel::Always).await;
        push.subscriber("bea", 3, PushLevel::Always).await;
        Self { push, ada, ben, messages: 0 }
    }

    /// Posts a message, and waits until Ben and Bea have exactly one more push per sender.
    async fn post(&mut self, operation: ChatOperation) -> u64 {
        let block = self.push.commit(&mut self.ada, operation).await;
        self.messages += 1;
        self.push.expect("ben", [self.messages, self.messages, 0, 0]).await;
        self.push.expect("bea", [self.messages, self.messages, 0, self.messages]).await;
        block
    }

    async fn post_text(&mut self) -> u64 {
        self.post(post(ROOM, "hello")).await
    }

    /// Waits until the honest replicas have applied this many acknowledgements in total.
    async fn acknowledged(&self, count: u64) {
        for replica in [0, 1, 3] {
            let status =
                self.push.status(replica, |status| status["acknowledgements"].as_u64() >= Some(count)).await;
            assert_eq!(status["acknowledgements"], count, "replica {replica}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn replicas_notify_the_right_devices_despite_a_liar() {
    let mut scene = Scene::start(configure).await;
    levels_and_ranks_decide_who_is_notified(&mut scene).await;
    forged_and_replayed_acknowledgements_suppress_nothing(&mut scene).await;
    a_forwarded_acknowledgement_stops_all_replicas(&mut scene).await;
    focus_covers_a_user_s_devices_and_revocation_ends_pushes(&mut scene).await;
    failures_are_reported_and_one_410_stops_only_one_replica(&mut scene).await;
    // The reader has acknowledged a block in the far future, which does not silence it for ever.
    scene.push.wait_for("reader", |counts| counts[0] > 1).await;
    forwarding_resumes_after_a_peer_closes_the_connection(&mut scene).await;
    for name in ["ada", "muted"] {
        assert_eq!(scene.push.pushes(name), [0; 4], "{name}");
    }
    scene.push.cluster.stop().await;
}

async fn levels_and_ranks_decide_who_is_notified(scene: &mut Scene) {
    let muted = scene.push.subscriber("muted", 0, PushLevel::Never).await;
    let mentioned = scene.push.subscriber("mentioned", 3, PushLevel::Mentions).await;
    scene.post_text().await;
    let notify = BoundedVec::new(vec![muted.public(), mentioned.public()]).unwrap();
    let content = Blob::new(Content::text("look").encode()).unwrap();
    scene.post(ChatOperation::PostContent { room: ROOM.into(), notify, content }).await;
    scene.push.expect("mentioned", [1, 1, 0, 1]).await;
}

async fn forged_and_replayed_acknowledgements_suppress_nothing(scene: &mut Scene) {
    let block = scene.post_text().await;
    let cluster = &scene.push.cluster;
    let stranger = Person::new();
    let sign = |device: &Person, signer: &Person, block| {
        Seen { device: device.public(), block: Sequence(block), focused: true }
            .sign(&signer.key, &clients(cluster))
    };
    let genuine = sign(&scene.ben, &scene.ben, block);
    let forged = sign(&scene.ben, &stranger, FUTURE);
    let mut raised = genuine.clone();
    raised[39] = 1;
    for (body, error) in [
        (json!({"seen": hex::encode(&forged)}), (400, "bad-signature".to_string())),
        (json!({"seen": "00"}), (400, "bad-input".to_string())),
        (seen_body(cluster, &stranger, FUTURE, true), (403, "not-a-device".to_string())),
    ] {
        assert_eq!(cluster.post(0, "/api/v1/seen", &body).await.error(), error);
    }
    let liar = cluster.replicas.handle(ReplicaId(2)).unwrap();
    for seen in [forged, raised, Vec::new(), sign(&stranger, &stranger, FUTURE), genuine.clone(), genuine] {
        broadcast(liar, seen).unwrap();
    }
    scene.acknowledged(2).await;
    scene.post_text().await;
}

async fn a_forwarded_acknowledgement_stops_all_replicas(scene: &mut Scene) {
    let reader = scene.push.subscriber("reader", 3, PushLevel::Always).await;
    scene.post_text().await;
    scene.push.expect("reader", [1, 1, 0, 1]).await;
    assert_eq!(
        scene.push.seen(0, &reader, FUTURE, false).await,
        json!({"subscription": "active", "error": null})
    );
    scene.acknowledged(3).await;
    scene.post_text().await;
    scene.post_text().await;
    assert_eq!(scene.push.pushes("reader"), [1, 1, 0, 1]);
}

/// Makes `devices` the user's device list. A new device sends the list that its user has signed.
async fn set_devices(push: &PushCluster, user: &KeyPair, session: &mut Person, devices: &[&KeyPair]) {
    let cluster = &push.cluster;
    let mut chain = Chain::new(user.public_key());
    let people = BoundedVec::new(vec![ListsAfter { person: user.public_key(), after: 0 }]).unwrap();
    let query = ChatQuestion::Devices { people }.signed(user, &clients(cluster), WallTime(u64::MAX));
    let (_, answer) = cluster.replicas.handle(ReplicaId(0)).unwrap().query(query.encode()).await.unwrap();
    let Ok(ChatAnswer::Devices { people }) = ChatAnswer::parse(&answer) else { panic!("{answer:?}") };
    chain.extend(&people[0], &[cluster.committee.committee.cluster_id()]).unwrap();
    let operation = ChatOperation::SetDevices { list: list_of(&chain, devices, &[]) };
    let outcome = cluster.submit(0, &session.sign_for(cluster, user, &operation)).await;
    assert_eq!(outcome["answer"]["waits"], false, "{outcome}");
}

/// Registers a user with a laptop and a phone, which subscribes to the path `name`.
async fn user_with_phone(push: &PushCluster, name: &str) -> (Person, Person) {
    let mut laptop = Person::new();
    let mut phone = push.device(0);
    let offer = Person::new();
    let offering = ChatOperation::OfferDevice { key: offer.public(), until: WallTime(u64::MAX) };
    for operation in [register(name), ChatOperation::Join { room: ROOM.into() }, offering] {
        push.commit(&mut laptop, operation).await;
    }
    let DeviceEntry { encryption_key, label, .. } = new(&phone.key);
    let proposal =
        phone.sign_for(&push.cluster, &offer.key, &ChatOperation::ProposeDevice { encryption_key, label });
    push.cluster.submit(0, &proposal).await;
    let phone_key = KeyPair::from_seed(*phone.key.seed());
    executed_everywhere(push).await;
    set_devices(push, &laptop.key, &mut phone, &[&laptop.key, &phone_key]).await;
    push.commit(&mut phone, push.set_push(name, PushLevel::Always)).await;
    (laptop, phone)
}

/// Waits until all replicas have executed the blocks that any of them has.
async fn executed_everywhere(push: &PushCluster) {
    let executed = |id| *push.cluster.replicas.handle(ReplicaId(id)).unwrap().last_executed().borrow();
    let newest = (0..4).map(executed).max();
    until(async || ((0..4).map(executed).min() >= newest).then_some(())).await;
}

async fn focus_covers_a_user_s_devices_and_revocation_ends_pushes(scene: &mut Scene) {
    let (busy_laptop, _) = user_with_phone(&scene.push, "busy").await;
    let (robbed_laptop, stolen_phone) = user_with_phone(&scene.push, "robbed").await;
    executed_everywhere(&scene.push).await;
    assert_eq!(scene.push.seen(0, &busy_laptop, FUTURE, false).await["subscription"], "none");
    scene.post_text().await;
    scene.push.expect("busy", [1, 1, 0, 0]).await;
    scene.push.expect("robbed", [1, 1, 0, 0]).await;

    scene.push.seen(1, &busy_laptop, FUTURE, true).await;
    scene.acknowledged(4).await;
    set_devices(&scene.push, &robbed_laptop.key, &mut Person::new(), &[&robbed_laptop.key]).await;
    scene.post_text().await;
    scene.post_text().await;
    assert_eq!([scene.push.pushes("busy"), scene.push.pushes("robbed")], [[1, 1, 0, 0]; 2]);
    assert_eq!(scene.push.seen(0, &stolen_phone, FUTURE, true).await["error"]["code"], "not-a-device");
}

async fn failures_are_reported_and_one_410_stops_only_one_replica(scene: &mut Scene) {
    let mut gone = scene.push.subscriber("gone", 0, PushLevel::Always).await;
    let large = scene.push.subscriber("large", 0, PushLevel::Always).await;
    let down = scene.push.subscriber("down", 0, PushLevel::Always).await;
    scene.post_text().await;
    scene.push.expect("gone", [1, 1, 0, 0]).await;
    scene.push.expect("large", [1, 1, 0, 0]).await;
    scene.push.expect("down", [4, 4, 0, 0]).await;
    for (via, device, subscription, code) in [
        (0, &gone, "gone", "gone"),
        (0, &large, "active", "too-large"),
        (0, &down, "active", "unavailable"),
        (LIAR, &scene.ben, "active", "endpoint-not-allowed"),
    ] {
        let failed = async || {
            Some(scene.push.seen(via, device, 0, false).await).filter(|seen| !seen["error"].is_null())
        };
        let response = until(failed).await;
        assert_eq!(
            (&response["subscription"], &response["error"]["code"]),
            (&json!(subscription), &json!(code))
        );
    }
    let status = scene.push.status(0, |status| status["failures"][1].is_object()).await;
    let failures = status["failures"].as_array().unwrap().iter();
    let failures: Vec<_> =
        failures.map(|failure| json!([failure["host"], failure["code"], failure["devices"]])).collect();
    assert_eq!(failures, [json!(["127.0.0.1", "too-large", 1]), json!(["127.0.0.1", "unavailable", 1])]);
    assert_eq!(
        scene.push.status(2, |status| status["failures"][0].is_object()).await["failures"][0]["host"],
        ""
    );

    scene.post_text().await;
    scene.push.expect("gone", [1, 2, 0, 0]).await;
    assert_eq!(scene.push.seen(1, &gone, 0, false).await["subscription"], "active");
    scene.push.commit(&mut gone, scene.push.set_push("renewed", PushLevel::Always)).await;
    scene.post_text().await;
    scene.push.wait_for("renewed", |counts| counts[0] > 0).await;
}

/// A restart closes the connection, as an older replica does after every acknowledgement.
async fn forwarding_resumes_after_a_peer_closes_the_connection(scene: &mut Scene) {
    scene.push.cluster.stop_replica(3).await;
    scene.push.seen(0, &scene.ben, 1, false).await;
    scene.push.cluster.replicas.start_replica(ReplicaId(3)).await.unwrap();
    let acknowledging = async {
        for block in 2..=u64::MAX {
            scene.push.seen(0, &scene.ben, block, false).await;
            tokio::time::sleep(Duration::from_millis(250)).await;
        }
    };
    tokio::select! {
        () = acknowledging => {}
        _ = scene.push.status(3, |status| status["acknowledgements"].as_u64() > Some(0)) => {}
    }
}

/// Measures the delays. `schedule.rs` checks them with a simulated clock.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "run `cargo xtask files`"]
#[allow(clippy::print_stdout, reason = "the figures are the result")]
async fn push_timing_with_the_default_delays() {
    let mut scene = Scene::start(|replica, config| drop(config.test_origin.take_if(|_| replica == 2))).await;
    let cleo = scene.push.subscriber("cleo", 0, PushLevel::Always).await;
    // Dan acknowledges nothing, so his third push shows that every turn has passed.
    scene.push.subscriber("dan", LIAR, PushLevel::Always).await;
    let start = Instant::now();
    let block = scene.push.commit(&mut scene.ada, post(ROOM, "hello")).await;
    for (name, device, goal_s) in [("cleo", &cleo, 3), ("ben", &scene.ben, 20)] {
        scene.push.wait_for(name, |counts| counts != [0; 4]).await;
        let took = start.elapsed();
        scene.push.seen(0, device, block, false).await;
        println!("the first push for {name} took {took:.2?}; the goal is {goal_s} s");
    }
    scene.push.wait_for("dan", |counts| counts == [1, 1, 0, 1]).await;
    assert_eq!(["cleo", "ben"].map(|name| scene.push.pushes(name).iter().sum::<u32>()), [1, 1]);
    scene.push.cluster.stop().await;
}
