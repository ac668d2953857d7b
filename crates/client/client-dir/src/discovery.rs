//! Finds a cluster's current committee from a trusted earlier one and a few addresses.
//!
//! No single server is trusted. The keys are verified against the anchor, the proofs of membership
//! changes and the handovers (H30, H31). A member's address comes from the member itself, or from
//! the majority of the other members if it is offline.

mod cluster_report;
mod locator;
mod search;
mod successor;

use crate::dir::ClientDir;
use crate::error::Error;
use crate::{files, following, moves};
pub use locator::ClusterLocator;
use outvote_client::{Connector, LatestCommittee};
use outvote_crypto::CommitteeChain;
pub use outvote_session::chain_selection::Anchor;
use outvote_session::epoch_changes::with_lineage;
use outvote_session::handovers::with_handovers;
use outvote_types::{Digest, Handovers};
use search::Search;
pub use successor::{Attendance, Signer, Successor, attendance_with};

/// A cluster's current committee, and the handovers that led to that cluster.
#[derive(Debug)]
pub struct Discovered {
    /// The committee, its proofs and its members' addresses.
    pub latest: LatestCommittee,
    /// The handovers, newest first.
    pub handovers: Handovers,
}

impl Discovered {
    /// Returns the text of `committee.toml`.
    pub fn to_toml(&self) -> String {
        let Self { latest, handovers } = self;
        let text = with_handovers(&latest.file.to_toml_with_names(&latest.names), handovers);
        with_lineage(&text, &latest.lineage)
    }

    /// Returns true if membership changes alone lead here from the last committee of `known`.
    pub fn continues(&self, known: &CommitteeChain) -> bool {
        self.latest.lineage.committee(known.epoch()) == Some(known.present())
    }

    /// Saves the committee for later connections from `dir`.
    pub fn save(&self, dir: &ClientDir) -> Result<(), Error> {
        if self.continues(&following::stored(dir)?.lineage) {
            return following::save(dir, &self.latest);
        }
        if !dir.is_client_only() {
            return Err(Error::InvalidFile {
                path: dir.committee_path()?,
                reason: "the cluster has moved, but this directory contains a replica of the old one. Save \
                         the new committee file in another directory, with `outvote committee fetch -o FILE`"
                    .into(),
            });
        }
        self.switch(dir)
    }

    /// Makes this the directory's committee, although no membership change leads to it.
    fn switch(&self, dir: &ClientDir) -> Result<(), Error> {
        let next = self.latest.file.committee.cluster_id();
        moves::record(dir, next, &self.handovers)?;
        // Install first, so that a crash cannot leave only an earlier committee in the directory.
        dir.switch_committee(&self.to_toml())?;
        // A saved committee of the abandoned chain could otherwise count as the later one.
        let saved = dir.saved_committee_path();
        if files::exists(&saved)? {
            std::fs::remove_file(&saved).map_err(|error| files::cannot("remove", &saved, &error))?;
        }
        Ok(())
    }
}

/// Fetches and verifies the committee file of the cluster with this ID, or of the cluster that
/// took over its state. `anchor` is the committee that the link or token names, if any. `replicas`
/// are `HOST:PORT` addresses to ask first, and `web_app` is a URL that is used if none of them
/// helps.
pub async fn fetch_committee_file(
    connector: &Connector,
    cluster: Digest,
    anchor: Option<Anchor>,
    replicas: &[String],
    web_app: Option<&str>,
) -> Result<String, Error> {
    let search = Search::run(connector, cluster, replicas, web_app).await;
    Ok(search.resolve(anchor.unwrap_or(Anchor::first(cluster)), None).await?.to_toml())
}

/// Finds the current committee and addresses for a directory that already belongs to a cluster,
/// even if the cluster has moved. It saves nothing, and does not apply the 180-day limit (H23).
///
/// H32: `replicas` and `web_app` only say where to ask. The result follows from the directory's own
/// committee, or from the one whose digest starts with the digits `confirmed` by the user.
pub async fn find_current(
    dir: &ClientDir,
    confirmed: Option<&str>,
    replicas: &[String],
    web_app: Option<&str>,
) -> Result<Discovered, Error> {
    let known = following::stored(dir)?;
    let replicas = [replicas, &known.file.addresses].concat();
    let search = Search::run(dir.connector(), known.file.committee.cluster_id(), &replicas, web_app).await;
    // H22: even the user's digest does not lead back to an earlier committee.
    let is_new = |anchor: &Anchor| known.lineage.committee(anchor.epoch).map(Anchor::of) != Some(*anchor);
    let confirmed = confirmed.and_then(|digits| search.anchor_starting_with(digits)).filter(is_new);
    let anchor = confirmed.unwrap_or(Anchor::of(&known.file.committee));
    let mut found = search.resolve(anchor, Some(&known)).await?;
    // The directory may know handovers that no server can prove any more.
    let stored = dir.handovers();
    if found.continues(&known.lineage) && stored.len() > found.handovers.len() {
        found.handovers = stored;
    }
    Ok(found)
}
