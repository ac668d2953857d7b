//! Tests receipts from a running cluster, for a message that waited for an earlier one and for log
//! positions that hold no operation.

use crate::PROGRAM;
use outvote::keys::sign_request;
use outvote::protocol::{
    Blob, BoundedVec, Domain, Nonce, Operation, Request, RequestBody, ResultKind, Sequence,
};
use outvote::{Client, KeyPair, read_committee};
use outvote_chat::ChatOperation;
use outvote_testkit::{Demo, all_reach_each_other};
use serde_json::Value;
use std::sync::Arc;

fn verify(demo: &Demo, receipt: &str) -> Value {
    demo.stage.json(&["receipt", "verify", receipt, "--committee", "demo/committee.toml"])
}

/// A request of this session with one operation.
fn request(keys: &KeyPair, clients: &Domain, nonce: u64, operation: &ChatOperation) -> Request {
    let payload = Blob::new(operation.encode()).unwrap();
    let operations = BoundedVec::new(vec![Operation { author: None, query: false, payload }]).unwrap();
    sign_request(
        keys,
        clients,
        RequestBody { session: keys.public_key(), nonce: Nonce(nonce), salt: None, operations },
    )
}

/// Where the stream shows a result of this kind first.
async fn place_of(client: &Client, kind: ResultKind) -> (u64, u32) {
    let mut blocks = client.follow(Sequence(1)).await.unwrap();
    loop {
        let block = blocks.next().await.unwrap().unwrap();
        if let Some(found) = block.operations.iter().find(|operation| operation.leaf.kind == kind) {
            return (block.header.sequence.0, found.position);
        }
    }
}

// R6, E3
#[test]
#[ignore = "slow"]
fn the_receipt_of_a_held_message_does_not_claim_that_it_was_posted() {
    let demo = Demo::start(PROGRAM, &[]);
    demo.done(&["chat", "register", "ada"]);
    demo.done(&["chat", "create", "lobby", "--public"]);
    let file = read_committee(demo.stage.path("demo/committee.toml")).unwrap();
    let clients = Domain::clients(&file.committee.cluster_id());
    let keys = Arc::new(KeyPair::generate().unwrap());
    let said = ChatOperation::Post { room: "lobby".into(), text: "I said it".into() };
    let second = request(&keys, &clients, 2, &said);
    let first = request(&keys, &clients, 1, &ChatOperation::Register { name: "late".into() });

    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build().unwrap();
    let (client, waiting, (block, position)) = runtime.block_on(async {
        let client = Client::builder(file).identity(keys).connect().await.unwrap();
        let waiting = client.start_signed(second);
        let place = place_of(&client, ResultKind::Held).await;
        (client, waiting, place)
    });
    let block = block.to_string();
    let position = position.to_string();
    all_reach_each_other(&demo.stage, "demo");
    demo.done(&["receipt", "get", &block, &position, "-o", "held.json"]);
    let verdict = verify(&demo, "held.json");
    assert_eq!((&verdict["kind"], &verdict["conclusion"]), (&"held".into(), &"open".into()), "{verdict}");
    assert_eq!((&verdict["applied"], &verdict["message"]["text"]), (&false.into(), &"I said it".into()));
    let words = demo.stage.run(&["receipt", "verify", "held.json", "--committee", "demo/committee.toml"]).out;
    assert!(words.contains("does not say whether it was applied"), "{words}");
    assert!(
        words.contains("outvote receipt get --of held.json") && !words.contains("not applied"),
        "{words}"
    );
    let early = demo.run(&["receipt", "get", "--of", "held.json"]);
    assert!(early.code == 4 && early.err.contains("the request has no outcome yet"), "{early:?}");

    runtime.block_on(async {
        client.start_signed(first).finished().await.unwrap();
        waiting.finished().await.unwrap();
    });
    all_reach_each_other(&demo.stage, "demo");
    demo.done(&["receipt", "get", "--of", "held.json", "-o", "applied.json"]);
    let verdict = verify(&demo, "applied.json");
    assert_eq!(verdict["conclusion"], "applied", "{verdict}");
    assert_eq!(verdict["ordered"].to_string(), block, "it was ordered where it had to wait");
    assert_eq!(verdict["message"]["index"], 0, "and it stands in the room: {verdict}");
    nothing_stands_there(&demo, verdict["sequence"].as_u64().unwrap());
}

/// Each answer names the reason, so none of them is a deadline that passed.
fn nothing_stands_there(demo: &Demo, block: u64) {
    let get = |block: u64, position: &str| demo.run(&["receipt", "get", &block.to_string(), position]);
    let beyond = get(block, "7000");
    let said = format!("block {block} has no operation at position 7000");
    assert!(beyond.code == 1 && beyond.err.contains(&said), "{beyond:?}");
    let later = get(1 << 40, "0");
    assert!(later.code == 1 && later.err.contains("has not been committed yet"), "{later:?}");
    for done in [&beyond, &later] {
        assert!(done.err.contains("outvote chat history"), "it says where places stand: {done:?}");
    }
    assert_eq!(get(0, "0").code, 2, "the first block is 1");
}
