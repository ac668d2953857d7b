//! Tests the operator commands that replace a dead replica, in a cluster whose data an earlier
//! release wrote.

use crate::PROGRAM;
use crate::released::{second_release, unpacked, wait_for_newest_rules};
use outvote_testkit::{
    Demo, Ended, PATIENCE, Running, Stage, all_reach_each_other, copy_all, free_ports, until, wait_for_quorum,
};
use serde_json::{Value, json};
use std::fs::{self, File};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::{Duration, SystemTime};

/// The new machine's home. Its number is not its place.
const NEW: &str = "demo/replica-4";

/// Runs a line, which must end with this code and say all of these.
fn says(stage: &Stage, line: &str, code: i32, words: &[&str]) -> Ended {
    let done = stage.run(&line.split(' ').collect::<Vec<_>>());
    assert_eq!(done.code, code, "{line}: {done:?}");
    for word in words {
        assert!(done.out.contains(word) || done.err.contains(word), "{line} lacks {word:?}: {done:?}");
    }
    done
}

/// Waits until a command that only reads reports this state of the cluster.
fn comes_to_say(stage: &Stage, line: &str, codes: &[i32], words: &[&str]) {
    until(&format!("{line} says {words:?}"), PATIENCE, || {
        let done = stage.run(&line.split(' ').collect::<Vec<_>>());
        let has = |word: &&str| done.out.contains(word) || done.err.contains(word);
        (codes.contains(&done.code) && words.iter().all(has)).then_some(())
    });
}

fn json(stage: &Stage, line: &str) -> Value {
    stage.json(&line.split(' ').collect::<Vec<_>>())
}

fn until_status(stage: &Stage, what: &str, holds: impl Fn(&Value) -> bool) -> Value {
    until(what, PATIENCE, || Some(json(stage, "status --home demo")).filter(&holds))
}

/// A folder with nothing but the first committee's file, which came so many days ago.
fn with_first_file(stage: &Stage, name: &str, days: u64) {
    let path = stage.path(name).join("committee.toml");
    fs::create_dir(stage.path(name)).unwrap();
    fs::copy(stage.path("demo/committee.toml"), &path).unwrap();
    let then = SystemTime::now() - Duration::from_secs(days * 86_400);
    File::options().write(true).open(path).unwrap().set_modified(then).unwrap();
}

/// Ada writes from her laptop until the other end is dropped; what she was told is agreed.
fn write(stage: &Stage, going_on: &Receiver<()>) -> Vec<String> {
    let mut sent = Vec::new();
    while going_on.recv_timeout(Duration::from_millis(200)) == Err(RecvTimeoutError::Timeout) {
        let text = format!("meanwhile {}", sent.len());
        let done = stage.run(&["chat", "send", "lobby", &text, "--as", "ada", "--home", "laptop"]);
        assert_eq!(done.code, 0, "{done:?}");
        sent.push(text);
    }
    sent
}

