//! Checks that no query reveals a private room's contents to anybody but its members. This file
//! has the random steps, and the tests of rules version 1, which trusts a query's claimed reader.

mod history;
mod newest_rules;
mod queries;

use crate::common::{ADA, Town};
use outvote_chat::{Access, ChatAnswer, ChatOperation, ChatQuestion};
use outvote_sdk::protocol::Sequence;
use outvote_sdk::{Answer, PublicKey};
use proptest::prelude::*;
use queries::{Page, Target, edge, every_kind};
use std::collections::{BTreeMap, BTreeSet};

/// Names that begin each other, and one that sorts between: ranges must not run from one room into
/// the next.
const ROOMS: [&str; 4] = ["attic", "attic!", "atti", "atticA"];
const PEOPLE: u8 = 5;
/// Stands in whatever is said, with the number of its room.
const SECRET: &str = "the secret of ";

fn key(number: u8) -> PublicKey {
    PublicKey([number; 32])
}

/// One step in the history of some private rooms.
#[derive(Clone, Debug)]
enum Step {
    Invite(u8, usize, u8),
    Remove(u8, usize, u8),
    Leave(u8, usize),
    Join(u8, usize),
    Post(u8, usize),
}

impl Step {
    fn room(&self) -> usize {
        match *self {
            Self::Invite(_, room, _) | Self::Remove(_, room, _) => room,
            Self::Leave(_, room) | Self::Join(_, room) | Self::Post(_, room) => room,
        }
    }
}

fn step() -> impl Strategy<Value = Step> {
    let who = || 0..PEOPLE;
    let room = || 0..ROOMS.len();
    prop_oneof![
        3 => (who(), room(), who()).prop_map(|(by, room, whom)| Step::Invite(by, room, whom)),
        2 => (who(), room(), who()).prop_map(|(by, room, whom)| Step::Remove(by, room, whom)),
        1 => (who(), room()).prop_map(|(by, room)| Step::Leave(by, room)),
        1 => (who(), room()).prop_map(|(by, room)| Step::Join(by, room)),
        4 => (who(), room()).prop_map(|(by, room)| Step::Post(by, room)),
    ]
}

fn query() -> impl Strategy<Value = ChatQuestion> {
    let room = || {
        prop_oneof![
            6 => prop::sample::select(ROOMS.to_vec()).prop_map(str::to_string),
            1 => any::<String>(),
        ]
    };
    let reader = || prop::option::of((0..PEOPLE + 1).prop_map(key));
    let limit = || prop_oneof![Just(0), Just(1), Just(u32::MAX), any::<u32>()];
    prop_oneof![
        4 => (room(), prop::option::of(edge()), prop::option::of(edge()), limit(), reader()).prop_map(
            |(room, before, after, limit, reader)| ChatQuestion::History { room, before, after, limit, reader }
        ),
        2 => (room(), reader(), reader(), limit())
            .prop_map(|(room, reader, after, limit)| ChatQuestion::Members { room, reader, after, limit }),
        2 => (reader(), prop::option::of(room()), limit())
            .prop_map(|(as_key, after, limit)| ChatQuestion::Rooms { as_key, after, limit }),
        1 => room().prop_map(|room| ChatQuestion::Room { room }),
        1 => room().prop_map(|room| ChatQuestion::Head { room }),
        1 => (room(), edge()).prop_map(|(room, at)| ChatQuestion::IndexAt { room, sequence: Sequence(at) }),
        1 => (0..PEOPLE + 1).prop_map(|who| ChatQuestion::Identity { key: key(who) }),
        1 => any::<String>().prop_map(|name| ChatQuestion::IdentityByName { name }),
    ]
}

/// Who is in which room, counted without the state machine. Each room's owner is the person of its
/// number.
struct Register(BTreeMap<usize, BTreeSet<u8>>);

impl Register {
    fn new() -> Self {
        Self((0..ROOMS.len()).map(|room| (room, BTreeSet::from([owner(room)]))).collect())
    }

    fn is_in(&self, room: usize, who: u8) -> bool {
        self.0[&room].contains(&who)
    }

    fn take(&mut self, step: &Step) {
        match *step {
            Step::Invite(by, room, whom) if by == owner(room) => drop(self.room(room).insert(whom)),
            Step::Remove(by, room, whom) if by == owner(room) => drop(self.room(room).remove(&whom)),
            Step::Leave(by, room) => drop(self.room(room).remove(&by)),
            // No user joins a private room uninvited. An owner counts as having invited themselves.
            _ => {}
        }
    }

