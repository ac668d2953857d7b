//! Checks that rules versions 4 to 11 never change. The random operations of `released.rs` rarely
//! get far with a feature that takes several steps, so this test mixes them with operations that
//! build on earlier results. Every version also gets the operations of later versions, which it
//! must keep rejecting.
//!
//! Encryption draws random bytes, so messages get a fixed salt, and zeros replace encrypted room
//! keys. Replicas cannot tell the difference.

use super::blobs::{approvals, file, post_operation};
use super::polls::{encode_as_released, lift, tagged};
use super::released::Run;
use super::sealed::client::{Device, Done, Trouble};
use super::subscriptions::example;
use super::town::{DAY_US, Town, approval_of, committee, person, use_rules_of};
use outvote_chat::sealed::share;
use outvote_chat::{
    Access, Attachment, ChatAnswer, ChatOperation, ChatQuestion, Content, Decision, Opens, PushLevel,
    RoomName, SignedOperation, Title, Vote, capacity_statement, owner_link_statement, withdrawal_index,
};
use outvote_sdk::blobs::BlobId;
use outvote_sdk::protocol::{Author, Blob, BoundedVec, Operation, Sequence, WallTime, encode};
use outvote_sdk::unstable::statements::Members;
use outvote_sdk::{Answer, Digest, PublicKey};
use std::collections::{BTreeMap, BTreeSet};

/// The results of bbc8af1b, and for version 11 of a24fd630, for the same random draws. A release
/// adds a line and changes none.
const RELEASED: [(u16, &str); 8] = [
    (4, "893ff57c99b373c2659b0b5241b3597108989675e33a75d222d28d4a1fb78b3d"),
    (5, "48c4478ce50ece43e8e3880f9811c770f544b7dbbcc8125a931bfc0406bb4264"),
    (6, "9ac9df39552048a0792883f73e45b4abfed0832a1ebbeb0f1ad3dc5decd80241"),
    (7, "10a35aeff03f1f040a83ca473fe64dbd6c372051f32b51cb8fb24e5053cb89c0"),
    (8, "2d0fdf96c7105e64a1f8ca6c1904d0535eb622d9598e7b32a9e16ef6a74e1ae9"),
    (9, "29d3cd954e8aca9f02662c357f031dc5ea324fa6231808cf975371c48d6e6ae7"),
    (10, "c58582c601cde5476cd62aa36f4667148a0494e4c167feefb7baa485051cca2b"),
    (11, "ad31a1f1a622d66336c2bc305da6277332b783b9bebfe598f456d2f4688ad43a"),
];
/// The variant numbers of operations that must succeed under each version from this one on, and
/// under no earlier one. They show that the draws reach each version's features.
const FIRST_ACCEPTED: [(u16, &[u8]); 5] = [
    (4, &[20, 21, 22, 27]),
    (5, &[8, 11, 13, 14, 15, 17, 18]),
    (6, &[29, 30, 31, 32]),
    (7, &[224]),
    (10, &[227, 228]),
];
/// The rules version under which each chat gets its first users.
const FIRST_VERSIONS: [u16; 6] = [3, 4, 5, 7, 9, 11];
const STEPS: usize = 250;
const ENCRYPTED: &str = "den";

/// A message that later operations refer to.
#[derive(Clone)]
struct Posted {
    room: String,
    author: PublicKey,
    index: u64,
    withdrawal: u64,
}

/// A blob's reservation.
#[derive(Clone)]
struct Reserved {
    room: String,
    author: PublicKey,
    digest: Digest,
    id: BlobId,
}

struct Scenario {
    run: Run,
    /// The first devices of Ada, Ben and Eve.
    devices: [Device; 3],
    /// The keys of the devices and recovery codes that Ada has added.
    added: Vec<PublicKey>,
    messages: Vec<Posted>,
    polls: Vec<Posted>,
    reserved: Vec<Reserved>,
    /// All results since the last upgrade.
    results: Vec<u8>,
    /// The variant numbers of the operations that were accepted since the last upgrade.
    accepted: BTreeSet<u8>,
}

