//! A test client that implements `apps/chat/docs/spec/encryption.md` with the production checks and
//! formats.

use crate::rules::town::{Town, code, committee, person};
use outvote_chat::devices::{Chain, DeviceEntry};
use outvote_chat::sealed::{
    Chains, DecryptionKey, EncryptedMessage, EncryptionStatus, KeyHistory, KeyRequest, KeyStatus, NextRoster,
    RoomKey, Rotation, RotationPlan, VerificationError, guest_mark, share,
};
use outvote_chat::{
    Access, ChatAnswer, ChatOperation, ChatQuestion, Content, Opens, RoomName, SignedOperation,
};
use outvote_sdk::protocol::{Author, Blob, BoundedVec, Domain, Nonce, Operation, WallTime};
use outvote_sdk::{Digest, KeyPair, PublicKey};
use std::collections::BTreeMap;

/// Why a device did not get on.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Trouble {
    Refused(String),
    Stopped(VerificationError),
}

impl From<String> for Trouble {
    fn from(code: String) -> Self {
        Self::Refused(code)
    }
}

impl From<VerificationError> for Trouble {
    fn from(stop: VerificationError) -> Self {
        Self::Stopped(stop)
    }
}

pub(crate) type Done<T = ()> = Result<T, Trouble>;

pub(super) fn refusal<T: std::fmt::Debug>(done: Done<T>) -> String {
    match done {
        Err(Trouble::Refused(code)) => code,
        other => panic!("a refusal is expected, not {other:?}"),
    }
}

/// Bytes that are the same in every run.
pub(super) fn drawn(what: &str, number: u64) -> [u8; 32] {
    Digest::of_canonical(&(what, number)).0
}

/// An operation with its author's own signature.
pub(super) fn sign(author: &KeyPair, session: PublicKey, operation: &ChatOperation) -> SignedOperation {
    sign_for(committee().cluster_id(), author, session, operation)
}

fn sign_for(
    cluster: Digest,
    author: &KeyPair,
    session: PublicKey,
    operation: &ChatOperation,
) -> SignedOperation {
    let nonce = Nonce(1);
    let payload = Blob::new(operation.encode()).unwrap();
    let plain = Operation { author: None, query: false, payload: payload.clone() };
    let signature =
        author.sign_bytes(&plain.author_signing_bytes(&Domain::clients(&cluster), &session, nonce, 0));
    SignedOperation { cluster, session, nonce, index: 0, author: author.public_key(), payload, signature }
}

pub(crate) fn submit(town: &mut Town, signed: &SignedOperation) -> Done<ChatAnswer> {
    let author = Some(Box::new(Author { key: signed.author, signature: signed.signature }));
    let operation = Operation { author, query: false, payload: signed.payload.clone() };
    Ok(code(&town.sandbox.apply_signed(signed.session, signed.nonce, &operation))?)
}

/// A list from a revoked device only waits for a second signature.
fn stands(answer: ChatAnswer) -> Done {
    if matches!(answer, ChatAnswer::DevicesSet { waits: false, .. }) {
        Ok(())
    } else {
        Err("revoked".to_string().into())
    }
}

/// Ada, Ben and Eve are awake. Ada has sealed the room `den`, and is alone there.
pub(super) fn den() -> (Town, [Device; 3]) {
    den_in(Town::new())
}

pub(super) fn den_in(mut town: Town) -> (Town, [Device; 3]) {
    let mut devices = [1, 2, 3].map(|number| Device::first(&person(number), "den"));
    devices.iter_mut().for_each(|device| device.wake(&mut town).unwrap());
    town.create(&person(1), "den", Access::InviteOnly).unwrap();
    devices[0].rotate(&mut town).unwrap();
    (town, devices)
}

/// One device, in one room.
#[derive(Clone)]
pub(crate) struct Device {
    pub(super) seed: [u8; 32],
    pub(crate) key: PublicKey,
    pub(super) person: PublicKey,
    pub(super) room: String,
    /// The chat's, which is not the first one once it has moved.
    pub(super) cluster: Digest,
    /// The newest is the last.
    pub(super) secrets: Vec<DecryptionKey>,
    pub(crate) checked: KeyHistory,
    pub(super) chains: Chains,
    pub(crate) room_keys: BTreeMap<u64, RoomKey>,
}

impl Device {
    /// That of a person's first key. It is asleep.
    pub(crate) fn first(keys: &KeyPair, room: &str) -> Self {
        let seed = *keys.seed();
        let key = keys.public_key();
        let checked = KeyHistory::new(room);
        let cluster = committee().cluster_id();
        let chains = Chains::new();
        let room_keys = BTreeMap::new();
        Self {
            seed,
            key,
            person: key,
            room: room.into(),
            cluster,
            secrets: Vec::new(),
            checked,
            chains,
            room_keys,
        }
    }

