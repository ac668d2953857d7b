//! Polls while a replica lies.

use crate::PROGRAM;
use outvote::unstable::demo::Behaviour;
use outvote_chat::demo_replacement;
use outvote_chat_client::{ChatClient, NewPoll, PollResult};
use outvote_operator::unstable::commands::HomeDir;
use outvote_testkit::{Demo, PATIENCE, until};
use tokio::runtime::Runtime;
use tokio::task::JoinSet;

const USERS: [&str; 10] = ["ada", "ben", "cy", "dan", "eve", "fay", "gus", "hal", "ivy", "jo"];

/// Waits until a user sees a poll with this many votes for its first choice.
fn result_with(runtime: &Runtime, user: &ChatClient, poll: u64, votes: usize) -> PollResult {
    until("the user sees the votes", PATIENCE, || {
        let result = match runtime.block_on(user.poll("lobby", poll)) {
            // This user's replicas have not executed the poll yet.
            Err(error) if error.rejection_code() == Some("no-such-poll") => return None,
            result => result.unwrap(),
        };
        (result.choices[0].voters.len() + result.choices[0].waiting.len() == votes).then_some(result)
    })
}

// G81, G82
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn of_ten_users_exactly_one_gets_the_last_place_whatever_a_replica_does() {
    let demo = Demo::start(PROGRAM, &[]);
    demo.register(&USERS[..1]);
    demo.done(&["chat", "join", "lobby"]);
    let short =
        demo.json(&["chat", "poll", "lobby", "Soup?", "Yes", "No", "--closes", "3s"])["index"].to_string();
    demo.register(&USERS[1..]);
    save(&demo, &short, "before.json");
    let runtime = Runtime::new().unwrap();
    let users = USERS.map(|name| runtime.block_on(ChatClient::open(demo.stage.path("demo"), name)).unwrap());
    for behaviour in Behaviour::ALL.map(Behaviour::name).into_iter().filter(|name| *name != "honest") {
        let poll = NewPoll::new(behaviour).limited_choice("The last place", 1).choice("Walking");
        let poll = runtime.block_on(users[0].open_poll("lobby", &poll)).unwrap();
        users.iter().for_each(|user| drop(result_with(&runtime, user, poll, 0)));
        // Only the leader orders the votes.
        let liar = demo.some_leader()["id"].to_string();
        demo.done(&["traitor", &liar, behaviour]);
        let mut votes = JoinSet::new();
        for user in users.clone() {
            votes.spawn_on(async move { user.vote("lobby", poll, 0).await.unwrap() }, runtime.handle());
        }
        runtime.block_on(votes.join_all());
        let results = users.each_ref().map(|user| result_with(&runtime, user, poll, USERS.len()));
        assert_eq!(results[0].choices[0].voters.len(), 1, "{behaviour}");
        assert!(results.iter().all(|result| *result == results[0]), "{behaviour}: {results:?}");
        demo.done(&["traitor", &liar, "honest"]);
        demo.all_are_there();
    }
    saved_results_verify_across_a_membership_change(&demo, &short);
}

/// Saves the result of a poll as soon as it has ended.
fn save(demo: &Demo, poll: &str, file: &str) {
    until("the poll ends", PATIENCE, || {
        (demo.json(&["chat", "result", "lobby", poll])["ended"] == true).then_some(())
    });
    demo.done(&["chat", "result", "lobby", poll, "--save", file]);
}

// G79
fn saved_results_verify_across_a_membership_change(demo: &Demo, poll: &str) {
    let committee = || HomeDir::new(demo.stage.path("demo")).committee().unwrap().committee;
    // Usually the demo has already replaced the replica that equivocated.
    if committee().epoch().0 == 0 {
        demo_replacement::request(&demo.stage.path("demo"), &committee().members[3].consensus_key).unwrap();
        until("the replica is replaced", PATIENCE, || (committee().epoch().0 > 0).then_some(()));
    }
    save(demo, poll, "after.json");
    demo.done(&["committee", "fetch", "-o", "current.toml"]);
    for file in ["before.json", "after.json"] {
        let checked = demo.stage.done(&["receipt", "verify", file, "--committee", "current.toml"]).out;
        assert!(checked.contains("Soup?") && checked.contains("the result is final"), "{checked}");
        assert_eq!(checked.contains("epoch 0 has been replaced"), file == "before.json", "{checked}");
    }
}