impl Scenario {
    fn new(version: u16) -> Self {
        let mut town = Town::with_rules(version);
        town.create(&person(1), ENCRYPTED, Access::InviteOnly).unwrap();
        for member in [person(2), person(3)] {
            town.invite(&person(1), "attic", &member).unwrap();
        }
        Self {
            run: Run::new(town, 1000 + u64::from(version)),
            devices: [1, 2, 3].map(|number| Device::first(&person(number), ENCRYPTED)),
            added: Vec::new(),
            messages: Vec::new(),
            polls: Vec::new(),
            reserved: Vec::new(),
            results: Vec::new(),
            accepted: BTreeSet::new(),
        }
    }

    fn now(&self) -> WallTime {
        self.run.town.sandbox.context.time
    }

    fn note(&mut self, operation: &[u8], answer: Answer) -> Option<ChatAnswer> {
        self.accepted.extend(matches!(answer, Answer::Done(_)).then_some(operation[0]));
        self.results.extend(encode(&answer));
        ChatAnswer::parse(&answer).ok()
    }

    fn apply_in(&mut self, session: PublicKey, author: PublicKey, operation: &[u8]) -> Option<ChatAnswer> {
        let answer = self.run.town.sandbox.apply_in(session, author, operation);
        self.note(operation, answer)
    }

    fn apply(&mut self, author: PublicKey, operation: &[u8]) -> Option<ChatAnswer> {
        self.apply_in(author, author, operation)
    }

    fn apply_signed(&mut self, signed: &SignedOperation) -> Option<ChatAnswer> {
        let author = Some(Box::new(Author { key: signed.author, signature: signed.signature }));
        let operation = Operation { author, query: false, payload: signed.payload.clone() };
        let answer = self.run.town.sandbox.apply_signed(signed.session, signed.nonce, &operation);
        self.note(&signed.payload, answer)
    }

    /// Notes the outcome of a device's action that submits the operation with this variant number.
    fn note_action(&mut self, variant: u8, outcome: Done) {
        match outcome {
            Ok(()) => drop(self.accepted.insert(variant)),
            Err(trouble) => self.note_trouble(trouble),
        }
    }

    fn note_trouble(&mut self, trouble: Trouble) {
        match trouble {
            Trouble::Refused(code) => self.results.extend(code.bytes()),
            Trouble::Stopped(_) => self.results.push(0),
        }
    }

    fn post(&mut self, author: PublicKey, room: &str, operation: &ChatOperation) -> Option<Posted> {
        let bytes = operation.encode();
        let ChatAnswer::Posted { index, .. } = self.apply(author, &bytes)? else { return None };
        let posted = Posted { room: room.into(), author, index, withdrawal: withdrawal_index(&bytes) };
        self.messages.push(posted.clone());
        Some(posted)
    }

    /// Returns one of the last four items.
    fn recent<T: Clone>(&mut self, items: fn(&Self) -> &Vec<T>) -> Option<T> {
        let skipped = self.run.draws.number(4).into();
        items(self).iter().rev().cycle().nth(skipped).cloned()
    }

    /// Returns this user three times out of four, and otherwise anybody.
    fn mostly(&mut self, user: PublicKey) -> PublicKey {
        if self.run.draws.below(4) == 0 { self.run.person() } else { user }
    }

    fn new_seed(&self) -> [u8; 32] {
        Digest::of(&self.now().0.to_le_bytes()).0
    }

    fn basic(&mut self) {
        let session = self.run.person();
        let operation = self.run.operation();
        let is_by_link = matches!(operation, ChatOperation::RedeemTicket { .. });
        let author = if is_by_link { self.run.link() } else { session };
        self.apply_in(session, author, &operation.encode());
    }

