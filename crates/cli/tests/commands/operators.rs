//! Tests operational problems: core dumps, a directory on tmpfs, a one-way firewall, an unread log,
//! and an early Ctrl-C.

use crate::PROGRAM;
use crate::disk_faults::start_traced;
use outvote_testkit::{
    Demo, PATIENCE, Running, Stage, all_reach_each_other, can_trace, cannot_be_done_here, chat_goes_on,
    copy_all, signal, symlink, time_of, until,
};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::io::{Read as _, Write as _};
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
#[cfg(unix)]
use std::os::unix::process::ExitStatusExt as _;
use std::process::{Command, Stdio};

/// More than a pipe takes in that nobody reads.
const PIPE_BYTES: u64 = 64 * 1024;

/// A shell that allows core files and then becomes this.
#[cfg(unix)]
fn with_core_files(script: &str, folder: &std::path::Path) -> Command {
    let mut command = Command::new("sh");
    command.args(["-c", &format!("ulimit -c \"$(ulimit -H -c)\" && {script}")]).current_dir(folder);
    command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
    command
}

// Faults: F-W14
#[cfg(unix)]
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a host with Linux")]
fn a_replica_that_is_killed_leaves_no_core_file_with_its_keys() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let program = PROGRAM;
    let script = format!("exec {program} start --with-parent --home net/replica-0");
    let mut replica = with_core_files(&script, stage.folder.path()).spawn().unwrap();
    let limits = format!("/proc/{}/limits", replica.id());
    let pid = replica.id().to_string();
    let lock = stage.path("net/replica-0/data/PID");
    until("the shell has become the replica, and that has taken its home", PATIENCE, || {
        fs::read_to_string(&lock).ok().filter(|holder| holder.trim() == pid)
    });
    // Only now: what was read before may be from before it said that it wants no core file.
    let limits = fs::read_to_string(&limits).unwrap();
    let limit = limits.lines().find(|line| line.starts_with("Max core file size")).unwrap();
    let limit: Vec<&str> = limit.split_whitespace().collect();
    assert_eq!(limit[4..6], ["0", "0"], "neither now nor later");
    signal(replica.id(), "ABRT");
    let ended = until("it is dead", PATIENCE, || replica.try_wait().unwrap());
    assert_eq!((ended.signal(), ended.core_dumped()), (Some(6), false));
    let files = fs::read_dir(stage.folder.path()).unwrap().map(|file| file.unwrap().file_name());
    assert!(!files.into_iter().any(|name| name.to_string_lossy().starts_with("core")));

    // Another process that dies so here and now does leave one, or nothing was shown.
    let control = with_core_files("kill -ABRT $$", stage.folder.path()).status();
    if !control.is_ok_and(|ended| ended.core_dumped()) {
        let test = "a_replica_that_is_killed_leaves_no_core_file_with_its_keys";
        cannot_be_done_here(test, "core files of processes that die");
    }
}

// Faults: F-O02
// The exit code lets a service manager distinguish this from a crash, after which it should restart
// the replica.
#[test]
fn a_copy_of_a_running_replica_exits_with_a_code_that_prevents_restarts() {
    let stage = Stage::new(PROGRAM);
    let port = stage.testnet("net");
    let home = stage.path("net/replica-0");
    let twin = stage.path("copy");
    copy_all(&home, &twin);
    let _running: Vec<Running> =
        (0..4).map(|id| Running::start(&stage, &format!("net/replica-{id}"))).collect();
    all_reach_each_other(&stage, "net");
    let mut command = stage.command(&["start", "--with-parent", "--home", "copy"]);
    command.env("OUTVOTE_NETWORK__HTTP", format!("127.0.0.1:{}", port + 5));
    command.env("OUTVOTE_NETWORK__LISTEN", format!("127.0.0.1:{}", port + 105));
    let mut copy = Running::of(command, &stage, "copy");
    let ended = until("the later one ends", PATIENCE, || copy.child.try_wait().unwrap());
    assert_eq!(ended.code(), Some(2), "{}", copy.said());
    copy.says(&["another process with the keys of this replica runs"]);
}

fn is_memory(folder: &str) -> bool {
    let told = Command::new("stat").args(["-f", "-c", "%T", folder]).output();
    told.is_ok_and(|told| String::from_utf8_lossy(&told.stdout).trim() == "tmpfs")
}

// X6
#[test]
fn doctor_names_the_block_and_the_leader_of_a_forged_request() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let _first = Running::start(&stage, "net/replica-0");
    let record = r#"{"forgeries": [{"block": 7, "epoch": 0, "leader": 2}]}"#;
    let data = stage.path("net/replica-1/data");
    fs::create_dir_all(&data).unwrap();
    fs::write(data.join("audit.json"), record).unwrap();
    let _second = Running::start(&stage, "net/replica-1");
    let finding = "FAIL  signatures: replica 1 reports a forged request in block 7, proposed by replica 2";
    until("doctor reports the forgery", PATIENCE, || {
        stage.run(&["doctor", "--home", "net/replica-0"]).out.contains(finding).then_some(())
    });
}

