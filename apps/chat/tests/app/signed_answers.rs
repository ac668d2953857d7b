//! Tests signed query responses, status statements and their event stream, against four real
//! replicas.

use crate::cluster::{Cluster, Person, Response};
use crate::common::{Kind, signing_bytes};
use crate::served::{create, post, register};
use outvote_chat::{Access, ChatAnswer, ChatError, ChatQuestion, Content};
use outvote_sdk::client::untyped::QueryResponse;
use outvote_sdk::committee::{Committee, ReplicaId};
use outvote_sdk::keys::Signature;
use outvote_sdk::proofs::{Challenge, SignedResponse, SignedResponseError, SignedStatement, StatusStatement};
use outvote_sdk::protocol::{BoundedVec, Domain, Sequence};
use outvote_sdk::unstable::statements::is_signed;
use outvote_sdk::{Answer, Digest, PublicKey};
use serde_json::{Value, json};
use std::collections::BTreeSet;

pub(crate) fn entries(room: &str, after: Option<u64>, limit: u32) -> ChatQuestion {
    ChatQuestion::Entries { room: room.into(), before: None, after, limit }
}

pub(crate) fn path(query: &[u8], from: &Value) -> String {
    format!("/api/v1/answers?question={}&from={from}", hex::encode(query))
}

fn signed(response: &Response) -> SignedResponse {
    assert_eq!(response.status, 200, "{}", response.json());
    SignedResponse::from_json(&response.json().to_string()).unwrap()
}

/// A replica's signed response, verified as the web app does.
async fn proven(cluster: &Cluster, id: usize, query: &[u8], from: &Value) -> QueryResponse {
    let response = cluster.get(id, &path(query, from)).await;
    let answered = signed(&response).verify(&cluster.committee.committee, query).unwrap();
    assert!(answered.sequence.0 >= from.as_u64().unwrap());
    answered
}

fn texts(answer: &Answer) -> Vec<String> {
    let ChatAnswer::Entries { entries, .. } = ChatAnswer::parse(answer).unwrap() else { panic!("entries") };
    let said = entries.iter().filter(|entry| entry.is_message());
    said.map(|entry| Content::as_text(&entry.content)).collect()
}

fn statements(committee: &Committee, told: &Value) -> Vec<StatusStatement> {
    let each = told["statements"].as_array().unwrap().iter();
    each.map(|one| SignedStatement::from_json(&one.to_string()).unwrap().verify(committee).unwrap()).collect()
}

/// An `entries` event as a signed response, and its query.
fn in_event(event: &Value) -> (SignedResponse, Vec<u8>) {
    let mut fields = event.as_object().unwrap().clone();
    let [room, after, limit] = ["room", "after", "limit"].map(|name| fields.remove(name).unwrap());
    let limit = u32::try_from(limit.as_u64().unwrap()).unwrap();
    let query = entries(room.as_str().unwrap(), after.as_u64(), limit).encode();
    (SignedResponse::from_json(&json!(fields).to_string()).unwrap(), query)
}

/// Ada has said "hello" in the public room "hall", in this block.
async fn hall(cluster: &Cluster) -> (Person, Value) {
    let mut ada = Person::new();
    ada.does(cluster, 0, register("ada")).await;
    ada.does(cluster, 0, create("hall", Access::Public)).await;
    let block = ada.does(cluster, 0, post("hall", "hello")).await["sequence"].clone();
    (ada, block)
}

