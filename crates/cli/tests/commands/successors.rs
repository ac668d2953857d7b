//! A chat continues in a successor after it has lost its quorum. The commands come from the manual.

use crate::PROGRAM;
use crate::door::{chat, known_owner_link};
use crate::gather::{Machine, answer, token_on};
use crate::own_machines::{done, texts};
use outvote::NodeDir;
use outvote_chat_client::{ChatClient, Event, Events, Remedy};
use outvote_node::StoppedReplica;
use outvote_node::joining::{JoinToken, TokenKind};
use outvote_replica::Record;
use outvote_storage::{DataDir, Log, LogOptions};
use outvote_testkit::{PATIENCE, Running, Stage, Terminal, free_ports, until, until_is};
use outvote_types::{BoundedVec, Certificate, Phase, Sequence, encode};
use outvote_wal::{Executed, ReplicaLog};
use serde_json::Value;
use std::fs;

const MANUAL: &str = include_str!("../../../../docs/recovery.md");
const ADA: &str = "net/replica-0";
const BEN: &str = "net/replica-1";
const BYZANTINE: &str = "The cluster is byzantine: 4 replicas";

/// Returns the arguments of the manual's command for `who`, with its placeholders filled in.
fn manual<'a>(who: &str, values: &[(&str, &'a str)]) -> Vec<&'a str> {
    let line = MANUAL.lines().find_map(|line| line.strip_prefix(who)?.strip_prefix("$ outvote ")).unwrap();
    let fill = |word| values.iter().find(|(name, _)| *name == word).map_or(word, |(_, value)| *value);
    line.split(' ').map(fill).collect()
}

fn invite(stage: &Stage, home: &str, room: &str) -> String {
    chat(stage, home, &["invite", room, "--people", "5"]).lines().next().unwrap().into()
}

/// Starts a chat in which Ada owns a machine, and the guest Gus an encrypted room with Hal in it.
fn start_chat(stage: &Stage) -> [Running; 4] {
    let port = free_ports();
    done(stage, &["testnet", "-o", "net", "--starting-port", &port.to_string()]);
    let replicas = [0, 1, 2, 3].map(|id| Running::start(stage, &format!("net/replica-{id}")));
    replicas.iter().for_each(|replica| drop(replica.says(&["serves"])));
    let own = known_owner_link(stage, "net/replica-0", port);
    stage.done(&["join", &own, "--as", "ada", "--home", ADA]);
    let link = invite(stage, ADA, "lobby");
    for guest in ["gus", "hal"] {
        stage.done(&["join", &link, "--as", guest, "--home", guest]);
    }
    chat(stage, "gus", &["create", "hut"]);
    chat(stage, "gus", &["invite", "hut", "hal"]);
    chat(stage, "gus", &["send", "hut", "first"]);
    replicas
}

/// Posts a file that is large enough to be a blob. Returns its message's index, and its contents.
fn send_file(stage: &Stage, text: &str) -> (String, Vec<u8>) {
    let bytes: Vec<u8> = (0..1_100_000_u32).map(|at| (at % 251) as u8).collect();
    fs::write(stage.path("file.bin"), &bytes).unwrap();
    let sent = stage.json(&["chat", "send", "hut", text, "--file", "file.bin", "--home", "gus"]);
    (sent["index"].to_string(), bytes)
}

fn check_file(stage: &Stage, (index, bytes): &(String, Vec<u8>)) {
    stage.done(&["chat", "fetch", "hut", index, "-o", "fetched", "--home", "gus"]);
    assert!(fs::read(stage.path("fetched")).unwrap() == *bytes);
}

/// Waits until `count` replicas have executed the same blocks, and have all blobs.
fn until_level(stage: &Stage, count: usize) {
    until("the running replicas are level", PATIENCE, || {
        let status: Value =
            serde_json::from_str(&stage.run(&["status", "--home", BEN, "--output", "json"]).out).ok()?;
        let replicas = status["replicas"].as_array()?;
        let last = replicas.iter().filter_map(|one| one["executed"].as_u64()).max();
        let is_level = |one: &&Value| one["reachable"] == true && one["executed"].as_u64() == last;
        (replicas.iter().filter(is_level).count() == count).then_some(())
    });
    let blobs = |id: usize| {
        fs::read_dir(stage.path(&format!("net/replica-{id}/data/blobs"))).map_or(0, Iterator::count)
    };
    until("Ben has the file", PATIENCE, || (blobs(1) >= blobs(2).max(blobs(3))).then_some(()));
}

