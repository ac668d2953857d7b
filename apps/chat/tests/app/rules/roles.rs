//! Tests roles and permissions in a room.

use super::town::{Town, person, refused, text};
use outvote_chat::{Access, ChatAnswer, ChatOperation, ChatQuestion, Restriction, Role};
use outvote_sdk::KeyPair;
use outvote_sdk::protocol::WallTime;

fn role(town: &mut Town, by: &KeyPair, whom: &KeyPair, role: Role) -> Result<ChatAnswer, String> {
    town.act(by, &ChatOperation::SetRole { room: "lobby".into(), person: whom.public_key(), role })
}

fn restrict(
    town: &mut Town,
    by: &KeyPair,
    whom: &KeyPair,
    what: Restriction,
    us: u64,
) -> Result<ChatAnswer, String> {
    let until = WallTime(if us == 0 { 0 } else { town.sandbox.context.time.0 + us });
    let person = whom.public_key();
    town.act(by, &ChatOperation::Restrict { room: "lobby".into(), person, what, until })
}

fn gathered() -> (Town, KeyPair, KeyPair, KeyPair) {
    let mut town = Town::new();
    let people = [person(1), person(2), person(3)];
    for person in &people {
        town.join(person, "lobby").unwrap();
    }
    let [ada, ben, eve] = people;
    (town, ada, ben, eve)
}

// G25, G26
#[test]
fn owners_assign_roles_and_nobody_can_moderate_an_owner() {
    let (mut town, ada, ben, eve) = gathered();
    assert_eq!(refused(role(&mut town, &ben, &eve, Role::Moderator)), "not-allowed");
    assert_eq!(refused(role(&mut town, &ben, &ben, Role::Owner)), "not-allowed");
    assert_eq!(refused(role(&mut town, &ada, &person(4), Role::Owner)), "not-a-member");
    role(&mut town, &ada, &ben, Role::Owner).unwrap();
    role(&mut town, &ben, &eve, Role::Moderator).unwrap();
    for what in [Restriction::Mute, Restriction::Ban] {
        assert_eq!(refused(restrict(&mut town, &ada, &ben, what, 9)), "not-allowed");
        assert_eq!(refused(restrict(&mut town, &eve, &ada, what, 9)), "not-allowed");
    }
    assert_eq!(refused(town.remove(&ben, "lobby", &ada)), "not-allowed");
    assert_eq!(refused(role(&mut town, &ben, &ada, Role::Member)), "not-allowed");
    // Everybody may step down, but for the last one.
    role(&mut town, &ada, &ada, Role::Member).unwrap();
    assert_eq!(refused(role(&mut town, &ben, &ben, Role::Moderator)), "last-owner");
}

// G26, G28
#[test]
fn moderators_can_moderate_members_but_not_each_other() {
    let (mut town, ada, ben, eve) = gathered();
    role(&mut town, &ada, &ben, Role::Moderator).unwrap();
    assert!(town.remove(&ben, "lobby", &eve).is_ok());
    town.join(&eve, "lobby").unwrap();
    role(&mut town, &ada, &eve, Role::Moderator).unwrap();
    assert_eq!(refused(town.remove(&ben, "lobby", &eve)), "not-allowed");
    assert_eq!(refused(restrict(&mut town, &ben, &eve, Restriction::Mute, 9)), "not-allowed");
    assert!(town.remove(&ada, "lobby", &eve).is_ok());
    // With the room the role is gone.
    town.join(&eve, "lobby").unwrap();
    assert!(town.remove(&ben, "lobby", &eve).is_ok());
}

// G13, G27
#[test]
fn a_muted_user_can_read_but_not_write_until_the_mute_expires() {
    let (mut town, ada, ben, _) = gathered();
    restrict(&mut town, &ada, &ben, Restriction::Mute, 1_000).unwrap();
    assert_eq!(refused(town.say(&ben, "lobby", &text("hm"))), "muted");
    let post = ChatOperation::Post { room: "lobby".into(), text: "hm".into() };
    assert_eq!(refused(town.act(&ben, &post)), "muted");
    assert!(town.entries(&ben, "lobby").is_ok());
    assert!(town.rooms(&ben, &[])[0].muted_until_us > 0);
    town.wait(1_000);
    assert!(town.say(&ben, "lobby", &text("hm")).is_ok());
    restrict(&mut town, &ada, &ben, Restriction::Mute, 1_000).unwrap();
    restrict(&mut town, &ada, &ben, Restriction::Mute, 0).unwrap();
    assert!(town.say(&ben, "lobby", &text("hm")).is_ok());
}

// G29
#[test]
fn a_banned_user_is_removed_and_cannot_rejoin_until_the_ban_expires() {
    let (mut town, ada, ben, _) = gathered();
    restrict(&mut town, &ada, &ben, Restriction::Ban, 1_000).unwrap();
    assert_eq!(refused(town.say(&ben, "lobby", &text("hm"))), "banned");
    assert_eq!(refused(town.join(&ben, "lobby")), "banned");
    let people = ChatQuestion::People { room: "lobby".into(), after: None, limit: 0 };
    let Ok(ChatAnswer::People { people, banned, .. }) = town.ask(&people) else { panic!() };
    assert_eq!((people.len(), banned.len(), banned[0].name.as_str()), (2, 1, "ben"));
    assert!(town.rooms(&ben, &[]).is_empty());
    town.wait(1_000);
    assert!(town.join(&ben, "lobby").is_ok());
}

// G9
#[test]
fn the_last_owner_must_appoint_another_before_leaving() {
    let (mut town, ada, ben, _) = gathered();
    let leave = ChatOperation::Leave { room: "lobby".into() };
    assert_eq!(refused(town.act(&ada, &leave)), "last-owner");
    role(&mut town, &ada, &ben, Role::Owner).unwrap();
    assert!(town.act(&ada, &leave).is_ok());
    assert_eq!(refused(town.act(&ben, &leave)), "last-owner");
    // The only member of a room may leave it, and can join it again.
    town.create(&ada, "shed", Access::InviteOnly).unwrap();
    let leave = ChatOperation::Leave { room: "shed".into() };
    assert!(town.act(&ada, &leave).is_ok());
    assert!(town.join(&ada, "shed").is_ok());
}

// G13, G20
#[test]
fn moderators_can_invite_and_posting_in_a_public_room_joins_it() {
    let (mut town, ada, ben, eve) = gathered();
    assert_eq!(refused(town.invite(&ben, "attic", &eve)), "not-allowed");
    assert_eq!(refused(town.say(&ben, "attic", &text("hm"))), "not-a-member");
    town.invite(&ada, "attic", &ben).unwrap();
    let promote =
        ChatOperation::SetRole { room: "attic".into(), person: ben.public_key(), role: Role::Moderator };
    town.act(&ada, &promote).unwrap();
    assert!(town.invite(&ben, "attic", &eve).is_ok());
    let newcomer = person(8);
    town.register(&newcomer, "newcomer").unwrap();
    assert!(town.rooms(&newcomer, &[]).is_empty());
    town.say(&newcomer, "lobby", &text("hello")).unwrap();
    assert_eq!(town.rooms(&newcomer, &[])[0].role, Some(Role::Member));
}
