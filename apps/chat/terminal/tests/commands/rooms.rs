//! Tests rooms and their history in the command-line client.

use crate::PROGRAM;
use outvote_testkit::{Demo, PATIENCE, until, until_is};
use serde_json::{Value, json};

/// Returns the text and the block of each message in `chat history lobby`.
fn history(demo: &Demo, more: &[&str]) -> Vec<(String, u64)> {
    let found = demo.json(&[&["chat", "history", "lobby"], more].concat());
    let messages = found["messages"].as_array().unwrap();
    let one =
        |message: &Value| (message["text"].as_str().unwrap().into(), message["sequence"].as_u64().unwrap());
    messages.iter().map(one).collect()
}

fn texts(messages: &[(String, u64)]) -> Vec<&str> {
    messages.iter().map(|(text, _)| text.as_str()).collect()
}

/// Returns the room's entry in the reader's room list.
fn room(demo: &Demo, name: &str, reader: &str) -> Option<Value> {
    let all = demo.json(&["chat", "rooms", "--as", reader]);
    all["rooms"].as_array().unwrap().iter().find(|room| room["room"] == name).cloned()
}

#[test]
#[ignore = "slow"]
fn rooms_can_be_listed_joined_left_and_paged_backwards() {
    let demo = Demo::start(PROGRAM, &[]);
    let none = demo.done(&["chat", "rooms"]);
    assert!(none.out.contains("outvote chat create"), "{none:?}");
    demo.register(&["ben", "ada"]);
    demo.done(&["chat", "create", "lobby", "--public"]);
    demo.done(&["chat", "create", "attic"]);
    opened_twice(&demo);
    for text in ["one", "two", "three", "four", "five"] {
        demo.done(&["chat", "send", "lobby", text]);
    }

    read_backwards(&demo);
    listed_and_left(&demo);
    a_private_room_is_visible_only_to_members(&demo);
    receipts_that_come_later(&demo);
}

/// Registering one's own name or creating one's own room again succeeds, but another user's room
/// does not count as one's own.
fn opened_twice(demo: &Demo) {
    demo.done(&["chat", "register", "ada"]);
    assert!(
        demo.done(&["chat", "create", "lobby", "--public"]).out.contains("already exists, and you own it")
    );
    for other in [&["lobby", "--public", "--as", "ben"][..], &["attic", "--public"], &["lobby"]] {
        let refused = demo.run(&[&["chat", "create"], other].concat());
        assert!(refused.code == 3 && refused.err.contains("room-exists"), "{refused:?}");
    }
}

/// A message is posted even if its receipt cannot be saved, and a rejected request also has a
/// receipt.
fn receipts_that_come_later(demo: &Demo) {
    let sent = demo.run(&["chat", "send", "lobby", "six", "--receipt", "nowhere/six.json"]);
    assert!(sent.code == 1 && sent.err.contains("the message was sent"), "{sent:?}");
    let last = until("the message is shown", PATIENCE, || {
        let last = demo.json(&["chat", "history", "lobby", "--limit", "1"])["messages"][0].clone();
        (last["text"] == "six").then_some(last)
    });
    let get = format!("chat show lobby {} --receipt FILE", last["index"]);
    assert!(sent.err.contains(&get), "{sent:?}");

    demo.done(&["chat", "mute", "lobby", "ben"]);
    let refused = demo.run(&["chat", "send", "lobby", "lost", "--as", "ben"]);
    assert_eq!(refused.code, 3, "{refused:?}");
    let after = last["sequence"].as_u64().unwrap() + 2;
    // The request is two blocks later, unless the leader changed meanwhile.
    let shown = until("its receipt is found", PATIENCE, || {
        (after..after + 4).find_map(|sequence| {
            let got = demo.run(&["receipt", "get", &sequence.to_string(), "0", "-o", "lost.json"]);
            let verify = ["receipt", "verify", "lost.json", "--committee", "demo/committee.toml"];
            (got.code == 0).then(|| demo.stage.run(&verify).out).filter(|shown| shown.contains("lost"))
        })
    });
    assert!(shown.contains("it was refused (muted)"), "{shown}");
    assert!(shown.ends_with("the message was meant for lobby: lost\n"), "{shown}");
}

/// Returns the names that `chat members` lists.
fn members(demo: &Demo, room: &str) -> Vec<String> {
    let found = demo.json(&["chat", "members", room]);
    let mut names: Vec<String> =
        found["members"].as_array().unwrap().iter().map(|one| one["name"].as_str().unwrap().into()).collect();
    names.sort();
    names
}

fn read_backwards(demo: &Demo) {
    let all = until("all are shown", PATIENCE, || Some(history(demo, &[])).filter(|all| all.len() >= 5));
    assert_eq!(texts(&all), ["one", "two", "three", "four", "five"]);
    let before = |index: usize, more: &[&str]| {
        let sequence = all[index].1.to_string();
        history(demo, &[&["--before", &sequence], more].concat())
    };
    assert_eq!(before(3, &[]), all[..3], "messages of blocks before the fourth's");
    assert_eq!(texts(&before(3, &["--limit", "2"])), ["two", "three"], "the latest ones of these");
    assert_eq!(before(0, &[]), []);
    let later = (all[4].1 + 1).to_string();
    assert_eq!(history(demo, &["--before", &later]), all, "everything is before what comes next");
    let shown = demo.done(&["chat", "history", "lobby", "--before", &all[1].1.to_string()]).out;
    assert!(shown.ends_with("ada: one\n") && shown.lines().count() == 2, "{shown}");
    // Take the date from the message's own time, because midnight may have passed since.
    let first = &demo.json(&["chat", "history", "lobby"])["messages"][0];
    let day = time::OffsetDateTime::from_unix_timestamp(first["time_us"].as_i64().unwrap() / 1_000_000)
        .unwrap()
        .date();
    assert_eq!(shown.lines().next(), Some(&*format!("--- {day} (UTC) ---")));
}

