//! The status of a whole cluster, merged from the responses of all its replicas.

use crate::common::address::is_loopback_address;
use crate::common::cluster_report::{add_machine_names, gather_with};
use crate::common::evidence_report::VerifiedProof;
use crate::common::failure::Failure;
use crate::membership::replica_label;
use outvote::Client;
use outvote::client::VersionMismatch;
use outvote::health::{LogicSummary, Observation, Reach, ReleaseSummary, Survey, Votes};
use outvote_node::extension::Note;
use outvote_node::status::{
    BlobCounts, ChangeStatus, DiskStatus, ExecutionStatus, Forgery, ForkStatus, LogicStatus, ReplicaStatus,
    RulesStatus, Standing, UsedUpBudget,
};
use outvote_node::{CommandName, CommandStage};
use outvote_types::{Mode, PublicKey};
use serde::{Serialize, Serializer};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use std::ops::Deref;

/// The fields of a `ReplicaStatus` that JSON output has even if the replica did not send them.
const ALWAYS_SHOWN: [&str; 17] = [
    "id",
    "pid",
    "address",
    "reachable",
    "away_since_us",
    "leader",
    "view",
    "committed",
    "executed",
    "stable_checkpoint",
    "state_digest",
    "state_digest_at",
    "sitting_out",
    "may_vote",
    "clock_ahead_us",
    "clock_wrong",
    "behaviour",
];

/// The fields mean the same as in a single replica's `Status`. But except for `replicas`, each one
/// comes from the committee file, from a verified proof, or from more than `f` replicas.
#[derive(Clone, Debug, Default, Serialize)]
pub struct ClusterStatus {
    pub cluster: String,
    pub mode: Mode,
    pub demo: bool,
    pub n: usize,
    pub f: usize,
    pub quorum: usize,
    pub epoch: u64,
    pub committee: String,
    pub entered: Vec<u16>,
    pub changes: Vec<ChangeStatus>,
    pub forks: Vec<ForkStatus>,
    pub clocks_agree: bool,
    pub dated_us: Option<u64>,
    /// One entry for each member, in committee order.
    pub replicas: Vec<MemberStatus>,
    pub evidence: Vec<VerifiedProof>,
    pub former_evidence: Vec<VerifiedProof>,
}

impl ClusterStatus {
    /// Asks every member for its status over the client's connections, and merges the responses.
    /// `names` are the members' machine names, from the directory's committee file.
    pub async fn fetch(client: &Client, names: &[String]) -> Result<Self, Failure> {
        let mut status = gather_with(client).await?;
        add_machine_names(&mut status, names);
        Ok(status)
    }

    /// Returns the facts from which the library works out the cluster's health.
    pub(crate) fn survey(&self) -> Survey {
        let members = self.replicas.iter().map(MemberStatus::observation).collect();
        Survey { f: self.f, quorum: self.quorum, members }
    }

    pub(crate) fn votes(&self) -> Votes {
        Votes::count(&self.survey())
    }

    pub(crate) fn logic(&self) -> Option<LogicSummary> {
        LogicSummary::of(&self.survey())
    }

    pub(crate) fn upgrade(&self) -> Option<ReleaseSummary> {
        ReleaseSummary::of(&self.survey())
    }

    /// Returns the line with which `status` and `doctor` show the cluster's health.
    pub(crate) fn describe_health(&self) -> String {
        let label = |key: &PublicKey| {
            self.replicas
                .iter()
                .find(|replica| replica.link_key == *key)
                .map(replica_label)
                .unwrap_or_default()
        };
        format!("health: {}", self.survey().health().describe(label))
    }

    /// Returns the highest value of `field` that an honest replica supports, assuming that up to
    /// `f` replicas exaggerate. If at most `f` respond, returns the lowest value.
    pub fn confirmed_maximum(&self, field: fn(&MemberStatus) -> u64) -> u64 {
        let mut values: Vec<u64> =
            self.replicas.iter().filter(|replica| replica.reachable).map(field).collect();
        values.sort_unstable_by(|a, b| b.cmp(a));
        values.get(self.f).or(values.last()).copied().unwrap_or(0)
    }

    /// Returns each proof against a current member, together with that member's ID.
    pub fn proven_lies(&self) -> impl Iterator<Item = (u16, &VerifiedProof)> {
        self.evidence.iter().filter_map(|proof| Some((proof.accused?, proof)))
    }
}

