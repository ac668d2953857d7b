//! The text of a message, from an argument or from standard input.

use crate::error::CommandError;
use outvote_chat::MAX_TEXT_BYTES;
use outvote_operator::unstable::console::{END_OF_INPUT, note};
use outvote_util::fs::text_file;
use std::io;
use std::io::{IsTerminal as _, Read as _};

/// The argument that selects standard input.
const STDIN: &str = "-";
/// The limit on bytes read from standard input, which may be endless.
const INPUT_MAX: u64 = 1 << 20;

/// Returns the message text from this argument, or from standard input for `-`. CRLF line endings
/// become LF.
pub(super) fn read(argument: &str) -> Result<String, CommandError> {
    let text = if argument == STDIN { from_stdin()? } else { argument.into() };
    let text = text.replace("\r\n", "\n");
    if text.len() > MAX_TEXT_BYTES { Err(too_long(&text.len().to_string())) } else { Ok(text) }
}

fn too_long(bytes: &str) -> CommandError {
    CommandError::usage(format!(
        "the text has {bytes} bytes, but a message is limited to {MAX_TEXT_BYTES}. Send it in parts"
    ))
}

/// Reads all of standard input, without trailing line breaks.
fn from_stdin() -> Result<String, CommandError> {
    let input = io::stdin();
    if input.is_terminal() {
        note(&format!("type your message, then press {END_OF_INPUT} at the beginning of a line to send it"));
    }
    let mut bytes = Vec::new();
    input
        .take(INPUT_MAX)
        .read_to_end(&mut bytes)
        .map_err(|error| CommandError::failed(format!("cannot read standard input: {error}")))?;
    if bytes.len() as u64 == INPUT_MAX {
        return Err(too_long(&format!("{INPUT_MAX} or more")));
    }
    let text = text_file::decode(&bytes).map_err(|error| {
        CommandError::usage(format!(
            "cannot read standard input: {error}, so nothing was sent. Convert it first, for example with `iconv`"
        ))
    })?;
    let text = text.trim_end_matches('\n');
    if text.is_empty() {
        return Err(CommandError::usage("standard input was empty, so nothing was sent"));
    }
    Ok(text.into())
}
