//! Runs the people's commands, and compares what they see with the model.

use super::machines::{World, words};
use super::model::{File, Kind, Message, Person, Room, Step};
use crate::chat::devices::Waiting;
use serde_json::Value;
use std::fs;

/// Returns a file that is large enough to be a blob.
fn file_for(text: &str) -> String {
    text.repeat(270_000 / text.len())
}

impl World {
    pub(super) fn step(&mut self, kind: Kind, who: Person, other: Person, room: &str) {
        self.perform(&Step { kind, who, other, room: room.into(), id: self.new_id() });
    }

    pub(super) fn perform(&mut self, step: &Step) {
        self.since_backup.push(step.clone());
        self.execute(step);
    }

    fn execute(&mut self, step: &Step) {
        use Kind::*;
        assert!(self.model.allows(step), "{step:?}");
        match step.kind {
            Send | SendFile | Import | Reply | React | Edit | Delete | Report | Direct => self.write(step),
            NewCode | Link | Recover | Revoke => self.manage_devices(step),
            Vote | Claim | Encrypt | Accept | Recreate | ReleaseFiles | TransferLobby => {
                self.use_authority(step)
            }
            Remove | Ban | Leave => {
                self.take_out(step);
                self.replace_key(&step.room);
            }
            _ => self.manage_room(step),
        }
    }

    /// Returns the name by which commands refer to a room.
    pub(super) fn typed(&self, name: &str) -> String {
        let id = self.model.rooms.get(name).and_then(|room| room.id.clone());
        id.filter(|_| self.namesakes.contains(name)).unwrap_or_else(|| name.into())
    }

    pub(super) fn room(&mut self, name: &str) -> &mut Room {
        self.model.rooms.get_mut(name).unwrap()
    }

    /// Sends a message that is not repeated if it is lost.
    pub(super) fn say(&mut self, who: Person, room: &str) {
        self.write(&Step { kind: Kind::Send, who, other: who, room: room.into(), id: self.new_id() });
    }

    /// The first message after a departure replaces the room's key.
    fn replace_key(&mut self, room: &str) {
        self.say(self.model.rooms[room].owner, room);
    }

    fn manage_room(&mut self, &Step { kind, who, other, room: ref name, id }: &Step) {
        let room = self.typed(name);
        let link = || self.chat(who, &format!("invite {room}"))["link"].as_str().unwrap().to_owned();
        match kind {
            Kind::Register => {
                self.json(who, &format!("join {} --as {who} --accept-successor", self.link));
                self.model.people.entry(who).or_default();
                self.room("lobby").members.insert(who);
            }
            Kind::CreatePublic | Kind::CreatePrivate => {
                let is_private = kind == Kind::CreatePrivate;
                let created =
                    self.chat(who, &format!("create {room}{}", if is_private { "" } else { " --public" }));
                let id = is_private.then(|| created["room_id"].as_str().unwrap().into());
                let members = [who].into();
                let new =
                    Room { id, owner: who, is_private, is_encrypted: is_private, members, ..Room::default() };
                self.model.rooms.insert(room, new);
            }
            Kind::Invite | Kind::JoinByLink => {
                match (kind, self.model.rooms[name].is_private) {
                    (Kind::JoinByLink, _) => self.chat(other, &format!("join {}", link())),
                    (_, true) => {
                        self.chat(who, &format!("invite {room} {other}{}", ["", " --history"][id % 2]))
                    }
                    (_, false) => self.chat(other, &format!("join {room}")),
                };
                self.room(name).members.insert(other);
                self.say(other, name);
            }
            Kind::Withdraw => drop(self.chat(who, &format!("withdraw {}", link()))),
            Kind::Rename => {
                let sign = ('A'..='Z').cycle().nth(self.new_id()).unwrap();
                self.chat(who, &format!("rename {room} {name} --sign {sign}"));
                self.room(name).sign = Some(sign);
            }
            Kind::Promote => drop(self.chat(who, &format!("role {room} {other} moderator"))),
            Kind::Mute => self.restrict_briefly(who, &format!("mute {room} {other}")),
            _ => drop(self.chat(who, &format!("notify {room} mentions"))),
        }
    }

    fn restrict_briefly(&self, who: Person, command: &str) {
        self.chat(who, command);
        self.chat(who, &format!("{command} --off"));
    }

