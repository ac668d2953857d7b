//! Tests files, replies, reactions, edits, reports, and exporting a room into another.

use crate::PROGRAM;
use crate::door::get;
use outvote::{Digest, PublicKey};
use outvote_chat::ChatQuestion;
use outvote_testkit::{Demo, PATIENCE, until};
use serde_json::Value;
use std::fs;

/// The smallest possible picture, with one pixel.
const GIF: &[u8] =
    b"GIF89a\x01\x00\x01\x00\x80\x00\x00\x00\x00\x00\xff\xff\xff!\xf9\x04\x01\x00\x00\x00\x00,\
    \x00\x00\x00\x00\x01\x00\x01\x00\x00\x02\x02D\x01\x00;";

fn demo_of(names: &[&str]) -> Demo {
    let demo = Demo::start(PROGRAM, &[]);
    demo.register(names);
    demo.done(&["chat", "join", "lobby"]);
    demo
}

/// Registers the users on the shared cluster. The last of them creates the public room.
fn open_room(demo: &Demo, room: &str, users: &[&str]) {
    demo.register(users);
    demo.done(&["chat", "create", room, "--public"]);
}

fn messages(demo: &Demo, room: &str, reader: &str) -> Vec<Value> {
    demo.json(&["chat", "history", room, "--as", reader])["messages"].as_array().unwrap().clone()
}

#[test]
#[ignore = "slow"]
fn files_and_pictures_are_uploaded_and_downloaded_intact() {
    let demo = Demo::shared(PROGRAM);
    let [ada, ben, porch] = demo.own_names(["ada", "ben", "porch"]);
    open_room(&demo, porch, &[ben, ada]);
    let long: Vec<u8> = (0..200_000u32).flat_map(u32::to_le_bytes).collect();
    fs::write(demo.stage.path("cat.gif"), GIF).unwrap();
    fs::write(demo.stage.path("numbers"), &long).unwrap();
    demo.done(&["chat", "send", porch, "our cat", "--file", "cat.gif"]);
    demo.done(&["chat", "send", porch, "--file", "numbers", "--receipt", "numbers.json"]);
    let shown = messages(&demo, porch, ben);
    let file = &shown[0]["file"];
    assert_eq!((&file["name"], &file["media"]), (&"cat.gif".into(), &"image/gif".into()));
    assert_eq!(
        (&file["width"], &file["height"], &shown[0]["text"]),
        (&1.into(), &1.into(), &"our cat".into())
    );
    assert!(demo.done(&["chat", "history", porch]).out.contains(&format!("{ada}: [file cat.gif] our cat\n")));
    let proof = demo.stage.run(&["receipt", "verify", "numbers.json", "--committee", "demo/committee.toml"]);
    assert!(proof.out.contains(&format!("message 1 of {porch}: (file numbers)")), "{proof:?}");

    // An existing file is never overwritten.
    demo.done(&["chat", "fetch", porch, "0", "--as", ben]);
    assert_eq!(fs::read(demo.stage.path("cat-2.gif")).unwrap(), GIF);
    demo.done(&["chat", "fetch", porch, "#1", "-o", "same"]);
    assert_eq!(fs::read(demo.stage.path("same")).unwrap(), long);

    fs::File::create(demo.stage.path("large")).unwrap().set_len((100 << 20) + 1).unwrap();
    for (file, words) in [("large", "100 MiB"), ("nowhere", "Check the path")] {
        let refused = demo.run(&["chat", "send", porch, "--file", file]);
        assert!(refused.code == 2 && refused.err.contains(words), "{refused:?}");
    }
    demo.done(&["chat", "send", porch, "no file"]);
    let none = demo.run(&["chat", "fetch", porch, "2"]);
    assert!(none.code == 2 && none.err.contains("has no attachment"), "{none:?}");
}

