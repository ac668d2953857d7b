//! Commands for roles and moderation: `role`, `mute`, `ban` and `claim`.

use super::access;
use super::members::PersonArgs;
use crate::context::CommandContext;
use crate::error::CommandError;
use crate::output::CommandOutput;
use clap::{Args, ValueEnum};
use outvote::protocol::WallTime;
use outvote_chat::terminal::escape_name;
use outvote_chat::{ChatOperation, Restriction};
use outvote_util::words::format_duration;
use std::time::Duration;

/// Makes somebody an owner, a moderator or a member of a room.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: outvote chat role plans ben moderator\nModerators can invite, mute, remove and ban \
    members, and delete messages. Owners can also do this to moderators, and can assign roles. A room can have \
    several owners."
)]
pub(crate) struct Role {
    #[command(flatten)]
    target: PersonArgs,
    /// The person's new role.
    role: RoleArg,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum RoleArg {
    Member,
    Moderator,
    Owner,
}

/// Stops somebody from writing in a room for a limited time.
///
/// Everybody in the room can see that the person is muted. To get fewer notifications from a room
/// yourself, use `outvote chat notify`.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat mute plans ben --for 2h")]
pub(crate) struct Mute {
    #[command(flatten)]
    limit: Limit,
}

/// Removes somebody from a room and stops them from reading it for a limited time.
///
/// A ban from the lobby closes all public rooms, and ends the person's invitation links.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat ban plans ben --for 7d")]
pub(crate) struct Ban {
    #[command(flatten)]
    limit: Limit,
}

#[derive(Debug, Args)]
struct Limit {
    #[command(flatten)]
    target: PersonArgs,
    /// How long the restriction lasts, in minutes, hours or days, such as 30m, 2h or 7d.
    #[arg(long = "for", value_name = "TIME", default_value = "1d", value_parser = duration)]
    time: Duration,
    /// Lifts the restriction now.
    #[arg(long)]
    off: bool,
}

/// Claims ownership of a room whose owners have been inactive for 30 days.
///
/// Run the command again a week after the first claim. The room then goes to one of the members who
/// claimed it: moderators come first, and then the longest-standing member.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat claim plans")]
pub(crate) struct Claim {
    /// The room to claim.
    room: String,
}

pub(super) fn duration(text: &str) -> Result<Duration, String> {
    outvote_util::words::parse_duration(text).ok_or_else(|| {
        format!("`{text}` is not a valid duration. Use a number followed by m, h or d, such as 30m, 2h or 7d")
    })
}

impl Role {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let PersonArgs { room, person: name } = self.target;
        let (role, word) = match self.role {
            RoleArg::Member => (outvote_chat::Role::Member, "a member"),
            RoleArg::Moderator => (outvote_chat::Role::Moderator, "a moderator"),
            RoleArg::Owner => (outvote_chat::Role::Owner, "an owner"),
        };
        let text = format!("{} is {word} of {}", escape_name(&name), escape_name(&room));
        let person = context.find_person(&name).await?;
        let room = context.resolve_room(&room).await?;
        match context.run_operation(&ChatOperation::SetRole { room: room.clone(), person, role }, text).await
        {
            Err(failure) => Err(access::explain_refusal(context, &room, person, &name, failure).await),
            output => output,
        }
    }
}

impl Limit {
    async fn run(
        self,
        restriction: Restriction,
        context: &CommandContext,
    ) -> Result<CommandOutput, CommandError> {
        let PersonArgs { room, person: name } = self.target;
        let until = Duration::from_micros(context.cluster_now_us().await) + self.time;
        let until = if self.off { 0 } else { u64::try_from(until.as_micros()).unwrap_or(u64::MAX) };
        let shown_name = escape_name(&name);
        let shown = escape_name(&room);
        let time = format_duration(u64::try_from(self.time.as_micros()).unwrap_or(u64::MAX));
        let text = match (restriction, self.off) {
            (Restriction::Mute, false) => {
                format!("{shown_name} is muted in {shown} for {time}")
            }
            (Restriction::Mute, true) => format!("{shown_name} may write in {shown} again"),
            (Restriction::Ban, false) => format!("{shown_name} is banned from {shown} for {time}"),
            (Restriction::Ban, true) => format!("{shown_name} is no longer banned from {shown}"),
        };
        let person = context.find_person(&name).await?;
        let room = context.resolve_room(&room).await?;
        if restriction == Restriction::Ban && !self.off {
            access::warn_of_removal(context, &room, &name).await;
        }
        let operation =
            ChatOperation::Restrict { room: room.clone(), person, what: restriction, until: WallTime(until) };
        match context.run_operation(&operation, text).await {
            Err(failure) => Err(access::explain_refusal(context, &room, person, &name, failure).await),
            output => output,
        }
    }
}

impl Mute {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        self.limit.run(Restriction::Mute, context).await
    }
}

impl Ban {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        self.limit.run(Restriction::Ban, context).await
    }
}

impl Claim {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let text = format!(
            "you have claimed {}. Run this command again in a week. Ownership of the room then goes to \
             one of the members who claimed it: moderators first, then the longest-standing member",
            escape_name(&self.room)
        );
        let room = context.resolve_room(&self.room).await?;
        context.run_operation(&ChatOperation::ClaimRoom { room }, text).await
    }
}
