//! Tests end-to-end encrypted rooms in the command-line client: members can read the messages, and
//! replicas cannot.

use crate::PROGRAM;
use crate::released::{second_release, unpacked, wait_for_newest_rules};
use outvote::protocol::Blob;
use outvote::{Digest, Receipt};
use outvote_chat::sealed::{EncryptedMessage, MessageSecret, RoomKey};
use outvote_chat::{ChatOperation, Content, Invitation};
use outvote_testkit::{
    Demo, Ended, PATIENCE, Running, Stage, all_reach_each_other, assert_mode, cannot_be_done_here,
    clock_library, contains_bytes, ended, signal, time_of, until, until_is,
};
use serde_json::{Value, json};
use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;

/// The users of one demo.
struct Friends(Demo);

impl Friends {
    fn new(names: &[&str]) -> Self {
        let friends = Self(Demo::start(PROGRAM, &[]));
        for name in names {
            friends.0.done(&["chat", "register", name]);
        }
        friends
    }

    fn run(&self, name: &str, words: &[&str]) -> Ended {
        self.0.run(&[&["chat"], words, &["--as", name]].concat())
    }

    fn done(&self, name: &str, words: &[&str]) -> Ended {
        let done = self.0.done(&[&["chat"], words, &["--as", name]].concat());
        let words_of_keys = ["key", "rotat", "encrypt"].map(|word| done.err.contains(word));
        assert!(words_of_keys == [false; 3], "{done:?}");
        done
    }

    fn json(&self, name: &str, words: &[&str]) -> Value {
        self.0.json(&[&["chat"], words, &["--as", name]].concat())
    }

    /// Sends a message, and returns its index.
    fn sends(&self, name: &str, room: &str, text: &str) -> String {
        self.done(name, &["send", room, text]);
        self.message(name, room, text)["index"].to_string()
    }

    fn message(&self, name: &str, room: &str, text: &str) -> Value {
        until(text, PATIENCE, || {
            let history = self.json(name, &["history", room]);
            history["messages"].as_array().unwrap().iter().find(|message| message["text"] == text).cloned()
        })
    }

    /// Waits until the user reads exactly these texts. `helper` also runs a command in each round.
    fn reads(&self, name: &str, room: &str, texts: &[&str], helper: Option<&str>) {
        until_is(&texts.to_vec(), || {
            helper.iter().for_each(|helper| drop(self.done(helper, &["rooms"])));
            texts_in(&self.run(name, &["history", room, "--output", "json"]))
        });
    }

    fn link(&self, name: &str, room: &str, more: &[&str]) -> String {
        let made = self.json(name, &[&["invite", room, "--page", "https://chat.example.org"], more].concat());
        made["link"].as_str().unwrap().into()
    }

    /// Returns a message as the replicas store it.
    fn stored(&self, name: &str, room: &str, index: &str) -> Vec<u8> {
        self.done(name, &["show", room, index, "--receipt", "receipt.json"]);
        let receipt =
            Receipt::from_json(&fs::read_to_string(self.0.stage.path("receipt.json")).unwrap()).unwrap();
        match ChatOperation::decode(&receipt.operation.payload.0).unwrap() {
            ChatOperation::PostContent { content, .. } => content.to_vec(),
            other => panic!("{other:?}"),
        }
    }

    fn file(&self, name: &str, ending: &str) -> Option<PathBuf> {
        own_file(&self.0.stage.path("demo"), name, ending)
    }

    /// Sends these texts while three replicas are stopped. Each command is ended once its text is
    /// queued.
    fn send_while_offline(&self, name: &str, room: &str, texts: &[&str]) {
        let all = all_reach_each_other(&self.0.stage, "demo");
        let stopped = [0, 1, 2].map(|id| u32::try_from(all[id]["pid"].as_u64().unwrap()).unwrap());
        stopped.iter().for_each(|pid| signal(*pid, "STOP"));
        let waiting = || {
            self.file(name, "unsent").map_or(0, |folder| {
                fs::read_dir(folder)
                    .unwrap()
                    .flatten()
                    .filter(|file| file.path().extension().is_none())
                    .count()
            })
        };
        for (count, text) in texts.iter().enumerate() {
            let mut command = self.0.command(&["chat", "send", room, text, "--as", name]);
            let mut command = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
            until("it is kept", PATIENCE, || (waiting() > count).then_some(()));
            command.kill().unwrap();
            command.wait().unwrap();
        }
        stopped.iter().for_each(|pid| signal(*pid, "CONT"));
        self.0.all_are_there();
    }

