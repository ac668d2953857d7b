//! The summary of a membership change that its proposer and each approver see before signing.

use crate::blob_status;
use crate::common::address::is_loopback_address;
use crate::common::cluster_status::ClusterStatus;
use crate::common::failure::Failure;
use crate::common::time_format::day;
use crate::hooks::Hooks;
use crate::membership::{Obstacle, is_offline, replica_label, short};
use outvote::CommitteeFile;
use outvote::committee::Member;
use outvote::membership::{Change, Learner, learner_code};
use outvote_node::replica_list;
use outvote_text::escape_name;
use outvote_types::{Mode, Quorum};
use serde::Serialize;

/// A summary of everything that a change does. Approvers sign all of it except the names and
/// addresses.
#[derive(Debug, Serialize)]
pub(super) struct ChangeSummary {
    pub(super) id: String,
    leave: Vec<u16>,
    come: Vec<JoiningReplica>,
    before: Size,
    after: Size,
    expires_us: u64,
    pub(super) approved_by: Vec<u16>,
    pub(super) needed: usize,
    pub(super) warnings: Vec<String>,
    /// The text lines about replicas that leave, join or are renumbered.
    #[serde(skip)]
    lines: Vec<String>,
}

#[derive(Debug, Serialize)]
struct JoiningReplica {
    id: Option<usize>,
    name: String,
    address: String,
    code: String,
}

#[derive(Debug, Serialize)]
struct Size {
    mode: &'static str,
    n: usize,
    f: usize,
    quorum: usize,
    #[serde(skip)]
    words: String,
}

impl Size {
    fn of(mode: Mode, quorum: Quorum) -> Self {
        let mode = mode.name();
        let n = quorum.n();
        let f = quorum.f();
        Self { mode, n, f, quorum: quorum.quorum(), words: format!("{mode}: {quorum}") }
    }
}

impl ChangeSummary {
    /// Summarises a change to the committee in `file`, using its members' status `report` for
    /// warnings.
    pub(super) fn of(
        hooks: &dyn Hooks,
        change: &Change,
        come: &[Learner],
        file: &CommitteeFile,
        report: &ClusterStatus,
    ) -> Result<Self, Failure> {
        let before = file.committee.quorum().map_err(Failure::usage)?;
        let after = change.quorum_after(before).map_err(Failure::usage)?;
        let next = change.members_after(&file.committee).map_err(Failure::usage)?;
        let place = |member: &Member| next.iter().position(|other| other == member);
        let mut lines = Vec::new();
        for ((member, address), replica) in
            file.committee.members.iter().zip(&file.addresses).zip(&report.replicas)
        {
            let id = usize::from(replica.id);
            let label = replica_label(replica);
            match place(member) {
                None => lines.push(format!("leaves:  {label} at {address}")),
                Some(new) if new != id => {
                    lines.push(format!("stays:   {label}, and is renumbered to replica {new}"))
                }
                Some(_) => {}
            }
        }
        let joining = |new: &Learner| JoiningReplica {
            id: place(&new.member),
            name: new.name.clone(),
            address: new.address.clone(),
            code: learner_code(&new.member),
        };
        let come: Vec<JoiningReplica> = come.iter().map(joining).collect();
        for JoiningReplica { id, name, address, code } in &come {
            let possessive =
                if name.is_empty() { "a new".into() } else { format!("{}'s", escape_name(name)) };
            lines.push(format!(
                "joins:   {possessive} machine at {address}, as replica {}",
                id.unwrap_or_default()
            ));
            lines.push(format!(
                "         Its code is {code}. Approve only if its operator tells you the same code."
            ));
        }
        let mut summary = Self {
            id: change.id().to_hex(),
            leave: change.leave.iter().map(|id| id.0).collect(),
            come,
            before: Size::of(file.committee.mode, before),
            after: Size::of(change.mode, after),
            expires_us: change.deadline().0,
            approved_by: Vec::new(),
            needed: before.quorum(),
            warnings: Vec::new(),
            lines,
        };
        summary.warn_of_size(before, after);
        summary.warn_of_machines(hooks, file, report);
        summary.warnings.extend(blob_status::removal_warnings(report, &summary.leave));
        summary.warn_of_changes(report);
        Ok(summary)
    }

    fn warn_of_size(&mut self, before: Quorum, after: Quorum) {
        if after.f() < before.f() {
            self.warnings.push(match after.f() {
                0 => "after this change, the cluster tolerates no liars: one lying replica can corrupt it"
                    .into(),
                f => format!(
                    "this change reduces the number of liars that the cluster tolerates from {} to {f}",
                    before.f()
                ),
            });
        }
        if after.away() < before.away() {
            self.warnings.push(format!(
                "this change reduces the number of replicas that may be offline from {} to {}",
                before.away(),
                after.away()
            ));
        }
    }

    fn warn_of_machines(&mut self, hooks: &dyn Hooks, file: &CommitteeFile, report: &ClusterStatus) {
        for replica in &report.replicas {
            let label = replica_label(replica);
            let is_missing = is_offline(replica) || replica.observer || replica.version_mismatch.is_some();
            if self.leave.contains(&replica.id) {
                self.warnings
                    .extend(hooks.removal_warning().map(|warning| format!("{label} leaves. {warning}")));
            }
            self.warnings.push(match (self.leave.contains(&replica.id), is_missing) {
                (true, true) => {
                    format!(
                        "{label} may never learn that it was removed. Save its client/ directory, and then \
                         destroy its disk and all copies of its keys/, because those keys can still sign \
                         for this committee"
                    )
                }
                (false, true) if self.after.n > self.before.n => {
                    format!(
                        "{label} is not voting, and adding a replica does not make up for that. If it \
                         will not come back, replace it first"
                    )
                }
                (false, true) => format!("{label} is not voting, but stays in the committee"),
                _ => continue,
            });
        }
        if !file.addresses.iter().all(|address| is_loopback_address(address)) {
            let unreached = self.come.iter().filter(|new| is_loopback_address(&new.address));
            self.warnings.extend(unreached.map(|new| {
                format!(
                    "{} is a loopback address, so other machines cannot reach the new replica",
                    new.address
                )
            }));
        }
    }

    /// Warns about a new machine that needs help, and about the changes that this one would cancel.
    fn warn_of_changes(&mut self, report: &ClusterStatus) {
        for change in &report.changes {
            let id = change.id.to_hex();
            if id != self.id {
                self.warnings.push(format!(
                    "change {} is also open. The first of the two to take effect cancels the other, which must then be proposed again",
                    short(&id)
                ));
            } else if let Some(Obstacle { reason, remedy }) =
                Obstacle::of(change).filter(|found| !found.remedy.is_empty())
            {
                self.warnings.push(format!("this change cannot take effect yet: {reason}. {remedy}"));
            }
        }
    }

    pub(super) fn to_text(&self) -> String {
        let mut text =
            format!("Membership change {}, open until {} (UTC)\n", short(&self.id), day(self.expires_us));
        let sizes = [format!("before:  {}", self.before.words), format!("after:   {}", self.after.words)];
        for line in self.lines.iter().chain(&sizes) {
            text.push_str(&format!("  {line}\n"));
        }
        if !self.approved_by.is_empty() {
            text.push_str(&format!(
                "  approved by {} ({} approvals are needed)\n",
                replica_list(&self.approved_by),
                self.needed
            ));
        }
        for warning in &self.warnings {
            text.push_str(&format!("warning: {warning}\n"));
        }
        text.trim_end().into()
    }
}