    /// The same device in another room.
    pub(super) fn in_room(&self, room: &str) -> Self {
        Self { room: room.into(), checked: KeyHistory::new(room), room_keys: BTreeMap::new(), ..self.clone() }
    }

    pub(crate) fn keys(&self) -> KeyPair {
        KeyPair::from_seed(self.seed)
    }

    pub(crate) fn sign(&self, operation: &ChatOperation) -> SignedOperation {
        sign_for(self.cluster, &self.keys(), self.key, operation)
    }

    pub(super) fn act(&self, town: &mut Town, operation: &ChatOperation) -> Done<ChatAnswer> {
        submit(town, &self.sign(operation))
    }

    pub(super) fn ask(&self, town: &Town, query: &ChatQuestion) -> Done<ChatAnswer> {
        Ok(town.ask_as(&self.keys(), query)?)
    }

    fn next_secret(&self) -> DecryptionKey {
        DecryptionKey::from_secret(drawn(&self.key.to_hex(), self.secrets.len() as u64))
    }

    /// Sets its next encryption key.
    pub(crate) fn wake(&mut self, town: &mut Town) -> Done {
        self.fetch(town, &[self.person])?;
        let version = self.chains[&self.person].key(&self.key).unwrap().version + 1;
        let secret = self.next_secret();
        self.act(town, &ChatOperation::SetEncryptionKey { key: secret.encryption_key(), version })?;
        self.secrets.push(secret);
        Ok(())
    }

    /// Lists another device, or a recovery code.
    pub(crate) fn list(&mut self, town: &mut Town, seed: [u8; 32], is_code: bool) -> Done<Self> {
        let mut new = Self { person: self.person, ..Self::first(&KeyPair::from_seed(seed), &self.room) };
        new.secrets.push(new.next_secret());
        let encryption_key = new.secrets[0].encryption_key();
        let listed = vec![DeviceEntry { key: new.key, encryption_key, label: String::new() }];
        let (devices, codes) = if is_code { (Vec::new(), listed) } else { (listed, Vec::new()) };
        self.fetch(town, &[self.person])?;
        let list = self.chains[&self.person].next(|_, known| known.struck.is_none(), devices, codes);
        let list = list.map_err(|_| "too-many".to_string())?;
        stands(submit(town, &sign(&self.keys(), new.key, &ChatOperation::SetDevices { list }))?)?;
        Ok(new)
    }

    pub(crate) fn strike_off(&mut self, town: &mut Town, lost: PublicKey) -> Done {
        self.fetch(town, &[self.person])?;
        let chain = &self.chains[&self.person];
        let list = chain.next(|key, known| known.struck.is_none() && *key != lost, Vec::new(), Vec::new());
        // No device would be left if this one is itself revoked.
        let list = list.map_err(|_| "revoked".to_string())?;
        stands(self.act(town, &ChatOperation::SetDevices { list })?)?;
        self.fetch(town, &[self.person])
    }

    pub(super) fn fetch(&mut self, town: &Town, people: &[PublicKey]) -> Done {
        let wanted = |person: &PublicKey| self.chains.entry(*person).or_insert(Chain::new(*person)).wanted();
        let people = BoundedVec::new(people.iter().map(wanted).collect()).unwrap();
        let ChatAnswer::Devices { people } = self.ask(town, &ChatQuestion::Devices { people })? else {
            panic!("lists are expected")
        };
        for told in people {
            self.chains
                .get_mut(&told.person)
                .unwrap()
                .extend(&told, &[committee().cluster_id(), self.cluster])
                .unwrap();
        }
        Ok(())
    }

    /// Runs a check, and fetches the lists that it lacks.
    pub(super) fn check<T>(
        &mut self,
        town: &Town,
        run: impl Fn(&mut Self) -> Result<T, VerificationError>,
    ) -> Done<T> {
        for _ in 0..2 {
            match run(self) {
                Err(VerificationError::Behind(people)) => self.fetch(town, &people)?,
                outcome => return Ok(outcome?),
            }
        }
        Ok(run(self)?)
    }

    pub(super) fn seal(&self, town: &Town) -> Done<EncryptionStatus> {
        seals(town, &self.keys(), &[&self.room])?.pop().ok_or_else(|| "no-such-room".to_string().into())
    }

    pub(super) fn rotations(&self, town: &Town, after: u64, reader: PublicKey) -> Done<Vec<Rotation>> {
        match self.ask(town, &ChatQuestion::Rotations { room: self.room.clone(), after, reader })? {
            ChatAnswer::Rotations { rotations, .. } => Ok(rotations),
            other => panic!("rotations are expected, not {other:?}"),
        }
    }

