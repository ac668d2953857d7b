//! Test vectors of responses and status statements that real replicas signed, for verifiers in
//! other languages. Set `OUTVOTE_WRITE_VECTORS=1` to regenerate them with a new cluster.

use crate::cluster::{Cluster, Person};
use crate::served::{create, post, register};
use crate::signed_answers::{entries, path};
use crate::views::kept;
use outvote_chat::{Access, ChatAnswer, ChatError, ChatOperation, ChatQuestion, Opens, ReadMark};
use outvote_sdk::committee::Committee;
use outvote_sdk::proofs::{SignedResponse, SignedStatement, StatusStatement};
use outvote_sdk::protocol::{BoundedVec, WallTime, decode};
use outvote_sdk::{Answer, KeyPair};
use serde_json::{Value, json};

fn says(answer: &Answer) -> Value {
    match ChatAnswer::parse(answer) {
        Ok(answer) => json!(answer),
        Err(ChatError::Refused { code, message }) => {
            json!({"kind": "refused", "code": code, "message": message})
        }
        Err(foreign) => panic!("{foreign}"),
    }
}

fn states(statement: &StatusStatement) -> Value {
    json!({
        "replica": statement.replica.0,
        "challenge": hex::encode(statement.challenge.0),
        "time_us": statement.time.0,
        "executed": statement.executed.0,
        "locked": statement.locked.0,
        "committed": statement.committed.0,
        "view": statement.view.0,
        "may_vote": statement.may_vote,
        "clocks_agree": statement.clocks_agree,
        "clock_ahead_us": statement.clock_ahead_us,
        "hears": statement.hears.iter().map(|member| member.0).collect::<Vec<_>>(),
        "behaviour": String::from_utf8_lossy(&statement.behaviour),
    })
}

/// The vectors with what each of them says, which takes their signatures to hold.
fn read(mut vectors: Value) -> Value {
    let bytes = |hex: &Value| hex::decode(hex.as_str().unwrap()).unwrap();
    let committee: Committee = decode(&bytes(&vectors["committee"])).unwrap();
    for case in vectors["answers"].as_array_mut().unwrap() {
        let signed = SignedResponse::from_json(&case["signed"].to_string()).unwrap();
        case["says"] = says(&signed.verify(&committee, &bytes(&case["question"])).unwrap().answer);
    }
    for case in vectors["statements"].as_array_mut().unwrap() {
        let signed = json!({"body": case["body"], "signature": case["signature"]}).to_string();
        case["says"] = states(&SignedStatement::from_json(&signed).unwrap().verify(&committee).unwrap());
    }
    vectors
}

async fn signed_anew() -> Value {
    let cluster = Cluster::start().await;
    let mut ada = Person::new();
    let mut ben = Person::new();
    let key = KeyPair::from_seed([9; 32]).public_key();
    ben.does(&cluster, 0, register("ben")).await;
    let room = || String::from("attic");
    let until = WallTime(1 << 52);
    let mut block = Value::Null;
    for operation in [
        register("ada"),
        create("hall", Access::Public),
        create("attic", Access::InviteOnly),
        ChatOperation::Invite { room: room(), member: ben.public() },
        ChatOperation::CreateTicket {
            key,
            opens: Opens::room(room(), 5),
            until,
            label: "For the hut".into(),
        },
        post("attic", "a secret"),
        post("hall", "Grüße 👋"),
    ] {
        block = ada.does(&cluster, 0, operation).await["sequence"].clone();
    }
    let hers = |query| hex::decode(ada.signed_query(&cluster, &query)).unwrap();
    let history =
        ChatQuestion::History { room: "hall".into(), before: None, after: None, limit: 9, reader: None };
    let queries = [
        ("rules", ChatQuestion::Rules {}.encode()),
        ("rooms", ChatQuestion::Rooms { as_key: None, after: None, limit: 500 }.encode()),
        ("room", ChatQuestion::Room { room: "hall".into() }.encode()),
        (
            "members",
            ChatQuestion::Members { room: "hall".into(), reader: None, after: None, limit: 9 }.encode(),
        ),
        ("history", history.encode()),
        ("identity", ChatQuestion::Identity { key: ada.public() }.encode()),
        ("entries", entries("hall", None, 100).encode()),
        ("closed entries", hers(entries("attic", None, 100))),
        ("refused", entries("attic", None, 100).encode()),
        ("my rooms", hers(ChatQuestion::MyRooms { seen: BoundedVec::default(), limit: 500 })),
        ("summary", hers(ChatQuestion::Summary { mark: ReadMark { room: room(), next: 0 } })),
        ("people", hers(ChatQuestion::People { room: room(), after: None, limit: 500 })),
        ("directory", hers(ChatQuestion::Directory { starts_with: String::new(), after: None, limit: 9 })),
        ("tickets", hers(ChatQuestion::Tickets { room: room() })),
        ("ticket", ChatQuestion::Ticket { key }.encode()),
    ];
    let mut answers = Vec::new();
    for (name, query) in queries {
        let signed = cluster.get_until(1, &path(&query, &block), |told| told.status == 200).await.json();
        answers.push(json!({"name": name, "question": hex::encode(query), "signed": signed}));
    }
    let asked = format!("/api/v1/statements?challenge={}", "a5".repeat(16));
    let told = cluster.get_until(1, &asked, |told| told.json()["statements"][3].is_object()).await.json();
    let mut vectors = cluster.get_json(1, "/api/v1/cluster").await;
    vectors["answers"] = answers.into();
    vectors["statements"] = told["statements"].clone();
    vectors["folder"] = Value::Null;
    cluster.stop().await;
    read(vectors)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn signed_responses_match_the_test_vectors() {
    let kept = kept("answers.json", &signed_anew().await);
    assert_eq!(read(kept.clone()), kept);
}
