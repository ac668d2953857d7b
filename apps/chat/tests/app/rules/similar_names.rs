//! Tests that the rules refuse names and display names which look like another user's.

use super::profiles::named;
use super::town::{Town, person, refused};
use outvote_chat::view::People;
use outvote_chat::{Access, ChatAnswer, ChatOperation, ChatQuestion, NEWEST_RULES, Title, confusable_forms};
use outvote_sdk::Digest;
use std::fmt::Write as _;

/// Replicas depend on these tables permanently. If you upgrade one of the crates, keep the old
/// release for these rules.
#[test]
#[ignore = "slow"]
fn the_tables_of_confusable_characters_and_of_case_never_change() {
    let mut all = String::new();
    // The planes in between have no characters.
    for character in ('\u{0}'..='\u{3ffff}').chain('\u{e0000}'..='\u{e0fff}') {
        let alone = character.to_string();
        let [shape, folded] = confusable_forms(&alone);
        if shape != alone || folded != alone {
            writeln!(all, "{:x} {shape} {folded}", u32::from(character)).unwrap();
        }
    }
    assert_eq!(
        Digest::of(all.as_bytes()).to_hex(),
        "f19339de19c83e7ad4853cd2e14d95c3d61353163381c13762e0a72f78744d34"
    );
}

// G89
#[test]
fn a_name_that_looks_like_an_existing_one_is_refused() {
    let mut town = Town::new();
    for (number, name) in (10..).zip(["Olivia", "Gina Miller", "Ian", "\u{410}\u{43d}\u{43d}\u{430}"]) {
        town.register(&person(number), name).unwrap();
    }
    let link = town.link(&person(1), "attic").unwrap();
    assert_eq!(refused(town.come_by(&link, &person(20), "Olivia")), "name-taken");
    for name in [
        "\u{430}da",
        "ADA",
        "ada ",
        "a\u{200b}da",
        "ada\u{2800}",
        "ada\u{3164}",
        "\u{ff41}\u{ff44}\u{ff41}",
        "\u{1d41a}da",
        "olivia",
        "OLIVIA",
        "0livia",
        "OIivia",
        "Oli\u{307}via",
        "Ol\u{131}\u{307}via",
        "\u{50c}ina Miller",
        "\u{50c}ina miller",
        "gina rniller",
        "ian",
        "lan",
        "\u{430}\u{43d}\u{43d}\u{430}",
    ] {
        assert_eq!(refused(town.come_by(&link, &person(20), name)), "name-too-similar", "{name}");
    }
    for (number, name) in (20..).zip(["ada2", "Ad\u{e1}", "Anna", "Ali", "All", "\u{5c71}\u{7530}"]) {
        town.come_by(&link, &person(number), name).unwrap();
    }
}

// G83, G89
#[test]
fn names_and_display_names_share_one_space() {
    let mut town = Town::new();
    let [ada, ben, kim] = [1, 2, 10].map(person);
    town.act(&ada, &named("Gina Miller")).unwrap();
    for name in ["Gina Miller", "\u{50c}ina Miller", "Ada"] {
        assert_eq!(refused(town.act(&ben, &named(name))), "name-too-similar", "{name}");
        assert_eq!(refused(town.register(&kim, name)), "name-too-similar", "{name}");
    }
    // A former display name is free again, unless it looks like its user's own name.
    for name in ["gina miller", "Ada", ""] {
        town.act(&ada, &named(name)).unwrap();
    }
    assert_eq!(refused(town.act(&ben, &named("Ada"))), "name-too-similar");
    town.act(&ben, &named("Gina Miller")).unwrap();
    town.ban(&ada, "lobby", &ben).unwrap();
    town.register(&kim, "Gina Miller").unwrap();
}

// G3, G90
#[test]
fn existing_twins_stay_and_are_always_shown_with_tags() {
    let mut town = Town::with_rules(10);
    let [ada, ben, eve, twin, poser] = [1, 2, 3, 10, 11].map(person);
    town.register(&twin, "\u{430}da").unwrap();
    town.register(&poser, "kim").unwrap();
    town.act(&poser, &named("Ben")).unwrap();
    town.act(&eve, &named("EVE")).unwrap();
    assert_eq!(refused(town.ask_as(&eve, &ChatQuestion::Twins {})), "bad-operation");
    town.upgrade_through(11..=NEWEST_RULES);

    town.act(&poser, &named("Ben")).unwrap();
    for name in ["Ada", "Kim", "Eve"] {
        assert_eq!(refused(town.register(&person(12), name)), "name-too-similar");
    }
    let mut expected = [&ada, &ben, &twin, &poser].map(|user| user.public_key());
    expected.sort_unstable();
    assert_eq!(town.ask_as(&eve, &ChatQuestion::Twins {}), Ok(ChatAnswer::Twins { people: expected.into() }));
    assert_eq!(refused(town.ask_as(&person(77), &ChatQuestion::Twins {})), "invitation-needed");

    // This client has never seen Ada.
    let mut people = People::default();
    people.note_twins(expected);
    let tag = &twin.public_key().to_hex()[..4];
    assert_eq!(people.shown(&twin.public_key(), "\u{430}da"), format!("\u{430}da \u{b7} {tag}"));
    assert_eq!(people.shown(&eve.public_key(), "eve"), "eve");
}

// G94
#[test]
fn a_new_public_room_does_not_look_like_another_one_however_old_that_is() {
    let mut town = Town::with_rules(11);
    let ada = person(1);
    for room in ["news", "News"] {
        town.create(&ada, room, Access::Public).unwrap();
    }
    town.upgrade_through(12..=NEWEST_RULES);
    town.create(&ada, "garden", Access::Public).unwrap();
    for room in ["Lobby", "1obby", "NEWS", "gar den", "g\u{430}rden", "garden\u{200b}"] {
        assert_eq!(refused(town.create(&ada, room, Access::Public)), "name-too-similar", "{room}");
    }
    assert_eq!(refused(town.create(&ada, "News", Access::Public)), "room-exists");
    town.create(&person(2), "Attic", Access::Public).expect("a private room's name is not revealed");
}

// G94
#[test]
fn no_new_name_or_title_is_invisible() {
    let mut town = Town::new();
    let ada = person(1);
    for name in ["\u{200b}", "\u{3164}", "\u{2800} \u{2060}", "\u{ad}\u{fe0f}"] {
        let shown = Title { title: name.into(), ..Title::default() };
        for outcome in [
            town.create(&ada, name, Access::Public),
            town.create(&ada, name, Access::InviteOnly),
            town.act(&ada, &ChatOperation::RenameRoom { room: "attic".into(), shown }),
            town.act(&ada, &super::profiles::named(name)),
            town.register(&person(20), name),
        ] {
            assert_eq!(refused(outcome), "bad-name", "{name:?}");
        }
    }
    town.create(&ada, "\u{2764}\u{fe0f}", Access::Public).unwrap();
}
