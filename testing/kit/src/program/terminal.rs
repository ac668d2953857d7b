//! A pseudo-terminal that tests can type into, read and resize.

use super::pty::{self, Pty};
use super::{PATIENCE, Stage};
use crate::{KillOnDrop, contains_bytes, holds_within, signal, until};
use std::io::{Read as _, Write as _};
use std::num::NonZeroU16;
use std::process::Command;
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;

/// The amount of raw output that is kept, to check control sequences that a screen does not show.
const RAW_BYTES_MAX: usize = 4 << 20;

#[derive(Default)]
struct Seen {
    screen: vt100::Parser,
    raw: Vec<u8>,
}

impl Seen {
    fn set_size(&mut self, rows: u16, columns: u16) {
        let [rows, columns] = [rows, columns].map(|count| NonZeroU16::new(count).unwrap());
        self.screen.screen_mut().set_size(rows, columns);
    }
}

/// A terminal with the program in it.
pub struct Terminal {
    pty: Arc<Pty>,
    child: KillOnDrop,
    seen: Arc<Mutex<Seen>>,
}

impl Terminal {
    /// Runs the program in a terminal with this many rows and columns. `None` imitates a terminal
    /// that does not know its size.
    pub fn start(stage: &Stage, size: Option<(u16, u16)>, arguments: &[&str]) -> Self {
        Self::start_with(stage, size, arguments, &[])
    }

    /// Like [`Terminal::start`], with these environment variables.
    pub fn start_with(
        stage: &Stage,
        size: Option<(u16, u16)>,
        arguments: &[&str],
        environment: &[(&str, &str)],
    ) -> Self {
        let seen = Arc::new(Mutex::new(Seen::default()));
        if let Some((rows, columns)) = size {
            seen.lock().unwrap().set_size(rows, columns);
        }
        let mut command = Command::new(&stage.program);
        command
            .args(arguments)
            .current_dir(stage.folder.path())
            .env_remove("OUTVOTE_HOME")
            .env("HOME", stage.folder.path())
            .env_remove("NO_COLOR")
            .env("TERM", "xterm-256color")
            .envs(environment.iter().copied());
        let (pty, child) = pty::spawn(&command, size);
        let pty = Arc::new(pty);
        let child = KillOnDrop(child);
        let reader = Arc::clone(&pty);
        let sink = Arc::clone(&seen);
        thread::spawn(move || {
            let mut bytes = [0; 4096];
            // It ends with an error once nobody holds the other side.
            while let Ok(count @ 1..) = (&*reader).read(&mut bytes) {
                let mut seen = sink.lock().unwrap_or_else(PoisonError::into_inner);
                seen.screen.process(&bytes[..count]);
                if seen.raw.len() < RAW_BYTES_MAX {
                    seen.raw.extend_from_slice(&bytes[..count]);
                }
            }
        });
        Self { pty, child, seen }
    }

    /// Returns the screen's text.
    pub fn shown(&self) -> String {
        self.seen.lock().unwrap().screen.screen().contents()
    }

    /// Whether the program has the whole screen to itself.
    pub fn is_taken(&self) -> bool {
        self.seen.lock().unwrap().screen.screen().alternate_screen()
    }

    /// Returns true if the program has hidden the cursor.
    pub fn is_cursor_hidden(&self) -> bool {
        self.seen.lock().unwrap().screen.screen().hide_cursor()
    }

    /// Returns true if the program has ever printed these bytes.
    pub fn has_received(&self, bytes: &[u8]) -> bool {
        contains_bytes(&self.seen.lock().unwrap().raw, bytes)
    }

    /// Sends keys to the program.
    pub fn type_in(&self, keys: &str) {
        (&*self.pty).write_all(keys.as_bytes()).unwrap();
    }

    /// Changes the terminal's size.
    pub fn resize(&self, rows: u16, columns: u16) {
        self.seen.lock().unwrap().set_size(rows, columns);
        pty::resize(&self.pty, (rows, columns));
    }

    /// Waits until the screen contains this text, and returns the screen.
    pub fn until_shown(&self, what: &str) -> String {
        self.until_screen(what, |shown| shown.contains(what))
    }

    /// Waits until the screen satisfies a condition, and returns the screen.
    pub fn until_screen(&self, what: &str, is_right: impl Fn(&str) -> bool) -> String {
        let mut last = String::new();
        let is_reached = holds_within(PATIENCE, &mut || {
            last = self.shown();
            is_right(&last)
        });
        assert!(
            is_reached,
            "not within {PATIENCE:?}: the screen shows {what:?}
--- the screen
{last}
---"
        );
        last
    }

    /// Sends the program a signal, such as `INT`.
    pub fn signal(&self, name: &str) {
        signal(self.child.0.id(), name);
    }

    /// Returns true until the program has exited.
    pub fn is_running(&mut self) -> bool {
        self.child.0.try_wait().unwrap().is_none()
    }

    /// Waits until the program exits, and returns its exit code.
    pub fn ended(&mut self) -> Option<i32> {
        until("the program in the terminal ends", PATIENCE, || self.child.0.try_wait().unwrap()).code()
    }
}
