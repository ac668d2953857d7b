//! Four friends lose two machines, then one disk, and then everything. The commands come from the
//! manual, with the options that replace its questions.

use super::friends::{Friends, NAMES, WRITER, timed};
use serde_json::Value;

pub(super) const GUEST: &str = "eve";
const OPERATING: &str = include_str!("../../../../../docs/operating.md");
const RECOVERY: &str = include_str!("../../../../../docs/recovery.md");
const MANUAL_BACKUP: &str = "/mnt/backup/outvote";
/// The writer's backup, on a small file system of its own.
const BACKUP: &str = "disk/outvote";
const REPLICA_DIRECTORY: &str = ".local/share/outvote";

/// Returns the arguments of the command `name` in "Back up and restore".
fn operating(name: &str) -> String {
    assert!(OPERATING.contains(&format!("\noutvote {name} {MANUAL_BACKUP}\n")), "{name}");
    format!("{name} {BACKUP}")
}

/// Returns the arguments of the command for `who` in "Continue after losing the quorum".
fn members(who: &str) -> String {
    let line = RECOVERY.lines().find_map(|line| line.strip_prefix(who)?.strip_prefix("$ outvote ")).unwrap();
    line.replace(" TOKEN", "").replace("BACKUP", BACKUP)
}

fn relay_options(friends: &Friends) -> String {
    friends.internet.relay_options(&["https://relay.example.org".into()])
}

/// Backs up the writer's replica, and returns the verified backup's description.
fn back_up(friends: &mut Friends) -> Value {
    friends.internet.run(WRITER, &format!("outvote {}", operating("backup")));
    verify(friends)
}

fn verify(friends: &mut Friends) -> Value {
    let verified = friends.json(WRITER, &operating("backup verify")).unwrap();
    assert_eq!(verified["valid"], true, "{verified}");
    verified
}

pub(super) fn back_up_under_load(friends: &mut Friends) {
    friends.internet.run(WRITER, "mkdir disk\nmount -t tmpfs -o size=64m tmpfs disk");
    let saved = back_up(friends);
    assert!(saved["state_certified"] == true && saved["blobs"] == 1, "{saved}");
}

/// Leaves room for the next backup's blocks, but not for its new file.
fn fill_the_backup_disk(friends: &mut Friends) {
    let before = verify(friends);
    let list = "find disk/outvote -type f | sort";
    let files = friends.internet.run(WRITER, list);
    friends.internet.run(WRITER, "! cat /dev/zero >disk/photos\ntruncate -s -1M disk/photos");
    let error = friends.internet.run(WRITER, &format!("! outvote {}", operating("backup")));
    assert!(error.contains("No space left"), "{error}");
    assert_eq!((verify(friends), friends.internet.run(WRITER, list)), (before, files));
    friends.internet.run(WRITER, "rm disk/photos");
}

/// Runs the manual's `join` on the guest's machine, with a new link.
fn join(friends: &mut Friends, option: &str) {
    let created = friends.json(WRITER, "chat invite lobby").unwrap();
    let invitation = format!("'{}'", created["link"].as_str().unwrap());
    let command = members("guest").replace("LINK", &invitation);
    let relays = relay_options(friends);
    friends.internet.run(GUEST, &format!("outvote {command} {option} {relays}"));
}

/// Returns every message of the public and the encrypted room, as the guest reads them.
fn messages(friends: &mut Friends) -> Vec<(String, [Value; 3])> {
    let mut all = Vec::new();
    for room in ["lobby", "hut"] {
        let response = friends.json(GUEST, &format!("chat history {room} --limit 100000")).unwrap();
        let history = response["messages"].as_array().unwrap();
        let fields = |message: &Value| ["index", "author", "text"].map(|field| message[field].clone());
        all.extend(history.iter().map(|message| (room.to_owned(), fields(message))));
    }
    all
}

