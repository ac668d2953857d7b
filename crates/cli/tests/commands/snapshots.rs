//! Tests moving a chat to a new committee with a snapshot, and rejecting invalid snapshot files.

use crate::PROGRAM;
use outvote::application::Logic;
use outvote::replica::start_single;
use outvote::{Answer, Application, Context, Snapshot, StateReader, StateWriter};
use outvote_testkit::{
    Demo, Ended, PATIENCE, Running, Stage, all_reach_each_other, chat_goes_on, copy_all, free_ports, history,
    until,
};
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

/// A path as an argument.
fn word(path: &Path) -> &str {
    path.to_str().unwrap()
}

/// Stops a demo whose replicas have come equally far, and saves its state.
fn saved(demo: &mut Demo) -> (PathBuf, Value) {
    all_reach_each_other(&demo.stage, "demo");
    assert_eq!(demo.stop(), Some(0));
    let file = demo.stage.path("chat.snapshot");
    let saved = demo.json(&["snapshot", "save", "-o", word(&file)]);
    let verified = demo.stage.json(&["snapshot", "verify", word(&file)]);
    for field in ["valid", "application", "cluster", "mode", "block", "state_digest", "signed_by"] {
        assert_eq!(saved[field], verified[field]);
    }
    (file, saved)
}

/// Another committee that continues from the snapshot. Users keep their keys.
fn gone_on(old: &Demo, from: &Path, saved: &Value, mode: &str, replicas: &str) -> Demo {
    let new = Demo::start(PROGRAM, &["--from", word(from), "--mode", mode, "--replicas", replicas]);
    until("the state is the same", PATIENCE, || {
        let replicas = new.replicas()?;
        let same = replicas.iter().filter(|one| one["state_digest"] == saved["state_digest"]).count();
        (same == replicas.len()).then_some(())
    });
    copy_all(&old.stage.path("demo/client"), &new.stage.path("demo/client"));
    new
}

/// Puts the operation of an executed request into the outbox twice, and returns the first nonce.
/// With the nonce of an earlier call, this has the effect of losing those requests' outcomes.
fn queue_again(demo: &Demo, executed: &Value, since_s: u64, nonce: Option<u64>) -> u64 {
    let folder = fs::read_dir(demo.stage.path("demo/client/identities")).unwrap();
    let is_outbox = |path: &PathBuf| path.extension().is_some_and(|end| end == "outbox");
    let outbox = folder.map(|entry| entry.unwrap().path()).find(is_outbox).unwrap();
    let mut content: Value = serde_json::from_slice(&fs::read(&outbox).unwrap()).unwrap();
    let nonce = nonce.or(content["next"].as_u64()).unwrap();
    let operation = &executed["payload"];
    content["next"] = nonce.into();
    // R13: the first ID is from before 0.2, and salts a signature. The second salts the body.
    content["waiting"] = json!([
        {"id": (1_u64 << 52) + 900, "nonce": nonce, "since_s": since_s, "operation": operation},
        {"id": "5a".repeat(16), "nonce": nonce + 1, "since_s": since_s, "operation": operation},
    ]);
    fs::write(&outbox, content.to_string()).unwrap();
    nonce
}

/// The directories of an earlier committee can be saved again, even if one of them is damaged.
fn a_rotten_disk_costs_one_signature(old: &Demo) {
    let path = old.stage.path("demo/replica-0/data/state.redb");
    let mut bytes = fs::read(&path).unwrap();
    bytes.chunks_mut(4096).for_each(|block| block[100] ^= 1);
    fs::write(&path, bytes).unwrap();
    let again = old.stage.json(&["snapshot", "save", "--home", "demo", "-o", "again"]);
    assert!(again["signed_by"].as_array().unwrap().len() >= 3, "{again}");
    let home = old.stage.path("demo/replica-1");
    let copy = old.stage.path("copy");
    copy_all(&home, &copy);
    let doubled = old.stage.run(&["snapshot", "save", "--home", "demo", "--home", "copy", "-o", "double"]);
    assert!(
        doubled.code == 2 && doubled.err.contains("two of these directories belong to replica 1"),
        "{doubled:?}"
    );
}

