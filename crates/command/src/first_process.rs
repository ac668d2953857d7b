//! The first process of a container. The system lets no signal end it that it does not handle
//! itself.

use std::process::exit;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use tokio::runtime::Builder;
use tokio::signal::unix::{SignalKind, signal};

/// What a shell reports of a process that a signal ended, beside the signal's number.
const BY_SIGNAL: i32 = 128;

/// Whether the command ends in order when it is told to.
static IS_LEFT_TO_COMMAND: AtomicBool = AtomicBool::new(false);

/// Lets SIGTERM and SIGINT end this process as they end any other.
pub fn handle_signals() {
    if std::process::id() == 1 {
        // Without a thread left nothing else works either.
        let _ = thread::Builder::new().name("signals".into()).spawn(wait);
    }
}

/// The command handles both signals itself from now on.
pub fn leave_to_command() {
    IS_LEFT_TO_COMMAND.store(true, Ordering::Release);
}

fn wait() {
    let Ok(runtime) = Builder::new_current_thread().enable_io().build() else { return };
    runtime.block_on(async {
        let [terminate, interrupt] = [SignalKind::terminate(), SignalKind::interrupt()];
        let (Ok(mut terminated), Ok(mut interrupted)) = (signal(terminate), signal(interrupt)) else {
            return;
        };
        loop {
            let ended_by = tokio::select! {
                _ = terminated.recv() => terminate,
                _ = interrupted.recv() => interrupt,
            };
            if !IS_LEFT_TO_COMMAND.load(Ordering::Acquire) {
                exit(BY_SIGNAL + ended_by.as_raw_value());
            }
        }
    });
}