// Faults: F-O05
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn a_dead_replica_is_replaced_while_users_write() {
    let mut demo = Demo::start_in(unpacked(&second_release(), "demo"), &[]);
    wait_for_newest_rules(&demo);
    demo.done(&["chat", "send", "lobby", "first", "--as", "ben", "--receipt", "first.json"]);
    // Replica 2 of that release was caught, and has lost its vote. Now it loses its disk.
    demo.proof_holds_against(&json!(2));
    assert_eq!(demo.stop(), Some(0));
    let stage = &demo.stage;
    let mut running: Vec<_> = (0..4).map(|id| Running::start(stage, &format!("demo/replica-{id}"))).collect();
    all_reach_each_other(stage, "demo");
    for (name, days) in [("laptop", 0), ("summer", 179), ("attic", 181)] {
        with_first_file(stage, name, days);
    }
    copy_all(&stage.path("demo/client"), &stage.path("laptop/client"));
    // Without a change an old folder is as good as any.
    says(stage, "chat rooms --home attic", 0, &["lobby"]);
    a_yes_is_taken_back(stage);

    let sent = std::thread::scope(|scope| {
        let (going_on, end) = channel();
        let writer = scope.spawn(move || write(stage, &end));
        drop(running.remove(2));
        fs::remove_dir_all(stage.path("demo/replica-2")).unwrap();
        the_loss_is_told(stage);
        running.push(replace(stage));
        drop(going_on);
        writer.join().unwrap()
    });
    assert!(!sent.is_empty());
    others_find_the_way(stage);

    // The new machine's vote is the third.
    drop(running.remove(0));
    stage.done(&["chat", "register", "eve", "--home", NEW]);
    says(stage, "chat send lobby last --as ada --home laptop --receipt last.json", 0, &[]);
    assert!(stage.path("laptop/client/committee.toml").is_file(), "what a command has learned is kept");
    let history = json(stage, "chat history lobby --limit 1000 --home laptop");
    let texts =
        history["messages"].as_array().unwrap().iter().map(|one| one["text"].as_str().unwrap_or_default());
    assert_eq!(texts.filter(|text| text.starts_with("meanwhile ")).collect::<Vec<_>>(), sent);
    for (receipt, file) in
        [("first", "demo"), ("first", "last.toml"), ("last", "demo"), ("last", "last.toml")]
    {
        assert_eq!(json(stage, &format!("receipt verify {receipt}.json --committee {file}"))["valid"], true);
    }

    the_evidence_is_kept_and_does_not_accuse_the_new_replica(stage);

    let status = until_status(stage, "three are level", |status| {
        let executed = [1, 2, 3].map(|id: usize| status["replicas"][id]["executed"].as_u64());
        executed[0] > Some(0) && executed == [executed[0]; 3]
    });
    running.into_iter().for_each(Running::stop);
    says(stage, "snapshot save --home demo -o later.snapshot", 0, &["of 4 replicas"]);
    says(stage, "snapshot verify later.snapshot", 0, &[status["committee"].as_str().unwrap()]);
}

fn the_evidence_is_kept_and_does_not_accuse_the_new_replica(stage: &Stage) {
    let verdict = ["replica 2", "numbered then", "no longer a member"];
    says(stage, "evidence verify proof.json --committee last.toml", 0, &verdict);
    comes_to_say(stage, "evidence list --home laptop", &[0], &["a former member", "epoch 0"]);
    assert_eq!(json(stage, "status --home laptop")["evidence"], json!([]));
}

/// What is refused or not confirmed leaves nothing open, and neither does what was withdrawn.
fn a_yes_is_taken_back(stage: &Stage) {
    says(stage, "committee remove 3 --home demo", 2, &["--home demo/replica-0"]);
    says(stage, "committee remove 4 --home demo/replica-0", 2, &["numbered 0 to 3"]);
    says(stage, "committee remove 3 --home demo/replica-0", 2, &["at least 4"]);
    let unasked = ["replica 3", "renumbered to replica 1", "tolerates no liars", "--yes"];
    says(stage, "committee remove 1 --mode federated --home demo/replica-0", 2, &unasked);
    comes_to_say(stage, "committee show --home demo", &[0], &["No membership change is open"]);
    let change = json(stage, "committee set-mode federated --yes --home demo/replica-0");
    assert_eq!([&change["before"]["f"], &change["after"]["f"]], [1, 0]);
    let id = change["id"].as_str().unwrap();
    says(
        stage,
        "committee set-mode federated --yes --home demo/replica-1",
        2,
        &["already been proposed", &id[..8]],
    );
    says(stage, &format!("committee withdraw {id} --yes --home demo/replica-1"), 2, &["has not approved"]);
    says(stage, &format!("committee withdraw {id} --yes --home demo/replica-0"), 0, &["is withdrawn"]);
    until_status(stage, "nothing is open", |status| status["changes"] == json!([]));
}

fn the_loss_is_told(stage: &Stage) {
    until_status(stage, "it is missed", |status| status["replicas"][2]["away_since_us"].is_u64());
    let words = ["has been offline for", "if one more replica fails", "outvote committee replace 2 "];
    for (line, code) in [("status --home demo", 0), ("doctor --home demo", 1)] {
        comes_to_say(stage, line, &[code], &words);
    }
}

