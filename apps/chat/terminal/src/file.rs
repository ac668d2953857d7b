//! Files and pictures as they are sent: in pieces that replicas order like messages.

use crate::answers::misfit;
use crate::say;
use crate::speaker::Speaker;
use outvote_chat::{
    Attachment, ChatAnswer, ChatOperation, Content, MAX_FILE_BYTES, PIECE_BYTES, is_shown_as_picture,
};
use outvote_command::failure::Failure;
use outvote_command::output::note;
use outvote_types::{Blob, Digest};
use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;

/// Characters of a file's name that are sent at most, as by the page.
const NAME_CHARACTERS: usize = 80;
/// How the notes begin that a camera leaves in a picture, and where they stand at the latest.
const CAMERA_NOTES: [&[u8]; 3] = [b"Exif\0\0", b"eXIf", b"EXIF"];
const CAMERA_NOTES_WITHIN: usize = 1 << 16;

/// Stores a file beside a room, and gives the operation that shows it there.
pub(super) async fn store(
    speaker: &Speaker,
    room: &str,
    path: &Path,
    text: String,
) -> Result<ChatOperation, Failure> {
    let bytes = read(path)?;
    let attachment = describe(path, &bytes, text);
    let (file, size) = (attachment.file, attachment.size);
    let pieces: Vec<&[u8]> = bytes.chunks(PIECE_BYTES).collect();
    let mut next = 0;
    // The first answer may be that some are there already, from an earlier attempt.
    for _ in 0..=pieces.len() {
        let Some(piece) = pieces.get(usize::from(next)) else { break };
        let data = Blob::new(piece.to_vec()).unwrap_or_default();
        let operation = ChatOperation::PutPiece { room: room.into(), file, size, number: next, data };
        next = match speaker.act(&operation).await {
            Ok((ChatAnswer::PieceStored { next, .. }, _)) => next,
            Ok(_) => return Err(misfit()),
            Err(failure) if failure.is_pending() => {
                return Err(Failure::pending(format!(
                    "{} is not sent: there is no agreement at the moment. Run the same command again, and it goes on where it stopped",
                    path.display()
                )));
            }
            Err(failure) => return Err(failure),
        };
    }
    say::posting(speaker, room.into(), &Content::File(attachment)).await
}

/// The bytes, if they are a file that can be sent.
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

fn describe(path: &Path, bytes: &[u8], text: String) -> Attachment {
    let name = path.file_name().unwrap_or(path.as_os_str()).to_string_lossy();
    let media = mime_guess::from_path(path).first_or_octet_stream().essence_str().to_string();
    let (mut width, mut height) = (0, 0);
    if is_shown_as_picture(&media)
        && let Ok(size) = imagesize::blob_size(bytes)
    {
        [width, height] = [size.width, size.height].map(|side| u16::try_from(side).unwrap_or(u16::MAX));
        let beginning = &bytes[..bytes.len().min(CAMERA_NOTES_WITHIN)];
        if CAMERA_NOTES.iter().any(|mark| beginning.windows(mark.len()).any(|part| part == *mark)) {
            note(&format!(
                "{name} goes as it is, with what the camera wrote into it: that may be the place where it was taken"
            ));
        }
    }
    Attachment {
        file: Digest::of(bytes),
        size: u32::try_from(bytes.len()).unwrap_or(u32::MAX),
        name: name.chars().take(NAME_CHARACTERS).collect(),
        media,
        width,
        height,
        text,
        reply: None,
        said: None,
    }
}
