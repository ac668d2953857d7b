//! Uploads files and pictures in pieces, which the replicas order like messages.

use crate::answers::misfit;
use crate::picture;
use crate::say;
use crate::sealing::Device;
use crate::speaker::Speaker;
use imagesize::{Compression, ImageType};
use outvote_chat::sealed::{FileKey, MAX_SEALED_FILE_BYTES};
use outvote_chat::terminal::escape_name;
use outvote_chat::view::file_name;
use outvote_chat::{
    Attachment, ChatAnswer, ChatOperation, Content, MAX_FILE_BYTES, PIECE_BYTES, is_shown_as_picture,
};
use outvote_command::failure::Failure;
use outvote_command::output::note;
use outvote_crypto::shell::shell_word;
use outvote_types::{Blob, Digest};
use std::fs::File;
use std::io::{self, IsTerminal as _, Read as _};
use std::path::Path;

/// Uploads a file to a room, and returns the operation that posts it as a message.
pub(super) async fn store(
    speaker: &Speaker,
    room: &str,
    (mut attachment, mut bytes): (Attachment, Vec<u8>),
) -> Result<ChatOperation, Failure> {
    let key = is_to_be_sealed(speaker, room).await?.then(FileKey::generate);
    if let Some(key) = key {
        bytes = sealed(&key, &mut attachment, &bytes)?;
    }
    let (file, size) = (attachment.file, u32::try_from(bytes.len()).unwrap_or(u32::MAX));
    let pieces: Vec<&[u8]> = bytes.chunks(PIECE_BYTES).collect();
    let mut next = 0;
    // Allow one extra iteration, because the first response may say that an earlier attempt already
    // stored some pieces.
    for _ in 0..=pieces.len() {
        let Some(piece) = pieces.get(usize::from(next)) else { break };
        let data = Blob::new(piece.to_vec()).unwrap_or_default();
        let operation = ChatOperation::PutPiece { room: room.into(), file, size, number: next, data };
        next = match speaker.act(&operation).await {
            Ok((ChatAnswer::PieceStored { next, .. }, _)) => next,
            Ok(_) => return Err(misfit()),
            Err(failure) if failure.is_pending() => {
                return Err(Failure::pending(format!(
                    "{} is not sent: there is no agreement at the moment. Run the same command again{}",
                    attachment.name,
                    if key.is_some() { "" } else { ", and it goes on where it stopped" }
                )));
            }
            Err(failure) => return Err(failure),
        };
    }
    let content = Content::File(attachment.clone());
    let said = key.map_or_else(|| content.encode(), |key| key.content(attachment));
    say::posting_as(speaker, room.into(), &content, said).await
}

/// Returns true if the room is encrypted. No piece may be uploaded before this is known.
async fn is_to_be_sealed(speaker: &Speaker, room: &str) -> Result<bool, Failure> {
    let keyring = speaker.own_keyring()?;
    if keyring.is_public(room) || keyring.is_sealed(room) {
        return Ok(keyring.is_sealed(room));
    }
    let device = Device::speaking(speaker).await?;
    if speaker.is_unplaced(room) && device.find_room(room).await?.is_some_and(|found| found != room) {
        return Err(Failure::failed("the replicas were slow to say which room that is: send the file again"));
    }
    device.takes_sealed(room).await
}

/// Encrypts a file for an encrypted room, and sets the attachment's digest to that of the
/// ciphertext.
pub(super) fn sealed(key: &FileKey, about: &mut Attachment, bytes: &[u8]) -> Result<Vec<u8>, Failure> {
    let stored = key.seal(bytes).ok_or_else(|| {
        let name = escape_name(&about.name);
        Failure::usage(format!(
            "{name} is a few bytes too large for a sealed room, which takes {MAX_SEALED_FILE_BYTES}"
        ))
    })?;
    about.file = Digest::of(&stored);
    Ok(stored)
}

/// Reads a file, and rejects it if it is empty or too large.
fn read(path: &Path) -> Result<Vec<u8>, Failure> {
    let (shown, most) = (path.display(), u64::from(MAX_FILE_BYTES));
    let cannot = |error: io::Error| Failure::usage(format!("cannot read {shown}: {error}: check the path"));
    let mut bytes = Vec::new();
    File::open(path).and_then(|file| file.take(most + 1).read_to_end(&mut bytes)).map_err(cannot)?;
    match bytes.len() as u64 {
        0 => Err(Failure::usage(format!("{shown} is empty, so there is nothing to send"))),
        length if length > most => Err(Failure::usage(format!(
            "{shown} is larger than 1 MiB, and a chat takes no more: make it smaller first (a picture with `magick {shown} -resize \
             1600x1600 small.jpg`)"
        ))),
        _ => Ok(bytes),
    }
}

/// Reads a file for sending, and returns its attachment description and bytes. A picture's metadata
/// is removed unless `is_original` is set.
pub(super) fn prepare(
    path: &Path,
    text: String,
    is_original: bool,
) -> Result<(Attachment, Vec<u8>), Failure> {
    let mut bytes = read(path)?;
    let picture = picture::without_notes(&bytes);
    let is_on_its_side = picture.as_ref().is_some_and(|picture| picture.is_on_its_side);
    match picture {
        _ if is_original => {}
        Some(picture) => bytes = picture.bytes,
        None if picture::may_tell_a_place(&bytes) => warn(path)?,
        None => {}
    }
    let media = media_of(path, &bytes);
    let size = imagesize::blob_size(&bytes).ok().filter(|_| is_shown_as_picture(&media));
    let sides = size.map_or([0; 2], |size| {
        if is_on_its_side { [size.height, size.width] } else { [size.width, size.height] }
    });
    let [width, height] = sides.map(|side| u16::try_from(side).unwrap_or(u16::MAX));
    let name = file_name(&path.file_name().unwrap_or(path.as_os_str()).to_string_lossy(), &media);
    let (file, size) = (Digest::of(&bytes), u32::try_from(bytes.len()).unwrap_or(u32::MAX));
    Ok((Attachment { file, size, name, media, width, height, text, reply: None, said: None }, bytes))
}

/// Handles a file whose location metadata cannot be removed. In a terminal this is an error, so
/// that the user can reconsider. A script gets a warning and continues.
fn warn(path: &Path) -> Result<(), Failure> {
    let what = format!(
        "{} may tell the place where it was taken, and this program cannot take that out",
        path.display()
    );
    if !io::stdin().is_terminal() {
        note(&format!("{what}: it goes as it is"));
        return Ok(());
    }
    Err(Failure::usage(format!(
        "{what}, so it was not sent. Make a JPEG of it (`magick {} photo.jpg`), or send it as it is with `outvote chat send ROOM --original PATH`",
        shell_word(path)
    )))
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
