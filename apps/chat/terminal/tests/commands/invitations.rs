//! Tests invitation links in the command-line client.

use crate::PROGRAM;
use outvote_testkit::{Demo, PATIENCE, all_reach_each_other, signal, until};
use serde_json::Value;

/// Creates a link to the room `attic`. The replicas of a new demo first have to learn that they all
/// support links.
fn invite(demo: &Demo, more: &[&str]) -> String {
    let command = ["chat", "invite", "attic", "--page", "https://chat.example.org/", "--output", "json"];
    let made: Value = serde_json::from_str(&demo.done(&[&command, more].concat()).out).expect("one value");
    made["link"].as_str().expect("a link").into()
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn a_link_admits_a_limited_number_of_people_until_it_is_revoked() {
    let demo = Demo::start(PROGRAM, &[]);
    demo.register(&["ben", "eve", "ada"]);
    demo.done(&["chat", "create", "attic"]);
    let link = invite(&demo, &["--people", "1", "--label", "For the hut"]);
    assert!(link.starts_with("https://chat.example.org/#") && link.find('-') == Some(26 + 154), "{link}");
    // A link that is used up does not reveal its room.
    for room in ["attic", ""] {
        let joined = demo.json(&["chat", "join", &link, "--as", "ben"]);
        assert_eq!((&joined["kind"], &joined["room"]), (&"ticket-redeemed".into(), &room.into()));
    }
    demo.done(&["chat", "send", "attic", "thank you", "--as", "ben"]);
    let late = demo.run(&["chat", "join", &link, "--as", "eve"]);
    assert!(late.code == 3 && late.err.contains("is used up: ask whoever sent it for a new one"), "{late:?}");
    until("the new member is listed", PATIENCE, || {
        let listed = demo.json(&["chat", "invitations", "attic"])["invitations"][0].clone();
        (listed["came"][0]["name"] == "ben" && listed["label"] == "For the hut").then_some(())
    });
    let listed = demo.done(&["chat", "invitations", "attic"]).out;
    assert!(listed.contains("For the hut, by ada: 1 of 1 joined (ben), is used up"), "{listed}");

    let other = invite(&demo, &[]);
    demo.done(&["chat", "withdraw", &other]);
    let late = demo.run(&["chat", "join", &other, "--as", "eve"]);
    assert!(late.code == 3 && late.err.contains("was withdrawn"), "{late:?}");
    let cut = demo.run(&["chat", "join", &other[..26 + 153], "--as", "eve"]);
    assert!(cut.code == 2 && cut.err.contains("is incomplete"), "{cut:?}");
    let of_a_device = demo.run(&["join", "http://127.0.0.1:4000/#device=k7qm2xwd9htv"]);
    assert!(of_a_device.code == 2 && of_a_device.err.contains("chat devices join"), "{of_a_device:?}");
    // The middle third of the link is its secret, which would be published in a block.
    let secret = &other[26 + 52..][..51];
    for part in [other.as_str(), &other[..other.len() - 20], secret, &format!("@{secret}")] {
        let commands = [
            vec!["chat", "leave", part],
            vec!["chat", "send", part, "hello"],
            vec!["chat", "create", part, "--public"],
            vec!["chat", "invite", "attic", part],
            vec!["chat", "register", part],
        ];
        for command in commands {
            let refused = demo.run(&command);
            assert!(refused.code == 2 && refused.err.contains("not a name"), "{refused:?}");
        }
    }

    // A link is printed even while its request is pending, and works later.
    let all = all_reach_each_other(&demo.stage, "demo");
    let stopped = [1, 2].map(|id| u32::try_from(all[id]["pid"].as_u64().unwrap()).unwrap());
    stopped.iter().for_each(|pid| signal(*pid, "STOP"));
    let early = demo.run(&["chat", "invite", "attic", "--page", "https://chat.example.org"]);
    stopped.iter().for_each(|pid| signal(*pid, "CONT"));
    assert!(early.code == 4 && early.err.contains("still pending"), "{early:?}");
    demo.all_are_there();
    demo.all_is_sent();
    let link = early.out.lines().next().expect("a link");
    demo.done(&["chat", "join", link, "--as", "eve"]);
}