/// Three say yes before the new machine runs, so the change has to wait for it.
fn replace(stage: &Stage) -> Running {
    let port = free_ports();
    let init =
        format!("init --home {NEW} --address 127.0.0.1:{} --http 127.0.0.1:{port} --output json", port + 100);
    fs::write(stage.path("eve.json"), says(stage, &init, 0, &[]).out).unwrap();
    fs::copy(stage.path("demo/committee.toml"), stage.path(NEW).join("config/committee.toml")).unwrap();
    let new = Running::start(stage, NEW);
    new.says(&["not a member yet"]);
    let code = new.says(&["Tell each approving operator this code"]).rsplit(' ').next().unwrap().to_string();
    new.stop();
    says(stage, "committee add eve.json --home demo/replica-0", 2, &["replace it first"]);
    let picture = ["leaves:  replica 2", "eve's machine", &code, "3 votes decide", "destroy its disk"];
    let proposed = says(stage, "committee replace 2 eve.json --yes --home demo/replica-0", 0, &picture).out;
    let id = proposed.trim().rsplit(' ').next().unwrap();
    says(stage, &format!("committee approve {id} --yes --home {NEW}"), 2, &["not a member"]);
    comes_to_say(stage, "committee show --home demo", &[0], &[id, &code, "1 of the 3"]);
    for (member, result) in [(1, "2 of the 3"), (3, "is approved")] {
        let line = format!("committee approve {id} --yes --home demo/replica-{member}");
        assert!(says(stage, &line, 0, &picture).out.contains(result));
    }
    comes_to_say(
        stage,
        "status --home demo",
        &[0],
        &["Approved by replica 0", "does not answer at", &code, "what to do"],
    );
    let new = Running::start(stage, NEW);
    new.says(&["This machine is now replica 2"]);
    assert!(!["certificate", "NTP"].iter().any(|word| new.said().contains(word)), "{}", new.said());
    until_status(stage, "all have entered", |status| {
        status["epoch"] == 1 && status["entered"] == json!([0, 1, 2, 3])
    });
    new
}

fn others_find_the_way(stage: &Stage) {
    comes_to_say(stage, "status --home summer", &[0], &["eve"]);
    assert!(stage.path("summer/client/committee.toml").is_file());
    // Disks and clocks of a busy machine may be findings.
    let words = ["replica 2 in a committee of 4", "4 of 4 replicas"];
    comes_to_say(stage, &format!("doctor --home {NEW}"), &[0, 1], &words);
    // H23
    for line in ["status", "chat rooms", "committee fetch"] {
        comes_to_say(stage, &format!("{line} --home attic"), &[2], &["180 days", "fetch --committee NAME"]);
    }
    let shown = json(stage, "committee show --home demo/replica-1");
    let [name, cluster] = ["committee", "cluster"].map(|field| shown[field].as_str().unwrap());
    says(
        stage,
        &format!("committee fetch --home attic --committee {cluster}"),
        1,
        &["does not match --committee"],
    );
    comes_to_say(stage, &format!("committee fetch --home attic --committee {name}"), &[0], &["epoch 1"]);
    says(stage, "chat rooms --home attic", 0, &["lobby"]);
    comes_to_say(stage, "committee fetch --home attic -o eve.json", &[2], &["exists"]);
    comes_to_say(stage, "committee fetch --home attic -o last.toml", &[0], &[name]);
    // H25
    let taken = shown["members"][1]["address"].as_str().unwrap();
    says(
        stage,
        &format!("committee set-address {taken} --home demo/replica-0"),
        2,
        &["the address of replica 1"],
    );
    let address = shown["members"][0]["address"].as_str().unwrap().replace("127.0.0.1", "localhost");
    says(stage, &format!("committee set-address {address} --home demo/replica-0"), 0, &[]);
    until("the others have it", PATIENCE, || {
        (json(stage, "committee show --home demo/replica-1")["members"][0]["address"] == address)
            .then_some(())
    });
}