    /// Returns those of the words that appear anywhere in a replica directory.
    fn stored_by_replicas<'a>(&self, words: &[&'a str]) -> Vec<&'a str> {
        let mut left: Vec<PathBuf> = (0..4).map(|id| self.0.replica_dir(id)).collect();
        let mut found = Vec::new();
        while let Some(path) = left.pop() {
            left.extend(fs::read_dir(&path).into_iter().flatten().flatten().map(|entry| entry.path()));
            let mut bytes = fs::read(&path).unwrap_or_default();
            if path.extension().is_some_and(|extension| extension == "segment") {
                // Each sector of the log starts with a header, which can split any word.
                bytes = bytes.chunks(512).filter_map(|sector| sector.get(48..)).collect::<Vec<_>>().concat();
            }
            found.extend(words.iter().filter(|word| contains_bytes(&bytes, word.as_bytes())));
        }
        words.iter().copied().filter(|word| found.contains(&word)).collect()
    }
}

fn texts_in(history: &Ended) -> Vec<String> {
    let history: Value = serde_json::from_str(&history.out).unwrap_or_default();
    history["messages"]
        .as_array()
        .into_iter()
        .flatten()
        .map(|one| one["text"].as_str().unwrap().into())
        .collect()
}

pub(super) fn own_file(home: &Path, name: &str, ending: &str) -> Option<PathBuf> {
    let files = fs::read_dir(home.join("client/identities")).unwrap().map(|file| file.unwrap().path());
    let is_it = |file: &str| file.starts_with(&format!("{name}.")) && file.ends_with(ending);
    files.into_iter().find(|path| is_it(path.file_name().unwrap().to_str().unwrap()))
}

fn keyring(path: &Path) -> Value {
    assert_mode(path, 0o600);
    serde_json::from_slice(&fs::read(path).unwrap()).unwrap()
}

fn bytes(digits: &Value) -> [u8; 32] {
    hex::decode(digits.as_str().unwrap()).unwrap().try_into().unwrap()
}

/// Returns true if any room key in this keyring decrypts the message.
fn opens(path: &Path, stored: &[u8]) -> bool {
    let kept = keyring(path);
    let line = EncryptedMessage::read(stored).unwrap();
    let mut keys = kept["rooms"]
        .as_object()
        .unwrap()
        .values()
        .flat_map(|room| room["keys"].as_object().unwrap().values());
    keys.any(|key| line.open(&RoomKey::from_secret(bytes(key)).secret_of(&line)).is_some())
}

