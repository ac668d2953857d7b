//! Tests the rule by which a room gets a new owner after its owners are gone.

use super::town::{DAY_US, Town, person, refused, text};
use outvote_chat::{ChatAnswer, ChatOperation, Role};
use outvote_sdk::{KeyPair, PublicKey};

fn claim(town: &mut Town, who: &KeyPair) -> Result<PublicKey, String> {
    match town.act(who, &ChatOperation::ClaimRoom { room: "attic".into() })? {
        ChatAnswer::RoomClaimed { owner, .. } => Ok(owner),
        other => panic!("{other:?}"),
    }
}

/// Ben and then Eve came into Ada's attic. Later rules do not name the heir in their answers.
fn attic() -> (Town, KeyPair, KeyPair, KeyPair) {
    let mut town = Town::with_rules(4);
    let ada = person(1);
    let ben = person(2);
    let eve = person(3);
    town.invite(&ada, "attic", &ben).unwrap();
    town.invite(&ada, "attic", &eve).unwrap();
    (town, ada, ben, eve)
}

fn owner(town: &Town, who: &KeyPair) -> String {
    town.rooms(who, &[]).into_iter().find(|room| room.room == "attic").unwrap().owners[0].name.clone()
}

// G30
#[test]
fn the_longest_standing_member_gets_an_abandoned_room_regardless_of_who_claims_first() {
    let (mut town, _, ben, eve) = attic();
    assert_eq!(refused(claim(&mut town, &eve)), "not-gone");
    town.wait(29 * DAY_US);
    assert_eq!(refused(claim(&mut town, &eve)), "not-gone");
    town.wait(2 * DAY_US);
    assert_eq!(claim(&mut town, &eve), Ok(eve.public_key()));
    assert_eq!(claim(&mut town, &ben), Ok(ben.public_key()));
    assert_eq!(claim(&mut town, &eve), Ok(ben.public_key()));
    assert_eq!(owner(&town, &eve), "ada");
    town.wait(7 * DAY_US);
    assert_eq!(claim(&mut town, &eve), Ok(ben.public_key()));
    assert_eq!(owner(&town, &eve), "ben");
}

#[test]
fn a_moderators_claim_has_priority_and_non_members_cannot_claim() {
    let (mut town, ada, ben, eve) = attic();
    let promote =
        ChatOperation::SetRole { room: "attic".into(), person: eve.public_key(), role: Role::Moderator };
    town.act(&ada, &promote).unwrap();
    town.wait(31 * DAY_US);
    let stranger = person(9);
    town.register(&stranger, "stranger").unwrap();
    assert_eq!(refused(claim(&mut town, &stranger)), "not-a-member");
    assert_eq!(claim(&mut town, &ben), Ok(ben.public_key()));
    assert_eq!(claim(&mut town, &eve), Ok(eve.public_key()));
}

// G30
#[test]
fn a_returning_owner_cancels_a_claim() {
    let (mut town, ada, ben, _) = attic();
    town.wait(31 * DAY_US);
    claim(&mut town, &ben).unwrap();
    town.wait(DAY_US);
    // Anywhere in the chat.
    town.say(&ada, "lobby", &text("I am back")).unwrap();
    town.wait(7 * DAY_US);
    assert_eq!(refused(claim(&mut town, &ben)), "not-gone");
    town.wait(30 * DAY_US);
    // An old claim no longer counts, so a new one takes another week.
    assert_eq!(claim(&mut town, &ben), Ok(ben.public_key()));
    assert_eq!(owner(&town, &ben), "ada");
}