/// Everything that the cluster has acknowledged.
struct Acknowledged {
    messages: Vec<(String, [Value; 3])>,
    /// The command that fetches each file, and the file to compare it with.
    files: Vec<(String, &'static str)>,
}

impl Acknowledged {
    /// Lets a guest join, and write a message with a file in an encrypted room.
    fn with_guest(friends: &mut Friends) -> Self {
        join(friends, "--as eve");
        friends.internet.run(GUEST, "outvote chat create hut\nhead -c 1100000 /dev/urandom >own.bin");
        let own = friends.json(GUEST, "chat send hut first --file own.bin").unwrap()["index"].take();
        let lobby = friends.json(WRITER, "chat history lobby --limit 100000").unwrap();
        let has_file = |message: &&Value| message.to_string().contains("sent.bin");
        let sent = &lobby["messages"].as_array().unwrap().iter().find(has_file).unwrap()["index"];
        for name in NAMES {
            timed(&format!("{name} has both files"), || {
                let stored = friends.internet.run(name, &format!("ls {REPLICA_DIRECTORY}/data/blobs"));
                (stored.lines().filter(|file| file.rsplit('.').next() == Some("blob")).count() == 2)
                    .then_some(())
            });
        }
        let files = vec![
            (format!("chat fetch hut {own}"), "own.bin"),
            (format!("chat fetch lobby {sent}"), "../dee/sent.bin"),
        ];
        Self { messages: messages(friends), files }
    }

    /// Checks that nothing is lost, and then writes one more message.
    fn check_and_add(&mut self, friends: &mut Friends, text: &str) {
        assert_eq!(messages(friends), self.messages);
        for (fetch, original) in &self.files {
            let script = format!("rm -f fetched\noutvote {fetch} -o fetched");
            friends.internet.run(GUEST, &script);
            friends.internet.run(GUEST, &format!("cmp fetched {original}"));
        }
        let index = friends.json(GUEST, &format!("chat send hut {text}")).unwrap()["index"].take();
        let author = self.messages.last().unwrap().1[1].clone();
        self.messages.push(("hut".into(), [index, author, text.into()]));
        friends.until_states_are_equal();
    }
}

fn lose(friends: &mut Friends, name: &str) {
    friends.kill(name);
    friends.internet.run(name, &format!("rm -r {REPLICA_DIRECTORY}"));
}

/// Gathers a successor from the `old` machines' commands and codes, and new machines for the rest.
fn gather_successor(friends: &mut Friends, old: &[(&'static str, &str, String)]) {
    let mut commands: Vec<_> =
        old.iter().map(|(name, who, _)| (*name, format!("{} --successor", members(who)))).collect();
    let mut codes: Vec<_> = old.iter().map(|(.., code)| code.clone()).collect();
    for name in NAMES.into_iter().filter(|name| old.iter().all(|(other, ..)| other != name)) {
        let command = format!("gather --name {name} {}", relay_options(friends));
        codes.push(friends.code(name, &command));
        commands.push((name, command));
    }
    friends.meet(&commands, &codes);
    friends.until_states_are_equal();
    join(friends, "--accept-successor");
}

// H33, H35, H36, H37, H38, H39
pub(super) fn lose_machines(friends: &mut Friends) {
    let mut acknowledged = Acknowledged::with_guest(friends);
    fill_the_backup_disk(friends);

    friends.until_states_are_equal();
    ["ada", "cy"].iter().for_each(|name| lose(friends, name));
    let survivors = [(WRITER, "survivor"), ("ben", "other-survivor")].map(|(name, who)| {
        friends.internet.run(name, "kill $replica\nwait $replica; true");
        (name, who, friends.code(name, "gather"))
    });
    gather_successor(friends, &survivors);
    acknowledged.check_and_add(friends, "second");

    // The dead disk is that of the successor's founder.
    back_up(friends);
    lose(friends, WRITER);
    friends.start(WRITER, &format!("{} --yes --output json", operating("restore")));
    timed("the restored replica votes", || friends.event(WRITER, "restored"));
    friends.internet.run(WRITER, &format!("test -f {REPLICA_DIRECTORY}/data/state.redb"));
    friends.until_states_are_equal();
    acknowledged.check_and_add(friends, "third");

    // The cluster moves for the second time.
    back_up(friends);
    let code = friends.code(WRITER, "gather");
    NAMES.iter().for_each(|name| lose(friends, name));
    gather_successor(friends, &[(WRITER, "new-machine", code)]);
    acknowledged.check_and_add(friends, "fourth");
    friends.internet.assert_nothing_tried_to_leave();
}
