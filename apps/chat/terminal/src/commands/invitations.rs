//! Invitations to a room, either for a named user or through a link.

use crate::answers::misfit;
use crate::door;
use crate::reader::Reader;
use crate::register::name_of;
use crate::roles::duration;
use crate::sealing::{Device, Sent};
use crate::speaker::{Speaker, check_name};
use crate::told::Told;
use clap::{Args, value_parser};
use outvote::KeyPair;
use outvote_chat::devices::OfferCode;
use outvote_chat::sealed::primitives;
use outvote_chat::terminal::escape_name;
use outvote_chat::{
    ChatAnswer, ChatOperation, ChatQuestion, Invitation, InvitationState, InvitationStatus, InvitationView,
    MAX_GUESTS, Opens,
};
use outvote_command::address::{addresses_for_link, is_here};
use outvote_command::failure::Failure;
use outvote_command::home_folder::HomeFolder;
use outvote_command::identities::Identities;
use outvote_command::output::note;
use outvote_command::time_words::span;
use outvote_command::web_address;
use outvote_types::{Digest, PublicKey, Sequence, WallTime};
use serde_json::json;
use std::sync::Arc;
use std::time::Duration;

/// Creates an invitation link to a room, or invites an existing user to a private room.
///
/// Without a name, this prints a link that admits a limited number of people. New users need such a
/// link to join the chat, usually a link to the lobby.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: outvote chat invite lobby\n         outvote chat invite plans ben\n         \
    outvote chat invite plans --people 5 --for 7d --label 'For the hut'"
)]
pub(super) struct Invite {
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
pub(super) struct Invitations {
    /// The room whose links to list.
    room: String,
}

/// Revokes an invitation link.
///
/// People who already joined through the link keep their access.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat withdraw https://chat.example.org/#0123...")]
pub(super) struct Withdraw {
    /// The link, or its key as `outvote chat invitations` lists it.
    #[arg(value_name = "LINK|KEY")]
    invitation: String,
}

/// Accepts a URL, or a host name, which stands for its HTTPS address.
fn web_url(text: &str) -> Result<String, String> {
    let url = if text.contains("://") { text.into() } else { format!("https://{text}") };
    let rest = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://")).unwrap_or_default();
    if rest.is_empty() || rest.contains(|sign: char| sign == '#' || sign.is_whitespace()) {
        return Err("expected the address of the web app, such as https://chat.example.org".into());
    }
    Ok(url)
}

impl Invite {
    pub(super) async fn run(self, speaker: &Speaker) -> Result<Told, Failure> {
        let Some(person) = &self.person else { return self.make_link(speaker).await };
        let (member, room) = (speaker.key_of(person).await?, speaker.room(&self.room).await?);
        let words = format!("{} may enter {}", escape_name(person), escape_name(&room));
        // The extra fields that an encrypted room needs are filled in when the operation is sent.
        let operation = match self.history {
            true => {
                ChatOperation::Admit { room, previous: Digest::ZERO, person: member, list: 0, first_key: 1 }
            }
            false => ChatOperation::Invite { room, member },
        };
        speaker.tell(&operation, words).await
    }

