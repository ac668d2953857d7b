//! Tests that message text is never interpreted, and that different spellings of a name identify
//! the same user.

use crate::common::demo::{Demo, PATIENCE, history};
use crate::common::{Ended, ended, until, until_is};
use std::io::Write as _;
use std::process::Stdio;

/// Runs with this on standard input.
fn piped(demo: &Demo, arguments: &[&str], input: &[u8]) -> Ended {
    let mut command = demo.command(arguments);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    // A command that does not want all of it may have ended.
    let _ = child.stdin.take().unwrap().write_all(input);
    ended(child.wait_with_output().unwrap())
}

#[test]
fn texts_that_look_like_options_come_from_a_pipe_or_have_lines_are_said_as_they_are() {
    let demo = Demo::start(&[]);
    for name in ["ben", "ada"] {
        demo.done(&["chat", "register", name]);
    }
    demo.done(&["chat", "create", "lobby"]);
    let mut said = Vec::new();
    let say = |more: &[&str]| {
        let done = demo.stage.run(&[&["chat", "send", "--home", "demo"], more].concat());
        assert_eq!(done.code, 0, "{more:?}: {done:?}");
    };
    for text in ["- milk", "--help", "-h", "--as", "--as=ben", "--", "-1", "---", "--version", "--receipt=x"]
    {
        say(&["lobby", text]);
        said.push(text);
    }
    // Options may stand anywhere, as for every command.
    demo.done(&["chat", "send", "--as", "ben", "lobby", "--help", "--output", "json"]);
    demo.done(&["chat", "send", "lobby", "--as", "ben", "between"]);
    say(&["lobby", "--as", "ben", "--", "--as"]);
    demo.done(&["chat", "send", "lobby", "--as=ben"]);
    said.extend(["--help", "between", "--as", "--as=ben"]);
    demo.done(&["chat", "send", "lobby", "all:\r\n\tcargo build\r\nend"]);
    said.push("all:\n\tcargo build\nend");
    assert_eq!(piped(&demo, &["chat", "send", "lobby", "-"], b"\tall\r\n  passed\r\n\n").code, 0);
    said.push("\tall\n  passed");
    until_is(&said, || history(&demo, "lobby"));
    let shown = demo.done(&["chat", "history", "lobby"]).out;
    assert!(shown.contains("\tcargo build\n") && !shown.contains("\\u{d}"), "{shown}");

    // Answers, new texts and what is said to one person alone are texts, too.
    let first = demo.json(&["chat", "history", "lobby"])["messages"][0]["index"].to_string();
    say_with(&demo, &["reply", "lobby", &first, "- so do I"]);
    say_with(&demo, &["edit", "lobby", &first, "--help"]);
    say_with(&demo, &["direct", "ben", "--help"]);
    let before = until("the new text is shown", PATIENCE, || {
        Some(history(&demo, "lobby")).filter(|said| said[0] == "--help")
    });

    for (input, words) in [(&b"\n"[..], "was empty"), (b"a\xffb", "byte 1"), (&[b'x'; 20_000], "in parts")] {
        let refused = piped(&demo, &["chat", "send", "lobby", "-"], input);
        assert!(refused.code == 2 && refused.err.contains(words), "{refused:?}");
    }
    let unquoted = demo.run(&["chat", "send", "lobby", "good", "morning"]);
    assert!(unquoted.code == 2 && unquoted.err.contains("quotes"), "{unquoted:?}");
    let nothing = demo.run(&["chat", "send", "lobby", "--as", "ben"]);
    assert!(nothing.code == 2 && nothing.err.contains("the message text is missing"), "{nothing:?}");
    let help = demo.done(&["chat", "send", "--help"]);
    assert!(help.out.contains("Usage:"), "{help:?}");
    assert_eq!(history(&demo, "lobby"), before, "none of these said anything");
}

/// Runs a command of the chat as scripts do, with its text at the end. A young chat may not know it
/// yet.
fn say_with(demo: &Demo, words: &[&str]) {
    demo.stage.done_at_last(&[&["chat", words[0], "--home", "demo"], &words[1..]].concat());
}

#[test]
fn a_name_is_the_same_however_its_accents_were_typed() {
    let demo = Demo::start(&[]);
    let (composed, apart) = ("Jos\u{e9}", "Jose\u{301}");
    demo.done(&["chat", "register", apart]);
    assert_eq!(demo.json(&["chat", "register", composed])["name"], composed);
    demo.done(&["chat", "register", "ada"]);
    demo.done(&["chat", "create", "Cafe\u{301}", "--as", composed]);
    demo.done(&["chat", "create", "attic", "--invite-only"]);
    demo.done(&["chat", "invite", "attic", apart]);
    demo.done(&["chat", "send", "Caf\u{e9}", "one", "--as", apart]);
    demo.done(&["chat", "send", "Cafe\u{301}", "two", "--as", composed]);
    until_is(&["one", "two"], || history(&demo, "Caf\u{e9}"));
    let authors = demo.json(&["chat", "history", "Caf\u{e9}"]);
    assert!(authors["messages"].as_array().unwrap().iter().all(|one| one["author"] == composed), "{authors}");
    demo.done(&["chat", "remove", "attic", apart]);
}
