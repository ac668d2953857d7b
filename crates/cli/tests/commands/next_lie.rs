//! Tests that the demo replaces a caught liar, so that the visitor can try another lie.

use crate::PROGRAM;
use outvote_testkit::{
    Demo, PATIENCE, Running, Stage, free_ports, history, until, until_is, wait_for_quorum,
};
use serde_json::{Value, json};
use std::fs;

fn start_with_lobby() -> Demo {
    let demo = Demo::start(PROGRAM, &[]);
    demo.done(&["chat", "register", "ada"]);
    demo.done(&["chat", "create", "lobby", "--public"]);
    demo
}

/// Sends a message for the liar to lie about, and waits for the evidence.
fn catch(demo: &Demo, liar: u16, text: &str) {
    demo.done(&["chat", "send", "lobby", text]);
    until("the liar is caught", PATIENCE, || {
        demo.evidence().iter().any(|proof| proof["accused"] == liar).then_some(())
    });
}

fn until_all_vote(demo: &Demo, epoch: u64) -> Value {
    until("four honest replicas vote", PATIENCE, || {
        let status = demo.json(&["status"]);
        let votes = |one: &Value| one["may_vote"] == true && one["behaviour"] == "honest";
        let is_whole =
            status["replicas"].as_array()?.iter().all(votes) && status["entered"] == json!([0, 1, 2, 3]);
        (is_whole && status["epoch"] == epoch).then_some(status)
    })
}

#[test]
#[ignore = "slow"]
fn one_command_starts_the_next_lie_and_the_messages_stay() {
    let demo = start_with_lobby();
    assert_eq!(demo.json(&["traitor", "3", "equivocate"])["replaced"], json!([]));
    catch(&demo, 3, "one");
    // Another replica lies, then the same one again, and then the leader.
    for (caught, liar, text) in [(3, 2, "two"), (2, 2, "three"), (2, 0, "four")] {
        assert_eq!(demo.json(&["traitor", &liar.to_string(), "equivocate"])["replaced"], json!([caught]));
        catch(&demo, liar, text);
    }
    assert!(demo.done(&["traitor", "0", "honest"]).out.contains("has new keys, and votes again"));
    let status = until_all_vote(&demo, 4);
    assert_eq!(status["evidence"], json!([]), "the new keys have not lied");
    assert_ne!(status["former_evidence"], json!([]), "the lies are not forgotten");
    assert!(!demo.done(&["status"]).out.contains("'s machine"), "the web app shows numbers");
    // The quorum now consists of the three new replicas.
    demo.done(&["traitor", "1", "mute"]);
    demo.done(&["chat", "send", "lobby", "five"]);
    until_is(&["one", "two", "three", "four", "five"], || history(&demo, "lobby"));
}

#[test]
#[ignore = "slow"]
#[cfg(unix)]
fn a_replacement_survives_an_interruption_and_a_move_to_other_ports() {
    let mut demo = start_with_lobby();
    demo.done(&["traitor", "3", "equivocate"]);
    catch(&demo, 3, "one");
    demo.done(&["traitor", "3", "equivocate"]);
    catch(&demo, 3, "two");
    assert_eq!(demo.stop(), Some(0));

    // The demo was killed in the second replacement, before it had written the new key.
    let home = outvote::NodeDir::new(demo.stage.path("demo/replica-3"));
    let key = home.keys().unwrap().consensus.public_key();
    outvote_chat::demo_replacement::request(&demo.stage.path("demo"), &key).unwrap();
    fs::rename(home.consensus_key(), outvote_node::renewal::previous_key_file(&home)).unwrap();
    demo.start_again();
    until_all_vote(&demo, 2);
    assert_eq!(demo.stop(), Some(0));

    demo.port = free_ports();
    demo.start_again();
    until_all_vote(&demo, 2);
    demo.done(&["traitor", "1", "mute"]);
    demo.done(&["chat", "send", "lobby", "three"]);
    until_is(&["one", "two", "three"], || history(&demo, "lobby"));
}

#[test]
#[ignore = "slow"]
fn a_replacement_continues_once_its_new_key_can_be_written() {
    let demo = start_with_lobby();
    demo.done(&["traitor", "3", "equivocate"]);
    catch(&demo, 3, "one");
    // The new key is written to this path after the old key has been set aside.
    let home = outvote::NodeDir::new(demo.stage.path("demo/replica-3"));
    let obstacle = home.consensus_key().with_extension("new");
    fs::create_dir(&obstacle).unwrap();
    let key = home.keys().unwrap().consensus.public_key();
    outvote_chat::demo_replacement::request(&demo.stage.path("demo"), &key).unwrap();
    let log = || fs::read_to_string(demo.stage.path("demo.log")).unwrap();
    until("the failure is reported", PATIENCE, || {
        log().contains("cannot give replica 3 new keys").then_some(())
    });
    assert!(!home.consensus_key().exists());

    fs::remove_dir(obstacle).unwrap();
    until_all_vote(&demo, 1);
    until_is(&["one"], || history(&demo, "lobby"));
}

#[test]
#[ignore = "slow"]
fn replicas_without_a_running_demo_keep_their_caught_liar_out() {
    let stage = Stage::new(PROGRAM);
    stage.done(&["testnet", "--demo", "-o", "net", "--starting-port", &free_ports().to_string()]);
    let _running = [0, 1, 2, 3].map(|id| Running::start(&stage, &format!("net/replica-{id}")));
    wait_for_quorum(&stage, "net");
    let run = |words: &[&str]| stage.run(&[words, &["--home", "net"]].concat());
    assert_eq!(run(&["traitor", "3", "equivocate"]).code, 0);
    assert_eq!(run(&["chat", "register", "ada"]).code, 0);
    until("the liar is caught", PATIENCE, || run(&["status"]).out.contains("was caught lying").then_some(()));
    assert!(run(&["traitor", "3", "honest"]).out.contains("can never vote again"));
    assert!(run(&["traitor", "2", "equivocate"]).err.contains("one liar too many"));
}

#[test]
#[ignore = "slow"]
fn a_demo_does_not_replace_the_replica_of_a_real_cluster() {
    let stage = Stage::new(PROGRAM);
    stage.done(&["testnet", "-o", "demo", "--starting-port", &free_ports().to_string()]);
    let home = outvote::NodeDir::new(stage.path("demo/replica-3"));
    let key = || home.keys().unwrap().consensus.public_key();
    let before = key();
    outvote_chat::demo_replacement::request(&stage.path("demo"), &before).unwrap();
    let demo = Demo::start_in(stage, &[]);
    let log = || fs::read_to_string(demo.stage.path("demo.log")).unwrap();
    until("the request is refused", PATIENCE, || log().contains("is not a demo").then_some(()));
    assert_eq!(key(), before);
}
