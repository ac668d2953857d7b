//! `outvote chat devices` and `outvote chat recover`: one name on several devices.
//!
//! `adding` and `joining` are the old and the new device's side of linking. `recovery` handles the
//! recovery code, `first_code` the one that joining creates, `input` standard input, and `notices`
//! the warnings that follow other commands.

mod adding;
mod first_code;
mod input;
mod joining;
mod labels;
mod listing;
mod notices;
mod qr_code;
mod recovery;
mod removing;
mod setup;

pub(crate) use first_code::{ask_for_code, create_code, offer_code};
pub(crate) use joining::offer_linking;
pub(crate) use notices::{warn_after, warn_during};

pub(crate) use recovery::Recover;

use crate::context::CommandContext;
use crate::error::CommandError;
use crate::output::CommandOutput;
use clap::{Args, Subcommand};

/// Lists your devices and recovery codes, or adds or removes one.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat devices")]
pub(crate) struct Devices {
    /// Lists another person's devices instead, for example to identify the device that signed a
    /// receipt.
    #[arg(long, value_name = "NAME|KEY")]
    of: Option<String>,
    #[command(subcommand)]
    change: Option<Change>,
}

#[derive(Debug, Subcommand)]
enum Change {
    Add(adding::Add),
    Join(joining::Join),
    Remove(removing::Remove),
    Vote(removing::Vote),
    Code(recovery::Code),
}

impl Devices {
    pub(crate) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        match (self.change, self.of) {
            (None, None) => listing::own(context).await,
            (None, Some(person)) => listing::of(context, &person).await,
            (Some(_), Some(_)) => Err(CommandError::usage(
                "--of can only list devices. You cannot change another person's devices",
            )),
            (Some(Change::Add(command)), _) => command.run(context).await,
            (Some(Change::Join(command)), _) => command.run(context).await,
            (Some(Change::Remove(command)), _) => command.run(context).await,
            (Some(Change::Vote(command)), _) => command.run(context).await,
            (Some(Change::Code(command)), _) => command.run(context).await,
        }
    }
}
