//! Tests importing private conversations: they arrive complete, and become public only on request.

use super::lying::LyingReplicas;
use crate::PROGRAM;
use outvote_chat::{ChatAnswer, ChatQuestion, MAX_PAGE};
use outvote_testkit::{Demo, history, until_is};
use serde_json::{Value, json};
use std::fs;

const WHATSAPP: &str =
    "14.12.26, 20:01 - Rose Oak: who comes?\n14.12.26, 20:02 - Tom: the plan\n09:00 Meeting: station\n";
const TELEGRAM: &str = include_str!("../fixtures/telegram-account.json");

fn write(demo: &Demo, name: &str, content: &str) {
    fs::write(demo.stage.path(name), content).unwrap();
}

fn import(demo: &Demo, arguments: &[&str]) -> Value {
    demo.json(&[&["chat", "import"], arguments].concat())
}

/// Expects a refusal that contains these words and leaves the rooms unchanged.
fn assert_refused(demo: &Demo, arguments: &[&str], words: &[&str]) {
    let rooms = || {
        let rooms = demo.json(&["chat", "rooms"])["rooms"].as_array().unwrap().clone();
        rooms.iter().map(|room| (room["room"].clone(), room["next_index"].clone())).collect::<Vec<_>>()
    };
    let before = rooms();
    let done = demo.run(&[&["chat", "import", "--yes"], arguments].concat());
    assert!([1, 2].contains(&done.code) && words.iter().all(|word| done.err.contains(word)), "{done:?}");
    assert_eq!(rooms(), before);
}

/// Each message of a room as `nick: text`.
fn conversation(demo: &Demo, room: &str) -> Vec<String> {
    let line = |one: &Value| format!("{}: {}", one["nick"].as_str().unwrap(), one["text"].as_str().unwrap());
    demo.json(&["chat", "history", room])["messages"].as_array().unwrap().iter().map(line).collect()
}

#[test]
#[ignore = "slow"]
fn private_conversations_are_imported_whole_and_stay_private() {
    let demo = Demo::start(PROGRAM, &[]);
    write(&demo, "chat.txt", WHATSAPP);
    let unregistered = demo.run(&["chat", "import", "chat.txt", "--room", "hut"]);
    assert!(unregistered.code == 2 && unregistered.err.contains("--public"), "{unregistered:?}");
    demo.register(&["ben", "ada"]);
    demo.done(&["chat", "join", "lobby"]);
    whatsapp_creates_an_encrypted_room(&demo);
    exports_of_an_encrypted_room_stay_private(&demo);
    one_chat_of_a_telegram_account_is_imported(&demo);
    flawed_and_rich_telegram_messages_are_read(&demo);
    the_author_of_a_whatsapp_web_export_gets_a_name(&demo);
    files_that_are_not_fully_understood_are_refused(&demo);
    flags_and_direction_marks_survive_a_transcript(&demo);
    telegram_senders_with_one_name_stay_apart(&demo);
    a_deleted_message_stays_deleted(&demo);
    pages_within_one_block_have_every_message_and_its_edits(&demo);
    let replicas = LyingReplicas::in_front_of(&demo);
    replicas_learn_neither_the_title_nor_the_subject_of_a_reply(&replicas);
    a_long_room_is_not_read_for_another_day_or_an_old_message(&demo, &replicas);
}

fn pages_within_one_block_have_every_message_and_its_edits(demo: &Demo) {
    let lines: Vec<String> =
        (0..7).map(|number| format!("14.12.26, 20:0{number} - Rose: line {number}\n")).collect();
    write(demo, "long.txt", &lines.concat());
    import(demo, &["long.txt", "--room", "long"]);
    let first = demo.json(&["chat", "history", "long"])["messages"][0]["index"].to_string();
    demo.done(&["chat", "edit", "long", &first, "corrected"]);
    let mut texts = Vec::new();
    let mut before = u64::MAX.to_string();
    loop {
        let page = demo.json(&["chat", "history", "long", "--limit", "3", "--before-message", &before]);
        let messages = page["messages"].as_array().unwrap();
        let Some(oldest) = messages.first() else { break };
        before = oldest["index"].to_string();
        texts.extend(messages.iter().rev().map(|message| message["text"].as_str().unwrap().to_owned()));
    }
    assert_eq!(texts, ["line 6", "line 5", "line 4", "line 3", "line 2", "line 1", "corrected"]);
}

