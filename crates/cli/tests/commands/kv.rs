//! `outvote kv` at a live cluster of the key-value application.

use crate::PROGRAM;
use outvote_testkit::{Demo, PATIENCE, Stage, until};
use serde_json::{Value, json};
use std::fs;
use std::process::Stdio;
use std::thread;

/// Runs and expects this exit code; the JSON on stdout.
fn json_and_code(demo: &Demo, arguments: &[&str], code: i32) -> Value {
    let done = demo.run(&[arguments, &["--output", "json"]].concat());
    assert_eq!(done.code, code, "{arguments:?}: {done:?}");
    serde_json::from_str(&done.out).unwrap_or_else(|error| panic!("{arguments:?}: {error}: {done:?}"))
}

/// An immediate read returns the latest write (R7).
fn stands(demo: &Demo, key: &str, value: &Value) {
    assert_eq!(demo.json(&["kv", "get", key])["value"], *value, "{key}");
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn values_are_stored_compared_and_removed_and_a_mismatch_ends_with_3() {
    let mut demo = Demo::start(PROGRAM, &["--app", "kv"]);
    let nothing = demo.run(&["kv", "get", "colour"]);
    assert!(nothing.code == 1 && nothing.err.contains("the key `colour` does not exist"), "{nothing:?}");
    assert_eq!(nothing.out, "", "no value does not look like an empty one");
    assert_eq!(demo.json(&["kv", "get", "colour"])["value"], Value::Null);

    assert_eq!(demo.done(&["kv", "put", "colour", "green"]).out, "stored\n");
    stands(&demo, "colour", &json!("green"));
    assert_eq!(demo.done(&["kv", "get", "colour"]).out, "green\n");
    let found = demo.json(&["kv", "get", "colour"]);
    assert_eq!((&found["key"], &found["value"]), (&json!("colour"), &json!("green")));
    assert!(found["sequence"].as_u64().unwrap() >= 1);

    let stored = json_and_code(&demo, &["kv", "compare-and-set", "colour", "--expect", "green", "blue"], 0);
    assert_eq!(stored["stored"], true);
    let refused = json_and_code(&demo, &["kv", "compare-and-set", "colour", "--expect", "green", "red"], 3);
    assert_eq!((&refused["stored"], &refused["found"]), (&json!(false), &json!("blue")));
    let refused = demo.run(&["kv", "compare-and-set", "colour", "red"]);
    assert_eq!(refused.code, 3, "without --expect nothing must be there: {refused:?}");
    assert!(refused.err.contains("mismatch") && refused.err.contains("`blue`"), "{refused:?}");
    assert_eq!(refused.out, "", "nothing but data goes to stdout");
    stands(&demo, "colour", &json!("blue"));
    assert_eq!(demo.done(&["kv", "get", "colour"]).out, "blue\n", "a mismatch changes nothing");

    // Without a value the key goes; then nothing is there, and that can be expected, too.
    assert_eq!(
        json_and_code(&demo, &["kv", "compare-and-set", "colour", "--expect", "blue"], 0)["stored"],
        true
    );
    stands(&demo, "colour", &Value::Null);
    let refused = json_and_code(&demo, &["kv", "compare-and-set", "colour", "--expect", "blue", "red"], 3);
    assert_eq!(refused["found"], Value::Null);
    assert_eq!(json_and_code(&demo, &["kv", "compare-and-set", "colour", "red"], 0)["stored"], true);

    nothing_is_shown_from_before_what_was_seen(&demo);
    what_is_odd_is_kept_as_it_is(&demo);
    of_two_at_once_one_wins(&demo);

    assert_eq!(demo.stop(), Some(0));
    demo.start_again();
    stands(&demo, "empty", &json!(""));
    assert_eq!(demo.done(&["kv", "get", "empty"]).out, "\n", "what was stored outlives the processes");
    let chat = demo.run(&["chat", "rooms"]);
    assert!(chat.code != 0 && !chat.err.is_empty(), "the chat does not run here: {chat:?}");
}

/// As if all replicas were behind what an earlier command has seen: the next one waits for them.
fn nothing_is_shown_from_before_what_was_seen(demo: &Demo) {
    let path = demo.stage.path("demo/client/seen");
    let seen = fs::read_to_string(&path).unwrap();
    let (cluster, block) = seen.split_once(' ').unwrap();
    let next = block.parse::<u64>().unwrap() + 1;
    fs::write(&path, format!("{cluster} {next}")).unwrap();
    thread::scope(|scope| {
        let asking = scope.spawn(|| demo.json(&["kv", "get", "colour"]));
        demo.done(&["kv", "put", "colour", "late"]);
        let found = asking.join().unwrap();
        assert!(found["sequence"].as_u64().unwrap() >= next, "{found}");
    });
}

fn what_is_odd_is_kept_as_it_is(demo: &Demo) {
    demo.done(&["kv", "put", "empty", ""]);
    // An empty value is one.
    stands(demo, "empty", &json!(""));
    let odd = "\u{1b}[31mred\u{202e} \u{fc} \"quoted\"\ntwo lines";
    demo.done(&["kv", "put", "odd key \u{1f5dd}", odd]);
    stands(demo, "odd key \u{1f5dd}", &json!(odd));
    let shown = demo.done(&["kv", "get", "odd key \u{1f5dd}"]).out;
    assert_eq!(
        shown, "\\u{1b}[31mred\\u{202e} \u{fc} \"quoted\"\ntwo lines\n",
        "nothing reaches the terminal"
    );
    let dashes = demo.stage.run(&["kv", "put", "--home", "demo", "dashes", "--help"]);
    assert_eq!(dashes.out, "stored\n", "{dashes:?}");
    stands(demo, "dashes", &json!("--help"));
    let long = "k".repeat(100_000);
    let refused = demo.run(&["kv", "put", &long, "value"]);
    assert!(refused.code == 3 || refused.code == 2, "{} {}", refused.code, refused.err);
}

/// The agreed order decides a compare-and-set, so exactly one of several concurrent ones succeeds.
fn of_two_at_once_one_wins(demo: &Demo) {
    demo.done(&["kv", "put", "lock", "free"]);
    // Each rival needs its own directory, because commands that share a key wait for each other.
    let committee = fs::read(demo.stage.path("demo/committee.toml")).unwrap();
    let rivals = ["one", "two", "three"].map(|name| {
        fs::create_dir(demo.stage.path(name)).unwrap();
        fs::write(demo.stage.path(name).join("committee.toml"), &committee).unwrap();
        let arguments = ["kv", "compare-and-set", "lock", "--expect", "free", name, "--home", name];
        (name, demo.stage.command(&arguments).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap())
    });
    let codes = rivals.map(|(name, rival)| (name, rival.wait_with_output().unwrap().status.code()));
    let winner = until("a rival holds the lock", PATIENCE, || {
        Some(demo.json(&["kv", "get", "lock"])["value"].take()).filter(|value| value != "free")
    });
    for (name, code) in codes {
        assert_eq!(code, Some(if winner == name { 0 } else { 3 }), "{winner} won, but {codes:?}");
    }
}

#[test]
fn kv_commands_say_where_they_belong() {
    let stage = Stage::new(PROGRAM);
    for arguments in [&["kv", "put", "a", "b"][..], &["kv", "get", "a"], &["kv", "compare-and-set", "a", "b"]]
    {
        let done = stage.run(&[arguments, &["--home", "nowhere"]].concat());
        assert!(done.code == 2 && done.err.contains("nowhere"), "{arguments:?}: {done:?}");
        assert!(!stage.path("nowhere").exists(), "no key is left behind where there is no cluster");
    }
}
