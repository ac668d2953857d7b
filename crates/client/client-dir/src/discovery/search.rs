//! Collects the servers' directories, and derives one committee file from them.
//!
//! The search sends an `Inspect` request for `directory` to the public port of each replica in a
//! cluster locator. Replicas apply the same rate limit as to `status` requests. The response is
//! JSON with `first_committee_file` (the first committee and any handovers) and `members`
//! (`link_key`, `address`, `http` and `name`).
//!
//! If no replica responds, the search tries `/api/v1/cluster` at the link's web address. For
//! `https://`, it trusts the system's root certificates, or those in `SSL_CERT_FILE`. If the link
//! lists no replicas, it also tries the link's host, at the link's port plus 100 or else at 4100.

use super::Discovered;
use super::cluster_report::{self, Directory, MemberInfo, Source};
use crate::error::Error;
use crate::following::with_known_names;
use outvote_client::{ClientError, CommitteeFile, Connector, LatestCommittee};
use outvote_session::chain_selection::{Anchor, Candidate, Chain, select};
use outvote_session::committee_file::NOWHERE;
use outvote_text::escape;
use outvote_types::{Digest, PublicKey};
use std::collections::BTreeSet;
use tokio::task::JoinSet;

/// The port in the manual's examples, and its distance from the web app's port in the defaults.
const USUAL_PORT: u16 = 4100;
const PORT_OFFSET: u16 = 100;

/// The responses and failures so far.
pub(super) struct Search {
    connector: Connector,
    cluster: Digest,
    asked: BTreeSet<Source>,
    /// Only directories that claim to belong to the wanted cluster or to a successor.
    found: Vec<(Source, Directory)>,
    /// How many of the first entries in `found` come from servers that the caller named.
    named: usize,
    problems: Vec<String>,
}

impl Search {
    /// Asks the named servers, and then the members that those list.
    pub(super) async fn run(
        connector: &Connector,
        cluster: Digest,
        replicas: &[String],
        web_app: Option<&str>,
    ) -> Self {
        let (asked, found, problems) = Default::default();
        let mut search = Self { connector: connector.clone(), cluster, asked, found, named: 0, problems };
        search.ask(replicas.iter().cloned().map(Source::Replica)).await;
        if let Some(url) = web_app.filter(|_| search.found.is_empty()) {
            let guess = guess_replica_address(url).filter(|_| replicas.is_empty());
            search.ask(guess.map(Source::Replica).into_iter().chain([Source::WebApp(url.into())])).await;
        }
        search.named = search.found.len();
        search.ask(search.addresses().into_iter().map(Source::Replica)).await;
        search
    }

    /// Asks all sources that have not been asked yet, concurrently.
    async fn ask(&mut self, sources: impl Iterator<Item = Source>) {
        let new = sources.filter(|source| self.asked.insert(source.clone()));
        let request = |source: Source| {
            let connector = self.connector.clone();
            async move { (source.fetch(&connector).await, source) }
        };
        let requests: JoinSet<_> = new.map(request).collect();
        for (response, source) in requests.join_all().await {
            match response {
                Ok(found) if found.chain.mentions(self.cluster) => self.found.push((source, found)),
                Ok(_) => self.problems.push(format!("{source}: it serves a different cluster")),
                Err(problem) => self.problems.push(format!("{source}: {}", escape(&problem))),
            }
        }
    }

    /// Returns the presented committee whose digest starts with these hexadecimal digits.
    pub(super) fn anchor_starting_with(&self, digits: &str) -> Option<Anchor> {
        let mut anchors = self.directories().flat_map(|one| one.chain.anchors());
        anchors.find(|anchor| anchor.digest.to_hex().starts_with(digits))
    }

