//! Decides when to gossip with each other node (H19, H20). Nothing is sent while all members are
//! connected and no change is open.

use crate::exchange::{Exchange, ExchangeStep, GOSSIP_TIMEOUT_US};
use crate::interface::{Answer, Channel, Outbox};
use crate::state::{MembershipState, NodeStatus, ReceivedStatus};
use outvote_types::news::GossipResponse;
use outvote_types::{Blob, Epoch, Instant, Member, PublicKey, Sequence, ToReplica};
use std::collections::{BTreeMap, VecDeque};

/// The polling interval for a peer while gossip is needed.
const POLL_INTERVAL_US: u64 = 1_000_000;
/// The polling interval while an approved change waits only for machines, or has just taken effect.
const FAST_POLL_INTERVAL_US: u64 = 100_000;
/// How long after the latest news the faster polling interval applies.
const FAST_POLL_PERIOD_US: u64 = 10_000_000;
/// The polling interval of a node that is no member and awaits no change. It is shorter than the
/// time for which a peer's status stays valid.
const IDLE_POLL_INTERVAL_US: u64 = 4_000_000;
/// How long after the latest news such a node slows down.
const IDLE_AFTER_US: u64 = 60_000_000;
/// The minimum pause between two exchanges, so that a liar cannot cause constant gossip (B3).
const PAUSE_MIN_US: u64 = 10_000;
/// The time limit for a whole exchange.
const EXCHANGE_TIMEOUT_US: u64 = 2 * GOSSIP_TIMEOUT_US;
/// H6: a peer has caught up if it has reached the block that this node had executed this long ago.
/// Under steady writes no peer is ever exactly current, and one that copies over a slow connection
/// stays seconds behind.
const LAG_US: u64 = 10_000_000;
/// The number of blocks by which a peer may additionally lag and still count as caught up.
const LAG_BLOCKS: u64 = 64;

/// This node's recently executed sequence numbers with their times, oldest first.
#[derive(Default)]
struct ProgressHistory(VecDeque<(Instant, Sequence)>);

impl ProgressHistory {
    /// Records the current position. Returns the position from [`LAG_US`] ago, or the first
    /// recorded one if the history is shorter.
    fn goal(&mut self, now: Instant, executed: Sequence) -> Sequence {
        self.0.push_back((now, executed));
        while self.0.get(1).is_some_and(|(at, _)| now.since(*at) >= LAG_US) {
            self.0.pop_front();
        }
        self.0.front().map_or(executed, |(_, then)| *then)
    }
}

#[derive(Clone, Copy)]
enum Phase {
    /// The next round begins at `earliest` if there is news, and otherwise at `latest`.
    Resting { earliest: Instant, latest: Instant },
    /// The peer has caught up if it is near `goal`.
    Exchanging { deadline: Instant, goal: Sequence },
    /// The machine with this link key was asked for its status report, which says how the new
    /// machines are doing.
    AwaitingReport(PublicKey),
}

/// How much this node depends on hearing from its peers soon.
#[derive(Clone, Copy)]
enum Pace {
    Normal,
    /// A change is about to take effect, or has just done so.
    Urgent,
    /// This node is no member and no change is open. Members contact it once they propose it.
    Bystander,
}

impl Pace {
    /// Returns the pause between two rounds if the latest news is `quiet_us` old.
    const fn pause_us(self, quiet_us: u64) -> u64 {
        match self {
            Self::Urgent | Self::Bystander if quiet_us < FAST_POLL_PERIOD_US => FAST_POLL_INTERVAL_US,
            Self::Bystander if quiet_us >= IDLE_AFTER_US => IDLE_POLL_INTERVAL_US,
            _ => POLL_INTERVAL_US,
        }
    }
}

/// The gossip with one node, which proceeds in rounds.
struct Peer {
    key: PublicKey,
    phase: Phase,
    exchange: Exchange,
    /// The address that the current round uses.
    address: String,
    /// The state's version when the latest round began.
    version: u64,
    /// The state's version when the latest successful round began.
    delivered: Option<u64>,
    pace: Pace,
    news_at: Instant,
    history: ProgressHistory,
}