    /// A new user joins through a new link, and replaces one of the last two users.
    fn guest(&mut self) {
        let key = PublicKey(self.new_seed());
        let guest = PublicKey(Digest::of(&key.0).0);
        let opens = Opens::room(self.run.draws.one_of(&["attic", "lobby"]).into(), 2);
        let until = WallTime(self.now().0 + DAY_US);
        let inviter = self.mostly(self.run.people[0]);
        self.apply(
            inviter,
            &ChatOperation::CreateTicket { key, opens, until, label: String::new() }.encode(),
        );
        let name = format!("guest {}", &guest.to_hex()[..6]);
        let redeem = ChatOperation::RedeemTicket { name, encryption_key: [3; 32], previous: Digest::ZERO };
        if self.apply_in(guest, key, &redeem.encode()).is_some() {
            let place = self.run.draws.one_of(&[3, 4]);
            self.run.people[place] = guest;
        }
    }

    fn message(&mut self) {
        let room = self.run.room();
        let author = self.run.person();
        let data = self.new_seed().to_vec();
        let content = if self.run.draws.below(3) == 0 {
            let file = Digest::of(&data);
            let data = Blob::new(data).unwrap();
            let piece = ChatOperation::PutPiece { room: room.clone(), file, size: 32, number: 0, data };
            self.apply(author, &piece.encode());
            Content::File(Attachment {
                file,
                size: 32,
                name: "list.txt".into(),
                media: "text/plain".into(),
                width: 0,
                height: 0,
                text: String::new(),
                reply: None,
                original_time: None,
            })
        } else {
            Content::text(self.run.name())
        };
        self.post(author, &room, &tagged(&room, &[], content.encode()));
    }

    fn change_message(&mut self) -> Option<ChatAnswer> {
        let Posted { room, author, index, withdrawal } = self.recent(|all| &all.messages)?;
        let operation = match self.run.draws.below(4) {
            0 => ChatOperation::HideMessage { room, index },
            1 => ChatOperation::HideMessage { room, index: withdrawal },
            _ => tagged(&room, &[self.run.person()], Content::Edit { index, text: self.run.name() }.encode()),
        };
        let author = self.mostly(author);
        self.apply(author, &operation.encode())
    }

    fn settings(&mut self) {
        let room = self.run.room();
        let operation = match self.run.draws.below(4) {
            0 => {
                let hue = self.run.draws.one_of(&[None, Some(120), Some(999)]);
                let shown = Title { title: self.run.name(), sign: String::new(), hue };
                ChatOperation::RenameRoom { room, shown }.encode()
            }
            1 => {
                let mut subscription = example();
                subscription.rooms = [(room, PushLevel::Never)].into_iter().collect();
                let subscription = (self.run.draws.below(4) > 0).then_some(subscription);
                ChatOperation::SetPush { subscription }.encode()
            }
            _ => {
                let display_name =
                    self.run.draws.one_of(&[None, Some("Ada L."), Some("ben"), Some("@"), Some("")]);
                let picture = self.run.draws.one_of(&[None, Some(&[0xff, 0xd8, 0xff, 7][..]), Some(&[7])]);
                ChatOperation::SetProfile {
                    display_name: display_name.map(String::from),
                    picture: picture.and_then(|bytes| Blob::new(bytes.to_vec())),
                    shares_reading: self.run.draws.one_of(&[None, Some(true), Some(false)]),
                }
                .encode()
            }
        };
        let author = self.mostly(self.run.people[0]);
        self.apply(author, &operation);
    }

    fn reserve_blob(&mut self) {
        let room = self.run.room();
        let author = self.run.person();
        let digest = Digest(self.new_seed());
        let size = self.run.draws.one_of(&[5, 5, 1 << 20, 128 << 20, 129 << 20]);
        let operation = ChatOperation::ReserveBlob { room: room.clone(), digest, size };
        if let Some(ChatAnswer::BlobReserved { sequence, position, .. }) =
            self.apply(author, &operation.encode())
        {
            let id = BlobId::new(Sequence(sequence), position, digest);
            self.reserved.push(Reserved { room, author, digest, id });
        }
    }

