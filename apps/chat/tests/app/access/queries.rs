//! Tries each query of the chat.

use super::world::{FILE, Role, World};
use outvote_chat::devices::ListsAfter;
use outvote_chat::{ChatQuestion as Query, GivenApproval, ReadMark, RoomName};
use outvote_sdk::Digest;
use outvote_sdk::protocol::{BoundedVec, Sequence, WallTime};
use serde_json::json;

/// Returns the query for a room's secret message.
pub(super) fn secret_entry(world: &World, room: &str) -> Query {
    let index = world.rooms[room].message["index"].as_u64().unwrap();
    Query::Entries { room: room.into(), before: Some(index + 1), after: None, limit: 1 }
}

pub(super) fn my_rooms() -> Query {
    Query::MyRooms { seen: BoundedVec::default(), limit: 0 }
}

/// Returns a query of the same kind that asks about this room or about the host. The fields that
/// claim a reader name the host, who may read everything.
fn example(world: &World, role: Role, kind: &Query, name: &str) -> Query {
    let contents = &world.rooms[name];
    let room = name.to_string();
    let rooms = BoundedVec::truncated(vec![RoomName(name.into())]);
    let host = world.host.public();
    let own = world.people[&role].public();
    match kind {
        Query::Rooms { .. } => Query::Rooms { as_key: Some(host), after: None, limit: 0 },
        Query::Room { .. } => Query::Room { room },
        Query::Members { .. } => Query::Members { room, reader: Some(host), after: None, limit: 0 },
        Query::History { .. } => {
            Query::History { room, before: None, after: None, limit: 0, reader: Some(host) }
        }
        Query::Head { .. } => Query::Head { room },
        Query::Identity { .. } => Query::Identity { key: host },
        Query::IdentityByName { .. } => Query::IdentityByName { name: "host".into() },
        Query::IndexAt { .. } => Query::IndexAt { room, sequence: Sequence(1) },
        Query::MyRooms { .. } => my_rooms(),
        Query::Entries { .. } => secret_entry(world, name),
        Query::Updates { .. } => Query::Updates { room, from: 0 },
        Query::People { .. } => Query::People { room, after: None, limit: 0 },
        Query::Directory { .. } => Query::Directory { starts_with: String::new(), after: None, limit: 0 },
        Query::File { .. } => Query::File { room, author: host, file: Digest::of(FILE), from: 0 },
        Query::Summary { .. } => Query::Summary { mark: ReadMark { room, next: 0 } },
        Query::Tickets { .. } => Query::Tickets { room },
        Query::Titles { .. } => Query::Titles { rooms },
        Query::Devices { .. } => {
            Query::Devices { people: BoundedVec::truncated(vec![ListsAfter { person: host, after: 0 }]) }
        }
        Query::Offer { .. } => Query::Offer { key: world.offer },
        Query::UsersOfKeys { .. } => Query::UsersOfKeys { keys: BoundedVec::truncated(vec![host]) },
        Query::Roster { .. } => Query::Roster { room },
        Query::Rotations { .. } => Query::Rotations { room, after: 0, reader: own },
        Query::SharedKeys { .. } => Query::SharedKeys { room, after: 0, reader: own },
        Query::KeyRequests { .. } => Query::KeyRequests { room },
        Query::Blob { .. } => Query::Blob { id: contents.blob },
        Query::MessageBlob { .. } => Query::MessageBlob { room, index: contents.blob_index },
        Query::Picture { .. } => Query::Picture { person: host },
        Query::Poll { .. } => Query::Poll { room, index: contents.poll, after: 0 },
        Query::Signed { .. } => signed_as_host(world, role, name),
        Query::Vouched { .. } => vouched(world, role),
        Query::Rules {}
        | Query::Ticket { .. }
        | Query::Seats {}
        | Query::MyDevices {}
        | Query::Seals { .. }
        | Query::Storage {}
        | Query::Usage {}
        | Query::Profiles { .. }
        | Query::Twins {} => kind.clone(),
    }
}

/// Returns a query that names the host as its reader, but has the role's signature.
fn signed_as_host(world: &World, role: Role, room: &str) -> Query {
    let mut query =
        secret_entry(world, room).signed(&world.people[&role].key, &world.clients(), WallTime(u64::MAX));
    if let Query::Signed { reader, .. } = &mut query {
        *reader = world.host.public();
    }
    query
}

/// Returns a query that names replica 0 as its signer. Only the operator has that signature.
fn vouched(world: &World, role: Role) -> Query {
    let mut query = Query::decode(&world.signed(Role::Operator, &Query::Storage {})).unwrap();
    if let Query::Vouched { approval: GivenApproval { signature, .. }, .. } = &mut query
        && role != Role::Operator
    {
        signature.0[0] ^= 1;
    }
    query
}

pub(super) async fn is_granted(world: &World, role: Role, kind: &Query, room: &str) -> bool {
    let query = example(world, role, kind, room);
    // These queries leave out what the caller may not see, instead of failing.
    let wanted = match kind {
        Query::Rooms { .. } | Query::MyRooms { .. } | Query::Titles { .. } => room,
        Query::Directory { .. } => "hermit",
        Query::Offer { .. } => "host",
        _ => "",
    };
    // Anybody can also send the query without a signature.
    for bytes in [world.signed(role, &query), query.encode()] {
        let response = world.cluster.post(0, "/api/v1/ask", &json!({"question": hex::encode(bytes)})).await;
        if response.status == 200 && response.text().contains(wanted) {
            return true;
        }
    }
    false
}