#[test]
fn users_reply_edit_report_and_are_muted() {
    let demo = demo_of(&["Eve Li", "eve", "ben", "ada"]);
    demo.done(&["chat", "send", "lobby", "(@Eve Li, @ben.) and a@eve"]);
    let named = messages(&demo, "lobby", "ada").pop().unwrap()["notify"].clone();
    assert_eq!(named.as_array().unwrap().len(), 2, "a name may have blanks: {named}");
    // A direct message room does not have to be created first.
    demo.done(&["chat", "send", "@ben", "are you there?"]);
    assert_eq!(messages(&demo, "@ada", "ben")[0]["text"], "are you there?");
    demo.done(&["chat", "create", "plans", "--public"]);
    demo.done(&["chat", "join", "plans", "--as", "ben"]);
    demo.done(&["chat", "role", "plans", "ben", "moderator"]);
    demo.done(&["chat", "send", "plans", "@ben buy watches", "--as", "eve"]);
    let list = demo.json(&["chat", "history", "plans"]);
    let number = list["messages"].as_array().unwrap().last().unwrap()["index"].to_string();
    let ben = list["messages"].as_array().unwrap().last().unwrap()["notify"][0].clone();
    assert!(ben.is_string(), "ben hears of it: {list}");

    demo.done(&["chat", "reply", "plans", &number, "no, thank you"]);
    demo.done(&["chat", "react", "plans", &number, "\u{1f44e}"]);
    let foreign = demo.run(&["chat", "edit", "plans", &number, "buy nothing"]);
    assert!(foreign.code == 2 && foreign.err.contains("written by eve"), "{foreign:?}");
    demo.done(&["chat", "edit", "plans", &number, "buy clocks", "--as", "eve"]);
    let reported = demo.done(&["chat", "report", "plans", &number, "sells things", "--as", "ada"]);
    assert!(reported.out.starts_with("your report was sent to ben as"), "the owner reports it: {reported:?}");
    let report = messages(&demo, "@ada", "ben").pop().unwrap();
    assert_eq!(
        report["reported"],
        serde_json::json!({"room": "plans", "index": number.parse::<u64>().unwrap()})
    );
    let text = report["text"].as_str().unwrap();
    assert!(text.contains("by eve: \"buy clocks (edited)\"\nsells things"), "{text}");
    let nobody = demo.run(&["chat", "report", "@ben", "1", "--as", "ada"]);
    assert!(nobody.code == 2 && nobody.err.contains("nobody to report this to"), "{nobody:?}");
    // The moderator receives no report about himself.
    demo.done(&["chat", "send", "plans", "buy rings", "--as", "ben"]);
    let his = messages(&demo, "plans", "ada").pop().unwrap()["index"].to_string();
    let reported = demo.done(&["chat", "report", "plans", &his, "--as", "eve"]);
    assert!(reported.out.starts_with("your report was sent to ada as"), "{reported:?}");

    demo.done(&["chat", "mute", "plans", "eve", "--for", "2h", "--as", "ben"]);
    let muted = demo.run(&["chat", "send", "plans", "buy", "--as", "eve"]);
    assert!(muted.code == 3 && muted.err.contains("until"), "{muted:?}");
    let members = demo.done(&["chat", "members", "plans"]).out;
    for beginning in ["ada, owner  ", "ben, moderator  ", "eve, muted for another 1"] {
        assert!(members.lines().any(|line| line.starts_with(beginning)), "{beginning:?}: {members}");
    }
    all_about(&demo, &number);
    demo.done(&["chat", "delete", "plans", &number, "--as", "ben"]);
    let rooms = demo.done(&["chat", "rooms", "--as", "ada"]).out;
    assert!(
        rooms
            .lines()
            .any(|line| line.starts_with("@ben  (direct, end-to-end encrypted)  ada: reports message")),
        "{rooms}"
    );
    references_to_missing_messages_are_refused(&demo, &number);
}

/// Checks the details that `show` prints and `history` does not.
fn all_about(demo: &Demo, number: &str) {
    let shown = demo.done(&["chat", "show", "plans", number]).out;
    let lines = ["  buy clocks", "\u{1f44e} by ada", "mentions ben"];
    for line in lines {
        assert!(shown.lines().any(|shown| shown == line), "{line:?}: {shown}");
    }
    let command = shown.split('`').nth(1).unwrap().split_whitespace().collect::<Vec<_>>();
    let receipt = [&command[1..6], &["clocks.json"]].concat();
    demo.done(&receipt);
    let proof = ["receipt", "verify", "clocks.json", "--committee", "demo/committee.toml"];
    assert_eq!(
        demo.stage.json(&proof)["message"]["text"],
        format!("(message {number} now reads) buy clocks")
    );
}

