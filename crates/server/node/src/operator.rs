//! Lets a replica's operator manage membership changes, using the keys in the replica directory and
//! the members' client ports.

use crate::process::NodeError;
use crate::replica_dir::{LoadedMembership, NodeDir};
use crate::serving::{PeerConnection, SharedMembership, Target};
use futures_util::future::join_all;
use outvote_crypto::{CommitteeChain, Ed25519};
use outvote_membership::{
    ChangeRejection, Exchange, ExchangeStep, GOSSIP_TIMEOUT_US, Learner, MembershipChangeRequest, Proposal,
};
use outvote_session::CommitteeFile;
use outvote_transport::{Connector, Limits};
use outvote_types::news::{GossipResponse, PendingChange};
use outvote_types::{Digest, PublicKey, ReplicaId, Signature, ToClient};
use std::sync::Arc;
use std::time::Duration;

/// The timeout for an exchange with one member.
const EXCHANGE_TIMEOUT: Duration = Duration::from_secs(5);
/// How long to wait for the replica at an address to identify itself.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// Signs membership operations with a replica's key and sends them to all members. The replica
/// itself need not be running, and is contacted like any other member. Nothing is written to disk.
#[derive(Debug)]
pub struct Operator {
    membership: SharedMembership,
    key: Ed25519,
    /// If set, the only address that is contacted.
    through: Option<String>,
    connector: Connector,
}

impl Operator {
    /// Loads the keys and the committee from a replica directory.
    ///
    /// # Errors
    /// Fails if the keys or the committee file cannot be read.
    pub fn of(home: &NodeDir) -> Result<Self, NodeError> {
        Ok(Self {
            membership: LoadedMembership::load(home)?.membership,
            key: Ed25519::new(home.keys()?.consensus),
            through: None,
            connector: Connector::default(),
        })
    }

    /// Contacts only the replica at this address, which passes everything on to the others. A
    /// machine cannot always reach its own replica at the address that the committee lists.
    #[doc(hidden)]
    #[must_use]
    pub fn through(self, address: String) -> Self {
        Self { through: Some(address), ..self }
    }

    /// Reaches the members through a transport.
    #[doc(hidden)]
    #[must_use]
    pub fn connector(self, connector: Connector) -> Self {
        Self { connector, ..self }
    }

    /// Returns the latest known committee: the one in the replica directory, or a later one that
    /// the members have proven.
    #[must_use]
    pub fn committee(&self) -> CommitteeFile {
        let known = self.membership.known();
        known.addresses.file_of(known.lineage.present()).0
    }

    /// Returns the proofs that lead from the genesis to the latest known committee.
    #[must_use]
    pub fn lineage(&self) -> Arc<CommitteeChain> {
        Arc::clone(&self.membership.known().lineage)
    }

    /// Asks all members for the pending membership changes, and returns them with their signatures
    /// verified.
    ///
    /// # Errors
    /// Fails if no member responds.
    pub async fn changes(&self) -> Result<Vec<PendingChange>, ChangeRejection> {
        self.gossip_with_all(|_| true).await?;
        Ok(self.membership.known().open_changes().collect())
    }

    /// Returns the known address, HTTP address and name of a member or of a proposed new member.
    #[must_use]
    pub fn place_of(&self, member: &outvote_types::Member) -> Option<Learner> {
        let place = self.membership.known().addresses.place(&member.consensus_key)?.clone();
        Some(Learner { member: *member, address: place.address, http: place.http, name: place.name })
    }

    /// Turns a membership change request into a proposal, which can be shown to the operator before
    /// it is submitted.
    ///
    /// # Errors
    /// Fails if the membership rules do not allow the change.
    pub fn draft(&self, request: MembershipChangeRequest) -> Result<Proposal, ChangeRejection> {
        self.membership.known().draft(request)
    }

    /// Proposes a change and approves it. Returns the number of members that accepted the proposal.
    ///
    /// # Errors
    /// Fails if this replica is not a member, or if no member accepted it.
    pub async fn propose(&self, proposal: &Proposal) -> Result<usize, ChangeRejection> {
        let id = self.membership.update(|machine| machine.state.propose(&self.key, proposal))?;
        self.publish_signed(id, |change| &change.approvals).await
    }

    /// Approves one of the changes from [`Operator::changes`]. Returns the number of members that
    /// accepted the approval.
    ///
    /// # Errors
    /// Fails if the change is not pending or has an older release's format, this replica is not a
    /// member, or no member accepted the approval.
    pub async fn approve(&self, change: Digest) -> Result<usize, ChangeRejection> {
        self.find(change).await?;
        self.membership.update(|machine| machine.state.approve(&self.key, change))?;
        self.publish_signed(change, |change| &change.approvals).await
    }

    /// Withdraws this replica's approval of a change. Returns the number of members that accepted
    /// the withdrawal.
    ///
    /// # Errors
    /// Fails if this replica has not approved the change, or if no member accepted the withdrawal.
    pub async fn withdraw(&self, change: Digest) -> Result<usize, ChangeRejection> {
        self.changes().await?;
        self.membership.update(|machine| machine.state.withdraw(&self.key, change))?;
        self.publish_signed(change, |change| &change.withdrawals).await
    }

