//! Imports a real chat log into a cluster of processes, while replica 2 equivocates and the leader
//! is killed twice. Every message must appear once and in order, with a valid receipt.

#![allow(clippy::print_stderr, reason = "shows the import's own report")]

use crate::PROGRAM;
use outvote_testkit::{Demo, KillOnDrop, PATIENCE, kill, signal, until};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Child;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

/// How long a whole import may take.
const IMPORT_PATIENCE: Duration = Duration::from_secs(600);
/// The lying replica and the honest ones.
const LIAR: u64 = 2;
const HONEST: [usize; 3] = [0, 1, 3];
/// How many copies of the excerpt are imported. The import must last long enough to kill two
/// leaders.
const COPIES: usize = 40;
/// The most leaders that are killed while waiting for the liar to become leader.
const ROUNDS_MAX: usize = 12;

/// Two concurrent clusters would only compete for the CPU.
static ONE_CLUSTER: Mutex<()> = Mutex::new(());

/// Starts a cluster in which one replica lies.
fn with_a_liar() -> Demo {
    let cluster = Demo::start(PROGRAM, &[]);
    cluster.done(&["traitor", &LIAR.to_string(), "equivocate"]);
    cluster
}

/// Returns the number of messages in the room, or 0 if the room does not exist yet.
fn messages_held(cluster: &Demo, room: &str) -> u64 {
    let done = cluster.run(&["chat", "history", room, "--limit", "1", "--output", "json"]);
    let Ok(found) = serde_json::from_str::<Value>(&done.out) else { return 0 };
    found["messages"][0]["index"].as_u64().map_or(0, |index| index + 1)
}

/// Returns all messages of a room. The command fetches them page by page, however many there are.
fn history_of(cluster: &Demo, room: &str, expected: usize) -> Vec<Value> {
    let limit = (expected + 1_000).to_string();
    let found = cluster.json(&["chat", "history", room, "--limit", &limit]);
    found["messages"].as_array().unwrap().clone()
}

/// Returns true if evidence against the liar has been stored.
fn is_caught(cluster: &Demo) -> bool {
    let all = cluster.evidence();
    for entry in &all {
        assert_eq!(entry["accused"], LIAR, "nobody else lied: {entry}");
    }
    !all.is_empty()
}

/// Parses logs that are named after their dates, independently of the product's parser. Returns
/// each line's nick, text and minute of the day.
fn lines_of(files: &[PathBuf]) -> Vec<(String, String, u64)> {
    let mut found = Vec::new();
    for file in files {
        let text = String::from_utf8(fs::read(file).unwrap()).unwrap();
        for line in text.lines().filter(|line| !line.is_empty()) {
            let message = line.strip_prefix('[').and_then(|line| line.split_once("] <"));
            let message = message.and_then(|(time, rest)| Some((time, rest.split_once("> ")?)));
            let (time, (nick, logged_text)) = message.unwrap_or_else(|| panic!("no message: {line}"));
            let number = |text: &str| text.parse::<u64>().unwrap();
            let minute = number(&time[..2]) * 60 + number(&time[3..5]);
            found.push((nick.trim_end().to_string(), logged_text.to_string(), minute));
        }
    }
    assert!(found.len() >= 300, "the logs hold messages");
    found
}

/// Waits until the room has more than `held` messages, and returns their number. It polls without a
/// pause, so that the import gets no further than necessary.
fn wait_for_more_messages(cluster: &Demo, import: &mut Child, held: u64) -> u64 {
    let deadline = Instant::now() + PATIENCE;
    loop {
        let now = messages_held(cluster, "ubuntu");
        assert_eq!(import.try_wait().unwrap(), None, "the import ended before two leaders were killed");
        if now > held {
            return now;
        }
        assert!(Instant::now() < deadline, "the import is stuck at {held} messages");
    }
}

/// Kills the leader's process while the import has requests in flight, and returns the room's size
/// and that leader. It spares the liar, which must lie throughout, and `dead`, the previously
/// killed leader. Only a view after `dead`'s counts, because a restarted leader is still the leader
/// of its old view.
///
/// The import is paused before and after this call. Looking for the leader can take seconds, in
/// which a running import could finish.
fn kill_the_leader_during_the_import(cluster: &Demo, import: &mut Child, dead: &Value) -> (u64, Value) {
    until("the import goes on and somebody honest leads", PATIENCE, || {
        let victim = cluster.leader().filter(|leader| {
            leader["id"] != LIAR
                && leader["id"] != dead["id"]
                && leader["view"].as_u64() > dead["view"].as_u64()
        });
        let held = messages_held(cluster, "ubuntu");
        signal(import.id(), "CONT");
        let held = wait_for_more_messages(cluster, import, held);
        if let Some(leader) = &victim {
            kill(leader);
        }
        signal(import.id(), "STOP");
        Some((held, victim?))
    })
}

