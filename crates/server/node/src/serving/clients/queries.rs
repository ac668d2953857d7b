//! Forwards one connection's queries to the application, and signs the responses.

use super::callers::reading_of;
use super::connection::ConnectionContext;
use super::{ConnectionId, DispatcherJob, DispatcherSender};
use crate::execution::ExecutionJob;
use outvote_replica::ReplySigner;
use outvote_types::client::{MAX_LEAD, SHARES_SIGNATURE, id_and_lead};
use outvote_types::reply::MAX_QUERY_RESPONSES;
use outvote_types::{Answer, Digest, Sequence, ToClient};
use std::sync::{Arc, Mutex, PoisonError};
use tokio::sync::OwnedSemaphorePermit;

/// P8: the cost of signing a response, including overhead, charged against the connection's rate
/// limit.
pub(super) const SIGNING_COST: usize = 4;
/// The rate limit cost of a query that shares its signature with other queries.
const JOINING_COST: usize = 1;
/// B1: once a group's responses reach this many bytes, they are sent without waiting for the rest
/// of the group.
const HELD_BYTES_MAX: usize = 32 << 10;

/// R12: queries that arrived together and wait for the same block, and whose responses share a
/// signature.
///
/// The collected responses are sent when the last query drops its reference to the group, whether
/// or not it was answered. The thread that answers therefore also does the signing, within the time
/// budget for queries (B3).
struct Group {
    connection: ConnectionId,
    dispatcher: DispatcherSender,
    reply_signer: ReplySigner,
    answered: Mutex<Vec<(u64, Digest, Sequence, Answer)>>,
}

impl Group {
    fn add(&self, answered: (u64, Digest, Sequence, Answer)) {
        let mut held = self.answered.lock().unwrap_or_else(PoisonError::into_inner);
        held.push(answered);
        let bytes: usize = held.iter().map(|(.., answer)| answer.length()).sum();
        if bytes >= HELD_BYTES_MAX || held.len() >= MAX_QUERY_RESPONSES {
            self.send(std::mem::take(&mut *held));
        }
    }

    fn send(&self, answered: Vec<(u64, Digest, Sequence, Answer)>) {
        if !answered.is_empty() {
            let message = Box::new(self.reply_signer.sign_query_responses(answered));
            // Sending fails only if the node is stopping.
            let _ = self.dispatcher.send(DispatcherJob::Send { id: self.connection, message });
        }
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        let rest = std::mem::take(self.answered.get_mut().unwrap_or_else(PoisonError::into_inner));
        self.send(rest);
    }
}

/// Collects a connection's queries until [`QueryCollector::hand_over`], which must be called before
/// the connection waits for anything.
pub(super) struct QueryCollector<'a> {
    connection: ConnectionId,
    context: &'a ConnectionContext,
    /// The group that still accepts queries, with its minimum sequence number and lead.
    open: Option<((Sequence, u16), Arc<Group>)>,
    jobs: Vec<ExecutionJob>,
}

impl<'a> QueryCollector<'a> {
    pub(super) const fn new(connection: ConnectionId, context: &'a ConnectionContext) -> Self {
        Self { connection, context, open: None, jobs: Vec::new() }
    }

    /// Adds a query, and returns its cost against the connection's rate limit.
    pub(super) fn add(
        &mut self,
        query: u64,
        min_sequence: Sequence,
        query_bytes: Vec<u8>,
        turn: OwnedSemaphorePermit,
    ) -> usize {
        let id = self.connection;
        let context = self.context;
        // B1: drop the query if the shared budget is exhausted.
        let Some(room) = context.state.query_budget.take(query_bytes.len()) else { return SIGNING_COST };
        let digest = Digest::of(&query_bytes);
        let lead = id_and_lead(query).1.min(MAX_LEAD);
        // R15: the signed digest covers the caller, whom the application gets separately.
        let (reading, query_bytes, proof_cost) = reading_of(id, context, query_bytes);
        let (job, cost) = if query & SHARES_SIGNATURE == 0 {
            let dispatcher = context.ports.dispatcher.clone();
            let reply_signer = context.reply_signer.clone();
            let job = ExecutionJob::query(Some(id), query_bytes, min_sequence, move |sequence, answer| {
                let _held = (turn, room);
                let outcome = reply_signer.sign_query_response(digest, sequence, &answer);
                let message = Box::new(ToClient::Answer { id: query, outcome, answer });
                let _ = dispatcher.send(DispatcherJob::Send { id, message });
            });
            (job, SIGNING_COST)
        } else {
            let (group, cost) = self.group_for((min_sequence, lead));
            let job = ExecutionJob::query(Some(id), query_bytes, min_sequence, move |sequence, answer| {
                let _held = (turn, room);
                group.add((query, digest, sequence, answer));
            });
            (job, cost)
        };
        self.jobs.push(job.read_as(reading).scheduled_after(lead));
        cost + proof_cost
    }

    fn group_for(&mut self, block: (Sequence, u16)) -> (Arc<Group>, usize) {
        if let Some((_, group)) = self.open.as_ref().filter(|(open, _)| *open == block) {
            return (Arc::clone(group), JOINING_COST);
        }
        let dispatcher = self.context.ports.dispatcher.clone();
        let reply_signer = self.context.reply_signer.clone();
        let group = Arc::new(Group {
            connection: self.connection,
            dispatcher,
            reply_signer,
            answered: Mutex::default(),
        });
        self.open = Some((block, Arc::clone(&group)));
        (group, SIGNING_COST)
    }

    /// Sends the collected queries to the execution thread.
    pub(super) fn hand_over(&mut self) {
        self.open = None;
        for job in std::mem::take(&mut self.jobs) {
            // Sending fails only if the node is stopping.
            let _ = self.context.ports.execution.send(job);
        }
    }
}