/// The gossip with all other nodes.
#[derive(Default)]
pub(crate) struct Gossip {
    peers: BTreeMap<PublicKey, Peer>,
    /// The state's version and followed epoch when `peers` was last updated.
    updated_for: Option<(u64, Epoch)>,
}

impl Gossip {
    pub(crate) fn poll(
        &mut self,
        state: &MembershipState,
        outbox: &mut Outbox,
        me: &Member,
        executed: Sequence,
        is_linked: impl Fn(&PublicKey) -> bool,
    ) {
        self.update_peers(state, outbox, me);
        let is_member = state.lineage.present().members.contains(me);
        for peer in self.peers.values_mut() {
            if peer.wake_at(state.version()).is_some_and(|at| at <= state.now) {
                peer.begin_round(state, outbox, executed, is_linked(&peer.key), is_member);
            }
        }
    }

    fn update_peers(&mut self, state: &MembershipState, outbox: &mut Outbox, me: &Member) {
        let current = (state.version(), state.followed);
        let before = self.updated_for.replace(current);
        if before == Some(current) {
            return;
        }
        let peers = state.peers();
        self.peers.retain(|key, _| peers.contains_key(key));
        outbox.close(|channel| matches!(channel, Channel::Gossip(key) if !peers.contains_key(&key)));
        // A starting member skips the first round if it has no news, because its peers usually
        // connect shortly.
        let skips = before.is_none() && state.own.entered.is_some() && state.version() == 0;
        let latest = if skips { state.now.plus(POLL_INTERVAL_US) } else { state.now };
        for key in peers.into_keys().filter(|key| *key != me.consensus_key) {
            self.peers.entry(key).or_insert_with(|| Peer {
                key,
                phase: Phase::Resting { earliest: state.now, latest },
                exchange: Exchange::default(),
                address: String::new(),
                version: state.version(),
                delivered: skips.then_some(0),
                pace: Pace::Normal,
                news_at: state.now,
                history: ProgressHistory::default(),
            });
        }
    }

    pub(crate) fn on_answer(
        &mut self,
        state: &mut MembershipState,
        outbox: &mut Outbox,
        me: &Member,
        key: PublicKey,
        answer: Answer,
    ) {
        if let Some(peer) = self.peers.get_mut(&key) {
            peer.on_answer(state, outbox, me, answer);
        }
    }

    pub(crate) fn wake_at(&self, version: u64) -> Option<Instant> {
        self.peers.values().filter_map(|peer| peer.wake_at(version)).min()
    }
}

impl Peer {
    const fn wake_at(&self, version: u64) -> Option<Instant> {
        match self.phase {
            Phase::Resting { earliest, latest } => {
                Some(if version == self.version { latest } else { earliest })
            }
            Phase::Exchanging { .. } | Phase::AwaitingReport(_) => None,
        }
    }

    fn begin_round(
        &mut self,
        state: &MembershipState,
        outbox: &mut Outbox,
        executed: Sequence,
        is_linked: bool,
        is_member: bool,
    ) {
        if std::mem::replace(&mut self.version, state.version()) != state.version() {
            self.news_at = state.now;
        }
        let is_changing = state.own.entered != Some(state.lineage.epoch()) || !state.has_taken_over();
        // A consensus connection implies that both nodes are in the same epoch.
        let is_needed = is_changing
            || state.open.wanted().next().is_some()
            || !is_linked
            || self.delivered != Some(self.version);
        self.pace = if is_changing && !is_member && state.open.wanted().next().is_none() {
            Pace::Bystander
        } else if is_changing || state.has_agreed_change() {
            Pace::Urgent
        } else {
            Pace::Normal
        };
        let Some(place) = state.addresses.place(&self.key).filter(|_| is_needed) else {
            outbox.close(|channel| channel == Channel::Gossip(self.key));
            self.history = ProgressHistory::default();
            return self.rest(state.now);
        };
        self.address.clone_from(&place.address);
        let deadline = state.now.plus(EXCHANGE_TIMEOUT_US);
        let goal = self.history.goal(state.now, executed);
        self.phase = Phase::Exchanging { deadline, goal };
        let messages = self.exchange.begin(state);
        self.ask(outbox, None, messages, GOSSIP_TIMEOUT_US);
    }

