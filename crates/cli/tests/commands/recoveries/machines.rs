//! Starts, backs up, loses and restores the machines.

use super::model::{ADA, BEN, EVE, Kind, Model, Person, Room, Step};
use super::past::set_clock;
use crate::PROGRAM;
use crate::level::wait_until_level;
use outvote_testkit::{
    Ended, PATIENCE, Running, Stage, all_reach_each_other, free_ports, until, wait_for_quorum,
};
use serde_json::Value;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;

/// What happens to a backup after it is written.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Damage {
    #[default]
    None,
    File,
    Token,
    Index,
}

#[derive(Default)]
struct Saved {
    dir: String,
    owner: Person,
    code: String,
    model: Model,
}

pub(super) struct World {
    machines: Vec<Running>,
    /// The directories of those machines.
    pub(super) dirs: Vec<String>,
    pub(super) stage: Stage,
    port: u16,
    /// The owner of the machine that is backed up.
    operator: Person,
    /// The operators' directories. Every other device's directory has the device's name.
    homes: BTreeMap<Person, String>,
    saved: Saved,
    pub(super) model: Model,
    pub(super) since_backup: Vec<Step>,
    /// Everything that was ever removed: pairs of a room and a member, or of a device or a recovery
    /// code and its owner.
    pub(super) removed: BTreeSet<(String, Person)>,
    /// The rooms that were ever encrypted after their creation.
    pub(super) encrypted: BTreeSet<String>,
    /// The rooms that have ever shared their title with another.
    pub(super) namesakes: BTreeSet<String>,
    /// The texts of the messages whose files were in a backup that had one of them damaged.
    pub(super) doubtful_files: BTreeSet<String>,
    /// A link to the lobby of the present cluster.
    pub(super) link: String,
    ids: Cell<usize>,
    log: RefCell<Vec<String>>,
}

pub(super) fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

impl World {
    /// Starts a chat of three people, in which Eve shares an encrypted room with Ben. Four
    /// machines run in Byzantine mode, and fewer in crash-tolerant mode.
    pub(super) fn start(count: usize) -> Self {
        Self::start_at(count, None)
    }

    /// Like [`World::start`], with the clocks shifted by `offset`.
    pub(super) fn start_at(count: usize, offset: Option<&'static str>) -> Self {
        let mut stage = Stage::new(PROGRAM);
        let port = free_ports();
        stage.variables = vec![("OUTVOTE_BLOBS__MIN_FREE", "0 KiB"), ("OUTVOTE_PUSH__HOSTS", "[]")];
        set_clock(&mut stage, offset);
        let mode = if count < 4 { "federated" } else { "byzantine" };
        stage.done(&words(&format!("testnet -o net --mode {mode} -n {count} --starting-port {port}")));
        let dirs: Vec<_> = (0..count).map(|id| format!("net/replica-{id}")).collect();
        let machines = dirs.iter().map(|dir| Running::start(&stage, dir)).collect();
        wait_for_quorum(&stage, "net");
        let homes = [ADA, BEN].into_iter().zip(dirs.clone()).collect();
        let (encrypted, namesakes) = Default::default();
        let (saved, model, since_backup, removed, doubtful_files, link, ids, log) = Default::default();
        let mut world = Self {
            machines,
            dirs,
            encrypted,
            namesakes,
            stage,
            port,
            operator: ADA,
            homes,
            saved,
            model,
            since_backup,
            removed,
            doubtful_files,
            link,
            ids,
            log,
        };
        for dir in &world.dirs {
            crate::door::until_owner_link_is_open(&world.stage, dir, world.ports());
        }
        world.chat(ADA, "register ada");
        world.model.people.entry(ADA).or_default();
        world
            .model
            .rooms
            .insert("lobby".into(), Room { owner: ADA, members: [ADA].into(), ..Room::default() });
        world.make_link();
        world.step(Kind::Register, BEN, ADA, "lobby");
        world.step(Kind::Register, EVE, ADA, "lobby");
        // Both operators must be able to invite people to their successor.
        world.chat(ADA, "role lobby ben moderator");
        for (kind, room) in
            [(Kind::CreatePrivate, "hut"), (Kind::Invite, "hut"), (Kind::Send, "hut"), (Kind::Send, "lobby")]
        {
            world.step(kind, EVE, BEN, room);
        }
        world
    }

