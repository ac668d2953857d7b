//! `outvote rebuild`: computes a replica's state again with a corrected application.

use crate::common::failure::Failure;
use crate::common::home_dir::HomeDir;
use crate::common::output::{Output, confirm, note};
use crate::hooks::Hooks;
use clap::Args;
use outvote::NodeDir;
use outvote_node::{RebuildError, rebuild_state};
use outvote_types::Sequence;
use serde_json::json;

/// The number of blocks between two progress messages.
const PROGRESS_BLOCKS: u64 = 10_000;
/// The number of changed blocks that are listed.
const LISTED_MAX: usize = 20;

/// Computes a stopped replica's state again from its blocks, after a bug made the states differ.
///
/// Correct the application first, and keep its logic's name with `Logic::named`. Then stop all
/// replicas, run this command on each, and start them again. Commands since the last checkpoint
/// that a quorum signed may get different results, so this command lists the blocks in which it
/// finds one, and asks whether to continue. The voting state is not changed, a replaced database is
/// kept, and you can interrupt the command.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote rebuild --home ./ada")]
pub struct Rebuild {
    #[command(flatten)]
    home_dir: HomeDir,
    /// Only lists the blocks whose stored results would change.
    #[arg(long)]
    dry_run: bool,
    /// Changes results without asking. Required in scripts.
    #[arg(long, conflicts_with = "dry_run")]
    yes: bool,
}

fn show(changed: &[Sequence]) {
    note(&format!("Stored blocks in which a command gets another result: {}", changed.len()));
    changed.iter().take(LISTED_MAX).for_each(|block| note(&format!("- block {block}")));
    if changed.len() > LISTED_MAX {
        note(&format!("- and {} more", changed.len() - LISTED_MAX));
    }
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
        let mut changed = 0;
        let mut is_approved = false;
        let approve = |blocks: &[Sequence]| {
            show(blocks);
            changed = blocks.len();
            // The list lacks commands whose writes alone change, and those unsaved at a crash.
            is_approved =
                !self.dry_run && (self.yes || confirm("Let confirmed commands change?") == Some(true));
            is_approved
        };
        let kept = rebuild_state(&home, applications, progress, approve).map_err(|error| match error {
            RebuildError::Home(error) => error.into(),
            refused @ RebuildError::Refused(_) => Failure::failed(refused),
        })?;
        if !is_approved && !self.dry_run {
            return Err(Failure::failed(
                "nothing was changed. To change these commands in a script, pass --yes",
            ));
        }
        let kept = kept.map(|path| path.to_string_lossy().into_owned());
        let shown = json!({"rebuilt": kept.is_some(), "old_state": kept, "changed_blocks": changed});
        output.print(&shown, |_| self.describe(kept.as_deref()))
    }

    /// `kept` is the path of the old state, if that was replaced.
    fn describe(&self, kept: Option<&str>) -> String {
        if self.dry_run {
            return "Nothing was changed, because this was a dry run.".into();
        }
        let done = match kept {
            Some(kept) => format!(
                "The state is rebuilt. The old one is in {kept}, which you can delete once the replicas \
                 agree again."
            ),
            None => {
                "This replica is ready, because it can restart from a state that a quorum agrees on.".into()
            }
        };
        format!(
            "{done}\nAfter you have run this command on every replica, start them again. Each then \
             executes the remaining blocks with the corrected program."
        )
    }
}
