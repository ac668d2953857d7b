//! An application that gives replicas different states.

use super::{ALWAYS_HANGS, Fragile, HANGING, Net, OTHER_RULES};
use crate::TIMEOUT;
use outvote::prelude::*;
use outvote_testkit::{KillOnDrop, until};
use std::process::Stdio;
use std::time::Duration;

const DIAGNOSIS: &str = "the application is not deterministic";
const CHECKPOINT_INTERVAL: usize = 16;

fn rebuild(id: usize) -> String {
    format!("rebuild --yes --home net/replica-{id}")
}

fn rebuild_and_start(net: &mut Net, stamps: [&str; 4]) {
    for (id, stamp) in stamps.into_iter().enumerate() {
        assert!(net.run(&rebuild(id), stamp, 0).contains("The state is rebuilt"));
    }
    stamps.into_iter().enumerate().for_each(|(id, stamp)| net.start(id, stamp));
}

/// Executes enough commands to pass a checkpoint, at which every replica stores its state.
fn pass_checkpoint(net: &Net) -> u64 {
    net.execute(["count"; CHECKPOINT_INTERVAL])
}

// Faults: F-P08
#[test]
#[ignore = "slow"]
fn different_states_are_diagnosed_and_rebuilt_with_the_corrected_program() {
    let test = "different_states::different_states_are_diagnosed_and_rebuilt_with_the_corrected_program";
    let mut net = Net::create::<false>(test, 4, &format!("--checkpoint-interval {CHECKPOINT_INTERVAL}"));
    ["a", "b", "c", "d"].into_iter().enumerate().for_each(|(id, stamp)| net.start(id, stamp));
    pass_checkpoint(&net);
    let is_stable = |replica: &serde_json::Value| replica["stable_checkpoint"].as_u64() > Some(0);
    until("a checkpoint is stable", TIMEOUT, || net.status().iter().all(is_stable).then_some(()));
    net.execute(["stamp"]);
    let count = pass_checkpoint(&net);

    let doctor = net.until_printed("doctor --home net", "there are 4 different states");
    assert!(doctor.contains(DIAGNOSIS) && doctor.contains("`fragile rebuild --home"), "{doctor}");
    assert!(!doctor.contains("minority") && doctor.contains("do not upgrade more replicas"), "{doctor}");
    net.until_printed("status --home net", DIAGNOSIS);
    assert!(net.until_served(0, "/readyz", DIAGNOSIS).contains(" 503 "));
    net.until_logged(0, DIAGNOSIS);
    assert!(net.run(&rebuild(0), "a", 1).contains("process"), "the running replica locks its directory");
    (0..4).for_each(|id| net.stop(id));

    for command in ["rebuild", "start"] {
        let refusal = net.run(&format!("{command} --home net"), "a", 2);
        assert!(refusal.contains("Pass `--home net/replica-0` or `--home net/replica-1`"), "{refusal}");
    }

    // Neither a program that rewrites confirmed history nor an interruption replaces the state.
    let refusal = net.run(&rebuild(0), OTHER_RULES, 1);
    assert!(refusal.contains("does not reproduce the state that a quorum signed"), "{refusal}");
    let interrupted =
        KillOnDrop(net.command(&rebuild(0), ALWAYS_HANGS).stdout(Stdio::null()).spawn().unwrap());
    until("the rebuild is under way", TIMEOUT, || net.path(HANGING).exists().then_some(()));
    drop(interrupted);

    let preview = net.run("rebuild --dry-run --home net/replica-0", "fixed", 0);
    assert!(preview.contains("another result: 0\n"), "{preview}");

    // A script has nobody to ask, whichever output it wants.
    for output in ["text", "json"] {
        let refusal = net.run(&format!("rebuild --home net/replica-0 --output {output}"), "fixed", 1);
        assert!(refusal.contains("pass --yes"), "{refusal}");
    }
    assert!(!net.path("net/replica-0/data/state.redb.before-rebuild-1").exists());

    // Two against two, each side outvotes the other and would wait for a repair forever.
    rebuild_and_start(&mut net, ["a", "a", "b", "b"]);
    let doctor = net.until_printed("doctor --home net", "(replicas 0 and 1 versus replicas 2 and 3)");
    assert!(doctor.contains(DIAGNOSIS) && !doctor.contains("wait for the repair"), "{doctor}");
    (0..4).for_each(|id| net.stop(id));

    rebuild_and_start(&mut net, ["fixed"; 4]);
    assert!(net.path("net/replica-0/data/state.redb.before-rebuild-2").exists());
    assert_eq!(net.execute(["count"]), count + 1);
    net.until_agreed();
    let votes = |replica: &serde_json::Value| {
        replica["may_vote"] == true && replica["stable_checkpoint"].as_u64() >= Some(32)
    };
    until("all replicas confirm the new state", TIMEOUT, || net.status().iter().all(votes).then_some(()));
    assert!(!net.output("doctor --home net", "").1.contains("caught lying"));

    // A single replica with another state does not put the blame on the application.
    net.stop(3);
    net.start(3, "lie");
    net.execute(["stamp"]);
    until("the replica differs or has been repaired", TIMEOUT, || {
        let doctor = net.output("doctor --home net", "").1;
        assert!(!doctor.contains("none can get a quorum"), "{doctor}");
        let is_repaired = || net.status()[3]["stable_checkpoint"].as_u64() >= Some(48);
        (doctor.contains("the replicas in the minority") || is_repaired()).then_some(())
    });
    net.until_served(0, "/readyz", "200 OK");
}

