//! A child process that is terminated when this program ends.

use rustix::process::{Pid, Signal, kill_process};
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};
use tokio::signal::unix::{SignalKind, signal};

/// How often is looked whether a process has ended.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// A process that ends with this value.
#[derive(Debug)]
pub struct Process {
    child: Child,
    log: PathBuf,
}

impl Process {
    /// Starts it; what it says is added to this file.
    ///
    /// # Errors
    /// When it cannot be started, or the file not be written.
    pub fn start(mut command: Command, log: &Path) -> io::Result<Self> {
        let out = File::options().create(true).append(true).open(log)?;
        let errors = out.try_clone()?;
        // The end of its input tells a replica that this program is gone.
        let child = command.stdin(Stdio::piped()).stdout(out).stderr(errors).spawn()?;
        Ok(Self { child, log: log.into() })
    }

    /// Its number.
    #[must_use]
    pub fn id(&self) -> u32 {
        self.child.id()
    }

    /// Says a line to it.
    ///
    /// # Errors
    /// When it does not listen any more.
    pub fn send_line(&mut self, line: &str) -> io::Result<()> {
        let ended = || io::Error::from(io::ErrorKind::BrokenPipe);
        self.child.stdin.as_mut().ok_or_else(ended)?.write_all(format!("{line}\n").as_bytes())
    }

    /// What it has said.
    #[must_use]
    pub fn log_text(&self) -> String {
        fs::read(&self.log).map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).unwrap_or_default()
    }

    /// Sends it a signal; one that is gone is not told.
    pub fn signal(&self, signal: Signal) {
        if let Some(pid) = i32::try_from(self.child.id()).ok().and_then(Pid::from_raw) {
            let _ = kill_process(pid, signal);
        }
    }

    /// Kills it, and waits until it is gone.
    ///
    /// # Errors
    /// When it cannot be waited for.
    pub fn kill(mut self) -> io::Result<()> {
        // One that has ended by itself is as good.
        let _ = self.child.kill();
        self.child.wait().map(drop)
    }

    /// How it ended, if it has.
    pub fn ended(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().ok().flatten()
    }

    /// Waits for its end, for so long at most.
    pub async fn end(&mut self, patience: Duration) -> Option<ExitStatus> {
        let until = Instant::now() + patience;
        loop {
            let ended = self.ended();
            if ended.is_some() || Instant::now() > until {
                return ended;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Tells it to end, and blocks for so long at most while it lets go of what it holds.
    pub fn terminate(&mut self, patience: Duration) {
        // The number of one that has been waited for may be another's by now.
        if self.ended().is_some() {
            return;
        }
        self.signal(Signal::TERM);
        let until = Instant::now() + patience;
        while self.ended().is_none() && Instant::now() < until {
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// Open files.
    #[must_use]
    pub fn open_files(&self) -> usize {
        fs::read_dir(format!("/proc/{}/fd", self.id())).map_or(0, Iterator::count)
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // One that ended already cannot be killed, which is as good.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Waits until somebody ends this program by a signal, which then does not end it by itself: what
/// it holds, such as processes and folders, can be let go of first.
///
/// # Errors
/// When the system does not tell.
pub async fn shutdown_signal() -> io::Result<()> {
    let mut interrupted = signal(SignalKind::interrupt())?;
    let mut terminated = signal(SignalKind::terminate())?;
    let mut hung_up = signal(SignalKind::hangup())?;
    tokio::select! {
        _ = interrupted.recv() => {}
        _ = terminated.recv() => {}
        _ = hung_up.recv() => {}
    }
    Ok(())
}