    fn room(&mut self, room: usize) -> &mut BTreeSet<u8> {
        self.0.entry(room).or_default()
    }
}

fn owner(room: usize) -> u8 {
    u8::try_from(room).unwrap()
}

fn does(town: &mut Town, step: &Step) -> Result<ChatAnswer, String> {
    let name = |room: usize| ROOMS[room].to_string();
    let (by, operation) = match *step {
        Step::Invite(by, room, whom) => (by, ChatOperation::Invite { room: name(room), member: key(whom) }),
        Step::Remove(by, room, whom) => (by, ChatOperation::Remove { room: name(room), member: key(whom) }),
        Step::Leave(by, room) => (by, ChatOperation::Leave { room: name(room) }),
        Step::Join(by, room) => (by, ChatOperation::Join { room: name(room) }),
        Step::Post(by, room) => {
            (by, ChatOperation::Post { room: name(room), text: format!("{SECRET}{room}.") })
        }
    };
    town.act(key(by), &operation)
}

fn reader_of(query: &ChatQuestion) -> Option<PublicKey> {
    match query {
        ChatQuestion::History { reader, .. } | ChatQuestion::Members { reader, .. } => *reader,
        ChatQuestion::Rooms { as_key, .. } => *as_key,
        _ => None,
    }
}

/// The rooms about which a response reveals private data: their messages, members or existence.
fn tells_of(query: &ChatQuestion, answer: &Answer) -> Vec<usize> {
    let Answer::Done(bytes) = answer else { return Vec::new() };
    let text = String::from_utf8_lossy(bytes.as_ref()).into_owned();
    let mut told: Vec<usize> =
        (0..ROOMS.len()).filter(|room| text.contains(&format!("{SECRET}{room}."))).collect();
    let named = |name: &str| ROOMS.iter().position(|room| *room == name);
    match (query, ChatAnswer::parse(answer)) {
        (ChatQuestion::Members { room, .. }, Ok(ChatAnswer::Members { members, .. }))
            if !members.is_empty() =>
        {
            told.extend(named(room));
        }
        (_, Ok(ChatAnswer::Rooms { rooms, .. })) => {
            told.extend(rooms.iter().filter_map(|room| named(&room.room)))
        }
        _ => {}
    }
    told
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 256, failure_persistence: None, ..ProptestConfig::default() })]

    // Faults: F-W10, F-W12, F-K14
    #[test]
    fn no_query_reveals_a_private_room_to_a_non_member(
        steps in prop::collection::vec(step(), 0..60),
        queries in prop::collection::vec(query(), 1..40),
    ) {
        let mut town = Town::empty();
        let mut register = Register::new();
        for number in 0..PEOPLE {
            town.register(key(number), &format!("person {number}")).unwrap();
        }
        for (room, name) in ROOMS.iter().enumerate() {
            town.create(key(owner(room)), name, Access::InviteOnly).unwrap();
        }
        for step in &steps {
            let done = does(&mut town, step);
            if let Step::Post(by, room) = *step {
                prop_assert_eq!(done.is_ok(), register.is_in(room, by), "{:?}: {:?}", step, done);
            }
            register.take(step);
        }
        for query in &queries {
            let answer = town.0.query(&query.encode());
            let reader = reader_of(query);
            for room in tells_of(query, &answer) {
                let may_know = (0..PEOPLE).any(|who| reader == Some(key(who)) && register.is_in(room, who))
                    // An owner who left sees the room in the list, and may come back.
                    || matches!(query, ChatQuestion::Rooms { .. }) && reader == Some(key(owner(room)));
                prop_assert!(may_know, "{:?} tells of {:?}", query, ROOMS[room]);
            }
        }
        // The check is not there because nothing is ever told.
        for (room, name) in ROOMS.iter().enumerate() {
            for who in (0..PEOPLE).filter(|who| register.is_in(room, *who)) {
                prop_assert!(town.history(name, Some(key(who))).is_ok());
            }
        }
    }
}

/// The search above therefore needs only the first eight kinds of query.
#[test]
fn the_first_rules_reject_every_later_kind_of_query() {
    let town = Town::new();
    let target = Target { room: "attic".into(), creator: ADA, ..Target::default() };
    for query in every_kind(&target, &Page::default(), None) {
        let is_rejected = town.ask(&query) == Err("bad-operation".into());
        assert_eq!(is_rejected, queries::kind(&query) >= 8, "{query:?}");
    }
}
