//! `outvote snapshot restore`: the state with which a cluster began, for a replica that lost it.

use crate::failure::Failure;
use crate::home_folder::HomeFolder;
use crate::output::Output;
use crate::snapshot_source::Source;
use clap::Args;
use outvote::Home;
use serde_json::json;
use std::path::PathBuf;

/// Puts the state with which its cluster began into the home of a new member, or of a replica that
/// has lost it. A replica needs no help once the others have taken a checkpoint.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote snapshot restore chat.snapshot --home new/replica-2")]
pub(crate) struct Restore {
    /// The snapshot file from which the cluster was created.
    file: PathBuf,
    #[command(flatten)]
    folder: HomeFolder,
}

impl Restore {
    pub(super) fn run(self, output: Output) -> Result<(), Failure> {
        let home = Home::new(self.folder.path());
        let (source, shown) = (Source::open(&self.file)?, home.root().display());
        source.check_room(home.root(), 1)?;
        source.restore(&home)?;
        output.print(&json!({"home": home.root().to_string_lossy()}), |_| {
            format!("{shown} has the state with which its cluster began: start it, and it catches up")
        })
    }
}
