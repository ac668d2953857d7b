//! `outvote snapshot restore`: installs a cluster's initial state in a replica directory.

use crate::common::failure::Failure;
use crate::common::home_dir::HomeDir;
use crate::common::output::{Output, note};
use crate::snapshot_source::SnapshotSource;
use clap::Args;
use outvote::NodeDir;
use serde_json::json;
use std::path::PathBuf;

/// Loads a cluster's initial state into the directory of a new replica, or of one that lost its
/// data. Once the other replicas have a checkpoint, the replica can download the state instead.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote snapshot restore state.snapshot --home new/replica-2")]
pub struct Restore {
    /// The snapshot file from which the cluster was created.
    file: PathBuf,
    #[command(flatten)]
    home_dir: HomeDir,
    /// Continues if blobs (uploaded files) are missing or damaged in FILE.blobs. The replica
    /// fetches them later, provided that another replica has them.
    #[arg(long)]
    skip_missing_blobs: bool,
}

impl Restore {
    pub(in crate::commands) const fn new(file: PathBuf, home_dir: HomeDir, skip_missing_blobs: bool) -> Self {
        Self { file, home_dir, skip_missing_blobs }
    }

    pub(in crate::commands) fn run(self, output: Output) -> Result<(), Failure> {
        let home = NodeDir::new(self.home_dir.path());
        let source = SnapshotSource::open(&self.file)?;
        let shown = home.root().display();
        source.check_disk_space(home.root(), 1)?;
        let skipped = source.restore(&home, self.skip_missing_blobs)?;
        if skipped > 0 {
            note(&format!(
                "warning: {skipped} missing or damaged blobs were skipped. `outvote status` reports them \
                 until the replica has fetched them from the others"
            ));
        }
        output.print(&json!({"home": home.root().to_string_lossy()}), |_| {
            format!(
                "Restored the cluster's initial state in {shown}. Start the replica, and it will catch \
                 up with the others."
            )
        })
    }
}
