//! `outvote chat devices` and `outvote chat recover`: one name on several devices.
//!
//! `own` reads and changes one's lists, `adding` is both ends of adding a device, `recovery` the
//! code on paper, `arrival` the key of a new device, and `notices` what is said unasked.

mod adding;
mod arrival;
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

/// How long a command that waits for something pauses between two questions.
const LOOK_EVERY: Duration = Duration::from_millis(200);
/// How often it asks for what was agreed on just now: slow replicas may not know it at once.
const LOOKS: u32 = 50;

/// Lists your devices and recovery codes, and adds or removes one.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat devices")]
pub(crate) struct Devices {
    /// Lists those of somebody else. A receipt names the device that signed.
    #[arg(long, value_name = "NAME|KEY")]
    of: Option<String>,
    #[command(subcommand)]
    change: Option<Change>,
}

#[derive(Debug, Subcommand)]
enum Change {
    Add(adding::Add),
    Join(adding::Join),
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

/// A line that somebody types, or that a script gives; empty at the end of the input.
async fn typed_line() -> String {
    let read = tokio::task::spawn_blocking(|| std::io::stdin().lines().next());
    read.await.ok().flatten().and_then(Result::ok).unwrap_or_default()
}
