//! The output of a command.

use crate::error::CommandError;
use outvote::PublicKey;
use outvote_chat::ChatAnswer;
use outvote_operator::unstable::console::Output;
use serde_json::Value;

/// A command's output, both as JSON and as text.
pub(crate) struct CommandOutput {
    pub(crate) value: Value,
    pub(crate) text: String,
    /// An error to report after printing the output, if the command only partly succeeded.
    pub(crate) failure: Option<CommandError>,
    /// The user with a new recovery code. They are offered it, unless the output shows it.
    pub(crate) code_for: Option<String>,
    /// The key of the recovery code that the output shows. Its file is deleted only afterwards.
    pub(crate) shown_code: Option<PublicKey>,
}

impl CommandOutput {
    pub(crate) fn new(value: Value, text: impl Into<String>) -> Self {
        Self { value, text: text.into(), failure: None, code_for: None, shown_code: None }
    }

    /// Creates an output with the cluster's response as its JSON and `text` as its text.
    pub(crate) fn of(answer: &ChatAnswer, text: impl Into<String>) -> Result<Self, CommandError> {
        Ok(Self::new(serde_json::to_value(answer).map_err(CommandError::failed)?, text))
    }

    pub(crate) fn print(self, output: Output) -> Result<(), CommandError> {
        output.print(&self.value, |_| self.text)?;
        self.failure.map_or(Ok(()), Err)
    }
}

/// Formats a count with its noun, such as `1 message` or `2 messages`.
pub(crate) fn counted(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}