    async fn make_link(self, speaker: &Speaker) -> Result<Told, Failure> {
        let file = speaker.folder.committee()?;
        let page = match self.page {
            Some(page) => page,
            None => speaker.own_page()?.unwrap_or_else(|| web_address::DEFAULT_URL.into()),
        };
        let keys =
            KeyPair::generate().map_err(|error| Failure::failed(format!("no random bytes: {error}")))?;
        let (room, key) = (speaker.room(&self.room).await?, keys.public_key());
        let until = Duration::from_micros(speaker.cluster_now_us().await) + self.time;
        let until = WallTime(u64::try_from(until.as_micros()).unwrap_or(u64::MAX));
        let (previous, first_key) = (Digest::ZERO, u64::from(self.history));
        let opens = Opens::Room { room: room.clone(), previous, first_key, uses: self.people };
        let inviter = speaker.person().await?;
        let invitation = Invitation { cluster: file.committee.cluster_id(), ticket: keys, inviter };
        let title = speaker.own_keyring()?.title(&room).map(|shown| shown.title).unwrap_or_default();
        let own = door::machines(speaker.folder.path(), &file.committee).first().map(KeyPair::public_key);
        let link = invitation.link(&page, &title, &addresses_for_link(&file, own));
        if web_address::is_local(&page) && !file.addresses.iter().all(|address| is_here(address)) {
            note(
                "Friends can use this link with `outvote join LINK --as NAME`. It does not open in their browsers, \
                 because no public web address is configured: set up HTTPS (docs/deploy.md), or pass one with --page URL.",
            );
        }
        let people = if self.people == 1 { "one person".into() } else { format!("{} people", self.people) };
        let left = span(u64::try_from(self.time.as_micros()).unwrap_or(u64::MAX));
        let words = format!("{link}\nlets {people} into {}, for {left}", escape_name(&room));
        let operation = ChatOperation::CreateTicket { key, opens, until, label: self.label };
        match speaker.tell(&operation, words).await {
            // The request will be sent later, so print the link now: its secret is not stored
            // anywhere else.
            Err(failure) if failure.is_pending() => {
                let words = format!("{link}\nworks once that is sent");
                Ok(Told { failure: Some(failure), ..Told::new(json!({"link": link}), words) })
            }
            told => {
                let mut told = told?;
                told.value["link"] = link.into();
                Ok(told)
            }
        }
    }
}

impl Invitations {
    pub(super) async fn run(self, speaker: &Speaker) -> Result<Told, Failure> {
        let room = speaker.room(&self.room).await?;
        let question = ChatQuestion::Tickets { room };
        let (ChatAnswer::Tickets { tickets: mut invitations }, _) =
            speaker.reader().await?.ask(&question).await?
        else {
            return Err(misfit());
        };
        // The labels of links to an encrypted room are stored only on the device that created them.
        let keyring = speaker.keyring()?;
        for invitation in invitations.iter_mut().filter(|invitation| invitation.label.is_empty()) {
            invitation.label =
                keyring.as_ref().and_then(|keyring| keyring.label(&invitation.key)).unwrap_or_default();
        }
        let now_us = speaker.cluster_now_us().await;
        let mut lines: Vec<String> = invitations.iter().map(|one| line(one, now_us)).collect();
        if lines.is_empty() {
            lines.push(
                "no invitation links that are shown to you: `outvote chat invite ROOM` makes one".into(),
            );
        }
        Ok(Told::new(json!({"invitations": invitations}), lines.join("\n")))
    }
}

fn line(invitation: &InvitationView, now_us: u64) -> String {
    let label: &str = if invitation.label.is_empty() { "Link" } else { &invitation.label };
    let names: Vec<_> = invitation.came.iter().map(|guest| escape_name(&guest.name)).collect();
    let names = if names.is_empty() { String::new() } else { format!(" ({})", names.join(", ")) };
    let state = match invitation.state {
        InvitationState::Open => {
            format!("works for {} more", span(invitation.until_us.saturating_sub(now_us)))
        }
        over => over.in_words().into(),
    };
    let (key, by) = (invitation.key.to_hex(), escape_name(&invitation.by.name));
    let (label, came) = (escape_name(label), invitation.came.len());
    format!("{label}, by {by}: {came} of {} came{names}, {state}  {key}", invitation.uses)
}

impl Withdraw {
    pub(super) async fn run(self, speaker: &Speaker) -> Result<Told, Failure> {
        let of_link = || Invitation::parse(&self.invitation).map(|invitation| invitation.ticket.public_key());
        let key = PublicKey::from_hex(&self.invitation).or_else(of_link).ok_or_else(|| {
            Failure::usage(
                "that is neither a whole invitation link nor the key of one: `outvote chat invitations ROOM` lists them",
            )
        })?;
        speaker.tell(&ChatOperation::Revoke { key }, "the link lets nobody in any more".into()).await
    }
}

/// Parses `text` as an invitation link. Returns `None` if it looks like a room name instead.
pub(super) fn read(text: &str) -> Option<Result<Invitation, Failure>> {
    let is_link = text.contains("://") || text.len() > outvote_chat::MAX_NAME_BYTES && !text.starts_with('@');
    is_link.then(|| read_link(text))
}

/// Parses an invitation link.
///
/// # Errors
/// When the link is incomplete, or is a link that adds a device.
pub fn read_link(link: &str) -> Result<Invitation, Failure> {
    Invitation::parse(link).ok_or_else(|| {
        Failure::usage(if OfferCode::parse(link).is_some() {
            "this link adds a device to an existing name, and is not an invitation. Pass it to `outvote chat \
             devices join`. On a new machine, first run `outvote join --setup-only` with any invitation link"
        } else {
            "this invitation link is incomplete. Copy all of it, or ask the sender for a new one"
        })
    })
}

/// Checks that the link is for the chat that this directory belongs to.
///
/// # Errors
/// When the link is incomplete, or is for another chat.
pub fn check_link_matches(folder: &HomeFolder, link: &str) -> Result<(), Failure> {
    check_cluster(folder, &read_link(link)?)
}

fn check_cluster(folder: &HomeFolder, invitation: &Invitation) -> Result<(), Failure> {
    if folder.cluster_ids()?.contains(&invitation.cluster) {
        return Ok(());
    }
    Err(Failure::usage(format!(
        "this invitation is for another chat than the one in {}. Each chat needs its own directory: choose a new \
         one with --home DIR",
        folder.path().display()
    )))
}

/// Redeems an invitation, and creates a key for the name if this directory has none.
pub(super) async fn redeem(
    speaker: &Speaker,
    invitation: Invitation,
    title: Option<String>,
) -> Result<Told, Failure> {
    let folder = &speaker.folder;
    check_cluster(folder, &invitation)?;
    let identities = Identities::of(folder);
    let is_new = match &speaker.name {
        Some(name) => {
            check_name(name)?;
            identities.load_or_create(name)?.1
        }
        None if identities.names().is_empty() => {
            return Err(Failure::usage(
                "a name is required. Choose one with --as NAME; it cannot be changed later",
            ));
        }
        None => false,
    };
    let (sender, opens) = (speaker.sender()?, status(speaker, &invitation.ticket).await?);
    if is_new {
        // A newly generated key is its own user's identity, whatever the replicas claim.
        speaker.own_keyring()?.note_person(&sender.key());
    }
    let device = Device::speaking(speaker).await?;
    let Sent { mut answer, sequence, .. } = match sender
        .patiently(device.come_in(speaker, &invitation, &opens, title))
        .await
    {
        // Delete the new key, since it is certain that no name was registered for it.
        Err(failure) if is_new && failure.is_rejection() && matches!(name_of(speaker).await, Ok(None)) => {
            sender.forget_identity();
            return Err(failure);
        }
        came => came?,
    };
    if is_new {
        identities.set_default(sender.name())?;
    }
    let ChatAnswer::TicketRedeemed { room, name, .. } = &mut answer else { return Err(misfit()) };
    let name = escape_name(name).into_owned();
    let words = match (opens.room, opens.by) {
        (Some(opened), by) => {
            *room = opened;
            let by =
                by.map_or("its machine's owner".into(), |by| format!("invited by {}", escape_name(&by.name)));
            format!("you are in {} as {name}, {by}", escape_name(room))
        }
        // Replicas do not reveal the room of a link that is no longer valid.
        (None, _) => format!("you are in already, as {name}"),
    };
    let mut told = Told::of(&answer, words)?;
    told.value["sequence"] = folder.origin().number_of(sequence).0.into();
    Ok(told)
}

/// Queries the status of an invitation link, signing the query with the link's key.
pub(super) async fn status(speaker: &Speaker, link: &KeyPair) -> Result<InvitationStatus, Failure> {
    let holder = Some(Arc::new(KeyPair::from_seed(*link.seed())));
    let holder = Reader::new(speaker.client().await?.clone(), holder, speaker.folder.origin());
    match holder.ask(&ChatQuestion::Ticket { key: link.public_key() }).await? {
        (ChatAnswer::Ticket { ticket }, _) => Ok(ticket),
        _ => Err(misfit()),
    }
}

/// G35: returns a random salt, which prevents outsiders from guessing a name from the digest of its
/// operation. The salt is zero in chats that need no invitation.
pub(super) async fn salt(speaker: &Speaker) -> Result<[u8; 32], Failure> {
    if !speaker.reader().await?.is_by_invitation().await? {
        return Ok([0; 32]);
    }
    Ok(primitives::random())
}

/// Redeems the invitation link with this key for the current user.
pub(super) async fn come_by(speaker: &Speaker, link: &KeyPair) -> Result<(ChatAnswer, Sequence), Failure> {
    let name = speaker.sender()?.name().into();
    let operation =
        ChatOperation::RedeemTicket { name, encryption_key: salt(speaker).await?, previous: Digest::ZERO };
    speaker.act_by(Some(link), &operation).await
}