    pub(super) fn next_roster(&self, town: &Town) -> Done<NextRoster> {
        match self.ask(town, &ChatQuestion::Roster { room: self.room.clone() })? {
            ChatAnswer::Roster { next } => Ok(next),
            other => panic!("a roster is expected, not {other:?}"),
        }
    }

    /// Takes all rotations, and the keys that were wrapped for it.
    pub(crate) fn catch_up(&mut self, town: &Town) -> Done {
        for rotation in self.rotations(town, self.checked.number(), self.key)? {
            self.check(town, |device| device.checked.take(&rotation, &device.chains))?;
            let number = self.checked.number();
            let id = self.checked.id();
            let key = self.secrets.iter().find_map(|secret| secret.unwrap_key(&id, &rotation.wrapped?));
            self.keep(key.map(|key| (number, key)));
        }
        Ok(())
    }

    /// K9: a key counts if it matches its commitment.
    fn keep(&mut self, keys: impl IntoIterator<Item = (u64, RoomKey)>) {
        let is_it = |number, key: &RoomKey| {
            self.checked.key(number).is_some_and(|it| it.commitment == key.commitment())
        };
        self.room_keys.extend(keys.into_iter().filter(|(number, key)| is_it(*number, key)));
    }

    pub(super) fn plan(&mut self, town: &Town) -> Done<RotationPlan> {
        self.catch_up(town)?;
        let next = self.next_roster(town)?;
        self.check(town, |device| device.checked.plan(&next, &device.chains))
    }

    /// A key that nobody else draws.
    pub(crate) fn room_key(&self, town: &Town) -> RoomKey {
        RoomKey::from_secret(drawn(&self.key.to_hex(), !town.sandbox.context.sequence.0))
    }

    pub(crate) fn rotation(&mut self, town: &Town) -> Done<ChatOperation> {
        Ok(self.plan(town)?.rotate(&self.keys(), &self.room_key(town)).unwrap().1)
    }

    pub(crate) fn rotate(&mut self, town: &mut Town) -> Done {
        let key = self.room_key(town);
        let rotation = self.rotation(town)?;
        self.act(town, &rotation)?;
        self.catch_up(town)?;
        self.keep([(self.checked.number(), key)]);
        Ok(())
    }

    /// Whether it has the newest key, and that is good.
    pub(super) fn is_ready(&mut self, town: &Town) -> Done<bool> {
        self.catch_up(town)?;
        let look = self.checked.key_status(&self.seal(town)?, town.sandbox.context.time, &self.chains)?;
        Ok(look == KeyStatus::Write(self.checked.id()) && self.room_keys.contains_key(&self.checked.number()))
    }

    /// A content under the newest key that it has, however old that is.
    pub(super) fn line(&self, content: &Content, notify: &[PublicKey]) -> Option<ChatOperation> {
        let (number, key) = self.room_keys.last_key_value()?;
        let sealed = key.seal(&self.checked.key(*number)?.id, &self.keys(), &content.encode())?;
        let room = self.room.clone();
        let notify = BoundedVec::truncated(notify.to_vec());
        Some(ChatOperation::PostContent { room, notify, content: Blob::new(sealed)? })
    }

    pub(crate) fn write(&mut self, town: &mut Town, text: &str) -> Done {
        if !self.is_ready(town)? {
            self.rotate(town)?;
        }
        self.act(town, &self.line(&Content::text(text), &[]).unwrap()).map(drop)
    }

