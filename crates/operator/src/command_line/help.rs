//! Lists a program's commands under headings, with the everyday commands first.

use clap::Command;

/// A heading with its commands in order.
pub type Group = (&'static str, &'static [&'static str]);

/// The groups of the operator commands. A program shows only the commands that it has.
const GROUPS: [Group; 6] = [
    ("Everyday commands", &["gather", "start", "service", "status", "doctor", "committee", "backup"]),
    ("Setup commands", &["config", "init", "testnet"]),
    ("Recovery commands", &["restore", "rebuild", "reject", "snapshot"]),
    ("Proof commands", &["evidence"]),
    ("Application commands", &["dev", "check-upgrade", "state", "generate"]),
    ("Testing and benchmark commands", &[]),
];
/// The last heading, for the commands that no group names.
const OTHERS: &str = "Other commands";
/// The help wraps at this column even on a wider terminal.
const WIDTH_MAX: usize = 110;

/// Returns the position of a command in the help.
pub(crate) fn position_of(name: &str) -> usize {
    GROUPS.iter().flat_map(|(_, names)| *names).take_while(|listed| **listed != name).count()
}

/// Returns each listed command with its heading, in the order of the help.
fn entries(own: &[Group]) -> Vec<(&'static str, &'static str)> {
    let mut entries = Vec::new();
    for (heading, names) in GROUPS {
        let leading = own.iter().filter(|group| group.0 == heading).flat_map(|group| group.1);
        entries.extend(leading.chain(names).map(|name| (*name, heading)));
    }
    entries
}

/// Makes the help of `program` list all of its commands, even hidden ones, under headings. The
/// commands in `own` come first under their headings.
///
/// clap supports only one list of commands, so this lets it align and wrap that list, and then
/// inserts the headings.
#[must_use]
pub fn grouped(program: Command, own: &[Group]) -> Command {
    let entries = entries(own);
    let position =
        |command: &Command| entries.iter().take_while(|(name, _)| *name != command.get_name()).count();
    let help = Command::new("help").about("Prints this message or the help of a command");
    let mut commands: Vec<&Command> = program.get_subcommands().chain([&help]).collect();
    commands.sort_by_key(|command| position(command));
    let list = Command::new("list")
        .subcommands(commands.iter().map(|&command| command.clone().hide(false).display_order(None)))
        .disable_help_subcommand(true)
        .max_term_width(WIDTH_MAX)
        .help_template("{subcommands}")
        .render_help();

    let style = program.get_styles().get_header();
    let styled = |heading: &str| format!("\n{style}{heading}:{style:#}\n");
    let mut template = String::from("{about-with-newline}\n{usage-heading} {usage}\n");
    let mut headings =
        commands.iter().map(|command| entries.get(position(command)).map_or(OTHERS, |(_, heading)| *heading));
    let mut current = None;
    for line in list.ansi().to_string().lines() {
        // The further lines of a description are indented more deeply.
        let starts_entry = line.starts_with("  ") && !line.starts_with("   ");
        if starts_entry
            && let Some(heading) = headings.next()
            && current.replace(heading) != Some(heading)
        {
            template.push_str(&styled(heading));
        }
        template.extend([line, "\n"]);
    }
    template.push_str(&styled("Options"));
    program.max_term_width(WIDTH_MAX).help_template(template + "{options}{after-help}")
}

#[cfg(test)]
mod tests {
    use clap::{Command, Subcommand as _};

    /// Returns the first word of each heading and entry, from the usage line to the options.
    fn outline(mut program: Command) -> String {
        let help = program.render_help().to_string();
        let lines = help.lines().skip_while(|line| !line.starts_with("Usage:")).skip(1);
        let entries = lines.take_while(|line| *line != "Options:").filter(|line| !line.starts_with("   "));
        entries.filter_map(|line| line.split_whitespace().next()).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn a_program_shows_only_the_groups_in_which_it_has_commands() {
        assert_eq!(
            outline(crate::command::parser("my-shop")),
            "Everyday gather start service status doctor committee backup Setup config init testnet \
             Recovery restore rebuild reject snapshot Proof evidence \
             Application dev check-upgrade state generate Other help"
        );
    }

    #[test]
    fn a_programs_own_commands_come_before_the_everyday_commands() {
        let program = crate::Command::augment_subcommands(Command::new("my-shop"));
        let outline = outline(program.subcommand(Command::new("send")));
        assert!(
            outline.starts_with("Commands: send gather start service status doctor committee backup"),
            "{outline}"
        );
    }
}
