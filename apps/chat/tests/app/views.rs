//! Tests how messages are displayed, using the cases in `vectors/` that the web app's tests also
//! read. The result must not depend on the order in which data arrives.
//!
//! To regenerate the cases, run
//! `OUTVOTE_WRITE_VECTORS=1 cargo test --workspace --test app vectors -- --include-ignored`.
//! Review the diff before committing it.

use crate::common::domain_bytes;
use crate::common::hex;
use crate::rules::town::{committee, person};
use outvote_chat::view::{DeliveryStatus, Item, Outbox, Timeline};
use outvote_chat::{
    Attachment, Change, ChatOperation, ChatQuestion, Content, EntryView, ReadMark, Restriction, Role,
    direct_name,
};
use outvote_sdk::protocol::{Blob, BoundedVec, WallTime};
use outvote_sdk::unstable::statements::Members;
use outvote_sdk::{Digest, PublicKey};
use proptest::prelude::*;
use serde_json::{Value, json};
use std::path::PathBuf;

const HOUR_US: u64 = 3_600_000_000;

fn key(number: u8) -> PublicKey {
    PublicKey([number; 32])
}

pub(crate) fn entry(index: u64, author: u8, content: &Content) -> EntryView {
    EntryView {
        index,
        sequence: 100 + index,
        position: 0,
        author: ["ada", "ben", "eve"][usize::from(author) - 1].into(),
        key: key(author),
        time_us: 1_000 * HOUR_US + index,
        notify: Vec::new(),
        content: content.encode(),
        hidden: false,
    }
}

fn reply(text: &str, reply: u64) -> Content {
    Content::Text { text: text.into(), reply: Some(reply), original_time: None }
}

fn edit(index: u64, text: &str) -> Content {
    Content::Edit { index, text: text.into() }
}

pub(crate) fn react(index: u64, symbol: &str, is_on: bool) -> Content {
    Content::Reaction { index, symbol: symbol.into(), is_on }
}

fn picture(text: &str) -> Content {
    Content::File(Attachment {
        file: Digest([5; 32]),
        size: 70_000,
        name: "hill.webp".into(),
        media: "image/webp".into(),
        width: 640,
        height: 480,
        text: text.into(),
        reply: None,
        original_time: None,
    })
}

