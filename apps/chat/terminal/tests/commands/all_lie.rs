//! The guarantees of encrypted rooms, tested against a cluster in which every replica lies.

use super::lying::{DECEIVED, LyingReplicas};
use super::sealed::own_file;
use crate::PROGRAM;
use outvote::{Digest, KeyPair, PublicKey};
use outvote_chat::sealed::{
    DecryptionKey, EncryptedMessage, RoomKey, Roster, RosterDiff, RosterEntry, Rotation, RotationHeader,
    WRAPPED_KEY_BYTES,
};
use outvote_chat::{Access, ChatAnswer, ChatOperation, ChatQuestion, Content, EntryView, PersonName};
use outvote_testkit::{Demo, Ended, PATIENCE, cannot_be_done_here, clock_library, ended, until};
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs;
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Registers these people, and puts all but the last into the first one's encrypted room `plans`.
pub(super) fn room_of<const N: usize>(replicas: &LyingReplicas<'_>, names: [&str; N]) -> [PublicKey; N] {
    let keys = names.map(|name| {
        PublicKey::from_hex(replicas.json(name, &["register", name])["key"].as_str().unwrap()).unwrap()
    });
    replicas.done(names[0], &["create", "plans"]);
    for name in &names[1..N - 1] {
        replicas.done(names[0], &["invite", "plans", name]);
    }
    keys
}

/// Waits until the member reads this text in `plans`, and returns the output of `chat history`.
fn reads(replicas: &LyingReplicas<'_>, name: &str, text: &str) -> Ended {
    until(text, PATIENCE, || {
        Some(replicas.run(name, &["history", "plans"])).filter(|it| it.out.contains(text))
    })
}

/// Returns the wrapped keys of every rotation that was submitted.
pub(super) fn rotations(replicas: &LyingReplicas<'_>) -> BTreeSet<Vec<u8>> {
    let wrapped = |operation| match operation {
        ChatOperation::RotateKey { wrapped, .. } => Some(wrapped.to_vec()),
        _ => None,
    };
    replicas.operations().into_iter().filter_map(wrapped).collect()
}

/// Returns the content of every message that was submitted, in order.
pub(super) fn posted(replicas: &LyingReplicas<'_>) -> Vec<Vec<u8>> {
    let content = |operation| match operation {
        ChatOperation::PostContent { content, .. } => Some(content.to_vec()),
        _ => None,
    };
    replicas.operations().into_iter().filter_map(content).collect()
}

pub(super) fn keyring(demo: &Demo, name: &str) -> Value {
    let path = own_file(&demo.stage.path(DECEIVED), name, "keyring").unwrap();
    serde_json::from_slice(&fs::read(path).unwrap()).unwrap()
}

fn bytes(digits: &Value) -> [u8; 32] {
    hex::decode(digits.as_str().unwrap()).unwrap().try_into().unwrap()
}

fn device_secret(demo: &Demo, name: &str) -> DecryptionKey {
    DecryptionKey::from_secret(bytes(&keyring(demo, name)["secrets"][0]["secret"]))
}

/// Sends a text that the client keeps retrying, and stops it once `tries` has risen by several
/// responses of every replica.
fn send_in_vain(replicas: &LyingReplicas<'_>, name: &str, text: &str, tries: &AtomicUsize) {
    let mut command = replicas.command(name, &["send", "plans", text]);
    let mut child = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    until("the client tries again", PATIENCE, || (tries.load(Ordering::Relaxed) >= 16).then_some(()));
    child.kill().unwrap();
    child.wait().unwrap();
}

fn entries_in(answer: &mut ChatAnswer) -> Vec<&mut EntryView> {
    match answer {
        ChatAnswer::Entries { entries, .. } => entries.iter_mut().collect(),
        ChatAnswer::MyRooms { rooms, .. } => rooms.iter_mut().flat_map(|room| &mut room.latest).collect(),
        _ => Vec::new(),
    }
}

