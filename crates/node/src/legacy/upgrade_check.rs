//! E21: asks the peers whether this replica may have slept through an upgrade, and if so, compares
//! its results and its state with theirs.

use crate::execution::{ExecutionJob, with_ledger};
use crate::process::Report;
use crate::serving::{ExecutionReport, LookupJob, PeerConnection, ResultRoots, ServingState, Verdict};
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt as _, StreamExt as _};
use outvote_crypto::Scheme;
use outvote_types::caller::introduction_bytes;
use outvote_types::{Domain, Quorum, ReplicaId, Sequence, ToClient, ToReplica};
use std::pin::pin;
use std::sync::Arc;
use std::sync::mpsc::Sender;
use std::time::Duration;
use tokio::time::{sleep, timeout};

const LOG_TARGET: &str = "outvote_node::serving::upgrade_check";

/// The pause before a peer that had nothing new is asked again.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The operator is warned if the replica is silent at one of these intervals.
const WARNING_INTERVAL: Duration = Duration::from_secs(30);
/// How long to wait for the remaining peers, if they are wanted but not connected.
const CONNECT_GRACE: Duration = Duration::from_secs(1);
/// A peer reads its archive at low priority.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);

/// The task that runs in each crash-tolerant epoch, until it has completed once.
pub(crate) struct UpgradeCheck {
    pub(crate) state: Arc<ServingState>,
    pub(crate) scheme: Arc<dyn Scheme>,
    pub(crate) execution: Sender<ExecutionJob>,
    pub(crate) lookups: Sender<LookupJob>,
}

impl UpgradeCheck {
    pub(crate) async fn run(self, quorum: Quorum) {
        let mut checking = pin!(self.check(quorum));
        while timeout(WARNING_INTERVAL, &mut checking).await.is_err() {
            if self.state.policy.is_upgrade_suspected() {
                tracing::warn!(target: LOG_TARGET,
                    "this replica answers no client until other replicas have confirmed its state. Check that \
                     they run the same program, and that this machine can connect to their addresses"
                );
            }
        }
        // This continues the block streams. Sending fails only if the node is stopping.
        let _ = self.lookups.send(LookupJob::Advanced);
    }

    async fn check(&self, quorum: Quorum) {
        let state = &self.state;
        let check = &state.policy.missed_upgrade;
        let asking = |id| async move {
            let report = self.public_report(id).await;
            (report.executed, report.is_serving || report.executed.is_none())
        };
        let reported = self.hear_peers(quorum, asking).await.into_iter().flatten().max().unwrap_or(0);
        let Some((checked, last)) = check.on_reports(Sequence(reported)) else { return };
        tracing::info!(target: LOG_TARGET, "comparing the missed blocks with the other replicas before answering clients");
        let verdicts = self.hear_peers(quorum, |id| self.compare(id, checked, last)).await;
        let unconfirmed = Verdict::last_unconfirmed(verdicts, quorum.quorum() - 1);
        if unconfirmed > Sequence(0) {
            tracing::warn!(target: LOG_TARGET,
                "the other replicas have other results for block {}, which this replica had missed, or no \
                 longer store them. This replica therefore withholds the missed results up to that block",
                state.identity().origin().number_of(unconfirmed)
            );
        }
        let Some(skipped) = self.last_skipped(checked).await else { return };
        check.pass(unconfirmed.max(skipped));
        tracing::info!(target: LOG_TARGET, "the missed blocks have been compared, so this replica answers clients again");
    }

    /// Asks all peers. `ask` returns a response, and whether it is conclusive. This waits for
    /// `q - 1` responses, because one of those peers has every block. Unless that many are
    /// conclusive, it also gives the other peers some time.
    async fn hear_peers<T, F: Future<Output = (T, bool)>>(
        &self,
        quorum: Quorum,
        ask: impl Fn(ReplicaId) -> F,
    ) -> Vec<T> {
        let mut unheard: Vec<_> = quorum.members().filter(|id| *id != self.state.identity().me).collect();
        let mut asking: FuturesUnordered<_> =
            unheard.iter().map(|&id| ask(id).map(move |found| (id, found))).collect();
        let (needed, mut responses, mut conclusive) = (quorum.quorum() - 1, Vec::new(), 0);
        while conclusive < needed {
            let next = tokio::select! {
                next = asking.next() => next,
                () = self.grace_for(&unheard), if responses.len() >= needed => None,
            };
            let Some((id, (response, is_conclusive))) = next else { break };
            unheard.retain(|peer| *peer != id);
            responses.push(response);
            conclusive += usize::from(is_conclusive);
        }
        responses
    }

    /// Gives these peers time to respond, but little once none of them is connected.
    async fn grace_for(&self, peers: &[ReplicaId]) {
        let disconnected = async {
            sleep(CONNECT_GRACE).await;
            while peers.iter().any(|id| self.state.status.reaches(*id)) {
                sleep(POLL_INTERVAL).await;
            }
        };
        let _ = timeout(RESPONSE_TIMEOUT, disconnected).await;
    }

