//! Plays a history of private rooms under the newest rules, with or without one of the rooms.

use super::queries::Target;
use super::{PEOPLE, ROOMS, Register, Step, owner};
use crate::rules::sealed::client::{Device, submit};
use crate::rules::town::{DAY_US, Town, person, text};
use crate::rules::{blobs, files, polls};
use outvote_chat::{Access, ChatAnswer, ChatOperation, Opens, Title, direct_name};
use outvote_sdk::blobs::BLOB_CHUNK_BYTES;
use outvote_sdk::protocol::{Sequence, WallTime};
use outvote_sdk::{Digest, KeyPair};

/// The room of `ROOMS` that is end-to-end encrypted.
pub(super) const ENCRYPTED: usize = 3;
/// The number of the direct message room of users 0 and 1. It follows those of `ROOMS`.
pub(super) const DIRECT: usize = ROOMS.len();
/// The contents of each room's file.
const FILE: &[u8] = b"a secret file";
/// The size of each room's blob. The storage is counted in whole chunks.
pub(super) const BLOB_BYTES: u64 = BLOB_CHUNK_BYTES as u64;

pub(super) fn user(number: u8) -> KeyPair {
    person(number + 1)
}

/// Returns the secret key of the invitation link to a room.
pub(super) fn link(room: usize) -> KeyPair {
    person(50 + owner(room))
}

pub(super) struct History {
    pub(super) town: Town,
    /// Each room by its number. An omitted room has `None`.
    pub(super) targets: Vec<Option<Target>>,
    register: Register,
    devices: Vec<Device>,
    moments: u64,
}

impl History {
    /// Creates and fills the rooms, and plays the steps. Everything in the `omitted` rooms is left
    /// out, and everything else happens in the same block and at the same time as otherwise.
    pub(super) fn play(steps: &[Step], omitted: &[usize]) -> Self {
        let mut history = Self::with_users();
        for room in 0..=DIRECT {
            history.next_moment();
            let target = (!omitted.contains(&room)).then(|| history.create(room));
            history.targets.push(target);
        }
        for step in steps {
            history.next_moment();
            if !omitted.contains(&step.room()) {
                history.take(step);
            }
        }
        // Every user acts last in public, because a device list shows when a key was last used.
        history.next_moment();
        for who in 0..PEOPLE {
            history.town.say(&user(who), "lobby", &text("good night")).unwrap();
        }
        history
    }

    pub(super) fn is_member(&self, room: usize, who: u8) -> bool {
        if room == DIRECT { who < 2 } else { self.register.is_in(room, who) }
    }

    fn with_users() -> Self {
        let mut town = Town::before();
        town.upgrade();
        let mut devices = Vec::new();
        for who in 0..PEOPLE {
            town.register(&user(who), &format!("person {who}")).unwrap();
            let mut device = Device::first(&user(who), ROOMS[ENCRYPTED]);
            device.wake(&mut town).unwrap();
            devices.push(device);
        }
        // A page of the room list can end at this room, which sorts between the private ones.
        town.create(&user(0), "attic0", Access::Public).unwrap();
        Self { town, targets: Vec::new(), register: Register::new(), devices, moments: 0 }
    }

    fn next_moment(&mut self) {
        self.moments += 1;
        self.town.sandbox.context.sequence = Sequence(1000 * self.moments);
        self.town.sandbox.context.time = WallTime(1000 * 1_000_000 * self.moments);
    }

    fn create(&mut self, room: usize) -> Target {
        let creator = if room == DIRECT { user(0) } else { user(owner(room)) };
        let partner = user(1).public_key();
        let name =
            ROOMS.get(room).map_or_else(|| direct_name(&creator.public_key(), &partner), ToString::to_string);
        let mut target = Target {
            room: name.clone(),
            creator: creator.public_key(),
            link: link(room).public_key(),
            file: Digest::of(FILE),
            blob: None,
            poll: 0,
        };
        if room == DIRECT {
            self.town.act(&creator, &ChatOperation::OpenDirect { person: partner }).unwrap();
        } else {
            self.town.create(&creator, &name, Access::InviteOnly).unwrap();
            let shown = Title { title: "A secret title".into(), ..Title::default() };
            self.town.act(&creator, &ChatOperation::RenameRoom { room: name.clone(), shown }).unwrap();
        }
        self.town.say(&creator, &name, &text("a secret")).unwrap();
        files::put(&mut self.town, &creator, &name, FILE, 0).unwrap();
        let id = blobs::reserve(&mut self.town, &creator, &name, BLOB_BYTES).unwrap();
        target.blob = Some((id, blobs::post(&mut self.town, &creator, &name, id).unwrap()));
        let poll = polls::lift(self.town.sandbox.context.time.0 + DAY_US);
        let opened =
            self.town.act(&creator, &polls::tagged(&name, &[poll.tag()], poll.encode(WallTime(1), [9; 16])));
        let Ok(ChatAnswer::Posted { index, .. }) = opened else { panic!("no poll: {opened:?}") };
        target.poll = index;
        if room == ENCRYPTED {
            self.encrypt();
        } else if room != DIRECT {
            let opens = Opens::room(name, 1);
            let operation = ChatOperation::CreateTicket {
                key: target.link,
                opens,
                until: WallTime(u64::MAX),
                label: "Kim".into(),
            };
            self.town.act(&creator, &operation).unwrap();
        }
        target
    }

    /// Gives the encrypted room two keys, a link, a shared key and an open request for a key.
    fn encrypt(&mut self) {
        let town = &mut self.town;
        let device = &mut self.devices[usize::from(owner(ENCRYPTED))];
        device.rotate(town).unwrap();
        device.write(town, "an encrypted secret").unwrap();
        device.rotate(town).unwrap();
        device.request(town, 1, 2).unwrap();
        device.share_with(town, user(owner(ENCRYPTED)).public_key()).unwrap();
        device.request(town, 1, 1).unwrap();
        let invitation = device.link(town, &link(ENCRYPTED), 1, 1).unwrap();
        submit(town, &invitation).unwrap();
    }

    /// The register follows only the steps that the rules accept and that it allows itself. A user
    /// whom the rules admit wrongly therefore still counts as a non-member.
    fn take(&mut self, step: &Step) {
        let town = &mut self.town;
        let name = ROOMS[step.room()];
        let is_accepted = match *step {
            Step::Invite(by, ENCRYPTED, whom) => {
                let guest = self.devices[usize::from(whom)].clone();
                self.devices[usize::from(by)].admit(town, &guest, 1).is_ok()
            }
            Step::Post(by, ENCRYPTED) => self.devices[usize::from(by)].write(town, "a secret").is_ok(),
            Step::Invite(by, _, whom) => town.invite(&user(by), name, &user(whom)).is_ok(),
            Step::Remove(by, _, whom) => town.remove(&user(by), name, &user(whom)).is_ok(),
            Step::Leave(by, _) => town.act(&user(by), &ChatOperation::Leave { room: name.into() }).is_ok(),
            Step::Join(by, _) => town.join(&user(by), name).is_ok(),
            Step::Post(by, _) => town.say(&user(by), name, &text("a secret")).is_ok(),
        };
        match *step {
            _ if !is_accepted => {}
            // G9: an owner who has left can rejoin.
            Step::Join(by, room) if by == owner(room) => self.register.take(&Step::Invite(by, room, by)),
            _ => self.register.take(step),
        }
    }
}
