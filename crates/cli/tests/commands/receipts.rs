//! Runs `examples/verify_receipt.py` alongside the program's own verifier, and checks that both
//! reject the same receipts.

use crate::PROGRAM;
use crate::receipt_search::Search;
use outvote_testkit::{Ended, Stage, cannot_be_done_here, ended};
use serde_json::{Value, json};
use std::fs;
use std::process::Command;

const VECTORS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../testing/vectors/");
const EXAMPLES: [&str; 2] = ["receipt-example.json", "receipt-example-released.json"];

pub(crate) fn document(name: &str) -> String {
    fs::read_to_string(format!("{VECTORS}{name}")).unwrap()
}

/// The source of the Python verifier.
pub(crate) fn documents_verifier() -> String {
    include_str!("../../../../examples/verify_receipt.py").to_owned()
}

/// Whether this machine can run it.
pub(crate) fn can_run_python(test: &str) -> bool {
    let tried =
        Command::new("python3").args(["-c", "import sys; assert sys.version_info >= (3, 15)"]).output();
    let can_run = tried.is_ok_and(|done| done.status.success());
    if !can_run {
        cannot_be_done_here(test, "Python 3.15 or newer");
    }
    can_run
}

/// Both verifiers, and the committee.
pub(crate) struct Verifiers {
    pub(crate) stage: Stage,
}

impl Verifiers {
    /// `None` where there is no Python that can run the verifier.
    pub(crate) fn new(test: &str) -> Option<Self> {
        if !can_run_python(test) {
            return None;
        }
        let stage = Stage::new(PROGRAM);
        fs::write(stage.path("verify.py"), documents_verifier()).unwrap();
        fs::write(stage.path("committee.toml"), document("receipt-example-committee.toml")).unwrap();
        Some(Self { stage })
    }

    pub(crate) fn python(&self) -> Ended {
        let arguments = ["verify.py", "receipt.json", "committee.toml"];
        let folder = self.stage.folder.path();
        ended(Command::new("python3").args(arguments).current_dir(folder).output().unwrap())
    }

    pub(crate) fn program(&self) -> Ended {
        self.stage.run(&["receipt", "verify", "receipt.json", "--committee", "committee.toml"])
    }

    pub(crate) fn write(&self, receipt: impl AsRef<[u8]>) {
        fs::write(self.stage.path("receipt.json"), receipt).unwrap();
    }
}

