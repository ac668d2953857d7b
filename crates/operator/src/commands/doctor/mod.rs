//! `outvote doctor`: diagnoses a replica or cluster and suggests fixes.

mod backup;
mod budgets;
mod cluster;
mod connections;
mod copies;
mod https;
mod paths;
mod recovery;
mod replica_dir;
mod services;
mod states;

use crate::advice::StoppedReplicas;
use crate::cluster_dir::ClusterDir;
use crate::common::command_advice::with_commands;
use crate::common::connection::runtime;
use crate::common::failure::Failure;
use crate::common::following;
use crate::common::home_dir::HomeDir;
use crate::common::output::Output;
use crate::hooks::Hooks;
use crate::overlay::Paths;
use crate::stuck_commands;
use clap::Args;
use outvote::NodeDir;
use outvote_directory::ReplicaFile;
use outvote_text::escape_name;
use serde::Serialize;
use serde_json::json;

/// Since macOS 15, a user's service needs a permission for the local network. A system service and
/// a command in Terminal do not, so a replica can lose its peers when it is installed as a service.
const LOCAL_NETWORK_PERMISSION: &str = "if the other replicas are on your local network, and this one runs as \
    your user's service, run `outvote service remove`, and then `sudo outvote service install --system --home DIRECTORY`. \
    Otherwise, allow this program or your terminal in System Settings > Privacy & Security > Local Network";

/// Checks keys, configuration, disk, peers and clocks, and suggests a fix for each problem.
///
/// The command only reports problems and does not change anything.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: outvote doctor --home ./ada\nExits with code 1 if a check fails, and 0 otherwise."
)]
pub struct Doctor {
    #[command(flatten)]
    home_dir: HomeDir,
}

/// The result of one check.
#[derive(Debug, Serialize)]
pub(crate) struct Finding {
    /// The subject of the check.
    #[serde(rename = "about")]
    subject: String,
    /// True unless the check failed.
    ok: bool,
    /// False if the check could not be completed, so that it neither passed nor failed.
    #[serde(rename = "checked")]
    is_checked: bool,
    /// A description of the result.
    #[serde(rename = "found")]
    message: String,
    /// The suggested fix. Empty if no action is needed.
    #[serde(rename = "cure")]
    fix: String,
}

impl Finding {
    fn pass(subject: impl Into<String>, message: impl Into<String>) -> Self {
        Self::note(subject, message, "")
    }

    /// Creates a finding that passes but still recommends an action.
    fn note(subject: impl Into<String>, message: impl Into<String>, fix: impl Into<String>) -> Self {
        let [message, fix] = [message.into(), fix.into()].map(|text: String| with_commands(&text));
        Self { subject: subject.into(), ok: true, is_checked: true, message, fix }
    }

    /// Creates a finding for a check that could not be completed.
    fn unchecked(subject: impl Into<String>, message: impl Into<String>, fix: impl Into<String>) -> Self {
        Self { is_checked: false, ..Self::note(subject, message, fix) }
    }

    fn fail(subject: impl Into<String>, message: impl Into<String>, fix: impl Into<String>) -> Self {
        Self { ok: false, ..Self::note(subject, message, fix) }
    }

    /// Returns true if this finding reports an unusable committee file in a replica directory.
    fn is_about_committee(&self) -> bool {
        !self.ok && self.subject.ends_with(": committee")
    }

    /// Returns true if this finding reports a failure that a blocked connection could cause.
    fn may_be_network_failure(&self) -> bool {
        let is_about_replica = self.subject.starts_with("replica ") && !self.subject.ends_with(": blobs");
        !self.ok && (is_about_replica || ["members", "quorum"].contains(&&*self.subject))
    }
}

