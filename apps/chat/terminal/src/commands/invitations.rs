//! Invitations to a room, either for a named user or through a link.

use super::roles::duration;
use crate::context::{CommandContext, replica_keys};
use crate::devices::{create_code, offer_linking};
use crate::error::CommandError;
use crate::mix_ups;
use crate::output::CommandOutput;
use clap::{Args, value_parser};
use outvote::protocol::WallTime;
use outvote::{Digest, KeyPair, PublicKey};
use outvote_chat::devices::RecoveryCode;
use outvote_chat::terminal::escape_name;
use outvote_chat::{
    ChatAnswer, ChatOperation, ChatQuestion, Invitation, InvitationState, InvitationView, LOBBY, MAX_GUESTS,
    Opens, ReadMark,
};
use outvote_chat_client::rooms::{check_same_chat, parse_link};
use outvote_chat_client::session::{Sent, unexpected_response};
use outvote_operator::unstable::console::note;
use outvote_operator::unstable::links;
use outvote_util::shell::shell_word;
use outvote_util::words::format_duration;
use serde_json::json;
use std::time::Duration;

/// How long `join` waits to learn whether the user is a member already. Only its wording depends
/// on that.
const MEMBERSHIP_TIMEOUT: Duration = Duration::from_secs(6);

/// Creates an invitation link to a room, or invites an existing user to it.
///
/// Without a name, this prints a link that admits a limited number of people. New users need such a
/// link to join the chat. A link to the lobby opens all public rooms, and any other link opens only
/// its own room.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: outvote chat invite lobby\n         outvote chat invite plans ben\n         \
    outvote chat invite plans --people 5 --for 7d --label 'For the hut'"
)]
pub(crate) struct Invite {
    /// The room to invite people to.
    room: String,
    /// The person to invite: a registered name, or a public key in hexadecimal. Omit it to create a
    /// link.
    #[arg(value_name = "NAME|KEY")]
    person: Option<String>,
    /// How many people can join through the link.
    #[arg(long, value_name = "COUNT", default_value_t = 5, conflicts_with = "person",
        value_parser = value_parser!(u16).range(1..=i64::from(MAX_GUESTS)))]
    people: u16,
    /// How long the link works, in minutes, hours or days, such as 30m, 2h or 7d.
    #[arg(long = "for", value_name = "TIME", default_value = "7d", conflicts_with = "person", value_parser = duration)]
    time: Duration,
    /// A note on what the link is for. The room's owners and moderators can see it.
    #[arg(long, value_name = "TEXT", default_value = "", conflicts_with = "person")]
    label: String,
    /// The web address that the link leads to. Defaults to that of your own replica (the first
    /// entry of `network.http_hosts`), or to the one in the link that you joined with.
    #[arg(long, value_name = "URL", conflicts_with = "person", value_parser = web_url)]
    page: Option<String>,
    /// In an encrypted room, also shares the earlier messages that you can read. By default, new
    /// members can read only messages sent after they join.
    #[arg(long)]
    history: bool,
}

/// Lists the invitation links to a room.
///
/// Shows each link's key, who joined through it, and when it expires. Moderators see all links, and
/// other members see only their own.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat invitations plans")]
pub(crate) struct Invitations {
    /// The room whose links to list.
    room: String,
}

/// Revokes an invitation link.
///
/// People who already joined through the link keep their access.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat withdraw https://chat.example.org/#0123...")]
pub(crate) struct Withdraw {
    /// The link, or its key as `outvote chat invitations` lists it.
    #[arg(value_name = "LINK|KEY")]
    invitation: String,
}

/// Accepts a URL, or a host name, which stands for its HTTPS address.
pub(super) fn web_url(text: &str) -> Result<String, String> {
    let url = if text.contains("://") { text.into() } else { format!("https://{text}") };
    match url::Url::parse(&url) {
        Ok(url) if matches!(url.scheme(), "https" | "http") && url.fragment().is_none() => {
            Ok(url.as_str().trim_end_matches('/').into())
        }
        _ => Err("expected the address of the web app, such as https://chat.example.org".into()),
    }
}

