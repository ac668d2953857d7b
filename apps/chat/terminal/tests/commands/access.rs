//! Gaining and losing access to an encrypted room: history, owners, leaving, a read-only directory.

use crate::PROGRAM;
use outvote_testkit::{Demo, Ended, PATIENCE, Terminal, ended, until};
use serde_json::Value;
use std::fs;
use std::process::{Command, Stdio};

fn run(demo: &Demo, name: &str, words: &[&str]) -> Ended {
    demo.run(&[&["chat"], words, &["--as", name]].concat())
}

fn done(demo: &Demo, name: &str, words: &[&str]) -> Ended {
    demo.done(&[&["chat"], words, &["--as", name]].concat())
}

fn reads(demo: &Demo, name: &str, text: &str) -> String {
    until(text, PATIENCE, || {
        Some(run(demo, name, &["history", "plans"]).out).filter(|out| out.contains(text))
    })
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn commands_grant_and_revoke_access_to_an_encrypted_room() {
    let demo = Demo::shared(PROGRAM);
    let [ada, ben, cy] = demo.own_names(["ada", "ben", "cy"]);
    demo.register(&[ada, ben, cy]);
    done(&demo, ada, &["create", "plans"]);
    done(&demo, ada, &["send", "plans", "before anybody"]);
    for name in [ben, cy] {
        done(&demo, ada, &["invite", "plans", name]);
    }
    done(&demo, ada, &["send", "plans", "welcome"]);
    a_directory_that_cannot_be_written_hides_nothing(&demo);
    simultaneous_commands_invent_no_second_room(&demo);
    history_is_shared_later(&demo);
    a_saved_secret_proves_the_text(&demo);
    an_owner_learns_why_another_owner_cannot_be_removed(&demo);
    leaving_is_announced(&demo);
}

fn a_directory_that_cannot_be_written_hides_nothing(demo: &Demo) {
    let [ada, ben] = demo.own_names(["ada", "ben"]);
    for (words, expected) in [("history plans", &*format!("{ada}: welcome")), ("rooms", "plans  (")] {
        until(expected, PATIENCE, || {
            // Unlike permissions, this limit also stops root from writing.
            let script =
                format!("trap '' XFSZ; ulimit -f 0; exec \"$0\" chat {words} --as {ben} --home demo");
            let mut shell = Command::new("sh");
            let shown = shell.args(["-c", &script, PROGRAM]).current_dir(demo.stage.path(".")).output();
            let shown = ended(shown.unwrap());
            (shown.out.contains(expected) && shown.err.contains("saves nothing")).then_some(())
        });
    }
}

fn simultaneous_commands_invent_no_second_room(demo: &Demo) {
    let cy = demo.own_name("cy");
    let start = |_| {
        let mut command = demo.command(&["chat", "history", "plans", "--as", cy]);
        command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap()
    };
    for child in [0; 4].map(start) {
        let shown = ended(child.wait_with_output().unwrap());
        assert!(!shown.err.contains("another room"), "{shown:?}");
    }
}

// K7
fn history_is_shared_later(demo: &Demo) {
    let [ada, ben, cy] = demo.own_names(["ada", "ben", "cy"]);
    assert!(!reads(demo, ben, "welcome").contains("before anybody"));
    done(demo, ada, &["invite", "plans", ben, "--history"]);
    reads(demo, ben, "before anybody");
    assert!(!reads(demo, cy, "welcome").contains("before anybody"));
    // Ben can share the history that he received in this way.
    done(demo, ada, &["role", "plans", ben, "owner"]);
    done(demo, ben, &["invite", "plans", cy, "--history"]);
    reads(demo, cy, "before anybody");
}

fn a_saved_secret_proves_the_text(demo: &Demo) {
    let ada = demo.own_name("ada");
    let index = demo.json(&["chat", "history", "plans", "--as", ada])["messages"][0]["index"].to_string();
    let shown = demo.json(&["chat", "show", "plans", &index, "--receipt", "proof.json", "--as", ada]);
    let path = demo.stage.path("proof.json");
    let mut proof: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
    for (secret, code, expected) in [
        (shown["secret"].clone(), 0, "before anybody"),
        ("00".repeat(32).into(), 1, "does not decrypt"),
        (7.into(), 1, "not 64 hexadecimal digits"),
    ] {
        proof["secret"] = secret;
        fs::write(&path, proof.to_string()).unwrap();
        let checked =
            demo.stage.run(&["receipt", "verify", "proof.json", "--committee", "demo/committee.toml"]);
        assert!(checked.code == code && format!("{checked:?}").contains(expected), "{checked:?}");
    }
}

fn an_owner_learns_why_another_owner_cannot_be_removed(demo: &Demo) {
    let [ada, ben, cy] = demo.own_names(["ada", "ben", "cy"]);
    for words in [&["remove", "plans", ben][..], &["ban", "plans", ben], &["role", "plans", ben, "member"]] {
        let refused = run(demo, ada, words);
        let is_explained = refused.err.contains(&format!("(not-allowed): {ben} is also an owner of plans"));
        assert!(refused.code == 3 && is_explained, "{refused:?}");
        assert!(
            refused.err.contains(&format!("`outvote chat recreate plans --without {ben}`")),
            "{refused:?}"
        );
    }
    assert!(run(demo, cy, &["remove", "plans", ben]).err.contains("only a moderator or an owner"));
}

fn leaving_is_announced(demo: &Demo) {
    let [ada, ben, cy] = demo.own_names(["ada", "ben", "cy"]);
    for (answer, code) in [("\r", 2), ("y\r", 0)] {
        let words = ["chat", "leave", "plans", "--as", cy, "--home", "demo"];
        let mut terminal = Terminal::start(&demo.stage, Some((24, 200)), &words);
        assert!(terminal.until_shown("Leave plans? [y/N]").contains("ends your access"));
        terminal.type_in(answer);
        assert_eq!(terminal.ended(), Some(code));
    }
    let unasked = run(demo, ben, &["leave", "plans"]);
    assert!(unasked.code == 2 && unasked.err.contains("pass --yes"), "{unasked:?}");
    assert!(done(demo, ben, &["leave", "plans", "--yes"]).err.contains("You need a new invitation"));
    assert!(done(demo, ada, &["leave", "plans", "--yes"]).err.contains("nobody can ever invite you back"));
}
