//! A user's further devices, against a cluster in which every replica lies: a recovered device,
//! and a secret copy of a device.

use super::all_lie::{keyring, posted, room_of, rotations};
use super::devices::Waiting;
use super::lying::{DECEIVED, LyingReplicas};
use super::sealed::own_file;
use crate::PROGRAM;
use crate::level::wait_until_level;
use outvote::{Digest, KeyPair, PublicKey};
use outvote_chat::sealed::{RoomKey, Roster, RosterDiff, RosterEntry, Rotation, RotationHeader};
use outvote_chat::{ChatAnswer, ChatQuestion, direct_name};
use outvote_testkit::{Demo, Ended, PATIENCE, until};
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs;

const ACCEPT: &str = "outvote chat accept ROOM";

/// Ada's first device is in [`DECEIVED`]. Her other directories are deceived, too.
struct Scene<'a> {
    demo: &'a Demo,
    replicas: LyingReplicas<'a>,
    code: String,
    /// The ID of the room `plans`.
    plans: String,
}

impl Scene<'_> {
    fn recover(&self, home: &str) {
        self.catch_up();
        let stage = &self.demo.stage;
        fs::create_dir(stage.path(home)).unwrap();
        fs::copy(stage.path(DECEIVED).join("committee.toml"), stage.path(home).join("committee.toml"))
            .unwrap();
        let recovered = Waiting::start(stage, home, &["recover"]).end(&self.code);
        assert_eq!(recovered.code, 0, "{recovered:?}");
    }

    /// Waits for the slowest replica, because a query may miss another directory's latest write.
    fn catch_up(&self) {
        wait_until_level(self.demo.port..self.demo.port + 4);
    }

    fn run(&self, home: &str, words: &[&str]) -> Ended {
        self.demo.stage.run(&[&["chat"], words, &["--home", home]].concat())
    }

    fn done(&self, home: &str, words: &[&str]) {
        let done = self.run(home, words);
        assert!(done.code == 0 && !done.err.contains("copy"), "{words:?}: {done:?}");
    }

    /// Checks that a message is refused with these words, and that nothing was posted.
    fn refuses(&self, home: &str, room: &str, words: &str) {
        let before = posted(&self.replicas).into_iter().filter(|content| content[0] == 4);
        let before: BTreeSet<_> = before.collect();
        let refused = self.run(home, &["send", room, "not for the spy"]);
        assert!(refused.code == 3 && refused.err.contains(words), "{refused:?}");
        assert!(posted(&self.replicas).iter().all(|content| content[0] != 4 || before.contains(content)));
    }

    fn edit_keyring(&self, name: &str, edit: impl FnOnce(&mut Value)) {
        let mut kept = keyring(self.demo, name);
        edit(&mut kept);
        fs::write(own_file(&self.demo.stage.path(DECEIVED), name, "keyring").unwrap(), kept.to_string())
            .unwrap();
    }
}

// K4, K11, K14
#[test]
#[ignore = "slow"]
fn all_replicas_together_cannot_deceive_a_new_device_and_a_copied_device_is_reported() {
    let demo = Demo::start(PROGRAM, &[]);
    let replicas = LyingReplicas::in_front_of(&demo);
    let [ada, _, spy] = room_of(&replicas, ["ada", "ben", "spy"]);
    let plans = replicas.json("ada", &["send", "plans", "first"])["room_id"].as_str().unwrap().into();
    let code = replicas.json("ada", &["devices", "code"])["code"].as_str().unwrap().into();
    let listed = replicas.done("ada", &["rooms"]).out;
    assert!(listed.contains("plans") && !listed.contains("@ada"), "{listed}");
    let scene = Scene { demo: &demo, replicas, code, plans };
    a_room_must_extend_its_pin(&scene);
    a_hidden_notebook_confirms_nothing(&scene, ada, spy);
    only_a_room_that_no_device_has_verified_needs_to_be_accepted(&scene);
    replicas_cannot_prolong_a_room_key(&scene);
    changes_of_keys_by_a_copy_are_reported(&scene);
    a_device_list_by_a_copy_is_reported(&scene);
}

