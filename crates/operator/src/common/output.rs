//! Prints results to stdout as text or JSON, and notes to stderr.

use crate::common::command_advice::with_commands;
use crate::common::failure::Failure;
use crate::common::program_name::with_program_name;
use clap::ValueEnum;
use outvote_text::{escape_lines, escape_name};
use outvote_util::os;
use serde::Serialize;
use std::fs::File;
use std::io::{self, IsTerminal as _, Write as _};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::sync_channel;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

/// The output format.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Output {
    /// Readable text.
    #[default]
    Text,
    /// JSON, for scripts.
    Json,
}

impl Output {
    /// Prints `value` as JSON, or as the text that the function `text` renders.
    pub fn print<T: Serialize>(self, value: &T, text: impl FnOnce(&T) -> String) -> Result<(), Failure> {
        let rendered = match self {
            Self::Json => json(value)?,
            // The text may include untrusted data from replicas and files, so escape terminal
            // control characters.
            Self::Text => escape_lines(&text(value), 0),
        };
        line(&rendered)
    }
}

/// Serialises a value as one line of JSON. JSON permits raw non-ASCII control characters, which
/// terminals interpret, so they are replaced with equivalent escapes.
pub fn json<T: Serialize>(value: &T) -> Result<String, Failure> {
    let text = serde_json::to_string(value).map_err(Failure::failed)?;
    if !text.contains(char::is_control) {
        return Ok(text);
    }
    let mut escaped = String::with_capacity(text.len() + 16);
    for character in text.chars() {
        if character.is_control() {
            escaped.push_str(&format!("\\u{:04x}", u32::from(character)));
        } else {
            escaped.push(character);
        }
    }
    Ok(escaped)
}

/// Formats the name of the machine that runs replica `id`, or that number if it has no name.
#[must_use]
pub fn machine_label(id: usize, name: &str) -> String {
    if name.is_empty() { format!("replica {id}") } else { escape_name(name).into_owned() }
}

/// Prints a line to stdout. A broken pipe, as caused by `head`, is not an error.
pub fn line(text: &str) -> Result<(), Failure> {
    match try_line(&with_program_name(text)) {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            Err(Failure::failed(format!("cannot write the result to standard output: {error}")))
        }
        _ => Ok(()),
    }
}

/// True once stdout carries the contents of a file.
static IS_STDOUT_CLAIMED: AtomicBool = AtomicBool::new(false);

/// Returns stdout if `path` leads to the same pipe or file, as `/dev/stdout` does. The command's
/// result then goes to stderr, so that it does not become a part of the file.
pub fn claim_stdout(path: &Path) -> Option<File> {
    os::stdout_at(path).inspect(|_| IS_STDOUT_CLAIMED.store(true, Ordering::Relaxed))
}

/// Prints a line to stdout, and returns any error, including a broken pipe.
pub fn try_line(text: &str) -> io::Result<()> {
    if IS_STDOUT_CLAIMED.load(Ordering::Relaxed) {
        return writeln!(io::stderr(), "{}", text.trim_end_matches('\n'));
    }
    let mut stdout = io::stdout().lock();
    writeln!(stdout, "{}", text.trim_end_matches('\n')).and_then(|()| stdout.flush())
}

/// How long `note` waits for a blocked stderr.
const NOTE_TIMEOUT: Duration = Duration::from_secs(1);

/// A callback that receives notes instead of stderr.
type NoteHandler = Box<dyn Fn(&str) + Send>;
static NOTE_HANDLER: Mutex<Option<NoteHandler>> = Mutex::new(None);

/// Redirects all notes to `handler`, or back to stderr if it is `None`. A full-screen interface
/// uses this so that notes do not corrupt its display.
pub fn redirect_notes(handler: Option<NoteHandler>) {
    *NOTE_HANDLER.lock().unwrap_or_else(PoisonError::into_inner) = handler;
}

/// Prints a message to stderr. The wait is bounded, so that a full pipe cannot stop the program
/// from continuing or exiting.
pub fn note(text: &str) {
    let text = &with_commands(text);
    if let Some(handler) = &*NOTE_HANDLER.lock().unwrap_or_else(PoisonError::into_inner) {
        return handler(text);
    }
    let line = format!("{}\n", escape_lines(&with_program_name(text), 0));
    let (done, printed) = sync_channel(2);
    let print = move || {
        let _ = done.send(());
        // A failure to write to stderr cannot be reported anywhere.
        let _ = io::stderr().write_all(line.as_bytes());
        let _ = done.send(());
    };
    if std::thread::Builder::new().name("note".into()).spawn(print).is_ok() {
        // Start the timeout only once the thread is running, because it may start late on a busy
        // machine.
        let _ = printed.recv();
        let _ = printed.recv_timeout(NOTE_TIMEOUT);
    }
}

/// Asks a yes-or-no question. Returns `None` if there is no terminal.
#[must_use]
pub fn confirm(question: &str) -> Option<bool> {
    if !io::stdin().is_terminal() || !io::stderr().is_terminal() {
        return None;
    }
    note(&format!("{question} [y/N]"));
    let mut answer = String::new();
    // A read error counts as "no".
    let _ = io::stdin().read_line(&mut answer);
    Some(matches!(answer.trim().to_lowercase().as_str(), "y" | "yes"))
}
