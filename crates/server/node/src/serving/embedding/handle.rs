//! The handle through which an application's HTTP routes and the embedding program access a running
//! node.

use super::executed_blocks::ExecutedSource;
use crate::execution::ExecutionJob;
use crate::process::{ChangeStatus, Clock, Identity, NOT_A_MEMBER, Status};
use crate::serving::{
    BlobConfig, BlobService, ExecutedBlocks, ExecutedSender, ServingState, status_statement,
};
use outvote_crypto::{CommitteeChain, Scheme, sign_body};
use outvote_membership::{ChangeRejection, MembershipChangeRequest};
use outvote_session::{CommitteeFile, SignedStatement};
use outvote_types::{
    Answer, Approval, Challenge, Digest, Epoch, MigrationCertificate, PublicKey, ReplicaId, Sequence,
    SequenceOffset, Signed, WallTime,
};
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::Sender;
use tokio::sync::{Semaphore, oneshot, watch};

/// The maximum number of concurrent queries from the application's routes. Each response can be 1
/// MiB, and waits for a low-priority HTTP thread.
const QUERIES_MAX: usize = 64;

/// A cloneable handle to a running node.
#[derive(Clone)]
pub struct NodeHandle {
    pub(crate) state: Arc<ServingState>,
    pub(crate) execution: Sender<ExecutionJob>,
    executed: ExecutedSource,
    query_slots: Arc<Semaphore>,
    /// Signs [`Approval`]s, status statements and a demo replica's lies. `None` in tests that run
    /// only the HTTP server.
    pub(in crate::serving) scheme: Option<Arc<dyn Scheme>>,
    /// `None` in tests that run only the HTTP server.
    blobs: Option<Arc<BlobService>>,
}

impl std::fmt::Debug for NodeHandle {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("NodeHandle").field("me", &self.state.identity().me).finish_non_exhaustive()
    }
}

impl NodeHandle {
    pub(crate) fn new(
        state: Arc<ServingState>,
        execution: Sender<ExecutionJob>,
        executed: &ExecutedSender,
    ) -> Self {
        let query_slots = Arc::new(Semaphore::new(QUERIES_MAX));
        Self { state, execution, executed: executed.source(), query_slots, scheme: None, blobs: None }
    }

    pub(crate) fn signing_with(self, scheme: &Arc<dyn Scheme>) -> Self {
        Self { scheme: Some(Arc::clone(scheme)), ..self }
    }

    pub(crate) fn with_blobs(self, blobs: &Arc<BlobService>) -> Self {
        Self { blobs: Some(Arc::clone(blobs)), ..self }
    }

    pub(crate) const fn blobs(&self) -> Option<&Arc<BlobService>> {
        self.blobs.as_ref()
    }

    pub(crate) fn monitor(&self) -> Option<Arc<crate::process::CommandMonitor>> {
        self.state.monitor.get()?.upgrade()
    }

    /// Describes why the application's state is unusable, if it is stuck or differs from too many.
    pub(crate) fn application_problem(&self) -> Option<String> {
        let stall = self.monitor().and_then(|monitor| monitor.stall());
        stall.map(|stall| stall.describe()).or_else(|| self.state.status.comparison().problem.clone())
    }

    /// Returns the host names in `network.http_hosts`.
    pub(crate) fn http_hosts(&self) -> &[String] {
        self.state.attester.get().map(|attester| attester.hosts.as_slice()).unwrap_or_default()
    }

    pub(crate) fn http_status(&self) -> Status {
        self.state.http_status()
    }

    /// Returns the setting `blobs.capacity`: the bytes that this replica's operator offers for
    /// blobs. The node does not enforce it, because quotas must be the same on every replica. An
    /// application can publish it in an operation and derive its quotas from all replicas' offers.
    #[must_use]
    pub fn blob_capacity(&self) -> u64 {
        self.blobs.as_ref().map_or_else(BlobConfig::default, |blobs| blobs.config).capacity
    }

    /// Returns how many posted blobs this replica lacked at its last scan and has not fetched
    /// since. Returns `None` unless that scan found the node a member that has caught up.
    #[must_use]
    pub fn missing_blobs(&self) -> Option<u64> {
        self.state.blob_counts.borrow().map(|counts| counts.missing)
    }

    /// Signs this member's approval of an application-defined statement, with the current time. An
    /// [`Approval`] has no meaning in the consensus protocol. Returns `None` if this node is not a
    /// member.
    #[must_use]
    pub fn approve(&self, statement: Digest) -> Option<Signed<Approval>> {
        self.approve_dated(statement, Clock::wall())
    }

