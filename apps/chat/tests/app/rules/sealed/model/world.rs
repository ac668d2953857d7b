//! The model of the randomised test: honest replicas, six users and one room. It tracks the true
//! state independently of the rules and the clients.

use super::super::client::{Device, Done, Trouble, drawn, seals, submit};
use super::{Dice, Finding, ensure};
use crate::rules::town::{DAY_US, Town, person};
use outvote_chat::sealed::{EncryptedMessage, FROM_NOW_ON, KeyHistory};
use outvote_chat::{Access, ChatOperation, Content, Restriction, Role, SignedOperation, direct_name};
use outvote_sdk::protocol::WallTime;
use outvote_sdk::{KeyPair, PublicKey};
use std::collections::{BTreeMap, BTreeSet};

/// Refusals that a member meets on an ordinary day.
const ORDINARY: &str = "key-outdated roster-changed not-allowed not-a-member no-such-room revoked banned \
                        too-many last-owner text-not-sealed room-is-sealed";

/// An operation on its way.
pub(super) struct Sent {
    pub(super) signed: SignedOperation,
    /// The person of its session.
    pub(super) person: PublicKey,
    /// For each rotation, the devices that can decrypt its key, with their encryption keys.
    readers: Vec<(PublicKey, [u8; 32])>,
}

pub(super) struct World {
    pub(super) dice: Dice,
    pub(super) town: Town,
    pub(super) devices: Vec<Device>,
    pub(super) struck: BTreeSet<PublicKey>,
    /// The room's members, and the oldest key that each may have.
    pub(super) members: BTreeMap<PublicKey, u64>,
    /// Everyone who was a member since the newest rotation, with the oldest key that they could
    /// have.
    pub(super) lately: BTreeMap<PublicKey, u64>,
    /// Each link, with who made it, the history that it gives, and for how many it is.
    pub(super) links: Vec<(KeyPair, PublicKey, u64, u16)>,
    /// All admissions that were ever signed.
    pub(super) overheard: Vec<(SignedOperation, PublicKey)>,
    /// For each rotation, the devices that have its key or could get it from a replica.
    keys: Vec<BTreeSet<PublicKey>>,
    late: Vec<Sent>,
    backups: Vec<(usize, Device)>,
    pub(super) counts: BTreeMap<&'static str, u64>,
}

impl World {
    pub(super) fn new(seed: u64) -> Self {
        let mut town = Town::new();
        (4..=6).for_each(|number| drop(town.register(&person(number), &format!("p{number}")).unwrap()));
        let [ada, ben] = [1, 2].map(|number| person(number).public_key());
        let is_direct = seed % 6 == 5;
        let room = if is_direct { direct_name(&ada, &ben) } else { "den".into() };
        let mut devices: Vec<_> = (1..=6).map(|number| Device::first(&person(number), &room)).collect();
        // The last one has an older program.
        devices[..5].iter_mut().for_each(|device| device.wake(&mut town).unwrap());
        if is_direct {
            town.act(&person(1), &ChatOperation::OpenDirect { person: ben }).unwrap();
        } else {
            town.create(&person(1), "den", Access::InviteOnly).unwrap();
            town.invite(&person(1), "den", &person(2)).unwrap();
        }
        let members = BTreeMap::from([(ada, 1), (ben, 1)]);
        let mut world = Self {
            dice: Dice(seed),
            town,
            devices,
            struck: BTreeSet::new(),
            lately: members.clone(),
            members,
            links: Vec::new(),
            overheard: Vec::new(),
            keys: Vec::new(),
            late: Vec::new(),
            backups: Vec::new(),
            counts: BTreeMap::new(),
        };
        let first = world.rotation(0).unwrap();
        world.deliver(first).unwrap();
        world
    }

    pub(super) fn count(&mut self, what: &'static str) {
        *self.counts.entry(what).or_default() += 1;
    }

    pub(super) fn is_in(&self, device: &Device) -> bool {
        self.members.contains_key(&device.person) && !self.struck.contains(&device.key)
    }

