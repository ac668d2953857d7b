//! `outvote snapshot sign`: creates one replica's signatures for a snapshot that another operator
//! saves.

use super::save::open_replica;
use crate::common::failure::Failure;
use crate::common::files;
use crate::common::home_dir::HomeDir;
use crate::common::output::{Output, note};
use crate::hooks::Hooks;
use crate::snapshot_marker::SnapshotMarker;
use clap::Args;
use outvote::PublicKey;
use outvote::snapshot::steps::Consent;
use serde_json::{Value, json};
use std::path::Path;

/// The maximum size of a signature file in bytes.
const SIGNED_BYTES_MAX: u64 = 4096;

/// Signs your stopped replica's state for a snapshot that another operator saves.
///
/// The operator who sent the request can then move the data to a new cluster, so sign only a
/// request from the operator whom you all agreed on.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote snapshot sign REQUEST --home ben > ben.signed")]
pub struct Sign {
    /// The 64 characters that `outvote snapshot request` printed.
    #[arg(value_parser = request)]
    request: PublicKey,
    #[command(flatten)]
    home_dir: HomeDir,
}

impl Sign {
    pub(super) fn run(self, hooks: &dyn Hooks, output: Output) -> Result<(), Failure> {
        let home = self.home_dir.path();
        let replica = open_replica(hooks, home, None)?;
        // The replica must not start before it has its marker.
        let _lock = replica.directory_lock();
        let consent = Consent::give(replica, self.request)?;
        // Mark the directory before printing the signatures, because from then on the data may
        // continue in another cluster.
        SnapshotMarker::Signed.mark(home)?;
        let replica = consent.replica();
        let block = consent.block();
        let signed = hex::encode(consent.to_bytes());
        output
            .print(&json!({"replica": replica.0, "block": block.0, "signed": signed}), |_| signed.clone())?;
        note(&format!(
            "Replica {replica} signed its state after block {block}. Send the output to the operator \
             who requested the snapshot."
        ));
        Ok(())
    }
}

fn request(text: &str) -> Result<PublicKey, String> {
    PublicKey::from_hex(text.trim()).ok_or_else(|| {
        "the request must be the 64 characters that `outvote snapshot request` printed. Copy all of them"
            .into()
    })
}

/// Parses a file with the output of `snapshot sign`, in text or JSON form.
pub(super) fn read_signed(path: &Path) -> Result<Consent, Failure> {
    // Remove all white space, because mail programs wrap long lines.
    let text: String = files::read(path, SIGNED_BYTES_MAX)?.split_whitespace().collect();
    let json: Value = serde_json::from_str(&text).unwrap_or_default();
    let bytes = hex::decode(json["signed"].as_str().unwrap_or(&text)).unwrap_or_default();
    Consent::from_bytes(&bytes).ok_or_else(|| {
        let path = path.display();
        Failure::usage(format!(
            "{path} does not contain a replica's signatures. It must contain the complete output of \
             `outvote snapshot sign`"
        ))
    })
}
