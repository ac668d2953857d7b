//! What an application's routes may ask the node that they are served by.

use super::executed_blocks::ExecutedSource;
use super::{ChangeRefusal, ExecutedBlocks, ExecutedSender, ServingState, Wish, status_statement};
use crate::execution::ExecutionJob;
use crate::process::{ChangeReport, Clock, Identity, Lies, NO_PLACE, Report};
use outvote_crypto::{Lineage, Scheme, sign_body};
use outvote_session::{Answered, CommitteeFile, SignedStatement};
use outvote_types::{
    Answer, Approval, Challenge, Digest, Epoch, Handover, Origin, Outcome, PublicKey, ReplicaId, Sequence,
    Signed, ToClient,
};
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::Sender;
use tokio::sync::{Semaphore, broadcast, oneshot, watch};

/// Questions of the application's routes that are under way at once. Each answer may have 1 MiB,
/// and waits for a thread that gives way to all others.
const QUESTIONS_MAX: usize = 64;

/// A cloneable handle to a running node.
#[derive(Clone)]
pub struct NodeHandle {
    pub(super) state: Arc<ServingState>,
    pub(super) execution: Sender<ExecutionJob>,
    executed: ExecutedSource,
    questions: Arc<Semaphore>,
    /// Signs [`Approval`]s and statements here, and a demonstration's lies. `None` in tests of the
    /// HTTP side alone.
    scheme: Option<Arc<dyn Scheme>>,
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
        let questions = Arc::new(Semaphore::new(QUESTIONS_MAX));
        Self { state, execution, executed: executed.source(), questions, scheme: None }
    }

    pub(crate) fn signing_with(self, scheme: &Arc<dyn Scheme>) -> Self {
        Self { scheme: Some(Arc::clone(scheme)), ..self }
    }

    /// Says yes to a statement of the application in this member's name, now. It is signed as an
    /// [`Approval`], which stands for nothing in the protocol. `None` where no replica runs.
    #[must_use]
    pub fn approve(&self, statement: Digest) -> Option<Signed<Approval>> {
        let identity = self.member()?;
        let approval = Approval { replica: identity.me, time: Clock::wall(), statement };
        Some(sign_body(&**self.scheme.as_ref()?, &identity.committee.committee.domain(), approval))
    }

    /// Who this node is, if it is a member.
    fn member(&self) -> Option<&Arc<Identity>> {
        Some(self.state.identity()).filter(|identity| identity.me != NO_PLACE)
    }

    fn key(&self) -> Result<&dyn Scheme, ChangeRefusal> {
        self.scheme.as_deref().ok_or(ChangeRefusal::NoMember)
    }

    /// Proposes a change of the members, approves it in this member's name, and tells its identity.
    /// It happens by itself once a quorum has approved it and its newcomers have the state.
    ///
    /// Whoever may call this or [`NodeHandle::approve_change`] speaks for this machine's operator.
    ///
    /// # Errors
    /// When the rules do not allow it, or this node is no member.
    pub fn propose_change(&self, wish: Wish) -> Result<Digest, ChangeRefusal> {
        self.state.changes.propose(self.key()?, &self.state.changes.draft(wish)?)
    }

    /// Says yes to an open change in this member's name.
    ///
    /// # Errors
    /// When no such change is open, or this node is no member or has withdrawn from it.
    pub fn approve_change(&self, change: Digest) -> Result<(), ChangeRefusal> {
        self.state.changes.approve(self.key()?, change)
    }

    /// Has the members stop counting this one's yes, for good. The signature is out, though: who
    /// has kept it can use it until the change lapses.
    ///
    /// # Errors
    /// When no such change is open, or this member has not approved it.
    pub fn withdraw_change(&self, change: Digest) -> Result<(), ChangeRefusal> {
        self.state.changes.withdraw(self.key()?, change)
    }

    /// Tells the others where this node is reached from now on, `host:port`. Without `http` its
    /// page stays where it is.
    ///
    /// # Errors
    /// When the address is invalid or belongs to another machine of the cluster, or when this node
    /// is neither a member nor proposed.
    pub fn announce_address(&self, address: &str, http: Option<&str>) -> Result<(), ChangeRefusal> {
        self.state.changes.check_address(self.key()?, address, None)?;
        self.state.changes.announce(self.key()?, address, http).map(drop)
    }

    /// The changes that are open. The report has them a moment later.
    #[must_use]
    pub fn changes(&self) -> Vec<ChangeReport> {
        let executed = *self.state.status.executed().borrow();
        let me = self.key().map(Scheme::public_key).unwrap_or_default();
        self.state.changes.known().change_reports(&me, executed)
    }

    /// Whose machine each member is, in the members' order; empty where that is not known.
    #[must_use]
    pub fn machine_names(&self) -> Vec<String> {
        self.state.changes.known().addresses.file_of(&self.committee().committee).1
    }

    /// Waits until this node has followed the members beyond this epoch: [`NodeHandle::committee`]
    /// is a later one then. Never ends once the node has stopped.
    pub async fn until_after(&self, epoch: Epoch) {
        // The sender is this handle's own.
        let _ = self.reports().wait_for(|report| report.epoch > epoch.0).await;
    }

    /// The cluster's first committee, and the proofs that lead from there to the present one.
    #[must_use]
    pub fn lineage(&self) -> Arc<Lineage> {
        Arc::clone(&self.state.identity().lineage)
    }

    /// This replica's index in the present committee; `None` if it is no member yet, or any more.
    #[must_use]
    pub fn place(&self) -> Option<ReplicaId> {
        self.member().map(|identity| identity.me)
    }

    /// The same, and 65535 for no member.
    #[must_use]
    pub fn me(&self) -> ReplicaId {
        self.state.identity().me
    }

    /// The present committee and the members' addresses. [`NodeHandle::reports`] wakes when that is
    /// another one.
    #[must_use]
    pub fn committee(&self) -> &CommitteeFile {
        &self.state.identity().committee
    }

    /// The committees before this one, the latest first, and what their members signed of it. A
    /// cluster's first committee has none.
    #[must_use]
    pub fn handovers(&self) -> &[Handover] {
        &self.state.identity().handovers
    }

    /// Where the application's numbering of blocks begins, which the messages between replicas and
    /// clients do not know.
    #[must_use]
    pub fn origin(&self) -> Origin {
        self.state.identity().origin()
    }

    /// This replica's folder.
    #[must_use]
    pub fn home(&self) -> &Path {
        &self.state.identity().home
    }

    /// The cluster as this replica sees it.
    #[must_use]
    pub fn report(&self) -> Report {
        self.state.status.report()
    }

    /// Wakes when the report changed. Once the node has stopped, the last one stays:
    /// [`NodeHandle::executed`] tells when that is.
    #[must_use]
    pub fn reports(&self) -> watch::Receiver<Report> {
        self.state.status.subscribe()
    }

    /// Asks the application of this replica alone: one replica's word, to be checked by its user.
    /// `None` while this replica repairs its state or stops.
    pub async fn query(&self, question: Vec<u8>) -> Option<(Sequence, Answer)> {
        // B1: others may ask once this one has its answer. Its place goes with the question, which
        // waits on when its caller hangs up. Otherwise a crowd that does so would fill the
        // executor's line for everybody.
        let place = Arc::clone(&self.questions).acquire_owned().await.ok()?;
        let (sender, receiver) = oneshot::channel();
        let job = ExecutionJob::query(None, question, Sequence(0), move |sequence, answer| {
            let _ = sender.send((sequence, answer, place));
        });
        self.execution.send(job).ok()?;
        let (sequence, answer, _place) = receiver.await.ok()?;
        Some((self.origin().number_of(sequence), answer))
    }

    /// What this replica says of itself now, signed. `None` where no replica runs.
    #[must_use]
    pub fn statement(&self, challenge: Challenge) -> Option<SignedStatement> {
        let signer = self.member()?.word(self.scheme.as_ref()?);
        Some((&signer.on_itself(status_statement(&self.state, challenge))).into())
    }

    /// The last block that this replica has executed, and word of the next. It is numbered as in
    /// messages to clients: from this committee's first block, not from [`NodeHandle::origin`].
    #[must_use]
    pub fn last_executed(&self) -> watch::Receiver<Sequence> {
        self.state.status.executed()
    }

    /// What a replica of a demonstration that was told to corrupt answers hands on in the place of
    /// this one: its own lie under its own signature, beside the others' that do not fit. `None` at
    /// every other replica.
    #[must_use]
    pub fn falsified(&self, answered: &Answered) -> Option<Answered> {
        Lies::are_possible(self.state.identity()).ok()?;
        let me = self.me();
        let behaviour = self.state.status.read(|report| {
            let own = report.replicas.get(me.index()).filter(|own| own.behaviour != "honest");
            own.map(|own| own.behaviour.clone())
        })?;
        let mut lies = Lies::new(self.state.identity(), self.scheme.as_ref()?);
        lies.switch(&behaviour).ok()?;
        let mut proof = answered.proof.clone();
        let place = proof.iter().position(|outcome| outcome.body.replica == me).unwrap_or(0);
        let own = proof.get_mut(place)?;
        own.body = Outcome { replica: me, ..own.body };
        let truth = ToClient::Answer { id: 0, outcome: own.clone(), answer: answered.answer.clone() };
        let ToClient::Answer { outcome, answer, .. } = lies.answer(truth)? else { return None };
        *own = outcome;
        (answer != answered.answer).then_some(Answered { answer, proof, ..*answered })
    }

    /// Where a session stands at this replica: the next nonce that will be executed.
    pub async fn next_nonce(&self, session: PublicKey) -> Option<outvote_types::Nonce> {
        // B1: its place goes with the question, as above.
        let room = self.state.question_budget.take_session()?;
        let (sender, receiver) = oneshot::channel();
        let job = ExecutionJob::session(session, move |_, standing| {
            let _ = sender.send(standing.next);
            drop(room);
        });
        self.execution.send(job).ok()?;
        receiver.await.ok()
    }

    /// What this replica hears and notes from now on, a line each as in traces of the simulator.
    /// `None` where this is no demonstration. While somebody has it, each message is read once
    /// more.
    #[must_use]
    pub fn heard(&self) -> Option<broadcast::Receiver<Arc<str>>> {
        Some(self.state.recorder.as_ref()?.watch())
    }

    /// Executed blocks as they come. A receiver that lags is told how many it missed.
    #[must_use]
    pub fn executed(&self) -> ExecutedBlocks {
        self.executed.subscribe()
    }
}
