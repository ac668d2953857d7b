//! Searches the command-line client's files for the remains of deleted messages.

use crate::PROGRAM;
use crate::backups::files_in;
use outvote_testkit::Demo;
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
