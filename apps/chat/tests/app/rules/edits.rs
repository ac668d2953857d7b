//! Tests that edits are attached to their message, and are deleted with it.

use super::town::{Town, person, refused, text};
use outvote_chat::view::RoomList;
use outvote_chat::{ChatOperation, Content, MAX_EDITS, NEWEST_RULES};

fn edit(index: u64, text: &str) -> Content {
    Content::Edit { index, text: text.into() }
}

/// The lobby's entries as any user receives them. A deleted entry shows only its kind.
fn lobby(town: &Town) -> Vec<String> {
    let entries = town.entries(&town.eve, "lobby").unwrap().into_iter();
    entries
        .map(
            |entry| {
                if entry.hidden { format!("{:?}", entry.content) } else { Content::as_text(&entry.content) }
            },
        )
        .collect()
}

// G18
#[test]
fn deleting_a_message_also_deletes_its_edits() {
    let moderator = person(1);
    let ben = person(2);
    for deleter in [&ben, &moderator] {
        let mut town = Town::new();
        for content in [text("1111"), text("stay"), edit(0, "2468"), edit(1, "stays"), edit(0, "1357")] {
            town.say(&ben, "lobby", &content).unwrap();
        }
        town.hide(deleter, "lobby", 0).unwrap();
        assert_eq!(
            lobby(&town),
            ["[0]", "stays", "[1]", "(message 1 now reads) stays", "[1]", "(hid message 0)"]
        );
    }
}

// G16, G18
#[test]
fn only_the_author_can_edit_a_message_and_only_until_it_is_deleted() {
    let mut town = Town::new();
    let ben = person(2);
    for content in [text("gone"), text("here"), edit(1, "still here")] {
        town.say(&ben, "lobby", &content).unwrap();
    }
    town.hide(&person(1), "lobby", 0).unwrap();
    // Deleted, an edit, a note, and not there yet.
    for index in [0, 2, 3, 4, u64::MAX] {
        assert_eq!(refused(town.say(&ben, "lobby", &edit(index, "late"))), "no-such-message", "{index}");
    }
    assert_eq!(refused(town.say(&person(1), "lobby", &edit(1, "not mine"))), "no-such-message");
    assert_eq!(lobby(&town).len(), 4);
}

// G16
#[test]
fn a_message_can_be_deleted_however_many_edits_it_has() {
    let mut town = Town::new();
    let ben = person(2);
    town.say(&ben, "lobby", &text("spam")).unwrap();
    for _ in 0..MAX_EDITS {
        town.say(&ben, "lobby", &edit(0, "more spam")).unwrap();
    }
    assert_eq!(refused(town.say(&ben, "lobby", &edit(0, "more spam"))), "too-many");
    town.hide(&person(1), "lobby", 0).unwrap();
    assert!(lobby(&town).iter().all(|entry| !entry.contains("spam")));
}

// G16
#[test]
fn an_edit_counts_as_unread_for_the_users_that_it_mentions() {
    let mut town = Town::new();
    let ben = person(2);
    let eve = person(3);
    town.join(&eve, "lobby").unwrap();
    town.say(&ben, "lobby", &text("who drives?")).unwrap();
    let mut list = RoomList::new(eve.public_key(), []);
    list.replace(town.rooms(&eve, &[]));
    town.say(&ben, "lobby", &edit(0, "who drives today?")).unwrap();
    town.say_to(&ben, "lobby", &edit(0, "@eve, do you drive?"), &[eve.public_key()]).unwrap();
    let asked = &town.rooms(&eve, &[("lobby", 1)])[0];
    assert_eq!((asked.unread, asked.mentions), (1, 1));
    town.entries(&eve, "lobby").unwrap().iter().for_each(|entry| list.take("lobby", entry));
    assert_eq!(list.rooms(), [asked]);
}

// G18
#[test]
fn edits_stored_under_older_rules_are_also_deleted() {
    let mut town = Town::before();
    let ada = person(1);
    let ben = person(2);
    for (keys, name) in [(&ada, "ada"), (&ben, "ben"), (&person(3), "eve")] {
        town.register(keys, name).unwrap();
    }
    town.create(&ada, "lobby", outvote_chat::Access::Public).unwrap();
    town.act(&ben, &ChatOperation::Post { room: "lobby".into(), text: "later".into() }).unwrap();
    town.upgrade_through(2..=3);
    for content in [text("earlier"), edit(0, "later!"), edit(1, "earlier!"), edit(99, "nothing")] {
        town.say(&ben, "lobby", &content).unwrap();
    }
    town.say(&ada, "lobby", &edit(1, "not hers")).unwrap();
    town.hide(&ben, "lobby", 1).unwrap();
    assert_eq!(lobby(&town)[3], "(message 1 now reads) earlier!");
    town.upgrade_through(4..=NEWEST_RULES);
    let stray = ["(message 99 now reads) nothing", "(message 1 now reads) not hers"];
    assert_eq!(
        lobby(&town)[..6],
        ["later", "[0]", "(message 0 now reads) later!", "[1]", stray[0], stray[1]]
    );
    town.hide(&ben, "lobby", 0).unwrap();
    assert_eq!(lobby(&town)[..4], ["[0]", "[0]", "[1]", "[1]"]);
}

/// The upgrade reads entries in pages, and one range holds 16 MiB at most.
#[test]
fn the_upgrade_finds_an_edit_behind_many_long_messages() {
    let mut town = Town::with_rules(3);
    let ben = person(2);
    let long = text(&"x".repeat(outvote_chat::MAX_CONTENT_BYTES - 8));
    for _ in 0..1100 {
        town.say(&ben, "lobby", &long).unwrap();
    }
    town.say(&ben, "lobby", &edit(7, "short")).unwrap();
    town.hide(&ben, "lobby", 7).unwrap();
    town.upgrade_through(4..=NEWEST_RULES);
    assert!(lobby(&town).ends_with(&["[1]".into(), "(hid message 7)".into()]));
}
