//! Serves a replica's clients. This module tracks their connections and subscriptions,
//! and sends their results with one signature per block.
//!
//! One task, the dispatcher, pushes the results of new blocks, and one thread serves lookups. Each
//! has its own tables. Every connection is also a task, which decodes messages, has their
//! signatures verified, and submits jobs. A client that does not read is disconnected instead of
//! being waited for.

mod admission;
mod block_stream;
mod callers;
mod client_queue;
mod cluster_report;
mod confirmations;
mod connection;
mod connections;
mod fresh_nonces;
mod inline_verify;
mod lookups;
mod new_block_signal;
mod orderer;
mod pending_replies;
mod proven_keys;
mod queries;
mod query_budget;
mod receipts;
mod recent_requests;
mod replies;
mod request_stage;
mod requests;
mod restart_duplicates;
mod results;
mod services;
mod signature_credit;
mod standing;
mod statement;
mod subscriber_count;
mod subscriptions;
mod throttle;
mod without_consensus;

#[cfg(test)]
mod tests;

pub(crate) use admission::SharedAdmission;
pub(crate) use connection::{BAD_SIGNATURE_PAUSE, ClientPorts, ConnectionContext, accept};
pub(crate) use lookups::{LookupJob, LookupSender, Lookups};
pub(crate) use orderer::Orderer;
pub(crate) use outvote_admission::ConnectionId;
pub(crate) use pending_replies::PendingReplies;
pub(crate) use proven_keys::ProvenKeys;
pub(crate) use query_budget::QueryBudget;
pub(crate) use recent_requests::RecentRequests;
pub(crate) use replies::{Replies, reply_on};
pub(crate) use services::Services;
pub(crate) use standing::STANDING_BYTES_MAX;
pub(crate) use statement::status_statement;
pub(crate) use subscriber_count::SubscriberCount;
pub(crate) use without_consensus::serve_outside;

use crate::process::DemoBehaviour;
use crate::serving::ServingState;
use block_stream::FollowerCount;
use client_queue::ClientQueue;
use cluster_report::directory_report;
use connections::Connections;
use new_block_signal::NewBlockSignal;
use outvote_crypto::Scheme;
use outvote_ledger::Archive;
use outvote_types::{Nonce, PublicKey, Reply, Sequence, Signed, ToClient};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use subscriptions::Subscriptions;
use throttle::run_throttled;
use tokio::sync::OwnedSemaphorePermit;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender};

/// A job for the dispatcher.
pub(crate) enum DispatcherJob {
    /// A client has connected, and `frames` is its outgoing queue.
    Open { id: ConnectionId, frames: ClientQueue },
    /// A client has disconnected.
    Close(ConnectionId),
    /// A client subscribes to the results of these sessions.
    Watch { id: ConnectionId, sessions: Vec<PublicKey>, turn: OwnedSemaphorePermit },
    /// Send this message to a client.
    Send { id: ConnectionId, message: Box<ToClient> },
    /// Switch to this behaviour when responding (demo clusters only).
    Behave(String),
    /// This replica's signed reply for an executed block. The block itself is in
    /// `PendingReplies`.
    Reply(Signed<Reply>),
    /// The core refused a request before ordering it.
    Refuse { session: PublicKey, nonce: Nonce, busy: bool },
    /// A new view has begun, so clients should send their pending requests to its leader.
    Entered,
}

/// State that the dispatcher and the lookup thread share.
#[derive(Clone, Default)]
struct Common {
    /// The total bytes queued for all connections.
    waiting_bytes: Arc<AtomicUsize>,
    /// The number of clients with a block stream.
    follower_count: FollowerCount,
    /// Whether a new-block notification is queued for the lookup thread.
    new_blocks: NewBlockSignal,
}

/// Creates the dispatcher, which pushes results, and the lookup thread's state.
pub(crate) fn answerers(
    state: &Arc<ServingState>,
    scheme: &Arc<dyn Scheme>,
    archive: Archive,
    dispatcher: DispatcherSender,
    lookups: LookupSender,
) -> (Dispatcher, Lookups) {
    let common = Common::default();
    let task = Dispatcher::new(Arc::clone(state), scheme, common.clone(), lookups);
    (task, Lookups::new(archive, Arc::clone(state), scheme, common, dispatcher))
}

