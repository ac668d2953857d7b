//! Tests that the holder of a replica's key can always get in, and nobody else by an old link.

use super::accounts::account;
use super::town::{DAY_US, Town, person, refused, text};
use outvote_chat::{ChatAnswer, ChatOperation, ChatQuestion, InvitationState, NEWEST_RULES, Role};
use outvote_sdk::KeyPair;
use outvote_sdk::application::Account;

fn owner_of(town: &Town, replica: usize) -> Option<String> {
    let Ok(ChatAnswer::Seats { mut seats }) = town.ask(&ChatQuestion::Seats {}) else { panic!("seats") };
    seats.remove(replica).owner.map(|owner| owner.name)
}

fn assert_withdrawn(town: &mut Town, link: &KeyPair) {
    let status = town.ask(&ChatQuestion::Ticket { key: link.public_key() });
    let Ok(ChatAnswer::Ticket { ticket }) = status else { panic!("{status:?}") };
    assert_eq!(ticket.state, InvitationState::Withdrawn);
    let lookup = ChatQuestion::IdentityByName { name: "ada".into() };
    assert_eq!(refused(town.ask_as(link, &lookup)), "invitation-needed");
    assert_eq!(account(town, link, b""), Account::Stranger);
    assert_eq!(refused(town.come_by(link, &person(66), "mallory")), "revoked");
}

// G21, G32
#[test]
fn an_operator_who_has_lost_her_user_gets_in_again_and_invites_to_the_lobby() {
    let mut town = Town::new();
    let again = person(10);
    let link = town.renew_owner_link(0, 1).unwrap();
    assert_eq!(owner_of(&town, 0).as_deref(), Some("ada"));
    town.come_by(&link, &again, "ada2").unwrap();
    assert_eq!(owner_of(&town, 0).as_deref(), Some("ada2"));
    town.say(&again, "lobby", &text("I am back")).unwrap();

    let invitation = town.link(&again, "lobby").unwrap();
    town.come_by(&invitation, &person(11), "kim").unwrap();
    let kim = person(11).public_key();
    let promotion = ChatOperation::SetRole { room: "lobby".into(), person: kim, role: Role::Moderator };
    assert_eq!(refused(town.act(&again, &promotion)), "not-allowed");
    town.act(&person(1), &promotion).unwrap();
    town.come_by(&invitation, &person(12), "lee").unwrap();
}

// G32
#[test]
fn a_replaced_owner_link_never_returns_and_a_replica_signs_twenty_a_day() {
    let mut town = Town::new();
    let first = town.create_owner_link(3);
    (1..20).for_each(|number| drop(town.renew_owner_link(3, number).unwrap()));
    assert_eq!(refused(town.renew_owner_link(3, 20)), "too-many");
    town.wait(DAY_US);
    assert_eq!(refused(town.renew_owner_link(3, 0)), "key-taken");
    assert_withdrawn(&mut town, &first);
    town.renew_owner_link(3, 20).unwrap();
}

// G23, G32
#[test]
fn the_links_of_a_replica_and_its_owner_end_when_it_leaves_the_committee() {
    let mut town = Town::new();
    town.register(&person(4), "dee").unwrap();
    let invitation = town.link(&person(4), "lobby").unwrap();
    let unused = town.renew_owner_link(3, 1).unwrap();
    let mut town = town.replace_last_replica();
    assert_withdrawn(&mut town, &unused);
    assert_eq!(refused(town.come_by(&invitation, &person(11), "kim")), "revoked");
    assert_eq!(refused(town.link(&person(4), "lobby")), "not-allowed");
    town.say(&person(4), "lobby", &text("I am still a member")).unwrap();
}

// G3, G32
#[test]
fn the_upgrade_withdraws_unused_owner_links_and_keeps_the_owners() {
    let mut town = Town::with_rules(10);
    let logged = town.create_owner_link(3);
    assert_eq!(refused(town.renew_owner_link(3, 1)), "too-many");
    town.upgrade_through(11..=NEWEST_RULES);
    assert_withdrawn(&mut town, &logged);
    assert_eq!(owner_of(&town, 1).as_deref(), Some("ben"));
    let link = town.renew_owner_link(3, 1).unwrap();
    town.come_by(&link, &person(4), "dee").unwrap();
}
