//! Tests importing chat logs: no message is lost or duplicated, and no user is invented.

use crate::PROGRAM;
use outvote_testkit::{Demo, Ended, all_reach_each_other, history};
use serde_json::Value;
use std::fs;

/// Returns a room's transcript without its date headings.
fn transcript(demo: &Demo, room: &str) -> Vec<String> {
    let shown = demo.done(&["chat", "history", room, "--limit", "100000"]).out;
    shown.lines().filter(|line| !line.starts_with("---")).map(String::from).collect()
}

fn write(demo: &Demo, name: &str, log: impl AsRef<[u8]>) {
    fs::write(demo.stage.path(name), log).unwrap();
}

fn import(demo: &Demo, room: &str, more: &[&str]) -> Value {
    demo.json(&[&["chat", "import", "--room", room, "--public"], more].concat())
}

/// Runs the import as a member with a separate directory. Each directory sees the other's import
/// once all replicas have executed it.
fn import_elsewhere(demo: &Demo, room: &str, file: &str) -> Value {
    all_reach_each_other(&demo.stage, "demo");
    let home = demo.stage.path("elsewhere");
    fs::create_dir_all(&home).unwrap();
    fs::copy(demo.stage.path("demo/committee.toml"), home.join("committee.toml")).unwrap();
    let report =
        demo.stage.json(&["chat", "import", file, "--room", room, "--public", "--home", "elsewhere"]);
    all_reach_each_other(&demo.stage, "demo");
    report
}

fn counts(report: &Value) -> [u64; 3] {
    ["messages", "posted", "rejected"].map(|field| report[field].as_u64().unwrap())
}

fn assert_fails(done: &Ended, words: &[&str]) {
    assert_eq!(done.code, 1, "{done:?}");
    assert!(words.iter().all(|word| done.err.contains(word)), "{words:?}: {done:?}");
}

#[test]
#[ignore = "slow"]
fn each_nick_gets_its_own_user_name_and_the_importer_keeps_their_name() {
    let demo = Demo::start(PROGRAM, &[]);
    demo.done(&["chat", "register", "ada"]);
    let log = "[09:00] <ada> a question\n[09:01] <@ben> an answer\n[09:02] <ben> another\n";
    write(&demo, "old.log", log);

    // A dry run describes the import and changes nothing.
    let trial = import(&demo, "memories", &["old.log", "--dry-run"]);
    assert_eq!((&trial["new"], &trial["posted"], &trial["dry_run"]), (&3.into(), &0.into(), &true.into()));
    let by_default = demo.json(&["chat", "import", "old.log", "--room", "memories", "--dry-run"]);
    assert_eq!(by_default["readers"], "members");
    assert_eq!(trial["new_names"], serde_json::json!(["ben"]));
    assert!(!demo.stage.path("demo/client/import").exists());
    assert_eq!(demo.run(&["chat", "history", "memories"]).code, 3, "there is no such room yet");

    assert_eq!(counts(&import(&demo, "memories", &["old.log"])), [3, 3, 0]);
    assert_eq!(
        transcript(&demo, "memories"),
        ["09:00 ada: a question", "09:01 ben: an answer", "09:02 ben: another"]
    );
    let rooms = demo.json(&["chat", "rooms"])["rooms"].clone();
    let room = rooms.as_array().unwrap().iter().find(|room| room["room"] == "memories").unwrap();
    assert_eq!((&room["owner_name"], &room["access"]), (&"ada".into(), &"public".into()));
    demo.done(&["chat", "send", "memories", "still me", "--as", "ada"]);
    let messages = demo.json(&["chat", "history", "memories"])["messages"].clone();
    assert_eq!(messages[0]["key"], messages[3]["key"], "her own key");

    // Another member imports a longer log. Existing messages are skipped, and names that are taken
    // are not given to anybody else.
    write(&demo, "grown.log", format!("{log}[09:03] <ben> a third\n[09:04] <cy> hello\n"));
    let report = import_elsewhere(&demo, "memories", "grown.log");
    assert_eq!(counts(&report), [5, 2, 0]);
    assert_eq!(report["renamed"], serde_json::json!({"ben": "ben (log)"}));
    assert_eq!(transcript(&demo, "memories")[4..], ["09:03 ben (log): a third", "09:04 cy: hello"]);
    // Neither member imports the other's messages again.
    assert_eq!(counts(&import(&demo, "memories", &["grown.log"])), [5, 0, 0]);
    write(&demo, "next.log", "[10:00] <ben> the next day\n");
    assert_eq!(counts(&import_elsewhere(&demo, "memories", "next.log")), [1, 1, 0]);
    assert_eq!(counts(&import(&demo, "memories", &["next.log", "--date", "2026-12-15"])), [1, 0, 0]);

    // Without dates, a line that recurs on another day is not skipped unasked.
    write(&demo, "third.log", "[09:00] <ada> a question\n[09:30] <ben> not again\n");
    let refused = demo.run(&["chat", "import", "third.log", "--room", "memories", "--public"]);
    assert!(refused.code == 2 && refused.err.contains("--date"), "{refused:?}");
    assert_eq!(counts(&import(&demo, "memories", &["third.log", "--skip-undated-matches"])), [2, 1, 0]);

    // G89: the replicas would refuse these nicks as names.
    write(&demo, "alike.log", "[11:00] <ADA> one\n[11:01] <Oak> two\n[11:02] <oak> three\n");
    assert_eq!(counts(&import(&demo, "alike", &["alike.log"])), [3, 3, 0]);
    assert_eq!(
        transcript(&demo, "alike"),
        ["11:00 ADA (log): one", "11:01 Oak: two", "11:02 oak (log): three"]
    );
}

