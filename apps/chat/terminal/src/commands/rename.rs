//! `outvote chat rename`, and the titles of rooms.

use crate::context::CommandContext;
use crate::error::CommandError;
use crate::output::CommandOutput;
use clap::{ArgGroup, Args, ValueEnum};
use outvote_chat::sealed::is_random_name;
use outvote_chat::terminal::escape_name;
use outvote_chat::{ChatOperation, MAX_SIGN_BYTES, Title, is_name};
use outvote_chat_client::e2ee::Device;

/// Changes the title, icon or colour of a room that you own or moderate.
///
/// Anything that you omit stays unchanged. Commands still accept the room's original name.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: outvote chat rename plans 'Thursday climbing' --sign T --colour green",
    group = ArgGroup::new("change").required(true).multiple(true)
)]
pub(crate) struct Rename {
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
    Err("a room's icon must be one letter or one emoji".into())
}

impl Rename {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let room = context.resolve_room(&self.room).await?;
        let device = Device::for_session(context).await?;
        if device.key_state(&room).await?.is_some()
            && let Some(title) = self.title.as_ref().filter(|title| !title.is_empty())
        {
            device.check_new_title(title).await?;
        }
        let before = context.reader().await?.titles([room.clone()].into()).await?.remove(&room);
        let before = before.filter(|_| !self.reset).unwrap_or_default();
        let shown = Title {
            title: self.title.unwrap_or(before.title),
            sign: self.sign.unwrap_or(before.sign),
            hue: self.colour.map(|colour| colour as u16).or(before.hue),
        };
        let text = format!("the room is now shown as {}{}", escape_name(&room), format_title(&shown));
        // An encrypted room has only a random ID and a title, so its title must not become empty.
        let name =
            || (is_random_name(&room) && context.is_encrypted(&room)).then(|| context.room_names().of(&room));
        let shown = Title {
            title: Some(shown.title).filter(|title| !title.is_empty()).or_else(name).unwrap_or_default(),
            ..shown
        };
        context.run_operation(&ChatOperation::RenameRoom { room, shown }, text).await
    }
}

/// Formats the icon and title for display after a room's name. The name is still shown because
/// titles are not unique.
pub(super) fn format_title(shown: &Title) -> String {
    let parts = [&shown.sign, &shown.title].into_iter().filter(|part| !part.is_empty());
    let parts: Vec<_> = parts.map(|part| escape_name(part)).collect();
    if parts.is_empty() { String::new() } else { format!(" \"{}\"", parts.join(" ")) }
}
