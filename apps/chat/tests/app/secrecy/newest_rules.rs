//! G12: replicas answer non-members as if a private room did not exist. These tests play a history
//! with and without one room, and compare the two responses to every kind of query.

use super::history::{BLOB_BYTES, DIRECT, ENCRYPTED, History, link, user};
use super::queries::{Page, Target, every_kind, kind, page, signed, vouched};
use super::{PEOPLE, owner, step};
use crate::rules::town::{code, person};
use outvote_chat::{ChatAnswer, ChatQuestion};
use outvote_sdk::{Answer, KeyPair, PublicKey};
use proptest::prelude::*;
use std::collections::BTreeSet;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Caller {
    Unsigned,
    User(u8),
    /// A key that no user has registered.
    Stranger,
    /// The holder of the link to the room with this number.
    Link(usize),
    Replica,
    /// A stranger who signs, and then names the room's creator as the signer.
    Forger,
}

impl Caller {
    fn keys(self) -> Option<KeyPair> {
        match self {
            Self::User(who) => Some(user(who)),
            Self::Stranger | Self::Forger => Some(person(40)),
            Self::Link(room) => Some(link(room)),
            Self::Unsigned | Self::Replica => None,
        }
    }

    fn public_key(self) -> Option<PublicKey> {
        self.keys().map(|keys| keys.public_key())
    }

    /// Returns the bytes that this caller sends for a query.
    fn wrap(self, query: &ChatQuestion, target: &Target) -> Vec<u8> {
        let mut wrapped = match self.keys() {
            Some(keys) => signed(query, &keys),
            None if self == Self::Replica => vouched(query),
            None => query.clone(),
        };
        if let Self::Forger = self
            && let ChatQuestion::Signed { reader, .. } = &mut wrapped
        {
            *reader = target.creator;
        }
        wrapped.encode()
    }
}

fn non_members(history: &History, room: usize) -> Vec<Caller> {
    let users = (0..PEOPLE).filter(|who| !history.is_member(room, *who)).map(Caller::User);
    let links = (0..DIRECT).map(Caller::Link);
    users.chain(links).chain([Caller::Unsigned, Caller::Stranger, Caller::Replica, Caller::Forger]).collect()
}

/// Returns true if the rules let this caller learn the difference between the response with the
/// room and the response without it. Every exception to G12 must be listed here.
fn is_allowed(room: usize, caller: Caller, query: &ChatQuestion, [with, without]: [&Answer; 2]) -> bool {
    let is_owner = room != DIRECT && caller == Caller::User(owner(room));
    match (query, code(with), code(without)) {
        // G11, G24, G33: the holder of a link sees the room's name, title and encryption status.
        (ChatQuestion::Ticket { .. } | ChatQuestion::Titles { .. } | ChatQuestion::Seals { .. }, ..)
            if caller == Caller::Link(room) =>
        {
            true
        }
        // G33: the holder of a link may ask whether a user name is taken.
        (ChatQuestion::IdentityByName { .. }, with, _) if caller == Caller::Link(room) => with.is_err(),
        // G34: a replica looks up a link's room and a message's blob for its HTTP clients.
        (ChatQuestion::Ticket { .. } | ChatQuestion::MessageBlob { .. }, ..) if caller == Caller::Replica => {
            true
        }
        // G70: a replica's owner sees each user's storage, which names no room.
        (ChatQuestion::Usage {}, ..) if caller == Caller::Replica => true,
        // Anybody with a link's public key sees its state, but neither its room nor its creator.
        (_, Ok(ChatAnswer::Ticket { ticket }), _) => ticket.room.is_none() && ticket.by.is_none(),
        // The used storage is the sum over all rooms.
        (_, Ok(with), Ok(ChatAnswer::Storage { quota, used, capacities })) => {
            with == ChatAnswer::Storage { quota, used: used + BLOB_BYTES, capacities }
        }
        // G9: an owner who has left still owns the room, and sees it in the list.
        (ChatQuestion::Rooms { .. }, ..) if is_owner => true,
        _ => false,
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 48, failure_persistence: None, ..ProptestConfig::default() })]

    // G12
    // Faults: F-W10, F-W12, F-K14
    #[test]
    #[ignore = "slow"]
    fn every_query_answers_a_non_member_as_if_the_private_room_did_not_exist(
        steps in prop::collection::vec(step(), 0..60),
        room in 0..=DIRECT,
        page in page(),
    ) {
        // Encryption is random, so an encrypted room would differ between the two histories.
        let omitted = if room == ENCRYPTED { &[][..] } else { &[ENCRYPTED] };
        let history = History::play(&steps, omitted);
        let other = History::play(&steps, &[omitted, &[room]].concat());
        let target = history.targets[room].as_ref().unwrap();
        for caller in non_members(&history, room) {
            for query in every_kind(target, &page, caller.public_key()) {
                let bytes = caller.wrap(&query, target);
                let with = history.town.sandbox.query(&bytes);
                let without = other.town.sandbox.query(&bytes);
                prop_assert!(
                    with == without || is_allowed(room, caller, &query, [&with, &without]),
                    "{:?} learns {:?} instead of {:?} from {:?}", caller, code(&with), code(&without), query
                );
            }
        }
    }
}

/// The comparison above would prove nothing about a query that finds nothing for a member either.
#[test]
fn every_query_about_rooms_shows_a_member_that_the_room_exists() {
    let history = History::play(&[], &[]);
    let other = History::play(&[], &[ENCRYPTED]);
    let target = history.targets[ENCRYPTED].as_ref().unwrap();
    let caller = Caller::User(owner(ENCRYPTED));
    let mut informative = BTreeSet::new();
    let queries = every_kind(target, &Page::default(), caller.public_key());
    for query in &queries {
        let bytes = caller.wrap(query, target);
        let with = history.town.sandbox.query(&bytes);
        if code(&with).is_ok() && with != other.town.sandbox.query(&bytes) {
            informative.insert(kind(query));
        }
    }
    for query in &queries {
        let is_about_rooms = !matches!(
            query,
            ChatQuestion::Identity { .. }
                | ChatQuestion::IdentityByName { .. }
                | ChatQuestion::Rules {}
                | ChatQuestion::Directory { .. }
                | ChatQuestion::Seats {}
                | ChatQuestion::Devices { .. }
                | ChatQuestion::MyDevices {}
                | ChatQuestion::Offer { .. }
                | ChatQuestion::UsersOfKeys { .. }
                | ChatQuestion::Usage {}
                | ChatQuestion::Profiles { .. }
                | ChatQuestion::Picture { .. }
                | ChatQuestion::Twins {}
                | ChatQuestion::Signed { .. }
                | ChatQuestion::Vouched { .. }
        );
        assert_eq!(informative.contains(&kind(query)), is_about_rooms, "{query:?}");
    }
}
