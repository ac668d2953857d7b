//! `history`, `export` and `show` in a room that spans several pages.

use crate::PROGRAM;
use outvote_testkit::Demo;
use serde_json::Value;
use std::fs;

const COUNT: usize = 2300;

#[test]
#[ignore = "slow"]
fn edits_and_reactions_reach_their_messages_across_pages() {
    let demo = Demo::start(PROGRAM, &["--mode", "federated", "--replicas", "1"]);
    demo.done(&["chat", "register", "ada"]);
    demo.done(&["chat", "join", "lobby"]);
    let import = |range: std::ops::Range<usize>| {
        let log: String = range.map(|number| format!("[10:00] <ada> message {number}\n")).collect();
        fs::write(demo.stage.path("2026-12-14.log"), log).unwrap();
        demo.done(&["chat", "import", "2026-12-14.log", "--room", "long", "--invite-only"]);
    };
    let history =
        |limit: &str| demo.done(&["chat", "history", "long", "--limit", limit, "--output", "json"]).out;
    let parse = |json: &str| serde_json::from_str::<Value>(json).unwrap();
    import(0..1600);
    let first = parse(&history("1600"))["messages"][0]["index"].to_string();
    demo.done(&["chat", "react", "long", &first, "middle"]);
    import(1600..COUNT);
    demo.done(&["chat", "edit", "long", &first, "edited late"]);

    let whole = history("1000000");
    let messages = parse(&whole)["messages"].as_array().unwrap().clone();
    assert_eq!(whole, format!("{}\n", parse(&whole)), "the pages join into one compact JSON value");
    assert_eq!([&messages[0]["text"], &messages[0]["reactions"][0]["symbol"]], ["edited late", "middle"]);
    assert_eq!(messages.len(), COUNT);
    assert!(messages.iter().enumerate().skip(1).all(|(at, one)| one["text"] == format!("message {at}")));
    for limit in [0, 1, 700, COUNT] {
        let latest = parse(&history(&limit.to_string()));
        assert!(latest["messages"].as_array().unwrap()[..] == messages[COUNT - limit..], "--limit {limit}");
    }

    demo.done(&["chat", "export", "long", "-o", "saved"]);
    let saved = |name: &str| fs::read_to_string(demo.stage.path("saved").join(name)).unwrap();
    assert!(saved("messages.txt") == demo.done(&["chat", "history", "long", "--limit", "1000000"]).out);
    let json = saved("messages.json");
    assert!(json == format!("{:#}", parse(&json)) && parse(&json)["messages"][0]["text"] == "edited late");

    // `show` skips the middle of a long room, and says so.
    let quick = demo.done(&["chat", "show", "long", &first]).out;
    assert!(quick.contains("edited late") && quick.contains("pass --all"), "{quick}");
    let full = demo.json(&["chat", "show", "long", &first, "--all"]);
    assert_eq!((&full["complete"], &full["reactions"]), (&true.into(), &messages[0]["reactions"]));
}
