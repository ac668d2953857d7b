//! This replica's view of the cluster, as shown by `/status`, the command-line client and the web
//! app.

use super::{ChangeReport, ForkReport};
use outvote_session::CommitteeFile;
use outvote_types::ReplicaId;
use serde::Serialize;

/// One replica's report on the status of its cluster. This type cannot gain fields, so newer
/// information is only in [`Status`](crate::Status).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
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
    pub changes: Vec<ChangeReport>,
    /// A fork, if one is known: an epoch with two different final blocks.
    pub forks: Vec<ForkReport>,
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
    pub replicas: Vec<ReplicaReport>,
    /// Proofs of misbehaviour by current members, including proofs from earlier epochs.
    pub evidence: Vec<EvidenceReport>,
}

/// The status of one replica.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct ReplicaReport {
    /// The replica's index in the committee.
    pub id: u16,
    /// The replica's process ID, if it runs on the reporting replica's machine and has announced
    /// the ID. Otherwise 0.
    pub pid: u32,
    /// The address to which replicas and clients connect.
    pub address: String,
    /// The address of the replica's HTTP server.
    pub http: String,
    /// True if the reporting replica is connected to this replica and has received data from it in
    /// the last ten seconds.
    pub reachable: bool,
    /// The time since which the replica has been unreachable, in microseconds since the Unix epoch.
    pub away_since_us: Option<u64>,
    /// True if the replica is the leader of its current view.
    pub leader: bool,
    /// The replica's current view.
    pub view: u64,
    /// The sequence number of the last committed block.
    pub committed: u64,
    /// The sequence number of the last executed block.
    pub executed: u64,
    /// The sequence number of the latest stable checkpoint.
    pub stable_checkpoint: u64,
    /// The replica's state digest in hexadecimal, or an empty string if unknown.
    pub state_digest: String,
    /// The sequence number at which `state_digest` was computed.
    pub state_digest_at: u64,
    /// True if the replica abstains from PREPARE votes in this view because it has restarted.
    pub sitting_out: bool,
    /// True if the replica may never vote with its key again, because its persisted voting state is
    /// lost.
    pub observer: bool,
    /// Whether the replica may vote, according to the replica itself. `None` if it has not been
    /// heard from yet.
    pub may_vote: Option<bool>,
    /// How far the replica's clock is ahead of the majority's, in microseconds. Negative if it is
    /// behind, and `None` if unknown.
    pub clock_ahead_us: Option<i64>,
    /// True if the clock offset exceeds what the protocol allows, which costs the cluster this
    /// replica's vote.
    pub clock_wrong: bool,
    /// True if the replica's state differed from the quorum's and is being repaired.
    pub repairing: bool,
    /// True if a disk write has been stuck for several seconds. The replica sends nothing that
    /// depends on the write until it completes.
    pub disk_stuck: bool,
    /// How often the reporting replica has detected a second process with this replica's keys and
    /// told it to stop.
    pub twins_met: u64,
    /// `honest`, or the behaviour that `outvote traitor` switched on.
    pub behaviour: String,
    /// The number of views that the replica has entered since it started.
    pub view_changes: u64,
    /// The number of requests that wait to be ordered.
    pub pending: usize,
}

/// A proof that a replica has misbehaved.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct EvidenceReport {
    /// The proof's ID in hexadecimal.
    pub id: String,
    /// The current number of the accused replica. Inside a proof from an earlier epoch, it may
    /// have a different number.
    pub accused: u16,
    /// The protocol rule that the replica broke.
    pub rule: &'static str,
    /// The view in which the replica broke the rule.
    pub view: u64,
    /// The sequence number at which the replica broke the rule.
    pub sequence: u64,
    /// The canonical bytes of the evidence, hexadecimal, for `outvote evidence verify`.
    pub proof: String,
}

impl Report {
    /// Returns the report for a replica that has not yet heard from any peer.
    pub(crate) fn initial(file: &CommitteeFile, me: ReplicaId) -> Self {
        let committee = &file.committee;
        let quorum = committee.quorum().ok();
        let members = file.addresses.iter().zip(&file.http).zip(0u16..);
        let replicas = members.map(|((address, http), id)| ReplicaReport {
            id,
            pid: if id == me.0 { std::process::id() } else { 0 },
            address: address.clone(),
            http: http.clone(),
            behaviour: if id == me.0 { "honest".into() } else { String::new() },
            ..ReplicaReport::default()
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
        change: impl FnOnce(&mut ReplicaReport),
    ) -> bool {
        let Some(entry) = self.replicas.get_mut(replica.index()) else { return false };
        let before = entry.clone();
        change(entry);
        before != *entry
    }
}
