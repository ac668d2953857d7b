//! Gossips membership information with the other nodes (H19, H20). Nothing is sent while all
//! members are connected and no change is open.

use super::contacts::PeerReport;
use super::state::ReceivedStatus;
use super::{NodeStatus, PeerConnection, SharedMembership};
use crate::serving::ServingState;
use outvote_types::news::GossipResponse;
use outvote_types::{Blob, Epoch, Member, PublicKey, Sequence, ToClient, ToReplica};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::task::{AbortHandle, JoinSet};

/// The polling interval for a peer while gossip is needed.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The polling interval while an approved change waits only for machines, or has just taken effect.
const FAST_POLL_INTERVAL: Duration = Duration::from_millis(100);
/// How long after the latest news the faster polling interval applies.
const FAST_POLL_PERIOD: Duration = Duration::from_secs(10);
/// The minimum pause between two exchanges, so that a liar cannot cause constant gossip (B3).
const PAUSE_MIN: Duration = Duration::from_millis(10);
/// The timeout for a response.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(4);
/// H6: a peer has caught up if it has reached the block that this node had executed this long ago.
/// Under steady writes no peer is ever exactly current, and one that copies over a slow connection
/// stays seconds behind.
const LAG: Duration = Duration::from_secs(10);
/// The number of blocks by which a peer may additionally lag and still count as caught up.
const LAG_BLOCKS: u64 = 64;

/// This node's recently executed sequence numbers with their times, oldest first.
#[derive(Default)]
struct ProgressHistory(VecDeque<(Instant, Sequence)>);

impl ProgressHistory {
    /// Records the current position. Returns the position from [`LAG`] ago, or the first recorded
    /// one if the history is shorter.
    fn goal(&mut self, executed: Sequence) -> Sequence {
        self.0.push_back((Instant::now(), executed));
        while self.0.get(1).is_some_and(|(at, _)| at.elapsed() >= LAG) {
            self.0.pop_front();
        }
        self.0.front().map_or(executed, |(_, then)| *then)
    }
}

/// A gossip session with the node at one address.
#[derive(Debug, Default)]
pub(crate) struct GossipPeer {
    line: PeerConnection,
    /// The epoch that the peer last reported.
    epoch: Option<Epoch>,
}

impl GossipPeer {
    /// Exchanges gossip until both sides know the same, or one side accepts nothing more. Returns
    /// the peer's last message, which shows what it has accepted, and its link key.
    pub(crate) async fn exchange(
        &mut self,
        membership: &SharedMembership,
        address: &str,
    ) -> Result<(GossipResponse, PublicKey), String> {
        loop {
            let ours = membership.known().lineage.epoch();
            let from = self.epoch.unwrap_or(Epoch(ours.0.saturating_sub(1))).min(ours);
            let (news, shown) = self.once(membership, address, from, ours).await?;
            self.epoch = Some(news.epoch);
            let lineage = Arc::clone(&membership.known().lineage);
            let is_ours = lineage
                .committee(news.epoch)
                .is_some_and(|ours| ours.config_digest() == news.gossip.committee);
            // A liar could claim a different epoch each time. The caller's timeout ends that loop.
            if (news.epoch > lineage.epoch() && lineage.epoch() > ours)
                || (is_ours && news.epoch < ours && news.epoch != from)
            {
                continue;
            }
            if !is_ours {
                // H20: the peer has a different history. Exchange the proofs epoch by epoch, so
                // that both sides find the fork.
                for epoch in (0..ours.0).map(Epoch).take_while(|_| membership.known().fork.is_none()) {
                    self.once(membership, address, epoch, epoch).await?;
                }
            }
            return Ok((news, shown));
        }
    }

    async fn once(
        &mut self,
        membership: &SharedMembership,
        address: &str,
        received: Epoch,
        from: Epoch,
    ) -> Result<(GossipResponse, PublicKey), String> {
        let messages =
            [ToReplica::Gossip(Box::new(membership.known().gossip(received))), ToReplica::GetGossip { from }];
        let (ToClient::News(news), shown) =
            self.line.ask((address, None), &messages, RESPONSE_TIMEOUT).await?
        else {
            return Err(format!("{address} sent an unexpected response"));
        };
        // Everything before an invalid item is kept. After a fork, the peer's later proofs are
        // invalid for this node.
        if membership.take(&news.gossip).is_err() {
            tracing::debug!(
                address,
                "ignoring an invalid item in the membership information that a peer sent"
            );
        }
        Ok((*news, shown))
    }

    /// Asks for the peer's status report, which says how the new machines are doing.
    async fn report(&mut self, address: &str, peer: &Member) -> Option<PeerReport> {
        let question = [ToReplica::Inspect { id: 0, what: Blob::new(b"status".to_vec())? }];
        match self.line.ask((address, Some(peer.link_key)), &question, RESPONSE_TIMEOUT).await.ok()? {
            (ToClient::Report { json, .. }, shown) if shown == peer.link_key => {
                serde_json::from_slice(&json).ok()
            }
            _ => None,
        }
    }