type Case = (&'static str, Vec<EntryView>);

/// What happens in a room, with a name for each case.
fn cases() -> Vec<Case> {
    [messages(), deletions_and_others()].concat()
}

fn messages() -> Vec<Case> {
    let text = Content::text;
    let later = |entry: EntryView, us| EntryView { time_us: entry.time_us + us, ..entry };
    vec![
        (
            "texts and an answer",
            vec![
                entry(0, 1, &text("hello")),
                entry(1, 2, &reply("hi", 0)),
                entry(2, 2, &reply("to what is not there", 99)),
                EntryView { notify: vec![key(2)], ..entry(3, 1, &text("@ben look")) },
            ],
        ),
        (
            "only the author edits, and the last edit counts",
            vec![
                entry(0, 1, &text("first")),
                entry(1, 1, &edit(0, "second")),
                entry(2, 2, &edit(0, "not mine")),
                entry(3, 1, &edit(0, "third")),
                entry(4, 1, &edit(0, "")),
                entry(5, 1, &edit(7, "nothing there")),
            ],
        ),
        (
            "an edit counts for a day",
            vec![
                entry(0, 1, &text("first")),
                later(entry(1, 1, &edit(0, "in time")), 24 * HOUR_US - 1),
                later(entry(2, 1, &edit(0, "too late")), 24 * HOUR_US),
            ],
        ),
        (
            "reactions in the order in which they came, each person's last word",
            vec![
                entry(0, 1, &text("cake?")),
                entry(1, 2, &react(0, "👍", true)),
                entry(2, 1, &react(0, "🎂", true)),
                entry(3, 3, &react(0, "👍", true)),
                entry(4, 2, &react(0, "👍", false)),
                entry(5, 1, &react(0, "👍", true)),
                entry(6, 1, &react(0, "🎂", true)),
                entry(7, 1, &react(0, "", true)),
                entry(8, 1, &react(0, &"x".repeat(65), true)),
            ],
        ),
        (
            "one sign from several keyboards, and the longest emoji",
            vec![
                entry(0, 1, &text("we are three now")),
                entry(1, 1, &react(0, "\u{2764}", true)),
                entry(2, 2, &react(0, "\u{2764}\u{fe0f}", true)),
                entry(3, 3, &react(0, "\u{2764}\u{fe0e}", true)),
                entry(4, 3, &react(0, "\u{2764}", false)),
                entry(5, 3, &react(0, "\u{fe0f}", true)),
                entry(6, 3, &react(0, "👩🏽\u{200d}❤\u{fe0f}\u{200d}💋\u{200d}👨🏿", true)),
            ],
        ),
        (
            "an edit names somebody, and only its author's counts",
            vec![
                EntryView { notify: vec![key(3)], ..entry(0, 1, &text("@eve?")) },
                EntryView { notify: vec![key(2), key(3)], ..entry(1, 1, &edit(0, "@eve, @ben?")) },
                EntryView { notify: vec![key(1)], ..entry(2, 2, &edit(0, "@ada")) },
            ],
        ),
    ]
}

fn deletions_and_others() -> Vec<Case> {
    let text = Content::text;
    let hidden = |entry: EntryView| EntryView { content: entry.content[..1].to_vec(), hidden: true, ..entry };
    let changed = |person: u8, name: &str, change, until| Content::Changed {
        person: key(person),
        name: name.into(),
        change,
        until: WallTime(until),
    };
    vec![
        (
            "what is deleted stays deleted, and nothing counts for it",
            vec![
                hidden(entry(0, 1, &text("gone"))),
                entry(1, 2, &react(0, "👍", true)),
                entry(2, 3, &Content::Hidden { index: 0 }),
                entry(3, 1, &edit(0, "back")),
                entry(4, 2, &text("seen before it went")),
                entry(5, 2, &Content::Hidden { index: 4 }),
            ],
        ),
        (
            "a reaction and an edit that were taken back",
            vec![
                entry(0, 1, &text("first")),
                entry(1, 1, &edit(0, "second")),
                hidden(entry(2, 2, &react(0, "👍", true))),
                entry(3, 1, &Content::Hidden { index: 1 }),
            ],
        ),
        (
            "a picture, and its caption edited away",
            vec![
                entry(0, 1, &picture("the hill")),
                entry(1, 2, &react(0, "😍", true)),
                entry(2, 1, &edit(0, "")),
            ],
        ),
        (
            "a message that was brought in",
            vec![entry(
                0,
                1,
                &Content::Text {
                    text: "old".into(),
                    reply: None,
                    original_time: Some(WallTime(5 * HOUR_US)),
                },
            )],
        ),
        (
            "kinds and fields of a newer program",
            vec![
                EntryView { content: vec![9, 1, 2, 3], ..entry(0, 1, &text("")) },
                EntryView { content: [text("known").encode(), vec![7]].concat(), ..entry(1, 1, &text("")) },
                EntryView { content: vec![0, 255], ..entry(2, 1, &text("")) },
                EntryView { content: vec![200, 1], ..entry(3, 1, &text("")) },
            ],
        ),
        (
            "who came, went and became what",
            vec![
                entry(0, 2, &changed(2, "ben", Change::Joined, 0)),
                entry(1, 1, &changed(2, "ben", Change::Moderator, 0)),
                entry(2, 2, &changed(3, "eve", Change::Muted, 1_001 * HOUR_US)),
                entry(3, 2, &changed(3, "eve", Change::Muted, 0)),
            ],
        ),
    ]
}

fn entry_of(json: &Value) -> EntryView {
    let key = |value: &Value| PublicKey::from_hex(value.as_str().unwrap()).unwrap();
    EntryView {
        index: json["index"].as_u64().unwrap(),
        sequence: json["sequence"].as_u64().unwrap(),
        position: u32::try_from(json["position"].as_u64().unwrap()).unwrap(),
        author: json["author"].as_str().unwrap().into(),
        key: key(&json["key"]),
        time_us: json["time_us"].as_u64().unwrap(),
        notify: json["notify"].as_array().unwrap().iter().map(key).collect(),
        content: bytes(json["content"].as_str().unwrap()),
        hidden: json["hidden"].as_bool().unwrap(),
    }
}

fn bytes(hex: &str) -> Vec<u8> {
    (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap()).collect()
}

pub(crate) fn items(entries: impl IntoIterator<Item = EntryView>) -> Vec<Item> {
    let mut timeline = Timeline::default();
    entries.into_iter().for_each(|entry| timeline.take(entry));
    timeline.items().collect()
}

/// The file as it is kept; written first if somebody asks for that.
pub(crate) fn kept(name: &str, made: &Value) -> Value {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("vectors").join(name);
    if std::env::var_os("OUTVOTE_WRITE_VECTORS").is_some() {
        std::fs::write(&path, serde_json::to_string_pretty(made).unwrap() + "\n").unwrap();
    }
    serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap()
}

#[test]
fn a_voice_message_shows_its_duration_and_never_its_key() {
    let mut voice = outvote_chat::BlobAttachment::new(
        outvote_sdk::blobs::BlobId::MIN,
        900,
        "voice.m4a".into(),
        "audio/mp4".into(),
    );
    voice.key = Some(outvote_chat::sealed::FileKey([0xcd; 32]));
    voice.duration_ms = 66_500;
    voice.waveform = vec![9];
    let entry = EntryView { content: Content::Blob(voice).encode(), ..cases().remove(0).1.remove(0) };
    let mut timeline = Timeline::default();
    timeline.take(entry);
    let Some(Item::Message(message)) = timeline.items().next() else { panic!("expected a message") };
    assert_eq!(message.describe(), "[voice message 1:07]");
    let shown = json!(message);
    assert_eq!(shown["blob"], json!({"id": "0".repeat(88), "duration_ms": 66_500, "is_voice": true}));
    assert_eq!((&shown["file"]["name"], &shown["file"]["size"]), (&json!("voice.m4a"), &json!(900)));
    assert!(!shown.to_string().contains("cdcd"));
}

// G15, G16
#[test]
fn the_timeline_matches_the_test_vectors() {
    let made: Vec<Value> = cases()
        .into_iter()
        .map(|(name, entries)| json!({"name": name, "entries": entries, "items": items(entries.clone())}))
        .collect();
    let kept = kept("timeline.json", &json!(made));
    for case in kept.as_array().unwrap() {
        let entries: Vec<EntryView> = case["entries"].as_array().unwrap().iter().map(entry_of).collect();
        assert_eq!(json!(items(entries)), case["items"], "{}", case["name"]);
    }
    assert_eq!(kept, json!(made), "the cases that are kept are those of this test");
}

#[test]
fn a_message_stays_in_the_timeline_until_too_many_later_entries_refer_to_it() {
    let mut timeline = Timeline::default();
    (0..5).for_each(|index| timeline.take(entry(index, 1, &reply("hi", 0))));
    for (said, shown, span) in
        [(5..23, vec![3, 4], (3, 22)), (23..24, vec![4], (4, 23)), (24..40, vec![], (20, 39))]
    {
        said.for_each(|index| timeline.take(entry(index, 2, &react(3, "👍", index % 2 == 1))));
        timeline.keep_latest(2);
        let kept: Vec<u64> = timeline.items().map(|item| item.index()).collect();
        assert_eq!((kept, timeline.span()), (shown, Some(span)));
    }
}

/// Clients in other languages write these bytes: operations, contents, queries and the signed data.
#[test]
fn the_encoding_matches_the_test_vectors() {
    let ada = person(1);
    let ben = key(2);
    let clients = Members::of(&committee()).clients;
    let room = || "lobby".to_string();
    let notify = BoundedVec::new(vec![ben]).unwrap();
    let operations = [
        ChatOperation::OpenDirect { person: ben },
        ChatOperation::HideMessage { room: room(), index: 7 },
        ChatOperation::PostContent {
            room: room(),
            notify,
            content: Blob::new(reply("hi", 3).encode()).unwrap(),
        },
        ChatOperation::PutPiece {
            room: room(),
            file: Digest([5; 32]),
            size: 3,
            number: 0,
            data: Blob::new(vec![1, 2, 3]).unwrap(),
        },
        ChatOperation::DropFile { room: room(), author: ben, file: Digest([5; 32]) },
        ChatOperation::SetRole { room: room(), person: ben, role: Role::Owner },
        ChatOperation::Restrict { room: room(), person: ben, what: Restriction::Ban, until: WallTime(9) },
        ChatOperation::ClaimRoom { room: room() },
    ];
    let mark = || ReadMark { room: room(), next: 4 };
    let queries = [
        ChatQuestion::Rules {},
        ChatQuestion::MyRooms { seen: BoundedVec::new(vec![mark()]).unwrap(), limit: 50 },
        ChatQuestion::Entries { room: room(), before: Some(9), after: None, limit: 100 },
        ChatQuestion::People { room: room(), after: Some(ben), limit: 0 },
        ChatQuestion::Directory { starts_with: "a".into(), after: None, limit: 10 },
        ChatQuestion::File { room: room(), author: ben, file: Digest([5; 32]), from: 8 },
        ChatQuestion::Summary { mark: mark() },
    ];
    let contents = [reply("hi", 3), edit(3, "ho"), react(3, "👍", true), picture("the hill")];
    let asked = WallTime(1_000 * HOUR_US);
    let signed = queries[2].signed(&ada, &clients, asked);
    let ChatQuestion::Signed { signature, .. } = &signed else { unreachable!("it is signed") };
    let name = |value: &dyn std::fmt::Debug| {
        let text = format!("{value:?}");
        text.split([' ', '(']).next().unwrap().to_string()
    };
    let made = json!({
        "operations": operations.iter().map(|one| json!({"name": name(one), "bytes": hex(&one.encode())})).collect::<Vec<_>>(),
        "questions": queries.iter().map(|one| json!({"name": name(one), "bytes": hex(&one.encode())})).collect::<Vec<_>>(),
        "contents": contents.iter().map(|one| json!({"name": name(one), "bytes": hex(&one.encode())})).collect::<Vec<_>>(),
        "signed_question": {
            "seed": "01".repeat(32),
            "reader": ada.public_key().to_hex(),
            "client_domain": hex(&domain_bytes(&clients)),
            "asked": asked.0,
            "question": hex(&queries[2].encode()),
            "signing_bytes": hex(&ChatQuestion::signing_bytes(&clients, &ada.public_key(), asked, &queries[2].encode())),
            "signature": hex(&signature.0),
            "bytes": hex(&signed.encode()),
        },
        "direct_room": {"one": key(2).to_hex(), "other": key(1).to_hex(), "room": direct_name(&key(2), &key(1))},
    });
    assert_eq!(kept("encoding.json", &made), made);
}

fn content() -> impl Strategy<Value = Content> {
    let index = || 0..12u64;
    let word = || prop::sample::select(vec!["", "a", "b", "👍"]).prop_map(String::from);
    prop_oneof![
        4 => word().prop_map(Content::text),
        2 => (index(), word()).prop_map(|(index, text)| Content::Edit { index, text }),
        3 => (index(), word(), any::<bool>())
            .prop_map(|(index, symbol, is_on)| Content::Reaction { index, symbol, is_on }),
        1 => index().prop_map(|index| Content::Hidden { index }),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 256, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn the_arrival_order_of_entries_does_not_matter(
        contents in prop::collection::vec((1..4u8, content()), 1..12),
        order in prop::collection::vec(0..12usize, 0..40),
    ) {
        let entries: Vec<EntryView> =
            contents.iter().zip(0..).map(|((author, content), index)| entry(index, *author, content)).collect();
        let straight = items(entries.clone());
        let mixed = order.iter().filter_map(|at| entries.get(*at)).chain(entries.iter().rev()).cloned();
        prop_assert_eq!(items(mixed), straight);
    }
}

#[test]
fn a_sent_message_leaves_the_outbox_once_its_room_shows_it_and_its_outcome_is_final() {
    let mut outbox = Outbox::default();
    let one = outbox.add("lobby", "hi");
    let other = outbox.add("lobby", "ho");
    outbox.learn(one, DeliveryStatus::Waiting);
    outbox.learn(one, DeliveryStatus::Agreed { index: 4 });
    outbox.learn(one, DeliveryStatus::Waiting);
    outbox.learn(other, DeliveryStatus::Refused { reason: "muted".into() });
    outbox.settle("lobby", 4);
    outbox.settle("attic", 9);
    assert_eq!(outbox.of_room("lobby").count(), 2);
    outbox.settle("lobby", 5);
    let left: Vec<_> = outbox.messages().iter().map(|message| message.id).collect();
    assert_eq!(left, [other]);
    outbox.dismiss(other);
    assert!(outbox.messages().is_empty());
}
