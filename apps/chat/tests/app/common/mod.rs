//! Test fixture: the chat's state machine without a cluster, and helpers that build its operations.
#![allow(dead_code, unreachable_pub, reason = "each test file uses its own part of this")]

use crate::rules::town::code;
use outvote_chat::{Access, Chat, ChatAnswer, ChatOperation, ChatQuestion, MessageView};
use outvote_sdk::application::Sandbox;
use outvote_sdk::protocol::Domain;
use outvote_sdk::unstable::statements::Topic;
use outvote_sdk::{Digest, PublicKey};

pub const ADA: PublicKey = PublicKey([1; 32]);
pub const BOB: PublicKey = PublicKey([2; 32]);
pub const EVE: PublicKey = PublicKey([3; 32]);

pub struct Town(pub Sandbox<Chat>);

impl Town {
    /// Nobody is here yet.
    pub fn empty() -> Self {
        Self(Sandbox::new(Chat))
    }

    /// Ada, Bob and Eve have their names, Ada has opened `lobby` for everybody and `attic` for
    /// members.
    pub fn new() -> Self {
        let mut town = Self::empty();
        for (key, name) in [(ADA, "ada"), (BOB, "bob"), (EVE, "eve")] {
            town.register(key, name).unwrap();
        }
        town.create(ADA, "lobby", Access::Public).unwrap();
        town.create(ADA, "attic", Access::InviteOnly).unwrap();
        town
    }

    pub fn act(&mut self, who: PublicKey, operation: &ChatOperation) -> Result<ChatAnswer, String> {
        code(&self.0.apply(who, &operation.encode()))
    }

    pub fn ask(&self, query: &ChatQuestion) -> Result<ChatAnswer, String> {
        code(&self.0.query(&query.encode()))
    }

    pub fn register(&mut self, who: PublicKey, name: &str) -> Result<ChatAnswer, String> {
        self.act(who, &ChatOperation::Register { name: name.into() })
    }

    pub fn create(&mut self, who: PublicKey, room: &str, access: Access) -> Result<ChatAnswer, String> {
        self.act(who, &ChatOperation::CreateRoom { room: room.into(), access })
    }

    pub fn join(&mut self, who: PublicKey, room: &str) -> Result<ChatAnswer, String> {
        self.act(who, &ChatOperation::Join { room: room.into() })
    }

    pub fn leave(&mut self, who: PublicKey, room: &str) -> Result<ChatAnswer, String> {
        self.act(who, &ChatOperation::Leave { room: room.into() })
    }

    pub fn invite(&mut self, who: PublicKey, room: &str, member: PublicKey) -> Result<ChatAnswer, String> {
        self.act(who, &ChatOperation::Invite { room: room.into(), member })
    }

    pub fn remove(&mut self, who: PublicKey, room: &str, member: PublicKey) -> Result<ChatAnswer, String> {
        self.act(who, &ChatOperation::Remove { room: room.into(), member })
    }

    pub fn post(&mut self, who: PublicKey, room: &str, text: &str) -> Result<ChatAnswer, String> {
        self.act(who, &ChatOperation::Post { room: room.into(), text: text.into() })
    }

    pub fn history(&self, room: &str, reader: Option<PublicKey>) -> Result<Vec<MessageView>, String> {
        self.page(room, None, None, 0, reader)
    }

    pub fn page(
        &self,
        room: &str,
        before: Option<u64>,
        after: Option<u64>,
        limit: u32,
        reader: Option<PublicKey>,
    ) -> Result<Vec<MessageView>, String> {
        let query = ChatQuestion::History { room: room.into(), before, after, limit, reader };
        match self.ask(&query)? {
            ChatAnswer::History { messages, .. } => Ok(messages),
            other => panic!("a history is expected, not {other:?}"),
        }
    }

    pub fn members(&self, room: &str, reader: Option<PublicKey>) -> Result<Vec<String>, String> {
        let query = ChatQuestion::Members { room: room.into(), reader, after: None, limit: 0 };
        match self.ask(&query)? {
            ChatAnswer::Members { members, .. } => {
                Ok(members.into_iter().map(|member| member.name).collect())
            }
            other => panic!("members are expected, not {other:?}"),
        }
    }

    pub fn rooms(&self, as_key: Option<PublicKey>) -> Vec<String> {
        match self.ask(&ChatQuestion::Rooms { as_key, after: None, limit: 0 }) {
            Ok(ChatAnswer::Rooms { rooms, next: None }) => rooms.into_iter().map(|room| room.room).collect(),
            other => panic!("all rooms are expected, not {other:?}"),
        }
    }
}

pub fn index(answer: Result<ChatAnswer, String>) -> u64 {
    match answer {
        Ok(ChatAnswer::Posted { index, .. }) => index,
        other => panic!("a posted message is expected, not {other:?}"),
    }
}

pub fn refused(answer: Result<ChatAnswer, String>) -> String {
    answer.expect_err("a refusal is expected")
}

pub fn hex(bytes: &[u8]) -> String {
    hex::encode(bytes)
}

/// The kinds of signature that tests rebuild byte by byte, with their numbers in the protocol.
#[derive(Clone, Copy)]
pub(crate) enum Kind {
    Response = 14,
    Approval = 15,
    Question = 16,
}

/// Returns the 32 bytes with which everything that is signed in `domain` begins.
pub(crate) fn domain_bytes(domain: &Domain) -> Vec<u8> {
    Topic::SIGNER.signing_bytes(&PublicKey::default(), domain, &[])[..32].to_vec()
}

/// Returns the signed bytes as the specification defines them, for comparison with the chat's own.
pub(crate) fn signing_bytes(domain: &Domain, kind: Kind, body: &Digest) -> [u8; 65] {
    [&domain_bytes(domain)[..], &[kind as u8], &body.0].concat().try_into().unwrap()
}