// K3, K7, K10, K12
#[test]
#[ignore = "slow"]
fn every_feature_works_in_an_encrypted_room_and_no_replica_stores_plaintext() {
    let friends = Friends::new(&["ada", "ben", "cy"]);
    friends.sends("ada", "lobby", "for-everybody");
    friends.done("ada", &["create", "birthday-plot"]);
    friends.sends("ada", "birthday-plot", "before-ben");
    friends.done("ada", &["invite", "birthday-plot", "ben"]);
    let first = friends.sends("ben", "birthday-plot", "first-wording @ada");
    friends.done("ada", &["react", "birthday-plot", &first, "thumbs-up"]);
    friends.done("ben", &["edit", "birthday-plot", &first, "second-wording"]);
    friends.done("ada", &["reply", "birthday-plot", &first, "an-answer"]);
    fs::write(friends.0.stage.path("guest-list.txt"), "inside-the-file ".repeat(5000)).unwrap();
    friends.done("ben", &["send", "birthday-plot", "with-a-file", "--file", "guest-list.txt"]);
    friends.reads("ben", "birthday-plot", &["second-wording", "an-answer", "with-a-file"], None);
    let message = friends.message("ada", "birthday-plot", "second-wording");
    assert_eq!(
        (&message["room"], &message["reactions"][0]["symbol"]),
        (&"birthday-plot".into(), &"thumbs-up".into())
    );
    assert_eq!(message["notify"].as_array().unwrap().len(), 1);
    assert_eq!(friends.message("ben", "birthday-plot", "an-answer")["reply"].to_string(), first);

    let refused = friends.run("ben", &["rename", "birthday-plot", "mine-now"]);
    assert!(refused.code == 3 && refused.err.contains("not-allowed"), "{refused:?}");
    friends.done("ada", &["rename", "birthday-plot", "surprise-party"]);
    let listed = "birthday-plot \"surprise-party\"  (invite-only, end-to-end encrypted, 2 members, owner ada)  ben: (file guest-list.txt)";
    until(listed, PATIENCE, || friends.done("ben", &["rooms"]).out.contains(listed).then_some(()));
    let link = friends.link("ada", "surprise-party", &["--history", "--label", "for-the-cousin"]);
    assert!(friends.done("cy", &["join", &link]).out.contains("you are in surprise-party"));
    // The command omits this remark if the replicas are slow to confirm the membership.
    let again = until("the remark to a member", PATIENCE, || {
        Some(friends.done("ben", &["join", &link]).out)
            .filter(|out| out.contains("this link changed nothing"))
    });
    assert!(again.contains(" ben --history`"), "{again}");
    friends.sends("cy", "surprise-party", "hello-from-cy");
    let all = ["before-ben", "second-wording", "an-answer", "with-a-file", "hello-from-cy"];
    friends.reads("cy", "surprise-party", &all, Some("ada"));
    friends.reads("ben", "surprise-party", &all[1..], Some("ada"));
    let digits = ["ada", "ben", "cy"]
        .map(|name| friends.json(name, &["safety-number", "surprise-party"])["digits"].clone());
    assert!(
        digits[0].as_str().unwrap().len() == 23 && digits.iter().all(|one| *one == digits[0]),
        "{digits:?}"
    );

    friends.done("cy", &["report", "surprise-party", &first, "a-complaint"]);
    let report = until("the report", PATIENCE, || {
        friends.json("ada", &["history", "@cy"])["messages"][0]["index"].as_u64()
    });
    let shown = friends.done("ada", &["show", "@cy", &report.to_string()]).out;
    assert!(
        shown.contains("a-complaint") && shown.contains("proven: ben wrote \"second-wording\""),
        "{shown}"
    );
    a_room_is_exported_and_imported(&friends, &all);

    let secrets = [
        "birthday-plot",
        "surprise-party",
        "mine-now",
        "second-copy",
        "first-wording",
        "thumbs-up",
        "guest-list",
        "inside-the-file",
        "for-the-cousin",
        "a-complaint",
    ];
    assert_eq!(
        friends.stored_by_replicas(&[&secrets[..], &all, &["for-everybody"]].concat()),
        ["for-everybody"]
    );
}

fn a_room_is_exported_and_imported(friends: &Friends, all: &[&str]) {
    let path = |name: &str| friends.0.stage.path(name);
    friends.done("ada", &["export", "surprise-party", "-o", "kept", "--receipts"]);
    let kept: Value = serde_json::from_slice(&fs::read(path("kept/messages.json")).unwrap()).unwrap();
    let first = &kept["messages"][0];
    let stored = friends.stored("ada", "surprise-party", &first["index"].to_string());
    let opened =
        EncryptedMessage::read(&stored).unwrap().open(&MessageSecret(bytes(&first["secret"]))).unwrap();
    assert_eq!((Content::as_text(&opened.content), opened.device.0), (all[0].into(), bytes(&first["key"])));
    assert!(path(&format!("kept/receipts/{}.json", first["index"])).exists());

    friends.done("ada", &["create", "second-copy"]);
    for _ in 0..2 {
        friends.0.done(&["chat", "import", "kept", "--room", "second-copy", "--yes", "--as", "ada"]);
        friends.reads("ada", "second-copy", all, None);
    }
    let file = friends.message("ada", "second-copy", "with-a-file");
    assert_eq!(file["nick"], "ben");
    friends.done("ada", &["fetch", "second-copy", &file["index"].to_string(), "-o", "back.txt"]);
    assert!(fs::read(path("back.txt")).unwrap() == fs::read(path("guest-list.txt")).unwrap());
}