fn a_deleted_message_stays_deleted(demo: &Demo) {
    write(demo, "family.txt", WHATSAPP);
    import(demo, &["family.txt", "--room", "family"]);
    let index = demo.json(&["chat", "history", "family"])["messages"][0]["index"].to_string();
    demo.done(&["chat", "delete", "family", &index]);
    // Another directory has no record of the import.
    fs::remove_dir_all(demo.stage.path("demo/client/import/messages")).unwrap();
    // The same text on another day is a new message.
    write(demo, "family.txt", &format!("{WHATSAPP}21.12.26, 20:01 - Rose Oak: who comes?\n"));
    for posted in [1, 0] {
        assert_eq!(import(demo, &["family.txt", "--room", "family"])["posted"], posted);
    }
    // G95: this message came alone, so no neighbour says anything about it.
    let index = demo.json(&["chat", "history", "family", "--limit", "1"])["messages"][0]["index"].to_string();
    demo.done(&["chat", "delete", "family", &index]);
    fs::remove_dir_all(demo.stage.path("demo/client/import/messages")).unwrap();
    assert_eq!(import(demo, &["family.txt", "--room", "family"])["posted"], 0);
}

fn telegram_senders_with_one_name_stay_apart(demo: &Demo) {
    let messages = [("user1", "I owe 50"), ("user2", "I owe nothing"), ("user1", "or 60")].map(|(id, text)| {
        json!({"type": "message", "date": "2025-12-14T20:01:07", "from": "Alex", "from_id": id, "text": text})
    });
    for count in [1, 3] {
        write(demo, "alex.json", &json!({"messages": messages[..count]}).to_string());
        let done = demo.done(&["chat", "import", "alex.json", "--room", "debts"]);
        assert_eq!(done.err.contains("different senders have the same name"), count == 3, "{done:?}");
    }
    let expected = ["Alex: I owe 50", "Alex (#6025d1): I owe nothing", "Alex (#0a041b): or 60"];
    until_is(&expected, || conversation(demo, "debts"));
}

fn replicas_learn_neither_the_title_nor_the_subject_of_a_reply(replicas: &LyingReplicas<'_>) {
    let title = "surprise party";
    replicas.done("eve", &["register", "eve"]);
    replicas.done("eve", &["import", "chat.txt", "--room", title, "--dry-run"]);
    replicas.done("eve", &["import", "chat.txt", "--room", title]);
    let index = replicas.json("eve", &["history", title])["messages"][0]["index"].as_u64().unwrap();
    for command in ["reply", "react"] {
        replicas.done("eve", &[command, title, &index.to_string(), "yes"]);
    }
    let mistyped = "suprise party";
    for words in [&["send", mistyped, "the cake"][..], &["history", mistyped], &["join", mistyped]] {
        let refused = replicas.run("eve", words);
        assert!(refused.code == 3 && refused.err.contains("no-such-room"), "{refused:?}");
    }
    assert!(!replicas.has_seen(b"prise party") && !replicas.has_seen(b"the cake"));
    let singles_it_out = |query: &ChatQuestion| matches!(query, ChatQuestion::Entries { before, limit, .. } if *before == Some(index + 1) && *limit < MAX_PAGE);
    assert_eq!(replicas.count_queries(singles_it_out), 0);
    assert_eq!(replicas.count_queries(|query| matches!(query, ChatQuestion::Updates { from: 1.., .. })), 0);
    // G93: an edit names its message, so that the replicas can erase the earlier text.
    let edit = || replicas.done("eve", &["edit", title, &index.to_string(), "yes"]).out;
    assert!(edit().contains("edited") && edit().contains("already has this text"));
    assert_eq!(replicas.json("eve", &["import", "chat.txt", "--room", title])["posted"], 0);
}

// G92
fn a_long_room_is_not_read_for_another_day_or_an_old_message(demo: &Demo, replicas: &LyingReplicas<'_>) {
    let import_day = |day: u8, count: usize| {
        let name = format!("2025-12-{day:02}.log");
        let lines: Vec<String> = (0..count).map(|number| format!("[10:00] <oak> line {number}\n")).collect();
        write(demo, &name, &lines.concat());
        replicas.json("eve", &["import", &name, "--room", "days"])["posted"].as_u64().unwrap()
    };
    let reads_of_the_middle = || {
        replicas.count_queries(|query| matches!(query, ChatQuestion::Entries { after: Some(400..999), .. }))
    };
    assert_eq!(import_day(1, 1020), 1020);
    replicas.done("eve", &["delete", "days", "700"]);
    replicas.done("eve", &["edit", "days", "100", "corrected"]);
    replicas.done("eve", &["react", "days", "101", "+1"]);
    assert_eq!(import_day(2, 1), 1);

    let reads = reads_of_the_middle();
    assert_eq!([import_day(3, 2), import_day(3, 2), import_day(2, 2)], [2, 0, 1]);
    assert_eq!(replicas.json("eve", &["show", "days", "100"])["text"], "corrected");
    // The room seems to continue long after the page, so the search must not end with the next day.
    replicas.lie(|query, answer| {
        if matches!(query, ChatQuestion::Updates { from: 102, .. }) {
            *answer = ChatAnswer::Updates { entries: Vec::new(), next: Some(103), last_time_us: u64::MAX };
        }
    });
    let page = replicas.json("eve", &["history", "days", "--limit", "2", "--before-message", "102"]);
    replicas.stop_lying();
    assert_eq!(page["messages"][0]["text"], "corrected");
    assert_eq!(page["messages"][1]["reactions"][0]["symbol"], "+1");
    assert_eq!(reads_of_the_middle(), reads);

    // Neither the edited message nor the deleted one returns when the first day has grown.
    assert_eq!(import_day(1, 1021), 1);
    assert!(reads_of_the_middle() > reads);
}

