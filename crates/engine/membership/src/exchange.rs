//! One exchange of gossip with one node (H19, H20).

use crate::{MembershipState, Notice};
use outvote_types::news::GossipResponse;
use outvote_types::{Epoch, PublicKey, ToReplica};

/// The timeout for a response to gossip, in microseconds.
pub const GOSSIP_TIMEOUT_US: u64 = 4_000_000;

/// Exchanges gossip with a node until both sides know the same, or one side accepts nothing more. A
/// liar can prolong an exchange by claiming a different epoch each time, so the caller must limit
/// its duration.
#[derive(Debug, Default)]
pub struct Exchange {
    /// The epoch that the peer last reported. It carries over to the next exchange.
    peer_epoch: Option<Epoch>,
    /// This node's epoch when it sent the latest request.
    ours: Epoch,
    /// The first epoch whose proof that request contained.
    from: Epoch,
    /// Set while searching for a fork: the next epoch to compare, and the exchange's result.
    search: Option<(Epoch, Box<GossipResponse>, PublicKey)>,
}

/// The next step of an [`Exchange`].
pub enum ExchangeStep {
    /// Send these messages, and pass the response to [`Exchange::on_response`].
    Send(Vec<ToReplica>),
    /// The exchange is over. Contains the peer's last message, which shows what it has accepted,
    /// and its link key.
    Done(Box<GossipResponse>, PublicKey),
}

impl Exchange {
    /// Begins an exchange, and returns the first messages to send.
    pub fn begin(&mut self, state: &MembershipState) -> Vec<ToReplica> {
        self.ours = state.lineage.epoch();
        self.search = None;
        self.from = self.peer_epoch.unwrap_or(Epoch(self.ours.0.saturating_sub(1))).min(self.ours);
        messages(state, self.from, self.ours)
    }

    /// Merges the response of the node with this address and link key into `state`.
    pub fn on_response(
        &mut self,
        state: &mut MembershipState,
        address: &str,
        news: Box<GossipResponse>,
        link_key: PublicKey,
    ) -> ExchangeStep {
        // Everything before an invalid item is kept. After a fork, the peer's later proofs are
        // invalid for this node.
        if state.take(&news.gossip).is_err() {
            state.notices.push(Notice::InvalidGossip(address.into()));
        }
        if let Some(search) = self.search.take() {
            return self.search_fork(state, search);
        }
        self.peer_epoch = Some(news.epoch);
        let lineage = &state.lineage;
        let ours = self.ours;
        let is_ours =
            lineage.committee(news.epoch).is_some_and(|known| known.config_digest() == news.gossip.committee);
        if (news.epoch > lineage.epoch() && lineage.epoch() > ours)
            || (is_ours && news.epoch < ours && news.epoch != self.from)
        {
            return ExchangeStep::Send(self.begin(state));
        }
        if is_ours {
            ExchangeStep::Done(news, link_key)
        } else {
            self.search_fork(state, (Epoch(0), news, link_key))
        }
    }

    /// H20: the peer has a different history. Exchanges the proofs epoch by epoch, so that both
    /// sides find the fork.
    fn search_fork(
        &mut self,
        state: &MembershipState,
        (epoch, news, link_key): (Epoch, Box<GossipResponse>, PublicKey),
    ) -> ExchangeStep {
        if epoch >= self.ours || state.fork.is_some() {
            return ExchangeStep::Done(news, link_key);
        }
        self.search = Some((Epoch(epoch.0 + 1), news, link_key));
        ExchangeStep::Send(messages(state, epoch, epoch))
    }
}

/// Offers the proofs from epoch `offered` onwards, and asks for those from `wanted` onwards.
fn messages(state: &MembershipState, offered: Epoch, wanted: Epoch) -> Vec<ToReplica> {
    vec![ToReplica::Gossip(Box::new(state.gossip(offered))), ToReplica::GetGossip { from: wanted }]
}