    fn take_out(&mut self, &Step { kind, who, other, ref room, .. }: &Step) {
        let typed = self.typed(room);
        match kind {
            Kind::Leave => drop(self.chat(who, &format!("leave {typed} --yes"))),
            Kind::Ban => self.restrict_briefly(who, &format!("ban {typed} {other}")),
            _ => drop(self.chat(who, &format!("remove {typed} {other}"))),
        }
        let gone = if kind == Kind::Leave { who } else { other };
        self.removed.insert((room.clone(), gone));
        self.room(room).members.remove(gone);
        self.room(room).messages.iter_mut().for_each(|one| one.readers.retain(|reader| *reader != gone));
    }

    fn write(&mut self, &Step { kind, who, other, room: ref name, id }: &Step) {
        let room = self.typed(name);
        let text = format!("text{id}");
        if kind == Kind::Direct {
            self.chat(who, &format!("direct {other} {text}"));
            return self.model.direct.push((who, other, text));
        }
        let at = self.room(name).last_of(if kind == Kind::Report { other } else { who }).unwrap_or(0);
        let index = self.room(name).messages.get(at).map_or(0, |target| target.index);
        let line = match kind {
            Kind::SendFile => {
                fs::write(self.stage.path("file"), file_for(&text)).unwrap();
                format!("send {room} {text} --file file")
            }
            Kind::Import => {
                fs::write(self.stage.path("irc.log"), format!("[05:05] <nick> imported{id}\n")).unwrap();
                format!("import irc.log --room {room} --date 2015-02-04 --public --yes")
            }
            Kind::Reply => format!("reply {room} {index} {text}"),
            Kind::React => format!("react {room} {index} +1"),
            Kind::Edit => format!("edit {room} {index} {text}"),
            Kind::Delete => format!("delete {room} {index}"),
            Kind::Report => format!("report {room} {index} spam"),
            _ => format!("send {room} {text}"),
        };
        if kind == Kind::Edit && self.room(name).messages[at].is_old {
            return self.refuses(who, &line, "more than a day old");
        }
        let sent = self.chat(who, &line);
        let room = self.room(name);
        match kind {
            Kind::Edit => room.messages[at].text = text,
            Kind::Delete => drop(room.messages.remove(at)),
            Kind::Send | Kind::SendFile | Kind::Reply => {
                let index = sent["index"].as_u64().unwrap();
                let readers = room.members.clone();
                room.messages.push(Message {
                    author: who,
                    index,
                    text,
                    unencrypted_text: None,
                    readers,
                    is_old: false,
                    file: if kind == Kind::SendFile { File::Stored } else { File::None },
                });
            }
            _ => {}
        }
    }

    fn begin(&self, device: &str, line: &str) -> Waiting {
        self.prepare(&format!("chat {line} --home {}", self.home(device)));
        Waiting::start(&self.stage, self.home(device), &words(line))
    }

    fn manage_devices(&mut self, &Step { kind, who, id, .. }: &Step) {
        let mut account = self.model.people[who].clone();
        let phone = format!("phone{id}");
        if kind == Kind::NewCode || kind == Kind::Recover && account.code.is_none() {
            let code = self.chat(who, "devices code")["code"].as_str().unwrap().into();
            self.removed.extend(account.code.replace(code).map(|old| (old, who)));
        }
        if kind == Kind::Revoke {
            let phone = account.phone.take().unwrap();
            self.chat(who, &format!("devices remove {phone}"));
            self.removed.insert((phone, who));
            account.is_phone_old = false;
        } else if kind != Kind::NewCode {
            self.follow(&phone);
            let ended = if kind == Kind::Recover {
                vec![
                    self.begin(&phone, &format!("recover --label {phone}"))
                        .end(account.code.as_ref().unwrap()),
                ]
            } else {
                let add = self.begin(who, "devices add");
                let code = add.wait_for_line("outvote chat devices join ");
                let join = self.begin(&phone, &format!("devices join {code} --label {phone}"));
                join.wait_for_line(&add.wait_for_line("It must show this number: "));
                vec![add.end("y"), join.end("")]
            };
            assert!(ended.iter().all(|done| done.code == 0), "{ended:?}");
            account.phone = Some(phone);
        }
        self.model.people.insert(who, account);
    }