fn whatsapp_creates_an_encrypted_room(demo: &Demo) {
    let dry_run = demo.done(&["chat", "import", "chat.txt", "--room", "hut", "--dry-run"]).out;
    assert!(dry_run.contains("hut will be end-to-end encrypted: only you can read it"), "{dry_run}");
    assert_eq!(import(demo, &["chat.txt", "--room", "hut"])["readers"], "members");
    until_is(&["Rose Oak: who comes?", "Tom: the plan\n09:00 Meeting: station"], || {
        conversation(demo, "hut")
    });
    assert_eq!(demo.run(&["chat", "history", "hut", "--as", "ben"]).code, 3);
    demo.done(&["chat", "invite", "hut", "ben"]);
    let again = import(demo, &["chat.txt", "--room", "hut", "--dry-run"]);
    assert_eq!((&again["new"], &again["members"]), (&json!(0), &json!(["ada", "ben"])));
}

fn exports_of_an_encrypted_room_stay_private(demo: &Demo) {
    demo.done(&["chat", "export", "hut", "-o", "saved"]);
    write(demo, "history.json", &demo.done(&["chat", "history", "hut", "--output", "json"]).out);
    for file in ["saved", "saved/messages.txt", "history.json", "chat.txt"] {
        assert_eq!(import(demo, &[file, "--room", "archive", "--dry-run"])["readers"], "members", "{file}");
        assert_refused(demo, &[file, "--room", "lobby"], &["lobby is public", "--public"]);
    }
    assert_eq!(import(demo, &["saved", "--room", "archive"])["posted"], 2);
    assert_eq!(demo.run(&["chat", "history", "archive", "--as", "ben"]).code, 3);

    assert_eq!(import(demo, &["saved", "--room", "lobby", "--public"])["readers"], "everyone");
    demo.done(&["chat", "export", "lobby", "-o", "public"]);
    assert_eq!(import(demo, &["public", "--room", "copy", "--dry-run"])["readers"], "members");
}

fn one_chat_of_a_telegram_account_is_imported(demo: &Demo) {
    fs::create_dir(demo.stage.path("telegram")).unwrap();
    write(demo, "telegram/result.json", TELEGRAM);
    assert_refused(demo, &["telegram", "--room", "trip"], &["2 chats", "--chat", "Hut (id 77"]);
    let report = import(demo, &["telegram", "--room", "trip", "--chat", "Hut"]);
    assert_eq!([&report["events"], &report["readers"]], [&json!(1), &json!("members")]);
    let expected = [
        "Rose Oak: Who comes on Saturday?\nSee the map (https://maps.example/hut)",
        "Deleted Account: I do",
        "Тома: [photo] the view",
        "Тома: [sticker 👍]",
        "Тома: [forwarded from Weather] [file forecast.pdf]",
        "Rose Oak: [location 47.5, 11]",
        "Rose Oak: [poll] Soup?\n- Yes (2 votes)\n- No (1 vote)",
    ];
    until_is(&expected, || conversation(demo, "trip"));
    let first = &demo.json(&["chat", "history", "trip"])["messages"][0];
    assert_eq!(first["said_us"], 1_797_278_467_000_000_u64);
}

