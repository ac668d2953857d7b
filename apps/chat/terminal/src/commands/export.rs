//! `outvote chat export`: saves a room's messages and files in a directory.

use super::fetch::{free_name, safe_name};
use super::history::unconfirmed_items;
use crate::context::CommandContext;
use crate::display::{DisplayedMessage, ShownItem, Transcript};
use crate::error::CommandError;
use crate::old_receipts::OldReceipts;
use crate::output::{CommandOutput, counted};
use clap::Args;
use outvote_chat::view::file_name;
use outvote_chat::{Access, ChatAnswer, ChatQuestion, EntryView};
use outvote_chat_client::ErrorKind;
use outvote_chat_client::rooms::{Page, Pages};
use outvote_chat_client::session::Reader;
use outvote_operator::unstable::console::{bar, note};
use outvote_sdk::unstable::directory::files;
use outvote_util::os;
use serde_json::{Value, json};
use std::fs;
use std::fs::File;
use std::io::{BufWriter, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Saves a room in a folder that `chat import` can read.
///
/// The folder contains the messages as text (`messages.txt`) and as JSON (`messages.json`), and the
/// room's files. It is not encrypted.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat export garden -o garden --receipts")]
pub(crate) struct Export {
    /// The room, or @NAME for your direct messages with that person.
    room: String,
    /// The directory to create, which must not exist yet. Defaults to the room's name.
    #[arg(short = 'o', long = "to", value_name = "FOLDER")]
    to: Option<PathBuf>,
    /// Also saves each message's receipt, which proves offline that the replicas committed the
    /// message.
    #[arg(long)]
    receipts: bool,
}

impl Export {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let reader = context.reader().await?;
        let room = context.resolve_room(&self.room).await?;
        let folder = self.to.unwrap_or_else(|| free_name(&self.room));
        if folder.exists() {
            let shown = folder.display();
            return Err(CommandError::usage(format!(
                "{shown} already exists. Choose another directory with -o"
            )));
        }
        let (answer, _) = reader.query(&ChatQuestion::Room { room: room.clone() }).await?;
        let is_public = matches!(answer, ChatAnswer::Room { room } if room.access == Access::Public);
        let mut pages = Pages::latest(&reader, &room, None, u64::MAX).await?;
        let access = if is_public && !context.is_encrypted(&room) { "public" } else { "invite-only" };
        files::create_private_dir(&folder)?;
        if self.receipts {
            files::create_private_dir(&folder.join("receipts"))?;
        }
        let mut text = Draft::create(&folder, "messages.txt")?;
        let mut json = Draft::create(&folder, "messages.json")?;
        json.append(&format!("{{\n  \"access\": \"{access}\",\n  \"messages\": ["))?;
        let mut transcript = Transcript::for_a_file();
        let progress = bar(0, "{pos} messages exported");
        let mut count = 0;
        let mut receipts = 0;
        let mut earlier = 0;
        let mut forgotten = 0;
        let mut edits_deleted = 0;
        let source = OldReceipts::new(&reader, &room);
        while let Some(Page { stored, entries, items, .. }) = pages.next().await? {
            let names = context.room_names();
            for item in items {
                let item = ShownItem::load(&reader, &room, item).await;
                text.append(&format!("{}\n", transcript.format_item(&item)))?;
                let Some(message) = DisplayedMessage::with_details(&room, item, transcript.people()) else {
                    continue;
                };
                let mut value = message.to_json(&names)?;
                let Ok(at) = entries.binary_search_by_key(&message.index, |entry| entry.index) else {
                    continue;
                };
                let proving = reader.proving_entry(&room, &stored[at], &entries[at]).await?;
                if let Some(secret) = proving.as_ref().and_then(|(stored, _)| reader.secret(&room, stored)) {
                    value["secret"] = hex::encode(secret.0).into();
                }
                save_attachment(&reader, &room, &folder, &message, &entries[at], &mut value).await?;
                let separator = if count == 0 { "" } else { "," };
                json.append(&format!("{separator}\n{value:#}").replace('\n', "\n    "))?;
                count += 1;
                if self.receipts && !entries[at].hidden {
                    let path = folder.join(format!("receipts/{}.json", message.index));
                    let Some((stored, entry)) = &proving else {
                        edits_deleted += 1;
                        continue;
                    };
                    if reader.block(stored.sequence).is_none() {
                        earlier += 1;
                    } else if save_receipt(&reader, &source, &room, &path, stored, entry).await? {
                        receipts += 1;
                    } else {
                        forgotten += 1;
                    }
                }
            }
            progress.set_position(count);
        }
        progress.finish_and_clear();
        // These may never be confirmed, so the JSON, which an import reads, leaves them out.
        for item in unconfirmed_items(context, &room).await {
            text.append(&format!("{}\n", transcript.format_item(&ShownItem { item, poll: None })))?;
        }
        json.append(if count == 0 { "]\n}" } else { "\n  ]\n}" })?;
        text.finish()?;
        json.finish()?;
        note_missing_receipts(earlier, "an earlier cluster committed them before the chat moved to this one");
        note_missing_receipts(forgotten, "the replicas no longer store blocks that old");
        note_missing_receipts(edits_deleted, "the edits that have their texts were deleted");
        let value = json!({"folder": folder.to_string_lossy(), "messages": count, "receipts": receipts});
        Ok(CommandOutput::new(value, format!("{} in {}", counted(count, "message"), folder.display())))
    }
}

