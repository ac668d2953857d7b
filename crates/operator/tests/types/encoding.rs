//! Every kind of type, as a generated module, as bytes and as a dump. The tests of the JavaScript
//! package check its encoder against the same files.

use super::{ADA, run};
use outvote::blobs::{BlobCertificate, BlobId};
use outvote::codec::Codec as _;
use outvote::prelude::*;
use outvote::protocol::Sequence;
use outvote::{Application as _, Digest};
use outvote_node::shapes::read_rows;
use serde_json::{Map, Value, json};
use std::collections::HashMap;
use std::num::NonZeroU8;
use std::path::Path;
use std::time::Duration;

#[derive(Serialize, Deserialize)]
pub(super) struct UserId(PublicKey);

#[derive(Serialize, Deserialize)]
pub(super) struct Marker;

#[derive(Serialize, Deserialize)]
pub(super) struct Point(NonZeroU8, i8);

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct Message {
    reply_to: Option<UserId>,
    sent: Option<WallTime>,
    results: (Result<u8, String>, Result<bool, Marker>),
}

#[derive(Serialize, Deserialize)]
#[allow(clippy::option_option, reason = "JavaScript must tell the two kinds of `None` apart")]
pub(super) enum Sample {
    Nothing,
    Unsigned(u8, u16, u32, u64, u128),
    Signed(i8, i16, i32, i64, i128),
    Floats(f32, f64, f32, f64),
    Text(String, char),
    Flag(bool),
    Bytes { list: Vec<u8>, array: [u8; 2], wide: [u16; 2] },
    Own(BlobId, BlobCertificate, PublicKey, Digest),
    Times(Vec<WallTime>, Duration),
    Options(Vec<Option<Option<u8>>>, Option<()>),
    Names(HashMap<String, u8>),
    Numbers(HashMap<u16, Point>),
    Message(Message),
    Units(Vec<()>),
    Nested(Box<Sample>),
}

fn blob() -> BlobId {
    BlobId::new(Sequence(258), 3, Digest([4; 32]))
}

/// Returns each sample with its name and the JSON of its fields in a dump.
fn samples() -> Vec<(&'static str, Sample, Value)> {
    let key = ADA.to_hex();
    let results = (Ok(1), Err(Marker));
    let message = Message { reply_to: Some(UserId(ADA)), sent: None, results };
    let names = [("b", 1), ("aa", 2), ("a", 3), ("é", 4)].map(|(name, number)| (name.to_owned(), number));
    let certificate = BlobCertificate::new(Vec::new()).unwrap();
    let times = vec![WallTime(1_700_000_000_123_456), WallTime(u64::MAX)];
    vec![
        ("Nothing", Sample::Nothing, Value::Null),
        (
            "Unsigned",
            Sample::Unsigned(255, 258, u32::MAX, u64::MAX, u128::MAX),
            json!([255, 258, u32::MAX, u64::MAX, u128::MAX.to_string()]),
        ),
        (
            "Signed",
            Sample::Signed(-128, -2, i32::MIN, i64::MIN, -1),
            json!([-128, -2, i32::MIN, i64::MIN, "-1"]),
        ),
        ("Floats", Sample::Floats(1.5, -0.0, f32::NAN, f64::NAN), json!([1.5, -0.0, "NaN", "NaN"])),
        ("Text", Sample::Text("\u{feff}é".repeat(26), '🦀'), json!(["\u{feff}é".repeat(26), "🦀"])),
        ("Flag", Sample::Flag(true), json!(true)),
        (
            "Bytes",
            Sample::Bytes { list: vec![0, 255], array: [1, 2], wide: [3, 4] },
            json!({"list": "00ff", "array": "0102", "wide": [3, 4]}),
        ),
        (
            "Own",
            Sample::Own(blob(), certificate, ADA, Digest([1; 32])),
            json!([blob().to_string(), "00000000", key, key]),
        ),
        ("Times", Sample::Times(times.clone(), Duration::new(5, 6)), json!([times, {"secs": 5, "nanos": 6}])),
        (
            "Options",
            Sample::Options(vec![None, Some(None), Some(Some(7))], Some(())),
            json!([[null, null, 7], null]),
        ),
        ("Names", Sample::Names(names.into()), json!([["a", 3], ["b", 1], ["aa", 2], ["é", 4]])),
        (
            "Numbers",
            Sample::Numbers([1, 256].map(|key| (key, Point(NonZeroU8::MIN, -1))).into()),
            json!([[256, [1, -1]], [1, [1, -1]]]),
        ),
        (
            "Message",
            Sample::Message(message),
            json!({"reply-to": key, "sent": null, "results": [{"Ok": 1}, {"Err": null}]}),
        ),
        ("Nested", Sample::Nested(Sample::Nothing.into()), json!("Nothing")),
    ]
}