// Faults: F-O10
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn a_replica_directory_in_memory_causes_a_warning_in_doctor_and_in_the_log() {
    const MEMORY: &str = "/dev/shm";
    if !is_memory(MEMORY) {
        let test = "a_replica_directory_in_memory_causes_a_warning_in_doctor_and_in_the_log";
        return cannot_be_done_here(test, "a file system in memory at /dev/shm");
    }
    let stage = Stage::new(PROGRAM);
    let folder = tempfile::tempdir_in(MEMORY).unwrap();
    stage.testnet("net");
    let home = folder.path().join("replica-0");
    copy_all(&stage.path("net/replica-0"), &home);
    let home = home.to_str().unwrap();
    let done = stage.run(&["doctor", "--home", home, "--output", "json"]);
    let report: Value = serde_json::from_str(&done.out).unwrap();
    let findings = report["findings"].as_array().unwrap();
    let found = findings.iter().find(|finding| finding["found"].as_str().unwrap().contains("memory (tmpfs)"));
    let found = found.unwrap_or_else(|| panic!("{}", done.out));
    assert!(found["cure"].as_str().unwrap().contains("local disk"), "{found}");
    assert_eq!(found["ok"], true, "a remark, no failure");
    let words = stage.run(&["doctor", "--home", home]).out;
    assert!(words.lines().any(|line| line.starts_with("note ") && line.contains("memory")), "{words}");
    Running::start(&stage, home).says(&["WARN", "memory (tmpfs)"]);
    // Its data may be there alone.
    let elsewhere = folder.path().join("data");
    let data = stage.path("net/replica-1/data");
    assert!(Command::new("mv").arg(&data).arg(&elsewhere).status().unwrap().success());
    symlink(&elsewhere, &data);
    let words = stage.run(&["doctor", "--home", "net/replica-1"]).out;
    assert!(words.contains("note  replica-1: disk: the data is stored on memory"), "{words}");
}

// Faults: F-O09
#[test]
fn doctor_names_two_replicas_that_a_firewall_blocks_in_one_direction() {
    if !can_trace("doctor_names_two_replicas_that_a_firewall_blocks_in_one_direction") {
        return;
    }
    let stage = Stage::with_testnet(PROGRAM, "net");
    let _others: Vec<Running> =
        [0, 1, 3].map(|id| Running::start(&stage, &format!("net/replica-{id}"))).into_iter().collect();
    // Of each pair the lower one dials: this one hears from 0 and 1, and gets no word out to 3.
    let _walled = start_traced(&stage, "net/replica-2", "connect:error=EHOSTUNREACH");
    until("the doctor finds the pair and nothing else between replicas", PATIENCE, || {
        let done = stage.run(&["doctor", "--home", "net", "--output", "json"]);
        let report: Value = serde_json::from_str(&done.out).ok()?;
        let links: Vec<String> = report["findings"]
            .as_array()?
            .iter()
            .filter(|finding| finding["about"].as_str().is_some_and(|about| about.ends_with(": links")))
            .map(|finding| finding["found"].to_string())
            .collect();
        let pair = ["replica 2 cannot connect to replica 3,", "replica 3 cannot connect to replica 2,"];
        let is_pair = links.len() == 2 && links.iter().zip(pair).all(|(found, words)| found.contains(words));
        (is_pair && done.out.contains("4 of 4 replicas respond")).then_some(())
    });
    chat_goes_on(&stage, "net", "ada");
}

/// Sends what is no HTTP, each time on another connection: a line of the log each, and together
/// more than a pipe holds.
fn babble(address: SocketAddr) {
    for _ in 0..3_000 {
        let mut stream = TcpStream::connect(address).unwrap();
        // It may have been closed already.
        let _ = stream.write_all(b"\x16\x03 no page \r\n\r\n");
        let _ = stream.read(&mut [0; 16]);
    }
}

// Faults: F-X07, F-X14
#[test]
fn a_replica_reports_its_open_file_limit_once() {
    if !can_trace("a_replica_reports_its_open_file_limit_once") {
        return;
    }
    let stage = Stage::new(PROGRAM);
    let port = stage.testnet("net");
    let replica = start_traced(&stage, "net/replica-0", "accept4:error=EMFILE");
    let _waiting = [port, port + 100].map(|port| TcpStream::connect((Ipv4Addr::LOCALHOST, port)).unwrap());
    for side in ["WARN outvote_transport", "WARN outvote_node"] {
        replica.says(&[side, "cannot accept connections", "Too many open files"]);
    }
    until("both were refused again and again", PATIENCE, || {
        let calls = fs::read_to_string(stage.path("net/replica-0/calls.txt")).unwrap();
        let refused = calls.lines().filter(|call| call.contains("EMFILE"));
        let mut times = BTreeMap::<&str, usize>::new();
        for (_, arguments) in refused.filter_map(|call| call.split_once("accept4(")) {
            *times.entry(arguments.split(',').next()?).or_default() += 1;
        }
        (times.values().filter(|times| **times > 3).count() == 2).then_some(())
    });
    assert_eq!(replica.said().matches("cannot accept connections").count(), 2, "{}", replica.said());
}

