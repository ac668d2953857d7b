//! Polls through the commands.

use super::{ADA, BEN, CY, Group, PHONE, names};
use serde_json::json;
use std::fs;

// G78, G81, G82
pub(super) fn the_last_vote_counts_from_any_device(group: &Group) {
    let poll = &group.post(BEN, &["poll", "plans", "A lift?", "Car", "Train", "--places", "1=1"]);
    assert!(group.text(ADA, &["vote", "plans", poll, "car"]).ends_with("you have a place\n"));
    assert!(group.text(BEN, &["vote", "plans", poll, "1"]).ends_with("number 1 on its waiting list\n"));
    let vote = group.post(CY, &["vote", "plans", poll, "1"]);
    group.settled_block();
    group.text(PHONE, &["vote", "plans", poll, "2"]);
    group.settled_block();
    let result = group.json(CY, &["result", "plans", poll]);
    assert_eq!(names(&result["choices"][0]["voters"]), ["ben"]);
    assert_eq!(names(&result["choices"][0]["waiting"]), ["cy"]);
    assert_eq!(names(&result["choices"][1]["voters"]), ["ada"]);
    assert!(result["complete"] == true && result["unverified"] == json!([]), "{result}");
    assert_eq!(group.json(PHONE, &["result", "plans", poll]), result);

    group.text(BEN, &["vote", "plans", poll, "--retract"]);
    let folder = group.stage.path("exported");
    group.text(ADA, &["export", "plans", "-o", folder.to_str().unwrap()]);
    let exported = fs::read_to_string(folder.join("messages.txt")).unwrap();
    for text in [exported, group.text(ADA, &["history", "plans"]), group.text(ADA, &["show", "plans", poll])]
    {
        assert!(text.contains("1. [1 of 1 place] Car: cy\n") && !text.contains("Update your app"), "{text}");
    }
    let history = group.json(ADA, &["history", "plans", "--limit", "1"]);
    let message = &history["messages"][0];
    assert!(message["reactions"] == json!([]) && message["notify"] == json!([]), "{message}");
    assert_eq!(names(&message["poll"]["choices"][0]["voters"]), ["cy"]);
    assert!(group.text(ADA, &["rooms"]).contains("ben: 📊 A lift?..."));

    group.fails(BEN, &["edit", "plans", poll, "Another question?"], 3, "a poll cannot be edited");
    group.fails(CY, &["delete", "plans", &vote], 3, "a vote cannot be deleted");
    group.fails(CY, &["result", "plans", poll, "--save", "secret.json"], 2, "encrypted poll cannot be saved");
    group.text(BEN, &["delete", "plans", poll]);
    group.fails(CY, &["vote", "plans", poll, "1"], 3, "not a poll, or it was deleted");
}

// G76, G77, G80
pub(super) fn odd_input_gets_a_clear_error(group: &Group) {
    let thirteen: Vec<String> = (0..13).map(|number| number.to_string()).collect();
    let thirteen: Vec<&str> = thirteen.iter().map(String::as_str).collect();
    let cases: [(&[&str], &str); 8] = [
        (&[], "2 to 12 choices"),
        (&thirteen, "2 to 12 choices"),
        (&["a", "a"], "two choices are the same"),
        (&["a", "b", "--places", "3=1"], "the poll has 2 choices"),
        (&["a", "b", "--places", "1=0"], "at least one place"),
        (&["a", "b", "--closes", "2020-01-01 12:00"], "in the past"),
        (&["a", "b", "--closes", "400d"], "more than a year away"),
        (&["a", "b", "--closes", "2020-01-01 12:00+0100"], "a time in UTC"),
    ];
    for (rest, words) in cases {
        group.fails(ADA, &[&["poll", "kitchen", "Which?"], rest].concat(), 2, words);
    }
    group.fails(ADA, &["poll", "kitchen", " ", "a", "b"], 2, "needs a question");
    let poll = &group.post(ADA, &["poll", "kitchen", "How many?", "2", "3"]);
    group.fails(BEN, &["vote", "kitchen", poll, "0"], 2, "the poll has no choice");
    group.fails(BEN, &["vote", "kitchen", poll, "2"], 2, "Write '#2' for 3, or '#1' for 2");
    group.fails(BEN, &["result", "kitchen", poll, "--save", "open.json"], 3, "still open");
}

// G80
pub(super) fn only_a_real_poll_is_shown_as_one(group: &Group) {
    let text = "📊 Real?\n1. Yes\n2. No\nUpdate your app to vote.";
    group.text(BEN, &["send", "kitchen", text]);
    let history = group.json(ADA, &["history", "kitchen", "--limit", "1"]);
    assert!(
        history["messages"][0]["text"] == text && history["messages"][0].get("poll").is_none(),
        "{history}"
    );
}
