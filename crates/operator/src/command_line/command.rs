//! The operator commands as a `clap` subcommand of a user's program.

use crate::arguments::prepared;
use crate::common::home_dir::{DEFAULT_HOME, GATHERED_HOME};
use crate::common::output::Output;
use crate::common::program_name::{default_home_of, renamed};
use crate::help;
use crate::program_commands::ProgramCommands;
use clap::builder::{Resettable, StyledStr};
use clap::{Arg, ArgMatches, Args, FromArgMatches, Subcommand, value_parser};

/// The ID of the `--output` option. It is unusual so that it cannot clash with the program's IDs.
const OUTPUT: &str = "outvote_output";
/// Where the operator commands start in the help. clap numbers the program's own commands from 0,
/// and gives `help` the position 999.
const FIRST_POSITION: usize = 500;

/// A parsed operator command. Run it with [`Program::run`](crate::Program::run).
///
/// Flatten it into your own subcommands to give your program both sets of commands:
///
/// ```no_run
/// # use outvote::{Answer, Application, Context, StateReader, StateWriter};
/// # struct Shop;
/// # impl Application for Shop {
/// #     fn apply(&self, _: &Context, _: &[u8], _: &mut StateWriter<'_>) -> Answer { todo!() }
/// #     fn query(&self, _: &[u8], _: &StateReader<'_>) -> Answer { todo!() }
/// #     fn logic(&self) -> outvote::application::Logic { outvote::logic!() }
/// # }
/// # fn send(_: &str) -> ExitCode { todo!() }
/// use clap::Parser;
/// use outvote_operator::Program;
/// use std::process::ExitCode;
///
/// #[derive(Parser)]
/// #[command(name = "my-shop")]
/// enum Arguments {
///     /// Sends a message.
///     Send { text: String },
///     #[command(flatten)]
///     Operator(outvote_operator::Command),
/// }
///
/// fn main() -> ExitCode {
///     match Arguments::parse() {
///         Arguments::Send { text } => send(&text),
///         Arguments::Operator(command) => Program::new("my-shop", || Shop).run(command),
///     }
/// }
/// ```
///
/// The help texts and the default replica directory, `./NAME-data`, use the name of your `clap`
/// command, which defaults to your package's name. The operator commands have their own `--home`
/// and `--output` options, so do not declare global options with those names. Your own commands
/// need other names than the operator commands. In a debug build, `clap` panics if a name is taken.
#[derive(Debug)]
pub struct Command {
    pub(crate) commands: Box<ProgramCommands>,
    pub(crate) output: Output,
}

#[derive(Debug, Args)]
pub(crate) struct NoOptions {}

impl FromArgMatches for Command {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let output = matches.subcommand().and_then(|(_, matches)| matches.try_get_one(OUTPUT).ok()?);
        Ok(Self {
            commands: Box::new(ProgramCommands::from_arg_matches(matches)?),
            output: output.copied().unwrap_or_default(),
        })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

impl Subcommand for Command {
    fn augment_subcommands(parent: clap::Command) -> clap::Command {
        let commands = operator_commands(&parent);
        parent.subcommands(commands)
    }

    fn augment_subcommands_for_update(parent: clap::Command) -> clap::Command {
        Self::augment_subcommands(parent)
    }

    fn has_subcommand(name: &str) -> bool {
        ProgramCommands::has_subcommand(name)
    }
}

/// Returns the command line of a program that has no commands of its own.
pub(crate) fn parser(name: &'static str) -> clap::Command {
    let program = clap::Command::new(name).subcommand_required(true).arg_required_else_help(true);
    help::grouped(Command::augment_subcommands(program), &[])
}

/// Returns the operator commands for the program whose command is `parent`.
fn operator_commands(parent: &clap::Command) -> Vec<clap::Command> {
    let name = parent.get_name().to_owned();
    // Without its `string` feature, clap accepts only static default values.
    let home: &'static str = default_home_of(&name).leak();
    let output = Arg::new(OUTPUT)
        .long("output")
        .value_name("FORMAT")
        .help("The output format")
        .help_heading(None)
        .value_parser(value_parser!(Output))
        .default_value("text")
        .global(true);
    let commands = ProgramCommands::augment_subcommands(clap::Command::new("outvote"));
    let adapt = |command: &clap::Command| {
        let position = FIRST_POSITION + help::position_of(command.get_name());
        adapted(prepared(command.clone()), &name, home).arg(&output).display_order(position)
    };
    commands.get_subcommands().map(adapt).collect()
}

/// Rewrites the help of a command and its subcommands for the program `name`, and makes `home` the
/// default replica directory.
fn adapted(command: clap::Command, name: &str, home: &'static str) -> clap::Command {
    let rename = |text: Option<&StyledStr>| -> Resettable<StyledStr> {
        text.map(|text| renamed(&text.to_string(), name).into()).into()
    };
    let [about, long_about, after_help] =
        [command.get_about(), command.get_long_about(), command.get_after_help()].map(rename);
    let adapt_argument = |argument: Arg| {
        let [help, long_help] = [argument.get_help(), argument.get_long_help()].map(rename);
        let argument = argument.help(help).long_help(long_help);
        match argument.get_long() {
            // Only the `outvote` program has a command that makes replicas lie.
            Some("demo") => argument.hide(true),
            _ if [[DEFAULT_HOME], [GATHERED_HOME]].iter().any(|own| argument.get_default_values() == own) => {
                argument.default_value(home)
            }
            _ => argument,
        }
    };
    command
        .about(about)
        .long_about(long_about)
        .after_help(after_help)
        .mut_args(adapt_argument)
        .mut_subcommands(|subcommand| adapted(subcommand, name, home))
}