    pub(super) fn member(&mut self) -> usize {
        let among: Vec<_> = (0..self.devices.len()).filter(|at| self.is_in(&self.devices[*at])).collect();
        self.dice.pick(among).unwrap()
    }

    /// Somebody does something. Mostly it is a member.
    pub(super) fn step(&mut self) -> Result<(), Finding> {
        // Most of what is late is overtaken by little, and some of it by much.
        if self.dice.one_in(3)
            && let Some(sent) = self.late.pop()
        {
            self.deliver(sent)?;
        }
        let at = if self.dice.one_in(8) { self.dice.below(self.devices.len()) } else { self.member() };
        let sent = match self.dice.below(20) {
            0..=4 => self.line(at),
            5..=10 => self.coming(at).map(Some),
            11..=13 => Ok(Some(self.going(at))),
            14..=16 => self.change_devices(at).map(|()| None),
            17 => return self.share_and_read(at),
            18 => self.rotation(at).map(Some),
            _ => Ok(self.time_passes(at)),
        };
        match ordinary(sent)?.flatten() {
            Some(sent) if self.dice.one_in(3) => {
                self.count("late");
                self.late.push(sent);
                Ok(())
            }
            Some(sent) => self.deliver(sent),
            None => Ok(()),
        }
    }

    fn sent(&self, at: usize, signed: SignedOperation) -> Sent {
        Sent { signed, person: self.devices[at].person, readers: Vec::new() }
    }

    fn rotation(&mut self, at: usize) -> Done<Sent> {
        let device = &mut self.devices[at];
        let plan = device.plan(&self.town)?;
        let (_, operation) = plan.rotate(&device.keys(), &device.room_key(&self.town)).unwrap();
        let readers = plan.readers().map(|(key, _, reader)| (key, *reader)).collect();
        Ok(Sent { signed: device.sign(&operation), person: device.person, readers })
    }

    /// A careless writer does not look first. A careful one may have to rotate, and writes later.
    fn line(&mut self, at: usize) -> Done<Option<Sent>> {
        if !self.dice.one_in(3) && !self.devices[at].is_ready(&self.town)? {
            return self.rotation(at).map(Some);
        }
        let line = self.devices[at].line(&Content::text("hello"), &[]);
        Ok(line.map(|line| self.sent(at, self.devices[at].sign(&line))))
    }

    fn coming(&mut self, at: usize) -> Done<Sent> {
        let guest = self.dice.below(self.devices.len());
        let room = self.devices[at].room.clone();
        let own = self.members.get(&self.devices[at].person).copied().unwrap_or(1);
        let first_key = [FROM_NOW_ON, FROM_NOW_ON, own, 1][self.dice.below(4)];
        let member = self.devices[guest].person;
        let choice = self.dice.below(9);
        let signed = match (choice, self.links.len().checked_sub(1 + self.dice.below(2))) {
            (0, _) => self.devices[at].sign(&ChatOperation::Invite { room, member }),
            (1..=3, Some(link)) => {
                let link = &self.links[link].0;
                let device = &mut self.devices[guest];
                device.fetch(&self.town, &[member])?;
                let seal = seals(&self.town, link, &[&room])
                    .unwrap_or_default()
                    .pop()
                    .ok_or("revoked".to_string())?;
                let signed = device.redemption(link, &seal.id, device.chains[&member].number());
                self.overheard.push((signed.clone(), member));
                return Ok(self.sent(guest, signed));
            }
            (1..=5, _) => {
                let link = KeyPair::from_seed(drawn("link", self.links.len() as u64));
                let uses = if self.dice.one_in(2) { 1 } else { 3 };
                let signed = self.devices[at].link(&self.town, &link, first_key, uses)?;
                self.links.push((link, self.devices[at].person, first_key, uses));
                signed
            }
            _ => self.devices[at].admission(&self.town, member, first_key)?,
        };
        self.overheard.push((signed.clone(), self.devices[at].person));
        Ok(self.sent(at, signed))
    }

