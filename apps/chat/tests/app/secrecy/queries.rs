//! Generates one query of every kind.

use crate::rules::town::{committee, member};
use outvote_chat::devices::ListsAfter;
use outvote_chat::{ChatQuestion, ReadMark, RoomName};
use outvote_sdk::blobs::BlobId;
use outvote_sdk::committee::ReplicaId;
use outvote_sdk::protocol::{BoundedVec, Sequence, WallTime};
use outvote_sdk::unstable::statements::{Approval, Members, sign_approval};
use outvote_sdk::{Digest, KeyPair, PublicKey};
use proptest::prelude::*;
use std::collections::BTreeSet;

/// A query with this time never expires.
const FAR_FUTURE: WallTime = WallTime(u64::MAX);

/// The arguments that select a page.
#[derive(Clone, Debug, Default)]
pub(super) struct Page {
    before: Option<u64>,
    after: Option<u64>,
    after_name: Option<String>,
    after_key: Option<PublicKey>,
    index: u64,
    limit: u32,
}

/// A number at an edge or anywhere.
pub(super) fn edge() -> impl Strategy<Value = u64> {
    prop_oneof![Just(0), Just(1), Just(u64::MAX), Just(u64::MAX - 1), 0..20u64, any::<u64>()]
}

pub(super) fn page() -> impl Strategy<Value = Page> {
    let limit = prop_oneof![Just(0), Just(1), Just(u32::MAX), any::<u32>()];
    let name = prop::option::of("(atti[c!A]{0,2}|[@-z]{0,3})");
    let key = prop::option::of(any::<[u8; 32]>().prop_map(PublicKey));
    (prop::option::of(edge()), prop::option::of(edge()), name, key, edge(), limit).prop_map(
        |(before, after, after_name, after_key, index, limit)| Page {
            before,
            after,
            after_name,
            after_key,
            index,
            limit,
        },
    )
}

/// The identifiers with which a query can refer to a room and its contents.
#[derive(Clone, Debug, Default)]
pub(super) struct Target {
    pub(super) room: String,
    /// The key of the room's creator, which a query can claim as the caller's.
    pub(super) creator: PublicKey,
    /// The key of an invitation link to the room.
    pub(super) link: PublicKey,
    pub(super) file: Digest,
    /// A posted blob, with the index of its message.
    pub(super) blob: Option<(BlobId, u64)>,
    /// The index of a poll.
    pub(super) poll: u64,
}

pub(super) fn signed(query: &ChatQuestion, signer: &KeyPair) -> ChatQuestion {
    query.signed(signer, &Members::of(&committee()).clients, FAR_FUTURE)
}

/// Wraps a query in the signature of a replica.
pub(super) fn vouched(query: &ChatQuestion) -> ChatQuestion {
    let approve = |statement| {
        let approval = Approval { replica: ReplicaId(0), time: FAR_FUTURE, statement };
        Some(sign_approval(&member(0), &committee().domain(), approval).into())
    };
    query.vouched(approve).unwrap()
}

/// Returns a query of every kind about the target. `caller` is the key that will sign them, if any.
pub(super) fn every_kind(target: &Target, page: &Page, caller: Option<PublicKey>) -> Vec<ChatQuestion> {
    let Page { before, after, index, limit, .. } = *page;
    let room = || target.room.clone();
    let rooms = || BoundedVec::truncated(vec![RoomName(room())]);
    let mark = || ReadMark { room: room(), next: index };
    let creator = target.creator;
    let reader = Some(creator);
    let (id, blob_index) = target.blob.unwrap_or((BlobId::MIN, 0));
    let entries = ChatQuestion::Entries { room: room(), before, after, limit };
    let mut queries = vec![
        ChatQuestion::Rooms { as_key: reader, after: page.after_name.clone(), limit },
        ChatQuestion::Room { room: room() },
        ChatQuestion::Members { room: room(), reader, after: page.after_key, limit },
        ChatQuestion::History { room: room(), before, after, limit, reader },
        ChatQuestion::Head { room: room() },
        ChatQuestion::Identity { key: creator },
        ChatQuestion::IdentityByName { name: room() },
        ChatQuestion::IndexAt { room: room(), sequence: Sequence(index) },
        ChatQuestion::Rules {},
        ChatQuestion::MyRooms { seen: BoundedVec::truncated(vec![mark()]), limit },
        ChatQuestion::People { room: room(), after: page.after_key, limit },
        ChatQuestion::Directory { starts_with: String::new(), after: page.after_name.clone(), limit },
        ChatQuestion::File { room: room(), author: creator, file: target.file, from: 0 },
        ChatQuestion::Summary { mark: mark() },
        ChatQuestion::Tickets { room: room() },
        ChatQuestion::Ticket { key: target.link },
        ChatQuestion::Titles { rooms: rooms() },
        ChatQuestion::Seats {},
        ChatQuestion::Devices {
            people: BoundedVec::truncated(vec![ListsAfter { person: creator, after: 0 }]),
        },
        ChatQuestion::MyDevices {},
        ChatQuestion::Offer { key: target.link },
        ChatQuestion::UsersOfKeys { keys: BoundedVec::truncated(vec![creator, target.link]) },
        ChatQuestion::Seals { rooms: rooms() },
        ChatQuestion::Seals { rooms: BoundedVec::default() },
        ChatQuestion::Roster { room: room() },
        ChatQuestion::KeyRequests { room: room() },
        ChatQuestion::Blob { id },
        ChatQuestion::Storage {},
        ChatQuestion::MessageBlob { room: room(), index: blob_index },
        ChatQuestion::Usage {},
        ChatQuestion::Profiles { after: index },
        ChatQuestion::Picture { person: creator },
        ChatQuestion::Twins {},
        ChatQuestion::Poll { room: room(), index: target.poll, after: index },
        ChatQuestion::Updates { room: room(), from: index },
        // A stranger and a replica wrap these two, and the caller may wrap them once more.
        signed(&entries, &KeyPair::from_seed([77; 32])),
        vouched(&entries),
        entries,
    ];
    for reader in [Some(creator), caller].into_iter().flatten() {
        queries.push(ChatQuestion::Rotations { room: room(), after: index, reader });
        queries.push(ChatQuestion::SharedKeys { room: room(), after: index, reader });
    }
    queries
}

/// Returns the tag of a query's variant.
pub(super) fn kind(query: &ChatQuestion) -> u8 {
    query.encode()[0]
}

/// The decoder knows every kind, so this test fails when `every_kind` lacks a new one.
#[test]
fn every_kind_of_query_is_generated() {
    let is_known = |tag: &u8| {
        let error = borsh::from_slice::<ChatQuestion>(&[*tag]).err();
        !error.is_some_and(|error| error.to_string().starts_with("Unexpected variant tag"))
    };
    let known: BTreeSet<u8> = (0..=u8::MAX).filter(is_known).collect();
    let generated: BTreeSet<u8> =
        every_kind(&Target::default(), &Page::default(), None).iter().map(kind).collect();
    assert_eq!(generated, known, "add the new kind of query to `every_kind`");
}
