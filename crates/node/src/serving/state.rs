//! What all who serve clients look at.

use super::gateway::{
    Listeners, PendingReplies, QuestionBudget, QueueLatency, RecentRequests, SessionOwners,
};
use super::{Attester, Board, Recorder};
use crate::process::{
    Activity, FormerEvidence, Identities, Identity, PastEvidence, ReplyPolicy, Report, RetentionHold,
    StatusBoard,
};
use outvote_ledger::ArchivedBlock;
use serde::Serialize;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, OnceLock};

/// The status report that is sent to clients and other replicas.
#[derive(Debug, Serialize)]
pub(crate) struct FullReport {
    #[serde(flatten)]
    pub(crate) report: Report,
    pub(crate) former_evidence: Vec<FormerEvidence>,
}

/// Each part has a lock of its own, held for a moment only.
#[derive(Debug)]
pub(crate) struct ServingState {
    pub(crate) identities: Identities,
    /// What is known of changes of the members.
    pub(crate) changes: Board,
    pub(crate) past_evidence: PastEvidence,
    pub(crate) retention: Arc<RetentionHold>,
    /// The number of the next client's connection. None is given twice, in whichever epoch.
    pub(crate) next_connection: AtomicU64,
    pub(crate) status: Arc<StatusBoard>,
    pub(crate) policy: Arc<ReplyPolicy>,
    pub(crate) activity: Arc<Activity>,
    /// What was executed lately.
    pub(crate) recent_requests: RecentRequests,
    /// Who brings which sessions' requests.
    pub(crate) session_owners: SessionOwners,
    /// Whether anybody is to be told of new blocks.
    pub(crate) listeners: Listeners,
    /// What was executed and is not replied to yet.
    pub(crate) pending_replies: PendingReplies<Arc<ArchivedBlock>>,
    /// Room for clients' questions that are not answered yet.
    pub(crate) question_budget: QuestionBudget,
    /// How long clients' requests took to the core lately.
    pub(crate) queue_latency: Arc<QueueLatency>,
    /// Set when the node starts.
    pub(crate) attester: OnceLock<Attester>,
    /// In a demonstration, what this replica hears.
    pub(crate) recorder: Option<Arc<Recorder>>,
}

impl ServingState {
    pub(crate) fn new(identity: &Arc<Identity>, changes: Board) -> Self {
        Self {
            identities: Identities::new(Arc::clone(identity)),
            changes,
            past_evidence: PastEvidence::default(),
            retention: Arc::default(),
            next_connection: AtomicU64::new(1),
            status: Arc::new(StatusBoard::new(identity)),
            policy: Arc::default(),
            activity: Arc::default(),
            recent_requests: RecentRequests::default(),
            session_owners: SessionOwners::default(),
            listeners: Listeners::default(),
            pending_replies: PendingReplies::default(),
            question_budget: QuestionBudget::default(),
            queue_latency: Arc::default(),
            attester: OnceLock::new(),
            recorder: identity.committee.committee.demo.then(Arc::default),
        }
    }

    pub(crate) fn full_report(&self) -> FullReport {
        let former_evidence = self.past_evidence.against_former_members(self.identity());
        FullReport { report: self.status.report(), former_evidence }
    }

    /// Who this node is now.
    pub(crate) fn identity(&self) -> &Arc<Identity> {
        self.identities.present()
    }
}
