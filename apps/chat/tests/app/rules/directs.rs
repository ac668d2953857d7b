//! Tests direct messages: each pair of users has exactly one room.

use super::town::{Town, person, refused, text};
use outvote_chat::{Access, ChatAnswer, ChatOperation, ChatQuestion, direct_name, is_name};
use outvote_sdk::KeyPair;

fn open(town: &mut Town, who: &KeyPair, with: &KeyPair) -> Result<String, String> {
    match town.act(who, &ChatOperation::OpenDirect { person: with.public_key() })? {
        ChatAnswer::DirectOpened { room, .. } => Ok(room),
        other => panic!("{other:?}"),
    }
}

// G10
#[test]
fn two_users_share_one_direct_room_that_nobody_else_can_find() {
    let mut town = Town::new();
    let ada = person(1);
    let ben = person(2);
    let eve = person(3);
    let room = open(&mut town, &ada, &ben).unwrap();
    assert_eq!(open(&mut town, &ben, &ada), Ok(room.clone()));
    assert_eq!(direct_name(&ben.public_key(), &ada.public_key()), room);
    town.say(&ada, &room, &text("lunch?")).unwrap();
    assert_eq!(town.entries(&ben, &room).unwrap().len(), 1);
    assert_eq!(town.rooms(&ben, &[])[0].direct.as_ref().unwrap().name, "ada");
    assert_eq!(town.rooms(&ada, &[])[0].direct.as_ref().unwrap().name, "ben");
    // That they talk at all is theirs.
    assert_eq!(refused(town.entries(&eve, &room)), "no-such-room");
    for query in [ChatQuestion::Room { room: room.clone() }, ChatQuestion::Head { room: room.clone() }] {
        assert_eq!(refused(town.ask(&query)), "no-such-room");
    }
    let list = ChatQuestion::Rooms { as_key: None, after: None, limit: 0 };
    let Ok(ChatAnswer::Rooms { rooms, .. }) = town.ask_as(&ada, &list) else { panic!() };
    assert_eq!(rooms.iter().map(|room| room.room.as_str()).collect::<Vec<_>>(), ["attic", "lobby"]);
    // Nobody comes, goes or is put out, and nobody can take the name.
    assert_eq!(refused(town.invite(&ada, &room, &eve)), "room-is-sealed");
    assert_eq!(refused(town.join(&eve, &room)), "not-a-member");
    assert_eq!(refused(town.remove(&ada, &room, &ben)), "not-allowed");
    assert_eq!(refused(town.act(&ada, &ChatOperation::Leave { room: room.clone() })), "room-is-sealed");
    assert!(!is_name(&room));
    assert_eq!(refused(town.create(&eve, &room, Access::Public)), "bad-name");
}

#[test]
fn a_direct_room_with_oneself_is_a_notebook() {
    let mut town = Town::new();
    let ada = person(1);
    let room = open(&mut town, &ada, &ada).unwrap();
    town.say(&ada, &room, &text("milk")).unwrap();
    let notebook = &town.rooms(&ada, &[])[0];
    assert_eq!((notebook.direct.as_ref().unwrap().name.as_str(), notebook.members), ("ada", 1));
    assert_eq!(refused(open(&mut town, &ada, &person(50))), "not-registered");
}
