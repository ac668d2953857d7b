//! Ctrl-C and SIGTERM, for commands that put something in order before they end.

use crate::failure::{Failure, STOPPED};
use crate::first_process::leave_to_command;
use crate::output::note;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::oneshot;

/// Both signals. From here on neither of them ends the program by itself.
pub struct Stop {
    interrupt: Signal,
    terminate: Signal,
}

impl Stop {
    /// Begins to listen.
    pub fn listen() -> Result<Self, Failure> {
        let interrupt = signal(SignalKind::interrupt()).map_err(Failure::failed)?;
        let terminate = signal(SignalKind::terminate()).map_err(Failure::failed)?;
        leave_to_command();
        Ok(Self { interrupt, terminate })
    }

    /// Waits for either.
    pub async fn told(&mut self) {
        tokio::select! {
            _ = self.interrupt.recv() => {}
            _ = self.terminate.recv() => {}
        }
    }
}

/// Does a measurement to its end, or until it is stopped: then it is let go of, and with it
/// whatever it holds, such as processes and folders of up to gigabytes.
pub async fn unless_stopped<T>(work: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    let stop = Stop::listen()?;
    let (told, stopped) = oneshot::channel();
    tokio::spawn(watch(stop, told));
    tokio::select! {
        biased;
        _ = stopped => Err(Failure::stopped()),
        done = work => done,
    }
}

/// A task of its own: a simulation keeps its thread until it is done.
async fn watch(mut stop: Stop, told: oneshot::Sender<()>) {
    stop.told().await;
    note("stopping (Ctrl-C once more ends it at once)");
    // Work that has just ended needs no telling.
    let _ = told.send(());
    stop.interrupt.recv().await;
    std::process::exit(STOPPED.into());
}
