//! `outvote chat members` and `remove`: lists and removes the members of a room.

use super::access;
use crate::context::CommandContext;
use crate::display::name_for_stdout;
use crate::error::CommandError;
use crate::output::CommandOutput;
use clap::Args;
use outvote_chat::sealed::RosterEntry;
use outvote_chat::terminal::escape_name;
use outvote_chat::view::People;
use outvote_chat::{ChatOperation, PersonInRoom, Role};
use outvote_chat_client::e2ee::Device;
use outvote_util::words::format_duration;
use serde_json::json;

/// Lists the members of a room, and the people who are banned from it.
///
/// Each person is shown with their public key. In a public room, people who are not members can
/// also write.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat members lobby")]
pub(crate) struct Members {
    /// The room whose members to list.
    pub(super) room: String,
}

/// Removes somebody from a room that you own or moderate.
///
/// They need a new invitation to return to a private room or the lobby. They can rejoin another
/// public room, unless you use `outvote chat ban`.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat remove plans ben")]
pub(crate) struct Remove {
    #[command(flatten)]
    target: PersonArgs,
}

/// The arguments that select a person in a room.
#[derive(Debug, Args)]
pub(super) struct PersonArgs {
    /// The room.
    pub(super) room: String,
    /// The person: a registered name, or a public key in hexadecimal.
    #[arg(value_name = "NAME|KEY")]
    pub(super) person: String,
}

impl Members {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let room = context.resolve_room(&self.room).await?;
        let readers = roster(context, &room).await?;
        let (mut people, banned) = context.reader().await?.members(&room).await?;
        // The replicas could leave out somebody who can read the room.
        for RosterEntry { person: key, name, .. } in readers {
            if people.iter().all(|one| one.key != key) {
                people.push(PersonInRoom { key, name, role: Role::Member, since_us: 0, muted_until_us: 0 });
            }
        }
        let mut known = context.people_for_listing(&context.reader().await?).await;
        people.iter().for_each(|one| known.note(one.key, &one.name));
        banned.iter().for_each(|one| known.note(one.key, &one.name));
        let is_timed = !banned.is_empty() || people.iter().any(|one| one.muted_until_us > 0);
        let now_us = if is_timed { context.cluster_now_us().await } else { 0 };
        let mut lines: Vec<String> = people.iter().map(|one| format_member(one, &known, now_us)).collect();
        if lines.is_empty() {
            lines.push("this room has no members yet".into());
        }
        lines.extend(banned.iter().map(|one| {
            let left = format_duration(one.until_us.saturating_sub(now_us));
            format!("{}, banned for another {left}  {}", known.shown(&one.key, &one.name), one.key.to_hex())
        }));
        Ok(CommandOutput::new(json!({"members": people, "banned": banned}), lines.join("\n")))
    }
}

/// Returns the verified members of an encrypted room, and nobody for any other room.
async fn roster(context: &CommandContext, room: &str) -> Result<Vec<RosterEntry>, CommandError> {
    match Device::of(&context.reader().await?) {
        Some(device) if !device.keyring().is_public(room) => Ok(device.verified_members(room).await?),
        _ => Ok(Vec::new()),
    }
}

fn format_member(one: &PersonInRoom, known: &People, now_us: u64) -> String {
    let role = match one.role {
        Role::Member => "",
        Role::Moderator => ", moderator",
        Role::Owner => ", owner",
    };
    let muted = match one.muted_until_us.saturating_sub(now_us) {
        0 => String::new(),
        left => format!(", muted for another {}", format_duration(left)),
    };
    format!("{}{role}{muted}  {}", name_for_stdout(known, &one.key, &one.name), one.key.to_hex())
}

impl Remove {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let PersonArgs { room, person } = self.target;
        let member = context.find_person(&person).await?;
        let room = context.resolve_room(&room).await?;
        let text = format!("removed {} from {}", escape_name(&person), escape_name(&room));
        access::warn_of_removal(context, &room, &person).await;
        match context.run_operation(&ChatOperation::Remove { room: room.clone(), member }, text).await {
            Err(failure) => Err(access::explain_refusal(context, &room, member, &person, failure).await),
            output => output,
        }
    }
}