/// Runs the import in the background while two leaders are killed, and returns its report.
fn import_while_leaders_die(cluster: &Demo, files: &[PathBuf], more: &[&str]) -> Value {
    let before = cluster.all_are_there();
    let files: Vec<&str> = files.iter().map(|file| file.to_str().unwrap()).collect();
    let start = ["chat", "import", "--home", "demo", "--room", "ubuntu", "--public", "--output", "json"];
    let child = cluster
        .stage
        .command(&[&start, more, &files].concat())
        .stdout(File::create(cluster.stage.path("import.out")).unwrap())
        .stderr(File::create(cluster.stage.path("import.err")).unwrap())
        .spawn()
        .unwrap();
    let mut child = KillOnDrop(child);
    let import = &mut child.0;
    signal(import.id(), "STOP");
    let (held, first) = kill_the_leader_during_the_import(cluster, import, &Value::Null);
    let (later, second) = kill_the_leader_during_the_import(cluster, import, &first);
    signal(import.id(), "CONT");
    assert_ne!(first["id"], second["id"], "another leader died: {first} {second}");
    eprintln!("killed: {} with {held} messages held, {} with {later}", first["id"], second["id"]);

    let ended = until("the import ends", IMPORT_PATIENCE, || import.try_wait().unwrap());
    assert_eq!(ended.code(), Some(0), "the import ends well");
    let after = cluster.all_are_there();
    for id in [&first["id"], &second["id"]].map(|id| usize::try_from(id.as_u64().unwrap()).unwrap()) {
        assert_ne!(before[id]["pid"], after[id]["pid"], "replica {id} was started again");
    }
    let liar = usize::try_from(LIAR).unwrap();
    assert_eq!(before[liar]["pid"], after[liar]["pid"], "the liar lived through it all");
    assert_eq!(after[liar]["behaviour"], "equivocate", "and lies still");
    serde_json::from_str(&fs::read_to_string(cluster.stage.path("import.out")).unwrap()).unwrap()
}

/// Checks that each line appears once, in order and under its nick, and that each nick has its own
/// key.
fn history_is_the_files(history: &[Value], lines: &[(String, String, u64)]) {
    let mut keys = BTreeMap::new();
    for (at, (message, (nick, logged_text, minute))) in history.iter().zip(lines).enumerate() {
        assert_eq!(message["index"].as_u64(), Some(at as u64), "no index is left out or taken twice");
        // A nick that looks like an earlier one gets a suffix.
        let author = message["author"].as_str().and_then(|name| name.split(" (log").next());
        assert_eq!((author, message["text"].as_str()), (Some(&**nick), Some(&**logged_text)));
        // The time is the one in the log.
        assert_eq!(message["said_us"].as_u64().map(|us| us / 60_000_000 % 1440), Some(*minute));
        let key = message["key"].as_str().unwrap();
        assert_eq!(*keys.entry(nick).or_insert(key), key, "{nick} has one key");
    }
    assert_eq!(history.len(), lines.len());
    assert_eq!(keys.values().collect::<BTreeSet<_>>().len(), keys.len(), "no two nicks share a key");
}

/// Waits until the honest replicas have executed the same blocks, and compares their states.
fn honest_digests_are_equal(cluster: &Demo) {
    let places = until("the honest replicas executed the same", PATIENCE, || {
        let all = cluster.replicas()?;
        let honest = HONEST.map(|id| all[id].clone());
        let are_there = honest.iter().all(|one| one["reachable"] == true);
        let is_same = honest.iter().all(|one| {
            one["state_digest_at"] == honest[0]["state_digest_at"]
                && one["executed"] == one["state_digest_at"]
        });
        (are_there && is_same).then_some(honest)
    });
    for one in &places {
        assert_eq!(one["state_digest"], places[0]["state_digest"], "{places:?}");
    }
    assert_eq!(places[0]["state_digest"].as_str().map(str::len), Some(64));
}

