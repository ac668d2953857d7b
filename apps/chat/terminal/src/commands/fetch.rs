//! `outvote chat fetch`: downloads the file or picture attached to a message.

use super::messages::MessageArgs;
use crate::context::CommandContext;
use crate::error::CommandError;
use crate::output::CommandOutput;
use clap::Args;
use outvote_chat::Content;
use outvote_chat::terminal::escape_name;
use outvote_operator::unstable::console::claim_stdout;
use outvote_text::is_unseen;
use outvote_util::os;
use serde_json::json;
use std::path::{Path, PathBuf};

/// How many numbered alternatives to try when a file's name is already taken.
const NAMES_TRIED: u32 = 1000;
/// The maximum lengths in bytes of a saved file's stem and extension.
const STEM_BYTES_MAX: usize = 200;
const ENDING_BYTES_MAX: usize = 20;

/// Downloads the file or picture attached to a message.
///
/// The download is verified against the hash in the message.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat fetch lobby 12 -o cat.jpg")]
pub(crate) struct Fetch {
    #[command(flatten)]
    of: MessageArgs,
    /// The path to write. `-` is standard output. Defaults to the file's own name, in the current
    /// directory.
    #[arg(short = 'o', long = "to", value_name = "FILE")]
    to: Option<PathBuf>,
}

impl Fetch {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let MessageArgs { room, message } = self.of;
        let reader = context.reader().await?;
        let room = context.resolve_room(&room).await?;
        let entry = reader.entry(&room, message).await?;
        let file = match Content::read(&entry.content).filter(|_| !entry.hidden) {
            Some(Content::File(file)) => file,
            Some(Content::Blob(file)) => file.as_attachment(),
            _ if entry.hidden => {
                return Err(CommandError::usage(format!(
                    "message {message} was deleted, with any attachment"
                )));
            }
            _ => {
                return Err(CommandError::usage(format!(
                    "message {message} has no attachment. Run `outvote chat history` to see which messages have one"
                )));
            }
        };
        let path = self.to.unwrap_or_else(|| free_name(&file.name));
        let path = if path == Path::new("-") { "/dev/stdout".into() } else { path };
        let progress = context.transfer_progress();
        let digest = match claim_stdout(&path) {
            Some(stdout) => reader.write_file(&room, &entry, &stdout, &path, progress).await?,
            None => reader.save_file(&room, &entry, &path, progress).await?,
        };
        let shown = path.display();
        let value = json!({"path": path.to_string_lossy(), "size": file.size, "file": digest.to_hex()});
        Ok(CommandOutput::new(
            value,
            format!("saved {} from {} as {shown}", escape_name(&file.name), escape_name(&entry.author)),
        ))
    }
}

/// Turns an untrusted file name into a safe path in the current directory. The result cannot escape
/// the directory or be a hidden file or a device, and gets a number if the name is taken.
pub(super) fn free_name(name: &str) -> PathBuf {
    let (stem, ending) = safe_name(name);
    let stem = if os::is_reserved_name(&stem) { format!("_{stem}") } else { stem };
    let own = PathBuf::from(format!("{stem}{ending}"));
    let others = (2..NAMES_TRIED).map(|number| PathBuf::from(format!("{stem}-{number}{ending}")));
    std::iter::once(own.clone()).chain(others).find(|path| !path.exists()).unwrap_or(own)
}

/// Returns the stem and the ending of an untrusted file name, with only harmless characters.
pub(super) fn safe_name(name: &str) -> (String, String) {
    let previous = std::iter::once(' ').chain(name.chars());
    let name: String = previous.zip(name.chars()).map(harmless).collect();
    let name = name.trim_start_matches(['.', '-', ' ']).trim_end();
    let name = if name.is_empty() { "file" } else { name };
    let path = Path::new(name);
    let (stem, ending) = match (path.file_stem(), path.extension()) {
        (Some(stem), Some(ending)) => (stem.to_string_lossy(), format!(".{}", ending.to_string_lossy())),
        _ => (name.into(), String::new()),
    };
    // File systems limit names in bytes. The extension is truncated separately, because it
    // determines which program opens the file.
    let ending = &ending[..ending.floor_char_boundary(ENDING_BYTES_MAX)];
    let stem = &stem[..stem.floor_char_boundary(STEM_BYTES_MAX)];
    (stem.into(), ending.into())
}

/// Replaces a character that shells treat specially, or that could disguise a file's name.
fn harmless((previous, character): (char, char)) -> char {
    let is_kept = match character {
        _ if character.is_ascii() => character.is_ascii_alphanumeric() || "._-+ ()".contains(character),
        // Persian, Indic scripts and emoji are spelled with joiners and variation selectors.
        '\u{200c}' | '\u{200d}' | '\u{fe0f}' => !previous.is_ascii() && previous != character,
        _ => !is_unseen(character),
    };
    if is_kept { character } else { '_' }
}