/// Users with look-alike names are distinguished, also when they are mentioned.
fn alike(demo: &Demo) {
    let refused = demo.run(&["chat", "register", "b\u{435}n"]);
    assert!(refused.code == 3 && refused.err.contains("link this device"), "{refused:?}");
    demo.done(&["chat", "register", "b\u{e9}n"]);
    demo.done(&["chat", "join", "plans", "--as", "b\u{e9}n"]);
    let members = demo.done(&["chat", "members", "plans"]).out;
    let called = |name: &str| members.lines().find(|line| line.starts_with(&format!("{name} \u{b7} ")));
    assert!(called("ben").is_some(), "{members}");
    let shown = called("b\u{e9}n").unwrap().split("  ").next().unwrap();
    let wrong = demo.run(&["chat", "remove", "plans", &shown.replace('\u{e9}', "e"), "--as", "ada"]);
    assert!(wrong.code == 2 && wrong.err.contains("does not match that user's key"), "{wrong:?}");
    // A stranger may choose a name that looks like another user's tagged name, or a room name that
    // looks like `@NAME`.
    let bens = called("ben").unwrap().split(',').next().unwrap();
    for stranger in [bens, "@ben"] {
        demo.done(&["chat", "register", stranger]);
    }
    demo.done(&["chat", "create", "@ben", "--public"]);
    demo.done(&["chat", "register", "ada"]);
    let rooms = demo.done(&["chat", "rooms"]).out;
    assert!(rooms.contains("@ben (room)  (public") && !rooms.contains("@ben  (public"), "{rooms}");
    for (to, text) in [("@ben", "for ben alone"), (&*format!("@{bens}"), "for him, too")] {
        demo.done(&["chat", "send", to, text]);
        assert_eq!(messages(demo, "@ada", "ben").pop().unwrap()["text"], text);
    }
    demo.done(&["chat", "send", "lobby", &format!("@{bens}, look, and @{shown}")]);
    let named = messages(demo, "lobby", "ada").pop().unwrap()["notify"].clone();
    let keys = [bens, shown].map(|name| {
        members.lines().find(|line| line.starts_with(name)).unwrap().rsplit("  ").next().unwrap()
    });
    assert!(named.as_array().unwrap().len() == 2 && keys.iter().all(|key| named.to_string().contains(key)));
    demo.done(&["chat", "create", "team"]);
    for named in ["@ben", bens] {
        demo.done(&["chat", "invite", "team", named]);
        demo.done(&["chat", "leave", "team", "--yes", "--as", "ben"]);
    }
    demo.done(&["chat", "remove", "plans", shown]);
}

/// Replicas accept a reference to any index, so the program has to report that nobody would see it.
fn references_to_missing_messages_are_refused(demo: &Demo, deleted: &str) {
    for (number, words) in [("99", "no message 99"), (deleted, "was deleted")] {
        for arguments in
            [&["chat", "reply", "plans", number, "hm"][..], &["chat", "react", "plans", number, "+1"]]
        {
            let refused = demo.run(arguments);
            assert!(refused.code == 3 && refused.err.contains(words), "{arguments:?}: {refused:?}");
        }
    }
    let long = demo.run(&["chat", "react", "plans", deleted, &"long".repeat(17)]);
    assert!(long.code == 2 && long.err.contains("one short word"), "{long:?}");
    let nobody = demo.run(&["chat", "send", "@noel", "hm"]);
    assert!(nobody.code == 3 && nobody.err.contains("nobody is registered as \"noel\""), "{nobody:?}");
    alike(demo);
    demo.done(&["chat", "remove", "plans", "@eve"]);
    let gone = demo.run(&["chat", "role", "plans", "eve", "moderator"]);
    assert!(gone.code == 3 && gone.err.contains("eve is no member of the room"), "{gone:?}");
}

#[test]
#[ignore = "slow"]
fn a_room_is_exported_and_imported_into_a_private_one() {
    let demo = Demo::shared(PROGRAM);
    let [ada, ben, porch] = demo.own_names(["ada", "ben", "porch"]);
    open_room(&demo, porch, &[ben, ada]);
    demo.done(&["chat", "send", porch, "one", "--as", ben]);
    demo.done(&["chat", "send", porch, "two\nlines"]);
    fs::write(demo.stage.path("cat.gif"), GIF).unwrap();
    demo.done(&["chat", "send", porch, "--file", "cat.gif"]);
    demo.done(&["chat", "export", porch, "-o", "kept", "--receipts"]);
    let again = demo.run(&["chat", "export", porch, "-o", "kept"]);
    assert!(again.code == 2 && again.err.contains("already exists"), "{again:?}");
    let receipt = ["receipt", "verify", "kept/receipts/1.json", "--committee", "demo/committee.toml"];
    assert_eq!(demo.stage.json(&receipt)["message"]["text"], "two\nlines");
    assert_eq!(fs::read(demo.stage.path("kept/files/2-cat.gif")).unwrap(), GIF);

    let made = demo.json(&["chat", "create", "attic"]);
    let stranger =
        demo.run(&["chat", "import", "kept", "--room", made["room_id"].as_str().unwrap(), "--as", ben]);
    assert!(stranger.code != 0, "{stranger:?}");
    let report = demo.json(&["chat", "import", "kept", "--room", "attic"]);
    assert_eq!((&report["posted"], &report["rejected"]), (&3.into(), &0.into()), "{report}");
    let old = messages(&demo, porch, ada);
    let new = messages(&demo, "attic", ada);
    assert_eq!(new.len(), 3);
    for (old, new) in old.iter().zip(&new) {
        // In an encrypted room, the importer posts each message and labels it with its original
        // author.
        assert_eq!(new["author"], ada);
        assert_eq!(new["nick"].as_str().unwrap_or(ada), old["author"]);
        // The original time is exact to the second.
        assert_eq!(
            new["said_us"].as_u64().unwrap(),
            old["time_us"].as_u64().unwrap() / 1_000_000 * 1_000_000
        );
    }
    assert_eq!(new[1]["text"], "two\nlines");
    for field in ["name", "size", "media", "width", "height"] {
        assert_eq!(new[2]["file"][field], old[2]["file"][field]);
    }
    demo.done(&["chat", "fetch", "attic", &new[2]["index"].to_string(), "-o", "moved.gif"]);
    assert_eq!(fs::read(demo.stage.path("moved.gif")).unwrap(), GIF);
    for again in ["kept", "kept/messages.txt", "kept/messages.json"] {
        let report = demo.json(&["chat", "import", again, "--room", "attic"]);
        assert_eq!(report["posted"], 0, "{again}: {report}");
        assert_eq!(report["skipped_files"], serde_json::json!([]), "{again}");
    }
    let file = fs::read_dir(demo.stage.path("kept/files")).unwrap().next().unwrap().unwrap();
    fs::write(file.path(), "not a cat").unwrap();
    let plan = demo.done(&["chat", "import", "kept", "--room", "attic"]).err;
    assert!(plan.contains("only the name is imported: cat.gif (damaged)"), "{plan}");
}