pub(crate) fn open_stopped(stage: &Stage, home: &str) -> StoppedReplica {
    StoppedReplica::open(&NodeDir::new(stage.path(home)), Box::new(outvote_chat::Chat)).unwrap()
}

/// Leaves a replica with only these records of its log, and without its state.
pub(crate) fn edit_log(home: &NodeDir, is_kept: impl Fn(&Record) -> bool) {
    let data = DataDir::open(home.root()).unwrap();
    let key = home.keys().unwrap().consensus.public_key();
    let open = || Log::open(data.log_disk().unwrap(), key.0, LogOptions::default()).unwrap().0;
    let genesis =
        Executed { sequence: Sequence(0), id: home.lineage().unwrap().first().genesis_id(), header: None };
    let mut records = ReplicaLog::recover(open(), genesis.clone()).unwrap().1.records;
    records.retain(is_kept);
    fs::remove_dir_all(data.log_path(0)).and_then(|()| fs::remove_file(data.state_path())).unwrap();
    let promise =
        records.iter().find_map(|record| if let Record::Promise(it) = record { Some(it) } else { None });
    open().init_voting_state(&encode(promise.unwrap())).unwrap();
    let mut log = ReplicaLog::recover(open(), genesis).unwrap().0;
    records.iter().for_each(|record| log.append(record).unwrap());
    log.sync().unwrap();
}

/// H36: afterwards, the last confirmed message exists only in Ben's lock.
fn check_that_a_lock_is_executed_only_on_a_copy(stage: &Stage) {
    let confirmed = open_stopped(stage, BEN).executed().0;
    let (blocks, _) = open_stopped(stage, BEN).page_from(Sequence(1), 256).unwrap();
    let last_write = blocks.iter().rfind(|block| !block.batches.is_empty()).unwrap().header.body.sequence;
    // Ben has voted for the last write, but has not seen it commit.
    edit_log(
        &NodeDir::new(stage.path(BEN)),
        |record| !matches!(record, Record::Certificate(it) if it.phase == Phase::Commit && it.sequence >= last_write),
    );
    let copy = open_stopped(stage, BEN).into_locked_copy(&stage.path("copy"), Box::new(outvote_chat::Chat));
    assert!(copy.unwrap().executed().0 >= confirmed);
    assert!(open_stopped(stage, BEN).executed().0 < last_write);
}

// H36
fn check_that_forged_blocks_change_nothing(stage: &Stage) {
    let mut behind = open_stopped(stage, ADA);
    let ahead = open_stopped(stage, BEN);
    let before = behind.executed();
    let (blocks, commit) = ahead.page_from(before.0.next(), 256).unwrap();
    let commit = commit.unwrap();
    let few = BoundedVec::truncated(commit.votes[..2].to_vec());
    let mut emptied = blocks.clone();
    emptied.iter_mut().for_each(|block| block.batches = BoundedVec::default());
    for (blocks, commit) in [
        (blocks.clone(), Certificate { votes: few, ..commit.clone() }),
        (blocks.clone(), Certificate { phase: Phase::Prepare, ..commit.clone() }),
        (blocks[1..].to_vec(), commit.clone()),
        (emptied, commit),
    ] {
        behind.extend(blocks, commit).unwrap();
        assert_eq!(behind.executed(), before);
        assert!(behind.locked_blocks().is_none());
    }
}