/// Saves the message's file, if it has one, and records the file's digest and path in `value`.
async fn save_attachment(
    reader: &Reader,
    room: &str,
    folder: &Path,
    message: &DisplayedMessage,
    entry: &EntryView,
    value: &mut Value,
) -> Result<(), CommandError> {
    let Some(file) = &message.file else { return Ok(()) };
    // An export has the same format however its files were stored.
    if let Some(fields) = value.as_object_mut() {
        fields.remove("blob");
    }
    files::create_private_dir(&folder.join("files"))?;
    let (stem, ending) = safe_name(&file_name(&file.name, &file.media));
    let path = format!("files/{}-{stem}{ending}", message.index);
    match reader.save_file(room, entry, &folder.join(&path), Arc::new(|_, _| {})).await {
        Ok(digest) => {
            value["file"]["path"] = path.into();
            // The message may contain only the digest of the encrypted file.
            value["file"]["file"] = digest.to_hex().into();
        }
        Err(error) if error.kind() == ErrorKind::Storage => return Err(error.into()),
        Err(error) => note(&format!("the attachment of message {} was not exported: {error}", message.index)),
    }
    Ok(())
}

fn note_missing_receipts(count: u64, reason: &str) {
    if count > 0 {
        note(&format!("{} exported without a receipt, because {reason}", counted(count, "message")));
    }
}

/// Saves the receipt of a stored entry. Returns false if the replicas do not have its block.
async fn save_receipt(
    reader: &Reader,
    source: &OldReceipts,
    room: &str,
    path: &Path,
    stored: &EntryView,
    decrypted: &EntryView,
) -> Result<bool, CommandError> {
    let Some(block) = reader.block(stored.sequence) else { return Ok(false) };
    let payloads = reader.receipt_payloads(room, stored, decrypted).await?;
    let Some(receipt) = source.fetch(stored.index, block, stored.position, payloads).await? else {
        return Ok(false);
    };
    write(path, receipt.to_json().as_bytes())?;
    Ok(true)
}

/// Writes a file without syncing it, because nothing depends on it.
fn write(path: &Path, content: &[u8]) -> Result<(), CommandError> {
    fs::write(path, content).map_err(|error| files::cannot("write", path, &error).into())
}

/// A file that gets its name only when it is complete, so that an interrupted export cannot be
/// mistaken for the whole room.
struct Draft {
    writer: BufWriter<File>,
    path: PathBuf,
}

impl Draft {
    fn create(folder: &Path, name: &str) -> Result<Self, CommandError> {
        let path = folder.join(format!("{name}.incomplete"));
        let file = File::create(&path).map_err(|error| files::cannot("write", &path, &error))?;
        Ok(Self { writer: BufWriter::new(file), path })
    }

    fn append(&mut self, text: &str) -> Result<(), CommandError> {
        self.writer
            .write_all(text.as_bytes())
            .map_err(|error| files::cannot("write", &self.path, &error).into())
    }

    fn finish(mut self) -> Result<(), CommandError> {
        let renamed = self.writer.flush().and_then(|()| os::rename(&self.path, self.path.with_extension("")));
        renamed.map_err(|error| files::cannot("write", &self.path, &error).into())
    }
}