/// Checks that evidence against the liar verifies offline. Leadership rotates, so the liar
/// eventually leads, and is then caught.
fn liar_is_convicted(cluster: &Demo) {
    let mut rounds = 0;
    loop {
        let leader = cluster.some_leader();
        if is_caught(cluster) {
            break;
        }
        assert!(rounds < ROUNDS_MAX, "no proof after {rounds} leaders; now {leader}");
        if leader["id"] != LIAR {
            kill(&leader);
            // Together with the liar, that is one fault more than four replicas tolerate.
            cluster.all_are_there();
        }
        // The current leader has to propose a block, and the liar proposes two conflicting ones.
        cluster.done(&["chat", "send", "aside", &format!("round {rounds}")]);
        rounds += 1;
    }
    cluster.proof_holds_against(&LIAR.into());
}

/// Checks that the receipts of ten messages, from the first to the last, prove their exact text
/// with only the committee file.
fn ten_receipts_hold(cluster: &Demo, history: &[Value]) {
    for step in 0..10 {
        let message = &history[step * (history.len() - 1) / 9];
        let [sequence, position] = ["sequence", "position"].map(|field| message[field].to_string());
        cluster.json(&["receipt", "get", &sequence, &position, "-o", "receipt.json"]);
        let offline = ["receipt", "verify", "receipt.json", "--committee", "demo/committee.toml"];
        let verdict = cluster.stage.json(&offline);
        assert_eq!((&verdict["valid"], &verdict["applied"]), (&Value::Bool(true), &Value::Bool(true)));
        assert_eq!((&verdict["author"], &verdict["sequence"]), (&message["key"], &message["sequence"]));
        for field in ["room", "index", "text"] {
            assert_eq!(verdict["message"][field], message[field], "{verdict}");
        }
    }
}

/// Runs the whole scenario with these files.
fn import_and_judge(files: &[PathBuf], more: &[&str]) {
    let lines = lines_of(files);
    let nicks = lines.iter().map(|(nick, ..)| nick).collect::<BTreeSet<_>>().len();
    let _alone = ONE_CLUSTER.lock().unwrap_or_else(PoisonError::into_inner);
    let cluster = with_a_liar();
    cluster.register(&["bystander-of-the-import"]);
    cluster.done(&["chat", "create", "aside", "--public"]);
    let report = import_while_leaders_die(&cluster, files, more);
    eprintln!("{report}");
    let counts =
        ["messages", "committed", "nicks", "rejected", "skipped_lines"].map(|field| report[field].as_u64());
    let all = Some(lines.len() as u64);
    assert_eq!(counts, [all, all, Some(nicks as u64), Some(0), Some(0)], "{report}");

    // Check this first, because two lagging replicas could return an outdated history (R7).
    honest_digests_are_equal(&cluster);
    let history = history_of(&cluster, "ubuntu", lines.len());
    history_is_the_files(&history, &lines);
    ten_receipts_hold(&cluster, &history);
    liar_is_convicted(&cluster);
    honest_digests_are_equal(&cluster);
    assert_eq!(messages_held(&cluster, "ubuntu"), lines.len() as u64, "nothing was said again since");
}

// Faults: F-P01, F-L01
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn an_excerpt_is_imported_once_and_in_order_while_a_replica_lies_and_two_leaders_die() {
    let folder = copies_of_the_excerpt();
    // Small requests create many small blocks, which gives more chances to lose or reorder
    // messages.
    import_and_judge(&logs_in(folder.path()), &["--envelope", "10", "--in-flight", "16"]);
}

/// Imports the logs in the folder that `OUTVOTE_CHAT_LOGS` names, or else copies of the excerpt.
#[test]
#[ignore = "run `cargo xtask files`"]
fn a_whole_set_of_logs_is_imported() {
    let copies = copies_of_the_excerpt();
    let folder = std::env::var_os("OUTVOTE_CHAT_LOGS").map_or(copies.path().into(), PathBuf::from);
    import_and_judge(&logs_in(&folder), &[]);
}

fn copies_of_the_excerpt() -> tempfile::TempDir {
    let fixture = "../../apps/chat/terminal/tests/fixtures/ubuntu-2015-02-04.log";
    let fixture = fs::read(Path::new(env!("CARGO_MANIFEST_DIR")).join(fixture)).unwrap();
    let folder = tempfile::tempdir().unwrap();
    for copy in 0..COPIES {
        // The same text on another day is a different message.
        let path = folder.path().join(format!("2015-{:02}-{:02}.log", copy / 28 + 1, copy % 28 + 1));
        fs::write(path, &fixture).unwrap();
    }
    folder
}

fn logs_in(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path().canonicalize().unwrap());
    let mut files: Vec<PathBuf> =
        entries.filter(|path| path.extension().is_some_and(|extension| extension == "log")).collect();
    files.sort();
    files
}
