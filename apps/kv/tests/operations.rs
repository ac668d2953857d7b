//! The results of the key-value store's operations and queries.
#![allow(clippy::unwrap_used)]

use outvote_kv::{Kv, KvAnswer, KvError, KvOperation, KvQuery};
use outvote_sdk::application::{Logic, Sandbox};
use outvote_sdk::{Answer, Application, Context, StateReader, StateWriter};
use outvote_types::PublicKey;

struct Store(Sandbox<Kv>);

impl Store {
    fn new() -> Self {
        Self(Sandbox::new(Kv))
    }

    fn run(&mut self, operation: &KvOperation) -> Result<KvAnswer, KvError> {
        KvAnswer::parse(&self.0.apply(PublicKey::default(), &operation.encode()))
    }

    fn put(&mut self, key: &str, value: &str) -> Result<KvAnswer, KvError> {
        self.run(&KvOperation::Put { key: key.into(), value: value.into() })
    }

    fn cas(&mut self, key: &str, expected: Option<&str>, value: Option<&str>) -> KvAnswer {
        let expected = expected.map(Into::into);
        let value = value.map(Into::into);
        self.run(&KvOperation::Cas { key: key.into(), expected, value }).unwrap()
    }

    fn get(&self, key: &str) -> Option<String> {
        let answer = self.0.query(&KvQuery::Get { key: key.into() }.encode());
        let KvAnswer::Value(value) = KvAnswer::parse(&answer).unwrap() else {
            panic!("no value: {answer:?}")
        };
        value.map(|value| String::from_utf8(value).unwrap())
    }
}

#[test]
fn a_put_is_read_back_until_it_is_deleted() {
    let mut store = Store::new();
    assert_eq!(store.get("a"), None);
    assert_eq!(store.put("a", "1").unwrap(), KvAnswer::Stored);
    assert_eq!(store.put("a", "2").unwrap(), KvAnswer::Stored);
    assert_eq!(store.get("a").as_deref(), Some("2"));
    let delete = KvOperation::Delete { key: b"a".to_vec() };
    assert_eq!(store.run(&delete).unwrap(), KvAnswer::Deleted { existed: true });
    assert_eq!(store.run(&delete).unwrap(), KvAnswer::Deleted { existed: false });
    assert_eq!(store.get("a"), None);
}

#[test]
fn compare_and_set_changes_only_an_expected_value() {
    let mut store = Store::new();
    assert_eq!(store.cas("a", Some("1"), Some("2")), KvAnswer::Mismatch { found: None });
    assert_eq!(store.cas("a", None, Some("1")), KvAnswer::Stored);
    assert_eq!(store.cas("a", None, Some("2")), KvAnswer::Mismatch { found: Some(b"1".to_vec()) });
    assert_eq!(store.get("a").as_deref(), Some("1"));
    assert_eq!(store.cas("a", Some("1"), Some("2")), KvAnswer::Stored);
    assert_eq!(store.cas("a", Some("2"), None), KvAnswer::Stored);
    assert_eq!(store.get("a"), None);
}

// Faults: F-M01
#[test]
fn malformed_bytes_and_long_keys_are_rejected() {
    let mut store = Store::new();
    let put = KvOperation::Put { key: b"a".to_vec(), value: b"1".to_vec() }.encode();
    for bytes in [&[][..], &[9], &put[..put.len() - 1], &[&put[..], &[0]].concat()] {
        let answer = store.0.apply(PublicKey::default(), bytes);
        assert!(
            matches!(KvAnswer::parse(&answer), Err(KvError::Refused { code, .. }) if code == "malformed")
        );
    }
    let long = store.put(&"k".repeat(1024), "1");
    assert!(matches!(long, Err(KvError::Refused { code, .. }) if code == "key-too-long"));
    assert_eq!(store.put(&"k".repeat(1023), "1").unwrap(), KvAnswer::Stored);
    let foreign = KvAnswer::parse(&Answer::done(b"hello".to_vec()));
    assert!(matches!(foreign, Err(KvError::Foreign(_))));
}

/// Existing clusters have these bytes in their logs and states, and mixed versions must agree.
#[test]
fn operations_results_rejections_and_state_keys_keep_their_bytes() {
    let mut sandbox = Sandbox::new(Inspected);
    let mut apply = |operation: &[u8]| sandbox.apply(PublicKey::default(), operation);
    let malformed = Answer::refused("malformed", "these bytes are no operation of the key-value application");
    assert_eq!(apply(b"\0\x01\0\0\0k\x01\0\0\0v"), Answer::done(vec![0]));
    assert_eq!(apply(b"\x01\x01\0\0\0k\0\0"), Answer::done(b"\x01\x01\x01\0\0\0v".to_vec()));
    assert_eq!(apply(b"\x02\x01\0\0\0x"), Answer::done(vec![2, 0]));
    assert_eq!(apply(b"\x03"), malformed);
    assert_eq!(sandbox.query(b"\0\x01\0\0\0k"), Answer::done(b"\x03\x01\x01\0\0\0v".to_vec()));
    assert_eq!(sandbox.query(b"\x01"), malformed);
    assert_eq!(sandbox.query(b"dump"), Answer::done(b"kv".to_vec()));
    assert_eq!(Kv.application_name(), Some("kv"));
}

/// The store, with an additional query that returns the whole state.
struct Inspected;

impl Application for Inspected {
    fn apply(&self, context: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        Kv.apply(context, operation, state)
    }

    fn query(&self, query: &[u8], state: &StateReader<'_>) -> Answer {
        if query != b"dump" {
            return Kv.query(query, state);
        }
        Answer::done(
            state.prefix(b"", 10).into_iter().flat_map(|(key, value)| [key, value].concat()).collect(),
        )
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }
}