    fn use_blob(&mut self) {
        let Some(Reserved { room, author, digest, id }) = self.recent(|all| &all.reserved) else {
            return self.reserve_blob();
        };
        let sender = self.mostly(author);
        if self.run.draws.below(3) == 0 {
            self.apply(sender, &ChatOperation::DropFile { room, author, file: digest }.encode());
        } else {
            let replicas = self.run.draws.one_of(&[&[0, 1, 3][..], &[1, 2, 3], &[0, 1]]);
            let approvals = approvals(&self.run.town, id, replicas);
            self.post(sender, &room, &post_operation(&room, file(id).encode(), id, approvals));
        }
    }

    /// The operations that carry replicas' approvals.
    fn replicas(&mut self) {
        let replica = self.run.draws.number(4).into();
        let person = self.run.person();
        let decision = match self.run.draws.below(5) {
            0 => {
                let bytes = self.run.draws.one_of(&[1 << 29, 1 << 32, 1 << 40]);
                let approval = self.run.town.approval(replica, self.now(), capacity_statement(bytes));
                return drop(self.apply(person, &ChatOperation::SetCapacity { bytes, approval }.encode()));
            }
            1 => {
                let key = self.run.link();
                let approval = self.run.town.approval(replica, self.now(), owner_link_statement(&key));
                return drop(self.apply(key, &ChatOperation::OpenSeat { key, approval }.encode()));
            }
            2 => Decision::TransferLobby { person },
            kind => Decision::ReleaseFiles { person, with_guests: kind == 3 },
        };
        for replica in replica..4 {
            let approval = self.run.town.approval(replica, self.now(), decision.statement());
            self.apply(person, &ChatOperation::Approve { decision, approval }.encode());
        }
    }

    fn poll(&mut self) {
        let author = self.run.person();
        match (self.recent(|all| &all.polls), self.run.draws.below(6)) {
            (None, _) | (_, 0) => {
                let room = self.run.room();
                let poll =
                    lift(self.now().0 + self.run.draws.one_of(&[20, 60_000_000, DAY_US, 400 * DAY_US]));
                let posted = self.post(
                    author,
                    &room,
                    &tagged(&room, &[poll.tag()], encode_as_released(&poll, WallTime(1), [9; 16])),
                );
                self.polls.extend(posted);
            }
            (Some(Posted { room, index, .. }), 1 | 2) => {
                self.apply(author, &ChatOperation::CertifyPoll { room, index }.encode());
            }
            (Some(Posted { room, index, .. }), _) => {
                let vote =
                    Vote { poll: index, choice: self.run.draws.one_of(&[None, Some(0), Some(1), Some(9)]) };
                self.post(author, &room, &tagged(&room, &[vote.tag()], vote.encode()));
            }
        }
    }

    fn change_devices(&mut self) {
        let seed = self.new_seed();
        let place = self.run.draws.one_of(&[0, 1, 2]);
        match self.run.draws.below(8) {
            0 => {
                let key = PublicKey(seed);
                let until = WallTime(self.now().0 + 60_000_000);
                self.apply(self.devices[place].key, &ChatOperation::OfferDevice { key, until }.encode());
                let proposal = ChatOperation::ProposeDevice { encryption_key: seed, label: self.run.name() };
                let signed = self.devices[place].sign(&proposal);
                self.apply_signed(&SignedOperation {
                    author: key,
                    session: PublicKey(Digest::of(&seed).0),
                    ..signed
                });
            }
            kind @ (1 | 2) => {
                let listed = self.devices[0].list(&mut self.run.town, seed, kind == 2);
                let outcome = listed.map(|device| self.added.push(device.key));
                self.note_action(11, outcome);
            }
            3 if !self.added.is_empty() => {
                let outcome = self.devices[0].strike_off(&mut self.run.town, self.added.remove(0));
                self.note_action(11, outcome);
            }
            _ => {
                let outcome = self.devices[place].wake(&mut self.run.town);
                self.note_action(8, outcome);
            }
        }
    }