// K3, K4, K8
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn a_removed_member_reads_no_later_message_even_if_it_was_queued_earlier() {
    let friends = Friends::new(&["ada", "ben", "cy", "dan"]);
    friends.done("ada", &["create", "attic"]);
    for name in ["ben", "cy"] {
        friends.done("ada", &["invite", "attic", name]);
    }
    let old_link = friends.link("ada", "attic", &[]);
    let before = friends.sends("cy", "attic", "before");
    friends.reads("ben", "attic", &["before"], Some("cy"));

    friends.send_while_offline("cy", "attic", &["in a tunnel", "still there"]);
    an_encrypted_message_is_left_in_the_outbox(&friends, &before);
    friends.done("ada", &["remove", "attic", "ben"]);
    friends.done("cy", &["send", "attic", "out again"]);
    let sent_texts = ["before", "sealed already", "in a tunnel", "still there", "out again"];
    friends.reads("ada", "attic", &sent_texts, None);

    let refused = [&["history", "attic"][..], &["send", "attic", "am I in?"], &["join", &old_link]];
    refused.iter().for_each(|words| assert_eq!(friends.run("ben", words).code, 3, "{words:?}"));
    // A lying replica hands over the messages that it stores.
    let keys = friends.file("ben", "keyring").unwrap();
    assert!(opens(&keys, &friends.stored("ada", "attic", &before)));
    for text in &sent_texts[1..] {
        let index = friends.message("ada", "attic", text)["index"].to_string();
        assert!(!opens(&keys, &friends.stored("ada", "attic", &index)), "{text}");
    }
    assert_eq!(friends.stored_by_replicas(&["in a tunnel", "am I in?", "for-the-old-key"]), [""; 0]);

    a_lie_stops_writing_and_the_members_continue_in_a_new_room(&friends, &sent_texts);
    a_duplicate_title_diverts_no_message(&friends);
    all_members_of_a_recreated_room_start_with_the_same_key(&friends);
}

fn all_members_of_a_recreated_room_start_with_the_same_key(friends: &Friends) {
    friends.done("ada", &["invite", "attic", "ben"]);
    all_reach_each_other(&friends.0.stage, "demo");
    let room = friends.json("ada", &["recreate", "attic"])["room_id"].as_str().unwrap().to_owned();
    all_reach_each_other(&friends.0.stage, "demo");
    let newest = friends.json("ben", &["safety-number", &room]);
    assert_eq!(newest["key"], 2, "{newest}");
    assert_eq!(newest["readers"].as_array().unwrap().len(), 3, "{newest}");
    assert_eq!(newest["missing"], json!([]), "{newest}");
}

/// Simulates a command whose connection broke. The message uses the room's current key, and has a
/// marker in its ciphertext.
fn an_encrypted_message_is_left_in_the_outbox(friends: &Friends, earlier: &str) {
    let mut content = friends.stored("ada", "attic", earlier);
    content.truncate(content.len() - 15);
    content.extend(b"for-the-old-key");
    let room =
        keyring(&friends.file("cy", "keyring").unwrap())["rooms"].as_object().unwrap().keys().next().cloned();
    let room = room.unwrap();
    let typed = ChatOperation::Post { room: room.clone(), text: "sealed already".into() };
    let unsent = format!("{}\n0 {}", hex::encode(typed.encode()), Digest::of(&content).to_hex());
    fs::write(friends.file("cy", "unsent").unwrap().join("0"), unsent).unwrap();
    let line =
        ChatOperation::PostContent { room, notify: Default::default(), content: Blob::new(content).unwrap() };
    let path = friends.file("cy", "outbox").unwrap();
    let mut outbox: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
    let request = json!({"id": 1, "nonce": null, "since_s": 1, "operation": hex::encode(line.encode())});
    outbox["waiting"].as_array_mut().unwrap().push(request);
    fs::write(path, outbox.to_string()).unwrap();
}

