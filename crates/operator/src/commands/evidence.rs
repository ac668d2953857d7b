//! `outvote evidence`: lists, shows and verifies proofs that a replica lied.

use crate::common::cluster_status::ClusterStatus;
use crate::common::connection::runtime;
use crate::common::evidence_report::{EvidenceChecker, VerifiedProof};
use crate::common::failure::Failure;
use crate::common::files;
use crate::common::following;
use crate::common::home_dir::{HomeDir, lineage_at};
use crate::common::output::Output;
use crate::membership::is_unreachable;
use crate::proof_file;
use clap::{Args, Subcommand};
use outvote_session::evidence_file::read_evidence;
use outvote_types::Evidence as Proof;
use serde::Serialize;
use serde_json::json;
use std::path::PathBuf;

/// The maximum size of an evidence file. It fits two NEWVIEW messages with all their certificates
/// in hexadecimal, with a margin.
const FILE_BYTES_MAX: usize = 64 * 1024 * 1024;
/// The label that precedes the proof in text output.
const SIGNED_BYTES: &str = "signed bytes: ";

/// The subcommands of `outvote evidence`.
#[derive(Debug, Subcommand)]
pub enum Evidence {
    /// Lists the proofs that the replicas hold, including those from before a membership change.
    #[command(after_help = "Example: outvote evidence list")]
    List(List),
    /// Shows one proof, including its signed bytes. Save the output to check it with `evidence
    /// verify`.
    #[command(after_help = "Example: outvote evidence show 3fa9 --output json > proof.json")]
    Show(Show),
    /// Verifies a proof offline. Exits with code 0 if it proves a lie, and 1 otherwise.
    #[command(after_help = "Example: outvote evidence verify proof.json --committee committee.toml")]
    Verify(Verify),
}

/// The arguments of `evidence list`.
#[derive(Debug, Args)]
pub struct List {
    #[command(flatten)]
    home_dir: HomeDir,
}

/// The arguments of `evidence show`.
#[derive(Debug, Args)]
pub struct Show {
    #[command(flatten)]
    home_dir: HomeDir,
    /// The proof's ID, or its first digits, as listed by `outvote evidence list`.
    id: String,
}

/// The arguments of `evidence verify`.
#[derive(Debug, Args)]
pub struct Verify {
    #[command(flatten)]
    home_dir: HomeDir,
    /// A file with the output of `evidence show`, or with the proof's bytes in hexadecimal.
    file: PathBuf,
    /// The committee file to verify against. Defaults to the one in the --home directory.
    #[arg(long)]
    committee: Option<PathBuf>,
}

impl Evidence {
    pub(crate) fn run(self, output: Output) -> Result<(), Failure> {
        match self {
            Self::List(arguments) => {
                let report = survey(&arguments.home_dir)?;
                let lists = json!({"evidence": report.evidence, "former_evidence": report.former_evidence});
                let lines: Vec<String> = proofs(&report).map(|proof| to_text(proof, report.epoch)).collect();
                output.print(&lists, |_| {
                    if lines.is_empty() {
                        "No replica has been caught lying.".into()
                    } else {
                        lines.join("\n")
                    }
                })
            }
            Self::Show(show) => show.run(output),
            Self::Verify(verify) => verify.run(output),
        }
    }
}

/// Gathers the cluster's status report. Fails if no replica responds.
fn survey(home_dir: &HomeDir) -> Result<ClusterStatus, Failure> {
    let (_, report) = runtime()?.block_on(following::survey(home_dir))?;
    if is_unreachable(&report) {
        return Err(Failure::failed(
            "no replica can be reached. Check that the cluster is running, or run `outvote doctor` for \
             details",
        ));
    }
    Ok(report)
}

/// The proofs against current members, followed by those against former members.
fn proofs(report: &ClusterStatus) -> impl Iterator<Item = &VerifiedProof> {
    report.evidence.iter().chain(report.former_evidence.iter())
}