/// The first of these messages is from before the chat moved, and `new.json` proves the fifth.
fn a_message_has_one_number_and_no_advice_that_fails(demo: &Demo, messages: &Value) {
    let verify = ["receipt", "verify", "new.json", "--committee", "demo/committee.toml"];
    let number = &messages[5]["sequence"];
    let told = demo.stage.run(&verify).out;
    assert_eq!(&demo.stage.json(&verify)["number"], number);
    assert!(told.contains(&format!("valid: block {number} (block ")), "{told}");
    let old = demo.done(&["chat", "show", "lobby", &messages[0]["index"].to_string()]).out;
    assert!(old.contains("before the chat moved") && !old.contains('`'), "{old}");
    demo.done(&["chat", "show", "lobby", &messages[5]["index"].to_string(), "--receipt", "shown.json"]);
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn the_chat_moves_from_four_to_three_to_one_and_back() {
    let mut demo = Demo::start(PROGRAM, &[]);
    demo.done(&["chat", "register", "ada"]);
    demo.done(&["chat", "send", "lobby", "four", "--receipt", "four.json"]);
    let first_committee = demo.stage.path("demo/committee.toml");
    let verify = ["receipt", "verify", "four.json", "--committee", word(&first_committee)];
    let executed = demo.stage.json(&verify);
    let nonce = queue_again(&demo, &executed, UNIX_EPOCH.elapsed().unwrap().as_secs(), None);
    demo.all_is_sent();
    let mut expected = vec!["four".to_string(); 3];
    until("all copies are posted", PATIENCE, || (history(&demo, "lobby") == expected).then_some(()));
    queue_again(&demo, &executed, 1, Some(nonce));
    let before = demo.json(&["chat", "history", "lobby"])["messages"].clone();

    let mut earlier = Vec::new();
    for (mode, replicas, text) in
        [("federated", "3", "three"), ("federated", "1", "one"), ("byzantine", "4", "four again")]
    {
        let (file, saved) = saved(&mut demo);
        let next = gone_on(&demo, &file, &saved, mode, replicas);
        earlier.push(std::mem::replace(&mut demo, next));
        // What was asked before the move is asked again with it.
        demo.done(&["chat", "send", "lobby", text, "--receipt", "new.json"]);
        expected.push(text.into());
        until("each was said once", PATIENCE, || (history(&demo, "lobby") == expected).then_some(()));
        let receipt = ["receipt", "verify", "new.json", "--committee", "demo/committee.toml"];
        assert_eq!(demo.stage.json(&receipt)["valid"], true);
    }
    let after = demo.json(&["chat", "history", "lobby"])["messages"].clone();
    assert_eq!(after[0], before[0], "who said what, when and where stays");
    let numbers: Vec<u64> =
        after.as_array().unwrap().iter().map(|one| one["sequence"].as_u64().unwrap()).collect();
    assert!(numbers.is_sorted() && numbers[2] < numbers[3], "blocks are numbered on: {numbers:?}");

    // Receipts belong to the committee that issued them.
    let last = after[5].clone();
    let place = [last["sequence"].to_string(), last["position"].to_string()];
    let fetched = demo.run(&["receipt", "get", &place[0], &place[1]]);
    assert!(fetched.code == 0 && fetched.out.contains("outvote-receipt"), "{fetched:?}");
    let old = [after[0]["sequence"].to_string(), after[0]["position"].to_string()];
    let gone = demo.run(&["receipt", "get", &old[0], &old[1]]);
    assert!(gone.code == 1 && gone.err.contains("belongs to an earlier cluster"), "{gone:?}");
    a_message_has_one_number_and_no_advice_that_fails(&demo, &after);
    assert_eq!(earlier[0].stage.json(&verify)["valid"], true);
    a_rotten_disk_costs_one_signature(&earlier[0]);
    // A demo that is started again continues, even with the same arguments.
    assert_eq!(demo.stop(), Some(0));
    demo.start_again();
    assert_eq!(history(&demo, "lobby"), expected);
}

#[test]
#[ignore = "slow"]
fn a_failed_snapshot_save_or_restore_gives_the_reason_and_leaves_no_files() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let homes: Vec<String> = (0..4).map(|id| format!("net/replica-{id}")).collect();
    let save = |homes: &[&String]| {
        let homes = homes.iter().flat_map(|home| ["--home", home.as_str()]);
        stage.run(&["snapshot", "save", "-o", "file"].into_iter().chain(homes).collect::<Vec<_>>())
    };
    let refuses = |done: Ended, words: &str| {
        assert!(done.code != 0 && done.err.contains(words), "{words}: {done:?}");
        let names = fs::read_dir(stage.folder.path()).unwrap().map(|entry| entry.unwrap().file_name());
        let left: Vec<_> = names.filter(|name| name.to_string_lossy().starts_with("file")).collect();
        assert!(left.is_empty(), "{left:?}");
    };
    let all: Vec<&String> = homes.iter().collect();
    refuses(save(&all), "has not committed any block yet");
    {
        let running: Vec<Running> = homes.iter().map(|home| Running::start(&stage, home)).collect();
        chat_goes_on(&stage, "net", "ada");
        all_reach_each_other(&stage, "net");
        refuses(save(&all), "in use by process");
        running.into_iter().for_each(Running::stop);
    }
    // Three go on, and the fourth hears nothing of it.
    {
        let running: Vec<Running> = homes[..3].iter().map(|home| Running::start(&stage, home)).collect();
        chat_goes_on(&stage, "net", "ben");
        until("three are level", PATIENCE, || {
            let status = stage.json(&["status", "--home", "net"]);
            let executed = [0, 1, 2].map(|id: usize| status["replicas"][id]["executed"].as_u64());
            // A replica that does not respond in time appears to have nothing.
            (executed[0] > Some(0) && executed == [executed[0]; 3]).then_some(())
        });
        running.into_iter().for_each(Running::stop);
    }
    refuses(save(&all[..2]), "2 of the 4 replica directories were given, but 3 replicas must sign");
    refuses(save(&all[1..]), "replica 3 lags by");
    refuses(stage.run(&["snapshot", "save", "-o", "file", "--home", "nowhere"]), "nowhere is neither");
    let done = stage.run(&["snapshot", "save", "-o", "good", "--home", "net"]);
    assert!(done.code == 0 && done.out.contains("3 of 4 replicas"), "{done:?}");
    let again = stage.run(&["snapshot", "save", "-o", "good", "--home", "net"]);
    assert!(again.code == 2 && again.err.contains("already exists"), "{again:?}");

    let good = fs::read(stage.path("good")).unwrap();
    let go_on =
        |file: &str, more: &[&str]| stage.run(&[&["testnet", "-o", "new", "--from", file], more].concat());
    let mut changed = good.clone();
    let place = good.len() - 100;
    changed[place] ^= 1;
    let newer = [b"outvote snapshot 9\n", &good[19..]].concat();
    for (bytes, words) in [
        (&good[..good.len() - 1], "truncated"),
        (&good[..500], "truncated"),
        (&changed[..], "modified or damaged"),
        (&newer[..], "newer program"),
        (b"hello", "it is not a snapshot"),
    ] {
        fs::write(stage.path("bad"), bytes).unwrap();
        let verified = stage.run(&["snapshot", "verify", "bad"]);
        assert!(verified.code == 1 && verified.err.contains(words), "{verified:?}");
        let made = go_on("bad", &[]);
        assert!(made.code == 1 && made.err.contains(words), "{made:?}");
        assert!(!stage.path("new").exists(), "nothing is left half made");
    }
    let other = go_on("good", &["--app", "kv"]);
    assert!(other.code == 2 && other.err.contains("runs the application chat"), "{other:?}");
    assert!(!stage.path("new").exists());
    let few = go_on("good", &["-n", "3"]);
    assert!(few.code == 2 && few.err.contains("federated"), "{few:?}");
    let made = go_on("good", &["-n", "5"]);
    assert!(made.code == 0, "{made:?}");
    let nothing_new = stage.run(&["snapshot", "save", "-o", "file", "--home", "new"]);
    refuses(nothing_new, "since it was created from a snapshot");
    refuses(
        stage.run(&["snapshot", "save", "--home", "net", "-o", "nowhere/file"]),
        "cannot write nowhere/file",
    );
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn a_replica_without_the_initial_state_starts_only_on_request_and_can_be_restored() {
    let mut demo = Demo::start(PROGRAM, &["--mode", "federated", "--replicas", "1"]);
    demo.done(&["chat", "register", "ada"]);
    let (file, saved) = saved(&mut demo);
    let stage = Stage::new(PROGRAM);
    let port = free_ports().to_string();
    let file = word(&file);
    let made = stage.run(&["testnet", "-o", "net", "--from", file, "--starting-port", &port, "--demo"]);
    assert_eq!(made.code, 0, "{made:?}");
    let database = stage.path("net/replica-2/data/state.redb");
    let restore = ["snapshot", "restore", file, "--home", "net/replica-2"];
    let refused = stage.run(&restore);
    assert!(refused.code == 2 && refused.err.contains("move this file away"), "{refused:?}");
    fs::remove_file(&database).unwrap();
    // C19: the refusal leaves nothing behind that would keep its own remedy from working.
    let unstarted = stage.run(&["start", "--home", "net/replica-2"]);
    assert!(unstarted.code == 2 && unstarted.err.contains("snapshot restore FILE"), "{unstarted:?}");
    assert!(unstarted.err.contains("config/download-state") && !database.exists(), "{unstarted:?}");
    fs::write(stage.path("net/replica-2/config/download-state"), "").unwrap();
    let others = ["net/replica-0", "net/replica-1", "net/replica-3"];
    let running = others.map(|home| Running::start(&stage, home));
    let lost = Running::start(&stage, "net/replica-2");
    // With an empty state it would tell people that nobody is there.
    lost.says(&["lacks the snapshot from which its cluster started"]);
    chat_goes_on(&stage, "net", "ben");
    lost.stop();
    fs::remove_file(&database).unwrap();
    // `backup verify` and `restore` recognise a snapshot file too.
    assert_eq!(stage.json(&["backup", "verify", file]), stage.json(&["snapshot", "verify", file]));
    stage.done(&restore[1..]);
    let _back = Running::start(&stage, "net/replica-2");
    let level = all_reach_each_other(&stage, "net");
    until("all states are one", PATIENCE, || {
        let status = stage.json(&["status", "--home", "net"]);
        let digests = status["replicas"].as_array()?.iter().map(|one| &one["state_digest"]);
        let first = status["replicas"][0]["state_digest"].clone();
        (digests.clone().all(|one| *one == first) && first != saved["state_digest"]).then_some(())
    });
    assert_eq!(level.len(), 4);
    drop(running);
}

/// A user's own program, which keeps the latest note.
struct Notes;

impl Application for Notes {
    fn apply(&self, _: &Context, note: &[u8], state: &mut StateWriter<'_>) -> Answer {
        state.put(b"note", note);
        Answer::done(Vec::new())
    }

    fn query(&self, _: &[u8], state: &StateReader<'_>) -> Answer {
        Answer::done(state.get(b"note").unwrap_or_default())
    }

    fn application_name(&self) -> Option<&str> {
        Some("notes")
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn another_program_must_save_its_own_snapshot_but_testnet_can_restore_it() {
    let stage = Stage::new(PROGRAM);
    let notes = start_single(stage.path("notes"), Notes).await.unwrap();
    notes.client().await.unwrap().submit_bytes("milk").await.unwrap();
    notes.stop().await;
    let foreign = stage.run(&["snapshot", "save", "--home", "notes", "-o", "file"]);
    for words in ["the application `notes`", "`outvote::Snapshot::save`", "docs/members.md"] {
        assert!(foreign.code == 2 && foreign.err.contains(words), "{words}: {foreign:?}");
    }
    assert!(!stage.path("file").exists());

    Snapshot::save([stage.path("notes")], || Notes, stage.path("saved")).unwrap();
    assert_eq!(stage.json(&["snapshot", "verify", "saved"])["application"], "notes");
    let port = free_ports().to_string();
    let one = ["--mode", "federated", "-n", "1", "--starting-port", &port];
    let made = stage.run(&[&["testnet", "-o", "net", "--from", "saved"], &one[..]].concat());
    assert_eq!(made.code, 0, "{made:?}");
    let notes = start_single(stage.path("net/replica-0"), Notes).await.unwrap();
    let note = notes.client().await.unwrap().query_stale("").await.unwrap().answer;
    assert_eq!(note, Answer::done(b"milk".to_vec()));
    notes.stop().await;
}