fn a_lie_stops_writing_and_the_members_continue_in_a_new_room(friends: &Friends, sent_texts: &[&str]) {
    // The replicas show a different room from the one for which the inviter signed the link.
    let link = Invitation::parse(&friends.link("ada", "attic", &[])).unwrap();
    let link = Invitation { inviter: link.ticket.public_key(), ..link }.with_title("attic");
    friends.run("dan", &["join", &format!("https://chat.example.org/#{link}")]);
    let warned = friends.run("dan", &["send", "attic", "is this safe?"]);
    assert!(
        warned.code == 3 && warned.err.contains("another room") && warned.err.contains("chat recreate"),
        "{warned:?}"
    );
    friends.done("ada", &["recreate", "attic", "--without", "dan"]);
    friends.sends("ada", "attic", "anew");
    let rooms = friends.json("cy", &["rooms"]);
    let mut names = rooms["rooms"].as_array().unwrap().iter().filter_map(|room| room["room"].as_str());
    friends.reads("cy", names.find(|name| name.starts_with("attic~")).unwrap(), &["anew"], None);
    friends.reads("cy", "attic", sent_texts, None);
    // G96: on Cy's device, the name still means the old room.
    let refused = friends.run("cy", &["send", "attic", "by habit"]);
    assert!(refused.code == 3 && refused.err.contains("outvote chat accept"), "{refused:?}");
    assert!(refused.err.contains("replaced the room \"attic\""), "{refused:?}");
    friends.done("cy", &["accept", "attic"]);
    friends.sends("cy", "attic", "on purpose");
    assert_eq!(friends.json("ada", &["members", "attic"])["members"].as_array().unwrap().len(), 2);
}

/// A stranger who guesses a title receives no message that is meant for the room with that title.
fn a_duplicate_title_diverts_no_message(friends: &Friends) {
    for (owner, title) in [("dan", "family"), ("ada", "family")] {
        friends.done(owner, &["create", title]);
        friends.done(owner, &["invite", title, "cy"]);
        friends.done("cy", &["rooms"]);
    }
    let asked = friends.run("cy", &["send", "family", "for my sister"]);
    assert!(asked.code == 2 && asked.err.matches("family~").count() == 2, "{asked:?}");
    friends.done("ben", &["create", "family", "--public"]);
    friends.sends("ada", "family", "for us");
    friends.sends("ada", "family~open", "for all");
    friends.reads("ben", "family", &["for all"], None);

    // That also holds for a message that was typed before this device knew the title.
    friends.done("ada", &["create", "cellar"]);
    friends.done("ada", &["invite", "cellar", "cy"]);
    friends.done("ben", &["create", "cellar", "--public"]);
    friends.send_while_offline("cy", "cellar", &["below the stairs"]);
    let pushed = until("an outcome", PATIENCE, || {
        Some(friends.run("cy", &["send"])).filter(|pushed| !pushed.err.contains("still pending"))
    });
    assert!(format!("{pushed:?}").contains("several rooms are called cellar"), "{pushed:?}");
    assert_eq!(friends.stored_by_replicas(&["below the stairs"]), [""; 0]);
}

