//! The cluster as this replica sees it: the `status` of `/status`, of the terminal and of the page.

use super::{ChangeReport, ForkReport};
use outvote_session::CommitteeFile;
use outvote_types::ReplicaId;
use serde::Serialize;

/// The whole report.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Report {
    /// The cluster's name, hexadecimal.
    pub cluster: String,
    /// `byzantine` or `federated`.
    pub mode: &'static str,
    /// Whether replicas may be told to lie.
    pub demo: bool,
    /// Replicas.
    pub n: usize,
    /// Liars that are outvoted.
    pub f: usize,
    /// Votes that decide.
    pub quorum: usize,
    /// The committee's term.
    pub epoch: u64,
    /// The committee's configuration digest, hexadecimal: its name, to compare by telephone.
    pub committee: String,
    /// Who reports; 65535 if that is no member.
    pub me: u16,
    /// What the reporter is: `member`; `behind`, a member that copies what it lacks of the epochs
    /// before; `newcomer`, no member yet; `former`, no member any more.
    pub standing: &'static str,
    /// The members that are known to have entered this epoch.
    pub entered: Vec<u16>,
    /// Changes of the members that are open.
    pub changes: Vec<ChangeReport>,
    /// An epoch with two borders, if one is known.
    pub forks: Vec<ForkReport>,
    /// The reporter's clock when it made this report, microseconds since 1970.
    pub now_us: u64,
    /// Whether a majority of the clocks that the reporter knows agrees on the time. Otherwise none
    /// of them is called wrong.
    pub clocks_agree: bool,
    /// The date that new messages carry, where it lies ahead of the clocks; microseconds since
    /// 1970. The agreed time never goes back, so after clocks that were wrong it stands still until
    /// they have caught up.
    pub dated_us: Option<u64>,
    /// Each replica; the reporter's own entry is complete, others are what was last heard of them.
    pub replicas: Vec<ReplicaReport>,
    /// Proofs of misbehaviour by current members, including proofs from earlier epochs.
    pub evidence: Vec<EvidenceReport>,
}

/// One replica.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct ReplicaReport {
    /// Its index.
    pub id: u16,
    /// Its process, if it runs on the reporter's machine and said so; 0 if unknown.
    pub pid: u32,
    /// Where replicas and clients connect.
    pub address: String,
    /// Where its page is.
    pub http: String,
    /// Whether it can be reached from the reporter: there is a link, and something came over it in
    /// the last ten seconds.
    pub reachable: bool,
    /// Since when the reporter has not reached it, microseconds since 1970.
    pub away_since_us: Option<u64>,
    /// Whether it leads the view that it is in.
    pub leader: bool,
    /// The view that it is in.
    pub view: u64,
    /// Committed up to here.
    pub committed: u64,
    /// Executed up to here.
    pub executed: u64,
    /// Its latest stable checkpoint.
    pub stable_checkpoint: u64,
    /// The digest of its state, hexadecimal; empty if unknown.
    pub state_digest: String,
    /// The sequence at which that digest was taken.
    pub state_digest_at: u64,
    /// Whether it may not prepare in this view (restart rule).
    pub sitting_out: bool,
    /// Whether it may never vote with its key: its promises are lost.
    pub observer: bool,
    /// Whether it may vote, as it says itself; nothing where the reporter has not heard it yet.
    pub may_vote: Option<bool>,
    /// How far its clock is ahead of the majority's, microseconds; negative if it is behind,
    /// nothing if unknown.
    pub clock_ahead_us: Option<i64>,
    /// Whether that is more than the protocol allows: a vote less.
    pub clock_wrong: bool,
    /// Whether its state was outvoted and is being repaired.
    pub repairing: bool,
    /// Whether its disk hangs: a write has not come to its end for seconds, and nothing rests on it
    /// until it does.
    pub disk_stuck: bool,
    /// How often the reporter met a second process with its keys, and told it to end.
    pub twins_met: u64,
    /// `honest`, or the behaviour that `outvote traitor` switched on.
    pub behaviour: String,
    /// Views entered since its start.
    pub view_changes: u64,
    /// Requests waiting for their order.
    pub pending: usize,
}

/// One proof.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct EvidenceReport {
    /// Its identity, hexadecimal.
    pub id: String,
    /// The current number of the accused replica. Inside a proof from an earlier epoch, it may
    /// have a different number.
    pub accused: u16,
    /// Of what.
    pub rule: &'static str,
    /// In which view.
    pub view: u64,
    /// For which slot.
    pub sequence: u64,
    /// The canonical bytes of the evidence, hexadecimal, for `outvote evidence verify`.
    pub proof: String,
}

impl Report {
    /// Before anything is heard of anybody.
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

    /// Changes what is said of one replica; whether that is something new.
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