    /// Returns the current committee that follows from `anchor`, with its members' addresses.
    /// `known` is the committee that the client has stored, if it has one.
    pub(super) async fn resolve(
        &self,
        anchor: Anchor,
        known: Option<&LatestCommittee>,
    ) -> Result<Discovered, Error> {
        // H32: no address settles a conflict for an existing directory, since anybody can send one.
        let chain = self.select(anchor, if known.is_some() { 0 } else { self.named })?;
        let stored = |key: &PublicKey| {
            let file = &known?.file;
            let id = file.committee.members.iter().position(|member| member.link_key == *key)?;
            Some((file.addresses[id].clone(), file.http[id].clone())).filter(|place| place.0 != NOWHERE)
        };
        let committee = chain.lineage().present().clone();
        let places = committee.members.iter().map(|member| stored(&member.link_key));
        let (addresses, http) = places.map(|place| place.unwrap_or((NOWHERE.into(), String::new()))).unzip();
        let start = CommitteeFile { committee, addresses, http };
        let mut latest =
            LatestCommittee::find_after(&self.connector, &start, chain.lineage(), &self.addresses()).await?;
        let members: Vec<PublicKey> = latest.file.committee.members.iter().map(|one| one.link_key).collect();
        // If more than f members respond, the addresses do not all come from liars.
        let responded = members.iter().filter(|key| self.directory_of(key).is_some()).count();
        let needed = latest.file.committee.quorum().map_err(ClientError::from)?.weak();
        if responded < needed {
            return Err(self.error(&format!(
                "only {responded} of this cluster's replicas could be reached, and {needed} are needed"
            )));
        }
        for (id, key) in members.iter().enumerate() {
            // H25: other members' statements replace neither a stored nor a signed address.
            let is_usable = self.directory_of(key).is_some() || latest.file.addresses[id] == NOWHERE;
            let is_kept = stored(key).is_some_and(|(address, _)| !self.has_moved(key, address));
            if let Some(MemberInfo { address, http, name }) = self.info_of(key, &members).cloned() {
                latest.names[id] = name;
                if is_usable {
                    latest.file.http[id] = http;
                }
                if is_usable && !is_kept {
                    latest.file.addresses[id] = address;
                }
            }
        }
        let latest = known.into_iter().fold(latest, with_known_names);
        Ok(Discovered { latest, handovers: chain.handovers().clone() })
    }

    /// Selects the real chain. The first `named` responses count as those of named servers.
    fn select(&self, anchor: Anchor, named: usize) -> Result<&Chain, Error> {
        if self.found.is_empty() {
            return Err(self.error("no replica of this cluster could be reached"));
        }
        let candidates = self.directories().enumerate();
        let candidates: Vec<_> =
            candidates.map(|(index, one)| Candidate { chain: &one.chain, is_named: index < named }).collect();
        select(anchor, &candidates).map_err(|error| {
            let unproven = self.found.iter().filter(|(_, one)| one.chain.anchors().all(|own| own != anchor));
            let unproven = unproven.map(|(source, _)| {
                format!("{source}: it serves a different cluster, or cannot prove that it continues this one")
            });
            let problems = self.problems.iter().cloned().chain(unproven).collect();
            Error::Discovery { summary: error.to_string(), problems }
        })
    }

    pub(super) fn directories(&self) -> impl Iterator<Item = &Directory> {
        self.found.iter().map(|(_, directory)| directory)
    }

    /// Every address that any directory lists for a member.
    fn addresses(&self) -> Vec<String> {
        let member_info = self.directories().flat_map(|one| one.member_info.values());
        member_info.map(|info| info.address.clone()).collect::<BTreeSet<_>>().into_iter().collect()
    }

    fn directory_of(&self, link_key: &PublicKey) -> Option<&Directory> {
        self.directories().find(|one| one.sender.as_ref() == Some(link_key))
    }

    /// Returns true if the member has responded, but not at `address`.
    fn has_moved(&self, link_key: &PublicKey, address: String) -> bool {
        let source = Source::Replica(address);
        let is_there = self.found.iter().any(|(at, one)| *at == source && one.sender == Some(*link_key));
        !is_there && self.directory_of(link_key).is_some()
    }

    /// The member's own statement, or else the one that most members make, or else the web app's.
    fn info_of(&self, link_key: &PublicKey, members: &[PublicKey]) -> Option<&MemberInfo> {
        let stated_by = |member: &PublicKey| self.directory_of(member)?.member_info.get(link_key);
        let stated: Vec<&MemberInfo> = members.iter().filter_map(stated_by).collect();
        let votes = |info: &&MemberInfo| {
            stated.iter().filter(|other| other.address == info.address && other.http == info.http).count()
        };
        let of_web_app = || self.directories().find(|one| one.sender.is_none())?.member_info.get(link_key);
        stated_by(link_key).or_else(|| stated.iter().copied().max_by_key(votes)).or_else(of_web_app)
    }

    fn error(&self, summary: &str) -> Error {
        Error::Discovery { summary: summary.into(), problems: self.problems.clone() }
    }
}

/// A link may name only the web app, which usually runs beside a replica.
fn guess_replica_address(url: &str) -> Option<String> {
    let (host, port) = cluster_report::split_host_and_port(url)?;
    let port = port.map_or(Some(USUAL_PORT), |port| port.checked_add(PORT_OFFSET))?;
    Some(format!("{host}:{port}"))
}
