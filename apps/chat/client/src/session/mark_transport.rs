//! Sends read marks to the replicas and lists them, over the client port (U25).

use super::reader::Reader;
use crate::error::{Error, ErrorKind};
use outvote_chat_core::{ChatQuestion, Mark, StoreMessage};
use outvote_sdk::committee::ReplicaId;
use outvote_sdk::protocol::{BoundedVec, Domain, encode};
use outvote_sdk::unstable::route_messages::RouteConnection;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout_at};

/// How long the first `f + 1` replicas may take to respond, besides the round trips.
const TIMEOUT: Duration = Duration::from_secs(3);
/// How much longer the other replicas get, which may be asleep.
const GRACE: Duration = Duration::from_millis(50);
/// An honest replica lists no more marks, and each costs a signature check.
const LISTED_MAX: usize = 1024;

#[derive(Deserialize)]
struct Stored {
    stored: bool,
}

#[derive(Deserialize)]
struct Listing {
    marks: Vec<String>,
}

impl Reader {
    /// Signs marks and sends them to all replicas. Returns for each mark whether a replica
    /// reports storing it.
    pub(crate) async fn store_marks(&self, marks: &[Mark]) -> Result<Vec<bool>, Error> {
        let Some(keys) = &self.keys else { return Ok(vec![false; marks.len()]) };
        let messages: Vec<_> =
            marks.iter().map(|mark| StoreMessage::StoreMark(mark.sign(&**keys, &self.clients))).collect();
        let responses = self.ask_mark_stores::<Stored>(&messages).await?;
        Ok(stored_by_any(&responses, marks.len()))
    }

    /// Returns the validly signed marks that any replica lists for a room, or the user's own marks
    /// in all rooms. U33: the caller must still check each mark's device and user.
    pub(crate) async fn list_marks(&self, room: Option<&str>) -> Result<Vec<Mark>, Error> {
        let query = ChatQuestion::MyRooms { seen: BoundedVec::default(), limit: 1 };
        let query = self.encode_signed(&query).await?;
        let message = StoreMessage::ListMarks { query, room: room.map(Into::into) };
        let listings = self.ask_mark_stores::<Listing>(&[message]).await?;
        Ok(signed_marks(listings.into_iter().flatten(), room, &self.clients))
    }

    /// Sends messages to one replica, over the connection of the previous call if that is recent.
    async fn call_routes(&self, replica: ReplicaId, messages: &[Vec<u8>]) -> Option<Vec<Vec<u8>>> {
        let mut connection = match self.route_connections.take(replica, Instant::now()) {
            Some(connection) => connection,
            None => RouteConnection::open(&self.client, replica).await?,
        };
        let mut responses = Vec::new();
        for message in messages {
            responses.push(connection.call(message).await?);
        }
        self.route_connections.put(replica, connection, Instant::now());
        Some(responses)
    }

    /// Asks all replicas, and returns soon after `f + 1` have responded. One of those is honest,
    /// and sleeping replicas cause no delay. After `TIMEOUT`, a single response is enough.
    async fn ask_mark_stores<T: DeserializeOwned>(
        &self,
        messages: &[StoreMessage],
    ) -> Result<Vec<Vec<T>>, Error> {
        let sizes = self.client.committee().committee.quorum().map_err(|_| no_response())?;
        let mut asking = JoinSet::new();
        for replica in sizes.members() {
            let reader = self.clone();
            let messages: Vec<Vec<u8>> = messages.iter().map(encode).collect();
            asking.spawn(async move { reader.call_routes(replica, &messages).await });
        }
        // The connection needs two round trips, and each message one.
        let round_trips = u32::try_from(messages.len() + 2).unwrap_or(u32::MAX);
        let mut end = Instant::now() + TIMEOUT + self.client.round_trip() * round_trips;
        let mut found = Vec::new();
        while let Ok(Some(finished)) = timeout_at(end, asking.join_next()).await {
            let Ok(Some(responses)) = finished else { continue };
            let parsed = responses.iter().map(|json| serde_json::from_slice(json).ok());
            found.extend(parsed.collect::<Option<Vec<T>>>());
            if found.len() >= sizes.weak() {
                end = end.min(Instant::now() + GRACE);
            }
        }
        if found.is_empty() { Err(no_response()) } else { Ok(found) }
    }
}

fn stored_by_any(replicas: &[Vec<Stored>], count: usize) -> Vec<bool> {
    let is_stored =
        |at| replicas.iter().any(|responses| responses.get(at).is_some_and(|one: &Stored| one.stored));
    (0..count).map(is_stored).collect()
}

fn no_response() -> Error {
    Error::new(
        ErrorKind::Unavailable,
        "no replica responded about read marks. They may be offline, so try again later",
    )
}

/// U33: returns each mark once, if its device signed it for this cluster and this room.
fn signed_marks(listings: impl Iterator<Item = Listing>, room: Option<&str>, clients: &Domain) -> Vec<Mark> {
    let listed: BTreeSet<String> =
        listings.flat_map(|listing| listing.marks.into_iter().take(LISTED_MAX)).collect();
    let marks = listed.iter().filter_map(|signed| Mark::verify(&hex::decode(signed).ok()?, clients));
    marks.filter(|mark| room.is_none_or(|room| room == mark.room)).collect()
}

#[cfg(test)]
mod tests {
    use super::{Listing, Stored, signed_marks, stored_by_any};
    use outvote_chat_core::Mark;
    use outvote_sdk::protocol::{Domain, WallTime};
    use outvote_sdk::{Digest, KeyPair};

    #[test]
    fn a_mark_that_every_replica_refuses_is_not_stored() {
        let replicas = [[true, false, false], [false, false, true]];
        let replicas = replicas.map(|replica| Vec::from(replica.map(|stored| Stored { stored })));
        assert_eq!(stored_by_any(&replicas, 3), [true, false, true]);
    }

    // U33
    #[test]
    fn a_liar_can_neither_withhold_a_mark_nor_add_one_that_its_device_did_not_sign_for_the_room() {
        let device = KeyPair::from_seed([1; 32]);
        let clients = Domain::clients(&Digest::ZERO);
        let genuine = Mark {
            device: device.public_key(),
            user: device.public_key(),
            room: "lobby".into(),
            time: WallTime(1),
            next: 3,
            waiting: None,
            is_shared: true,
            is_typing: false,
        };
        let further = Mark { next: 9, ..genuine.clone() };
        let lies = [
            further.sign(&KeyPair::from_seed([2; 32]), &clients),
            further.sign(&device, &Domain::clients(&Digest::of(b"another"))),
            Mark { room: "kitchen".into(), ..further.clone() }.sign(&device, &clients),
        ];
        let liar = Listing { marks: lies.iter().map(hex::encode).chain(["junk".into()]).collect() };
        let honest = Listing { marks: vec![hex::encode(genuine.sign(&device, &clients))] };
        assert_eq!(signed_marks([liar, honest].into_iter(), Some("lobby"), &clients), [genuine]);
    }
}
