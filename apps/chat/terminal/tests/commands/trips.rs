//! Pins the number of one-way trips that commands need, and what an idle client sends.
//!
//! A connection takes four trips, a round of questions two, and a write five. One round before a
//! write and none after it therefore make eleven.

use super::lying::{LyingReplicas, unsigned};
use crate::PROGRAM;
use outvote_testkit::rounds::Question;
use outvote_testkit::{Demo, KillOnDrop, PATIENCE, contains_bytes, until, until_is};
use std::fs::{self, File};
use std::time::{Duration, Instant};

/// The questions of the maintenance that ends every command, for a user without a notebook.
const MAINTENANCE: &str = "Devices MyDevices Rules Seals";
/// K4, K8: after this long, a client must check a room's key again.
const KEY_CHECK_LIFETIME: Duration = Duration::from_secs(4);

/// Returns the kinds of the held questions in alphabetical order.
fn held(replicas: &LyingReplicas<'_>) -> Vec<String> {
    let kind = |question: Question| {
        let text = match &question {
            Question::Query(bytes) => format!("{:?}", unsigned(bytes).unwrap()),
            other => format!("{other:?}"),
        };
        text.split([' ', '(']).next().unwrap().to_owned()
    };
    let mut kinds: Vec<String> = replicas.rounds.held().into_iter().map(kind).collect();
    kinds.sort();
    kinds
}

/// Runs a command that must ask exactly these questions in these rounds, and then end.
fn assert_rounds(replicas: &LyingReplicas<'_>, name: &str, words: &[&str], rounds: &[&str]) {
    // The first runs learn what a device needs only once, such as a room's keys.
    replicas.done(name, words);
    replicas.done(name, words);
    replicas.rounds.hold();
    let started = Instant::now();
    let mut child =
        KillOnDrop(replicas.command(name, words).stdout(std::process::Stdio::null()).spawn().unwrap());
    let mut extra = Vec::new();
    for (number, round) in rounds.iter().enumerate() {
        let mut expected: Vec<&str> = round.split(' ').collect();
        expected.sort_unstable();
        let asked = until(&format!("{words:?} asks {round}"), PATIENCE, || {
            Some(held(replicas)).filter(|asked| asked.len() >= expected.len())
        });
        if asked != expected {
            assert!(number > 0, "{words:?} begins with {asked:?} instead of {expected:?}");
            extra = asked;
            break;
        }
        replicas.rounds.release();
    }
    let status = until(&format!("{words:?} ends"), PATIENCE, || {
        if !held(replicas).is_empty() {
            extra.extend(held(replicas));
            replicas.rounds.release();
        }
        child.0.try_wait().unwrap()
    });
    replicas.rounds.stop_holding();
    let has_key_expired = started.elapsed() >= KEY_CHECK_LIFETIME && extra.iter().any(|kind| kind == "Seals");
    assert!(status.success() && (extra.is_empty() || has_key_expired), "{words:?} also asks {extra:?}");
}

/// Registers two users, who share a public and an encrypted room. Returns all four names.
fn two_friends(demo: &Demo, replicas: &LyingReplicas<'_>) -> [&'static str; 4] {
    let names @ [ada, ben, porch, plans] = demo.own_names(["ada", "ben", "porch", "plans"]);
    for name in [ada, ben] {
        replicas.done(name, &["register", name]);
    }
    replicas.done(ada, &["create", porch, "--public"]);
    replicas.done(ada, &["create", plans]);
    replicas.done(ada, &["invite", plans, ben]);
    names
}

#[test]
#[ignore = "slow"]
fn send_takes_eleven_trips_in_every_kind_of_room_and_listings_six_or_eight() {
    let demo = Demo::shared(PROGRAM);
    let replicas = LyingReplicas::in_front_of(&demo);
    let [ada, ben, porch, plans] = two_friends(&demo, &replicas);
    let mention = format!("@{ben} are you coming");
    for (room, text, questions) in [
        (porch, "hi", ""),
        (plans, "hi", " Seals"),
        (&format!("@{ben}"), "hi", " Room Seals"),
        (plans, &mention, " People Seals"),
        (porch, &mention, " People Seals IdentityByName IdentityByName"),
    ] {
        let first = format!("{MAINTENANCE} Nonce Report{questions}");
        assert_rounds(&replicas, ada, &["send", room, text], &[&first, "Request"]);
    }
    for room in [porch, plans] {
        assert_rounds(&replicas, ada, &["history", room], &[&format!("{MAINTENANCE} Entries Report Twins")]);
    }
    assert_rounds(
        &replicas,
        ada,
        &["members", plans],
        &[&format!("{MAINTENANCE} People Roster Seals Twins")],
    );
    let listing = format!("{MAINTENANCE} Devices MyRooms Rooms Seals Twins");
    assert_rounds(&replicas, ada, &["rooms"], &[&listing, "Titles"]);
}

// R17
#[test]
#[ignore = "slow"]
fn an_idle_tail_sends_only_heartbeats_and_fetches_a_new_message_in_one_round() {
    let demo = Demo::shared(PROGRAM);
    let replicas = LyingReplicas::in_front_of(&demo);
    let [ada, ben, porch, _] = two_friends(&demo, &replicas);
    replicas.done(ada, &["send", porch, "good night"]);
    let out = demo.stage.path("tail.txt");
    let mut tail = replicas.command(ben, &["tail", porch]);
    let _tail = KillOnDrop(tail.stdout(File::create(&out).unwrap()).spawn().unwrap());
    let shows =
        |text| until(text, PATIENCE, || fs::read_to_string(&out).unwrap().contains(text).then_some(()));
    shows("good night");

    // Two heartbeats are a request and a response for each of four replicas, twice.
    let is_heartbeat =
        |frame: &Vec<u8>| contains_bytes(frame, b"features") || contains_bytes(frame, b"executed");
    until("nothing comes between two heartbeats", PATIENCE, || {
        replicas.latest_frames(16).iter().all(is_heartbeat).then_some(())
    });

    // This user does not go through the proxies.
    let cy = demo.own_name("cy");
    demo.register(&[cy]);
    demo.done(&["chat", "join", porch]);
    replicas.rounds.hold();
    demo.done(&["chat", "send", porch, "good morning"]);
    until_is(&true, || {
        ["Entries", "Report"].iter().all(|kind| held(&replicas).iter().any(|one| one == kind))
    });
    replicas.rounds.release();
    shows("good morning");
}
