//! The state shared by all threads and tasks that serve clients.

use super::blobs::BlobCounts;
use super::clients::{
    Newcomers, PendingReplies, ProvenKeys, QueryBudget, QuerySenders, QueueLatency, RecentRequests,
    SessionOwners, SubscriberCount,
};
use super::push::PushChannels;
use super::{Attester, CopyPolicy, Recorder, SharedMembership};
use crate::execution::Watches;
use crate::process::{
    Activity, CommandMonitor, ExecutionReport, FormerEvidence, Identities, Identity, PastEvidence,
    ReplyPolicy, Report, RetentionHold, SharedStatus,
};
use outvote_ledger::ArchivedBlock;
use serde::Serialize;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, OnceLock, Weak};
use tokio::sync::watch;

/// The status report that `/status` shows. `Report` is a released type that cannot gain fields.
#[derive(Debug, Serialize)]
pub(crate) struct HttpReport {
    #[serde(flatten)]
    pub report: Report,
    blobs: Option<BlobCounts>,
}

/// The status report that is sent to clients and other replicas.
#[derive(Debug, Serialize)]
pub(crate) struct FullReport {
    #[serde(flatten)]
    pub(crate) shown: HttpReport,
    /// The status of the application's push sender, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) push: Option<serde_json::Value>,
    pub(crate) former_evidence: Vec<FormerEvidence>,
    /// The engine's rules version, which is 1 until every replica has approved a later one.
    engine_rules: u8,
    /// The stalled call and the rejected commands, if there are any.
    #[serde(skip_serializing_if = "Option::is_none")]
    execution: Option<ExecutionReport>,
}

/// The shared serving state. Each part has its own lock, which is held only briefly.
#[derive(Debug)]
pub struct ServingState {
    pub identities: Identities,
    /// The node's knowledge of membership changes.
    pub changes: SharedMembership,
    pub past_evidence: PastEvidence,
    pub push: PushChannels,
    pub retention: Arc<RetentionHold>,
    /// The ID for the next client connection. IDs are never reused, even across epochs.
    pub(crate) next_connection: AtomicU64,
    pub status: Arc<SharedStatus>,
    pub policy: Arc<ReplyPolicy>,
    pub copy_policy: Arc<CopyPolicy>,
    pub activity: Arc<Activity>,
    /// The recently executed requests.
    pub(crate) recent_requests: RecentRequests,
    /// The sessions' history, and the connections of new sessions that wait for a turn.
    pub(crate) newcomers: Newcomers,
    /// The connection that submits each session's requests.
    pub(crate) session_owners: SessionOwners,
    /// The connections that may get the responses to ordered queries.
    pub(crate) query_senders: QuerySenders,
    /// The keys and requests that each connection has proven.
    pub(crate) proven_keys: ProvenKeys,
    /// The queries that clients watch.
    pub watches: Arc<Watches>,
    /// The number of clients that want to be notified of new blocks.
    pub listeners: SubscriberCount,
    /// Executed blocks whose results have not been sent yet.
    pub(crate) pending_replies: PendingReplies<Arc<ArchivedBlock>>,
    /// The result of the last scan of the blobs, if this node was a member and had caught up.
    pub(crate) blob_counts: watch::Sender<Option<BlobCounts>>,
    /// The memory budget for unanswered queries.
    pub(crate) query_budget: QueryBudget,
    /// The recent queueing delay of client requests on their way to the core.
    pub queue_latency: Arc<QueueLatency>,
    /// Signs attestations. It is set when the node starts.
    pub attester: OnceLock<Attester>,
    /// Set when the node starts. The reference is weak, so that the monitor's file is closed when
    /// the node stops.
    pub monitor: OnceLock<Weak<CommandMonitor>>,
    /// In a demo cluster, records the messages that this replica receives.
    pub recorder: Option<Arc<Recorder>>,
}

impl ServingState {
    pub fn new(identity: &Arc<Identity>, changes: SharedMembership) -> Self {
        Self {
            identities: Identities::new(Arc::clone(identity)),
            changes,
            past_evidence: PastEvidence::default(),
            push: PushChannels::default(),
            retention: Arc::default(),
            next_connection: AtomicU64::new(1),
            status: Arc::new(SharedStatus::new(identity)),
            policy: Arc::default(),
            copy_policy: Arc::default(),
            activity: Arc::default(),
            recent_requests: RecentRequests::default(),
            newcomers: Newcomers::default(),
            session_owners: SessionOwners::default(),
            query_senders: QuerySenders::default(),
            proven_keys: ProvenKeys::default(),
            watches: Arc::default(),
            listeners: SubscriberCount::default(),
            pending_replies: PendingReplies::default(),
            blob_counts: watch::Sender::default(),
            query_budget: QueryBudget::default(),
            queue_latency: Arc::default(),
            attester: OnceLock::new(),
            monitor: OnceLock::new(),
            recorder: identity.committee.committee.demo.then(Arc::default),
        }
    }

    /// R16: sets whether the application is private.
    #[must_use]
    pub fn private(mut self, is_private: bool) -> Self {
        self.proven_keys.is_private = is_private;
        self
    }

    pub(crate) fn http_report(&self) -> HttpReport {
        HttpReport { report: self.status.report(), blobs: *self.blob_counts.borrow() }
    }

    pub(crate) fn full_report(&self) -> FullReport {
        let former_evidence = self.past_evidence.against_former_members(self.identity());
        let execution = self.monitor.get().and_then(|monitor| monitor.upgrade()?.report());
        let (push, engine_rules) = (self.push.status(), self.status.engine_rules());
        FullReport { shown: self.http_report(), push, former_evidence, engine_rules, execution }
    }

    /// Returns this node's current identity.
    pub fn identity(&self) -> &Arc<Identity> {
        self.identities.present()
    }
}
