//! Tests that `outvote traitor` can switch a demo replica to every Byzantine behaviour.

use crate::PROGRAM;
use outvote_node::Behaviour;
use outvote_testkit::{Demo, PATIENCE, signal, until};
use std::sync::Barrier;

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn every_misbehaviour_can_be_switched_on_and_off() {
    let demo = Demo::start(PROGRAM, &[]);
    a_replica_that_connects_slowly_is_still_reached(&demo);
    of_two_at_the_same_instant_one_is_refused(&demo);
    for behaviour in Behaviour::ALL.map(Behaviour::name).into_iter().filter(|name| *name != "honest") {
        let told = demo.done(&["traitor", "3", behaviour]).out;
        assert!(told.contains(&format!("({behaviour})")), "{told}");
        wait_for_behaviour(&demo, 3, behaviour);
        assert!(demo.done(&["traitor", "3", "honest"]).out.contains("is now honest"));
    }
    demo.all_are_there();
}

/// Waits until the status shows this behaviour of the liar, and all other replicas respond.
fn wait_for_behaviour(demo: &Demo, liar: usize, behaviour: &str) {
    let is_as_expected = |(id, replica): (usize, &serde_json::Value)| match behaviour {
        _ if id != liar => replica["reachable"] == true,
        // A completely silent replica appears offline to everyone.
        "mute" => replica["reachable"] == false,
        _ => replica["behaviour"] == behaviour,
    };
    until(behaviour, PATIENCE, || {
        demo.replicas().filter(|all| all.len() == 4 && all.iter().enumerate().all(is_as_expected))
    });
}

fn a_replica_that_connects_slowly_is_still_reached(demo: &Demo) {
    let pid = u32::try_from(demo.all_are_there()[3]["pid"].as_u64().unwrap()).unwrap();
    signal(pid, "STOP");
    std::thread::scope(|threads| {
        threads.spawn(|| demo.done(&["traitor", "3", "honest"]));
        // This pause is the injected fault.
        std::thread::sleep(std::time::Duration::from_millis(1_500));
        signal(pid, "CONT");
    });
}

/// Nobody decides while two of four are silent: the second one is refused, with what to do instead.
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn a_second_liar_is_refused() {
    let demo = &Demo::start(PROGRAM, &[]);
    demo.done(&["traitor", "1", "mute"]);
    wait_for_behaviour(demo, 1, "mute");
    let refusal = |words: [&str; 2]| {
        let done = demo.run(&["traitor", "2", "mute"]);
        assert!(words.iter().all(|words| done.err.contains(words)), "{done:?}");
        done
    };
    // A silent replica may as well be dead. One that only lies is reported with a fix.
    let refused = refusal(["one liar too many", "if you made it mute, run `outvote traitor 1 honest`"]);
    assert!(refused.code == 1 && refused.out.is_empty(), "{refused:?}");
    // Another lie of the same one is no second liar.
    demo.done(&["traitor", "1", "omit"]);
    wait_for_behaviour(demo, 1, "omit");
    refusal(["already lying", "`outvote traitor 1 honest` first"]);
    demo.done(&["traitor", "1", "honest"]);
    demo.all_are_there();
}

fn of_two_at_the_same_instant_one_is_refused(demo: &Demo) {
    for _ in 0..10 {
        let together = Barrier::new(2);
        let tell = |id| {
            together.wait();
            demo.run(&["traitor", id, "omit"])
        };
        let told = std::thread::scope(|threads| {
            ["1", "2"].map(|id| threads.spawn(move || tell(id))).map(|told| told.join().unwrap())
        });
        assert!(told.iter().any(|done| done.code == 1 && !done.err.is_empty()), "{told:?}");
        for id in ["1", "2"] {
            demo.done(&["traitor", id, "honest"]);
        }
    }
    demo.all_are_there();
}
