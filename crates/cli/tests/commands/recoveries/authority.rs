//! The operations that change who controls a room, a name or the storage.

use super::machines::World;
use super::model::{ADA, BEN, EVE, File, IDA, Kind, Room, Step};

impl World {
    pub(super) fn use_authority(&mut self, step: &Step) {
        let &Step { kind, who, other, ref room, .. } = step;
        match kind {
            Kind::Claim if self.model.rooms[room].owner == IDA => {
                // Eve's claim is more than a week old, so anybody's claim gives her the room.
                self.chat(who, &format!("claim {room}"));
                self.chat(EVE, &format!("role {room} {IDA} moderator"));
                self.room(room).owner = EVE;
            }
            Kind::Claim => self.refuses(who, &format!("claim {}", self.typed(room)), "not-gone"),
            Kind::Vote => self.vote(step),
            Kind::Encrypt => {
                self.chat(who, &format!("encrypt {room}"));
                self.room(room).is_encrypted = true;
                self.room(room)
                    .messages
                    .iter_mut()
                    .for_each(|one| one.unencrypted_text = Some(one.text.clone()));
                self.encrypted.insert(room.clone());
                self.say(who, room);
            }
            Kind::Accept => drop(self.chat(who, &format!("accept {}", self.typed(room)))),
            Kind::Recreate => self.recreate(step),
            Kind::ReleaseFiles => {
                self.decide(&format!("release-files {who}"));
                let messages = self.model.rooms.values_mut().flat_map(|room| &mut room.messages);
                let files = messages.filter(|one| one.author == who && one.file == File::Stored);
                files.for_each(|one| one.file = File::Released);
                let usage = self.chat(&self.dirs[0], "owners storage");
                let has_files = |user: &serde_json::Value| user["name"] == who && user["own"] != 0;
                assert!(!usage["users"].as_array().unwrap().iter().any(has_files), "{usage}");
            }
            _ => {
                // She has owned the lobby without joining it, but only a member can be given a
                // role.
                self.chat(ADA, "join lobby");
                self.decide(&format!("transfer-lobby {other}"));
                // The operators need their roles back, to invite people to their successors.
                self.chat(other, &format!("role lobby {ADA} owner"));
                self.chat(
                    other,
                    &format!("role lobby {other} {}", if other == BEN { "moderator" } else { "member" }),
                );
                self.make_link();
            }
        }
    }

    pub(super) fn refuses(&self, device: &str, line: &str, reason: &str) {
        let done = self.run(device, &format!("chat {line}"));
        assert!([2, 3].contains(&done.code) && done.err.contains(reason), "{device}: {line}: {done:?}");
    }

    /// Runs `chat owners` in the replicas' directories, until a quorum has approved.
    fn decide(&self, line: &str) {
        let decides = |dir: &String| self.chat(dir, &format!("owners {line}"))["kind"] == "decided";
        assert_eq!(self.dirs.iter().position(decides), Some(self.dirs.len() / 2), "{line}");
    }

    /// Both devices sign an override that keeps only themselves.
    fn vote(&mut self, &Step { who, .. }: &Step) {
        let account = self.model.people[who].clone();
        let phone = account.phone.unwrap();
        let devices = self.chat(who, "devices");
        let line = format!("devices vote {} {phone} --yes", devices["person"].as_str().unwrap());
        if !account.is_phone_old {
            return self.refuses(&phone, &line, "seven days");
        }
        assert_eq!([who, &phone].map(|device| self.chat(device, &line)["waits"].clone()), [true, false]);
        let code = self.model.people.get_mut(who).unwrap().code.take();
        self.removed.extend(code.map(|code| (code, who)));
    }

    /// Afterwards, two rooms have the same title, so both are named by their IDs.
    fn recreate(&mut self, &Step { who, ref room, id, .. }: &Step) {
        let name = format!("room{id}");
        let old = self.model.rooms[room].clone();
        let created = self.chat(who, &format!("recreate {}", self.typed(room)));
        self.namesakes.extend([room.clone(), name.clone()]);
        let id = Some(created["room_id"].as_str().unwrap().into());
        self.model.rooms.insert(name.clone(), Room { id, owner: who, messages: Vec::new(), ..old });
        self.say(who, &name);
    }
}
