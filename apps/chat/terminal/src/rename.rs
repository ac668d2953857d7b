//! `outvote chat rename`, and the titles of rooms.

use crate::answers::misfit;
use crate::reader::Reader;
use crate::speaker::Speaker;
use crate::told::Told;
use clap::{ArgGroup, Args, ValueEnum};
use outvote_chat::terminal::escape_name;
use outvote_chat::{
    ChatAnswer, ChatOperation, ChatQuestion, MAX_PAGE, MAX_SIGN_BYTES, RoomName, Title, is_name,
};
use outvote_command::failure::Failure;
use outvote_types::BoundedVec;
use std::collections::BTreeMap;

/// Gives a room that you look after a title, a sign or a colour.
///
/// What you leave out stays as it is. Commands go on taking the room's name.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: outvote chat rename plans 'Thursday climbing' --sign T --colour green",
    group = ArgGroup::new("change").required(true).multiple(true)
)]
pub(super) struct Rename {
    /// Which room.
    room: String,
    /// What people see in place of its name.
    #[arg(group = "change")]
    title: Option<String>,
    /// One letter or emoji: the room's picture.
    #[arg(long, group = "change", value_parser = sign)]
    sign: Option<String>,
    /// The colour behind the sign.
    #[arg(long, group = "change", value_enum)]
    colour: Option<Colour>,
    /// Takes title, sign and colour away first.
    #[arg(long, group = "change")]
    reset: bool,
}

/// The colours that the page offers, each with its hue.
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
        let before = titles(&speaker.reader().await?, [room.clone()].into()).await?.remove(&room);
        let before = before.filter(|_| !self.reset).unwrap_or_default();
        let shown = Title {
            title: self.title.unwrap_or(before.title),
            sign: self.sign.unwrap_or(before.sign),
            hue: self.colour.map(|colour| colour as u16).or(before.hue),
        };
        let words = format!("the room is now shown as {}{}", escape_name(&room), in_words(&shown));
        speaker.tell(&ChatOperation::RenameRoom { room, shown }, words).await
    }
}

/// The titles of those of these rooms that have one; none under older rules.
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
    Ok(found)
}

/// Sign and title as they follow a room's name. The name stays in sight: titles are not unique.
pub(super) fn in_words(shown: &Title) -> String {
    let parts = [&shown.sign, &shown.title].into_iter().filter(|part| !part.is_empty());
    let parts: Vec<_> = parts.map(|part| escape_name(part)).collect();
    if parts.is_empty() { String::new() } else { format!(" \"{}\"", parts.join(" ")) }
}
