//! Tests display names and profile pictures.

use super::town::{DAY_US, Town, person, refused};
use outvote_chat::{ChatAnswer, ChatOperation, ChatQuestion, ProfileView, Restriction};
use outvote_sdk::Digest;
use outvote_sdk::protocol::{Blob, WallTime};

pub(crate) fn named(name: &str) -> ChatOperation {
    ChatOperation::SetProfile { display_name: Some(name.into()), picture: None, shares_reading: None }
}

pub(crate) const fn sharing(is_on: bool) -> ChatOperation {
    ChatOperation::SetProfile { display_name: None, picture: None, shares_reading: Some(is_on) }
}

fn pictured(bytes: &[u8]) -> ChatOperation {
    ChatOperation::SetProfile { display_name: None, picture: Blob::new(bytes.to_vec()), shares_reading: None }
}

fn jpeg(size: usize) -> Vec<u8> {
    [0xff, 0xd8, 0xff].into_iter().chain(std::iter::repeat(7)).take(size).collect()
}

pub(crate) fn profiles(town: &Town, after: u64) -> Vec<ProfileView> {
    match town.ask_as(&person(3), &ChatQuestion::Profiles { after }) {
        Ok(ChatAnswer::Profiles { profiles, .. }) => profiles,
        other => panic!("{other:?}"),
    }
}

// G83, G84
#[test]
fn a_change_keeps_the_other_fields_and_moves_the_profile_to_the_next_revision() {
    let mut town = Town::new();
    let picture = jpeg(32 << 10);
    town.act(&person(1), &named("Ade\u{301}le")).unwrap();
    town.act(&person(2), &sharing(false)).unwrap();
    town.act(&person(1), &pictured(&picture)).unwrap();
    let ada = ProfileView {
        revision: 3,
        key: person(1).public_key(),
        name: "ada".into(),
        display_name: "Ad\u{e9}le".into(),
        picture: Some(Digest::of(&picture)),
        shares_reading: true,
    };
    assert_eq!(profiles(&town, 2), std::slice::from_ref(&ada));
    assert_eq!(profiles(&town, 0).iter().map(|one| one.shares_reading).collect::<Vec<_>>(), [false, true]);
    assert_eq!(profiles(&town, u64::MAX), []);
    let query = ChatQuestion::Picture { person: ada.key };
    assert_eq!(town.ask_as(&person(3), &query), Ok(ChatAnswer::Picture { bytes: picture.clone() }));
    assert_eq!(refused(town.ask_as(&person(77), &query)), "invitation-needed");

    town.act(&person(1), &pictured(&[])).unwrap();
    town.act(&person(1), &named("")).unwrap();
    assert_eq!(
        profiles(&town, 2),
        [ProfileView { revision: 5, display_name: String::new(), picture: None, ..ada }]
    );
    let rows = town.sandbox.read(|state| state.prefix(&[], 100_000));
    assert!(rows.iter().all(|(_, value)| *value != picture));
}

// G83
#[test]
fn odd_names_and_pictures_are_rejected_and_change_nothing() {
    let mut town = Town::new();
    let cases = [
        (named("ben"), "name-taken"),
        (named("Ben (@ben)"), "bad-name"),
        (named("\u{ff20}ben"), "bad-name"),
        (named("   "), "bad-name"),
        (named("two\nlines"), "bad-name"),
        (named(&"x".repeat(65)), "bad-name"),
        (named(&"\u{1d160}".repeat(16)), "bad-name"),
        (pictured(&jpeg((32 << 10) + 1)), "bad-picture"),
        (pictured(b"<svg onload='alert(1)'/>"), "bad-picture"),
        (pictured(b"RIFF"), "bad-picture"),
    ];
    for (operation, code) in cases {
        assert_eq!(refused(town.act(&person(1), &operation)), code);
    }
    assert_eq!(refused(town.act(&person(77), &named("Stranger"))), "not-registered");
    assert_eq!(profiles(&town, 0), []);
    town.act(&person(1), &named("ada")).unwrap();
}

// G83
#[test]
fn after_the_daily_limit_a_user_can_still_remove_things_and_switch_read_marks_off() {
    let mut town = Town::new();
    for round in 0..20 {
        town.act(&person(1), &named(&format!("Ada {round}"))).unwrap();
    }
    assert_eq!(refused(town.act(&person(1), &pictured(&jpeg(9)))), "too-many");
    for operation in [named(""), pictured(&[]), sharing(false)] {
        town.act(&person(1), &operation).unwrap();
    }
    town.wait(DAY_US);
    town.act(&person(1), &named("Ada")).unwrap();
}

// G83, G84
#[test]
fn a_ban_from_the_lobby_clears_a_profile_and_an_unchanged_profile_keeps_its_revision() {
    let mut town = Town::new();
    for operation in [named("Rude words"), pictured(&jpeg(9)), named("Rude words"), sharing(true)] {
        town.act(&person(2), &operation).unwrap();
    }
    assert_eq!(profiles(&town, 0)[0].revision, 2);
    let ben = person(2).public_key();
    let until = WallTime(town.sandbox.context.time.0 + DAY_US);
    let ban = ChatOperation::Restrict { room: "lobby".into(), person: ben, what: Restriction::Ban, until };
    town.act(&person(1), &ban).unwrap();
    let cleared = profiles(&town, 2).pop().unwrap();
    assert_eq!((cleared.display_name.as_str(), cleared.picture), ("", None));
    let picture = town.ask_as(&person(3), &ChatQuestion::Picture { person: ben });
    assert_eq!(picture, Ok(ChatAnswer::Picture { bytes: Vec::new() }));
    assert_eq!(refused(town.act(&person(2), &named("Rude words"))), "banned");
    town.act(&person(2), &sharing(false)).unwrap();
    town.wait(DAY_US);
    town.act(&person(2), &named("Sorry")).unwrap();
}

// G3
#[test]
fn profiles_are_unknown_bytes_before_rules_version_10() {
    let mut town = Town::with_rules(9);
    let key = person(1).public_key();
    assert_eq!(town.sandbox.apply(key, &named("Ada").encode()), town.sandbox.apply(key, &[255]));
    assert_eq!(refused(town.ask_as(&person(1), &ChatQuestion::Profiles { after: 0 })), "bad-operation");
}
