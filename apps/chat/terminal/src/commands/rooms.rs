//! Commands that list, create, join and leave rooms.

use crate::answers::misfit;
use crate::reader::Reader;
use crate::sealing::{self, Device, Names};
use crate::speaker::{Speaker, check_name};
use crate::told::{Told, counted};
use crate::{access, invitations, rename};
use clap::Args;
use outvote_chat::terminal::{escape, escape_name};
use outvote_chat::view::{People, RoomList};
use outvote_chat::{
    Access, ChatAnswer, ChatOperation, ChatQuestion, Content, MAX_MARKS, MAX_PAGE, ReadMark, Refusal,
    RoomSummary, RoomView, Title, composed, direct_name, is_name,
};
use outvote_command::connection::refused;
use outvote_command::failure::Failure;
use outvote_command::output::note;
use outvote_types::BoundedVec;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// How many characters of a room's latest message the room list shows.
const LATEST_CHARACTERS: usize = 40;

/// Lists the rooms, starting with the most recently active.
///
/// The list contains all public rooms, the private rooms that you are in, and your direct messages.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat rooms")]
pub(super) struct Rooms {}

/// Creates a room, which is public unless you pass --invite-only.
///
/// If you already own such a room, the command succeeds without changing anything.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat create plans --invite-only")]
pub(super) struct Create {
    /// The name of the new room.
    room: String,
    /// Creates a private room that only invited people can read and write. It is end-to-end
    /// encrypted, so the replicas cannot read its messages or its name.
    #[arg(long)]
    invite_only: bool,
}

/// Joins a public room by its name, or any room with an invitation link.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: outvote chat join lobby\n         outvote chat join 'https://chat.example.org/#0123...'"
)]
pub(super) struct Join {
    /// The room's name, or the whole invitation link. With a link, new users choose a name with
    /// --as, and a key is created for it.
    pub(super) room: String,
}

/// Leaves a room.
///
/// Leaving a private room ends your access to its messages, so you are asked to confirm. The last
/// owner must first make somebody else an owner (`outvote chat role`).
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat leave lobby")]
pub(super) struct Leave {
    /// The room to leave.
    room: String,
    /// Does not ask for confirmation. Without a terminal, nothing is asked anyway.
    #[arg(long)]
    yes: bool,
}

impl Rooms {
    pub(super) async fn run(self, speaker: &Speaker) -> Result<Told, Failure> {
        let reader = speaker.reader().await?;
        sealing::learn_news(speaker).await?;
        let marks = speaker.read_marks()?;
        let (listed, own) = (listed(&reader).await?, own(&reader, &marks).await?);
        let titles = rename::titles(&reader, listed.iter().map(|view| view.room.clone()).collect()).await?;
        let mut value = json!({"rooms": in_json(&listed, &own, &titles)?});
        for room in value["rooms"].as_array_mut().into_iter().flatten() {
            room["sealed"] = room["room"].as_str().is_some_and(|room| speaker.is_sealed(room)).into();
        }
        let mut rooms = RoomList::new(reader.person().await?.unwrap_or_default(), marks);
        rooms.replace(joined(listed, own));
        Ok(Told::new(value, in_words(speaker, &rooms.rooms(), &titles, reader.known_people())))
    }
}

/// Returns a summary of every room that the reader may see.
pub(super) async fn all(reader: &Reader, marks: &[ReadMark]) -> Result<Vec<RoomSummary>, Failure> {
    Ok(joined(listed(reader).await?, own(reader, marks).await?))
}

/// Returns the visible rooms other than direct messages, ordered by name.
pub(super) async fn listed(reader: &Reader) -> Result<Vec<RoomView>, Failure> {
    let as_key = reader.person().await?;
    let (mut found, mut after) = (Vec::new(), None);
    loop {
        let question = ChatQuestion::Rooms { as_key, after, limit: MAX_PAGE };
        let (ChatAnswer::Rooms { rooms, next }, _) = reader.ask(&question).await? else {
            return Err(misfit());
        };
        found.extend(rooms);
        if next.is_none() {
            return Ok(found);
        }
        after = next;
    }
}

/// Returns the rooms that the reader is in, with unread counts. The list is empty under rules
/// version 1.
async fn own(reader: &Reader, marks: &[ReadMark]) -> Result<Vec<RoomSummary>, Failure> {
    if reader.key().is_none() {
        return Ok(Vec::new());
    }
    let mut rooms = counted_from(reader, marks).await?;
    let completed = crate::unread::with_first_marks(reader, &rooms, marks).await?;
    if completed != marks {
        rooms = counted_from(reader, &completed).await?;
    }
    if let Some(device) = Device::of(reader) {
        device.open_latest(&mut rooms).await?;
    }
    Ok(rooms)
}