    /// Announces a new address for this replica. If `http` is `None`, its HTTP address is
    /// unchanged. Returns the number of members that accepted the announcement.
    ///
    /// # Errors
    /// When the address is invalid or belongs to another machine of the cluster, when this replica
    /// is neither a member nor proposed, or when no member has accepted the address.
    pub async fn announce(&self, address: &str, http: Option<&str>) -> Result<usize, ChangeRejection> {
        let answered = probe(&self.connector, address).await;
        self.membership.known().check_address(&self.key, address, answered)?;
        let signed = self.membership.update(|machine| machine.state.announce(&self.key, address, http))?;
        self.gossip_with_all(|news| news.gossip.addresses.contains(&signed)).await
    }

    /// Connects to an address and returns the link key of the replica that answers there.
    #[doc(hidden)]
    pub async fn link_key_at(address: &str) -> Option<PublicKey> {
        probe(&Connector::default(), address).await
    }

    /// Like [`Self::link_key_at`], through this operator's transport.
    #[doc(hidden)]
    pub async fn probe(&self, address: &str) -> Option<PublicKey> {
        probe(&self.connector, address).await
    }

    /// Fetches the pending changes unless `change` is already known, so that the operator signs
    /// exactly what was displayed.
    async fn find(&self, change: Digest) -> Result<(), ChangeRejection> {
        if !self.membership.known().has_change(&change) {
            self.changes().await?;
        }
        Ok(())
    }

    async fn publish_signed(
        &self,
        id: Digest,
        part: fn(&PendingChange) -> &[(ReplicaId, Signature)],
    ) -> Result<usize, ChangeRejection> {
        let epoch = self.lineage().epoch();
        let me = self.membership.known().place_of(&self.key)?;
        let has_it = |change: &PendingChange| {
            change.change.id() == id && part(change).iter().any(|(member, _)| *member == me)
        };
        // A later epoch also counts as success, because this may have been the last approval
        // needed.
        self.gossip_with_all(|news| news.epoch > epoch || news.gossip.changes.iter().any(has_it)).await
    }

    /// Exchanges gossip with the node at an address, unless it lacks the `expected` link key.
    /// Returns its last message and its link key.
    async fn exchange(
        &self,
        address: &str,
        expected: Option<PublicKey>,
    ) -> Result<(Box<GossipResponse>, PublicKey), String> {
        let mut exchange = Exchange::default();
        let mut connection = PeerConnection::default();
        let file = self.committee();
        let mut members = file.committee.members.iter().zip(&file.addresses);
        let listed = members.find(|(_, listed)| *listed == address).map(|(member, _)| member.link_key);
        let target = Target { address, listed, expected };
        let mut messages = exchange.begin(&self.membership.known());
        loop {
            let asking =
                connection.ask(&self.connector, target, &messages, Duration::from_micros(GOSSIP_TIMEOUT_US));
            let (ToClient::News(news), link_key) = asking.await? else {
                return Err(format!("{address} sent an unexpected response"));
            };
            match self
                .membership
                .update(|machine| exchange.on_response(&mut machine.state, address, news, link_key))
            {
                ExchangeStep::Send(next) => messages = next,
                ExchangeStep::Done(news, link_key) => return Ok((news, link_key)),
            }
        }
    }

    /// Exchanges membership gossip with all members, and returns the number whose response
    /// satisfies `has_taken`. Fails if that number is zero.
    async fn gossip_with_all(
        &self,
        has_taken: impl Fn(&GossipResponse) -> bool,
    ) -> Result<usize, ChangeRejection> {
        let file = self.committee();
        let publish = async |address: &String| {
            let response = tokio::time::timeout(EXCHANGE_TIMEOUT, self.exchange(address, None)).await;
            response.unwrap_or_else(|_| Err(format!("{address} does not answer")))
        };
        let addresses = self.through.as_ref().map_or(&file.addresses[..], std::slice::from_ref);
        let answers = join_all(addresses.iter().map(publish)).await;
        let is_member = |key| {
            self.lineage()
                .present()
                .members
                .iter()
                .chain(file.committee.members.iter())
                .any(|member| member.link_key == key)
        };
        match answers.iter().flatten().filter(|(news, key)| is_member(*key) && has_taken(news)).count() {
            0 => {
                let reason = answers.into_iter().find_map(Result::err);
                Err(ChangeRejection::Unheard(reason.unwrap_or_else(|| "every member rejected it".into())))
            }
            count => Ok(count),
        }
    }
}

async fn probe(connector: &Connector, address: &str) -> Option<PublicKey> {
    let limits = Limits { handshake_timeout: PROBE_TIMEOUT, ..Limits::default() };
    Some(connector.connect_unpinned(address, None, &limits).await.ok()?.2)
}
