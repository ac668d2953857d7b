//! The state machine: a private list of texts that soon forgets its history.

use outvote::prelude::*;
use std::time::Duration;

/// The texts by their numbers, which count from 0.
pub const ENTRIES: Table<u64, String> = Table::new("entries");
const COUNT: Table<(), u64> = Table::new("count");

/// Appends each text and returns its number, but rejects an empty text.
#[derive(Clone, Copy, Debug)]
pub struct Diary;

impl StateMachine for Diary {
    const FORGET_AFTER: Option<Duration> = Some(Duration::from_secs(4));

    type Command = String;
    type Output = u64;
    type Query = ();
    type Response = ();
    type Error = ();

    fn apply(&self, _: &Context, text: String, state: &mut StateWriter<'_>) -> Result<u64, ()> {
        if text.is_empty() {
            return Err(());
        }
        let number = COUNT.get(state, &()).unwrap_or(0);
        COUNT.insert(state, &(), &(number + 1));
        ENTRIES.insert(state, &number, &text);
        Ok(number)
    }

    fn query(&self, (): (), _: &StateReader<'_>) -> Result<(), ()> {
        Ok(())
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(ENTRIES).add(COUNT);
    }
}