// H35, H36, H37, H38, H39
// Faults: F-O12
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn two_survivors_continue_with_the_longer_history_and_a_guest_follows_only_after_agreeing() {
    let stage = Stage::new(PROGRAM);
    let terminal = |arguments: &[&str]| Terminal::start(&stage, Some((100, 400)), arguments);
    let [ada, ben, lost @ ..] = start_chat(&stage);
    until_level(&stage, 4);
    ada.stop();
    let rival = stage.run(&["restore", "--successor", "--home", ADA]);
    assert!(rival.code == 2 && rival.err.contains("needs no successor"), "{rival:?}");
    chat(&stage, "gus", &["send", "hut", "Ada has missed this"]);
    let file = send_file(&stage, "and this");
    let written = texts(&stage, "hut", "gus");
    until_level(&stage, 3);
    drop(lost);
    ben.stop();
    check_that_forged_blocks_change_nothing(&stage);
    check_that_a_lock_is_executed_only_on_a_copy(&stage);
    let unchosen = stage.run(&["restore", "--yes", "--home", ADA]);
    assert!(unchosen.code == 2 && unchosen.err.contains("pass --successor"), "{unchosen:?}");

    let found = || {
        let at_ada = terminal(&[manual("survivor", &[]), vec!["--home", ADA]].concat());
        answer(&at_ada, "starts a successor? [y/N]", "y");
        (token_on(&at_ada), at_ada)
    };
    let (token, _) = found();
    let (again, at_ada) = found();
    assert_eq!(JoinToken::parse(&token).unwrap().kind, TokenKind::Meeting);
    assert_eq!(again, token, "the token outlives a killed command");
    crate::clocks::check_that_gather_compares_the_clocks(&stage, &token);
    let [at_cy, at_dee] = ["cy", "dee"].map(|name| Machine::new(&stage, name).gather(&[&token]));
    let at_ben = terminal(&[manual("other-survivor", &[("TOKEN", &token)]), vec!["--home", BEN]].concat());
    answer(&at_ben, "gone for good? [y/N]", "y");
    at_ada.until_screen("all three have come, and Ben's blocks", |screen| {
        let last = screen.lines().rfind(|line| line.starts_with("Here: "));
        last.is_some_and(|line| line.matches(", ").count() == 2 && !line.contains("says that"))
    });
    at_ada.type_in("\n");
    answer(&at_ada, "Start the successor without them? [y/N]", "y");
    at_ada.until_shown("these machines were not heard: replica 2, replica 3.");
    let everybody = [&at_ada, &at_ben, &at_cy, &at_dee];
    for terminal in everybody {
        terminal.until_shown("The history is certain up to block");
        answer(terminal, "read out exactly these codes? [y/n]", "y");
    }
    everybody.iter().for_each(|terminal| drop(terminal.until_shown(BYZANTINE)));
    at_ben.until_shown("The old replica is retired");
    for shown in everybody.map(Terminal::shown) {
        assert!(!shown.contains("state.redb") && !shown.contains("the successor lacks"), "{shown}");
    }
    assert!(!at_ada.shown().contains("/#"), "Ada still owns her machine, and needs no link");

    let link = invite(&stage, ADA, "lobby");
    let before = fs::read(stage.path("gus/committee.toml")).unwrap();
    let join = [manual("guest", &[("LINK", &link)]), vec!["--home", "gus"]].concat();
    let refused = stage.run(&join);
    assert!(refused.code != 0 && refused.err.contains("--accept-successor"), "{refused:?}");
    assert!(!refused.err.contains("has seen block"), "{refused:?}");
    assert_ne!(stage.run(&["committee", "fetch", "--home", "gus"]).code, 0);
    assert_eq!(fs::read(stage.path("gus/committee.toml")).unwrap(), before);
    let mut at_gus = terminal(&join);
    answer(&at_gus, "Continue with these machines? [y/N]", "y");
    answer(&at_gus, "Have you saved it? [y/N]", "y");
    assert_eq!(at_gus.ended(), Some(0), "{}", at_gus.shown());
    assert_eq!(texts(&stage, "hut", "gus"), written);
    check_file(&stage, &file);
    chat(&stage, "gus", &["send", "hut", "still here"]);
    done(&stage, &["join", &link, "--accept-successor", "--home", "hal"]);
    until_is(&true, || texts(&stage, "hut", "hal").contains(&"still here".into()));
}