    fn ask(
        &self,
        outbox: &mut Outbox,
        link_key: Option<PublicKey>,
        messages: Vec<ToReplica>,
        timeout_us: u64,
    ) {
        outbox.request(Channel::Gossip(self.key), &self.address, link_key, messages, timeout_us, None);
    }

    fn rest(&mut self, now: Instant) {
        let earliest = now.plus(PAUSE_MIN_US);
        let pause_us = self.pace.pause_us(earliest.since(self.news_at));
        self.phase = Phase::Resting { earliest, latest: earliest.plus(pause_us) };
    }

    fn on_answer(&mut self, state: &mut MembershipState, outbox: &mut Outbox, me: &Member, answer: Answer) {
        match (self.phase, answer) {
            (Phase::Exchanging { deadline, goal }, Answer::Gossip(news, link_key)) => {
                match self.exchange.on_response(state, &self.address, news, link_key) {
                    ExchangeStep::Send(messages) if state.now < deadline => {
                        return self.ask(
                            outbox,
                            None,
                            messages,
                            deadline.since(state.now).min(GOSSIP_TIMEOUT_US),
                        );
                    }
                    ExchangeStep::Send(_) => state.contacts.on_attempt(self.key, &self.address, None),
                    ExchangeStep::Done(news, link_key) => {
                        self.record_status(state, &news, link_key, goal);
                        let peer = Member { consensus_key: self.key, link_key };
                        if state.awaits_consent_of(me) || state.awaits_consent_of(&peer) {
                            return self.ask_for_report(outbox, link_key);
                        }
                    }
                }
            }
            (Phase::Exchanging { .. }, _) => state.contacts.on_attempt(self.key, &self.address, None),
            (Phase::AwaitingReport(link_key), Answer::Report(report)) => {
                state.contacts.on_report(&Member { consensus_key: self.key, link_key }, me, &report);
            }
            _ => {}
        }
        self.rest(state.now);
    }

    /// Records the status of the machine that answered, even if another one was expected.
    fn record_status(
        &mut self,
        state: &mut MembershipState,
        news: &GossipResponse,
        link_key: PublicKey,
        goal: Sequence,
    ) {
        let node_status =
            NodeStatus { may_vote: news.may_vote, entered: news.is_in_epoch.then_some(news.epoch) };
        let has_caught_up = news.executed.plus(LAG_BLOCKS) >= goal;
        let status = ReceivedStatus { at: state.now, node_status, executed: news.executed, has_caught_up };
        state.heard.insert(link_key, status);
        state.contacts.on_attempt(self.key, &self.address, Some(link_key));
        self.delivered = Some(self.version);
    }

    fn ask_for_report(&mut self, outbox: &mut Outbox, link_key: PublicKey) {
        let what = Blob::new(b"status".to_vec()).unwrap_or_default();
        self.phase = Phase::AwaitingReport(link_key);
        self.ask(outbox, Some(link_key), vec![ToReplica::Inspect { id: 0, what }], GOSSIP_TIMEOUT_US);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_bystander_without_news_polls_slowly() {
        let pauses = |pace: Pace| [0, FAST_POLL_PERIOD_US, IDLE_AFTER_US].map(|quiet| pace.pause_us(quiet));
        assert_eq!(pauses(Pace::Normal), [1_000_000; 3]);
        assert_eq!(pauses(Pace::Urgent), [100_000, 1_000_000, 1_000_000]);
        assert_eq!(pauses(Pace::Bystander), [100_000, 1_000_000, 4_000_000]);
    }
}
