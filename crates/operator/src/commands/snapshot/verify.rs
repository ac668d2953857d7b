//! `outvote snapshot verify`: verifies a snapshot and describes its contents.

use crate::common::command_advice::with_commands;
use crate::common::failure::Failure;
use crate::common::output::Output;
use crate::common::time_format::day;
use crate::snapshot_source::with_spinner;
use clap::Args;
use outvote::Snapshot;
use serde_json::{Value, json};
use std::path::PathBuf;

/// Verifies every key-value pair and blob in a snapshot, and the signatures of the committee that
/// it names.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote snapshot verify state.snapshot")]
pub struct Verify {
    /// The snapshot file.
    pub(in crate::commands) file: PathBuf,
}

impl Verify {
    pub(in crate::commands) fn run(self, output: Output) -> Result<(), Failure> {
        let whole = Snapshot::open(&self.file).and_then(|snapshot| {
            with_spinner("verifying the blobs", |on_progress| snapshot.verify_with_progress(on_progress))?;
            Ok(snapshot)
        });
        match whole.map_err(Failure::from) {
            Ok(snapshot) => output.print(&to_json_value(&snapshot), to_text),
            Err(failure) => {
                if output == Output::Json {
                    let reason = with_commands(&failure.to_string());
                    output.print(&json!({"valid": false, "reason": reason}), |_| String::new())?;
                }
                Err(failure)
            }
        }
    }
}

/// Describes a snapshot as JSON.
pub(super) fn to_json_value(snapshot: &Snapshot) -> Value {
    let record = &snapshot.head().record;
    let committee = snapshot.committee();
    let signers: Vec<u16> = record.checkpoint.votes.iter().map(|(id, _)| id.0).collect();
    json!({
        "valid": true, "application": snapshot.application(),
        "cluster": committee.cluster_id().to_hex(), "mode": committee.mode.name(),
        "epoch": committee.epoch.0, "committee": committee.config_digest().to_hex(),
        "replicas": committee.members.len(), "signed_by": signers,
        "block": record.origin.sequence.0, "time_us": record.origin.time.0,
        "state_digest": record.checkpoint.state_root.to_hex(),
        "blobs": snapshot.blob_count(), "blob_bytes": snapshot.blob_bytes(),
        "blob_directory": (snapshot.blob_count() > 0).then(|| snapshot.blob_directory().display().to_string()),
    })
}

/// Formats the result of `to_json_value` as text.
pub(super) fn to_text(shown: &Value) -> String {
    let word = |name: &str| shown[name].as_str().unwrap_or_default().to_owned();
    let signers = shown["signed_by"].as_array().map_or(0, Vec::len);
    let day = day(shown["time_us"].as_u64().unwrap_or_default());
    // H12: a snapshot from a later epoch does not prove its cluster ID, so the user must compare
    // the committee's digest.
    let later = if shown["epoch"] == 0 {
        String::new()
    } else {
        format!(
            "\nThe cluster's members had changed before this snapshot was saved, so check that `outvote \
             committee show` prints this committee digest: {}",
            word("committee")
        )
    };
    let blobs = shown["blob_directory"].as_str().map(|directory| {
        let mebibytes = shown["blob_bytes"].as_u64().unwrap_or_default().div_ceil(1 << 20);
        format!(
            "\nIts blobs (uploaded files: {}, {mebibytes} MiB) are in {directory}. Copy that directory \
             together with the snapshot.",
            shown["blobs"]
        )
    });
    format!(
        "The snapshot contains the state of the application `{}` after block {} ({day}).\n\
         It is signed by {signers} of {} replicas of the {} cluster {}.{later}{}",
        word("application"),
        shown["block"],
        shown["replicas"],
        word("mode"),
        word("cluster"),
        blobs.unwrap_or_default(),
    )
}