// Faults: F-P08
#[test]
#[ignore = "slow"]
fn doctor_compares_busy_replicas_at_one_block() {
    let test = "different_states::doctor_compares_busy_replicas_at_one_block";
    // No checkpoint provides a common block, or reveals the difference.
    let mut net = Net::create::<false>(test, 4, "--checkpoint-interval 4096");
    ["a", "a", "b", "b"].into_iter().enumerate().for_each(|(id, stamp)| net.start(id, stamp));
    net.execute(["count"]);
    let client: TypedClient<Fragile<false>> = net.client().0.typed();
    net.runtime.spawn(async move {
        while client.execute("count".into()).await.is_ok() {
            // This pace leaves the replicas no pause in which they would hash their states.
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    });
    net.until_printed("doctor --home net", "replicas 0, 1, 2 and 3 have the same state at block");
    let status = net.run("status --home net", "", 0);
    assert!(status.contains("application rules version 1\n"), "{status}");
    assert!(status.contains("kept however old they are by replicas 0, 1, 2 and 3"), "{status}");

    net.execute(["stamp"]);
    until("doctor finds the split", TIMEOUT, || {
        let doctor = net.output("doctor --home net", "").1;
        assert!(!doctor.contains("All checks passed") && !doctor.contains("ok    state"), "{doctor}");
        doctor.contains("(replicas 0 and 1 versus replicas 2 and 3)").then_some(())
    });
}

#[test]
fn a_rebuild_lists_the_blocks_whose_results_change() {
    let test = "different_states::a_rebuild_lists_the_blocks_whose_results_change";
    let mut net = Net::create::<false>(test, 1, "--mode federated");
    net.start(0, "");
    assert_eq!(net.execute(["count"; 2]), 2);
    net.stop(0);
    let state = net.path("net/replica-0/data/state.redb");
    let saved = std::fs::read(&state).unwrap();

    let preview = net.run("rebuild --dry-run --home net/replica-0", OTHER_RULES, 0);
    assert!(preview.contains("another result: 2\n"), "{preview}");
    assert!(std::fs::read(&state).unwrap() == saved);
    assert!(net.run(&rebuild(0), OTHER_RULES, 0).contains("another result: 2\n"));
    net.start(0, OTHER_RULES);
    assert_eq!(net.execute(["count"]), 6);
}

// C22
#[test]
#[ignore = "slow"]
fn replicas_that_have_forgotten_their_history_rebuild_from_the_stable_checkpoint() {
    let test =
        "different_states::replicas_that_have_forgotten_their_history_rebuild_from_the_stable_checkpoint";
    let mut net = Net::create::<false>(test, 4, &format!("--checkpoint-interval {CHECKPOINT_INTERVAL}"));
    for (id, stamp) in ["a", "b", "c", "d"].into_iter().enumerate() {
        let path = net.path(&format!("net/replica-{id}/config/config.toml"));
        let config = std::fs::read_to_string(&path).unwrap();
        std::fs::write(path, config.replace("[limits]\n", "[limits]\nforget_after = '1s'\n")).unwrap();
        net.start(id, stamp);
    }
    net.execute(["count"]);
    for id in 0..4 {
        net.until_logged(id, "erased the old history");
    }
    net.execute(["stamp"]);
    let count = pass_checkpoint(&net);
    net.until_printed("doctor --home net", "is late in erasing");
    // Operators try a restart first. Its replay gives yet another state.
    for (id, stamp) in ["e", "f"].into_iter().enumerate() {
        net.stop(id);
        net.start(id, stamp);
        net.until_served(id, "/healthz", "HTTP");
    }
    for id in 0..4 {
        net.stop(id);
        net.run(&rebuild(id), "fixed", 0);
    }
    (0..4).for_each(|id| net.start(id, "fixed"));
    assert_eq!(net.execute(["count"]), count + 1);
    net.until_agreed();
}
