//! Three versions of one application, and their tables and queries in a sandbox.

use super::ADA;
use outvote::codec::Codec;
use outvote::prelude::*;
use outvote::protocol::{Blob, Nonce, Operation};
use outvote::{Answer, Application as _};
use outvote_node::shapes::read_rows;
use serde_json::json;
use std::marker::PhantomData;

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct OldNote {
    pub(super) text: String,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Note {
    pub(super) text: String,
    pub(super) stars: u16,
}

// The guide's excerpt starts here.
const NOTES: Table<u8, Note> = Table::new("notes").upgrades::<OldNote>(2);

impl From<OldNote> for Note {
    fn from(old: OldNote) -> Self {
        Self { text: old.text, stars: 0 }
    }
}

// Until the switch, notes are stored exactly as the old program stores them.
impl From<&Note> for OldNote {
    fn from(note: &Note) -> Self {
        Self { text: note.text.clone() }
    }
}
// The guide's excerpt ends here.

/// The third type of a note, which has its fields in another order.
#[derive(Serialize, Deserialize)]
pub(super) struct Swapped {
    stars: u16,
    text: String,
}

impl<T: Into<Note>> From<T> for Swapped {
    fn from(note: T) -> Self {
        let Note { text, stars } = note.into();
        Self { stars, text }
    }
}

impl From<&Swapped> for Note {
    fn from(note: &Swapped) -> Self {
        Self { text: note.text.clone(), stars: note.stars }
    }
}

impl From<&Swapped> for OldNote {
    fn from(note: &Swapped) -> Self {
        Self { text: note.text.clone() }
    }
}

/// A version's type for notes.
pub(super) trait Stored: Codec + Send + 'static {
    const TABLE: Table<u8, Self>;
    const OWN_VERSION: Option<u16> = None;
    fn of(note: Note) -> Self;
}

impl Stored for String {
    const TABLE: Table<u8, Self> = Table::new("notes");
    const OWN_VERSION: Option<u16> = Some(2);
    fn of(note: Note) -> Self {
        note.text
    }
}

impl Stored for OldNote {
    const TABLE: Table<u8, Self> = Table::new("notes");
    fn of(note: Note) -> Self {
        (&note).into()
    }
}

impl Stored for Note {
    const TABLE: Table<u8, Self> = NOTES;
    fn of(note: Note) -> Self {
        note
    }
}

impl Stored for Swapped {
    const TABLE: Table<u8, Self> = Table::new("notes").upgrades::<OldNote>(2).upgrades::<Note>(3);
    fn of(note: Note) -> Self {
        note.into()
    }
}

/// Writes or removes a note, and returns the active rules version. Every note gets five stars.
pub(super) struct Notes<N, const RULES: u16, const QUERIES: u16 = RULES>(pub(super) PhantomData<N>);

pub(super) const FIRST: Notes<OldNote, 1> = Notes(PhantomData);
pub(super) const SECOND: Notes<Note, 2> = Notes(PhantomData);
pub(super) const THIRD: Notes<Swapped, 3> = Notes(PhantomData);

impl<N: Stored, const RULES: u16, const QUERIES: u16> StateMachine for Notes<N, RULES, QUERIES> {
    const PRIVATE: bool = false;
    const RULES: u16 = RULES;
    const QUERY_VERSION: u16 = QUERIES;
    type Command = (u8, Option<String>);
    type Output = u16;
    type Query = u8;
    type Response = N;
    type Error = ();

    fn apply(&self, _: &Context, (id, text): Self::Command, state: &mut StateWriter<'_>) -> Result<u16, ()> {
        match text {
            Some(text) => N::TABLE.insert(state, &id, &N::of(Note { text, stars: 5 })),
            None => N::TABLE.remove(state, &id),
        }
        Ok(state.rules())
    }

    fn query(&self, id: u8, state: &StateReader<'_>) -> Result<N, ()> {
        N::TABLE.get(state, &id).ok_or(())
    }

    fn rules_version(&self) -> Option<u16> {
        N::OWN_VERSION
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(N::TABLE);
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }
}

