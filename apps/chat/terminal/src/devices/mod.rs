//! `outvote chat devices` and `outvote chat recover`: one name on several devices.
//!
//! `own` reads and changes the user's device list. `adding` and `joining` are the old and the new
//! device's side of linking. `recovery` handles the recovery code, `arrival` the key of a new
//! device, `input` standard input, and `notices` the warnings that follow other commands.

mod adding;
mod arrival;
mod input;
mod joining;
mod listing;
mod notices;
mod own;
mod qr_code;
mod recovery;
mod removing;
mod room_keys;

pub(crate) use notices::{tell_after, tell_during};
pub(crate) use own::kept_person;
pub(crate) use recovery::Recover;

use crate::speaker::Speaker;
use crate::told::Told;
use clap::{Args, Subcommand};
use outvote_command::failure::Failure;
use std::time::Duration;

/// The polling interval of commands that wait for another device or for the replicas.
const LOOK_EVERY: Duration = Duration::from_millis(200);
/// How many polls may miss a change that was just committed. Slow replicas may not have executed it
/// yet.
const LOOKS: u32 = 50;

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
    pub(crate) async fn run(self, speaker: &Speaker) -> Result<Told, Failure> {
        match (self.change, self.of) {
            (None, None) => listing::own(speaker).await,
            (None, Some(person)) => listing::of(speaker, &person).await,
            (Some(_), Some(_)) => {
                Err(Failure::usage("--of only lists: nobody changes the devices of another"))
            }
            (Some(Change::Add(command)), _) => command.run(speaker).await,
            (Some(Change::Join(command)), _) => command.run(speaker).await,
            (Some(Change::Remove(command)), _) => command.run(speaker).await,
            (Some(Change::Vote(command)), _) => command.run(speaker).await,
            (Some(Change::Code(command)), _) => command.run(speaker).await,
        }
    }
}
