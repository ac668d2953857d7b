//! Reads codes and confirmations from standard input, up to a limit.

use crate::error::CommandError;
use crate::mix_ups;
use outvote_chat::devices::RecoveryCode;
use outvote_operator::unstable::console::{END_OF_INPUT, note};
use outvote_util::fs::text_file;
use std::io::{BufRead as _, IsTerminal as _, Read as _, stdin};
use tokio::task::spawn_blocking;

/// The most input that is read for one code or confirmation.
const LIMIT_KIB: usize = 64;
const LIMIT_BYTES: usize = LIMIT_KIB * 1024;

/// Reads one line, in lower case and without white space. It is empty at the end of the input.
pub(super) async fn reply() -> String {
    let read = spawn_blocking(|| {
        let mut line = Vec::new();
        stdin().lock().take(LIMIT_BYTES as u64).read_until(b'\n', &mut line).map(|_| line)
    });
    let line = read.await.ok().and_then(Result::ok).unwrap_or_default();
    // In UTF-16, the read may have ended between the two bytes of the line feed.
    decoded(&line)
        .trim_end_matches(char::REPLACEMENT_CHARACTER)
        .to_lowercase()
        .replace(char::is_whitespace, "")
}

/// Decodes the input so far, which may end inside a character.
fn decoded(bytes: &[u8]) -> String {
    text_file::decode_lossy(bytes).0
}

/// Reads until the input contains a recovery code. Returns `None` if the input ends without one.
pub(super) async fn recovery_code() -> Result<Option<RecoveryCode>, CommandError> {
    spawn_blocking(read_recovery_code).await.map_err(cannot_read)?
}

fn read_recovery_code() -> Result<Option<RecoveryCode>, CommandError> {
    let mut input = stdin().lock();
    let mut text = Vec::new();
    let is_typed = input.is_terminal();
    let mut is_hinted = false;
    if is_typed {
        note("Type or paste your recovery code:");
    }
    while text.len() <= LIMIT_BYTES {
        let chunk = input.fill_buf().map_err(cannot_read)?.to_vec();
        if chunk.is_empty() {
            let text = text_file::decode(&text).map_err(|error| {
                cannot_read(format!("{error}. Save the code in the encoding UTF-8, or type it"))
            })?;
            let mix_up = mix_ups::explain(mix_ups::RECOVERY_CODE, &text);
            return mix_up.map_or(Ok(None), |message| Err(CommandError::usage(message)));
        }
        input.consume(chunk.len());
        text.extend_from_slice(&chunk);
        let parse = |bytes: &[u8]| RecoveryCode::parse(&decoded(bytes));
        // At a terminal a chunk is a line, which may be a second attempt.
        if let Some(code) = parse(&text).or_else(|| is_typed.then(|| parse(&chunk))?) {
            return Ok(Some(code));
        }
        // A line as short as a pairing code may be the start of a recovery code.
        if is_typed
            && chunk.len() > 32
            && let Some(message) = mix_ups::explain(mix_ups::RECOVERY_CODE, &decoded(&chunk))
        {
            return Err(CommandError::usage(message));
        }
        // A pasted code arrives in short lines, which need no comment.
        let is_short = (1..=8).contains(&chunk.trim_ascii().len());
        let is_overdue = !is_hinted && text.iter().filter(|byte| byte.is_ascii_alphanumeric()).count() >= 28;
        if is_typed && (!is_short || is_overdue) {
            note(&format!(
                "That is not a complete, valid code yet. Type the rest, type it again, or stop with {END_OF_INPUT}:"
            ));
            is_hinted = true;
        }
    }
    Err(CommandError::usage(format!(
        "found no recovery code in the first {LIMIT_KIB} KiB of standard input, which is the limit. Pass only the \
         code: it has 28 letters and digits"
    )))
}

fn cannot_read(error: impl std::fmt::Display) -> CommandError {
    CommandError::usage(format!("cannot read the recovery code from standard input: {error}"))
}
