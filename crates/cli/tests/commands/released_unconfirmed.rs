//! Two replicas of an earlier release have stored unconfirmed messages while the other two were
//! offline. Today's program shows those messages, and confirms them when the quorum returns.

use crate::door::get;
use crate::released::{read, releases_with, set_clock_back};
use crate::released_network::{HOMES, prints, start, unpacked_on_free_ports};
use outvote::CommitteeFile;
use outvote::keys::{KeyFile, KeyRole};
use outvote_chat::ChatQuestion;
use outvote_ledger::Members;
use outvote_testkit::{Stage, all_reach_each_other, cannot_be_done_here, clock_library, until_is};
use outvote_types::{BoundedVec, WallTime};
use serde_json::{Value, json};
use std::fs;

/// Returns the unconfirmed messages that the replica with this HTTP port shows to Ada.
fn shown_to_ada(stage: &Stage, port: u16) -> Value {
    let key =
        KeyFile::load(&stage.path(HOMES[0]).join("client/identities/ada.key"), KeyRole::Client).unwrap();
    let file = CommitteeFile::parse(&fs::read_to_string(stage.path("demo/committee.toml")).unwrap()).unwrap();
    let rooms = ChatQuestion::MyRooms { seen: BoundedVec::default(), limit: 1 };
    // A query with a time in the future never expires, whichever date the replicas see.
    let query = rooms.signed(&key, &Members::of(&file.committee).clients, WallTime(u64::MAX));
    let (_, body) = get(port, &format!("/api/v1/unconfirmed?question={}", hex::encode(query.encode())));
    serde_json::from_str(&body).unwrap()
}

/// A room key expires after seven days, and replicas then reject the messages that it has
/// encrypted. Every process therefore sees the date on which the release stored them.
#[test]
#[ignore = "slow"]
fn released_unconfirmed_messages_are_shown_and_then_confirmed() {
    let Some(library) = clock_library() else {
        return cannot_be_done_here(
            "released_unconfirmed_messages_are_shown_and_then_confirmed",
            "libfaketime",
        );
    };
    for release in releases_with("unconfirmed.tar.xz") {
        let expected = |name: &str| release.join(format!("expected/unconfirmed-{name}.json"));
        let (mut stage, port) = unpacked_on_free_ports(&release, "unconfirmed");
        set_clock_back(
            &mut stage,
            &library,
            read(expected("lobby"))["messages"][0]["time_us"].as_i64().unwrap(),
        );

        // Only replicas 2 and 3 have the messages, and they are no quorum.
        let _awake = [2, 3].map(|id| start(&stage, HOMES[id]));
        for id in [2, 3] {
            until_is(&read(expected("requests")), || shown_to_ada(&stage, port + id));
        }

        let _returned = [0, 1].map(|id| start(&stage, HOMES[id]));
        all_reach_each_other(&stage, "demo");
        for room in ["lobby", "plans"] {
            prints(&stage, HOMES[0], &["history", room], &expected(room));
        }
        for id in 0..4 {
            until_is(&json!({"requests": []}), || shown_to_ada(&stage, port + id));
        }
    }
}