fn a_room_must_extend_its_pin(scene: &Scene<'_>) {
    // The replicas claim that a stranger founded the room.
    let stranger = KeyPair::from_seed([7; 32]);
    let room = scene.plans.clone();
    let person = stranger.public_key();
    let commitment = RoomKey::generate().commitment().0;
    let seats = vec![RosterEntry { person, name: "eve".into(), first_key: 1, list: 0, keys: vec![person] }];
    let roster = Roster { seats: seats.clone(), links: Vec::new() }.digest();
    let mut invented = Vec::new();
    let mut previous = Digest::ZERO;
    for seats in [seats, Vec::new()] {
        let header = RotationHeader { device: person, room: &room, previous, roster, commitment };
        let step = RosterDiff { seats, ..RosterDiff::default() };
        let signature = stranger.sign_bytes(&header.signing_bytes());
        let device = person;
        let index = 0;
        let time_us = 0;
        let wrapped = None;
        invented.push(Rotation { step, person, device, commitment, signature, index, time_us, wrapped });
        previous = header.id();
    }
    scene.replicas.lie(move |query, answer| match (query, answer) {
        (_, ChatAnswer::Seals { seals }) => {
            seals.iter_mut().filter(|seal| seal.room == room).for_each(|seal| seal.id = previous);
        }
        (ChatQuestion::Rotations { room: asked, .. }, ChatAnswer::Rotations { rotations, .. })
            if *asked == room =>
        {
            rotations.clone_from(&invented);
        }
        _ => {}
    });
    scene.recover("phone");
    scene.refuses("phone", &scene.plans, "a different history");
    assert_eq!(scene.run("phone", &["accept", &scene.plans]).code, 3);
    scene.replicas.stop_lying();

    // They show the real room as it was before Ben joined.
    let room = scene.plans.clone();
    let first = keyring(scene.demo, "ada")["rooms"][&room]["submitted"][0].clone();
    let first = Digest::from_hex(first.as_str().unwrap()).unwrap();
    scene.replicas.lie(move |query, answer| match (query, answer) {
        (_, ChatAnswer::Seals { seals }) => {
            let own = seals.iter_mut().filter(|seal| seal.room == room);
            for seal in own {
                seal.number = 1;
                seal.id = first;
            }
        }
        (ChatQuestion::Rotations { room: asked, .. }, ChatAnswer::Rotations { rotations, .. })
            if *asked == room =>
        {
            rotations.truncate(1);
        }
        _ => {}
    });
    scene.refuses("phone", &scene.plans, "an older member list");
    scene.replicas.stop_lying();
    scene.done("phone", &["send", &scene.plans, "from the phone"]);
}

fn a_hidden_notebook_confirms_nothing(scene: &Scene<'_>, ada: PublicKey, spy: PublicKey) {
    let notebook = direct_name(&ada, &ada);
    let plans = scene.plans.clone();
    scene.replicas.lie(move |query, answer| match (query, answer) {
        (ChatQuestion::Entries { room, .. }, ChatAnswer::Entries { entries, .. }) if *room == notebook => {
            entries.clear();
        }
        (_, ChatAnswer::Seals { seals }) => seals.retain(|seal| seal.room != plans),
        (ChatQuestion::IdentityByName { .. }, ChatAnswer::Identity { identity }) => identity.key = spy,
        _ => {}
    });
    scene.recover("tablet");
    scene.refuses("tablet", "@ben", ACCEPT);
    scene.replicas.stop_lying();
    // The pinned name replaces whatever the replicas have said.
    scene.done("tablet", &["rooms"]);
    scene.done("tablet", &["direct", "ben", "for Ben"]);
    until("Ben's message", PATIENCE, || {
        scene.replicas.run("ben", &["history", "@ada"]).out.contains("for Ben").then_some(())
    });
}

fn only_a_room_that_no_device_has_verified_needs_to_be_accepted(scene: &Scene<'_>) {
    let replicas = &scene.replicas;
    for room in ["attic", "cellar", "garden"] {
        replicas.done("ben", &["create", room]);
    }
    let link = replicas.json("ben", &["invite", "garden", "--page", "https://chat.example.org"]);
    scene.catch_up();
    scene.done("phone", &["join", link["link"].as_str().unwrap()]);
    scene.done("phone", &["send", "garden", "joined here"]);

    for text in ["a first contact", "started here"] {
        scene.done("phone", &["direct", "spy", text]);
    }

    replicas.done("ben", &["invite", "attic", "ada"]);
    scene.catch_up();
    scene.refuses("phone", "attic", ACCEPT);
    assert!(scene.run("phone", &["recreate", "attic"]).err.contains(ACCEPT));
    assert!(scene.run("phone", &["accept", "attic"]).out.contains("can now write in attic"));
    scene.done("phone", &["send", "attic", "accepted"]);

    replicas.done("ben", &["invite", "cellar", "ada"]);
    scene.catch_up();
    let before = keyring(scene.demo, "ada")["pins"]["set"].clone();
    until("the pins", PATIENCE, || {
        replicas.done("ada", &["rooms"]);
        (keyring(scene.demo, "ada")["pins"]["set"] != before).then_some(())
    });
    scene.catch_up();
    scene.done("phone", &["send", "cellar", "seen on the laptop"]);
}

