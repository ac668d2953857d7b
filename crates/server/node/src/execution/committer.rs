//! Commits to a database in the background. The database's only writer is moved to a dedicated
//! thread together with the changes, and is returned with the result.

use crate::sync::mpsc::{Receiver, Sender, TryRecvError, channel};
use crate::sync::thread;
use outvote_types::injected_bugs::{self, Bug};
use std::io;

/// A set of changes that a writer of type `W` can commit.
pub(crate) trait Commit<W>: Send + 'static {
    /// The error from a failed commit.
    type Error: Send + 'static;

    /// Commits the changes.
    ///
    /// # Errors
    /// Fails if the database reports an error.
    fn commit(&self, writer: &mut W) -> Result<(), Self::Error>;
}

/// An error from a background commit.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CommitError<E> {
    /// The database reported an error. The writer has been returned.
    #[error(transparent)]
    Failed(E),
    /// The commit thread has died and the writer is lost, so no further commits are possible.
    #[error("the commit thread stopped unexpectedly")]
    ThreadDied,
}

/// The result of a commit.
pub(crate) type Outcome<E> = Result<(), CommitError<E>>;

/// The writer and the result, as returned by the commit thread.
type Done<W, C> = (W, Result<(), <C as Commit<W>>::Error>);

/// The current owner of the database's writer.
enum WriterLocation<W> {
    /// The `Committer` has the writer, and no commit is in progress.
    Local(W),
    /// The commit thread has the writer.
    OnThread,
    /// The writer was lost because the commit thread died.
    Lost,
}

/// Owns a database's writer, and lends it to a background thread for each commit.
pub(crate) struct Committer<W: Send + 'static, C: Commit<W>> {
    place: WriterLocation<W>,
    /// `None` only during `drop`.
    commit_thread: Option<CommitThread<W, C>>,
}

impl<W: Send + 'static, C: Commit<W>> Committer<W, C> {
    /// Spawns the commit thread.
    ///
    /// # Errors
    /// Fails if the operating system cannot create a thread.
    pub(crate) fn start(writer: W) -> io::Result<Self> {
        Ok(Self { place: WriterLocation::Local(writer), commit_thread: Some(CommitThread::start()?) })
    }

    /// Returns the writer, or `None` if a commit is in progress or the writer is lost.
    pub(crate) const fn writer(&self) -> Option<&W> {
        match &self.place {
            WriterLocation::Local(writer) => Some(writer),
            WriterLocation::OnThread | WriterLocation::Lost => None,
        }
    }

    /// Like `writer`, but returns a mutable reference.
    pub(crate) const fn writer_mut(&mut self) -> Option<&mut W> {
        match &mut self.place {
            WriterLocation::Local(writer) => Some(writer),
            WriterLocation::OnThread | WriterLocation::Lost => None,
        }
    }

    /// Starts a background commit. The previous commit's result must have been collected first.
    ///
    /// # Errors
    /// Fails if the writer is unavailable or the commit thread has exited.
    pub(crate) fn begin(&mut self, commit: C) -> Outcome<C::Error> {
        let commit_thread = self.commit_thread.as_ref().ok_or(CommitError::ThreadDied)?;
        let place = std::mem::replace(&mut self.place, WriterLocation::Lost);
        let WriterLocation::Local(writer) = place else {
            self.place = place;
            return Err(CommitError::ThreadDied);
        };
        commit_thread.jobs.send((writer, commit)).map_err(|_| CommitError::ThreadDied)?;
        self.place = WriterLocation::OnThread;
        Ok(())
    }

    /// Returns true if a commit was started and its result has not been collected yet.
    pub(crate) const fn is_committing(&self) -> bool {
        matches!(self.place, WriterLocation::OnThread)
    }

    /// Returns true if the writer is permanently lost.
    pub(crate) const fn is_lost(&self) -> bool {
        matches!(self.place, WriterLocation::Lost)
    }

    /// Returns the result of the current commit if it has finished, without blocking.
    pub(crate) fn poll_flush(&mut self) -> Option<Outcome<C::Error>> {
        let commit_thread = self.commit_thread.as_ref().filter(|_| self.is_committing())?;
        match commit_thread.done.try_recv() {
            Err(TryRecvError::Empty) => None,
            Ok(done) => Some(self.collect_result(Some(done))),
            Err(TryRecvError::Disconnected) => Some(self.collect_result(None)),
        }
    }

    /// Waits for the current commit and returns its result. Returns `None` immediately if no commit
    /// is in progress.
    pub(crate) fn wait_for_flush(&mut self) -> Option<Outcome<C::Error>> {
        let commit_thread = self.commit_thread.as_ref().filter(|_| self.is_committing())?;
        let done = commit_thread.done.recv().ok();
        Some(self.collect_result(done))
    }

    fn collect_result(&mut self, done: Option<Done<W, C>>) -> Outcome<C::Error> {
        let (place, outcome) = match done {
            Some((writer, outcome)) => (WriterLocation::Local(writer), outcome.map_err(CommitError::Failed)),
            None => (WriterLocation::Lost, Err(CommitError::ThreadDied)),
        };
        self.place = place;
        outcome
    }
}

impl<W: Send + 'static, C: Commit<W>> Drop for Committer<W, C> {
    /// Joins the commit thread, so that no write happens after the `Committer` is dropped.
    fn drop(&mut self) {
        if let Some(CommitThread { jobs, thread, .. }) = self.commit_thread.take() {
            drop(jobs);
            // The thread exits after any commit in progress. A panic in it counts as that commit's
            // error, so the join result is ignored.
            if !injected_bugs::is_on(Bug::CommitNotAwaited) {
                let _ = thread.join();
            }
        }
    }
}

/// The handle and channels of the commit thread.
struct CommitThread<W, C: Commit<W>> {
    jobs: Sender<(W, C)>,
    done: Receiver<Done<W, C>>,
    thread: thread::JoinHandle<()>,
}

impl<W: Send + 'static, C: Commit<W>> CommitThread<W, C> {
    fn start() -> io::Result<Self> {
        let (jobs, work) = channel::<(W, C)>();
        let (finished, done) = channel();
        let thread = thread::Builder::new().name("state".to_owned()).spawn(move || {
            for (mut writer, commit) in work {
                let outcome = commit.commit(&mut writer);
                if finished.send((writer, outcome)).is_err() {
                    return;
                }
            }
        })?;
        Ok(Self { jobs, done, thread })
    }
}