fn malformed() -> Vec<(&'static str, String)> {
    let short = [
        ("no bytes", ""),
        ("a trailing byte", "0000"),
        ("an unknown variant", "0f"),
        ("a variant index that is not minimal", "8000"),
        ("a length above 32 bits", "04ffffffff7f"),
        ("a length beyond the input", "08ffffffff0f"),
        ("a truncated integer", "01ff02"),
        ("a boolean of 2", "0502"),
        ("an option of 2", "090002"),
        ("invalid UTF-8", "0401ff61000000"),
        ("a surrogate", "040000d80000"),
        ("a character beyond Unicode", "040000001100"),
        ("zero-sized items", "0d01"),
    ];
    let mut all = short.map(|(name, hex)| (name, hex.to_owned())).to_vec();
    all.push(("129 levels", "0e".repeat(129) + "00"));
    all
}

#[test]
fn the_generated_module_and_the_vectors_for_javascript_are_current() {
    let directory = tempfile::tempdir().unwrap();
    let (_, warnings) = run(directory.path(), "sample generate typescript -o web/sample.mjs", 0);
    assert_eq!(warnings, "");
    let encoded = |(name, sample, _): (&str, Sample, Value)| {
        (name.to_owned(), hex::encode(sample.to_bytes().unwrap()).into())
    };
    let mut valid: Map<String, Value> = samples().into_iter().map(encoded).collect();
    let deepest = "0e".repeat(128) + "00";
    assert!(Sample::from_bytes(&hex::decode(&deepest).unwrap()).is_ok());
    valid.insert("Deepest".into(), deepest.into());
    for (name, bytes) in malformed() {
        assert!(Sample::from_bytes(&hex::decode(bytes).unwrap()).is_err(), "{name}");
    }
    let malformed: Map<String, Value> =
        malformed().into_iter().map(|(name, hex)| (name.into(), hex.into())).collect();
    let vectors = format!("{:#}\n", json!({"valid": valid, "malformed": malformed}));
    std::fs::write(directory.path().join("web/vectors.json"), vectors).unwrap();
    for name in ["sample.mjs", "sample.d.mts", "vectors.json"] {
        let current = directory.path().join("web").join(name);
        let committed = Path::new("tests/types").join(name);
        if std::env::var_os("UPDATE_VECTORS").is_some() {
            std::fs::copy(&current, &committed).unwrap();
        }
        let [current, committed] = [current, committed].map(|path| std::fs::read_to_string(path).unwrap());
        assert_eq!(current, committed, "if the change is intended, run this test with UPDATE_VECTORS=1");
    }
}

type EveryKey = (i16, String, BlobId, (bool, Vec<u8>, WallTime, PublicKey));
const SAMPLES: Table<EveryKey, Sample> = Table::new("samples");

/// Stores any bytes as the only value of `SAMPLES`.
struct Store;

impl StateMachine for Store {
    type Command = Vec<u8>;
    type Output = ();
    type Query = ();
    type Response = ();
    type Error = ();

    fn apply(&self, _: &Context, bytes: Vec<u8>, state: &mut StateWriter<'_>) -> Result<(), ()> {
        let key: EveryKey = (-2, "a\0b".into(), blob(), (true, vec![0], WallTime(258), ADA));
        SAMPLES.insert(state, &key, &Sample::Nothing);
        let (stored_key, _) = state.prefix(b"samples", 1).remove(0);
        state.put(&stored_key, &bytes);
        Ok(())
    }

    fn query(&self, (): (), _: &StateReader<'_>) -> Result<(), ()> {
        Ok(())
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(SAMPLES);
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }
}

#[test]
fn a_dump_decodes_every_kind_of_type_and_shows_other_bytes_in_hexadecimal() {
    let mut sandbox = TypedSandbox::new(Store);
    let schema = Store.into_application().schema().unwrap();
    let mut dump = |bytes: Vec<u8>| {
        sandbox.execute(ADA, bytes).unwrap();
        sandbox.untyped().read(|state| read_rows(state, "samples", &schema.tables[0].1, &mut Vec::new()))
    };
    let key = json!([-2, "a\0b", blob().to_string(), [true, "00", 258, ADA.to_hex()]]);
    for (name, sample, fields) in samples() {
        let value = if fields.is_null() { json!(name) } else { json!({name: fields}) };
        assert_eq!(dump(sample.to_bytes().unwrap()), [Ok(json!({"key": key, "value": value}))]);
    }
    // The dump's own depth limit only has to protect its stack.
    let hostile = malformed().into_iter().filter(|(name, _)| *name != "129 levels");
    for bytes in hostile.map(|(_, bytes)| bytes).chain(["0e".repeat(10_000) + "00"]) {
        assert_eq!(dump(hex::decode(&bytes).unwrap()), [Err(json!({"key": key, "value_hex": bytes}))]);
    }
}