#[test]
fn the_documented_verifier_accepts_its_examples_and_says_what_they_prove() {
    let Some(verifiers) =
        Verifiers::new("the_documented_verifier_accepts_its_examples_and_says_what_they_prove")
    else {
        return;
    };
    for name in EXAMPLES {
        verifiers.write(document(name));
        let python = verifiers.python();
        let program = verifiers.program();
        assert_eq!((python.code, program.code), (0, 0), "{name}: {python:?} {program:?}");
        let receipt: Value = serde_json::from_str(&document(name)).unwrap();
        let author = receipt["operation"]["author"].as_str().unwrap();
        assert!(
            python.out.starts_with("applied at sequence 2 by ") && python.out.contains(author),
            "{python:?}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn no_digit_can_be_changed_unnoticed() {
    let Some(mut search) = Search::new("no_digit_can_be_changed_unnoticed") else { return };
    for name in EXAMPLES {
        let text = document(name);
        let digits =
            |text: &str| !text.is_empty() && text.bytes().all(|byte| b"0123456789abcdef".contains(&byte));
        let mut at = 0;
        let mut count = 0;
        for part in text.split('"') {
            if digits(part) {
                let mut changed = text.clone().into_bytes();
                // Not always the first digit, so that every byte has its turn somewhere.
                let place = at + (7 * count) % part.len();
                changed[place] = if changed[place] == b'0' { b'1' } else { b'0' };
                search.refuse(&format!("{name}, the digit at {place}"), changed);
                count += 1;
            }
            at += part.len() + 1;
        }
        assert!(count > 20, "a receipt holds many digests: {count}");
    }
}

/// The example with one thing changed.
fn changed(change: impl FnOnce(&mut Value)) -> String {
    let mut receipt: Value = serde_json::from_str(&document(EXAMPLES[0])).unwrap();
    change(&mut receipt);
    receipt.to_string()
}

// Faults: F-M05, F-M09
#[test]
#[ignore = "slow"]
fn extra_missing_duplicate_and_mistyped_fields_are_rejected() {
    let Some(mut search) = Search::new("extra_missing_duplicate_and_mistyped_fields_are_rejected") else {
        return;
    };
    search.verifiers.write(changed(|_| {}));
    assert_eq!(
        (search.verifiers.python().code, search.verifiers.program().code),
        (0, 0),
        "order and white space do not matter"
    );

    let objects = [
        "",
        "/operation",
        "/ordered",
        "/ordered/headers/0",
        "/ordered/headers/0/batches/0",
        "/ordered/commits/0",
        "/result",
        "/result/answer",
        "/replies/1",
        "/payload_path/0",
    ];
    for place in objects {
        let more = changed(|receipt| receipt.pointer_mut(place).unwrap()["more"] = 1.into());
        search.refuse(&format!("a field more in {place:?}"), more);
        let list = changed(|receipt| {
            let object = receipt.pointer_mut(place).unwrap();
            *object = object.as_object().unwrap().values().cloned().collect();
        });
        search.refuse(&format!("a list for {place:?}"), list);
    }
    for (place, field) in [
        ("", "released"),
        ("", "format"),
        ("/ordered/headers/0", "control"),
        ("/ordered/headers/1", "new_view_digest"),
        ("/operation", "query"),
        ("/operation", "index"),
    ] {
        let less = changed(|receipt| {
            receipt.pointer_mut(place).unwrap().as_object_mut().unwrap().remove(field).unwrap();
        });
        search.refuse(&format!("no {field} in {place:?}"), less);
    }
    let text = changed(|_| {});
    for field in ["\"query\":false", "\"nonce\":7", "\"control\":null"] {
        let twice = text.replacen(field, &format!("{field},{field}"), 1);
        assert_ne!(twice, text);
        search.refuse(&format!("{field} twice"), twice);
    }
}

// Faults: F-M05, F-M19
#[test]
#[ignore = "slow"]
fn every_value_has_one_valid_encoding() {
    let Some(mut search) = Search::new("every_value_has_one_valid_encoding") else { return };
    let values = [
        ("/operation/query", json!(0)),
        ("/operation/nonce", json!("7")),
        ("/operation/nonce", json!(7.0)),
        ("/operation/index", json!(true)),
        ("/ordered/headers/0/epoch", json!(false)),
        ("/replies/1/replica", json!(-1)),
        ("/replies/1/replica", json!(65_537)),
        ("/result/kind", json!({"applied": null})),
        ("/result/kind", json!("Applied")),
        ("/ordered/headers", json!([])),
        ("/ordered/commits", json!({})),
        ("/released", json!(false)),
        ("/format", json!("outvote-receipt/2")),
    ];
    for (place, value) in values {
        let what = format!("{place} is {value}");
        search.refuse(&what, changed(|receipt| *receipt.pointer_mut(place).unwrap() = value));
    }
    let text = changed(|_| {});
    let digits = r#""payload":"66"#;
    let answer = r#""answer":{"done":"#;
    for (what, from, to) in [
        ("white space among digits", digits, r#""payload":"66 "#),
        ("upper case", "ab", "AB"),
        ("no digit", digits, r#""payload":"6g"#),
        ("half a byte", digits, r#""payload":"6"#),
        ("a number below zero", r#""view":0"#, r#""view":-0"#),
        ("an answer of another form", answer, r#""answer":{"accepted":"#),
    ] {
        let other = text.replacen(from, to, 1);
        assert_ne!(other, text, "{what}");
        search.refuse(what, other);
    }
    search.refuse("something after the end", format!("{text}{text}"));
    search.refuse("longer than any receipt", format!("{text}{}", " ".repeat(16 << 20)));
}

/// A field of the receipt that is a list.
fn list<'a>(receipt: &'a mut Value, place: &str) -> &'a mut Vec<Value> {
    receipt.pointer_mut(place).unwrap().as_array_mut().unwrap()
}

// Faults: F-R12
#[test]
#[ignore = "slow"]
fn extra_or_missing_signatures_path_steps_and_headers_are_rejected() {
    let Some(mut search) = Search::new("extra_or_missing_signatures_path_steps_and_headers_are_rejected")
    else {
        return;
    };
    for place in ["/replies", "/ordered/commits"] {
        search.refuse("one signature less", changed(|receipt| drop(list(receipt, place).pop())));
        search.refuse(
            "one twice",
            changed(|receipt| {
                let all = list(receipt, place);
                all[1] = all[0].clone();
            }),
        );
        search.refuse(
            "one more",
            changed(|receipt| {
                let all = list(receipt, place);
                all.push(all[0].clone());
            }),
        );
        search.refuse("another order", changed(|receipt| list(receipt, place).reverse()));
        search.refuse(
            "another signer",
            changed(|receipt| {
                let last = list(receipt, place).last_mut().unwrap();
                last["replica"] = if last["replica"] == 3 { 2 } else { 3 }.into();
            }),
        );
        search.refuse(
            "a stranger",
            changed(|receipt| list(receipt, place).last_mut().unwrap()["replica"] = 4.into()),
        );
    }
    search.refuse("a step less", changed(|receipt| drop(list(receipt, "/payload_path").pop())));
    search.refuse(
        "the other side",
        changed(|receipt| {
            let step = &mut list(receipt, "/payload_path")[0];
            *step = json!({"left": step["right"]});
        }),
    );
    search.refuse(
        "more steps than any path has",
        changed(|receipt| {
            let step = list(receipt, "/payload_path")[0].clone();
            list(receipt, "/payload_path").resize(33, step);
        }),
    );
    search
        .refuse("a gap in the headers", changed(|receipt| drop(list(receipt, "/ordered/headers").remove(1))));
    search.refuse("no certified header", changed(|receipt| drop(list(receipt, "/ordered/headers").pop())));
    search
        .refuse("another epoch", changed(|receipt| list(receipt, "/ordered/headers")[0]["epoch"] = 1.into()));
    search.refuse(
        "released before it was ordered",
        changed(|receipt| receipt["released"] = receipt["ordered"].clone()),
    );
}

// Faults: F-R07
#[test]
fn another_committees_keys_prove_nothing() {
    let Some(verifiers) = Verifiers::new("another_committees_keys_prove_nothing") else { return };
    let committee = document("receipt-example-committee.toml");
    let key = committee.split("consensus_key = \"").nth(1).unwrap().split('"').next().unwrap();
    let link = committee.split("link_key = \"").nth(1).unwrap().split('"').next().unwrap();
    // The identity, a point of order four, and one key for two purposes.
    let identity = format!("01{}", "00".repeat(31));
    let small = "00".repeat(32);
    for (what, from, to) in [
        ("other salt", "genesis_salt = \"07", "genesis_salt = \"08"),
        ("other rules", "tenure_ms = 0", "tenure_ms = 1"),
        ("the identity", key, identity.as_str()),
        ("a small order", key, small.as_str()),
        ("one key twice", link, key),
    ] {
        let other = committee.replacen(from, to, 1);
        assert_ne!(other, committee, "{what}");
        fs::write(verifiers.stage.path("committee.toml"), other).unwrap();
        verifiers.write(document(EXAMPLES[0]));
        let python = verifiers.python();
        let program = verifiers.program();
        assert!(python.code == 1 && python.out.is_empty(), "{what}, in Python: {python:?}");
        assert!(program.code == 2 && program.out.is_empty(), "{what}, in the program: {program:?}");
    }
}

/// The text in lines of at most 76 characters, as mail programs send it.
fn wrapped(text: &str) -> String {
    let lines = text.lines().flat_map(|line| line.as_bytes().chunks(76));
    lines.map(|line| format!("{}\r\n", std::str::from_utf8(line).unwrap())).collect()
}

#[test]
fn a_receipt_is_parsed_after_passing_through_mail_or_an_editor() {
    let stage = Stage::new(PROGRAM);
    fs::write(stage.path("committee.toml"), document("receipt-example-committee.toml")).unwrap();
    let text = document(EXAMPLES[0]);
    let wide = format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let verify = |bytes: Vec<u8>| {
        fs::write(stage.path("mailed.json"), bytes).unwrap();
        stage.run(&["receipt", "verify", "mailed.json", "--committee", "committee.toml"])
    };
    for (what, bytes) in [
        ("a byte order mark", format!("\u{feff}{text}").into()),
        ("UTF-16", wide),
        ("wrapped lines", wrapped(&text).into()),
        ("wrapped lines, with tabs before them", wrapped(&text).replace("\r\n", "\n\t").into()),
    ] {
        let done = verify(bytes);
        assert!(done.code == 0 && done.out.contains("it was applied"), "{what}: {done:?}");
    }
    // What is lost is not made up.
    let half = verify(text.as_bytes()[..text.len() / 2].to_vec());
    assert!(half.code == 1 && half.err.contains("as an attachment"), "{half:?}");
    for (file, said) in [
        (document("receipt-example-committee.toml"), "it is a committee file"),
        (r#"{"proof":"00"}"#.into(), "outvote evidence verify"),
        (format!("{{\"outcome\":\"committed\",\"receipt\":{text}}}"), "its `receipt` field"),
    ] {
        let done = verify(file.into());
        assert!(done.code == 1 && done.err.contains(said), "{done:?}");
    }
}
