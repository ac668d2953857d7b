//! Tests a client's verified key history, and the recipients that it derives from a roster.

use super::client::{den, drawn};
use super::forgeries::Forgery;
use crate::rules::town::person;
use outvote_chat::sealed::{FROM_NOW_ON, Lie, VerificationError, is_random_name};
use outvote_chat::{ChatOperation, direct_name};

#[test]
fn two_histories_agree_only_if_one_is_a_prefix_of_the_other() {
    let (mut town, [mut ada, _, _]) = den();
    let shorter = ada.checked.clone();
    let mut forked = ada.checked.clone();
    let forgery = Forgery::of(&ada, &ada.next_roster(&town).unwrap());
    forked.take(&forgery.as_rotation(&ada, (ada.person, ada.key)), &ada.chains).unwrap();
    ada.rotate(&mut town).unwrap();
    assert!(shorter.agrees_with(&ada.checked) && ada.checked.agrees_with(&shorter));
    assert!(!forked.agrees_with(&ada.checked));
}

#[test]
fn the_readers_of_a_member_are_exactly_that_members_devices() {
    let (mut town, [mut ada, ben, _]) = den();
    let phone = ada.list(&mut town, drawn("phone", 0), false).unwrap();
    ada.admit(&mut town, &ben, FROM_NOW_ON).unwrap();
    let mut expected = [&ada, &phone].map(|device| (device.key, device.secrets[0].encryption_key()));
    expected.sort_unstable();
    let plan = ada.plan(&town).unwrap();
    let readers: Vec<_> = plan.readers_of(ada.person).map(|(key, reader)| (key, *reader)).collect();
    assert_eq!(readers, expected);
}

/// K3.
#[test]
fn a_direct_room_whose_roster_lacks_one_of_its_two_users_is_rejected() {
    let (mut town, [ada, ben, _]) = den();
    town.act(&person(1), &ChatOperation::OpenDirect { person: ben.person }).unwrap();
    let ada = ada.in_room(&direct_name(&ada.person, &ben.person));
    let mut forgery = Forgery::of(&ada, &ada.next_roster(&town).unwrap());
    forgery.roster.seats.retain(|entry| entry.person == ada.person);
    let outcome = ada.checked.plan(&forgery.as_next(), &ada.chains);
    assert_eq!(outcome.err(), Some(VerificationError::Lie(Lie::Founders)));
}

#[test]
fn a_random_name_has_exactly_32_hexadecimal_digits() {
    assert!(is_random_name("0123456789abcdef0123456789abcdef"));
    assert!(!is_random_name("cafe"));
    assert!(!is_random_name("the room for planning our summer"));
}

#[test]
fn each_warning_names_the_kind_of_forgery() {
    for (lie, words) in [
        (Lie::Fork, "different history"),
        (Lie::Inviter, "another room"),
        (Lie::Name, "a name that contradicts"),
        (Lie::Uninvited, "no member invited"),
    ] {
        let warning = VerificationError::Lie(lie).to_string();
        assert!(warning.contains(words), "{warning}");
    }
}
