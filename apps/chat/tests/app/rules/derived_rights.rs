//! Tests that a right which came with the lobby ends with it.

use super::guests::{arrive, readable, town};
use super::town::{DAY_US, person, refused, text};
use outvote_chat::{Access, ChatAnswer, ChatOperation, NEWEST_RULES};
use outvote_sdk::{Digest, KeyPair};

// G28
#[test]
fn a_removal_from_the_lobby_leaves_only_the_public_rooms_with_an_invitation() {
    for version in [11, NEWEST_RULES] {
        let mut town = town(version);
        let ada = person(1);
        let [wrote, by_name, by_link, removed] = [10, 11, 12, 13].map(|who| arrive(&mut town, who, "lobby"));
        town.invite(&ada, "garden", &by_name).unwrap();
        let link = town.link(&ada, "garden").unwrap();
        for who in [&by_link, &removed] {
            town.come_by(&link, who, "").unwrap();
        }
        town.leave(&by_link, "garden").unwrap();
        town.remove(&ada, "garden", &removed).unwrap();
        for who in [&wrote, &removed] {
            town.say(who, "garden", &text("hello")).unwrap();
        }
        for who in [&wrote, &by_name, &by_link, &removed] {
            town.join(who, "pond").unwrap();
            town.remove(&ada, "lobby", who).unwrap();
        }
        if version == 11 {
            assert_eq!(readable(&town, &wrote), ["garden", "pond"]);
        }

        town.upgrade_through(version + 1..=NEWEST_RULES);
        for who in [&by_name, &by_link] {
            assert_eq!(readable(&town, who), ["garden"]);
        }
        for who in [&wrote, &removed] {
            assert!(readable(&town, who).is_empty());
            assert_eq!(refused(town.say(who, "garden", &text("still here"))), "not-a-member");
        }
    }
}

// G20, G22, G28
#[test]
fn an_invitation_opens_a_room_again_for_a_user_who_was_removed_from_the_lobby() {
    let mut town = town(NEWEST_RULES);
    let ada = person(1);
    let eve = arrive(&mut town, 10, "lobby");
    for room in ["garden", "pond"] {
        town.join(&eve, room).unwrap();
    }
    let earlier = town.link(&ada, "pond").unwrap();
    town.remove(&ada, "lobby", &eve).unwrap();
    assert_eq!(refused(town.come_by(&earlier, &eve, "")), "revoked");
    town.invite(&ada, "garden", &eve).unwrap();
    assert_eq!(readable(&town, &eve), ["garden"]);
    let link = town.link(&ada, "pond").unwrap();
    town.come_by(&link, &eve, "").unwrap();
    assert_eq!(readable(&town, &eve), ["garden", "pond"]);
    assert!(town.rooms(&eve, &[]).iter().all(|room| room.members == 2));
}

// G28, G30
#[test]
fn a_public_room_can_be_claimed_from_an_active_owner_who_has_lost_it() {
    let mut town = town(NEWEST_RULES);
    let ben = person(2);
    let eve = arrive(&mut town, 10, "lobby");
    town.create(&eve, "shed", Access::Public).unwrap();
    town.invite(&eve, "shed", &eve).unwrap();
    town.join(&ben, "shed").unwrap();
    town.wait(31 * DAY_US);
    town.create(&eve, "back", Access::InviteOnly).unwrap();
    let claim = ChatOperation::ClaimRoom { room: "shed".into() };
    assert_eq!(refused(town.act(&ben, &claim)), "not-gone");
    town.remove(&person(1), "lobby", &eve).unwrap();
    town.act(&ben, &claim).unwrap();
    town.wait(7 * DAY_US);
    town.say(&eve, "back", &text("still active")).unwrap();
    assert!(matches!(town.act(&ben, &claim), Ok(ChatAnswer::RoomClaimed { .. })));
    town.remove(&ben, "shed", &eve).unwrap();
}

// G88
#[test]
fn a_user_who_is_banned_from_the_lobby_starts_no_conversation() {
    let mut town = town(NEWEST_RULES);
    let [ada, ben] = [1, 2].map(person);
    let eve = arrive(&mut town, 10, "lobby");
    let direct = |with: &KeyPair| ChatOperation::OpenDirect { person: with.public_key() };
    town.act(&eve, &direct(&ada)).unwrap();
    town.ban(&ada, "lobby", &eve).unwrap();
    town.create(&eve, "back", Access::InviteOnly).unwrap();
    let person = ben.public_key();
    let admit =
        ChatOperation::Admit { room: "back".into(), previous: Digest::ZERO, person, list: 0, first_key: 0 };
    for operation in [direct(&ben), admit, ChatOperation::Invite { room: "back".into(), member: person }] {
        assert_eq!(refused(town.act(&eve, &operation)), "banned", "{operation:?}");
    }
    for with in [&ada, &eve] {
        town.act(&eve, &direct(with)).unwrap();
    }
    town.wait(DAY_US);
    town.act(&eve, &direct(&ben)).unwrap();
}
