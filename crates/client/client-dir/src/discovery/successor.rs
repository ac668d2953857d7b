//! H39: a successor that the directory's own committee has not authorised. Anybody with a copy of
//! the state can start one, so only the user can decide to follow it.

use super::search::Search;
use super::{Anchor, ClusterLocator, Discovered};
use crate::connection::first_attempts;
use crate::dir::ClientDir;
use crate::error::Error;
use crate::{following, seen};
use outvote_client::ClientError;
use outvote_crypto::{Check, Verifier};
use outvote_types::{Digest, MigrationCertificate, ReplicaId, Sequence, Signable as _, WallTime};

/// How many members of a cluster respond.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Attendance {
    /// The number of members that responded as replicas of this cluster, or run another release.
    pub reached: usize,
    /// The number of members of the latest proven committee.
    pub members: usize,
    /// The number of members that a commit needs.
    pub quorum: usize,
    /// True if a server at a member's address runs a successor of the cluster.
    pub has_successor: bool,
}

impl ClientDir {
    /// Asks the members of the directory's cluster whether they are running. This takes several
    /// seconds if one is unreachable.
    pub async fn attendance(&self) -> Result<Attendance, Error> {
        attendance_with(self, &[]).await
    }
}

/// Like [`ClientDir::attendance`], but also asks at these addresses. Only proven members count.
pub async fn attendance_with(dir: &ClientDir, also: &[String]) -> Result<Attendance, Error> {
    let known = following::stored(dir)?;
    let cluster = known.file.committee.cluster_id();
    let addresses = [&known.file.addresses, also].concat();
    let (search, attempts) = tokio::join!(
        Search::run(dir.connector(), cluster, &addresses, None),
        first_attempts(dir, known.file.clone())
    );
    // M18: a member with another wire version is running, and may be part of a quorum.
    let members = known.file.committee.members.iter().zip(attempts);
    let refusing: Vec<_> = members
        .filter(|(_, attempt)| attempt.version_mismatch.is_some())
        .map(|(member, _)| Some(member.link_key))
        .collect();
    let (own, successors): (Vec<_>, Vec<_>) =
        search.directories().partition(|one| one.chain.lineage().first().cluster_id() == cluster);
    let lineages = own.iter().map(|one| one.chain.lineage());
    let later = lineages.filter(|one| one.committee(known.lineage.epoch()) == Some(known.lineage.present()));
    let committee = later.max_by_key(|one| one.epoch()).unwrap_or(&known.lineage).present();
    let keys = committee.members.iter().map(|member| Some(member.link_key));
    Ok(Attendance {
        reached: keys
            .filter(|key| refusing.contains(key) || own.iter().any(|one| one.sender == *key))
            .count(),
        members: committee.members.len(),
        quorum: committee.quorum().map_err(ClientError::from)?.quorum(),
        has_successor: !successors.is_empty(),
    })
}

/// The machine that has signed a successor's claim.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Signer {
    /// A member of the directory's committee, described by its number and its stored name.
    Member(String),
    /// A machine that belongs only to an earlier committee, and may have been removed since.
    FormerMember,
    /// The claim has no valid signature from any key that the directory knows.
    Unknown,
}

impl Signer {
    /// The claim's own copy of the old committee could be invented, so only stored keys count.
    fn of(dir: &ClientDir, found: &Discovered) -> Result<Self, Error> {
        let Some(MigrationCertificate { record, signature: Some(signature) }) = found.handovers.first()
        else {
            return Ok(Self::Unknown);
        };
        let key = record.successor_key;
        let naming = MigrationCertificate::naming(found.latest.lineage.first());
        let bytes = record.committee.domain().signing_bytes(naming.kind(), &naming.digest());
        if !Verifier::default().verify_one(&Check { key, bytes, signature: *signature }) {
            return Ok(Self::Unknown);
        }
        let known = following::stored(dir)?;
        if let Some(id) = known.file.committee.owner_of(&key).map(ReplicaId::index) {
            // Machines choose their own names, so only the number tells them apart.
            let name = known.names.get(id).filter(|name| !name.is_empty()).map(|name| format!(", {name}"));
            return Ok(Self::Member(format!("replica {id}{}", name.unwrap_or_default())));
        }
        let was_member = known.lineage.committees().iter().any(|(_, committee)| committee.has_key(&key))
            || dir.handovers().iter().any(|earlier| earlier.record.committee.has_key(&key));
        Ok(if was_member { Self::FormerMember } else { Self::Unknown })
    }
}

/// A cluster that claims to continue a directory's cluster, without a proof.
#[derive(Debug)]
pub struct Successor {
    found: Discovered,
    /// The last block that the successor took over, as the application numbers it.
    pub last_block: Sequence,
    /// That block's time.
    pub time: WallTime,
    /// A later block of the old cluster that a client in this directory has seen, if there is one.
    pub seen_block: Option<Sequence>,
    /// How many of the old cluster's members still respond.
    pub old: Attendance,
    /// The machine that has signed the claim.
    pub signer: Signer,
    /// True if the successor continues an ancestor of the directory's cluster, and so lacks
    /// everything that the directory's cluster has committed.
    pub is_second_attempt: bool,
}

impl Successor {
    /// Fetches the committee of the locator's cluster as a new client would (H30). Returns `None`
    /// unless it claims to continue the one in `dir`, or one of its ancestors. Nothing is saved.
    pub async fn find(dir: &ClientDir, locator: &ClusterLocator) -> Result<Option<Self>, Error> {
        let own = dir.committee()?.committee.cluster_id();
        let cluster = locator.cluster;
        let search =
            Search::run(dir.connector(), cluster, &locator.addresses(), locator.web_app.as_deref()).await;
        let found = search.resolve(locator.anchor().unwrap_or(Anchor::first(cluster)), None).await?;
        let mut records = found.handovers.iter().map(|handover| &handover.record);
        let known = dir.cluster_ids()?;
        let Some(record) = records.find(|record| known.contains(&record.committee.cluster_id())) else {
            return Ok(None);
        };
        // After a signed snapshot, the operator moves the replica, and its users move with it.
        if !dir.is_client_only() && !record.approvals.is_empty() {
            return Ok(None);
        }
        let signer = Signer::of(dir, &found)?;
        let is_second_attempt = record.committee.cluster_id() != own;
        let last_block = record.origin.sequence;
        let time = record.origin.time;
        let seen = dir.origin().number_of(seen::latest(dir, &own));
        let seen_block = Some(seen).filter(|seen| *seen > last_block);
        Ok(Some(Self {
            found,
            last_block,
            time,
            seen_block,
            old: dir.attendance().await?,
            signer,
            is_second_attempt,
        }))
    }

    /// Returns the successor's cluster ID.
    pub fn cluster(&self) -> Digest {
        self.found.latest.file.committee.cluster_id()
    }

    /// Returns the names of the successor's machines, which their owners chose.
    pub fn machine_names(&self) -> &[String] {
        &self.found.latest.names
    }

    /// Returns true if the old cluster still has a quorum. The successor must then be refused.
    pub const fn is_rival(&self) -> bool {
        self.old.reached >= self.old.quorum
    }

    /// Switches the directory to the successor. Call this only after the user has agreed.
    pub fn accept(&self, dir: &ClientDir) -> Result<(), Error> {
        if dir.has_replica() { self.found.switch(dir) } else { self.found.save(dir) }
    }
}
