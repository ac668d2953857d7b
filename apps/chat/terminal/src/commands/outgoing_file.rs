//! Reads a file for sending, and removes the metadata that could reveal a location.

use super::{gif, matroska, picture, video};
use imagesize::{Compression, ImageType};
use outvote::Digest;
use outvote_chat::view::file_name;
use outvote_chat::{Attachment, MAX_BLOB_FILE_BYTES, is_shown_as_picture};
use outvote_chat_client::picture::strip_metadata;
use std::fs::File;
use std::io::{self, Cursor, Read, Seek};
use std::path::Path;

/// The number of bytes from which a file's format is detected.
const HEAD_BYTES: usize = 4096;
/// The number of bytes in which a picture's width and height are sought. A damaged picture can have
/// millions of parts before them.
const HEADERS_BYTES_MAX: usize = 2 << 20;

/// The bytes to send, which are on disk or in memory.
pub trait Source: Read + Seek + Send {}

impl<T: Read + Seek + Send> Source for T {}

/// A fact about a file that its sender should know.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileWarning {
    /// The picture also contained this, such as a video, which is not sent.
    AppendixRemoved(&'static str),
    /// The file is a picture or a video that cannot be checked, so it may contain a location.
    LocationRemains,
}

/// A file that is ready to be sent.
pub struct OutgoingFile {
    /// The file's description, without its digest, its size and the message's text.
    pub attachment: Attachment,
    /// The bytes to send.
    pub source: Box<dyn Source>,
    /// The warning for the sender, if there is one.
    pub warning: Option<FileWarning>,
}

fn cannot_read(path: &Path, error: &io::Error) -> String {
    format!("cannot read {}: {error}. Check the path", path.display())
}

/// Opens a file, and rejects it if it is too large. Returns the file's first bytes and the open
/// file, or all its bytes if it has to be measured or edited, or is a pipe, which cannot be read
/// twice.
fn open(path: &Path, is_original: bool) -> Result<(Vec<u8>, Option<File>), String> {
    let cannot = |error| cannot_read(path, &error);
    let most = u64::from(MAX_BLOB_FILE_BYTES);
    let too_large = || {
        format!(
            "{} is larger than 100 MiB, which is the limit for attachments. Compress or split it first",
            path.display()
        )
    };
    let file = File::open(path).map_err(cannot)?;
    let mut bytes = Vec::new();
    let metadata = file.metadata().map_err(cannot)?;
    if metadata.len() > most {
        return Err(too_large());
    }
    // A pipe or a device reports no size, so the read has a limit too.
    let mut limited = file.take(most + 1);
    limited.by_ref().take(HEAD_BYTES as u64).read_to_end(&mut bytes).map_err(cannot)?;
    let is_video = picture::has_boxes(&bytes) || bytes.starts_with(matroska::SIGNATURE);
    let is_needed = imagesize::image_type(&bytes).is_ok() || is_video && !is_original;
    if metadata.is_file() && metadata.len() > HEAD_BYTES as u64 && !is_needed {
        return Ok((bytes, Some(limited.into_inner())));
    }
    limited.read_to_end(&mut bytes).map_err(cannot)?;
    if limited.limit() == 0 { Err(too_large()) } else { Ok((bytes, None)) }
}

impl OutgoingFile {
    /// Opens a file for sending. A picture's metadata and a video's location are removed unless
    /// `is_original` is set.
    ///
    /// # Errors
    /// Returns a message for the user if the file cannot be read or is too large.
    pub fn open(path: &Path, is_original: bool) -> Result<Self, String> {
        let (mut bytes, file) = open(path, is_original)?;
        let picture = strip_metadata(&bytes);
        let is_on_its_side = picture.as_ref().is_some_and(|picture| picture.is_on_its_side);
        let mut warning = None;
        match picture {
            _ if is_original => {}
            Some(picture) => {
                warning = picture.appendix.map(FileWarning::AppendixRemoved);
                bytes = picture.bytes;
            }
            None if picture::is_picture_or_video(path, &bytes[..bytes.len().min(HEAD_BYTES)]) => {
                warning = remove_location(&mut bytes).is_none().then_some(FileWarning::LocationRemains);
            }
            None => {}
        }
        let attachment = describe(path, &bytes, is_on_its_side);
        let source: Box<dyn Source> = match file {
            Some(file) => Box::new(file),
            None => Box::new(Cursor::new(bytes)),
        };
        Ok(Self { attachment, source, warning })
    }
}

/// Cleans a video or a GIF. Returns `None` if the file has another format, or cannot be checked.
fn remove_location(bytes: &mut Vec<u8>) -> Option<()> {
    if picture::has_boxes(bytes) {
        video::remove_tags(bytes)
    } else if bytes.starts_with(matroska::SIGNATURE) {
        matroska::remove_tags(bytes)
    } else {
        *bytes = gif::without_metadata(bytes)?;
        Some(())
    }
}

fn describe(path: &Path, bytes: &[u8], is_on_its_side: bool) -> Attachment {
    let media = media_of(path, bytes);
    let headers = &bytes[..bytes.len().min(HEADERS_BYTES_MAX)];
    let size = imagesize::blob_size(headers).ok().filter(|_| is_shown_as_picture(&media));
    let sides = size.map_or([0; 2], |size| {
        if is_on_its_side { [size.height, size.width] } else { [size.width, size.height] }
    });
    let [width, height] = sides.map(|side| u16::try_from(side).unwrap_or(u16::MAX));
    let name = file_name(&path.file_name().unwrap_or(path.as_os_str()).to_string_lossy(), &media);
    Attachment {
        // `send_file` fills in the digest and the size.
        file: Digest::ZERO,
        size: 0,
        name,
        media,
        width,
        height,
        text: String::new(),
        reply: None,
        original_time: None,
    }
}

/// Returns the media type, detected from the contents for pictures and from the file name
/// otherwise.
fn media_of(path: &Path, bytes: &[u8]) -> String {
    let named = mime_guess::from_path(path).first_or_octet_stream();
    let media = match imagesize::image_type(bytes) {
        Ok(ImageType::Jpeg) => "image/jpeg",
        Ok(ImageType::Png) => "image/png",
        Ok(ImageType::Gif) => "image/gif",
        Ok(ImageType::Webp) => "image/webp",
        Ok(ImageType::Heif(Compression::Av1)) => "image/avif",
        Ok(ImageType::Heif(Compression::Hevc)) => "image/heic",
        // The name claims an image format that the contents do not match, so clients would show a
        // broken image.
        _ if is_shown_as_picture(named.essence_str()) => "application/octet-stream",
        _ => named.essence_str(),
    };
    media.into()
}