    /// Ada stays the one owner, and makes moderators of most.
    fn going(&mut self, at: usize) -> Sent {
        let other = self.member();
        let room = self.devices[at].room.clone();
        let person = self.devices[other].person;
        let ada = self.devices[0].person;
        let is_adas = |at: &usize| self.devices[*at].person == ada && self.is_in(&self.devices[*at]);
        let owner = (0..self.devices.len()).find(is_adas).unwrap();
        let until = WallTime(self.town.sandbox.context.time.0 + 5);
        let (by, operation) = match self.dice.below(6) {
            _ if person == ada => (owner, ChatOperation::Join { room }),
            0 => (other, ChatOperation::Leave { room }),
            1 => (owner, ChatOperation::Remove { room, member: person }),
            2 => (at, ChatOperation::Restrict { room, person, what: Restriction::Ban, until }),
            _ => (owner, ChatOperation::SetRole { room, person, role: Role::Moderator }),
        };
        self.sent(by, self.devices[by].sign(&operation))
    }

    fn change_devices(&mut self, at: usize) -> Done {
        let key = self.devices[at].key;
        let person = self.devices[at].person;
        let others = self.devices.iter().filter(|other| other.person == person && other.key != key);
        let other = self.dice.pick(others.map(|other| other.key).filter(|key| !self.struck.contains(key)));
        match (self.dice.below(5), other) {
            (0 | 3, _) => self.devices[at].wake(&mut self.town)?,
            (1 | 2, Some(lost)) => {
                self.devices[at].strike_off(&mut self.town, lost)?;
                self.struck.insert(lost);
                self.count("struck off");
            }
            _ => {
                let seed = drawn("device", self.devices.len() as u64);
                let new = self.devices[at].list(&mut self.town, seed, false)?;
                self.devices.push(new);
            }
        }
        Ok(())
    }

    /// A week or a year passes, or a device is saved or restored.
    fn time_passes(&mut self, at: usize) -> Option<Sent> {
        match self.dice.below(6) {
            0 => self.town.wait(365 * DAY_US),
            1 | 2 => self.town.wait(8 * DAY_US),
            3 => self.backups.push((at, self.devices[at].clone())),
            4 => self.devices[at].checked = KeyHistory::new(self.devices[at].room.clone()),
            _ => {
                let (at, backup) = self.backups.pop()?;
                self.devices[at] = Device { secrets: self.devices[at].secrets.clone(), ..backup };
            }
        }
        None
    }

    fn share_and_read(&mut self, at: usize) -> Result<(), Finding> {
        let to = self.dice.below(self.devices.len());
        let key = self.devices[to].key;
        let person = self.devices[to].person;
        for number in ordinary(self.devices[at].share_with(&mut self.town, key))?.unwrap_or_default() {
            let may = self.is_in(&self.devices[to]) && self.members[&person] <= number;
            ensure(may, "a key was shared with somebody who may not have it")?;
            self.keys[usize::try_from(number).unwrap() - 1].insert(key);
            self.count("shared");
        }
        let at = self.member();
        let town = &self.town;
        let reader = &mut self.devices[at];
        ordinary(reader.catch_up(town))?;
        ordinary(reader.take_shares(town, &reader.clone()))?;
        for entry in town.entries(&reader.keys(), &reader.room).unwrap() {
            let Some(line) = EncryptedMessage::read(&entry.content) else { continue };
            let number = reader.checked.number_of(&line.rotation).ok_or("a line has no rotation")?;
            let is_for_it = self.keys[usize::try_from(number).unwrap() - 1].contains(&reader.key);
            let opened = reader.room_keys.get(&number).and_then(|key| line.open(&key.secret_of(&line)));
            ensure(opened.is_some() == is_for_it, "a line opens for others than it was meant for")?;
            let Some(opened) = opened else { continue };
            ordinary(reader.fetch(town, &[entry.key]))?;
            let counts = reader.checked.vouches(number, &entry.key, &opened.device, &reader.chains);
            ensure(counts, "a true line does not count")?;
        }
        Ok(())
    }