// K8, K9
#[test]
#[ignore = "slow"]
fn an_encrypted_message_is_posted_once_if_its_command_is_killed_and_lost_keys_are_shared_again() {
    let friends = Friends::new(&["ada", "ben"]);
    friends.done("ada", &["direct", "ben", "0"]);
    let whole = time_of(|| friends.done("ada", &["send", "@ben", "1"]));
    let begin = |text: &str| {
        let mut command = friends.0.command(&["chat", "send", "@ben", text, "--as", "ada"]);
        command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap()
    };
    for number in 2..14 {
        let mut command = begin(&number.to_string());
        std::thread::sleep(whole * number / 13);
        command.kill().unwrap();
        command.wait().unwrap();
    }
    for mut command in [begin("20"), begin("21"), begin("22")] {
        command.wait().unwrap();
    }
    friends.sends("ada", "@ben", "99");
    let sent_texts = texts_in(&friends.done("ada", &["history", "@ben", "--output", "json"]));
    let mut numbers: Vec<u32> = sent_texts.iter().map(|text| text.parse().unwrap()).collect();
    let together = numbers.len() - 4;
    numbers[together..].sort_unstable();
    assert!(
        numbers.is_sorted_by(|one, next| one < next) && numbers.ends_with(&[20, 21, 22, 99]),
        "{sent_texts:?}"
    );

    let keys = friends.file("ben", "keyring").unwrap();
    fs::write(&keys, "{").unwrap();
    let damaged = friends.run("ben", &["history", "@ada"]);
    assert!(damaged.code == 2 && damaged.err.contains("Move it away"), "{damaged:?}");
    fs::remove_file(keys).unwrap();
    friends.reads("ben", "@ada", &sent_texts.iter().map(String::as_str).collect::<Vec<_>>(), Some("ada"));

    earlier_false_responses_do_not_turn_encryption_off(&friends);
    a_deleted_message_is_not_mistaken_for_a_rejected_one(&friends);
}

/// Puts the keyring in the state in which false responses would have left it.
fn earlier_false_responses_do_not_turn_encryption_off(friends: &Friends) {
    let room = friends.message("ada", "@ben", "99")["room"].as_str().unwrap().to_string();
    let path = friends.file("ada", "keyring").unwrap();
    let mut kept = keyring(&path);
    kept["public"] = vec![room.clone()].into();
    kept["rooms"][&room]["since"] = (1_u64 << 50).into();
    fs::write(&path, kept.to_string()).unwrap();
    friends.sends("ada", "@ben", "still-sealed");
    assert_eq!(friends.stored_by_replicas(&["still-sealed"]), [""; 0]);
    assert!(keyring(&path)["rooms"][&room]["since"].as_u64().unwrap() <= 1);
}

/// Two messages are queued as killed commands leave them, and the room has a deleted message from
/// after their attempts.
fn a_deleted_message_is_not_mistaken_for_a_rejected_one(friends: &Friends) {
    let index = friends.sends("ada", "@ben", "taken-back");
    let room = friends.message("ada", "@ben", "taken-back")["room"].as_str().unwrap().to_string();
    friends.done("ada", &["delete", "@ben", &index]);
    let folder = friends.file("ada", "unsent").unwrap();
    for (number, text) in ["taken-back", "was-refused"].into_iter().enumerate() {
        let line = hex::encode(ChatOperation::Post { room: room.clone(), text: text.into() }.encode());
        let attempt = number.to_string().repeat(64);
        fs::write(folder.join(number.to_string()), format!("{line}\n0 {attempt}")).unwrap();
    }
    fs::write(folder.join("refused.txt"), "1".repeat(64)).unwrap();
    friends.sends("ada", "@ben", "the-end");
    let sent_texts = texts_in(&friends.done("ada", &["history", "@ben", "--output", "json"]));
    assert!(
        sent_texts.contains(&"was-refused".into()) && !sent_texts.contains(&"taken-back".into()),
        "{sent_texts:?}"
    );
    assert!(!folder.join("refused.txt").exists());
}