#[test]
#[ignore = "slow"]
fn a_log_is_imported_once_in_any_file_format_and_transcripts_can_be_imported() {
    let demo = Demo::shared(PROGRAM);
    let [ada, oak, porch] = demo.own_names(["ada", "oak", "porch"]);
    demo.done(&["chat", "register", ada]);
    demo.done(&["chat", "create", porch, "--public"]);
    demo.done(&["chat", "send", porch, "worth keeping"]);
    let log = &format!("[10:00] <{oak}> gr\u{fc}n\n[10:00] <{oak}> gr\u{fc}n\n[10:01] <{oak}> two\n");
    write(&demo, "a.log", log);
    assert_eq!(counts(&import(&demo, porch, &["a.log"])), [3, 3, 0]);
    let utf_16: Vec<u8> = format!("\u{feff}{log}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    write(&demo, "utf-16.log", utf_16);
    write(
        &demo,
        "windows.log",
        log.replace('\n', "\r\n").chars().map(|c| u8::try_from(c).unwrap()).collect::<Vec<_>>(),
    );
    write(&demo, "third.log", b"[10:00] <oak> one\r\n\r\n[10:01] <oak> gr\xfcn\r\n");
    let refused = demo.run(&["chat", "import", "third.log", "--room", porch]);
    assert!(refused.code == 2 && refused.err.contains("third.log, line 3"), "{refused:?}");
    assert!(refused.err.contains("--encoding windows-1252"), "{refused:?}");
    assert_eq!(counts(&import(&demo, porch, &["windows.log", "--encoding", "windows-1252"])), [3, 0, 0]);
    for again in ["a.log", "utf-16.log"] {
        assert_eq!(counts(&import(&demo, porch, &[again, "--envelope", "1"])), [3, 0, 0], "{again}");
    }

    let text = demo.done(&["chat", "history", porch]).out;
    write(&demo, "room.txt", &text);
    write(&demo, "room.json", demo.done(&["chat", "history", porch, "--output", "json"]).out);
    for export in ["room.txt", "room.json"] {
        let copy = demo.own_name(export);
        assert_eq!(counts(&import(&demo, porch, &[export])), [4, 0, 0], "{export}");
        assert_eq!(counts(&import(&demo, copy, &[export])), [4, 4, 0], "{export}");
        assert_eq!(transcript(&demo, copy), transcript(&demo, porch), "{export}");
    }
    assert_eq!(
        counts(&import(&demo, demo.own_name("room.txt"), &["room.json"])),
        [4, 0, 0],
        "both tell the same"
    );
}

#[test]
#[ignore = "slow"]
fn importing_a_file_that_is_not_a_log_changes_nothing() {
    let demo = Demo::shared(PROGRAM);
    let [ada, garden] = demo.own_names(["ada", "garden"]);
    write(&demo, "list.txt", "# Roses\n- red\n- white\n");
    let refused = demo.run(&["chat", "import", "list.txt", "--room", garden]);
    assert_fails(&refused, &["list.txt, line 1", "# Roses", "[HH:MM] <nick> text", "nothing was sent"]);
    write(&demo, "empty.log", "");
    assert_fails(&demo.run(&["chat", "import", "empty.log", "--room", garden]), &["empty.log is empty"]);
    write(&demo, "cut.json", "{\"messages\": [{\"author\": \"ada\"");
    assert_fails(
        &demo.run(&["chat", "import", "cut.json", "--room", garden]),
        &["cut.json", "nothing was sent"],
    );
    assert!(!demo.stage.path("demo/client/import").exists());

    // A log without messages is not an error.
    write(
        &demo,
        "quiet.log",
        "--- Log opened Mon Dec 14 2026\n20:01 -!- rose [~r@example.org] has joined #garden\n",
    );
    let report = import(&demo, garden, &["quiet.log"]);
    assert_eq!((counts(&report), &report["events"]), ([0, 0, 0], &2.into()));
    demo.done(&["chat", "register", ada]);
    demo.done(&["chat", "create", garden]);
}

#[test]
fn a_user_who_imports_before_registering_keeps_their_name() {
    let demo = Demo::shared(PROGRAM);
    let [ada, memories] = demo.own_names(["ada", "memories"]);
    write(&demo, "old.log", format!("[09:00] <{ada}> a question\n"));
    import(&demo, memories, &["old.log"]);
    demo.done(&["chat", "register", ada]);
    demo.done(&["chat", "send", memories, "still me"]);
    let messages = demo.json(&["chat", "history", memories])["messages"].clone();
    assert_eq!((&messages[1]["author"], &messages[1]["key"]), (&ada.into(), &messages[0]["key"]));
}

#[test]
#[ignore = "slow"]
fn importing_a_transcript_attributes_no_message_to_the_wrong_user() {
    let demo = Demo::shared(PROGRAM);
    let [ada, oak, garden, again, noon, night] =
        demo.own_names(["ada", "oak", "garden", "again", "noon", "night"]);
    demo.done(&["chat", "register", ada]);
    demo.done(&["chat", "create", garden, "--public"]);
    let index = demo.json(&["chat", "send", garden, "tea?"])["index"].to_string();
    let texts = ["tea at four?\n  ~ or five", "gladly", "so it says (edited) [+1 2]"];
    demo.done(&["chat", "edit", garden, &index, texts[0]]);
    demo.done(&["chat", "react", garden, &index, "+1"]);
    demo.done(&["chat", "reply", garden, &index, texts[1]]);
    demo.done(&["chat", "send", garden, texts[2]]);
    let saved = demo.done(&["chat", "history", garden]).out;
    assert!(saved.contains("or five\n  ~ (edited) [+1 1]\n"), "{saved}");
    write(&demo, "garden.txt", saved);
    assert_eq!(import(&demo, garden, &["garden.txt"])["posted"], 0);
    import(&demo, again, &["garden.txt"]);
    assert_eq!(history(&demo, again), texts);

    write(
        &demo,
        "2026-12-14.log",
        format!("[11:58] <{oak}> one\n[12:59] <{oak}> two\n[01:00] <{oak}> three\n"),
    );
    let looked = demo.done(&["chat", "import", "2026-12-14.log", "--room", noon, "--dry-run"]);
    assert!(looked.err.contains("12-hour clock") && looked.err.contains("--clock pm"), "{looked:?}");
    let by_oak = |lines: [(&str, &str); 3]| lines.map(|(time, text)| format!("{time} {oak}: {text}"));
    import(&demo, noon, &["2026-12-14.log"]);
    assert_eq!(transcript(&demo, noon), by_oak([("11:58", "one"), ("12:59", "two"), ("13:00", "three")]));
    import(&demo, night, &["2026-12-14.log", "--clock", "pm"]);
    assert_eq!(transcript(&demo, night), by_oak([("23:58", "one"), ("00:59", "two"), ("01:00", "three")]));
}
