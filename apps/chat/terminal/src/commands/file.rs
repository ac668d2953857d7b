//! Opens a file or picture for sending, and warns the user about its contents.

use super::outgoing_file::{FileWarning, OutgoingFile, Source};
use crate::error::CommandError;
use outvote_chat::Attachment;
use outvote_operator::unstable::console::note;
use outvote_util::shell::shell_word;
use std::path::Path;

/// Opens a file for sending, and returns its description and its bytes. A picture's metadata and a
/// video's location are removed unless `is_original` is set. Fails if that is impossible.
pub(super) fn prepare(
    path: &Path,
    text: String,
    is_original: bool,
) -> Result<(Attachment, Box<dyn Source>), CommandError> {
    let file = OutgoingFile::open(path, is_original).map_err(CommandError::usage)?;
    match file.warning {
        None => {}
        Some(FileWarning::AppendixRemoved(appendix)) => note(&format!(
            "{} also contains {appendix}, which is not sent because it may reveal the location. To send the \
             whole file, use `outvote chat send ROOM --original PATH`",
            path.display()
        )),
        Some(FileWarning::LocationRemains) => return Err(location_error(path)),
    }
    Ok((Attachment { text, ..file.attachment }, file.source))
}

fn location_error(path: &Path) -> CommandError {
    let word = shell_word(path);
    CommandError::usage(format!(
        "{} may contain the location where it was taken, and this program cannot check that, so it was not \
         sent. Convert a picture with `magick {word} photo.jpg` or a video with `ffmpeg -i {word} -map_chapters -1 \
         -sn video.mp4`, or send the file unchanged with `outvote chat send ROOM --original PATH`",
        path.display()
    ))
}