fn flawed_and_rich_telegram_messages_are_read(demo: &Demo) {
    let write_export = |contents: &[&[u8]]| {
        let entry = |(second, content): (usize, &&[u8])| {
            let head =
                format!(r#"{{"type": "message", "from": "Tom", "date": "2025-12-14T20:01:1{second}", "#);
            [head.as_bytes(), content, b"}"].concat()
        };
        let entries = contents.iter().enumerate().map(entry).collect::<Vec<_>>().join(&b',');
        fs::write(demo.stage.path("rich.json"), [br#"{"messages": ["#, &entries[..], b"]}"].concat())
            .unwrap();
    };
    let rich = br#""rich_message": {"blocks": [
        {"type": "heading", "text": {"type": "concat", "text": [{"type": "plain", "text": "See "},
            {"type": "text_link", "href": "https://a.example", "text": {"type": "plain", "text": "this"}}]}},
        {"type": "list", "kind": "ordered", "items": [{"task_state": "checked", "text": {"type": "plain", "text": "wood"}}]},
        {"type": "table", "title": {"type": "empty"}, "rows": [{"cells": [
            {"text": {"type": "plain", "text": "a"}}, {"text": {"type": "math", "source": "b"}}]}]},
        {"type": "photo", "caption": {"text": {"type": "plain", "text": "view"}, "credit": {"type": "empty"}}}]}"#;
    write_export(&[
        rich,
        br#""todo_list": {"title": "Pack", "answers": [{"text": "rope", "id": 1}]}, "text": """#,
        b"\"text\": \"\", \"text\": \"a\\x0Cb \\\\x41 c\\u2028\x80\xa8d\"",
        b"\"text\": [{\"text\": \"!\", \"document_id\": video_files/sticker (2).webm\n}]",
        br#""rich_message": {"blocks": [{"type": "hologram"}]}"#,
        br#""smell": {"text": "pine"}, "text": """#,
        br#""poll": 7"#,
    ]);
    assert_refused(demo, &["rich.json", "--room", "trip"], &["`hologram`", "`smell`", "message 7"]);
    let arguments = ["rich.json", "--room", "trip", "--skip-unreadable"];
    assert_eq!(import(demo, &arguments)["skipped_lines"], 3);
    let expected = [
        "Tom: See this (https://a.example)\n1. [x] wood\na | b\n[photo]\nview",
        "Tom: [checklist] Pack\n- rope",
        "Tom: a\u{c}b \\x41 c\u{2028}d",
        "Tom: !",
    ];
    until_is(&expected, || conversation(demo, "trip").split_off(7));
    // The placeholder that earlier versions imported instead counts as the same message.
    write_export(&[br#""text": """#]);
    assert_eq!(import(demo, &arguments)["new"], 0);
}

fn the_author_of_a_whatsapp_web_export_gets_a_name(demo: &Demo) {
    fs::create_dir(demo.stage.path("web")).unwrap();
    write(demo, "web/chat.md", "# WhatsApp Chat Export: Hut\n");
    write(demo, "web/chat.txt", "[11/23/25, 8:40:30 PM] You: hello\n");
    assert_refused(demo, &["web/chat.md", "--room", "hut"], &["chat.txt"]);
    assert_refused(demo, &["web", "--room", "hut"], &["\"You\"", "--me NAME"]);
    import(demo, &["web", "--room", "hut", "--me", "Ada Elm"]);
    until_is(&["Ada Elm: hello"], || conversation(demo, "hut").split_off(2));
}

fn files_that_are_not_fully_understood_are_refused(demo: &Demo) {
    write(demo, "good.log", "[10:00] <oak> hello\n");
    for (content, words) in [
        (r#"[{"type": "message", "text": "hi", "ts": "1.0"}]"#, &["Slack"][..]),
        ("<!DOCTYPE html><div class=\"page_wrap\">", &["Telegram", "JSON"]),
        ("PK\u{3}\u{4}_chat.txt", &["ZIP", "WhatsApp"]),
        (&TELEGRAM[..TELEGRAM.find("I do").unwrap()], &["Telegram", "interrupted"]),
        ("01/02/26, 20:01 - Tom: hi\n", &["line 1", "01/02/26", "--date-order"]),
        ("14.12.2099, 20:01 - Tom: hi\n", &["2099-12-14", "--allow-future-dates"]),
        ("[2099-12-14 20:01] <oak> hi\n", &["2099-12-14", "--allow-future-dates"]),
        ("[10:01] <oak> one\nsomething else\n", &["line 2", "--skip-unreadable"]),
    ] {
        write(demo, "other", content);
        assert_refused(demo, &["good.log", "other", "--room", "mixed"], words);
    }
    assert_eq!(import(demo, &["good.log", "other", "--room", "mixed", "--skip-unreadable"])["posted"], 2);
}

fn flags_and_direction_marks_survive_a_transcript(demo: &Demo) {
    let texts = ["\u{1f3f4}\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f} won", "נצחנו 3:1\u{200f}!"];
    demo.done(&["chat", "create", "match", "--public"]);
    for text in texts {
        demo.done(&["chat", "send", "match", text]);
    }
    let shown = demo.done(&["chat", "history", "match"]).out;
    assert!(texts.iter().all(|text| shown.contains(text)), "{shown}");
    // Earlier versions wrote the mark as a code.
    write(demo, "match.txt", &shown.replace('\u{200f}', "\\u{200f}"));
    import(demo, &["match.txt", "--room", "again"]);
    until_is(&texts, || history(demo, "again"));
}
