//! `outvote chat rename`, and the titles of rooms.

use crate::answers::misfit;
use crate::reader::Reader;
use crate::sealing::Device;
use crate::speaker::Speaker;
use crate::told::Told;
use clap::{ArgGroup, Args, ValueEnum};
use outvote_chat::sealed::is_drawn_name;
use outvote_chat::terminal::escape_name;
use outvote_chat::{
    ChatAnswer, ChatOperation, ChatQuestion, MAX_PAGE, MAX_SIGN_BYTES, ReadMark, Refusal, Role, RoomName,
    Title, is_name,
};
use outvote_command::connection::refused;
use outvote_command::failure::Failure;
use outvote_types::BoundedVec;
use std::collections::BTreeMap;

/// Changes the title, icon or colour of a room that you own or moderate.
///
/// Anything that you omit stays unchanged. Commands still accept the room's original name.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: outvote chat rename plans 'Thursday climbing' --sign T --colour green",
    group = ArgGroup::new("change").required(true).multiple(true)
)]
pub(super) struct Rename {
    /// The room to change.
    room: String,
    /// The new title, which is displayed instead of the room's name.
    #[arg(group = "change")]
    title: Option<String>,
    /// The room's icon: one letter or emoji.
    #[arg(long, group = "change", value_parser = sign)]
    sign: Option<String>,
    /// The background colour of the icon.
    #[arg(long, group = "change", value_enum)]
    colour: Option<Colour>,
    /// Clears the title, icon and colour before applying the other arguments.
    #[arg(long, group = "change")]
    reset: bool,
}

/// The colours that the web app offers. Each value is the hue in degrees.
#[derive(Clone, Copy, Debug, ValueEnum)]
enum Colour {
    Green = 152,
    Blue = 212,
    Violet = 280,
    Pink = 340,
    Orange = 24,
    Yellow = 46,
}

fn sign(typed: &str) -> Result<String, String> {
    let letters = typed.chars().filter(|sign| sign.is_alphanumeric()).count();
    if is_name(typed) && typed.len() <= MAX_SIGN_BYTES && letters <= 1 {
        return Ok(typed.into());
    }
    Err("a room's sign is one letter or one emoji".into())
}

impl Rename {
    pub(super) async fn run(self, speaker: &Speaker) -> Result<Told, Failure> {
        let room = speaker.room(&self.room).await?;
        Device::speaking(speaker).await?.look(&room).await?;
        let before = titles(&speaker.reader().await?, [room.clone()].into()).await?.remove(&room);
        let before = before.filter(|_| !self.reset).unwrap_or_default();
        let shown = Title {
            title: self.title.unwrap_or(before.title),
            sign: self.sign.unwrap_or(before.sign),
            hue: self.colour.map(|colour| colour as u16).or(before.hue),
        };
        let words = format!("the room is now shown as {}{}", escape_name(&room), in_words(&shown));
        // An encrypted room has only a random ID and a title, so its title must not become empty.
        let name =
            || Some(speaker.names().of(&room)).filter(|_| is_drawn_name(&room) && speaker.is_sealed(&room));
        let shown = Title {
            title: Some(shown.title).filter(|title| !title.is_empty()).or_else(name).unwrap_or_default(),
            ..shown
        };
        speaker.tell(&ChatOperation::RenameRoom { room, shown }, words).await
    }
}

/// Returns the titles of the given rooms, omitting rooms that have none. Older rules versions have
/// no titles.
pub(super) async fn titles(reader: &Reader, rooms: Vec<String>) -> Result<BTreeMap<String, Title>, Failure> {
    let mut found = BTreeMap::new();
    for some in rooms.chunks(MAX_PAGE as usize) {
        let rooms = BoundedVec::truncated(some.iter().cloned().map(RoomName).collect());
        match reader.ask(&ChatQuestion::Titles { rooms }).await {
            Ok((ChatAnswer::Titles { titles }, _)) => {
                found.extend(titles.into_iter().map(|one| (one.room, one.shown)))
            }
            Ok(_) => return Err(misfit()),
            Err(failure) if failure.is_rejection() => break,
            Err(failure) => return Err(failure),
        }
    }
    found.extend(
        reader.keyring.iter().flat_map(|keyring| keyring.titles()).filter(|(room, _)| rooms.contains(room)),
    );
    found.retain(|_, shown| *shown != Title::default());
    Ok(found)
}

/// Applies the replicas' checks for renaming on the client, because replicas cannot read an
/// encrypted title.
pub(super) async fn check(reader: &Reader, room: &str, shown: &Title) -> Result<(), Failure> {
    let refuse = |refusal: Refusal| Err(refused(refusal.code(), &refusal.to_string()));
    if !shown.title.is_empty() && !is_name(&shown.title) {
        return refuse(Refusal::BadName(shown.title.clone()));
    }
    let mark = ReadMark { room: room.into(), next: u64::MAX };
    match reader.ask(&ChatQuestion::Summary { mark }).await?.0 {
        ChatAnswer::Summary { summary } if summary.direct.is_some() => refuse(Refusal::RoomIsDirect),
        ChatAnswer::Summary { summary } if summary.role >= Some(Role::Moderator) => Ok(()),
        _ => Err(refused("not-allowed", &format!("only an owner or a moderator of {room:?} may rename it"))),
    }
}

/// Formats the icon and title for display after a room's name. The name is still shown because
/// titles are not unique.
pub(super) fn in_words(shown: &Title) -> String {
    let parts = [&shown.sign, &shown.title].into_iter().filter(|part| !part.is_empty());
    let parts: Vec<_> = parts.map(|part| escape_name(part)).collect();
    if parts.is_empty() { String::new() } else { format!(" \"{}\"", parts.join(" ")) }
}