/// Saves `first.snapshot` from a single replica `old`, on which `ada` has registered.
fn save_first_snapshot(stage: &Stage, port: u16) {
    let size = format!("--mode federated -n 1 --starting-port {port}");
    says(stage, &format!("testnet -o old {size}"), 0, &[]);
    let old = Running::start(stage, "old/replica-0");
    wait_for_quorum(stage, "old");
    stage.done(&["chat", "register", "ada", "--home", "old/replica-0"]);
    old.stop();
    says(stage, "snapshot save --home old -o first.snapshot", 0, &[]);
}

// H6
#[test]
#[ignore = "slow"]
fn a_change_waits_for_a_member_that_lacks_the_first_state() {
    let stage = &Stage::new(PROGRAM);
    let port = free_ports();
    save_first_snapshot(stage, port);
    let create = format!("testnet -o net --from first.snapshot --mode federated --starting-port {port}");
    says(stage, &create, 0, &[]);
    let database = stage.path("net/replica-2/data/state.redb");
    fs::remove_file(&database).unwrap();
    fs::write(stage.path("net/replica-2/config/download-state"), "").unwrap();
    let [_stays, _leaves, lost] = [0, 1, 2].map(|id| Running::start(stage, &format!("net/replica-{id}")));
    lost.says(&["lacks the snapshot from which its cluster started"]);

    let proposed = json(stage, "committee remove 1 --yes --home net/replica-0");
    let id = proposed["id"].as_str().unwrap();
    comes_to_say(stage, "committee show --home net/replica-1", &[0], &[&id[..8]]);
    says(stage, &format!("committee approve {id} --yes --home net/replica-1"), 0, &[]);
    for replica in [2, 1, 0] {
        let line = format!("committee show --home net/replica-{replica}");
        comes_to_say(stage, &line, &[0], &["behind or unable to vote: replica 2)"]);
    }

    lost.stop();
    fs::remove_file(&database).unwrap();
    says(stage, "snapshot restore first.snapshot --home net/replica-2", 0, &[]);
    let restored = Running::start(stage, "net/replica-2");
    // The change can take effect before the replica first prints its number.
    until("the replica has its new number", PATIENCE, || {
        ["is now replica 1", "replica 1 serves"]
            .iter()
            .any(|line| restored.said().contains(line))
            .then_some(())
    });
    stage.done(&["chat", "register", "ben", "--home", "net/replica-0"]);
}

/// A single replica `net` that began from a snapshot, and a running new machine `eve`.
fn cluster_from_snapshot_with_newcomer(stage: &Stage) -> [Running; 2] {
    let port = free_ports();
    save_first_snapshot(stage, port);
    let size = format!("--mode federated -n 1 --starting-port {port}");
    says(stage, &format!("testnet -o net --from first.snapshot {size}"), 0, &[]);
    copy_all(&stage.path("old/replica-0/client"), &stage.path("net/replica-0/client"));
    let init = format!("init --home eve --address 127.0.0.1:{} --http 127.0.0.1:{}", port + 101, port + 1);
    fs::write(stage.path("eve.json"), json(stage, &init).to_string()).unwrap();
    fs::create_dir(stage.path("away")).unwrap();
    for copy in ["eve/config/committee.toml", "away/committee.toml"] {
        fs::copy(stage.path("net/committee.toml"), stage.path(copy)).unwrap();
    }
    ["net/replica-0", "eve"].map(|home| Running::start(stage, home))
}

