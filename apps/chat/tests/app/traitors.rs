//! Tests the demo's HTTP routes that make a replica lie or reset the chat.

use crate::cluster::{Cluster, Person, Response};
use crate::served::{create, register};
use outvote_chat::{Access, ChatQuestion, ReadMark};
use serde_json::json;
use std::sync::Barrier;

fn summary(next: u64) -> ChatQuestion {
    ChatQuestion::Summary { mark: ReadMark { room: "lobby".into(), next } }
}

fn is_adas(answer: &Response) -> bool {
    answer.status == 200 && answer.json()["answer"]["summary"]["owners"][0]["name"] == "ada"
}

async fn set_behaviour(cluster: &Cluster, replica: u16, behaviour: &str) {
    let request = json!({"replica": replica, "behaviour": behaviour});
    let response = cluster.post(0, "/api/v1/traitor", &request).await;
    assert_eq!((response.status, response.json()), (200, request));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_web_app_cannot_create_a_second_liar_that_would_halt_the_chat() {
    let cluster = Cluster::start_without_timeouts().await;
    set_behaviour(&cluster, 1, "omit").await;
    let refused = cluster.post(0, "/api/v1/traitor", &json!({"replica": 2, "behaviour": "omit"})).await;
    assert_eq!(refused.error(), (409, "one-too-many".into()));
    assert!(
        refused.json()["error"]["message"].as_str().unwrap().contains("replica 2 would be one liar too many")
    );
    // Another lie of the same one, and its end.
    set_behaviour(&cluster, 1, "mute").await;
    set_behaviour(&cluster, 1, "honest").await;
    // What is deleted to start over.
    let about = cluster.get_json(0, "/api/v1/cluster").await;
    assert!(std::path::Path::new(about["folder"].as_str().unwrap()).is_dir(), "{about}");
    // The first person of a chat owns the Lobby without a step into it.
    let mut ada = Person::new();
    ada.does(&cluster, 0, register("ada")).await;
    let owned = format!("/api/v1/ask?question={}", hex::encode(summary(0).encode()));
    cluster.get_until(0, &owned, is_adas).await;
    let request = json!({"question": ada.signed_query(&cluster, &summary((1 << 53) - 1))});
    assert_eq!(cluster.post(0, "/api/v1/start-over", &request).await.status, 200);
    cluster.stop().await;
}

/// Either liar alone would be outvoted, but both together would halt the chat.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_of_two_concurrent_requests_for_a_liar_is_rejected_with_a_reason() {
    let cluster = Cluster::start_without_timeouts().await;
    let here = tokio::runtime::Handle::current();
    let tell = |via: usize, replica: u16, behaviour: &str| {
        let request = json!({"replica": replica, "behaviour": behaviour});
        here.block_on(cluster.post(via, "/api/v1/traitor", &request))
    };
    for round in 0..30 {
        let together = Barrier::new(2);
        let press = |via, replica| {
            together.wait();
            tell(via, replica, "omit")
        };
        let answers = std::thread::scope(|threads| {
            [(0, 1), (3, 2)]
                .map(|(via, replica)| threads.spawn(move || press(via, replica)))
                .map(|pressed| pressed.join().unwrap())
        });
        let refused: Vec<_> = answers.iter().filter(|answer| answer.status != 200).collect();
        assert_eq!(refused.len(), 1, "round {round}: {:?}", answers.each_ref().map(Response::json));
        assert_eq!(refused[0].error(), (409, "one-too-many".into()));
        let mut lying = 0;
        for id in [1, 2] {
            let status = cluster.get_json(id, "/status").await;
            lying += usize::from(status["replicas"][id]["behaviour"] != "honest");
        }
        assert_eq!(lying, 1, "a refused request leaves no liar");
        for id in [1, 2] {
            set_behaviour(&cluster, id, "honest").await;
        }
    }
    Person::new().does(&cluster, 0, register("ada")).await;
    cluster.stop().await;
}

/// A reset deletes all messages. A query that an owner signed to read the room must not trigger
/// one.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn only_a_lobby_owner_can_reset_the_demo() {
    let mut ada = Person::new();
    let mut bob = Person::new();
    // The newer rules have a Lobby already, and an open one.
    let cluster = Cluster::start_after(async |cluster| {
        ada.does(cluster, 0, register("ada")).await;
        bob.does(cluster, 0, register("bob")).await;
        ada.does(cluster, 0, create("lobby", Access::InviteOnly)).await;
    })
    .await;
    // This replica knows whose the room is.
    let owned = format!("/api/v1/ask?question={}", ada.signed_query(&cluster, &summary(0)));
    cluster.get_until(0, &owned, is_adas).await;
    let request = summary((1 << 53) - 1);
    let refused = [
        json!({}),
        json!({"question": bob.signed_query(&cluster, &request)}),
        json!({"question": ada.signed_query(&cluster, &summary(0))}),
        json!({"question": hex::encode(request.encode())}),
    ];
    for body in &refused {
        let answer = cluster.post(0, "/api/v1/start-over", body).await;
        assert_eq!(answer.error(), (403, "not-the-owner".into()), "{body}");
        assert!(!answer.json().to_string().contains("ada"), "whose a closed room is is for its members");
    }
    let body = json!({"question": ada.signed_query(&cluster, &request)});
    let answer = cluster.post(0, "/api/v1/start-over", &body).await;
    assert_eq!((answer.status, answer.json()), (200, json!({"starts_over": true})));
    cluster.stop().await;
}

/// The web apps of all replicas learn who requested the reset, and any user may object.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_demo_reset_is_announced_and_any_user_can_cancel_it() {
    let cluster = Cluster::start().await;
    let mut ada = Person::new();
    ada.does(&cluster, 0, register("ada")).await;
    let owned = format!("/api/v1/ask?question={}", hex::encode(summary(0).encode()));
    cluster.get_until(0, &owned, is_adas).await;
    let request = |wait_s: u64| json!({"question": ada.signed_query(&cluster, &summary((1 << 53) - 1)), "wait_s": wait_s});
    assert_eq!(cluster.post(0, "/api/v1/start-over", &request(61)).await.error(), (400, "bad-input".into()));
    let mut elsewhere = cluster.listen_at(2, "/api/v1/heard").await;
    assert_eq!(cluster.post(0, "/api/v1/start-over", &request(60)).await.status, 200);
    let told: serde_json::Value = serde_json::from_str(&elsewhere.next("start-over").await).unwrap();
    assert_eq!(told["by"], "ada");
    assert!((1..=60).contains(&told["in_s"].as_u64().unwrap()), "{told}");
    for is_called_off in [true, false] {
        let answer = cluster.post(3, "/api/v1/keep-chat", &json!({})).await;
        assert_eq!(answer.json(), json!({"called_off": is_called_off}));
    }
    while elsewhere.next("start-over").await != "null" {}
    cluster.stop().await;
}
