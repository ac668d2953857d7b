//! Test fixture: a chat with the newest rules and a committee of four, without a cluster.
#![allow(dead_code, unreachable_pub, reason = "each test file uses its own part of this")]

use outvote_chat::{
    Access, Chat, ChatAnswer, ChatError, ChatOperation, ChatQuestion, Content, EntryView, GivenApproval,
    Invitation, NEWEST_RULES, Opens, Registration, Restriction, RoomSummary, owner_link_statement,
    rules_statement,
};
use outvote_sdk::application::Sandbox;
use outvote_sdk::committee::{Committee, Epoch, Member, Parameters, ReplicaId};
use outvote_sdk::protocol::{Blob, BoundedVec, WallTime};
use outvote_sdk::unstable::statements::{Approval, Members, sign_approval};
use outvote_sdk::{Answer, Digest, KeyPair, Mode, PublicKey};

pub const DAY_US: u64 = 24 * 3600 * 1_000_000;

/// A member's keys, the same in every test.
pub fn member(id: u16) -> KeyPair {
    KeyPair::from_seed([u8::try_from(id).unwrap() + 100; 32])
}

pub fn committee() -> Committee {
    let members = (0..4).map(|id| {
        let link_key = KeyPair::from_seed([u8::try_from(id).unwrap() + 200; 32]).public_key();
        Member { consensus_key: member(id).public_key(), link_key }
    });
    Committee {
        genesis_salt: [7; 32],
        epoch: Epoch(0),
        mode: Mode::Byzantine,
        demo: false,
        parameters: Parameters::default(),
        members: BoundedVec::new(members.collect()).unwrap(),
    }
}

/// A member's approval of the second rules.
pub fn approval(id: u16, time: WallTime) -> GivenApproval {
    approval_of(2, id, time)
}

pub fn approval_of(version: u16, id: u16, time: WallTime) -> GivenApproval {
    let statement = rules_statement(version, Registration::of(version, &committee()));
    let approval = Approval { replica: ReplicaId(id), time, statement };
    sign_approval(&member(id), &committee().domain(), approval).into()
}

pub fn use_rules(approvals: Vec<GivenApproval>) -> ChatOperation {
    use_rules_of(2, approvals)
}

pub fn use_rules_of(version: u16, approvals: Vec<GivenApproval>) -> ChatOperation {
    let approvals = BoundedVec::new(approvals).unwrap();
    ChatOperation::UseRules { version, registration: Registration::of(version, &committee()), approvals }
}

/// Somebody with a key.
pub fn person(number: u8) -> KeyPair {
    KeyPair::from_seed([number; 32])
}

pub struct Town {
    pub sandbox: Sandbox<Chat>,
    pub committee: Committee,
    pub ada: KeyPair,
    pub ben: KeyPair,
    pub eve: KeyPair,
}

impl Town {
    /// The first rules hold, and nobody is here.
    pub fn before() -> Self {
        Self::of(committee())
    }

    /// Nobody is here, and the rules hold that this committee names.
    pub fn of(committee: Committee) -> Self {
        let sandbox = Sandbox::new(Chat).with_members(Members::of(&committee));
        Self { sandbox, committee, ada: person(1), ben: person(2), eve: person(3) }
    }

    /// All members can follow: the newest rules hold.
    pub fn upgrade(&mut self) {
        self.upgrade_through(2..=NEWEST_RULES);
    }

    pub fn upgrade_through(&mut self, versions: std::ops::RangeInclusive<u16>) {
        for version in versions {
            let approvals = (0..4).map(|id| approval_of(version, id, WallTime(0))).collect();
            let switched = self.act(&person(99), &use_rules_of(version, approvals));
            assert_eq!(switched, Ok(ChatAnswer::RulesUsed { version }));
        }
    }

    /// Ada came first and owns the lobby and the closed room `attic`, Ben and Eve have their names.
    pub fn new() -> Self {
        Self::with_rules(NEWEST_RULES)
    }

    /// The same under these rules.
    pub fn with_rules(version: u16) -> Self {
        let mut town = Self::before();
        town.upgrade_through(2..=version);
        for (keys, name) in [(person(1), "ada"), (person(2), "ben"), (person(3), "eve")] {
            town.register(&keys, name).unwrap();
        }
        town.create(&person(1), "attic", Access::InviteOnly).unwrap();
        town
    }

    pub fn act(&mut self, who: &KeyPair, operation: &ChatOperation) -> Result<ChatAnswer, String> {
        let answer = self.sandbox.apply(who.public_key(), &operation.encode());
        code(&operation.completed(&who.public_key(), &answer))
    }