    pub(super) fn new_id(&self) -> usize {
        self.ids.replace(self.ids.get() + 1)
    }

    pub(super) const fn machine_count(&self) -> usize {
        self.machines.len()
    }

    fn ports(&self) -> std::ops::Range<u16> {
        self.port..self.port + u16::try_from(self.machines.len()).unwrap()
    }

    pub(super) fn home<'a>(&'a self, device: &'a str) -> &'a str {
        self.homes.get(device).map_or(device, |home| home)
    }

    /// Records the next command, and waits until no replica could give it an outdated response.
    pub(super) fn prepare(&self, line: &str) {
        self.log.borrow_mut().push(line.into());
        if self.machines.len() > 1 {
            wait_until_level(self.ports());
        }
    }

    pub(super) fn run(&self, device: &str, line: &str) -> Ended {
        let line = format!("{line} --home {}", self.home(device));
        self.prepare(&line);
        self.stage.run(&words(&line))
    }

    #[track_caller]
    pub(super) fn json(&self, device: &str, line: &str) -> Value {
        let done = self.run(device, &format!("{line} --output json"));
        let is_alarming = ["lying", "could not be checked"].iter().any(|words| done.err.contains(words));
        assert!(done.code == 0 && !is_alarming, "{device}: {line}: {done:?}");
        serde_json::from_str(&done.out).unwrap()
    }

    #[track_caller]
    pub(super) fn chat(&self, device: &str, line: &str) -> Value {
        self.json(device, &format!("chat {line}"))
    }

    pub(super) fn make_link(&mut self) {
        self.link = self.chat(self.operator, "invite lobby --people 20")["link"].as_str().unwrap().into();
    }

    fn code_of(&self, operator: Person) -> String {
        self.json(operator, "gather --print-code")["code"].as_str().unwrap().into()
    }

    fn intact_files(&self) -> Vec<String> {
        let files = self.model.stored_files().filter(|one| !self.doubtful_files.contains(&one.text));
        files.map(|one| one.text.clone()).collect()
    }

    /// Tells the model the recovery codes that joining has created, because a backup contains them.
    fn save_first_codes(&mut self) {
        for who in self.model.people.keys().copied().collect::<Vec<_>>() {
            if self.user_file(who, "recovery-code").exists() {
                let code = self.chat(who, "devices code")["code"].as_str().unwrap().into();
                self.model.people.get_mut(who).unwrap().code = Some(code);
            }
        }
    }

    fn user_file(&self, who: Person, extension: &str) -> std::path::PathBuf {
        self.stage.path(self.home(who)).join(format!("client/identities/{who}.{extension}"))
    }

    pub(super) fn back_up(&mut self, damage: Damage) {
        self.save_first_codes();
        // The model needs the operator's own device back, which a saved code would leave out.
        let _ = fs::remove_file(self.user_file(self.operator, "recoverable"));
        let dir = format!("backup{}-{damage:?}", self.new_id());
        let owner = self.operator;
        let files = self.intact_files();
        until("the backup has every file", PATIENCE, || {
            (self.json(owner, &format!("backup {dir}"))["blobs"].as_u64()? >= files.len() as u64)
                .then_some(())
        });
        let root = self.stage.path(&dir);
        let damaged = match damage {
            Damage::None => None,
            Damage::File => {
                self.doubtful_files.extend(files);
                crate::backups::files_in(&root)
                    .into_iter()
                    .find(|path| path.extension().is_some_and(|end| end == "blob"))
            }
            Damage::Token => Some(crate::backups::intact(&root).home().root().join("keys/http.token")),
            Damage::Index => Some(root.join("backup.index")),
        };
        if let Some(path) = damaged {
            let mut bytes = fs::read(&path).unwrap();
            bytes[20] ^= 1;
            fs::write(path, bytes).unwrap();
        }
        self.saved = Saved { dir, owner, code: self.code_of(owner), model: self.model.clone() };
        self.since_backup.clear();
    }

