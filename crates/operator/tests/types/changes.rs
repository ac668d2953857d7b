//! Which changes to a type are accepted, and how the others are explained.

use super::Declared;
use outvote::codec::Codec;
use outvote::prelude::*;
use outvote::table::Key;
use outvote::{Application as _, NodeDir};
use outvote_node::shapes::{Schema, Upgrade};
use serde_json::json;
use std::collections::{BTreeMap, HashMap};
use std::marker::PhantomData;

macro_rules! types {
    ($($item:item)*) => {$(#[derive(Serialize, Deserialize)] $item)*};
}

types! {
    struct Mail { from: PublicKey, to: PublicKey, kind: Kind }
    struct Renamed { sender: PublicKey, to: Wrapper<PublicKey>, kind: Appended }
    struct Swapped { to: PublicKey, from: PublicKey, kind: Kind }
    struct Shorter { from: PublicKey, kind: Kind }
    struct Reordered { from: PublicKey, to: PublicKey, kind: Inserted }
    struct Wrapper<T> { inner: T }
    enum Kind { Draft, Sent(u64) }
    enum Appended { Unsent, Sent { at: WallTime }, Lost }
    enum Inserted { Draft, Lost, Sent(u64) }
    enum Tree<T> { Fork(Box<Tree<T>>, Box<Tree<T>>), Leaf(T) }
    struct Branch<T> { children: Vec<Branch<T>>, leaf: T }
    struct Validated { cursor: Cursor, count: u8 }
    struct Aliased { #[serde(alias = "a")] text: String, count: u8 }
    #[serde(transparent)]
    struct Endless(Vec<(Endless, Endless)>);
}

#[derive(Serialize, Deserialize)]
#[serde(from = "String")]
struct Panicking(u8);

impl From<String> for Panicking {
    fn from(text: String) -> Self {
        Self(text.parse().unwrap())
    }
}

/// Asks for an endless tuple, as types with their own length prefix do.
#[derive(Serialize)]
struct OwnLength;

impl<'de> serde::Deserialize<'de> for OwnLength {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_tuple(usize::MAX, serde::de::IgnoredAny).map(|_| Self)
    }
}

fn schema<K: Key + 'static, V: Codec + 'static>() -> Schema {
    Declared::<K, V>(PhantomData).into_application().schema().unwrap()
}

fn upgrade(old: &Schema, new: Schema) -> Upgrade {
    let directory = tempfile::tempdir().unwrap();
    // This also pins the format of the record, which later releases must be able to read.
    let record =
        json!({"command": "unit", "types": {}, "tables": {"items": old.tables[0].1}, "unlisted": []});
    std::fs::create_dir(directory.path().join("data")).unwrap();
    std::fs::write(directory.path().join("data/types.json"), record.to_string()).unwrap();
    Upgrade::of(&NodeDir::new(directory.path()), Some(new)).unwrap().unwrap()
}

fn problems<Old: Codec + 'static, New: Codec + 'static>() -> String {
    upgrade(&schema::<(), Old>(), schema::<(), New>()).problems.join("; ").replace("in table `items`, ", "")
}

#[test]
fn changes_that_keep_old_data_readable_are_accepted() {
    assert_eq!(problems::<Mail, Renamed>(), "");
    assert_eq!(problems::<Mail, Wrapper<Mail>>(), "");
    assert_eq!(problems::<Wrapper<Mail>, Box<Mail>>(), "");
    assert_eq!(problems::<([u8; 32], PublicKey, Kind), Mail>(), "");
    assert_eq!(problems::<BTreeMap<u8, Kind>, HashMap<u8, Appended>>(), "");
    assert_eq!(problems::<Branch<Kind>, Branch<Appended>>(), "");
}

#[test]
fn an_incompatible_change_names_the_field() {
    assert_eq!(problems::<Mail, Swapped>(), "the field `value.from` moved from position 1 to 2");
    assert_eq!(problems::<Mail, Shorter>(), "the field `value.to` was removed");
    assert_eq!(problems::<Shorter, Mail>(), "the field `value.to` was added");
    assert_eq!(problems::<Mail, Reordered>(), "the variant `value.kind.Sent` moved from position 2 to 3");
    assert_eq!(problems::<Inserted, Kind>(), "the variant `value.Lost` was removed");
    assert_eq!(problems::<Vec<u32>, Vec<u64>>(), "`value[]` changed from u32 to u64");
    assert_eq!(problems::<String, Option<String>>(), "`value` changed from String to an Option");
    assert_eq!(problems::<Tree<u8>, Tree<i8>>(), "`value.Leaf` changed from u8 to i8");
    let keys = upgrade(&schema::<(String, u32), ()>(), schema::<(String, u64), ()>());
    assert_eq!(keys.problems, ["in table `items`, `key.1` changed from u32 to u64"]);
}

#[test]
fn only_the_parts_that_cannot_be_described_get_a_warning() {
    let warnings = |schema: Schema| {
        let upgrade = upgrade(&schema, schema.clone());
        assert!(upgrade.problems.is_empty(), "{upgrade:?}");
        upgrade.warnings.join("\n")
    };
    assert_eq!(warnings(schema::<(), Validated>()), "");
    for (schema, expected) in [
        (schema::<(), Aliased>(), "`value` cannot be described, because it uses `alias`"),
        (schema::<(), (Cursor, u8)>(), "`value.1` cannot be described"),
        (schema::<(), (Panicking, u8)>(), "`value.1` cannot be described"),
        (schema::<(), Endless>(), "nested too deeply"),
        (schema::<(), OwnLength>(), "a tuple with too many items"),
    ] {
        let warnings = warnings(schema);
        assert!(warnings.contains(expected), "{warnings}");
    }
}

#[test]
fn a_table_whose_values_could_never_be_read_back_is_refused() {
    let problems = problems::<Wrapper<serde_json::Value>, Wrapper<serde_json::Value>>();
    assert!(problems.starts_with("`value.inner` ") && problems.contains("as a `String`"), "{problems}");
}
