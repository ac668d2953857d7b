//! A non-blocking writer for log lines. A dedicated thread writes them to standard error, so that a
//! slow or stalled reader never blocks the replica. Lines that overflow the queue are dropped and
//! counted.

use crate::common::command_advice::with_commands;
use crate::common::program_name::with_program_name;
use std::io::{self, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::time::Duration;

/// The capacity of the queue, in lines.
const LINES_WAITING_MAX: usize = 8192;
/// Longer lines are truncated, so that the queue is also bounded in bytes.
const LINE_BYTES_MAX: usize = 4096;
/// How long the process waits on exit for a stalled reader.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(1);

enum Job {
    Line(Vec<u8>),
    /// Asks the thread to signal once all earlier lines are written.
    Flush(SyncSender<()>),
}

/// The handle to which log lines are written. It is cheap to clone and never blocks.
#[derive(Clone)]
pub(crate) struct LogWriter {
    jobs: SyncSender<Job>,
    lost: Arc<AtomicU64>,
    is_writing: Arc<AtomicBool>,
}

/// A guard that waits on drop until the queued lines are written, unless the reader has stalled.
pub(crate) struct FlushGuard(LogWriter);

impl LogWriter {
    /// Starts the writer thread. Keep the returned guard until logging ends.
    ///
    /// # Errors
    /// Fails if the thread cannot be spawned.
    pub(crate) fn start() -> io::Result<(Self, FlushGuard)> {
        let (jobs, waiting) = sync_channel(LINES_WAITING_MAX);
        let lines = Self { jobs, lost: Arc::default(), is_writing: Arc::default() };
        let lost = Arc::clone(&lines.lost);
        let is_writing = Arc::clone(&lines.is_writing);
        let writing = move || write_all(&waiting, &lost, &is_writing);
        std::thread::Builder::new().name("log-lines".into()).spawn(writing)?;
        Ok((lines.clone(), FlushGuard(lines)))
    }
}

fn write_all(waiting: &Receiver<Job>, lost: &AtomicU64, is_writing: &AtomicBool) {
    let mut out = io::stderr();
    for job in waiting {
        // Write errors are ignored, because a logging failure must not stop the replica.
        match job {
            Job::Line(line) => {
                is_writing.store(true, Ordering::Relaxed);
                let line = with_commands(&String::from_utf8_lossy(&line));
                let _ = out.write_all(with_program_name(&line).as_bytes());
                let count = lost.swap(0, Ordering::Relaxed);
                if count > 0 {
                    let _ = writeln!(
                        out,
                        "{count} log lines were dropped, because standard error was not read fast enough"
                    );
                }
                is_writing.store(false, Ordering::Relaxed);
            }
            Job::Flush(done) => {
                let _ = done.try_send(());
            }
        }
    }
}

impl Write for LogWriter {
    /// Queues one whole line. The tracing subscriber writes each line with a single call.
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let mut kept = line[..line.len().min(LINE_BYTES_MAX)].to_vec();
        if kept.len() < line.len() {
            kept.extend_from_slice(b" ...\n");
        }
        if self.jobs.try_send(Job::Line(kept)).is_err() {
            self.lost.fetch_add(1, Ordering::Relaxed);
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Drop for FlushGuard {
    fn drop(&mut self) {
        let (done, written) = sync_channel(1);
        if self.0.jobs.try_send(Job::Flush(done)).is_ok() {
            // Give up only if the thread is blocked in a write. On a busy machine, it may just not
            // have been scheduled yet.
            while written.recv_timeout(FLUSH_TIMEOUT) == Err(RecvTimeoutError::Timeout)
                && !self.0.is_writing.load(Ordering::Relaxed)
            {}
        }
    }
}