/// Queries the reader's rooms, counting the entries after `marks` as unread.
async fn counted_from(reader: &Reader, marks: &[ReadMark]) -> Result<Vec<RoomSummary>, Failure> {
    let seen = BoundedVec::truncated(marks.iter().take(MAX_MARKS).cloned().collect());
    match reader.ask(&ChatQuestion::MyRooms { seen, limit: MAX_PAGE }).await {
        Ok((ChatAnswer::MyRooms { mut rooms, .. }, _)) => {
            // K3: the name of a direct message room is derived from both participants' keys, so it
            // proves who is in the room.
            let me = reader.person().await?.unwrap_or_default();
            rooms.retain(|room| {
                room.direct.as_ref().is_none_or(|other| direct_name(&me, &other.key) == room.room)
            });
            Ok(rooms)
        }
        Ok(_) => Err(misfit()),
        Err(failure) if failure.is_rejection() => Ok(Vec::new()),
        Err(failure) => Err(failure),
    }
}

fn joined(listed: Vec<RoomView>, mut own: Vec<RoomSummary>) -> Vec<RoomSummary> {
    let others = listed.into_iter().filter(|view| own.iter().all(|room| room.room != view.room));
    let others: Vec<RoomSummary> = others.map(Into::into).collect();
    own.extend(others);
    own
}

/// Builds the JSON room list: first the named rooms, which keep all fields of earlier versions, and
/// then the direct messages.
fn in_json(
    listed: &[RoomView],
    own: &[RoomSummary],
    titles: &BTreeMap<String, Title>,
) -> Result<Vec<Value>, Failure> {
    let mut rooms = Vec::new();
    for view in listed {
        let mut room = serde_json::to_value(view).map_err(Failure::failed)?;
        if let (Some(own), Some(fields)) =
            (own.iter().find(|own| own.room == view.room), room.as_object_mut())
            && let Value::Object(more) = serde_json::to_value(own).map_err(Failure::failed)?
        {
            fields.extend(more);
        }
        room["shown"] = json!(titles.get(&view.room));
        rooms.push(room);
    }
    let direct = own.iter().filter(|room| room.direct.is_some());
    rooms.extend(direct.map(serde_json::to_value).collect::<Result<Vec<_>, _>>().map_err(Failure::failed)?);
    Ok(rooms)
}

/// Returns a room's display name. A direct message is shown as `@` and the other person's name.
/// Anybody can give an ordinary room such a name, so that case is marked with `(room)`.
pub(super) fn title(room: &RoomSummary, people: &People, names: &Names) -> String {
    let name = names.of(&room.room);
    match &room.direct {
        Some(person) => format!("@{}", people.shown(&person.key, &person.name)),
        None if name.starts_with('@') => format!("{} (room)", escape_name(&name)),
        None => escape_name(&name).into_owned(),
    }
}

fn in_words(
    speaker: &Speaker,
    rooms: &[&RoomSummary],
    titles: &BTreeMap<String, Title>,
    mut people: People,
) -> String {
    if rooms.is_empty() {
        return "no rooms yet: `outvote chat create ROOM` opens one".into();
    }
    rooms.iter().for_each(|room| people.note_room(room));
    let mut lines: Vec<String> =
        rooms.iter().map(|room| line(speaker, room, titles.get(&room.room), &people)).collect();
    if let [lobby] = rooms
        && lobby.members == 0
    {
        lines.push("this one is there from the beginning; `outvote chat create ROOM` opens another".into());
    }
    lines.join("\n")
}

fn line(speaker: &Speaker, room: &RoomSummary, shown: Option<&Title>, people: &People) -> String {
    let new = match (room.unread, room.mentions) {
        (0, _) => String::new(),
        (unread, 0) => format!("{unread} new, "),
        (unread, mentions) => format!("{unread} new, {mentions} to you, "),
    };
    let (title, latest) = (title(room, people, &speaker.names()), latest(room, people));
    let sealed = if speaker.is_sealed(&room.room) { ", end-to-end encrypted" } else { "" };
    if room.direct.is_some() {
        return format!("{title}  ({new}direct{sealed}){latest}");
    }
    let access = if room.access == Access::InviteOnly { "invite-only" } else { "public" };
    let owners: Vec<_> = room.owners.iter().map(|owner| people.shown(&owner.key, &owner.name)).collect();
    let owner = if owners.is_empty() { "nobody yet".into() } else { owners.join(" and ") };
    let shown = shown.map(rename::in_words).unwrap_or_default();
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
    format!("  {}: {}{rest}", people.shown(&entry.key, &entry.author), escape(&shown))
}

