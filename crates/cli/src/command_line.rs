//! Parses the command line, with the default directory that suits each command.

use crate::home_dir::{default_replica_home, default_restore_home};
use clap::{Arg, Command, Error, FromArgMatches};
use outvote_chat_terminal::default_client_home;
use outvote_operator::arguments::prepared;
use std::ffi::OsString;

/// The commands that also work in the directory that `outvote join` creates. `chat` chooses its own
/// default.
const CLIENT_COMMANDS: [&str; 5] = ["status", "doctor", "receipt", "evidence", "committee"];
/// The other commands that work in the directory that `outvote gather` creates.
const REPLICA_COMMANDS: [&str; 8] =
    ["start", "backup", "reject", "rebuild", "service", "config", "snapshot", "kv"];

/// Parses `arguments` with the clap definition `command`.
pub(crate) fn parse<T: FromArgMatches>(
    command: Command,
    arguments: impl IntoIterator<Item = OsString>,
) -> Result<T, Error> {
    let client_home = default_client_home();
    let replica_home = default_replica_home();
    let mut command = prepared(command).mut_subcommands(|one| match one.get_name() {
        name if CLIENT_COMMANDS.contains(&name) => with_default_home(one, client_home),
        name if REPLICA_COMMANDS.contains(&name) => with_default_home(one, replica_home),
        "restore" => with_default_home(one, default_restore_home()),
        _ => one,
    });
    let matches = command.try_get_matches_from_mut(arguments)?;
    T::from_arg_matches(&matches).map_err(|error| error.format(&mut command))
}

/// Rewrites `help NAME` as `NAME --help`, which also works for commands that are delegated to
/// another executable.
pub(crate) fn with_help_last(mut arguments: Vec<OsString>) -> Vec<OsString> {
    if arguments.len() > 2 && arguments[1] == "help" {
        arguments.remove(1);
        arguments.push("--help".into());
    }
    arguments
}

fn with_default_home(command: Command, home: &'static str) -> Command {
    let has_default =
        |argument: &Arg| argument.get_long() == Some("home") && !argument.get_default_values().is_empty();
    command
        .mut_args(|argument| if has_default(&argument) { argument.default_value(home) } else { argument })
        .mut_subcommands(|one| with_default_home(one, home))
}