fn listed_and_left(demo: &Demo) {
    let lobby = || room(demo, "lobby", "ada").unwrap();
    assert_eq!((&lobby()["next_index"], &lobby()["owner_name"]), (&5.into(), &"ada".into()));
    assert_eq!(lobby()["members"], 1);
    demo.done(&["chat", "join", "lobby", "--as", "ben"]);
    until_is(&2, || lobby()["members"].clone());
    assert_eq!(members(demo, "lobby"), ["ada", "ben"]);
    let left = demo.json(&["chat", "leave", "lobby", "--as", "ben"]);
    assert_eq!((&left["kind"], &left["room"]), (&"left".into(), &"lobby".into()));
    until_is(&1, || lobby()["members"].clone());
    let again = demo.run(&["chat", "leave", "lobby", "--as", "ben"]);
    assert_eq!(again.code, 3, "nobody leaves twice: {again:?}");
    let nowhere = demo.run(&["chat", "leave", "nowhere"]);
    assert!(nowhere.code == 3 && nowhere.err.contains("nowhere"), "{nowhere:?}");
    let words = demo.done(&["chat", "rooms"]).out;
    assert!(words.contains("lobby  (public, 1 member, owner ada)  ada: "), "{words}");
}

fn a_private_room_is_visible_only_to_members(demo: &Demo) {
    assert!(room(demo, "attic", "ada").is_some() && room(demo, "attic", "ben").is_none());
    assert_eq!(members(demo, "attic"), ["ada"]);
    let outside = demo.run(&["chat", "members", "attic", "--as", "ben"]);
    assert_eq!(outside.code, 3, "{outside:?}");
    demo.done(&["chat", "invite", "attic", "ben"]);
    until("who was invited sees it", PATIENCE, || room(demo, "attic", "ben"));
    demo.done(&["chat", "leave", "attic", "--yes", "--as", "ben"]);
    until("whoever left does not see it any more", PATIENCE, || {
        room(demo, "attic", "ben").is_none().then_some(())
    });
    let outside = demo.run(&["chat", "send", "attic", "let me in", "--as", "ben"]);
    assert_eq!(outside.code, 3, "{outside:?}");
}

// G11
#[test]
#[ignore = "slow"]
fn a_room_is_renamed_part_by_part_and_listed_with_its_title() {
    let demo = Demo::shared(PROGRAM);
    let [ada, ben, porch] = demo.own_names(["ada", "ben", "porch"]);
    demo.register(&[ben, ada]);
    demo.done(&["chat", "create", "attic"]);
    let shown = || room(&demo, "attic", ada).unwrap()["shown"].clone();
    demo.done(&["chat", "rename", "attic", "Thursday climbing", "--colour", "green"]);
    until_is(&json!({"title": "Thursday climbing", "sign": "", "hue": 152}), shown);
    demo.done(&["chat", "rename", "attic", "--sign", "🧗"]);
    until_is(&json!({"title": "Thursday climbing", "sign": "🧗", "hue": 152}), shown);
    let listed = demo.done(&["chat", "rooms"]).out;
    assert!(listed.contains("attic \"🧗 Thursday climbing\"  (invite-only"), "{listed}");
    demo.done(&["chat", "create", porch, "--public", "--as", ben]);
    let refused = demo.run(&["chat", "rename", porch, "Mine", "--as", ada]);
    assert!(refused.err.contains("only a moderator or an owner"), "{refused:?}");
    for bad in [&["--sign", "ab"][..], &["--colour", "beige"], &[]] {
        assert_eq!(demo.run(&[&["chat", "rename", "attic"], bad].concat()).code, 2, "{bad:?}");
    }
    demo.done(&["chat", "rename", "attic", "--reset"]);
    until_is(&Value::Null, shown);
}

#[test]
#[ignore = "slow"]
fn a_public_room_never_catches_a_message_for_an_encrypted_room_with_a_similar_title() {
    let demo = Demo::start(PROGRAM, &[]);
    demo.register(&["eve", "ada"]);
    demo.done(&["chat", "create", "surprise party"]);
    demo.done(&["chat", "create", "Surprise party", "--public", "--as", "eve"]);
    let refuse_similar_names = || {
        for typed in ["Surprise party", "surprise-party", "surpris\u{435} party"] {
            let refused = demo.run(&["chat", "send", typed, "the cake"]);
            assert!(
                refused.code == 2 && refused.err.contains("encrypted room surprise party"),
                "{refused:?}"
            );
        }
    };
    refuse_similar_names();
    demo.done(&["chat", "send", "Surprise party~open", "hello"]);
    refuse_similar_names();
    let public = || demo.done(&["chat", "history", "Surprise party", "--as", "eve"]).out;
    let shown =
        until("the message is shown", PATIENCE, || Some(public()).filter(|shown| shown.contains("hello")));
    assert!(!shown.contains("the cake"), "{shown}");
}

// G94
#[test]
#[ignore = "slow"]
fn a_private_room_gets_no_name_that_is_invisible_or_looks_like_a_public_one() {
    let demo = Demo::shared(PROGRAM);
    let [ada, attic] = demo.own_names(["ada", "attic"]);
    demo.register(&[ada]);
    demo.done(&["chat", "create", attic, "--as", ada]);
    for (name, reason) in [("Lobby", "confused with the room lobby"), ("\u{200b}", "not a valid name")] {
        for words in [&["create", name][..], &["rename", attic, name]] {
            let refused = demo.run(&[&["chat"], words, &["--as", ada]].concat());
            assert!(refused.code != 0 && refused.err.contains(reason), "{refused:?}");
        }
    }
}
