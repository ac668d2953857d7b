//! The client's side of a replica: who is connected, what they wait for, and their results under
//! one signature a block.
//!
//! A task tells clients the results of new blocks, and a thread looks up what they ask for; each
//! has tables of its own. Connections are tasks, too: they decode, have signatures checked and pass
//! jobs on. A client that does not read is disconnected rather than waited for.

mod asking;
mod block_stream;
mod client_queue;
mod connection;
mod connections;
mod fresh_nonces;
mod inline_verify;
mod listeners;
mod lookups;
mod new_block_signal;
mod pending_replies;
mod question_budget;
mod queue_latency;
mod receipts;
mod recent_requests;
mod repeat_limit;
mod request_room;
mod requests;
mod restart_duplicates;
mod results;
mod session_owners;
mod signature_credit;
mod subscriptions;
mod throttle;

pub(crate) use connection::{BAD_SIGNATURE_PAUSE, ClientPorts, ConnectionContext, accept};
pub(crate) use listeners::{Listeners, Listening};
pub(crate) use lookups::{LookupJob, LookupSender, Lookups};
pub(crate) use pending_replies::PendingReplies;
pub(crate) use question_budget::QuestionBudget;
pub(crate) use queue_latency::QueueLatency;
pub(crate) use recent_requests::RecentRequests;
pub(crate) use session_owners::SessionOwners;

use crate::process::Lies;
use crate::serving::ServingState;
use block_stream::FollowerCount;
use client_queue::ClientQueue;
use connections::Connections;
use new_block_signal::NewBlockSignal;
use outvote_crypto::Scheme;
use outvote_ledger::Archive;
use outvote_types::{Nonce, PublicKey, Reply, Sequence, Signed, ToClient};
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use subscriptions::Subscriptions;
use throttle::in_turns;
use tokio::sync::OwnedSemaphorePermit;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender};

/// Names a connection.
pub(crate) type ConnectionId = u64;

/// What the gateway's task is told.
pub(crate) enum GatewayJob {
    /// A client connected; frames for it go here.
    Open { id: ConnectionId, frames: ClientQueue },
    /// It is gone.
    Close(ConnectionId),
    /// It waits for the results of these sessions.
    Watch { id: ConnectionId, sessions: Vec<PublicKey>, turn: OwnedSemaphorePermit },
    /// This message goes to it.
    Send { id: ConnectionId, message: Box<ToClient> },
    /// Answer in this way from now on (demonstration clusters only).
    Behave(String),
    /// Our signed word on an executed block, which waits for it in [`PendingReplies`].
    Reply(Signed<Reply>),
    /// A request was refused early.
    Refuse { session: PublicKey, nonce: Nonce, busy: bool },
    /// A view begins, whose leader is to get what is under way.
    Entered,
}

/// What both that answer clients share.
#[derive(Clone, Default)]
struct Common {
    /// Bytes that wait for all connections together.
    waiting_bytes: Arc<AtomicUsize>,
    /// How many follow the stream of blocks.
    follower_count: FollowerCount,
    /// Whether word for them is on its way.
    new_blocks: NewBlockSignal,
}

/// The task that tells results, and the thread that looks up what clients ask for.
pub(crate) fn answerers(
    state: &Arc<ServingState>,
    scheme: &Arc<dyn Scheme>,
    archive: Archive,
    (gateway, lookups): (GatewaySender, LookupSender),
) -> (Gateway, Lookups) {
    let common = Common::default();
    let task = Gateway::new(Arc::clone(state), scheme, common.clone(), lookups);
    (task, Lookups::new(archive, Arc::clone(state), scheme, common, gateway))
}

/// The tables of the task that tells results. It runs beside the connections: what it has for them
/// is written on the thread that was woken for it.
pub(crate) struct Gateway {
    connections: Connections,
    subscriptions: Subscriptions,
    follower_count: FollowerCount,
    new_blocks: NewBlockSignal,
    lookups: LookupSender,
    state: Arc<ServingState>,
}

impl Gateway {
    fn new(
        state: Arc<ServingState>,
        scheme: &Arc<dyn Scheme>,
        common: Common,
        lookups: LookupSender,
    ) -> Self {
        Self {
            connections: Connections::new(
                common.waiting_bytes,
                Lies::new(state.identity(), scheme),
                state.recorder.clone(),
            ),
            subscriptions: Subscriptions::default(),
            follower_count: common.follower_count,
            new_blocks: common.new_blocks,
            lookups,
            state,
        }
    }

    /// Runs until all senders are gone. Waits for nothing but its jobs.
    pub(crate) async fn run(mut self, jobs: UnboundedReceiver<GatewayJob>) {
        in_turns(jobs, |job| self.handle(job)).await;
    }

    fn handle(&mut self, job: GatewayJob) {
        match job {
            GatewayJob::Open { id, frames } => {
                self.connections.open(id, frames);
                let committee = &self.state.identity().committee.committee;
                let executed = Sequence(self.state.status.own_executed());
                let (cluster, hint) = (committee.cluster_id(), self.state.policy.hint());
                self.send(id, ToClient::Welcome { cluster, hint, executed });
            }
            GatewayJob::Close(id) => self.close(id),
            GatewayJob::Watch { id, sessions, turn } => {
                if self.connections.has(id) {
                    self.subscriptions.watch(id, sessions);
                }
                drop(turn);
            }
            GatewayJob::Send { id, message } => self.send(id, *message),
            GatewayJob::Behave(behaviour) => {
                self.connections.behave(&behaviour);
                // The thread ends with the node.
                let _ = self.lookups.send(LookupJob::Behave(behaviour));
            }
            GatewayJob::Reply(reply) => self.reply(&reply),
            GatewayJob::Refuse { session, nonce, busy } => self.refuse(session, nonce, busy),
            GatewayJob::Entered => {
                let hint = self.state.policy.hint();
                self.connections.ids().into_iter().for_each(|id| self.send(id, ToClient::NotYet(hint)));
            }
        }
    }

    /// Queues a message; a client that does not read is disconnected, and asks again on a new
    /// connection.
    fn send(&mut self, id: ConnectionId, message: ToClient) {
        if let Some(deaf) = self.connections.send(id, message) {
            self.close(deaf);
        }
    }

    fn close(&mut self, id: ConnectionId) {
        self.connections.close(id);
        self.subscriptions.stop(id);
    }

    fn refuse(&mut self, session: PublicKey, nonce: Nonce, busy: bool) {
        let message = if busy {
            ToClient::Busy { session, nonce, retry_after_ms: RETRY_AFTER_MS }
        } else {
            let reason = b"the nonce does not fit this session: ask where it stands".to_vec();
            ToClient::Invalid { session, nonce, reason: outvote_types::Blob::new(reason).unwrap_or_default() }
        };
        let told: Vec<ConnectionId> =
            self.subscriptions.of(&session, || self.state.session_owners.of(&session)).collect();
        for id in told {
            self.send(id, message.clone());
        }
    }
}

/// What "busy" tells the client to wait, milliseconds.
const RETRY_AFTER_MS: u32 = 50;

/// Where its jobs go.
pub(crate) type GatewaySender = UnboundedSender<GatewayJob>;
