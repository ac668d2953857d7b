//! Tests the order in which a conversation is shown. The web app's tests read the same vectors.

use crate::common::hex;
use crate::views::{entry, kept};
use outvote_chat::view::{Item, Link, MessageId, Stamp, Timeline, conversation_order};
use outvote_chat::{Content, EntryView};
use outvote_sdk::protocol::WallTime;
use proptest::prelude::*;
use serde_json::json;

fn id(message: &EntryView) -> MessageId {
    MessageId::of(&message.key, &message.content)
}

fn written(author: u8, text: &str, seen: &[&EntryView], quoted: Option<&EntryView>) -> EntryView {
    let seen: Vec<_> = seen.iter().map(|message| id(message)).collect();
    let mut stamp = Stamp::new(WallTime(7), [author; 16], &seen);
    stamp.quoted = quoted.map(id);
    EntryView { content: stamp.behind(&Content::text(text)), ..entry(0, author, &Content::text("")) }
}

fn log(entries: &[(u64, &EntryView)]) -> Vec<EntryView> {
    entries.iter().map(|(index, entry)| EntryView { index: *index, ..(*entry).clone() }).collect()
}

/// Returns each message's index and the index that it quotes.
fn shown(entries: &[EntryView]) -> Vec<(u64, Option<u64>)> {
    let mut timeline = Timeline::default();
    entries.iter().cloned().for_each(|entry| timeline.take(entry));
    let describe = |item| match item {
        Item::Message(message) => (message.index, message.reply),
        Item::Change(change) => (change.index, None),
    };
    timeline.items().map(describe).collect()
}

// U16, U17
#[test]
fn the_order_of_a_conversation_matches_the_test_vectors() {
    let ex = written(1, "Shall I invite your ex?", &[], None);
    let no = written(2, "No!", &[&ex], None);
    let cake = written(1, "Shall I bring a cake?", &[&ex, &no], None);
    let yes = written(2, "Yes please", &[&ex, &no, &cake], None);
    let why = written(3, "Why?", &[&ex], Some(&ex));
    let plain = entry(0, 3, &Content::text("from an earlier client"));
    let erased = EntryView { content: vec![0], hidden: true, ..cake.clone() };
    let deletion = entry(0, 1, &Content::Hidden { index: 2 });
    let copy = EntryView { key: plain.key, ..ex.clone() };
    let [in_time, late] =
        [0, 1].map(|more| EntryView { time_us: ex.time_us + 600_000_000 + more, ..ex.clone() });
    let cases = [
        ("the log has the order", log(&[(0, &ex), (1, &no), (2, &cake), (3, &yes)]), vec![0, 1, 2, 3]),
        ("a liar has reordered it", log(&[(0, &no), (1, &yes), (2, &ex), (3, &cake)]), vec![2, 0, 3, 1]),
        ("a missing name delays nothing", log(&[(0, &yes), (1, &plain)]), vec![0, 1]),
        ("other messages stay", log(&[(0, &no), (1, &plain), (2, &ex), (3, &cake)]), vec![1, 2, 0, 3]),
        ("crossed answers keep their order", log(&[(0, &why), (1, &no), (2, &ex)]), vec![2, 0, 1]),
        ("a late answer does not move up", log(&[(0, &ex), (1, &no), (2, &why)]), vec![0, 1, 2]),
        ("an erased text is bridged", log(&[(0, &yes), (1, &erased), (2, &ex)]), vec![1, 2, 0]),
        (
            "a deleted text is not named",
            log(&[(0, &why), (1, &plain), (2, &ex), (3, &deletion)]),
            vec![0, 1, 2],
        ),
        ("a deleted text names nothing", log(&[(2, &no), (3, &ex), (4, &deletion)]), vec![2, 3]),
        ("a repeated text is named once", log(&[(0, &ex), (1, &no), (2, &ex)]), vec![0, 1, 2]),
        ("another author's copy is not named", log(&[(0, &no), (1, &copy)]), vec![0, 1]),
        ("a name reaches ten minutes", log(&[(0, &why), (1, &in_time)]), vec![1, 0]),
        ("a later text cannot move an old one", log(&[(0, &why), (1, &late)]), vec![0, 1]),
        ("a name reaches 500 entries", log(&[(0, &why), (500, &ex)]), vec![500, 0]),
        ("a name reaches no further", log(&[(0, &why), (501, &ex)]), vec![0, 501]),
    ];
    let made = cases.map(|(name, entries, expected)| {
        let (order, replies): (Vec<_>, Vec<_>) = shown(&entries).into_iter().unzip();
        assert_eq!(order, expected, "{name}");
        let describe = |entry: &EntryView| {
            json!({"index": entry.index, "key": entry.key.to_hex(), "content": hex(&entry.content), "hidden": entry.hidden, "time_us": entry.time_us})
        };
        json!({"name": name, "entries": entries.iter().map(describe).collect::<Vec<_>>(), "order": order, "replies": replies})
    });
    assert_eq!(kept("order.json", &json!(made)), json!(made));
    assert_eq!(shown(&log(&[(0, &why), (1, &ex)])), [(1, None), (0, Some(1))]);
    assert_eq!(Content::read(&why.content), Some(Content::text("Why?")), "earlier clients read the text");
}

proptest! {
    // U16, U17
    #[test]
    fn no_order_of_the_log_changes_a_conversation(
        indices in Just((0..40).collect::<Vec<u64>>()).prop_shuffle(),
    ) {
        let mut talk: Vec<EntryView> = Vec::new();
        for (index, author) in indices.iter().zip([1, 1, 2, 3, 2].into_iter().cycle()) {
            let message = written(author, "ok", &talk.iter().collect::<Vec<_>>(), None);
            talk.push(EntryView { index: *index, ..message });
        }
        let expected: Vec<_> = indices.iter().map(|index| (*index, None)).collect();
        prop_assert_eq!(shown(&talk), expected);
        talk.sort_by_key(|entry| entry.index);
        let links: Vec<_> = talk.iter().map(|entry| Link::new(entry.index, &entry.key, &entry.content)).collect();
        prop_assert_eq!(conversation_order(&links).into_iter().map(|at| at as u64).collect::<Vec<_>>(), indices);
    }
}
