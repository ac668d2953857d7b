//! Tests changing a room's title, icon and colour.

use super::town::{DAY_US, Town, person, refused};
use crate::views::kept;
use outvote_chat::{
    ChatAnswer, ChatOperation, ChatQuestion, Content, MAX_SIGN_BYTES, Opens, Restriction, Role, RoomName,
    RoomTitle, Title, direct_name,
};
use outvote_sdk::KeyPair;
use outvote_sdk::protocol::{BoundedVec, WallTime};
use serde_json::json;

fn climbing() -> Title {
    Title { title: "Thursday climbing".into(), sign: "🧗".into(), hue: Some(152) }
}

fn rename(room: &str, shown: Title) -> ChatOperation {
    ChatOperation::RenameRoom { room: room.into(), shown }
}

fn query() -> ChatQuestion {
    let rooms = ["attic", "lobby", "nowhere"].map(|room| RoomName(room.into()));
    ChatQuestion::Titles { rooms: BoundedVec::truncated(rooms.into()) }
}

fn titled(town: &Town, who: &KeyPair) -> Vec<String> {
    let Ok(ChatAnswer::Titles { titles }) = town.ask_as(who, &query()) else { panic!("titles are told") };
    titles.into_iter().map(|title| format!("{}: {}", title.room, title.shown.title)).collect()
}

// G11
#[test]
fn room_moderators_can_change_the_title_and_a_note_records_it() {
    let mut town = Town::new();
    let ada = person(1);
    let ben = person(2);
    let room = || "attic".to_string();
    let person = ben.public_key();
    town.invite(&ada, "attic", &ben).unwrap();
    assert_eq!(refused(town.act(&ben, &rename("attic", climbing()))), "not-allowed");
    town.act(&ada, &ChatOperation::SetRole { room: room(), person, role: Role::Moderator }).unwrap();
    // The second time there is nothing to say.
    for _ in 0..2 {
        assert_eq!(
            town.act(&ben, &rename("attic", climbing())),
            Ok(ChatAnswer::RoomRenamed { room: room() })
        );
    }
    let [_, _, note] = &town.entries(&ada, "attic").unwrap()[..] else { panic!("one note is added") };
    assert_eq!(
        (note.author.as_str(), Content::read(&note.content)),
        ("ben", Some(Content::Renamed(climbing())))
    );
    assert_eq!(titled(&town, &ada), ["attic: Thursday climbing"]);
    let mute =
        ChatOperation::Restrict { room: room(), person, what: Restriction::Mute, until: WallTime(DAY_US) };
    town.act(&ada, &mute).unwrap();
    assert_eq!(refused(town.act(&ben, &rename("attic", Title::default()))), "muted");
    town.act(&ada, &rename("attic", Title::default())).unwrap();
    assert_eq!(titled(&town, &ada), [""; 0]);
}

// G11
#[test]
fn a_title_is_shown_to_readers_and_to_the_holder_of_a_valid_link() {
    // Strangers are told nothing at all by the newest rules.
    let mut town = Town::with_rules(4);
    let ada = person(1);
    let link = person(50);
    town.act(&ada, &rename("attic", climbing())).unwrap();
    town.act(&ada, &rename("lobby", Title { title: "Hall".into(), ..Title::default() })).unwrap();
    let key = link.public_key();
    let opens = Opens::room("attic".into(), 1);
    town.act(
        &ada,
        &ChatOperation::CreateTicket { key, opens, until: WallTime(DAY_US), label: String::new() },
    )
    .unwrap();
    assert_eq!(titled(&town, &town.eve), ["lobby: Hall"]);
    assert_eq!(titled(&town, &link), ["attic: Thursday climbing", "lobby: Hall"]);
    town.act(&ada, &ChatOperation::Revoke { key }).unwrap();
    assert_eq!(titled(&town, &link), ["lobby: Hall"]);
}

#[test]
fn invalid_titles_are_rejected() {
    let mut town = Town::new();
    let ada = person(1);
    let bad = [
        (Title { title: " ".into(), ..climbing() }, "bad-name"),
        (Title { title: "x".repeat(65), ..climbing() }, "bad-name"),
        (Title { sign: "\u{7}".into(), ..climbing() }, "bad-operation"),
        (Title { sign: "x".repeat(MAX_SIGN_BYTES + 1), ..climbing() }, "bad-operation"),
        (Title { hue: Some(360), ..climbing() }, "bad-operation"),
    ];
    for (shown, code) in bad {
        assert_eq!(refused(town.act(&ada, &rename("attic", shown))), code);
    }
    let me = ada.public_key();
    town.act(&ada, &ChatOperation::OpenDirect { person: me }).unwrap();
    assert_eq!(refused(town.act(&ada, &rename(&direct_name(&me, &me), climbing()))), "room-is-sealed");
}

// G3
#[test]
fn older_rules_do_not_support_titles() {
    let mut town = Town::with_rules(3);
    assert_eq!(refused(town.act(&person(1), &rename("attic", climbing()))), "bad-operation");
    assert_eq!(refused(town.ask_as(&person(1), &query())), "bad-operation");
}

/// Clients in other languages write and read these bytes.
#[test]
fn titles_match_the_test_vectors() {
    let hex = |bytes: Vec<u8>| {
        bytes
            .iter()
            .flat_map(|byte| [byte >> 4, byte & 15])
            .map(|digit| char::from_digit(digit.into(), 16).unwrap())
            .collect::<String>()
    };
    let cases = [climbing(), Title::default()].map(|shown| {
        json!({
            "room": "attic",
            "shown": shown,
            "operation": hex(rename("attic", shown.clone()).encode()),
            "note": hex(Content::Renamed(shown).encode()),
        })
    });
    let answer = ChatAnswer::Titles { titles: vec![RoomTitle { room: "attic".into(), shown: climbing() }] };
    let made = json!({
        "renamings": cases,
        "question": {"rooms": ["attic", "lobby", "nowhere"], "bytes": hex(query().encode())},
        "answer": {"json": answer, "bytes": hex(answer.encode())},
    });
    assert_eq!(kept("titles.json", &made), made);
}
