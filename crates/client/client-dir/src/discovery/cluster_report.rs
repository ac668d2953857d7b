//! One server's description of its cluster: its chain of committees and the members' addresses.

use crate::http;
use outvote_client::{CommitteeFile, Connector, request_directory, request_epoch_proofs};
use outvote_crypto::{CommitteeChain, Verifier};
use outvote_session::chain_selection::Chain;
use outvote_session::committee_file::{NOWHERE, is_machine_name, is_plain_address, machine_names};
use outvote_session::handovers_in;
use outvote_types::PublicKey;
use outvote_types::limits::MAX_REPLICAS;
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
    pub(super) chain: Chain,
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
    pub(super) async fn fetch(&self, connector: &Connector) -> Result<Directory, String> {
        let request = async {
            match self {
                Self::Replica(address) => from_replica(connector, address).await,
                Self::WebApp(url) => from_web_app(url).await,
            }
        };
        let timed_out = |_| format!("no response within {} seconds", TIMEOUT.as_secs());
        tokio::time::timeout(TIMEOUT, request).await.map_err(timed_out)?
    }
}

async fn from_replica(connector: &Connector, address: &str) -> Result<Directory, String> {
    let (sender, json) = request_directory(connector, address).await?;
    let report: Report = serde_json::from_slice(&json).map_err(|_| "it did not list the members")?;
    let members = report.members.into_iter().take(MAX_REPLICAS);
    let member_info = members.filter_map(|one| Some((PublicKey::from_hex(&one.link_key)?, one.info)));
    let text = &report.first_committee_file;
    let first = CommitteeFile::parse_with_lineage(text).map_err(|error| error.to_string())?.1.first().clone();
    let proofs =
        request_epoch_proofs(connector, address).await.ok_or("it did not send its membership changes")?;
    let lineage =
        CommitteeChain::of(&Verifier::default(), first, proofs).map_err(|error| error.to_string())?;
    Ok(Directory::new(Some(sender), lineage, text, member_info))
}

async fn from_web_app(url: &str) -> Result<Directory, String> {
    split_host_and_port(url).ok_or("this is not a valid URL")?;
    let body = http::fetch(&format!("{url}/api/v1/cluster"), RESPONSE_BYTES_MAX).await;
    let body: Value = serde_json::from_slice(&body.map_err(|error| error.to_string())?).unwrap_or_default();
    let error = body["error"]["message"].as_str().unwrap_or("it did not list the members");
    let text = body["committee_file"].as_str().ok_or(error)?;
    let (file, lineage) = CommitteeFile::parse_with_lineage(text).map_err(|error| error.to_string())?;
    let member_info = file.addresses.into_iter().zip(file.http).zip(machine_names(text));
    let member_info = member_info.map(|((address, http), name)| MemberInfo { address, http, name });
    let keys = file.committee.members.iter().map(|one| one.link_key);
    Ok(Directory::new(None, lineage, text, keys.zip(member_info)))
}

/// Returns a URL's host, and its port unless that is the default of its scheme.
pub(super) fn split_host_and_port(url: &str) -> Option<(String, Option<u16>)> {
    let url = url::Url::parse(url).ok()?;
    let host = url.host_str()?;
    is_plain_address(&format!("{host}:0")).then(|| (host.into(), url.port()))
}

impl Directory {
    fn new(
        sender: Option<PublicKey>,
        lineage: CommitteeChain,
        committee_file: &str,
        member_info: impl Iterator<Item = (PublicKey, MemberInfo)>,
    ) -> Self {
        let is_usable = |MemberInfo { address, http, name }: &MemberInfo| {
            is_plain_address(address)
                && address != NOWHERE
                && (http.is_empty() || is_plain_address(http))
                && (name.is_empty() || is_machine_name(name))
        };
        let member_info = member_info.filter(|(_, info)| is_usable(info)).collect();
        let chain = Chain::new(&Verifier::default(), lineage, &handovers_in(committee_file));
        Self { sender, chain, member_info }
    }
}