// R7
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn any_replica_relays_a_response_with_two_signatures_and_tampering_is_detected() {
    let cluster = Cluster::start_without_timeouts().await;
    let (mut ada, block) = hall(&cluster).await;
    let committee = &cluster.committee.committee;
    let query = entries("hall", None, 50).encode();
    for id in 0..4 {
        assert_eq!(texts(&proven(&cluster, id, &query, &block).await.answer), ["hello"]);
    }
    // The cached response is not served to a client that asks for a later block.
    let later = ada.does(&cluster, 1, post("hall", "again")).await["sequence"].clone();
    let answered = proven(&cluster, 0, &query, &later).await;
    assert_eq!(texts(&answered.answer), ["hello", "again"]);

    let good = answered.signed().unwrap();
    let changes: [fn(&mut SignedResponse); 6] = [
        |answer| *answer.answer.0.last_mut().unwrap() ^= 1,
        |answer| answer.signatures[0].sequence += 1,
        |answer| answer.signatures[1].replica += 1,
        |answer| answer.signatures[1] = answer.signatures[0],
        |answer| answer.signatures.truncate(1),
        |answer| answer.signatures.clear(),
    ];
    for change in changes {
        let mut changed = good.clone();
        change(&mut changed);
        assert_eq!(changed.verify(committee, &query), Err(SignedResponseError::NotSigned { needed: 2 }));
    }
    let other = entries("hall", None, 51).encode();
    assert_eq!(good.verify(committee, &other), Err(SignedResponseError::OtherQuestion));
    let mut renamed = good.clone();
    renamed.question.0 = Digest::of(&other).0;
    assert_eq!(renamed.verify(committee, &other), Err(SignedResponseError::NotSigned { needed: 2 }));

    // The binary format has the same proof, in a cache entry of its own.
    let accept = [("accept", "application/octet-stream")];
    let binary = cluster.send(0, "GET", &path(&query, &later), &accept, "").await;
    assert_eq!(binary.headers["content-type"], "application/octet-stream");
    let (signatures, answer): (Vec<(u16, u64, [u8; 64])>, Answer) = borsh::from_slice(&binary.body).unwrap();
    assert_eq!((signatures.len(), &answer), (2, &answered.answer));
    let mut decoded = good.clone();
    for (one, (replica, sequence, signature)) in decoded.signatures.iter_mut().zip(signatures) {
        one.replica = replica;
        one.sequence = sequence;
        one.signature.0 = signature;
    }
    decoded.verify(committee, &query).unwrap();
    proven(&cluster, 0, &query, &later).await;

    let long = cluster.post(0, "/api/v1/answers", &json!({"question": "00".repeat(65 << 10)})).await;
    assert_eq!(long.error(), (400, "bad-input".into()));
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cached_response_that_is_still_current_is_served_without_other_replicas() {
    let mut cluster = Cluster::start_without_timeouts().await;
    let (_, block) = hall(&cluster).await;
    let query = entries("hall", None, 50).encode();
    // Two of four can still answer, and no block can come any more.
    cluster.stop_replica(3).await;
    cluster.stop_replica(2).await;
    let asked = format!("/api/v1/answers?question={}", hex::encode(&query));
    proven(&cluster, 0, &query, &block).await;
    let first = signed(&cluster.get(0, &asked).await);
    cluster.stop_replica(1).await;
    assert_eq!(signed(&cluster.get(0, &asked).await), first);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_query_times_out_if_its_block_or_a_second_signature_never_arrives() {
    let mut cluster = Cluster::start().await;
    let query = entries("lobby", None, 50).encode();
    assert_eq!(cluster.get(0, &path(&query, &json!(1 << 20))).await.error(), (503, "unavailable".into()));
    for id in 1..4 {
        cluster.stop_replica(id).await;
    }
    let unsigned = cluster.get(0, &path(&query, &json!(0))).await;
    assert_eq!(unsigned.error(), (503, "unavailable".into()), "its own signature is not enough");
    let alone = |told: &Response| statements(&cluster.committee.committee, &told.json()).len() == 1;
    cluster.get_until(0, "/api/v1/statements", alone).await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn private_data_goes_only_to_the_signer_of_the_query_and_rejections_are_signed() {
    let cluster = Cluster::start_without_timeouts().await;
    let (mut ada, _) = hall(&cluster).await;
    ada.does(&cluster, 0, create("attic", Access::InviteOnly)).await;
    let mine = ada.signed_query(&cluster, &ChatQuestion::MyRooms { seen: BoundedVec::default(), limit: 1 });
    let mut member = cluster.listen_at(0, &format!("/api/v1/live?question={mine}")).await;
    let mut stranger = cluster.listen_at(0, "/api/v1/live").await;
    member.next("statements").await;
    stranger.next("statements").await;
    let block = ada.does(&cluster, 1, post("attic", "a secret")).await["sequence"].clone();
    let is_of_it = |hint: &Value| hint["room"] == "attic" && hint["sequence"].as_u64() >= block.as_u64();
    let hint = member.wait("room", is_of_it).await;

    let query = entries("attic", None, 50);
    let hers = hex::decode(ada.signed_query(&cluster, &query)).unwrap();
    assert_eq!(texts(&proven(&cluster, 0, &hers, &hint["sequence"]).await.answer), ["a secret"]);
    for asked in [query.encode(), hex::decode(Person::new().signed_query(&cluster, &query)).unwrap()] {
        let refusal = ChatAnswer::parse(&proven(&cluster, 0, &asked, &block).await.answer);
        assert!(matches!(refusal, Err(ChatError::Refused { code, .. }) if code == "no-such-room"));
    }
    let last = ada.does(&cluster, 1, post("hall", "for all")).await["sequence"].as_u64();
    let heard =
        stranger.all_until("entries", |event| event["signatures"][0]["sequence"].as_u64() >= last).await;
    assert!(!heard.contains("attic") && !heard.contains(&hex::encode("a secret")), "{heard}");
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn live_messages_are_signed_and_a_flood_is_cut_to_the_latest_hundred() {
    let cluster = Cluster::start_without_timeouts().await;
    let (mut ada, _) = hall(&cluster).await;
    let committee = &cluster.committee.committee;
    let mut live = cluster.listen_at(2, "/api/v1/live").await;
    live.next("statements").await;
    let mut lines_up_to = async |last: &str| loop {
        let (answer, query) = in_event(&live.wait("entries", |event| event["room"] == "hall").await);
        let lines = texts(&answer.verify(committee, &query).unwrap().answer);
        if lines.last().is_some_and(|line| line == last) {
            return lines;
        }
    };
    ada.does(&cluster, 0, post("hall", "one")).await;
    lines_up_to("one").await;
    ada.does(&cluster, 0, post("hall", "two")).await;
    assert_eq!(lines_up_to("two").await, ["two"]);
    let flood: Vec<_> = (0..150).map(|line| post("hall", &line.to_string())).collect();
    cluster.submit(0, &ada.sign_all(&cluster, &flood)).await;
    assert_eq!(lines_up_to("149").await, (50..150).map(|line| line.to_string()).collect::<Vec<_>>());
    cluster.stop().await;
}

// R9
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn status_statements_continue_without_blocks_and_answer_a_challenge() {
    let cluster = Cluster::start_without_timeouts().await;
    let (_, block) = hall(&cluster).await;
    let committee = &cluster.committee.committee;
    let block = Sequence(block.as_u64().unwrap());
    let is_settled = |told: &Value| {
        let all = statements(committee, told);
        all.len() == 4 && all.iter().all(|one| one.executed >= block && one.hears.len() == 4)
    };
    let mut live = cluster.listen_at(1, "/api/v1/live").await;
    let before = statements(committee, &live.wait("statements", is_settled).await);
    let is_later = |told: &Value| is_settled(told) && statements(committee, told)[0].time > before[0].time;
    live.wait("statements", is_later).await;

    let asked = format!("/api/v1/statements?challenge={}", "a5".repeat(16));
    let told = cluster.get_until(3, &asked, |told| is_settled(&told.json())).await.json();
    for statement in statements(committee, &told) {
        assert_eq!((statement.challenge, &statement.behaviour[..]), (Challenge([0xa5; 16]), &b"honest"[..]));
        assert!(statement.may_vote && statement.locked >= block, "{statement:?}");
    }
    // Nobody speaks for another.
    let mut renamed = SignedStatement::from_json(&told["statements"][0].to_string()).unwrap();
    renamed.body.0[0] ^= 1;
    assert_eq!(renamed.verify(committee), Err(SignedResponseError::NotSigned { needed: 1 }));
    assert_eq!(cluster.get(3, "/api/v1/statements?challenge=a5").await.error(), (400, "bad-input".into()));
    cluster.stop().await;
}

// Faults: F-R20
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_that_corrupts_responses_signs_alone_and_the_others_relay_the_correct_one() {
    let cluster = Cluster::start_without_timeouts().await;
    let (mut ada, block) = hall(&cluster).await;
    let committee = &cluster.committee.committee;
    let query = entries("hall", None, 50).encode();
    let mut live = cluster.listen_at(3, "/api/v1/live").await;
    let request = json!({"replica": 3, "behaviour": "corrupt-answers"});
    assert_eq!(cluster.post(0, "/api/v1/traitor", &request).await.json(), request);
    let lie = signed(&cluster.get(3, &path(&query, &block)).await);
    assert!(lie.verify(committee, &query).is_err());
    let own = lie.signatures.iter().find(|signature| signature.replica == 3).unwrap();
    let sequence = Sequence(own.sequence);
    let answer = Digest::of(&lie.answer.0);
    let body = Digest::of_canonical(&(Digest::of(&query), sequence, answer, ReplicaId(3)));
    let bytes = signing_bytes(&committee.domain(), Kind::Response, &body);
    assert!(is_signed(committee.members[3].consensus_key, bytes, Signature(own.signature.0)));
    for id in 0..3 {
        let truth = proven(&cluster, id, &query, &block).await;
        assert_eq!(texts(&truth.answer), ["hello"]);
    }
    ada.does(&cluster, 0, post("hall", "live")).await;
    let is_a_lie = |event: &Value| {
        let (answer, query) = in_event(event);
        answer.verify(committee, &query).is_err()
    };
    live.wait("entries", is_a_lie).await;
    cluster.stop().await;
}

/// The facts in a response with attestations. Panics unless a member signed each of them.
fn attested(committee: &Committee, response: &Response) -> Vec<Value> {
    let facts = |one: &Value| {
        let [key, text, signature] = ["key", "text", "signature"].map(|name| one[name].as_str().unwrap());
        let key = PublicKey::from_hex(key).unwrap();
        let body = Digest::of(format!("outvote/attestation{text}").as_bytes());
        let bytes = signing_bytes(&Domain::clients(&committee.cluster_id()), Kind::Approval, &body);
        let signature = Signature(hex::decode(signature).unwrap().try_into().unwrap());
        assert!(committee.members.iter().any(|member| member.consensus_key == key));
        assert!(is_signed(key, bytes, signature));
        serde_json::from_str(text).unwrap()
    };
    response.json()["attestations"].as_array().into_iter().flatten().map(facts).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_replica_relays_the_signed_nonces_and_profiles_of_all_members() {
    let mut cluster = Cluster::start_without_timeouts().await;
    let (ada, _) = hall(&cluster).await;
    let committee = cluster.committee.committee.clone();
    let session = ada.public().to_hex();
    let all_agree = |response: &Response| {
        let is_right = |facts: &&Value| facts["session"] == session && facts["next_nonce"] == 4;
        attested(&committee, response).iter().filter(is_right).count() == 4
    };
    cluster.get_until(2, &format!("/api/v1/nonces/{session}"), all_agree).await;

    let addresses = |response: &Response| -> BTreeSet<String> {
        let profiles = attested(&committee, response);
        profiles.iter().map(|profile| profile["address"].as_str().unwrap().into()).collect()
    };
    let expected: BTreeSet<String> = cluster.committee.addresses.iter().cloned().collect();
    cluster.get_until(2, "/api/v1/profiles", |response| addresses(response) == expected).await;
    cluster.stop_replica(3).await;
    assert_eq!(addresses(&cluster.get(2, "/api/v1/profiles").await), expected, "an offline member is kept");
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn an_idle_stream_skips_statements_until_there_is_news() {
    let cluster = Cluster::start_without_timeouts().await;
    let (mut ada, _) = hall(&cluster).await;
    let mut idle = cluster.listen_at(0, "/api/v1/live?idle=true").await;
    let mut active = cluster.listen_at(0, "/api/v1/live").await;
    for _ in 0..14 {
        active.next("statements").await;
    }
    let block = ada.does(&cluster, 0, post("hall", "wake up")).await["sequence"].as_u64();
    let heard = idle.all_until("entries", |event| event["signatures"][0]["sequence"].as_u64() >= block).await;
    assert!(heard.matches("\"statements\":").count() <= 10, "{heard}");
    let committee = &cluster.committee.committee;
    let is_current =
        |told: &Value| statements(committee, told).iter().any(|one| Some(one.executed.0) >= block);
    idle.wait("statements", is_current).await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_quiet_stream_has_only_a_heartbeat_until_a_status_changes() {
    let mut cluster = Cluster::start_without_timeouts().await;
    let mut quiet = cluster.listen_at(0, "/api/v1/live?quiet=true").await;
    // A heartbeat follows only a second without statements, which are collected twice a second.
    quiet.next("alive").await;
    quiet.next("alive").await;
    cluster.stop_replica(3).await;
    let committee = &cluster.committee.committee;
    let is_missing = |told: &Value| statements(committee, told).iter().all(|one| one.replica != ReplicaId(3));
    quiet.wait("statements", is_missing).await;
    let heartbeats = quiet.all_so_far().matches("event: alive").count();
    // The statements that are due every 30 seconds would have come after many more heartbeats.
    assert!(heartbeats < 25, "{heartbeats}");
    cluster.stop().await;
}