// K4, K10
#[test]
#[ignore = "slow"]
fn all_replicas_together_cannot_read_a_room() {
    let demo = Demo::start(PROGRAM, &[]);
    let replicas = LyingReplicas::in_front_of(&demo);
    room_of(&replicas, ["ada", "ben", "spy"]);
    replicas.done("ada", &["send", "lobby", "public-words"]);
    fs::write(demo.stage.path("secret-name.txt"), "secret-content").unwrap();
    replicas.done("ada", &["send", "plans", "secret-first", "--file", "secret-name.txt"]);
    replicas.done("ada", &["direct", "ben", "secret-direct"]);

    let tries = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&tries);
    replicas.lie(move |_, answer| match answer {
        ChatAnswer::Seals { seals } => {
            seals.clear();
            counted.fetch_add(1, Ordering::Relaxed);
        }
        ChatAnswer::Room { room } => room.access = Access::Public,
        _ => {}
    });
    send_in_vain(&replicas, "ada", "secret-second", &tries);
    replicas.stop_lying();
    replicas.done("ada", &["send", "plans", "secret-third"]);
    assert!(reads(&replicas, "ben", "secret-third").out.contains("secret-second"));

    assert!(replicas.has_seen(b"public-words") && !replicas.has_seen(b"secret-"));
    let kept = keyring(&demo, "ada");
    let rooms = kept["rooms"].as_object().unwrap().values();
    let keys: Vec<_> = rooms.flat_map(|room| room["keys"].as_object().unwrap().values()).collect();
    assert!(keys.len() >= 3 && !keys.iter().any(|key| replicas.has_seen(&bytes(key))));
}

// K1, K2, K13
#[test]
#[ignore = "slow"]
fn all_replicas_together_cannot_add_a_reader() {
    let demo = Demo::start(PROGRAM, &[]);
    let replicas = LyingReplicas::in_front_of(&demo);
    let [ada, ben, cy, spy] = room_of(&replicas, ["ada", "ben", "cy", "spy"]);
    replicas.done("ada", &["remove", "plans", "cy"]);
    let entry =
        |person, name: &str, keys| RosterEntry { person, name: name.into(), first_key: 1, list: 0, keys };
    let before = rotations(&replicas);
    for entry in [entry(spy, "spy", vec![spy]), entry(ada, "ada", vec![ada, spy])] {
        replicas.lie(move |_, answer| {
            if let ChatAnswer::Roster { next } = answer {
                next.step.seats.push(entry.clone());
            }
        });
        let refused = replicas.run("ada", &["send", "plans", "not for the spy"]);
        assert!(refused.code == 3 && refused.err.contains("whom no member invited"), "{refused:?}");
        replicas.stop_lying();
    }
    assert_eq!(rotations(&replicas), before);

    // Every name is the spy's. Ben has never looked at the room, and Cy has left it.
    replicas.lie(move |query, answer| match (query, answer) {
        (ChatQuestion::IdentityByName { .. }, ChatAnswer::Identity { identity }) => identity.key = spy,
        (_, ChatAnswer::Summary { summary }) => {
            summary.owners.push(PersonName { key: spy, name: "spy".into() })
        }
        _ => {}
    });
    replicas.done("ada", &["create", "attic"]);
    for (name, key) in [("ben", ben), ("cy", cy)] {
        assert_eq!(replicas.json("ada", &["invite", "attic", name])["member"], key.to_hex());
    }
    replicas.done("ben", &["direct", "cy", "for Cy"]);
    let index = replicas.json("ben", &["send", "plans", "hello @ada"])["index"].to_string();
    assert_eq!(replicas.json("ben", &["show", "plans", &index])["notify"][0], ada.to_hex());
    let reported = replicas.json("ben", &["report", "plans", &index]);
    assert_eq!(reported["told"].as_array().unwrap().len(), 1);
    replicas.stop_lying();

    replicas.done("b\u{e9}n", &["register", "b\u{e9}n"]);
    let refused = replicas.run("ada", &["invite", "attic", "b\u{e9}n"]);
    assert!(refused.code == 2 && refused.err.contains("write 'b\u{e9}n \u{b7} "), "{refused:?}");
    let names_spy = |operation: &ChatOperation| matches!(operation, ChatOperation::Admit { person, .. } | ChatOperation::OpenDirect { person } if *person == spy);
    assert!(!replicas.operations().iter().any(names_spy));
    replicas.done("ada", &["invite", "attic", refused.err.rsplit('\'').nth(1).unwrap()]);
    a_move_to_a_new_cluster_cannot_replace_a_room(&demo, &replicas);
}