fn replicas_cannot_prolong_a_room_key(scene: &Scene<'_>) {
    scene.replicas.done("ben", &["send", "plans", "with the old key"]);
    scene.edit_keyring("ben", |kept| {
        let seen_us = &mut kept["rooms"][&scene.plans]["first_seen"][1];
        *seen_us = (seen_us.as_u64().unwrap() - 7 * 86_400_000_000).into();
    });
    scene.replicas.lie(|_, answer| {
        if let ChatAnswer::Seals { seals } = answer {
            seals.iter_mut().for_each(|seal| seal.until_us = u64::MAX);
        }
    });
    let before = rotations(&scene.replicas).len();
    for text in ["a week later", "with the new key"] {
        scene.replicas.done("ben", &["send", "plans", text]);
        assert_eq!(rotations(&scene.replicas).len(), before + 1);
    }
    scene.replicas.stop_lying();
}

/// Each step lets Ben's directory act as the copy, and then gives it the original's keyring.
fn changes_of_keys_by_a_copy_are_reported(scene: &Scene<'_>) {
    let is_warned = || scene.replicas.done("ben", &["rooms"]).err.contains("not from this directory");
    assert!(!is_warned());
    let original = keyring(scene.demo, "ben");
    scene.replicas.done("ben", &["rename", "attic", "loft"]);
    scene.edit_keyring("ben", |kept| *kept = original);
    until("the warning about a rotation", PATIENCE, || is_warned().then_some(()));
    assert!(!is_warned());

    // The copy publishes a key of its own, and then the original's key again.
    let original = keyring(scene.demo, "ben");
    let own = original["secrets"][0].clone();
    let publish = |edit: &dyn Fn(&mut Vec<Value>)| {
        scene.edit_keyring("ben", |kept| edit(kept["secrets"].as_array_mut().unwrap()));
        until("the new key", PATIENCE, || {
            assert!(!is_warned());
            let secrets = keyring(scene.demo, "ben")["secrets"].clone();
            (secrets[1].is_null() && secrets[0]["made_us"] != 0).then_some(())
        });
    };
    publish(&|secrets| secrets[0]["made_us"] = 0.into());
    publish(&|secrets| secrets.push(own.clone()));
    assert_eq!(keyring(scene.demo, "ben")["secrets"][0], own);
    scene.edit_keyring("ben", |kept| *kept = original);
    until("the warning about a version", PATIENCE, || is_warned().then_some(()));
    assert!(!is_warned());
}

fn a_device_list_by_a_copy_is_reported(scene: &Scene<'_>) {
    let is_warned = |name: &str| scene.replicas.done(name, &["rooms"]).err.contains("your list of devices");
    let checks_quietly = |name: &str, number: u32| {
        until("the check of the lists", PATIENCE, || {
            assert!(!is_warned(name));
            (keyring(scene.demo, name)["signed_lists"]["checked"] == number).then_some(())
        });
    };
    // Ada's first device has signed one list, and her recovery code has signed two.
    checks_quietly("ada", 3);
    checks_quietly("ben", 0);
    let original = keyring(scene.demo, "ben");
    let added = scene.replicas.done("ben", &["devices", "code"]);
    assert!(!added.err.contains("copy of the directory"), "{added:?}");
    checks_quietly("ben", 1);
    scene.edit_keyring("ben", |kept| kept["signed_lists"] = original["signed_lists"].clone());
    until("the warning about a list", PATIENCE, || is_warned("ben").then_some(()));
    assert!(!is_warned("ben"));

    // An older version kept no record.
    scene.edit_keyring("ben", |kept| drop(kept.as_object_mut().unwrap().remove("signed_lists")));
    checks_quietly("ben", 1);

    // The chat has moved to a snapshot that lacks some lists and some versions of the key.
    let version = keyring(scene.demo, "ben")["key_version"].clone();
    scene.edit_keyring("ben", |kept| {
        kept["cluster"] = Digest::ZERO.to_hex().into();
        kept["key_version"] = 99.into();
        kept["signed_lists"]["checked"] = 9.into();
    });
    checks_quietly("ben", 1);
    assert_eq!(keyring(scene.demo, "ben")["key_version"], version);
}
