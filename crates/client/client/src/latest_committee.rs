//! Discovers a cluster's current committee, starting from a known one (H22).

use crate::error::ClientError;
use outvote_crypto::{Check, CommitteeChain, Verifier};
use outvote_session::CommitteeFile;
use outvote_session::committee_file::{NOWHERE, is_machine_name, is_plain_address};
use outvote_session::epoch_changes::with_lineage;
use outvote_transport::{Connector, Limits};
use outvote_types::news::{Address, GossipResponse, SignedAddress};
use outvote_types::{Committee, Domain, Epoch, Member, PublicKey, ToClient, ToReplica, decode, encode};
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout_at};

/// H22: how long to wait for all members to respond. Keys of former members could prove a different
/// history, and only a second response would reveal the conflict.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(2);
/// How long to keep waiting after the first proof has arrived, for a client that was connected
/// until the epoch ended.
const URGENT_SEARCH_GRACE_PERIOD: Duration = Duration::from_millis(50);
/// The maximum number of proof messages accepted from one replica per search. This is enough for
/// 1,024 membership changes.
const MAX_PAGES: usize = 64;

/// The latest committee that was found, and its proofs.
#[derive(Clone, Debug)]
pub struct LatestCommittee {
    /// The committee and its members' addresses.
    pub file: CommitteeFile,
    /// The name that each member gave its machine, in committee order. A name is empty if the
    /// member has not announced one.
    pub names: Vec<String>,
    /// The proven chain of committees, starting with the genesis.
    pub lineage: CommitteeChain,
}

/// An address to ask, and the link key that the committee lists with it.
type Target = (String, Option<PublicKey>);
/// A responding replica's link key and the messages that it sent.
type Response = (PublicKey, Vec<GossipResponse>);

impl LatestCommittee {
    /// Asks the members of `known`, and any replicas at the `extra_addresses` addresses, for proofs
    /// of membership changes, and follows these proofs. The result is never older than `known`. If
    /// no replica responds and `known` is the cluster's first committee, the result is `known`.
    ///
    /// # Errors
    /// Fails if two proofs conflict, or if `known` is a later committee and no replica proves that
    /// it descends from the genesis.
    pub async fn find(known: &CommitteeFile, extra_addresses: &[String]) -> Result<Self, ClientError> {
        Self::find_through(&Connector::default(), known, extra_addresses).await
    }

    /// Like [`Self::find`], through a transport.
    ///
    /// # Errors
    /// See [`Self::find`].
    #[doc(hidden)]
    pub async fn find_through(
        connector: &Connector,
        known: &CommitteeFile,
        extra_addresses: &[String],
    ) -> Result<Self, ClientError> {
        Self::search(connector, known, None, extra_addresses, false).await
    }

    /// Like [`Self::find`], for a caller that has the proofs that lead to `known`.
    ///
    /// # Errors
    /// Fails if two proofs conflict.
    #[doc(hidden)]
    pub async fn find_after(
        connector: &Connector,
        known: &CommitteeFile,
        proven: &CommitteeChain,
        extra_addresses: &[String],
    ) -> Result<Self, ClientError> {
        Self::search(connector, known, Some(proven.clone()), extra_addresses, false).await
    }

    /// Returns the text of `committee.toml` for this committee, including its proofs.
    #[must_use]
    pub fn to_toml(&self) -> String {
        with_lineage(&self.file.to_toml_with_names(&self.names), &self.lineage)
    }

    pub(crate) async fn search(
        connector: &Connector,
        known: &CommitteeFile,
        mut proven: Option<CommitteeChain>,
        extra_addresses: &[String],
        is_urgent: bool,
    ) -> Result<Self, ClientError> {
        let mut file = known.clone();
        let mut announcements = Vec::new();
        let verifier = Verifier::default();
        proven = proven.or_else(|| CommitteeChain::new(known.committee.clone()).ok());
        loop {
            let from = proven.as_ref().map_or(Epoch(0), CommitteeChain::epoch);
            let members = file.addresses.iter().zip(file.committee.members.iter());
            let mut targets: Vec<_> =
                members.map(|(address, member)| (address.clone(), Some(member.link_key))).collect();
            targets.extend(extra_addresses.iter().map(|address| (address.clone(), None)));
            let responses = ask_all(connector, targets, from, is_urgent).await;
            let lineage =
                proven.or_else(|| responses.iter().find_map(|(_, pages)| chain_to(&known.committee, pages)));
            let mut lineage = lineage.ok_or(ClientError::NoProofs)?;
            // Ignore proofs about past epochs, so that the keys of former members cannot block this
            // client.
            let now = lineage.epoch();
            let news = responses.iter().flat_map(|(_, pages)| pages);
            let proofs = news.clone().flat_map(|news| news.gossip.epoch_proofs.iter());
            lineage.follow(&verifier, proofs.filter(|proof| proof.epoch() >= Some(now)).cloned())?;
            announcements.extend(news.flat_map(|news| news.gossip.addresses.iter().cloned()));
            let mut latest = Self::with_addresses(lineage, &file, &announcements, &responses);
            latest.undo_unconfirmed_moves(connector, &file, &responses).await;
            // Repeat the search unless the committee is unchanged, because the new members may know
            // of a further change. With `is_urgent`, the client instead finds out when they close
            // the connection.
            if is_urgent || latest.file.committee == file.committee {
                return Ok(latest);
            }
            file = latest.file;
            proven = Some(latest.lineage);
        }
    }