    /// The log takes an operation, or refuses it.
    fn deliver(&mut self, sent: Sent) -> Result<(), Finding> {
        if ordinary(submit(&mut self.town, &sent.signed))?.is_none() {
            return Ok(());
        }
        match ChatOperation::decode(&sent.signed.payload).unwrap() {
            ChatOperation::PostContent { content, .. } => self.check_line(&content)?,
            ChatOperation::RotateKey { .. } => {
                for (key, reader) in &sent.readers {
                    let device = self.devices.iter().find(|device| device.key == *key).unwrap();
                    let is_newest = device.secrets.last().is_some_and(|it| it.encryption_key() == *reader);
                    ensure(is_newest, "a key is wrapped for an encryption key that was replaced")?;
                }
                let holders = sent.readers.iter().map(|(key, _)| *key).collect();
                self.keys.push(holders);
                self.lately = self.members.clone();
                self.count("rotation");
            }
            ChatOperation::Admit { person, first_key, .. } => self.add_joiner(person, first_key, "admitted"),
            ChatOperation::RedeemTicket { .. } if !self.members.contains_key(&sent.person) => {
                let link = self.links.iter().find(|link| link.0.public_key() == sent.signed.author).unwrap();
                self.add_joiner(sent.person, link.2, "by link");
            }
            ChatOperation::CreateTicket { .. } => self.count("link"),
            ChatOperation::Invite { .. } => return Err("somebody came in without a signature".into()),
            ChatOperation::Leave { .. } => self.go(&sent.person),
            // A ban that has expired on its way removes nobody. The clock is already one tick past
            // the ban's block.
            ChatOperation::Restrict { until, .. } if until < self.town.sandbox.context.time => {}
            ChatOperation::Remove { member: person, .. } | ChatOperation::Restrict { person, .. } => {
                self.go(&person);
            }
            _ => {}
        }
        Ok(())
    }

    fn add_joiner(&mut self, person: PublicKey, first_key: u64, how: &'static str) {
        if !self.members.contains_key(&person) {
            let first_key = if first_key == FROM_NOW_ON { self.keys.len() as u64 + 1 } else { first_key };
            self.members.insert(person, first_key);
            self.lately.entry(person).and_modify(|least| *least = first_key.min(*least)).or_insert(first_key);
            self.count(how);
        }
    }

    fn go(&mut self, person: &PublicKey) {
        if self.members.remove(person).is_some() {
            self.count("went");
        }
    }

    /// A line stands in the log, where replicas hand it to whom they like.
    fn check_line(&mut self, content: &[u8]) -> Result<(), Finding> {
        let id = EncryptedMessage::read(content).unwrap().rotation;
        let at = self.member();
        ordinary(self.devices[at].catch_up(&self.town))?;
        let number = self.devices[at].checked.number_of(&id).ok_or("a line has no rotation")?;
        let holders = &self.keys[usize::try_from(number).unwrap() - 1];
        let mut holders = self.devices.iter().filter(|device| holders.contains(&device.key));
        ensure(holders.all(|device| self.is_in(device)), "somebody who is out can open a new line")?;
        // A line may have been encrypted before somebody joined, but the next one must not be.
        let Some(seal) = ordinary(self.devices[at].seal(&self.town))? else { return Ok(()) };
        let is_for_all = self.members.values().all(|first| *first <= seal.number);
        ensure(is_for_all || seal.is_outdated, "a member may not read the next line")?;
        self.count("line");
        Ok(())
    }
}

/// `None` after an ordinary refusal. With honest replicas a check never stops.
pub(super) fn ordinary<T>(done: Done<T>) -> Result<Option<T>, Finding> {
    match done {
        Ok(value) => Ok(Some(value)),
        Err(Trouble::Refused(code)) if ORDINARY.split(' ').any(|known| known == code) => Ok(None),
        Err(trouble) => Err(format!("replicas are honest, and a member meets {trouble:?}")),
    }
}
