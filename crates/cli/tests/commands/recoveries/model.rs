//! What the chat should contain, and which operations are possible in that state.

use std::collections::{BTreeMap, BTreeSet};

pub(super) type Person = &'static str;

/// Ada runs a machine, and so does Ben if there are several. The others are guests.
pub(super) const ADA: Person = "ada";
pub(super) const BEN: Person = "ben";
pub(super) const EVE: Person = "eve";
/// Ida owns a room of an old chat, and never comes back.
pub(super) const IDA: Person = "ida";
const PEOPLE: [Person; 4] = [ADA, BEN, EVE, "gus"];

macro_rules! kinds {
    ($($kind:ident),*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(super) enum Kind { $($kind),* }
        pub(super) const KINDS: [Kind; [$(Kind::$kind),*].len()] = [$(Kind::$kind),*];
    };
}

kinds!(
    Register,
    CreatePublic,
    CreatePrivate,
    Invite,
    JoinByLink,
    Withdraw,
    Remove,
    Ban,
    Leave,
    Rename,
    Promote,
    Mute,
    Notify,
    Send,
    SendFile,
    Import,
    Reply,
    React,
    Edit,
    Delete,
    Report,
    Direct,
    NewCode,
    Link,
    Recover,
    Revoke,
    Vote,
    Claim,
    Encrypt,
    Accept,
    Recreate,
    ReleaseFiles,
    TransferLobby
);

/// An operation of `who`. Its `id` names the message, room or device that it creates.
#[derive(Clone, Debug)]
pub(super) struct Step {
    pub(super) kind: Kind,
    pub(super) who: Person,
    pub(super) other: Person,
    pub(super) room: String,
    pub(super) id: usize,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum File {
    None,
    Stored,
    /// The replicas' owners have deleted it.
    Released,
}

#[derive(Clone)]
pub(super) struct Message {
    pub(super) author: Person,
    pub(super) index: u64,
    pub(super) text: String,
    /// The last text from before the room's encryption. A later member cannot decrypt its edits.
    pub(super) unencrypted_text: Option<String>,
    /// The members who have been in the room ever since it was sent.
    pub(super) readers: BTreeSet<Person>,
    pub(super) file: File,
    /// True if it is too old to be edited.
    pub(super) is_old: bool,
}

#[derive(Clone, Default)]
pub(super) struct Room {
    /// The random ID of a room that was encrypted from the start.
    pub(super) id: Option<String>,
    pub(super) owner: Person,
    pub(super) is_private: bool,
    pub(super) is_encrypted: bool,
    pub(super) members: BTreeSet<Person>,
    pub(super) sign: Option<char>,
    pub(super) messages: Vec<Message>,
}

#[derive(Clone, Default)]
pub(super) struct Account {
    pub(super) code: Option<String>,
    /// The directory and label of the person's second device.
    pub(super) phone: Option<String>,
    /// True if the phone was linked more than seven days ago.
    pub(super) is_phone_old: bool,
}

#[derive(Clone, Default)]
pub(super) struct Model {
    pub(super) people: BTreeMap<Person, Account>,
    pub(super) rooms: BTreeMap<String, Room>,
    /// The direct messages, with their senders and recipients.
    pub(super) direct: Vec<(Person, Person, String)>,
}

impl Room {
    /// Returns the position of the latest text message that this member wrote and can still read.
    pub(super) fn last_of(&self, who: Person) -> Option<usize> {
        self.messages
            .iter()
            .rposition(|one| one.author == who && one.readers.contains(who) && one.file == File::None)
    }
}

impl Model {
    pub(super) fn stored_files(&self) -> impl Iterator<Item = &Message> {
        self.rooms.values().flat_map(|room| &room.messages).filter(|one| one.file == File::Stored)
    }

    pub(super) fn choices(&self, kind: Kind, id: usize) -> Vec<Step> {
        let rooms = self.rooms.keys().cloned().chain([format!("room{id}")]);
        let pairs = || PEOPLE.into_iter().flat_map(|who| PEOPLE.map(|other| (who, other)));
        let all = rooms.flat_map(|room| {
            pairs().map(move |(who, other)| Step { kind, who, other, room: room.clone(), id })
        });
        let allowed = all.filter(|step| self.allows(step));
        let (refused, effective): (Vec<_>, Vec<_>) = allowed.partition(|step| self.is_too_early(step));
        if effective.is_empty() { refused } else { effective }
    }

    /// Returns true if the chat must refuse the step, because a waiting period is not over.
    fn is_too_early(&self, step: &Step) -> bool {
        match step.kind {
            Kind::Claim => self.rooms[&step.room].owner != IDA,
            Kind::Vote => !self.people[step.who].is_phone_old,
            _ => false,
        }
    }

    pub(super) fn allows(&self, &Step { kind, who, other, ref room, id }: &Step) -> bool {
        use Kind::*;
        let Some(account) = self.people.get(who) else { return kind == Register };
        let is_pair = who != other && self.people.contains_key(other);
        let is_lobby = room == "lobby";
        let room = self.rooms.get(room);
        let joined = room.filter(|room| room.members.contains(who));
        let owned = room.filter(|room| room.owner == who && !is_lobby);
        match kind {
            Register => false,
            CreatePublic | CreatePrivate => room.is_none(),
            Invite | JoinByLink => is_pair && owned.is_some_and(|room| !room.members.contains(other)),
            Remove => is_pair && owned.is_some_and(|room| room.is_private && room.members.contains(other)),
            Ban | Promote | Mute => is_pair && owned.is_some_and(|room| room.members.contains(other)),
            Withdraw | Rename | Import => owned.is_some(),
            Leave => !is_lobby && joined.is_some_and(|room| room.owner != who && room.owner != IDA),
            Notify | Send | SendFile => joined.is_some(),
            Reply | React | Edit | Delete => joined.is_some_and(|room| room.last_of(who).is_some()),
            Report => {
                is_lobby
                    && is_pair
                    && who != ADA
                    && other != ADA
                    && joined.is_some_and(|room| room.last_of(other).is_some())
            }
            Direct => is_pair,
            NewCode => true,
            Link | Recover => account.phone.is_none(),
            Revoke | Vote => account.phone.is_some(),
            Claim => joined.is_some_and(|room| room.owner != who),
            Encrypt => owned.is_some_and(|room| room.is_private && !room.is_encrypted),
            Accept => joined.is_some_and(|room| room.is_encrypted),
            Recreate => {
                joined.is_some_and(|room| room.id.is_some()) && !self.rooms.contains_key(&format!("room{id}"))
            }
            ReleaseFiles => self.stored_files().any(|one| one.author == who),
            TransferLobby => is_pair && other != ADA,
        }
    }
}