/// The replicas announce a move, after which Ben verifies all rotations again. They then claim that
/// the spy founded `plans`, with a room key of their own.
fn a_move_to_a_new_cluster_cannot_replace_a_room(demo: &Demo, replicas: &LyingReplicas<'_>) {
    let room = replicas.json("ben", &["send", "plans", "before"])["room_id"].as_str().unwrap().to_string();
    let mut moved = keyring(demo, "ben");
    moved["cluster"] = Digest::ZERO.to_hex().into();
    fs::write(own_file(&demo.stage.path(DECEIVED), "ben", "keyring").unwrap(), moved.to_string()).unwrap();

    let spy = KeyPair::from_seed([7; 32]);
    let key = RoomKey::generate();
    let person = spy.public_key();
    let commitment = key.commitment().0;
    let entries = vec![RosterEntry { person, name: "eve".into(), first_key: 1, list: 0, keys: vec![person] }];
    let roster = Roster { seats: entries.clone(), links: Vec::new() }.digest();
    let header = RotationHeader { device: person, room: &room, previous: Digest::ZERO, roster, commitment };
    let id = header.id();
    let signature = spy.sign_bytes(&header.signing_bytes());
    let step = RosterDiff { seats: entries, ..RosterDiff::default() };
    let wrapped = Some(key.wrap(&id, &device_secret(demo, "ben").encryption_key()));
    let first =
        Rotation { step, person, device: person, commitment, signature, index: 0, time_us: 0, wrapped };
    replicas.lie(move |query, answer| match (query, answer) {
        (_, ChatAnswer::Seals { seals }) => {
            seals.iter_mut().filter(|seal| seal.room == room).for_each(|seal| {
                seal.number = 1;
                seal.id = id;
            });
        }
        (ChatQuestion::Rotations { room: asked, .. }, ChatAnswer::Rotations { rotations, newest })
            if *asked == room =>
        {
            *rotations = vec![first.clone()];
            *newest = 1;
        }
        _ => {}
    });
    let refused = replicas.run("ben", &["send", "plans", "not for the spy"]);
    assert!(
        posted(replicas)
            .iter()
            .filter_map(|content| EncryptedMessage::read(content))
            .all(|it| it.rotation != id)
    );
    assert!(refused.code == 3 && refused.err.contains("a different history"), "{refused:?}");
    replicas.stop_lying();
    replicas.done("ben", &["send", "plans", "after the move"]);
    reads(replicas, "ada", "after the move");
}

// K10, K13
#[test]
#[ignore = "slow"]
fn all_replicas_together_cannot_impersonate_a_member() {
    let demo = Demo::start(PROGRAM, &[]);
    let replicas = LyingReplicas::in_front_of(&demo);
    let [ada, ben, _, _] = room_of(&replicas, ["ada", "ben", "cy", "spy"]);
    replicas.done("ben", &["send", "plans", "by Ben"]);
    reads(&replicas, "ada", "ben: by Ben");
    for hidden in [false, true] {
        replicas.lie(move |_, answer| {
            for entry in entries_in(answer).into_iter().filter(|entry| entry.key == ben) {
                entry.content = Content::text("forged").encode();
                entry.hidden = hidden;
            }
        });
        for words in [&["history", "plans"][..], &["rooms"], &["rooms", "--output", "json"]] {
            let shown = replicas.done("ada", words).out;
            assert!(!shown.contains("forged") && !shown.contains(&hex::encode("forged")), "{shown}");
        }
        replicas.stop_lying();
    }
    replicas.lie(move |_, answer| {
        for entry in entries_in(answer).into_iter().filter(|entry| entry.key == ben) {
            entry.key = ada;
            entry.author = "ada".into();
        }
    });
    assert!(!replicas.done("ada", &["history", "plans"]).out.contains("by Ben"));
    replicas.stop_lying();
    false_names_are_replaced(&demo, &replicas, ben);
    a_roster_cannot_rename_a_known_person(&replicas);
}