#[test]
#[ignore = "slow"]
fn a_room_from_an_earlier_release_keeps_working_after_its_owner_encrypts_it() {
    let friends = Friends(Demo::start_in(unpacked(&second_release(), "demo"), &[]));
    let history = |name| texts_in(&friends.done(name, &["history", "circle", "--output", "json"]));
    wait_for_newest_rules(&friends.0);
    let sealed = friends.run("ben", &["encrypt", "circle"]);
    assert!(sealed.code == 0 && sealed.out.contains("can still read everything before"), "{sealed:?}");
    let mut sent_texts = history("ben");
    assert!(!sent_texts.is_empty());
    // Ada has not used this version of the program yet.
    friends.sends("ben", "circle", "while-ada-slept");
    friends.sends("ada", "circle", "ada-is-back");
    sent_texts.extend(["while-ada-slept".into(), "ada-is-back".into()]);
    friends.reads("ada", "circle", &sent_texts.iter().map(String::as_str).collect::<Vec<_>>(), Some("ben"));
    assert_eq!(
        friends.stored_by_replicas(&["while-ada-slept", "ada-is-back", &sent_texts[0]]),
        [&sent_texts[0]]
    );
    let public = friends.run("ada", &["encrypt", "lobby"]);
    assert!(public.code == 2 && public.err.contains("is public"), "{public:?}");
}

// K11
#[test]
#[ignore = "slow"]
fn a_recovery_code_restores_a_year_old_message() {
    let Some(library) = clock_library() else {
        return cannot_be_done_here("a_recovery_code_restores_a_year_old_message", "libfaketime");
    };
    let stage = Stage::new(PROGRAM);
    let homes = [0, 1, 2, 3].map(|id| format!("net/replica-{id}"));
    let [ada, ben, new, _] = &homes;
    stage.testnet("net");
    let command = |offset: &str, home: &str, words: &[&str]| {
        let mut command = stage.command(&[words, &["--home", home]].concat());
        command.env("LD_PRELOAD", &library).env("FAKETIME", offset).env("FAKETIME_DONT_FAKE_MONOTONIC", "1");
        command
    };
    let start = |offset| {
        homes
            .each_ref()
            .map(|home| Running::of(command(offset, home, &["start", "--with-parent"]), &stage, home))
    };
    let then = |home: &str, words: &[&str]| {
        let done = ended(command("-365d", home, &[&["chat"], words].concat()).output().unwrap());
        assert_eq!(done.code, 0, "{words:?}: {done:?}");
        done
    };
    let replicas = start("-365d");
    all_reach_each_other(&stage, "net");
    then(ada, &["register", "ada"]);
    then(ben, &["register", "ben"]);
    then(ada, &["create", "attic"]);
    then(ada, &["send", "attic", "before the code"]);
    let code: Value = serde_json::from_str(&then(ada, &["devices", "code", "--output", "json"]).out).unwrap();
    then(ada, &["invite", "attic", "ben"]);
    then(ben, &["send", "attic", "a year ago"]);
    drop(replicas);

    let _replicas = start("+0");
    all_reach_each_other(&stage, "net");
    let secrets = || keyring(&own_file(&stage.path(ben), "ben", "keyring").unwrap())["secrets"].clone();
    let old = secrets();
    let back = stage.done(&["chat", "send", "attic", "today", "--home", ben]);
    assert!(!back.err.contains("Tell the people") && !back.err.contains("backup"), "{back:?}");
    until("the old secret is gone", PATIENCE, || {
        stage.run(&["chat", "rooms", "--home", ben]);
        (secrets().as_array().unwrap().len() == 1 && secrets()[0]["secret"] != old[0]["secret"]).then_some(())
    });
    all_reach_each_other(&stage, "net");
    let mut recovery = stage.command(&["chat", "recover", "--home", new]);
    let mut recovery =
        recovery.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    writeln!(recovery.stdin.take().unwrap(), "{}", code["code"].as_str().unwrap()).unwrap();
    let recovered = ended(recovery.wait_with_output().unwrap());
    assert_eq!(recovered.code, 0, "{recovered:?}");
    let texts = texts_in(&stage.done(&["chat", "history", "attic", "--output", "json", "--home", new]));
    assert_eq!(texts, ["before the code", "a year ago", "today"]);

    // A notification level reaches the lost device if that device is used again.
    stage.done(&["chat", "notify", "attic", "never", "--home", new]);
    until_is(&"never", || {
        stage.run(&["chat", "rooms", "--home", new]);
        stage.json(&["chat", "notify", "attic", "--home", ada])["level"].clone()
    });
}