impl Create {
    pub(super) async fn run(self, speaker: &Speaker) -> Result<Told, Failure> {
        let access = if self.invite_only { Access::InviteOnly } else { Access::Public };
        let room = if self.invite_only {
            closed_room(speaker, &self.room).await?
        } else {
            speaker.room_called(&self.room).await?
        };
        if speaker.is_sealed(&room) && !(self.invite_only && speaker.own_keyring()?.is_being_opened(&room)) {
            if is_done(speaker, &room, access).await? {
                return Ok(already(&room));
            }
            return Err(refused(
                "room-exists",
                &format!("you are in a room {room:?} already: take another name"),
            ));
        }
        let operation = ChatOperation::CreateRoom { room: room.clone(), access };
        let opened = speaker.tell(&operation, format!("the room {} is open", escape_name(&room))).await;
        // Creating one's own room again succeeds.
        if opened.as_ref().is_err_and(Failure::is_rejection)
            && is_done(speaker, &room, access).await.unwrap_or(false)
        {
            return Ok(already(&room));
        }
        opened
    }
}

fn already(room: &str) -> Told {
    let words = format!("the room {} is open already, and yours", escape_name(room));
    Told::new(json!({"kind": "room-created", "room": room}), words)
}

/// Returns the name under which replicas will know a private room. This is a new random ID, unless
/// the user already has a room called `typed`. The typed name is never sent to the replicas, unless
/// the chat does not support encryption yet.
async fn closed_room(speaker: &Speaker, typed: &str) -> Result<String, Failure> {
    check_name(typed)?;
    let (device, title) = (Device::speaking(speaker).await?, composed(typed));
    if !is_name(typed) || !is_name(&title) {
        return Err(refused("bad-name", &Refusal::BadName(typed.into()).to_string()));
    }
    if !device.can_seal().await? {
        note(
            "this chat cannot seal rooms yet, so its machines can read this one: `outvote chat seal` mends that once all are upgraded",
        );
        return speaker.room_called(typed).await;
    }
    let (sealed, listed) = (device.sealed_room(typed).await?, listed(&speaker.reader().await?).await?);
    let is_there = |room: &String| {
        listed.iter().any(|view| view.room == *room) || device.keyring().is_being_opened(room)
    };
    match sealed.into_iter().chain([typed.into(), title.clone()]).find(is_there) {
        Some(room) => Ok(room),
        None => device.keyring().begin_room(&title, Title { title: title.clone(), ..Title::default() }),
    }
}

/// Returns true if the room exists with this access and the current user owns it.
async fn is_done(speaker: &Speaker, room: &str, access: Access) -> Result<bool, Failure> {
    let reader = speaker.reader().await?;
    let (ChatAnswer::Room { room }, _) = reader.ask(&ChatQuestion::Room { room: room.into() }).await? else {
        return Err(misfit());
    };
    Ok(room.access == access && reader.person().await? == Some(room.owner))
}

impl Join {
    pub(super) async fn run(self, speaker: &Speaker) -> Result<Told, Failure> {
        if let Some(invitation) = invitations::read(&self.room) {
            return invitations::redeem(speaker, invitation?, outvote_chat::Invitation::title_in(&self.room))
                .await;
        }
        let room = speaker.room(&self.room).await?;
        let words = format!("you are in {}", escape_name(&room));
        speaker.tell(&ChatOperation::Join { room }, words).await
    }
}

impl Leave {
    pub(super) async fn run(self, speaker: &Speaker) -> Result<Told, Failure> {
        let room = speaker.room(&self.room).await?;
        access::confirm_leaving(speaker, &room, self.yes).await?;
        let words = format!("you left {}", escape_name(&speaker.names().of(&room)));
        let mut told = speaker.tell(&ChatOperation::Leave { room: room.clone() }, words).await?;
        if speaker.is_sealed(&room) {
            speaker.names().in_json(&mut told.value);
            speaker.own_keyring()?.forget_name(&room)?;
        }
        Ok(told)
    }
}
