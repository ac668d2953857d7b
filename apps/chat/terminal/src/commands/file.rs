//! Opens a file or picture for sending, and warns the user about its contents.

use super::outgoing_file::{FileWarning, OutgoingFile, Source};
use crate::error::CommandError;
use outvote_chat::Attachment;
use outvote_crypto::shell::shell_word;
use outvote_operator::common::output::note;
use std::io::{self, IsTerminal as _};
use std::path::Path;

/// Opens a file for sending, and returns its description and its bytes. A picture's metadata and a
/// video's location are removed unless `is_original` is set.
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
        Some(FileWarning::LocationRemains) => report_location(path)?,
    }
    Ok((Attachment { text, ..file.attachment }, file.source))
}

/// In a terminal, a location that cannot be removed is an error, so that the user can reconsider. A
/// script gets a warning and continues.
fn report_location(path: &Path) -> Result<(), CommandError> {
    let description = format!(
        "{} may contain the location where it was taken, which this program cannot remove",
        path.display()
    );
    if !io::stdin().is_terminal() {
        note(&format!("{description}. It is sent unchanged"));
        return Ok(());
    }
    Err(CommandError::usage(format!(
        "{description}, so it was not sent. Convert a picture to JPEG (`magick {} photo.jpg`), or send the file \
         unchanged with `outvote chat send ROOM --original PATH`",
        shell_word(path)
    )))
}