pub(super) fn write(id: u8) -> (u8, Option<String>) {
    (id, Some(id.to_string()))
}

fn rows<M: StateMachine>(sandbox: &mut TypedSandbox<M>) -> Vec<(Vec<u8>, Vec<u8>)> {
    sandbox.untyped().read(|state| state.prefix(b"", 100))
}

#[test]
fn a_table_writes_the_old_bytes_until_the_switch_and_then_reads_every_format() {
    let mut old = TypedSandbox::new(FIRST);
    let mut new = TypedSandbox::with_rules(THIRD, 1);
    for command in [write(1), write(3), write(4), (4, None)] {
        assert_eq!(old.execute(ADA, command.clone()), new.execute(ADA, command));
    }
    assert_eq!(rows(&mut old), rows(&mut new));
    for version in [2, 3] {
        new.switch_rules(version.into());
        assert_eq!(new.execute(ADA, write(version)), Ok(version.into()));
    }
    let stars: Vec<_> =
        new.untyped().read(|state| Swapped::TABLE.iter(state).map(|(_, note)| note.stars).collect());
    assert_eq!(stars, [0, 5, 5]);
    let table = &THIRD.into_application().schema().unwrap().tables[0].1;
    let dump = new.untyped().read(|state| read_rows(state, "notes", table, &mut Vec::new()));
    let dump: Vec<_> = dump.into_iter().map(|row| row.unwrap()["value"].clone()).collect();
    assert_eq!(json!(dump), json!([{"text": "1"}, {"text": "2", "stars": 5}, {"text": "3", "stars": 5}]));
    for id in 1..=3 {
        assert_eq!(new.query(id).unwrap().text, id.to_string());
        new.execute(ADA, (id, None)).unwrap();
    }
    assert_eq!(rows(&mut new).len(), 1, "only the rules version remains");
    new.untyped().replay();
    assert_eq!(TypedSandbox::new(THIRD).execute(ADA, write(1)), Ok(3));
}

#[test]
fn a_query_needs_the_right_version_but_a_barrier_keeps_its_result() {
    let mut old = TypedSandbox::new(FIRST);
    let mut new = TypedSandbox::with_rules(SECOND, 1);
    let labelled = |version| [&b"\xff\xff\xff\xff\xffoutvote-query/1"[..], &[version, 0, 7]].concat();
    assert_eq!(new.untyped().query(&labelled(2)), old.untyped().query(&[7]));
    for query in [vec![7], labelled(3)] {
        assert!(
            matches!(new.untyped().query(&query), Answer::Refused { code, .. } if code == "types-changed")
        );
    }
    for bytes in
        [vec![7], vec![7; 32], labelled(2), SECOND.into_application().rules_switch().unwrap().query()]
    {
        let barrier = Operation { author: None, query: true, payload: Blob::new(bytes).unwrap() };
        assert_eq!(
            new.untyped().apply_signed(ADA, Nonce(1), &barrier),
            old.untyped().apply_signed(ADA, Nonce(1), &barrier)
        );
    }
}

#[test]
#[should_panic(expected = "`rules_version` returns 2, so use higher numbers")]
fn a_program_that_had_its_own_versions_cannot_reuse_their_numbers() {
    let _ = Notes::<String, 2>(PhantomData).into_application();
}

// E17
#[test]
fn programs_with_different_responses_give_an_ordered_query_the_same_result_after_a_switch() {
    let mut old = TypedSandbox::new(SECOND);
    let mut new = TypedSandbox::with_rules(THIRD, 2);
    assert_eq!(old.execute(ADA, write(7)), new.execute(ADA, write(7)));
    let query = Operation { author: None, query: true, payload: Blob::new(vec![7]).unwrap() };
    let result = old.untyped().apply_signed(ADA, Nonce(1), &query);
    assert_eq!(new.untyped().apply_signed(ADA, Nonce(1), &query), result);
    assert!(matches!(result, Answer::Refused { code, .. } if code == "ordered-query"));
}
