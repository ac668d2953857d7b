//! How the adapter reports results and failures. These bytes are replicated and must not change.

use crate::support::{ADA, rejection};
use outvote_sdk::Answer;
use outvote_sdk::codec::Codec;
use outvote_sdk::prelude::*;

const NOTE: Table<(), String> = Table::new("note");

#[derive(Serialize, Deserialize)]
enum Command {
    Write(String),
    WriteAndFail(String),
    WriteAndEnable,
    Added,
}

/// Every command overwrites the note before it does anything else.
struct Notes;

impl StateMachine for Notes {
    type Command = Command;
    type Output = Vec<()>;
    type Query = ();
    type Response = Option<String>;
    type Error = String;

    fn apply(&self, _: &Context, command: Command, state: &mut StateWriter<'_>) -> Result<Vec<()>, String> {
        NOTE.insert(state, &(), &"enabled".into());
        match command {
            Command::Write(note) => NOTE.insert(state, &(), &note.repeat(100)),
            Command::WriteAndFail(error) => return Err(error),
            Command::WriteAndEnable => {}
            Command::Added => return Ok(vec![()]),
        }
        Ok(Vec::new())
    }

    fn query(&self, (): (), state: &StateReader<'_>) -> Result<Option<String>, String> {
        Ok(NOTE.get(state, &()))
    }

    fn is_enabled(&self, command: &Command, state: &StateReader<'_>) -> bool {
        !matches!(command, Command::Added) || NOTE.contains_key(state, &())
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(NOTE);
    }
}

fn send(notes: &mut TypedSandbox<Notes>, command: &Command) -> Answer {
    notes.untyped().apply(ADA, &command.to_bytes().unwrap())
}

#[test]
fn outputs_responses_and_errors_have_stable_bytes() {
    let mut notes = TypedSandbox::new(Notes);
    assert_eq!(notes.untyped().query(&[]), Answer::done(vec![1, 0]));
    assert_eq!(send(&mut notes, &Command::WriteAndEnable), Answer::done(vec![0, 0]));
    let failed = send(&mut notes, &Command::WriteAndFail("no".into()));
    assert_eq!(rejection(&failed), ("application-error", "026e6f"));
}

#[test]
fn errors_and_exceeded_limits_roll_back() {
    let mut notes = TypedSandbox::new(Notes);
    assert_eq!(notes.execute(ADA, Command::WriteAndFail("no".into())), Err("no".into()));
    let long = "x".repeat(20_000);
    assert_eq!(rejection(&send(&mut notes, &Command::Write(long.clone()))).0, "value-too-long");
    assert_eq!(rejection(&send(&mut notes, &Command::WriteAndFail(long))).0, "answer-too-long");
    assert_eq!(notes.query(()), Ok(None));
}

#[test]
fn undecodable_and_disabled_commands_get_the_same_rejection() {
    let mut notes = TypedSandbox::new(Notes);
    let malformed = Answer::refused(
        "malformed-input",
        "the command or query cannot be decoded; check that the client and the replicas use the same types",
    );
    for bytes in [&[][..], &[9], &[0, 5, b'a'], &[0, 1, 0xff], &[2, 0]] {
        assert_eq!(notes.untyped().apply(ADA, bytes), malformed, "{bytes:?}");
    }
    assert_eq!(notes.untyped().query(&[0]), malformed);
    assert_eq!(send(&mut notes, &Command::Added), malformed);
    assert_eq!(notes.query(()), Ok(None));
    notes.execute(ADA, Command::WriteAndEnable).unwrap();
    assert_eq!(rejection(&send(&mut notes, &Command::Added)).0, "unencodable-result");
}

#[test]
#[should_panic(expected = "value-too-long")]
fn the_sandbox_fails_the_test_on_a_rejection_that_is_not_the_applications() {
    let _ = TypedSandbox::new(Notes).execute(ADA, Command::Write("x".repeat(20_000)));
}