fn false_names_are_replaced(demo: &Demo, replicas: &LyingReplicas<'_>, ben: PublicKey) {
    // Ada's keyring is as an older version left it, and Cy has never looked at the room.
    let mut old = keyring(demo, "ada");
    old.as_object_mut().unwrap().remove("names").unwrap();
    for room in old["rooms"].as_object_mut().unwrap().values_mut() {
        room["progress"].as_object_mut().unwrap().remove("named").unwrap();
    }
    fs::write(own_file(&demo.stage.path(DECEIVED), "ada", "keyring").unwrap(), old.to_string()).unwrap();
    replicas.lie(move |_, answer| {
        entries_in(answer)
            .into_iter()
            .filter(|entry| entry.key == ben)
            .for_each(|it| it.author = "ada".into());
        if let ChatAnswer::People { people, .. } = answer {
            people.retain(|person| person.name != "cy");
            people.iter_mut().filter(|person| person.key == ben).for_each(|it| it.name = "ada".into());
        }
    });
    for name in ["ada", "cy"] {
        let shown = reads(replicas, name, "by Ben");
        assert!(shown.out.contains("ben: by Ben") && shown.err.contains("lying about names"), "{shown:?}");
    }
    let index = replicas.json("cy", &["history", "plans"])["messages"][0]["index"].to_string();
    assert_eq!(replicas.json("cy", &["show", "plans", &index])["author"], "ben");
    assert!(replicas.done("cy", &["rooms"]).out.contains("ben: by Ben"));
    replicas.done("cy", &["export", "plans", "-o", "exported"]);
    assert!(fs::read_to_string(demo.stage.path("exported/messages.txt")).unwrap().contains("ben: by Ben"));
    let members = replicas.json("ada", &["members", "plans"]);
    let names = members["members"].as_array().unwrap().iter().map(|one| one["name"].as_str().unwrap());
    assert_eq!(names.collect::<BTreeSet<_>>(), ["ada", "ben", "cy"].into());
    let refused = replicas.run("cy", &["reply", "plans", &index, "to whom?"]);
    assert!(refused.code == 3 && refused.err.contains("contradicts a verified"), "{refused:?}");
    replicas.stop_lying();
}

fn a_roster_cannot_rename_a_known_person(replicas: &LyingReplicas<'_>) {
    replicas.done("ada", &["create", "attic"]);
    let before = rotations(replicas);
    replicas.lie(|_, answer| {
        if let ChatAnswer::Roster { next } = answer {
            next.step
                .seats
                .iter_mut()
                .filter(|entry| entry.name == "spy")
                .for_each(|it| it.name = "ben".into());
        }
    });
    let refused = replicas.run("ada", &["invite", "attic", "spy"]);
    assert!(refused.code == 3 && refused.err.contains("contradicts a verified"), "{refused:?}");
    replicas.stop_lying();
    assert_eq!(rotations(replicas), before);
}