#[test]
#[ignore = "slow"]
fn the_advice_during_a_replacement_is_correct_and_can_be_followed() {
    let stage = &Stage::new(PROGRAM);
    let [old, new] = cluster_from_snapshot_with_newcomer(stage);
    let ada = "--home net/replica-0";
    wait_for_quorum(stage, "net");
    stage.done(&["chat", "rooms", "--home", "net/replica-0"]);
    let id_of =
        |done: Ended| serde_json::from_str::<Value>(&done.out).unwrap()["id"].as_str().unwrap().to_owned();
    let other = id_of(says(
        stage,
        &format!("committee add eve.json --yes --output json {ada}"),
        0,
        &["snapshot restore"],
    ));
    comes_to_say(
        stage,
        "doctor --home eve",
        &[1],
        &["an open change adds it", "began from a snapshot", "snapshot restore"],
    );
    says(stage, &format!("committee withdraw {other} --yes {ada}"), 0, &[]);

    // This change never gets the consent of its new machine, which is not started.
    let port = free_ports();
    let init = format!("init --home fay --address 127.0.0.1:{} --http 127.0.0.1:{port}", port + 100);
    fs::write(stage.path("fay.json"), json(stage, &init).to_string()).unwrap();
    let dropped = id_of(says(
        stage,
        &format!("committee add fay.json --yes --output json {ada}"),
        0,
        &["does not respond"],
    ));
    comes_to_say(stage, "status --home net", &[0], &[&dropped[..8]]);
    let warnings = ["cancels the other", "uses the web app", "client/"];
    let taken =
        id_of(says(stage, &format!("committee replace 0 eve.json --yes --output json {ada}"), 0, &warnings));

    new.stop();
    fs::remove_file(stage.path("eve/data/state.redb")).unwrap();
    says(stage, "snapshot restore first.snapshot --home eve", 0, &[]);
    let new = Running::start(stage, "eve");
    new.says(&["This machine is now replica 0"]);
    says(stage, &format!("committee approve {taken} --yes --home eve"), 2, &["has already taken effect"]);
    says(
        stage,
        &format!("committee approve {dropped} --yes --home eve"),
        2,
        &["another change", "propose it again"],
    );

    let advice = ["Keep its directory", "chat keys of ada", "outvote chat devices add", "backup"];
    old.says(&advice);
    old.says(&["consensus key file was deleted", "backup"]);
    old.stop();
    comes_to_say(stage, &format!("doctor {ada}"), &[0, 1], &advice);
    says(stage, &format!("chat create attic --public {ada}"), 0, &[]);

    for (line, code) in
        [("status --home away", 0), ("doctor --home away", 1), ("committee show --home away", 0)]
    {
        says(stage, line, code, &["outvote committee fetch --from"]);
    }
    let shown = json(stage, "committee show --home eve");
    let address = shown["members"][0]["address"].as_str().unwrap();
    says(stage, &format!("committee fetch --from {address} --home away"), 0, &["epoch 1"]);
}

#[test]
#[ignore = "slow"]
fn a_member_that_lacks_the_previous_epoch_is_reported_as_syncing_instead_of_offline() {
    let stage = &Stage::new(PROGRAM);
    let port = free_ports();
    says(stage, &format!("testnet -o net --mode federated -n 1 --starting-port {port}"), 0, &[]);
    let init = format!("init --home eve --address 127.0.0.1:{} --http 127.0.0.1:{}", port + 101, port + 1);
    fs::write(stage.path("eve.json"), json(stage, &init).to_string()).unwrap();
    fs::copy(stage.path("net/committee.toml"), stage.path("eve/config/committee.toml")).unwrap();
    copy_all(&stage.path("eve"), &stage.path("empty"));

    let [old, new] = ["net/replica-0", "eve"].map(|home| Running::start(stage, home));
    wait_for_quorum(stage, "net");
    stage.done(&["chat", "register", "ada", "--home", "net/replica-0"]);
    says(stage, "committee add eve.json --yes --home net/replica-0", 0, &[]);
    new.says(&["This machine is now replica 1"]);
    drop((old, new));

    // This copy of the new member knows of the change, but has no blocks and nobody to ask.
    fs::copy(stage.path("eve/data/committee.toml"), stage.path("empty/data/committee.toml")).unwrap();
    let _behind = Running::start(stage, "empty");
    comes_to_say(
        stage,
        "status --home empty",
        &[0],
        &["1   syncing", "only 0 of 2 replicas respond and can vote"],
    );
    comes_to_say(stage, "doctor --home empty", &[1], &["missed a membership change", "former members"]);

    let _old = Running::start(stage, "net/replica-0");
    until("the new member has caught up", PATIENCE, || {
        (json(stage, "status --home empty")["entered"] == json!([0, 1])).then_some(())
    });
}
