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
///
/// # Accuracy
///
/// A timer normally fires within a second of its due time, even if the leader (the replica that
/// proposes blocks) is offline, is slow, or ignores the timer. The delay can be longer if several
/// leaders in a row lie. The delay also grows with `timeouts.view_ms` (500 by default), the time
/// after which a silent leader is replaced.
///
/// Timers measure time by the timestamp that the leader puts in each block. By default, the other
/// replicas accept a timestamp up to 0.1 s ahead of their clocks, or 0.6 s behind. In
/// crash-tolerant mode, a leader with a wrong clock can shift timers by up to 10 s.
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
