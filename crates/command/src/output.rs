//! Data on stdout, as text or as JSON.

use crate::failure::Failure;
use clap::ValueEnum;
use outvote_chat::terminal::escape_lines;
use serde::Serialize;
use std::io::{self, IsTerminal as _, Write as _};
use std::sync::mpsc::sync_channel;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

/// How results are printed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Output {
    /// Readable text.
    #[default]
    Text,
    /// JSON, for scripts.
    Json,
}

impl Output {
    /// Prints `value` as JSON, or what `text` makes of it.
    pub fn print<T: Serialize>(self, value: &T, text: impl FnOnce(&T) -> String) -> Result<(), Failure> {
        let rendered = match self {
            Self::Json => json(value)?,
            // What replicas and files say stands in it: nothing of it is obeyed by a terminal.
            Self::Text => escape_lines(&text(value), 0),
        };
        line(&rendered)
    }
}

/// The value as JSON on one line. JSON allows the control characters behind ASCII's as they are,
/// and terminals obey them: they are written as escapes, which mean the same.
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

/// Prints a line; a reader that went away (as `head` does) is no failure.
pub fn line(text: &str) -> Result<(), Failure> {
    match try_line(text) {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            Err(Failure::failed(format!("cannot write the result to standard output: {error}")))
        }
        _ => Ok(()),
    }
}

/// Prints a line; for callers that must know when the reader is gone.
pub fn try_line(text: &str) -> io::Result<()> {
    let mut stdout = io::stdout().lock();
    writeln!(stdout, "{}", text.trim_end_matches('\n')).and_then(|()| stdout.flush())
}

/// How long a message waits for a reader that does not read.
const NOTE_PATIENCE: Duration = Duration::from_secs(1);

/// Where messages go instead of stderr.
type Aside = Box<dyn Fn(&str) + Send>;
static ASIDE: Mutex<Option<Aside>> = Mutex::new(None);

/// Takes all messages from now on, as long as a program has the whole terminal: on stderr they
/// would stand across it. Without one they are printed again.
pub fn take_notes(aside: Option<Aside>) {
    *ASIDE.lock().unwrap_or_else(PoisonError::into_inner) = aside;
}

/// Prints a message to stderr, if anybody reads it: a full pipe keeps no program from going on, or
/// from ending.
pub fn note(text: &str) {
    if let Some(aside) = &*ASIDE.lock().unwrap_or_else(PoisonError::into_inner) {
        return aside(text);
    }
    let line = format!("{}\n", escape_lines(text, 0));
    let (done, printed) = sync_channel(2);
    let print = move || {
        let _ = done.send(());
        // There is no other place to say that the message could not be printed.
        let _ = io::stderr().write_all(line.as_bytes());
        let _ = done.send(());
    };
    if std::thread::Builder::new().name("note".into()).spawn(print).is_ok() {
        // Only a reader can make it wait: on a busy machine the thread may begin late.
        let _ = printed.recv();
        let _ = printed.recv_timeout(NOTE_PATIENCE);
    }
}

/// Asks the person at the terminal for a yes; `None` where there is no terminal.
#[must_use]
pub fn confirm(question: &str) -> Option<bool> {
    if !io::stdin().is_terminal() || !io::stderr().is_terminal() {
        return None;
    }
    note(&format!("{question} [y/N]"));
    let mut answer = String::new();
    // What cannot be read is no yes.
    let _ = io::stdin().read_line(&mut answer);
    Some(matches!(answer.trim().to_lowercase().as_str(), "y" | "yes"))
}
