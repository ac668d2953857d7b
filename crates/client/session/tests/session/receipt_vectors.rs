//! Generates and checks `testing/vectors/receipt-vectors.json`, the test vectors for receipt
//! verifiers. The web app's verifier and `examples/verify_receipt.py` are tested against the same
//! file.
//!
//! Each vector has the text of a `committee` file and of a `receipt`, and `holds`, which says
//! whether the receipt is valid. Valid receipts also have a `conclusion` and an `explanation`.
//!
//! To keep the files small, each text is stored in one of two forms. The first is a list of pieces
//! to concatenate, each of which is either a string, or a character with a repeat count. The
//! second is an edit of an earlier vector's text. `like` is that vector's index, counted from 0.
//! Take its text's first `head` characters, then the pieces in `put`, and then its last `tail`
//! characters.
#![allow(unreachable_pub, clippy::unwrap_used, reason = "a test stops at the first surprise")]

mod cases;
mod forge;
mod later;
mod nested;
mod spellings;

use cases::Case;
use outvote_session::epoch_changes::lineage_in;
use outvote_session::{ProvenOperation, Receipt};
use serde_json::{Value, json};

const VECTORS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../testing/vectors");
/// A character that is repeated so often is written once, with its count.
const RUN_MIN: usize = 200;

fn verdict(case: &Case) -> Option<ProvenOperation> {
    let known = lineage_in(&case.committee).ok()?;
    let receipt = Receipt::from_json(&case.receipt).ok()?;
    let verdict = receipt.verify_in(&known).ok();
    // A first committee knows as much as its file.
    assert!(!known.proofs().is_empty() || receipt.verify(known.first()).ok() == verdict, "{}", case.about);
    // A later one alone believes nothing that its file would not.
    assert!(verdict.is_some() || receipt.verify(known.present()).is_err(), "{}", case.about);
    verdict
}

// R5, R6, H12, H20, H24
// Faults: F-M05, F-M06, F-M12, F-R09, F-R12
#[test]
fn every_vector_has_its_verdict() {
    let all: Vec<Case> = cases::all().into_iter().chain(later::all()).collect();
    let misjudged = all.iter().filter(|case| verdict(case).is_some() != case.holds);
    assert_eq!(misjudged.map(|case| &case.about).collect::<Vec<_>>(), Vec::<&String>::new());
}

/// This test generates the file. Run it with `OUTVOTE_UPDATE_EXAMPLES=1` after changing the cases.
#[test]
fn the_documented_vectors_are_up_to_date() {
    is_current("receipt-vectors.json", &cases::all());
    is_current("receipt-vectors-later.json", &later::all());
}

#[allow(clippy::disallowed_methods, reason = "a test may renew the document's vectors")]
fn is_current(name: &str, cases: &[Case]) {
    let file = format!("{VECTORS}/{name}");
    let mut lines = Vec::new();
    for (at, case) in cases.iter().enumerate() {
        let mut vector = json!({
            "about": case.about,
            "committee": written(&cases[..at], &case.committee, |case| &case.committee),
            "receipt": written(&cases[..at], &case.receipt, |case| &case.receipt),
            "holds": case.holds,
        });
        if let Some(verdict) = verdict(case) {
            vector["conclusion"] = verdict.conclusion().word().into();
            vector["explanation"] = verdict.explanation().into();
        }
        lines.push(vector.to_string());
    }
    let text = format!("[\n{}\n]\n", lines.join(",\n"));
    if std::env::var_os("OUTVOTE_UPDATE_EXAMPLES").is_some() {
        std::fs::write(&file, &text).unwrap();
    }
    let stored = std::fs::read_to_string(file).unwrap_or_default();
    assert!(stored == text, "docs/{name} is out of date");
}

/// A text as the part in which it differs from an earlier one, if there is one like it.
fn written<'a>(earlier: &'a [Case], text: &str, of: impl Fn(&'a Case) -> &'a String) -> Value {
    let alike = earlier.iter().enumerate().filter(|(_, case)| of(case).is_ascii()).map(|(at, case)| {
        let other = of(case).as_bytes();
        let head = other.iter().zip(text.as_bytes()).take_while(|(a, b)| a == b).count();
        let room = other.len().min(text.len()) - head;
        let tails = other.iter().rev().zip(text.as_bytes().iter().rev()).take(room);
        (at, head, tails.take_while(|(a, b)| a == b).count())
    });
    // The first of those that are most alike.
    let best = alike.min_by_key(|(_, head, tail)| text.len() - head - tail);
    let Some((like, head, tail)) = best else { return pieces(text).into() };
    json!({"like": like, "head": head, "put": pieces(&text[head..text.len() - tail]), "tail": tail})
}

/// The text in pieces: a string, or a character and how often it is repeated.
fn pieces(text: &str) -> Vec<Value> {
    let mut pieces = Vec::new();
    let mut plain = String::new();
    for run in text.chars().collect::<Vec<_>>().chunk_by(|a, b| a == b) {
        if run.len() < RUN_MIN {
            plain.extend(run);
            continue;
        }
        pieces.extend((!plain.is_empty()).then(|| Value::from(std::mem::take(&mut plain))));
        pieces.push(json!([run[0], run.len()]));
    }
    pieces.extend((!plain.is_empty()).then(|| plain.into()));
    pieces
}
