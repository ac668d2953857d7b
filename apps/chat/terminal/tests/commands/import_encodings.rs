//! Tests that an import garbles no text unseen, even if its files have several encodings.

use crate::PROGRAM;
use outvote_testkit::{Demo, Ended, Stage, history, until_is};
use std::fs;

/// Rose's lines are UTF-8. Oak's are Latin-1, and so is the name of the last sender.
const MIXED: &[u8] = b"[10:00] <rose> caf\xc3\xa9 at five?\n[10:01] <oak> d\xe9j\xe0 vu\n\
    [10:02] <rose> it costs \xe2\x82\xac5\n[10:03] <zo\xeb> fine\n";
/// The second line of Oak's message is Latin-1.
const WHATSAPP: &[u8] =
    b"14.12.26, 20:01 - Rose: sch\xc3\xb6n\n14.12.26, 20:02 - Oak: from\nK\xf6ln\nwith love\n\
    14.12.26, 20:03 - Rose: thanks\n";

#[track_caller]
fn assert_says(done: &Ended, code: i32, words: &[&str]) {
    assert!(done.code == code && words.iter().all(|word| done.err.contains(word)), "{words:?}: {done:?}");
}

#[test]
fn invalid_bytes_are_refused_with_their_file_their_line_and_the_effect_of_each_option() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    fs::write(stage.path("good.log"), "[10:00] <rose> hello\n").unwrap();
    fs::write(stage.path("mixed.log"), MIXED).unwrap();
    let import = ["chat", "import", "good.log", "mixed.log", "--room", "old", "--home", "net"];
    let advice = ["mixed.log, line 2", "every line of every file", "--dry-run", "--skip-unreadable"];
    assert_says(&stage.run(&import), 2, &advice);
    let named = stage.run(&[&import[..], &["--encoding", "utf-8"]].concat());
    assert_says(&named, 2, &["mixed.log, line 2: the text is not valid utf-8"]);
}

#[test]
#[ignore = "slow"]
fn a_dry_run_shows_the_decoded_letters_and_messages_in_another_encoding_can_be_skipped() {
    let demo = Demo::start(PROGRAM, &["--mode", "federated", "--replicas", "1"]);
    demo.register(&["ada"]);
    let mut long = b"[09:00] <oak> gr\xfc\xdfe\n".repeat(50);
    long.extend(format!("[09:01] <rose> {} schöne Grüße\n", "word ".repeat(40)).bytes());
    for (name, bytes) in [("mixed.log", MIXED), ("long.log", &long), ("chat.txt", WHATSAPP)] {
        fs::write(demo.stage.path(name), bytes).unwrap();
    }
    let import = ["chat", "import", "mixed.log", "long.log", "--room", "old"];
    let preview = demo.run(&[&import[..], &["--encoding", "windows-1252", "--dry-run"]].concat());
    assert_says(
        &preview,
        0,
        &["mixed.log: check", "cafÃ©", "déjà vu", "<zoë>", "long.log: check", "schÃ¶ne"],
    );
    assert_eq!(preview.err.matches("grüße").count(), 4, "{preview:?}");

    let result = demo.json(&["chat", "import", "mixed.log", "--room", "old", "--skip-unreadable"]);
    assert_eq!((&result["posted"], &result["skipped_lines"]), (&2.into(), &2.into()));
    until_is(&["[log 10:00] café at five?", "[log 10:02] it costs €5"], || history(&demo, "old"));
    let import = ["chat", "import", "chat.txt", "--room", "hut", "--skip-unreadable", "--allow-future-dates"];
    assert_says(&demo.run(&import), 0, &["chat.txt, line 2", "1 line that could not be read"]);
    until_is(&["schön", "thanks"], || history(&demo, "hut"));
}
