//! A small test application whose state reflects every operation that was executed.

use outvote_ledger::{Account, Answer, Application, Context, Logic, StateReader, StateWriter};
use outvote_types::logic::LogicName;
use outvote_types::{PublicKey, WallTime};

/// Adds each operation to a counter and stores each author's latest one. Refuses operations that
/// start with `no`. The operation `at TIME` schedules a timer, which appends a line to the key
/// `fired`: the time that was asked for, the agreed time, the block and the position. The author of
/// `no entry` is a stranger, and the author of `invited` has an account.
pub(crate) struct TestApplication;

/// The number of counters.
const CELLS: u64 = 97;

impl Application for TestApplication {
    fn apply(&self, context: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        if operation.starts_with(b"no entry") {
            return no_entry();
        }
        if operation.starts_with(b"no") {
            return Answer::refused("no", "it was told to refuse this");
        }
        if context.is_scheduler() {
            let due = operation.escape_ascii();
            let Context { time, sequence, position, .. } = context;
            let line = format!("{due} {} {} {position}\n", time.0, sequence.0);
            state.put(b"fired", &[state.get(b"fired").unwrap_or_default(), line.into_bytes()].concat());
            return Answer::done(Vec::new());
        }
        if let Some(text) = operation.strip_prefix(b"at ")
            && let Ok(time) = String::from_utf8_lossy(text).parse()
        {
            state.schedule_bytes(WallTime(time), text);
        }
        let sum: u64 = operation.iter().map(|byte| u64::from(*byte)).sum();
        let mut room = *b"cell/00";
        let cell = cell((sum + context.sequence.0) % CELLS, &mut room);
        let before =
            state.get(cell).map_or(0, |bytes| bytes.iter().rev().fold(0, |n, b| n << 8 | u64::from(*b)));
        let after = before.wrapping_mul(31).wrapping_add(sum).wrapping_add(context.time.0);
        state.put(cell, &after.to_le_bytes());
        let mut line = [0; 39];
        line[..7].copy_from_slice(b"author/");
        line[7..].copy_from_slice(&context.author.0);
        state.put(&line, operation);
        Answer::done(after.to_le_bytes().to_vec())
    }

    fn query(&self, query: &[u8], state: &StateReader<'_>) -> Answer {
        Answer::done(state.get(query).unwrap_or_default())
    }

    fn account_of(&self, author: &PublicKey, operation: &[u8], _: &StateReader<'_>) -> Account {
        if operation.starts_with(b"no entry") {
            Account::Stranger
        } else if operation.starts_with(b"invited") {
            Account::named(author.0)
        } else {
            Account::Author
        }
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }
}

/// Returns the rejection that a stranger gets.
pub(crate) fn no_entry() -> Answer {
    Answer::refused("no-entry", "")
}

/// Formats a counter's key into the given buffer, which avoids an allocation for every operation.
fn cell(number: u64, room: &mut [u8; 7]) -> &[u8] {
    let digit = |number: u64| b'0' + (number % 10) as u8;
    if number < 10 {
        room[5] = digit(number);
        return &room[..6];
    }
    room[5] = digit(number / 10);
    room[6] = digit(number);
    room
}

/// A program of the test application that names its logic. Each edition gives every operation
/// another result and other writes, so the checkers notice any block that the wrong one executes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Edition(pub u8);

impl Edition {
    /// Returns the name of this edition's logic.
    #[must_use]
    pub fn name(self) -> LogicName {
        LogicName::new(&self.0.to_string())
    }
}

impl Application for Edition {
    fn apply(&self, context: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        let context = Context { time: context.time.plus(self.0.into()), ..*context };
        TestApplication.apply(&context, operation, state)
    }

    fn query(&self, query: &[u8], state: &StateReader<'_>) -> Answer {
        TestApplication.query(query, state)
    }

    fn logic(&self) -> Logic {
        Logic::named(&self.name().to_string())
    }
}
