//! Answers queued queries, or hands them to a driver that answers them itself.

use super::{Ledger, LongWork, LookupResult, Output};
use crate::error::ExecutionError;
use crate::execution::Reading;
use crate::state::ReadView;
use outvote_types::Instant;
use std::sync::Arc;

/// A query that may be answered from the executed state or any later one.
pub struct ReadyQuery<T> {
    /// Identifies the client.
    pub requester: Option<u64>,
    /// The query, in the application's encoding.
    pub query: Vec<u8>,
    /// The query's caller, and how to answer it.
    pub reading: Reading,
    /// The recipient of the response.
    pub to: T,
}

impl<T> Ledger<T> {
    /// Takes the query that [`Input::Answer`](super::Input::Answer) would answer at `now`. Returns
    /// `None` if that step would look up a session or do nothing. The time until
    /// [`ended`](Self::ended) counts as time spent on queries (B3).
    pub fn take_query(&mut self, now: Instant) -> Option<ReadyQuery<T>> {
        if self.queries.has_sessions() {
            return None;
        }
        let (query, (requester, reading, to)) = self.queries.take(now, self.answerable())?;
        self.now = now;
        self.begin_answer();
        Some(ReadyQuery { requester, query, reading, to })
    }

    /// See [`Executor::read_view`](crate::Executor::read_view).
    ///
    /// # Errors
    /// Fails if a state transfer is in progress, or if the database fails.
    pub fn read_view(&mut self, reading: &Reading) -> Result<Arc<ReadView>, ExecutionError> {
        self.executor.read_view(reading)
    }

    fn begin_answer(&mut self) {
        // Determine this as of the step's start. No block is executed during the step, so
        // afterwards a slow query would always appear to have run on an idle replica.
        self.last_long_work = Some(LongWork::Answer { was_at_work: self.is_at_work() });
    }

    /// B3: answers the next queued query or session lookup, if one is ready.
    pub(super) fn answer_next(&mut self) -> Result<(), ExecutionError> {
        let (to, found) = if let Some((key, (.., to))) = self.queries.take_session(self.now) {
            self.begin_answer();
            (to, self.executor.session(&key).map(LookupResult::Session))
        } else if let Some(ReadyQuery { query, reading, to, .. }) = self.take_query(self.now) {
            (to, self.executor.answer(&query, &reading).map(LookupResult::from))
        } else {
            return Ok(());
        };
        match found {
            Ok(found) => self.out.push(Output::Answer { to, sequence: self.executor.executed(), found }),
            // There is no state to read during a state transfer, so drop the query.
            Err(ExecutionError::Installing) => {}
            // D20: stop on a database failure now. An idle cluster may never execute a block that
            // would detect it, and recovery only begins with a restart.
            Err(error) => return Err(error),
        }
        Ok(())
    }
}