    /// The comparison skips the blocks before a state transfer's gap. Returns the end of that gap
    /// if missed blocks are stored before it, and otherwise 0.
    async fn last_skipped(&self, checked: Sequence) -> Option<Sequence> {
        with_ledger(&self.execution, move |ledger| {
            let archive = ledger.archive();
            let (first, oldest) = (checked.next().max(archive.first_kept()), archive.oldest());
            Ok(Sequence(if first < oldest && archive.block(first)?.is_some() { oldest.0 - 1 } else { 0 }))
        })
        .await
    }

    /// This sends no introduction, because the first releases would close the connection.
    async fn public_report(&self, id: ReplicaId) -> ExecutionReport {
        self.ask(id, &mut PeerConnection::default(), &[ExecutionReport::request(Sequence(0))]).await
    }

    /// Waits until the peer has the same state at block `last` or later, and compares the results
    /// after `checked`. Also returns whether the verdict is conclusive.
    async fn compare(&self, id: ReplicaId, mut checked: Sequence, last: Sequence) -> (Verdict, bool) {
        let (mut connection, mut verdict) = (PeerConnection::default(), Verdict::default());
        // An earlier release has nothing to compare.
        let ExecutionReport { executed: Some(_), is_serving, .. } = self.public_report(id).await else {
            return (verdict, false);
        };
        // Each block before the match may have been executed on a wrong state.
        let matched = self.until_states_match(id, &mut connection, last).await;
        while checked < matched {
            let first = checked.next();
            let theirs = self.ask(id, &mut connection, &self.member_request(id, first)).await.results;
            let until = matched.min(Sequence(theirs.until));
            let reading = with_ledger(&self.execution, move |ledger| {
                let own =
                    ResultRoots::read(ledger.archive(), first, until.min(ledger.executor().executed()))?;
                // A state transfer may have skipped far more blocks than one list has.
                Ok((own.until.max(ledger.archive().oldest().0.saturating_sub(1)), own))
            });
            let (compared, own) = reading.await.unwrap_or_default();
            verdict.add(&own, &theirs);
            if compared > checked.0 {
                checked = Sequence(compared);
            } else {
                sleep(POLL_INTERVAL).await;
            }
        }
        (verdict, is_serving && verdict.lacks == Sequence(0))
    }

    /// Returns a block from `last` on after which the peer has this replica's state.
    async fn until_states_match(
        &self,
        id: ReplicaId,
        connection: &mut PeerConnection,
        last: Sequence,
    ) -> Sequence {
        let (status, request) = (&self.state.status, self.member_request(id, Sequence(u64::MAX)));
        loop {
            let theirs = self.ask(id, connection, &request).await.state;
            if let Some((at, theirs)) = theirs.filter(|(at, _)| *at >= last.0) {
                // The status outlives this task, so waiting cannot fail.
                drop(status.executed().wait_for(|own| own.0 >= at).await);
                // The execution thread records a digest only when it executes a block.
                let current =
                    with_ledger(&self.execution, |ledger| Ok(ledger.state_digest())).await.flatten();
                let current = current.filter(|(own, _)| own.0 == at).map(|(_, digest)| digest);
                let own = current.or_else(|| status.comparison().own_at(Sequence(at)));
                if own.is_some_and(|own| own.to_hex() == theirs) {
                    return Sequence(at);
                }
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Proves this replica's key, and asks for the state and for the results from block `first` on.
    fn member_request(&self, id: ReplicaId, first: Sequence) -> [ToReplica; 2] {
        let committee = &self.state.identity().committee.committee;
        let bytes = introduction_bytes(
            &Domain::clients(&committee.cluster_id()),
            &committee.members[id.index()].link_key,
        );
        let (key, signature) = (self.scheme.public_key(), self.scheme.sign(&bytes));
        [ToReplica::Introduce { key, signature }, ExecutionReport::request(first)]
    }

    /// Asks a peer as soon as it is connected, and until it responds.
    async fn ask(
        &self,
        id: ReplicaId,
        connection: &mut PeerConnection,
        messages: &[ToReplica],
    ) -> ExecutionReport {
        let is_connected =
            |report: &Report| report.replicas.get(id.index()).is_some_and(|entry| entry.reachable);
        let mut reports = self.state.status.subscribe();
        loop {
            // The status outlives this task, so waiting cannot fail.
            drop(reports.wait_for(is_connected).await);
            let file = &self.state.identity().committee;
            if let Some((address, member)) = file.address(id).zip(file.committee.member(id))
                && let Ok(ToClient::Report { json, .. }) = connection
                    .ask_of(&self.state.connector, address, member.link_key, messages, RESPONSE_TIMEOUT)
                    .await
                && let Ok(report) = serde_json::from_slice(&json)
            {
                return report;
            }
            sleep(POLL_INTERVAL).await;
        }
    }
}