/// A member's own entry, to which this type dereferences, and what others know about the member.
#[derive(Clone, Debug, Default)]
pub struct MemberStatus {
    /// The entry as the member reported it, apart from its ID, clock offset and time offline.
    pub own: ReplicaStatus,
    pub link_key: PublicKey,
    /// The machine's name in the committee file.
    pub name: String,
    /// `Member` or `Behind`. `None` if the replica is offline.
    pub standing: Option<Standing>,
    /// The peers to which this replica has no connection.
    pub cannot_reach: Vec<u16>,
    /// The responding replicas that are connected to this one, if it is on another machine.
    pub reached_by: Vec<u16>,
    /// The start of the replica's cluster ID, if it differs from the expected one.
    pub other_cluster: String,
    /// The replicas that have detected a second process with this replica's keys.
    pub twin_met_by: Vec<u16>,
    /// How the replica's wire version differs from this program's, according to the replica (M18).
    pub version_mismatch: Option<VersionMismatch>,
    pub rules: Option<RulesStatus>,
    pub logic: Option<LogicStatus>,
    /// The replica's state digests by their blocks. A status has one, and `doctor` asks for more.
    pub digests: BTreeMap<u64, String>,
    pub blobs: Option<BlobCounts>,
    /// True if the replica stores blobs, but does not know yet which ones it lacks.
    pub is_counting_blobs: bool,
    pub disk: DiskStatus,
    pub used_up_budgets: Vec<UsedUpBudget>,
    /// The problems that the application reports, each with the name of its part of the status.
    pub notes: Vec<(&'static str, Note)>,
    pub execution: ExecutionStatus,
    pub forgeries: Vec<Forgery>,
    /// The age by which the replica erases its history, or 0 if it never does.
    pub forget_after_seconds: Option<u64>,
    /// True if the replica has history that is older than its `limits.forget_after`.
    pub is_forgetting_late: bool,
    /// The command during which the process ended, according to its directory on this machine.
    pub ended: Option<(CommandStage, CommandName)>,
    /// The time at which this member took the place of another one.
    pub replaced_at_us: Option<u64>,
    /// The fields as received. JSON output passes on those that this program does not know.
    pub(super) received: Map<String, Value>,
}

impl MemberStatus {
    fn observation(&self) -> Observation {
        let is_foreign = !self.other_cluster.is_empty() || self.version_mismatch.is_some();
        let reach = match (self.reachable, self.reached_by.is_empty()) {
            (true, _) => Reach::Responds,
            // Nobody else can reach a replica on this machine if this machine cannot.
            _ if is_foreign || is_loopback_address(&self.address) => Reach::Offline,
            (_, false) => Reach::ByPeers,
            (_, true) => Reach::Unknown,
        };
        Observation {
            link_key: self.link_key,
            reach,
            own: self.own.clone(),
            is_behind: self.is_behind(),
            is_stalled: self.execution.stalled.is_some(),
            version_mismatch: self.version_mismatch,
            logic: self.logic.clone(),
            disk: self.disk,
        }
    }

    /// Returns true if the replica cannot vote until it has copied the blocks of earlier epochs.
    pub fn is_behind(&self) -> bool {
        self.standing == Some(Standing::Behind)
    }
}

impl Deref for MemberStatus {
    type Target = ReplicaStatus;

    fn deref(&self) -> &ReplicaStatus {
        &self.own
    }
}

impl Serialize for MemberStatus {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let fields_of = |value: Value| value.as_object().cloned().unwrap_or_default().into_iter();
        let is_shown = |name: &str| ALWAYS_SHOWN.contains(&name) || self.received.contains_key(name);
        let mut fields = self.received.clone();
        fields.extend(fields_of(json!(self.own)).filter(|(name, _)| is_shown(name)));
        fields.extend(fields_of(json!({
            "name": self.name, "standing": self.standing, "cannot_reach": self.cannot_reach,
            "reached_by": self.reached_by, "other_cluster": self.other_cluster,
            "twin_met_by": self.twin_met_by, "replaced_at_us": self.replaced_at_us,
        })));
        if let Some((stage, command)) = &self.ended {
            fields.insert("execution".into(), json!({"ended": {"stage": stage, "command": command}}));
        } else if self.execution.stalled.is_some() {
            // The replica directory may have supplied the command's author.
            fields.insert("execution".into(), json!(self.execution));
        }
        fields.serialize(serializer)
    }
}
