//! `check-upgrade`: tells whether a replica would accept this program.

use crate::common::failure::Failure;
use crate::common::home_dir::HomeDir;
use crate::common::output::{Output, line, note};
use crate::hooks::Hooks;
use clap::Args;
use outvote::{NodeDir, NodeError};
use outvote_node::{Replay, check_replay};
use serde_json::json;

/// Checks that this program can read a replica's data, and keeps its confirmed results.
///
/// Run this with the new program before you upgrade. It changes nothing, so the replica may keep
/// running, but only a stopped replica's recent commands are replayed. The exit code is 2 if the
/// replica would refuse to start.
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
        if may_run && home.root().join("data/state.redb").exists() {
            report_replay(check_replay(&home, application), output)?;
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
        let (problems, warnings) = (&upgrade.problems, &upgrade.warnings);
        if output == Output::Json {
            line(
                &json!({"compatible": problems.is_empty(), "problems": problems, "warnings": warnings})
                    .to_string(),
            )?;
        } else if problems.is_empty() {
            line("This program's types can read the replica's data.")?;
        }
        Ok(upgrade.check()?)
    }
}

fn report_replay(replay: Result<Replay, NodeError>, output: Output) -> Result<(), Failure> {
    match replay {
        Ok(Replay::Same) => note("This program gives the replica's recent commands the same results."),
        Ok(Replay::Skipped(command)) => note(&format!(
            "warning: this program would handle {command} differently. The saved state keeps the confirmed \
             result. Stop all replicas at the same block before you start any of them with this program"
        )),
        Ok(Replay::Running) => note(
            "warning: the replica is running, so its recent commands were not replayed. Stop it, and run \
             this command again",
        ),
        Ok(_) => note(
            "warning: this replica has no complete record of its recent results. If the application's logic \
             has changed, first start and stop the replica with the old logic and this version of Outvote",
        ),
        Err(error) => {
            if output == Output::Json {
                line(
                    &json!({"compatible": false, "problems": [error.to_string()], "warnings": []})
                        .to_string(),
                )?;
            }
            return Err(error.into());
        }
    }
    Ok(())
}
