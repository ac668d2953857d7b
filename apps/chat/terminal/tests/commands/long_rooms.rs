//! `history`, `export` and `show` in a room that spans several pages.

use super::bot_failures::Silent;
use crate::PROGRAM;
use outvote::protocol::{Blob, BoundedVec, WallTime};
use outvote_chat::view::{MessageId, Stamp};
use outvote_chat::{ChatOperation, Content};
use outvote_chat_client::session::ChatSession;
use outvote_operator::unstable::commands::HomeDir;
use outvote_testkit::Demo;
use serde_json::Value;
use std::fs;
use std::sync::Arc;

const COUNT: usize = 2300;

#[test]
#[ignore = "slow"]
fn edits_and_reactions_reach_their_messages_across_pages() {
    let demo = Demo::start(PROGRAM, &["--mode", "federated", "--replicas", "1"]);
    demo.done(&["chat", "register", "ada"]);
    demo.done(&["chat", "join", "lobby"]);
    let import = |range: std::ops::Range<usize>| {
        let log: String = range.map(|number| format!("[10:00] <ada> message {number}\n")).collect();
        fs::write(demo.stage.path("2026-12-14.log"), log).unwrap();
        demo.done(&["chat", "import", "2026-12-14.log", "--room", "long"]);
    };
    let history =
        |limit: &str| demo.done(&["chat", "history", "long", "--limit", limit, "--output", "json"]).out;
    let parse = |json: &str| serde_json::from_str::<Value>(json).unwrap();
    import(0..1600);
    let first = parse(&history("1600"))["messages"][0]["index"].to_string();
    demo.done(&["chat", "react", "long", &first, "middle"]);
    import(1600..COUNT);
    demo.done(&["chat", "edit", "long", &first, "edited late"]);

    let whole = history("1000000");
    let messages = parse(&whole)["messages"].as_array().unwrap().clone();
    assert_eq!(whole, format!("{}\n", parse(&whole)), "the pages join into one compact JSON value");
    assert_eq!([&messages[0]["text"], &messages[0]["reactions"][0]["symbol"]], ["edited late", "middle"]);
    assert_eq!(messages.len(), COUNT);
    assert!(messages.iter().enumerate().skip(1).all(|(at, one)| one["text"] == format!("message {at}")));
    for limit in [0, 1, 700, COUNT] {
        let latest = parse(&history(&limit.to_string()));
        assert!(latest["messages"].as_array().unwrap()[..] == messages[COUNT - limit..], "--limit {limit}");
    }

    demo.done(&["chat", "export", "long", "-o", "saved"]);
    let saved = |name: &str| fs::read_to_string(demo.stage.path("saved").join(name)).unwrap();
    let text = saved("messages.txt");
    assert!(text.contains(&format!("\n#{first} 10:00 ada: edited late\n")), "replies cite these numbers");
    assert_eq!(text.lines().filter(|line| line.starts_with('#')).count(), COUNT);
    let json = saved("messages.json");
    assert!(json == format!("{:#}", parse(&json)) && parse(&json)["messages"][0]["text"] == "edited late");

    let shown = demo.json(&["chat", "show", "long", &first]);
    assert_eq!([&shown["text"], &shown["reactions"]], [&messages[0]["text"], &messages[0]["reactions"]]);
}

// U17
#[test]
#[ignore = "slow"]
fn a_conversation_that_was_confirmed_in_reverse_keeps_its_order_across_pages() {
    let demo = Demo::start(PROGRAM, &["--mode", "federated", "--replicas", "1"]);
    demo.done(&["chat", "register", "ada"]);
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let session = || {
        ChatSession::new(HomeDir::new(demo.stage.path("demo")).dir(), Some("ada".into()), Arc::new(Silent))
    };
    let ada = runtime.block_on(session().person()).unwrap();
    let mut talk: Vec<Vec<u8>> = Vec::new();
    for text in ["question", "answer", "thanks", "much later"] {
        let last = talk.last().map(|content| MessageId::of(&ada, content));
        let mut stamp = Stamp::new(WallTime(1), [0; 16], last.as_slice());
        stamp.quoted = last;
        talk.push(stamp.behind(&Content::text(text)));
    }
    // Each text is on another page than the one that it names.
    let mut expected = Vec::new();
    for (round, at) in [2, 1, 0, 3].into_iter().enumerate() {
        let others: Vec<_> = (0..400).map(|number| format!("message {round} {number}")).collect();
        let log: String = others.iter().map(|text| format!("[10:00] <ada> {text}\n")).collect();
        fs::write(demo.stage.path("2026-12-14.log"), log).unwrap();
        demo.done(&["chat", "import", "2026-12-14.log", "--room", "long"]);
        expected.extend(others);
        let content = Blob::new(talk[at].clone()).unwrap();
        runtime.block_on(async {
            let session = session();
            let room = session.resolve_room("long").await.unwrap();
            session
                .execute(&ChatOperation::PostContent { room, notify: BoundedVec::default(), content })
                .await
                .unwrap();
        });
        match at {
            0 => expected.extend(["question", "answer", "thanks"].map(String::from)),
            3 => expected.push("much later".into()),
            _ => {}
        }
    }

    demo.done(&["chat", "export", "long", "-o", "saved"]);
    let exported =
        serde_json::from_str(&fs::read_to_string(demo.stage.path("saved/messages.json")).unwrap()).unwrap();
    let history = |limit: &str| demo.json(&["chat", "history", "long", "--limit", limit]);
    for json in [exported, history("1000000"), history("1604")] {
        let messages = json["messages"].as_array().unwrap();
        let texts: Vec<_> = messages.iter().map(|message| message["text"].as_str().unwrap()).collect();
        assert!(texts == expected, "{texts:?}");
        let [question, answer, thanks] = &messages[1200..1203] else { unreachable!() };
        assert_eq!(question["written_us"], 1, "it was confirmed long after its writing");
        assert_eq!([&answer["reply"], &thanks["reply"]], [&question["index"], &answer["index"]]);
    }
}
