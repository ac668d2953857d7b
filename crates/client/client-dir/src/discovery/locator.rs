//! The part of a link that leads a client to its cluster.

use super::{Anchor, fetch_committee_file, find_current};
use crate::address::{PublicAddress, is_loopback_address};
use crate::dir::ClientDir;
use crate::error::Error;
use crate::seen;
use outvote_client::CommitteeFile;
use outvote_types::{Digest, PublicKey};

/// Names a cluster, and says where to ask for its committee file. An application puts these fields
/// into its links, in a format of its own choice.
///
/// Only the cluster ID and the hints are trusted, and only by a directory that has no cluster yet.
/// A server at a wrong address cannot make a client accept another committee.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterLocator {
    /// The cluster's ID.
    pub cluster: Digest,
    /// The addresses of some replicas.
    pub replicas: Vec<String>,
    /// Entries of the form `NAME=VALUE`, which name the current committee (H30) and the routes to
    /// replicas without a public address.
    pub hints: Vec<String>,
    /// The URL of a replica's web server, which is asked if none of the addresses helps.
    pub web_app: Option<String>,
    /// Addresses from the user instead of the link. They are asked first.
    pub preferred: Vec<String>,
}

impl ClusterLocator {
    /// Describes this committee's cluster for a new link. The addresses start with that of the
    /// member with the consensus key `own`, and omit those that other machines cannot reach.
    pub fn of(file: &CommitteeFile, own: Option<PublicKey>) -> Self {
        let position = file.committee.members.iter().position(|member| Some(member.consensus_key) == own);
        let mut replicas = file.addresses.clone();
        replicas.rotate_left(position.unwrap_or(0));
        replicas.retain(|address| PublicAddress::parse(address).is_ok());
        if !replicas.iter().all(|address| is_loopback_address(address)) {
            replicas.retain(|address| !is_loopback_address(address));
        }
        Self {
            cluster: file.committee.cluster_id(),
            replicas,
            hints: Anchor::to_carry(&file.committee).map(Anchor::to_hint).into_iter().collect(),
            web_app: None,
            preferred: Vec::new(),
        }
    }

    pub(super) fn anchor(&self) -> Option<Anchor> {
        Anchor::from_hints(&self.hints)
    }

    pub(super) fn addresses(&self) -> Vec<String> {
        [self.preferred.as_slice(), &self.replicas].concat()
    }
}

impl ClientDir {
    /// Fetches and verifies the committee file of the locator's cluster, or of the cluster that
    /// took over its state. Pass the text to [`ClientDir::install_committee`].
    pub async fn fetch_committee(&self, locator: &ClusterLocator) -> Result<String, Error> {
        let addresses = locator.addresses();
        let web_app = locator.web_app.as_deref();
        fetch_committee_file(self.connector(), locator.cluster, locator.anchor(), &addresses, web_app).await
    }

    /// Returns true if the locator names a cluster, a committee or an address that this directory
    /// does not know. Always false for a replica directory.
    pub fn is_behind(&self, locator: &ClusterLocator) -> Result<bool, Error> {
        let file = self.committee()?;
        let is_newer = locator.cluster != file.committee.cluster_id()
            || locator.anchor().is_some_and(|anchor| anchor.epoch > file.committee.epoch())
            || locator.replicas.iter().any(|address| !file.addresses.contains(address));
        Ok(is_newer && self.is_client_only())
    }

    /// Updates the committee and the addresses, also if the cluster has moved. The locator only
    /// says where to ask: the directory's own committee must have authorised the new one (H32).
    pub async fn refresh(&self, locator: &ClusterLocator) -> Result<(), Error> {
        let found = find_current(self, None, &locator.addresses(), locator.web_app.as_deref()).await?;
        // H23: anybody can send a link, so it does not stand in for an operator's digest.
        if seen::is_recent(self) {
            found.save(self)
        } else if found.latest.file.committee == self.committee()?.committee {
            Ok(())
        } else {
            Err(Error::StaleCommittee)
        }
    }
}
