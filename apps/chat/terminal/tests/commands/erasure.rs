//! Searches for the remains of deleted messages and of replaced texts.

use crate::PROGRAM;
use crate::backups::files_in;
use outvote_testkit::Demo;
use serde_json::Value;
use std::fs;

const SECRET: &str = "the-secret-plan";

#[test]
#[ignore = "slow"]
fn the_client_keeps_nothing_of_a_deleted_message() {
    let demo = Demo::shared(PROGRAM);
    let [ada, ben, porch] = demo.own_names(["ada", "ben", "porch"]);
    demo.register(&[ada, ben]);
    demo.done(&["chat", "create", porch, "--public", "--as", ada]);
    fs::write(demo.stage.path(SECRET), SECRET).unwrap();
    let chat = |name, words: &[&str]| demo.json(&[&["chat"], words, &["--as", name]].concat());
    for (room, for_ben) in [(porch, porch), (&*format!("@{ben}"), &*format!("@{ada}"))] {
        let index = chat(ada, &["send", room, SECRET, "--file", SECRET])["index"].to_string();
        chat(ada, &["edit", room, &index, &SECRET.repeat(2)]);
        assert!(chat(ben, &["history", for_ben]).to_string().contains(SECRET));
        // A user repeats the command if it was interrupted before it had deleted the edits.
        for _ in 0..2 {
            chat(ada, &["delete", room, &index]);
        }
    }
    let files = files_in(&demo.stage.path("demo/client"));
    assert!(files.iter().any(|path| path.to_string_lossy().contains("keyring")), "{files:?}");
    for path in files {
        let stored = format!("{}{}", path.display(), String::from_utf8_lossy(&fs::read(&path).unwrap()));
        assert!(!stored.contains(SECRET) && !stored.contains(&hex::encode(SECRET)), "{}", path.display());
    }
}

// G93
#[test]
#[ignore = "slow"]
fn a_newcomer_gets_no_text_that_an_edit_has_replaced() {
    let demo = Demo::shared(PROGRAM);
    let [ada, max, porch, attic] = demo.own_names(["ada", "max", "porch", "attic"]);
    demo.register(&[ada, max]);
    let chat = |name, words: &[&str]| demo.json(&[&["chat"], words, &["--as", name]].concat());
    chat(ada, &["create", porch, "--public"]);
    chat(ada, &["create", attic]);
    fs::write(demo.stage.path("list.txt"), "tea").unwrap();
    for room in [porch, attic] {
        let index = chat(ada, &["send", room, SECRET, "--file", "list.txt"])["index"].to_string();
        let edit = chat(ada, &["edit", room, &index, &SECRET.repeat(2)])["index"].to_string();
        if room == attic {
            // The next edit has a newer key than the message.
            chat(ada, &["invite", room, max, "--history"]);
        }
        chat(ada, &["edit", room, &index, "ask me"]);
        let shown = chat(max, &["show", room, &index]);
        assert_eq!((&shown["text"], &shown["first_text"]), (&"ask me".into(), &Value::Null), "{shown}");
        let earlier = demo.run(&["chat", "show", room, &edit, "--as", max]);
        assert!(earlier.err.contains("was deleted"), "{earlier:?}");

        chat(max, &["export", room, "-o", room, "--receipts"]);
        let folder = demo.stage.path(room);
        assert_eq!(fs::read(folder.join(format!("files/{index}-list.txt"))).unwrap(), b"tea");
        let exported: Value =
            serde_json::from_slice(&fs::read(folder.join("messages.json")).unwrap()).unwrap();
        assert!(!exported.to_string().contains(SECRET), "{exported}");
        let receipt = format!("{room}/receipts/{index}.json");
        let secret = exported["messages"][0]["secret"].as_str().map(|secret| ["--secret", secret]);
        let verify: Vec<_> = ["receipt", "verify", &receipt, "--committee", "demo/committee.toml"]
            .into_iter()
            .chain(secret.into_iter().flatten())
            .collect();
        assert!(demo.stage.done(&verify).out.contains("ask me"));

        let previews = chat(max, &["rooms"]).to_string();
        assert!(!previews.contains(&hex::encode(SECRET)), "{previews}");
    }
}
