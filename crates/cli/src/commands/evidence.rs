//! `outvote evidence`: proofs that a replica lied, for anybody to check.

use crate::cluster_report::{checker, proven};
use crate::connection::runtime;
use crate::failure::Failure;
use crate::files;
use crate::following;
use crate::home_folder::{HomeFolder, lineage_at};
use crate::output::Output;
use crate::proof_file;
use clap::{Args, Subcommand};
use outvote_session::evidence_file::read_evidence;
use outvote_types::Evidence as Proof;
use serde_json::{Value, json};
use std::path::PathBuf;

/// Bytes of an evidence file at most: two openings of a view with all their certificates, in
/// hexadecimal, with room.
const FILE_BYTES_MAX: usize = 64 * 1024 * 1024;
/// What stands before the proof where it is shown to people.
const SIGNED_BYTES: &str = "signed bytes: ";

/// Proofs of misbehaviour.
#[derive(Debug, Subcommand)]
pub(crate) enum Evidence {
    /// Lists the proofs that the replicas hold.
    #[command(after_help = "Example: outvote evidence list")]
    List(List),
    /// Shows one proof, with the signed bytes that make it one. Keep its output: `evidence verify`
    /// takes it.
    #[command(after_help = "Example: outvote evidence show 3fa9 --output json > proof.json")]
    Show(Show),
    /// Checks a proof with no network. Exit code 0 if it proves a lie, 1 if not.
    #[command(after_help = "Example: outvote evidence verify proof.json --committee committee.toml")]
    Verify(Verify),
}

/// Lists the proofs.
#[derive(Debug, Args)]
pub(crate) struct List {
    #[command(flatten)]
    folder: HomeFolder,
}

/// Shows one.
#[derive(Debug, Args)]
pub(crate) struct Show {
    #[command(flatten)]
    folder: HomeFolder,
    /// Its identity, or the beginning of it.
    id: String,
}

/// Checks one.
#[derive(Debug, Args)]
pub(crate) struct Verify {
    #[command(flatten)]
    folder: HomeFolder,
    /// What `evidence show` printed, or the bytes in hexadecimal.
    file: PathBuf,
    /// The committee; that of --home unless told otherwise.
    #[arg(long)]
    committee: Option<PathBuf>,
}

impl Evidence {
    pub(crate) fn run(self, output: Output) -> Result<(), Failure> {
        match self {
            Self::List(list) => {
                let evidence = held(&list.folder)?;
                output.print(&json!({"evidence": evidence}), |_| match evidence.as_slice() {
                    [] => "no replica was caught lying".into(),
                    found => found.iter().map(in_words).collect::<Vec<_>>().join("\n"),
                })
            }
            Self::Show(show) => show.run(output),
            Self::Verify(verify) => verify.run(output),
        }
    }
}

/// What the replicas that answer hold, one entry for each lie.
fn held(folder: &HomeFolder) -> Result<Vec<Value>, Failure> {
    let (_, report) = runtime()?.block_on(following::survey(folder))?;
    let is_reached =
        report["replicas"].as_array().into_iter().flatten().any(|replica| replica["reachable"] == true);
    if !is_reached {
        return Err(Failure::failed(
            "no replica can be reached: is the cluster running? `outvote doctor` says more",
        ));
    }
    Ok(report["evidence"].as_array().cloned().unwrap_or_default())
}

fn in_words(evidence: &Value) -> String {
    let text = |field: &str| evidence[field].as_str().unwrap_or_default().to_string();
    let id = text("id");
    format!(
        "{}  replica {}: {} (view {}, slot {})",
        id.get(..16).unwrap_or(&id),
        evidence["accused"],
        text("rule"),
        evidence["view"],
        evidence["sequence"]
    )
}

impl Show {
    fn run(self, output: Output) -> Result<(), Failure> {
        let evidence = held(&self.folder)?;
        let wanted = self.id.to_ascii_lowercase();
        let mut found =
            evidence.iter().filter(|entry| entry["id"].as_str().is_some_and(|id| id.starts_with(&wanted)));
        match (found.next(), found.next()) {
            (Some(entry), None) => output.print(entry, |entry| {
                format!("{}\n{SIGNED_BYTES}{}", in_words(entry), entry["proof"].as_str().unwrap_or_default())
            }),
            (None, _) => Err(Failure::usage(format!(
                "no replica holds a proof whose id begins with `{}`: `outvote evidence list` shows all",
                self.id
            ))),
            (Some(_), Some(_)) => Err(Failure::usage(format!(
                "more than one proof begins with `{}`: give more digits",
                self.id
            ))),
        }
    }
}

impl Verify {
    fn run(self, output: Output) -> Result<(), Failure> {
        let lineage = match &self.committee {
            Some(path) => lineage_at(path)?,
            None => lineage_at(&self.folder.committee_path()?)?,
        };
        let (proof, mut found) = (self.read()?, None);
        // Signatures hold for one committee, which may be an earlier one.
        for (_, committee) in lineage.committees() {
            let epoch = committee.epoch.0;
            found = found.or(proven(&checker(committee)?, &proof).map(|entry| (epoch, entry)));
        }
        let Some((epoch, mut entry)) = found else {
            if output == Output::Json {
                output.print(&json!({"valid": false, "id": proof.id().to_hex()}), |_| String::new())?;
            }
            return Err(Failure::failed(format!(
                "{} proves nothing against a member of this committee: a signature does not hold, or no rule is broken. Is it evidence \
                 from another cluster? Then name that cluster's file with --committee",
                self.file.display()
            )));
        };
        entry["valid"] = true.into();
        entry["epoch"] = epoch.into();
        let then = if epoch == lineage.epoch().0 { "" } else { ", as the members were numbered then" };
        output.print(&entry, |entry| format!("the proof holds: {}{then}", in_words(entry)))
    }

    fn read(&self) -> Result<Proof, Failure> {
        let text = files::read_proof(&self.file, FILE_BYTES_MAX)?;
        let text = proof_file::unwrapped(&text);
        // What `evidence show` prints for people is kept as well.
        let proof = text.split_once(SIGNED_BYTES).map_or(&*text, |(_, bytes)| bytes);
        read_evidence(proof).map_err(|why| {
            let file = self.file.display();
            Failure::failed(match proof_file::mistaken_for(&text) {
                Some(what) if what != proof_file::IS_EVIDENCE => {
                    format!("{file} is no evidence: {what}")
                }
                _ => format!("{file} is no evidence: {why}; keep what `outvote evidence show ID` prints"),
            })
        })
    }
}
