//! The HTTP server without a replica, for fuzzers and tests.

use super::first_member;
use crate::execution::ExecutionJob;
use crate::http::{ANSWER_TIMEOUT, AppRoutes, Caller, router, serve_stream};
use crate::serving::{ExecutedSender, NodeHandle};
use axum::Router;
use outvote_ledger::{Executor, Input, LookupResult};
use outvote_session::CommitteeFile;
use outvote_types::SequenceOffset;
use std::net::{IpAddr, Ipv4Addr};
use std::path::PathBuf;
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};

/// The HTTP server of a node whose state is fixed at the contents of `executor`.
pub struct HttpSide {
    router: Router,
    jobs: Receiver<ExecutionJob>,
    executor: Executor,
    /// The node counts as running while this sender exists.
    _executed: ExecutedSender,
}

impl std::fmt::Debug for HttpSide {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("HttpSide")
    }
}

impl HttpSide {
    /// Creates a server with the application's routes. Must be called inside a Tokio runtime.
    pub fn new(
        committee: CommitteeFile,
        executor: Executor,
        routes: impl FnOnce(&NodeHandle) -> AppRoutes,
    ) -> Self {
        Self::with(committee, executor, routes, &[], ANSWER_TIMEOUT)
    }

    /// Like `new`, with `hosts` as the `http_hosts` setting and `time_limit` as the response
    /// timeout.
    pub fn with(
        committee: CommitteeFile,
        executor: Executor,
        routes: impl FnOnce(&NodeHandle) -> AppRoutes,
        hosts: &[String],
        time_limit: Duration,
    ) -> Self {
        let (execution, jobs) = channel();
        let state = first_member(committee, PathBuf::new());
        let executed = ExecutedSender::new(1, SequenceOffset::default());
        let handle = NodeHandle::new(state, execution, &executed);
        let routes = routes(&handle);
        Self { router: router(&handle, routes, hosts, time_limit), jobs, executor, _executed: executed }
    }

    /// Serves one connection as if it came from localhost, until the connection closes.
    pub fn serve<S: AsyncRead + AsyncWrite + Unpin + Send + 'static>(
        &self,
        stream: S,
    ) -> impl Future<Output = ()> + use<S> {
        self.serve_from(Ipv4Addr::LOCALHOST.into(), stream)
    }

    /// Like `serve`, for a connection from the address `from`.
    pub fn serve_from<S: AsyncRead + AsyncWrite + Unpin + Send + 'static>(
        &self,
        from: IpAddr,
        stream: S,
    ) -> impl Future<Output = ()> + use<S> {
        serve_stream(stream, self.router.clone(), Caller::of(from))
    }

    /// Answers the queries that are waiting for the executor. Returns true if there were any.
    pub fn answer(&self) -> bool {
        let mut was_asked = false;
        let sequence = self.executor.executed();
        while let Ok(job) = self.jobs.try_recv() {
            was_asked = true;
            let (to, found) = match job {
                ExecutionJob::Step(Input::Query { query, to, .. }) => {
                    (to, self.executor.query(&query).map(LookupResult::Answer))
                }
                ExecutionJob::Step(Input::Session { key, to }) => {
                    (to, self.executor.session(&key).map(LookupResult::Session))
                }
                _ => continue,
            };
            if let Ok(found) = found {
                to(sequence, found);
            }
        }
        was_asked
    }
}
