//! Tests that message text is never interpreted, and that different spellings of a name identify
//! the same user.

use crate::PROGRAM;
use outvote_testkit::{Demo, Ended, PATIENCE, ended, history, until, until_is};
use std::io::Write as _;
use std::process::Stdio;

/// Runs a command with these bytes on standard input.
fn piped(demo: &Demo, arguments: &[&str], input: &[u8]) -> Ended {
    let mut command = demo.command(arguments);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    // The command may exit before it has read all of its input.
    let _ = child.stdin.take().unwrap().write_all(input);
    ended(child.wait_with_output().unwrap())
}

#[test]
#[ignore = "slow"]
fn texts_that_look_like_options_come_from_a_pipe_or_span_lines_are_sent_unchanged() {
    let demo = Demo::shared(PROGRAM);
    let [ada, ben, porch] = demo.own_names(["ada", "ben", "porch"]);
    demo.register(&[ben, ada]);
    demo.done(&["chat", "create", porch, "--public"]);
    let as_ben = &*format!("--as={ben}");
    let mut posted = Vec::new();
    let say = |more: &[&str]| {
        let done = demo.stage.run(&[&["chat", "send", "--home", "demo"], more].concat());
        assert_eq!(done.code, 0, "{more:?}: {done:?}");
    };
    for text in ["- milk", "--help", "-h", "--as", as_ben, "--", "-1", "---", "--version", "--receipt=x"] {
        say(&[porch, text]);
        posted.push(text);
    }
    // Options may stand anywhere, as for every command.
    demo.done(&["chat", "send", "--as", ben, porch, "--help", "--output", "json"]);
    demo.done(&["chat", "send", porch, "--as", ben, "between"]);
    say(&[porch, "--as", ben, "--", "--as"]);
    demo.done(&["chat", "send", porch, as_ben]);
    posted.extend(["--help", "between", "--as", as_ben]);
    demo.done(&["chat", "send", porch, "all:\r\n\tcargo build\r\nend"]);
    posted.push("all:\n\tcargo build\nend");
    assert_eq!(piped(&demo, &["chat", "send", porch, "-"], b"\tall\r\n  passed\r\n\n").code, 0);
    posted.push("\tall\n  passed");
    until_is(&posted, || history(&demo, porch));
    let shown = demo.done(&["chat", "history", porch]).out;
    assert!(shown.contains("\tcargo build\n") && !shown.contains("\\u{d}"), "{shown}");

    // The same holds for replies, edits and direct messages.
    let first = demo.json(&["chat", "history", porch])["messages"][0]["index"].to_string();
    run_with_text(&demo, &["reply", porch, &first, "- so do I"]);
    run_with_text(&demo, &["edit", porch, &first, "--help"]);
    run_with_text(&demo, &["direct", ben, "--help"]);
    let before = until("the new text is shown", PATIENCE, || {
        Some(history(&demo, porch)).filter(|posted| posted[0] == "--help")
    });

    for (input, words) in [(&b"\n"[..], "was empty"), (b"a\xffb", "line 1"), (&[b'x'; 20_000], "in parts")] {
        let refused = piped(&demo, &["chat", "send", porch, "-"], input);
        assert!(refused.code == 2 && refused.err.contains(words), "{refused:?}");
    }
    let unquoted = demo.run(&["chat", "send", porch, "good", "morning"]);
    assert!(unquoted.code == 2 && unquoted.err.contains("quotes"), "{unquoted:?}");
    let nothing = demo.run(&["chat", "send", porch, "--as", ben]);
    assert!(nothing.code == 2 && nothing.err.contains("the message text is missing"), "{nothing:?}");
    let help = demo.done(&["chat", "send", "--help"]);
    assert!(help.out.contains("Usage:"), "{help:?}");
    assert_eq!(history(&demo, porch), before, "none of these said anything");
}

/// Runs a chat command as a script would, with its text last.
fn run_with_text(demo: &Demo, words: &[&str]) {
    demo.stage.done(&[&["chat", words[0], "--home", "demo"], &words[1..]].concat());
}

#[test]
#[ignore = "slow"]
fn names_are_equal_in_all_unicode_normal_forms() {
    let demo = Demo::shared(PROGRAM);
    let ada = demo.own_name("ada");
    let [composed, apart] = demo.own_names(["Jos\u{e9}", "Jose\u{301}"]);
    let [cafe, cafe_apart] = demo.own_names(["Caf\u{e9}", "Cafe\u{301}"]);
    demo.done(&["chat", "register", apart]);
    assert_eq!(demo.json(&["chat", "register", composed])["name"], composed);
    demo.done(&["chat", "register", ada]);
    demo.done(&["chat", "create", cafe_apart, "--public", "--as", composed]);
    demo.done(&["chat", "create", "attic"]);
    demo.done(&["chat", "invite", "attic", apart]);
    demo.done(&["chat", "send", cafe, "one", "--as", apart]);
    demo.done(&["chat", "send", cafe_apart, "two", "--as", composed]);
    until_is(&["one", "two"], || history(&demo, cafe));
    let authors = demo.json(&["chat", "history", cafe]);
    assert!(authors["messages"].as_array().unwrap().iter().all(|one| one["author"] == composed), "{authors}");
    demo.done(&["chat", "remove", "attic", apart]);
}
