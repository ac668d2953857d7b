//! The task that owns a peer's replica, and publishes everything that its handles and events need.

use super::group::proposals;
use super::members::{self, Members};
use super::people::People;
use super::preparation::blocking;
use super::sending::{Sender, Work};
use super::{PeerError, Proposal, carrying, liars};
use crate::Health;
use crate::single::start_checked;
use outvote_client::{Client, Connector, SessionKey};
use outvote_ledger::Application;
use outvote_node::status::Standing;
use outvote_node::{Node, NodeDir, NodeError, NodeHandle, RunningNode, Settings};
use outvote_types::{Evidence, PublicKey, Quorum, ReplicaId};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

/// The pause after a look at the replica's status, which changes with every block.
const STATUS_PAUSE: Duration = Duration::from_millis(100);

/// The phase that the peer's handles want it to be in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    Unjoined,
    Running,
    Stopped,
}

/// The parts of a peer that has joined a group.
#[derive(Clone)]
pub(super) struct Running {
    pub(super) node: NodeHandle,
    pub(super) client: Client,
}

impl Running {
    /// Returns the voters to which this peer is connected, including itself.
    pub(super) async fn reachable(&self) -> Vec<ReplicaId> {
        let connections = self.client.connections().await.unwrap_or_default();
        connections.iter().filter(|connection| connection.up).map(|connection| connection.replica).collect()
    }

    /// Returns true if this peer is connected to the `needed` number of voters, including itself.
    pub(super) async fn reaches(&self, needed: impl FnOnce(Quorum) -> usize) -> bool {
        let reachable = self.reachable().await.len();
        self.client.committee().committee.quorum().is_ok_and(|quorum| reachable >= needed(quorum))
    }
}

#[derive(Default)]
pub(super) struct State {
    pub(super) running: Option<Running>,
    pub(super) health: Option<Health>,
    /// True while a stored command is overdue, whatever the voters report.
    pub(super) is_sending_stalled: bool,
    pub(super) members: Members,
    /// The people who have a vote, and the sizes of their committee.
    pub(super) voters: Vec<PublicKey>,
    pub(super) quorum: Option<Quorum>,
    /// One proof against each person who has lied.
    pub(super) liars: BTreeMap<PublicKey, Evidence>,
    /// True while this peer is a member whose key may not vote (D17, D18).
    pub(super) has_lost_vote: bool,
    /// The proposals that this peer has yet to approve.
    pub(super) proposals: Vec<Proposal>,
    /// Set once the peer has stopped and its directory is free, with the failure if there was one.
    pub(super) end: Option<Option<Arc<NodeError>>>,
}

impl State {
    pub(super) fn running(&self) -> Result<Running, PeerError> {
        match &self.end {
            None => self.running.clone().ok_or(PeerError::NotJoined),
            Some(failure) => Err(failure.clone().map_or(PeerError::Stopped, PeerError::Replica)),
        }
    }
}

/// Waits until the peer has started or ended.
pub(super) async fn until_running(mut state: watch::Receiver<State>) -> Result<Running, PeerError> {
    let state = state.wait_for(|state| state.running.is_some() || state.end.is_some()).await;
    state.map_err(|_| PeerError::Stopped)?.running()
}

pub(super) struct Supervisor {
    pub(super) dir: NodeDir,
    pub(super) key: SessionKey,
    pub(super) connector: Connector,
    pub(super) people: People,
    pub(super) phase: watch::Receiver<Phase>,
    pub(super) state: watch::Sender<State>,
    pub(super) shares_commands: bool,
}

impl Supervisor {
    /// Runs until the replica fails, or until the handles ask for a stop or are all dropped.
    pub(super) async fn run(self, application: Box<dyn Application>, work: Work) {
        let sender = Sender::start(work, self.state.clone());
        let result = match sender {
            Ok(sender) => {
                let result = self.serve(application).await;
                sender.stop().await;
                result
            }
            Err(error) => Err(error),
        };
        let failure = result.err().map(|error| match error {
            PeerError::Replica(error) => error,
            other => Arc::new(NodeError::Config {
                path: self.dir.root().into(),
                line: 0,
                message: other.to_string(),
            }),
        });
        self.state.send_modify(|state| {
            state.running = None;
            state.end = Some(failure);
        });
    }

    async fn serve(&self, application: Box<dyn Application>) -> Result<(), PeerError> {
        let mut phase = self.phase.clone();
        if !phase
            .wait_for(|phase| *phase != Phase::Unjoined)
            .await
            .is_ok_and(|phase| *phase == Phase::Running)
        {
            return Ok(());
        }
        let mut node = self.start(application).await?;
        let handle = node.handle().clone();
        let result = tokio::select! {
            () = async { drop(phase.wait_for(|phase| *phase == Phase::Stopped).await) } => Ok(()),
            error = node.failure() => Err(error.into()),
            result = self.publish(handle) => result,
        };
        node.stop().await;
        result
    }

    async fn start(&self, application: Box<dyn Application>) -> Result<RunningNode, PeerError> {
        let dir = self.dir.clone();
        let people = self.people.clone();
        let node = blocking(move || {
            // The invitation comes first, because its names were checked when the peer joined.
            people.on_committee(&dir.load_committee()?);
            let settings = Settings::load(&dir.config())?;
            Ok(Node::with_settings(dir, settings, application))
        });
        Ok(start_checked(node.await?.connector(self.connector.clone())).await?)
    }

    /// Keeps the state up to date.
    async fn publish(&self, node: NodeHandle) -> Result<(), PeerError> {
        self.people.on_committee(node.committee());
        let people = self.people.clone();
        let builder = node.client_builder().on_change(move |latest| people.on_committee(&latest.file));
        let client = builder.identity(Arc::clone(&self.key)).connect_lazy()?;
        let running = Running { node, client };
        self.state.send_modify(|state| {
            state.running = Some(running.clone());
            state.health = None;
        });
        tokio::join!(
            self.follow_health(&running.client),
            self.follow_replica(&running.node),
            members::follow(&running.client, &self.state),
            members::enrol(&running, &self.dir, self.key.public_key(), &self.state),
            carrying::run(&running.node, self.state.subscribe(), self.shares_commands),
            liars::ask_voters(&running, &self.people, &self.state),
        );
        Ok(())
    }

    async fn follow_health(&self, client: &Client) {
        let mut changes = Health::watch(client);
        while let Some(mut health) = changes.next().await {
            health.who_mut().iter_mut().for_each(|key| *key = self.people.owner(*key));
            self.state.send_modify(|state| state.health = Some(health));
        }
    }

    async fn follow_replica(&self, node: &NodeHandle) {
        let mut reports = node.reports();
        let mut known = None;
        loop {
            let status = node.status();
            let own = status.replicas.get(usize::from(status.me));
            let is_lost = status.standing == Standing::Member && own.is_some_and(|own| own.observer);
            self.state
                .send_if_modified(|state| std::mem::replace(&mut state.has_lost_vote, is_lost) != is_lost);
            let current = (node.committee(), status.changes, status.evidence, status.former_evidence);
            if known.as_ref() != Some(&current) {
                let (committee, changes, ..) = &current;
                self.people.on_committee(committee);
                self.people.on_proposals(changes);
                self.state.send_modify(|state| {
                    state.proposals = proposals(node, &self.people);
                    state.voters = self.people.voters(committee);
                    state.quorum = committee.committee.quorum().ok();
                });
                liars::record(&node.status(), node, &self.people, &self.state);
                known = Some(current);
            }
            tokio::time::sleep(STATUS_PAUSE).await;
            if reports.changed().await.is_err() {
                return;
            }
        }
    }
}