/// Says something in a room, again and again.
fn talk(stage: &Stage, count: usize) {
    for arguments in [&["chat", "create", "lobby", "--public"][..], &["chat", "join", "lobby"]] {
        assert_eq!(stage.run(&[arguments, &["--home", "net"]].concat()).code, 0);
    }
    for number in 0..count {
        let done = stage.run(&["chat", "send", "lobby", &format!("message {number}"), "--home", "net"]);
        assert_eq!(done.code, 0, "{done:?}");
    }
}

// Faults: F-O14
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn replicas_keep_running_with_verbose_logs_or_an_unread_log() {
    let stage = Stage::new(PROGRAM);
    let port = stage.testnet("net");
    let start = |id: usize| {
        let home = format!("net/replica-{id}");
        let mut command = stage.command(&["start", "--with-parent", "--home", &home]);
        command.env("OUTVOTE_LOG__LEVEL", "trace");
        (command, home)
    };
    let mut loud: Vec<Running> = (0..3)
        .map(|id| {
            let (command, home) = start(id);
            Running::of(command, &stage, &home)
        })
        .collect();
    let (mut command, _) = start(3);
    let mut unread =
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    all_reach_each_other(&stage, "net");
    chat_goes_on(&stage, "net", "ada");
    let written = || fs::metadata(stage.path("net/replica-0/log.txt")).map_or(0, |log| log.len());
    // An idle replica logs almost nothing, so the traffic continues until the log is long enough.
    // The unread replica gets the same traffic as the one whose log is measured.
    until("more was logged than a pipe holds", PATIENCE, || {
        for id in [0, 3] {
            babble((Ipv4Addr::LOCALHOST, port + id).into());
        }
        (written() > 4 * PIPE_BYTES).then_some(())
    });
    talk(&stage, 10);
    assert!(loud[0].said().contains("DEBUG"), "more than usual is logged");
    talk_is_everywhere(&stage);
    assert_eq!(unread.try_wait().unwrap(), None);
    // With another one gone the quorum needs it.
    drop(loud.remove(0));
    let done = stage.run(&["chat", "send", "lobby", "it is still here", "--home", "net"]);
    assert_eq!(done.code, 0, "{done:?}");
    signal(unread.id(), "TERM");
    let ended = until("it stops in order", PATIENCE, || unread.try_wait().unwrap());
    assert_eq!(ended.code(), Some(0));
}

/// All four have executed the same.
fn talk_is_everywhere(stage: &Stage) {
    until("all four are level", PATIENCE, || {
        let status = stage.json(&["status", "--home", "net"]);
        let all: Vec<u64> =
            status["replicas"].as_array()?.iter().filter_map(|one| one["executed"].as_u64()).collect();
        (all.len() == 4 && all[0] > 10 && all.iter().all(|one| *one == all[0])).then_some(())
    });
}

// Faults: F-O18
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn ctrl_c_during_sending_causes_no_duplicate_and_no_gap() {
    let demo = Demo::start(PROGRAM, &[]);
    demo.done(&["chat", "register", "ada"]);
    let whole = time_of(|| demo.done(&["chat", "create", "lobby", "--public"]));
    let mut agreed = Vec::new();
    for number in 0..12 {
        let text = format!("message {number}");
        let mut sending =
            demo.command(&["chat", "send", "lobby", &text]).stdout(Stdio::piped()).spawn().unwrap();
        // At another moment each time, from before it is connected to after it is done.
        std::thread::sleep(whole * number / 10);
        if sending.try_wait().unwrap().is_none() {
            signal(sending.id(), "INT");
        }
        if until("it ends", PATIENCE, || sending.try_wait().unwrap()).code() == Some(0) {
            agreed.push(text);
        }
    }
    // The next message is sent, whatever became of the interrupted ones.
    demo.done(&["chat", "send", "lobby", "the last one"]);
    agreed.push("the last one".into());
    let history = until("it is shown", PATIENCE, || {
        let history = demo.json(&["chat", "history", "lobby", "--limit", "100"]);
        let is_shown = |message: &Value| message["text"] == "the last one";
        history["messages"].as_array().unwrap().iter().any(is_shown).then_some(history)
    });
    let texts: Vec<&str> = history["messages"]
        .as_array()
        .unwrap()
        .iter()
        .filter_map(|message| message["text"].as_str())
        .collect();
    let mut once = texts.clone();
    once.sort_unstable();
    once.dedup();
    assert_eq!(once.len(), texts.len(), "nothing stands twice: {texts:?}");
    assert!(agreed.iter().all(|text| texts.contains(&text.as_str())), "{agreed:?} were agreed: {texts:?}");
}
