//! What the replicas learn when a message mentions somebody.

use super::all_lie::room_of;
use super::lying::LyingReplicas;
use crate::PROGRAM;
use outvote::PublicKey;
use outvote_chat::ChatOperation;
use outvote_testkit::Demo;

/// Returns the users that the last submitted message mentions.
fn last_mentioned(replicas: &LyingReplicas<'_>) -> Vec<PublicKey> {
    let mentioned = |operation| match operation {
        ChatOperation::PostContent { notify, .. } => Some(notify.to_vec()),
        _ => None,
    };
    replicas.operations().into_iter().rev().find_map(mentioned).unwrap()
}

#[test]
#[ignore = "slow"]
fn the_words_after_a_mention_in_an_encrypted_room_never_reach_the_replicas() {
    let demo = Demo::start(PROGRAM, &[]);
    let replicas = LyingReplicas::in_front_of(&demo);
    let [ada, _, cy] = room_of(&replicas, ["ada", "ben", "cy"]);
    let tagged = |key: PublicKey| format!("@ada \u{b7} {} swordfish", &key.to_hex()[..16]);
    // Ben's device has not opened either room before it sends the first message there.
    for (room, text, mentioned) in [
        ("plans", "@ada swordfish".into(), vec![ada]),
        ("plans", "@swordfish".into(), vec![]),
        ("plans", tagged(ada), vec![ada]),
        ("plans", tagged(cy), vec![]),
        ("@cy", "hello @cy swordfish".into(), vec![cy]),
    ] {
        replicas.done("ben", &["send", room, &text]);
        assert!(!replicas.has_seen(b"swordfish"), "{text}");
        assert_eq!(last_mentioned(&replicas), mentioned, "{text}");
    }
    // In a public room, a message can also mention a user who is not a member.
    replicas.done("ben", &["create", "porch", "--public"]);
    replicas.done("ben", &["send", "porch", "@ada swordfish"]);
    assert_eq!(last_mentioned(&replicas), [ada]);
    assert!(replicas.has_seen(b"swordfish"));
}