    /// Rotates the room key, and gives the new key to the devices that may follow the room.
    fn rotate(&mut self, place: usize) -> Done {
        let key = self.devices[place].room_key(&self.run.town);
        let mut rotation = self.devices[place].rotation(&self.run.town)?;
        if let ChatOperation::RotateKey { wrapped, .. } = &mut rotation {
            *wrapped = Blob::new(vec![0; wrapped.len()]).unwrap();
        }
        if self.apply_signed(&self.devices[place].sign(&rotation)).is_some() {
            // The third device sometimes misses the key.
            let count = self.run.draws.one_of(&[2, 3]);
            for device in &mut self.devices[..count] {
                if device.catch_up(&self.run.town).is_ok() {
                    device.room_keys.insert(device.checked.number(), key.clone());
                }
            }
        }
        Ok(())
    }

    /// Writes with the device's newest key, or with the one before it.
    fn write_encrypted(&mut self, place: usize) -> Option<Posted> {
        let device = &self.devices[place];
        let skipped = usize::from(device.room_keys.len() > 1 && self.run.draws.below(3) == 0);
        let (number, key) = device.room_keys.iter().nth_back(skipped)?;
        let rotation = device.checked.key(*number)?.id;
        let text = Content::text("secret").encode();
        let content = key.seal_with_salt(&rotation, &device.keys(), &text, self.new_seed())?;
        self.post(device.key, ENCRYPTED, &tagged(ENCRYPTED, &[], content))
    }

    fn share_newest_key(&mut self, place: usize, recipient: PublicKey) -> Option<ChatAnswer> {
        let device = &self.devices[place];
        let (&number, key) = device.room_keys.last_key_value()?;
        let length = share(&[(number, key.clone())], &[9; 32])?.len();
        let sealed = Blob::new(vec![0; length])?;
        let room = ENCRYPTED.into();
        let operation =
            ChatOperation::ShareKeys { room, device: recipient, first: number, last: number, sealed };
        self.apply_signed(&device.sign(&operation))
    }

    fn encrypted_room(&mut self) -> Done {
        let place = self.run.draws.one_of(&[0, 0, 0, 1, 2]);
        let other = self.run.draws.one_of(&[1, 2]);
        let other_key = self.devices[other].key;
        let link = outvote_sdk::KeyPair::from_seed(self.new_seed());
        let kind = self.run.draws.below(12);
        let town = &mut self.run.town;
        let device = &mut self.devices[place];
        let signed = match kind {
            0 | 1 => return self.rotate(place),
            2 | 3 => device.admission(town, other_key, 1)?,
            4 => {
                let signed = device.link(town, &link, 1, 1)?;
                self.apply_signed(&signed);
                return self.devices[other].come_by(&mut self.run.town, &link);
            }
            5 => device.sign(&ChatOperation::Remove { room: ENCRYPTED.into(), member: other_key }),
            6 => self.devices[other].sign(&ChatOperation::RequestKeys {
                room: ENCRYPTED.into(),
                first: 1,
                last: 1,
            }),
            7 => {
                device.catch_up(town)?;
                self.share_newest_key(place, other_key);
                return Ok(());
            }
            _ => {
                if kind < 10 {
                    device.catch_up(town)?;
                }
                self.write_encrypted(place);
                return Ok(());
            }
        };
        self.apply_signed(&signed);
        Ok(())
    }