    /// Like [`Self::approve`], with the given time.
    pub(crate) fn approve_dated(&self, statement: Digest, time: WallTime) -> Option<Signed<Approval>> {
        let identity = self.member()?;
        let approval = Approval { replica: identity.me, time, statement };
        Some(sign_body(&**self.scheme.as_ref()?, &identity.committee.committee.domain(), approval))
    }

    /// Returns this node's identity, or `None` if it is not a member.
    fn member(&self) -> Option<&Arc<Identity>> {
        Some(self.state.identity()).filter(|identity| identity.me != NOT_A_MEMBER)
    }

    fn key(&self) -> Result<&dyn Scheme, ChangeRejection> {
        self.scheme.as_deref().ok_or(ChangeRejection::NoMember)
    }

    /// Proposes a membership change, approves it on behalf of this member, and returns its ID. The
    /// change takes effect automatically once a quorum has approved it and its new machines have
    /// copied the state.
    ///
    /// Any code that can call this or [`NodeHandle::approve_change`] acts with the authority of
    /// this machine's operator.
    ///
    /// # Errors
    /// Fails if the membership rules do not allow the change, or if this node is not a member.
    pub fn propose_change(&self, request: MembershipChangeRequest) -> Result<Digest, ChangeRejection> {
        let key = self.key()?;
        self.state.changes.update(|machine| machine.state.propose(key, &machine.state.draft(request)?))
    }

    /// Approves an open membership change on behalf of this member.
    ///
    /// # Errors
    /// Fails if the change is not open or has an older release's format, if this node is not a
    /// member, or if it has withdrawn its approval of this change.
    pub fn approve_change(&self, change: Digest) -> Result<(), ChangeRejection> {
        let key = self.key()?;
        self.state.changes.update(|machine| machine.state.approve(key, change))
    }

    /// Permanently withdraws this member's approval of a change, so that the members stop counting
    /// it. The signature has already been published, however, and anyone who kept it can use it
    /// until the change expires.
    ///
    /// # Errors
    /// Fails if the change is not open or this member has not approved it.
    pub fn withdraw_change(&self, change: Digest) -> Result<(), ChangeRejection> {
        let key = self.key()?;
        self.state.changes.update(|machine| machine.state.withdraw(key, change))
    }

    /// Announces this node's new address, as `host:port`, to the other nodes. If `http` is `None`,
    /// its HTTP address is unchanged.
    ///
    /// # Errors
    /// Fails if the address is invalid or belongs to another machine of the cluster, or if this
    /// node is neither a member nor proposed.
    pub fn announce_address(&self, address: &str, http: Option<&str>) -> Result<(), ChangeRejection> {
        let key = self.key()?;
        self.state.changes.known().check_address(key, address, None)?;
        self.state.changes.update(|machine| machine.state.announce(key, address, http)).map(drop)
    }

    /// Returns the open membership changes. The status report shows the same information with a
    /// short delay.
    #[must_use]
    pub fn changes(&self) -> Vec<ChangeStatus> {
        let executed = *self.state.status.executed().borrow();
        let me = self.key().map(Scheme::public_key).unwrap_or_default();
        self.state.changes.known().change_reports(&me, executed).into_iter().map(Into::into).collect()
    }

    /// Returns the name of each member's machine, in committee order. An unknown name is empty.
    #[doc(hidden)]
    #[must_use]
    pub fn machine_names(&self) -> Vec<String> {
        self.state.changes.known().addresses.file_of(&self.committee().committee).1
    }

    /// Waits until this node has moved to an epoch after `epoch`, at which point
    /// [`NodeHandle::committee`] returns the later committee. Never returns if the node stops
    /// first.
    pub async fn until_after(&self, epoch: Epoch) {
        // This cannot fail, because the handle itself keeps the sender alive.
        let _ = self.reports().wait_for(|report| report.epoch > epoch.0).await;
    }

    /// Returns the cluster's first committee and the proofs that lead from it to the current one.
    #[must_use]
    pub fn lineage(&self) -> Arc<CommitteeChain> {
        Arc::clone(&self.state.identity().lineage)
    }

    /// Returns this replica's index in the current committee, or `None` if it is not a member.
    #[must_use]
    pub fn place(&self) -> Option<ReplicaId> {
        self.member().map(|identity| identity.me)
    }

    /// Like `place`, but returns 65535 if this node is not a member.
    #[doc(hidden)]
    #[must_use]
    pub fn me(&self) -> ReplicaId {
        self.state.identity().me
    }

    /// Returns the current committee and its members' addresses. [`NodeHandle::reports`] is
    /// notified when they change.
    #[must_use]
    pub fn committee(&self) -> &CommitteeFile {
        &self.state.identity().committee
    }