    /// Exchanges news with a peer, and records which machine answered at its address. The peer has
    /// caught up if it is near `goal`. Returns false if no machine answered.
    async fn visit(
        &mut self,
        membership: &SharedMembership,
        (me, key): (&Member, PublicKey),
        address: &str,
        goal: Sequence,
    ) -> bool {
        let answer = tokio::time::timeout(2 * RESPONSE_TIMEOUT, self.exchange(membership, address)).await;
        let Ok(Ok((news, shown))) = answer else {
            membership.on_contact(|contacts| contacts.on_attempt(key, address, None));
            return false;
        };
        let node_status =
            NodeStatus { may_vote: news.may_vote, entered: news.is_in_epoch.then_some(news.epoch) };
        let has_caught_up = news.executed.plus(LAG_BLOCKS) >= goal;
        // The news describes the machine that answered, even if another one was expected.
        membership.on_peer_status(
            shown,
            ReceivedStatus { at: Instant::now(), node_status, executed: news.executed, has_caught_up },
        );
        membership.on_contact(|contacts| contacts.on_attempt(key, address, Some(shown)));
        let peer = Member { consensus_key: key, link_key: shown };
        let is_consent_pending =
            [me, &peer].into_iter().any(|item| membership.known().awaits_consent_of(item));
        if is_consent_pending && let Some(report) = self.report(address, &peer).await {
            membership.on_contact(|contacts| contacts.on_report(&peer, me, &report));
        }
        true
    }
}

/// Runs one gossip task for each peer, and starts and stops tasks as the set of peers changes.
pub(crate) async fn run_gossip(state: Arc<ServingState>, me: Member) {
    let (mut tasks, mut running) = (JoinSet::new(), BTreeMap::<PublicKey, AbortHandle>::new());
    let mut versions = state.changes.versions();
    let mut is_first = true;
    loop {
        let peers = state.changes.known().peers();
        running.extract_if(.., |key, _| !peers.contains_key(key)).for_each(|(_, task)| task.abort());
        for key in peers.into_keys().filter(|key| *key != me.consensus_key) {
            running
                .entry(key)
                .or_insert_with(|| tasks.spawn(gossip_with(Arc::clone(&state), me, key, is_first)));
        }
        is_first = false;
        tokio::select! {
            _ = versions.changed() => {}
            Some(Err(error)) = tasks.join_next() => if let Ok(panic) = error.try_into_panic() {
                std::panic::resume_unwind(panic);
            },
        }
    }
}

async fn gossip_with(state: Arc<ServingState>, me: Member, key: PublicKey, is_start: bool) {
    let membership = &state.changes;
    let (mut gossip_peer, mut versions) = (GossipPeer::default(), membership.versions());
    let (mut received, mut news_at, mut trail) = (None, Instant::now(), ProgressHistory::default());
    if is_start && membership.known().own.entered.is_some() && *versions.borrow() == 0 {
        // Skip the initial gossip, because the peer usually connects shortly and there is no news.
        received = Some(0);
        let _ = tokio::time::timeout(POLL_INTERVAL, versions.changed()).await;
    }
    loop {
        let version = *versions.borrow_and_update();
        let (address, is_needed, is_urgent) = {
            let known = membership.known();
            let is_changing = known.own.entered != Some(known.lineage.epoch()) || !known.is_flush_done();
            let is_needed = is_changing || known.open.wanted().next().is_some() || !is_linked(&state, &key);
            let address = known.addresses.place(&key).map(|place| place.address.clone());
            (address, is_needed || received != Some(version), is_changing || known.has_agreed_change())
        };
        if let Some(address) = address.filter(|_| is_needed) {
            let goal = trail.goal(*state.status.executed().borrow());
            if gossip_peer.visit(membership, (&me, key), &address, goal).await {
                received = Some(version);
            }
        } else {
            (gossip_peer.line, trail) = Default::default();
        }
        tokio::time::sleep(PAUSE_MIN).await;
        let pause = if is_urgent && news_at.elapsed() < FAST_POLL_PERIOD {
            FAST_POLL_INTERVAL
        } else {
            POLL_INTERVAL
        };
        if tokio::time::timeout(pause, versions.changed()).await.is_ok() {
            news_at = Instant::now();
        }
    }
}

/// Returns true if `key` belongs to a member with a peer connection to this replica, which implies
/// that both are in the same epoch.
fn is_linked(state: &ServingState, key: &PublicKey) -> bool {
    state.identity().place_of(key).is_some_and(|id| state.status.reaches(id))
}
