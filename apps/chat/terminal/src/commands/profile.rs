//! `outvote chat profile`: shows a user's profile, or changes the user's own.

use crate::context::CommandContext;
use crate::error::CommandError;
use crate::output::CommandOutput;
use clap::{Args, ValueEnum};
use outvote_chat::terminal::escape_name;
use outvote_chat_client::ProfileChange;
use outvote_chat_client::internal::picture_too_large;
use outvote_operator::unstable::console::replace_file;
use serde_json::json;
use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};

/// A larger file is not read. A smaller one may fit once its metadata is removed.
const FILE_BYTES_MAX: u64 = 1 << 20;
const AUDIENCE: &str = "every user of this chat and every replica's operator can see a profile";

/// Shows a profile, or changes your display name, your picture or your read marks.
///
/// Profiles are not encrypted: every user of the chat and every replica's operator can see them.
/// Your unique name never changes, and is shown beside your display name.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: outvote chat profile --display-name 'Ada Lovelace' --picture ada.jpg\n         \
    outvote chat profile ben --save-picture ben.jpg"
)]
pub(crate) struct Profile {
    /// The user whose profile to show. Defaults to you.
    #[arg(
        value_name = "NAME",
        conflicts_with_all = ["display_name", "remove_display_name", "picture", "remove_picture", "read_marks"]
    )]
    person: Option<String>,
    /// Sets your display name, which must not look like a name of another user.
    #[arg(long, value_name = "TEXT")]
    display_name: Option<String>,
    /// Removes your display name.
    #[arg(long, conflicts_with = "display_name")]
    remove_display_name: bool,
    /// Sets your picture to a JPEG, PNG or WebP file of at most 32 KiB and 512 by 512 pixels.
    /// Metadata such as the location is removed.
    #[arg(long, value_name = "PATH")]
    picture: Option<PathBuf>,
    /// Removes your picture.
    #[arg(long, conflicts_with = "picture")]
    remove_picture: bool,
    /// Chooses whether a room's members see how far you have read, and when you are typing. If you
    /// switch this off, you do not see theirs either.
    #[arg(long, value_name = "on|off")]
    read_marks: Option<Switch>,
    /// Saves the profile's picture in this file.
    #[arg(long, value_name = "FILE")]
    save_picture: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Switch {
    On,
    Off,
}

impl Profile {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let change = self.change()?;
        if change != ProfileChange::default() {
            context.set_profile(&change).await?;
        }
        let key = match &self.person {
            Some(person) => context.find_person(person).await?,
            None => context.person().await?,
        };
        let reader = context.reader().await?;
        let profile = reader.profile(&key).await?;
        let mut picture = if profile.has_picture { "set" } else { "none" }.to_string();
        if let Some(file) = &self.save_picture {
            let bytes = reader.picture(&key).await?.ok_or_else(|| {
                let name = escape_name(&profile.name);
                CommandError::failed(format!(
                    "nothing was saved, because {name} has no picture that can be shown"
                ))
            })?;
            replace_file(file, &bytes)?;
            picture = format!("saved in {}", file.display());
        }
        let text = format!(
            "{}\npicture: {picture}\nread marks: {}\n{AUDIENCE}",
            reader.people_with_profiles().await.full_name(&key, &profile.name),
            if profile.shares_read_marks { "on" } else { "off" }
        );
        let value = json!({
            "name": profile.name,
            "key": key.to_hex(),
            "display_name": profile.display_name,
            "has_picture": profile.has_picture,
            "read_marks": profile.shares_read_marks,
        });
        Ok(CommandOutput::new(value, text))
    }

    fn change(&self) -> Result<ProfileChange, CommandError> {
        let mut change = ProfileChange::default();
        if let Some(name) = self.display_name.as_deref().or(self.remove_display_name.then_some("")) {
            change = change.display_name(name);
        }
        if let Some(path) = &self.picture {
            change = change.picture(read_picture(path)?);
        }
        if self.remove_picture {
            change = change.picture([]);
        }
        if let Some(switch) = self.read_marks {
            change = change.share_read_marks(switch == Switch::On);
        }
        Ok(change)
    }
}

fn read_picture(path: &Path) -> Result<Vec<u8>, CommandError> {
    let mut bytes = Vec::new();
    File::open(path).and_then(|file| file.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes)).map_err(
        |error| CommandError::usage(format!("cannot read {}: {error}. Check the path", path.display())),
    )?;
    match bytes.len() as u64 {
        // No bytes would remove the picture.
        0 => Err(CommandError::usage(format!("{} is empty. Choose a picture", path.display()))),
        1..=FILE_BYTES_MAX => Ok(bytes),
        _ => Err(picture_too_large().into()),
    }
}