    fn query(&mut self) -> ChatQuestion {
        let signer = person(self.run.draws.one_of(&[1, 1, 2, 3, 9]));
        let clients = Members::of(&committee()).clients;
        let now = self.now();
        let signed = |query: ChatQuestion| query.signed(&signer, &clients, now);
        let room = String::from(ENCRYPTED);
        let rooms = BoundedVec::truncated(["attic", ENCRYPTED].map(|room| RoomName(room.into())).into());
        let reader = signer.public_key();
        let query = match (self.run.draws.below(20), self.recent(|all| &all.polls)) {
            (0, _) => ChatQuestion::Titles { rooms },
            (1, _) => ChatQuestion::Seats {},
            (2, _) => ChatQuestion::MyDevices {},
            (3, _) => ChatQuestion::Seals { rooms },
            (4, _) => ChatQuestion::Roster { room },
            (5, _) => ChatQuestion::Rotations { room, after: 0, reader },
            (6, _) => ChatQuestion::SharedKeys { room, after: 0, reader },
            (7, _) => ChatQuestion::KeyRequests { room },
            (8, _) => ChatQuestion::Storage {},
            (9, _) => ChatQuestion::Blob { id: self.reserved.last().map_or(BlobId::MIN, |blob| blob.id) },
            (10, _) => ChatQuestion::MyRooms { seen: BoundedVec::default(), limit: 0 },
            (11, _) => {
                return ChatQuestion::Usage {}
                    .vouched(|statement| Some(self.run.town.approval(0, now, statement)))
                    .unwrap();
            }
            (12, _) => return signed(ChatQuestion::Profiles { after: 0 }),
            (13, _) => return signed(ChatQuestion::Picture { person: self.run.people[0] }),
            (14, Some(Posted { room, index, .. })) => {
                return signed(ChatQuestion::Poll { room, index, after: 0 });
            }
            _ => return self.run.query(),
        };
        query.signed(&signer, &clients, now)
    }

    /// Runs random operations and queries under the active rules.
    fn play(&mut self) {
        for step in 0..STEPS {
            if self.run.draws.below(30) == 0 {
                let wait_us = self.run.draws.one_of(&[61_000_000, DAY_US, 8 * DAY_US]);
                self.run.town.wait(wait_us);
            }
            match self.run.draws.below(24) {
                0..3 => self.basic(),
                3 => self.guest(),
                4 | 5 => self.message(),
                6..9 => drop(self.change_message()),
                9 | 10 => self.settings(),
                11 => self.reserve_blob(),
                12 | 13 => self.use_blob(),
                14 => self.replicas(),
                15..18 => self.poll(),
                18 | 19 => self.change_devices(),
                _ => {
                    if let Err(trouble) = self.encrypted_room() {
                        self.note_trouble(trouble);
                    }
                }
            }
            if step % 4 == 3 {
                let query = self.query().encode();
                self.results.extend(encode(&self.run.town.sandbox.query(&query)));
            }
            if step % 25 == 24 {
                self.results.extend(Digest::of(&encode(&self.run.rows())).0);
            }
        }
    }
}

// G3
#[test]
#[ignore = "slow"]
fn released_rules_4_to_11_produce_unchanged_results_and_state() {
    let mut results = BTreeMap::<u16, Vec<u8>>::new();
    let mut accepted = BTreeMap::<u16, BTreeSet<u8>>::new();
    for first in FIRST_VERSIONS {
        let mut scenario = Scenario::new(first);
        for version in first..=11 {
            if version > first {
                let approvals = (0..4).map(|id| approval_of(version, id, WallTime(0))).collect();
                let upgraded =
                    scenario.apply(PublicKey::default(), &use_rules_of(version, approvals).encode());
                assert_eq!(upgraded, Some(ChatAnswer::RulesUsed { version }));
            }
            scenario.play();
            // Version 3 only prepares a state for the upgrade, and counts as part of version 4.
            results.entry(version.max(4)).or_default().append(&mut scenario.results);
            accepted.entry(version.max(4)).or_default().append(&mut scenario.accepted);
        }
    }
    for (first, variants) in FIRST_ACCEPTED {
        for (version, accepted) in &accepted {
            for variant in variants {
                assert_eq!(
                    accepted.contains(variant),
                    *version >= first,
                    "operation {variant}, rules {version}"
                );
            }
        }
    }
    let digests: Vec<_> = results.iter().map(|(version, all)| (*version, Digest::of(all).to_hex())).collect();
    assert_eq!(digests, RELEASED.map(|(version, digest)| (version, digest.to_owned())));
}
