//! The saved result of a closed poll, and its forgeries.

use super::{ADA, BEN, CY, Group, names};
use outvote::protocol::{decode, encode};
use outvote_chat::EntryView;
use outvote_chat_client::NewPoll;
use outvote_testkit::{Ended, PATIENCE, until};
use serde_json::Value;
use std::fs;
use std::time::{Duration, SystemTime};

/// The other parts of the test take about ten times as long as its setup. The poll stays open for
/// most of that time, so a slow machine gets longer to vote, and a fast one does not wait.
const OPEN_FOR_SETUPS: u32 = 8;

pub(super) fn open_a_poll_with_a_deadline(group: &Group, setup: Duration) -> String {
    let deadline = SystemTime::now() + setup * OPEN_FOR_SETUPS;
    let [ada, ben] = [ADA, BEN].map(|user| group.client(user));
    let poll = NewPoll::new("Soup?").choice("Yes").choice("No").deadline(deadline);
    let index = group.runtime.block_on(ada.open_poll("kitchen", &poll)).unwrap();
    group.runtime.block_on(ada.vote("kitchen", index, 0)).unwrap();
    until("Ben sees the poll", PATIENCE, || group.runtime.block_on(ben.poll("kitchen", index)).ok());
    group.runtime.block_on(ben.vote("kitchen", index, 1)).unwrap();
    index.to_string()
}

fn verify(group: &Group, file: &Value, output: &str) -> Ended {
    fs::write(group.stage.path("checked.json"), file.to_string()).unwrap();
    let committee = "net/replica-0/config/committee.toml";
    group.stage.run(&["receipt", "verify", "checked.json", "--committee", committee, "--output", output])
}

fn alter(entry: &mut Value, change: impl Fn(&mut EntryView)) {
    let mut view = decode(&hex::decode(entry.as_str().unwrap()).unwrap()).unwrap();
    change(&mut view);
    *entry = hex::encode(encode(&view)).into();
}

// G77, G79
pub(super) fn the_result_verifies_and_no_forgery_does(group: &Group, poll: &str) {
    until("the poll ends", PATIENCE, || {
        (group.json(CY, &["result", "kitchen", poll])["ended"] == true).then_some(())
    });
    group.fails(CY, &["vote", "kitchen", poll, "1"], 3, "deadline has passed");
    assert_eq!(group.json(CY, &["result", "kitchen", poll, "--save", "soup.json"])["final"], true);
    let file: Value = serde_json::from_slice(&fs::read(group.stage.path("soup.json")).unwrap()).unwrap();
    let checked = verify(group, &file, "text");
    assert!(checked.code == 0 && checked.out.contains("1. [1 vote] Yes: ada\n"), "{checked:?}");
    let report: Value = serde_json::from_str(&verify(group, &file, "json").out).unwrap();
    assert_eq!(names(&report["poll"]["choices"][1]["voters"]), ["ben"]);

    let is_rejected = |words: &str, forge: &dyn Fn(&mut Value)| {
        let mut forged = file.clone();
        forge(&mut forged);
        let checked = verify(group, &forged, "text");
        assert!(checked.code == 1 && checked.out.is_empty() && checked.err.contains(words), "{checked:?}");
    };
    let uncertified = "not the certified ones";
    is_rejected(uncertified, &|forged| drop(forged["entries"].as_array_mut().unwrap().pop()));
    is_rejected(uncertified, &|forged| {
        forged["entries"].as_array_mut().unwrap().push(file["entries"][1].clone())
    });
    is_rejected(uncertified, &|forged| forged["entries"].as_array_mut().unwrap().swap(1, 2));
    is_rejected(uncertified, &|forged| alter(&mut forged["entries"][1], |vote| vote.author = "cy".into()));
    is_rejected(uncertified, &|forged| {
        alter(&mut forged["entries"][1], |vote| *vote.content.last_mut().unwrap() = 1)
    });
    is_rejected("encrypted entries", &|forged| alter(&mut forged["entries"][1], |vote| vote.content[0] = 5));
    is_rejected("another poll", &|forged| forged["room"] = "lobby".into());
    is_rejected("no entries", &|forged| forged["entries"].as_array_mut().unwrap().clear());
    is_rejected("malformed", &|forged| forged["entries"][0] = "zz".into());
    group.text(CY, &["send", "kitchen", "no poll", "--receipt", "text.json"]);
    let other: Value = serde_json::from_slice(&fs::read(group.stage.path("text.json")).unwrap()).unwrap();
    is_rejected("does not certify a poll", &|forged| forged["receipt"] = other.clone());
}
