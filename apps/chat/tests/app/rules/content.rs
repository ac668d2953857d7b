//! Tests opaque message content, which replicas order without parsing.

use super::town::{Town, refused, text};
use outvote_chat::{
    Access, Change, ChatAnswer, ChatOperation, ChatQuestion, Content, MAX_CONTENT_BYTES, MAX_NOTIFIED,
};
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::{Blob, BoundedVec, WallTime};

fn raw(town: &mut Town, content: Vec<u8>) -> Result<ChatAnswer, String> {
    let ada = super::town::person(1);
    let notify = BoundedVec::default();
    let content = Blob::new(content).unwrap();
    town.act(&ada, &ChatOperation::PostContent { room: "lobby".into(), notify, content })
}

// G14
#[test]
fn any_content_is_stored_unchanged_and_only_replicas_write_notes() {
    let mut town = Town::new();
    let kept = [text("hi").encode(), vec![0], vec![4], vec![127, 1, 2], vec![7; MAX_CONTENT_BYTES]];
    for content in &kept {
        raw(&mut town, content.clone()).unwrap();
    }
    for note in [Content::Hidden { index: 0 }.encode(), vec![128], vec![255, 0]] {
        assert_eq!(refused(raw(&mut town, note)), "bad-operation");
    }
    assert_eq!(refused(raw(&mut town, Vec::new())), "text-empty");
    let entries = town.entries(&town.ben, "lobby").unwrap();
    assert_eq!(entries.into_iter().map(|entry| entry.content).collect::<Vec<_>>(), kept);
}

#[test]
fn content_that_is_too_long_or_mentions_too_many_users_is_rejected() {
    let room = [5, 0, 0, 0, b'l', b'o', b'b', b'b', b'y'];
    let notify =
        |count: usize| [&u32::try_from(count).unwrap().to_le_bytes()[..], &vec![1; 32 * count]].concat();
    let content =
        |length: usize| [&u32::try_from(length).unwrap().to_le_bytes()[..], &vec![4; length]].concat();
    let decode = |people, bytes| {
        ChatOperation::decode(&[&[21u8][..], &room[..], &notify(people), &content(bytes)].concat()).is_ok()
    };
    assert!(decode(MAX_NOTIFIED, MAX_CONTENT_BYTES));
    assert!(!decode(MAX_NOTIFIED + 1, 1));
    assert!(!decode(0, MAX_CONTENT_BYTES + 1));
}

#[test]
fn a_reader_ignores_content_that_a_newer_program_adds() {
    let mut bytes =
        Content::Text { text: "hi".into(), reply: Some(3), original_time: Some(WallTime(9)) }.encode();
    let known = Content::read(&bytes);
    bytes.extend(b"and more");
    assert_eq!(Content::read(&bytes), known);
    assert_eq!(Content::read(&[9, 9]), None);
    assert_eq!(Content::read(&[]), None);
}

// G17
#[test]
fn only_the_author_or_a_moderator_can_delete_a_message() {
    let mut town = Town::new();
    let ada = super::town::person(1);
    let ben = super::town::person(2);
    let eve = super::town::person(3);
    for word in ["zero", "one", "two"] {
        town.say(&ben, "lobby", &text(word)).unwrap();
    }
    assert_eq!(refused(town.hide(&eve, "lobby", 0)), "not-allowed");
    assert_eq!(refused(town.hide(&ben, "lobby", 3)), "no-such-message");
    assert!(town.hide(&ben, "lobby", 0).is_ok());
    assert!(town.hide(&ada, "lobby", 1).is_ok());
    // Once more changes nothing, and what replicas wrote stays.
    assert!(town.hide(&ada, "lobby", 1).is_ok());
    assert_eq!(refused(town.hide(&ada, "lobby", 3)), "no-such-message");
    let entries = town.entries(&eve, "lobby").unwrap();
    assert_eq!(
        entries.iter().map(|entry| entry.hidden).collect::<Vec<_>>(),
        [true, true, false, false, false]
    );
    assert_eq!((entries[0].content.as_slice(), entries[0].notify.len()), (&[0][..], 0));
    assert_eq!(Content::read(&entries[3].content), Some(Content::Hidden { index: 0 }));
    assert_eq!((entries[4].author.as_str(), entries.len()), ("ada", 5));
}

