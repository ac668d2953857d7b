//! Tests which users may join a room without an invitation.

use super::town::{Town, person, refused, text};
use outvote_chat::{Access, ChatOperation};

// G5
#[test]
fn an_unregistered_key_cannot_act() {
    let mut town = Town::new();
    let stranger = person(9);
    assert_eq!(refused(town.join(&stranger, "lobby")), "not-registered");
    assert_eq!(refused(town.say(&stranger, "lobby", &text("hi"))), "not-registered");
    assert_eq!(refused(town.create(&stranger, "shed", Access::Public)), "not-registered");
}

// G8, G9
#[test]
fn anyone_can_join_a_public_room_but_only_the_owner_can_join_a_private_one() {
    let mut town = Town::new();
    let ada = person(1);
    let ben = person(2);
    town.join(&ben, "lobby").unwrap();
    assert_eq!(refused(town.join(&ben, "attic")), "not-a-member");
    town.act(&ada, &ChatOperation::Leave { room: "attic".into() }).unwrap();
    assert_eq!(refused(town.say(&ada, "attic", &text("anybody?"))), "not-a-member");
    town.join(&ada, "attic").unwrap();
    town.say(&ada, "attic", &text("back")).unwrap();
}