impl Invite {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let Some(person) = &self.person else { return self.make_link(context).await };
        let member = context.resolve_recipient(person).await?;
        let room = context.resolve_room(&self.room).await?;
        let text = format!("invited {} to {}", escape_name(person), escape_name(&room));
        // The extra fields that an encrypted room needs are filled in when the operation is sent.
        let operation = match self.history {
            true => {
                ChatOperation::Admit { room, previous: Digest::ZERO, person: member, list: 0, first_key: 1 }
            }
            false => ChatOperation::Invite { room, member },
        };
        context.run_operation(&operation, text).await
    }

    async fn make_link(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let page = match self.page {
            Some(page) => page,
            None => default_web_address(context)?,
        };
        let keys = KeyPair::generate().map_err(|error| {
            CommandError::failed(format!(
                "the operating system's random number \
                generator failed: {error}"
            ))
        })?;
        let room = context.resolve_room(&self.room).await?;
        let key = keys.public_key();
        let until = Duration::from_micros(context.cluster_now_us().await) + self.time;
        let until = WallTime(u64::try_from(until.as_micros()).unwrap_or(u64::MAX));
        let previous = Digest::ZERO;
        let first_key = u64::from(self.history);
        let opens = Opens::Room { room: room.clone(), previous, first_key, uses: self.people };
        let inviter = context.person().await?;
        // H30: read this after the queries above, which have followed any membership change.
        let file = context.folder.committee()?;
        let invitation = Invitation { cluster: file.committee.cluster_id(), ticket: keys, inviter };
        let title = context.require_keyring()?.title(&room).map(|shown| shown.title).unwrap_or_default();
        let own = replica_keys(context.folder.path(), &file.committee).first().map(KeyPair::public_key);
        let locator = links::locator(&context.folder, own)?;
        let link = invitation.link_with_hints(&page, &title, &locator.replicas, &locator.hints);
        if page == Invitation::NO_WEB_ADDRESS {
            note(&format!(
                "Send your friends this link together with the command that uses it: outvote join 'LINK' --as NAME\n\
                 The link does not open in a browser, because this chat has no public web address. For that, set up \
                 HTTPS (docs/networks.md), or pass an address with --page URL, such as {} for a browser on this machine.",
                context.web_address()?.as_deref().unwrap_or(links::DEFAULT_URL)
            ));
        }
        if self.history && context.is_encrypted(&room) {
            note(&format!(
                "The link shares the history only with new members. {}",
                how_to_share(&self.room, "NAME")
            ));
        }
        let people = if self.people == 1 { "one person".into() } else { format!("{} people", self.people) };
        let left = format_duration(u64::try_from(self.time.as_micros()).unwrap_or(u64::MAX));
        let more = if room == LOBBY { " and all other public rooms," } else { "" };
        let text = format!(
            "{link}\nThis link admits {people} to {}{more} and expires in {left}",
            escape_name(&room)
        );
        let operation = ChatOperation::CreateTicket { key, opens, until, label: self.label };
        match context.run_operation(&operation, text).await {
            // The request will be sent later, so print the link now: its secret is not stored
            // anywhere else.
            Err(failure) if failure.is_pending() => {
                let text = format!("{link}\nThis link works once the pending request is committed");
                Ok(CommandOutput {
                    failure: Some(failure),
                    ..CommandOutput::new(json!({"link": link}), text)
                })
            }
            output => {
                let mut output = output?;
                output.value["link"] = link.into();
                Ok(output)
            }
        }
    }
}

/// A loopback address would lead a guest's browser to the guest's own machine, so it is used only
/// if all of the replicas run on this machine.
fn default_web_address(context: &CommandContext) -> Result<String, CommandError> {
    let url = context.web_address()?.unwrap_or_else(|| links::DEFAULT_URL.into());
    let is_useless = links::is_local(&url) && !links::is_cluster_local(&context.folder)?;
    Ok(if is_useless { Invitation::NO_WEB_ADDRESS.into() } else { url })
}

fn how_to_share(room: &str, member: &str) -> String {
    format!(
        "To share earlier messages with a member, an owner or moderator runs `outvote chat invite {} {} --history`",
        escape_name(&shell_word(room)),
        escape_name(&shell_word(member))
    )
}

impl Invitations {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let room = context.resolve_room(&self.room).await?;
        let query = ChatQuestion::Tickets { room };
        let (ChatAnswer::Tickets { tickets: mut invitations }, _) =
            context.reader().await?.query(&query).await?
        else {
            return Err(unexpected_response().into());
        };
        // The labels of links to an encrypted room are stored only on the device that created them.
        let keyring = context.keyring()?;
        for invitation in invitations.iter_mut().filter(|invitation| invitation.label.is_empty()) {
            invitation.label =
                keyring.as_ref().and_then(|keyring| keyring.label(&invitation.key)).unwrap_or_default();
        }
        let now_us = context.cluster_now_us().await;
        let mut lines: Vec<String> = invitations.iter().map(|one| format_invitation(one, now_us)).collect();
        if lines.is_empty() {
            lines.push(
                "there are no invitation links that you can see. Create one with `outvote chat invite ROOM`"
                    .into(),
            );
        }
        Ok(CommandOutput::new(json!({"invitations": invitations}), lines.join("\n")))
    }
}

