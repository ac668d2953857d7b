//! Puts the running program's name into messages.
//!
//! Hints such as "run `outvote doctor`" come from the commands, and some arrive from other replicas
//! over the network. A user's program has the same operator commands under its own name, so the
//! name is replaced at the point where a message is printed.
//!
//! A replica sends HTTP errors to others, so they name no program, as in "run the operator command
//! `doctor`".

use crate::common::command_advice::with_commands;
use std::borrow::Cow;
use std::sync::OnceLock;

/// The name with which all messages are written.
const OUTVOTE: &str = "outvote";
/// The commands that `outvote-operator` gives to other programs.
const OPERATOR_COMMANDS: &[&str] = &[
    "backup",
    "committee",
    "config",
    "dev",
    "doctor",
    "evidence",
    "gather",
    "init",
    "rebuild",
    "reject",
    "restore",
    "service",
    "snapshot",
    "start",
    "status",
    "testnet",
];

static NAME: OnceLock<&'static str> = OnceLock::new();

/// Sets the program's name for the rest of the process. Only the first call has an effect.
pub fn set(name: &'static str) {
    NAME.get_or_init(|| name);
}

/// Returns the program's name, which defaults to `outvote`.
pub fn get() -> &'static str {
    NAME.get().unwrap_or(&OUTVOTE)
}

/// Returns true in the `outvote` program, which also has commands such as `demo`.
pub(crate) fn is_outvote() -> bool {
    NAME.get().is_none()
}

/// Returns the default replica directory of a user's program.
pub(crate) fn default_home_of(name: &str) -> String {
    format!("{name}-data")
}

/// Rewrites the operator commands in `text` for the running program.
pub(crate) fn with_program_name(text: &str) -> Cow<'_, str> {
    NAME.get().map_or(text.into(), |name| renamed(text, name).into())
}

/// Turns "the operator command `doctor`" in a library's error into a command that can be copied.
pub(crate) fn with_whole_commands(error: &str) -> String {
    with_commands(error).replace("the operator command `", &format!("`{} ", get()))
}

/// Replaces `outvote` with `name` wherever it starts an operator command.
pub fn renamed(text: &str, name: &str) -> String {
    let mut result = String::new();
    let mut copied = 0;
    for (start, _) in text.match_indices("outvote ") {
        let end = start + OUTVOTE.len();
        let starts_word = start == 0 || text[..start].ends_with([' ', '\n', '`']);
        let next_word = text[end + 1..].split(|next: char| !next.is_ascii_alphabetic()).next();
        if starts_word && next_word.is_some_and(|word| OPERATOR_COMMANDS.contains(&word)) {
            result.extend([&text[copied..start], name]);
            copied = end;
        }
    }
    result + &text[copied..]
}
