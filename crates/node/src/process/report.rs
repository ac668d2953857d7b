//! This replica's view of the cluster, as shown by `/status`, the command-line client and the web
//! app.

use super::status::{ChangeStatus, EvidenceStatus, ForkStatus, ReplicaStatus};
use outvote_session::CommitteeFile;
use outvote_types::ReplicaId;
use serde::Serialize;

/// The part of a replica's [`Status`](crate::Status) that concerns consensus and membership.
/// Anybody may see it, and [`reports`](crate::NodeHandle::reports) announces each change.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Report {
    /// The cluster's ID in hexadecimal.
    pub cluster: String,
    /// The fault tolerance mode: `byzantine` or `federated`.
    pub mode: &'static str,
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
    /// The committee's configuration digest in hexadecimal. Operators can compare it, for example
    /// by telephone, to confirm that they have the same committee.
    pub committee: String,
    /// The ID of the reporting replica, or 65535 if it is not a member.
    pub me: u16,
    /// The reporting replica's role: `member`, `behind` (a member that is still copying data from
    /// earlier epochs), `newcomer` (not yet a member) or `former` (no longer a member).
    pub standing: &'static str,
    /// The members that are known to have entered this epoch.
    pub entered: Vec<u16>,
    /// The pending membership changes.
    pub changes: Vec<ChangeStatus>,
    /// A fork, if one is known: an epoch with two different final blocks.
    pub forks: Vec<ForkStatus>,
    /// The reporting replica's clock when it made this report, in microseconds since the Unix
    /// epoch.
    pub now_us: u64,
    /// True if a majority of the clocks known to the reporting replica agree on the time. If they
    /// do not, no clock is reported as wrong.
    pub clocks_agree: bool,
    /// The timestamp that new messages receive, in microseconds since the Unix epoch, if it is
    /// ahead of the replicas' clocks. The agreed time never decreases, so after wrong clocks have
    /// been corrected, it stands still until real time catches up.
    pub dated_us: Option<u64>,
    /// The status of each replica. The reporting replica's own entry is complete. The others
    /// contain the latest information that it has received.
    pub replicas: Vec<ReplicaStatus>,
    /// Proofs of misbehaviour by current members, including proofs from earlier epochs.
    pub evidence: Vec<EvidenceStatus>,
}

impl Report {
    /// Returns the report for a replica that has not yet heard from any peer.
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
            cluster: committee.cluster_id().to_hex(),
            mode: committee.mode.name(),
            demo: committee.demo,
            n: committee.members.len(),
            f: quorum.map_or(0, outvote_types::Quorum::f),
            quorum: quorum.map_or(0, outvote_types::Quorum::quorum),
            epoch: committee.epoch.0,
            committee: committee.config_digest().to_hex(),
            me: me.0,
            standing: "member",
            entered: Vec::new(),
            changes: Vec::new(),
            forks: Vec::new(),
            now_us: 0,
            clocks_agree: true,
            dated_us: None,
            replicas: replicas.collect(),
            evidence: Vec::new(),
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