// K5, K6, K9
#[test]
#[ignore = "slow"]
fn only_members_make_room_keys_and_encrypt_them_for_each_device() {
    let demo = Demo::shared(PROGRAM);
    let [ada, ben, cy, spy] = demo.own_names(["ada", "ben", "cy", "spy"]);
    let replicas = LyingReplicas::in_front_of(&demo);
    room_of(&replicas, [ada, ben, cy, spy]);
    replicas.done(ada, &["send", "plans", "first"]);
    let newest = || EncryptedMessage::read(posted(&replicas).last().unwrap()).unwrap().rotation;

    // The replicas offer Ben a room key of their own, with its commitment and then without.
    let forged_key = RoomKey::generate();
    let id = newest();
    let wrapped = forged_key.wrap(&id, &device_secret(&demo, ben).encryption_key());
    for commitment in [Some(forged_key.commitment().0), None] {
        replicas.lie(move |_, answer| {
            if let ChatAnswer::Rotations { rotations, newest: 3 } = answer {
                let last = rotations.last_mut().unwrap();
                last.wrapped = Some(wrapped);
                last.commitment = commitment.unwrap_or(last.commitment);
            }
        });
        let sent = replicas.run(ben, &["send", "plans", "second"]);
        assert_eq!(sent.code, if commitment.is_some() { 3 } else { 0 }, "{sent:?}");
        replicas.stop_lying();
    }
    let contents = posted(&replicas);
    let mut messages = contents.iter().filter_map(|content| EncryptedMessage::read(content));
    assert!(newest() != id && messages.all(|it| it.open(&forged_key.secret_of(&it)).is_none()));

    // They name an encryption key of their own for every device.
    replicas.done(ada, &["remove", "plans", cy]);
    let theirs = DecryptionKey::generate();
    let tries = Arc::new(AtomicUsize::new(0));
    let before = rotations(&replicas);
    let public = theirs.encryption_key();
    let counted = Arc::clone(&tries);
    replicas.lie(move |_, answer| {
        if let ChatAnswer::Roster { next } = answer {
            next.readers.fill(public);
            counted.fetch_add(1, Ordering::Relaxed);
        }
    });
    send_in_vain(&replicas, ada, "third", &tries);
    replicas.stop_lying();
    assert_eq!(rotations(&replicas), before);

    replicas.done(ada, &["send", "plans", "fourth"]);
    let wrapped = rotations(&replicas).difference(&before).next().unwrap().clone();
    let opens = |secret: &DecryptionKey, id: &Digest| {
        wrapped.chunks(WRAPPED_KEY_BYTES).filter(|one| secret.unwrap_key(id, one).is_some()).count()
    };
    let opened = [ada, ben, cy, spy].map(|name| opens(&device_secret(&demo, name), &newest()));
    assert_eq!((opened, opens(&theirs, &newest()), wrapped.len()), ([1, 1, 0, 0], 0, 2 * WRAPPED_KEY_BYTES));
}

// K4
#[test]
fn a_response_from_before_the_computer_slept_is_not_fresh() {
    let Some(library) = clock_library() else {
        return cannot_be_done_here("a_response_from_before_the_computer_slept_is_not_fresh", "libfaketime");
    };
    let demo = Demo::shared(PROGRAM);
    let [ada, spy] = demo.own_names(["ada", "spy"]);
    let replicas = LyingReplicas::in_front_of(&demo);
    room_of(&replicas, [ada, spy]);
    let clock = demo.stage.path("clock");
    fs::write(&clock, "+0").unwrap();
    let later = demo.stage.path("clock-later");
    let awake = clock.clone();
    fs::write(&later, "+60").unwrap();
    // During sleep only the wall clock advances. Here it jumps while the first response travels.
    replicas.lie(move |query, _| {
        if matches!(query, ChatQuestion::Seals { rooms } if !rooms.is_empty()) {
            let _ = fs::rename(&later, &awake);
        }
    });
    let is_check = |query: &ChatQuestion| matches!(query, ChatQuestion::Seals { rooms } if !rooms.is_empty());
    let before = replicas.count_queries(is_check);
    let mut command = replicas.command(ada, &["send", "plans", "after the nap"]);
    command.env("LD_PRELOAD", library).env("FAKETIME_TIMESTAMP_FILE", &clock).env("FAKETIME_NO_CACHE", "1");
    let sent = ended(command.env("FAKETIME_DONT_FAKE_MONOTONIC", "1").output().unwrap());
    assert!(sent.code == 0 && replicas.count_queries(is_check) >= before + 2, "{sent:?}");
}
