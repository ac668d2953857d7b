//! Alternative encodings of one receipt. JSON formatting may vary, but each field has only one
//! valid form.

use super::cases::{Case, Cases};
use super::forge::{Draft, Forge};
use serde_json::{Value, json};

const RECEIPT_BYTES_MAX: usize = 16 * 1024 * 1024;

pub fn spellings(cases: &mut Cases) {
    let forge = Forge::new(4);
    let receipt = serde_json::to_string(&forge.receipt(Draft::new())).unwrap();
    let committee = forge.toml();
    let mut add = |about: &str, holds: bool, receipt: String| {
        let about = about.into();
        let committee = committee.clone();
        cases.0.push(Case { about, committee, receipt, holds });
    };
    let replaced = |from: &str, to: &str| {
        assert!(receipt.contains(from), "{from}");
        receipt.replacen(from, to, 1)
    };
    add("white space between all parts", true, receipt.replace(',', " ,\r\n\t"));
    add("fields in another order", true, sorted(&receipt).to_string());
    add("a digit and a name with escapes", true, replaced("\"payload\":\"6", "\"p\\u0061yload\":\"\\u0036"));
    let room = RECEIPT_BYTES_MAX - receipt.len();
    add("exactly 16 MiB", true, format!("{receipt}{}", " ".repeat(room)));
    add("a byte more than 16 MiB", false, format!("{receipt}{}", " ".repeat(room + 1)));
    for (about, before, after) in [
        ("a byte order mark", "\u{feff}", ""),
        ("a letter after its end", "", "x"),
        ("a zero after its end", "", "\0"),
        ("a comment", "", "// trust me"),
        ("another receipt after its end", "", receipt.as_str()),
        ("a list around it", "[", "]"),
        ("a blank that JSON does not know", "\u{a0}", ""),
    ] {
        add(about, false, format!("{before}{receipt}{after}"));
    }
    for nothing in ["", "null", "[]", "{}", "7", "\"receipt\""] {
        add(&format!("nothing but `{nothing}`"), false, nothing.into());
    }
    for number in
        ["8", "-7", "-0", "7.0", "7e0", "0.7e1", "07", "+7", "0x7", "\"7\"", "[7]", "true", "null", "NaN"]
    {
        add(&format!("the nonce {number}"), false, replaced("\"nonce\":7", &format!("\"nonce\":{number}")));
    }
    for (field, number) in [("nonce", "18446744073709551616"), ("index", "4294967296"), ("index", "-0")] {
        let (from, to) = if field == "nonce" { ("\"nonce\":7", 7) } else { ("\"index\":0", 0) };
        add(
            &format!("the {field} {number}, not {to}"),
            false,
            replaced(from, &format!("\"{field}\":{number}")),
        );
    }
    for (about, from, to) in [
        ("upper-case digits", "\"payload\":\"68656c6c6f", "\"payload\":\"68656C6C6F"),
        ("half a byte", "\"payload\":\"68", "\"payload\":\"6"),
        ("a blank among digits", "\"payload\":\"68", "\"payload\":\"68 "),
        ("a line break among digits", "\"payload\":\"68", "\"payload\":\"68\n"),
        ("digits of another script", "\"payload\":\"6", "\"payload\":\"\u{666}"),
        ("a comma too many", "6c6c6f\"}", "6c6c6f\",}"),
        ("a field without quotes", "\"query\"", "query"),
        ("another format", "outvote-receipt/1", "outvote-receipt/2"),
        ("another kind", "\"applied\"", "\"Applied\""),
        ("a kind that is a number", "\"applied\"", "0"),
        ("an answer of another form", "\"done\":", "\"accepted\":"),
        ("a false word for nothing", "\"released\":null", "\"released\":false"),
        (
            "half a character",
            "{\"done\":\"646f6e65\"}",
            "{\"refused\":{\"code\":\"\\ud800\",\"message\":\"\"}}",
        ),
        ("a field twice", "\"query\":false", "\"query\":false,\"query\":false"),
        ("a field twice in the receipt", "\"released\":null", "\"released\":null,\"released\":null"),
    ] {
        add(about, false, replaced(from, to));
    }
    fields(&receipt, &mut add);
}

fn sorted(text: &str) -> Value {
    serde_json::from_str(text).unwrap()
}

/// Each object with a field more, a field less, and as a list of its values.
fn fields(receipt: &str, add: &mut impl FnMut(&str, bool, String)) {
    for place in [
        "",
        "/operation",
        "/payload_path/0",
        "/ordered",
        "/ordered/headers/0",
        "/ordered/commits/0",
        "/result",
        "/result/answer",
        "/replies/1",
    ] {
        let mut change = |about: &str, change: &dyn Fn(&mut Value)| {
            let mut whole = sorted(receipt);
            change(whole.pointer_mut(place).unwrap());
            let name = if place.is_empty() { "the receipt" } else { place };
            add(&format!("{about}: {name}"), false, whole.to_string());
        };
        change("a field more", &|object| object["more"] = json!(1));
        change("its first field missing", &|object| {
            let object = object.as_object_mut().unwrap();
            let first = object.keys().next().unwrap().clone();
            object.remove(&first);
        });
        change("a list for an object", &|object| {
            *object = object.as_object().unwrap().values().cloned().collect();
        });
        change("an empty list", &|object| *object = json!([]));
    }
}
