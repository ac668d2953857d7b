//! Commands that list, create, join and leave rooms.

use super::{access, invitations, rename};
use crate::context::CommandContext;
use crate::display::{name_for_stdout, room_title};
use crate::error::CommandError;
use crate::output::{CommandOutput, counted};
use clap::Args;
use outvote_chat::terminal::{escape, escape_name};
use outvote_chat::view::{People, RoomList};
use outvote_chat::{
    Access, ChatAnswer, ChatOperation, ChatQuestion, Content, PollTag, Refusal, RoomSummary, RoomView, Title,
    composed, is_name,
};
use outvote_chat_client::ErrorKind;
use outvote_chat_client::e2ee::Device;
use outvote_chat_client::rooms::{RoomNames, merge_rooms};
use outvote_chat_client::session::{check_name, unexpected_response};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::timeout;

/// How many characters of a room's latest message the room list shows.
const LATEST_CHARACTERS: usize = 40;
/// How long the creation of a public room waits to learn whether its name is in use.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(6);

/// Lists the rooms, starting with the most recently active.
///
/// The list has the public rooms that you may read, your private rooms and your direct messages.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat rooms")]
pub(crate) struct Rooms {}

/// Creates a room, which is private and end-to-end encrypted unless you pass --public.
///
/// Only the people whom you invite can read a private room's messages and name. If you already own
/// such a room, the command succeeds without changing anything.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat create plans")]
pub(crate) struct Create {
    /// The name of the new room.
    room: String,
    /// Creates a room that all members of the lobby and the operator of every replica can read.
    #[arg(long)]
    public: bool,
}

/// Joins a public room by its name, or any room with an invitation link.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: outvote chat join lobby\n         outvote chat join 'https://chat.example.org/#0123...'"
)]
pub(crate) struct JoinRoom {
    /// The room's name, or the whole invitation link. With a link, new users choose a name with
    /// --as, and a key is created for it.
    pub(crate) room: String,
}

/// Leaves a room.
///
/// Leaving a private room ends your access to its messages, so you are asked to confirm. The last
/// owner must first make somebody else an owner (`outvote chat role`).
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat leave lobby")]
pub(crate) struct Leave {
    /// The room to leave.
    room: String,
    /// Leaves a private room without asking. Required in scripts.
    #[arg(long)]
    yes: bool,
}

impl Rooms {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let reader = context.reader().await?;
        context.sync_from_other_devices().await?;
        let marks = context.read_marks()?;
        let listed = reader.visible_rooms().await?;
        let mut own = reader.joined_rooms(&marks).await?;
        // A poll's tag mentions nobody.
        for latest in own.iter_mut().filter_map(|room| room.latest.as_mut()) {
            latest.notify.retain(|key| !PollTag::is_tag(key));
        }
        let titles = reader.titles(listed.iter().map(|view| view.room.clone()).collect()).await?;
        let mut value = json!({"rooms": in_json(&listed, &own, &titles)?});
        for room in value["rooms"].as_array_mut().into_iter().flatten() {
            room["sealed"] = room["room"].as_str().is_some_and(|room| context.is_encrypted(room)).into();
        }
        let mut rooms = RoomList::new(reader.person().await?.unwrap_or_default(), marks);
        rooms.replace(merge_rooms(listed, own));
        let people = context.people_for_listing(&reader).await;
        Ok(CommandOutput::new(value, format_rooms(context, &rooms.rooms(), &titles, people)))
    }
}

/// Builds the JSON room list: first the named rooms, which keep all fields of earlier versions, and
/// then the direct messages.
fn in_json(
    listed: &[RoomView],
    own: &[RoomSummary],
    titles: &BTreeMap<String, Title>,
) -> Result<Vec<Value>, CommandError> {
    let own_by_id: BTreeMap<_, _> = own.iter().map(|own| (&own.room, own)).collect();
    let mut rooms = Vec::new();
    for view in listed {
        let mut room = serde_json::to_value(view).map_err(CommandError::failed)?;
        if let Some(own) = own_by_id.get(&view.room)
            && let Some(fields) = room.as_object_mut()
            && let Value::Object(more) = serde_json::to_value(own).map_err(CommandError::failed)?
        {
            fields.extend(more);
        }
        room["shown"] = json!(titles.get(&view.room));
        rooms.push(room);
    }
    let direct = own.iter().filter(|room| room.direct.is_some());
    rooms.extend(
        direct.map(serde_json::to_value).collect::<Result<Vec<_>, _>>().map_err(CommandError::failed)?,
    );
    Ok(rooms)
}

fn format_rooms(
    context: &CommandContext,
    rooms: &[&RoomSummary],
    titles: &BTreeMap<String, Title>,
    mut people: People,
) -> String {
    if rooms.is_empty() {
        return "no rooms yet. Create one with `outvote chat create ROOM`".into();
    }
    rooms.iter().for_each(|room| people.note_room(room));
    let names = context.room_names();
    let mut lines: Vec<String> = rooms
        .iter()
        .map(|room| format_room(context, room, titles.get(&room.room), &people, &names))
        .collect();
    if let [lobby] = rooms
        && lobby.members == 0
    {
        lines.push("this is the default room. Create another with `outvote chat create ROOM`".into());
    }
    lines.join("\n")
}

