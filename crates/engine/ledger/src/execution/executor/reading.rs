//! Answers queries for verified callers and for watches.

use super::Executor;
use crate::error::ExecutionError;
use crate::execution::block_run::ask;
use crate::execution::monitor::monitored_query;
use crate::state::{QueryView, ReadSet, ReadView, WrittenKeys};
use outvote_application::host::{self, Fault, FaultCell, ReadStorage as _};
use outvote_application::{Application, StateReader};
use outvote_types::{Answer, PublicKey, WallTime, encode};
use std::cell::RefCell;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;

/// How a query is to be answered. Every key in it must already have been verified (R15).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Reading {
    /// The application answers, and sees no caller.
    #[default]
    Anonymous,
    /// The application answers, and sees this caller.
    Caller(PublicKey),
    /// The application answers with or without a caller, and its reads are recorded (R17).
    Watched(Option<PublicKey>),
    /// The response is this session's next nonce.
    NextNonce(PublicKey),
    /// The response is a rejection with this code and message.
    Refused(&'static [&'static str; 2]),
}

impl Reading {
    /// Returns true if the application computes the response.
    #[must_use]
    pub const fn is_for_application(&self) -> bool {
        matches!(self, Self::Anonymous | Self::Caller(_) | Self::Watched(_))
    }

    /// Returns the caller that the application sees.
    #[must_use]
    pub const fn caller(&self) -> Option<PublicKey> {
        match self {
            Self::Caller(caller) | Self::Watched(Some(caller)) => Some(*caller),
            _ => None,
        }
    }
}

impl ReadView {
    /// Calls `read` with this state. Returns `None` if the view was closed before `read` ended.
    ///
    /// # Errors
    /// Fails with a message if the database fails, or if a read is rejected.
    pub fn with_reader<T>(&self, read: impl FnOnce(&StateReader<'_>) -> T) -> Result<Option<T>, String> {
        let store = self.reader();
        let faults = FaultCell::default();
        // A failed read unwinds out of a loop that keeps reading.
        let outcome = catch_unwind(AssertUnwindSafe(|| read(&host::reader(&store, &faults))));
        match faults.into_inner() {
            _ if self.is_closed() => Ok(None),
            Some(Fault::Database(message) | Fault::Stop(message)) => Err(message),
            Some(Fault::Rejected(Answer::Refused { message, .. })) => Err(message),
            Some(Fault::Rejected(Answer::Done(_))) | None => {
                Ok(Some(outcome.unwrap_or_else(|panic| resume_unwind(panic))))
            }
        }
    }

    /// Like [`Executor::answer`], for a query [to the application](Reading::is_for_application).
    /// Returns `None` if the view was closed before the query ended.
    ///
    /// # Errors
    /// Fails if the database fails.
    pub fn answer(
        &self,
        application: &dyn Application,
        query: &[u8],
        reading: &Reading,
    ) -> Result<Option<(Answer, Option<ReadSet>)>, ExecutionError> {
        assert!(reading.is_for_application(), "only the executor answers other queries");
        let store = self.reader();
        let reads = matches!(reading, Reading::Watched(_)).then(RefCell::default);
        let view = QueryView { store: &store, caller: reading.caller(), time: store.time(), reads };
        let answer = ask(application, &view, query);
        Ok(if self.is_closed() { None } else { Some((answer?, view.reads.map(RefCell::into_inner))) })
    }
}

impl Executor {
    /// Returns a view of the executed state, on which another thread can answer a query.
    ///
    /// # Errors
    /// Fails in the same cases as [`query`](Self::query).
    pub fn read_view(&mut self, reading: &Reading) -> Result<Arc<ReadView>, ExecutionError> {
        self.refuse_if_unanswerable()?;
        if matches!(reading, Reading::Watched(_)) {
            self.store.written.start();
        }
        let sequence = self.executed();
        let time = self.view(None).time;
        Ok(self.store.read_view(sequence, time)?)
    }

    /// See [`Application::clone_for_queries`].
    #[must_use]
    pub fn clone_for_queries(&self) -> Option<Box<dyn Application>> {
        self.application.clone_for_queries()
    }

    /// Answers a query from the executed state. For a watched query, also returns what it read.
    ///
    /// # Errors
    /// Fails in the same cases as [`query`](Self::query).
    pub fn answer(
        &self,
        query: &[u8],
        reading: &Reading,
    ) -> Result<(Answer, Option<ReadSet>), ExecutionError> {
        self.refuse_if_unanswerable()?;
        let view = match reading {
            Reading::Anonymous => self.view(None),
            Reading::Caller(caller) => self.view(Some(*caller)),
            Reading::Watched(caller) => {
                self.store.written.start();
                QueryView { reads: Some(RefCell::default()), ..self.view(*caller) }
            }
            Reading::NextNonce(key) => return Ok((Answer::done(encode(&self.session(key)?.next)), None)),
            Reading::Refused([code, message]) => return Ok((Answer::refused(code, message), None)),
        };
        let answer = monitored_query(self.monitor.as_deref(), || ask(&*self.application, &view, query))?;
        Ok((answer, view.reads.map(RefCell::into_inner)))
    }

    pub(super) fn view(&self, caller: Option<PublicKey>) -> QueryView<'_> {
        let block_time = self.executed_header().map_or(WallTime(0), |header| header.body.time);
        let time = self.config.origin.time_of(self.executed(), block_time);
        QueryView { store: &self.store, caller, time, reads: None }
    }

    pub(crate) fn take_written(&mut self, is_still_wanted: bool) -> WrittenKeys {
        self.store.written.take(is_still_wanted)
    }
}
