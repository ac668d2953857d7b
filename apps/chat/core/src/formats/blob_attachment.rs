//! The message that describes a file stored as a blob (content kind 8).

use super::{Attachment, BlobLayout, FileKey};
use borsh::{BorshDeserialize, BorshSerialize, io};
use outvote_sdk::blobs::BlobId;
use outvote_sdk::protocol::WallTime;

/// The maximum size in bytes of a file that is stored as a blob.
pub const MAX_BLOB_FILE_BYTES: u32 = 100 * 1024 * 1024;
/// The maximum size in bytes of a file's preview picture.
const MAX_PREVIEW_BYTES: u32 = 1024 * 1024;
/// The maximum number of levels in a voice message's waveform.
const MAX_WAVEFORM_LEVELS: usize = 256;

/// The description of a file whose bytes are in a blob. Replicas check only the ID, and only in
/// unencrypted rooms, so the receiving client must treat every field as untrusted.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[non_exhaustive]
pub struct BlobAttachment {
    /// The blob that holds the preview, followed by the file.
    pub id: BlobId,
    /// The key of an encrypted blob.
    pub key: Option<FileKey>,
    /// The size of the preview picture in bytes, or 0 if there is none.
    pub preview_size: u32,
    /// The file's size in bytes.
    pub size: u32,
    /// The file's name.
    #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
    pub name: String,
    /// The file's media type, such as `video/mp4`.
    #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
    pub media: String,
    /// The width of a picture or video in pixels, or 0.
    pub width: u16,
    /// The height of a picture or video in pixels, or 0.
    pub height: u16,
    /// The duration of audio or video in milliseconds, or 0.
    pub duration_ms: u32,
    /// The loudness of a voice message over time. It is empty for other files. Decoding keeps only
    /// the first 256 levels.
    #[borsh(deserialize_with = "read_waveform")]
    pub waveform: Vec<u8>,
    /// The caption, which may be empty.
    #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
    pub text: String,
    /// The index of the message in this room to which this one replies.
    pub reply: Option<u64>,
    /// For an imported message, the time at which it was originally sent.
    pub original_time: Option<WallTime>,
}

/// Cuts a long waveform as the web app does. Rejecting it would change which messages replicas
/// accept.
fn read_waveform(reader: &mut impl io::Read) -> io::Result<Vec<u8>> {
    let mut levels = outvote_sdk::unstable::encoding::bytes(reader)?;
    levels.truncate(MAX_WAVEFORM_LEVELS);
    Ok(levels)
}

impl BlobAttachment {
    /// Describes an unencrypted file without a preview or a caption.
    #[must_use]
    pub const fn new(id: BlobId, size: u32, name: String, media: String) -> Self {
        Self {
            id,
            key: None,
            preview_size: 0,
            size,
            name,
            media,
            width: 0,
            height: 0,
            duration_ms: 0,
            waveform: Vec::new(),
            text: String::new(),
            reply: None,
            original_time: None,
        }
    }

    /// Returns the fields that all attachments have. The digest is that of the blob's manifest.
    #[must_use]
    pub fn as_attachment(&self) -> Attachment {
        let Self { id, size, name, media, width, height, text, reply, original_time, .. } = self.clone();
        Attachment { file: id.digest(), size, name, media, width, height, text, reply, original_time }
    }

    /// Returns the layout of the blob, or `None` if the file or its preview is too large.
    #[must_use]
    pub fn layout(&self) -> Option<BlobLayout> {
        let is_within_limits = self.size <= MAX_BLOB_FILE_BYTES && self.preview_size <= MAX_PREVIEW_BYTES;
        is_within_limits.then(|| BlobLayout::new(self.key, self.preview_size + self.size))
    }

    /// Returns a short description such as `file notes.pdf` or `voice message 0:07`. The name is
    /// not escaped.
    #[must_use]
    pub fn label(&self) -> String {
        if self.waveform.is_empty() {
            return format!("file {}", self.name);
        }
        let seconds = self.duration_ms.saturating_add(500) / 1000;
        format!("voice message {}:{:02}", seconds / 60, seconds % 60)
    }
}