async fn until_message(events: &mut Events, text: &str) {
    let reading = async {
        while !matches!(events.next().await, Some(Ok(Event::Message(message))) if message.text() == text) {}
    };
    tokio::time::timeout(PATIENCE, reading).await.unwrap();
}

// H35, H36, H39, H40
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn a_chat_returns_from_backups_and_clients_keep_what_they_knew() {
    let stage = Stage::new(PROGRAM);
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let replicas = start_chat(&stage);
    let bot =
        runtime.block_on(ChatClient::open_or_join(stage.path("bot"), &invite(&stage, ADA, "lobby"), "bot"));
    stage.done(&["join", &invite(&stage, ADA, "lobby"), "--as", "ben", "--home", BEN]);
    let file = send_file(&stage, "a file");
    until_level(&stage, 4);
    done(&stage, &["backup", "adas-backup", "--home", ADA]);
    chat(&stage, "gus", &["send", "hut", "only in Ben's backup"]);
    let written = texts(&stage, "hut", "gus");
    until_level(&stage, 4);
    done(&stage, &["backup", "bens-backup", "--home", BEN]);
    chat(&stage, "gus", &["remove", "hut", "hal"]);
    for (room, text) in [("hut", "lost"), ("lobby", "lost"), ("lobby", "lost too")] {
        chat(&stage, "gus", &["send", room, text]);
    }
    runtime.block_on(async { until_message(&mut bot.unwrap().events(), "lost too").await });
    let own = stage.json(&["gather", "--print-code", "--home", ADA]);
    drop(replicas);
    fs::remove_dir_all(stage.path("net")).unwrap();

    let machines = ["ben", "cy", "dee"].map(|name| Machine::new(&stage, name));
    for machine in &machines {
        done(&stage, &machine.arguments(&["--print-code"]));
    }
    let codes =
        format!("{},{}", own["code"].as_str().unwrap(), machines.each_ref().map(Machine::code).join(","));
    let script = ["--successor", "--expect", &codes];
    let run = |arguments: &[&str]| Terminal::start(&stage, Some((100, 400)), &[arguments, &script].concat());
    let at_ada = run(&[manual("new-machine", &[("BACKUP", "adas-backup")]), vec!["--home", "ada"]].concat());
    let token = &*token_on(&at_ada);
    let with_backup = manual("other-new-machine", &[("TOKEN", token), ("BACKUP", "bens-backup")]);
    let [ben, cy, dee] = &machines;
    let others = [ben.arguments(&with_backup[1..]), cy.arguments(&[token]), dee.arguments(&[token])];
    let others = others.map(|arguments| run(&arguments));
    others.iter().chain([&at_ada]).for_each(|terminal| drop(terminal.until_shown(BYZANTINE)));

    let link = invite(&stage, "ada", "lobby");
    let agreed = stage.run(&["join", &link, "--accept-successor", "--home", "gus"]);
    assert!(agreed.code == 0 && agreed.err.contains("This device has seen block"), "{agreed:?}");
    assert_eq!(texts(&stage, "hut", "gus"), written);
    check_file(&stage, &file);
    let refused = stage.run(&["chat", "send", "hut", "not for Hal", "--home", "gus"]);
    assert!(refused.code != 0 && refused.err.contains("hal is back in this room"), "{refused:?}");
    chat(&stage, "gus", &["remove", "hut", "hal"]);
    chat(&stage, "gus", &["send", "hut", "Hal is out again"]);
    chat(&stage, "gus", &["send", "lobby", "in place of a lost message"]);
    until_is(&["in place of a lost message"], || texts(&stage, "lobby", "gus"));
    chat(&stage, "ben", &["--as", "ben", "send", "lobby", "my keys came from my backup"]);

    runtime.block_on(async {
        let open = || ChatClient::open_or_join(stage.path("bot"), &link, "bot");
        assert!(matches!(open().await.unwrap_err().remedy(), Some(Remedy::AcceptSuccessor)));
        ChatClient::accept_successor(stage.path("bot"), &link).await.unwrap();
        until_message(&mut open().await.unwrap().events(), "in place of a lost message").await;
    });
}
