//! Tries every query, route and subscription in every role, and compares the outcomes with the
//! table in `apps/chat/docs/spec/access.md`.

mod client_port;
mod queries;
mod routes;
mod world;

use outvote_chat::{ChatQuestion, StoreMessage};
use std::collections::BTreeSet;
use std::sync::LazyLock;
use world::{OTHER, OWN, PUBLIC, Role, World};

const MANUAL: &str = include_str!("../../../docs/spec/access.md");

/// These need requests that wait for a quorum, so they are tried after two replicas have stopped.
const WITHOUT_QUORUM: [&str; 4] =
    ["GET /api/v1/unconfirmed", "StoreMessage::List", "POST /api/v1/unconfirmed", "StoreMessage::Store"];

static QUERIES: LazyLock<Vec<ChatQuestion>> = LazyLock::new(variants);
static STORE_MESSAGES: LazyLock<Vec<StoreMessage>> = LazyLock::new(variants);

/// A query, route or subscription, and the table's cell for each role.
struct Permission {
    name: &'static str,
    cells: Vec<&'static str>,
}

fn permissions() -> Vec<Permission> {
    let header = "| Action | Stranger | Guest | Member | Banned user | Operator |";
    let rows = MANUAL.lines().skip_while(|line| !line.starts_with(header)).skip(2);
    let of_row = |row: &'static str| {
        let cells: Vec<&str> = row.split('|').map(str::trim).collect();
        let names = cells[7].split('`').skip(1).step_by(2);
        names.map(move |name| Permission { name, cells: cells[2..7].to_vec() })
    };
    rows.take_while(|line| line.starts_with('|')).flat_map(of_row).collect()
}

/// Returns a value of each variant of an enum, by decoding each tag followed by zeros.
fn variants<T: borsh::BorshDeserialize>() -> Vec<T> {
    let of_tag =
        |tag| (0..256).find_map(|zeros| borsh::from_slice(&[vec![tag], vec![0; zeros]].concat()).ok());
    (0..=u8::MAX).filter_map(of_tag).collect()
}

fn variant_name(value: &impl std::fmt::Debug) -> String {
    format!("{value:?}").chars().take_while(char::is_ascii_alphanumeric).collect()
}

fn store_message_name(message: &StoreMessage) -> String {
    format!("StoreMessage::{}", variant_name(message))
}

/// Returns the names of all queries, routes and subscriptions that a replica serves.
async fn served(world: &World) -> BTreeSet<String> {
    let mut names: BTreeSet<String> = client_port::MESSAGES.map(String::from).into();
    names.extend(QUERIES.iter().map(variant_name));
    names.extend(STORE_MESSAGES.iter().map(store_message_name));
    // A route cannot be registered without appearing in this document.
    for (path, methods) in world.cluster.get_json(0, "/openapi.json").await["paths"].as_object().unwrap() {
        names.extend(
            methods.as_object().unwrap().keys().map(|method| format!("{} {path}", method.to_uppercase())),
        );
    }
    names
}

/// Returns true if the role gets what `name` offers about this room.
async fn is_granted(
    world: &mut World,
    role: Role,
    name: &str,
    room: &'static str,
    is_expected: bool,
) -> bool {
    if name.contains(" /") {
        routes::is_granted(world, role, name, room).await
    } else if let Some(query) = QUERIES.iter().find(|query| variant_name(query) == name) {
        queries::is_granted(world, role, query, room).await
    } else if let Some(message) = STORE_MESSAGES.iter().find(|message| store_message_name(message) == name) {
        client_port::is_message_granted(world, role, message, room).await
    } else {
        client_port::is_granted(world, role, name, room, is_expected).await
    }
}

/// Returns a line for each role and room in which the replica contradicts the table.
async fn contradictions(world: &mut World, Permission { name, cells }: &Permission) -> Vec<String> {
    let is_about_rooms = cells.iter().any(|cell| !["yes", "no"].contains(cell));
    let rooms = [(OTHER, "yes"), (OWN, "own"), (PUBLIC, "public")];
    let mut found = Vec::new();
    for (role, cell) in Role::ALL.into_iter().zip(cells) {
        for &(room, word) in &rooms[..if is_about_rooms { 3 } else { 1 }] {
            let is_expected = *cell == "yes" || cell.split(", ").any(|listed| listed == word);
            if is_granted(world, role, name, room, is_expected).await != is_expected {
                found.push(format!("{name} as {role:?} in {room}: the table says `{cell}`"));
            }
        }
    }
    found
}

// G33, G34, G35, R16
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn every_role_gets_exactly_what_the_manual_says() {
    let mut world = World::create().await;
    let permissions = permissions();
    let listed: BTreeSet<String> = permissions.iter().map(|permission| permission.name.into()).collect();
    let served = served(&world).await;
    let differing: Vec<_> = listed.symmetric_difference(&served).collect();
    assert!(differing.is_empty(), "the table and the code differ in {differing:?}");

    let (last, first): (Vec<_>, Vec<_>) =
        permissions.iter().partition(|one| WITHOUT_QUORUM.contains(&one.name));
    let mut found = Vec::new();
    for permission in first {
        found.extend(contradictions(&mut world, permission).await);
    }
    client_port::check_deleted_message(&mut world).await;
    world.lose_quorum().await;
    for permission in last {
        found.extend(contradictions(&mut world, permission).await);
    }
    assert!(found.is_empty(), "{found:#?}");
    world.cluster.stop().await;
}