/// Formats the view and slot of the lie. The epoch is included only if it is not the current one.
pub(crate) fn position(evidence: &VerifiedProof, current_epoch: u64) -> String {
    let epoch = evidence.epoch;
    let earlier = if epoch == current_epoch { String::new() } else { format!("epoch {epoch}, ") };
    format!("{earlier}view {}, slot {}", evidence.view, evidence.sequence)
}

fn to_text(evidence: &VerifiedProof, current_epoch: u64) -> String {
    let liar = match evidence.accused {
        Some(id) => format!("replica {id}"),
        // Its number may now belong to an honest replica.
        None => format!("a former member (code {})", evidence.accused_code),
    };
    format!("{:.16}  {liar}: {} ({})", evidence.id, evidence.rule, position(evidence, current_epoch))
}

impl Show {
    fn run(self, output: Output) -> Result<(), Failure> {
        let report = survey(&self.home_dir)?;
        let wanted = self.id.to_ascii_lowercase();
        let mut found = proofs(&report).filter(|entry| entry.id.starts_with(&wanted));
        match (found.next(), found.next()) {
            (Some(entry), None) => output.print(entry, |entry| {
                format!("{}\n{SIGNED_BYTES}{}", to_text(entry, report.epoch), entry.proof)
            }),
            (None, _) => Err(Failure::usage(format!(
                "no replica has a proof whose ID begins with `{}`. Run `outvote evidence list` to see \
                 all proofs",
                self.id
            ))),
            (Some(_), Some(_)) => Err(Failure::usage(format!(
                "more than one proof begins with `{}`. Give more digits of the ID",
                self.id
            ))),
        }
    }
}

/// The JSON output of `evidence verify`.
#[derive(Serialize)]
struct ValidProof<'a> {
    valid: bool,
    accused_now: Option<u16>,
    #[serde(flatten)]
    proof: &'a VerifiedProof,
}

impl Verify {
    fn run(self, output: Output) -> Result<(), Failure> {
        let lineage = match &self.committee {
            Some(path) => lineage_at(path)?,
            None => lineage_at(&self.home_dir.committee_path()?)?,
        };
        let proof = self.read()?;
        let committees = lineage.committees().into_iter().map(|(_, committee)| committee);
        let Some(mut entry) = EvidenceChecker::new(committees.collect())?.describe(&proof) else {
            if output == Output::Json {
                output.print(&json!({"valid": false, "id": proof.id().to_hex()}), |_| String::new())?;
            }
            return Err(Failure::failed(format!(
                "{} does not prove that a member of this committee lied: a signature is invalid, or no \
                 rule was broken. If it is evidence from another cluster, pass that cluster's file \
                 with --committee. If the members have changed since this committee file was written, \
                 run `outvote committee fetch` first",
                self.file.display()
            )));
        };
        // This command has always reported the number that the proof itself contains.
        let accused_now = entry.accused.replace(entry.accused_then);
        let current_epoch = lineage.epoch().0;
        let today = match accused_now {
            _ if entry.epoch == current_epoch => String::new(),
            Some(id) => format!(
                ", as the members were numbered then, before a membership change. That machine is still \
                 a member, as replica {id}"
            ),
            None => ", as the members were numbered then, before a membership change. That machine is no \
                 longer a member"
                .into(),
        };
        let result = json!(ValidProof { valid: true, accused_now, proof: &entry });
        output.print(&result, |_| format!("the proof is valid: {}{today}", to_text(&entry, current_epoch)))
    }

    fn read(&self) -> Result<Proof, Failure> {
        let text = files::read_proof(&self.file, FILE_BYTES_MAX)?;
        let text = proof_file::unwrap_lines(&text);
        // Also accept the text output of `evidence show`.
        let proof = text.split_once(SIGNED_BYTES).map_or(&*text, |(_, bytes)| bytes);
        read_evidence(proof).map_err(|reason| {
            let file = self.file.display();
            Failure::failed(match proof_file::identify_file(&text) {
                Some(what) if what != proof_file::IS_EVIDENCE => {
                    format!("{file} is not evidence: {what}")
                }
                _ => format!(
                    "{file} is not evidence: {reason}. Pass a file with the output of `outvote evidence \
                     show ID`"
                ),
            })
        })
    }
}
