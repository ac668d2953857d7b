//! Checks the program and `examples/verify_receipt.py` with the vectors in
//! `testing/vectors/receipt-vectors.json`.

use crate::PROGRAM;
use crate::receipt_search::as_the_program_reads;
use crate::receipts::{can_run_python, document, documents_verifier};
use outvote::Receipt;
use outvote_testkit::{Stage, ended};
use serde_json::Value;
use std::fs;
use std::process::Command;

/// What mail does to a file. The program undoes it first, and the format knows nothing of it.
const MAILED: [&str; 2] = ["a byte order mark", "a line break among digits"];

/// The vectors that the program itself verifies: one for each kind of verdict and of committee
/// file, and those with the largest committee and the largest answer.
const REPORTED: [&str; 12] = [
    "applied",
    "held",
    "refused",
    "an ordered question",
    "an answer of 1 MiB",
    "128 members",
    "3 members who trust each other",
    "of the second committee, read with the first file",
    "of the first committee, read with the last file",
    "a COMMIT less",
    "a field twice",
    "a member's key of order 1",
];

/// Runs the Python verifier on each pair of files, and prints its conclusion or `refused`. Most
/// vectors share their keys and signatures, so the results of two pure functions are cached.
const EACH: &str = r#"
import contextlib, functools, io, sys
sys.path.insert(0, ".")
import verify
verify.is_usable_key = functools.cache(verify.is_usable_key)
verify.is_valid_signature = functools.cache(verify.is_valid_signature)
for at in range(int(sys.argv[1])):
    said = io.StringIO()
    with contextlib.redirect_stdout(said): code = verify.main([f"{at}.json", f"{at}.toml"])
    print(said.getvalue().split()[-1] if code == 0 else "refused")
"#;

/// The text that a vector describes.
fn text_of(written: &Value, earlier: &[String]) -> String {
    let joined = |pieces: &Value| -> String {
        let pieces = pieces.as_array().unwrap().iter();
        let whole = pieces.map(|piece| match piece.as_str() {
            Some(text) => text.to_owned(),
            None => piece[0].as_str().unwrap().repeat(number(&piece[1])),
        });
        whole.collect()
    };
    if written.is_array() {
        return joined(written);
    }
    let other = &earlier[number(&written["like"])];
    let tail = other.len() - number(&written["tail"]);
    format!("{}{}{}", &other[..number(&written["head"])], joined(&written["put"]), &other[tail..])
}

fn number(value: &Value) -> usize {
    value.as_u64().unwrap().try_into().unwrap()
}

/// The vectors, and their files in this folder.
fn vectors(stage: &Stage) -> Vec<Value> {
    let mut all = Vec::new();
    for name in ["receipt-vectors.json", "receipt-vectors-later.json"] {
        let vectors: Vec<Value> = serde_json::from_str(&document(name)).unwrap();
        for (field, ending) in [("committee", "toml"), ("receipt", "json")] {
            let mut texts = Vec::new();
            for (vector, at) in vectors.iter().zip(all.len()..) {
                let text = text_of(&vector[field], &texts);
                fs::write(stage.path(&format!("{at}.{ending}")), &text).unwrap();
                texts.push(text);
            }
        }
        all.extend(vectors);
    }
    assert!(all.len() > 150);
    all
}

/// The program therefore gives the library's verdicts, and `every_vector_has_its_verdict` in
/// `crates/client/session` checks those.
#[test]
fn the_program_reads_each_vector_as_the_library_does() {
    let stage = Stage::new(PROGRAM);
    for (at, vector) in vectors(&stage).iter().enumerate() {
        let about = vector["about"].as_str().unwrap();
        let file = stage.path(&format!("{at}.json"));
        let by_program = as_the_program_reads(&file).and_then(|text| Receipt::from_json(&text).ok());
        let by_library = Receipt::from_json(&fs::read_to_string(file).unwrap()).ok();
        assert!(by_program == by_library || MAILED.contains(&about), "{about}");
    }
}

// Faults: F-M05, F-M06, F-M12, F-R09, F-R12
#[test]
fn the_program_reports_each_kind_of_verdict_and_says_what_is_unproven() {
    let stage = Stage::new(PROGRAM);
    let vectors = vectors(&stage);
    for about in REPORTED {
        let at = vectors.iter().position(|vector| vector["about"] == about).expect(about);
        let vector = &vectors[at];
        let receipt = format!("{at}.json");
        let committee = format!("{at}.toml");
        let done = stage.run(&["receipt", "verify", &receipt, "--committee", &committee, "--output", "json"]);
        let said: Value = serde_json::from_str(&done.out).unwrap_or_default();
        if vector["holds"] == true {
            assert_eq!((done.code, &said["valid"]), (0, &true.into()), "{about}: {done:?}");
            assert_eq!(said["conclusion"], vector["conclusion"], "{about}");
            assert_eq!(said["explanation"], vector["explanation"], "{about}");
        } else {
            assert!(matches!(done.code, 1 | 2) && said["valid"] != true, "{about}: {done:?}");
        }
    }
}

// Faults: F-M05, F-M06, F-M12, F-R09, F-R12
#[test]
#[ignore = "slow"]
fn the_documented_verifier_gives_each_vector_its_verdict() {
    if !can_run_python("the_documented_verifier_gives_each_vector_its_verdict") {
        return;
    }
    let stage = Stage::new(PROGRAM);
    let vectors = vectors(&stage);
    fs::write(stage.path("verify.py"), documents_verifier()).unwrap();
    let count = vectors.len().to_string();
    let mut python = Command::new("python3");
    let done = ended(python.args(["-c", EACH, &count]).current_dir(stage.folder.path()).output().unwrap());
    let said: Vec<&str> = done.out.lines().collect();
    assert_eq!(said.len(), vectors.len(), "{done:?}");
    for (said, vector) in said.iter().zip(&vectors) {
        assert_eq!(*said, vector["conclusion"].as_str().unwrap_or("refused"), "{}", vector["about"]);
    }
}