fn format_invitation(invitation: &InvitationView, now_us: u64) -> String {
    let label: &str = if invitation.label.is_empty() { "Link" } else { &invitation.label };
    let names: Vec<_> = invitation.came.iter().map(|guest| escape_name(&guest.name)).collect();
    let names = if names.is_empty() { String::new() } else { format!(" ({})", names.join(", ")) };
    let state = match invitation.state {
        InvitationState::Open => {
            format!("expires in {}", format_duration(invitation.until_us.saturating_sub(now_us)))
        }
        over => over.describe().into(),
    };
    let key = invitation.key.to_hex();
    let by = escape_name(&invitation.by.name);
    let label = escape_name(label);
    let arrived = invitation.came.len();
    format!("{label}, by {by}: {arrived} of {} joined{names}, {state}  {key}", invitation.uses)
}

impl Withdraw {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let of_link = || Invitation::parse(&self.invitation).map(|invitation| invitation.ticket.public_key());
        let key = PublicKey::from_hex(&self.invitation).or_else(of_link).ok_or_else(|| {
            CommandError::usage(mix_ups::explain(mix_ups::INVITATION_LINK, &self.invitation).unwrap_or_else(|| {
                "expected a complete invitation link or its key. Run `outvote chat invitations ROOM` to list the keys".into()
            }))
        })?;
        context.run_operation(&ChatOperation::Revoke { key }, "the invitation link is revoked".into()).await
    }
}

/// Parses `text` as an invitation link. Returns `None` if it looks like a room name instead.
pub(super) fn read(text: &str) -> Option<Result<Invitation, CommandError>> {
    let is_link = text.contains("://") || text.len() > outvote_chat::MAX_NAME_BYTES && !text.starts_with('@');
    // A room name is sent to the replicas, which must never see a recovery code.
    let is_secret =
        mix_ups::kind_of(text) == Some(mix_ups::RECOVERY_CODE) && RecoveryCode::parse(text).is_some();
    (is_link || is_secret).then(|| parse(text))
}

/// Parses an invitation link. If `text` is something else, the error names the command for it.
pub(super) fn parse(text: &str) -> Result<Invitation, CommandError> {
    parse_link(text).map_err(|error| {
        mix_ups::explain(mix_ups::INVITATION_LINK, text).map_or_else(|| error.into(), CommandError::usage)
    })
}

/// Returns true if the current user is known to be a member of the room that a link opens.
async fn is_member(context: &CommandContext, invitation: &Invitation) -> bool {
    let role = async {
        // A new user has no key yet, and so no reader.
        let reader = context.reader().await.ok()?;
        let status = context.invitation_status(&invitation.ticket).await.ok()?;
        // An owner's link has no creator, and has an effect on a member too.
        let mark = ReadMark { room: status.by.and(status.room)?, next: u64::MAX };
        match reader.query(&ChatQuestion::Summary { mark }).await.ok()? {
            (ChatAnswer::Summary { summary }, _) => summary.role,
            _ => None,
        }
    };
    tokio::time::timeout(MEMBERSHIP_TIMEOUT, role).await.is_ok_and(|role| role.is_some())
}

/// Redeems an invitation, and creates a key for the name if this directory has none.
pub(super) async fn redeem(
    context: &CommandContext,
    invitation: Invitation,
    title: Option<String>,
) -> Result<CommandOutput, CommandError> {
    check_same_chat(&context.folder.dir(), &invitation)?;
    let was_member = is_member(context, &invitation).await;
    let (Sent { mut answer, sequence, .. }, opens) =
        context.join(&invitation, title).await.map_err(|error| offer_linking(context, error.into()))?;
    let ChatAnswer::TicketRedeemed { room, name, .. } = &mut answer else {
        return Err(unexpected_response().into());
    };
    let raw_name = name.as_str();
    let name = escape_name(name);
    let text = match (opens.room, opens.by) {
        (Some(opened), _) if was_member => {
            *room = opened;
            let title = context.room_names().of(room);
            let mut text =
                format!("you are in {} as {name} already, so this link changed nothing", escape_name(&title));
            if context.is_encrypted(room) {
                text += &format!(
                    ". A link shares the history only with new members. {}",
                    how_to_share(&title, raw_name)
                );
            }
            text
        }
        (Some(opened), by) => {
            *room = opened;
            let by = by.map_or("the operator of a replica".into(), |by| {
                format!("invited by {}", escape_name(&by.name))
            });
            format!("you are in {} as {name}, {by}", escape_name(room))
        }
        // Replicas do not reveal the room of a link that is no longer valid.
        (None, _) => format!("you have already joined as {name}"),
    };
    let mut output = CommandOutput::of(&answer, text)?;
    output.value["sequence"] = context.folder.origin().number_of(sequence).0.into();
    output.value["was_member"] = was_member.into();
    if create_code(context).await {
        output.code_for = Some(context.user_name()?);
    }
    Ok(output)
}