#[test]
fn older_programs_read_every_entry_as_a_text() {
    let mut town = Town::new();
    let ada = super::town::person(1);
    let ben = super::town::person(2);
    town.invite(&ada, "attic", &ben).unwrap();
    town.say(&ada, "attic", &text("hello")).unwrap();
    town.say(&ben, "attic", &Content::Reaction { index: 1, symbol: "👍".into(), is_on: true }).unwrap();
    town.say(&ada, "attic", &text("secret")).unwrap();
    town.hide(&ada, "attic", 3).unwrap();
    let query =
        ChatQuestion::History { room: "attic".into(), before: None, after: None, limit: 0, reader: None };
    let Ok(ChatAnswer::History { messages, next_index }) = town.ask_as(&ben, &query) else { panic!() };
    let texts: Vec<_> = messages.iter().map(|message| message.text.as_str()).collect();
    assert_eq!(texts, ["(ben was invited)", "hello", "(👍 for message 1)", "", "(hid message 3)"]);
    assert_eq!((next_index, messages[3].deleted), (5, true));
    let entries = town.entries(&ada, "attic").unwrap();
    let invited = Content::Changed {
        person: ben.public_key(),
        name: "ben".into(),
        change: Change::Invited,
        until: WallTime(0),
    };
    assert_eq!(Content::read(&entries[0].content), Some(invited));
}

#[test]
fn rooms_are_sorted_by_latest_message_and_have_unread_counts() {
    let mut town = Town::new();
    let ada = super::town::person(1);
    let ben = super::town::person(2);
    town.invite(&ada, "attic", &ben).unwrap();
    town.say(&ada, "attic", &text("first")).unwrap();
    town.say(&ben, "lobby", &text("mine")).unwrap();
    let named: [PublicKey; 1] = [ben.public_key()];
    town.say_to(&ada, "lobby", &text(&"@ben long ".repeat(100)), &named).unwrap();
    town.say(&ada, "lobby", &Content::Reaction { index: 0, symbol: "!".into(), is_on: true }).unwrap();
    let rooms = town.rooms(&ben, &[("lobby", 0), ("attic", 0)]);
    let seen: Vec<_> =
        rooms.iter().map(|room| (room.room.as_str(), room.unread, room.mentions, room.next_index)).collect();
    assert_eq!(seen, [("lobby", 1, 1, 3), ("attic", 1, 0, 2)]);
    let latest = rooms[0].latest.as_ref().unwrap();
    let Some(Content::Text { text, .. }) = Content::read(&latest.content) else { panic!("a text") };
    assert_eq!((latest.index, text.chars().count()), (1, 200));
    // What was never counted is read.
    assert_eq!(town.rooms(&ben, &[("lobby", 2)])[0].unread, 0);
    assert_eq!(town.rooms(&ben, &[]).iter().map(|room| room.unread).sum::<u32>(), 0);
}

/// No block is executed while a query is being answered.
#[test]
fn the_search_for_previews_is_bounded_in_rooms_full_of_reactions() {
    let mut town = Town::new();
    let ada = super::town::person(1);
    for number in 0..=100 {
        let room = format!("room {number}");
        town.create(&ada, &room, Access::Public).unwrap();
        town.say(&ada, &room, &text("hi")).unwrap();
        for _ in 1..50 {
            let reaction = Content::Reaction { index: 0, symbol: "!".into(), is_on: true };
            town.say(&ada, &room, &reaction).unwrap();
        }
    }
    // All are listed, and those with the latest news show their message.
    let rooms = town.rooms(&ada, &[]);
    let shown: Vec<bool> = rooms.iter().map(|room| room.latest.is_some()).collect();
    assert_eq!(shown, [vec![true; 100], vec![false; 2]].concat());
}
