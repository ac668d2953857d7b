//! Asks the other members for their digests while a feed waits for a confirmation. Each member has
//! its own task, so that a slow one delays nobody and keeps its connection.

use super::confirmation_report::{ConfirmationReport, Opinion, Topic};
use super::verdict::Verdict;
use crate::serving::{NodeHandle, PeerConnection};
use outvote_types::caller::introduction_bytes;
use outvote_types::{Digest, Domain, Epoch, PublicKey, Quorum, Sequence, ToClient, ToReplica};
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::timeout;

/// The pause before a member is asked the same question again starts short, because that member is
/// usually about to execute the block. It then doubles.
const FIRST_PAUSE: Duration = Duration::from_millis(2);
const LONGEST_PAUSE: Duration = Duration::from_secs(1);
/// A member reads its archive at low priority.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);

/// Each other member's latest report, with its topic.
type Reports = Vec<Option<(Topic, ConfirmationReport)>>;

/// The other members of one committee. Dropping this closes the connections to them.
pub(super) struct Peers {
    node: NodeHandle,
    pub(super) epoch: Epoch,
    quorum: Option<Quorum>,
    wanted: watch::Sender<Option<Topic>>,
    reports: watch::Sender<Reports>,
    _tasks: JoinSet<()>,
}

/// The members are asked for as long as this value exists.
pub(super) struct Asking<'a>(&'a watch::Sender<Option<Topic>>);

impl Drop for Asking<'_> {
    fn drop(&mut self) {
        self.0.send_replace(None);
    }
}

impl Peers {
    pub(super) fn of(node: &NodeHandle) -> Self {
        let identity = node.state.identity();
        let committee = &identity.committee.committee;
        let own = committee.member(identity.me);
        // The members would not answer a node outside their committee.
        let others: Vec<_> =
            committee.members.iter().filter(|one| own.is_some_and(|own| own != *one)).collect();
        let wanted = watch::Sender::new(None);
        let reports = watch::Sender::new(vec![None; others.len()]);
        let mut tasks = JoinSet::new();
        for (index, member) in others.into_iter().enumerate() {
            let peer = Peer {
                node: node.clone(),
                link_key: member.link_key,
                connection: PeerConnection::default(),
                introduction: introduction(node, member.link_key),
            };
            tasks.spawn(peer.run(wanted.subscribe(), reports.clone(), index));
        }
        let quorum = own.and(committee.quorum().ok());
        Self { node: node.clone(), epoch: committee.epoch(), quorum, wanted, reports, _tasks: tasks }
    }

    pub(super) fn ask(&self, topic: Topic) -> Asking<'_> {
        self.wanted.send_replace(Some(topic));
        Asking(&self.wanted)
    }

    /// Returns a receiver that is notified of each further report.
    pub(super) fn responses(&self) -> watch::Receiver<Reports> {
        self.reports.subscribe()
    }

    /// Judges this replica's digest for `block` by the reports so far.
    pub(super) fn verdict(&self, topic: Topic, block: Sequence, own: Digest) -> Verdict {
        let Some(quorum) = self.quorum else { return Verdict::Open };
        // D17: a single replica relies on itself, so it must be allowed to answer clients.
        if quorum.n() == 1 && !self.node.state.policy.may_reply() {
            return Verdict::Open;
        }
        let is_about_states = topic == Topic::States;
        let opinion = |report: &Option<(Topic, ConfirmationReport)>| match report {
            Some((topic, report)) if (*topic == Topic::States) == is_about_states => {
                report.opinion_on(block, own)
            }
            _ => Opinion::Unknown,
        };
        Verdict::of(quorum, self.reports.borrow().iter().map(opinion))
    }
}

/// R15: proves to the member with this link key that a connection comes from another member.
fn introduction(node: &NodeHandle, link_key: PublicKey) -> Option<ToReplica> {
    let scheme = &node.state.attester.get()?.scheme;
    let bytes = introduction_bytes(&Domain::clients(&node.committee().committee.cluster_id()), &link_key);
    Some(ToReplica::Introduce { key: scheme.public_key(), signature: scheme.sign(&bytes) })
}

struct Peer {
    node: NodeHandle,
    link_key: PublicKey,
    connection: PeerConnection,
    introduction: Option<ToReplica>,
}

impl Peer {
    async fn run(
        mut self,
        mut wanted: watch::Receiver<Option<Topic>>,
        reports: watch::Sender<Reports>,
        index: usize,
    ) {
        let mut pause = FIRST_PAUSE;
        let mut is_introduced = false;
        while let Some(topic) = wanted.wait_for(Option::is_some).await.ok().and_then(|topic| *topic) {
            let report = self.ask(topic, is_introduced).await;
            // An empty report may come from a new connection, which has had no introduction.
            is_introduced = report.as_ref().is_some_and(|report| report.oldest > 0);
            let Some(report) = report else {
                // New blocks must not make this task dial an offline member more often.
                pause = LONGEST_PAUSE.min(2 * pause);
                tokio::time::sleep(pause).await;
                continue;
            };
            reports.send_modify(|reports| reports[index] = Some((topic, report)));
            let is_repeated = timeout(pause, wanted.changed()).await.is_err();
            pause = if is_repeated { LONGEST_PAUSE.min(2 * pause) } else { FIRST_PAUSE };
        }
    }

    async fn ask(&mut self, topic: Topic, is_introduced: bool) -> Option<ConfirmationReport> {
        let file = self.node.committee();
        let index = file.committee.members.iter().position(|member| member.link_key == self.link_key)?;
        let introduction = self.introduction.clone().filter(|_| !is_introduced);
        let messages: Vec<ToReplica> = introduction.into_iter().chain([topic.request()]).collect();
        let asking = self.connection.ask_of(
            self.node.connector(),
            file.addresses.get(index)?,
            self.link_key,
            &messages,
            RESPONSE_TIMEOUT,
        );
        let ToClient::Report { json, .. } = asking.await.ok()? else { return None };
        let report: ConfirmationReport = serde_json::from_slice(&json).ok()?;
        // Only blocks can be gone. A liar must not lower the number of digests that a state needs.
        Some(if topic == Topic::States { ConfirmationReport { oldest: 0, ..report } } else { report })
    }
}