#[test]
#[ignore = "slow"]
fn a_member_is_mentioned_in_any_case_without_spaces_and_by_an_edit() {
    let demo = demo_of(&["Olga", "\u{7530}\u{4e2d}", "ada"]);
    demo.done(&["chat", "create", "hut"]);
    for name in ["Olga", "\u{7530}\u{4e2d}"] {
        demo.done(&["chat", "invite", "hut", name]);
    }
    let last = || messages(&demo, "hut", "ada").pop().unwrap();
    let named = || last()["notify"].as_array().unwrap().len();
    for (text, count) in [
        ("\u{ff20}\u{7530}\u{4e2d}\u{3055}\u{3093}", 1),
        ("ada@olga.org", 0),
        ("hello @olga, the ladder?", 1),
    ] {
        assert!(demo.done(&["chat", "send", "hut", text]).out.starts_with("sent: message "));
        assert_eq!(named(), count, "{text}");
    }
    let index = last()["index"].to_string();
    demo.done(&["chat", "edit", "hut", &index, "@olga and @\u{7530}\u{4e2d}, the ladder?"]);
    assert_eq!(named(), 2);
    // Replicas reveal nothing about a private room to `receipt get`.
    let shown = demo.json(&["chat", "show", "hut", &index, "--receipt", "ladder.json"]);
    let printed = demo.done(&["chat", "show", "hut", &index, "--receipt", "ladder.json"]).out;
    let (_, after_secret) = printed.split_once(shown["secret"].as_str().unwrap()).unwrap();
    assert!(after_secret.contains("warning: anybody who has this secret"), "{printed}");
    let proof = ["receipt", "verify", "ladder.json", "--committee", "demo/committee.toml", "--secret"];
    assert_eq!(
        demo.stage.json(&proof[..5])["message"]["text"],
        "(encrypted: pass --secret to show the text)"
    );
    let opened = demo.stage.json(&[&proof[..], &[shown["secret"].as_str().unwrap()]].concat());
    let edit = format!("(message {index} now reads) @olga and @\u{7530}\u{4e2d}, the ladder?");
    assert_eq!(opened["message"]["text"], edit);
    assert_eq!(demo.stage.run(&[&proof[..], &[&"0".repeat(64)]].concat()).code, 1);
}

#[test]
fn deleting_an_imported_message_deletes_its_file() {
    let demo = Demo::shared(PROGRAM);
    let [ada, porch, hall] = demo.own_names(["ada", "porch", "hall"]);
    open_room(&demo, hall, &[ada]);
    fs::write(demo.stage.path("cat.gif"), GIF).unwrap();
    demo.done(&["chat", "send", hall, "--file", "cat.gif"]);
    demo.done(&["chat", "export", hall, "-o", "kept"]);
    demo.done(&["chat", "create", porch, "--public"]);
    demo.done(&["chat", "import", "kept", "--room", porch, "--public"]);
    let message = &messages(&demo, porch, ada)[0];
    let author = PublicKey(hex::decode(message["key"].as_str().unwrap()).unwrap().try_into().unwrap());
    let query = ChatQuestion::File { room: porch.into(), author, file: Digest::of(GIF), from: 0 };
    let path = format!("/api/v1/ask?question={}", hex::encode(query.encode()));
    let is_served = || get(demo.port, &path).1.contains(&hex::encode(GIF));
    until("the file is served", PATIENCE, || is_served().then_some(()));
    demo.done(&["chat", "delete", porch, &message["index"].to_string()]);
    until("the file is gone", PATIENCE, || get(demo.port, &path).1.contains("no-such-file").then_some(()));
}
