//! The `outvote chat` subcommands and their dispatch.

use crate::speaker::{Speaker, Who};
use crate::told::Told;
use crate::{
    devices, export, fetch, history, import, invitations, members, notify, register, rename, report, roles,
    rooms, say, seal, sealing, send, show, tail, tui,
};
use clap::{Args, Subcommand};
use outvote_command::connection::runtime;
use outvote_command::failure::Failure;
use outvote_command::output::Output;
use std::path::PathBuf;
use std::pin::Pin;

/// Reads and writes the group chat from the command line.
#[derive(Debug, Args)]
pub struct Chat {
    #[command(flatten)]
    who: Who,
    #[command(subcommand)]
    command: Command,
}

// The variants have no doc comments, because clap would show those instead of each command's own
// help text.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    Register(register::Register),
    Devices(devices::Devices),
    Recover(devices::Recover),
    Rooms(rooms::Rooms),
    Create(rooms::Create),
    Rename(rename::Rename),
    Join(rooms::Join),
    Leave(rooms::Leave),
    Members(members::Members),
    Invite(invitations::Invite),
    Invitations(invitations::Invitations),
    Withdraw(invitations::Withdraw),
    Remove(members::Remove),
    Send(send::Send),
    Fetch(fetch::Fetch),
    History(history::History),
    Tail(tail::Tail),
    Show(show::Show),
    Reply(say::Reply),
    React(say::React),
    Edit(say::Edit),
    Delete(say::Delete),
    Direct(say::Direct),
    Report(report::Report),
    Role(roles::Role),
    Mute(roles::Mute),
    Ban(roles::Ban),
    Claim(roles::Claim),
    Seal(seal::Seal),
    Digits(seal::Digits),
    GoOn(seal::GoOn),
    Notify(notify::Notify),
    Export(export::Export),
    Import(import::Import),
    Tui(tui::Tui),
}

/// The future of a running command. It is boxed so that each caller's future does not have to
/// contain the futures of all commands.
type Telling<'a> = Pin<Box<dyn Future<Output = Result<Told, Failure>> + std::marker::Send + 'a>>;

impl Chat {
    /// Builds the command `outvote chat join LINK` for the given directory and user name.
    #[must_use]
    pub const fn join(link: String, home: PathBuf, name: Option<String>) -> Self {
        Self { who: Who { home: Some(home), name }, command: Command::Join(rooms::Join { room: link }) }
    }

    /// Runs the parsed command and prints its result.
    pub fn run(self, output: Output) -> Result<(), Failure> {
        let (mut who, runtime) = (self.who, runtime()?);
        if let Command::Join(rooms::Join { room }) = &self.command {
            runtime.block_on(crate::first_use::prepare_join(&mut who.home, room))?;
        }
        let speaker = Speaker::from(who);
        let done = match self.command {
            Command::History(command) => runtime.block_on(command.run(&speaker, output)),
            Command::Tail(command) => {
                let done = runtime.block_on(devices::tell_during(&speaker, command.run(&speaker, output)));
                return done.map_err(|failure| speaker.names().in_failure(failure));
            }
            Command::Import(command) => return command.run(speaker, output),
            Command::Tui(command) => return runtime.block_on(command.run(speaker)),
            command => runtime.block_on(command.tell(&speaker)).and_then(|told| told.print(output)),
        };
        let done = runtime.block_on(devices::tell_after(&speaker, done));
        if done.is_ok() && speaker.has_links() {
            runtime.block_on(sealing::after_command(&speaker));
        }
        done.map_err(|failure| speaker.names().in_failure(failure))
    }
}

impl Command {
    /// Runs a command that produces a single result, and replaces the IDs of encrypted rooms in
    /// that result with their local names.
    pub(crate) async fn tell(self, speaker: &Speaker) -> Result<Told, Failure> {
        let told = self.begin(speaker).await;
        let names = speaker.names();
        let mut told = told.map_err(|failure| names.in_failure(failure))?;
        names.in_json(&mut told.value);
        Ok(Told { words: names.in_words(&told.words), ..told })
    }

    fn begin(self, speaker: &Speaker) -> Telling<'_> {
        match self {
            Self::Register(command) => Box::pin(command.run(speaker)),
            Self::Devices(command) => Box::pin(command.run(speaker)),
            Self::Recover(command) => Box::pin(command.run(speaker)),
            Self::Rooms(command) => Box::pin(command.run(speaker)),
            Self::Create(command) => Box::pin(command.run(speaker)),
            Self::Rename(command) => Box::pin(command.run(speaker)),
            Self::Join(command) => Box::pin(command.run(speaker)),
            Self::Leave(command) => Box::pin(command.run(speaker)),
            Self::Members(command) => Box::pin(command.run(speaker)),
            Self::Invite(command) => Box::pin(command.run(speaker)),
            Self::Invitations(command) => Box::pin(command.run(speaker)),
            Self::Withdraw(command) => Box::pin(command.run(speaker)),
            Self::Remove(command) => Box::pin(command.run(speaker)),
            Self::Send(command) => Box::pin(command.run(speaker)),
            Self::Fetch(command) => Box::pin(command.run(speaker)),
            Self::Show(command) => Box::pin(command.run(speaker)),
            Self::Reply(command) => Box::pin(command.run(speaker)),
            Self::React(command) => Box::pin(command.run(speaker)),
            Self::Edit(command) => Box::pin(command.run(speaker)),
            Self::Delete(command) => Box::pin(command.run(speaker)),
            Self::Direct(command) => Box::pin(command.run(speaker)),
            Self::Report(command) => Box::pin(command.run(speaker)),
            Self::Role(command) => Box::pin(command.run(speaker)),
            Self::Mute(command) => Box::pin(command.run(speaker)),
            Self::Ban(command) => Box::pin(command.run(speaker)),
            Self::Claim(command) => Box::pin(command.run(speaker)),
            Self::Seal(command) => Box::pin(command.run(speaker)),
            Self::Digits(command) => Box::pin(command.run(speaker)),
            Self::GoOn(command) => Box::pin(command.run(speaker)),
            Self::Notify(command) => Box::pin(command.run(speaker)),
            Self::Export(command) => Box::pin(command.run(speaker)),
            Self::History(_) | Self::Tail(_) | Self::Import(_) | Self::Tui(_) => {
                Box::pin(async { Err(Failure::usage("this shows more than one answer: run it by itself")) })
            }
        }
    }
}
