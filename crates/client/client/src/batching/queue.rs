//! The commands that have been issued but not sent, shared between the callers and the driver.
//!
//! A channel would not do, because a cancelled command must leave the queue immediately. The queue
//! therefore holds only commands whose callers are still waiting, which bounds its size.

use crate::batching::limits::MAX_BYTES;
use crate::batching::outcome::{BatchError, Executed};
use outvote_types::limits::MAX_OPERATION_BYTES;
use outvote_types::{Blob, Operation, PublicKey};
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use tokio::sync::oneshot;

/// A command's bytes.
pub(super) type Payload = Blob<MAX_OPERATION_BYTES>;
/// The channel on which a caller receives its command's outcome.
pub(super) type Reply = oneshot::Sender<Result<Executed, BatchError>>;

/// The caller of one command.
#[derive(Debug)]
pub(super) struct Caller {
    /// The command's place in the order of issue.
    pub(super) id: u64,
    /// How often the command was sent again because there was no room for its result.
    pub(super) resends: u8,
    pub(super) reply: Reply,
}

/// One queue of commands for each session of a client.
#[derive(Debug, Default)]
pub(crate) struct CommandQueues(Mutex<Queues>);

#[derive(Debug, Default)]
struct Queues {
    /// A session has an entry here, possibly an empty one, until the driver finds nothing more to
    /// take.
    sessions: BTreeMap<PublicKey, Queue>,
    next_id: u64,
    is_closed: bool,
}

#[derive(Debug, Default)]
struct Queue {
    commands: BTreeMap<u64, (Payload, Caller)>,
    /// The length at which a caller must wake the driver. `None` if the driver has been woken, or
    /// is waiting for a batch to finish.
    wake_at: Option<usize>,
}

/// Commands taken from the front of a queue.
#[derive(Default)]
pub(super) struct Consumed {
    pub(super) operations: Vec<Operation>,
    pub(super) callers: Vec<Caller>,
    /// Whether commands remain in the queue.
    pub(super) has_more: bool,
}

impl CommandQueues {
    fn lock(&self) -> MutexGuard<'_, Queues> {
        // No code that holds the lock can panic halfway through a change.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Appends a command. Returns its ID, and whether the caller must wake the driver. If the
    /// driver has ended, `reply` is dropped, which the caller sees as a closed channel.
    pub(super) fn push(&self, session: PublicKey, payload: Payload, reply: Reply) -> (u64, bool) {
        let mut queues = self.lock();
        let id = queues.next_id;
        queues.next_id += 1;
        if queues.is_closed {
            return (id, false);
        }
        let queue =
            queues.sessions.entry(session).or_insert_with(|| Queue { wake_at: Some(1), ..Queue::default() });
        queue.commands.insert(id, (payload, Caller { id, resends: 0, reply }));
        (id, queue.wake_at.take_if(|length| queue.commands.len() >= *length).is_some())
    }

    /// Returns a command to its original place, ahead of all commands that were issued after it.
    pub(super) fn put_back(&self, session: PublicKey, payload: Payload, caller: Caller) {
        self.lock().sessions.entry(session).or_default().commands.insert(caller.id, (payload, caller));
    }

    /// Removes a command if it has not been sent yet.
    pub(super) fn cancel(&self, session: &PublicKey, id: u64) {
        let removed = self.lock().sessions.get_mut(session).and_then(|queue| queue.commands.remove(&id));
        drop(removed);
    }

    /// Takes the session's next batch, with at most `limit` commands. If fewer than `minimum` are
    /// queued, takes none, and has the caller that reaches `minimum` wake the driver.
    pub(super) fn take(&self, session: &PublicKey, minimum: usize, limit: usize) -> Consumed {
        let mut queues = self.lock();
        let Some(queue) = queues.sessions.get_mut(session) else { return Consumed::default() };
        queue.wake_at = (queue.commands.len() < minimum).then_some(minimum);
        if queue.wake_at.is_some() {
            return Consumed { has_more: true, ..Consumed::default() };
        }
        let queue = &mut queue.commands;
        let capacity = limit.min(queue.len());
        let mut operations = Vec::with_capacity(capacity);
        let mut callers = Vec::with_capacity(capacity);
        let mut bytes = 0;
        while callers.len() < limit
            && let Some(entry) = queue.first_entry()
        {
            let (payload, caller) = entry.get();
            bytes += payload.len();
            // A resent command starts its own batch, so that the request's whole result budget is
            // available to it (E12).
            if !callers.is_empty() && (bytes > MAX_BYTES || caller.resends > 0) {
                break;
            }
            let (payload, caller) = entry.remove();
            operations.push(Operation { author: None, query: false, payload });
            callers.push(caller);
        }
        let has_more = !queue.is_empty();
        if !has_more {
            queues.sessions.remove(session);
        }
        Consumed { operations, callers, has_more }
    }

    /// Discards a session's commands. Their callers see a closed channel.
    pub(super) fn discard(&self, session: &PublicKey) {
        let removed = self.lock().sessions.remove(session);
        drop(removed);
    }

    /// Discards all commands, and all that are pushed later.
    pub(super) fn close(&self) {
        let mut queues = self.lock();
        queues.is_closed = true;
        let removed = std::mem::take(&mut queues.sessions);
        // Dropping a command wakes its caller, which must not happen under the lock.
        drop(queues);
        drop(removed);
    }
}