    /// The texts among these contents that its keys decrypt, whatever their source.
    pub(super) fn open<'a>(&self, contents: impl IntoIterator<Item = &'a Vec<u8>>) -> Vec<String> {
        let open = |content: &Vec<u8>| {
            let line = EncryptedMessage::read(content)?;
            self.room_keys.values().find_map(|key| line.open(&key.secret_of(&line)))
        };
        contents.into_iter().filter_map(open).map(|opened| Content::as_text(&opened.content)).collect()
    }

    pub(super) fn contents(&self, town: &Town) -> Vec<Vec<u8>> {
        town.entries(&self.keys(), &self.room).unwrap().into_iter().map(|entry| entry.content).collect()
    }

    /// The texts that it can read.
    pub(super) fn read(&mut self, town: &Town) -> Vec<String> {
        self.catch_up(town).unwrap();
        self.take_shares(town, &self.clone()).unwrap();
        self.open(&self.contents(town))
    }

    pub(crate) fn admission(
        &mut self,
        town: &Town,
        person: PublicKey,
        first_key: u64,
    ) -> Done<SignedOperation> {
        self.catch_up(town)?;
        self.fetch(town, &[person])?;
        let room = self.room.clone();
        let previous = self.checked.id();
        let list = self.chains[&person].number();
        Ok(self.sign(&ChatOperation::Admit { room, previous, person, list, first_key }))
    }

    pub(crate) fn admit(&mut self, town: &mut Town, guest: &Self, first_key: u64) -> Done {
        let admission = self.admission(town, guest.person, first_key)?;
        submit(town, &admission).map(drop)
    }

    /// Makes a link that works for a month.
    pub(crate) fn link(
        &mut self,
        town: &Town,
        link: &KeyPair,
        first_key: u64,
        uses: u16,
    ) -> Done<SignedOperation> {
        self.catch_up(town)?;
        let opens = Opens::Room { room: self.room.clone(), previous: self.checked.id(), first_key, uses };
        let until = WallTime(town.sandbox.context.time.0 + 30 * crate::rules::town::DAY_US);
        Ok(self.sign(&ChatOperation::CreateTicket {
            key: link.public_key(),
            opens,
            until,
            label: String::new(),
        }))
    }

    /// What it signs with a link's key, at the rotation with this id and with this list.
    pub(super) fn redemption(&self, link: &KeyPair, id: &Digest, list: u32) -> SignedOperation {
        let name = format!("guest {}", &self.key.to_hex()[..4]);
        let previous = guest_mark(id, &self.person, list);
        sign(link, self.key, &ChatOperation::RedeemTicket { name, encryption_key: [0; 32], previous })
    }

    pub(crate) fn come_by(&self, town: &mut Town, link: &KeyPair) -> Done {
        // A link that is over is told nothing.
        let id = seals(town, link, &[&self.room])
            .unwrap_or_default()
            .pop()
            .map_or(Digest([1; 32]), |seal| seal.id);
        let list = self.chains.get(&self.person).map_or(0, Chain::number);
        submit(town, &self.redemption(link, &id, list)).map(drop)
    }

    pub(crate) fn request(&self, town: &mut Town, first: u64, last: u64) -> Done {
        self.act(town, &ChatOperation::RequestKeys { room: self.room.clone(), first, last }).map(drop)
    }

    pub(super) fn requests(&self, town: &Town) -> Done<Vec<KeyRequest>> {
        match self.ask(town, &ChatQuestion::KeyRequests { room: self.room.clone() })? {
            ChatAnswer::KeyRequests { requests } => Ok(requests),
            other => panic!("requests are expected, not {other:?}"),
        }
    }

    /// K7: shares what it may with a key of the checked roster, and tells which numbers.
    pub(crate) fn share_with(&mut self, town: &mut Town, device: PublicKey) -> Done<Vec<u64>> {
        let plan = self.plan(town)?;
        let Some((_, first, reader)) = plan.readers().find(|reader| reader.0 == device) else {
            return Ok(Vec::new());
        };
        let first = first.max(plan.roster().seat(&self.person).unwrap().first_key);
        let keys: Vec<_> =
            self.room_keys.range(first..).map(|(number, key)| (*number, key.clone())).collect();
        if let Some(&(first, _)) = keys.first()
            && let Some(&(last, _)) = keys.last()
        {
            let room = self.room.clone();
            let sealed = Blob::new(share(&keys, reader).unwrap()).unwrap();
            self.act(town, &ChatOperation::ShareKeys { room, device, first, last, sealed })?;
        }
        Ok(keys.into_iter().map(|(number, _)| number).collect())
    }

    /// Takes what was shared with a device or a code whose secrets it has.
    pub(super) fn take_shares(&mut self, town: &Town, of: &Self) -> Done {
        let mut after = 0;
        loop {
            let query = ChatQuestion::SharedKeys { room: self.room.clone(), after, reader: of.key };
            let ChatAnswer::SharedKeys { shares } = self.ask(town, &query)? else { panic!("shares") };
            let Some(last) = shares.last() else { return Ok(()) };
            after = last.number;
            let open = |sealed: &[u8]| of.secrets.iter().find_map(|secret| secret.open_shared(sealed));
            self.keep(shares.iter().filter_map(|share| open(&share.sealed)).flatten());
        }
    }
}

pub(super) fn seals(town: &Town, caller: &KeyPair, rooms: &[&str]) -> Done<Vec<EncryptionStatus>> {
    let rooms = BoundedVec::truncated(rooms.iter().map(|room| RoomName((*room).into())).collect());
    match town.ask_as(caller, &ChatQuestion::Seals { rooms })? {
        ChatAnswer::Seals { seals } => Ok(seals),
        other => panic!("seals are expected, not {other:?}"),
    }
}
