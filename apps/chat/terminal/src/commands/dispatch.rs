//! The `outvote chat` subcommands and their dispatch.

use super::{
    encryption, export, fetch, history, invitations, members, messages, notify, owner_link, owners, polls,
    profile, read_marks, register, rename, report, roles, rooms, send, show, tail,
};
use crate::context::CommandContext;
use crate::devices::{Devices, Recover};
use crate::error::CommandError;
use crate::import::Import;
use crate::output::CommandOutput;
use clap::Subcommand;
use outvote_chat_client::rooms::Intent;
use std::pin::Pin;

// The variants have no doc comments, because clap would show those instead of each command's own
// help text.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    Register(register::Register),
    OwnerLink(owner_link::OwnerLink),
    Profile(profile::Profile),
    Devices(Devices),
    Recover(Recover),
    Rooms(rooms::Rooms),
    Create(rooms::Create),
    Rename(rename::Rename),
    Join(rooms::JoinRoom),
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
    Reply(messages::Reply),
    React(messages::React),
    Edit(messages::Edit),
    Delete(messages::Delete),
    Direct(messages::Direct),
    Read(read_marks::Read),
    Readers(read_marks::Readers),
    Poll(polls::Poll),
    Vote(polls::Vote),
    Result(polls::ShowResult),
    Report(report::Report),
    Role(roles::Role),
    Mute(roles::Mute),
    Ban(roles::Ban),
    Claim(roles::Claim),
    Owners(owners::Owners),
    Encrypt(encryption::Encrypt),
    SafetyNumber(encryption::SafetyNumber),
    Accept(encryption::Accept),
    Recreate(encryption::Recreate),
    Notify(notify::Notify),
    Export(export::Export),
    Import(Import),
}

/// The future of a running command. It is boxed so that each caller's future does not have to
/// contain the futures of all commands.
type RunningCommand<'a> =
    Pin<Box<dyn Future<Output = Result<CommandOutput, CommandError>> + std::marker::Send + 'a>>;

impl Command {
    /// Returns what the command will ask the replicas, for the common commands of an existing user.
    pub(crate) fn intent(&self) -> Option<Intent> {
        match self {
            Self::Send(command) => command.intent(),
            Self::History(command) => Some(command.intent()),
            Self::Reply(_)
            | Self::React(_)
            | Self::Edit(_)
            | Self::Direct(_)
            | Self::Poll(_)
            | Self::Vote(_) => Some(Intent::Post { room: String::new(), text: String::new() }),
            Self::Create(_)
            | Self::Rename(_)
            | Self::Leave(_)
            | Self::Invite(_)
            | Self::Remove(_)
            | Self::Delete(_) => Some(Intent::Change),
            Self::Read(command) => Some(Intent::MarkRead(command.room.clone())),
            Self::Members(command) => Some(Intent::ListMembers(command.room.clone())),
            Self::Rooms(_) => Some(Intent::ListRooms),
            Self::Show(_) => Some(Intent::Read),
            _ => None,
        }
    }

    /// Runs a command that produces a single result, and replaces the IDs of encrypted rooms in
    /// that result with their local names.
    pub(crate) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let output = self.begin(context).await;
        let names = context.room_names();
        let mut output = output.map_err(|failure| failure.with_room_names(&names))?;
        names.replace_in_json(&mut output.value);
        Ok(CommandOutput { text: names.replace_in_text(&output.text), ..output })
    }

    fn begin(self, context: &CommandContext) -> RunningCommand<'_> {
        match self {
            Self::Register(command) => Box::pin(command.run(context)),
            Self::OwnerLink(command) => Box::pin(command.run(context)),
            Self::Profile(command) => Box::pin(command.run(context)),
            Self::Devices(command) => Box::pin(command.run(context)),
            Self::Recover(command) => Box::pin(command.run(context)),
            Self::Rooms(command) => Box::pin(command.run(context)),
            Self::Create(command) => Box::pin(command.run(context)),
            Self::Rename(command) => Box::pin(command.run(context)),
            Self::Join(command) => Box::pin(command.run(context)),
            Self::Leave(command) => Box::pin(command.run(context)),
            Self::Members(command) => Box::pin(command.run(context)),
            Self::Invite(command) => Box::pin(command.run(context)),
            Self::Invitations(command) => Box::pin(command.run(context)),
            Self::Withdraw(command) => Box::pin(command.run(context)),
            Self::Remove(command) => Box::pin(command.run(context)),
            Self::Send(command) => Box::pin(command.run(context)),
            Self::Fetch(command) => Box::pin(command.run(context)),
            Self::Show(command) => Box::pin(command.run(context)),
            Self::Reply(command) => Box::pin(command.run(context)),
            Self::React(command) => Box::pin(command.run(context)),
            Self::Edit(command) => Box::pin(command.run(context)),
            Self::Delete(command) => Box::pin(command.run(context)),
            Self::Direct(command) => Box::pin(command.run(context)),
            Self::Read(command) => Box::pin(command.run(context)),
            Self::Readers(command) => Box::pin(command.run(context)),
            Self::Poll(command) => Box::pin(command.run(context)),
            Self::Vote(command) => Box::pin(command.run(context)),
            Self::Result(command) => Box::pin(command.run(context)),
            Self::Report(command) => Box::pin(command.run(context)),
            Self::Role(command) => Box::pin(command.run(context)),
            Self::Mute(command) => Box::pin(command.run(context)),
            Self::Ban(command) => Box::pin(command.run(context)),
            Self::Claim(command) => Box::pin(command.run(context)),
            Self::Owners(command) => Box::pin(command.run(context)),
            Self::Encrypt(command) => Box::pin(command.run(context)),
            Self::SafetyNumber(command) => Box::pin(command.run(context)),
            Self::Accept(command) => Box::pin(command.run(context)),
            Self::Recreate(command) => Box::pin(command.run(context)),
            Self::Notify(command) => Box::pin(command.run(context)),
            Self::Export(command) => Box::pin(command.run(context)),
            Self::History(_) | Self::Tail(_) | Self::Import(_) => Box::pin(async {
                Err(CommandError::usage("this command cannot be used here. Run it from the shell instead"))
            }),
        }
    }
}
