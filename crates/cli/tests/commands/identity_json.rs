//! Tests that a machine's name arrives unchanged from a public identity in JSON.

use crate::PROGRAM;
use outvote_testkit::Stage;
use std::fs;

#[test]
fn a_name_keeps_its_json_escapes_and_its_punctuation() {
    let stage = Stage::new(PROGRAM);
    let identity = stage.json(&["init", "--home", "ada", "--address", "127.0.0.1:4100", "--name", "NAME"]);
    let named = |name: &str| identity.to_string().replace("NAME", name);
    let escaped = named(r"zo\u00eb\ud83e\udd80");
    let (head, tail) = escaped.split_at(40);
    for (text, name) in [
        (escaped.clone(), "zoë🦀"),
        (format!("Here is mine:\n```json\n{escaped}\n```"), "zoë🦀"),
        (format!("> {head}\n> {tail}"), "zoë🦀"),
        (format!("{head}\u{200b}{tail}"), "zoë🦀"),
        (escaped.replace(":4100", "\u{200b}:4100"), "zoë🦀"),
        (named(r"dom\\user").replace('_', r"\_"), r"dom\\user"),
        (named("a|b>c%41–ｄ"), "a|b>c%41–ｄ"),
    ] {
        fs::write(stage.path("pasted.txt"), &text).unwrap();
        stage.done(&["committee", "create", "pasted.txt", "--mode", "federated", "-o", "committee.toml"]);
        let committee = fs::read_to_string(stage.path("committee.toml")).unwrap();
        assert!(committee.contains(&format!("\nname = \"{name}\"\n")), "{text}: {committee}");
        assert!(committee.contains("\"127.0.0.1:4100\""), "{text}: {committee}");
        fs::remove_file(stage.path("committee.toml")).unwrap();
    }
}