    /// What is open to everybody in the chat: where that takes a signature, a machine asks.
    pub fn ask(&self, query: &ChatQuestion) -> Result<ChatAnswer, String> {
        match self.ask_as_stranger(query) {
            Err(code) if code == "invitation-needed" && !matches!(query, ChatQuestion::Signed { .. }) => {
                let time = self.sandbox.context.time;
                self.ask_as_stranger(
                    &query.vouched(|statement| Some(self.approval(0, time, statement))).unwrap(),
                )
            }
            answer => answer,
        }
    }

    pub fn ask_as_stranger(&self, query: &ChatQuestion) -> Result<ChatAnswer, String> {
        code(&self.sandbox.query(&query.encode()))
    }

    /// A member's signature under a statement.
    pub fn approval(&self, id: u16, time: WallTime, statement: Digest) -> GivenApproval {
        sign_approval(
            &member(id),
            &self.committee.domain(),
            Approval { replica: ReplicaId(id), time, statement },
        )
        .into()
    }

    /// This member makes the link for its owner.
    pub fn create_owner_link(&mut self, id: u16) -> KeyPair {
        self.renew_owner_link(id, 0).unwrap()
    }

    /// Lets this replica register its owner link with this number.
    pub fn renew_owner_link(&mut self, id: u16, number: u32) -> Result<KeyPair, String> {
        let link = Invitation::nth_of_machine(self.committee.cluster_id(), &member(id), number).ticket;
        let key = link.public_key();
        let approval = self.approval(id, WallTime(0), owner_link_statement(&key));
        self.act(&link, &ChatOperation::OpenSeat { key, approval })?;
        Ok(link)
    }

    /// Comes in by a link, under this name unless the key has one.
    pub fn come_by(&mut self, link: &KeyPair, who: &KeyPair, name: &str) -> Result<ChatAnswer, String> {
        let operation = ChatOperation::RedeemTicket {
            name: name.into(),
            encryption_key: [0; 32],
            previous: Digest::ZERO,
        };
        let answer = self.sandbox.apply_in(who.public_key(), link.public_key(), &operation.encode());
        code(&operation.completed(&who.public_key(), &answer))
    }

    /// A new link for one person into the lobby, by its owner.
    fn link_to_lobby(&mut self) -> KeyPair {
        let Ok(ChatAnswer::Room { room }) = self.ask(&ChatQuestion::Room { room: "lobby".into() }) else {
            panic!("there is a lobby")
        };
        let link = KeyPair::from_seed(Digest::of(&self.sandbox.context.sequence.0.to_le_bytes()).0);
        let key = link.public_key();
        let opens = Opens::room("lobby".into(), 1);
        let operation =
            ChatOperation::CreateTicket { key, opens, until: WallTime(u64::MAX), label: String::new() };
        code(&self.sandbox.apply(room.owner, &operation.encode())).unwrap();
        link
    }

    /// Asks with a signature of this person's.
    pub fn ask_as(&self, who: &KeyPair, query: &ChatQuestion) -> Result<ChatAnswer, String> {
        let clients = Members::of(&self.committee).clients;
        self.ask(&query.signed(who, &clients, self.sandbox.context.time))
    }

    /// So much later something happens.
    pub fn wait(&mut self, us: u64) {
        self.sandbox.context.time.0 += us;
    }

    /// Takes a name, and is in no room. Where that needs a link, the first four own the machines,
    /// and the lobby's owner invites the others.
    pub fn register(&mut self, who: &KeyPair, name: &str) -> Result<ChatAnswer, String> {
        match self.act(who, &ChatOperation::Register { name: name.into() }) {
            Err(code) if code == "invitation-needed" => {}
            answer => return answer,
        }
        if self.ask(&ChatQuestion::Identity { key: who.public_key() }).is_ok() {
            return Err("already-registered".into());
        }
        let Ok(ChatAnswer::Seats { seats: owners }) = self.ask(&ChatQuestion::Seats {}) else {
            panic!("there are seats")
        };
        let free = owners.iter().find(|view| view.owner.is_none());
        let link = match free {
            // An upgrade to rules version 11 may have withdrawn the first link.
            Some(view) => {
                self.renew_owner_link(view.replica, 0).or_else(|_| self.renew_owner_link(view.replica, 1))?
            }
            None => self.link_to_lobby(),
        };
        self.come_by(&link, who, name)?;
        if free.is_none() {
            self.act(who, &ChatOperation::Leave { room: "lobby".into() })?;
        }
        Ok(ChatAnswer::Registered { name: outvote_chat::composed(name) })
    }