    /// Returns the signed handovers from the clusters that preceded this one, newest first. The
    /// list is empty for a cluster that did not start from a snapshot.
    #[must_use]
    pub fn handovers(&self) -> &[MigrationCertificate] {
        &self.state.identity().handovers
    }

    /// Returns the point from which the application's block numbers continue. Messages between
    /// replicas and clients do not use this offset.
    #[must_use]
    pub fn origin(&self) -> SequenceOffset {
        self.state.identity().origin()
    }

    /// Returns true if the application is private. Its routes must then not pass on
    /// [`executed`](Self::executed) blocks, or another client's nonces, outcomes and receipts.
    #[must_use]
    pub fn is_private(&self) -> bool {
        self.state.proven_keys.is_private
    }

    /// Returns the path of the replica directory.
    #[must_use]
    pub fn home(&self) -> &Path {
        &self.state.identity().home
    }

    /// Returns everything that this replica reports about itself and its cluster.
    #[must_use]
    pub fn status(&self) -> Status {
        self.state.full_status()
    }

    /// Returns the part of [`NodeHandle::status`] that concerns consensus and membership.
    #[must_use]
    #[doc(hidden)]
    pub fn report(&self) -> Status {
        self.state.status.report()
    }

    /// Returns how often each reason has made this replica suspect a leader since it started.
    pub(crate) fn suspicions(&self) -> std::collections::BTreeMap<outvote_replica::Suspicion, u64> {
        self.state.status.suspicions()
    }

    pub(crate) fn used_up_budgets(&self) -> Vec<crate::status::UsedUpBudget> {
        self.state.status.used_up_budgets(&self.state.identity().committee.committee)
    }

    /// Returns a receiver that is notified whenever the status of consensus or membership changes.
    /// Its value lacks this replica's own services and resources, so anybody may see it. After the
    /// node has stopped, it keeps the last value. To detect the stop, use [`NodeHandle::executed`].
    #[must_use]
    pub fn reports(&self) -> watch::Receiver<Status> {
        self.state.status.subscribe()
    }

    /// Queries the application on this replica only. The response is not confirmed by other
    /// replicas, so the caller must verify it if this replica is not trusted. Returns `None` while
    /// the replica is repairing its state or stopping. After a restart, the query waits up to five
    /// seconds for the replay of the log, and returns `None` if that takes longer.
    pub async fn query(&self, query: Vec<u8>) -> Option<(Sequence, Answer)> {
        // B1: the permit travels with the query, which stays queued even if the caller disconnects.
        // Otherwise, clients that repeatedly disconnect could fill the executor's queue for
        // everyone.
        let place = Arc::clone(&self.query_slots).acquire_owned().await.ok()?;
        let (sender, receiver) = oneshot::channel();
        let job = ExecutionJob::query(None, query, Sequence(0), move |sequence, answer| {
            let _ = sender.send((sequence, answer, place));
        });
        self.execution.send(job).ok()?;
        let (sequence, answer, _place) = receiver.await.ok()?;
        Some((self.origin().number_of(sequence), answer))
    }

    /// Returns this replica's signed statement of its current status, or `None` if the node is not
    /// a member.
    #[must_use]
    pub fn statement(&self, challenge: Challenge) -> Option<SignedStatement> {
        let signer = self.member()?.reply_signer(self.scheme.as_ref()?);
        Some((&signer.sign_status(status_statement(&self.state, challenge))).into())
    }

    /// Returns a receiver that tracks this replica's last executed block. Blocks are numbered as in
    /// messages to clients: from this cluster's first block, without the offset of
    /// [`NodeHandle::origin`].
    #[doc(hidden)]
    #[must_use]
    pub fn last_executed(&self) -> watch::Receiver<Sequence> {
        self.state.status.executed()
    }

    /// Returns the next nonce that this replica will execute for a session. Returns `None` while
    /// the replica is replaying its log, repairing its state or stopping.
    pub async fn next_nonce(&self, session: PublicKey) -> Option<outvote_types::Nonce> {
        // B1: the budget travels with the lookup, as in `query`.
        let room = self.state.query_budget.take_session()?;
        let (sender, receiver) = oneshot::channel();
        let job = ExecutionJob::session(session, move |_, session_state| {
            let _ = sender.send(session_state.next);
            drop(room);
        });
        self.execution.send(job).ok()?;
        receiver.await.ok()
    }

    /// Subscribes to blocks as this replica executes them. A subscriber that lags is told how many
    /// blocks it missed.
    #[must_use]
    pub fn executed(&self) -> ExecutedBlocks {
        self.executed.subscribe()
    }
}
