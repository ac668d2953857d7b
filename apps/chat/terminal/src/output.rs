//! The output of a command.

use outvote_chat::ChatAnswer;
use outvote_command::failure::Failure;
use outvote_command::output::Output;
use serde_json::Value;

/// A command's output, both as JSON and as text.
pub(super) struct Told {
    pub(super) value: Value,
    pub(super) words: String,
    /// An error to report after printing the output, if the command only partly succeeded.
    pub(super) failure: Option<Failure>,
}

impl Told {
    pub(super) fn new(value: Value, words: impl Into<String>) -> Self {
        Self { value, words: words.into(), failure: None }
    }

    /// Creates an output with the cluster's response as its JSON and `words` as its text.
    pub(super) fn of(answer: &ChatAnswer, words: impl Into<String>) -> Result<Self, Failure> {
        Ok(Self::new(serde_json::to_value(answer).map_err(Failure::failed)?, words))
    }

    pub(super) fn print(self, output: Output) -> Result<(), Failure> {
        output.print(&self.value, |_| self.words)?;
        self.failure.map_or(Ok(()), Err)
    }
}

/// Formats a count with its noun, such as `1 message` or `2 messages`.
pub(super) fn counted(count: u64, thing: &str) -> String {
    format!("{count} {thing}{}", if count == 1 { "" } else { "s" })
}
