//! Tests conversations while two of four replicas are asleep.

use crate::PROGRAM;
use outvote_testkit::{
    Demo, PATIENCE, Terminal, all_reach_each_other, ended, history, signal, until, until_is,
};
use serde_json::Value;
use std::fs::File;
use std::process::Stdio;

/// Ada and Ben share the encrypted room "plans", and Eve has only the public room "kitchen".
fn friends() -> Demo {
    let demo = Demo::start(PROGRAM, &[]);
    demo.register(&["eve", "ben", "ada"]);
    demo.done(&["chat", "create", "kitchen", "--public"]);
    demo.done(&["chat", "create", "plans"]);
    demo.done(&["chat", "invite", "plans", "ben"]);
    for room in ["kitchen", "plans"] {
        demo.done(&["chat", "send", room, "by day", "--as", "ben"]);
    }
    demo
}

/// Suspends two replicas, and returns a function that resumes them.
fn fall_asleep(demo: &Demo) -> impl Fn() + use<> {
    let all = all_reach_each_other(&demo.stage, "demo");
    let pids = [2, 3].map(|id| u32::try_from(all[id]["pid"].as_u64().unwrap()).unwrap());
    pids.iter().for_each(|pid| signal(*pid, "STOP"));
    move || pids.iter().for_each(|pid| signal(*pid, "CONT"))
}

/// Sends a text, and kills the command as soon as it says that the replicas have it.
fn hand_over(demo: &Demo, user: &str, room: &str, text: &str) {
    let log = demo.stage.path("send.log");
    let mut command = demo.command(&["chat", "send", room, text, "--as", user]);
    let mut command = command.stdout(Stdio::null()).stderr(File::create(&log).unwrap()).spawn().unwrap();
    until("the text is handed over", PATIENCE, || {
        let has_ended = command.try_wait().unwrap().is_some();
        let said = std::fs::read_to_string(&log).unwrap();
        assert!(!has_ended || said.contains("stored on 2 of them"), "{said}");
        said.contains("stored on 2 of them").then_some(())
    });
    command.kill().unwrap();
    command.wait().unwrap();
}

/// Returns a room's confirmed and unconfirmed messages, as "author: text".
fn read(demo: &Demo, user: &str, room: &str) -> [Vec<String>; 2] {
    let page = demo.json(&["chat", "history", room, "--as", user]);
    let line = |message: &Value| {
        format!("{}: {}", message["author"].as_str().unwrap(), message["text"].as_str().unwrap())
    };
    ["messages", "unconfirmed"].map(|part| page[part].as_array().into_iter().flatten().map(line).collect())
}

// U25, U26, U27
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn a_nights_conversation_is_shown_at_once_and_confirmed_once_and_in_order_without_its_authors() {
    let demo = friends();
    demo.done(&["chat", "register", "cy"]);
    demo.done(&["chat", "invite", "plans", "cy", "--as", "ada"]);
    demo.done(&["chat", "send", "plans", "welcome", "--as", "ada"]);
    let wake = fall_asleep(&demo);
    let said = [("ada", "cake?"), ("ben", "yes"), ("ada", "tea?"), ("ben", "yes")];
    for (user, text) in said {
        hand_over(&demo, user, "plans", text);
    }
    hand_over(&demo, "ada", "kitchen", "anybody?");
    let day = ["ben: by day", "ada: welcome"].map(String::from).to_vec();
    let night = said.map(|(user, text)| format!("{user}: {text}")).to_vec();
    assert_eq!(read(&demo, "ben", "plans"), [day.clone(), night.clone()]);
    assert_eq!(read(&demo, "eve", "kitchen"), [["ben: by day"], ["ada: anybody?"]]);
    let printed = demo.done(&["chat", "history", "kitchen", "--as", "ben"]).out;
    assert!(printed.contains("ada: anybody?") && printed.ends_with("(not confirmed yet)\n"), "{printed}");
    demo.done(&["chat", "export", "kitchen", "-o", "saved", "--as", "ben"]);
    let saved = std::fs::read_to_string(demo.stage.path("saved/messages.txt")).unwrap();
    assert!(saved.ends_with("ada: anybody?\n  ~ (not confirmed yet)\n"), "{saved}");

    wake();
    // Neither author runs a command until Cy has seen the night confirmed.
    until("the night is confirmed", PATIENCE, || {
        read(&demo, "cy", "plans")[0].ends_with(&night).then_some(())
    });
    for user in ["ada", "ben"] {
        demo.done(&["chat", "rooms", "--as", user]);
        let idle = demo.run(&["chat", "send", "--as", user]);
        assert!(idle.err.contains("no pending messages"), "{idle:?}");
    }
    assert_eq!(read(&demo, "ada", "plans"), [[day, night].concat(), Vec::new()]);
    assert_eq!(history(&demo, "kitchen"), ["by day", "anybody?"]);
}

// U3, U27
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn a_text_after_a_removal_stays_on_the_device_until_the_next_command_by_day() {
    let demo = friends();
    let wake = fall_asleep(&demo);
    let mut other = demo.command(&["chat", "send", "kitchen", "still here", "--as", "ben"]);
    let other = other.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    assert_eq!(demo.run(&["chat", "remove", "plans", "ben"]).code, 4);
    let kept = demo.run(&["chat", "send", "plans", "now that Ben is gone"]);
    assert!(kept.code == 4 && kept.err.contains("will be sent with your next command"), "{kept:?}");
    assert_eq!(read(&demo, "ben", "plans"), [vec!["ben: by day"], vec![]]);
    let handed = ended(other.wait_with_output().unwrap());
    assert!(handed.code == 4 && handed.err.contains("Do not send it again"), "{handed:?}");
    assert!(!handed.err.contains("successor"), "{handed:?}");

    wake();
    demo.all_are_there();
    let listed = demo.done(&["chat", "rooms"]);
    assert!(
        listed.err.contains("\"now that Ben is gone\" in plans was pending and has now been sent"),
        "{listed:?}"
    );
    until_is(&["by day", "now that Ben is gone"], || history(&demo, "plans"));
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn the_full_screen_view_talks_at_night_and_shows_each_message_once() {
    let demo = friends();
    let arguments = ["chat", "tui", "--home", "demo", "--room", "plans"];
    let terminal = Terminal::start(&demo.stage, Some((30, 140)), &arguments);
    terminal.until_shown("ben by day");
    let wake = fall_asleep(&demo);
    hand_over(&demo, "ben", "plans", "cake?");
    terminal.until_shown("ben cake? (not confirmed yet)");
    until("the message is announced", PATIENCE, || {
        terminal.has_received(b"ben in plans: cake?").then_some(())
    });
    terminal.type_in("please\rand tea\r");
    let shown = terminal.until_screen("both answers, each once", |shown| {
        shown.contains("ada and tea (not confirmed yet)")
            && !shown.contains("[pending")
            && !shown.contains("[sending")
    });
    assert!(shown.contains("ada please (not confirmed yet)"), "{shown}");
    assert_eq!(read(&demo, "ben", "plans")[1], ["ben: cake?", "ada: please", "ada: and tea"]);

    wake();
    terminal.until_screen("the confirmed messages, each once", |shown| {
        let is_once = |text: &&str| shown.matches(*text).count() == 1;
        !shown.contains("not confirmed") && ["cake?", "please", "and tea"].iter().all(is_once)
    });
    assert_eq!(history(&demo, "plans"), ["by day", "cake?", "please", "and tea"]);
}
