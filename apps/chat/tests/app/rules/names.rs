//! Tests Unicode normalisation of names: composed and decomposed accents give the same name.

use super::town::{Town, person, refused, text};
use outvote_chat::{Access, ChatAnswer, ChatOperation, ChatQuestion, composed};
use outvote_sdk::Digest;

const COMPOSED: &str = "jos\u{e9}";
const DECOMPOSED: &str = "jose\u{301}";

/// Replicas depend on this table permanently. If you upgrade the crate, keep the old release for
/// these rules.
#[test]
#[ignore = "slow"]
fn the_unicode_normalisation_table_never_changes() {
    let mut all = String::new();
    for character in '\u{0}'..='\u{10ffff}' {
        let alone = character.to_string();
        let normal = composed(&alone);
        if normal != alone {
            all.push_str(&format!("{:x} {normal}\n", u32::from(character)));
        }
        // With a mark behind it, most of what can be composed is.
        for mark in ["\u{301}", "\u{308}", "\u{327}", "\u{3099}", "\u{1161}", "\u{11a8}"] {
            let marked = format!("{character}{mark}");
            let normal = composed(&marked);
            if normal != marked {
                all.push_str(&format!("{:x} {normal}\n", u32::from(character)));
            }
        }
    }
    assert_eq!(
        Digest::of(all.as_bytes()).to_hex(),
        "313973d4b3a252fe99193fc2a0c1d4dfdc7aeded7f4462bb949d12616ac115cb"
    );
}

// G4, G7
#[test]
fn user_and_room_names_are_equal_in_all_normal_forms() {
    let mut town = Town::new();
    let one = person(11);
    let other = person(12);
    assert_eq!(town.register(&one, DECOMPOSED), Ok(ChatAnswer::Registered { name: COMPOSED.into() }));
    assert_eq!(refused(town.register(&other, COMPOSED)), "name-taken");
    assert_eq!(refused(town.register(&other, DECOMPOSED)), "name-taken");
    town.create(&one, COMPOSED, Access::Public).unwrap();
    let ada = person(1);
    assert_eq!(refused(town.create(&ada, DECOMPOSED, Access::Public)), "room-exists");
    town.say(&ada, DECOMPOSED, &text("hi")).unwrap();
    assert_eq!(town.entries(&ada, COMPOSED).unwrap().len(), 1);
    for name in [COMPOSED, DECOMPOSED] {
        let found = town.ask(&ChatQuestion::IdentityByName { name: name.into() });
        assert!(matches!(found, Ok(ChatAnswer::Identity { identity }) if identity.key == one.public_key()));
    }
}

#[test]
fn previously_registered_names_stay_valid_and_cannot_be_registered_again() {
    let mut town = Town::before();
    let one = person(1);
    let other = person(2);
    let third = person(3);
    // The first rules take both for two names.
    town.register(&one, DECOMPOSED).unwrap();
    town.register(&other, COMPOSED).unwrap();
    town.register(&third, "an\u{303}o").unwrap();
    town.create(&third, "man\u{303}ana", Access::Public).unwrap();
    // The sign for kelvins is composed to a plain letter.
    town.register(&person(5), "\u{212a}ay").unwrap();
    town.upgrade();
    for (name, owner) in
        [(DECOMPOSED, &one), (COMPOSED, &other), ("an\u{303}o", &third), ("a\u{f1}o", &third)]
    {
        let found = town.ask(&ChatQuestion::IdentityByName { name: name.into() });
        assert!(
            matches!(&found, Ok(ChatAnswer::Identity { identity }) if identity.key == owner.public_key()),
            "{name}: {found:?}"
        );
    }
    assert_eq!(refused(town.register(&person(4), "a\u{f1}o")), "name-taken");
    assert_eq!(refused(town.register(&person(4), "Kay")), "name-taken");
    assert_eq!(refused(town.create(&one, "ma\u{f1}ana", Access::Public)), "room-exists");
    let post = ChatOperation::Post { room: "ma\u{f1}ana".into(), text: "hola".into() };
    assert!(town.act(&one, &post).is_ok());
    assert_eq!(town.entries(&one, "man\u{303}ana").unwrap().len(), 1);
}

#[test]
fn users_can_be_searched_by_name_prefix() {
    let mut town = Town::new();
    for (number, name) in (20..).zip(["anna", "anton", "\u{e9}mile"]) {
        town.register(&person(number), name).unwrap();
    }
    let find = |starts_with: &str, after: Option<&str>, limit| {
        let query =
            ChatQuestion::Directory { starts_with: starts_with.into(), after: after.map(Into::into), limit };
        let Ok(ChatAnswer::Directory { people, next }) = town.ask(&query) else { panic!() };
        (people.into_iter().map(|person| person.name).collect::<Vec<_>>(), next)
    };
    assert_eq!(find("an", None, 0), (vec!["anna".into(), "anton".into()], None));
    assert_eq!(find("an", None, 1), (vec!["anna".into()], Some("anna".into())));
    assert_eq!(find("an", Some("anna"), 1).0, ["anton"]);
    assert_eq!(find("an", Some("anton"), 5).0, [""; 0]);
    assert_eq!(find("e\u{301}", None, 0).0, ["\u{e9}mile"]);
    assert_eq!(find("", None, 0).0.len(), 6);
}
