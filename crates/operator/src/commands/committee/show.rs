//! `outvote committee show` and `fetch`: prints the current committee, or saves it as a file.

use crate::commands::status::fault_tolerance;
use crate::common::address::PublicAddress;
use crate::common::cluster_report::gather;
use crate::common::cluster_status::ClusterStatus;
use crate::common::connection::runtime;
use crate::common::discovery::{Discovered, find_current};
use crate::common::failure::Failure;
use crate::common::home_dir::{HomeDir, lineage_at};
use crate::common::output::Output;
use crate::common::seen;
use crate::common::{files, following};
use crate::membership::{self, replica_label};
use clap::Args;
use outvote::CommitteeFile;
use outvote::membership::learner_code;
use serde_json::json;
use std::path::{Path, PathBuf};

/// How many digits of a committee's digest the user must give. An attacker with old keys could
/// search many committees for one with a matching short prefix.
const DIGEST_DIGITS_MIN: usize = 32;

/// Shows the current replicas, the committee's digest and any pending membership changes.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote committee show --home ./ada")]
pub struct Show {
    #[command(flatten)]
    home_dir: HomeDir,
}

impl Show {
    pub(super) fn run(self, output: Output) -> Result<(), Failure> {
        let (latest, report) = runtime()?.block_on(following::survey_and_save(&self.home_dir))?;
        let file = &latest.file;
        let members = file.committee.members.iter().zip(&file.addresses).enumerate();
        let members = members.map(|(id, (member, address))| {
            json!({"id": id, "name": latest.names.get(id), "address": address, "code": learner_code(member)})
        });
        let shown = json!({
            "members": members.collect::<Vec<_>>(), "answered": has_answered(&report),
            "cluster": report.cluster, "committee": report.committee, "epoch": report.epoch,
            "mode": report.mode.name(), "n": report.n, "f": report.f, "quorum": report.quorum,
            "changes": report.changes,
        });
        output.print(&shown, |_| to_text(file, &report))
    }
}

fn has_answered(report: &ClusterStatus) -> bool {
    !membership::is_unreachable(report)
}

fn to_text(file: &CommitteeFile, report: &ClusterStatus) -> String {
    let mut lines = vec![
        format!("cluster    {}", report.cluster),
        format!("committee  {} (epoch {})", report.committee, report.epoch),
        format!("{}: {}\n", report.mode.name(), fault_tolerance(report)),
    ];
    for ((member, address), replica) in
        file.committee.members.iter().zip(&file.addresses).zip(&report.replicas)
    {
        lines.push(format!("{} at {address}, code {}", replica_label(replica), learner_code(member)));
    }
    lines.push(String::new());
    lines.extend(report.changes.iter().map(|change| membership::describe_change_with_fix(change, report)));
    if !has_answered(report) {
        lines.push(format!(
            "no replica responds, so this list may be out of date. {}",
            following::FETCH_ADVICE
        ));
    } else if report.changes.is_empty() {
        lines.push("No membership change is open.".into());
    }
    lines.join("\n")
}

/// Downloads the current committee, verifies every change or move since your copy, and saves it.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote committee fetch --from eve.example.org:4100 -o committee.toml")]
pub struct Fetch {
    #[command(flatten)]
    home_dir: HomeDir,
    /// The file to write. By default, the committee is saved inside the --home directory.
    #[arg(short = 'o', long)]
    file: Option<PathBuf>,
    /// A replica to ask besides those in your committee file. It does not have to be trusted.
    #[arg(long, value_name = "HOST:PORT", value_parser = PublicAddress::parse)]
    from: Vec<PublicAddress>,
    /// Accepts only the committee with this digest. Ask an operator for the `committee` line of
    /// `outvote committee show`. Required if this directory has had no contact with the cluster for
    /// 180 days, or if the replicas cannot prove that they follow from your committee file.
    #[arg(long, value_name = "NAME", value_parser = name)]
    committee: Option<String>,
}

