//! Timers for typed commands.

use crate::codec::Codec;
use outvote_application::{StateWriter, TimerId};
use outvote_types::WallTime;

/// Lets `apply` schedule a command for later.
///
/// ```
/// use outvote_sdk::prelude::*;
/// use std::time::Duration;
///
/// const NOTE: Table<(), String> = Table::new("note");
///
/// #[derive(Serialize, Deserialize)]
/// enum Command { Write(String), Erase }
///
/// struct Board;
///
/// impl StateMachine for Board {
///     type Command = Command;
///     type Output = ();
///     type Query = ();
///     type Response = Option<String>;
///     type Error = String;
///
///     fn apply(
///         &self, context: &Context, command: Command, state: &mut StateWriter<'_>,
///     ) -> Result<(), String> {
///         match command {
///             Command::Write(note) => {
///                 NOTE.insert(state, &(), &note);
///                 state.schedule(context.after(Duration::from_secs(60)), &Command::Erase);
///             }
///             Command::Erase if context.is_scheduler() => NOTE.remove(state, &()),
///             Command::Erase => return Err("only a timer may erase the note".into()),
///         }
///         Ok(())
///     }
///
///     fn query(&self, (): (), state: &StateReader<'_>) -> Result<Option<String>, String> {
///         Ok(NOTE.get(state, &()))
///     }
///
///     fn logic(&self) -> Logic {
///         outvote_sdk::logic!()
///     }
///
///     fn tables(&self, tables: &mut TableList) {
///         tables.add(NOTE);
///     }
/// }
///
/// let mut board = TypedSandbox::new(Board);
/// board.execute(PublicKey([1; 32]), Command::Write("at 7".into()))?;
/// assert_eq!(board.advance(Duration::from_secs(60)), [Ok(())]);
/// assert_eq!(board.query(()), Ok(None));
/// # Ok::<(), String>(())
/// ```
pub trait StateWriterExt {
    /// Stores a timer that passes `command` to `apply` once, when the agreed time reaches `time`.
    /// Pass the returned ID to [`StateWriter::cancel`] to remove the timer.
    ///
    /// `command` must have your state machine's `Command` type, which the compiler cannot check.
    /// If it cannot be encoded, the current command is rejected with `unwritable-timer`.
    /// [`StateWriter::schedule_bytes`] describes the order of timers and their limits.
    fn schedule(&mut self, time: WallTime, command: &impl Codec) -> TimerId;
}

impl StateWriterExt for StateWriter<'_> {
    fn schedule(&mut self, time: WallTime, command: &impl Codec) -> TimerId {
        match command.to_bytes() {
            Ok(bytes) => self.schedule_bytes(time, &bytes),
            Err(error) => {
                // This text is replicated and must never change.
                let message = format!("a command cannot be scheduled, because {}", error.replicated_reason());
                self.reader().reject("unwritable-timer", &message);
                0
            }
        }
    }
}
