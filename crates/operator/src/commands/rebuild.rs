//! `outvote rebuild`: computes a replica's state again with a corrected application.

use crate::common::failure::Failure;
use crate::common::home_dir::HomeDir;
use crate::common::output::{Output, note};
use crate::hooks::Hooks;
use clap::Args;
use outvote::NodeDir;
use outvote_node::{RebuildError, rebuild_state};
use serde_json::json;

/// The number of blocks between two progress messages.
const PROGRESS_BLOCKS: u64 = 10_000;

/// Computes a stopped replica's state again from its blocks, after a bug made the states differ.
///
/// Correct the application first. Then stop all replicas, run this command on each, and start them
/// again. Commands since the last checkpoint that a quorum signed may get different results. The
/// voting state is not changed, the old state is kept, and you can interrupt the command.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote rebuild --home ./ada")]
pub struct Rebuild {
    #[command(flatten)]
    home_dir: HomeDir,
}

impl Rebuild {
    pub(crate) fn run(self, hooks: &dyn Hooks, output: Output) -> Result<(), Failure> {
        let home = NodeDir::new(self.home_dir.path());
        let applications = [hooks.application(&home, None)?, hooks.application(&home, None)?];
        let progress = |done: u64, total| {
            if done.is_multiple_of(PROGRESS_BLOCKS) {
                note(&format!("executed {done} of {total} blocks"));
            }
        };
        let kept = rebuild_state(&home, applications, progress).map_err(|error| match error {
            RebuildError::Home(error) => error.into(),
            refused @ RebuildError::Refused(_) => Failure::failed(refused),
        })?;
        let kept = kept.map(|path| path.to_string_lossy().into_owned());
        output.print(&json!({"rebuilt": kept.is_some(), "old_state": kept}), |_| {
            let done = match &kept {
                Some(kept) => format!(
                    "The state is rebuilt. The old one is in {kept}, which you can delete once the replicas \
                     agree again."
                ),
                None => "This replica is ready, because it had not saved any unconfirmed state.".into(),
            };
            format!(
                "{done}\nAfter you have run this command on every replica, start them again. Each then \
                 executes the remaining blocks with the corrected program."
            )
        })
    }
}
