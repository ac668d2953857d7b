//! Tests the query that lists a user's rooms.

use crate::rules::town::{Town, person};
use crate::views::{entry, react};
use outvote_chat::view::RoomList;
use outvote_chat::{Access, Content, EntryView, ReadMark, RoomSummary};

#[test]
fn the_room_list_counts_new_messages_until_they_are_read() {
    let mut town = Town::new();
    let ada = person(1);
    let ben = person(2);
    town.say(&ben, "lobby", &Content::text("first")).unwrap();
    town.join(&ada, "lobby").unwrap();
    let mut list = RoomList::new(ada.public_key(), [ReadMark { room: "lobby".into(), next: 0 }]);
    let seen: Vec<(String, u64)> = list.marks().into_iter().map(|mark| (mark.room, mark.next)).collect();
    let seen: Vec<(&str, u64)> = seen.iter().map(|(room, next)| (room.as_str(), *next)).collect();
    list.replace(town.rooms(&ada, &seen));
    let unread = |list: &RoomList| {
        list.rooms().iter().map(|room| (room.room.clone(), room.unread)).collect::<Vec<_>>()
    };
    assert_eq!(unread(&list), [("lobby".into(), 1), ("attic".into(), 0)]);
    town.say_to(&ben, "lobby", &Content::text("second"), &[ada.public_key()]).unwrap();
    town.say(&ben, "lobby", &react(0, "!", true)).unwrap();
    for entry in town.entries(&ada, "lobby").unwrap() {
        list.take("lobby", &entry);
    }
    let lobby = list.rooms()[0];
    assert_eq!((lobby.unread, lobby.mentions, lobby.latest.as_ref().unwrap().index), (2, 1, 1));
    list.read("lobby");
    assert_eq!(
        (list.rooms()[0].unread, list.marks().iter().find(|mark| mark.room == "lobby").unwrap().next),
        (0, 3)
    );
    // Where somebody lets her in later, nothing was read.
    town.create(&ben, "hut", Access::InviteOnly).unwrap();
    town.invite(&ben, "hut", &ada).unwrap();
    list.replace(town.rooms(&ada, &[]));
    assert_eq!(list.marks().iter().find(|mark| mark.room == "hut").unwrap().next, 0);
}

#[test]
fn a_new_message_moves_its_room_to_its_position_by_time() {
    let mut town = Town::new();
    let ada = person(1);
    town.join(&ada, "lobby").unwrap();
    let lobby = town.rooms(&ada, &[]).remove(0);
    let room = |(name, created_us): (&str, u64)| RoomSummary {
        room: name.into(),
        created_us,
        latest: None,
        ..lobby.clone()
    };
    let mut list = RoomList::new(ada.public_key(), []);
    list.replace([("a", 10), ("b", 30), ("c", 20), ("d", 20)].map(room));
    let order = |list: &RoomList| list.rooms().iter().map(|room| &*room.room).collect::<String>();
    assert_eq!(order(&list), "bcda");
    for (index, (room, time_us, expected)) in
        (100..).zip([("a", 25, "bacd"), ("d", 40, "dbac"), ("c", 40, "cdba"), ("x", 50, "cdba")])
    {
        list.take(room, &EntryView { time_us, ..entry(index, 2, &Content::text("hi")) });
        assert_eq!(order(&list), expected, "{room}");
    }
}
