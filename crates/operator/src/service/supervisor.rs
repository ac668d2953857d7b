//! Keeps a replica running on Windows. Task Scheduler keeps no log, cannot tell exit codes apart,
//! and stops a program only by killing it.
//!
//! Two locks take the place of signals, so that a crash leaves no stale request behind. The
//! supervisor holds [`RUNNING`], and exits as soon as another process holds [`STOP`].

use crate::common::failure::{Failure, USAGE};
use crate::common::files;
use crate::process::without_window;
use outvote::NodeDir;
use outvote_directory::ReplicaFile;
use outvote_util::os::Lock;
use std::fs::{File, TryLockError};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

const RUNNING: &str = "running.lock";
const STOP: &str = "stop.lock";
const POLL_INTERVAL: Duration = Duration::from_millis(500);
const RESTART_PAUSE: Duration = Duration::from_secs(5);
/// How long a replica may take to stop cleanly before it is killed.
const STOP_TIMEOUT: Duration = Duration::from_secs(30);

pub(super) fn log_file(home: &Path) -> PathBuf {
    home.join(ReplicaFile::ServiceLog)
}

/// Starts the supervisor in the background, so that the task's console window can close.
pub(super) fn detach(home: &Path) -> Result<(), Failure> {
    let mut command = Command::new(std::env::current_exe().map_err(Failure::failed)?);
    without_window(&mut command).args(["service", "run", "--home"]).arg(home);
    let started = command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn();
    started.map(drop).map_err(|error| Failure::failed(format!("cannot start the service: {error}")))
}

/// Runs the replica until [`stop`] is called with the same directory. The replica is restarted
/// after every exit except a usage error, which includes a second process with the same keys.
pub(super) fn run(directory: &Path, home: &Path) -> Result<(), Failure> {
    let running = open_lock(directory, RUNNING)?;
    match running.try_lock() {
        Ok(()) => {}
        // The user has logged on a second time.
        Err(TryLockError::WouldBlock) => return Ok(()),
        Err(TryLockError::Error(error)) => return Err(files::cannot("lock", directory, &error)),
    }
    let is_stopping = || Lock::is_held(&directory.join(STOP)).unwrap_or(false);
    loop {
        // A start fails while the replica's disk is not connected, and is then tried again.
        if let Ok(mut replica) = spawn(home) {
            holds_within(Duration::MAX, || has_exited(&mut replica) || is_stopping());
            drop(replica.stdin.take());
            if !holds_within(STOP_TIMEOUT, || has_exited(&mut replica)) {
                replica.kill().map_err(Failure::failed)?;
            }
            if replica.wait().map_err(Failure::failed)?.code() == Some(USAGE.into()) {
                return Err(Failure::usage(format!(
                    "the replica cannot run. See {}",
                    log_file(home).display()
                )));
            }
        }
        if holds_within(RESTART_PAUSE, is_stopping) {
            return Ok(());
        }
    }
}

/// Stops the supervisor and its replica, if they are running, and waits until both have exited.
pub(super) fn stop(directory: &Path) -> Result<(), Failure> {
    let request = open_lock(directory, STOP)?;
    let running = open_lock(directory, RUNNING)?;
    request.lock().map_err(|error| files::cannot("lock", directory, &error))?;
    if holds_within(2 * STOP_TIMEOUT, || running.try_lock().is_ok()) {
        return Ok(());
    }
    Err(Failure::failed("the service has not stopped yet. Wait a moment, and repeat this command"))
}

/// Starts the replica, which exits when its standard input is closed.
fn spawn(home: &Path) -> io::Result<Child> {
    // Without its files, the replica would exit with the code that prevents restarts.
    NodeDir::new(home).config().metadata()?;
    let mut command = Command::new(std::env::current_exe()?);
    command.args(["start", "--with-parent", "--home"]).arg(home);
    let started = command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(open_log(home)?).spawn();
    started.inspect_err(|error| log_error(home, error))
}

/// Adds the supervisor's own error to the log if that is possible, because it has no window.
pub(super) fn log_error(home: &Path, error: &dyn std::fmt::Display) {
    let _ = open_log(home).and_then(|mut log| writeln!(log, "the service failed: {error}"));
}

fn open_log(home: &Path) -> io::Result<File> {
    File::options().create(true).append(true).open(log_file(home))
}

fn open_lock(directory: &Path, name: &str) -> Result<Lock, Failure> {
    let path = directory.join(name);
    Lock::dedicated(&path).map_err(|error| files::cannot("open", &path, &error))
}

fn has_exited(child: &mut Child) -> bool {
    !matches!(child.try_wait(), Ok(None))
}

fn holds_within(timeout: Duration, mut condition: impl FnMut() -> bool) -> bool {
    let started = Instant::now();
    while !condition() {
        if started.elapsed() >= timeout {
            return false;
        }
        sleep(POLL_INTERVAL);
    }
    true
}