/// The state of the task that pushes results to clients. It runs on the same runtime as the
/// connections, so its messages are written by a thread that is already awake.
pub(crate) struct Dispatcher {
    connections: Connections,
    subscriptions: Subscriptions,
    follower_count: FollowerCount,
    new_blocks: NewBlockSignal,
    lookups: LookupSender,
    state: Arc<ServingState>,
}

impl Dispatcher {
    fn new(
        state: Arc<ServingState>,
        scheme: &Arc<dyn Scheme>,
        common: Common,
        lookups: LookupSender,
    ) -> Self {
        Self {
            connections: Connections::new(
                common.waiting_bytes,
                DemoBehaviour::new(state.identity(), scheme),
                state.recorder.clone(),
            ),
            subscriptions: Subscriptions::default(),
            follower_count: common.follower_count,
            new_blocks: common.new_blocks,
            lookups,
            state,
        }
    }

    /// Runs until all senders have been dropped. It never waits for anything except its next job.
    pub(crate) async fn run(mut self, jobs: UnboundedReceiver<DispatcherJob>) {
        run_throttled(jobs, move |job| self.handle(job)).await;
    }

    fn handle(&mut self, job: DispatcherJob) {
        match job {
            DispatcherJob::Open { id, frames } => {
                self.connections.open(id, frames);
                let committee = &self.state.identity().committee.committee;
                let executed = Sequence(self.state.status.own_executed());
                let cluster = committee.cluster_id();
                let hint = self.state.hint_for(id);
                self.send(id, ToClient::Welcome { cluster, hint, executed });
            }
            DispatcherJob::Close(id) => self.close(id),
            DispatcherJob::Watch { id, sessions, turn } => {
                if self.connections.has(id) {
                    self.subscriptions.watch(id, sessions);
                    self.state
                        .admission
                        .has_crowded_session
                        .store(self.subscriptions.has_crowd(), Ordering::Relaxed);
                }
                drop(turn);
            }
            DispatcherJob::Send { id, message } => self.send(id, *message),
            DispatcherJob::Behave(behaviour) => {
                self.connections.behave(&behaviour);
                // Sending fails only if the node is stopping.
                let _ = self.lookups.send(LookupJob::Behave(behaviour));
            }
            DispatcherJob::Reply(reply) => self.reply(&reply),
            DispatcherJob::Refuse { session, nonce, busy } => self.refuse(session, nonce, busy),
            DispatcherJob::Entered => {
                for id in self.connections.ids() {
                    self.send(id, ToClient::NotYet(self.state.hint_for(id)));
                }
            }
        }
    }

    /// Queues a message for a client. A client that does not read is disconnected, and can ask
    /// again on a new connection.
    fn send(&mut self, id: ConnectionId, message: ToClient) {
        if let Some(unresponsive) = self.connections.send(id, message) {
            self.close(unresponsive);
        }
    }

    fn close(&mut self, id: ConnectionId) {
        self.connections.close(id);
        self.subscriptions.stop(id);
        self.state.admission.has_crowded_session.store(self.subscriptions.has_crowd(), Ordering::Relaxed);
    }

    fn refuse(&mut self, session: PublicKey, nonce: Nonce, busy: bool) {
        let message = if busy {
            ToClient::Busy { session, nonce, retry_after_ms: RETRY_AFTER_MS }
        } else {
            let reason =
                b"the nonce is not valid for this session: look up the session's next nonce (request \
                     number), and sign the request with that"
                    .to_vec();
            ToClient::Invalid { session, nonce, reason: outvote_types::Blob::new(reason).unwrap_or_default() }
        };
        let subscribers: Vec<ConnectionId> =
            self.subscriptions.of(&session, || self.state.admission.owner_of(&session)).collect();
        for id in subscribers {
            if self.state.proven_keys.may_see(id, &session, nonce) {
                self.send(id, message.clone());
            }
        }
    }
}

/// The delay that a `Busy` message asks the client to wait, in milliseconds.
const RETRY_AFTER_MS: u32 = 50;

/// The sending end of the dispatcher's queue.
pub(crate) type DispatcherSender = UnboundedSender<DispatcherJob>;
