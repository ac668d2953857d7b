//! One replica's view of its cluster.

use super::{
    BlobCounts, ChangeStatus, DiskStatus, EvidenceStatus, ExecutionStatus, Forgery, ForkStatus,
    FormerEvidence, LogicStatus, ReplicaStatus, RulesStatus, Standing, UsedUpBudget, tolerant,
};
use crate::process::StatusParts;
use outvote_session::CommitteeFile;
use outvote_types::{Digest, Mode, ReplicaId};
use serde::{Deserialize, Serialize};

/// Everything that one replica reports about itself and its cluster. The fields up to
/// `evidence` concern consensus and membership, and the others its own services and resources.
///
/// [`NodeHandle::status`](crate::NodeHandle::status) returns the status of your own replica, and
/// [`Status::from_json`] reads that of another. A status is not proven, so a liar can claim
/// anything in it. The HTTP route `/status` omits `former_evidence`, `rules`, `execution`,
/// `forgeries`, `forget_after_seconds`, `forget_by_us`, `disk`, `oldest_block` and any fields that
/// the application adds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Status {
    /// The cluster's ID.
    pub cluster: Digest,
    /// The fault tolerance mode.
    pub mode: Mode,
    /// True in a demo cluster, whose replicas can be made to lie.
    pub demo: bool,
    /// The number of replicas in the committee.
    pub n: usize,
    /// The number of liars that the cluster tolerates.
    pub f: usize,
    /// The number of votes needed for a decision.
    pub quorum: usize,
    /// The current epoch, which increases with each membership change.
    pub epoch: u64,
    /// The committee's configuration digest. Operators can compare it, for example by telephone,
    /// to confirm that they have the same committee.
    pub committee: Digest,
    /// The ID of the reporting replica, or 65535 if it is not a member.
    pub me: u16,
    /// The reporting replica's role.
    pub standing: Standing,
    /// The members that are known to have entered this epoch.
    pub entered: Vec<u16>,
    /// The pending membership changes.
    #[serde(deserialize_with = "tolerant::entries")]
    pub changes: Vec<ChangeStatus>,
    /// A fork, if one is known: an epoch with two different final blocks.
    #[serde(deserialize_with = "tolerant::entries")]
    pub forks: Vec<ForkStatus>,
    /// The reporting replica's clock when it made this report, in microseconds since the Unix
    /// epoch. It is 0 if the replica does not report its clock.
    pub now_us: u64,
    /// True if a majority of the clocks known to the reporting replica agree on the time. If they
    /// do not, no clock is reported as wrong.
    #[serde(default = "clocks_agree_by_default")]
    pub clocks_agree: bool,
    /// The timestamp that new blocks receive, in microseconds since the Unix epoch, if it is
    /// ahead of the replicas' clocks. The agreed time never decreases, so after wrong clocks have
    /// been corrected, it stands still until real time catches up.
    pub dated_us: Option<u64>,
    /// The status of each replica. The reporting replica's own entry is complete. The others
    /// contain the latest information that it has received.
    #[serde(deserialize_with = "tolerant::entries")]
    pub replicas: Vec<ReplicaStatus>,
    /// Proofs of misbehaviour by current members, including proofs from earlier epochs.
    #[serde(deserialize_with = "tolerant::proofs")]
    pub evidence: Vec<EvidenceStatus>,
    /// The replica's blobs, or `None` until it has caught up and counted them.
    pub blobs: Option<BlobCounts>,
    /// The fields that the application adds.
    #[serde(flatten)]
    pub(crate) app_parts: StatusParts,
    /// Proofs of misbehaviour by replicas that are no longer members.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "tolerant::optional_proofs")]
    pub former_evidence: Option<Vec<FormerEvidence>>,
    /// The application's rules version, if the replica reports it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rules: Option<RulesStatus>,
    /// The application's named logic, if the program or the cluster has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub logic: Option<LogicStatus>,
    /// The stalled call and the rejected commands, if there are any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub execution: Option<ExecutionStatus>,
    /// The first blocks in which this replica has found a forged client signature.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "tolerant::entries")]
    pub forgeries: Vec<Forgery>,
    /// The age by which the replica erases its history, or 0 if it never does. This is
    /// `limits.forget_after` or the application's default. `None` if it is not reported.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub forget_after_seconds: Option<u64>,
    /// The time by which `limits.forget_after` requires the oldest history to be erased, in
    /// microseconds since the Unix epoch. `None` if there is no limit, or nothing to erase.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub forget_by_us: Option<u64>,
    /// The free disk space, if the replica reports it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disk: Option<DiskStatus>,
    /// The budgets for rejected requests that are used up, for `doctor`.
    #[doc(hidden)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub used_up_budgets: Vec<UsedUpBudget>,
    /// The oldest block that the replica stores. Only `Client::inspect` reports it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub oldest_block: Option<u64>,
}

impl Status {
    /// Reads the response to `Client::inspect(replica, "status")`, or the body of `/status`.
    /// Returns `None` unless the text is a JSON object.
    ///
    /// The replica may run any release. Unknown fields are ignored, and a missing or malformed
    /// field gets its default value without affecting the others.
    #[must_use]
    pub fn from_json(json: impl AsRef<str>) -> Option<Self> {
        tolerant::object(serde_json::from_str(json.as_ref()).ok()?)
    }

    /// Returns the status of a replica that has not yet heard from any peer.
    pub(crate) fn initial(file: &CommitteeFile, me: ReplicaId) -> Self {
        let committee = &file.committee;
        let quorum = committee.quorum().ok();
        let members = file.addresses.iter().zip(&file.http).zip(0u16..);
        let replicas = members.map(|((address, http), id)| ReplicaStatus {
            id,
            pid: if id == me.0 { std::process::id() } else { 0 },
            address: address.clone(),
            http: http.clone(),
            behaviour: if id == me.0 { "honest".into() } else { String::new() },
            ..ReplicaStatus::default()
        });
        Self {
            cluster: committee.cluster_id(),
            mode: committee.mode,
            demo: committee.demo,
            n: committee.members.len(),
            f: quorum.map_or(0, outvote_types::Quorum::f),
            quorum: quorum.map_or(0, outvote_types::Quorum::quorum),
            epoch: committee.epoch.0,
            committee: committee.config_digest(),
            me: me.0,
            standing: Standing::Member,
            clocks_agree: true,
            replicas: replicas.collect(),
            ..Self::default()
        }
    }

    /// Updates one replica's entry, and returns true if the entry changed.
    pub(crate) fn change_entry(
        &mut self,
        replica: ReplicaId,
        change: impl FnOnce(&mut ReplicaStatus),
    ) -> bool {
        let Some(entry) = self.replicas.get_mut(replica.index()) else { return false };
        let before = entry.clone();
        change(entry);
        before != *entry
    }
}

/// A status without the field reports no disagreement.
const fn clocks_agree_by_default() -> bool {
    true
}
