//! Checks that released rules never change. Seeded random operations and queries run against each
//! rules version, and the responses and the state must have the digests that the release produced.
//! This file has versions 1 to 3, and `released_features.rs` has the later ones.

use super::town::{DAY_US, Town, approval_of, committee, person, use_rules_of};
use outvote_chat::{
    Access, ChatOperation, ChatQuestion, Content, Opens, ReadMark, Restriction, Role, direct_name,
};
use outvote_sdk::protocol::{Blob, BoundedVec, WallTime, encode};
use outvote_sdk::unstable::statements::Members;
use outvote_sdk::{Answer, Digest, PublicKey};
use std::collections::BTreeSet;

/// The results of 23a3914d for the same random draws, by rules version. A release adds a line and
/// changes none.
const RELEASED: [&str; 3] = [
    "9a436cae1fc064a25babd2a50fc7c5718ad319d97d85d391ea7e7bd22fc957a4",
    "fc9bccfd2a04d767469f6e3af1ac1f1935e5c3b5b010ede97c6213eb8bc52d5c",
    "61c2023c86130cd425b010069b2dacb35136f4f993ab97662d7cc406a17aeca4",
];
const CHATS: u64 = 12;
const OPERATIONS: usize = 700;
const PEOPLE: u64 = 5;

/// Draws that are the same on every machine, with every version of every crate.
pub(super) struct Draws(Digest);

impl Draws {
    pub(super) fn below(&mut self, end: u64) -> u64 {
        self.0 = Digest::of(&self.0.0);
        u64::from_le_bytes(self.0.0[..8].try_into().unwrap()) % end
    }

    pub(super) fn one_of<T: Copy>(&mut self, all: &[T]) -> T {
        all[usize::try_from(self.below(all.len() as u64)).unwrap()]
    }

    pub(super) fn number(&mut self, end: u64) -> u8 {
        u8::try_from(self.below(end)).unwrap()
    }
}

pub(super) struct Run {
    pub(super) town: Town,
    pub(super) draws: Draws,
    pub(super) people: Vec<PublicKey>,
}

impl Run {
    pub(super) fn new(town: Town, seed: u64) -> Self {
        let people = (1..=PEOPLE).map(|number| person(u8::try_from(number).unwrap()).public_key()).collect();
        Self { town, draws: Draws(Digest::of(&seed.to_le_bytes())), people }
    }

    /// Returns all rows of the state.
    pub(super) fn rows(&self) -> Answer {
        Answer::done(self.town.sandbox.read(|state| encode(&state.prefix(&[], 100_000))))
    }

    pub(super) fn person(&mut self) -> PublicKey {
        self.draws.one_of(&self.people)
    }

    pub(super) fn link(&mut self) -> PublicKey {
        PublicKey([self.draws.number(40); 32])
    }

    pub(super) fn name(&mut self) -> String {
        self.draws.one_of(&["ada", "ben", "cy", "dee", "eve", "fay", "e\u{301}", "é", ""]).into()
    }

    pub(super) fn room(&mut self) -> String {
        match self.draws.one_of(&["attic", "attic", "attic", "attic", "lobby", "e\u{301}", "é", "@"]) {
            "@" => direct_name(&self.person(), &self.people[0]),
            room => room.into(),
        }
    }

    pub(super) fn until(&mut self) -> WallTime {
        WallTime(self.town.sandbox.context.time.0 + self.draws.one_of(&[0, 5, DAY_US, 50 * DAY_US]))
    }

    fn content(&mut self) -> Vec<u8> {
        let index = self.draws.below(30);
        match self.draws.below(5) {
            0 | 1 => Content::Edit { index, text: self.name() }.encode(),
            2 => Content::Reaction { index, symbol: "!".into(), is_on: true }.encode(),
            3 => vec![self.draws.number(256)],
            _ => Content::text(self.name()).encode(),
        }
    }

