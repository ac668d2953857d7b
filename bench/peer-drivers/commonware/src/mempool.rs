//! Holds client operations until a block includes them, and responds when that block is finalised.

use crate::block::{BODY_MAX, Block, LENGTH_BYTES};
use commonware_cryptography::blake3::Digest;
use commonware_cryptography::{Digested, Digestible as _};
use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard, PoisonError};
use tokio::sync::{Notify, oneshot};

/// Notified when the operation has been executed, and dropped if it never will be.
type Client = oneshot::Sender<()>;

/// A block that this validator proposed and that is not finalised yet.
#[derive(Debug)]
struct Proposed {
    height: u64,
    digest: Digest,
    clients: Vec<Client>,
}

#[derive(Debug, Default)]
struct Queues {
    /// The latest proposer, and the first view in which it was seen proposing.
    leader: Option<(u8, u64)>,
    /// The view of the last block that was executed.
    executed: u64,
    waiting: VecDeque<(Vec<u8>, Client)>,
    proposed: Vec<Proposed>,
}

/// One validator's pending client operations.
#[derive(Debug)]
pub(crate) struct Mempool {
    own: u8,
    queues: Mutex<Queues>,
    arrived: Notify,
}

impl Mempool {
    pub(crate) fn new(own: u8) -> Self {
        Self { own, queues: Mutex::default(), arrived: Notify::new() }
    }

    fn queues(&self) -> MutexGuard<'_, Queues> {
        // A panic ends the process.
        self.queues.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Submits an operation, and waits until it is finalised and executed.
    pub(crate) async fn put(&self, operation: Vec<u8>) -> Result<(), &'static str> {
        if LENGTH_BYTES + operation.len() > BODY_MAX {
            return Err("the operation is larger than a block");
        }
        let (client, done) = oneshot::channel();
        {
            let mut queues = self.queues();
            if queues.leader.is_none_or(|(leader, _)| leader != self.own) {
                return Err("this validator does not lead");
            }
            queues.waiting.push_back((operation, client));
        }
        self.arrived.notify_waiters();
        done.await.map_err(|_| "the leader changed before the operation was final")
    }

    /// Returns the leader, once a block of its term has been finalised.
    pub(crate) fn leader(&self) -> Option<u8> {
        let queues = self.queues();
        queues.leader.filter(|(_, since)| queues.executed >= *since).map(|(leader, _)| leader)
    }

    /// Records which validator proposes in `view`.
    pub(crate) fn record_leader(&self, leader: u8, view: u64) {
        let mut queues = self.queues();
        if queues.leader.is_none_or(|(known, since)| known != leader && view > since) {
            queues.leader = Some((leader, view));
            queues.waiting.clear();
        }
    }

    /// Waits until there is a pending operation.
    pub(crate) async fn wait_for_operation(&self) {
        // Create this before checking the queue, so that no notification is missed.
        let arrived = self.arrived.notified();
        if self.queues().waiting.is_empty() {
            arrived.await;
        }
    }

    /// Builds a block from as many pending operations as fit.
    pub(crate) fn propose(&self, parent: &Digested<Block>, view: u64) -> Digested<Block> {
        let mut bytes = 0;
        let taken: Vec<_> = {
            let waiting = &mut self.queues().waiting;
            let fits = |(operation, _): &&(Vec<u8>, Client)| {
                bytes += LENGTH_BYTES + operation.len();
                bytes <= BODY_MAX
            };
            let number = waiting.iter().take_while(fits).count();
            waiting.drain(..number).collect()
        };
        let mut body = Vec::with_capacity(bytes.min(BODY_MAX));
        let mut clients = Vec::new();
        for (operation, client) in taken {
            Block::append(&mut body, &operation);
            clients.push(client);
        }
        let height = parent.inner().height + 1;
        let block = Block { parent: parent.digest(), height, view, body: body.into() }.sealed();
        self.queues().proposed.push(Proposed { height, digest: block.digest(), clients });
        block
    }

    /// Responds to the clients of a finalised block, and fails the clients of competing blocks.
    pub(crate) fn executed(&self, block: &Digested<Block>) {
        let Block { height, view, .. } = *block.inner();
        let decided: Vec<Proposed> = {
            let mut queues = self.queues();
            queues.executed = view;
            queues.proposed.extract_if(.., |proposed| proposed.height <= height).collect()
        };
        let won = decided.into_iter().filter(|proposed| proposed.digest == block.digest());
        for client in won.flat_map(|proposed| proposed.clients) {
            // The client may have given up.
            let _ = client.send(());
        }
    }
}
