//! The state shared by all threads and tasks that serve clients.

use super::clients::{
    ConnectionId, PendingReplies, ProvenKeys, QueryBudget, RecentRequests, STANDING_BYTES_MAX,
    SharedAdmission, SubscriberCount,
};
use super::extension::Extension;
use super::{Attester, Recorder, SharedMembership};
use crate::execution::Watches;
use crate::process::{
    Activity, AuditRecord, BlobCounts, CommandMonitor, DiskStatus, Identities, Identity, PastEvidence,
    ReplyPolicy, RetentionHold, SharedStatus, Status, locked,
};
use outvote_ledger::ArchivedBlock;
use outvote_transport::Connector;
use outvote_types::client::Hint;
use outvote_types::{Digest, PublicKey};
use outvote_util::bounds::Budget;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use tokio::sync::watch;

/// The shared serving state. Each part has its own lock, which is held only briefly.
#[derive(Debug)]
pub(crate) struct ServingState {
    pub(crate) identities: Identities,
    /// The node's knowledge of membership changes.
    pub(crate) changes: SharedMembership,
    /// The way in which this node and its own clients reach replicas.
    pub(crate) connector: Connector,
    pub(crate) past_evidence: PastEvidence,
    pub(crate) audit: Arc<AuditRecord>,
    pub(crate) extension: Extension,
    pub(crate) retention: Arc<RetentionHold>,
    /// The ID for the next client connection. IDs are never reused, even across epochs.
    pub(crate) next_connection: AtomicU64,
    pub(crate) status: Arc<SharedStatus>,
    pub(crate) policy: Arc<ReplyPolicy>,
    pub(crate) admission: Arc<SharedAdmission>,
    /// The memory budget for requests whose account is being looked up.
    pub(crate) standing_budget: Budget,
    pub(crate) activity: Arc<Activity>,
    /// The recently executed requests.
    pub(crate) recent_requests: RecentRequests,
    /// The keys and requests that each connection has proven.
    pub(crate) proven_keys: ProvenKeys,
    /// The queries that clients watch.
    pub(crate) watches: Arc<Watches>,
    /// The number of clients that want to be notified of new blocks.
    pub(crate) listeners: SubscriberCount,
    /// Executed blocks whose results have not been sent yet.
    pub(crate) pending_replies: PendingReplies<Arc<ArchivedBlock>>,
    /// The result of the last scan of the blobs, if this node was a member and had caught up.
    pub(crate) blob_counts: watch::Sender<Option<BlobCounts>>,
    /// The time of the last completed backup in microseconds since 1970, or 0 without one.
    pub(crate) last_backup_us: AtomicU64,
    /// True if the daily backup has failed, and no backup has succeeded since.
    pub(crate) is_backup_failing: AtomicBool,
    /// The memory budget for unanswered queries.
    pub(crate) query_budget: QueryBudget,
    /// Signs attestations. It is set when the node starts.
    pub(crate) attester: OnceLock<Attester>,
    /// Set when the node starts. The reference is weak, so that the monitor's file is closed when
    /// the node stops.
    pub(crate) monitor: OnceLock<Weak<CommandMonitor>>,
    /// In a demo cluster, records the messages that this replica receives.
    pub(crate) recorder: Option<Arc<Recorder>>,
}

impl ServingState {
    pub(crate) fn new(identity: &Arc<Identity>, changes: SharedMembership) -> Self {
        Self {
            identities: Identities::new(Arc::clone(identity)),
            changes,
            connector: Connector::default(),
            past_evidence: PastEvidence::default(),
            audit: Arc::default(),
            extension: Extension::default(),
            retention: Arc::default(),
            next_connection: AtomicU64::new(1),
            status: Arc::new(SharedStatus::new(identity)),
            policy: Arc::default(),
            admission: Arc::default(),
            standing_budget: Budget::new(STANDING_BYTES_MAX),
            activity: Arc::default(),
            recent_requests: RecentRequests::default(),
            proven_keys: ProvenKeys::default(),
            watches: Arc::default(),
            listeners: SubscriberCount::default(),
            pending_replies: PendingReplies::default(),
            blob_counts: watch::Sender::default(),
            last_backup_us: AtomicU64::new(0),
            is_backup_failing: AtomicBool::new(false),
            query_budget: QueryBudget::default(),
            attester: OnceLock::new(),
            monitor: OnceLock::new(),
            recorder: identity.committee.committee.demo.then(Arc::default),
        }
    }

    /// Reaches the other replicas through `connector` instead of TCP.
    #[must_use]
    pub(crate) fn through(self, connector: &Connector) -> Self {
        Self { connector: connector.clone(), ..self }
    }

    /// R16: sets whether the application is private.
    #[must_use]
    pub(crate) fn private(mut self, is_private: bool) -> Self {
        self.proven_keys.is_private = is_private;
        self
    }

    /// Returns the part of the status that `/status` shows.
    pub(crate) fn http_status(&self) -> Status {
        let blobs = *self.blob_counts.borrow();
        Status { blobs, ..self.status.report() }
    }

    /// Returns the status that is sent to clients and other replicas.
    pub(crate) fn full_status(&self) -> Status {
        Status {
            app_parts: locked(&self.extension.status_parts).clone(),
            former_evidence: Some(self.past_evidence.against_former_members(self.identity())),
            logic: self.status.logic(),
            execution: self.monitor.get().and_then(|monitor| monitor.upgrade()?.report()),
            forgeries: self.audit.forgeries(),
            rules: self.status.rules(),
            forget_after_seconds: self.status.history_age.get().map(|age| age.unwrap_or_default().as_secs()),
            forget_by_us: self.status.forget_by_us(),
            disk: self.status.space.status(),
            used_up_budgets: self.status.used_up_budgets(&self.identity().committee.committee),
            ..self.http_status()
        }
    }

    /// Returns the account under which this key has recently written, if it has one.
    pub(crate) fn known_account(&self, key: &PublicKey) -> Option<Digest> {
        self.admission.read(|admission, _| admission.known_account(key))
    }

    /// P5: returns the hint for a connection. A client keeps only the latest hint, so each one must
    /// repeat a warning of congestion.
    pub(crate) fn hint_for(&self, id: ConnectionId) -> Hint {
        self.policy.hint(self.admission.is_crowded_for(id))
    }

    /// Returns this node's current identity.
    pub(crate) fn identity(&self) -> &Arc<Identity> {
        self.identities.present()
    }
}

impl super::NodeHandle {
    /// Returns true while this replica admits only queries and deletions, because too few replicas
    /// have disk space.
    #[must_use]
    pub fn refuses_writes(&self) -> bool {
        self.state.status.space.refuses_writes()
    }

    /// Makes the replica behave as if its disk had this many free bytes, for tests.
    #[doc(hidden)]
    pub fn simulate_free_space(&self, bytes: u64) {
        self.state.status.space.simulate(bytes);
    }

    /// Returns the account under which this key has recently written, if it has one.
    #[doc(hidden)]
    #[must_use]
    pub fn known_account(&self, key: &PublicKey) -> Option<Digest> {
        self.state.known_account(key)
    }

    pub(crate) fn disk_status(&self) -> Option<DiskStatus> {
        self.state.status.space.status()
    }

    /// Returns the time of the last backup, and whether the daily backup is failing.
    pub(crate) fn backup_status(&self) -> (u64, bool) {
        let ServingState { last_backup_us, is_backup_failing, .. } = &*self.state;
        (last_backup_us.load(Ordering::Relaxed), is_backup_failing.load(Ordering::Relaxed))
    }
}
