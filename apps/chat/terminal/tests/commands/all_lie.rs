//! The promises of encrypted rooms, tested against a cluster in which every replica lies.

use super::lying::LyingReplicas;
use crate::common::demo::Demo;
use outvote_chat::sealed::Seat;
use outvote_chat::{ChatAnswer, ChatOperation};
use outvote_types::PublicKey;

fn register(replicas: &LyingReplicas<'_>, name: &str) -> PublicKey {
    let registered = replicas.json(name, &["register", name]);
    PublicKey::from_hex(registered["key"].as_str().unwrap()).unwrap()
}

fn rotations(replicas: &LyingReplicas<'_>) -> usize {
    let mut operations = replicas.operations();
    operations.retain(|operation| matches!(operation, ChatOperation::RotateKey { .. }));
    operations.len()
}

// K1
#[test]
fn all_replicas_together_cannot_add_a_reader() {
    let demo = Demo::start(&[]);
    let replicas = LyingReplicas::in_front_of(&demo);
    let [_, _, spy] = ["ada", "ben", "spy"].map(|name| register(&replicas, name));
    replicas.done("ada", &["create", "plans", "--invite-only"]);
    replicas.done("ada", &["invite", "plans", "ben"]);
    replicas.done("ada", &["remove", "plans", "ben"]);
    replicas.lie(move |_, answer| {
        if let ChatAnswer::Roster { next } = answer {
            let seat = Seat { person: spy, name: "spy".into(), first_key: 1, list: 0, keys: vec![spy] };
            next.step.seats.push(seat);
        }
    });
    let before = rotations(&replicas);
    let refused = replicas.run("ada", &["send", "plans", "not-for-the-spy"]);
    assert!(refused.code == 3 && refused.err.contains("whom no member invited"), "{refused:?}");
    assert_eq!(rotations(&replicas), before);
    replicas.stop_lying();
}
