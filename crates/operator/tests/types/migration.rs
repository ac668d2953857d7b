//! A migration with a second table and its own switch: stored notes get the field `stars`.

use outvote::prelude::*;

#[derive(Serialize, Deserialize)]
pub(super) struct OldNote {
    pub(super) text: String,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Note {
    pub(super) text: String,
    pub(super) stars: u32,
}

#[derive(Serialize, Deserialize)]
pub(super) enum Command {
    SetVersion(u16),
    Write(u64, String),
    Star(u64),
}

const VERSION: Table<(), u16> = Table::new("version");

const OLD_NOTES: Table<u64, OldNote> = Table::new("notes"); // the old type, renamed
const NOTES: Table<u64, Note> = Table::new("notes-2");

fn load(state: &impl ReadState, id: u64) -> Option<Note> {
    let old = || OLD_NOTES.get(state, &id).map(|old| Note { text: old.text, stars: 0 });
    NOTES.get(state, &id).or_else(old)
}

fn store(state: &mut StateWriter<'_>, id: u64, note: Note) {
    if VERSION.get(state, &()) >= Some(2) {
        OLD_NOTES.remove(state, &id);
        NOTES.insert(state, &id, &note);
    } else {
        OLD_NOTES.insert(state, &id, &OldNote { text: note.text }); // as the old program does
    }
}

pub(super) struct Notes;

impl StateMachine for Notes {
    const QUERY_VERSION: u16 = 2;
    type Command = Command;
    type Output = ();
    type Query = u64;
    type Response = Note;
    type Error = ();

    fn apply(&self, _: &Context, command: Command, state: &mut StateWriter<'_>) -> Result<(), ()> {
        match command {
            Command::SetVersion(version) => VERSION.insert(state, &(), &version),
            Command::Write(id, text) => store(state, id, Note { text, stars: 0 }),
            Command::Star(id) => {
                let note = load(state, id).ok_or(())?;
                store(state, id, Note { stars: note.stars.saturating_add(1), ..note });
            }
        }
        Ok(())
    }

    fn query(&self, id: u64, state: &StateReader<'_>) -> Result<Note, ()> {
        load(state, id).ok_or(())
    }

    fn is_enabled(&self, command: &Command, state: &StateReader<'_>) -> bool {
        !matches!(command, Command::Star(_)) || VERSION.get(state, &()) >= Some(2)
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(VERSION).add(OLD_NOTES).add(NOTES);
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }
}
