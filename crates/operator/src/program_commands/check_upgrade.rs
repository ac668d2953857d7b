//! `check-upgrade`: tells whether a replica would accept this program.

use crate::common::command_advice::with_commands;
use crate::common::failure::Failure;
use crate::common::home_dir::HomeDir;
use crate::common::output::{Output, line, note};
use crate::hooks::Hooks;
use clap::Args;
use outvote::NodeDir;
use outvote_directory::ReplicaFile;
use outvote_node::check_start;
use serde_json::json;

/// Checks that this program can read a replica's data.
///
/// Run this with the new program before you upgrade. It changes nothing, so the replica may keep
/// running. The exit code is 2 if the replica would refuse to start.
#[derive(Debug, Args)]
pub(crate) struct CheckUpgrade {
    #[command(flatten)]
    home_dir: HomeDir,
}

impl CheckUpgrade {
    pub(super) fn run(self, hooks: &dyn Hooks, output: Output) -> Result<(), Failure> {
        let home = NodeDir::new(self.home_dir.path());
        let application = hooks.application(&home, None)?;
        let upgrade = super::upgrade_of(&home, &*application);
        // A program with the wrong types must not execute any command.
        let may_run = upgrade.as_ref().map_or(home.config().is_file(), |upgrade| upgrade.problems.is_empty());
        if may_run
            && home.root().join(ReplicaFile::State).exists()
            && let Err(error) = check_start(&home, application)
        {
            if output == Output::Json {
                line(
                    &json!({"compatible": false, "problems": [with_commands(&error.to_string())], "warnings": []})
                        .to_string(),
                )?;
            }
            return Err(error.into());
        }
        let upgrade = upgrade?;
        for warning in &upgrade.warnings {
            note(&format!("warning: {warning}"));
        }
        if !upgrade.has_record() {
            return Err(Failure::failed(
                "this replica has not recorded its types yet, so there is nothing to compare with. First \
                 start it with a program that has the old types and lists its tables in `StateMachine::tables`",
            ));
        }
        let problems = &upgrade.problems;
        let warnings = &upgrade.warnings;
        if output == Output::Json {
            let report = json!({
                "compatible": problems.is_empty(),
                "problems": problems,
                "warnings": warnings,
            });
            line(&report.to_string())?;
        } else if problems.is_empty() {
            line("This program's types can read the replica's data.")?;
        }
        Ok(upgrade.check()?)
    }
}
