//! `outvote chat export`: a room as a folder.

use crate::fetch::{bytes_of, free_name};
use crate::reader::Reader;
use crate::shown;
use crate::speaker::Speaker;
use crate::told::{Told, counted};
use crate::transcript::Transcript;
use clap::Args;
use outvote_chat::view::Timeline;
use outvote_chat::{EntryView, MAX_PAGE};
use outvote_command::failure::Failure;
use outvote_command::files;
use outvote_command::output::note;
use outvote_types::Digest;
use serde_json::json;
use std::fs;
use std::path::{Path, PathBuf};

/// Writes a room into a folder, which `import` reads.
///
/// It holds what people read (`messages.txt`), what programs do (`messages.json`), and the room's
/// files.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat export garden -o garden --receipts")]
pub(super) struct Export {
    /// Which room, or @NAME for your direct room with somebody.
    room: String,
    /// The folder, which must not be there yet; called as the room unless told otherwise.
    #[arg(short = 'o', long = "to", value_name = "FOLDER")]
    to: Option<PathBuf>,
    /// Adds the receipt of each message: proofs for anybody that it stands where it stands.
    #[arg(long)]
    receipts: bool,
}

impl Export {
    pub(super) async fn run(self, speaker: &Speaker) -> Result<Told, Failure> {
        let (reader, room) = (speaker.reader().await?, speaker.room(&self.room).await?);
        let folder = self.to.unwrap_or_else(|| free_name(&self.room));
        if folder.exists() {
            let shown = folder.display();
            return Err(Failure::usage(format!("{shown} is there already: name another folder with -o")));
        }
        let stored = all_stored(&reader, &room).await?;
        let entries = reader.open(&room, stored.clone()).await?;
        let mut timeline = Timeline::default();
        entries.iter().cloned().for_each(|entry| timeline.take(entry));
        let messages = shown::messages(&timeline, &room, u64::MAX);
        let mut transcript = Transcript::for_a_file();
        let lines: Vec<String> = timeline.items().map(|item| transcript.tell(&item)).collect();
        files::create_private_folder(&folder)?;
        write(&folder.join("messages.txt"), format!("{}\n", lines.join("\n")).as_bytes())?;
        let mut json = json!({"messages": messages});
        speaker.names().in_json(&mut json);
        for (place, message) in messages.iter().enumerate() {
            let Ok(at) = entries.binary_search_by_key(&message.index, |entry| entry.index) else { continue };
            if let Some(secret) = reader.secret(&room, &stored[at]) {
                json["messages"][place]["secret"] = hex::encode(secret.0).into();
            }
            let Some(file) = &message.file else { continue };
            match bytes_of(&reader, &room, &entries[at], file).await {
                Ok(bytes) => {
                    // The message of a sealed file has the digest of what replicas store.
                    let digest = Digest::of(&bytes).to_hex();
                    files::create_private_folder(&folder.join("files"))?;
                    write(&folder.join("files").join(&digest), &bytes)?;
                    json["messages"][place]["file"]["file"] = digest.into();
                }
                Err(why) => note(&format!("the file of message {} is left out: {why}", message.index)),
            }
        }
        write(&folder.join("messages.json"), format!("{json:#}").as_bytes())?;
        let (mut receipts, mut earlier) = (0, 0);
        if self.receipts {
            files::create_private_folder(&folder.join("receipts"))?;
            for (entry, stored) in
                entries.iter().zip(&stored).filter(|(entry, _)| entry.is_message() && !entry.hidden)
            {
                let said = stored.payloads(&room);
                let Some(block) = reader.block(entry.sequence) else {
                    earlier += 1;
                    continue;
                };
                let receipt = reader.client.receipt_of(block, entry.position, said).await?;
                let path = folder.join(format!("receipts/{}.json", entry.index));
                write(&path, receipt.to_json().as_bytes())?;
                receipts += 1;
            }
        }
        if earlier > 0 {
            let earlier = counted(earlier, "message");
            note(&format!("{earlier} without a receipt here: the committee before this one agreed on them"));
        }
        let count = messages.len();
        let value = json!({"folder": folder.to_string_lossy(), "messages": count, "receipts": receipts});
        Ok(Told::new(value, format!("{} in {}", counted(count as u64, "message"), folder.display())))
    }
}

/// A plain file: nothing depends on it, so it is not flushed.
fn write(path: &Path, content: &[u8]) -> Result<(), Failure> {
    fs::write(path, content).map_err(|error| files::cannot("write", path, &error))
}

/// All entries of a room, oldest first.
pub(super) async fn all(reader: &Reader, room: &str) -> Result<Vec<EntryView>, Failure> {
    reader.open(room, all_stored(reader, room).await?).await
}

async fn all_stored(reader: &Reader, room: &str) -> Result<Vec<EntryView>, Failure> {
    // The place before the first entry is the largest number.
    let (mut found, mut after) = (Vec::new(), u64::MAX);
    loop {
        let (entries, ..) = reader.stored_entries(room, (None, Some(after)), MAX_PAGE).await?;
        let Some(last) = entries.last() else { return Ok(found) };
        after = last.index;
        found.extend(entries);
    }
}
