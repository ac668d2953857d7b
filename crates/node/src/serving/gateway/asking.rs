//! One connection's questions to the application, and the signatures under their answers.

use super::connection::ConnectionContext;
use super::{ConnectionId, GatewayJob, GatewaySender};
use crate::execution::ExecutionJob;
use outvote_replica::ReplySigner;
use outvote_types::client::{MAX_LEAD, SHARES_SIGNATURE, id_and_lead};
use outvote_types::reply::MAX_OUTCOMES;
use outvote_types::{Answer, Digest, Sequence, ToClient};
use std::sync::{Arc, Mutex, PoisonError};
use tokio::sync::OwnedSemaphorePermit;

/// P8: what a signature for a client costs of its connection's pace, with all around it.
pub(super) const SIGNING_COST: usize = 4;
/// The same for a question that joins others under theirs.
const JOINING_COST: usize = 1;
/// B1: answers of so many bytes leave without waiting for the rest of their group.
const HELD_BYTES_MAX: usize = 32 << 10;

/// R12: questions that came together and wait for the same block.
///
/// What is answered leaves when the last question lets go of the group, with an answer or without.
/// So the thread that answers signs, too, in the time that questions have (B3).
struct Group {
    connection: ConnectionId,
    gateway: GatewaySender,
    word: ReplySigner,
    answered: Mutex<Vec<(u64, Digest, Sequence, Answer)>>,
}

impl Group {
    fn add(&self, answered: (u64, Digest, Sequence, Answer)) {
        let mut held = self.answered.lock().unwrap_or_else(PoisonError::into_inner);
        held.push(answered);
        let bytes: usize = held.iter().map(|(.., answer)| answer.length()).sum();
        if bytes >= HELD_BYTES_MAX || held.len() >= MAX_OUTCOMES {
            self.send(std::mem::take(&mut *held));
        }
    }

    fn send(&self, answered: Vec<(u64, Digest, Sequence, Answer)>) {
        if !answered.is_empty() {
            let message = Box::new(self.word.on_questions(answered));
            // The task ends with the node.
            let _ = self.gateway.send(GatewayJob::Send { id: self.connection, message });
        }
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        let rest = std::mem::take(self.answered.get_mut().unwrap_or_else(PoisonError::into_inner));
        self.send(rest);
    }
}

/// Gathers questions until [`Asking::hand_over`], which is due before the connection waits for
/// anything.
pub(super) struct Asking<'a> {
    connection: ConnectionId,
    context: &'a ConnectionContext,
    /// The group that takes more, with the block and the lead that it is for.
    open: Option<((Sequence, u16), Arc<Group>)>,
    jobs: Vec<ExecutionJob>,
}

impl<'a> Asking<'a> {
    pub(super) const fn new(connection: ConnectionId, context: &'a ConnectionContext) -> Self {
        Self { connection, context, open: None, jobs: Vec::new() }
    }

    /// Takes a question, and says what it costs of the connection's pace.
    pub(super) fn add(
        &mut self,
        query: u64,
        min_sequence: Sequence,
        question: Vec<u8>,
        turn: OwnedSemaphorePermit,
    ) -> usize {
        let (id, context) = (self.connection, self.context);
        // B1
        let Some(room) = context.state.question_budget.take(question.len()) else { return SIGNING_COST };
        let (digest, lead) = (Digest::of(&question), id_and_lead(query).1.min(MAX_LEAD));
        let (job, cost) = if query & SHARES_SIGNATURE == 0 {
            let (gateway, word) = (context.ports.gateway.clone(), context.word.clone());
            let job = ExecutionJob::query(Some(id), question, min_sequence, move |sequence, answer| {
                let _held = (turn, room);
                let outcome = word.on_question(digest, sequence, &answer);
                let message = Box::new(ToClient::Answer { id: query, outcome, answer });
                let _ = gateway.send(GatewayJob::Send { id, message });
            });
            (job, SIGNING_COST)
        } else {
            let (group, cost) = self.group_for((min_sequence, lead));
            let job = ExecutionJob::query(Some(id), question, min_sequence, move |sequence, answer| {
                let _held = (turn, room);
                group.add((query, digest, sequence, answer));
            });
            (job, cost)
        };
        self.jobs.push(job.leading_by(lead));
        cost
    }

    fn group_for(&mut self, block: (Sequence, u16)) -> (Arc<Group>, usize) {
        if let Some((_, group)) = self.open.as_ref().filter(|(open, _)| *open == block) {
            return (Arc::clone(group), JOINING_COST);
        }
        let (gateway, word) = (self.context.ports.gateway.clone(), self.context.word.clone());
        let group =
            Arc::new(Group { connection: self.connection, gateway, word, answered: Mutex::default() });
        self.open = Some((block, Arc::clone(&group)));
        (group, SIGNING_COST)
    }

    /// Gives what was gathered to the thread that answers.
    pub(super) fn hand_over(&mut self) {
        self.open = None;
        for job in std::mem::take(&mut self.jobs) {
            // The thread is gone only when the node stops.
            let _ = self.context.ports.execution.send(job);
        }
    }
}