fn format_room(
    context: &CommandContext,
    room: &RoomSummary,
    shown: Option<&Title>,
    people: &People,
    names: &RoomNames,
) -> String {
    let new = match (room.unread, room.mentions) {
        (0, _) => String::new(),
        (unread, 0) => format!("{unread} new, "),
        (unread, mentions) => format!("{unread} new, {mentions} to you, "),
    };
    let title = room_title(room, people, names);
    let latest = latest(room, people);
    let sealed = if context.is_encrypted(&room.room) { ", end-to-end encrypted" } else { "" };
    if room.direct.is_some() {
        return format!("{title}  ({new}direct{sealed}){latest}");
    }
    let access = if room.access == Access::InviteOnly { "invite-only" } else { "public" };
    let owners: Vec<_> = room.owners.iter().map(|owner| people.shown(&owner.key, &owner.name)).collect();
    let owner = if owners.is_empty() { "nobody yet".into() } else { owners.join(" and ") };
    let shown = shown.map(rename::format_title).unwrap_or_default();
    format!(
        "{title}{shown}  ({new}{access}{sealed}, {}, owner {owner}){latest}",
        counted(room.members, "member")
    )
}

/// Formats the author and the beginning of the room's latest message.
fn latest(room: &RoomSummary, people: &People) -> String {
    let Some(entry) = &room.latest else { return String::new() };
    let text = Content::as_text(&entry.content);
    let line = text.lines().next().unwrap_or_default();
    let shown: String = line.chars().take(LATEST_CHARACTERS).collect();
    let rest = if shown.len() < text.len() { "..." } else { "" };
    format!("  {}: {}{rest}", name_for_stdout(people, &entry.key, &entry.author), escape(&shown))
}

impl Create {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let is_private = !self.public;
        let access = if is_private { Access::InviteOnly } else { Access::Public };
        let room = if is_private {
            private_room_id(context, &self.room).await?
        } else {
            public_room_name(context, &self.room).await?
        };
        if context.is_encrypted(&room) && !(is_private && context.require_keyring()?.is_being_created(&room))
        {
            if is_done(context, &room, access).await? {
                return Ok(already(&room));
            }
            return Err(CommandError::with_code(
                "room-exists",
                &format!("you are already in a room called {room:?}. Choose another name"),
            ));
        }
        let operation = ChatOperation::CreateRoom { room: room.clone(), access };
        let opened =
            context.run_operation(&operation, format!("created the room {}", escape_name(&room))).await;
        // Creating one's own room again succeeds.
        if opened.as_ref().is_err_and(CommandError::is_rejection)
            && is_done(context, &room, access).await.unwrap_or(false)
        {
            return Ok(already(&room));
        }
        opened
    }
}

fn already(room: &str) -> CommandOutput {
    let text = format!("the room {} already exists, and you own it", escape_name(room));
    CommandOutput::new(json!({"kind": "room-created", "room": room}), text)
}

/// Returns the room that the user already calls `typed`, or else the name for a new public room.
async fn public_room_name(context: &CommandContext, typed: &str) -> Result<String, CommandError> {
    check_name(typed)?;
    match timeout(LOOKUP_TIMEOUT, context.resolve_room_name(typed)).await {
        Ok(Ok(room)) => Ok(room),
        Ok(Err(error)) if error.kind() == ErrorKind::InvalidInput => Err(error.into()),
        // The name is meant to be public, so the request can wait for replicas that are offline.
        _ => Ok(composed(typed)),
    }
}

/// Returns the name under which replicas will know a private room. This is a new random ID, unless
/// the user already has a room called `typed`. The typed name is never sent to the replicas.
async fn private_room_id(context: &CommandContext, typed: &str) -> Result<String, CommandError> {
    check_name(typed)?;
    let device = Device::for_session(context).await?;
    let title = composed(typed);
    if !is_name(typed) || !is_name(&title) {
        return Err(CommandError::with_code("bad-name", &Refusal::BadName(typed.into()).to_string()));
    }
    let sealed = device.find_encrypted_room(typed).await?;
    let listed = context.reader().await?.visible_rooms().await?;
    let exists = |room: &String| {
        listed.iter().any(|view| view.room == *room) || device.keyring().is_being_created(room)
    };
    match sealed.into_iter().chain([typed.into(), title.clone()]).find(exists) {
        Some(room) => Ok(room),
        None => {
            device.check_new_title(&title).await?;
            Ok(device.keyring().reserve_room(&title, Title { title: title.clone(), ..Title::default() })?)
        }
    }
}

/// Returns true if the room exists with this access and the current user owns it.
async fn is_done(context: &CommandContext, room: &str, access: Access) -> Result<bool, CommandError> {
    let reader = context.reader().await?;
    let (ChatAnswer::Room { room }, _) = reader.query(&ChatQuestion::Room { room: room.into() }).await?
    else {
        return Err(unexpected_response().into());
    };
    Ok(room.access == access && reader.person().await? == Some(room.owner))
}

impl JoinRoom {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        if let Some(invitation) = invitations::read(&self.room) {
            return invitations::redeem(context, invitation?, outvote_chat::Invitation::title_in(&self.room))
                .await;
        }
        let room = context.resolve_room_for_queue(&self.room).await?;
        let text = format!("you are in {}", escape_name(&room));
        context.run_operation(&ChatOperation::Join { room }, text).await
    }
}

impl Leave {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let room = context.resolve_room(&self.room).await?;
        access::confirm_leaving(context, &room, self.yes).await?;
        let text = format!("you left {}", escape_name(&context.room_names().of(&room)));
        let mut output = context.run_operation(&ChatOperation::Leave { room: room.clone() }, text).await?;
        if context.is_encrypted(&room) {
            context.room_names().replace_in_json(&mut output.value);
            context.require_keyring()?.forget_name(&room)?;
        }
        Ok(output)
    }
}