    pub fn create(&mut self, who: &KeyPair, room: &str, access: Access) -> Result<ChatAnswer, String> {
        self.act(who, &ChatOperation::CreateRoom { room: room.into(), access })
    }

    pub fn join(&mut self, who: &KeyPair, room: &str) -> Result<ChatAnswer, String> {
        self.act(who, &ChatOperation::Join { room: room.into() })
    }

    pub fn invite(&mut self, who: &KeyPair, room: &str, whom: &KeyPair) -> Result<ChatAnswer, String> {
        self.act(who, &ChatOperation::Invite { room: room.into(), member: whom.public_key() })
    }

    pub fn remove(&mut self, who: &KeyPair, room: &str, whom: &KeyPair) -> Result<ChatAnswer, String> {
        self.act(who, &ChatOperation::Remove { room: room.into(), member: whom.public_key() })
    }

    pub fn leave(&mut self, who: &KeyPair, room: &str) -> Result<ChatAnswer, String> {
        self.act(who, &ChatOperation::Leave { room: room.into() })
    }

    /// Bans a user for a day.
    pub fn ban(&mut self, who: &KeyPair, room: &str, whom: &KeyPair) -> Result<ChatAnswer, String> {
        let until = WallTime(self.sandbox.context.time.0 + DAY_US);
        let person = whom.public_key();
        self.act(who, &ChatOperation::Restrict { room: room.into(), person, what: Restriction::Ban, until })
    }

    /// Creates a link to an unencrypted room, which admits many people and never expires.
    pub fn link(&mut self, who: &KeyPair, room: &str) -> Result<KeyPair, String> {
        let link = KeyPair::from_seed(Digest::of_canonical(&(room, self.sandbox.context.sequence.0)).0);
        let key = link.public_key();
        let opens = Opens::room(room.into(), 100);
        let until = WallTime(u64::MAX);
        self.act(who, &ChatOperation::CreateTicket { key, opens, until, label: String::new() })?;
        Ok(link)
    }

    /// Replaces the last replica with one that has another key.
    pub fn replace_last_replica(mut self) -> Self {
        let mut members = self.committee.members.into_inner();
        members[3].consensus_key = member(77).public_key();
        self.committee =
            Committee { epoch: Epoch(1), members: BoundedVec::truncated(members), ..committee() };
        self.sandbox = self.sandbox.with_members(Members::of(&self.committee));
        self
    }

    pub fn say(&mut self, who: &KeyPair, room: &str, content: &Content) -> Result<ChatAnswer, String> {
        self.say_to(who, room, content, &[])
    }

    pub fn say_to(
        &mut self,
        who: &KeyPair,
        room: &str,
        content: &Content,
        notify: &[PublicKey],
    ) -> Result<ChatAnswer, String> {
        let notify = BoundedVec::new(notify.to_vec()).unwrap();
        let content = Blob::new(content.encode()).unwrap();
        self.act(who, &ChatOperation::PostContent { room: room.into(), notify, content })
    }

    pub fn hide(&mut self, who: &KeyPair, room: &str, index: u64) -> Result<ChatAnswer, String> {
        self.act(who, &ChatOperation::HideMessage { room: room.into(), index })
    }

    pub fn entries(&self, who: &KeyPair, room: &str) -> Result<Vec<EntryView>, String> {
        let query = ChatQuestion::Entries { room: room.into(), before: None, after: None, limit: 0 };
        match self.ask_as(who, &query)? {
            ChatAnswer::Entries { entries, .. } => Ok(entries),
            other => panic!("entries are expected, not {other:?}"),
        }
    }

    pub fn rooms(&self, who: &KeyPair, seen: &[(&str, u64)]) -> Vec<RoomSummary> {
        let seen =
            seen.iter().map(|(room, next)| outvote_chat::ReadMark { room: (*room).into(), next: *next });
        let seen = BoundedVec::new(seen.collect()).unwrap();
        match self.ask_as(who, &ChatQuestion::MyRooms { seen, limit: 0 }) {
            Ok(ChatAnswer::MyRooms { rooms, .. }) => rooms,
            other => panic!("rooms are expected, not {other:?}"),
        }
    }
}

pub fn text(text: &str) -> Content {
    Content::text(text)
}

pub fn code(answer: &Answer) -> Result<ChatAnswer, String> {
    ChatAnswer::parse(answer).map_err(code_of)
}

fn code_of(error: ChatError) -> String {
    match error {
        ChatError::Refused { code, .. } => code,
        ChatError::Foreign(error) => panic!("the chat answers in its own words: {error}"),
    }
}

pub fn refused<T: std::fmt::Debug>(answer: Result<T, String>) -> String {
    answer.expect_err("a refusal is expected")
}