    fn restore(&self, line: &str, sign_of_success: &str) -> Running {
        self.log.borrow_mut().push(line.into());
        let mut machine = Running::of(self.stage.command(&words(line)), &self.stage, ".");
        until(sign_of_success, PATIENCE, || {
            assert!(machine.child.try_wait().unwrap().is_none(), "{line} has ended");
            machine.said().contains(sign_of_success).then_some(())
        });
        machine
    }

    /// Restarts all machines with their clocks shifted by `offset`.
    pub(super) fn restart_at(&mut self, offset: Option<&'static str>) {
        self.prepare(&format!("(all machines restart at {offset:?})"));
        self.machines.clear();
        set_clock(&mut self.stage, offset);
        for dir in &self.dirs {
            // W8: a single replica would otherwise ignore the jump.
            let _ = fs::remove_file(self.stage.path(dir).join("data/clock.json"));
            self.machines.push(Running::start(&self.stage, dir));
        }
        all_reach_each_other(&self.stage, "net");
    }

    /// The last machine loses its data while the others keep their quorum.
    pub(super) fn replace_disk(&mut self) {
        self.machines.pop();
        let dir = self.dirs.last().unwrap();
        fs::remove_dir_all(self.stage.path(dir).join("data")).unwrap();
        let machine = self.restore(&format!("restore --yes --home {dir}"), "votes again");
        self.machines.push(machine);
    }

    fn found_successor(&mut self, founder: Person, arguments: &str) {
        let line = format!("restore {arguments} --successor --home {}", self.home(founder));
        self.machines = vec![self.restore(&line, "The replica runs until you stop")];
        self.dirs = vec![self.home(founder).into()];
        self.operator = founder;
        self.make_link();
    }

    pub(super) fn continue_from_survivor(&mut self, founder: Person) {
        let blobs = self.stage.path(self.home(founder)).join("data/blobs");
        let is_blob = |path: &std::path::PathBuf| path.extension().is_some_and(|end| end == "blob");
        let count = self.model.stored_files().count();
        until("the survivor has every file", PATIENCE, || {
            (count == 0 || crate::backups::files_in(&blobs).into_iter().filter(is_blob).count() >= count)
                .then_some(())
        });
        let code = self.code_of(founder);
        self.prepare("(the other machines are lost)");
        if self.machines.len() > 1 {
            self.machines.remove(1).stop();
        }
        self.machines.clear();
        self.found_successor(founder, &format!("--expect {code}"));
    }

    /// Loses every machine, and returns the steps that the backup lacks.
    pub(super) fn continue_from_backup(&mut self) -> Vec<Step> {
        self.machines.clear();
        let Saved { dir, owner, code, model } = &self.saved;
        let founder = *owner;
        let arguments = format!("{dir} --skip-damaged --expect {code}");
        self.model = model.clone();
        self.homes.insert(founder, format!("machine{}", self.new_id()));
        self.found_successor(founder, &arguments);
        std::mem::take(&mut self.since_backup)
    }

    /// Accepts the successor on one device, and returns what its user was told.
    pub(super) fn follow(&self, device: &str) -> String {
        let done = self.run(device, &format!("join {} --setup-only --accept-successor", self.link));
        assert_eq!(done.code, 0, "{device}: {done:?}");
        done.err
    }

    pub(super) fn follow_all(&self) {
        let phones = self.model.people.values().filter_map(|account| account.phone.as_deref());
        for device in self.model.people.keys().copied().filter(|who| *who != self.operator).chain(phones) {
            let told = self.follow(device);
            assert!(told.contains("The claim is signed"), "{device}: {told}");
        }
    }

    /// Restarts the successor's only machine after `change` has edited its committee file.
    pub(super) fn restart_with(&mut self, change: impl FnOnce(String) -> String) {
        self.machines.clear();
        let home = self.home(self.operator).to_owned();
        let path = self.stage.path(&home).join("config/committee.toml");
        fs::write(&path, change(fs::read_to_string(&path).unwrap())).unwrap();
        self.machines.push(Running::start(&self.stage, &home));
        wait_for_quorum(&self.stage, &home);
    }
}

impl Drop for World {
    #[allow(clippy::print_stderr, reason = "a failed test says what it did")]
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("$ outvote {}", self.log.borrow().join("\n$ outvote "));
        }
    }
}
