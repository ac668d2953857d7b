//! Parses the slash commands of `tui`. They are the normal chat commands, with the room on screen
//! as an implicit argument.

use super::Tui;
use crate::commands::Command;
use crate::text_argument::TextArgument;
use clap::{Args as _, FromArgMatches as _, Subcommand as _};
use outvote_chat::terminal::escape;

/// `/file` stands for `send --file`, because a slash command that ends with a text accepts no
/// options.
const FILE: &str = "file";
const FILE_USAGE: &str = "/file PATH [TEXT]";
/// `keyboard` handles `/quote`, because only the screen knows which message is meant.
const QUOTE_USAGE: &str = "/quote TEXT";
/// Aliases, each with the command that it stands for.
const ALIASES: [(&str, &str); 3] = [(FILE, "send"), ("save", "fetch"), ("dm", "direct")];
/// Commands that are unavailable as slash commands, because they do not fit on one line or the
/// screen already shows their output.
const SHELL_ONLY: [&str; 8] = ["register", "devices", "recover", "history", "tail", "import", "tui", "help"];
/// The words that show the help.
const HELP: [&str; 3] = ["", "help", "?"];
/// Commands whose room argument is not the room on screen.
const ABOUT_OTHER_ROOMS: [&str; 2] = ["create", "join"];

/// Returns true if the interface switches to the room in this command's result.
pub(super) fn is_entering(line: &str) -> bool {
    let name = resolve_alias(first_word(line).0);
    name == "direct" || ABOUT_OTHER_ROOMS.contains(&name)
}

/// Returns true if the line only asks for help.
pub(super) fn is_help(line: &str) -> bool {
    HELP.contains(&first_word(line).0)
}

fn first_word(line: &str) -> (&str, &str) {
    line.split_once(char::is_whitespace).unwrap_or((line, ""))
}

/// Parses the text after the `/`.
///
/// # Errors
/// Returns the command's usage, or the list of commands, if the text is not a valid command.
pub(super) fn read(line: &str, room: Option<&str>) -> Result<Command, String> {
    let (typed, rest) = first_word(line);
    let name = resolve_alias(typed);
    let grammar = Command::augment_subcommands(clap::Command::new("/").no_binary_name(true));
    // `tui` cannot be run from here, but `/help tui` describes it.
    let grammar = grammar.subcommand(Tui::augment_args(clap::Command::new("tui")));
    let subcommand = grammar.find_subcommand(name).filter(|_| !SHELL_ONLY.contains(&name));
    let Some(subcommand) = subcommand else { return Err(explain(&grammar, typed, rest.trim())) };

    let uses_current_room = takes_room(subcommand);
    let is_file = typed == FILE;
    let before_text = TextArgument::of(name).map(|text| text.position);
    // The text argument is the whole rest of the line, whatever it contains.
    let single = before_text
        .map_or(usize::MAX, |before| before - usize::from(uses_current_room) + usize::from(is_file));
    let mut arguments = split(rest, single).into_iter();
    let mut command_line = vec![name.to_string()];
    if is_file {
        command_line.push(format!(
            "--file={}",
            arguments.next().ok_or("the file's path is missing. Usage: /file PATH [TEXT]")?
        ));
    }
    command_line.extend(before_text.map(|_| "--".into()));
    if uses_current_room {
        command_line.push(room.ok_or("you are in no room yet. Type /create NAME, or /join LINK")?.into());
    }
    command_line.extend(arguments);
    let usage_error = |_| help_text(subcommand);
    let matches = grammar.clone().try_get_matches_from(command_line).map_err(usage_error)?;
    Command::from_arg_matches(&matches).map_err(usage_error)
}

/// Resolves an alias to its command's name.
fn resolve_alias(typed: &str) -> &str {
    ALIASES.iter().find(|(word, _)| *word == typed).map_or(typed, |(_, name)| *name)
}

fn takes_room(command: &clap::Command) -> bool {
    let first = command.get_positionals().next();
    first.is_some_and(|first| first.get_id() == "room") && !ABOUT_OTHER_ROOMS.contains(&command.get_name())
}

/// Splits off up to `count` words, which may be quoted, and returns them followed by the unchanged
/// rest.
fn split(rest: &str, count: usize) -> Vec<String> {
    let mut found = Vec::new();
    let mut rest = rest.trim_start();
    while !rest.is_empty() {
        let quoted = rest.strip_prefix(['\'', '"']).and_then(|text| text.split_once(&rest[..1]));
        let (word, behind) = match quoted.or_else(|| rest.split_once(char::is_whitespace)) {
            Some(parts) if found.len() < count => parts,
            _ => (rest, ""),
        };
        found.push(word.into());
        rest = behind.trim_start();
    }
    found
}

/// Formats a slash command's usage, such as `/reply MESSAGE TEXT`.
fn usage(command: &clap::Command) -> String {
    let mut usage = format!("/{}", command.get_name());
    let arguments = command.get_positionals().skip(usize::from(takes_room(command)));
    for argument in arguments.filter(|argument| !argument.is_hide_set()) {
        let name = argument.get_value_names().and_then(|names| names.first()).map(ToString::to_string);
        let name = name.unwrap_or_else(|| argument.get_id().to_string()).to_uppercase();
        usage.push_str(&if argument.is_required_set() { format!(" {name}") } else { format!(" [{name}]") });
    }
    usage
}

/// Formats a slash command's help: its usage, description and options.
fn help_text(command: &clap::Command) -> String {
    let about = |help: Option<&clap::builder::StyledStr>| help.map(ToString::to_string).unwrap_or_default();
    let mut description = format!("{}: {}", usage(command), about(command.get_about()));
    // Commands that end with a text accept no options.
    let has_options = TextArgument::of(command.get_name()).is_none();
    let options = command.get_arguments().filter(|argument| argument.get_long().is_some() && has_options);
    for option in options {
        let takes_value = option.get_action().takes_values();
        let value = option.get_value_names().and_then(|names| names.first()).filter(|_| takes_value);
        let value = value.map(|name| format!(" {name}")).unwrap_or_default();
        let name = option.get_long().unwrap_or_default();
        description.push_str(&format!("\n  --{name}{value}: {}", about(option.get_help())));
    }
    description
}

/// Returns the help for one command, or else the list of all commands.
fn explain(grammar: &clap::Command, typed: &str, about: &str) -> String {
    if typed == "quote" || about.trim_start_matches('/') == "quote" {
        return format!("{QUOTE_USAGE}: Replies to another user's last message that is not confirmed yet");
    }
    let head = match typed {
        _ if HELP.contains(&typed) => match about.trim_start_matches('/') {
            FILE => return format!("{FILE_USAGE}: Sends a file or picture of up to 100 MiB"),
            about => match grammar.find_subcommand(resolve_alias(about)) {
                Some(command) => return help_text(command),
                None => {
                    "MESSAGE is the number shown before a message. Type /help COMMAND for details:".into()
                }
            },
        },
        other => format!("there is no command /{}. The commands are:", escape(other)),
    };
    let commands = grammar.get_subcommands().filter(|command| !SHELL_ONLY.contains(&command.get_name()));
    let usages = [FILE_USAGE.into(), QUOTE_USAGE.into()].into_iter().chain(commands.map(usage));
    // Use non-breaking spaces, so that no usage is wrapped in the middle.
    let usages: Vec<String> = usages.map(|usage| usage.replace(' ', "\u{a0}")).collect();
    format!("{head}\n{}", usages.join("   "))
}
