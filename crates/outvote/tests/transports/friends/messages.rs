//! The ready-made rules for a conversation.

use super::app::key;
use outvote::peer::{Message, Messages, Write};
use outvote::prelude::*;
use std::time::Duration;

type Chat = Messages<i64, String>;

/// Writes a row a minute after the previous one.
fn write(chat: &mut TypedSandbox<Chat>, author: u8, id: i64, text: Option<&str>) {
    chat.advance(Duration::from_secs(60));
    chat.execute(key(author), Write::Rows(vec![(id, text.map(String::from))])).unwrap();
}

fn conversation(chat: &TypedSandbox<Chat>) -> Vec<Message<String>> {
    let mut messages: Vec<_> =
        chat.query(Cursor::START).unwrap().rows.into_iter().filter_map(|row| row.1).collect();
    messages.sort_by_key(|message| message.position);
    messages
}

#[test]
fn an_author_can_neither_backdate_a_message_nor_change_one_unnoticed() {
    let mut chat = TypedSandbox::new(Chat::new());
    write(&mut chat, 0, 5, Some("At the station."));
    write(&mut chat, 1, 5, Some("See you."));
    write(&mut chat, 0, 1, Some("backdated"));
    let posted = conversation(&chat);
    let texts: Vec<_> = posted.iter().map(|message| message.content.as_deref().unwrap()).collect();
    assert_eq!(texts, ["At the station.", "See you.", "backdated"]);
    assert!(posted.is_sorted_by(|earlier, later| earlier.time < later.time));
    assert!(posted.iter().all(|message| message.revision == 0 && message.revised == message.time));

    // A repeated import and the deletion of a missing message change nothing.
    write(&mut chat, 0, 5, Some("At the station."));
    write(&mut chat, 1, 1, None);
    assert_eq!(conversation(&chat), posted);

    for (revision, text) in [(1, Some("At the harbour.")), (2, None), (3, Some("At the station."))] {
        write(&mut chat, 0, 5, text);
        let now = conversation(&chat);
        assert!(now[0].revised > posted[2].time);
        let content = text.map(String::from);
        assert_eq!(now[0], Message { revision, revised: now[0].revised, content, ..posted[0] });
        assert_eq!(now[1..], posted[1..]);
    }
    chat.check_determinism();
}