impl Fetch {
    pub(super) fn run(self, output: Output) -> Result<(), Failure> {
        let runtime = runtime()?;
        let known = self.home_dir.committee()?;
        let also: Vec<String> = self.from.iter().map(|address| address.as_str().into()).collect();
        let dir = self.home_dir.dir();
        let (found, problem) =
            match runtime.block_on(find_current(&dir, self.committee.as_deref(), &also, None)) {
                Ok(found) => (found, String::new()),
                // One replica's proofs are enough to follow membership changes within the cluster.
                Err(error) => {
                    let latest = runtime.block_on(following::find(&self.home_dir, &also))?;
                    (Discovered { latest, handovers: dir.handovers() }, unproven_move_advice(&error))
                }
            };
        let latest = &found.latest;
        let committee = &latest.file.committee;
        let is_later = latest.file.committee != known.committee;
        if !is_later && !has_answered(&runtime.block_on(gather(dir.connector(), latest.file.clone()))?) {
            return Err(Failure::failed(format!(
                "none of the replicas in your committee file responds. Ask a current member for an address \
                 from `outvote committee show`, and pass it with --from{problem}"
            )));
        }
        let name = committee.config_digest().to_hex();
        let is_recent = seen::is_recent(&self.home_dir);
        // H23: after a long time without contact, a later committee is accepted only if the user
        // supplies its digest.
        match &self.committee {
            Some(wanted) if !name.starts_with(wanted) => {
                return Err(Failure::failed(
                    "the committee that the replicas reported does not match --committee, so it was \
                     not saved. Check the digest, and pass an address from a current member's `outvote \
                     committee show` with --from",
                ));
            }
            None if is_later && !is_recent => return Err(Failure::usage(following::STALE_COMMITTEE)),
            _ => {}
        }
        let path = match &self.file {
            Some(path) => Self::write(path, &found)?,
            // H23: the user supplied no digest, so write nothing. Writing would make the directory
            // look recently updated.
            None if !is_recent && self.committee.is_none() => self.home_dir.committee_path()?,
            None => {
                found.save(&dir)?;
                self.home_dir.committee_path()?
            }
        };
        let epoch = committee.epoch.0;
        let n = committee.members.len();
        let result = json!({"committee": name, "epoch": epoch, "members": n, "file": path.to_string_lossy()});
        output.print(&result, |_| format!("committee {name} (epoch {epoch}) is saved in {}", path.display()))
    }

    /// Writes the committee to `path`. Only an earlier committee file of the same cluster may be
    /// overwritten.
    fn write(path: &Path, found: &Discovered) -> Result<PathBuf, Failure> {
        let path = if path.is_dir() { path.join("committee.toml") } else { path.into() };
        let is_earlier = || lineage_at(&path).is_ok_and(|old| found.continues(&old));
        if path.exists() && !is_earlier() {
            return Err(Failure::usage(format!(
                "{} already exists, and is not an earlier committee file of this cluster. Choose \
                 another file with -o",
                path.display()
            )));
        }
        files::replace_public(&path, found.to_toml().as_bytes())?;
        Ok(path)
    }
}

/// Lists why each address was of no use, and says how to accept a move that cannot be proven.
fn unproven_move_advice(error: &outvote_client_dir::Error) -> String {
    let outvote_client_dir::Error::Discovery { summary, problems } = error else { return String::new() };
    format!(
        ". If the cluster has moved and cannot prove it, also pass the digest from an operator's `outvote \
         committee show` with --committee. The search ended because {summary}:\n  {}",
        problems.join("\n  ")
    )
}

fn name(text: &str) -> Result<String, String> {
    let name = text.split_whitespace().collect::<String>().to_ascii_lowercase();
    if (DIGEST_DIGITS_MIN..=64).contains(&name.len()) && name.chars().all(|sign| sign.is_ascii_hexdigit()) {
        return Ok(name);
    }
    Err(format!(
        "give at least the first {DIGEST_DIGITS_MIN} digits of the committee's digest. An operator finds \
         it in the `committee` line of `outvote committee show`"
    ))
}