impl Doctor {
    pub(crate) fn run(self, hooks: &dyn Hooks, output: Output) -> Result<(), Failure> {
        let mut findings = Vec::new();
        let home_dir = ClusterDir::new(self.home_dir.path());
        let homes = home_dir.homes();
        let survey = runtime()?.block_on(async {
            let (latest, mut report) = following::survey(&self.home_dir).await?;
            states::collect_digests(self.home_dir.connector(), &latest.file, &mut report).await;
            Ok::<_, Failure>((latest, report))
        });
        if homes.is_empty() && self.home_dir.path().join(ReplicaFile::ConfigFolder).is_dir() {
            replica_dir::examine(hooks, self.home_dir.path(), survey.as_ref().ok(), &mut findings);
        }
        for path in &homes {
            replica_dir::examine(hooks, path, survey.as_ref().ok(), &mut findings);
        }
        let mut names = Vec::new();
        let health = survey.as_ref().ok().map(|(_, report)| report.survey().health());
        let heading = survey.as_ref().map(|(_, report)| report.describe_health() + "\n").unwrap_or_default();
        match survey {
            Ok((latest, mut report)) => {
                let home = self.home_dir.path();
                let stopped = StoppedReplicas::find(home, homes.clone(), &latest.file, &report);
                cluster::examine(&latest.file, &report, home, &stopped, &mut findings);
                stuck_commands::add_local_records(&mut report, &self.home_dir, &latest.file);
                let stuck = stuck_commands::problems(&report).into_iter();
                findings.extend(stuck.map(|(message, fix)| Finding::fail("application", message, fix)));
                services::examine(&report, &mut findings);
                if let Some(paths) = Paths::of(&NodeDir::new(home), &latest.file, &report) {
                    paths::examine(&paths, &mut findings);
                }
                names = latest.names;
            }
            // The check of the replica directory has already reported this error.
            Err(_) if homes.is_empty() && findings.iter().any(Finding::is_about_committee) => {}
            Err(failure) if self.home_dir.has_committee().is_ok_and(|has| !has) => {
                findings.push(Finding::fail("committee", failure.to_string(), recovery::LOST_DISK))
            }
            Err(failure) => {
                findings.push(Finding::fail("committee", failure.to_string(), "fix the error above"))
            }
        }
        if cfg!(target_os = "macos") && findings.iter().any(Finding::may_be_network_failure) {
            let found = "macOS may be blocking connections";
            findings.push(Finding::note("local network", found, LOCAL_NETWORK_PERMISSION));
        }
        let failed_checks = findings.iter().filter(|finding| !finding.ok).count();
        let is_complete = findings.iter().all(|finding| finding.is_checked);
        output.print(
            &json!({"ok": failed_checks == 0, "complete": is_complete, "health": health, "findings": findings}),
            |_| heading.clone() + &to_text(&findings, failed_checks, &names),
        )?;
        if failed_checks == 0 {
            Ok(())
        } else {
            Err(Failure::failed(format!("{failed_checks} of {} checks failed", findings.len())))
        }
    }
}

/// Formats the machine name of the replica that a finding is about, if the name is known.
fn machine(finding: &Finding, names: &[String]) -> String {
    let rest = finding.subject.strip_prefix("replica ").unwrap_or_default();
    let id: Option<usize> =
        rest.split(|next: char| !next.is_ascii_digit()).next().and_then(|id| id.parse().ok());
    match id.and_then(|id| names.get(id)).filter(|name| !name.is_empty()) {
        Some(name) => format!(" ({}'s machine)", escape_name(name)),
        None => String::new(),
    }
}

fn to_text(findings: &[Finding], failed_checks: usize, names: &[String]) -> String {
    let mut text = String::new();
    for finding in findings {
        let mark = match (finding.ok, finding.fix.is_empty()) {
            (true, true) => "ok   ",
            (true, false) => "note ",
            (false, _) => "FAIL ",
        };
        let machine = machine(finding, names);
        text.push_str(&format!("{mark} {}{machine}: {}\n", finding.subject, finding.message));
        if !finding.fix.is_empty() {
            text.push_str(&format!("      what to do: {}\n", finding.fix));
        }
    }
    match (failed_checks, findings.iter().filter(|finding| !finding.is_checked).count()) {
        (0, 0) => text.push_str("All checks passed."),
        (0, open) => text.push_str(&format!("No check failed, but {open} could not be completed.")),
        _ => {}
    }
    text
}