    pub(super) fn operation(&mut self) -> ChatOperation {
        let room = self.room();
        let person = self.person();
        let file = Digest([self.draws.number(2); 32]);
        match self.draws.below(24) {
            0 => ChatOperation::Register { name: self.name() },
            1 => {
                let access = if room == "lobby" { Access::Public } else { Access::InviteOnly };
                ChatOperation::CreateRoom { room, access }
            }
            2 => ChatOperation::Join { room },
            3 => ChatOperation::Leave { room },
            4..7 => ChatOperation::Invite { room, member: person },
            7 => ChatOperation::Remove { room, member: person },
            8 => ChatOperation::Post { room, text: self.name() },
            9 | 10 => {
                let opens = Opens::room(room, self.draws.number(3).into());
                ChatOperation::CreateTicket {
                    key: self.link(),
                    opens,
                    until: self.until(),
                    label: self.name(),
                }
            }
            11 => ChatOperation::RedeemTicket {
                name: self.name(),
                encryption_key: [0; 32],
                previous: Digest::ZERO,
            },
            12 => ChatOperation::Revoke { key: self.link() },
            13 => ChatOperation::OpenDirect { person },
            14 => ChatOperation::HideMessage { room, index: self.draws.below(30) },
            15 | 16 => {
                let content = Blob::new(self.content()).unwrap();
                ChatOperation::PostContent { room, notify: BoundedVec::truncated(vec![person]), content }
            }
            17 => {
                let size = self.draws.number(3);
                let data = Blob::new(vec![7; size.into()]).unwrap();
                ChatOperation::PutPiece { room, file, size: size.into(), number: 0, data }
            }
            18 => ChatOperation::DropFile { room, author: person, file },
            19 | 20 => {
                let role = self.draws.one_of(&[Role::Member, Role::Moderator, Role::Moderator, Role::Owner]);
                ChatOperation::SetRole { room, person, role }
            }
            21 => {
                let what = self.draws.one_of(&[Restriction::Mute, Restriction::Ban]);
                ChatOperation::Restrict { room, person, what, until: self.until() }
            }
            _ => ChatOperation::ClaimRoom { room },
        }
    }

    pub(super) fn query(&mut self) -> ChatQuestion {
        let room = self.room();
        let reader = Some(self.person());
        let query = match self.draws.below(10) {
            0 => ChatQuestion::Rooms { as_key: reader, after: None, limit: 0 },
            1 => ChatQuestion::Members { room, reader, after: None, limit: 0 },
            2 => ChatQuestion::History { room, before: None, after: None, limit: 9, reader },
            3 => ChatQuestion::IdentityByName { name: self.name() },
            4 => {
                let seen = BoundedVec::truncated(vec![ReadMark { room, next: 1 }]);
                ChatQuestion::MyRooms { seen, limit: 0 }
            }
            5 => ChatQuestion::Entries { room, before: None, after: None, limit: 9 },
            6 => ChatQuestion::People { room, after: None, limit: 0 },
            7 => ChatQuestion::Tickets { room },
            8 => ChatQuestion::Ticket { key: self.link() },
            _ => ChatQuestion::Rules {},
        };
        match self.draws.number(PEOPLE + 2) {
            0 | 1 => query,
            signer => {
                query.signed(&person(signer - 1), &Members::of(&committee()).clients, WallTime(u64::MAX))
            }
        }
    }

    /// Plays the rules that hold, and gives all that they said and wrote. `done` gathers the
    /// numbers of the operations that were not refused.
    fn play(&mut self, done: &mut BTreeSet<u8>) -> Vec<u8> {
        let mut said = Vec::new();
        for step in 0..OPERATIONS {
            if self.draws.below(12) == 0 {
                self.town.sandbox.context.time.0 +=
                    self.draws.one_of(&[61_000_000, DAY_US, 8 * DAY_US, 32 * DAY_US]);
            }
            let session = self.person();
            let operation = self.operation();
            let is_by_link = matches!(operation, ChatOperation::RedeemTicket { .. });
            let author = if is_by_link { self.link() } else { session };
            let bytes = operation.encode();
            let answer = self.town.sandbox.apply_in(session, author, &bytes);
            done.extend(matches!(answer, Answer::Done(_)).then_some(bytes[0]));
            said.extend(encode(&answer));
            if step % 10 == 9 {
                let query = self.query().encode();
                said.extend(encode(&[self.town.sandbox.query(&query), self.rows()]));
                said = Digest::of(&said).0.to_vec();
            }
        }
        said
    }
}

// G3
#[test]
fn released_rules_produce_unchanged_results_and_state() {
    let mut said = RELEASED.map(|_| Vec::new());
    let mut done = BTreeSet::new();
    for seed in 0..CHATS {
        let mut run = Run::new(Town::before(), seed);
        for (version, said) in (1..).zip(&mut said) {
            let approvals = (0..4).map(|id| approval_of(version, id, WallTime(0))).collect();
            let begun = run.town.sandbox.apply(run.people[0], &use_rules_of(version, approvals).encode());
            assert_eq!(matches!(begun, Answer::Done(_)), version > 1);
            // Some chats are still empty when newer rules begin.
            if u64::from(version) > seed % 3 {
                said.extend(run.play(&mut done));
            }
        }
    }
    assert_eq!(Vec::from_iter(done), [0, 1, 2, 3, 4, 5, 6, 9, 10, 12, 19, 20, 21, 22, 23, 24, 25, 26]);
    assert_eq!(said.map(|said| Digest::of(&said).to_hex()), RELEASED);
}
