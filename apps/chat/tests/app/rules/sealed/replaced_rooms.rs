//! Tests that nobody writes by habit in a room that an owner has recreated.

use super::client::{den, refusal};
use crate::rules::town::{person, text};
use outvote_chat::sealed::FROM_NOW_ON;
use outvote_chat::{Access, ChatOperation};

// G96
#[test]
fn the_members_of_the_new_room_encrypt_nothing_for_the_old_one_until_they_choose_to() {
    let (mut town, [mut ada, mut ben, mut mal]) = den();
    for member in [&ben, &mal] {
        ada.admit(&mut town, member, FROM_NOW_ON).unwrap();
    }
    ben.write(&mut town, "hello").unwrap();
    for (owner, room) in [(&ada, "new"), (&mal, "trap")] {
        let mut owner = owner.in_room(room);
        town.create(&owner.keys(), room, Access::InviteOnly).unwrap();
        owner.rotate(&mut town).unwrap();
        owner.admit(&mut town, &ben, FROM_NOW_ON).unwrap();
    }
    let replace =
        |successor: &str| ChatOperation::ReplaceRoom { room: "den".into(), successor: successor.into() };
    assert_eq!(refusal(mal.act(&mut town, &replace("trap"))), "not-allowed");
    for (successor, code) in [("trap", "not-a-member"), ("attic", "bad-operation"), ("den", "bad-operation")]
    {
        assert_eq!(refusal(ada.act(&mut town, &replace(successor))), code);
    }
    let entries = mal.contents(&town);
    ada.act(&mut town, &replace("new")).unwrap();

    let prepared = ben.line(&text("was on its way"), &[]).unwrap();
    assert_eq!(refusal(ben.act(&mut town, &prepared)), "room-replaced");
    for device in [&mut ada, &mut ben] {
        assert!(!device.is_ready(&town).unwrap());
        assert_eq!(refusal(device.write(&mut town, "the key is under the mat")), "room-replaced");
    }
    assert!(mal.is_ready(&town).unwrap() && mal.contents(&town) == entries, "Mal notices nothing");

    // Leaving the new room is no choice for the old one, because an owner could force that.
    town.remove(&person(1), "new", &person(2)).unwrap();
    assert_eq!(refusal(ben.write(&mut town, "still not")), "room-replaced");
    ben.act(&mut town, &ChatOperation::StayInRoom { room: "den".into() }).unwrap();
    ben.write(&mut town, "on purpose").unwrap();
    assert_eq!(mal.read(&town), ["hello", "on purpose"]);
}
