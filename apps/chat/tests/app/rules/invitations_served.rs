//! Tests an invitation against real replicas.

use crate::cluster::{Cluster, Person, submission};
use crate::served::{create, post, register};
use outvote_chat::{Access, ChatOperation, Opens};
use outvote_sdk::keys::{sign_author, sign_request};
use outvote_sdk::protocol::{Author, Blob, BoundedVec, Domain, Nonce, Operation, RequestBody, WallTime};
use outvote_sdk::{Digest, KeyPair};
use serde_json::{Value, json};

fn domain(cluster: &Cluster) -> Domain {
    Domain::clients(&cluster.committee.committee.cluster_id())
}

/// The first operation that a new user submits, to join under this name.
fn coming(name: &str) -> Operation {
    let name = name.into();
    let encryption_key = [0; 32];
    let previous = Digest::ZERO;
    let payload = ChatOperation::RedeemTicket { name, encryption_key, previous }.encode();
    Operation { author: None, query: false, payload: Blob::new(payload).unwrap() }
}

fn signed_by(ticket: &KeyPair, cluster: &Cluster, who: &Person, operation: &Operation) -> Author {
    sign_author(ticket, &domain(cluster), &who.public(), Nonce(1), 0, operation)
}

async fn hand_in(cluster: &Cluster, who: &Person, mut operation: Operation, author: Author) -> Value {
    operation.author = Some(author.into());
    let operations = BoundedVec::new(vec![operation]).unwrap();
    let body = RequestBody { session: who.public(), nonce: Nonce(1), salt: None, operations };
    let request = submission(&sign_request(&who.key, &domain(cluster), body));
    cluster.post(1, "/api/v1/submit", &request).await.json()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_user_joins_through_a_link_and_an_eavesdropper_cannot_reuse_it() {
    let cluster = Cluster::start().await;
    let mut ada = Person::new();
    let kim = Person::new();
    let eve = Person::new();
    ada.does(&cluster, 0, register("ada")).await;
    ada.does(&cluster, 0, create("attic", Access::InviteOnly)).await;
    let ticket = KeyPair::generate().unwrap();
    let until = WallTime(u64::MAX);
    let key = ticket.public_key();
    let opens = Opens::room("attic".into(), 1);
    let made = ChatOperation::CreateTicket { key, opens, until, label: String::new() };
    let made = ada.does(&cluster, 0, made).await;
    assert_eq!(made["answer"], json!({"kind": "ticket-created", "room": "attic", "key": key.to_hex()}));
    let path = format!("/api/v1/invitations/{}", key.to_hex());
    let is = |state: &'static str| move |answer: &crate::cluster::Response| answer.json()["state"] == state;
    cluster.get_until(0, &path, is("open")).await;

    let author = signed_by(&ticket, &cluster, &kim, &coming("kim"));
    let stolen = hand_in(&cluster, &eve, coming("kim"), author).await;
    assert_eq!(stolen["error"]["code"], "bad-signature");
    let came = hand_in(&cluster, &kim, coming("kim"), author).await;
    let answer =
        json!({"kind": "ticket-redeemed", "room": "", "person": kim.public().to_hex(), "name": "kim"});
    assert_eq!(came["answer"], answer);
    let status = cluster.get_until(0, &path, is("used-up")).await.json();
    assert_eq!((&status["uses"], &status["came"]), (&json!(1), &json!(1)));
    let late = signed_by(&ticket, &cluster, &eve, &coming("eve"));
    let late = hand_in(&cluster, &eve, coming("eve"), late).await;
    assert_eq!((&late["outcome"], &late["code"]), (&json!("rejected"), &json!("revoked")));
    assert_eq!(late["reason"], "this invitation is used up: ask whoever sent it for a new one");
    assert_eq!(ada.does(&cluster, 0, post("attic", "welcome")).await["answer"]["index"], 1);
    cluster.stop().await;
}
