//! Tests that an edit erases the text that it replaces.

use super::erasure::{SECRETS, stored_secrets};
use super::town::{DAY_US, Town, person, refused, text};
use outvote_chat::import::DeletedImport;
use outvote_chat::view::{Item, MessageId, MessageItem, Stamp, Timeline, with_text};
use outvote_chat::{ChatOperation, Content, EditTag, MAX_NOTIFIED, Nick};
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::{Blob, BoundedVec, WallTime};

fn edit(text: &str) -> Content {
    Content::Edit { index: 0, text: text.into() }
}

/// Returns the lobby's first message, as a user sees it who reads the room now.
fn first_message(town: &Town) -> MessageItem {
    let mut timeline = Timeline::default();
    town.entries(&town.eve, "lobby").unwrap().into_iter().for_each(|entry| timeline.take(entry));
    let Some(Item::Message(message)) = timeline.item(0) else { panic!("the message is shown") };
    *message
}

// G93
#[test]
fn only_the_newest_text_is_stored_and_the_other_fields_stay() {
    let [first, second, third, ..] = SECRETS;
    let mut town = Town::new();
    let ben = person(2);
    let imported = Content::Text { text: first.into(), reply: None, original_time: Some(WallTime(7)) };
    let content = Blob::new(Nick("Mia".into()).behind(&imported)).unwrap();
    let notify = BoundedVec::new(vec![PublicKey([9; 32]); MAX_NOTIFIED]).unwrap();
    town.act(&ben, &ChatOperation::PostContent { room: "lobby".into(), notify, content }).unwrap();
    for new in [second, third] {
        town.say(&ben, "lobby", &edit(new)).unwrap();
        assert_eq!(stored_secrets(&town), [new]);
    }
    let message = first_message(&town);
    assert_eq!((&*message.text, message.is_edited, message.first_text), (third, true, None));
    assert_eq!((message.nick.as_deref(), message.said_us), (Some("Mia"), Some(7)));
    assert_eq!(message.notify.len(), MAX_NOTIFIED - 1);
    assert!(town.sandbox.read(|state| state.prefix(b"W", 1)).is_empty(), "no hash of the text is left");

    let tagged = town.entries(&ben, "lobby").unwrap().remove(0).notify;
    assert_eq!(EditTag::of(&tagged), Some(EditTag(2)));
    assert_eq!(refused(town.say_to(&ben, "lobby", &text("no proof"), &tagged)), "bad-operation");
    assert_eq!(refused(town.hide(&ben, "lobby", 2)), "no-such-message");
    town.hide(&ben, "lobby", 0).unwrap();
    assert!(stored_secrets(&town).is_empty());
}

// G16, G93
#[test]
fn an_edit_that_clients_ignore_erases_nothing() {
    let mut town = Town::new();
    town.say(&person(2), "lobby", &text("first")).unwrap();
    town.say(&person(2), "lobby", &edit("")).unwrap();
    town.wait(DAY_US + 1);
    town.say(&person(2), "lobby", &edit("late")).unwrap();
    let message = first_message(&town);
    assert_eq!((&*message.text, message.is_edited), ("first", false));
}

// G3, G93
#[test]
fn a_text_from_before_these_rules_stays_until_the_next_edit() {
    let [first, second, third, ..] = SECRETS;
    let mut town = Town::with_rules(11);
    for content in [text(first), edit(second)] {
        town.say(&person(2), "lobby", &content).unwrap();
    }
    town.upgrade_through(12..=12);
    assert_eq!(first_message(&town).first_text.as_deref(), Some(first));
    town.say(&person(2), "lobby", &edit(third)).unwrap();
    assert_eq!(stored_secrets(&town), [third]);
}

// G93, U16
#[test]
fn the_salt_of_an_erased_text_is_cleared() {
    let earlier = [MessageId::of(&PublicKey::default(), b"earlier")];
    let stamped = |salt, words| Stamp::new(WallTime(5), salt, &earlier).behind(&text(words));
    assert_eq!(with_text(&stamped([3; 16], "old"), "new"), Some(stamped([0; 16], "new")));
    assert_eq!(with_text(&text("old").encode(), &"x".repeat(18_000)), Some(text("").encode()));
}

// G95: the web app's tests expect the same bytes.
#[test]
fn only_the_deleter_records_an_imported_message_and_without_its_text() {
    let imported = Content::Text { text: "secret".into(), reply: None, original_time: Some(WallTime(7)) };
    for (content, expected) in [
        (Nick("Mia".into()).behind(&imported), "030000004d696101070000000000000000000000"),
        (text("[log 20:01] secret").encode(), "03000000616461000c0000005b6c6f672032303a30315d20"),
    ] {
        let mut town = Town::new();
        let posting = |content| super::polls::tagged("lobby", &[], content);
        town.act(&person(1), &posting(content)).unwrap();
        let record = DeletedImport::of(&town.entries(&town.eve, "lobby").unwrap()[0]).unwrap();
        assert_eq!(hex::encode(record.content(1)), format!("0201000000000000000000000000{expected}"));
        assert!(record.time().is_some());
        town.hide(&person(1), "lobby", 0).unwrap();
        for (author, shown) in [(2, None), (1, Some(record.clone()))] {
            town.act(&person(author), &posting(record.content(0))).unwrap();
            assert_eq!(first_message(&town).deleted_import, shown);
        }
    }
}
