//! Tests that messages arrive exactly once and in order, even if the cluster was unavailable or the
//! sending command was killed.

use crate::PROGRAM;
use outvote_testkit::{
    Demo, PATIENCE, all_reach_each_other, copy_all, ended, history, signal, time_of, until, until_is,
};
use serde_json::Value;
use std::fs;
use std::process::{Child, Stdio};

/// Starts a command in the background.
fn begin(demo: &Demo, arguments: &[&str]) -> Child {
    demo.command(arguments).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap()
}

/// Returns the number of requests in the directory's outboxes.
fn waiting(demo: &Demo) -> usize {
    let files =
        fs::read_dir(demo.stage.path("demo/client/identities")).unwrap().map(|file| file.unwrap().path());
    let outboxes = files.filter(|path| path.extension().is_some_and(|extension| extension == "outbox"));
    let count = |path| {
        let content: Value = serde_json::from_slice(&fs::read(path).unwrap()).unwrap();
        content["waiting"].as_array().unwrap().len()
    };
    outboxes.map(count).sum()
}

/// Runs a command, and kills it once the outbox holds more than `before` requests.
fn queue_and_kill(demo: &Demo, before: usize, arguments: &[&str]) {
    let mut command = begin(demo, &[&["chat"], arguments].concat());
    until("it is kept", PATIENCE, || (waiting(demo) > before).then_some(()));
    command.kill().unwrap();
    command.wait().unwrap();
}

fn pids(demo: &Demo, ids: [usize; 2]) -> [u32; 2] {
    let all = all_reach_each_other(&demo.stage, "demo");
    ids.map(|id| u32::try_from(all[id]["pid"].as_u64().unwrap()).unwrap())
}

// Faults: F-P06, F-O18
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn messages_sent_during_an_outage_arrive_in_order_even_if_their_commands_were_killed() {
    let mut demo = Demo::start(PROGRAM, &[]);
    demo.done(&["chat", "register", "ada"]);
    demo.done(&["chat", "create", "lobby", "--public"]);
    let idle = demo.run(&["chat", "send"]);
    assert!(idle.code == 2 && idle.err.contains("no pending messages"), "{idle:?}");
    let stopped = pids(&demo, [1, 2]);
    stopped.iter().for_each(|pid| signal(*pid, "STOP"));
    for (before, text) in ["one", "two", "three"].iter().enumerate() {
        queue_and_kill(&demo, before, &["send", "lobby", text]);
    }
    // A command that times out says that its request is saved, and how to send it.
    let timed_out = demo.run(&["chat", "join", "lobby"]);
    assert!(timed_out.code == 4 && timed_out.out.is_empty(), "{timed_out:?}");
    for words in ["not committed yet", "still pending", "It is saved", "`outvote chat send --home demo`"] {
        assert!(timed_out.err.contains(words), "{words}: {timed_out:?}");
    }
    stopped.iter().for_each(|pid| signal(*pid, "CONT"));
    demo.all_are_there();

    let printed = demo.done(&["chat", "send"]).out;
    assert!(printed.contains("\"one\" in lobby was pending and has now been sent"), "{printed}");
    demo.done(&["chat", "send", "lobby", "last"]);
    until_is(&["one", "two", "three", "last"], || history(&demo, "lobby"));
    assert_eq!(waiting(&demo), 0);

    // With the demo stopped, the commands cannot check that the message exists.
    assert_eq!(demo.stop(), Some(0));
    let about = [["reply", "answer"], ["react", "+1"], ["edit", "first"]];
    for (before, [command, what]) in about.into_iter().enumerate() {
        queue_and_kill(&demo, before, &[command, "lobby", "0", what]);
    }
    demo.start_again();
    demo.all_is_sent();
    until_is(&["first", "two", "three", "last", "answer"], || history(&demo, "lobby"));
}

// Faults: F-O18
#[test]
#[ignore = "slow"]
fn a_command_that_is_killed_at_any_moment_posts_nothing_twice() {
    let demo = Demo::shared(PROGRAM);
    let [ada, porch] = demo.own_names(["ada", "porch"]);
    demo.done(&["chat", "register", ada]);
    let whole = time_of(|| demo.done(&["chat", "create", porch, "--public"]));
    let texts: Vec<String> = (0..12).map(|number| format!("number {number}")).collect();
    for (text, number) in texts.iter().zip(0..) {
        let mut command = begin(&demo, &["chat", "send", porch, text]);
        std::thread::sleep(whole * number / 10);
        command.kill().unwrap();
        command.wait().unwrap();
    }
    demo.all_is_sent();
    demo.done(&["chat", "send", porch, "last"]);
    let posted = until("the last one is shown", PATIENCE, || {
        Some(history(&demo, porch)).filter(|posted| posted.last().is_some_and(|text| text == "last"))
    });
    // Every message that was sent or saved appears once and in order.
    let numbers: Vec<usize> = posted[..posted.len() - 1]
        .iter()
        .map(|text| texts.iter().position(|one| one == text).unwrap())
        .collect();
    assert!(numbers.is_sorted_by(|one, next| one < next), "{posted:?}");
}

/// Two machines share one key. No message is lost or replaced by the other machine's.
#[test]
#[ignore = "slow"]
fn concurrent_messages_from_two_copies_of_a_directory_are_all_posted() {
    let demo = Demo::shared(PROGRAM);
    let [ada, porch] = demo.own_names(["ada", "porch"]);
    demo.done(&["chat", "register", ada]);
    demo.done(&["chat", "create", porch, "--public"]);
    fs::create_dir(demo.stage.path("copy")).unwrap();
    fs::copy(demo.stage.path("demo/committee.toml"), demo.stage.path("copy/committee.toml")).unwrap();
    copy_all(&demo.stage.path("demo/client"), &demo.stage.path("copy/client"));
    let mut texts = Vec::new();
    for round in 0..6 {
        let both = ["demo", "copy"].map(|home| {
            let text = format!("{home} {round}");
            let mut command = demo.stage.command(&["chat", "send", porch, &text, "--home", home]);
            let command = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
            texts.push(text);
            (home, command)
        });
        for (home, command) in both {
            let done = ended(command.wait_with_output().unwrap());
            assert_eq!(done.code, 0, "{home}: {done:?}");
        }
    }
    until_is(&texts, || {
        let mut posted = history(&demo, porch);
        posted.sort_by_key(|text| texts.iter().position(|one| one == text));
        posted
    });
}
