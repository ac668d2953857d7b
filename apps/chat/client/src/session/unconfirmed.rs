//! Fetches the requests that replicas store without a quorum, and checks their signatures.

use super::chat_session::ChatSession;
use super::quorum::RollCall;
use crate::error::Error;
use outvote_chat_core::{ChatOperation, ChatQuestion, StoreMessage, withdrawal_index};
use outvote_sdk::protocol::{BoundedVec, Domain, Request, decode, encode};
use outvote_sdk::unstable::requests::has_valid_signatures;
use outvote_sdk::{Digest, PublicKey};
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};

/// A message that a device has signed, and that is not executed yet.
pub(crate) struct StoredMessage {
    pub(crate) device: PublicKey,
    pub(crate) notify: Vec<PublicKey>,
    /// The content, which may be encrypted.
    pub(crate) content: Vec<u8>,
    /// The number by which a withdrawal or a read mark names the message.
    pub(crate) withdrawal_index: u64,
}

#[derive(Deserialize)]
struct Listing {
    requests: Vec<String>,
}

impl ChatSession {
    /// U26: returns each room's stored messages, in the order in which they reached a replica.
    pub(crate) async fn stored_messages(
        &self,
        roll_call: &RollCall,
    ) -> Result<BTreeMap<String, Vec<StoredMessage>>, Error> {
        let reader = self.reader().await?;
        let query =
            reader.encode_signed(&ChatQuestion::MyRooms { seen: BoundedVec::default(), limit: 1 }).await?;
        let listings = self.ask_stores::<Listing>(roll_call, &[StoreMessage::List(query)]).await;
        let listings = listings.into_iter().flatten().map(|listing| {
            listing.requests.iter().filter_map(|request| decode(&hex::decode(request).ok()?).ok()).collect()
        });
        let clients = Domain::clients(&reader.client().committee().committee.cluster_id());
        let mut rooms = BTreeMap::<_, Vec<_>>::new();
        for request in vouched_for(listings.collect(), |replicas| roll_call.includes_honest(replicas)) {
            if let Some((room, message)) = read_message(&request, &clients) {
                rooms.entry(room).or_default().push(message);
            }
        }
        Ok(rooms)
    }
}

/// Returns the requests that enough replicas list, and only the first for each nonce. An honest
/// replica lists no request that is executed or withdrawn, so a liar cannot present one again.
fn vouched_for(listings: Vec<Vec<Request>>, is_enough: impl Fn(usize) -> bool) -> Vec<Request> {
    let id = |request: &Request| Digest::of(&encode(&request.body));
    let listed: Vec<BTreeSet<Digest>> =
        listings.iter().map(|listing| listing.iter().map(id).collect()).collect();
    let mut nonces = BTreeSet::new();
    let is_wanted = |request: &Request| {
        let id = id(request);
        is_enough(listed.iter().filter(|ids| ids.contains(&id)).count())
            && nonces.insert((request.body.session, request.body.nonce))
    };
    listings.into_iter().flatten().filter(is_wanted).collect()
}

/// U12: reads a validly signed request that posts one message as the session's own device.
fn read_message(request: &Request, clients: &Domain) -> Option<(String, StoredMessage)> {
    let [operation] = &request.body.operations[..] else { return None };
    if !has_valid_signatures(request, clients) || operation.query || operation.author.is_some() {
        return None;
    }
    let ChatOperation::PostContent { room, notify, content } =
        ChatOperation::decode(&operation.payload).ok()?
    else {
        return None;
    };
    let message = StoredMessage {
        device: request.body.session,
        notify: notify.into_inner(),
        content: content.into_inner(),
        withdrawal_index: withdrawal_index(&operation.payload),
    };
    Some((room, message))
}

#[cfg(test)]
mod tests {
    use super::{read_message, vouched_for};
    use outvote_chat_core::{ChatOperation, Content};
    use outvote_sdk::keys::sign_request;
    use outvote_sdk::protocol::{Blob, BoundedVec, Domain, Nonce, Operation, Request, RequestBody};
    use outvote_sdk::{Digest, KeyPair};

    fn clients() -> Domain {
        Domain::clients(&Digest::ZERO)
    }

    fn request(nonce: u64, text: &str) -> Request {
        let keys = KeyPair::from_seed([1; 32]);
        let content = Blob::new(Content::text(text).encode()).unwrap();
        let post =
            ChatOperation::PostContent { room: "lobby".into(), notify: BoundedVec::default(), content };
        let operation = Operation { author: None, query: false, payload: Blob::new(post.encode()).unwrap() };
        let operations = BoundedVec::truncated(vec![operation]);
        sign_request(
            &keys,
            &clients(),
            RequestBody { session: keys.public_key(), nonce: Nonce(nonce), salt: None, operations },
        )
    }

    // U26
    #[test]
    fn a_request_that_only_a_liar_lists_is_left_out_however_often_it_is_listed() {
        let deleted = request(1, "deleted long ago");
        let waiting = request(2, "waiting");
        let listings =
            vec![vec![deleted.clone(), deleted, waiting.clone(), waiting.clone()], vec![waiting.clone()]];
        assert_eq!(vouched_for(listings, |replicas| replicas >= 2), [waiting]);
    }

    // U12
    #[test]
    fn a_message_needs_its_own_signature_for_this_cluster() {
        let genuine = request(1, "yes");
        assert!(read_message(&genuine, &clients()).is_some());
        assert!(read_message(&genuine, &Domain::clients(&Digest::of(b"another"))).is_none());
        let forged = Request { signature: genuine.signature, ..request(1, "no") };
        assert!(read_message(&forged, &clients()).is_none());
    }
}