    /// Repeats the removals and encryptions first, as the manual advises, and then the other lost
    /// steps.
    pub(super) fn repeat(&mut self, lost: &[Step]) {
        let mut rooms = Vec::new();
        for (name, who) in self.removed.clone() {
            let step = Step { kind: Kind::Remove, who, other: who, room: name.clone(), id: 0 };
            let Some(account) = self.model.people.get(who) else { continue };
            if account.code.as_ref() == Some(&name) {
                self.execute(&Step { kind: Kind::NewCode, ..step });
            } else if account.phone.as_ref() == Some(&name) {
                self.execute(&Step { kind: Kind::Revoke, ..step });
            } else if let Some(room) =
                self.model.rooms.get(&name).filter(|room| room.is_private && room.members.contains(who))
            {
                self.take_out(&Step { who: room.owner, ..step });
                rooms.push(name);
            }
        }
        for room in self.encrypted.clone() {
            let who = self.model.rooms[&room].owner;
            let step = Step { kind: Kind::Encrypt, who, other: who, room, id: 0 };
            if self.model.allows(&step) {
                self.execute(&step);
            }
        }
        rooms.iter().for_each(|room| self.replace_key(room));
        for step in lost {
            if self.model.allows(step) {
                self.perform(step);
            }
        }
    }

    /// Returns the texts of the messages that the model tracks.
    fn read(&self, device: &str, room: &str) -> Vec<String> {
        let history = self.chat(device, &format!("history {} --limit 200", self.typed(room)));
        let texts = history["messages"].as_array().unwrap().iter().filter_map(|one| one["text"].as_str());
        let tracked = texts.filter(|text| !text.contains("spam")).flat_map(str::split_whitespace);
        tracked.filter(|word| word.starts_with("text")).map(String::from).collect()
    }

    fn check_room(&self, who: Person, name: &str, listed: &Value) {
        let room = &self.model.rooms[name];
        let mut seen = self.read(who, name);
        let (due, optional): (Vec<_>, Vec<_>) =
            room.messages.iter().partition(|one| one.readers.contains(who));
        seen.retain(|text| {
            optional.iter().all(|one| one.text != *text && one.unencrypted_text.as_ref() != Some(text))
        });
        assert_eq!(seen, due.iter().map(|one| &*one.text).collect::<Vec<_>>(), "{who} in {name}");
        let typed = self.typed(name);
        for one in due.iter().filter(|one| one.file != File::None && !self.doubtful_files.contains(&one.text))
        {
            let path = format!("fetched{}", self.new_id());
            let done = self.run(who, &format!("chat fetch {typed} {} -o {path}", one.index));
            let fetched = fs::read_to_string(self.stage.path(&path)).ok();
            assert!(fetched == (one.file == File::Stored).then(|| file_for(&one.text)), "{done:?}");
        }
        let is_it = |entry: &&Value| entry["room"] == typed || entry["room_id"] == typed;
        let entry = listed["rooms"].as_array().unwrap().iter().find(is_it).unwrap();
        assert_eq!(entry["sealed"], room.is_encrypted, "{who}: {entry}");
        assert_eq!(
            entry["shown"]["sign"].as_str().and_then(|sign| sign.chars().next()),
            room.sign,
            "{who}: {entry}"
        );
    }

    /// Everybody changes their devices, and then writes and reads in each of their rooms.
    pub(super) fn check_everybody(&mut self) {
        let people = self.model.people.clone();
        let rooms_of = |world: &Self, who: Person| -> Vec<String> {
            let joined = world.model.rooms.iter().filter(|(_, room)| room.members.contains(who));
            joined.map(|(name, _)| name.clone()).collect()
        };
        for (&who, account) in &people {
            self.step(Kind::NewCode, who, who, "");
            for room in rooms_of(self, who) {
                self.say(who, &room);
                if let Some(phone) = &account.phone {
                    self.chat(phone, &format!("send {} hello", self.typed(&room)));
                    let last = self.model.rooms[&room].messages.last().map(|one| &one.text);
                    assert_eq!(self.read(phone, &room).last(), last, "{phone} in {room}");
                }
            }
            if account.phone.is_some() {
                self.step(Kind::Revoke, who, who, "");
            }
        }
        for &who in people.keys() {
            let listed = self.chat(who, "rooms");
            rooms_of(self, who).iter().for_each(|room| self.check_room(who, room, &listed));
        }
        for (from, to, text) in &self.model.direct {
            let seen = self.read(to, &format!("@{from}"));
            assert_eq!(seen.iter().filter(|one| *one == text).count(), 1, "{to} lacks {text}: {seen:?}");
            self.chat(to, &format!("direct {from} thanks"));
        }
    }
}
