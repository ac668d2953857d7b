//! One server's description of its cluster: the first committee and the members' addresses.

use crate::http;
use outvote_client::{CommitteeFile, request_directory};
use outvote_crypto::{Verifier, authorises_successor};
use outvote_session::committee_file::{NOWHERE, is_machine_name, is_plain_address, machine_names};
use outvote_session::handovers_in;
use outvote_types::limits::MAX_REPLICAS;
use outvote_types::{Committee, Digest, Epoch, Handover, Handovers, PublicKey};
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

/// How long one server may take to respond.
const TIMEOUT: Duration = Duration::from_secs(8);
/// The largest HTTP response that is read.
const RESPONSE_BYTES_MAX: usize = 4 << 20;

/// A server that can be asked for a directory.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Source {
    /// A replica's public port, `HOST:PORT`.
    Replica(String),
    /// The `http://` or `https://` URL of a web app.
    WebApp(String),
}

/// What a committee file says about a member besides its keys.
#[derive(Clone, Debug, Deserialize)]
pub(super) struct MemberInfo {
    pub(super) address: String,
    pub(super) http: String,
    pub(super) name: String,
}

/// A well-formed response. It may still describe another cluster, or list false addresses.
pub(super) struct Directory {
    /// The link key that the replica proved in the handshake. A web app proves none.
    pub(super) sender: Option<PublicKey>,
    pub(super) first: Committee,
    pub(super) handovers: Handovers,
    /// The current members, by link key.
    pub(super) member_info: BTreeMap<PublicKey, MemberInfo>,
}

/// A replica's `directory` report.
#[derive(Deserialize)]
struct Report {
    first_committee_file: String,
    members: Vec<ReportedMember>,
}

#[derive(Deserialize)]
struct ReportedMember {
    link_key: String,
    #[serde(flatten)]
    info: MemberInfo,
}

impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self::Replica(text) | Self::WebApp(text)) = self;
        f.write_str(text)
    }
}

impl Source {
    pub(super) async fn fetch(&self) -> Result<Directory, String> {
        let request = async {
            match self {
                Self::Replica(address) => from_replica(address).await,
                Self::WebApp(url) => from_web_app(url).await,
            }
        };
        let timed_out = |_| format!("no response within {} seconds", TIMEOUT.as_secs());
        tokio::time::timeout(TIMEOUT, request).await.map_err(timed_out)?
    }
}

async fn from_replica(address: &str) -> Result<Directory, String> {
    let (sender, json) = request_directory(address).await?;
    let report: Report = serde_json::from_slice(&json)
        .map_err(|_| "it did not list the members; it may run an older version of Outvote")?;
    let members = report.members.into_iter().take(MAX_REPLICAS);
    let member_info = members.filter_map(|one| Some((PublicKey::from_hex(&one.link_key)?, one.info)));
    Directory::new(Some(sender), &report.first_committee_file, member_info)
}

async fn from_web_app(url: &str) -> Result<Directory, String> {
    split_host_and_port(url).ok_or("this is not a valid URL")?;
    let body = http::fetch(&format!("{url}/api/v1/cluster"), RESPONSE_BYTES_MAX).await;
    let body: Value = serde_json::from_slice(&body.map_err(|error| error.to_string())?).unwrap_or_default();
    let error = body["error"]["message"].as_str().unwrap_or("it did not list the members");
    let text = body["committee_file"].as_str().ok_or(error)?;
    let file = CommitteeFile::parse(text).map_err(|error| error.to_string())?;
    let member_info = file.addresses.into_iter().zip(file.http).zip(machine_names(text));
    let member_info = member_info.map(|((address, http), name)| MemberInfo { address, http, name });
    Directory::new(None, text, file.committee.members.iter().map(|one| one.link_key).zip(member_info))
}

/// Returns a URL's host, and its port if it has one.
pub(super) fn split_host_and_port(url: &str) -> Option<(&str, Option<u16>)> {
    let (_, rest) = url.split_once("://")?;
    let authority = rest.split('/').next()?;
    let with_port = authority.rsplit_once(':').and_then(|(host, port)| Some((host, port.parse().ok()?)));
    let (host, port) = with_port.map_or((authority, None), |(host, port)| (host, Some(port)));
    is_plain_address(&format!("{host}:0")).then_some((host, port))
}

/// Drops the handovers that `first` does not prove. The salt of a cluster's first committee is the
/// digest of the handover before it, so the chain can be followed until a committee had changed.
fn proven_handovers(first: &Committee, listed: &[Handover]) -> Handovers {
    let successors = std::iter::once(first).chain(listed.iter().map(|handover| &handover.record.committee));
    let proven = listed.iter().zip(successors).take_while(|(handover, successor)| {
        successor.epoch() == Epoch(0) && handover.record.digest().0 == successor.genesis_salt
    });
    Handovers::truncated(proven.map(|(handover, _)| handover.clone()).collect())
}

impl Directory {
    fn new(
        sender: Option<PublicKey>,
        committee_file: &str,
        member_info: impl Iterator<Item = (PublicKey, MemberInfo)>,
    ) -> Result<Self, String> {
        let (_, lineage) =
            CommitteeFile::parse_with_lineage(committee_file).map_err(|error| error.to_string())?;
        let is_usable = |MemberInfo { address, http, name }: &MemberInfo| {
            is_plain_address(address)
                && address != NOWHERE
                && (http.is_empty() || is_plain_address(http))
                && (name.is_empty() || is_machine_name(name))
        };
        let member_info = member_info.filter(|(_, info)| is_usable(info)).collect();
        let first = lineage.first().clone();
        Ok(Self {
            sender,
            handovers: proven_handovers(&first, &handovers_in(committee_file)),
            first,
            member_info,
        })
    }

    /// How many signed handovers lead from the cluster with this ID to the described one: zero if
    /// they are the same cluster, and `None` if no connection is proven.
    pub(super) fn handovers_since(&self, cluster: &Digest) -> Option<usize> {
        let (mut committee, mut count) = (&self.first, 0);
        // H12: only a first committee proves its cluster ID. A later one merely claims it.
        while committee.epoch() != Epoch(0) || committee.cluster_id() != *cluster {
            let is_signed = |handover: &&_| authorises_successor(&Verifier::default(), handover, committee);
            committee = &self.handovers.get(count).filter(is_signed)?.record.committee;
            count += 1;
        }
        Some(count)
    }
}
