//! Tries each HTTP route.

use super::queries::{my_rooms, secret_entry};
use super::world::{OWN, PUBLIC, Role, World, mentions, secret};
use crate::cluster::{Response, submission};
use crate::common::{Kind, signing_bytes};
use crate::marks;
use crate::push::seen_body;
use crate::unconfirmed::text;
use outvote_chat::ChatQuestion;
use outvote_sdk::Digest;
use outvote_sdk::keys::Sign as _;
use outvote_sdk::protocol::Request;
use serde_json::{Value, json};

/// Returns true if the role succeeds with a route, such as `GET /status`.
pub(super) async fn is_granted(world: &mut World, role: Role, route: &str, room: &'static str) -> bool {
    let (method, path) = route.split_once(' ').unwrap();
    match (method, path) {
        (_, "/api/v1/events" | "/api/v1/live") => has_heard(world, role, path, room).await,
        _ if path.starts_with("/api/v1/blobs/") => transfers_blob(world, role, method, path, room).await,
        ("GET", _) => reads(world, role, path, room).await,
        _ => posts(world, role, path, room).await,
    }
}

async fn has_heard(world: &mut World, role: Role, path: &str, room: &str) -> bool {
    if ![Role::Stranger, Role::Operator].contains(&role) {
        // This room was filled last, so the stream has brought everything about the others.
        world.until_heard(role, OWN).await;
    }
    let heard = world.streams.get_mut(&(role, path.into())).unwrap().all_so_far();
    if room == PUBLIC {
        // The banned user has heard of this room before the ban.
        mentions(heard, &secret(room)) || heard.contains(&world.rooms[room].mark)
    } else {
        mentions(heard, room)
    }
}

async fn transfers_blob(world: &World, role: Role, method: &str, path: &str, room: &str) -> bool {
    let contents = &world.rooms[room];
    let id = if method == "PUT" { contents.reserved } else { contents.blob };
    let path = path.replace("{id}", &id.to_string()).replace("{chunk}", "0");
    let access = format!("Query {}", hex::encode(world.signed(role, &ChatQuestion::Blob { id })));
    let body = if method == "PUT" { "\0\0\0\0\0\0\0\0bytes" } else { "" };
    world.cluster.send(0, method, &path, &[("authorization", &access)], body).await.status != 403
}

/// Sends a GET request with the role's bearer token.
async fn get(world: &World, role: Role, path: &str) -> Response {
    let token = match role {
        Role::Operator => std::fs::read_to_string(world.handle().home().join("keys/http.token")).unwrap(),
        _ => hex::encode(world.signed(role, &my_rooms())),
    };
    world.cluster.send(0, "GET", path, &[("authorization", &format!("Bearer {}", token.trim()))], "").await
}

async fn reads(world: &World, role: Role, path: &str, room: &str) -> bool {
    let question = |query: &ChatQuestion| format!("?question={}", hex::encode(world.signed(role, query)));
    let contents = &world.rooms[room];
    let entry = question(&secret_entry(world, room));
    let (parameters, wanted) = match path {
        "/api/v1/ask" | "/api/v1/answers" | "/api/v1/receipt-pages" => (entry, secret(room)),
        "/api/v1/receipts" => {
            let message = &contents.message;
            (
                format!("{entry}&sequence={}&position={}", message["sequence"], message["position"]),
                secret(room),
            )
        }
        "/api/v1/marks" => (format!("{}&room={room}", question(&my_rooms())), contents.mark.clone()),
        "/api/v1/unconfirmed" => (question(&my_rooms()), secret(room)),
        "/api/v1/nonces/{key}" | "/api/v1/sessions/{key}" => {
            (question(&ChatQuestion::Room { room: room.into() }), "next_nonce".into())
        }
        "/api/v1/rooms" => (String::new(), room.into()),
        "/api/v1/rooms/{room}/messages" => (String::new(), secret(room)),
        _ => (String::new(), String::new()),
    };
    let filled = path
        .replace("{room}", room)
        .replace("{name}", "host")
        .replace("{key}", &world.host.public().to_hex());
    let response = get(world, role, &(filled + &parameters)).await;
    if path == "/api/v1/nonces/{key}" && response.status == 200 {
        let signers = response.json()["attestations"].as_array().unwrap().len();
        assert!(signers > 1, "the other replicas withhold the nonce from a member");
    }
    response.status == 200 && mentions(&response.text(), &wanted)
}

/// Returns a request with a new message of this role, and that message's text.
pub(super) fn new_message(world: &mut World, role: Role, room: &str, way: &str) -> (Request, String) {
    let said = format!("{role:?} writes in {room} through {way}");
    (world.people.get_mut(&role).unwrap().sign(&world.cluster, &text(room, &said)), said)
}

async fn posts(world: &mut World, role: Role, path: &str, room: &str) -> bool {
    let person = &world.people[&role];
    let body = match path {
        "/api/v1/submit" => {
            let (request, _) = new_message(world, role, room, path);
            return world.cluster.submit(0, &request).await["outcome"] == "committed";
        }
        "/api/v1/unconfirmed" => {
            let (request, said) = new_message(world, role, room, path);
            world.cluster.post(0, path, &submission(&request)).await;
            return world.host_sees(&said).await;
        }
        "/api/v1/ask" | "/api/v1/answers" => {
            let body = json!({"question": hex::encode(world.signed(role, &secret_entry(world, room)))});
            return mentions(&world.cluster.post(0, path, &body).await.text(), &secret(room));
        }
        "/api/v1/marks" => {
            json!({"mark": marks::signed(&world.cluster, person, &marks::mark(person, room, 1))})
        }
        "/api/v1/seen" => seen_body(&world.cluster, person, 0, false),
        "/api/v1/members" => membership_request(world, role),
        "/api/v1/traitor" => json!({"replica": 3, "behaviour": "honest"}),
        "/api/v1/start-over" | "/api/v1/keep-chat" => json!({}),
        other => panic!("POST {other} is new: add its body here"),
    };
    let response = world.cluster.post(0, path, &body).await;
    assert!(!response.text().contains("bad-signature"), "{path}: {}", response.text());
    ![403, 404].contains(&response.status)
}

/// Returns a validly signed request that replica 0 approve a membership change.
fn membership_request(world: &World, role: Role) -> Value {
    let person = &world.people[&role];
    let wish = json!({"approve": Digest::ZERO.to_hex()}).to_string();
    let time_us = u64::try_from(std::time::UNIX_EPOCH.elapsed().unwrap().as_micros()).unwrap();
    let digest = Digest::of_parts(&[
        b"outvote owner's wish",
        &world.replica_key.public_key().0,
        &world.cluster.committee.committee.config_digest().0,
        &time_us.to_le_bytes(),
        wish.as_bytes(),
    ]);
    let signature = person.key.sign(&signing_bytes(&world.clients(), Kind::Question, &digest));
    let question = person.signed_query(&world.cluster, &my_rooms());
    json!({"question": question, "wish": wish, "time_us": time_us, "signature": hex::encode(signature.0)})
}