    /// H25: a liar can replay a member's outdated announcement. Unless an honest member must be
    /// among the responders, a known address is replaced only if the new one leads to its member.
    async fn undo_unconfirmed_moves(
        &mut self,
        connector: &Connector,
        old: &CommitteeFile,
        responses: &[Response],
    ) {
        let CommitteeFile { committee, addresses, http } = &mut self.file;
        let is_among = |member: &Member, all: &[Response]| all.iter().any(|(key, _)| *key == member.link_key);
        let responded = committee.members.iter().filter(|member| is_among(member, responses)).count();
        if committee.quorum().is_ok_and(|quorum| responded >= quorum.weak()) {
            return;
        }
        let stored = |member: &Member| {
            let index = old.committee.members.iter().position(|known| known == member)?;
            old.addresses.get(index).filter(|address| *address != NOWHERE).zip(old.http.get(index))
        };
        let mut moved = Vec::new();
        for (member, address) in committee.members.iter().zip(addresses.iter()) {
            if stored(member).is_some_and(|(stored, _)| stored != address) {
                moved.push((address.clone(), Some(member.link_key)));
            }
        }
        let confirmations = ask_all(connector, moved, committee.epoch, false).await;
        for (id, member) in committee.members.iter().enumerate() {
            if let Some(stored) = stored(member).filter(|_| !is_among(member, &confirmations)) {
                addresses[id] = stored.0.clone();
                http[id] = stored.1.clone();
            }
        }
    }

    /// H25: chooses each member's address. A member that has just responded keeps its known
    /// address. Otherwise, its most recently announced address is used.
    fn with_addresses(
        lineage: CommitteeChain,
        old: &CommitteeFile,
        announcements: &[SignedAddress],
        responses: &[Response],
    ) -> Self {
        let committee = lineage.present().clone();
        let mut file = CommitteeFile { committee, addresses: Vec::new(), http: Vec::new() };
        let mut names = Vec::new();
        for member in lineage.present().members.iter() {
            let own = newest(member, announcements, &Domain::clients(&file.committee.cluster_id()));
            let text = |part: fn(&Address) -> &[u8]| own.and_then(|own| plain(part(own)));
            let index = old.committee.members.iter().position(|known| known == member);
            let stored = |all: &[String]| index.and_then(|index| all.get(index).cloned());
            let has_answered = responses.iter().any(|(key, _)| *key == member.link_key);
            let choose = |stored: Option<String>, own: Option<String>| {
                let stored = stored.filter(|address| address != NOWHERE);
                if has_answered { stored.or(own) } else { own.or(stored) }
            };
            let address = choose(stored(&old.addresses), text(|own| &own.address));
            file.addresses.push(address.unwrap_or_else(|| NOWHERE.into()));
            file.http.push(choose(stored(&old.http), text(|own| &own.http)).unwrap_or_default());
            let name = own.and_then(|own| String::from_utf8(own.name.to_vec()).ok());
            names.push(name.filter(|name| is_machine_name(name)).unwrap_or_default());
        }
        Self { file, names, lineage }
    }
}

/// H12: builds a lineage from one replica's proofs, if they lead from the genesis to `known`.
fn chain_to(known: &Committee, pages: &[GossipResponse]) -> Option<CommitteeChain> {
    let proofs = pages.iter().flat_map(|news| news.gossip.epoch_proofs.iter().cloned());
    let proofs = proofs.take(usize::try_from(known.epoch.0).ok()?);
    let lineage = CommitteeChain::of(&Verifier::default(), pages.first()?.first.clone()?, proofs).ok()?;
    (lineage.present() == known).then_some(lineage)
}

fn newest<'a>(member: &Member, announcements: &'a [SignedAddress], clients: &Domain) -> Option<&'a Address> {
    let key = member.consensus_key;
    let mut own: Vec<_> =
        announcements.iter().filter(|one| one.body.of == key && one.body.by == key).collect();
    own.sort_by_key(|one| one.body.time);
    let verifier = Verifier::default();
    let is_signed = |one: &&SignedAddress| {
        verifier.verify_one(&Check { key, bytes: one.body.signing_bytes(clients), signature: one.signature })
    };
    own.into_iter().rev().find(is_signed).map(|one| &one.body)
}

fn plain(bytes: &[u8]) -> Option<String> {
    String::from_utf8(bytes.to_vec()).ok().filter(|text| is_plain_address(text))
}

async fn ask_all(connector: &Connector, targets: Vec<Target>, from: Epoch, is_urgent: bool) -> Vec<Response> {
    let mut asking: JoinSet<_> =
        targets.into_iter().map(|target| ask(connector.clone(), target, from)).collect();
    let mut responses = Vec::new();
    let mut end = Instant::now() + SEARCH_TIMEOUT;
    while let Ok(Some(responder)) = timeout_at(end, asking.join_next()).await {
        let Ok(Some(responder)) = responder else { continue };
        if is_urgent && responder.1.iter().any(|news| !news.gossip.epoch_proofs.is_empty()) {
            end = end.min(Instant::now() + URGENT_SEARCH_GRACE_PERIOD);
        }
        responses.push(responder);
    }
    responses
}

/// Fetches proofs of membership changes from one address. Accepts any link key, because a new
/// member may have taken over a former member's address.
pub(crate) async fn ask(
    connector: Connector,
    (address, listed): Target,
    mut from: Epoch,
) -> Option<Response> {
    let (mut reader, mut writer, key) =
        connector.connect_unpinned(&address, listed, &Limits::default()).await.ok()?;
    let mut pages = Vec::new();
    while pages.len() < MAX_PAGES {
        writer.send(&[encode(&ToReplica::GetGossip { from })]).await.ok()?;
        let news = loop {
            if let ToClient::News(news) = decode(&reader.next().await.ok()??).ok()? {
                break *news;
            }
        };
        let next = Epoch(from.0.saturating_add(news.gossip.epoch_proofs.len() as u64));
        let is_all = next == from || next >= news.epoch;
        pages.push(news);
        if is_all {
            break;
        }
        from = next;
    }
    Some((key, pages))
}
